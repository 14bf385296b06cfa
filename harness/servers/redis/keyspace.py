"""The databases that one run has on a Redis server, and the time in them."""

from __future__ import annotations

import json
import math
import re
from collections.abc import Callable
from contextlib import ExitStack, suppress
from typing import Any

from quorate.support.keeper import family
from quorate.support.omissions import OmissionKind

from ...outside import note_omission
from ..contract import Address, RunClock, Unschedulable
from ..leases import Database, leased, partly_provided, provider_of
from ..turns import turn
from . import permissions, resp, scripts
from .commands import Command
from .expiry import SHIFT, Deadlines, if_unchanged
from .known import CommandInfo
from .ownership import written_keys
from .resp import RedisClient, ReplyError, Word
from .undo import UndoLog

EVENTS = b"notify-keyspace-events"
_OLDEST = 7  # It has brought PEXPIRETIME.
_OUTSIDE_EXPIRY = OmissionKind.UNCONTROLLED_SERVER.of("an expiry that was set outside the run")
_NOTED = {b"ordered": OmissionKind.SERVER_ORDER, b"paged": OmissionKind.UNREPEATED_SCAN}

_descriptions: dict[tuple[Address, str], CommandInfo] = {}
_asked_events: dict[Address, bytes] = {}
"""The events that a run has last asked for. They outlast it, since a program may ask once."""


def refusal(what: str) -> Unschedulable:
    """The error for a command that would reach beyond the run."""
    return Unschedulable(
        f"it sends {what} to Redis, which cannot be kept within one run; "
        "leave it out, or send it before the runs"
    )


def check_server(client: RedisClient) -> None:
    """Refuse a server that cannot be scheduled. Raises ReplyError if it wants a password."""
    facts = resp.pairs(client.call("HELLO"))
    if (mode := facts[b"mode"].decode()) != "standalone":
        raise Unschedulable(
            f"it uses Redis {mode.title()}; give it a single server, as from redis_url()"
        )
    if int((version := facts[b"version"].decode()).partition(".")[0]) < _OLDEST:
        raise Unschedulable(f"it uses Redis {version}; give it version {_OLDEST} or later")


class Keyspace:
    """Dates are virtual, in milliseconds."""

    monitor: RedisClient
    """Our own connection, from the first lease on."""
    undo: UndoLog
    _deadlines: Deadlines

    def __init__(self, address: Address, clock: RunClock) -> None:
        self.named_address = address
        self.address = address
        """The server that has the leased databases."""
        self.clock = clock
        self.credentials: list[bytes] = []
        self.numbers: list[int] = []
        """The leased databases."""
        self.tag = f"quorate_{scripts.digest(bytes(family().folder))[:12].decode()}_"
        """Begins the names of the run's functions, which are common to all databases."""
        self.prefix = self.tag
        """Begins its channels likewise, unless the run has a whole server."""
        self.changes = 0
        """Grows whenever a client may have been woken, or sent a message."""
        self.next_expiry = math.inf
        """No key expires before this date."""
        self.listeners: dict[Callable[[], None], None] = {}
        """For each subscriber to keyspace events, a way to drop all new ones but `expired`."""
        self._kept: set[int] = set()
        """The databases that outlast the run."""
        self._groups: set[tuple[int, bytes, bytes]] = set()
        self._digests: dict[bytes, bytes] = {}
        self._is_flushed = False
        self._original_events: bytes | None = None
        self._started = 0
        self._held = ExitStack()
        self._dry_runs = permissions.DryRuns(address, self._held)

    @property
    def _microseconds(self) -> int:
        return round((self.clock.now - self.clock.began) * 1e6)

    @property
    def now(self) -> int:
        """The date."""
        return self.clock.wall * 1000 + self._microseconds // 1000

    def _real_now(self) -> int:
        seconds, microseconds = self.monitor.call("TIME")
        return int(seconds) * 1000 + int(microseconds) // 1000

    def _lead(self) -> int:
        return self._real_now() - self.now

    def lease(self, number: int) -> None:
        """Take a database for the run. Raises ReplyError."""
        if number in self.numbers:
            return
        asked = Database(self.named_address, str(number))
        if asked.address in partly_provided and provider_of(asked) is None:
            raise Unschedulable(
                f"it uses database {number} of Redis, which redis_url() has not given to it; "
                "call redis_url() for each database"
            )
        given = self._held.enter_context(leased(asked, self))
        if not self.numbers:
            self._connect(given.address)
        self.monitor.call("SELECT", given.name)
        if self._is_flushed:
            self.monitor.call("FLUSHDB")
        self.numbers.append(number)
        if provider_of(asked) is None:
            self._kept.add(number)
        if self.monitor.call("DBSIZE"):
            dates = [date for date, *_ in self._deadlines.read(number, self._lead())]
            self.next_expiry = min([self.next_expiry, *dates])

    def _connect(self, address: Address) -> None:
        self.address = address
        if address != self.named_address:
            self.prefix = ""
        self.undo = UndoLog(address, tuple(self.credentials))
        self.undo.run()  # for a run that was killed
        self.monitor = self._held.enter_context(RedisClient.logged_in(address, self.credentials))
        self._deadlines = Deadlines(self.monitor)
        self._started = self._real_now()

    def ask_named(self, *words: Word) -> Any:
        """Run a command on the server that the program knows outside the runs."""
        with RedisClient.logged_in(self.named_address, self.credentials) as client:
            return client.call(*words)

    def describe(self, name: str) -> CommandInfo:
        """Ask the server about a command."""
        key = self.named_address, name
        if key not in _descriptions:
            _descriptions[key] = CommandInfo.read(self.monitor, name)
        return _descriptions[key]

    def dry_run(self, command: Command, credentials: list[bytes]) -> bytes:
        """The server's reply within a transaction. A throwaway server has no restrictions."""
        if self.address != self.named_address:
            return resp.OK if command.name == "MULTI" else resp.QUEUED
        return self._dry_runs.reply(command, tuple(credentials))

    def judge(self, command: Command, request: Command) -> None:
        """Name all that is not controlled in a command, which may be a part of a request."""
        if (info := self.describe(command.name)).arity:
            is_translated = command.words[0].lower() in scripts.translations()
            request.omissions += info.omissions(command, is_translated=is_translated)

    def note_keys(self, words: list[bytes]) -> None:
        """Let the reset of a named database delete the keys that a command writes."""
        for number in self.numbers:
            if written := written_keys.get(Database(self.named_address, str(number))):
                written.note(words, self.monitor.call)

    def load(self, script: bytes) -> bytes:
        """Load a translation, and return its digest. Raises ReplyError."""
        if script not in self._digests:
            self._digests[script] = self.monitor.call("SCRIPT", "LOAD", script)
        return self._digests[script]

    def context(self, number: int, *, draws: bool) -> str:
        """The last argument of a translated script. Only one that `draws` uses up chance."""
        run = {
            "now": self.now,
            "elapsed": self._microseconds // 1000,
            "micros": self._microseconds % 1000,
            "started": self._started,
            "seed": self.clock.entropy.getrandbits(31) if draws else 0,
            "order": str(self.clock.seed),
            "prefix": self.prefix,
            "databases": [*self.numbers, number],
            "notes_keys": self.named_address in partly_provided,
            "is_heard": draws and self._are_sets_heard(),
        }
        return json.dumps(run)

    def _are_sets_heard(self) -> bool:
        try:
            return bool(self.listeners and re.search(b"[As]", self._events()))
        except ReplyError:  # A managed server hides its settings.
            return True

    def handle(self, number: int, handler: bytes, *arguments: Word) -> bytes:
        """Call a handler of the translations, and return a frame for `unwrap`."""
        self.monitor.call("SELECT", number)
        script = self.load(scripts.translations()[handler])
        context = self.context(number, draws=False)
        self.monitor.link.sendall(resp.encode("EVALSHA", script, 0, handler, *arguments, context))
        return self.monitor.receive()

    def unwrap(self, frame: bytes, number: int, request: Command) -> bytes | None:
        """Act on the notes of a translated script, and return its own reply if it has one."""
        if not (parts := resp.elements(frame)):
            request.omissions += permissions.doubts(frame)
            return frame
        for note in resp.decode(parts[0]):
            match note:
                case [b"deadline", key, deadline]:
                    self._claim(number, key, deadline)
                case [b"read", deadline] if deadline not in self._deadlines.own:
                    request.omissions += (_OUTSIDE_EXPIRY,)
                case [b"called", *words]:
                    self.judge(Command(b"", words=words), request)
                case [b"sent", *words]:
                    self.note_keys(words)
                case [b"failed", error]:
                    request.omissions += permissions.doubts(error)
                case [b"group", key, group]:
                    self._groups.add((number, key, group))
                case [b"published"]:
                    request.commits = True
                case [b"contended"]:
                    request.is_contended = True
                case [kind] if kind in _NOTED and not request.is_urgent:
                    request.omissions += (_NOTED[kind].of(request.name),)
                case [b"flushed"]:
                    self._is_flushed = True
                case [b"uncontrolled", what]:
                    request.omissions += (OmissionKind.UNCONTROLLED_SERVER.of(what.decode()),)
                case [b"refused", what]:
                    raise refusal(what.decode())
        return parts[1] if parts[1:] else None

    def _claim(self, number: int, key: bytes, deadline: int) -> None:
        self._deadlines.claim(deadline)
        self.next_expiry = min(self.next_expiry, deadline - SHIFT)
        if number in self._kept and deadline in self._deadlines.own:
            real = deadline - SHIFT + self._lead()
            self.undo.add(*if_unchanged(number, key, deadline, "pexpireat", real))

    def expire(self) -> None:
        """Remove the run's keys that are due, in the order of their dates."""
        if self.now < self.next_expiry:
            return
        lead = self._lead()
        keys = sorted(key for number in self.numbers for key in self._deadlines.read(number, lead))
        self.next_expiry = math.inf
        for date, number, key, deadline in keys:
            if date > self.now:
                self.next_expiry = date
                break
            if deadline not in self._deadlines.own:
                note_omission(_OUTSIDE_EXPIRY)
                continue
            self._deadlines.expire(number, key, deadline, is_heard=bool(self.listeners))
            seconds = (date - self.clock.wall * 1000) / 1000
            self.clock.expiries.append((self.clock.began + seconds, key))
            self.changes += 1
            for hear_expiry in self.listeners:
                hear_expiry()

    def _events(self) -> bytes:
        return bytes(self.monitor.call("CONFIG", "GET", EVENTS)[1])

    def borrow_events(self) -> bytes:
        """Let the run change the keyspace events. Return those that must stay on, for others."""
        if self._original_events is None:
            server = self.monitor.call("INFO", "server").split(b"run_id:")[1].split()[0]
            self._held.enter_context(turn(f"events of {server.decode()}"))
            self._original_events = self._events()
            self.undo.add("CONFIG", "SET", EVENTS, self._original_events)
        return self._original_events

    def note_events(self, events: bytes, reply: bytes) -> bytes:
        """Keep the events that the program has asked for, and pass on the server's reply."""
        if reply == resp.OK:
            _asked_events[self.named_address] = events
        return reply

    def inherit_events(self) -> None:
        """Turn on the events for which the program has asked before the run."""
        if self._original_events is not None:
            return
        if events := _asked_events.get(self.named_address, b""):
            note_omission(OmissionKind.EARLIER_RUN.of(EVENTS.decode()))
        if self.address != self.named_address:
            events += self.ask_named("CONFIG", "GET", EVENTS)[1]
        if events:
            self.monitor.call("CONFIG", "SET", EVENTS, events + self.borrow_events())

    def end(self) -> None:
        """Leave real times in the databases that the program keeps, and give all back."""
        with self._held, suppress(OSError, ReplyError):
            if self.numbers:
                self._held.callback(self.undo.run)
            for number in self._kept:
                self._deadlines.restore(number, self._lead())
            for number, key, group in self._groups:
                self.handle(number, b"restore_deliveries", key, group)
