"""Says which timers move the clock when a step fires them, and records how far they have.

A sweeper that polls every 12 s would end a lease of 30 s in its third round, although the spec has
let no time pass. Such a timer is *still*: it fires early, and the clock stays where it is. Other
timers need their time, such as that of a follower which checks how long its leader has been silent.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import NamedTuple

from quorate.support.plurals import counted
from quorate.support.system import shared_memory

_CAPACITY = 1 << 12  # bytes for the names and the seconds of one session's timers


class ClockMoves:
    """The `still` timers of some runs, and the seconds by which others have moved the clock.

    Those are of the session that has moved it furthest, in any fork.
    """

    def __init__(self, still: frozenset[str]) -> None:
        self.still = still
        self._memory = shared_memory(_CAPACITY)
        self._flags = shared_memory(2)
        self._furthest = 0.0

    @property
    def has_moved(self) -> bool:
        """True if a timer has moved the clock in any session."""
        return bool(self._flags[0])

    @property
    def is_allowed(self) -> bool:
        """True if the spec was seen to let that time pass."""
        return bool(self._flags[1])

    def allow(self) -> None:
        """Hear that a failed step has ended where the spec lets it, and went wrong on its way."""
        self._flags[1] = 1

    @property
    def seconds(self) -> dict[str, float]:
        """The seconds of each timer that is not still."""
        try:
            return dict(json.loads(self._memory[:].rstrip(b"\0")))
        except ValueError:  # None has fired, or two forks have written at once.
            return {}

    def note(self, seconds: Mapping[str, float]) -> None:
        """Hear how far the timers of a session have moved the clock so far."""
        if (total := sum(seconds.values())) > self._furthest:
            self._furthest = total
            self._flags[0] = 1
            self._memory[:] = json.dumps(seconds).encode()[:_CAPACITY].ljust(_CAPACITY, b"\0")


class PassedTime(NamedTuple):
    """Some `timers` have moved the clock by so many `seconds` in a run that fails.

    Without that time, the run passes or, if it `is_needed`, fails in another way.
    """

    timers: frozenset[str]
    seconds: float
    is_needed: bool = False

    def __str__(self) -> str:
        timers = " and of ".join(sorted(self.timers))
        seconds = counted(round(self.seconds, 2), "second")
        return f"firing the timer of {timers} has moved the clock by {seconds}"


_moves: ClockMoves | None = None


@contextmanager
def watching_clock(still: frozenset[str]) -> Iterator[ClockMoves]:
    """Within a block, and in its forks, let some timers be still, and record the others."""
    global _moves
    outer = _moves
    _moves = ClockMoves(still)
    try:
        yield _moves
    finally:
        _moves = outer


def current_moves() -> ClockMoves | None:
    """The record that is being made."""
    return _moves


def time_behind(failure: Callable[[], object], still: frozenset[str]) -> PassedTime | None:
    """The time on which a `failure` depends: that of one timer or, failing that, of all."""
    with watching_clock(still) as moves:
        first = other = failure()
    seconds = moves.seconds if first and not moves.is_allowed else {}
    each = [frozenset([name]) for name in sorted(seconds, key=seconds.__getitem__, reverse=True)]
    for timers in dict.fromkeys([*each, frozenset(seconds)] if seconds else []):
        with watching_clock(still | timers):
            if not (other := failure()):
                return PassedTime(timers, sum(map(seconds.__getitem__, timers)))
    if other == first:
        return None
    return PassedTime(frozenset(seconds), sum(seconds.values()), is_needed=True)
