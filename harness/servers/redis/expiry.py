"""The deadlines of a run's keys.

NOTE(shifted-deadlines): During a run, a key's deadline in the server is its virtual date plus
`SHIFT`. The server thus keeps, moves, compares and drops deadlines by its own rules, but never
reaches one. We delete the keys that are due before each request. Only a deadline that the run has
set counts as shifted. Any other stays real, however far it is, since its key is somebody else's.
"""

from __future__ import annotations

from .resp import RedisClient, Word

SHIFT = 4321 * 10**12
"""In milliseconds: no usual way to write "for ever", and still exact in Lua."""

_READ = """redis.call('select', ARGV[1])
local found = {}
for _, key in ipairs(redis.call('keys', '*')) do
  local deadline = redis.call('pexpiretime', key)
  if deadline > 0 and deadline < 2^53 then table.insert(found, {key, deadline}) end
end
return found"""
_IF_UNCHANGED = """redis.call('select', ARGV[1])
if redis.call('pexpiretime', ARGV[2]) == tonumber(ARGV[3]) then
  return redis.call(ARGV[4], ARGV[2], unpack(ARGV, 5))
end"""


def if_unchanged(number: int, key: bytes, deadline: int, *command: Word) -> list[Word]:
    """A command for a key, which does nothing if the key has got another deadline meanwhile."""
    return ["EVAL", _IF_UNCHANGED, 0, number, key, deadline, *command]


class Deadlines:
    """A deadline is the server's value, and a date is virtual. Both are in milliseconds."""

    def __init__(self, monitor: RedisClient) -> None:
        self._monitor = monitor
        self._foreign: dict[int, int] = {}
        """The date of each real deadline, as of its first reading."""
        self.own: set[int] = set()

    def claim(self, deadline: int) -> None:
        """Take a deadline that a command of the run has named, unless another had it first."""
        if deadline not in self._foreign:
            self.own.add(deadline)

    def read(self, number: int, lead: int) -> list[tuple[int, int, bytes, int]]:
        """Each date, database, key and deadline. `lead` is real time less virtual time."""
        found = []
        for key, deadline in self._monitor.call("EVAL", _READ, 0, number):
            if deadline in self.own:
                date = deadline - SHIFT
            else:
                date = self._foreign.setdefault(deadline, deadline - lead)
            found.append((date, number, key, deadline))
        return found

    def expire(self, number: int, key: bytes, deadline: int, *, is_heard: bool) -> None:
        """Remove a key. The server sends the event `expired` only if it does so by itself."""
        command = ["set", "", "px", "1"] if is_heard else ["del"]
        if self._monitor.call(*if_unchanged(number, key, deadline, *command)) and is_heard:
            self._monitor.call("SELECT", number)
            while self._monitor.call("PTTL", key) in (0, 1):
                pass

    def restore(self, number: int, lead: int) -> None:
        """Give each key of the run the time that it has left."""
        for date, _, key, deadline in self.read(number, lead):
            if deadline in self.own:
                self._monitor.call(*if_unchanged(number, key, deadline, "pexpireat", date + lead))
