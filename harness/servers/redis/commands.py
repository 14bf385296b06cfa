"""The commands of a client, and how they are shown."""

from __future__ import annotations

import re
import shlex
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

from ..contract import Request, Unschedulable
from . import resp

_FAMILIES = frozenset(
    ["ACL", "CLIENT", "CLUSTER", "CONFIG", "FUNCTION", "LATENCY", "MEMORY", "MODULE", "OBJECT"]
) | {"PUBSUB", "SCRIPT", "SLOWLOG", "XGROUP", "XINFO", "HOTKEYS"}
_WITH_PASSWORDS = "AUTH", "HELLO", "ACL", "CONFIG", "MIGRATE", "SENTINEL"
_TLS_HANDSHAKE = b"\x16\x03"
_SHOWN_CHARACTERS = 48
_SHOWN_WORDS = 12


@dataclass(eq=False, repr=False)
class Command(Request):
    """One command. Others may come between those of a pipeline, so each is a request."""

    words: list[bytes] = field(default_factory=list)
    script: bytes | None = None
    """The Lua that it runs."""
    is_self_loading: bool = False
    """True if the driver would load the script after a NOSCRIPT, and try again."""
    queued: list[Command] = field(default_factory=list)
    """For EXEC, the commands since MULTI."""
    is_rejected: bool = False
    """True if the server would not queue it."""

    @cached_property
    def name(self) -> str:
        """As `GET` or `CLIENT SETNAME`."""
        first = self.words[0].upper().decode(errors="replace")
        if first in _FAMILIES:
            return b" ".join(self.words[:2]).upper().decode(errors="replace")
        return first

    @property
    def text(self) -> str:
        """See `Request`."""
        if self.queued:
            return "; ".join(["MULTI", *(command.text for command in self.queued), "EXEC"])
        if self.name.startswith(_WITH_PASSWORDS):
            return self.name
        if self.script is not None:
            return f"{self.name} <{_summary(self.script)}> {_listed(self.words[3:], ' ')}".strip()
        return _listed(self.words, " ")

    def option(self, name: bytes, first: int, last: int | None = None) -> int | None:
        """The index of the value of an option, which is looked for in a range of the words."""
        names = [word.upper() for word in self.words[:-1][first:last]]
        return first + names.index(name) + 1 if name in names else None

    def note_answer(self, frame: bytes) -> None:
        """Fill in the outcome."""
        answer = resp.decode(frame)
        self.has_failed = isinstance(answer, resp.ReplyError)
        if self.name == "EXEC" and answer is None:
            self.is_contended = True
            self.outcome = "aborted: a watched key has changed"
        elif not self.name.startswith(_WITH_PASSWORDS):
            self.outcome = _shown(answer)
        elif self.has_failed:
            self.outcome = str(answer).partition(" ")[0]  # The rest may quote the command.


def take_commands(buffer: bytearray) -> list[Command]:
    """Remove the complete commands from what a client has sent."""
    if buffer.startswith(_TLS_HANDSHAKE):
        raise Unschedulable("it speaks TLS to Redis; give it a redis:// URL, as from redis_url()")
    commands = []
    try:
        while not (scanned := resp.scan(buffer))[1]:
            frame = bytes(buffer[: scanned[0]])
            del buffer[: len(frame)]
            if frame.startswith(b"*"):
                words = resp.decode(frame)
            else:
                words = [word.encode() for word in shlex.split(frame.decode())]
            if words:
                commands.append(Command(frame, words=words))
    except ValueError:
        raise Unschedulable("it sends something to Redis that is no command") from None
    return commands


def _summary(script: bytes) -> str:
    called = dict.fromkeys(re.findall(rb"""\.P?CALL\(\s*['"](\w+)""", script.upper()))
    return f"script: {_listed([*called], ', ')}" if called else "script"


def _listed(values: list[Any], separator: str) -> str:
    shown = [_shown(value) for value in values[:_SHOWN_WORDS]]
    if len(values) > _SHOWN_WORDS:
        shown.append("...")
    return separator.join(shown)


def _shown(value: Any) -> str:
    if isinstance(value, list):
        return f"[{_listed(value, ', ')}]"
    if not isinstance(value, bytes):
        return "nil" if value is None else str(value)
    text = value[:_SHOWN_CHARACTERS].decode(errors="backslashreplace")
    if len(value) > _SHOWN_CHARACTERS:
        text += "..."
    return text if text and text.isprintable() and " " not in text else repr(text)
