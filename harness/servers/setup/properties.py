"""The properties of a PostgreSQL database that CREATE DATABASE does not take from its template."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.support.omissions import OmissionKind

from ...outside import note_omission
from ..postgres.backend import Backend

_COPY = "quorate_name_of_the_copy"
# Each query gives statements. FROM CURRENT spares us the quoting of lists.
_STATEMENTS = f"""
SELECT format('SELECT set_config(%L, %L, true); ALTER %s DATABASE {_COPY} SET %1$I FROM CURRENT',
              split_part(setting, '=', 1), substr(setting, strpos(setting, '=') + 1),
              CASE WHEN setrole <> 0 THEN format('ROLE %s IN', setrole::regrole) END)
FROM pg_db_role_setting, unnest(setconfig) setting WHERE setdatabase = {{oid}};
SELECT format('COMMENT ON DATABASE {_COPY} IS %L', description)
FROM pg_shdescription WHERE (objoid, classoid) = ({{oid}}, 'pg_database'::regclass);
SELECT format('SECURITY LABEL FOR %I ON DATABASE {_COPY} IS %L', provider, label)
FROM pg_shseclabel WHERE (objoid, classoid) = ({{oid}}, 'pg_database'::regclass);
SELECT 'ALTER DATABASE {_COPY} IS_TEMPLATE true'
FROM pg_database WHERE oid = {{oid}} AND datistemplate;
SELECT format('ALTER DATABASE {_COPY} OWNER TO %s', datdba::regrole)
FROM pg_database WHERE oid = {{oid}} AND pg_get_userbyid(datdba) <> current_user;
SELECT format('REVOKE ALL ON DATABASE {_COPY} FROM PUBLIC, %s', datdba::regrole)
FROM pg_database WHERE oid = {{oid}} AND datacl IS NOT NULL;
SELECT format('GRANT %s ON DATABASE {_COPY} TO %s %s', privilege_type,
              CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END,
              CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
FROM pg_database, aclexplode(datacl) WHERE oid = {{oid}}
"""


@dataclass(frozen=True)
class DatabaseProperties:
    """Settings, owner, privileges, comment and labels. Methods raise ServerError and OSError."""

    statements: tuple[str, ...]
    connection_limit: int
    """It is negative if there is none. A copy never has one, since our connections would count."""

    @classmethod
    def of(cls, admin: Backend, database: str) -> DatabaseProperties:
        """Read those of a database."""
        name = database.replace("'", "''")
        ((oid, limit),) = admin.query(
            f"SELECT oid, datconnlimit FROM pg_database WHERE datname = '{name}'"
        )
        statements = admin.query(_STATEMENTS.format(oid=oid))
        return cls(tuple(statement for (statement,) in statements), int(limit))

    def give_to(self, admin: Backend, copy: str) -> None:
        """Give them to a new database of ours."""
        for statement in self.statements:
            admin.query(statement.replace(_COPY, copy, 1))

    def note_omissions(self) -> None:
        """Name what a run does not find in its copy."""
        if self.connection_limit >= 0:
            subject = f"the database's limit of {self.connection_limit} connections"
            note_omission(OmissionKind.OUT_OF_SCOPE.of(subject))
