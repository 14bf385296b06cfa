"""One run's sessions on a Redis server."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress

from quorate.support.passwords import hide

from ..contract import Address, Request, RunClock, Unschedulable
from . import permissions, resp, scripts
from .channels import Subscriptions, is_other_event
from .commands import Command, take_commands
from .keyspace import Keyspace, check_server, refusal
from .polling import PollingDelay
from .programs import StoredPrograms
from .resp import RedisClient, ReplyError
from .translating import Translation, Translator, without_timeout

_GREETINGS = "AUTH", "HELLO", "CLIENT SETNAME", "CLIENT SETINFO", "CLIENT MAINT_NOTIFICATIONS"
_UNNOTICED = frozenset(
    [*_GREETINGS, "PING", "ECHO", "QUIT", "SELECT", "INFO", "COMMAND", "MULTI", "UNWATCH"]
) | {"DISCARD", "SCRIPT LOAD", "SCRIPT EXISTS", "FUNCTION LOAD"}
_NEVER_QUEUED = "EXEC", "DISCARD", "QUIT", "RESET"
_COUNT_CHANGES = resp.encode("INFO", "persistence")
_CHANGES = re.compile(rb"rdb_changes_since_last_save:(\d+)")
_BLOCKED = re.compile(rb" flags=\w*b")
_BARRIER = b"quorate: no more messages"
_LOOK_AGAIN = 0.001  # real seconds


class RedisServer:
    """See `Server`."""

    name = "Redis"

    def __init__(self, address: Address, clock: RunClock) -> None:
        self._keyspace = Keyspace(address, clock)
        self._programs = StoredPrograms(self._keyspace)
        self._polling = PollingDelay(self._keyspace)

    def session(self) -> RedisSession:
        """See `Server`."""
        return RedisSession(self._keyspace, self._programs, self._polling)

    def end(self) -> None:
        """See `Server`."""
        self._keyspace.end()


@contextmanager
def _own_commands() -> Iterator[None]:
    try:
        yield
    except ReplyError as error:
        raise Unschedulable(f"its Redis refuses a command that Quorate needs: {error}") from None


class RedisSession:
    """See `ServerSession`."""

    blockers: Sequence[RedisSession] = ()
    _client: RedisClient

    def __init__(self, keyspace: Keyspace, programs: StoredPrograms, polling: PollingDelay) -> None:
        self._polling = polling
        self._is_slowed = False
        self._keyspace = keyspace
        self._translator = Translator(keyspace, programs)
        self._subscriptions = Subscriptions(keyspace)
        self._input = bytearray()
        self._output = bytearray()
        self._address: Address | None = None
        self._greetings: list[bytes] = []
        self._credentials: list[bytes] = []
        self._id = 0
        """The server's number for the client, once that is in a leased database."""
        self._has_sent_multi = False
        self._queued: list[Command] | None = None
        """The commands since MULTI. They are translated at EXEC, whose time counts."""
        self._is_watching = False
        self._blocked: tuple[Command, Translation] | None = None
        self._timeout = math.inf
        self._seen_changes = 0
        self.has_ended = False

    @property
    def is_waiting(self) -> bool:
        """See `ServerSession`."""
        return self._blocked is not None or self._is_slowed

    @property
    def is_in_transaction(self) -> bool:
        """See `ServerSession`."""
        return self._is_watching or self._queued is not None

    @property
    def deadline(self) -> float:
        """See `ServerSession`. An expiry is a timer only if somebody listens for it."""
        if self._is_slowed or not self._subscriptions.has_events:
            return self._timeout
        clock = self._keyspace.clock
        expiry = clock.began + (self._keyspace.next_expiry - clock.wall * 1000) / 1000
        return min(self._timeout, expiry)

    def requests(self, data: bytes) -> Sequence[Request]:
        """See `ServerSession`."""
        self._input += data
        commands = take_commands(self._input)
        for command in commands:
            name = command.name
            if name == "MULTI" or name in _NEVER_QUEUED:
                self._has_sent_multi = name == "MULTI"
            command.is_point = not (self._has_sent_multi or name in _UNNOTICED)
            if name.startswith("EVAL") and command.words[1:]:
                given = command.words[1]
                command.script = scripts.text_of(given.lower()) if "SHA" in name else given
                command.is_self_loading = scripts.is_registered(given)
        return commands

    def begin(self, request: Request) -> None:
        """See `ServerSession`."""
        assert isinstance(request, Command)
        if self._address is None:
            self._dial()
        with _own_commands():
            reply = self._run(request) if self._id else self._greet(request)
        if reply is not None:
            self._answer(request, reply)
            if delay := self._polling.of(request):
                self._is_slowed = True
                self._timeout = self._keyspace.clock.now + delay

    def _dial(self) -> None:
        self._client = RedisClient(self._keyspace.address)
        self._address = self._keyspace.address

    def _greet(self, command: Command) -> bytes | None:
        """Pass on greetings, until a command tells which database the client wants."""
        if command.name in (*_GREETINGS, "PING"):
            self._greetings.append(command.payload)
            return self._exchange(command.payload)[0]
        keyspace = self._keyspace
        is_selecting = command.name == "SELECT" and command.words[-1].isdigit()
        try:
            check_server(self._client)
        except ReplyError as error:
            [reply] = self._exchange(resp.encode("DBSIZE"))
            return reply if reply.startswith(b"-") else error.frame
        keyspace.credentials = self._credentials
        if self._credentials:
            hide(self._credentials[-1].decode(errors="replace"))
        self._translator.number = int(command.words[-1]) if is_selecting else 0
        keyspace.lease(self._translator.number)
        setup = [resp.encode("SELECT", self._translator.number), resp.encode("CLIENT", "ID")]
        if self._address != keyspace.address:
            self._client.close()
            self._dial()
            setup = self._greetings + setup
        _, self._id = map(resp.checked, self._exchange(*setup)[-2:])
        return self._run(command)

    def _run(self, command: Command) -> bytes | None:
        """Carry out a command. Return its reply, unless that comes later or as messages."""
        name = command.name
        self._keyspace.expire()
        info = self._keyspace.describe(name)
        is_valid = info.accepts(len(command.words))
        if name == "RESET":  # The server runs it also in a transaction, and for a subscriber.
            raise refusal(name)
        if name == "QUIT":
            self.has_ended = True
            return resp.OK
        if self._queued is not None:
            return self._within_multi(command, self._queued, is_valid=is_valid)
        if name.endswith("SUBSCRIBE"):
            known = len(self._output)
            self._listen(self._subscriptions.request(command))
            command.omissions += permissions.doubts(bytes(self._output[known:]))
        elif self._subscriptions and self._translator.version == 2:
            self._listen(command.payload)  # The server allows only PING.
        elif name == "MULTI" and is_valid:
            reply = self._keyspace.dry_run(command, self._credentials)
            self._queued = [] if reply == resp.OK else None
            return reply
        else:
            if is_valid and self._translator.may_replace(command):
                reply = self._keyspace.dry_run(command, self._credentials)
                if reply.startswith(b"-NOPERM"):
                    return reply
            translation = self._translator.translate(command, command)
            if is_valid and (blocking := without_timeout(command)):
                self._block(command, translation, *blocking)
            elif b"readonly" in info.flags or not command.is_point:
                return translation.finish(self._exchange(translation.frame)[0])
            else:
                return translation.finish(self._write(command, translation.frame))
        return None

    def _within_multi(self, command: Command, queued: list[Command], *, is_valid: bool) -> bytes:
        if command.name == "MULTI":
            return b"-ERR MULTI calls can not be nested\r\n"
        if command.name == "WATCH":
            return b"-ERR WATCH inside MULTI is not allowed\r\n"
        if command.name not in ("EXEC", "DISCARD"):
            queued.append(command)
            if is_valid:
                reply = self._keyspace.dry_run(command, self._credentials)
            else:
                [reply] = self._exchange(command.payload)
            command.is_rejected = reply != resp.QUEUED
            return reply
        self._queued = None
        self._is_watching = False
        command.queued = queued if command.name == "EXEC" else []
        number = self._translator.number
        parts = [self._translator.translate(part, command) for part in command.queued]
        frames = [resp.encode("MULTI"), *(part.frame for part in parts), command.payload]
        reply = self._write(command, *frames)
        header = b"*%d\r\n" % len(parts)
        if not reply.startswith(header):
            command.rolls_back = True
            command.commits = False
            self._translator.number = number
            return reply
        replies = zip(parts, resp.elements(reply), strict=True)
        return header + b"".join(part.finish(frame) for part, frame in replies)

    def _write(self, command: Command, *frames: bytes) -> bytes:
        """Return the last reply, and ask the server's own count whether anything has changed.

        The server runs all that it reads at once, 16 kB, before it turns to another worker.
        """
        before, *queuing, reply, after = self._exchange(_COUNT_CHANGES, *frames, _COUNT_CHANGES)
        command.commits = _CHANGES.findall(resp.checked(before)) != _CHANGES.findall(after)
        self._keyspace.changes += 1
        for frame in queuing:
            command.omissions += permissions.doubts(frame)
        return reply

    def _exchange(self, *frames: bytes) -> list[bytes]:
        self._client.link.sendall(b"".join(frames))
        return [self._receive() for _ in frames]

    def _receive(self) -> bytes:
        while (frame := self._client.receive()).startswith(b">"):
            self._output += self._subscriptions.deliver([frame])
        return frame

    def _answer(self, command: Command, reply: bytes) -> None:
        self._output += reply
        command.note_answer(reply)
        if self._id:
            command.omissions += permissions.doubts(reply)
        if command.name in _GREETINGS and command.name.startswith("CLIENT"):
            command.has_failed = False  # Drivers try these on servers that lack them.
        if command.has_failed or self._queued is not None:
            return
        match command.name, command.words[1:]:
            case "WATCH" | "UNWATCH", _:
                self._is_watching = command.name == "WATCH"
            case "AUTH", credentials:
                self._credentials = credentials
            case "HELLO", [version, *_]:
                self._translator.version = int(version)
                if index := command.option(b"AUTH", 2):
                    self._credentials = command.words[index : index + 2]

    def _block(
        self, command: Command, translation: Translation, frame: bytes, timeout: float
    ) -> None:
        """Let the client really block, so that the server decides whom to wake."""
        if self._subscriptions:
            raise Unschedulable(f"it sends {command.name} as a subscriber; use two connections")
        self._client.link.sendall(frame)
        self._blocked = command, translation
        self._timeout = self._keyspace.clock.now + timeout
        self._seen_changes = -1

    def _look_for_reply(self, command: Command, translation: Translation) -> None:
        keyspace = self._keyspace
        patience = 0.0
        while not self._client.has_data(patience):
            if _BLOCKED.search(keyspace.monitor.call("CLIENT", "LIST", "ID", self._id)):
                return
            patience = _LOOK_AGAIN
        reply = self._receive()
        self._blocked = None
        self._timeout = math.inf
        self._answer(command, translation.finish(reply))
        if b"write" in keyspace.describe(command.name).flags and not command.has_failed:
            command.commits = resp.decode(reply) is not None
            keyspace.changes += 1

    def _messages(self, request: bytes = b"") -> list[bytes]:
        """All that the server has sent to a subscriber so far."""
        self._client.link.sendall(request + resp.encode("PING", _BARRIER))
        frames = []
        while not (frame := self._client.receive()).endswith(resp.bulk(_BARRIER)):
            frames.append(frame)
        return frames

    def _listen(self, request: bytes = b"") -> None:
        self._output += self._subscriptions.deliver(self._messages(request))
        self._keyspace.listeners.pop(self._hear_expiry, None)
        if self._subscriptions.has_events:
            self._keyspace.listeners[self._hear_expiry] = None

    def _hear_expiry(self) -> None:
        frames = [frame for frame in self._messages() if not is_other_event(frame)]
        self._output += self._subscriptions.deliver(frames)

    def advance(self) -> bytes:
        """See `ServerSession`."""
        if self._is_slowed:
            if self._keyspace.clock.now < self._timeout:
                return b""
            self._is_slowed = False
            self._timeout = math.inf
        if self._blocked or self._subscriptions:
            with _own_commands():
                self._catch_up()
        output = bytes(self._output)
        self._output.clear()
        return output

    def _catch_up(self) -> None:
        keyspace = self._keyspace
        keyspace.expire()
        if self._timeout <= keyspace.clock.now:
            keyspace.monitor.call("CLIENT", "UNBLOCK", self._id)
        elif self._seen_changes == keyspace.changes:
            return
        self._seen_changes = keyspace.changes
        if self._blocked:
            self._look_for_reply(*self._blocked)
        else:
            self._listen()

    def forget(self) -> None:
        """See `ServerSession`. A subscriber is cut off, so that its driver subscribes again."""
        self.has_ended |= bool(self._subscriptions)

    def close(self) -> None:
        """See `ServerSession`."""
        self._keyspace.listeners.pop(self._hear_expiry, None)
        if self._blocked or self._subscriptions:  # Or it might yet be given an element.
            with suppress(OSError, ReplyError):
                self._keyspace.monitor.call("CLIENT", "KILL", "ID", self._id)
        if self._address is not None:
            self._client.close()
