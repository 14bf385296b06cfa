"""The stages of a campaign begin early, and pauses change neither their work nor the result."""

from __future__ import annotations

import multiprocessing
import re
from collections import Counter
from pathlib import Path

import pytest

from quorate import api
from quorate.checkers.code.conformance import turns
from quorate.checkers.code.conformance.overlap.sampling import OverlapSampler
from quorate.tests.api.running.test_campaign import (
    CASHIER,
    RACING,
    conform,
    intercepted_once,
    put_till,
)
from quorate.tests.cli.specs import write
from quorate.tests.depth import when_deep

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
COUNTED = """
        from quorate.support import limits
        limits.time.advance(1)
        limits.time.sessions.value += 1
        return Session()"""


@pytest.fixture
def till(quorate, monkeypatch, manual_clock):
    """Write a project in which each session takes a second, and a claim needs a guard."""
    manual_clock.sessions = multiprocessing.RawValue("q")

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
    pattern = r"(\w+): (\d+)% done, at most (\d+) s left"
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
    assert (found["verdict"], found["groups"]) == ("conforms", [])
    assert "guards" in found["stages"]
