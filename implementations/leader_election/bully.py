"""The bully election, over a failure detector. Messages may be lost, repeated and reordered."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import Enum
from itertools import takewhile
from typing import Any, Self

from quorate.runtime.contract import (
    BaseCore,
    CancelTimer,
    CoreInterface,
    Discard,
    JsonCodec,
    LocalError,
    NodeSetup,
    Persist,
    Received,
    RemoteError,
    Send,
    SetTimer,
    Start,
    TimedOut,
    switch_to_flawed,
)

CHECK = "check"


class BullyStage(Enum):
    """The stage of a node in an election."""

    WAITING = "waiting"
    HALTING = "halting"
    NORMAL = "normal"


@dataclass(frozen=True)
class Suspected:
    """Event: the failure detector takes a peer for dead."""

    peer: str


@dataclass(frozen=True)
class Trusted:
    """Event: the failure detector has heard from a peer."""

    peer: str


@dataclass(frozen=True)
class Watch:
    """Effect: the failure detector must judge these peers afresh, and report the dead again."""

    peers: tuple[str, ...]


@dataclass(frozen=True)
class Halt:
    """Message: stop working, for the sender's election with this number."""

    epoch: int


@dataclass(frozen=True)
class Ack:
    """Message: this incarnation of the sender has halted."""

    epoch: int
    incarnation: int


@dataclass(frozen=True)
class Coordinator:
    """Message: the sender has won. The numbers are those of the Ack."""

    epoch: int
    incarnation: int
    members: frozenset[str]


@dataclass(frozen=True)
class IncarnationRecord:
    """Record: the node's incarnation. Records alternate between two keys; the last one counts."""

    incarnation: int


CODEC = JsonCodec({"life": IncarnationRecord}, key=lambda record: str(record.incarnation % 2))
Message = Halt | Ack | Coordinator
Event = Start | Suspected | Trusted | TimedOut[str] | Received[Message]
Effects = tuple[
    Send[Message] | Persist[IncarnationRecord] | Discard | SetTimer[str] | CancelTimer[str] | Watch,
    ...,
]


class BullyElector(BaseCore[object]):
    """One node. `coordinator` and `members` are the result, and are empty during an election.

    If the detector suspects a running node, there can be two coordinators until it recants.
    """

    interface = CoreInterface(
        messages=Message, requests=Suspected | Trusted, timers=str, journal=CODEC.journal
    )

    def __init__(
        self,
        name: str,
        nodes: Iterable[str],
        records: Iterable[IncarnationRecord] = (),
        flaws: Iterable[str] = (),
    ) -> None:
        """`nodes` lists all nodes from the lowest to the highest, the same at each of them."""
        switch_to_flawed(self, flaws)
        ranks = tuple(nodes)
        if name not in ranks or len(set(ranks)) < len(ranks):
            raise LocalError(f"the nodes {ranks} must be distinct, and include {name!r}")
        self.name = name
        self.lower = ranks[: ranks.index(name)]
        self.higher = ranks[ranks.index(name) + 1 :]
        self.incarnation = max((one.incarnation for one in records), default=-1)
        self.suspected: set[str] = set()
        self.halted: dict[str, int] = {}
        self._started = False
        self._enter(BullyStage.WAITING, None)

    @property
    def favourite(self) -> str:
        """The highest node that is not suspected."""
        return next((one for one in reversed(self.higher) if one not in self.suspected), self.name)

    def report(self) -> dict[str, Any]:
        """The role, and the result once there is one."""
        role = "leader" if self.coordinator == self.name else self.status.value
        members = sorted(self.members)
        return {"role": role, "leader": self.coordinator, "epoch": self.epoch, "members": members}

    @classmethod
    def _open(
        cls, setup: NodeSetup, records: Sequence[IncarnationRecord]
    ) -> tuple[Self, Sequence[object]]:
        return cls(setup.name, setup.nodes, records, setup.flaws), ()

    def _start(self) -> Effects:
        if self._started:
            raise LocalError("Start comes first, and once")
        self._started = True
        return self._start_over()

    def _handle(self, event: Event) -> Effects:
        if not self._started:
            raise LocalError(f"Start comes first, and once: got {event!r}")
        match event:
            case Suspected(peer):
                return self._news(peer, self.suspected | {peer})
            case Trusted(peer):
                return self._news(peer, self.suspected - {peer})
            case TimedOut() if self.favourite == self.name:
                return self._halt_lower()
            case Received(sender, message):
                return self._receive(sender, message)
        raise LocalError(f"{self.name} does not expect {event!r}")

    def _receive(self, sender: str, message: Message) -> Effects:
        match message:
            case Halt(epoch) if sender in self.higher:
                return self._halt(epoch) if sender == self.favourite else ()
            case Ack(epoch, incarnation) if sender in self.lower and incarnation >= 0:
                return self._count(sender, incarnation) if epoch == self.incarnation else ()
            case Coordinator() if sender in self.higher:
                if self._expects(message):
                    self._resume(sender, message.members)
                return ()
        raise RemoteError(f"{sender} cannot send {message!r} to {self.name}")

    def _news(self, peer: str, suspected: set[str]) -> Effects:
        if peer in self.higher:
            if suspected == self.suspected or peer not in {self.favourite, *self.suspected}:
                return ()
            self.suspected = suspected
            return self._start_over()
        if peer not in self.lower:
            raise LocalError(f"{peer!r} is not a peer of {self.name}")
        if self.status is not BullyStage.HALTING or peer in self.halted:
            return ()
        self.suspected = suspected
        return self._conclude()

    def _start_over(self) -> Effects:
        self.incarnation += 1
        self.halted = {}
        self.suspected = set(takewhile(self.suspected.__contains__, reversed(self.higher)))
        record = IncarnationRecord(self.incarnation)
        saved = Persist(record), Discard((str(1 - self.incarnation % 2),))
        if self.favourite != self.name:
            self._enter(BullyStage.WAITING, None)
            return *saved, Watch((self.favourite,)), CancelTimer(CHECK)
        self._enter(BullyStage.HALTING, self.incarnation)
        return *saved, Watch(self.lower), *self._halt_lower(), *self._conclude()

    def _enter(self, status: BullyStage, epoch: int | None) -> None:
        self.status = status
        self.epoch = epoch
        self.coordinator: str | None = None
        self.members: frozenset[str] = frozenset()

    def _resume(self, coordinator: str, members: frozenset[str]) -> None:
        self.status = BullyStage.NORMAL
        self.coordinator = coordinator
        self.members = members

    def _halt_lower(self) -> Effects:
        return *(Send(peer, Halt(self.incarnation)) for peer in self.lower), SetTimer(CHECK)

    def _halt(self, epoch: int) -> Effects:
        if self.epoch is None or epoch > self.epoch:
            self._enter(BullyStage.WAITING, epoch)
        if self.status is BullyStage.WAITING and epoch == self.epoch:
            return (Send(self.favourite, Ack(epoch, self.incarnation)),)
        return ()

    def _count(self, peer: str, incarnation: int) -> Effects:
        is_new = incarnation > self.halted.get(peer, -1)
        if self.status is BullyStage.NORMAL:
            return self._start_over() if is_new else (self._announcement(peer),)
        if not is_new:
            return ()
        self.halted[peer] = incarnation
        return self._conclude()

    def _conclude(self) -> Effects:
        done = all(peer in self.halted or peer in self.suspected for peer in self.lower)
        return self._win() if done else ()

    def _win(self) -> Effects:
        self._resume(self.name, frozenset({self.name, *self.halted}))
        return tuple(map(self._announcement, self.halted))

    def _announcement(self, peer: str) -> Send[Message]:
        return Send(peer, Coordinator(self.incarnation, self.halted[peer], self.members))

    def _expects(self, message: Coordinator) -> bool:
        return (message.epoch, message.incarnation) == (self.epoch, self.incarnation)
