"""The databases that one run has on a Redis server, and the time in them."""

from __future__ import annotations

import json
import math
import os
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass

from quorate.support.omissions import OmissionKind

from ...outside import note_omission
from ..contract import Address, RunClock, Unschedulable
from ..leases import Database, leased, partly_provided, provider_of
from . import resp, scripts
from .commands import Command
from .events import EVENTS, borrowed_setting, events_of
from .expiry import Deadlines
from .resp import RedisClient, ReplyError, Word

_OLDEST = 7  # It has brought PEXPIRETIME.


@dataclass(frozen=True)
class CommandInfo:
    """The server's description of a command. A negative arity is a least number of words."""

    arity: int = 0
    flags: frozenset[bytes] = frozenset()

    def accepts(self, count: int) -> bool:
        """True if the command exists, and takes so many words."""
        return count == self.arity or 0 < -self.arity <= count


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
    greeting = client.call("HELLO")
    facts = dict(zip(greeting[::2], greeting[1::2], strict=True))
    if (mode := facts[b"mode"].decode()) != "standalone":
        raise Unschedulable(
            f"it uses Redis {mode.title()}; give it a single server, as from redis_url()"
        )
    if int((version := facts[b"version"].decode()).partition(".")[0]) < _OLDEST:
        raise Unschedulable(f"it uses Redis {version}; give it version {_OLDEST} or later")


class Keyspace:
    """Databases are known by the program's numbers. Dates are virtual, in milliseconds."""

    monitor: RedisClient
    """Our own connection, from the first lease on."""

    def __init__(self, address: Address, clock: RunClock) -> None:
        self.named_address = address
        self.address = address
        """The server that has the leased databases."""
        self.clock = clock
        self.credentials: list[bytes] = []
        self.numbers: dict[int, int] = {}
        """The number in the server for each of the program's."""
        self.prefix = f"quorate:{os.getpid()}:"
        """Begins the run's channels, since those of a server are common to all its databases."""
        self.changes = 0
        """Grows whenever a client may have been woken, or sent a message."""
        self.next_expiry = math.inf
        """No key expires before this date."""
        self.listeners: dict[Callable[[], object], None] = {}
        """For each subscriber to keyspace events, a way to discard those that are on their way."""
        self._deadlines: dict[int, Deadlines] = {}
        self._groups: set[tuple[int, bytes, bytes]] = set()
        self._digests: dict[bytes, bytes] = {}
        self._is_flushed = False
        self._original_events: bytes | None = None
        self._started = 0
        self._held = ExitStack()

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

    def lease(self, number: int) -> int:
        """The number in the server of the database that the run has for one of the program's."""
        if number in self.numbers:
            return self.numbers[number]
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
        self.numbers[number] = int(given.name)
        self._deadlines[number] = Deadlines(self.monitor, given.name)
        if self.monitor.call("DBSIZE"):
            dates = self._deadlines[number].read(self._real_now() - self.now)
            self.next_expiry = min([self.next_expiry, *dates.values()])
        return self.numbers[number]

    def _connect(self, address: Address) -> None:
        self.address = address
        self.monitor = self._held.enter_context(self.dial(address))
        self._started = self._real_now()

    def dial(self, address: Address) -> RedisClient:
        """Connect as the program's user."""
        with ExitStack() as on_error:
            client = on_error.enter_context(RedisClient(address))
            if self.credentials:
                client.call("AUTH", *self.credentials)
            on_error.pop_all()
        return client

    def describe(self, name: str) -> CommandInfo:
        """Ask the server about a command."""
        key = self.named_address, name
        if key not in _descriptions:
            [found] = self.monitor.call("COMMAND", "INFO", name.replace(" ", "|"))
            if found is None:
                return CommandInfo()
            _, arity, flags, _, _, _, _, tips, *_ = found
            _descriptions[key] = CommandInfo(arity, frozenset([*flags, *tips]))
        return _descriptions[key]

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
            "databases": [*self.numbers.values(), self.numbers[number]],
        }
        return json.dumps(run)

    def evaluate(self, number: int, script: bytes, *arguments: Word) -> bytes:
        """Run a translated script of our own, and return a frame for `unwrap`."""
        self.monitor.call("SELECT", self.numbers[number])
        context = self.context(number, draws=False)
        self.monitor.link.sendall(resp.encode("EVALSHA", self.load(script), 0, *arguments, context))
        return self.monitor.receive()

    def handle(self, number: int, handler: bytes, *arguments: Word) -> bytes:
        """Call a handler as `evaluate` does."""
        return self.evaluate(number, scripts.translations()[handler], handler, *arguments)

    def unwrap(self, frame: bytes, number: int, request: Command) -> bytes | None:
        """Act on the notes of a translated script, and return its own reply if it has one."""
        if not (parts := resp.elements(frame)):
            return frame
        for note in resp.decode(parts[0]):
            match note:
                case [b"deadline", date]:
                    self.next_expiry = min(self.next_expiry, date)
                case [b"group", key, group]:
                    self._groups.add((number, key, group))
                case [b"published"]:
                    request.commits = True
                case [b"contended"]:
                    request.is_contended = True
                case [b"ordered"] if not request.is_urgent:
                    request.omissions += (OmissionKind.SERVER_ORDER.of(request.name),)
                case [b"flushed"]:
                    self._is_flushed = True
                case [b"uncontrolled", what]:
                    request.omissions += (OmissionKind.UNCONTROLLED_SERVER.of(what.decode()),)
                case [b"refused", what]:
                    raise refusal(what.decode())
        return parts[1] if parts[1:] else None

    def _take_due(self) -> list[tuple[int, int, bytes]]:
        """The date, database and name of each key whose time has come, in order."""
        if self.now < self.next_expiry:
            return []
        lead = self._real_now() - self.now
        keys = [
            (date, number, key)
            for number, deadlines in self._deadlines.items()
            for key, date in deadlines.read(lead).items()
        ]
        self.next_expiry = min((date for date, _, _ in keys if date > self.now), default=math.inf)
        return sorted(entry for entry in keys if entry[0] <= self.now)

    def expire(self) -> None:
        """Remove the keys that are due. Subscribers hear `expired`, and not our `del`."""
        due = []
        for _, number, key in self._take_due():
            if key in self._deadlines[number].foreign:
                what = "an expiry that was set outside the run"
                note_omission(OmissionKind.UNCONTROLLED_SERVER.of(what))
            else:
                self._deadlines[number].expire(key)
                self.changes += 1
                due.append((number, key))
        if not (due and self.listeners):
            return
        for discard in self.listeners:
            discard()
        events = events_of(self.monitor)
        for number, key in due if b"x" in events or b"A" in events else ():
            real = self.numbers[number]
            if b"K" in events:
                self.monitor.call("PUBLISH", b"__keyspace@%d__:%b" % (real, key), "expired")
            if b"E" in events:
                self.monitor.call("PUBLISH", b"__keyevent@%d__:expired" % real, key)

    def borrow_events(self) -> bytes:
        """Let the run change the keyspace events. Return those that must stay on, for others."""
        if self._original_events is None:
            setting = borrowed_setting(self.monitor, self.address, self.credentials)
            self._original_events = self._held.enter_context(setting)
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
            with self.dial(self.named_address) as client:
                events += events_of(client)
        if events:
            self.monitor.call("CONFIG", "SET", EVENTS, events + self.borrow_events())

    def end(self) -> None:
        """Leave real times in the databases that the program keeps, and give all back."""
        with self._held, suppress(OSError, ReplyError):
            for number, deadlines in self._deadlines.items():
                if provider_of(Database(self.named_address, str(number))) is None:
                    deadlines.restore(self._real_now() - self.now)
            for number, key, group in self._groups:
                self.handle(number, b"restore_deliveries", key, group)
