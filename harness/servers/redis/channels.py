"""The subscriptions of a connection, whose channels have other names in the server."""

from __future__ import annotations

import re
from itertools import groupby
from typing import Any

from . import resp
from .keyspace import Keyspace

_EVENTS = b"__key"
_NUMBER = re.compile(rb"(?<=@)\d+(?=__)")


class Subscriptions:
    """Translates both ways. A kind is b"" for channels, b"p" for patterns and b"s" for shards."""

    def __init__(self, keyspace: Keyspace) -> None:
        self._keyspace = keyspace
        self._prefix = keyspace.prefix.encode()
        self._active: dict[tuple[bytes, bytes], None] = {}
        """Each kind and name in the server, from the oldest on."""

    def __bool__(self) -> bool:
        return bool(self._active)

    @property
    def has_events(self) -> bool:
        """True if it listens to keyspace events."""
        return any(name.startswith(_EVENTS) for _, name in self._active)

    def request(self, words: list[bytes]) -> bytes:
        """The frame for the server of a command that subscribes or unsubscribes."""
        names = [self._in_server(name) for name in words[1:]]
        verb = words[0].lower()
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
        try:
            names = [resp.bulk(self._in_program(channel)) for channel in (name, *rest[:-1])]
        except KeyError:  # A pattern has matched an event in a database of another run.
            return b""
        return b"".join([frame[: frame.index(b"\n") + 1], parts[0], *names, parts[-1]])

    def _in_server(self, name: bytes) -> bytes:
        if not name.startswith(_EVENTS):
            return self._prefix + name
        self._keyspace.inherit_events()
        return _NUMBER.sub(lambda found: b"%d" % self._keyspace.lease(int(found[0])), name, 1)

    def _in_program(self, name: bytes) -> bytes:
        if not name.startswith(_EVENTS):
            return name.removeprefix(self._prefix)
        numbers = {real: number for number, real in self._keyspace.numbers.items()}
        return _NUMBER.sub(lambda found: b"%d" % numbers[int(found[0])], name, 1)


def _matched_message(frame: bytes) -> Any:
    parts = resp.elements(frame)
    return parts[2:] if parts[:1] == [resp.bulk("pmessage")] else frame
