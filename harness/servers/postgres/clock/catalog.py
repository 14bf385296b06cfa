"""Reads the SQL that a database stores: defaults, functions, views, triggers and constraints."""

from __future__ import annotations

from dataclasses import dataclass

from ..backend import Backend

# Objects below 16384 come with the server.
_DEFINITIONS = """
SET LOCAL lock_timeout = 50;
SELECT 'default', relname, attname, format('ALTER TABLE ONLY %s ALTER %I SET DEFAULT %s',
    adrelid::regclass, attname, pg_get_expr(adbin, 0))
FROM pg_attrdef JOIN pg_class c ON c.oid = adrelid
JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum) WHERE attgenerated = '';
SELECT 'default', relname, attname, CASE WHEN attidentity <> '' THEN 'nextval' ELSE
    format('ALTER DOMAIN %s SET DEFAULT %s', atttypid::regtype, pg_get_expr(typdefaultbin, 0)) END
FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_type t ON t.oid = atttypid
WHERE attrelid > 16383 AND (attidentity <> '' OR typdefaultbin IS NOT NULL AND NOT atthasdef);
SELECT 'function', proname, '', pg_get_functiondef(p.oid)
FROM pg_proc p JOIN pg_language l ON l.oid = prolang
WHERE p.oid > 16383 AND lanname NOT IN ('c', 'internal');
SELECT 'view', relname, '', format('CREATE OR REPLACE VIEW %s %s AS %s', oid::regclass,
    'WITH (' || array_to_string(reloptions, ',') || ')', pg_get_viewdef(oid))
FROM pg_class WHERE oid > 16383 AND relkind IN ('v', 'm');
SELECT 'rule', relname, '', 'CREATE OR REPLACE' || substr(pg_get_ruledef(r.oid), 7)
FROM pg_rewrite r JOIN pg_class c ON c.oid = ev_class WHERE r.oid > 16383 AND ev_type <> '1';
SELECT 'trigger', relname, '', 'CREATE OR REPLACE' || substr(pg_get_triggerdef(t.oid), 7)
FROM pg_trigger t JOIN pg_class c ON c.oid = tgrelid WHERE NOT tgisinternal AND tgenabled <> 'D';
SELECT 'constraint', relname, '', format(
    'ALTER TABLE %s DROP CONSTRAINT %I, ADD CONSTRAINT %2$I %s',
    conrelid::regclass, conname, pg_get_constraintdef(k.oid))
FROM pg_constraint k JOIN pg_class c ON c.oid = conrelid WHERE contype = 'c' AND conislocal;
SELECT 'constraint', relname, '', format(
    'ALTER DOMAIN %s DROP CONSTRAINT %I; ALTER DOMAIN %1$s ADD CONSTRAINT %2$I %s',
    contypid::regtype, conname, pg_get_constraintdef(k.oid))
FROM pg_constraint k JOIN pg_attribute ON atttypid = contypid JOIN pg_class c ON c.oid = attrelid
WHERE contypid > 16383 AND attrelid > 16383 AND contype = 'c';
SELECT 'policy', relname, '', format('ALTER POLICY %I ON %s %s %s', polname, polrelid::regclass,
    'USING (' || pg_get_expr(polqual, polrelid) || ')',
    'WITH CHECK (' || pg_get_expr(polwithcheck, polrelid) || ')')
FROM pg_policy JOIN pg_class c ON c.oid = polrelid;
SELECT DISTINCT 'opaque', proname, '', '' FROM pg_proc p JOIN pg_language l ON l.oid = prolang
WHERE (provolatile = 'v' OR provolatile = 's' AND (pronargs = 0 OR proname ~ '^pg_stat_'))
AND CASE WHEN p.oid > 16383 THEN lanname NOT IN ('sql', 'plpgsql')
    ELSE prorettype::regtype::text !~ 'trigger|handler' END
UNION ALL SELECT 'opaque', relname, '', '' FROM pg_class WHERE oid < 16384 AND relkind = 'v'
AND relname ~ '^pg_(stat(io)?_|locks|prepared_xacts|replication_)'
UNION ALL SELECT 'opaque', unnest('{current_catalog, pg_database}'::name[]), '', ''
"""
_CATALOGS = "attrdef", "proc", "rewrite", "trigger", "constraint", "policy"
_VERSION = " UNION ALL ".join(f"SELECT xmin FROM pg_{name} WHERE oid > 16383" for name in _CATALOGS)
_UNFORCE = """
SELECT format('ALTER TABLE %s NO FORCE ROW LEVEL SECURITY', oid::regclass) FROM pg_class
WHERE relforcerowsecurity AND row_security_active(oid) AND pg_has_role(relowner, 'USAGE')
"""
# Rows that a policy still hides may have any date.
_DATED_COLUMNS = """
SELECT format(CASE WHEN row_security_active(oid) THEN 'SELECT %L, %L' ELSE
    $$SELECT %L, %L FROM %s WHERE %2$I <> date_trunc('second', %2$I)
    OR %2$I BETWEEN current_date - 1 AND current_date + 2 LIMIT 1$$ END,
    relname, attname, oid::regclass)
FROM pg_attribute JOIN pg_class ON oid = attrelid
WHERE oid > 16383 AND relkind IN ('r', 'p') AND has_table_privilege(oid, 'SELECT')
AND atttypid = ANY('{timestamp, timestamptz, date}'::regtype[])
"""


@dataclass(frozen=True)
class Definition:
    """Stored SQL, with the statement that defines it anew.

    It runs when a statement names its `owner`: a table, a view or a function. An `opaque` one has
    no SQL: it is native code that its arguments do not decide, or a view of the server's state.
    """

    kind: str
    owner: str
    column: str
    sql: str

    def __str__(self) -> str:
        if self.column:
            return f"the default of {self.owner}.{self.column}"
        is_named = self.kind in ("function", "view")
        return f"the {self.kind} {self.owner}" if is_named else f"a {self.kind} of {self.owner}"


def definitions(backend: Backend) -> list[Definition]:
    """All stored SQL. Raises ServerError, as when a table is locked."""
    rows = backend.query(_DEFINITIONS)
    return [Definition(kind, owner.lower(), name.lower(), sql) for kind, owner, name, sql in rows]


def version(backend: Backend) -> str:
    """A text that changes with the definitions."""
    return backend.query(f"SELECT ARRAY({_VERSION})")[0][0]


def dated_columns(backend: Backend) -> list[tuple[str, str]]:
    """The tables and columns with a value from the clock: it is recent, or has a fraction."""
    backend.query(";".join(["BEGIN", *(row[0] for row in backend.query(_UNFORCE))]))
    queries = ";".join(row[0] for row in backend.query(_DATED_COLUMNS))
    found = backend.query(f"{queries}; ROLLBACK")
    return [(table.lower(), column.lower()) for table, column in found]
