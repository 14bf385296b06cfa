"""A second connection, which asks the server about the program's backends and interrupts them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, replace

from . import pool, sleeps, timeouts
from .backend import Login
from .queries import Trait, calls_in, routine_name, traits_of

PREPARED = 0
"""The process that the server gives for a prepared transaction."""

_OPTIONS = (
    ("application_name", "quorate monitor"),
    ("client_encoding", "UTF8"),
    ("default_transaction_isolation", "read committed"),
    (timeouts.STATEMENT, "0"),
    (timeouts.LOCK, "0"),
)
_TARGET = (
    "(locktype, database, relation, page, tuple, virtualxid, transactionid, classid, objid, "
    "objsubid)::text"
)
_LOOK = (
    "SELECT pg_blocking_pids({0}), pg_safe_snapshot_blocking_pids({0}), "
    f"(SELECT {_TARGET} || mode FROM pg_lock_status() WHERE pid = {{0}} AND NOT granted)"
)
_ROUTINES = """
SELECT lower(proname), bool_or(prorettype = 'trigger'::regtype), string_agg(CASE prosrc WHEN '' THEN
    (SELECT string_agg(coalesce(part[1]::oid::regproc || '()', 'insert into'), ' ')
    FROM regexp_matches(p::text, ':funcid ([0-9]+)|:commandType [2-5]', 'g') AS part)
    ELSE pg_get_functiondef(oid) END, ' ')
FROM pg_proc p WHERE oid >= 16384 AND prolang > 13 AND provolatile <> 'i' AND prokind IN ('f', 'p')
GROUP BY 1
"""
"""The user's functions, except those in C. To print a parsed body would lock its tables."""
_CONFLICTS = {
    "AccessShareLock": ".......X",
    "RowShareLock": "......XX",
    "RowExclusiveLock": "....XXXX",
    "ShareUpdateExclusiveLock": "...XXXXX",
    "ShareLock": "..XX.XXX",
    "ShareRowExclusiveLock": "..XXXXXX",
    "ExclusiveLock": ".XXXXXXX",
    "AccessExclusiveLock": "XXXXXXXX",
}
"""The table of conflicting lock modes. Its columns have the order of its rows."""


@dataclass(frozen=True)
class _Routine:
    calls: frozenset[str]
    traits: frozenset[Trait]
    is_trigger: bool


class Monitor:
    """Watches the backends of one user in one database, and needs no privileges for that."""

    def __init__(self, login: Login) -> None:
        self._backend = pool.take(replace(login, options=_OPTIONS))
        self.pid = self._backend.pid
        self.query = self._backend.query
        # This extends the timeouts of the role and the database, which would end an idle monitor.
        timeouts.Timeouts(self._backend, lambda *statements: self.query(";".join(statements)))
        self._sleepers: set[int] = set()
        self._routines: dict[str, _Routine] | None = None

    def look(self, pid: int) -> tuple[set[int], str]:
        """The processes for which a backend waits, and the lock. A wait for a snapshot has none."""
        ((of_lock, of_snapshot, lock),) = self.query(_LOOK.format(pid))
        listed = (of_lock if lock else of_snapshot).strip("{}")
        return {int(number) for number in listed.split(",") if number}, lock

    def activity(self, pid: int, column: str) -> str:
        """A column of a backend's row in pg_stat_activity."""
        found = self.query(f"SELECT {column} FROM pg_stat_get_activity({pid})")
        return found[0][0] if found else ""

    def holders(self) -> dict[int, list[int]]:
        """For each waiting process, those that hold its lock, without those that queue for it."""
        columns = f"{_TARGET}, coalesce(pid, {PREPARED}), mode, granted"
        locks = self.query(f"SELECT {columns} FROM pg_lock_status() WHERE mode <> 'SIReadLock'")
        held = defaultdict(list)
        for target, pid, mode, is_granted in locks:
            if is_granted == "t":
                held[target].append((pid, [*_CONFLICTS].index(mode)))
        return {
            int(pid): [
                int(holder)
                for holder, column in held[target]
                if holder != pid and _CONFLICTS[mode][column] == "X"
            ]
            for target, pid, mode, is_granted in locks
            if is_granted == "f"
        }

    def has_deferred_work(self) -> bool:
        """True if a commit may check a constraint or run a trigger, and so may wait."""
        return bool(self.query("SELECT 1 FROM pg_trigger WHERE tgdeferrable LIMIT 1"))

    def expect_sleep(self, pid: int) -> None:
        """Make the sleeps of a backend wait for the monitor."""
        if pid not in self._sleepers:
            self._sleepers.add(pid)
            self.query(sleeps.closing(pid))

    def sleep_of(self, pid: int) -> tuple[float, str]:
        """The length of the sleep in which a backend waits, and the place of its statement."""
        seconds, _, place = self.activity(pid, "application_name").partition(" ")
        with suppress(ValueError):  # It is NULL.
            return max(0.0, float(seconds)), place
        return 0.0, ""

    def routine_traits(
        self, calls: Iterable[str], *, with_triggers: bool = False
    ) -> dict[str, frozenset[Trait]]:
        """The traits of each of the user's functions that some calls may reach."""
        if self._routines is None:
            self._routines = {
                routine_name(name): _Routine(
                    calls_in(source.lower()), traits_of(source), is_trigger == "t"
                )
                for name, is_trigger, source in self.query(_ROUTINES)
            }
        known = self._routines
        triggers = (name for name in known if with_triggers and known[name].is_trigger)
        reached = [*known.keys() & calls, *triggers]
        for name in reached:
            reached += (known[name].calls & known.keys()).difference(reached)
        return {name: known[name].traits for name in reached}

    def forget_routines(self) -> None:
        """Read the functions anew when they are next needed."""
        self._routines = None

    def close(self) -> None:
        """Give back its backend."""
        if self._backend.is_exchanging:  # An interruption has left an answer unread.
            self._backend.close()
        elif self._sleepers:
            pool.recycle(self._backend, waits=True)
        else:
            pool.give_back(self._backend)
