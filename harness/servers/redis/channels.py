"""The subscriptions of a connection, whose channels have a prefix in a shared server."""

from __future__ import annotations

import re
from itertools import groupby
from typing import Any

from quorate.support.omissions import OmissionKind

from . import resp
from .commands import Command
from .keyspace import Keyspace

_EVENT = re.compile(rb"__(?:sub)?key(?:\*|(?:space|event)[a-z]*[@*])(?:(\d+)__)?")
_WILDCARD = re.compile(rb"[*?[]")


class Subscriptions:
    """Translates both ways. A kind is b"" for channels, b"p" for patterns and b"s" for shards."""

    def __init__(self, keyspace: Keyspace) -> None:
        self._keyspace = keyspace
        self._active: dict[tuple[bytes, bytes], None] = {}
        """Each kind and name in the server, from the oldest on."""

    def __bool__(self) -> bool:
        return bool(self._active)

    @property
    def has_events(self) -> bool:
        """True if it listens to keyspace events."""
        return any(_may_be_event(kind, name) for kind, name in self._active)

    def request(self, command: Command) -> bytes:
        """The frame for the server of a command that subscribes or unsubscribes."""
        verb = command.words[0].lower()
        names = [self._in_server(name, command) for name in command.words[1:]]
        everything = [name for kind, name in self._active if verb == kind + b"unsubscribe"]
        return resp.encode(verb, *(names or everything))

    def deliver(self, frames: list[bytes]) -> bytes:
        """The bytes for the client. The matches of one message come in the order of patterns."""
        ordered: list[bytes] = []
        for _, matches in groupby(frames, _matched_message):
            ordered += sorted(matches)
        return b"".join(map(self._for_client, ordered))

    def _for_client(self, frame: bytes) -> bytes:
        if not (parts := resp.elements(frame)):
            return frame
        verb, name, *rest = resp.decode(frame)
        if verb == b"pong" or name is None:
            return frame
        if verb.endswith(b"unsubscribe"):
            self._active.pop((verb.removesuffix(b"unsubscribe"), name), None)
        elif verb.endswith(b"subscribe"):
            self._active[verb.removesuffix(b"subscribe"), name] = None
        channels = [name, *rest[:-1]]
        event = _EVENT.match(channels[-1])
        prefix = self._keyspace.prefix.encode()
        if prefix and event and event[1] and int(event[1]) not in self._keyspace.numbers:
            return b""  # A pattern has matched an event in somebody else's database.
        names = [resp.bulk(channel.removeprefix(prefix)) for channel in channels]
        return b"".join([frame[: frame.index(b"\n") + 1], parts[0], *names, parts[-1]])

    def _in_server(self, name: bytes, command: Command) -> bytes:
        keyspace = self._keyspace
        event = _EVENT.match(name)
        if event and event[1]:
            keyspace.lease(int(event[1]))
        if _may_be_event(command.words[0][:1].lower(), name):
            keyspace.inherit_events()
            if keyspace.prefix and not event:
                what = "keyspace events for a pattern that also matches channels"
                command.omissions += (OmissionKind.UNCONTROLLED_SERVER.of(what),)
        return name if event else keyspace.prefix.encode() + name


def is_other_event(frame: bytes) -> bool:
    """True for a message with any keyspace event but `expired`."""
    *_, channel, data = resp.decode(frame)
    event = data if channel.startswith(b"__keyspace@") else channel.rpartition(b":")[2]
    return bool(_EVENT.match(channel) and event != b"expired")


def _may_be_event(kind: bytes, name: bytes) -> bool:
    if kind == b"p" and (wildcard := _WILDCARD.search(name)):
        head = name[: wildcard.start()]
        if b"__keyspace@".startswith(head) or b"__keyevent@".startswith(head):
            return True
    return bool(_EVENT.match(name))


def _matched_message(frame: bytes) -> Any:
    parts = resp.elements(frame)
    return parts[2:] if parts[:1] == [resp.bulk("pmessage")] else frame
