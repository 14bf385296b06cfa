"""Dynamic voting for consistent primary components (Yeger Lotem, Keidar, Dolev).

A new primary needs a majority of the previous one. Exactly half is enough if
it includes the highest-ranked member. A process that is cut off while a
primary forms cannot know whether the others formed it.
"""

from typing import NamedTuple, Optional

from quorate.language import (
    Node,
    Nodes,
    Spec,
    action,
    choose,
    each,
    flaw,
    invariant,
    parameter,
    partition,
    require,
    step_property,
    within,
    witness,
)


class Session(NamedTuple):
    number: int
    members: frozenset[Node]


def sub_quorum(old: frozenset[Node], new: frozenset[Node]) -> bool:
    common = len(old & new)
    return 2 * common > len(old) or (2 * common == len(old) and min(old) in new)


class DynamicVoting(Spec):
    sites: Nodes
    max_views: int = parameter(3)
    ignore_attempts: bool = flaw("sessions that were attempted, but not seen to form, are ignored")

    views: int = 0
    view: dict[Node, Optional[Session]] = each(None)
    last_primary: dict[Node, Optional[Session]] = each(None)
    ambiguous: dict[Node, set[Session]] = each(set())
    attempts: set[tuple[int, Node]] = set()
    formed: set[Session] = set()

    def founding(self) -> Session:
        return Session(0, frozenset(self.sites))

    def eligible(self, members: frozenset[Node]) -> bool:
        latest = max(
            (self.last_primary[p] or self.founding() for p in members),
            key=lambda s: s.number,
        )
        rivals = {latest}
        if not self.ignore_attempts:
            rivals |= {s for p in members for s in self.ambiguous[p] if s.number > latest.number}
        return all(sub_quorum(s.members, members) for s in rivals)

    @partition
    def regroup(self) -> None:
        """Some sites find themselves connected, and exchange their state."""
        members = frozenset(p for p in self.sites if choose([True, False]))
        require(len(members) > 0)
        require(self.eligible(members))
        within(self.views < self.max_views, "more views")
        self.views += 1
        for p in members:
            self.view[p] = Session(self.views, members)

    @action
    def attempt(self, p: Node) -> None:
        session = self.view[p]
        require(session is not None and (session.number, p) not in self.attempts)
        self.ambiguous[p].add(session)
        self.attempts.add((session.number, p))

    @action
    def form(self, p: Node) -> None:
        session = self.view[p]
        require(session is not None and session != self.last_primary[p])
        number, members = session
        require(all((number, q) in self.attempts for q in members))
        self.last_primary[p] = session
        self.ambiguous[p].clear()
        self.formed.add(session)

    @invariant
    def one_lineage(self) -> bool:
        """Each primary shares a member with the one before it."""
        live = [
            s for s in self.formed
            if all(self.view[p] == s for p in s.members)
        ]
        chain = sorted(self.formed, key=lambda s: s.number)
        return len(live) <= 1 and all(a.members & b.members for a, b in zip(chain, chain[1:]))

    @step_property
    def never_back(self, after) -> bool:
        return all(
            old is None or after.last_primary[p].number >= old.number
            for p, old in self.last_primary.items()
        )

    @witness
    def minority_primary(self) -> bool:
        return any(2 * len(s.members) < len(self.sites) for s in self.formed)
