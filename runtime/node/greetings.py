"""Greetings on the wire."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import msgspec

from ..contract.identity import NodeIdentity, PeerGreeting, WriteMark

KEY = "greeting-bin"
MOST_BYTES = 64 << 10
ANSWERS_HERE = b"here"
"""Ends the answer of a node that cannot dial back."""

_DECODER = msgspec.json.Decoder(PeerGreeting)


def encoded(me: NodeIdentity, to: str, mark: WriteMark | None = None) -> bytes:
    """The greeting for a peer, with the last mark that it has sent."""
    return msgspec.json.encode(replace(me.greeting(to), your_mark=mark))


def decoded(data: bytes, sender: str) -> PeerGreeting:
    """The inverse of `encoded`. Raises ValueError."""
    try:
        greeting = _DECODER.decode(data)
    except RecursionError:
        raise ValueError("it is nested too deeply") from None
    if greeting.node != sender or not greeting.folder.isascii() or len(data) > MOST_BYTES:
        raise ValueError(f"it is not that of {sender}")
    return greeting


def metadata(
    me: NodeIdentity, to: str, mark: WriteMark | None = None
) -> list[tuple[str, str | bytes]]:
    """The greeting of the node that dials."""
    return [("from", me.node), ("to", to), (KEY, encoded(me, to, mark))]


def from_metadata(said: Mapping[str, Any]) -> PeerGreeting:
    """The inverse of `metadata`. Raises ValueError."""
    if KEY not in said:
        raise ValueError("it is missing")
    return decoded(said[KEY], said["from"])
