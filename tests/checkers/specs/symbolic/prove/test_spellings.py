"""Lists, folds and loops mean in the logic what they mean to the evaluator, or are refused."""

from __future__ import annotations

import functools
import random
import textwrap

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.symbolic import bits
from quorate.checkers.specs.symbolic.prove import engine
from quorate.checkers.specs.symbolic.prove.generalizing import generalize_sizes
from quorate.checkers.specs.symbolic.prove.theory import LogicTransitionSystem
from quorate.checkers.specs.symbolic.prove.values import NotFirstOrder
from quorate.language import instantiate
from quorate.language.values.labels import Trap
from quorate.tests.checkers.specs.symbolic.test_system import reached
from quorate.tests.generated.sources import loaded

from .finite import Finite

SOURCE = """
from quorate.language import *

class Generated(Spec):
    nodes: Nodes
    mark: dict[Node, int] = {}
    level: Map[Node, int] = each(0)
    inbox: Map[Node, Set[Node]] = each(empty())
    seen: set[Node] = set()
    flag: bool = False
    n: int = 0
    who: Node | None = None
"""
CLAIMS = [
    "return 1 not in self.mark.values()",
    "return 0 in list(self.level.values())",
    "return set(self.mark.values()) <= {0}",
    "return all(v != 1 for v in sorted(self.mark.values()))",
    "return all(k in self.seen for k in sorted(self.mark))",
    "return [k for k, v in self.mark.items() if v == 1] == []",
    "return len([v for v in self.mark.values() if v == 1]) > 0",
    "return sum(v == 1 for v in self.mark.values()) == 0",
    "return list(self.mark.values()).count(0) >= 1",
    "return max(self.mark.values(), default=2) <= self.n",
    "return min(self.level.values()) < max(self.mark.values(), default=0)",
    "return all([self.n == 0, not self.flag])",
    "wrong = [k for k in self.seen if k in self.mark]\nreturn not wrong",
    "good = True\nfor v in self.mark.values():\n    if v == 1:\n        good = False\nreturn good",
]
STEPS = [
    "self.flag = choose([True, False])",
    "self.n = choose((0, 2))",
    "self.n = choose(range(2))",
    "self.n = choose(self.mark.values())",
    "self.who = choose([*self.seen, None])",
    "self.mark[u] = 1 if self.flag else 0",
    "self.mark.update({u: 0})",
    "self.mark = {k: v for k, v in self.mark.items() if k != u}",
    "self.seen.update([u])",
    "self.seen.remove(u)",
    "self.n = self.mark[u]",
    "for k in self.seen:\n    self.level[k] = 1 - self.level[k]",
    "for k in self.mark:\n    self.inbox[u].add(k)\n    self.seen.discard(k)",
]
DEPENDENT = [
    "for k in self.seen:\n    self.n += 1",
    "for k in range(2):\n    self.level[u] += 1",
    "for k in [u, u]:\n    self.level[k] += 1",
    "for k in sorted(self.mark):\n    self.who = k",
    "for k in [u, u]:\n    self.flag = not self.flag",
    "for k in [u, u]:\n    if k in self.seen:\n        self.flag = True\n    self.seen.add(k)",
    "require([u, u] == [u])",
    "require(len([*self.seen, u]) < len(self.nodes))",
]


def source(steps, claims=()):
    """The spec with an action for each of the steps, and an invariant for each claim."""
    heads = [f"@action\ndef step{at}(self, u: Node) -> None:" for at in range(len(steps))]
    heads += [f"@invariant\ndef claim{at}(self) -> bool:" for at in range(len(claims))]
    pairs = zip(heads, (*steps, *claims), strict=True)
    methods = (f"\n{head}\n{textwrap.indent(body, '    ')}\n" for head, body in pairs)
    return SOURCE + textwrap.indent("".join(methods), "    ")


@pytest.fixture(scope="module")
def finite():
    with loaded(source(STEPS, CLAIMS)):
        yield Finite("generated_spec:Generated", {"nodes": 2})


@functools.cache
def sampled(finite, count):
    return random.Random(1).sample(reached(finite.instance.evaluator(), 400), count)


@pytest.mark.slow
def test_claims_are_true_where_the_evaluator_says(finite):
    semantics = finite.instance.evaluator()
    answers = set()
    states = sampled(finite, 200)
    for item in finite.theory.lifted.ir.properties:
        said = finite.theory.holds(item.predicate, finite.world)
        for expected, state in {semantics.holds(item.name, one): one for one in states}.items():
            wrong = bits.same(said, not expected)
            assert not finite.possible(finite.is_state(finite.world, state), wrong), item.name
            answers.add((item.name, expected))
    assert len(answers) == 2 * len(CLAIMS)


def test_steps_have_the_successors_and_exceptions_of_the_evaluator(finite):
    semantics = finite.instance.evaluator()
    states = sampled(finite, 3)
    for move in finite.theory.moves(finite.world):
        assert not move.left_out, move.name
        for state in states:
            here = finite.is_state(finite.world, state)
            ends = {s.target for s in semantics.successors(state) if s.label.action == move.name}
            arrives = [finite.is_state(move.after, x) for x in ends if not isinstance(x, Trap)]
            taken = here, move.enabled, move.returns
            assert all(finite.possible(*taken, bit) for bit in arrives), move.name
            assert not finite.possible(*taken, *map(bits.negation, arrives)), move.name
            assert finite.possible(here, move.raises) is (len(arrives) < len(ends)), move.name


@pytest.mark.slow
@pytest.mark.parametrize("step", DEPENDENT)
def test_what_depends_on_order_or_number_is_not_translated(step):
    with loaded(source([step])) as spec:
        build = lambda sizes: instantiate(spec, {"nodes": 2, **sizes})  # noqa: E731
        theory = LogicTransitionSystem(generalize_sizes(build({}), build))
    try:
        (move,) = theory.moves(theory.world())
    except NotFirstOrder:
        return
    assert move.left_out


def proved(steps, claim):
    with loaded(source(steps, [claim])) as spec:
        build = lambda sizes: instantiate(spec, {"nodes": 1, **sizes})  # noqa: E731
        return engine.prove(build({}), build, properties=["claim0"])


PAY = "require(self.mark.get(u, 0) > 0)\nself.mark[u] -= 1\nself.mark[choose(self.nodes)] += 1"
SOLVENT = "return all(v >= 0 for v in self.mark.values())"


@pytest.fixture
def one_size(monkeypatch):
    monkeypatch.setattr(engine, "second_opinion", lambda *_: ())
    monkeypatch.setattr(engine, "evidence", lambda *_: engine.VacuityCheck(depth=1))


@pytest.mark.slow
@pytest.mark.usefixtures("one_size")
@pytest.mark.parametrize(
    ("steps", "claim", "raising"),
    [
        ([PAY], SOLVENT, "step0"),
        (["self.mark[u] = 1", "require(u in self.mark)\nself.mark[u] += 1"], SOLVENT, ""),
        (
            ["self.seen.add(u)"],
            "return all(self.mark[k] == self.mark[k] for k in self.seen)",
            "claim0",
        ),
        (
            [
                "self.seen.add(u)\nself.mark[u] = 0",
                "require(u in self.seen)\nself.n = self.mark[u]",
            ],
            "return all(self.mark[k] == 0 for k in self.seen)",
            "",
        ),
    ],
)
def test_a_proof_is_about_steps_that_return_and_names_the_others(steps, claim, raising):
    result = proved(steps, claim)
    assert result.verdict is Verdict.HOLDS
    caveat = raising and f"; steps may raise in other sizes (in {raising})"
    assert result.covered == f"proved for any number of nodes{caveat}"


def test_an_exception_in_another_size_is_the_verdict():
    steps = ["self.seen.add(u)", "require(self.seen)\nself.seen.remove(u)"]
    result = proved(steps, "return self.seen <= self.nodes")
    assert result.verdict is Verdict.ERROR
    assert result.reason == "with nodes=2, seen has no node2 to remove"
    assert result.violations[0].trace.meta.parameters == {"nodes": 2}


@pytest.mark.usefixtures("one_size")
def test_a_failed_assertion_that_no_run_reaches_shows_its_state(monkeypatch):
    monkeypatch.setattr(engine.SmallCounterexampleFinder, "find", lambda *_: None)
    step = "assert not (self.mark.get(u) == -3 and self.who == u and u in self.inbox[u])"
    (found,) = proved([step], "return self.n == 0").proof.counterexamples
    lines = {line.strip() for line in found.message.splitlines()}
    assert {"mark = {node1: -3}", "inbox = {node1: {node1}}", "who = node1", "n = 0"} < lines
    assert found.message.endswith("then step0(u=node1)")
