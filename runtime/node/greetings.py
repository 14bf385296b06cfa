"""Greetings on the wire, also those of releases that know no identity of a cluster."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import msgspec

from ..contract.identity import ClusterIdentity, NodeIdentity, PeerGreeting, WriteMark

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
    """The greeting of the node that dials, and its parts that earlier releases read."""
    mine = me.greeting(to)
    return [
        ("from", me.node),
        ("to", to),
        (KEY, encoded(me, to, mark)),
        ("founders-bin", ", ".join(mine.cluster.founders * me.same_founders).encode()),
        ("from-folder-bin", mine.folder.encode("latin-1")),
        ("to-folder-bin", mine.your_folder.encode("latin-1")),
        ("may-lose-data", "yes" if mine.may_lose_data else "no"),
    ]


def from_metadata(me: NodeIdentity, said: Mapping[str, Any]) -> PeerGreeting:
    """The inverse of `metadata`. Raises ValueError."""
    if KEY in said:
        return decoded(said[KEY], said["from"])
    founders, folder, yours = (
        said.get(f"{key}-bin", b"").decode("ascii")
        for key in ("founders", "from-folder", "to-folder")
    )
    cluster = _presumed(me, said["from"], folder, tuple(filter(None, founders.split(", "))))
    may_lose_data = said.get("may-lose-data") == "yes"
    return PeerGreeting(said["from"], folder, cluster, yours, not founders, may_lose_data)


def answer(me: NodeIdentity, said: Mapping[str, Any], mark: WriteMark | None = None) -> bytes:
    """The greeting of the node that was dialled, in the form that the other can read."""
    return encoded(me, said["from"], mark) if KEY in said else me.folder.encode()


def from_answer(me: NodeIdentity, data: bytes, sender: str) -> PeerGreeting:
    """The inverse of `answer`. Raises ValueError."""
    if data.startswith(b"{"):
        return decoded(data, sender)
    # An earlier release answers with a new folder only if it may lose its data.
    folder = data[:64].decode("ascii")
    may_lose_data = sender in me.met or me.may_lose_data
    return PeerGreeting(sender, folder, _presumed(me, sender, folder), may_lose_data=may_lose_data)


def _presumed(
    me: NodeIdentity, peer: str, folder: str, founders: tuple[str, ...] = ()
) -> ClusterIdentity:
    """The cluster of a peer that names only its own folder."""
    if me.met.get(peer) == folder:
        return ClusterIdentity(founders, me.cluster.folders)
    is_founder = folder and peer in (founders or me.cluster.founders)
    return ClusterIdentity(founders, {peer: folder} if is_founder else {})
