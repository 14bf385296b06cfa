"""`--engine swarm` finds what the explorer finds, compiled or not, and goes far deeper."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Annotated

import pytest

from quorate.api.running.instances import build
from quorate.benchmarks.deep_flaws.cases import flaw_cases
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.states.layout import StateLayout
from quorate.checkers.specs.stateful.swarm import control, native, search, views
from quorate.checkers.specs.stateful.swarm.limits import NOT_SHRUNK, SwarmLimits
from quorate.checkers.specs.stateful.swarm.plain import swarm_under_cpython
from quorate.language import (
    Instance,
    Spec,
    action,
    between,
    constraint,
    instantiate,
    invariant,
    require,
)
from quorate.language.cpython_fallback import under_cpython
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.specs.stateful.test_random_runs import (
    Failing,
    Judged,
    Refining,
    Steps,
    Unmade,
)
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.generated.ir.specs import random_spec


def compiled(spec, *names, steps=200_000, **limits):
    budget = SwarmLimits(steps=steps, **limits)
    return search.swarm(instantiate(spec), properties=names or None, budget=budget)


def plain(spec, *names, steps=20_000, **limits):
    budget = SwarmLimits(steps=steps, **limits)
    return swarm_under_cpython(under_cpython(spec), properties=names or None, budget=budget)


both = pytest.mark.parametrize("engine", [compiled, plain])


class Safe(Spec):
    """A wrong digit is final, so only runs that go on from new states open it."""

    right: Annotated[int, between(-1, 30)] = 0

    @action
    def dial(self, digit: Annotated[int, between(0, 9)]) -> None:
        require(0 <= self.right < 30)
        self.right = self.right + 1 if digit == self.right % 7 else -1

    @invariant
    def closed(self) -> bool:
        return self.right < 30


class Backlog(Spec):
    """It gets long only while `flush` is switched off."""

    jobs: list[bool] = []  # noqa: RUF012

    @action
    def add(self) -> None:
        self.jobs.append(True)

    @action
    def flush(self) -> None:
        self.jobs = []

    @invariant
    def short(self) -> bool:
        return len(self.jobs) < 24


class Asserting(Failing):
    other: int = 0

    @action
    def count(self) -> None:
        assert self.other < 20
        self.other += 1


@pytest.mark.slow
@both
@pytest.mark.parametrize(
    ("spec", "name", "lengths"),
    [
        (Judged, "below_seven", range(5, 9)),
        (Judged, "never_by_two", [2]),
        (Refining, "halved", [2]),
        (Backlog, "short", [25]),
    ],
)
def test_a_violation_is_found_and_shrunk(engine, spec, name, lengths) -> None:
    (violation,) = engine(spec, name).violations
    assert violation.property == name
    assert len(violation.trace) in lengths


def test_runs_go_on_from_new_states_up_to_the_depth() -> None:
    assert len(compiled(Safe, depth=30).violations[0].trace) == 31
    result = compiled(Safe, depth=29)
    assert result.verdict is Verdict.INCONCLUSIVE
    assert "runs of more than 29 steps" in result.not_checked


@both
def test_finding_nothing_is_inconclusive_and_repeatable(engine) -> None:
    first, again, other = (engine(Steps, runs=50, seed=seed) for seed in (1, 1, 2))
    assert first.verdict is Verdict.INCONCLUSIVE
    assert "nothing found in 50 runs" in first.reason
    assert first.search.coverage == again.search.coverage != other.search.coverage


@both
def test_witnesses_hold_only_if_nothing_else_is_asked(engine) -> None:
    assert engine(Judged, "five", "nine").verdict is Verdict.HOLDS
    result = engine(Judged, "five", "back", runs=50)
    assert result.verdict is Verdict.INCONCLUSIVE
    assert OmissionKind.UNJUDGED_PROPERTY.of("back") in result.omissions


@both
def test_an_error_ends_the_search_unless_runs_may_go_past_it(engine) -> None:
    assert engine(Failing).verdict is engine(Unmade).verdict is Verdict.ERROR
    result = engine(Asserting, past_errors=True)
    (violation,) = result.violations
    assert (violation.property, len(violation.trace)) == ("assertions", 21)
    result = engine(Failing, past_errors=True, runs=20)
    assert result.verdict is Verdict.INCONCLUSIVE
    assert OmissionKind.PAST_ERROR in {omission.kind for omission in result.omissions}


@dataclass
class Replica:
    view: int = 0
    voted: bool = False


class Replicas(Spec):
    replicas: list[Replica] = [Replica() for _ in range(4)]  # noqa: RUF012

    @action
    def advance(self, number: Annotated[int, between(0, 3)]) -> None:
        self.replicas[number].view += 1


def test_objects_in_a_list_count_as_nodes_and_their_fields_as_variables() -> None:
    place = StateLayout.of(instantiate(Replicas).ir.variables).parts["replicas"]
    assert [len(column.items) for column in views.columns_of("replicas", place)] == [4, 4]
    (masks,) = views.node_bits([place])
    assert len(set(masks)) == 4


def test_full_buffers_only_begin_another_round(monkeypatch) -> None:
    monkeypatch.setattr(control, "_SUCCESSORS", 1)
    assert compiled(Safe).violations
    for name in ("_LINKS", "_POINT_WORDS"):
        with monkeypatch.context() as patch:
            patch.setattr(native, name, 20)
            assert compiled(Safe, steps=3000).depth <= 20


def test_a_run_that_is_too_long_to_shrink_says_so(monkeypatch) -> None:
    monkeypatch.setattr(search, "SHRINKING_STEPS", 10)
    assert NOT_SHRUNK in compiled(Safe).omissions


@pytest.mark.slow
def test_generated_specs_fail_exactly_if_the_explorer_says_so() -> None:
    answers = set()
    for seed in range(by_depth(8, 80)):
        instance = Instance.from_ir(random_spec(seed))
        names = [p.name for p in instance.ir.properties if p.kind.value in ("always", "step")]
        explored = explore(instance, properties=names, max_states=2000, workers=1)
        if explored.verdict is not Verdict.INCONCLUSIVE:
            drawn = search.swarm(instance, properties=names, budget=SwarmLimits(steps=30_000))
            assert bool(drawn.violations) == bool(explored.violations), seed
            answers.add(bool(drawn.violations))
    assert answers == {True, False}


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", ["paxos-system/forget_accepted", *when_deep("gfs/version_bumped_after_grant")]
)
def test_a_deep_flaw_is_found_among_many_nodes(name) -> None:
    (case,) = (case for case in flaw_cases([name.partition("/")[0]]) if case.name == name)
    settings = case.settings()
    instance = build(case.model, settings.parameters, settings.flaws)
    result = search.swarm(instance, properties=settings.properties, budget=SwarmLimits(steps=10**7))
    assert [violation.property for violation in result.violations] == [case.entry.violates]


class Confined(Spec):
    count: int = 0

    @action
    def add(self) -> None:
        self.count += 1

    @constraint
    def small(self) -> bool:
        return self.count < 1


def test_a_plain_run_of_a_class_ends_where_it_leaves_the_constraint():
    assert plain(Confined, runs=5).search.coverage == {"add": 5}
