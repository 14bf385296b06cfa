"""Claims of progress in bmc and in random runs, against the twin and against all short runs."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Annotated

import pytest

from quorate.checkers.code.simulation import walk
from quorate.checkers.result import CheckResult, PropertyVerdict, Verdict
from quorate.checkers.specs.confirmation import ReferenceRun, TraceConfirmer
from quorate.checkers.specs.stateful.fair_runs import LivenessFuzzer
from quorate.checkers.specs.stateful.search import RandomSearch, RandomSearchLimits, search
from quorate.checkers.specs.stateful.swarm.limits import SwarmLimits
from quorate.checkers.specs.stateful.swarm.search import swarm
from quorate.checkers.specs.symbolic import bmc, induction
from quorate.checkers.specs.symbolic.lassos import LassoSearch
from quorate.checkers.specs.symbolic.unrolling import TransitionUnrolling
from quorate.language import (
    Instance,
    Spec,
    action,
    always_eventually,
    between,
    crash,
    eventually,
    eventually_always,
    instantiate,
    invariant,
    require,
    strong_fairness,
    weak_fairness,
    within,
)
from quorate.support.errors import UsageError
from quorate.support.limits import NO_DEADLINE
from quorate.tests.depth import by_depth
from quorate.tests.generated.ir.progress import progress_instance, progress_source
from quorate.tests.generated.sources import instance_of
from quorate.tests.reference_progress import Answer, Runs
from quorate.traces.claims.lassos import judge_lasso

SEEDS = by_depth([0, 2], range(40))
LENGTH = 5


class Hub(Spec):
    """A fair loop passes the hub twice, to visit both sides."""

    at: Annotated[int, between(0, 3)] = 0

    visits = strong_fairness("out", "back", each=True)
    may_leave = weak_fairness("leave")
    must_leave = strong_fairness("leave")

    @action
    def out(self, left: bool) -> None:
        require(self.at == 0)
        self.at = 1 if left else 2

    @action
    def back(self) -> None:
        require(self.at in (1, 2))
        self.at = 0

    @action
    def leave(self) -> None:
        require(self.at == 2)
        self.at = 3

    @crash
    def forget(self) -> None:
        require(self.at == 3)
        self.at = 0

    @eventually(assuming=("visits", "may_leave"))
    def leaves_weakly(self) -> bool:
        return self.at == 3

    @eventually_always(assuming="may_leave")
    def avoids_the_exit(self) -> bool:
        return self.at != 2

    @always_eventually
    def leaves(self) -> bool:
        return self.at == 3

    @eventually_always
    def stays_away(self) -> bool:
        return self.at == 3

    @eventually_always(faults_stop=True)
    def stays_away_at_last(self) -> bool:
        return self.at == 3

    @eventually
    def divides(self) -> bool:
        return 6 // (1 - self.at) == 0

    @invariant
    def inside(self) -> bool:
        return self.at != 4


class Counter(Spec):
    count: Annotated[int, between(0, 9)] = 0

    goes_on = weak_fairness("tick")

    @action
    def tick(self) -> None:
        within(self.count < 8, "more ticks")
        self.count += 1

    @eventually
    def arrives(self) -> bool:
        return self.count == 9


Engine = Callable[[Instance, list[str]], CheckResult]
ENGINES: dict[str, Engine] = {
    "bmc": lambda one, names: bmc.search(one, properties=names, max_depth=10),
    "stateful": lambda one, names: search(
        one, properties=names, budget=RandomSearchLimits(runs=60)
    ),
    "swarm": lambda one, names: swarm(one, properties=names, budget=SwarmLimits(steps=20_000)),
}
both = pytest.mark.parametrize("engine", ENGINES.values(), ids=ENGINES)


@pytest.mark.slow
@both
@pytest.mark.parametrize(("name", "length"), [("leaves_weakly", 5), ("stays_away", 6)])
def test_a_fair_loop_may_pass_a_state_twice(engine: Engine, name: str, length: int) -> None:
    result = engine(instantiate(Hub), [name])
    (found,) = result.violations
    assert (result.verdict, result.claims.fair_runs) == (Verdict.VIOLATED, {name: True})
    assert (len(found.trace), found.trace.loop) == (length, 0)


def test_a_weak_duty_that_was_learnt_allows_a_loop_that_disables_it() -> None:
    (found,) = ENGINES["bmc"](instantiate(Hub), ["avoids_the_exit"]).violations
    assert found.trace.states == ((0,), (2,), (0,))


@pytest.mark.slow
@both
def test_a_true_claim_is_inconclusive(engine: Engine) -> None:
    result = engine(instantiate(Hub), ["leaves", "stays_away_at_last"])
    assert result.verdict is Verdict.INCONCLUSIVE
    assert list(result.properties.values()) == [PropertyVerdict.INCONCLUSIVE] * 2
    assert "not met" not in result.reason


@both
def test_a_bound_makes_no_lasso(engine: Engine) -> None:
    assert engine(instantiate(Counter), ["arrives"]).verdict is Verdict.INCONCLUSIVE


@both
def test_a_goal_without_a_value_is_an_error(engine: Engine) -> None:
    assert engine(instantiate(Hub), ["divides"]).verdict is Verdict.ERROR


def test_a_long_wait_is_reported_but_no_violation() -> None:
    result = search(instantiate(Counter), budget=RandomSearchLimits(runs=5, length=3))
    assert result.verdict is Verdict.INCONCLUSIVE
    assert "arrives was not met within 3 fair steps" in result.reason


def test_simulate_finds_lassos_too() -> None:
    result = walk(instantiate(Hub), properties=["leaves_weakly"], max_depth=50, time_limit=600)
    assert result.violations[0].trace.is_lasso


@pytest.mark.slow
def test_induction_leaves_the_claims_out() -> None:
    result = induction.prove(instantiate(Hub))
    assert list(result.properties) == ["inside"]
    assert "leaves_weakly" in result.not_checked[0]
    with pytest.raises(UsageError, match="cannot check leaves"):
        induction.prove(instantiate(Hub), named=["leaves"])


def shortest_lassos(runs: Runs, confirmed: TraceConfirmer) -> dict[str, int]:
    """Judge every lasso of up to LENGTH states against the claims that the twin calls violated."""
    ir = runs.instance.ir
    universe = runs.instance.universe
    wrong = {name for name, answer in runs.answers().items() if answer is Answer.VIOLATED}
    found: dict[str, int] = {}
    paths = [(at, ReferenceRun((runs.states[at],))) for at in runs.initial]
    for length in range(1, LENGTH + 1):
        for _, run in paths:
            for loop in (at for at, state in enumerate(run.states) if state == run.last):
                for name in wrong - found.keys():
                    trace = replace(confirmed.trace(run, name, ""), loop=loop)
                    if judge_lasso(trace, confirmed.evaluator, ir, universe).answer:
                        found[name] = length
        paths = [
            (to, run.then(labels[0], runs.states[to]))
            for at, run in paths
            for _, to, labels in runs.graph.edges(at, data="labels")
            if labels
        ]
    return found


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_bmc_finds_exactly_the_short_lassos(seed: int) -> None:
    small = "number: Annotated[int, between(0, 2)]"  # Z3 takes long for remainders of 64 bits
    instance = instance_of(progress_source(seed, claims=8).replace("number: int", small), nodes=2)
    confirmed = TraceConfirmer(instance, "bmc", instance.ir.properties)
    lassos = LassoSearch(TransitionUnrolling(instance), confirmed)
    found: dict[str, int] = {}
    for _ in range(LENGTH):
        found |= {one.property: len(one.trace) for one in lassos.longer()}
        lassos.claims = [one for one in lassos.claims if one.item.name not in found]
    assert found == shortest_lassos(Runs(instance, confirmed.evaluator), confirmed)


def refuted_by_random_runs(instance: Instance, runs: int) -> set[str]:
    """Test each claim by itself, with one compilation for all."""
    drawing = RandomSearch(instance, (), (), RandomSearchLimits(), None, None)
    walks = [drawing.walker.run(drawing.chance) for _ in range(runs)]
    found = set()
    for item in instance.ir.properties:
        fair = LivenessFuzzer(instance, [item], drawing.walker, "stateful", 0, 50)
        if any(fair.go_on(one, 10**9, NO_DEADLINE) for one in walks):
            found.add(item.name)
    return found


@pytest.mark.slow
@pytest.mark.parametrize("seed", [0, 3])
def test_random_runs_refute_the_claims_that_the_twin_does(seed: int) -> None:
    instance = progress_instance(seed, claims=8)
    answers = Runs(instance, instance.evaluator()).answers()
    wrong = {name for name, answer in answers.items() if answer is Answer.VIOLATED}
    assert refuted_by_random_runs(instance, 40) == wrong
