"""Small specs whose loops run over interchangeable nodes, and what becomes of the symmetry.

REDUCED: the code shows that the order makes no difference. WATCHED: it makes none as long as the
elements are as the search finds them. OPEN: not shown, so not reduced. REFUSED: certainly depends.
"""

from typing import Annotated

from quorate.language import (
    Map,
    Node,
    Nodes,
    Seq,
    Set,
    Spec,
    action,
    always_possible,
    at_most,
    between,
    choose,
    constraint,
    each,
    empty,
    invariant,
    parameter,
    record,
    refines,
    require,
    step_property,
    step_witness,
    witness,
)

Small = Annotated[int, between(0, 2)]


@record
class Vote:
    by: Node
    to: Node
    term: Small


class Base(Spec):
    nodes: Nodes = parameter(3)
    term: Map[Node, Small] = each(0)
    up: Set[Node] = empty()
    owner: Node | None = None

    @action
    def rise(self, n: Node) -> None:
        require(self.term[n] < 2)
        self.term[n] += 1

    @action
    def start_up(self, n: Node) -> None:
        require(len(self.up) < 2)
        self.up.add(n)


# --- REDUCED --------------------------------------------------------------------------------------


class Broadcast(Base):
    votes: Annotated[Set[Vote], at_most(3)] = empty()

    @action
    def ask(self, by: Node) -> None:
        require(by in self.up and len(self.votes) == 0)
        for to in self.nodes:
            if to != by:
                self.votes.add(Vote(by, to, self.term[by]))


class BroadcastWithRoom(Base):
    votes: Annotated[Set[Vote], at_most(3)] = empty()

    def send(self, vote: Vote) -> None:
        require(vote in self.votes or len(self.votes) < 3)
        self.votes.add(vote)

    @action
    def ask(self, by: Node) -> None:
        for to in self.nodes:
            if to != by:
                self.send(Vote(by, to, 0))


class OwnEntries(Base):
    seen: Map[Node, Map[Node, Small]] = each(each(0))

    @action
    def note(self, by: Node) -> None:
        for n in self.up:
            newest = self.term[n]
            if self.seen[by][n] < newest:
                self.seen[by][n] = newest


class Highest(Base):
    newest: Small = 0

    @action
    def look(self) -> None:
        for n in self.nodes:
            if self.term[n] > self.newest:
                self.newest = self.term[n]


class Counted(Base):
    @invariant
    def few(self) -> bool:
        count = 0
        for _ in self.up:
            count += 1
        return count <= 2


class Flag(Base):
    alarm: bool = False

    @action
    def ring(self) -> None:
        require(not self.alarm)
        for n in self.nodes:
            if self.term[n] == 2:
                self.alarm = True


class ResetAll(Base):
    @action
    def reset(self) -> None:
        for n in self.nodes:
            self.term[n] = 0
        self.up.clear()


class ChoiceForEach(Base):
    likes: Map[Node, Node | None] = each(None)

    @action
    def like(self) -> None:
        for n in self.up:
            self.likes[n] = choose(self.up)


class InSequence(Base):
    """The order of a sequence is part of the state."""

    line: Annotated[Seq[Node], at_most(2)] = empty()

    @action
    def queue(self, n: Node) -> None:
        require(len(self.line) < 2)
        self.line.append(n)

    @action
    def serve(self) -> None:
        for n in self.line:
            self.owner = n


# --- WATCHED --------------------------------------------------------------------------------------


class OneLeader(Base):
    @action
    def elect(self) -> None:
        require(len(self.up) == 1)
        for n in self.up:
            self.owner = n


class FirstOfOne(Base):
    single: Set[Node] = empty()

    @action
    def put(self, n: Node) -> None:
        require(len(self.single) == 0)
        self.single.add(n)

    @action
    def find(self) -> None:
        for n in self.nodes:
            if self.owner is None and n in self.single:
                self.owner = n


class LatestVote(Base):
    """Votes of one term are for one node."""

    votes: Annotated[Set[Vote], at_most(2)] = empty()

    @action
    def cast(self, vote: Vote) -> None:
        require(len(self.votes) < 2)
        require(vote.by == vote.to)
        require(all(other.term < vote.term for other in self.votes))
        self.votes.add(vote)

    @action
    def count(self) -> None:
        latest: Vote | None = None
        for vote in self.votes:
            if latest is None or latest.term < vote.term:
                latest = vote
        if latest is not None:
            self.owner = latest.to


# --- OPEN -----------------------------------------------------------------------------------------


class OneOfSeveral(Base):
    @action
    def elect(self) -> None:
        for n in self.up:
            self.owner = n


class FirstRisen(Base):
    other: Node | None = None

    @action
    def pick(self) -> None:
        require(self.owner is None)
        for n in self.nodes:
            if self.owner is None and self.term[n] == 1:
                self.owner = n

    @action
    def pick_other(self) -> None:
        require(self.other is None)
        for n in self.nodes:
            if self.other is None and self.term[n] == 1:
                self.other = n

    @invariant
    def apart(self) -> bool:
        return self.owner is None or self.owner != self.other


class FlagStops(Base):
    @action
    def pick(self) -> None:
        found = False
        for n in self.nodes:
            if not found and self.term[n] > 0:
                self.owner = n
                found = True


class OneAfterAnother(Base):
    """Each round reads what the one before has changed."""

    @action
    def level(self) -> None:
        for n in self.nodes:
            if any(self.term[m] > self.term[n] for m in self.nodes):
                self.term[n] = 0


class RoomForSome(Base):
    """Two have room, and which two it is depends on the order."""

    @action
    def fill(self) -> None:
        for n in self.nodes:
            if len(self.up) < 2:
                self.up.add(n)


class RoomInSet(Base):
    """An existing member needs no room, but is refused once the others are in."""

    guests: Annotated[Set[Node], at_most(3)] = empty()

    @action
    def invite(self) -> None:
        for n in self.up:
            require(len(self.guests) < 2)
            self.guests.add(n)


class Overwritten(Base):
    last: Small = 0

    @action
    def look(self) -> None:
        for n in self.up:
            self.last = self.term[n]


class StopsBeforeNothing(Base):
    """If another node comes first, the loop reads its missing entry."""

    logs: Map[Node, Annotated[Seq[Small], at_most(1)]] = each(empty())

    @action
    def write(self, n: Node) -> None:
        require(len(self.logs[n]) == 0)
        self.logs[n].append(1)

    @witness
    def written(self) -> bool:
        return len(self.up) == 2 and any(
            self.term[n] == 2 or self.logs[n][0] == 1 for n in self.nodes
        )


class Constrained(Base):
    @constraint
    def first_leads(self) -> bool:
        first: Node | None = None
        for n in self.up:
            if first is None:
                first = n
        return first is None or self.term[first] == 0

    @invariant
    def low(self) -> bool:
        return sum(self.term[n] for n in self.nodes) < 4


class StepOfFirst(Base):
    def first(self) -> Node | None:
        found: Node | None = None
        for n in self.up:
            if found is None:
                found = n
        return found

    @step_property
    def stays(self, after: "StepOfFirst") -> bool:
        return self.first() is None or self.first() == after.first()

    @step_witness
    def moves(self, after: "StepOfFirst") -> bool:
        return len(self.up) > 0 and self.first() != after.first()


class StaysPossible(StepOfFirst):
    @always_possible()
    def can_lead(self) -> bool:
        return self.first() is not None


class Owned(Spec):
    nodes: Nodes = parameter(3)
    owner: Node | None = None

    @action
    def take(self, n: Node) -> None:
        require(self.owner is None)
        self.owner = n


class Refining(StepOfFirst):
    @refines(Owned)
    def owned(self) -> Owned:
        return Owned(nodes=self.nodes, owner=self.first())


class CountedMeanwhile(Base):
    """Each keeps itself in its own entry: nobody is preferred, but what is read may differ."""

    heard: Map[Node, Node | None] = each(None)
    most: Small = 0

    @action
    def hear(self) -> None:
        for n in self.nodes:
            self.heard[n] = n
            self.most = min(2, len({m for m in self.heard.values() if m is not None}))


class OwnedByOrder(Owned):
    @action
    def take(self, n: Node) -> None:
        require(self.owner is None)
        for m in Set(k for k in self.nodes if k != n):
            self.owner = m


class RefiningOrder(Base):
    @action
    def take(self, n: Node) -> None:
        require(self.owner is None)
        self.owner = n

    @refines(OwnedByOrder)
    def owned(self) -> OwnedByOrder:
        return OwnedByOrder(nodes=self.nodes, owner=self.owner)


class SumOfLocal(Base):
    """The local has the name of the variable, and the last round wins."""

    total: Annotated[int, between(0, 2)] = 0

    @action
    def add_up(self) -> None:
        total = 0
        for n in self.nodes:
            self.total = total + self.term[n]


# --- REFUSED --------------------------------------------------------------------------------------


class First(Base):
    @action
    def pick(self) -> None:
        for n in self.nodes:
            if self.owner is None:
                self.owner = n


class Last(Base):
    @action
    def pick(self) -> None:
        for n in self.nodes:
            self.owner = n


class Listed(Base):
    line: Annotated[Seq[Node], at_most(3)] = empty()

    @action
    def line_up(self) -> None:
        require(len(self.line) == 0)
        for n in self.nodes:
            self.line.append(n)


REDUCED = [
    *(Broadcast, BroadcastWithRoom, OwnEntries, Highest, Counted),
    *(Flag, ResetAll, ChoiceForEach, InSequence),
]
WATCHED = [OneLeader, FirstOfOne, LatestVote]
COMPARED = [OneAfterAnother, StopsBeforeNothing, CountedMeanwhile]
OPEN = [
    *(OneOfSeveral, FirstRisen, FlagStops, RoomForSome, RoomInSet, Overwritten),
    *(Constrained, StepOfFirst, StaysPossible, Refining, RefiningOrder, SumOfLocal),
]
REFUSED = [First, Last, Listed]
