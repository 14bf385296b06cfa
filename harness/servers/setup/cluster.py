"""Creates and drops databases on a PostgreSQL server, and touches only its own.

Their names begin with a claim: a random word with a checksum, which nobody writes by accident. For
as long as they are in use, a connection has the claim as its application name.
"""

from __future__ import annotations

import getpass
import hashlib
import os
import re
import secrets
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from urllib.parse import quote, urlencode

from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.passwords import hide

from ..contract import Address, Unschedulable
from ..postgres import tls
from ..postgres.backend import Backend, Login, PasswordNeeded, ServerError
from .properties import DatabaseProperties
from .throwaway import postgres_server
from .urls import ServerUrl, address_text

__tracebackhide__ = True  # for pytest

FAILURES = OSError, ServerError, PasswordNeeded
_OLDEST = 13
_ENDING = 10.0  # seconds that a terminated backend gets
_NAME = re.compile(r"(quorate_([0-9a-f]{12})[0-9a-f]{8})_\w+")
_SESSION = {
    "client_encoding": "UTF8",
    "standard_conforming_strings": "on",
    "statement_timeout": "0",
    "default_transaction_read_only": "off",
    "default_transaction_isolation": "read committed",
    "synchronous_commit": "off",
}
_DATABASES = "SELECT datname, pg_get_userbyid(datdba) = current_user FROM pg_database"


class Cluster:
    """A server, and the login with which we manage databases there. Methods raise `FAILURES`."""

    def __init__(self, url: str) -> None:
        """Raises UsageError."""
        example = "postgresql://user@localhost:5432/postgres"
        self._url = parts = ServerUrl.of(url, ("postgresql", "postgres"), example)
        self._host = parts.host or os.environ.get("PGHOST") or "localhost"
        self._port = parts.port or int(os.environ.get("PGPORT") or 5432)
        self.user = parts.user or os.environ.get("PGUSER") or getpass.getuser()
        self._password = parts.password or os.environ.get("PGPASSWORD")
        self.database = parts.options.pop("dbname", parts.path[1:]) or "postgres"
        """The one that the URL names. We only log in there."""
        self.claim = ""
        self.address: Address = (self._host, self._port)
        if self._host.startswith("/"):
            self.address = f"{self._host}/.s.PGSQL.{self._port}"
        hide(self._password)
        tls.settings[self.address] = tls.TlsSettings.of(parts.options)

    def url(self, database: str, driver: str | None = None) -> str:
        """The URL of a database, which needs nothing from the environment."""
        driver = driver or self._url.scheme.partition("+")[2]
        scheme = f"postgresql+{driver}" if driver else "postgresql"
        login = ":".join(quote(part, safe="") for part in (self.user, self._password) if part)
        place = address_text(self.address)
        options = self._url.options
        if isinstance(self.address, str):
            place = ""
            options = options | {"host": self._host, "port": str(self._port)}
        query = urlencode(options, safe="/", quote_via=quote)
        return f"{scheme}://{login}@{place}/{database}?{query}".removesuffix("?")

    def connect(self, database: str = "", **settings: str) -> Backend:
        """A new connection of ours."""
        options = (*(_SESSION | settings).items(), ("application_name", self.claim))
        database = database or self.database
        return Backend(Login(self.address, self.user, database, self._password, options))

    def connect_as_program(self, database: str) -> Backend:
        """A new connection with the `options` of the URL, which may set a role or a search path."""
        return self.connect(database, options=self._url.options.get("options", ""))

    def problem(self, error: Exception) -> str:
        """The words for one of the `FAILURES`."""
        reason = getattr(error, "strerror", None) or str(error)
        if isinstance(error, PasswordNeeded):
            reason = "a password is needed, in the URL or in PGPASSWORD"
        return f"PostgreSQL at {address_text(self.address)}: {reason}"

    def create(
        self, name: str, template: str, properties: DatabaseProperties | None = None
    ) -> None:
        """Create one of our databases, in place of any that has the name."""
        with closing(self.connect()) as admin:
            self.drop(admin, name)
            admin.query(f"CREATE DATABASE {name} TEMPLATE {template}")
            if properties is not None:
                properties.give_to(admin, name)

    def drop(self, admin: Backend, name: str) -> None:
        """Drop one of our databases, if it exists."""
        assert _claim_of(name), name
        disconnect(admin, f"datname = '{name}'")
        prepared = f"SELECT quote_literal(gid) FROM pg_prepared_xacts WHERE database = '{name}'"
        for (transaction,) in admin.query(prepared):
            with closing(self.connect(name)) as inside:
                inside.query(f"ROLLBACK PREPARED {transaction}")
        if admin.query(f"SELECT FROM pg_database WHERE datname = '{name}' AND datistemplate"):
            admin.query(f"ALTER DATABASE {name} IS_TEMPLATE false")
        admin.query(f"DROP DATABASE IF EXISTS {name}")


def disconnect(admin: Backend, condition: str) -> None:
    """End the other connections that meet a condition. The server's own wait takes 100 ms."""
    deadline = Deadline(_ENDING)
    others = f"pid <> pg_backend_pid() AND backend_type = 'client backend' AND {condition}"
    sql = f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE {others}"
    while admin.query(sql) and not deadline.is_over:
        time.sleep(0.002)


def _new_claim() -> str:
    return _claim(secrets.token_hex(6))


def _claim(word: str) -> str:
    return f"quorate_{word}{hashlib.sha256(f'quorate {word}'.encode()).hexdigest()[:8]}"


def _claim_of(database: str) -> str | None:
    found = _NAME.fullmatch(database)
    return found[1] if found and found[1] == _claim(found[2]) else None


@contextmanager
def claimed_throwaway() -> Iterator[tuple[str, str]]:
    """The URL of a new server, and a claim there. Raises UsageError."""
    with postgres_server() as url:
        cluster = Cluster(url)
        cluster.claim = _new_claim()
        with closing(cluster.connect()):  # Its URL may come back to us as that of a named server.
            yield url, cluster.claim


@contextmanager
def claimed(url: str) -> Iterator[str]:
    """A new claim on a named server, whose databases are dropped in the end. Raises UsageError."""
    cluster = Cluster(url)
    cluster.claim = _new_claim()
    try:
        holder = cluster.connect()
        _require_usable(holder)
        with suppress(ServerError):  # It is new in version 14.
            holder.query("SET idle_session_timeout = 0")
        _drop_leftovers(cluster, holder)
    except (*FAILURES, Unschedulable) as error:
        raise UsageError(f"cannot use {cluster.problem(error)}") from None
    try:
        yield cluster.claim
    finally:
        holder.close()
        _drop_claimed(cluster)


def _require_usable(admin: Backend) -> None:
    ((role, may_create, version),) = admin.query(
        "SELECT quote_ident(rolname), rolcreatedb OR rolsuper, "
        "current_setting('server_version_num')::int / 10000 "
        "FROM pg_roles WHERE rolname = current_user"
    )
    if int(version) < _OLDEST:
        raise UsageError(f"the server is PostgreSQL {version}; {_OLDEST} or later is needed")
    if may_create != "t":
        raise UsageError(f"the role {role} may not create databases: ALTER ROLE {role} CREATEDB")


def _drop_leftovers(cluster: Cluster, admin: Backend) -> None:
    """Drop the databases of claims that nobody holds or uses, as after a machine has died."""
    databases = admin.query(_DATABASES)  # This comes first: a claim is held before it has any.
    # A schema may give its database away, but the template stays ours.
    left = {_claim_of(name) for name, is_ours in databases if is_ours == "t"} - {None}
    for holder, database in admin.query("SELECT application_name, datname FROM pg_stat_activity"):
        left -= {holder, _claim_of(database)}
    for name, _ in databases:
        if _claim_of(name) in left:
            with suppress(ServerError):  # Another command may be doing the same.
                cluster.drop(admin, name)


def _drop_claimed(cluster: Cluster) -> None:
    """Drop all that can be dropped. A server that is gone, as a container, needs nothing."""
    problem = ""
    with suppress(OSError), closing(cluster.connect()) as admin:
        disconnect(admin, f"application_name = '{cluster.claim}'")  # One may be making a copy.
        for name, _ in admin.query(_DATABASES):
            try:
                if _claim_of(name) == cluster.claim:
                    cluster.drop(admin, name)
            except ServerError as error:
                problem = f"{name} is left on {cluster.problem(error)}"
    if problem:
        raise UsageError(problem)
