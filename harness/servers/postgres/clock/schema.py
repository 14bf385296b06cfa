"""Puts stand-ins into a schema of ours, and tells what a statement reaches in any schema."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from enum import Enum
from functools import lru_cache, partial

from quorate.support.omissions import Omission, OmissionKind, Variant

from ...leases import Database
from .. import known
from ..backend import Backend, ServerError
from ..queries import Trait, traits_of
from ..sql import edited
from . import catalog
from .catalog import Definition
from .stand_ins import REPLACED, UUID_FUNCTIONS, Rewriting, stand_ins
from .usage import LATE_TIME, NOTABLE, SEEDED, Usage, usage_of

_WORD = re.compile(r"\w+")
_WRITING = frozenset({"insert", "update", "delete", "merge", "copy", "truncate"})
_EVALUATING = _WRITING | {"select", "values", "table", "call", "do", "execute", "fetch", "refresh"}
_OWN_NAME = "current_database", "current_catalog", "pg_database"
_ON_WRITES = "default", "trigger", "constraint", "rule"


class Source(Enum):
    """The origins of uncontrolled values in a column."""

    CLOCK = "the real time in"
    INITIAL_ROWS = "the real time in the initial rows of"
    CHANCE = "the random values of"
    SEQUENCE = "the sequence of"


@dataclass(frozen=True)
class Column:
    """A column whose values differ from run to run."""

    table: str
    name: str
    source: Source

    def __str__(self) -> str:
        return f"{self.source.value} {self.table}.{self.name}"

    @property
    def doubt(self) -> Omission:
        """The omission for a statement that depends on its values."""
        is_initial = self.source is Source.INITIAL_ROWS
        return (Variant.DATED_ROWS if is_initial else Variant.KEPT_SCHEMA).of(str(self))


@dataclass(frozen=True)
class Reach:
    """All that matters of a statement, with the stored SQL that it may run."""

    calls: frozenset[str]
    """The functions with stand-ins, and those that follow or set the seed."""
    evaluates: bool
    defines: bool
    ends_transaction: bool
    omissions: tuple[Omission, ...]
    ordered: frozenset[Column]
    assigned: frozenset[Column]
    stored_traits: frozenset[Trait]


class Schema:
    """The stored SQL of a database. The `controlled` definitions have stand-ins."""

    def __init__(
        self,
        definitions: Collection[Definition] = (),
        *,
        is_ours: bool,
        controlled: Collection[Definition] = (),
        dated: Iterable[tuple[str, str]] = (),
    ) -> None:
        self._usages = {definition: usage_of(definition.sql) for definition in definitions}
        self._traits = {definition: _traits(definition) for definition in definitions}
        self._controlled = set(controlled)
        self._owned = defaultdict[str, list[Definition]](list)
        self._is_ours = is_ours
        self.calls: set[str] = set()
        """The controlled functions that any statement may call, as through a cascade."""
        for definition, usage in self._usages.items():
            self._owned[definition.owner].append(definition)
            calls = _calls(usage)
            self.calls |= calls if definition in controlled else calls.difference(REPLACED)
        self._columns = [column for stored in definitions for column in self._filled_by(stored)]
        self._columns += [Column(table, name, Source.INITIAL_ROWS) for table, name in dated]
        stamped = [column for column in self._columns if column.source is Source.CLOCK]
        self.rules = Rewriting(
            is_ours=is_ours,
            shadowed=_shadowed(definitions),
            stamped=frozenset((column.table, column.name) for column in stamped),
        )
        owners = " ".join([*self._owned, *(column.table for column in self._columns)])
        self._notable = NOTABLE.union(_WORD.findall(owners))
        self.reach = lru_cache(maxsize=4096)(self._reach)

    def _filled_by(self, definition: Definition) -> Iterator[Column]:
        """The columns that a default or a trigger fills with uncontrolled values."""
        usage = self._usages[definition]
        if definition.column and "nextval" in usage.names and not self._is_ours:
            yield Column(definition.owner, definition.column, Source.SEQUENCE)
        fillers = [definition] if definition.column else []
        if definition.kind == "trigger":
            fillers = [stored for name in usage.names for stored in self._owned.get(name, ())]
        for filler in set(fillers) - self._controlled:
            for call, assigned in self._usages[filler].readings:
                if name := definition.column or assigned:
                    source = Source.CHANCE if call in UUID_FUNCTIONS else Source.CLOCK
                    yield Column(definition.owner, name, source)

    def _reach(self, statement: bytes) -> Reach:
        sql = statement.decode(errors="replace")
        words = set(_WORD.findall(sql.lower()))
        own = usage_of(sql, with_definitions=self._is_ours) if words & self._notable else Usage()
        reached = self._reached(own)
        usages = [own, *(self._usages[stored] for stored in reached)]
        omissions = [*self._uncontrolled(own, "")]
        for definition in reached:
            omissions += self._left_in(definition)
        used = [
            (column, usage)
            for usage in usages
            for column in self._columns
            if column.table in usage.names
        ]
        omissions += filter(None, (_omission(column, usage) for column, usage in used))
        stamps = [pair for pair in used if pair[0].source in (Source.CLOCK, Source.INITIAL_ROWS)]
        return Reach(
            calls=frozenset(_calls(own)).union(*(_calls(usage) & self.calls for usage in usages)),
            evaluates=bool(words & _EVALUATING),
            defines=bool(words & {"create", "alter", "prepare", "declare"}),
            ends_transaction=own.ends_transaction,
            omissions=tuple(dict.fromkeys(omissions)),
            ordered=frozenset(column for column, usage in stamps if column.name in usage.ordered),
            assigned=frozenset(column for column, usage in stamps if column.name in usage.assigned),
            stored_traits=frozenset().union(*(self._traits[stored] for stored in reached)),
        )

    def _reached(self, start: Usage) -> list[Definition]:
        found: dict[Definition, None] = {}
        usages = [start]
        for usage in usages:
            writes = bool(usage.names & _WRITING)
            for name in sorted(usage.names & self._owned.keys()):
                for definition in self._owned[name]:
                    if definition not in found and (writes or definition.kind not in _ON_WRITES):
                        found[definition] = None
                        usages.append(self._usages[definition])
        return [*found]

    def _uncontrolled(self, usage: Usage, where: str) -> Iterator[Omission]:
        shadowed = {f"the schema's own {call}()" for call in _calls(usage) & self.rules.shadowed}
        for subject in sorted(usage.deciding | shadowed):
            yield OmissionKind.UNCONTROLLED_SERVER.of(subject + where)
        if any(self._usages[late].readings for late in self._reached(Usage(usage.late_names))):
            yield OmissionKind.UNCONTROLLED_SERVER.of(LATE_TIME + where)
        for subject in sorted(usage.varying):
            yield OmissionKind.SERVER_VALUE.of(subject + where)
        if usage.reads_calendar:
            yield OmissionKind.REAL_DATE.of(f"SQL reads the calendar{where}")

    def _is_unknown(self, name: str) -> bool:
        if name in _OWN_NAME:  # The run has a copy, under another name than that in the URL.
            return self._is_ours
        return not (name in NOTABLE or known.FUNCTIONS.fullmatch(name))

    def _left_in(self, definition: Definition) -> Iterator[Omission]:
        usage = self._usages[definition]
        yield from self._uncontrolled(usage, f" in {definition}")
        if definition.kind == "opaque" and self._is_unknown(definition.owner):
            yield OmissionKind.UNCONTROLLED_SERVER.of(definition.owner)
        if definition in self._controlled or definition.column:
            return
        calls = {call for call, column in usage.readings if not column}
        if calls & UUID_FUNCTIONS:
            yield OmissionKind.SERVER_VALUE.of(f"the random values of {definition}")
        if calls - UUID_FUNCTIONS:
            kind = OmissionKind.UNCONTROLLED_SERVER if self._is_ours else Variant.KEPT_SCHEMA
            yield kind.of(f"the real time in {definition}")


def _omission(column: Column, usage: Usage) -> Omission | None:
    """A doubt if the run may decide by a column, and a limit if it only stores its values."""
    deciding = {
        Source.CLOCK: usage.compared | usage.fetched,
        Source.INITIAL_ROWS: usage.compared,
        Source.CHANCE: usage.compared | usage.ordered,
    }
    if column.name in deciding.get(column.source, ()):
        return column.doubt
    verb = "select" if column.source is Source.INITIAL_ROWS else "insert"
    return OmissionKind.SERVER_VALUE.of(str(column)) if verb in usage.names else None


def _traits(definition: Definition) -> frozenset[Trait]:
    has_statements = definition.kind in ("function", "view", "rule")
    return traits_of(definition.sql) if has_statements else frozenset()


def _calls(usage: Usage) -> set[str]:
    return {call for call, _ in usage.readings} | (usage.names & {*SEEDED, "setseed"})


def _shadowed(definitions: Iterable[Definition]) -> frozenset[str]:
    functions = (definition.owner for definition in definitions if definition.kind == "function")
    return frozenset(functions).intersection(REPLACED) - UUID_FUNCTIONS


own_schemas: dict[str, Schema] = {}
"""For each database that Quorate has set up, by the unique name that programs use."""
_kept_schemas: dict[Database, tuple[str, Schema]] = {}


def control_schema(backend: Backend) -> partial[Schema]:
    """Put stand-ins into a template that Quorate has created. The result can be pickled."""
    definitions = catalog.definitions(backend)
    rules = Rewriting(is_ours=True, shadowed=_shadowed(definitions))
    controlled = set()
    for definition in definitions:
        if (sql := edited(definition.sql, stand_ins(definition.sql, rules))) != definition.sql:
            with suppress(ServerError):  # It is then named, as a materialized view is.
                backend.query(f"SET LOCAL check_function_bodies = off; {sql}")
                controlled.add(definition)
    dated = catalog.dated_columns(backend)
    return partial(Schema, definitions, is_ours=True, controlled=controlled, dated=dated)


def kept_schema(backend: Backend) -> Schema:
    """The present schema of a database that the program keeps. Raises ServerError."""
    database = Database(backend.login.address, backend.login.database)
    version = catalog.version(backend)
    if database not in _kept_schemas or _kept_schemas[database][0] != version:
        _kept_schemas[database] = version, Schema(catalog.definitions(backend), is_ours=False)
    return _kept_schemas[database][1]
