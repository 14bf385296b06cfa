"""Independent runs of a spec that follows one key, against one copy of the code."""

import ast
import json
import shutil
import sys
from collections import defaultdict

import pytest

from quorate.benchmarks.mistakes.planting import PROJECTS, planted
from quorate.checkers.code.conformance.larger import run_larger
from quorate.checkers.code.conformance.larger.keys.constants import followed_key, key_constant
from quorate.checkers.code.conformance.larger.keys.search import replayed
from quorate.checkers.code.judge.keys import (
    KeyJudge,
    KeyMismatch,
    Undecidable,
)
from quorate.harness import Control, StepRefused
from quorate.language import (
    Spec,
    choose,
    crash,
    instantiate,
    parameter,
    request,
    require,
    timeout,
    within,
)
from quorate.language.cpython_fallback import under_cpython
from quorate.support.errors import UsageError
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.code.conformance.test_larger import made
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import quick_cases, shallow_cases
from quorate.traces.trace import Outcome

__all__ = ["intercepted_once", "own_imports", "quorate"]


class Counter(Spec):
    """One of many counters. A sweep halves it, and a reboot keeps it."""

    max_count: int = parameter(1)
    max_sweeps: int = parameter(1)
    count: int = 0
    sweeps: int = 0

    @request
    def add(self) -> None:
        within(self.count < self.max_count)
        self.count += 1

    @request
    def read(self) -> int:
        return self.count

    @timeout
    def sweep(self) -> None:
        if self.count:
            within(self.sweeps < self.max_sweeps)
            self.sweeps += 1
            self.count //= 2

    @crash
    def reboot(self) -> None:
        pass


class Counters:
    """Code that is its own adapter and session."""

    control = Control.SCHEDULED
    shared_steps = ("sweep",)

    def start(self, parameters, flaws):
        session = type(self)()
        session.counts = defaultdict(int)
        session.key = 0
        return session

    def select_key(self, key):
        self.key = key

    def apply(self, label, before, after):
        return getattr(self, label.action)()

    def add(self):
        self.counts[self.key] += 1

    def read(self):
        return self.counts.get(self.key, 0)

    def sweep(self):
        for key in self.counts:
            self.counts[key] //= 2

    def reboot(self):
        pass

    def project(self):
        return {"count": self.counts.get(self.key, 0)}

    def close(self):
        pass


class SweepsOne(Counters):
    def sweep(self):
        if any(self.counts.values()):
            self.counts[max(self.counts, key=self.counts.get)] //= 2


class DropsOthers(Counters):
    def add(self):
        self.counts = defaultdict(int, {self.key: self.counts[self.key] + 1})


class AddsToAll(Counters):
    def add(self):
        for key in {*self.counts, self.key}:
            self.counts[key] += 1


class AddsOnlyToFirst(Counters):
    def add(self):
        if self.key == next(iter(self.counts), self.key):
            super().add()


class ReadsHighest(Counters):
    def read(self):
        return max(self.counts.values(), default=0)


class ReadsOnePage(Counters):
    def reboot(self):
        self.counts = defaultdict(int, list(self.counts.items())[:5])


class HoldsFive(Counters):
    def add(self):
        if len({*self.counts, self.key}) > 5:
            raise StepRefused("full")
        super().add()


def larger(code, make=instantiate, threshold=0, spec=Counter, runs=24):
    small = [{"max_count": 1, "max_sweeps": 1}]
    return run_larger(
        lambda one: made(make, spec, **one), small, code, (), runs=runs, threshold=threshold
    )


@pytest.mark.slow
@shallow_cases("Counters-under_cpython", "SweepsOne-instantiate")
@pytest.mark.parametrize("make", [instantiate, under_cpython])
@pytest.mark.parametrize("code", [Counters, SweepsOne])
def test_a_shared_step_may_serve_all_keys_or_some(code, make):
    found = larger(code(), make)
    assert (found.finding, found.omissions, found.keys) == (None, (), 3)


@quick_cases("DropsOthers-0-actions0")
@pytest.mark.parametrize(
    ("code", "threshold", "actions"),
    [
        (DropsOthers, 0, ["add", "add"]),
        (AddsToAll, 0, ["add", "add"]),
        (AddsOnlyToFirst, 0, ["add", "add"]),
        (ReadsHighest, 0, ["add", "read"]),
        (ReadsOnePage, 5, ["add"] * 6 + ["reboot"]),
    ],
)
def test_a_mistake_between_keys_is_shrunk_and_repeats(code, threshold, actions):
    instance, group = larger(code(), threshold=threshold).finding
    keys = group.trace.meta.keys
    assert [label.action for _, label in keys.steps] == actions
    assert keys.count == max(2, threshold + 1)
    assert instance.parameters["max_sweeps"] == 1
    assert replayed(group.trace, instance, code(), ()).outcome is Outcome.STATE_MISMATCH
    assert replayed(group.trace, instance, Counters(), ()).outcome is Outcome.REPRODUCED


class GuardedReboot(Counter):
    @crash
    def reboot(self) -> None:
        require(self.count != 1)
        self.count = 0


class GuardedSweep(Counter):
    @timeout
    def sweep(self) -> None:
        require(self.count != 1)
        self.count = 0


class ClearsAtReboot(Counters):
    def reboot(self):
        self.counts.clear()


class ClearsAtSweep(Counters):
    def sweep(self):
        self.counts.clear()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "code"), [(GuardedReboot, ClearsAtReboot), (GuardedSweep, ClearsAtSweep)]
)
def test_a_shared_step_waits_until_all_keys_allow_it(spec, code):
    found = larger(code(), under_cpython, spec=spec, runs=120)
    assert (found.finding, found.omissions, found.keys) == (None, (), 3)


class Owned(Counter):
    """Only a key that has counted allows a reboot."""

    @request
    def add(self) -> None:
        self.count = 1

    @timeout
    def sweep(self) -> None:
        pass

    @crash
    def reboot(self) -> None:
        require(self.count == 1)


@pytest.mark.slow
def test_a_shared_step_that_some_key_always_forbids_is_named():
    class OneOwner(Counters):
        shared_steps = ("add",)

        def add(self):
            self.counts[0] = 1

        def sweep(self):
            pass

    found = larger(OneOwner(), under_cpython, spec=Owned)
    assert found.finding is None
    assert found.omissions == (OmissionKind.UNSHARED_STEP.of("reboot"),)


class Growing(Counter):
    """A sweep may add one, which the bound hides for a key at the highest count."""

    @timeout
    def sweep(self) -> None:
        self.count += choose(range(2))
        within(self.count <= self.max_count)


@pytest.mark.parametrize(
    ("counts", "blamed"), [((2, 0), None), ((1, 7), 1), ((2, 7), 1)], ids=["cut", "other", "both"]
)
def test_a_bound_excuses_only_the_key_that_has_reached_it(counts, blamed):
    judge = KeyJudge(made(instantiate, Growing), Counters(), ["sweep"])
    keys = [[judge.begun((1, 0))], [judge.begun((0, 0))]]
    label = judge.steps((0, 0), "sweep")[0][0].label
    views = [{"count": count} for count in counts]
    with pytest.raises((KeyMismatch, Undecidable)) as raised:
        judge.judged(keys, 1, label, views, None)
    assert getattr(raised.value, "key", None) == blamed


class Hidden(Counter):
    """The code does not show `sweeps`, so 20 states fit a key after a sweep."""

    @timeout
    def sweep(self) -> None:
        self.sweeps = choose(range(20))
        self.count //= 2


@pytest.mark.slow
def test_a_run_without_a_verdict_is_named():
    found = larger(Counters(), under_cpython, spec=Hidden)
    (omission,) = found.omissions
    assert (found.finding, omission.kind) == (None, OmissionKind.UNDECIDED_RUN)
    assert "more than 16 states" in str(omission)


@pytest.mark.slow
def test_a_refusal_among_many_keys_is_a_doubt():
    found = larger(HoldsFive(), threshold=5)
    assert found.finding is None
    assert [one.kind for one in found.omissions] == [OmissionKind.FULL]


@pytest.mark.slow
def test_a_step_for_all_keys_that_is_not_declared_gets_advice():
    class Undeclared(Counters):
        shared_steps = ()

    assert "list it in `shared_steps`" in larger(Undeclared()).finding.group.first.reason


@pytest.mark.slow
def test_a_wrong_declaration_is_an_error():
    class Misspelt(Counters):
        shared_steps = ("swep",)

    class Unselecting(Counters):
        select_key = None

    with pytest.raises(UsageError, match="swep"):
        larger(Misspelt())
    assert larger(Unselecting()).finding.group.first.outcome is Outcome.ADAPTER_ERROR


@pytest.mark.parametrize(
    ("source", "found"),
    [
        ("PATH = '/a'\nserver.lookup(PATH)\nleases.get(PATH)", "PATH = '/a'"),
        ("USER, SID = 'ann', 's1'\nlogin(SID, USER)\nrows[SID]", "SID = 's1'"),
        ("USER = 'ann'\nlogin(USER)", ""),
    ],
)
def test_the_followed_key_is_a_constant_that_is_passed_and_looked_up(source, found):
    assert key_constant(ast.parse(source)) == found


def test_a_session_that_can_select_keys_is_named_as_well():
    assert followed_key(sys.modules[__name__]) == "key 0"


@pytest.mark.slow
def test_the_commands_name_the_declaration_and_save_and_replay_a_failure(
    quorate, tmp_path, monkeypatch
):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=24,states=100")
    folder = planted(PROJECTS / "metadata", "all_leases_dropped", tmp_path)
    against = "--against", "service-expiry"
    monkeypatch.chdir(folder)

    def run(*words):
        ran = quorate(*words)
        return ran.status, " ".join((ran.out + ran.err).split())

    conform = "conform", "metadata", *against, "--stages", "larger", "--workers", "1"
    adapter = folder / "adapter.py"
    whole = adapter.read_text()
    adapter.write_text(whole.replace("shared_steps =", "unused ="))
    status, text = run(*conform)
    assert (status, "a second key beside `key 0`" in text) == (0, True)
    adapter.write_text(whole)
    status, text = run(*conform)
    assert (status, ": lookup(client1) 2 key" in text) == (1, True), text
    (trace,) = folder.glob("quorate-traces/*.json")
    assert run("replay", str(trace), *against)[0] == 1
    shutil.copy(PROJECTS / "metadata" / "service.py", folder)
    adapter.write_text(whole.replace("plays =", "unused ="))
    status, text = run("replay", str(trace), *against)
    assert (status, "the adapter has played tick() without the code" in text) == (3, True)
    adapter.write_text(whole)
    assert run("replay", str(trace), *against)[0] == 0
    document = json.loads(trace.read_text())
    document["#meta"]["keys"]["steps"][0]["key"] = 7
    trace.write_text(json.dumps(document))
    status, text = run("replay", str(trace), *against)
    assert (status, "a key from 0 to 1" in text) == (2, True)


def test_an_interrupt_in_any_repetition_keeps_the_failure(monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt

    monkeypatch.setattr(f"{replayed.__module__}.KeyTester.repeated", interrupt)
    found = larger(DropsOthers(), under_cpython, runs=6)
    assert found.finding is not None
    assert list(map(str, found.omissions)) == ["interrupted"]
