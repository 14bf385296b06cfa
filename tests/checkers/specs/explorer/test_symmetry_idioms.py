"""Everyday code under symmetry, against the orbits of the states that a plain search finds."""

from __future__ import annotations

import random
from itertools import permutations

import pytest

from quorate.checkers.specs.explorer import explore_compiled
from quorate.checkers.specs.explorer.symmetry_reduction import SymmetryReduction
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.values.labels import Trap
from quorate.tests.depth import by_depth, sample
from quorate.tests.generated.sources import instance_of
from quorate.tests.reference_search import reference_search

from .agreement import renamed

pytestmark = pytest.mark.slow

SPEC = """
from itertools import combinations
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from quorate.language import *

@dataclass(frozen=True)
class Msg:
    src: Node
    term: int

@dataclass
class Replica:
    term: int = 0
    log: list[int] = field(default_factory=list)

class Generated(Spec):
    nodes: Nodes = parameter(3)
    term: dict[Node, int] = each(0)
    rep: dict[Node, Replica] = each(Replica())
    acks: dict[Node, int] = {}
    up: set[Node] = set()
    msgs: set[Msg] = set()
    out: int = 0

    @action
    def bump(self, n: Node) -> None:
        require(self.term[n] < 2 and self.out == 0)
        self.term[n] += 1
        self.rep[n].term = self.term[n]
        self.rep[n].log.append(self.term[n])
        self.acks[n] = self.term[n]
        self.up.add(n)
        self.msgs.add(Msg(n, self.term[n]))

    @action
    def look(self, me: Node) -> None:
        require(self.out == 0 and me in self.up)
        self.out = 1
        BODY
"""
BAGS = [
    "self.out = len(set(self.term.values()))",
    "self.out = len(set(self.acks.values()))",
    "self.out = len([n for n in self.nodes if self.term[n] > 1])",
    "self.out = list(self.term.values()).count(1)",
    "self.out = sorted(self.term.values())[1]",
    "self.out = sorted(self.acks.values(), reverse=True)[0]",
    "self.out = int(2 in self.term.values())",
    "self.out = max(self.rep.values(), key=lambda r: r.term).term",
    "terms = [m.term for m in self.msgs]|self.out = int(len(terms) == len(set(terms)))",
    (
        "terms = [t for r in self.rep.values() for t in r.log]|"
        "self.out = max(terms, default=0) + len(terms)"
    ),
    "peers = [n for n in self.nodes if n != me]|for n in peers:|    self.msgs.add(Msg(n, 0))",
    "for m in list(self.msgs):|    if m.src == me:|        self.msgs.remove(m)",
]
COMPARED = [
    "self.out = int(all(self.term[a] == self.term[b] for a, b in combinations(self.nodes, 2)))",
    "self.out = sorted((r.term, len(r.log)) for r in self.rep.values())[1][0]",
    "logs = [r.log for r in self.rep.values()]|self.out = int(all(log == logs[0] for log in logs))",
    "self.out = int(all(a.term == b.term for a, b in combinations(self.rep.values(), 2)))",
    "self.out = int(any(all(n in self.up for n in q) for q in combinations(self.nodes, 2)))",
    "self.up = set(choose(list(combinations(self.nodes, 2))))",
    "self.out = int(any(self.acks[n] > 1 for n in self.up))",
    "self.out = int(all(self.rep[n].log[-1] == 1 for n in self.up))",
    "self.out = int(any(self.term[n] + 1 > 2 for n in self.nodes))",
    "for n in self.up:|    require(self.acks[n] == 1)",
    ("for n in self.nodes:|    within(len(self.rep[n].log) < 2)|    self.rep[n].log.append(0)"),
    "for n in self.nodes - {me}:|    self.rep[n].log = list(self.rep[me].log)",
    (
        "seen = set()|for t in self.term.values():|    if t in seen:|        self.out = 2|"
        "    seen.add(t)"
    ),
    (
        "groups = defaultdict(list)|for n, t in self.term.items():|    groups[t].append(n)|"
        "self.out = max(len(g) for g in groups.values())"
    ),
    (
        "groups = {}|for n, t in self.term.items():|    groups.setdefault(t, set()).add(n)|"
        "self.out = len(groups)"
    ),
    (
        "mine = [n for n in self.nodes if self.term[n] == 2]|if len(mine) == 1:|"
        "    self.up = {mine[0]}"
    ),
]
ORDERED = [
    "self.out = [self.term[n] for n in self.nodes][0]",
    "terms = [self.term[n] for n in self.nodes]|for t in terms:|    self.out = t",
    "terms = [self.term[n] for n in self.nodes]|both = [*terms, 1]|self.out = both[1]",
    "self.out = int(all(self.term[a] <= self.term[b] for a, b in combinations(self.nodes, 2)))",
    "self.rep[me].log = [self.term[n] for n in self.nodes]",
    "by = defaultdict(list)|for n in self.nodes:|    by[0].append(n)|self.up = {by[0][0]}",
]


def with_body(body, nodes=3):
    text = SPEC.replace("BODY", body.replace("|", "\n        "))
    return instance_of(text, nodes)


def images(instance, state):
    nodes = instance.universe.nodes["nodes"]
    renamings = (dict(zip(nodes, order, strict=True)) for order in permutations(nodes))
    return [renamed(state, names) for names in renamings]


@pytest.mark.parametrize("body", BAGS)
def test_a_list_that_is_used_as_a_bag_needs_no_comparison(body):
    reduction = SymmetryReduction.of(with_body(body, nodes=7).ir)
    assert not reduction.open
    assert not reduction.watched


@pytest.mark.parametrize("body", [*sample(BAGS, 1), *sample(COMPARED, 4)])
def test_each_orbit_is_one_state(body):
    instance = with_body(body)
    result = explore_compiled(instance, symmetry=True, once=True)
    states = reference_search(instance.evaluator()).states
    orbits = {frozenset(images(instance, state)) for state in states}
    assert (result.unreduced, result.distinct_states) == ((), len(orbits))


@pytest.mark.parametrize("body", sample(ORDERED, 3))
def test_code_that_sees_the_order_is_searched_in_full(body):
    instance = with_body(body)
    result = explore_compiled(instance, symmetry=True, once=True)
    assert result.unreduced
    assert result.distinct_states == reference_search(instance.evaluator()).distinct


MARKS = """
from quorate.language import *
class Generated(Spec):
    nodes: Nodes
    mark: dict[Node, int] = each(0)
    @action
    def put(self, n: Node) -> None:
        self.mark[n] = 1
    @{role}
    def look(self):
        marks = [self.mark[n] for n in self.nodes]
        {word} marks[0] {relation} marks[1]
"""


@pytest.mark.parametrize("relation", ["<=", ">="])  # Either state may stand for its orbit.
@pytest.mark.parametrize(("role", "word"), [("invariant", "return"), ("action", "assert")])
def test_a_failure_in_a_renamed_state_is_found(role, word, relation):
    instance = instance_of(MARKS.format(role=role, word=word, relation=relation), 2)
    result = explore_compiled(instance, symmetry=True, once=True)
    assert result.verdict.value == "violated"
    assert result.unreduced


def test_too_many_renamings_are_not_compared():
    assert explore_compiled(with_body(COMPARED[0], nodes=6), symmetry=True, once=True).unreduced


MAKING = [
    "xs = [self.term[n] for n in self.nodes]",
    "xs = [t for n in self.nodes for t in self.rep[n].log]",
    "xs = [1]|for n in self.nodes:|    xs.append(self.term[n])",
    "xs = [1]|for n in self.nodes:|    if len(xs) < 3:|        xs.append(self.term[n])",
    "xs = [1]|for n in self.nodes:|    xs = [self.term[n], *xs]",
    "xs = [1]|for n in self.nodes:|    xs.append(self.term[n] * xs.count(1))",
]
PASSING = [
    "ys = xs + [2]",
    "ys = list(xs) if self.term[me] == 1 else [1]",
    "ys = [x for x in xs if x]",
    "ys = xs[:2]",
    "ys = sorted(xs)",
    "ys = [i * x for i, x in enumerate(xs)]",
]
USING = [
    "self.out = sum(ys)",
    "self.out = len(set(ys))",
    "self.out = choose(ys)",
    "self.out = ys[-1]",
    "self.out = int(any(2 // y == 1 for y in ys))",
    "self.out = int(ys == [1, 2])",
    "self.out = next((y for y in ys if y), 0)",
    "for y in ys:|    self.out = 3 * self.out + y",
    "for y in ys:|    self.out = max(self.out, y)",
]


def test_no_generated_list_is_taken_for_a_bag_that_is_none():
    bodies = ["|".join((a, b, c)) for a in MAKING for b in PASSING for c in USING]
    random.Random(0).shuffle(bodies)
    proved = 0
    for body in bodies[: by_depth(20, len(bodies))]:
        try:
            instance = with_body(body)
        except SpecErrors:
            continue
        reduction = SymmetryReduction.of(instance.ir)
        if not (reduction.open or reduction.watched):
            proved += 1
            assert_symmetric(instance, body)
    assert proved > 2


def assert_symmetric(instance, body):
    evaluator = instance.evaluator()

    def orbits_after(state):
        ends = (step.target for step in evaluator.successors(state))
        return frozenset(
            None if isinstance(end, Trap) else frozenset(images(instance, end)) for end in ends
        )

    (state,) = evaluator.initial_states()
    for _ in range(3):
        state = evaluator.successors(state)[0].target
        assert len(set(map(orbits_after, images(instance, state)))) == 1, body
