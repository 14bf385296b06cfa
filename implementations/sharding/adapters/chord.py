"""Drives Chord peers along the spec, carrying each query and answer at once."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.harness import Control, StepRefused
from quorate.runtime.contract import LocalError, Received, Send, TimedOut

from ..chord_peer import ChordPeer, ChordTimer, Found, Join


def pointers_of(peers: Mapping[int, ChordPeer], ids: int) -> dict[str, Any]:
    """The variables of `chord`."""
    members = {n: peer.member for n, peer in peers.items() if peer.joined}
    nodes = [(n, members.get(n)) for n in range(ids)]
    return {
        "members": frozenset(members),
        "successors": {n: one.pointers.successors if one else () for n, one in nodes},
        "predecessor": {n: one.pointers.predecessor if one else 0 for n, one in nodes},
        "candidate": {n: one.candidate if one else None for n, one in nodes},
    }


class ChordSession:
    """The live members."""

    def __init__(self, ids: int, length: int, flaws: tuple[str, ...]) -> None:
        """Start without a ring."""
        self.ids = ids
        self.length = length
        self.flaws = flaws
        self.live: dict[int, ChordPeer] = {}

    def apply(self, label: Any, before: object, after: object) -> None:
        """Take a step."""
        try:
            self._take(label.action, dict(label.parameters))
        except (LocalError, KeyError) as error:
            raise StepRefused(str(error)) from error

    def _take(self, action: str, given: dict[str, Any]) -> None:
        if action == "found":
            for node in given["base"]:
                self._start(node, Found(frozenset(given["base"])))
            return
        node = given["node"]
        if action == "join":
            self._start(node, Join(given["via"]))
            self._feed(node, TimedOut(ChordTimer.QUERY))
        elif action == "stabilize":
            answers = self.live[node].asked in self.live
            self._feed(node, TimedOut(ChordTimer.QUERY if answers else ChordTimer.NO_ANSWER))
        elif action == "rectify":
            head = self.live[node].member.pointers.successors[0]
            if self.live[head].member.pointers.predecessor not in self.live:
                self._feed(head, TimedOut(ChordTimer.NO_NOTIFICATION))
            self._feed(node, TimedOut(ChordTimer.NOTIFY))
        else:
            del self.live[node]

    def _start(self, node: int, event: Found | Join) -> None:
        peer = ChordPeer(node, self.ids, self.length, "", self.flaws)
        peer.handle(event)
        self.live[node] = peer

    def _feed(self, node: int, event: Any) -> None:
        for effect in self.live[node].handle(event):
            if isinstance(effect, Send):
                self._feed(int(effect.to), Received(str(node), effect.message))

    def project(self) -> dict[str, Any]:
        """Show the members' pointers."""
        return pointers_of(self.live, self.ids)

    def close(self) -> None:
        """Release nothing."""


class ChordAdapter:
    """Starts sessions."""

    control = Control.IN_PROCESS
    trusted = ("found", "join", "fail")

    def start(self, parameters: Mapping[str, Any], flaws: tuple[str, ...]) -> ChordSession:
        """Create a session of the instance's size."""
        return ChordSession(parameters["ids"], parameters["length"], flaws)


adapter = ChordAdapter()
