"""Fast leader election. It tolerates lost, repeated and reordered messages."""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from typing import Any, Self

from quorate.runtime import contract

from .events import DURATIONS, Effects, Elected, ZabTimer
from .messages import Zxid
from .options import ZabOptions


@dataclass(frozen=True)
class Look:
    """Event: find a leader. The server has this current epoch and last zxid."""

    epoch: int
    zxid: Zxid


@dataclass(frozen=True)
class Vote:
    """A candidate, with its current epoch and last zxid."""

    epoch: int
    zxid: Zxid
    leader: str


@dataclass(frozen=True)
class Notification:
    """The vote of a server that is looking."""

    round: int
    vote: Vote


@dataclass(frozen=True)
class Leading:
    """The answer of a server that is elected already."""


class ZabElection(contract.BaseCore[object]):
    """One server's part. Nothing is durable, since Zab is safe with any outcome.

    Invariant: the timer runs exactly while there is a `vote`.
    """

    interface = contract.CoreInterface(
        messages=Notification | Leading, requests=Look, timers=ZabTimer, durations=DURATIONS
    )

    def __init__(self, name: str, options: ZabOptions) -> None:
        contract.switch_to_flawed(self, options.flaws)
        options.require_member(name)
        self.name = name
        self.options = options
        self.round = 0
        self.own: Vote | None = None
        self.vote: Vote | None = None
        self.agreeing: set[str] = set()
        self.elected: str | None = None

    def report(self) -> dict[str, Any]:
        """The round, and the leader once there is one."""
        return {"round": self.round, "leader": self.elected}

    @classmethod
    def _open(
        cls, setup: contract.NodeSetup, records: Sequence[Any]
    ) -> tuple[Self, Sequence[object]]:
        return cls(setup.name, setup.fill(ZabOptions, members=setup.nodes)), ()

    def _handle(self, event: object) -> Effects:
        if isinstance(event, contract.Received):
            self.options.require_member(event.sender, contract.RemoteError)
        match event:
            case Look(epoch, zxid) if self.vote is None:
                self.own = Vote(epoch, zxid, self.name)
                self.elected = None
                self.round += 1
                return self._adopt(self.own)
            case contract.Received(sender, Notification() as message):
                self.options.require_member(message.vote.leader, contract.RemoteError)
                return self._hear(sender, message)
            case contract.Received(sender, Leading()):
                return (
                    [contract.CancelTimer(ZabTimer.ELECTION), self._settle(sender)]
                    if self.vote
                    else []
                )
            case contract.TimedOut(ZabTimer.ELECTION) if self.vote:
                if self.options.is_quorum(self.agreeing):
                    return [self._settle(self.vote.leader)]
                return self._notify(self.vote)
        raise contract.LocalError(f"the election at {self.name} refuses {event}")

    def _awaits(self, request: object, effects: Sequence[object]) -> Hashable | None:
        return Elected

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        return (Elected, effect) if isinstance(effect, Elected) else None

    def _hear(self, sender: str, message: Notification) -> Effects:
        if self.elected == self.name:
            return [contract.Send(sender, Leading())]
        if self.own is None or self.vote is None or message.round < self.round:
            return []
        effects: Effects = []
        if message.round > self.round:
            self.round = message.round
            effects = self._adopt(message.vote if self._beats(message.vote, self.own) else self.own)
        elif self._beats(message.vote, self.vote):
            effects = self._adopt(message.vote)
        if message.vote == self.vote:
            self.agreeing.add(sender)
        return effects

    def _beats(self, vote: Vote, other: Vote) -> bool:
        return (vote.epoch, vote.zxid, self._id(vote)) > (other.epoch, other.zxid, self._id(other))

    def _id(self, vote: Vote) -> int:
        return self.options.members.index(vote.leader)

    def _adopt(self, vote: Vote) -> Effects:
        self.vote = vote
        self.agreeing = {self.name}
        return self._notify(vote)

    def _notify(self, vote: Vote) -> Effects:
        message = Notification(self.round, vote)
        sends = (contract.Send(peer, message) for peer in self.options.members if peer != self.name)
        return [*sends, contract.SetTimer(ZabTimer.ELECTION)]

    def _settle(self, leader: str) -> Elected:
        self.elected = leader
        self.vote = None
        self.agreeing = set()
        return Elected(leader)
