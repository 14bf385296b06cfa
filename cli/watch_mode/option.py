"""Adds `--watch` to a command, which need not know of it."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any

import typer

from ..terminal.options import with_switches
from ..terminal.status import guarded


def with_watch(command: Callable[..., None]) -> Callable[..., None]:
    """The command's function with one more parameter."""

    def run(*, watch: bool, **given: Any) -> None:
        if watch:
            from . import runs

            if not runs.joined():
                guarded()(runs.watch)(sys.argv[1:])
        command(**given)

    text = "Run again whenever a file is saved, until Ctrl-C."
    return with_switches(command, run, watch=typer.Option("--watch", help=text))
