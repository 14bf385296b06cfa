"""Shrinks failing runs by delta debugging (Zeller and Hildebrandt, 2002)."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")


def shrink(
    run: tuple[T, ...], tried: Callable[[tuple[T, ...]], tuple[T, ...] | None]
) -> tuple[T, ...]:
    """A run of which no single step can be left out.

    `tried` gives the part of a run that still fails, None if it does not. First halves are left
    out, then smaller parts, down to single steps.
    """
    size = max(1, len(run) // 2)
    while run:
        at = 0
        before = len(run)
        while at < len(run):
            shorter = tried(run[:at] + run[at + size :])
            if shorter is not None and len(shorter) < len(run):
                run = shorter
            else:
                at += size
        if size == 1 and len(run) == before:
            break
        size = max(1, size // 2)
    return run
