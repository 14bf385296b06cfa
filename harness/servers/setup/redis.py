"""Lends out empty Redis databases: a throwaway server to each run, or a named database in turn."""

from __future__ import annotations

import hashlib
import os
import socket
import threading
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager, suppress
from typing import Any

from quorate.support.errors import UsageError, abridged
from quorate.support.keeper import family, kept
from quorate.support.omissions import OmissionKind
from quorate.support.stalls import excused
from quorate.support.system import register_at_fork

from ...outside import OutsideRecord, current_record, note_omission
from ..contract import Address, Unschedulable
from ..leases import Database, in_turn, partly_provided
from ..protocols import known_servers
from ..redis.keyspace import EVENTS
from ..redis.ownership import WrittenKeys, written_keys
from ..redis.resp import RedisClient, ReplyError, Word, pairs
from ..redis.server import RedisServer
from ..turns import free_number, turn
from .throwaway import redis_server
from .urls import ServerUrl, address_text

__tracebackhide__ = True  # for pytest

_ANSWERING = 30.0  # seconds
_OWN_SETTINGS = b"port", b"dir", b"logfile", b"pidfile", EVENTS  # The relay passes on the last.

_noting = threading.Lock()
register_at_fork(after_in_child=_noting._at_fork_reinit)  # type: ignore[attr-defined]


class _Target:
    """The database that a URL names."""

    def __init__(self, url: str) -> None:
        """Raises UsageError."""
        schemes = "redis", "rediss", "unix"
        self.parts = parts = ServerUrl.of(url, schemes, "redis://localhost:6379/0")
        if parts.scheme.startswith("rediss"):
            raise UsageError("Quorate cannot use Redis with TLS: name a server with redis://")
        self.address: Address = parts.path
        number = parts.options.get("db", "")
        if parts.scheme != "unix":
            self.address = (parts.host or "localhost", parts.port or 6379)
            number = number or parts.path.strip("/")
        if number and not number.isdecimal():
            raise UsageError("the database in the URL of Redis has to be a number")
        self.database = Database(self.address, str(int(number or 0)))
        self.where = f"database {self.database.name} of Redis at {address_text(self.address)}"
        self._client: RedisClient | None = None

    def connect(self) -> RedisClient:
        """Raises OSError and ReplyError."""
        client = RedisClient(self.address)
        client.link.settimeout(_ANSWERING)
        try:
            if self.parts.password:
                client.call("AUTH", *filter(None, (self.parts.user, self.parts.password)))
            client.call("SELECT", self.database.name)
        except BaseException:
            client.close()
            raise
        return client

    def aliases(self) -> set[Address]:
        """The addresses by which a driver may dial it."""
        if isinstance(self.address, str):
            return {self.address}
        host, port = self.address
        resolved = {str(found[4][0]) for found in socket.getaddrinfo(host, port)}
        return {(name, port) for name in (host, *resolved)}

    def settings(self) -> set[tuple[bytes, bytes]]:
        """Each name and value that two throwaway servers have in common, or none if it is gone."""
        with excused(), suppress(OSError, ReplyError), closing(self.connect()) as client:
            found = pairs(client.call("CONFIG", "GET", "*")).items()
            return {(name, value) for name, value in found if name not in _OWN_SETTINGS}
        return set()

    def call(self, *words: Word) -> Any:
        """Run a command that may be repeated. Raises OSError and ReplyError."""
        if self._client is not None:
            with suppress(OSError):  # A fork finds the connection closed.
                return self._client.call(*words)
            self._client.close()
        self._client = self.connect()
        return self._client.call(*words)

    @contextmanager
    def clearing(self) -> Iterator[None]:
        """Turn the errors of a reset into Unschedulable."""
        try:
            with excused():
                yield
        except (OSError, ReplyError) as error:
            raise Unschedulable(f"it gets no empty database from {self.problem(error)}") from None

    def problem(self, error: object) -> str:
        """The words for an error."""
        if str(error).startswith("NOAUTH"):
            error = "a password is needed, between a colon and @ in the URL"
        return f"Redis at {address_text(self.address)}: {getattr(error, 'strerror', '') or error}"


class ThrowawayRedis:
    """See `Provider`. Each run has a whole server, with all its databases and settings."""

    function = "redis_url"

    def __init__(self) -> None:
        """Raises UsageError."""
        self.url = kept(redis_server)
        self._named = _Target(self.url)
        self._servers: dict[int, _Target] = {}
        self._last_server = 0
        self._accepted_changes = 0
        self._compared_for: OutsideRecord | None = None
        self._lent: dict[tuple[int, object], Address] = {}
        known_servers[self._named.address] = RedisServer

    def serves(self, asked: Database) -> bool:
        """See `Provider`."""
        return asked.address == self._named.address

    def is_written(self) -> bool:
        """See `Provider`."""
        return self._changes() > self._accepted_changes

    def accept_writes(self) -> None:
        """See `Provider`."""
        self._accepted_changes = self._changes()

    def _changes(self) -> int:
        """The number of changes that the server has counted, or 0 if it has no keys."""
        with suppress(OSError, ReplyError), closing(self._named.connect()) as client:
            if b"keys=" in client.call("INFO", "keyspace"):
                facts = client.call("INFO", "persistence")
                return int(facts.partition(b"rdb_changes_since_last_save:")[2].split()[0])
        return 0

    @contextmanager
    def lend(self, asked: Database, run: object) -> Iterator[Database]:
        """See `Provider`."""
        borrower = os.getpid(), run
        if borrower in self._lent:
            yield Database(self._lent[borrower], asked.name)
            return
        with free_number(f"{family().folder.name} Redis", self._last_server) as number:
            self._last_server = number
            server = self._server(number)
            with server.clearing():
                server.call("FLUSHALL")  # The relay keeps a run's scripts itself.
            if self._compared_for is not current_record():
                self._compared_for = current_record()
                for name, _ in sorted(self._named.settings() - server.settings()):
                    what = f"the setting {name.decode()}, which no run inherits"
                    note_omission(OmissionKind.UNCONTROLLED_SERVER.of(what))
            self._lent[borrower] = server.address
            try:
                yield Database(server.address, asked.name)
            finally:
                del self._lent[borrower]

    def _server(self, number: int) -> _Target:
        if number not in self._servers:
            try:
                with excused():
                    url = kept(redis_server, self._named.parts.password, key=number)
            except UsageError as error:
                raise Unschedulable(f"it gets no Redis: {error}") from None
            self._servers[number] = _Target(url)
        return self._servers[number]

    @contextmanager
    def in_place(self) -> Iterator[None]:
        """See `Provider`."""
        with self._named.clearing():
            self._named.call("FLUSHALL")
            with suppress(ReplyError):  # An old server has no functions.
                self._named.call("SCRIPT", "FLUSH")
                self._named.call("FUNCTION", "FLUSH")
        yield


class NamedRedis:
    """See `Provider`. The runs take turns in the named database, and leave others' keys alone."""

    function = "redis_url"

    def __init__(self, url: str) -> None:
        """Raises UsageError."""
        self.url = url
        self._named = _Target(url)
        self._asked = _Target(url)
        """Has the connection of `note`."""
        self._channel = kept(claimed, url)
        self._was_lent = family().folder / self._channel
        self._aliases = self._named.aliases()
        try:
            self._written = WrittenKeys(self._named.call, self._named.database.name)
        except (OSError, ReplyError) as error:
            raise UsageError(f"cannot use {self._named.problem(error)}") from None
        for alias in self._aliases:
            written_keys[Database(alias, self._named.database.name)] = self._written
        partly_provided.update(self._aliases)
        known_servers.update(dict.fromkeys(self._aliases, RedisServer))

    def serves(self, asked: Database) -> bool:
        """See `Provider`."""
        return asked.address in self._aliases and asked.name == self._named.database.name

    def is_written(self) -> bool:
        """See `Provider`. Once a run or another command has had it, its keys may be theirs."""
        with suppress(OSError, ReplyError), closing(self._named.connect()) as client:
            has_keys = client.call("DBSIZE")
            is_alone = client.call("PUBSUB", "NUMSUB", self._channel)[1] == 1
            return bool(has_keys and is_alone and not self._was_lent.exists())
        return False

    def accept_writes(self) -> None:
        """See `Provider`."""
        self._was_lent.touch()

    @contextmanager
    def lend(self, asked: Database, run: object) -> Iterator[Database]:
        """See `Provider`."""
        with in_turn(asked):
            self._was_lent.touch()
            with self._named.clearing():
                others = self._written.delete(self._named.call)
            if others:
                key = abridged(repr(min(others))[1:], 60)
                raise Unschedulable(
                    f"it finds the key {key} in {self._named.where}, and has not seen the code "
                    "write it: name a database that no other program uses, or no server"
                )
            yield asked

    def note(self, words: Sequence[bytes]) -> None:
        """Hear of a command that any thread of the program sends outside a scheduled run."""
        with _noting, suppress(OSError):  # The program will notice that the server is gone.
            self._written.note(words, self._asked.call)

    def in_place(self) -> AbstractContextManager[Database]:
        """See `Provider`."""
        return self.lend(self._named.database, None)


@contextmanager
def claimed(url: str) -> Iterator[str]:
    """Take an empty database for the commands of this user and machine. Raises UsageError.

    A claim is a subscription to the channel that is given, so it is no key and ends with its
    process. The last command to leave deletes the keys that all of them have written.
    """
    target = _Target(url)
    prefix = f"quorate:claim:{target.database.name}:"
    channel = prefix + hashlib.sha256(f"{socket.gethostname()} {os.getuid()}".encode()).hexdigest()
    try:
        with turn(channel), closing(target.connect()) as client, ExitStack() as on_failure:
            holder = on_failure.enter_context(closing(target.connect()))
            holder.call("SUBSCRIBE", channel)
            written = WrittenKeys(client.call, target.database.name)
            is_first = client.call("PUBSUB", "NUMSUB", channel)[1] == 1
            refusal = ""
            if len(client.call("PUBSUB", "CHANNELS", f"{prefix}*")) > 1:
                refusal = "is in use by Quorate on another machine or account: name another"
            elif is_first and client.call("DBSIZE"):
                refusal = "has keys, and Quorate empties only what it has filled: name an empty one"
            if refusal:
                holder.call("UNSUBSCRIBE")
                raise UsageError(f"{target.where} {refusal}")
            if is_first:
                written.forget()
            on_failure.pop_all()
    except (OSError, ReplyError) as error:
        raise UsageError(f"cannot use {target.problem(error)}") from None
    try:
        yield channel
    finally:
        with suppress(OSError), turn(channel), closing(holder):  # The server may be gone.
            holder.call("UNSUBSCRIBE")
            if not holder.call("PUBSUB", "NUMSUB", channel)[1]:
                written.delete(holder.call)
                written.forget()
