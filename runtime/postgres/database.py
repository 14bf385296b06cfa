"""One PostgreSQL database as a resource manager: work, prepare, and finish."""

from __future__ import annotations

import re
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager, suppress
from typing import Annotated, Any

import msgspec

from ..node.config import ConfigError

try:
    import psycopg
    from psycopg import sql
    from psycopg.conninfo import conninfo_to_dict
    from psycopg.pq import TransactionStatus
except ImportError:
    raise ConfigError(
        "this needs psycopg: pip install 'quorate-protocol-checker[postgres]'"
    ) from None

Connection = psycopg.AsyncConnection[Any]

# No other statement is needed inside a transaction, and some would end it.
_VERBS = "SELECT INSERT UPDATE DELETE MERGE WITH VALUES TABLE LOCK CREATE ALTER DROP TRUNCATE"
_STATEMENT = re.compile(rf"\s*({'|'.join(_VERBS.split())})\b", re.IGNORECASE | re.ASCII)
_MOST_ROWS = 10_000
_MOST_IDLE = 16
_SESSION = """
    SELECT system_identifier || '/' || oid, set_config('lock_timeout', $1, false),
        set_config('statement_timeout', $2, false),
        set_config('idle_in_transaction_session_timeout', $3, false)
    FROM pg_control_system(), pg_database WHERE datname = current_database()
"""
# A client's statement can change settings and take locks that outlast its transaction.
_RESET = """
    SET SESSION AUTHORIZATION DEFAULT; RESET ROLE; RESET ALL; DISCARD SEQUENCES;
    SELECT pg_advisory_unlock_all();
    SET lock_timeout = {}; SET statement_timeout = {}; SET idle_in_transaction_session_timeout = {}
"""
_PREPARED = (
    "SELECT gid FROM pg_prepared_xacts WHERE database = current_database() ORDER BY prepared"
)
# Without these, a connection to a machine that has vanished would wait for hours.
_DEFAULTS = {"connect_timeout": 5, "keepalives_idle": 5, "tcp_user_timeout": 10_000}


class DatabaseError(Exception):
    """The database has refused a command, or cannot be reached."""

    def __init__(self, reason: str, *, passing: bool = False) -> None:
        super().__init__(reason)
        self.passing = passing
        """True if the same command may succeed later."""


class SqlStatement(msgspec.Struct, forbid_unknown_fields=True):
    """One SQL statement, with `$1`, `$2` for parameters. It fails unless it has `count` rows."""

    sql: str
    parameters: list[Any] = []
    count: Annotated[int, msgspec.Meta(ge=0)] | None = None

    def __post_init__(self) -> None:
        """Raise ValueError for a statement that could end the transaction."""
        if not _STATEMENT.match(self.sql):
            raise ValueError(f"a statement begins with one of {_VERBS.replace(' ', ', ')}")


class PostgresDatabase:
    """Connections to a database. Everything raises DatabaseError."""

    def __init__(
        self,
        address: str,
        lock_seconds: float,
        seconds: float,
        admit: Callable[[str], None] = lambda _: None,
    ) -> None:
        """`admit` gets the database's identity at each new connection, and may refuse it."""
        try:
            self._address: dict[str, Any] = _DEFAULTS | conninfo_to_dict(address)
        except (psycopg.Error, UnicodeError):  # The message could quote a password.
            raise DatabaseError(
                "not a connection string, such as 'port=5432 dbname=shop'"
            ) from None
        limits = lock_seconds, seconds, 2 * seconds
        self._limits = [str(min(max(1, round(1000 * one)), (1 << 31) - 1)) for one in limits]
        self._admit = admit
        self._idle: list[Connection] = []

    async def work(self, statements: Sequence[SqlStatement]) -> tuple[Connection, list[object]]:
        """Run statements in a transaction that stays open until `prepare` or `roll_back`."""
        connection = await self._take()
        try:
            with _translated():
                await connection.execute("BEGIN")
                return connection, [await _run(connection, one) for one in statements]
        except BaseException:
            await self.roll_back(connection)
            raise

    async def roll_back(self, connection: Connection) -> None:
        """End an open transaction. If that fails, the server ends it with the connection."""
        with suppress(DatabaseError):
            async with self._using(connection), self._resetting(connection):
                await connection.execute("ROLLBACK")

    async def prepare(self, connection: Connection, gid: str) -> None:
        """Make an open transaction survive crashes. After an error it may be prepared or not."""
        async with self._using(connection), self._resetting(connection):
            done = await connection.execute(sql.SQL("PREPARE TRANSACTION {}").format(gid))
            if done.statusmessage != "PREPARE TRANSACTION":
                raise DatabaseError("the transaction was rolled back")

    async def finish(self, gid: str, *, commit: bool) -> None:
        """Commit a prepared transaction or roll it back, unless that has been done."""
        command = sql.SQL("COMMIT PREPARED {}" if commit else "ROLLBACK PREPARED {}")
        async with self._using(await self._take()) as connection:
            with suppress(psycopg.errors.UndefinedObject):
                await connection.execute(command.format(gid))

    async def prepared(self) -> list[str]:
        """The identifiers of all prepared transactions, oldest first."""
        async with self._using(await self._take()) as connection:
            return [gid for (gid,) in await (await connection.execute(_PREPARED)).fetchall()]

    async def close(self) -> None:
        """Close the connections that are not in use."""
        while self._idle:
            await self._idle.pop().close()

    async def _take(self) -> Connection:
        if self._idle:
            return self._idle.pop()
        with _translated():
            connection = await psycopg.AsyncConnection.connect(
                autocommit=True, cursor_factory=psycopg.AsyncRawCursor, **self._address
            )
            try:
                rows = await (await connection.execute(_SESSION, self._limits)).fetchall()
                self._admit(rows[0][0])
            except BaseException:
                await connection.close()
                raise
        return connection

    @asynccontextmanager
    async def _resetting(self, connection: Connection) -> AsyncIterator[None]:
        """Leave the next client nothing of this one's session, or else close the connection."""
        try:
            yield
            await connection.execute(_RESET.format(*self._limits).encode(), prepare=False)
        except BaseException:
            if not connection.broken:
                await connection.close()
            raise

    @asynccontextmanager
    async def _using(self, connection: Connection) -> AsyncIterator[Connection]:
        """Give the connection back afterwards."""
        try:
            with _translated():
                yield connection
        finally:
            is_clean = connection.info.transaction_status is TransactionStatus.IDLE
            if is_clean and len(self._idle) < _MOST_IDLE:
                self._idle.append(connection)
            else:
                if connection.broken:  # as after a restart, which has broken them all
                    await self.close()
                await connection.close()


async def _run(connection: Connection, statement: SqlStatement) -> object:
    # Prepared on the server, a text with a second statement is an error.
    cursor = await connection.execute(statement.sql.encode(), statement.parameters, prepare=True)
    count = max(cursor.rowcount, 0)
    if statement.count not in (None, count):
        raise DatabaseError(f"a statement's count of rows is {count}, not {statement.count}")
    if cursor.description is None:
        return {"count": count}
    if count > _MOST_ROWS:
        raise DatabaseError(f"a statement returns more than {_MOST_ROWS} rows")
    return {"count": count, "rows": msgspec.to_builtins(await cursor.fetchall(), enc_hook=str)}


@contextmanager
def _translated() -> Iterator[None]:
    try:
        yield
    except psycopg.Error as error:
        reason = " ".join(str(error.diag.message_primary or error).split())
        hint = f" ({error.diag.message_hint})" if error.diag.message_hint else ""
        passing = isinstance(error, psycopg.OperationalError)
        raise DatabaseError(f"{reason[:300]}{hint}", passing=passing) from None
