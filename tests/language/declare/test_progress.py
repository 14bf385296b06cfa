"""Fairness and claims of progress: their IR, and their meaning under CPython."""

from enum import Enum
from itertools import product

import pytest

from quorate.language import (
    Map,
    Node,
    Nodes,
    Spec,
    UsageError,
    action,
    always_eventually,
    crash,
    each,
    eventually,
    eventually_always,
    instantiate,
    leads_to,
    parameter,
    progress,
    request,
    require,
    strong_fairness,
    weak_fairness,
    within,
)
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.evaluation.expressions import EvaluationFrame, ExpressionEvaluator
from quorate.language.ir.nodes import Fairness
from quorate.language.ir.text.printer import print_ir
from quorate.language.ir.verifier import verify
from quorate.tests.language.ir.parser import parse_ir


class Phase(Enum):
    IDLE = 0
    WAITS = 1
    HOLDS = 2


class Lock(Spec):
    nodes: Nodes = parameter(2)
    leaves: bool = parameter(True)
    phase: Map[Node, Phase] = each(Phase.IDLE)
    crashed: bool = False

    @request
    def ask(self, node: Node) -> None:
        require(self.phase[node] == Phase.IDLE)
        self.phase[node] = Phase.WAITS

    @action
    def enter(self, node: Node) -> None:
        require(self.waits(node) and self.free())
        self.phase[node] = Phase.HOLDS

    @action
    def leave(self, node: Node) -> None:
        require(self.leaves)
        self.phase[node] = Phase.IDLE

    @crash
    def fail(self, node: Node) -> None:
        require(self.waits(node))
        within(not self.crashed, "more crashes")
        self.crashed = True

    moves = weak_fairness(action, each=True)
    enters = strong_fairness(enter, per="node")
    asks = weak_fairness("ask", "leave")

    def waits(self, node: Node) -> bool:
        return self.phase[node] == Phase.WAITS

    @always_eventually
    def free(self) -> bool:
        return all(self.phase[node] != Phase.HOLDS for node in self.nodes)

    @leads_to(when=waits, once="free", faults_stop=True, assuming=[enters])
    def served(self, phase: Phase, node: Node) -> bool:
        return self.phase[node] == phase


class Other(Lock):
    asks = None

    def waits(self, node: Node) -> bool:
        return self.crashed


STATES = [
    Lock(phase=dict(zip(Lock().nodes, phases, strict=True)), crashed=crashed)._state()
    for *phases, crashed in product(Phase, Phase, (False, True))
]


def test_fairness_resolves_to_the_actions_that_are_on():
    assert instantiate(Lock).ir.fairness == (
        Fairness("moves", False, ("enter", "leave"), None),
        Fairness("enters", True, ("enter",), ("node",)),
        Fairness("asks", False, ("ask", "leave")),
    )
    ir = instantiate(Other, {"leaves": False}).ir
    assert [one.actions for one in ir.fairness] == [("enter",), ("enter",)]
    assert [one.fairness for one in ir.properties] == [("moves", "enters"), ("enters",)]


class Weakened(Lock):
    moves = Lock.enters
    enters = Lock.moves


class Stranger(Spec):
    done: bool = False

    @action
    def finish(self) -> None:
        self.done = True

    asks = weak_fairness(finish)

    @eventually(assuming=[Lock.asks])
    def ends(self) -> bool:
        return self.done


@pytest.mark.parametrize("spec", [Lock, Weakened])
def test_a_second_name_for_a_fairness_does_not_redirect_a_claim(spec):
    assert instantiate(spec).ir.properties[1].fairness == ("enters",)


def test_a_fairness_of_another_spec_is_not_taken_for_its_namesake():
    with pytest.raises(SpecErrors, match="`assuming` is not a fairness of Stranger"):
        instantiate(Stranger)


def test_the_text_of_the_ir_keeps_everything():
    ir = instantiate(Lock).ir
    assert verify(ir) == []
    assert parse_ir(print_ir(ir)) == ir


@pytest.mark.slow
@pytest.mark.parametrize(("spec", "waiting"), [(Lock, 36), (Other, 54)])
def test_cases_and_the_evaluator_agree_with_cpython(spec, waiting):
    instance = instantiate(spec)
    value = ExpressionEvaluator(instance.universe).value
    cases = progress.cases(instance.ir.properties[1], instance.universe)
    for semantics in (instance.reference(), instance.evaluator()):
        asked = []
        for state, (arguments, goal, when) in product(STATES, cases):
            frame = EvaluationFrame({"phase": state[0], "crashed": state[1]}, None, {})
            assert semantics.holds("served", state, arguments=arguments) == value(goal, frame)
            asked.append(semantics.demands("served", state, arguments=arguments))
            assert asked[-1] == value(when, frame)
        assert sum(asked) == waiting
        assert sum(semantics.settled("served", state) for state in STATES) == 8


def test_steps_that_end_at_a_bound_are_listed():
    instance = instantiate(Lock)
    cut = [instance.reference().cut(state) for state in STATES]
    assert cut == [instance.evaluator().cut(state) for state in STATES]
    assert [label.action for labels in cut for label in labels] == ["fail"] * 6


def test_assumptions_are_put_into_words():
    ir = instantiate(Lock).ir
    assert progress.assumptions(ir, ir.properties[1]) == (
        "enters (strong fairness of enter, for each node)",
        "faults stop",
        "in the end free stays true",
        "the bound of fail (it leaves out more crashes)",
    )


@pytest.mark.parametrize(
    ("misuse", "advice"),
    [
        (lambda: leads_to("waits"), "when="),
        (lambda: weak_fairness("a") and strong_fairness("b"), "its own name"),
        (lambda: action(faults_stop=True), "without parentheses"),
        (lambda: leads_to(Lock.waits), "when="),
        (lambda: eventually(when="waits"), "write @leads_to"),
        (lambda: eventually(fair=True), "assuming, faults_stop, once and ranking"),
        (lambda: eventually_always("moves"), "assuming="),
        (lambda: eventually(faults_stop="free"), "once="),
        (lambda: weak_fairness(per="node")(Lock.enter), "no decorator"),
    ],
)
def test_a_misused_decorator_says_what_to_write(misuse, advice):
    with pytest.raises(UsageError, match=advice):
        misuse()
