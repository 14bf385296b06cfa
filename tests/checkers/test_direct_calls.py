"""A function below `quorate.api` gives the right verdict, or a doubt."""

# ruff: noqa: RUF012

import importlib
import shutil
import warnings
from functools import partial
from pathlib import Path

import pytest
from hypothesis import settings

from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.checkers.code.simulation import walk
from quorate.checkers.result import NO_START, PYTHON, Verdict
from quorate.checkers.specs.explorer import explore, explore_compiled
from quorate.checkers.specs.second_opinion import direct_calls
from quorate.checkers.specs.second_opinion.verdict import under_python
from quorate.checkers.specs.stateful.machine import state_machine
from quorate.checkers.specs.stateful.search import RandomSearchLimits, search
from quorate.checkers.specs.stateful.target import PoorCoverageWarning, PropertyViolated
from quorate.checkers.specs.symbolic import bmc, induction
from quorate.checkers.specs.symbolic.prove.engine import prove
from quorate.cli import scaffolding
from quorate.harness import conformance
from quorate.harness.direct import DirectAdapter
from quorate.harness.replay import replay
from quorate.language import Spec, action, instantiate, invariant, point, process, require, start
from quorate.language.cpython_fallback import uncompiled, under_cpython
from quorate.language.instance import Instance
from quorate.language.process.places import Places
from quorate.support.errors import UsageError
from quorate.support.omissions import OmissionKind
from quorate.tests.imports import forgetting
from quorate.traces.trace import Outcome, TraceMeta


class Mirror(Spec):
    log: set[bool] = set()
    snapshot: set[bool] = set()
    is_taken: bool = False

    @action
    def take_snapshot(self):
        require(not self.is_taken and not self.log)
        self.snapshot = self.log
        self.is_taken = True

    @action
    def write(self):
        require(self.is_taken)
        self.log.add(True)

    @invariant
    def snapshot_stays(self):
        return True not in self.snapshot


class Copy(Mirror):
    @action
    def take_snapshot(self):
        require(not self.is_taken and not self.log)
        self.snapshot = set(self.log)
        self.is_taken = True


class Harmless(Mirror):
    @action
    def write(self):
        require(not self.is_taken)
        self.log.add(True)


class InStep(Mirror):
    @invariant
    def snapshot_stays(self):
        return self.snapshot == self.log


class Late(Mirror):
    waited: int = 0

    @action
    def write(self):
        require(self.is_taken and self.waited < 9)
        self.waited += 1
        if self.waited == 9:
            self.log.add(True)


class Idle(Copy):
    @action
    def never(self):
        require(True in self.snapshot)
        self.is_taken = False


class Unstartable(Copy):
    @start
    def begin(self):
        require(self.is_taken)


class Closing(Spec):
    table: dict[bool, bool] = {}
    is_closing: bool = False

    @process
    async def worker(self):
        try:
            self.table[True] = self.table[False]
        finally:
            self.is_closing = True
            await point("close")

    @invariant
    def is_open(self):
        return not self.is_closing


class Waiting(Closing):
    @process
    async def worker(self):
        await point("wait")
        self.table[True] = True


class SharingCode:
    def __init__(self):
        self.log = set()
        self.snapshot = set()
        self.is_taken = False

    def take_snapshot(self):
        self.snapshot = self.log
        self.is_taken = True

    def write(self):
        self.log.add(True)


class CopyingCode(SharingCode):
    def take_snapshot(self):
        self.is_taken = True


def proof(instance):
    return prove(instance, partial(instantiate, instance.spec), properties=["snapshot_stays"])


ENGINES = {
    "explore": partial(explore, workers=1),
    "random": partial(search, budget=RandomSearchLimits(runs=200)),
    "walk": partial(walk, max_depth=20, time_limit=1),
    "bmc": partial(bmc.search, max_depth=4),
    "induction": induction.prove,
    "prove": proof,
}


@pytest.fixture(autouse=True)
def confirming(monkeypatch):
    monkeypatch.setenv("QUORATE_CONFIRM", "60")


def doubts(omissions):
    return [omission.kind for omission in omissions if omission.is_doubt]


def run_machine(spec):
    case = state_machine(spec, folder=None).TestCase
    case.settings = settings(case.settings, max_examples=3)
    case().runTest()


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
def test_an_engine_reports_a_violation_through_a_shared_object(engine):
    instance = instantiate(Mirror)
    result = ENGINES[engine](instance)
    assert (result.verdict, result.engine) == (Verdict.VIOLATED, PYTHON)
    trace = result.violations[0].trace
    assert [label.action for label in trace.labels] == ["take_snapshot", "write"]
    plain = uncompiled(instance)
    replayed = replay(trace, plain.reference(), ir=plain.ir, universe=plain.universe)
    assert replayed.outcome is Outcome.REPRODUCED


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
def test_an_ordinary_spec_needs_no_cpython_and_leaves_no_doubt(engine, monkeypatch):
    monkeypatch.delattr(direct_calls, "uncompiled")
    result = ENGINES[engine](instantiate(Copy))
    assert not result.violations
    assert not doubts(result.omissions)


@pytest.mark.slow
@pytest.mark.usefixtures("cpython_may_differ")
def test_a_violation_that_only_compiled_code_has_is_not_reported():
    assert explore_compiled(instantiate(InStep)).verdict is Verdict.VIOLATED
    assert explore(instantiate(InStep)).verdict is Verdict.HOLDS
    with pytest.raises(UsageError, match="holds under CPython"):
        run_machine(InStep)


def test_the_result_of_the_engine_stays_if_cpython_agrees():
    result = explore(instantiate(Harmless))
    assert (result.verdict, result.engine) == (Verdict.HOLDS, "explore")
    assert doubts(result.omissions) == []


def test_a_search_with_a_checkpoint_is_confirmed_too(tmp_path):
    assert explore(instantiate(Mirror), checkpoint=tmp_path / "saved").verdict is Verdict.VIOLATED


def test_a_store_is_a_doubt_if_cpython_reaches_a_limit():
    result = explore(instantiate(Late), max_depth=4)
    assert doubts(result.omissions) == [OmissionKind.ALIASED_OBJECT]
    assert "quorate.api.check" in " ".join(result.not_checked)


def test_a_store_is_a_doubt_without_a_second_opinion(monkeypatch):
    monkeypatch.setenv("QUORATE_CONFIRM", "none")
    assert OmissionKind.ALIASED_OBJECT in doubts(explore(instantiate(Mirror)).omissions)


@pytest.mark.slow
def test_a_check_that_says_little_has_a_doubt():
    assert doubts(explore(instantiate(Idle)).omissions) == [OmissionKind.UNTAKEN_ACTION]
    assert doubts(under_python(under_cpython(Idle)).omissions) == [OmissionKind.UNTAKEN_ACTION]
    assert doubts(explore(instantiate(Copy), properties=[]).omissions) == [OmissionKind.NO_CLAIM]


@pytest.mark.parametrize("engine", ENGINES)
def test_nothing_holds_without_an_initial_state(engine):
    result = ENGINES[engine](instantiate(Unstartable))
    assert result.verdict is Verdict.INCONCLUSIVE
    assert result.reason.startswith(NO_START)


@pytest.mark.slow
def test_a_search_follows_an_exception_into_a_finally():
    for result in explore(instantiate(Closing)), under_python(under_cpython(Closing)):
        assert [violation.property for violation in result.violations] == ["is_open"]


@pytest.mark.slow
def test_a_wrong_translation_of_a_process_does_not_hold(monkeypatch):
    monkeypatch.setattr(Places, "is_settled", lambda *_, **__: True)

    class Skipping(Spec):
        listeners: list[int] = [1, 2]
        last: int = 0

        @action
        def leave(self):
            require(1 in self.listeners)
            self.listeners.remove(1)

        @process
        async def publish(self):
            for listener in self.listeners:
                await point("tell")
                self.last = listener

    assert explore(instantiate(Skipping)).verdict is Verdict.INCONCLUSIVE
    with pytest.warns(PoorCoverageWarning) as caught:
        run_machine(Skipping)
    assert "not translated as CPython runs them" in str(caught[0].message)


@pytest.mark.slow
def test_a_right_translation_of_a_process_is_confirmed():
    result = explore(instantiate(Waiting))
    assert (result.verdict, result.compilation.coroutines.whole) == (Verdict.HOLDS, True)
    assert doubts(result.omissions) == []


def test_a_state_machine_fails_on_a_violation_through_a_shared_object():
    with pytest.raises(PropertyViolated, match=r"(?s)snapshot_stays.*take_snapshot.*write"):
        run_machine(Mirror)


@pytest.mark.slow
@pytest.mark.parametrize("spec", [Copy, Harmless, Waiting])
def test_a_state_machine_does_not_warn_if_cpython_agrees(spec):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        run_machine(spec)
    assert not any("CPython" in str(told.message) for told in caught)


def test_a_state_machine_warns_without_a_second_opinion(monkeypatch):
    monkeypatch.setenv("QUORATE_CONFIRM", "none")
    with pytest.warns(PoorCoverageWarning) as caught:
        run_machine(Mirror)
    assert "quorate.api.check" in str(caught[0].message)


def test_a_state_machine_needs_an_initial_state():
    with pytest.raises(UsageError, match="no initial state"):
        state_machine(Unstartable)


@pytest.mark.slow
@pytest.mark.parametrize(("spec", "expected"), [(Copy, []), (Mirror, [OmissionKind.UNCONFIRMED])])
@pytest.mark.usefixtures("cpython_may_differ")
def test_a_run_that_cpython_does_not_have_is_doubted(spec, expected):
    instance = instantiate(spec)
    trace = conformance.walk(instance.evaluator(), instance.ir, TraceMeta("m"), steps=2, seed=0)
    result = replay(trace, instance.reference(), ir=instance.ir, universe=instance.universe)
    assert doubts(result.omissions) == expected

    fresh = instantiate(spec)
    found = conformance.check_adapter(DirectAdapter(CopyingCode), fresh.reference(), ir=fresh.ir)
    assert doubts(found[1].omissions if found else ()) == expected


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "expected"),
    [(SharingCode, ConformanceVerdict.CONFORMS), (CopyingCode, ConformanceVerdict.DIVERGED)],
)
def test_code_is_compared_with_what_cpython_does(code, expected):
    assert conform(instantiate(InStep), DirectAdapter(code)).agreement is expected


@pytest.fixture
def election(tmp_path, monkeypatch):
    """Load the manual's project with a change in its server."""

    def load(old, new):
        shutil.copytree(Path(scaffolding.__file__).parent / "template", tmp_path / "specs")
        server = tmp_path / "specs/server.py"
        assert old in server.read_text()
        server.write_text(server.read_text().replace(old, new))
        monkeypatch.syspath_prepend(tmp_path / "specs")
        return importlib.import_module("election").Election, importlib.import_module("adapter")

    with forgetting(tmp_path):
        yield load


@pytest.mark.slow
@pytest.mark.parametrize(("peers", "sizes"), [("peers", []), ("peers[:2]", [4])])
def test_conform_tests_larger_instances(election, monkeypatch, peers, sizes):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=16,crashes=0,schedules=0")
    spec, module = election("in self.peers:", f"in self.{peers}:")
    result = conform(instantiate(spec, {"servers": 2}), module.Adapter())
    assert [group.trace.meta.parameters["servers"] for group in result.groups] == sizes
    assert (result.agreement is ConformanceVerdict.CONFORMS) is (not sizes)


@pytest.mark.slow
def test_ir_without_a_class_has_a_doubt_about_larger_instances():
    instance = instantiate(Copy)
    for given, is_doubted in (instance, False), (Instance.from_ir(instance.ir), True):
        result = conform(given, DirectAdapter(CopyingCode))
        assert (OmissionKind.UNRUN_STAGE in doubts(result.omissions(beyond=False))) is is_doubted
