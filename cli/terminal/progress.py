"""Progress display: one updating line on a terminal, periodic lines in a log."""

from __future__ import annotations

import contextlib
import shutil
import sys
import time
from types import TracebackType
from typing import TYPE_CHECKING, Self

from ...checkers.growth import keeps_growing
from ...language.base.escaping import plain
from ...language.base.files import from_here
from .stages import shown, speaks

if TYPE_CHECKING:
    from ...checkers.explorer.bfs.search import Progress as Figures

_PLAIN_EVERY = 10.0  # seconds between lines in a log


class Progress:
    """Shows figures on stderr; `quiet` shows none outside a terminal."""

    def __init__(self, *, quiet: bool = False) -> None:
        self._terminal = sys.stderr.isatty()
        self._silent = quiet and not self._terminal
        self._said = time.perf_counter()
        self._width = 0
        self._noted = False
        self._growing: set[str] = set()

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        tb: TracebackType | None,
    ) -> None:
        with contextlib.suppress(OSError):
            self._clear()

    def show(self, figures: Figures) -> None:
        """Report the figures of a running search."""
        if self._silent:
            return
        with contextlib.suppress(OSError):  # a closed stderr must not stop the search
            self._show(figures)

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
                sys.stderr.write(plain(text) + "\n")
                shown(text, read=True)

    def _clear(self) -> None:
        if self._width:
            sys.stderr.write("\r" + " " * self._width + "\r")
            sys.stderr.flush()
            self._width = 0

    def _show(self, figures: Figures) -> None:
        if figures.unreduced and not self._noted:
            self._noted = True  # shown early: the user may prefer to fix the spec
            for note in figures.unreduced:
                self.tell(not_reduced(note))
        if not self._growing.issuperset(figures.growing):
            self._growing.update(figures.growing)
            self.tell(keeps_growing(figures.growing, figures.growth_limits))
        self._write(line(figures))

    def _write(self, text: str) -> None:
        if self._terminal:
            text = text[: shutil.get_terminal_size().columns - 1]  # a wrapped line stays behind
            sys.stderr.write("\r" + text.ljust(self._width))
            sys.stderr.flush()
            self._width = len(text)
            shown(text, read=True)
        elif speaks():
            shown(text, read=False)
        elif time.perf_counter() - self._said > _PLAIN_EVERY:
            self._said = time.perf_counter()
            sys.stderr.write(text + "\n")


def line(figures: Figures) -> str:
    """The figures as one line."""
    if figures.stage:
        return f"{figures.stage}, {figures.seconds:.0f} s"
    return (
        f"{figures.distinct:,} states, {figures.generated:,} generated, depth {figures.depth}, "
        f"queue {figures.frontier:,}, {figures.rate:,.0f}/s, {size(figures.memory_bytes)}, "
        f"{figures.seconds:.0f} s"
    )


def not_reduced(note: str) -> str:
    """Format a note (`file:line: reason`) on why symmetry reduction is off."""
    place, colon, why = note.partition(": ")
    return f"symmetry not used: {from_here(place)}{colon}{why}"


def size(count: int) -> str:
    """Format a byte count."""
    amount = float(count)
    for unit in ("bytes", "KiB", "MiB"):
        if amount < 1024:
            return f"{amount:.0f} {unit}"
        amount /= 1024
    return f"{amount:.1f} GiB"
