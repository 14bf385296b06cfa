"""The user's schema: files of SQL, or a function that runs migrations."""

from __future__ import annotations

import asyncio
import hashlib
import inspect
import os
import re
import secrets
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path, PurePath
from types import FunctionType, MethodType

from quorate.support import heap
from quorate.support.errors import UsageError
from quorate.support.files import from_here, read_text
from quorate.support.keeper import family

from ...user_errors import error_line
from ..postgres import messages, sql
from ..postgres.backend import Backend, ServerError, rows

__tracebackhide__ = True  # for pytest

_COPY = re.compile(
    r"^(COPY\s[^;]*?\sFROM stdin\b[^;\n]*;)\n(.*?)^\\\.$", re.IGNORECASE | re.MULTILINE | re.DOTALL
)
_FOR_PSQL = re.compile(r"^\\(?:(?:un)?restrict|echo|set ON_ERROR_STOP)\b.*", re.MULTILINE)
_UNDOING_PART = re.compile(
    r"^-- *(?:migrate:down|\+goose down|\+migrate down)\b", re.IGNORECASE | re.MULTILINE
)
_UNDOING_FILE = re.compile(r"(?:.*\.)?(?:down|rollback)\.sql|U[\d._]+__.*")
_ON_A_DATABASE = re.compile(r"\s*(?:create|alter|drop)\s+database\b")
_ON_RIGHTS = re.compile(
    r"\s*(?:grant|revoke|alter default privileges|alter\b.*\bowner to)\b", re.DOTALL
)
_NEWER_SETTING = re.compile(r"set (?:transaction_timeout = 0|default_toast_compression = )")
_UNDEFINED_OBJECT = "42704"
_PLAIN = str, bytes, int, float, PurePath, type(None)


class SqlFiles:
    """Scripts that run one statement at a time, as in psql. Equal texts have equal keys."""

    def __init__(self, files: list[Path]) -> None:
        self._scripts = {from_here(str(file)): _read(file) for file in files}
        self.key = hashlib.sha256("\0".join(self._scripts.values()).encode()).hexdigest()

    def apply(self, url: str, connect: Callable[[], Backend]) -> None:
        """Run each on a connection of its own. Raises UsageError."""
        for file, script in self._scripts.items():
            with closing(connect()) as backend:
                for statement in _statements(script):
                    if problem := statement.run(backend):
                        line = script.count("\n", 0, problem.position) + 1
                        raise UsageError(f"{file}:{line}: {problem.text}")
                if backend.query("SELECT pg_current_xact_id_if_assigned()") != [[""]]:
                    raise UsageError(f"{file} ends within a transaction: add COMMIT")


class Migration:
    """A function of the URL.

    Only forks share its database. Any other process has to call it too, since it may also prepare
    that process, as `django.setup` does.
    """

    def __init__(self, function: Callable[[str], object]) -> None:
        self._function = function
        self._process = os.getpid()
        self.key = secrets.token_hex(16)

    def stands_for(self, function: object) -> bool:
        """True for the same function. A fork may have imported it again, as for a mutant."""
        is_fork = self._process != os.getpid()
        return _identity(self._function, is_fork) == _identity(function, is_fork)

    def apply(self, url: str, connect: Callable[[], Backend]) -> None:
        """Call it. Raises what it raises, and UsageError."""
        name = getattr(self._function, "__name__", "the schema")
        self._call(url, name)
        with closing(connect()) as backend:
            ((is_writing, has_objects),) = backend.query(
                "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() "
                "AND state = 'idle in transaction' AND backend_xid IS NOT NULL), "
                "EXISTS (SELECT FROM pg_depend WHERE objid >= 16384)"
            )
        if is_writing == "t":
            raise UsageError(f"{name} has not committed its last transaction")
        if has_objects != "t":
            raise UsageError(
                f"{name} has left the database empty: it has to use the URL that it gets, "
                "and to commit"
            )
        close_pools(backend.login.database)

    def _call(self, url: str, name: str) -> None:
        """Explain a failure that only a second call meets. All processes see the file."""
        identity = repr(_identity(self._function, by_text=True))
        succeeded = family().folder / hashlib.sha256(identity.encode()).hexdigest()
        try:
            if inspect.isawaitable(result := self._function(url)):
                with ThreadPoolExecutor(1) as thread:  # This one may have a running loop.
                    thread.submit(asyncio.run, asyncio.wait_for(result, timeout=None)).result()
        except Exception as error:
            if not succeeded.exists():
                raise
            raise UsageError(
                f"{name} runs again for each import, on a new database of the same server, "
                f"and has failed this time: {error_line(error)}"
            ) from error
        succeeded.touch()


Schema = SqlFiles | Migration
_migrations: list[Migration] = []


def schema_of(given: object, folder: Path) -> Schema:
    """Read the argument `schema`. A path is looked for in a folder, and then in the current one."""
    if given is None:
        return SqlFiles([])
    if callable(given):
        for migration in reversed(_migrations):
            if migration.stands_for(given):
                return migration
        _migrations.append(Migration(given))
        return _migrations[-1]
    if not (given and isinstance(given, str | os.PathLike)) or re.search("[\n;]", str(given)):
        raise UsageError("schema has to be the path of an SQL file or of a folder, or a function")
    path = folder / given if os.path.exists(folder / given) else Path(given)
    if not os.path.isdir(path):
        return SqlFiles([path])
    files = [file for file in path.rglob("[!.]*.sql") if not _undoes(file)]
    if not files:
        raise UsageError(f"{given} has no .sql files; for other migrations, give a function")
    files.sort(key=_by_numbers)
    files.sort(key=lambda file: file.name.startswith("R__"))  # Flyway runs these last.
    return SqlFiles(files)


def _undoes(file: Path) -> bool:
    """True if a file takes a migration back. Without a twin, `count_down.sql` does not."""
    twin = file.with_name(re.sub(r"(?<=[-_])down\.sql$", "up.sql", file.name))
    return bool(_UNDOING_FILE.fullmatch(file.name)) or (twin != file and twin.exists())


def _by_numbers(file: Path) -> list[str | int]:
    """The key by which V2__a comes before V2.1__b, and that before V10__c."""
    parts = re.split(r"(\d+)", str(file).replace("__", " "))
    return [int(part) if part.isdecimal() else part for part in parts]


def _read(file: Path) -> str:
    try:
        text = read_text(file)
    except OSError as error:
        raise UsageError(f"the schema {file} cannot be read: {error.strerror}") from None
    except UnicodeDecodeError:
        text = "\0"
    if "\0" in text:
        raise UsageError(f"the schema {file} is not SQL as plain text in UTF-8")
    return _FOR_PSQL.sub("", _UNDOING_PART.split(text)[0])


@dataclass(frozen=True)
class _Problem:
    text: str
    position: int


@dataclass(frozen=True)
class _Statement:
    """A statement with its masked `code`, its position, and the rows that follow a COPY.

    The `text` may begin with comments, which lie before `start`.
    """

    text: str
    code: str
    start: int
    data: str | None = None

    def run(self, backend: Backend) -> _Problem | None:
        """Return the problem, if there is one."""
        if "\\" in self.code:
            return _Problem("this is a command of psql, not SQL", self.start)
        if _ON_A_DATABASE.match(self.code):
            text = "a schema cannot create, alter or drop a database, since Quorate makes its own"
            return _Problem(text, self.start)
        request = messages.query(self.text)
        if self.data is None:  # The server ignores this, unless it waits for rows.
            request += messages.message(b"f", b"its rows have to end with the line \\.\0")
        else:
            request += messages.message(b"d", self.data.encode()) + messages.message(b"c")
        try:
            rows(backend.exchange(request))
        except ServerError as error:
            # A dump names the roles of its server, and the settings of its pg_dump. No run can
            # use one that this server lacks.
            is_dispensable = _ON_RIGHTS.match(self.code) or _NEWER_SETTING.match(self.code)
            if error.code == _UNDEFINED_OBJECT and is_dispensable:
                with suppress(ServerError):  # It has aborted a transaction.
                    backend.query("SELECT")
                    return None
            return self._problem(error)
        return None

    def _problem(self, error: ServerError) -> _Problem:
        """Only the first line: after an open quote, the server cites the whole rest of the file."""
        text = re.sub(r"(?s)\n.*", " ...", str(error))
        character = int(messages.error_fields(error.response).get("P", 0))  # It counts from 1.
        index = min(character, len(self.text.rstrip())) - 1
        comments = len(self.text) - len(self.code)
        return _Problem(text, self.start + max(index - comments, 0))


def _statements(script: str) -> Iterator[_Statement]:
    start = 0
    for copy in _COPY.finditer(script):
        yield from _split(script[start : copy.start()], start)
        yield _Statement(copy[1], sql.masked(copy[1]), copy.start(), copy[2])
        start = copy.end()
    yield from _split(script[start:], start)


def _split(text: str, offset: int) -> Iterator[_Statement]:
    """The last statement is the rest, which is empty unless a parenthesis is left open."""
    code = sql.masked(text)
    start = 0
    for end in [*(command.end for command in sql.commands(code)), len(code)]:
        own = code[start:end].lstrip("; \t\n")
        yield _Statement(text[start:end], own, offset + end - len(own))
        start = end


def _identity(value: object, by_text: bool, depth: int = 4) -> object:
    """A value that is equal for a function and its like. Code is compared `by_text`, or by `is`."""
    parts: list[object]
    if isinstance(value, _PLAIN):
        return value
    if isinstance(value, FunctionType) and depth:
        code = value.__code__
        parts = [code.co_filename, hash(code) if by_text else id(code), *(value.__defaults__ or ())]
        parts += (value.__kwdefaults__ or {}).values()
        for cell in value.__closure__ or ():
            with suppress(ValueError):  # The variable has no value yet.
                parts.append(cell.cell_contents)
    elif isinstance(value, partial):
        parts = [value.func, *value.args, *value.keywords, *value.keywords.values()]
    elif isinstance(value, MethodType):
        parts = [value.__func__, value.__self__]
    else:
        return id(value)
    return [_identity(part, by_text, max(depth - 1, 0)) for part in parts]


def close_pools(database: str) -> None:
    """Have Django and SQLAlchemy connect anew: a database with connections cannot be copied."""
    if django := sys.modules.get("django.db"):
        has_settings = sys.modules["django.conf"].settings.configured
        for connection in django.connections.all() if has_settings else ():
            if connection.settings_dict["NAME"] == database:
                connection.close()
                if hasattr(connection, "close_pool"):
                    connection.close_pool()
    if sqlalchemy := sys.modules.get("sqlalchemy.engine"):
        for engine in heap.of_types(heap.referrers([sqlalchemy.Engine]), [sqlalchemy.Engine]):
            if engine.url.database == database:
                engine.dispose(close=not engine.dialect.is_async)
