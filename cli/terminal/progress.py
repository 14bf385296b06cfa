"""Progress display: one updating line on a terminal, periodic lines in a log, and forecasts."""

from __future__ import annotations

import contextlib
import logging
import math
import shutil
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Self

from quorate.api.observer import ProgressMeter, figures_line
from quorate.checkers.result import SymmetryObstacle
from quorate.checkers.specs.growth import growth_note
from quorate.support.escaping import plain
from quorate.support.files import from_here
from quorate.support.limits import Deadline
from quorate.support.memory import size
from quorate.support.outputs.streams import own_stderr
from quorate.support.system import machine_memory

from .detail import is_quiet
from .stages import erase, shown, speaks

if TYPE_CHECKING:
    from quorate.api.observer import Adviser
    from quorate.checkers.specs.explorer.bfs.search import SearchProgress as Figures
    from quorate.checkers.specs.explorer.forecast import SearchForecast

_PLAIN_EVERY = 10.0  # seconds between lines in a log
_LONG = 5.0  # seconds of a search before its first forecast
_FEWEST = 1000  # states before it, too: on a cluster, the first seconds go into starting actors
_RAREST = 600.0  # seconds between forecasts; until then, the time doubles from one to the next
_LOG = logging.getLogger("quorate")


class ProgressDisplay(ProgressMeter):
    """Shows figures on stderr; `quiet` shows none outside a terminal, and `-q` none at all.

    `overdue` gives the warnings that must not wait for the end of a long search.
    """

    def __init__(
        self, *, quiet: bool = False, overdue: Callable[[], Iterable[str]] = tuple
    ) -> None:
        self._overdue = overdue
        self._short = Deadline(_LONG)
        self._terminal = own_stderr().isatty()
        self._silent = is_quiet() or (quiet and not self._terminal)
        self._pause = Deadline(_PLAIN_EVERY)
        self._width = 0
        self._noted = False
        self._growing: set[str] = set()
        self._due = _LONG
        self._before: Figures | None = None  # a forecast takes the speed since then
        self._level = _LOG.level

    def __enter__(self) -> Self:
        _LOG.setLevel(logging.INFO)
        _LOG.addFilter(self._logged)
        return self

    def __exit__(self, *_: object) -> None:
        _LOG.removeFilter(self._logged)
        _LOG.setLevel(self._level)
        with contextlib.suppress(OSError):
            self._clear()

    def _logged(self, record: logging.LogRecord) -> bool:
        """Show an engine's note. A warning goes on to the handlers, and gets a line of its own."""
        if record.levelno < logging.WARNING:
            self.tell(record.getMessage())
            return False
        with contextlib.suppress(OSError):
            self._clear()
        return True

    def show(self, figures: Figures, advice: Adviser = lambda _: ()) -> None:
        """Report the figures of a running search. A long one is asked for new `advice`."""
        if self._silent:
            return
        with contextlib.suppress(OSError):  # a closed stderr must not stop the search
            self._show(figures, advice)

    def say(self, text: str) -> None:
        """Show an engine's progress message."""
        if not self._silent:
            with contextlib.suppress(OSError):
                self._write(plain(text))

    def tell(self, text: str) -> None:
        """Print a line that is not overwritten."""
        if not self._silent:
            with contextlib.suppress(OSError):
                self._clear()
                own_stderr().write(plain(text) + "\n")
                shown(text, read=True)

    def _clear(self) -> None:
        erase()
        if self._width:
            own_stderr().write("\r" + " " * self._width + "\r")
            own_stderr().flush()
            self._width = 0

    def _show(self, figures: Figures, advice: Adviser) -> None:
        if figures.symmetry_obstacles and not self._noted:
            self._noted = True  # shown early: the user may prefer to fix the spec
            for note in figures.symmetry_obstacles:
                self.tell(not_reduced(note))
        if not self._growing.issuperset(figures.growing):
            self._growing.update(figures.growing)
            self.tell(growth_note(figures.growing))
        if figures.seconds < _LONG / 2:
            self._before = figures
        elif figures.seconds >= _LONG and not figures.stage:
            self._forecast(figures)
        for text in advice(figures):
            self.tell(text)
        self._write(figures_line(figures))

    def _forecast(self, figures: Figures) -> None:
        from quorate.checkers.specs.explorer.forecast import (
            forecast,  # small checks do not pay for it
        )

        if figures.seconds >= self._due and figures.distinct >= _FEWEST:
            self.tell(expected(forecast(figures, self._before), machine_memory()))
            self._due = figures.seconds + min(figures.seconds, _RAREST)
            self._before = figures

    def _write(self, text: str) -> None:
        if self._short.is_over:
            for warning in self._overdue():
                self.tell(warning)
        if self._terminal:
            text = text[: shutil.get_terminal_size().columns - 1]  # a wrapped line stays behind
            erase()
            own_stderr().write("\r" + text.ljust(self._width))
            own_stderr().flush()
            self._width = len(text)
            shown(text, read=True)
        elif speaks():
            shown(text, read=False)
        elif self._pause.is_over:
            self._pause = Deadline(_PLAIN_EVERY)
            own_stderr().write(text + "\n")


def expected(forecast: SearchForecast, machine: int) -> str:
    """A forecast as one line. `machine` are the bytes of memory that there are."""
    lows, highs = zip(*forecast, strict=True)
    formats = _states, _duration, _bytes
    if math.isinf(forecast.states.high):
        states, seconds, memory = (form(low) for form, low in zip(formats, lows, strict=True))
        told = f"no end is in sight yet; likely more than {states} states, {seconds} and {memory}"
        needed = forecast.memory_bytes.low
    else:
        states, seconds, memory = (
            " to ".join(dict.fromkeys((form(low), form(high))))
            for form, low, high in zip(formats, lows, highs, strict=True)
        )
        told = f"likely {states} states in all, {seconds}, {memory}"
        needed = forecast.memory_bytes.high
    return f"forecast: {told}" + (
        f" (this machine has {size(machine)})" if needed > machine else ""
    )


def _states(count: float) -> str:
    return _rounded(count, {"": 1, " million": 1e6, " billion": 1e9, " trillion": 1e12})


def _bytes(count: float) -> str:
    return size(int(count))


def _duration(seconds: float) -> str:
    return _rounded(seconds, {" s": 1, " min": 60, " h": 3600, " days": 86_400})


def _rounded(amount: float, units: dict[str, float]) -> str:
    """Two digits, in the largest unit that the amount fills."""
    unit = max(units, key=lambda name: units[name] if units[name] <= amount else 0)
    return f"{float(f'{amount / units[unit]:.2g}'):,.12g}{unit}"


def not_reduced(obstacle: SymmetryObstacle) -> str:
    """The line that says why symmetry reduction is off."""
    return f"symmetry not used: {obstacle._replace(file=from_here(obstacle.file))}"
