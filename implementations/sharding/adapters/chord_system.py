"""Replays `chord-system` on Chord peers."""

from __future__ import annotations

from collections.abc import Hashable, Mapping
from dataclasses import replace
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.harness.sessions.networks import Envelope, StepArguments
from quorate.harness.sessions.vocabulary import Action
from quorate.models.sharding import chord_system as spec
from quorate.runtime.contract import Received, Send, SetTimer
from quorate.traces.trace import Setting

from ..chord import ChordMember
from ..chord_peer import Answer, ChordPeer, ChordTimer, Found, Join, Joined, JoinFailed, Query
from .chord import pointers_of


def _expiry(timer: ChordTimer) -> Action:
    return lambda self, given: self.run_out(self.concerned(given), timer)


class ChordSystemSession(sessions.CoreSession[sessions.UnorderedNetwork]):
    """A site for each identifier. A peer that fails is replaced by one that has not joined."""

    vocabulary = sessions.Vocabulary(
        spec=spec.ChordSystem,
        once=("found",),
        demands={"found": Joined},
        actions={
            "found": lambda self, given: self.found(frozenset(given["base"])),
            "join": sessions.at_first(Join),
            "stabilize": _expiry(ChordTimer.QUERY),
            "rectify": _expiry(ChordTimer.NOTIFY),
            "give_up": _expiry(ChordTimer.NO_ANSWER),
            "doubt": _expiry(ChordTimer.NO_NOTIFICATION),
            "doubt_wrongly": _expiry(ChordTimer.NO_NOTIFICATION),
        },
    )

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """Start without a ring."""
        super().__init__(parameters, flaws)
        names = map(str, range(self.parameters["ids"]))
        self.sites = {name: sessions.NodeUnderTest(name, self.create(name)) for name in names}

    def create(self, name: str) -> ChordPeer:
        """A peer whose nonce is the number of steps so far."""
        ids = self.parameters["ids"]
        length = self.parameters["length"]
        return ChordPeer(int(name), ids, length, str(self.taken.total()), self.flaws)

    def concerned(self, given: StepArguments) -> str:
        """The site of the parameter `node`."""
        return str(given["node"])

    def found(self, base: frozenset[int]) -> None:
        """Start the ring."""
        for node in sorted(base):
            self.feed(str(node), Found(base))

    def crash(self, name: str) -> None:
        """Replace the peer."""
        self.sites[name].core = self.create(name)
        self.sites[name].timers.clear()

    def step(self, given: StepArguments) -> None:
        """Take the step. A join that ends needs an answer; a query's messages are dropped."""
        joining = [site.core for site in self.sites.values() if site.core.contact is not None]
        super().step(given)
        for peer in (one for one in joining if one.contact is None):
            answers = self.past(Joined) if peer.joined else self.past(JoinFailed)
            if not any(answer in self.caused for _, answer in answers):
                raise StepRefused(f"the join of {peer.member.me} ends without its answer")
        self.network.lose_where(self._has_ended)

    def _has_ended(self, envelope: Envelope) -> bool:
        message = envelope.message
        if not isinstance(message, Query | Answer):
            return False
        peer = self.sites[envelope.sender if isinstance(message, Query) else envelope.to].core
        ended = peer.asked is None or peer.serial != message.serial
        if ended and isinstance(message, Answer):
            # The spec may drop it only because the peer ignores it, so put that to the test.
            peer.handle(Received(envelope.sender, message))
        return ended

    def state(self) -> Mapping[str, Any]:
        """The spec's variables."""
        peers = {int(name): site.core for name, site in self.sites.items()}
        return {
            **pointers_of(peers, len(peers)),
            "contact": {n: peer.contact for n, peer in peers.items()},
            "doubting": {n for n, peer in peers.items() if peer.doubting},
        }


class SimulatedChord(ChordSystemSession):
    """Keeps the operating assumptions: a stable base, live successors and accurate time-outs."""

    vocabulary = replace(
        ChordSystemSession.vocabulary,
        unprompted=("fail",),
        actions={
            "join": sessions.at_first(Join),
            "fail": lambda self, given: self.fail_if_spare(given["node"]),
        },
    )

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """Found the ring on the smallest base, evenly spread."""
        super().__init__(parameters, flaws)
        self.length = self.parameters["length"]
        size = self.length + 1
        self.base = frozenset(len(self.sites) * at // size for at in range(size))
        self.offers: set[tuple[str, tuple[str, int], tuple[int, ...]]] = set()
        """The lists in answers, each with its receiver and serial number."""
        self.found(self.base)

    def members(self) -> dict[int, ChordMember]:
        """The nodes that have joined."""
        return {int(name): one.core.member for name, one in self.sites.items() if one.core.joined}

    def carry_out_one(self, site: sessions.NodeUnderTest, effect: Any) -> None:
        """Note the list that an answer offers."""
        match effect:
            case Send(to, Answer(serial, row)):
                joined = self.sites[to].core.joined
                self.offers.add((to, serial, (int(site.name), *row[:-1]) if joined else row))
        super().carry_out_one(site, effect)

    def fail_if_spare(self, node: int) -> None:
        """Crash a node outside the base, unless a list would have `length` dead entries."""
        rest = {n: member for n, member in self.members().items() if n != node}
        self.offers = {one for one in self.offers if self.sites[one[0]].core.serial == one[1]}
        rows = [one.pointers.successors for one in rest.values()] + [one[2] for one in self.offers]
        if node in self.base or any(sum(s not in rest for s in row) >= self.length for row in rows):
            raise StepRefused(f"the ring needs {node}")
        self.crash(str(node))

    def run_out(self, name: str, key: Hashable = None) -> None:
        """Postpone giving up on a member."""
        if key is ChordTimer.NO_ANSWER and self.sites[name].core.asked in self.members():
            self.carry_out(self.sites[name], (SetTimer(key),))
        else:
            super().run_out(name, key)

    def unsettled(self) -> str:
        """Name a member whose pointers are not ideal."""
        members = self.members()
        for n, member in members.items():
            ideal = ChordMember(n, len(self.sites))
            ideal.found(members, self.length)
            if member.pointers != ideal.pointers:
                return f"{n} has {member.pointers}"
        return ""


adapter = sessions.InProcess(
    ChordSystemSession,
    synchronous=True,
    simulated=SimulatedChord,
    assumed=("join", "fail", "doubt_wrongly"),
)
