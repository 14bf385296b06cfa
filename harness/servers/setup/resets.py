"""Puts the rows and sequences of a database back, in far less time than a new copy takes.

Each table has a mark, which changes with its rows. A changed table is truncated and filled again,
which also restores the physical order of its rows. For a superuser there is a quicker way: the
server appends rows to a page until that is nine tenths full, so dead rows do not affect the order
while a table has one page with free space. Such a table is emptied by DELETE.
"""

from __future__ import annotations

import struct
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field

from quorate.support.omissions import OmissionKind

from ...outside import note_omission
from ..postgres.backend import Backend, ServerError

SETTINGS = {
    "lock_timeout": "1s",
    "row_security": "off",  # A policy that would hide rows is an error then.
    "extra_float_digits": "3",
    "DateStyle": "ISO",
    "jit": "off",
    "synchronize_seqscans": "off",
    "max_parallel_workers_per_gather": "0",
}
"""Those that the connections of this module need."""

_PAGE = 8192
_POINTER = 4  # bytes
_SMALLEST_ROW = 28
_PRUNING = _PAGE // 10  # free bytes below which the server reuses the places of dead rows
_SPARE = 3000  # bytes that a run can add to a table before that, at the least
_LARGEST = 2 << 20  # bytes of a table that is filled faster than a database is copied
_TRUNCATIONS = 2000  # of tables, after which the catalogs are bloated
_AS_REPLICA = "SET session_replication_role = replica"  # It fires no triggers.
_INSTRUMENTS = f"""
{_AS_REPLICA};
CREATE SCHEMA quorate_reset;
CREATE EXTENSION pageinspect SCHEMA quorate_reset;
CREATE SEQUENCE quorate_reset.ddl;
CREATE FUNCTION quorate_reset.note_ddl() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER
AS $$ BEGIN PERFORM pg_catalog.setval('quorate_reset.ddl', 2); END $$;
CREATE EVENT TRIGGER quorate_reset ON ddl_command_end EXECUTE FUNCTION quorate_reset.note_ddl();
ALTER EVENT TRIGGER quorate_reset ENABLE ALWAYS
"""
_RELATIONS = """
FROM pg_class c, format('%s.%I', relnamespace::regnamespace, relname) name
WHERE c.oid >= 16384 AND relpersistence <> 't'
"""
_TABLES = f"""
SELECT c.oid, name, relkind, coalesce(pg_partition_root(c.oid)::oid, c.oid), pg_table_size(c.oid),
    relpersistence = 'p' AND pg_relation_size(c.oid) <= {_PAGE}
        AND coalesce(reloptions::text, '') NOT LIKE '%fillfactor%',
    (SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
     WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = ''),
    (SELECT coalesce(bit_or(tgtype), 0) FROM pg_trigger
     WHERE tgrelid = c.oid AND NOT tgisinternal AND tgenabled IN ('A', '{{firing}}')),
    relhasrules OR NOT pg_has_role(relowner, 'USAGE')
{_RELATIONS} AND relkind IN ('r', 'p') ORDER BY c.oid
"""
_ON_INSERT = 4  # bits of a trigger's type
_ON_DELETE = 8
_ON_TRUNCATE = 32
_VERSIONS = "count(*) || ' ' || coalesce(sum(xmin::text::int8 + xmax::text::int8), 0)"
_CATALOGS = """
SELECT relname, attname FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum = 1
WHERE relnamespace = 'pg_catalog'::regnamespace AND relkind = 'r' AND NOT relisshared
    AND atttypid IN ('oid'::regtype, 'regproc'::regtype) AND has_table_privilege(c.oid, 'SELECT')
    AND relname NOT IN ('pg_class', 'pg_namespace', 'pg_statistic', 'pg_depend')
"""
# TRUNCATE writes to pg_class, and a temporary table leaves its schema behind.
_CLASSES_AND_SCHEMAS = """
(SELECT sum(hashtext((oid, relname, relnamespace, relowner, relpersistence, relrowsecurity,
    relforcerowsecurity, relispopulated, relreplident, relacl, reloptions)::text))
 FROM pg_class WHERE oid >= 16384)::text,
(SELECT sum(xmin::text::int8) FROM pg_namespace WHERE nspname NOT LIKE 'pg\\_%')::text
"""
# No event trigger sees these: the database itself, REASSIGN OWNED, and event triggers.
_UNRESETTABLE = f"""
concat_ws(' ',
    (SELECT xmin FROM pg_database WHERE oid = {{database}}),
    (SELECT {_VERSIONS} FROM pg_shdescription WHERE objoid = {{database}}),
    (SELECT {_VERSIONS} FROM pg_shseclabel WHERE objoid = {{database}}),
    (SELECT sum(hashtext((objid, refobjid)::text)) FROM pg_shdepend WHERE dbid = {{database}}),
    (SELECT {_VERSIONS} FROM pg_event_trigger),
    (SELECT count(*) FROM pg_prepared_xact() WHERE dbid = {{database}}),
    (SELECT {_VERSIONS} FROM pg_db_role_setting WHERE setdatabase = {{database}}),
    (SELECT {_VERSIONS} FROM pg_largeobject_metadata),
    (SELECT sum(pg_stat_get_analyze_count(t) + pg_stat_get_vacuum_count(t))
     FROM unnest(ARRAY[{{tables}}]::oid[]) t))
"""


class NeedsCopy(Exception):
    """Only a new copy of the template is sure to be in the initial state."""


@dataclass(eq=False)
class _Table:
    oid: str
    name: str
    is_partitioned: bool
    shows_page: bool
    """True if its mark is taken from its only page: the layout, and the versions of all rows."""
    can_refill: bool
    insert: str = ""
    size: int = 0
    """The bytes of its first rows, if it shows its page."""
    companions: list[str] = field(default_factory=list)
    """The tables that have to be truncated with it."""

    @property
    def mark(self) -> str:
        """The expression of its mark."""
        size = f"pg_relation_size({self.oid})"
        if not self.shows_page:
            return f"(SELECT {size} || ' ' || {_VERSIONS} FROM ONLY {self.name})"
        page = f"quorate_reset.get_raw_page({_literal(self.name)}, 0)"
        # The header begins with the page's place in the log, which a mere read can change.
        layout = f"encode(substr({page}, 11, 10), 'hex')"
        versions = "sum(t_xmin::text::int8 + t_xmax::text::int8)"
        rows = f"quorate_reset.heap_page_items({page})"
        mark = f"(SELECT concat({layout}, ' ', {versions}) FROM {rows})"
        return f"CASE {size} WHEN 0 THEN '' WHEN {_PAGE} THEN {mark} ELSE '00' END"

    def has_capacity(self, before: str, now: str) -> bool:
        """True if its page takes the first rows again, and twice what the last run has added."""
        if not self.shows_page:
            return False
        spare = max(_SPARE, 2 * (_used(now) - _used(before)))
        return _used(now) + self.size + spare <= _PAGE - _PRUNING

    def has_filled_page(self, mark: str) -> bool:
        """True if the server may have put rows in the places of dead ones, at times of its own."""
        if self.shows_page:
            return _used(mark) > _PAGE - _PRUNING
        return int(mark.split()[0]) > _PAGE


def _used(mark: str) -> int:
    """The bytes that are taken on a page. One that was pruned, or is unusual, counts as full."""
    if not mark:
        return 0
    header = bytes.fromhex(mark.split()[0])
    flags, lower, upper, layout = struct.unpack("<HHH2xH", header.ljust(10))
    if flags or layout != _PAGE | 4:
        return _PAGE
    # Pruning may also leave the pointers of dead rows, and a page has only so many.
    return int(max(_PAGE - (upper - lower), lower // _POINTER * _SMALLEST_ROW))


def _literal(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


@dataclass
class Marks:
    """The marks of a copy while it is in the initial state."""

    catalogs: str
    unresettable: str
    tables: list[str]
    truncations: int = 0


class ResetPlan:
    """The initial state of a template and its copies. Methods raise ServerError and OSError."""

    def __init__(self, backend: Backend) -> None:
        """Read a template, and leave its tables as a reset will."""
        if backend.query("SELECT FROM pg_largeobject_metadata LIMIT 1"):
            raise NeedsCopy
        try:
            backend.query(_INSTRUMENTS)
            self._is_superuser = True
        except ServerError:
            self._is_superuser = False
        self._tables = {table.oid: table for table in self._read_tables(backend)}
        for source, target in backend.query(
            "SELECT conrelid, confrelid FROM pg_constraint WHERE contype = 'f'"
        ):
            self._tables[target].companions.append(source)
        self._level(backend)
        self._catalogs = _catalog_marks(backend)
        self._sequences = _sequence_resets(backend)

    def _read_tables(self, backend: Backend) -> list[_Table]:
        tables = {}
        roots = {}
        listed = backend.query(_TABLES.format(firing="R" if self._is_superuser else "O"))
        for oid, name, kind, root, size, is_small, columns, triggers, is_special in listed:
            table = tables[oid] = _Table(
                oid=oid,
                name=name,
                is_partitioned=kind == "p",
                shows_page=self._is_superuser and is_small == "t",
                can_refill=bool(columns) and is_special == "f" and int(size) <= _LARGEST,
            )
            roots[oid] = root
            if table.can_refill:
                table.insert = _insertion(backend, name, columns)
            if int(triggers) & (_ON_TRUNCATE | (_ON_INSERT if table.insert else 0)):
                table.can_refill = False
            if int(triggers) & _ON_DELETE:
                table.shows_page = False
            if kind == "r" and is_special == "f":  # It would change plans at a moment of its own.
                backend.query(f"ALTER TABLE {name} SET (autovacuum_enabled = off)")
        for oid, root in roots.items():
            tables[oid].companions.append(root)
            tables[root].companions.append(oid)
        return [*tables.values()]

    def _level(self, backend: Backend) -> None:
        """Refill the tables once, so that a first run gets the plans of any later one."""
        tables = self._tables.values()
        levelled = [
            table
            for table in tables
            if all(other.can_refill for other in self._with_companions([table]))
        ]
        backend.query(";".join(self._refills(levelled)))
        for table in tables:
            if table.shows_page:
                table.size = _used(backend.query(f"SELECT {table.mark}")[0][0])

    def prepare(self, backend: Backend) -> None:
        """Make a new connection to a copy ready for the other methods."""
        own = backend.query("SELECT oid FROM pg_database WHERE datname = current_database()")
        unresettable = _UNRESETTABLE.format(database=own[0][0], tables=", ".join(self._tables))
        marks = ", ".join(table.mark for table in self._tables.values())
        tables = f"array_to_string(ARRAY[{marks}]::text[], ',')"
        may_have_ddl = "true"
        if self._is_superuser:
            backend.query(_AS_REPLICA)
            may_have_ddl = (
                "(SELECT is_called FROM quorate_reset.ddl) OR NOT EXISTS (SELECT FROM "
                "pg_event_trigger WHERE evtname = 'quorate_reset' AND evtenabled = 'A')"
            )
        backend.query(
            f"PREPARE catalogs AS SELECT {self._catalogs};"
            f"PREPARE survey AS SELECT {may_have_ddl}, {unresettable}, {tables};"
            f"PREPARE sequences AS SELECT cardinality(ARRAY[{self._sequences}]::int8[])"
        )

    def marks(self, backend: Backend) -> Marks:
        """The marks of a new copy."""
        (catalogs,), (_, unresettable, tables) = backend.query("EXECUTE catalogs; EXECUTE survey")
        return Marks(catalogs, unresettable, tables.split(","))

    def reset(self, backend: Backend, marks: Marks, prepared: set[str]) -> None:
        """Reset a copy, and renew its marks. Raises NeedsCopy.

        `prepared` has the tables for which the connection has statements.
        """
        may_have_ddl, unresettable, found = backend.query("EXECUTE survey; EXECUTE sequences")[0]
        if unresettable != marks.unresettable or marks.truncations > _TRUNCATIONS:
            raise NeedsCopy
        if may_have_ddl == "t" and backend.query("EXECUTE catalogs") != [[marks.catalogs]]:
            raise NeedsCopy
        changed = self._changed(marks.tables, found.split(","))
        truncated = self._with_companions([table for table in changed if not changed[table]])
        touched = [table for table in changed if table not in truncated] + truncated
        if not all(table.can_refill for table in touched):
            raise NeedsCopy
        statements = [*self._refills(truncated)]
        for table in touched:
            if table.oid not in prepared:
                prepared.add(table.oid)
                statements += _preparations(table)
            if table not in truncated:
                statements.append(f"EXECUTE refill_{table.oid}")
            statements.append(f"EXECUTE mark_{table.oid}")
        if statements:
            renewed = dict(zip(touched, backend.query(";".join(statements)), strict=True))
            for number, table in enumerate(self._tables.values()):
                if table in renewed:
                    marks.tables[number] = renewed[table][0]
            marks.truncations += len(truncated)

    def _changed(self, before: list[str], now: list[str]) -> dict[_Table, bool]:
        """The tables whose marks differ, each with True if DELETE is enough to empty it."""
        changed = {}
        for table, old, new in zip(self._tables.values(), before, now, strict=False):
            if old != new:
                changed[table] = table.has_capacity(old, new)
                if table.has_filled_page(new):
                    subject = f"the order of the rows of {table.name} without ORDER BY"
                    note_omission(OmissionKind.SERVER_VALUE.of(subject))
        return changed

    def _with_companions(self, tables: list[_Table]) -> list[_Table]:
        found = [*tables]
        seen = {table.oid for table in tables}
        for table in found:  # It grows on the way.
            found += (self._tables[oid] for oid in sorted({*table.companions} - seen))
            seen.update(table.companions)
        return found

    @staticmethod
    def _refills(tables: Collection[_Table]) -> Iterator[str]:
        """Foreign keys are checked at the end of a statement, so one fills all the tables."""
        names = [table.name if table.is_partitioned else f"ONLY {table.name}" for table in tables]
        if names:
            yield f"TRUNCATE {', '.join(names)}"
        if inserts := [f"t{table.oid} AS ({table.insert})" for table in tables if table.insert]:
            yield f"WITH {', '.join(inserts)} SELECT WHERE false"


def _preparations(table: _Table) -> Iterator[str]:
    yield f"PREPARE mark_{table.oid} AS SELECT {table.mark}"
    if table.shows_page:
        refill = f"DELETE FROM ONLY {table.name}"
        if table.insert:  # The condition has the old rows deleted first.
            waiting = f"{table.insert} WHERE (SELECT count(*) FROM old) >= 0"
            refill = f"WITH old AS ({refill} RETURNING 1) {waiting}"
        yield f"PREPARE refill_{table.oid} AS {refill}"


def _insertion(backend: Backend, table: str, columns: str) -> str:
    """The statement that inserts the rows of a table in their order, if it has any."""
    ((rows,),) = backend.query(f"SELECT array_agg(t.*) FROM ONLY {table} t")
    source = f"SELECT {columns} FROM unnest({_literal(rows)}::{table}[])"
    return rows and f"INSERT INTO {table} ({columns}) OVERRIDING SYSTEM VALUE {source}"


def _catalog_marks(backend: Backend) -> str:
    """An expression that changes with any definition, and with a materialized view."""
    sources = [f"{name} WHERE {key} >= 16384" for name, key in backend.query(_CATALOGS)]
    views = backend.query(f"SELECT name {_RELATIONS} AND relkind = 'm' AND relispopulated")
    sources += (name for (name,) in views)
    marks = (f"(SELECT sum(xmin::text::int8)::text FROM {source})" for source in sources)
    return f"md5(ARRAY[{', '.join(marks)}, {_CLASSES_AND_SCHEMAS}]::text)"


def _sequence_resets(backend: Backend) -> str:
    """The calls that put each sequence back, and take back the note of DDL."""
    calls = []
    for oid, name in backend.query(f"SELECT c.oid, name {_RELATIONS} AND relkind = 'S'"):
        if name == "quorate_reset.ddl":
            backend.query(f"SELECT setval({oid}, 1, false)")
        ((value, is_called),) = backend.query(f"SELECT last_value, is_called::text FROM {name}")
        calls.append(f"setval({oid}, {value}, {is_called})")
    return ", ".join(calls)
