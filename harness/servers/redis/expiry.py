"""The deadlines of the keys of one database.

NOTE(shifted-deadlines): During a run, a key's deadline in the server is its virtual date plus
`SHIFT`. The server thus keeps, moves, compares and drops deadlines by its own rules, but never
reaches one. We delete the keys that are due before each request. A deadline from outside the run
stays real, since its key may belong to somebody else.
"""

from __future__ import annotations

from .resp import RedisClient

SHIFT = 10**15
"""In milliseconds: some 30,000 years, and still exact in Lua."""

_READ = """redis.call('select', ARGV[1])
local found = {}
for _, key in ipairs(redis.call('keys', '*')) do
  local deadline = redis.call('pexpiretime', key)
  if deadline > 0 and deadline < 2^53 then table.insert(found, {key, deadline}) end
end
return found"""
_WRITE = """redis.call('select', ARGV[1])
for at = 2, #ARGV, 2 do redis.call('pexpireat', ARGV[at], ARGV[at + 1]) end"""


class Deadlines:
    """All dates are in milliseconds. The `lead` of the server's clock is over the virtual one."""

    def __init__(self, monitor: RedisClient, number: str) -> None:
        self._monitor = monitor
        self._number = number
        self._real: dict[tuple[bytes, int], int] = {}
        """For each key with a real deadline, the virtual date of that at the first reading."""
        self.foreign: set[bytes] = set()
        """The keys that had a real deadline at the last reading."""

    def read(self, lead: int) -> dict[bytes, int]:
        """The virtual dates of all deadlines."""
        stored = self._stored()
        self.foreign = {key for key, date in stored.items() if date < SHIFT}
        dates = {key: date - SHIFT for key, date in stored.items()}
        for key in self.foreign:
            dates[key] = self._real.setdefault((key, stored[key]), stored[key] - lead)
        return dates

    def expire(self, key: bytes) -> None:
        """Delete a key."""
        self._write({key: 1})

    def restore(self, lead: int) -> None:
        """Give each key of a run the time that it has left."""
        dates = {key: date - SHIFT for key, date in self._stored().items() if date >= SHIFT}
        self._write({key: date + lead for key, date in dates.items()})

    def _stored(self) -> dict[bytes, int]:
        return dict(self._monitor.call("EVAL", _READ, 0, self._number))

    def _write(self, dates: dict[bytes, int]) -> None:
        if dates:
            words = [word for key, date in dates.items() for word in (key, b"%d" % date)]
            self._monitor.call("EVAL", _WRITE, 0, self._number, *words)
