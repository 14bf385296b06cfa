"""Lets time pass for a loop that polls without sleeping, so that it lives to see an expiry."""

from __future__ import annotations

import math
from collections import Counter

from quorate.support.omissions import Variant

from .commands import Command
from .keyspace import Keyspace

_FREE_REPEATS = 300
_GROWTH = 0.0002  # seconds for each further repeat
_LONGEST = 0.05  # seconds, which is less than a usual timeout of a socket
_SLEEP = 0.005  # seconds between two requests; the clock of a busy event loop takes smaller steps
_SHORT_SLEEPS = 0.25  # seconds for all the free repeats, which show that time passes anyway


class PollingDelay:
    """Counts the repeats of each command, for as long as nothing else happens in the server."""

    def __init__(self, keyspace: Keyspace) -> None:
        self._keyspace = keyspace
        self._repeats = Counter[tuple[bytes, ...]]()
        self._first_asked: dict[tuple[bytes, ...], float] = {}
        self._last_answer = -math.inf

    def of(self, command: Command) -> float:
        """The virtual seconds that the answer to a command takes."""
        if command.is_urgent or not command.is_point:
            return 0
        now = self._keyspace.clock.now
        has_slept = now > self._last_answer + _SLEEP
        if command.commits or has_slept or self._keyspace.next_expiry == math.inf:
            self._repeats.clear()
        # The value is left out, since each attempt at a lock may have a new token.
        subject = tuple(command.words[:2] if command.name.startswith("SET") else command.words)
        subject += tuple(part.payload for part in command.queued)
        repeats = self._repeats[subject]
        is_paced = repeats == _FREE_REPEATS and now > self._first_asked[subject] + _SHORT_SLEEPS
        if is_paced or not repeats:
            self._first_asked[subject] = now
            repeats = 0
        self._repeats[subject] = repeats + 1
        delay = min(max(self._repeats[subject] - _FREE_REPEATS, 0) * _GROWTH, _LONGEST)
        self._last_answer = max(self._last_answer, now + delay)
        if delay:
            command.omissions += (Variant.SLOWED_POLLING.of(command.name),)
        return delay
