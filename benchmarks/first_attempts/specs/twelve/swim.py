"""SWIM's suspicion mechanism, for rumours about one live member."""
import enum
from dataclasses import dataclass, replace

from quorate.language import (
    Node, Nodes, action, deliver, each, flaw, invariant, parameter,
    require, step_property, timeout, within, witness,
)
from quorate.models.environment import UnorderedNetwork


class Status(enum.IntEnum):
    ALIVE = 0
    SUSPECT = 1
    DEAD = 2


@dataclass(frozen=True, order=True)
class Rumour:
    incarnation: int = 0
    status: Status = Status.ALIVE

    def overrides(self, other: "Rumour") -> bool:
        if Status.DEAD in {self.status, other.status}:
            return self.status > other.status
        return self > other


@dataclass(frozen=True)
class Gossip:
    to: Node
    rumour: Rumour


class Swim(UnorderedNetwork[Gossip]):
    observers: Nodes
    max_incarnation: int = parameter(2)
    no_incarnations: bool = flaw("the rumour that arrives last wins")

    incarnation: int = 0
    view: dict[Node, Rumour] = each(Rumour())

    @timeout
    def escalate(self, n: Node) -> None:
        old = self.view[n]
        require(old.status != Status.DEAD)
        self.view[n] = replace(old, status=Status(old.status + 1))

    @action
    def gossip(self, n: Node, peer: Node) -> None:
        require(n != peer)
        within(len(self.network) < 2, "more gossip in flight")
        self.send(Gossip(peer, self.view[n]))

    @action
    def refute(self, n: Node) -> None:
        require(self.view[n] == Rumour(self.incarnation, Status.SUSPECT))
        within(self.incarnation < self.max_incarnation, "more refutations")
        self.incarnation += 1
        self.send(Gossip(n, Rumour(self.incarnation)))

    @deliver
    def hear(self, msg: Gossip) -> None:
        self.receive(msg)
        old = self.view[msg.to]
        if msg.rumour.overrides(old) or (self.no_incarnations and old.status < Status.DEAD):
            self.view[msg.to] = msg.rumour

    @step_property
    def refutations_stick(self, after) -> bool:
        for n, new in after.view.items():
            if new.status is Status.SUSPECT and new.incarnation < self.view[n].incarnation:
                return False
        return True

    @invariant
    def only_owner_increments(self) -> bool:
        return max(self.view.values()).incarnation <= self.incarnation

    @witness
    def cleared(self) -> bool:
        return set(self.view.values()) == {Rumour(1)}
