"""Bounded model checking says what the explorer says, and nothing that is not so."""

from __future__ import annotations

import signal
import sys
import threading
from collections.abc import Callable, Iterator
from typing import Annotated

import pytest
import z3

from quorate.api.catalog.manifest import InstanceEntry
from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.benchmarks.agreement import EnginesAgreedVerdict, compare, instance_of, lengths, main
from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.result import CheckResult, PropertyVerdict, SolverQuery, Verdict
from quorate.checkers.specs.confirmation import TraceConfirmer
from quorate.checkers.specs.symbolic import bmc
from quorate.checkers.specs.symbolic.bmc import search
from quorate.checkers.specs.symbolic.induction import prove
from quorate.checkers.specs.symbolic.queries import SmtSolver, SolverAnswer
from quorate.language import (
    Instance,
    Spec,
    action,
    between,
    constraint,
    instantiate,
    invariant,
    require,
    start,
)
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached
from quorate.support.results import Status
from quorate.support.watchdog import deferring_interrupts
from quorate.tests.depth import quick_cases, sample
from quorate.tests.generated.ir.specs import random_spec

SPECS = 40
"""Generated specs; 200 were held against the explorer while this was written."""

FLAWED = ("two-phase-commit-backup", "ring-leader-election", "distributed-lock")
DEPTH = 7
"""Deep enough for most of these flaws; `quorate.benchmarks.agreement` looks at all instances."""

WHOLE = (
    ("consensus", "values-2"),
    ("transaction-commit", "rms-3"),
    ("two-phase-commit", "rms-3"),
    ("ring-leader-election", "processes-2"),
)


class Near(Spec):
    """Counts, and is followed up to 3."""

    at: Annotated[int, between(0, 9)] = 0

    @action
    def up(self) -> None:
        """One more."""
        require(self.at < 9)
        self.at += 1

    @constraint
    def near(self) -> bool:
        """Up to 3."""
        return self.at <= 3

    @invariant
    def up_to_four(self) -> bool:
        """4 is outside the constraint, and the last state that is looked at."""
        return self.at <= 4

    @invariant
    def up_to_three(self) -> bool:
        """Broken by 4."""
        return self.at <= 3


def flawed() -> Iterator[tuple[Model, InstanceEntry]]:
    for name in FLAWED:
        model = find(name)
        yield from ((model, e) for e in model.instances if e.fast and e.flaws)


def agreed(model: Model, entry: InstanceEntry, depth: int | None = None) -> EnginesAgreedVerdict:
    instance, properties = instance_of(model, entry)
    return compare(instance, properties, max_depth=depth)


def two_phase_commit(instance: str = "rms-3") -> Instance:
    model = find("two-phase-commit")
    return instance_of(model, model.instance(instance))[0]


@pytest.mark.slow
@pytest.mark.parametrize(("model", "entry"), sample(flawed(), 3), ids=lambda one: one.name)
def test_flaws_are_found_at_the_same_length(model: Model, entry: InstanceEntry) -> None:
    found = agreed(model, entry, DEPTH).bounded
    if entry.length is not None and entry.length <= DEPTH and entry.violates in found.properties:
        assert (str(entry.violates), entry.length) in lengths(found)


@pytest.mark.slow
@pytest.mark.parametrize(("name", "instance"), WHOLE)
def test_where_no_run_goes_on_all_is_covered(name: str, instance: str) -> None:
    model = find(name)
    found = agreed(model, model.instance(instance))
    assert found.bounded.verdict is found.explored.verdict is Verdict.HOLDS
    assert found.bounded.depth >= found.explored.depth


@quick_cases("30", "36")
@pytest.mark.parametrize("seed", range(SPECS))
def test_generated_specs(seed: int) -> None:
    compare(Instance.from_ir(random_spec(seed)), None, max_depth=5)


def test_states_outside_the_constraint_are_checked_and_not_expanded() -> None:
    instance = instantiate(Near)
    found = compare(instance, ["up_to_four"]).bounded
    assert (found.verdict, found.depth) == (Verdict.HOLDS, 5)
    assert lengths(compare(instance, ["up_to_three"]).bounded) == {("up_to_three", 5)}


@pytest.mark.slow
def test_a_limit_of_depth_is_inconclusive() -> None:
    found = search(two_phase_commit(), max_depth=3)
    assert (found.verdict, found.depth) == (Verdict.INCONCLUSIVE, 3)
    assert found.reason == ("the limit of depth 3 was reached: no counterexample of up to 2 steps")
    assert found.properties["AC1"] is PropertyVerdict.INCONCLUSIVE
    assert {query.answer for query in found.proof.queries} == {"sat", "unsat"}


def test_a_limit_of_time_is_inconclusive(manual_clock) -> None:
    manual_clock.tick = 1e-3
    found = search(two_phase_commit("rms-5"), time_limit=0.3)
    assert found.verdict is Verdict.INCONCLUSIVE
    assert found.reason.startswith("the limit of 0.3 seconds was reached")
    assert found.seconds < 0.4


def large() -> Instance:
    """An instance whose formulas take ten seconds and more to build."""
    return build(find("paxos"), {"acceptors": 5, "values": 3, "ballots": 4}, ())


@pytest.mark.slow
@pytest.mark.parametrize("engine", [search, prove])
def test_the_limit_counts_while_formulas_are_built(
    engine: Callable[..., CheckResult], manual_clock
) -> None:
    manual_clock.tick = 1e-3
    found = engine(large(), properties=["Agreement"], time_limit=0.5)
    assert found.reason.startswith("the limit of 0.5 seconds was reached")
    assert (found.verdict, found.proof.queries) == (Verdict.INCONCLUSIVE, ())
    assert found.seconds < 0.6


def test_where_the_solver_gives_up_nothing_is_known(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(SmtSolver, "ask", lambda *_, **__: SolverAnswer.UNKNOWN)
    monkeypatch.setattr(SmtSolver, "why_unknown", lambda _: "out of memory")
    found = search(two_phase_commit(), max_depth=3)
    assert found.verdict is Verdict.INCONCLUSIVE
    assert found.reason.startswith("the solver gave up (out of memory)")


def test_a_refinement_is_not_for_this_engine() -> None:
    with pytest.raises(UsageError, match="cannot check transaction_commit, of the kind refinement"):
        search(two_phase_commit(), named=["transaction_commit"], max_depth=1)
    found = search(two_phase_commit(), max_depth=1)
    assert found.not_checked[0] == "claims that this engine cannot judge: transaction_commit"


@pytest.mark.slow
def test_what_the_reference_does_not_confirm_is_our_bug(monkeypatch: pytest.MonkeyPatch) -> None:
    model = find("distributed-lock")
    instance, _ = instance_of(model, model.instance("keeps-lock"))
    monkeypatch.setattr(TraceConfirmer, "holds", lambda *_: True)
    with pytest.raises(InternalDisagreement, match=r"bmc says that .* is False in a state"):
        search(instance, max_depth=5)


@pytest.mark.slow
def test_engines_that_disagree_are_an_internal_error(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["--max-depth", "3", "consensus"]) is Status.HOLDS
    monkeypatch.setattr(bmc._BoundedModelChecker, "_find", lambda *_: None)  # finds nothing
    assert main(["--max-depth", "3", "consensus"]) is Status.INTERNAL
    assert "DISAGREEMENT" in capsys.readouterr().out


def hard() -> z3.BoolRef:
    """Something that takes the solver long: factors of a product of two primes."""
    x, y = z3.BitVecs("x y", 64)
    product = z3.BitVecVal(1000000007 * 998244353, 64)
    return z3.And(z3.ULT(1, x), z3.ULT(x, y), z3.ULT(y, 1 << 32), x * y == product)


def test_a_query_ends_with_the_time(manual_clock) -> None:
    manual_clock.tick = 0.2
    log: list[SolverQuery] = []
    solver = SmtSolver(Deadline(0.5), log)
    solver.add(hard())
    with pytest.raises(LimitReached):
        solver.ask("factors")
    assert [(query.purpose, query.answer) for query in log] == [("factors", "unknown")]


def test_a_query_can_be_interrupted(monkeypatch: pytest.MonkeyPatch) -> None:
    log: list[SolverQuery] = []
    solver = SmtSolver(Deadline(), log)
    solver.add(hard())
    at_work = len(sys._current_frames())
    this = threading.get_ident()
    timer = threading.Timer(0.1, signal.pthread_kill, (this, signal.SIGINT))
    wait = solver._wait
    monkeypatch.setattr(solver, "_wait", lambda *args: (timer.start(), wait(*args)))
    with pytest.raises(KeyboardInterrupt), deferring_interrupts():  # as the engines do
        solver.ask("factors")
    timer.join()
    assert log[0].answer == "unknown"
    assert len(sys._current_frames()) == at_work  # of threads, whether they count as ended or not


def test_what_was_assumed_does_not_last() -> None:
    log: list[SolverQuery] = []
    solver = SmtSolver(Deadline(), log)
    a, b = z3.Bools("a b")
    solver.add(z3.Implies(a, b))
    assert solver.ask("both", a, z3.Not(b)) is SolverAnswer.UNSAT
    assert solver.ask("neither", z3.Not(b)) is SolverAnswer.SAT


class Never(Spec):
    """Begins nowhere."""

    at: Annotated[int, between(0, 9)] = 0

    @start
    def begin(self) -> None:
        """Its guard is never true."""
        require(self.at > 0)

    @invariant
    def low(self) -> bool:
        """True of all states, as there is none."""
        return self.at < 0


@pytest.mark.parametrize("engine", [search, prove])
def test_nothing_is_said_of_a_spec_without_a_start(engine: Callable[..., CheckResult]) -> None:
    found = engine(instantiate(Never))
    assert (found.verdict, found.reason) == (Verdict.INCONCLUSIVE, "there is no initial state")
    assert found.properties["low"] is PropertyVerdict.INCONCLUSIVE


def test_an_interrupt_is_heard_while_a_counterexample_is_confirmed(monkeypatch) -> None:
    class Jump(Spec):
        x: int = 0

        @action
        def jump(self) -> None:
            self.x = 1

        @invariant
        def stays(self) -> bool:
            return self.x == 0

    def endless(*_):
        signal.raise_signal(signal.SIGINT)
        pytest.fail("the interrupt was put off")

    monkeypatch.setattr(TraceConfirmer, "run", endless)
    assert search(instantiate(Jump, {}), cross_check=False).interrupted
