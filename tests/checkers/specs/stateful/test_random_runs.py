"""Random runs find what is wrong, tell it as the explorer does, and claim no more than they saw."""

from __future__ import annotations

from typing import Annotated

import pytest

from quorate.api.catalog.registry import find
from quorate.benchmarks.agreement import instance_of
from quorate.checkers.result import CheckResult, PropertyVerdict, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.stateful.search import RandomSearchLimits, search
from quorate.language import (
    Instance,
    Node,
    Nodes,
    Set,
    Spec,
    UsageError,
    action,
    always_possible,
    between,
    choose,
    constraint,
    empty,
    instantiate,
    invariant,
    refines,
    require,
    start,
    step_property,
    witness,
)
from quorate.tests.generated.ir.specs import random_spec

FLAWED = [
    ("two-phase-commit-system", "C02-abort-after-yes"),
    ("two-phase-commit-system", "C04-peer-ready-means-abort"),
    ("raft", "R09-majority-half"),
    ("raft", "R18-no-prevlog-term-check"),
    ("raft", "R20-commit-not-monotonic"),
    ("lock-service", "K01-no-fencing"),
    ("lock-service", "K02-token-not-persisted"),
]
GENERATED = 40


class Steps(Spec):
    """Counts up, by one or by two."""

    at: Annotated[int, between(0, 9)] = 0

    @action
    def up(self, by: Annotated[int, between(1, 2)]) -> None:
        require(self.at + by <= 9)
        self.at += by


class Judged(Steps):
    """Every kind of property, each with something against it."""

    @constraint
    def near(self) -> bool:
        return self.at <= 7

    @invariant
    def below_seven(self) -> bool:
        return self.at < 7

    @step_property
    def never_by_two(self, after: Judged) -> bool:
        return after.at - self.at < 2

    @witness
    def five(self) -> bool:
        return self.at == 5

    @witness
    def nine(self) -> bool:
        return self.at == 9

    @always_possible()
    def back(self) -> bool:
        return self.at == 0


class Refining(Steps):
    """Claims to be one that starts at 0 and counts by one."""

    @refines(Steps)
    def halved(self) -> Steps:
        return Steps(at=min(9, self.at * 2))


class Failing(Spec):
    """Leaves its bound in the fourth step."""

    at: Annotated[int, between(0, 3)] = 0

    @action
    def up(self) -> None:
        self.at += 1


class Unmade(Spec):
    """Has no initial state that keeps to its bound."""

    at: Annotated[int, between(0, 3)] = 0

    @start
    def anywhere(self) -> None:
        self.at = choose({4, 5})

    @action
    def stay(self) -> None:
        self.at = 0


class Chosen(Spec):
    """Starts in several states, and an action chooses."""

    nodes: Nodes
    picked: Set[Node] = empty()

    @start
    def one(self) -> None:
        node = choose(self.nodes)
        self.picked.add(node)

    @action
    def pick(self) -> None:
        node = choose(self.nodes - self.picked)
        self.picked.add(node)

    @invariant
    def not_all(self) -> bool:
        return self.picked != self.nodes


@pytest.mark.slow
@pytest.mark.parametrize(("name", "entry"), FLAWED)
def test_known_flaws_are_found_in_few_steps(name: str, entry: str) -> None:
    """The manifest has the length that the explorer finds."""
    model = find(name)
    expected = model.instance(entry)
    assert expected.violates is not None
    assert expected.length is not None
    instance, _ = instance_of(model, expected)
    result = search(instance, properties=[expected.violates])
    (violation,) = result.violations
    assert result.verdict is Verdict.VIOLATED
    assert violation.trace is not None
    assert expected.length <= len(violation.trace) <= expected.length + 4


@pytest.mark.slow
def test_what_is_found_in_specs_that_nobody_wrote_is_there() -> None:
    """The explorer, asked for the same property, finds it violated too, and in no more steps."""
    found = 0
    for seed in range(GENERATED):
        instance = Instance.from_ir(random_spec(seed))
        result = search(instance, budget=RandomSearchLimits(runs=30, length=12))
        for violation in result.violations:
            if violation.trace is not None and violation.kind in ("always", "step"):
                found += 1
                explored = explore(instance, properties=[violation.property])
                lengths = [len(v.trace) for v in explored.violations if v.trace is not None]
                assert lengths
                assert min(lengths) <= len(violation.trace)
    assert found


def found(spec: type[Spec], *properties: str, runs: int = 200, **parameters: object) -> CheckResult:
    chosen = properties or None
    return search(instantiate(spec, parameters), properties=chosen, budget=RandomSearchLimits(runs))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "name", "length"),
    [(Judged, "below_seven", 5), (Judged, "never_by_two", 2), (Refining, "halved", 2)],
)
def test_every_kind_of_property_is_judged(spec: type[Spec], name: str, length: int) -> None:
    result = found(spec, name)
    (violation,) = result.violations
    assert (violation.property, result.properties[name]) == (name, PropertyVerdict.VIOLATED)
    assert violation.trace is not None
    assert len(violation.trace) == length


def test_nothing_found_is_inconclusive() -> None:
    result = found(Steps)
    assert (result.verdict, result.violations) == (Verdict.INCONCLUSIVE, ())
    assert "nothing found in 200 runs" in result.reason


def test_a_witness_that_was_met_is_a_fact() -> None:
    result = found(Judged, "five")
    assert (result.verdict, result.properties) == (Verdict.HOLDS, {"five": PropertyVerdict.REACHED})
    assert result.claims.witnesses["five"] <= 6


def test_the_constraint_ends_runs() -> None:
    result = found(Judged, "five", "nine")
    assert result.properties["five"] is PropertyVerdict.REACHED
    # 9 is a step beyond 7, which is as far as a run goes; 8 is looked at and not left.
    assert result.properties["nine"] is PropertyVerdict.REACHED
    assert result.verdict is Verdict.HOLDS


def test_what_no_run_can_show_is_said_or_refused() -> None:
    instance = instantiate(Judged)
    result = search(instance, properties=["five", "back"], budget=RandomSearchLimits(10))
    assert "claims that this engine cannot judge: back" in result.not_checked
    with pytest.raises(UsageError, match="cannot check back"):
        search(instance, properties=["back"], named=["back"])


def test_a_value_outside_its_bound_is_the_specs_error() -> None:
    result = found(Failing)
    (violation,) = result.violations
    assert (result.verdict, violation.kind) == (Verdict.ERROR, "bounds")
    assert violation.trace is not None
    assert len(violation.trace) == 4
    unmade = found(Unmade)
    assert unmade.verdict is Verdict.ERROR
    assert "initial state" in unmade.reason


def test_choices_and_several_starts_are_in_the_trace() -> None:
    (violation,) = found(Chosen, nodes=3).violations
    assert violation.trace is not None
    assert [len(label.choices) for label in violation.trace.labels] == [1, 1]


@pytest.mark.slow
def test_the_same_seed_gives_the_same_runs() -> None:
    instance = instantiate(find("lock-service").spec, {"clients": 2, "max_token": 2})

    def seen(seed: int) -> object:
        result = search(instance, budget=RandomSearchLimits(runs=50, seed=seed))
        return result.random_runs.reach, result.search.coverage, result.claims.witnesses

    assert seen(1) == seen(1)
    assert seen(1) != seen(2)


def test_poor_reach_is_a_warning() -> None:
    reach = found(Steps).random_runs.reach
    assert reach is not None
    assert (reach.runs, reach.states, reach.warnings) == (200, 10, ())
    raft = find("raft")
    instance, properties = instance_of(raft, raft.instances[0])
    early = search(
        instance, properties=properties, budget=RandomSearchLimits(runs=20, length=3)
    ).random_runs.reach
    assert early is not None
    assert any("branches never taken" in warning for warning in early.warnings)
    assert early.missed
