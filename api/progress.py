"""Passes the progress of a function on to its callback."""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Literal

from quorate.support.outputs.streams import audible

from .observer import Observer, ProgressMeter, figures_line

if TYPE_CHECKING:
    from quorate.checkers.specs.explorer.bfs.search import SearchProgress
    from quorate.language.machine import SearchFigures

    from .observer import Adviser


@dataclass(frozen=True)
class Progress:
    """A message to the callback `progress`. Its `text` is for people, and may change.

    A `stage` of the work has begun, a `status` replaces the one before, and a `note` stays true.
    The status of a search also has its distinct `states` and its `depth` so far, and the numbers
    of states that it has `generated` and that are `waiting` to be expanded. `initial` counts the
    initial states, once all are found.
    """

    kind: Literal["stage", "status", "note"]
    text: str
    states: int | None = None
    depth: int | None = None
    generated: int | None = None
    waiting: int | None = None
    initial: int | None = None

    def __str__(self) -> str:
        return self.text


ProgressCallback = Callable[[Progress], object]


class CallbackObserver(Observer):
    """Calls a function with each message. `error` is the exception that it has raised, if any."""

    def __init__(self, callback: ProgressCallback) -> None:
        super().__init__()
        self.error: Exception | None = None
        self._callback = callback
        self._process = os.getpid()

    def send(self, progress: Progress) -> None:
        """Call the function, unless this is a forked worker.

        An exception stops the work as Ctrl-C does. It might otherwise be caught on its way, and be
        blamed on the code under test.
        """
        if os.getpid() != self._process or self.error is not None:
            return
        try:
            with audible():
                self._callback(progress)
        except Exception as error:
            self.error = error
            raise KeyboardInterrupt from error

    def noted(self, text: str) -> None:
        self.send(Progress("note", text))

    def stage(self, text: str) -> AbstractContextManager[None]:
        self.send(Progress("stage", text))
        return nullcontext()

    def meter(self, *, quiet: bool) -> ProgressMeter:
        return _CallbackMeter(self.send)


class _CallbackMeter(ProgressMeter):
    def __init__(self, send: ProgressCallback) -> None:
        self._send = send
        self._status = Progress("status", "")

    def show(self, figures: SearchProgress, advice: Adviser = lambda _: ()) -> None:
        counts = figures.distinct, figures.depth, figures.generated, figures.frontier
        initial = figures.levels[0] if figures.levels else None
        self._send(Progress("status", figures_line(figures), *counts, initial))
        for text in advice(figures):
            self.tell(text)

    def count(self, figures: SearchFigures) -> None:
        counts = figures.distinct, figures.depth, figures.generated, figures.waiting
        self._status = Progress("status", "", *counts, figures.initial or None)

    def say(self, text: str) -> None:
        self._send(replace(self._status, text=text))

    def tell(self, text: str) -> None:
        self._send(Progress("note", text))
