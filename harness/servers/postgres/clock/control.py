"""Gives a session's requests their stand-ins, and the settings that those read."""

from __future__ import annotations

import math

from quorate.harness.outside import note_omission
from quorate.support.omissions import Omission, OmissionKind, Variant

from ...contract import RunClock
from .. import pool
from ..backend import Login, ServerError
from ..messages import encoded
from ..queries import Trait
from ..sql import Edit
from ..statements import Statement
from .schema import Column, Reach, Schema, kept_schema, own_schemas
from .stand_ins import SALT, TICKS, TIME, UUID_FUNCTIONS, stand_ins
from .usage import DATE_PARAMETER, SEEDED

_RUNNING = frozenset(b"QBE")  # the messages that plan or run a statement
_TICKS = 1000  # the microseconds that a statement takes if it calls clock_timestamp()
_STALE = 0.1  # seconds by which clock_timestamp() may lag without a doubt


class ControlledDatabase:
    """One run's knowledge of a database. `name` is the one that the program uses."""

    def __init__(self, name: str, login: Login) -> None:
        self._login = login
        self.schema = own_schemas.get(name) or Schema(is_ours=False)
        self.defined: set[str] = set()
        """The controlled functions in what this run has defined or prepared."""
        self._ordered: set[Column] = set()
        self._assigned: set[Column] = set()
        if not self.schema.rules.is_ours:
            note_omission(OmissionKind.KEPT_DATABASE.of(name))
            self.read_schema()

    def read_schema(self) -> None:
        """Bring the schema up to date, if the program keeps it."""
        if self.schema.rules.is_ours:
            return
        try:
            with pool.borrowed(self._login) as backend:
                self.schema = kept_schema(backend)
        except ServerError as error:
            note_omission(Variant.KEPT_SCHEMA.of(f"SQL that could not be read ({error})"))

    def mixed_orders(self, reach: Reach) -> list[Omission]:
        """The doubts for columns by which the run sorts, and which hold both kinds of time."""
        known = self._ordered & self._assigned
        self._ordered |= reach.ordered
        self._assigned |= reach.assigned
        return [column.doubt for column in (self._ordered & self._assigned) - known]


class SessionClock:
    """The time and the seed of one session."""

    def __init__(self, clock: RunClock, database: ControlledDatabase) -> None:
        self._clock = clock
        self._database = database
        self._began: float | None = None
        self._stale_at = math.inf
        self._has_defined = False
        self._has_own_seed = False

    def edits(self, sql: str) -> list[Edit]:
        """The changes that give a query its stand-ins."""
        return stand_ins(sql, self._database.schema.rules)

    def stored_traits(self, statement: Statement) -> frozenset[Trait]:
        """The traits of the schema's views, rules and functions that a statement may reach."""
        return self._database.schema.reach(statement.sql).stored_traits

    def settings(self, statement: Statement) -> list[str]:
        """Note a request, and return the statements that precede it. SET takes no snapshot."""
        if not (statement.query.text and _RUNNING.intersection(statement.kinds)):
            return []
        database = self._database
        clock = self._clock
        reach = database.schema.reach(statement.sql)
        statement.omissions += (*reach.omissions, *database.mixed_orders(reach))
        if DATE_PARAMETER.search(statement.bound):  # The text for people has the values in place.
            statement.omissions += database.schema.reach(encoded(statement.text)).omissions
        self._has_own_seed |= "setseed" in reach.calls or Trait.SEEDS in statement.query.traits
        if reach.defines:
            self._has_defined = True
            database.defined |= reach.calls
        calls = reach.calls
        if statement.is_point and reach.evaluates:
            calls = calls | database.schema.calls | database.defined
        if not (calls or statement.is_point or statement.query.verbs & {"begin", "start"}):
            return []  # It comes and goes with a driver's caches, and must not move the clock.
        date = clock.wall + (clock.time(by_program=False) - clock.began)
        began = self._began or date
        self._began = date if reach.ends_transaction else began  # Another may be chained.
        if not calls:
            return []
        clock.is_timed |= bool(reach.calls - SEEDED)
        ticks = _TICKS if "clock_timestamp" in reach.calls else 0
        settings = [f"SET {TIME} = '{began:.6f} {date:.6f} {date + ticks / 1e6:.6f}'"]
        if "clock_timestamp" in calls:
            settings.append(f"SET {TICKS} = {ticks}")
        if ticks:
            clock.now += ticks / 1e6
            self._stale_at = clock.now + (0 if statement.query.sleep_edits else _STALE)
        if calls & UUID_FUNCTIONS and self._has_own_seed:
            settings.append(f"SET {SALT} = '{clock.entropy.random()}'")
        if calls & SEEDED and not self._has_own_seed:
            settings.append(f"SET seed = {clock.entropy.random()}")
        return settings

    def answered(self, statement: Statement, *, is_in_transaction: bool) -> None:
        """Note that a request is complete."""
        if self._clock.now > self._stale_at:
            subject = "clock_timestamp(), which stands still while its statement waits"
            statement.omissions += (OmissionKind.UNCONTROLLED_SERVER.of(subject),)
        self._stale_at = math.inf
        if not is_in_transaction:
            self._began = None
            if self._has_defined:
                self._has_defined = False
                self._database.read_schema()
