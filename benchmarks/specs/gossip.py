"""Gossip membership in the manner of SWIM: a higher incarnation refutes a suspicion."""

from dataclasses import dataclass
from enum import IntEnum

from quorate.language import (
    Node,
    Nodes,
    Spec,
    action,
    crash,
    deliver,
    drop,
    invariant,
    require,
    start,
    step_property,
    timeout,
    within,
    witness,
)


class Health(IntEnum):
    ALIVE = 0
    SUSPECT = 1
    DEAD = 2


@dataclass(frozen=True)
class Belief:
    incarnation: int
    health: Health

    def overrides(self, other: "Belief") -> bool:
        return (self.incarnation, self.health) > (other.incarnation, other.health)


@dataclass(frozen=True)
class Rumour:
    to: Node
    about: Node
    belief: Belief


class Gossip(Spec):
    """Each member has a belief about every member, and tells the others."""

    members: Nodes
    max_suspicions: int = 2
    max_in_flight: int = 2

    beliefs: dict[Node, dict[Node, Belief]] = {}
    in_flight: set[Rumour] = set()
    down: set[Node] = set()
    suspicions: int = 0

    @start
    def join(self) -> None:
        self.beliefs = {
            me: {other: Belief(0, Health.ALIVE) for other in self.members} for me in self.members
        }

    @timeout
    def probe_fails(self, me: Node, other: Node) -> None:
        """A probe gets no answer in time, which also happens to the living."""
        belief = self.beliefs[me][other]
        require(me not in self.down and me != other and belief.health == Health.ALIVE)
        within(self.suspicions < self.max_suspicions, "more suspicions")
        self.suspicions += 1
        self.beliefs[me][other] = Belief(belief.incarnation, Health.SUSPECT)

    @timeout
    def declare_dead(self, me: Node, other: Node) -> None:
        belief = self.beliefs[me][other]
        require(me not in self.down and belief.health == Health.SUSPECT)
        self.beliefs[me][other] = Belief(belief.incarnation, Health.DEAD)

    @action
    def tell(self, me: Node, to: Node, about: Node) -> None:
        belief = self.beliefs[me][about]
        require(me not in self.down and me != to and belief != Belief(0, Health.ALIVE))
        within(len(self.in_flight) < self.max_in_flight, "more rumours in flight")
        self.in_flight.add(Rumour(to, about, belief))

    @deliver
    def hear(self, rumour: Rumour) -> None:
        require(rumour in self.in_flight and rumour.to not in self.down)
        self.in_flight.remove(rumour)
        mine = self.beliefs[rumour.to]
        if not rumour.belief.overrides(mine[rumour.about]):
            return
        if rumour.about == rumour.to:
            mine[rumour.to] = Belief(rumour.belief.incarnation + 1, Health.ALIVE)
        else:
            mine[rumour.about] = rumour.belief

    @drop
    def lose(self, rumour: Rumour) -> None:
        require(rumour in self.in_flight)
        self.in_flight.remove(rumour)

    @crash
    def fail(self, me: Node) -> None:
        within(not self.down, "more failures")
        self.down.add(me)

    @invariant
    def only_its_owner_raises_an_incarnation(self) -> bool:
        return all(
            belief.incarnation <= self.beliefs[other][other].incarnation
            for table in self.beliefs.values()
            for other, belief in table.items()
        )

    @invariant
    def everyone_believes_in_itself(self) -> bool:
        return all(self.beliefs[me][me].health == Health.ALIVE for me in self.members)

    @step_property
    def beliefs_never_go_back(self, after: "Gossip") -> bool:
        return not any(
            self.beliefs[a][b].overrides(after.beliefs[a][b])
            for a in self.members
            for b in self.members
        )

    @witness
    def a_refutation_reaches_everyone(self) -> bool:
        return any(
            all(self.beliefs[a][b] == Belief(1, Health.ALIVE) for a in self.members)
            for b in self.members
        )
