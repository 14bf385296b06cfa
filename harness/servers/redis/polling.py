"""Lets time pass for a loop that polls without sleeping, so that it lives to see an expiry."""

from __future__ import annotations

import math
from collections import Counter

from ....support.omissions import OmissionKind
from .commands import Command
from .keyspace import Keyspace

_FREE_REPEATS = 300
_GROWTH = 0.0002  # seconds for each further repeat
_LONGEST = 0.05  # seconds, which is less than a usual timeout of a socket
_SLEEP = 0.0009  # A longer gap between two requests shows that time passes anyway.


class PollingDelay:
    """Counts the repeats of each command, for as long as nothing else happens in the server."""

    def __init__(self, keyspace: Keyspace) -> None:
        self._keyspace = keyspace
        self._repeats = Counter[tuple[bytes, ...]]()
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
        self._repeats[subject] += 1
        delay = min(max(self._repeats[subject] - _FREE_REPEATS, 0) * _GROWTH, _LONGEST)
        self._last_answer = max(self._last_answer, now + delay)
        if delay:
            command.omissions += (OmissionKind.SLOWED_POLLING.of(command.name),)
        return delay
