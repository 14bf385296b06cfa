"""Chord's ring maintenance, as corrected by Zave (IEEE TSE, 2017).

A query and its answer are one step, and failures are detected without error. A notification
arrives at once; `chord_system.py` has messages. Fingers and keys are left out, since the ring does
not depend on them.
"""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Map,
    Seq,
    Set,
    Spec,
    action,
    at_most,
    between,
    crash,
    each,
    empty,
    eventually_always,
    invariant,
    parameter,
    request,
    require,
    weak_fairness,
    witness,
)
from ..environment.rings import is_between

Id = Annotated[int, between(0, "ids - 1")]
Successors = Annotated[Seq[Id], at_most("length")]


class Chord(Spec):
    """Nodes join and fail, and stabilization repairs their successor lists."""

    ids: int = parameter(4, at_least=3)
    length: int = parameter(2, at_least=1)  # Of a successor list.
    spares_successors: bool = parameter(True)  # No failure takes a node's last live successor.

    members: Set[Id] = empty()  # the live nodes of the ring
    successors: Map[Id, Successors] = each(empty())  # the next nodes clockwise, as far as known
    predecessor: Map[Id, Id] = each(0)  # the node before, as far as known
    candidate: Map[Id, Id | None] = each(None)  # A better successor, not yet queried.

    @request
    def found(self, base: Set[Id]) -> None:
        """Some nodes start as an ideal ring."""
        require(not self.members and self.may_found(len(base)))
        self.members = base
        for n in range(self.ids):
            if n in base:
                self.predecessor[self.next_member(n)] = n
                last = n
                for _ in range(self.entries()):
                    last = self.next_member(last)
                    self.successors[n].append(last)

    @request
    def join(self, node: Id, via: Id) -> None:
        """A node copies the list of the member that precedes it."""
        require(node not in self.members and via in self.members)
        require(is_between(via, node, self.successors[via][0]))
        self.members.add(node)
        self.successors[node] = self.successors[via]
        self.predecessor[node] = via

    @action
    def stabilize(self, node: Id) -> None:
        """A member queries its candidate, or else its first successor."""
        require(node in self.members)
        asked = self.to_query(node)
        if asked in self.members:
            self.adopt(node, self.successors[asked][:-1], self.predecessor[asked])
        else:
            self.pass_over(node)

    def adopt(self, node: int, rest: Seq[int], predecessor: int) -> None:
        """The queried node heads the list. A successor's closer predecessor is queried next."""
        asked = self.to_query(node)
        self.successors[node] = [asked, *rest]
        if self.candidate[node] is None and is_between(node, predecessor, asked):
            self.candidate[node] = predecessor
        else:
            self.candidate[node] = None

    def pass_over(self, node: int) -> None:
        """The queried node is dead. A list is filled up with an identifier that skips nobody."""
        if self.candidate[node] is None:
            padding = (self.successors[node][-1] + 1) % self.ids
            self.successors[node] = [*self.successors[node][1:], padding]
        self.candidate[node] = None

    @action
    def rectify(self, node: Id) -> None:
        """A member notifies its successor, which prefers it to a farther or dead predecessor."""
        require(node in self.members)
        head = self.successors[node][0]
        require(head in self.members)
        old = self.predecessor[head]
        if is_between(old, node, head) or old not in self.members:
            self.predecessor[head] = node

    @crash
    def fail(self, node: Id) -> None:
        """A member fails, if the operating assumptions hold afterwards."""
        require(node in self.members and len(self.members) > 1)
        self.members.remove(node)
        self.successors[node] = []
        self.predecessor[node] = 0
        self.candidate[node] = None
        require(not self.spares_successors or (self.few_are_dead() and self.keeps_base()))

    def to_query(self, node: int) -> int:
        """The candidate, or else the first successor."""
        candidate = self.candidate[node]
        return self.successors[node][0] if candidate is None else candidate

    def few_are_dead(self) -> bool:
        """No list has `length` dead entries."""
        return all(self.dead(self.successors[n]) < self.length for n in self.members)

    def dead(self, row: Seq[int]) -> int:
        """The number of entries that are not members."""
        return sum(1 for s in row if s not in self.members)

    def entries(self) -> int:
        """A list has one entry more than may be dead."""
        return self.length

    def may_found(self, size: int) -> bool:
        """The base is larger than a successor list."""
        return size > self.length

    def keeps_base(self) -> bool:
        """Enough principals survive."""
        return self.sufficient_principals()

    def next_member(self, n: int) -> int:
        """The first member clockwise."""
        return (n + 1 + min((m + self.ids - n - 1) % self.ids for m in self.members)) % self.ids

    def best(self, n: int) -> int:
        """The first live successor."""
        return next((s for s in self.successors[n] if s in self.members), n)

    def reaches(self, n: int, goal: int) -> bool:
        """Following best successors leads from `n` to `goal`."""
        for _ in range(self.ids):
            n = self.best(n)
            if n == goal:
                return True
        return False

    def skips(self, n: int, other: int) -> bool:
        """The list of `n` passes over `other`."""
        return self.row_skips(n, self.successors[n], other)

    def is_principal(self, member: int) -> bool:
        """No list passes over the member."""
        return not any(self.skips(n, member) for n in self.members)

    def row_skips(self, n: int, row: Seq[int], other: int) -> bool:
        """`other` lies between two neighbours in `n`, followed by `row`."""
        return is_between(n, other, row[0]) or any(
            is_between(row[i], other, row[i + 1]) for i in range(self.entries() - 1)
        )

    # Lemmas. The promises are in invariants/sharding.py.

    @invariant
    def one_live_successor(self) -> bool:
        """Each member lists a member. So there is a ring, and each appendage leads to one."""
        return all(any(s in self.members for s in self.successors[n]) for n in self.members)

    @invariant
    def sufficient_principals(self) -> bool:
        """More than `length` members are skipped by no list."""
        count = sum(1 for p in self.members if self.is_principal(p))
        return not self.members or count > self.length

    @witness
    def dead_candidate(self) -> bool:
        """A member is about to query a failed node."""
        return any(
            self.candidate[n] == m and m not in self.members
            for n in self.members
            for m in range(self.ids)
        )

    @witness
    def appendage(self) -> bool:
        """A member is not on the ring."""
        return any(not self.reaches(n, n) for n in self.members)

    members_repair = weak_fairness(stabilize, rectify, each=True)

    @eventually_always(faults_stop=True)
    def candidates_run_out(self) -> bool:
        """No member keeps querying a candidate instead of its successor."""
        return all(self.candidate[n] is None for n in self.members)
