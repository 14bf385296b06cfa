"""The server of `quorate explore`, in a thread of the test."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Iterator
from pathlib import Path

from quorate.cli.explore_server.questions import ExploreOptions
from quorate.cli.explore_server.server import ExploreServer
from quorate.cli.explore_server.worker import SpecWorker

STORE = r"""---- MODULE Store ----
EXTENDS Naturals
VARIABLES value, first
Init == value = 0 /\ first \in {1, 2}
Put == \E v \in 1..3 : value' = v /\ UNCHANGED first
Next == Put
====
"""
"""A module with two first states, and three steps that read the same."""


@contextlib.contextmanager
def served(model: str, traces: Path, *settings: str) -> Iterator[ExploreServer]:
    options = ExploreOptions(model, None, settings, (), None, traces, 120)
    with (
        contextlib.closing(SpecWorker(options)) as worker,
        running(ExploreServer(worker, 0)) as server,
    ):
        yield server


@contextlib.contextmanager
def running(server: ExploreServer) -> Iterator[ExploreServer]:
    with server:
        thread = threading.Thread(target=server.serve_forever, args=(0.02,))
        thread.start()
        try:
            yield server
        finally:
            server.shutdown()
            thread.join()
