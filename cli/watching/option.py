"""Adds `--watch` to a command, which need not know of it."""

from __future__ import annotations

import functools
import inspect
import sys
from collections.abc import Callable
from typing import Annotated, Any

import typer

from ..terminal.status import guarded

_OPTION = Annotated[
    bool, typer.Option("--watch", help="Run again whenever a file is saved, until Ctrl-C.")
]


def with_watch(command: Callable[..., None]) -> Callable[..., None]:
    """The command's function with one more parameter."""

    @functools.wraps(command)
    def run(*, watch: bool, **given: Any) -> None:
        if watch:
            from . import runs

            if not runs.joined():
                guarded()(runs.watch)(sys.argv[1:])
        command(**given)

    own = inspect.signature(command, eval_str=True)
    added = inspect.Parameter(
        "watch", inspect.Parameter.KEYWORD_ONLY, default=False, annotation=_OPTION
    )
    signature = own.replace(parameters=[*own.parameters.values(), added])
    run.__annotations__ = {name: one.annotation for name, one in signature.parameters.items()}
    run.__dict__["__signature__"] = signature
    return run
