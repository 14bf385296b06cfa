"""The stages of a campaign begin early, and pauses change neither their work nor the result.

The time limit is blamed for all the work that it has cut, and for no other.
"""

from __future__ import annotations

import multiprocessing
import re
from collections import Counter
from pathlib import Path

import pytest

from quorate import api
from quorate.checkers.code.conformance import turns
from quorate.checkers.code.conformance.guards import stage as guard_stage
from quorate.checkers.code.conformance.guards import tester as guards
from quorate.checkers.code.conformance.guards.record import GuardCoverage
from quorate.checkers.code.conformance.larger import stage as larger
from quorate.checkers.code.conformance.overlaps import search as running
from quorate.checkers.code.conformance.runner import scheduled
from quorate.checkers.code.conformance.sampling.sampler import OverlapSampler
from quorate.checkers.code.conformance.sampling.states import GraphStates
from quorate.checkers.code.conformance.transitions.search import TransitionTester
from quorate.checkers.code.interleaving import Interleaving
from quorate.checkers.code.stages import progress_line
from quorate.harness.lockstep.runner import Runner
from quorate.harness.lockstep.timeouts import StopReason
from quorate.support import limits
from quorate.support.limits import Deadline
from quorate.tests.api.running.test_campaign import (
    CASHIER,
    RACING,
    conform,
    intercepted_once,
    put,
    put_till,
    said,
)
from quorate.tests.cli.specs import write
from quorate.tests.depth import when_deep
from quorate.tests.meta.repository import imports_of

pytestmark = pytest.mark.slow

__all__ = ["intercepted_once"]

STAGES = ["transitions", "crashes", "overlaps", "larger", "guards"]
RIGHT = CASHIER.replace("            await asyncio.sleep(0.001)\n", "").replace(
    "        if", "        await asyncio.sleep(0.001)\n        if"
)
FORGETS = RIGHT.replace('self.disk["till"].append(coin)', 'self.disk["till"] = [coin]')
KEEPS_ITS_LOCK = """
import asyncio, threading

LOCK = threading.Lock()

class Cashier:
    def __init__(self, disk):
        self.disk = disk

    async def pay(self, coin):
        await asyncio.sleep(0.001)
        assert LOCK.acquire(blocking=False)
        self.disk["purse"].remove(coin)
        self.disk["till"].append(coin)
        LOCK.release()
"""
AMPLE = "--workers", 1, "--time-limit", 100_000
FORGETS_AT_SECOND_BOOT = RIGHT.replace(
    "self.disk = disk",
    "self.disk = disk\n        if len(BOOTS.setdefault(id(disk), [disk])) > 2: disk['till'] = []"
    "\n        BOOTS[id(disk)].append(disk)",
).replace("import asyncio", "import asyncio\nBOOTS = {}")
COUNTED = """
        from quorate.support import limits
        limits.time.advance(1)
        limits.time.sessions.value += 1
        return Session()"""


@pytest.fixture
def till(quorate, monkeypatch, manual_clock):
    """Write a project in which each session takes a second, and a claim needs a guard."""
    manual_clock.sessions = multiprocessing.RawValue("q")
    monkeypatch.setattr(turns, "GRACE_PERIOD", 1e9)  # The watchdog's ticks come in real time.

    def put(store):
        put_till(monkeypatch, store, 1)
        monkeypatch.setenv("QUORATE_COUNTS", "runs=7,crashes=24,schedules=24,guard_steps=100")
        adapter = Path("adapter.py").read_text().replace("\n        return Session()", COUNTED)
        write(Path(), "adapter.py", adapter)
        claim = "return len(self.purse) + len(self.till) == 2"
        spec = Path("shelf.py").read_text().replace(claim, f"{claim} and self.paid <= 2")
        spec = spec.replace("    crashes: int = 0\n", "    crashes: int = 0\n    paid: int = 0\n")
        spec = spec.replace("purse.remove(coin)", "purse.discard(coin)\n        self.paid += 1")
        write(Path(), "shelf.py", spec)

    return put


def outcome(found):
    keys = "verdict", "stage", "covered", "larger", "guards", "crash_points", "doubts"
    failures = [(group["step"], group["reason"], group["length"]) for group in found["groups"]]
    if failures:
        return found["stage"], failures
    return {key: found[key] for key in (*keys, "tried", "stages")}


@pytest.mark.parametrize("workers", [1, *when_deep(2)])
@pytest.mark.parametrize(
    ("store", "stage"),
    [(RIGHT, None), (FORGETS, "transitions"), (CASHIER, "crashes"), (RACING, "overlaps")],
    ids=["right", "forgets", "half", "racing"],
)
def test_pauses_change_nothing(quorate, till, monkeypatch, manual_clock, store, stage, workers):
    paused = Counter()
    take = turns.Turns.take

    def noted(self, task, *later, **options):
        take(self, task, *later, **options)
        paused[task.part.work.stage.value] += not task.is_done

    till(store)
    monkeypatch.setattr(turns.Turns, "take", noted)
    words = "--workers", workers, "--time-limit", 100_000
    whole = conform(quorate, *words)
    sessions = manual_clock.sessions.value
    assert (whole["stage"], paused.total()) == (stage, 0)

    monkeypatch.setattr(turns, "FIRST_SHARE", 1e-9)
    assert outcome(conform(quorate, *words)) == outcome(whole)
    if stage is None:
        assert paused == {**dict.fromkeys(STAGES, 1), "guards": 0}
        # The overlaps have judged a case of their own.
        assert 0 <= manual_clock.sessions.value - 2 * sessions <= 2 * workers


def test_a_search_that_has_paused_does_not_sample_its_cases_again(quorate, till, monkeypatch):
    samples = Counter()

    def count(name):
        sample = getattr(OverlapSampler, name)

        def counted(self):
            samples[name, self._states] += 1
            return sample(self)

        monkeypatch.setattr(OverlapSampler, name, counted)

    till(RIGHT)
    count("_pairs")
    count("_crashes")
    monkeypatch.setattr(turns, "FIRST_SHARE", 1e-9)
    conform(quorate, "--workers", 1, "--time-limit", 100_000)
    paired = {states for name, states in samples if name == "_pairs"}
    assert set(samples.values()) == {1}
    assert paired == {states for name, states in samples if name == "_crashes"} != set()


def test_a_short_campaign_keeps_time_for_the_guards_and_begins_the_rest_early(till):
    till(RIGHT)
    heard = []
    result = api.conform("shelf", workers=1, time_limit=80, progress=heard.append)
    pattern = r"(\w+): (\d+)% done, (\d+) s to the time limit"
    lines = [line.groups() for text in heard if (line := re.match(pattern, str(text)))]
    left_at_start = {stage: int(left) for stage, _, left in reversed(lines)}
    assert result.evidence.result.is_cut_short
    assert sorted(left_at_start) == sorted(STAGES)
    assert left_at_start.pop("guards") > 5
    assert min(left_at_start.values()) > 40
    assert int(lines[-1][1]) > int(lines[0][1]) == 0


@pytest.mark.parametrize("store", [CASHIER, RACING], ids=["half", "racing"])
def test_fail_fast_ends_a_search_within_steps(quorate, till, manual_clock, store):
    till(store)
    words = "--workers", 1, "--time-limit", 100_000
    whole = conform(quorate, *words)
    sessions = manual_clock.sessions.value
    found = conform(quorate, *words, "--fail-fast")
    assert (found["verdict"], found["stage"]) == ("diverged", whole["stage"])
    assert manual_clock.sessions.value < 2 * sessions


@pytest.mark.parametrize("seconds", [100_000, *when_deep(80), 30])
def test_no_stage_meets_a_lock_that_a_forbidden_step_has_kept(quorate, till, monkeypatch, seconds):
    till(KEEPS_ITS_LOCK)
    monkeypatch.setattr(turns, "FIRST_SHARE", 1e-9)
    found = conform(quorate, "--workers", 1, "--time-limit", seconds)
    assert (found["verdict"], found["groups"]) == ("inconclusive", [])
    assert "undecided_step" in [doubt["kind"] for doubt in found["doubts"]]
    assert "guards" in found["stages"]


@pytest.mark.parametrize("workers", [1, *when_deep(2)])
def test_a_stage_that_its_deadline_has_cut_goes_on_to_the_same_end(
    quorate, till, monkeypatch, workers
):
    taken = Counter()
    take = turns.Turns.take

    def briefly(self, task, turn):
        taken[task] += 1
        take(self, task, turn._replace(deadline=Deadline(4)) if taken[task] < 3 else turn)

    till(RIGHT)
    words = "--workers", workers, "--time-limit", 100_000
    whole = conform(quorate, *words)
    monkeypatch.setattr(turns.Turns, "take", briefly)
    found = conform(quorate, *words)
    assert max(taken.values()) > 2
    assert late(found) == ([], [])
    assert found["larger"]["runs"] == whole["larger"]["runs"]
    for key in ("covered", "crash_points", "doubts"):
        assert found[key] == whole[key]


def test_a_campaign_that_is_cut_short_has_used_its_time(quorate, till, monkeypatch):
    till(RIGHT)
    monkeypatch.setenv("QUORATE_COUNTS", "runs=7,crashes=3,schedules=5000,guard_steps=10")
    clock = Deadline()
    ends = []
    search = running.OverlapTester.searched

    def to_the_deadline(tester, states, schedules, seconds, **options):
        """The time that passes in a worker is lost to the manual clock."""
        found = search(tester, states, schedules, seconds, **options)
        limits.time.advance(seconds * tester.share)
        ends.append(clock.elapsed)
        return found

    monkeypatch.setattr(running.OverlapTester, "searched", to_the_deadline)
    monkeypatch.setattr(running, "interleave", slow_runs)
    found = conform(quorate, "--workers", 1, "--time-limit", 900)
    assert late(found) == (["overlapping steps"], [])
    assert ends[-1] > 890


def slow_runs(*_, **__):
    return Interleaving(schedules=1)


@pytest.mark.parametrize(
    ("store", "stage"),
    [(FORGETS_AT_SECOND_BOOT, "larger"), (CASHIER, "crashes"), (RACING, "overlaps")],
    ids=["larger", "crashes", "overlaps"],
)
def test_an_interrupt_keeps_the_failure_that_is_being_shrunk(
    quorate, till, monkeypatch, store, stage
):
    interrupts = [KeyboardInterrupt]

    def tell(_, detail=""):
        if "shrinking" in detail and interrupts:
            raise interrupts.pop()

    till(store)
    monkeypatch.setattr(GraphStates, "has_shortest_ways", False)
    monkeypatch.setattr(turns.Turns, "tell", tell)
    found = conform(quorate, *AMPLE, "--stages", stage)
    assert (found["verdict"], found["stage"]) == ("diverged", stage)
    assert found["reasons"] == ["interrupted"]


def test_no_stage_imports_another():
    folder = Path(turns.__file__).parent
    for stage in STAGES:
        others = tuple(f"{turns.__package__}.{other}." for other in STAGES if other != stage)
        files = list((folder / stage).rglob("*.py"))
        targets = {found.target for file in files for found in imports_of(folder.parents[2], file)}
        assert f"{turns.__package__}.campaign_work" in targets
        assert not [target for target in targets if f"{target}.".startswith(others)]


def late(found):
    return said(found, "cut_short"), said(found, "untested_work")


@pytest.fixture
def then_late(monkeypatch, manual_clock):
    """Let the time run out while a function returns. The overtime is still to come."""
    monkeypatch.setattr(turns, "OVERTIME", 1e9)

    def patch(owner, name, change=lambda result: result):
        work = getattr(owner, name)

        def slowly(*given, **options):
            result = work(*given, **options)
            manual_clock.advance(1_000_000)
            return change(result)

        monkeypatch.setattr(owner, name, slowly)

    return patch


@pytest.mark.parametrize("stage", ["transitions", "overlaps"])
def test_transitions_are_not_late_if_none_is_left(quorate, till, then_late, stage):
    till(RIGHT)
    then_late(Runner, "watch", lambda _: StopReason.LATE)
    found = conform(quorate, *AMPLE, "--stages", stage)
    assert (found["verdict"], late(found)) == ("conforms", ([], []))


@pytest.mark.parametrize(("lacking", "cut"), [(0, []), (1, ["overlapping steps"])])
def test_overlaps_are_late_only_if_a_schedule_is_left(
    quorate, till, then_late, monkeypatch, lacking, cut
):
    search = running.interleave

    def fewer(*given, schedules, **options):
        return search(*given, schedules=schedules - lacking, **options)

    till(RIGHT)
    monkeypatch.setattr(running, "interleave", fewer)
    then_late(running, "interleave")
    found = conform(quorate, *AMPLE, "--stages", "overlaps")
    assert (found["verdict"], late(found)) == ("conforms", (cut, []))


def test_work_that_a_failure_has_left_paused_is_not_late(quorate, till, monkeypatch):
    till(FORGETS_AT_SECOND_BOOT)
    monkeypatch.setattr(turns, "FIRST_SHARE", 1e-9)
    found = conform(quorate, *AMPLE, "--fail-fast")
    assert (found["stage"], late(found), found["overlaps"]["notes"]) == ("larger", ([], []), [])


def test_a_search_in_fewer_runs_of_larger_instances_is_late(quorate, till, then_late, monkeypatch):
    till(RIGHT)
    monkeypatch.setenv("QUORATE_COUNTS", "runs=40,crashes=1")
    then_late(larger, "run_larger")
    found = conform(quorate, *AMPLE, "--stages", "crashes,larger")
    assert late(found) == (["crashes inside steps"], ["lost answers to commits"])


def test_a_stage_that_had_time_for_one_instance_is_not_untested(quorate, monkeypatch):
    results = iter([GuardCoverage(steps=9), GuardCoverage(is_late=True)])
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0")
    monkeypatch.setattr(
        guard_stage.GuardTester, "coverage", lambda *_: next(results, GuardCoverage(is_late=True))
    )
    put("clearing", "many")
    assert late(conform(quorate)) == (["guards"], [])


def test_a_stage_without_time_had_something_to_try_and_has_tried_nothing(
    quorate, till, monkeypatch
):
    till(RIGHT)
    monkeypatch.setattr(guards.GuardTester, "_drive", lambda *_, **__: StopReason.LATE)
    found = conform(quorate, *AMPLE, "--stages", "guards")
    assert found["reasons"] == ["time ran out before anything was tried"]
    assert found["tried"] == "nothing was tried"


def test_a_stage_that_is_not_selected_is_no_part_of_the_progress(till):
    till(RIGHT)
    heard = []
    api.conform("shelf", workers=1, stages=["overlaps"], time_limit=1e5, progress=heard.append)
    lines = [line for line in map(str, heard) if "% done" in line]
    assert lines[0].startswith("overlaps: 0% done")


def test_progress_does_not_promise_an_end_at_the_time_limit(manual_clock):
    deadline = Deadline(10)
    assert progress_line("crashes", 0.5, deadline) == "crashes: 50% done, 10 s to the time limit"
    manual_clock.advance(11)
    assert progress_line("crashes", 0.5, deadline) == "crashes: 99% done, past the time limit"


def test_a_paused_instance_goes_on_although_the_needed_one_is_late(quorate, monkeypatch):
    drive = TransitionTester.drive

    def drive_all_but_the_first(tester, deadline, pause):
        if tester.explored.name == first.setdefault("name", tester.explored.name):
            tester.ended = StopReason.LATE
        else:
            drive(tester, deadline, pause)

    first = {}
    monkeypatch.setenv("QUORATE_COUNTS", "runs=1,guard_steps=0")
    monkeypatch.setattr(TransitionTester, "drive", drive_all_but_the_first)
    monkeypatch.setattr(turns, "FIRST_SHARE", 1e-12)
    put("clearing", "large")
    _, large = conform(quorate, *AMPLE)["instances"]
    assert large["driven"] == large["edges"]


def test_after_the_time_limit_no_search_in_a_larger_instance_begins(
    quorate, till, monkeypatch, manual_clock
):
    late = []
    take = turns.Turns.take

    def noted(self, task, turn):
        if self._work.deadline.is_over:
            late.append(task.part)
        is_larger = task.part.work.stage.value == "larger"
        if not (is_larger and self._work.is_small):  # Slow code finishes no run in the small pass.
            take(self, task, turn)
        if is_larger and not self._work.is_small:
            manual_clock.advance(100_000)

    till(RIGHT)
    monkeypatch.setattr(turns.Turns, "take", noted)
    found = conform(quorate, *AMPLE)
    assert late[-1].is_final
    assert not [part for part in late if part.is_in_larger]
    assert "cut short by the time limit" in str(found["doubts"])


@pytest.mark.parametrize("seconds", [4, *when_deep(3, 6, 8)])
def test_a_campaign_ends_soon_after_its_limit_and_has_tried_the_guards(
    quorate, till, monkeypatch, seconds
):
    till(RIGHT)
    monkeypatch.setenv("QUORATE_COUNTS", "runs=7,crashes=500,schedules=500,guard_steps=100")
    adapter = Path("adapter.py").read_text().replace("advance(1)", "advance(0.05)")
    write(Path(), "adapter.py", adapter)
    monkeypatch.setattr(larger, "run_larger", until_the_deadline)
    clock = Deadline()
    found = conform(quorate, "--workers", 1, "--time-limit", seconds)
    cut_short, untested = late(found)
    assert clock.elapsed < seconds + 2
    assert "overlapping steps" in cut_short
    assert "guards" not in untested


def until_the_deadline(*_, deadline, **__):
    limits.time.advance(max(deadline.remaining, 0))
    return larger.LargerRuns(is_complete=False)


@pytest.mark.parametrize(
    ("store", "stage", "untested"),
    [(RIGHT, None, ["crashes inside steps"]), (RACING, "overlaps", [])],
    ids=["right", "racing"],
)
def test_work_that_looks_at_no_deadline_is_cancelled_in_time_for_the_later_stages(
    quorate, till, monkeypatch, manual_clock, store, stage, untested
):
    def for_ever(*_):
        manual_clock.advance(95_000)
        while True:
            pass

    till(store)
    monkeypatch.setattr(turns, "GRACE_PERIOD", 0)
    monkeypatch.setattr(OverlapSampler, "_crashes", for_ever)
    found = conform(quorate, *AMPLE, "--stages", "transitions,crashes,overlaps")
    assert (found["stage"], late(found)) == (stage, ([], untested))


def test_a_failure_is_shrunk_and_reported_although_time_is_up(
    quorate, till, monkeypatch, then_late
):
    till(RACING)
    monkeypatch.setattr(turns, "GRACE_PERIOD", 0)
    then_late(running.OverlapTester, "_failures")
    monkeypatch.setattr(turns, "OVERTIME", 0)
    found = conform(quorate, *AMPLE, "--stages", "overlaps")
    assert (found["verdict"], found["stage"]) == ("diverged", "overlaps")


HOLDS_A_FILE = """
import pathlib
from quorate.support import limits

OPEN = pathlib.Path("open").absolute()

class Session(Session):
    def __init__(self):
        OPEN.touch(exist_ok=False)
        limits.time.linger()
        super().__init__()

    def close(self): OPEN.unlink()
"""


def test_a_turn_that_overruns_still_closes_its_session(quorate, till, monkeypatch, manual_clock):
    polls = multiprocessing.RawValue("q")  # of the campaign, since a session began to linger
    stages = []
    tell = turns.Turns.tell

    def linger():
        if "crashes" in stages and not polls.value:
            polls.value = 1
            while polls.value < 4:
                pass

    def polled(self, detail=""):
        stages.append(self._current.part.work.stage.value)
        if polls.value == 1:
            manual_clock.advance(95_000)
        if polls.value:
            polls.value += 1
        tell(self, detail)

    till(RIGHT)
    write(Path(), "adapter.py", Path("adapter.py").read_text() + HOLDS_A_FILE)
    manual_clock.linger = linger
    monkeypatch.setattr(scheduled, "_RUN", 100_000)  # The session is slow, but not stuck.
    monkeypatch.setattr(turns, "GRACE_PERIOD", 0)
    monkeypatch.setattr(turns.Turns, "tell", polled)
    found = conform(quorate, *AMPLE)
    assert polls.value >= 4
    assert (found["verdict"], found["groups"]) == ("conforms", [])


@pytest.mark.parametrize("stop", ["pause", "sample"])
def test_an_instance_that_waits_for_a_late_one_is_late_too(
    quorate, monkeypatch, manual_clock, stop
):
    drive = TransitionTester.drive

    def briefly(tester, deadline, pause):
        """Each stops after a walk or its sample, and then the time is up."""
        if tester.explored.name == "many":
            tester.sample = None
            drive(tester, deadline, Deadline(0))
            tester.ended = StopReason.LATE
        else:
            drive(tester, deadline, Deadline(0) if stop == "pause" else pause)
            manual_clock.advance(1_000_000)

    put("many", "large")
    monkeypatch.setattr(f"{TransitionTester.__module__}._WORTH_A_SAMPLE", 0)
    monkeypatch.setattr(TransitionTester, "drive", briefly)
    found = conform(quorate, *AMPLE, "--stages", "transitions")
    cut = ["transitions of many", "transitions of large"]
    assert (found["verdict"], late(found)) == ("conforms", (cut, []))
