"""Specs that hold in the instance at hand, and not in every size: none of them is proved.

The explorer, which would notice, is not asked here.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Any

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.symbolic.prove import engine
from quorate.language import (
    Instance,
    Map,
    Node,
    Nodes,
    Set,
    Spec,
    action,
    between,
    choose,
    each,
    empty,
    instantiate,
    invariant,
    is_quorum,
    parameter,
    require,
)
from quorate.support.errors import UsageError
from quorate.tests.depth import quick_cases

Term = Annotated[int, between(0, "terms")]


class CapturedName(Spec):
    """A node that breaks it has the name of "for all nodes" in the axiom about quorums."""

    nodes: Nodes = parameter(3)
    a: Set[Node] = empty()
    b: Set[Node] = empty()
    f: bool = False

    @action
    def arm(self, x: Node) -> None:
        self.a.add(x)

    @action
    def go(self, x: Node) -> None:
        require(not is_quorum(self.a, self.nodes))
        require(x in self.a)
        if is_quorum(self.b, self.nodes):
            self.a.discard(x)
        else:
            self.b.add(x)

    @action
    def freeze(self, w: Node, x: Node, y: Node, z: Node) -> None:
        require(len(self.b) == 0)
        if w != x and w != y and w != z and x != y and x != z and y != z:
            self.f = True

    @invariant
    def ok(self) -> bool:
        return not self.f or len(self.b) == 0


class MapOfMap(Spec):
    """A map at the value of another one, compared with that value."""

    nodes: Nodes = parameter(1)
    terms: int = parameter(2, at_least=1, at_most=8)
    prev: Map[Term, Term] = each(0)
    cur: Map[Node, Term] = each(0)
    bad: bool = False

    @action
    def move(self, a: Node, b: Node, t: Term) -> None:
        if a != b:
            self.cur[a] = t

    @action
    def check(self, n: Node) -> None:
        if self.prev[self.cur[n]] != self.cur[n]:
            self.bad = True

    @invariant
    def zero(self) -> bool:
        return all(self.prev[t] == 0 for t in range(self.terms + 1))

    @invariant
    def zero_of_current(self) -> bool:
        return all(self.prev[self.cur[n]] == 0 for n in self.nodes)

    @invariant
    def ok(self) -> bool:
        return not self.bad


class ReadLate(Spec):
    """A set is read after the variable that it was made of has changed."""

    nodes: Nodes = parameter(1)
    a: Set[Node] = empty()
    bad: bool = False

    @action
    def go(self, n: Node) -> None:
        old = {m for m in self.nodes if m in self.a}
        self.a.add(n)
        if old != self.a and len(old) > 0:
            self.bad = True

    @invariant
    def ok(self) -> bool:
        return not self.bad


class HalfOfNodes(Spec):
    """Half of three nodes are one, half of four are two."""

    nodes: Nodes = parameter(3)
    votes: Set[Node] = empty()
    won: bool = False

    @action
    def vote(self, n: Node) -> None:
        self.votes.add(n)

    @action
    def win(self) -> None:
        require(len(self.votes) > 0)
        self.won = True

    @invariant
    def half(self) -> bool:
        return not self.won or len(self.votes) >= len(self.nodes) // 2


class LastTerm(Spec):
    """The last term has none after it, also where it is the first."""

    terms: int = parameter(2, at_least=1)
    t: Annotated[int, between(0, "terms - 1")] = 0
    up: bool = False

    @action
    def go(self) -> None:
        self.up = True

    @invariant
    def ok(self) -> bool:
        return self.t + 1 < self.terms


class TermTwo(Spec):
    """There are three terms, and not always."""

    terms: int = parameter(3, at_least=1)
    t: Annotated[int, between(0, "terms - 1")] = 0

    @action
    def go(self, u: Annotated[int, between(0, "terms - 1")]) -> None:
        self.t = u

    @invariant
    def ok(self) -> bool:
        return any(u == 2 for u in range(self.terms))


class FewNodes(Spec):
    """More than six nodes are another matter."""

    nodes: Nodes = parameter(3)
    a: Set[Node] = empty()

    @action
    def go(self, n: Node) -> None:
        require(len(self.nodes) > 6)
        self.a.add(n)

    @invariant
    def ok(self) -> bool:
        return len(self.a) == 0


class NoChoice(Spec):
    """With one term there is none to choose, but the loop does not try."""

    nodes: Nodes = parameter(2)
    terms: int = parameter(3, at_least=0)
    t: Map[Node, Term] = each(0)
    bad: bool = False

    @action
    def go(self, x: Term) -> None:
        for n in self.nodes:
            if x > 0:
                self.t[n] = choose(range(1, self.terms + 1))
        if all(u == 0 for u in range(self.terms + 1)):
            self.bad = True

    @invariant
    def ok(self) -> bool:
        return not self.bad


SPECS = [CapturedName, MapOfMap, ReadLate, HalfOfNodes, LastTerm, TermTwo, FewNodes, NoChoice]


@quick_cases("NoChoice")
@pytest.mark.parametrize("spec", SPECS)
def test_what_a_larger_or_smaller_instance_breaks_is_not_proved(
    monkeypatch: pytest.MonkeyPatch, spec: type[Spec]
) -> None:
    def resized(sizes: Mapping[str, Any]) -> Instance:
        return instantiate(spec, sizes)

    monkeypatch.setattr(engine, "second_opinion", lambda *_: ())
    invariants = [item.name for item in resized({}).ir.properties]
    try:
        answer = engine.prove(resized({}), resized, properties=invariants).verdict.value
    except UsageError as refused:
        answer = str(refused)
    assert answer != Verdict.HOLDS.value
    assert answer in ("violated", "inconclusive") or "test_any_size.py" in answer  # with its line
