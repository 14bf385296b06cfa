"""One PostgreSQL database as a resource manager: work, prepare, and finish."""

from __future__ import annotations

import asyncio
import math
import re
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager, suppress
from typing import Annotated, Any

import msgspec

from ..node.config import ConfigError

try:
    import psycopg
    from psycopg import sql
    from psycopg.conninfo import conninfo_to_dict, make_conninfo
    from psycopg.pq import ExecStatus, TransactionStatus
except ImportError:
    raise ConfigError(
        "this needs psycopg: pip install 'quorate-protocol-checker[postgres]'"
    ) from None

from .connection import MeteredConnection, refusal_state
from .values import ADAPTERS, SqlParameter

Connection = MeteredConnection

# No other statement is needed inside a transaction, and some would end it.
_VERBS = "SELECT INSERT UPDATE DELETE MERGE WITH VALUES TABLE LOCK CREATE ALTER DROP TRUNCATE"
_STATEMENT = re.compile(rf"({'|'.join(_VERBS.split())})\b", re.IGNORECASE | re.ASCII)
_BLANK = re.compile(r"\s+|--[^\n\r]*", re.ASCII)
_COMMENT_MARK = re.compile(r"/\*|\*/")
_MOST_ROWS = 10_000
_MOST_IDLE = 16
_SPARE_BYTES = 256 << 10  # for what the server sends besides rows: names of columns, and notices
_IDENTITY = """
    SELECT system_identifier || '/' || oid
    FROM pg_control_system(), pg_database WHERE datname = current_database()
"""
_OWN_ROLE = b"; SET SESSION AUTHORIZATION DEFAULT; RESET ROLE"
# DISCARD ALL, which would take a round trip of its own
_DISCARD = b"""
    CLOSE ALL; RESET ALL; DEALLOCATE ALL; UNLISTEN *; DISCARD PLANS; DISCARD TEMP;
    DISCARD SEQUENCES; SELECT pg_advisory_unlock_all();
"""
_SETTINGS = """
    SET extra_float_digits = 3; SET array_nulls = on;
    SET lock_timeout = {}; SET statement_timeout = {}; SET idle_in_transaction_session_timeout = {}
"""
_OBSTACLES = "SELECT current_setting('max_prepared_transactions') = '0', pg_is_in_recovery()"
_BECOME_OWNER = "SELECT set_config('role', owner, false) FROM pg_prepared_xacts WHERE gid = $1"
_PREPARED = (
    "SELECT gid FROM pg_prepared_xacts WHERE database = current_database() ORDER BY prepared"
)
# Without these, a connection to a machine that has vanished would wait for hours.
_DEFAULTS = {"connect_timeout": 5, "keepalives_idle": 5, "tcp_user_timeout": 10_000}
# The SQLSTATEs of lost connections, conflicts, timeouts, shutdowns, a full disk and a full server.
_PASSING = re.compile(r"080|40001|40P01|55P03|25P0[34]|57014|57P0[1235]|53[13]00")
# libpq's own lasting errors have no SQLSTATE. Unlike a server's, they are always in English.
_TURNED_DOWN = re.compile(r"password|authentication|certificate|was required|invalid .*value")
_FROM_SERVER = re.compile(r"failed: \S+:  ")  # a severity, in the server's language


class DatabaseError(Exception):
    """The database has refused a command, or cannot be reached."""

    def __init__(self, reason: str, *, passing: bool = False) -> None:
        super().__init__(reason)
        self.passing = passing
        """True if the same command may succeed later."""


class SqlStatement(msgspec.Struct, forbid_unknown_fields=True):
    """One SQL statement, with `$1`, `$2` for parameters. It fails unless it has `count` rows."""

    sql: str
    parameters: Annotated[list[msgspec.Raw], msgspec.Meta(max_length=65_535)] = []
    count: Annotated[int, msgspec.Meta(ge=0)] | None = None

    def __post_init__(self) -> None:
        """Raise ValueError for a statement that could end the transaction, or be cut short."""
        if not _STATEMENT.match(self.sql, _first_word(self.sql)):
            raise ValueError(f"a statement begins with one of {_VERBS.replace(' ', ', ')}")
        if "\0" in self.sql:
            raise ValueError("a statement cannot hold a NUL")
        for one in self.parameters:
            SqlParameter(one)


def _first_word(text: str) -> int:
    """The position after the blanks and comments at the start. As in PostgreSQL, comments nest."""
    at = depth = 0
    while True:
        if depth or text.startswith("/*", at):
            if not (found := _COMMENT_MARK.search(text, at)):
                return len(text)
            depth += 1 if found[0] == "/*" else -1
        elif not (found := _BLANK.match(text, at)):
            return at
        at = found.end()


class PostgresDatabase:
    """Connections to a database. Everything raises DatabaseError."""

    def __init__(
        self,
        address: str,
        lock_seconds: float,
        seconds: float,
        admit: Callable[[str], None] = lambda _: None,
        max_result_bytes: int = 1 << 20,
    ) -> None:
        """`admit` gets the database's identity at each new connection, and may refuse it."""
        try:
            self._address: dict[str, Any] = _DEFAULTS | conninfo_to_dict(address)
        except (psycopg.Error, UnicodeError):  # The message could quote a password.
            raise DatabaseError(
                "not a connection string, such as 'port=5432 dbname=shop'"
            ) from None
        self._address["client_encoding"] = "UTF8"  # The server converts, or refuses.
        limits = lock_seconds, seconds, 2 * seconds
        milliseconds = (min(max(1, round(1000 * one)), (1 << 31) - 1) for one in limits)
        self._settings = _SETTINGS.format(*milliseconds).encode()
        self._seconds = seconds
        self._most_bytes = max_result_bytes
        self._admit = admit
        self._idle: list[Connection] = []

    async def work(self, statements: Sequence[SqlStatement]) -> tuple[Connection, list[object]]:
        """Run statements in a transaction that stays open until `prepare` or `roll_back`.

        Each result is encoded as JSON already.
        """
        connection = await self._take()
        try:
            # The server's limits are for one lock or one statement, and a statement can lift them.
            async with asyncio.timeout(self._seconds):
                return connection, await self._results(connection, statements)
        except BaseException as error:
            await self.roll_back(connection)
            if isinstance(error, TimeoutError):
                raise DatabaseError("the statements took too long", passing=True) from None
            raise

    async def roll_back(self, connection: Connection) -> None:
        """End an open transaction. If that fails, the server ends it with the connection."""
        with suppress(DatabaseError):
            async with self._using(connection), self._resetting(connection):
                await connection.command(b"ROLLBACK")

    async def prepare(self, connection: Connection, gid: str) -> None:
        """Make an open transaction survive crashes. After an error it may be prepared or not."""
        async with self._using(connection), self._resetting(connection):
            # Deferred triggers run in the client's role. The node's must own what is prepared.
            before = self._settings + b"; SET CONSTRAINTS ALL IMMEDIATE" + _OWN_ROLE
            command = sql.SQL("; PREPARE TRANSACTION {}").format(gid).as_bytes(connection)
            done = await connection.command(before + command)
            if done.command_status != b"PREPARE TRANSACTION":
                raise DatabaseError("the transaction was rolled back")

    async def finish(self, gid: str, *, commit: bool) -> None:
        """Commit a prepared transaction or roll it back, unless that has been done."""
        command = sql.SQL("COMMIT PREPARED {}" if commit else "ROLLBACK PREPARED {}")
        async with self._using(await self._take()) as connection:
            text = command.format(gid).as_bytes(connection)
            with suppress(psycopg.errors.UndefinedObject):
                try:
                    await connection.command(text)
                except psycopg.errors.InsufficientPrivilege:  # Only its owner may finish it.
                    async with self._resetting(connection):
                        await connection.execute(_BECOME_OWNER, [gid])
                        await connection.command(text)

    async def require_usable(self) -> None:
        """Raise if the server cannot prepare transactions."""
        async with self._using(await self._take()) as connection:
            [(is_off, is_standby)] = await (await connection.execute(_OBSTACLES)).fetchall()
        if is_off or is_standby:
            raise DatabaseError(
                "it is a standby" if is_standby else "max_prepared_transactions is 0"
            )

    async def prepared(self) -> list[str]:
        """The identifiers of all prepared transactions, oldest first."""
        async with self._using(await self._take()) as connection:
            return [gid for (gid,) in await (await connection.execute(_PREPARED)).fetchall()]

    async def close(self) -> None:
        """Close the connections that are not in use."""
        while self._idle:
            await self._idle.pop().close()

    async def _results(
        self, connection: Connection, statements: Sequence[SqlStatement]
    ) -> list[object]:
        results: list[object] = []
        room = self._most_bytes - 1
        too_large = DatabaseError(f"the results exceed {self._most_bytes} bytes")
        with _translated():
            await connection.command(b"BEGIN")
            for one in statements:
                # A row on the wire has at most three times the bytes of its JSON.
                connection.allowance = 3 * room + _SPARE_BYTES
                try:
                    data = msgspec.json.encode(await _run(connection, one))
                except psycopg.Error:
                    if connection.allowance >= 0:
                        raise
                    raise too_large from None
                if (room := room - len(data) - 1) < 0:
                    raise too_large
                results.append(msgspec.Raw(data))
        connection.allowance = self._most_bytes + _SPARE_BYTES  # for what deferred triggers say
        return results

    async def _take(self) -> Connection:
        if self._idle:
            return self._idle.pop()
        with _translated():
            connection = await self._connect()
            try:
                connection.meter()
                await connection.execute(self._settings)
                rows = await (await connection.execute(_IDENTITY)).fetchall()
                self._admit(rows[0][0])
            except BaseException:
                await connection.close()
                raise
        return connection

    async def _connect(self) -> Connection:
        try:
            return await MeteredConnection.connect(
                autocommit=True,
                prepare_threshold=None,
                context=ADAPTERS,
                cursor_factory=psycopg.AsyncRawCursor,
                **self._address,
            )
        except psycopg.OperationalError as error:
            if not _FROM_SERVER.search(str(error)):
                raise
            state = await refusal_state(make_conninfo(**self._address), self._seconds / 4)
            raise _error(error, state or "08001") from None

    @asynccontextmanager
    async def _resetting(self, connection: Connection) -> AsyncIterator[None]:
        """Leave the next client nothing of this one's session, or else close the connection."""
        try:
            yield
            connection.allowance = math.inf
            await connection.command(_OWN_ROLE + b";" + _DISCARD + self._settings)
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
                if connection.broken and connection.allowance >= 0:  # A restart breaks them all.
                    await self.close()
                await connection.close()


async def _run(connection: Connection, statement: SqlStatement) -> object:
    parameters = [SqlParameter(one) for one in statement.parameters]
    result = await connection.run(text := statement.sql.encode(), parameters)
    if connection.pgconn.parameter_status(b"client_encoding") != b"UTF8":
        raise DatabaseError("a statement has changed client_encoding, but JSON is in UTF-8")
    count = result.command_tuples or 0
    if statement.count not in (None, count):
        raise DatabaseError(f"a statement's count of rows is {count}, not {statement.count}")
    if result.status != ExecStatus.TUPLES_OK:
        return {"count": count}
    if count > _MOST_ROWS:
        raise DatabaseError(f"a statement returns more than {_MOST_ROWS} rows")
    return {"count": count, "rows": await connection.rows(result, text, parameters)}


@contextmanager
def _translated() -> Iterator[None]:
    try:
        yield
    except psycopg.Error as error:
        raise _error(error, error.sqlstate) from None


def _error(error: psycopg.Error, state: str | None) -> DatabaseError:
    said = error.diag
    notes = said.message_detail, said.message_hint, state and f"SQLSTATE {state}"
    reason = (said.message_primary or str(error))[:300]
    reason += "".join(f" ({one[:300]})" for one in notes if one)
    is_lost = isinstance(error, psycopg.OperationalError) and not _TURNED_DOWN.search(reason)
    passing = bool(_PASSING.match(state)) if state else is_lost
    return DatabaseError(" ".join(reason.split()), passing=passing)
