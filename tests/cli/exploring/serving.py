"""The server of `quorate explore`, in a thread of the test."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Iterator
from pathlib import Path

from quorate.cli.exploring.questions import Options
from quorate.cli.exploring.server import Server
from quorate.cli.exploring.worker import Worker


@contextlib.contextmanager
def served(model: str, traces: Path, *settings: str) -> Iterator[Server]:
    options = Options(model, None, settings, (), None, traces, 120)
    with contextlib.closing(Worker(options)) as worker, Server(worker, 0) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.02,))
        thread.start()
        try:
            yield server
        finally:
            server.shutdown()
            thread.join()
