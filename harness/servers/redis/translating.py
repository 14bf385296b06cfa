"""Turns a command of the program into one for the server, and the server's reply back."""

from __future__ import annotations

import math
import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from quorate.support.omissions import OmissionKind

from ..contract import Unschedulable
from ..leases import partly_provided
from . import permissions, resp, scripts
from .commands import Command
from .keyspace import Keyspace, refusal
from .programs import StoredPrograms
from .resp import ReplyError

_HARMLESS_ADMINISTRATION = "CONFIG GET", "CLIENT LIST", "CLIENT NO-EVICT"
_REFUSED = "SWAPDB", "MIGRATE", "CLIENT REPLY", "CLIENT TRACKING"
_SETS = "SMEMBERS", "SINTER", "SUNION", "SDIFF", "SPOP"
_CHANCE = re.compile(rb"rand|spop", re.IGNORECASE)
_UNTRANSLATED = re.compile(rb"\b(_G\b|(?:load|loadstring|getfenv)(?=\s*\())")
"""The ways in which Lua can reach the server's own `redis`."""
_PROGRAMS = "SCRIPT", "FUNCTION", "EVAL", "FCALL"
_MOST_WORDS = 3000  # for the stack of Lua


@dataclass
class Translation:
    """A frame for the server, and a function from its reply to the client's."""

    frame: bytes
    finish: Callable[[bytes], bytes] = bytes


def _answered(frame: bytes) -> Translation:
    """An answer of our own. The server still gets a command, which keeps its place in MULTI."""
    return Translation(resp.encode("PING"), lambda _: frame)


def _replaced(command: Command, index: int, word: resp.Word) -> bytes:
    words: list[resp.Word] = [*command.words]
    words[index] = word
    return resp.encode(*words)


def without_timeout(command: Command) -> tuple[bytes, float] | None:
    """For a command that may block, a frame that waits for ever, and its timeout in seconds."""
    index: int | None = None
    is_in_seconds = command.name.startswith("B")
    match command.name:
        case "BLPOP" | "BRPOP" | "BLMOVE" | "BRPOPLPUSH" | "BZPOPMIN" | "BZPOPMAX":
            index = -1
        case "WAIT" | "WAITAOF":
            index = -1
        case "BLMPOP" | "BZMPOP":
            index = 1
        case "XREAD" | "XREADGROUP":
            first = 4 if command.words[1].upper() == b"GROUP" else 1
            index = command.option(b"BLOCK", first, command.option(b"STREAMS", first))
    if index is None:
        return None
    try:
        timeout = float(command.words[index]) if is_in_seconds else int(command.words[index]) / 1000
    except ValueError:
        return None
    if not 0 <= timeout < math.inf:
        return None
    return _replaced(command, index, 0), timeout or math.inf


class Translator:
    """Knows the database and the version of RESP that a connection has chosen."""

    def __init__(self, keyspace: Keyspace, programs: StoredPrograms) -> None:
        self._keyspace = keyspace
        self._programs = programs
        self.number = 0
        self.version = 2

    def may_replace(self, command: Command) -> bool:
        """True if the server may not see the command itself."""
        is_handled = command.words[0].lower() in scripts.translations()
        return is_handled or command.name.startswith(_PROGRAMS)

    def translate(self, command: Command, request: Command) -> Translation:
        """Translate a command that is a request, or a part of one."""
        if command.is_rejected:
            return Translation(permissions.SPOILER)
        info = self._keyspace.describe(command.name)
        if not info.accepts(len(command.words)):
            return Translation(command.payload)
        self._keyspace.judge(command, request)
        try:
            special = self._program(command, request) or self._special(command, request)
        except ReplyError as error:  # as for CONFIG on a managed server
            return _answered(error.frame)
        if (special := special or self._by_handler(command, request)) is None:
            is_admin = b"admin" in info.flags and command.name not in _HARMLESS_ADMINISTRATION
            if is_admin or command.name in _REFUSED or command.name.endswith("SUBSCRIBE"):
                raise refusal(command.name if command is request else f"{command.name} in MULTI")
        if b"readonly" not in info.flags:
            self._keyspace.note_keys(command.words)
        return special or Translation(command.payload)

    def _program(self, command: Command, request: Command) -> Translation | None:
        name = command.name
        if name.startswith(("SCRIPT", "FUNCTION")):
            return _answered(self._programs.answer(command))
        if not name.startswith(("EVAL", "FCALL")):
            return None
        verb, called, keys, *rest = command.words
        if keys.isdigit() and int(keys) > len(rest):
            return _answered(b"-ERR Number of keys can't be greater than number of args\r\n")
        if name.startswith("FCALL"):
            called, text = self._programs.function(called, request)
        else:
            text = self._programs.script(command, request)
            verb = b"EVALSHA_RO" if name.endswith("_RO") else b"EVALSHA"
            called = self._keyspace.load(scripts.wrapped(text))
        if found := _UNTRANSLATED.search(text):
            what = f"a script that uses {found[0].decode()}"
            if self._keyspace.address in partly_provided:  # It could reach other databases.
                raise refusal(what)
            request.omissions += (OmissionKind.UNCONTROLLED_SERVER.of(what),)
        if not request.is_urgent:
            request.omissions += (OmissionKind.UNDIVIDED_SCRIPT.of(name),)
        return self._in_lua([verb, called, keys, *rest], text, command, request)

    def _special(self, command: Command, request: Command) -> Translation | None:
        match command.name, command.words[1:]:
            case "SET", [_, _]:
                return Translation(command.payload)
            case "SELECT" | "MOVE" | "COPY", _:
                self._lease_database(command)
            case "CONFIG SET", [_, b"notify-keyspace-events", events]:
                frame = _replaced(command, -1, events + self._keyspace.borrow_events())
                return Translation(frame, partial(self._keyspace.note_events, events))
            case "XREADGROUP", _:  # It may block, which it cannot in Lua.
                adopt = partial(self._adopt_deliveries, self.number, command, request)
                return Translation(command.payload, adopt)
        return None

    def _by_handler(self, command: Command, request: Command) -> Translation | None:
        words = command.words
        if (script := scripts.translations().get(words[0].lower())) is None:
            return None
        if len(words) > _MOST_WORDS:
            raise Unschedulable(f"it gives {command.name} over {_MOST_WORDS} arguments; use fewer")
        call = [b"EVALSHA", self._keyspace.load(script), b"0", *words]
        return self._in_lua(call, words[0], command, request)

    def _lease_database(self, command: Command) -> None:
        options = command.words[3:] if command.name == "COPY" else command.words[-1:]
        if numbers := [word for word in options if word.isdigit()]:
            number = int(numbers[-1])  # COPY takes the last of several.
            self._keyspace.lease(number)
            if command.name == "SELECT":
                self.number = number

    def _in_lua(
        self, call: list[bytes], text: bytes, command: Command, request: Command
    ) -> Translation:
        keyspace = self._keyspace
        number = self.number

        def finish(frame: bytes) -> bytes:
            reply = keyspace.unwrap(frame, number, request)
            if self.version == 2:
                return reply or b"$-1\r\n"
            return _in_version_3(command.name, reply or b"_\r\n")

        context = keyspace.context(number, draws=bool(_CHANCE.search(text)))
        return Translation(resp.encode(*call, context), finish)

    def _adopt_deliveries(
        self, number: int, command: Command, request: Command, reply: bytes
    ) -> bytes:
        if resp.elements(reply):
            notes = self._keyspace.handle(number, b"adopt_deliveries", *command.words[1:])
            self._keyspace.unwrap(notes, number, request)
        return reply


def _in_version_3(name: str, reply: bytes) -> bytes:
    """Replies leave Lua as in version 2, since its tables would lose their order."""
    if reply.startswith(b"*") and name in _SETS:
        return b"~" + reply[1:]
    if reply.startswith(b"*") and name == "HGETALL":
        header, _, cells = reply.partition(b"\r\n")
        return b"%%%d\r\n%b" % (int(header[1:]) // 2, cells)
    if name == "INCREX":
        return re.sub(rb"(?m)^\$\d+\r\n", b",", reply)
    return reply
