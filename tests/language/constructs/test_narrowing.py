"""Narrowing in one arm of a branch must not leak into the other."""

from __future__ import annotations

from typing import Annotated

import pytest

from quorate.language import (
    Map,
    Node,
    Nodes,
    Seq,
    Set,
    Spec,
    action,
    at_most,
    choose,
    each,
    empty,
    instantiate,
    record,
    require,
)
from quorate.tests.reference_search import reference_search


@record
class First:
    """One of two."""


@record
class Second:
    """The other."""


Either = First | Second


class Branches(Spec):
    """Branches on a union of exactly two records, where one arm leaves one variant."""

    nodes: Nodes
    either: Set[Either] = empty()
    first: bool = False
    second: bool = False
    shown: bool = False

    @action
    def statement(self, message: Either) -> None:
        """A statement."""
        if isinstance(message, First):
            self.first = True
        else:
            self.second = True

    @action
    def expression(self, message: Either) -> None:
        """A conditional expression."""
        other = choose({True, False})
        self.shown = other if isinstance(message, First) else not other

    @action
    def negated(self, message: Either) -> None:
        """The other way round."""
        if not isinstance(message, Second):
            self.either.add(First())
        else:
            self.either.add(Second())


def test_both_arms_of_a_branch_on_a_union_of_two_are_kept() -> None:
    instance = instantiate(Branches, {"nodes": 1})
    by_python = reference_search(instance.reference())
    by_ir = reference_search(instance.evaluator())
    assert by_python.distinct == 4 * 2 * 2 * 2
    assert by_ir.states == by_python.states
    assert by_ir.generated == by_python.generated


@record
class Sent:
    """A record with a field that the other lacks."""

    to: Node


class Stored(Spec):
    """An option is narrowed by every kind of store."""

    nodes: Nodes
    leader: Node | None = None
    after: Map[Node, Node | None] = each(None)
    queue: Annotated[Seq[Node], at_most(2)] = empty()
    last: First | Sent = First()
    seen: Set[Node] = empty()

    @action
    def chosen(self) -> None:
        """Of a choice."""
        self.leader = choose(self.nodes)
        self.seen.add(self.leader)

    @action
    def popped(self, node: Node) -> None:
        """Of an element that was taken out, into an entry."""
        require(len(self.queue) > 0)
        self.after[node] = self.queue.pop(0)
        self.seen.discard(self.after[node])

    @action
    def local(self, node: Node) -> None:
        """Of a local that may be None, and is so again in the next round."""
        require(len(self.queue) < 2)
        found: Node | None = None
        for other in self.nodes:
            if found is not None:
                self.leader = found
                found = None
            else:
                found = other
                self.seen.add(found)
        found = node
        self.queue.append(found)

    @action
    def one_of_two(self, node: Node) -> None:
        """Of one record of a union."""
        self.last = Sent(node)
        self.seen.add(self.last.to)
        if node in self.queue:
            self.last = First()


@pytest.mark.slow
@pytest.mark.parametrize("nodes", [1, 2])
def test_what_was_stored_is_known_not_to_be_none(nodes: int) -> None:
    instance = instantiate(Stored, {"nodes": nodes})
    by_python = reference_search(instance.reference())
    by_ir = reference_search(instance.evaluator())
    assert by_ir.states == by_python.states
    assert by_ir.generated == by_python.generated


class StaleInNextRound(Spec):
    nodes: Nodes
    sent: Set[Node] = empty()

    @action
    def send(self) -> None:
        before = [self.sent]
        for node in self.nodes:
            require(len(before[0]) < 2)
            self.sent.add(node)


def test_a_change_late_in_a_loop_reaches_the_next_round() -> None:
    for nodes, steps in ((2, 1), (3, 0)):
        made = instantiate(StaleInNextRound, {"nodes": nodes})
        for semantics in (made.reference(), made.evaluator()):
            assert len(semantics.successors(semantics.initial_states()[0])) == steps
