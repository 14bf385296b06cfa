"""A crash ends the host's jobs in pools."""

from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest

from quorate.checkers.code.interleaving import interleave
from quorate.checkers.code.interleaving.result import SavedSchedule
from quorate.checkers.code.interleaving.running import run
from quorate.harness.event_loop.schedule import RULES, Schedule, ScheduleDecision
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.code.interleaving import dying_jobs
from quorate.tests.depth import by_depth

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("first_failure_is_enough")]


def searched(program, host):
    runs = by_depth(30, 1000)
    return interleave(program, faults=[f"kill={host}"], schedules=runs, workers=1, time_limit=600)


def test_an_answer_before_the_job_has_stored_is_found():
    assert searched(dying_jobs.loses_a_write, "answer_early").verdict == "failed"


@pytest.mark.parametrize(
    ("program", "host"),
    [
        (dying_jobs.fenced, "serve"),
        (partial(dying_jobs.fenced, 0), "serve"),
        (dying_jobs.fenced_in_a_busy_pool, "serve_plainly"),
        (dying_jobs.with_a_waiting_job, "signal_job"),
    ],
)
def test_a_dead_hosts_job_neither_writes_nor_keeps_a_lock_or_a_worker(program, host):
    found = searched(program, host)
    assert found, str(found)
    assert found.faults["kill"]


def test_jobs_go_on_in_a_schedule_of_earlier_rules():
    saved = SavedSchedule.read(Path(__file__).with_name("jobs-rules-3.schedule.json"))
    assert interleave(dying_jobs.fenced, saved=saved).verdict == "failed"
    renumbered = replace(saved, schedule=replace(saved.schedule, rules=RULES))
    stale = interleave(dying_jobs.fenced, saved=renumbered)
    assert stale.ending is None
    assert OmissionKind.STALE_SCHEDULE in [omission.kind for omission in stale.omissions]


def test_a_declared_hosts_job_ends_in_its_wait_unless_the_schedule_is_older():
    program = dying_jobs.waiting_in_a_declared_host
    assert interleave(program, schedules=5, workers=1, time_limit=600).failure is None
    saved = SavedSchedule.read(Path(__file__).with_name("jobs-rules-4.schedule.json"))
    assert interleave(program, saved=saved).verdict == "failed"


class KillingWhilePreempted(DelayChooser):
    """Holds a job up at a point for half a minute, and kills its host meanwhile."""

    def __init__(self, host, point):
        super().__init__(Schedule(faults=(f"kill={host}",), lines=True))
        self.at = f"{host}#1 job 1 point {point}"
        self.kill = ScheduleDecision("", "kill", target=f"{host}#1")
        self.waiting = []

    def point(self, key, is_main):
        if key != self.at:
            return None
        self.at = ""
        self.waiting.append(self.kill)
        return ScheduleDecision(key, "late", 30)

    def turn(self, key, timer):
        return self.waiting.pop() if self.waiting else None


@pytest.mark.parametrize(
    ("program", "host", "point"),
    [
        (dying_jobs.with_a_spinning_job, "stop_job", 2),
        *((partial(dying_jobs.fenced, 0), "serve", point) for point in range(1, 7)),
    ],
)
def test_a_preempted_job_ends_before_the_restart(program, host, point):
    found = run(program, KillingWhilePreempted(host, point), patience=500, limit=20)
    assert found.ending is None
    assert [decision.kind for decision in found.schedule.decisions] == ["late", "kill"]
