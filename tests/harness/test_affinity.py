"""The threads of a run share a core. Neither the program nor later work can tell."""

import asyncio
import os
from pathlib import Path

import pytest

from quorate.checkers.code.interleaving.running import run
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once

__all__ = ["intercepted_once"]

CORES = os.sched_getaffinity(0) if hasattr(os, "sched_getaffinity") else set()
pytestmark = pytest.mark.skipif(len(CORES) < 2, reason="there is no choice of cores")


def as_the_kernel_says():
    lines = Path("/proc/thread-self/status").read_text().splitlines()
    return next(line.split()[1] for line in lines if line.startswith("Cpus_allowed_list"))


def seen_by_a_job_and_the_loop(look):
    seen = []

    async def program():
        seen.extend([await asyncio.to_thread(look), look()])

    assert run(program, DelayChooser(Schedule.fixed()), patience=1000, limit=600).ending is None
    return seen


@pytest.mark.slow
def test_a_job_runs_on_the_core_of_the_loop():
    in_job, in_loop = seen_by_a_job_and_the_loop(as_the_kernel_says)
    assert in_job == in_loop
    assert int(in_job) in CORES
    assert os.sched_getaffinity(0) == CORES


@pytest.mark.slow
def test_the_program_is_told_of_all_cores():
    assert seen_by_a_job_and_the_loop(lambda: os.sched_getaffinity(0)) == [CORES, CORES]
