"""Tells the caller of a function how its work goes. Nothing here prints.

The work reports to the current `Observer`, which ignores all but notes. A subclass passes
everything on to a callback, and the command line has one that writes to the terminal.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from contextvars import ContextVar
from typing import TYPE_CHECKING, Self

from quorate.support.memory import size
from quorate.support.omissions import Omission
from quorate.support.results import TestedCode
from quorate.support.system import shared_memory

if TYPE_CHECKING:
    from quorate.checkers.specs.explorer.bfs.search import SearchProgress
    from quorate.language.machine import SearchFigures

    Adviser = Callable[[SearchProgress | None], Iterable[str]]


class ProgressMeter:
    """Receives the progress of one engine, inside a `with` block."""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        pass

    def show(self, figures: SearchProgress, advice: Adviser = lambda _: ()) -> None:
        """Report the figures of a running search. A long one may be asked for `advice`."""

    def count(self, figures: SearchFigures) -> None:
        """Note the figures of the plain engine, for the status that it reports next."""

    def say(self, text: str) -> None:
        """Report a status, which replaces the one before."""

    def tell(self, text: str) -> None:
        """Report something that stays true, such as a finding on the way."""


class SharedMeter(ProgressMeter):
    """Keeps the status in memory that is shared with the processes that are forked later."""

    _SIZE = 256  # bytes

    def __init__(self) -> None:
        self._memory = shared_memory(self._SIZE)

    def say(self, text: str) -> None:
        """See `ProgressMeter`."""
        self._memory[:] = text.encode(errors="replace").ljust(self._SIZE, b"\0")[: self._SIZE]

    @property
    def status(self) -> str:
        """The last one that any of the processes has reported."""
        return self._memory[:].rstrip(b"\0").decode(errors="ignore")


class DoubtNote(str):
    """A warning that the result of a check has too, as a doubt."""


class Observer:
    """Follows one call or command. `notes` are the notes and warnings so far."""

    def __init__(self) -> None:
        self.notes: list[str] = []
        self.doubts: list[Omission] = []
        """The doubts about the call itself, which no engine knows of."""
        self.tested: dict[object, TestedCode] = {}
        """The code that the call has loaded in order to test it."""
        self.adviser: Adviser = lambda _: ()
        """That of the check which is running."""

    def seconds_before_call(self) -> float:
        """The time that a command has taken to start, when it calls its function."""
        return 0.0

    def noted(self, text: str) -> None:
        """React to a new note."""

    def stage(self, text: str) -> AbstractContextManager[None]:
        """Follow a stage of the work. Stages can be nested."""
        return nullcontext()

    def meter(self, *, quiet: bool) -> ProgressMeter:
        """A meter for one engine. It is `quiet` if the engine is a small part of other work."""
        return ProgressMeter()

    def user_code(self) -> AbstractContextManager[None]:
        """Surround code of the user's, which may print."""
        return nullcontext()

    def idle(self) -> None:
        """Use the time in which the work waits for another process."""


_observer: ContextVar[Observer | None] = ContextVar("observer", default=None)


def is_observed() -> bool:
    """Return True inside `observed_by`."""
    return _observer.get() is not None


def current_observer() -> Observer:
    """The observer of the call or command that is running."""
    return _observer.get() or Observer()


@contextmanager
def observed_by(observer: Observer) -> Iterator[None]:
    """Report the work inside the block to an observer."""
    token = _observer.set(observer)
    try:
        yield
    finally:
        _observer.reset(token)


def notify(text: str) -> None:
    """Give the user a note or a warning, once."""
    observer = current_observer()
    if text not in observer.notes:
        observer.notes.append(text)
        observer.noted(text)


def doing(stage: str) -> AbstractContextManager[None]:
    """Name the stage that runs inside the block."""
    return current_observer().stage(stage)


def progress_meter(*, quiet: bool = False) -> ProgressMeter:
    """A meter for one engine. See `Observer.meter`."""
    return current_observer().meter(quiet=quiet)


def show_with_advice(meter: ProgressMeter, figures: SearchProgress) -> None:
    """Report the figures of a search. Its adviser hears of them even if the meter is silent."""
    advice = list(current_observer().adviser(figures))
    meter.show(figures, lambda _: advice)


def running_user_code() -> AbstractContextManager[None]:
    """Mark a block that runs the user's code, so that a command can keep its stdout clean."""
    return current_observer().user_code()


def figures_line(figures: SearchProgress) -> str:
    """The figures of a running search as one line."""
    if figures.stage:
        return f"{figures.stage}, {figures.seconds:.0f} s"
    return (
        f"{figures.distinct:,} states, {figures.generated:,} generated, depth {figures.depth}, "
        f"queue {figures.frontier:,}, {figures.rate:,.0f}/s, {size(figures.memory_bytes)}, "
        f"{figures.seconds:.0f} s"
    )
