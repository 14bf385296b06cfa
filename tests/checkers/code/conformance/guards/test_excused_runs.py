"""The claims are judged in runs that a stage excuses, and in those that only lead to its cases."""

import asyncio
import threading

import pytest

from quorate.checkers.code.conformance import conform
from quorate.harness import Control, Host, StepRefused, outside
from quorate.language import (
    Spec,
    choose,
    crash,
    instantiate,
    invariant,
    request,
    step_property,
    timeout,
    within,
)
from quorate.language.cpython_fallback import under_cpython
from quorate.tests.depth import quick_cases

from .. import test_keys as keys
from .test_guard_histories import Counter, Quorum, broken
from .test_guards import Journal, Server, attached, variant

pytestmark = pytest.mark.usefixtures("shared_interception")


@pytest.fixture(autouse=True)
def few_runs(monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=4,crashes=60,schedules=100")


class Meter(Spec):
    count: int = 0
    cached: int = 0

    @request
    def add(self) -> None:
        within(self.count < 3)
        self.count += 1
        self.cached = self.count

    @crash
    def reboot(self) -> None:
        self.cached = 0

    @invariant
    def not_ahead(self) -> bool:
        return self.cached <= self.count


class Gauge(Server):
    def __init__(self):
        self.count = self.cached = 0

    def add(self):
        self.count += 1
        self.cached = self.count + (self.count == self.is_ahead_at)

    def reboot(self):
        self.cached = 0


async def slowly(session):
    await asyncio.sleep(0.1)
    return Server.project(session)


@pytest.mark.slow
@pytest.mark.parametrize("project", [Server.project, slowly])
@pytest.mark.parametrize("count", [None, 1, 3])
def test_the_states_before_a_crash_are_judged(count, project):
    adapter = attached(variant(Gauge, is_ahead_at=count, project=project), Control.SCHEDULED)
    result = conform(instantiate(Meter, {}), adapter, stages=["crashes"])
    assert result.agreement.value == "conforms"
    assert result.faults.crashes
    assert broken(result) == (["not_ahead"] if count else [])


@pytest.mark.slow
@pytest.mark.parametrize("is_harmful", [False, True])
def test_a_step_that_raises_beyond_a_fixed_size_is_judged(is_harmful):
    def ack(self, replica):
        if len(self.acked | {replica}) > 2:
            self.done = is_harmful
            raise ValueError("only two replicas")
        self.acked.add(replica)

    def apply(self, label, before, after):
        Server.apply(self, label, before, after)
        self.done = after["done"]

    adapter = attached(variant(Counter, ack=ack, apply=apply, hidden=("count", "told")))
    result = conform(instantiate(Quorum, {"replicas": 2}), adapter, stages=["larger"])
    assert result.agreement.value == "conforms"
    assert broken(result) == (["everywhere"] if is_harmful else [])


@pytest.mark.slow
@pytest.mark.parametrize("is_harmful", [False, True])
def test_a_refused_retry_after_a_crash_is_judged(is_harmful):
    async def apply(self, label, before, after):
        if label.action == "reboot":
            Host("gauge").crash()
            return self.reboot()
        with Host("gauge"):
            if self.is_busy:
                self.cached += 9 * is_harmful
                raise StepRefused("busy")
            self.is_busy = True
            await asyncio.sleep(0.1)
            self.is_busy = False
            return self.add()

    session = variant(Gauge, apply=apply, is_ahead_at=None, is_busy=False, hidden=("is_busy",))
    adapter = attached(session, Control.SCHEDULED)
    result = conform(instantiate(Meter, {}), adapter, stages=["crashes"])
    assert broken(result) == (["not_ahead"] if is_harmful else [])


class GrowingJournal(Journal):
    @step_property
    def grows(self, after) -> bool:
        return self.written <= after.written


@pytest.mark.slow
@pytest.mark.parametrize("stage", ["transitions", "guards", "overlaps"])
def test_a_claim_about_steps_is_judged_in_an_excused_step(stage):
    def trim(self, segment):
        self.local.discard(segment)
        if segment not in self.shipped:
            self.written.discard(segment)
            raise variant(StepRefused, partly=True)("too late")

    async def apply(self, label, before, after):
        await asyncio.sleep(0)
        Server.apply(self, label, before, after)

    control = Control.SCHEDULED if stage == "overlaps" else Control.IN_PROCESS
    adapter = attached(variant(trim=trim, apply=apply), control, concurrent=True)
    instance = instantiate(GrowingJournal, {"segments": 1})
    result = conform(instance, adapter, stages=[stage], beyond=stage == "transitions")
    assert result.agreement.value == "conforms"
    assert broken(result) == ["grows"]


def test_an_action_property_is_named_where_time_may_have_added_a_step():
    def trim(self, segment):
        self.local.discard(segment)
        self.written &= self.shipped

    adapter = attached(variant(trim=trim), Control.SCHEDULED)
    result = conform(instantiate(GrowingJournal, {"segments": 1}), adapter, stages=["guards"])
    assert [x.subject for x in result.left_out if x.kind.name == "MERGED_STEPS"] == ["grows"]


class NaturalCounter(keys.Counter):
    @invariant
    def natural(self) -> bool:
        return self.count >= 0


class SpoilsWhenFull(keys.HoldsFive):
    def add(self):
        if len({*self.counts, self.key}) > 5:
            self.counts[min(self.counts)] = -1
        super().add()


class LooseCounter(NaturalCounter):
    """A bound always hides one way to sweep, so no wrong sweep has a verdict."""

    @timeout
    def sweep(self) -> None:
        within(choose([False, True]))
        self.count //= 2


class SweepsBelowZero(keys.Counters):
    def sweep(self):
        super().sweep()
        self.counts[1] = -1


@quick_cases("SpoilsWhenFull-NaturalCounter-FULL-claims1")
@pytest.mark.parametrize(
    ("code", "spec", "excuse", "claims"),
    [
        (keys.HoldsFive, NaturalCounter, "FULL", {}),
        (SpoilsWhenFull, NaturalCounter, "FULL", {"natural": "add"}),
        (SweepsBelowZero, LooseCounter, "DROPPED_KEY_RUNS", {"natural": "sweep"}),
    ],
)
def test_all_keys_are_judged_in_a_run_without_a_verdict(code, spec, excuse, claims):
    with outside.recording() as record:
        found = keys.larger(code(), under_cpython, threshold=5, spec=spec, runs=6)
    assert excuse in [omission.variant.name for omission in found.omissions]
    assert record.broken_claims() == claims


def test_a_search_with_a_record_of_its_own_hands_on_the_broken_claims():
    with outside.recording() as record, outside.recording():
        outside.note_broken(["natural"], "add")
    assert record.broken_claims() == {"natural": "add"}


@pytest.mark.slow
def test_a_failure_stands_if_the_look_after_it_hangs():
    release = threading.Event()

    def write(self, segment):
        self.project = release.wait
        raise StepRefused("broken")

    instance = instantiate(Journal, {"segments": 1})
    adapter = attached(variant(write=write))
    known = set(threading.enumerate())
    result = conform(instance, adapter, stages=["transitions"], step_limit=1)
    release.set()
    for thread in set(threading.enumerate()) - known:
        thread.join()
    assert [found.reason for found in result.divergences] == ["broken"]
