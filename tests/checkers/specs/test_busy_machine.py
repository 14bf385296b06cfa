"""The second opinion has a budget of CPU time, so a busy machine causes no doubt."""

import os
import signal
import sys
import time

import pytest

from quorate.checkers.result import SecondOpinion
from quorate.checkers.specs.second_opinion.background import awaited
from quorate.support.limits import LimitReached
from quorate.support.processes import BackgroundTask


class SlowTask:
    """Gets a share of a core, and needs some seconds of it."""

    is_running = True
    is_held_up = False
    cpu_time = 0.0

    def __init__(self, share, needed):
        self.share = share
        self.needed = needed

    def result(self, seconds):
        self.cpu_time += seconds * self.share
        if self.cpu_time < self.needed:
            raise LimitReached
        return SecondOpinion()

    def close(self):
        self.is_running = False


@pytest.mark.parametrize(
    ("share", "needed", "is_given_up"),
    [(0.05, 3, False), (0.05, 30, True), (1, 30, True), (0, 3, True)],
)
def test_a_comparison_is_given_up_only_if_it_is_too_costly_or_stuck(share, needed, is_given_up):
    opinion = awaited(SlowTask(share, needed), 1, SecondOpinion)
    assert bool(opinion.obstacle) is is_given_up


class StarvedTask(SlowTask):
    """Gets no core at all during its first two waits."""

    is_held_up = True
    waits = 0

    def result(self, seconds):
        self.waits += 1
        return super().result(seconds if self.waits > 2 else 0)


def test_a_comparison_that_waits_for_a_core_is_not_stuck():
    assert not awaited(StarvedTask(1, 3), 1, SecondOpinion).obstacle


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells what a process waits for")
def test_a_suspended_task_is_held_up_and_a_sleeping_one_is_not():
    suspended = BackgroundTask(lambda: os.kill(os.getpid(), signal.SIGSTOP))
    sleeping = BackgroundTask(lambda: time.sleep(600))
    try:
        for _ in range(3000):
            if not sleeping.is_held_up:
                break
            time.sleep(0.01)
        assert (suspended.is_held_up, sleeping.is_held_up) == (True, False)
    finally:
        suspended.close()
        sleeping.close()
