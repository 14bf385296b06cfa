"""A failed proof gives a small counterexample, or reports that none was found."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from typing import Any

import pytest

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.result import CheckResult, PropertyVerdict, Verdict
from quorate.checkers.specs.symbolic.prove import examples
from quorate.checkers.specs.symbolic.prove.engine import prove
from quorate.checkers.specs.symbolic.prove.queries import QUICK, Form, ProofQueryRunner
from quorate.checkers.specs.symbolic.queries import SolverAnswer
from quorate.harness.replay import replay
from quorate.language import (
    Instance,
    Node,
    Nodes,
    Set,
    Spec,
    action,
    empty,
    instantiate,
    invariant,
    require,
)
from quorate.traces.trace import Outcome, Trace


def proved(
    name: str,
    properties: list[str] | None = None,
    *flaws: str,
    announce: Callable[[str], None] | None = None,
) -> CheckResult:
    model = find(name)
    parameters = model.instances[0].parameters

    def resized(sizes: Mapping[str, Any]) -> Instance:
        return build(model, {**parameters, **sizes}, flaws)

    return prove(resized({}), resized, properties=properties or model.inductive, announce=announce)


def reproduced(name: str, trace: Trace) -> bool:
    instance = build(find(name), trace.meta.parameters, trace.meta.flaws)
    told = replay(trace, instance.reference(), ir=instance.ir, universe=instance.universe)
    return told.outcome is Outcome.REPRODUCED


def test_a_missing_invariant_is_shown_by_a_step_of_the_smallest_instance() -> None:
    result = proved("two-phase-commit", ["AC1"])
    assert (result.verdict, result.violations) == (Verdict.INCONCLUSIVE, ())
    (step,) = result.proof.counterexamples
    assert step.trace is not None
    assert (step.kind, len(step.trace)) == ("inductive", 2)
    assert step.trace.meta.parameters == {"rms": 1}
    assert "the first state is not reachable" in step.message
    assert reproduced("two-phase-commit", step.trace)


@pytest.mark.slow
def test_what_goes_wrong_in_other_sizes_only_is_found() -> None:
    """Half of three servers are two, a majority; half of two are one, and none."""
    result = proved("raft-election", None, "majority_half")
    assert result.verdict is Verdict.VIOLATED
    assert result.properties["leaders-have-a-majority"] is PropertyVerdict.VIOLATED
    (violation,) = result.violations
    assert violation.trace is not None
    assert violation.trace.meta.parameters == {"servers": 2, "max_term": 1}
    assert reproduced("raft-election", violation.trace)


class Picks(Spec):
    """Up to two nodes are picked, by a guard that the logic cannot say."""

    nodes: Nodes
    picked: Set[Node] = empty()

    @action
    def pick(self, node: Node) -> None:
        """One more."""
        require(len(self.picked) * len(self.picked) < 4)
        self.picked.add(node)

    @invariant
    def few(self) -> bool:
        """Of any three, two are the same."""
        return all(
            a == b or b == c or c == a
            for a in self.picked
            for b in self.picked
            for c in self.picked
        )


@pytest.mark.slow
def test_what_only_the_logic_allows_is_not_blamed_on_the_spec() -> None:
    def resized(sizes: Mapping[str, Any]) -> Instance:
        return instantiate(Picks, {"nodes": 3, **sizes})

    result = prove(resized({}), resized, properties=["few"])
    assert (result.verdict, result.reason) == (Verdict.INCONCLUSIVE, "pick does not keep few")
    (state,) = result.proof.counterexamples
    assert (result.violations, state.trace) == ((), None)
    assert re.search(r"picked = \{node\d, node\d\}\n  then pick\(node=node\d\)$", state.message)
    assert any("the guard is left out" in line for line in result.assumptions)
    assert "are kept in 4 small instances (up to nodes=4)" in result.assumptions[-1]


@pytest.mark.slow
def test_what_z3_cannot_answer_quickly_gets_more_time(monkeypatch: pytest.MonkeyPatch) -> None:
    put = ProofQueryRunner._put
    rounds = []

    def slowly(self: ProofQueryRunner, purpose: str, form: Form, number: int) -> SolverAnswer:
        rounds.append(number)
        return SolverAnswer.UNKNOWN if number in QUICK else put(self, purpose, form, number)

    monkeypatch.setattr(ProofQueryRunner, "_put", slowly)
    monkeypatch.setattr(examples, "MOST", 1)
    assert proved("transaction-commit").verdict is Verdict.HOLDS
    assert set(rounds) == {*QUICK, 2}


@pytest.mark.slow
def test_whether_z3_can_decide_it_is_said_first(monkeypatch: pytest.MonkeyPatch) -> None:
    put = ProofQueryRunner._put
    said = []
    asked = []

    def noted(self: ProofQueryRunner, purpose: str, form: Form, number: int) -> SolverAnswer:
        asked.append(purpose)
        return put(self, purpose, form, number)

    def announced(line: str) -> None:
        assert not asked
        said.append(line)

    monkeypatch.setattr(ProofQueryRunner, "_put", noted)
    result = proved("raft-election", announce=announced)
    assert asked
    assert said == [line for line in result.assumptions if "decidable fragment" in line]
    assert "for every leader.server (servers) there is some quorum" in said[0]
