"""Runs commands side by side, prints the output of each when it ends, and adds up the results."""

# ruff: noqa: T201 - it is part of a program

import os
import re
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import dataclass
from tempfile import TemporaryFile

from quorate.support.limits import NO_DEADLINE
from quorate.support.system import usable_cores
from quorate.tests.tiers import timing


@dataclass(frozen=True)
class Job:
    """A command, the units of work that it covers, and an estimate of its processor time.

    A pytest writes the journal's entries for its files. Those of other commands are written here.
    """

    title: str
    command: tuple[str, ...]
    units: tuple[str, ...]
    seconds: float
    is_pytest: bool = False


@dataclass(frozen=True)
class Outcome:
    job: Job
    status: int
    output: str
    seconds: float


def workers():
    return usable_cores() + 1  # many tests wait for a server or a timer


def pytest_job(seconds, options, selection=None):
    """A pytest for the files in `seconds`. `selection` is a shorter way to name the same files."""
    files = tuple(seconds)
    if selection or len(files) <= 2:
        title = " ".join(selection or files)
    else:
        title = f"{files[0]} ... {files[-1]} ({len(files)} files)"
    command = (sys.executable, "-m", "pytest", "-q", *options, *(selection or files))
    return Job(f"pytest {title}", command, files, sum(seconds.values()), is_pytest=True)


def run_jobs(root, jobs, journal, deadline=NO_DEADLINE):
    """Run the longest first, so that the cores finish together. Return the exit status.

    No job starts after the deadline.
    """

    def run_in_time(job):
        return None if deadline.is_over else _run(root, job, journal)

    started = time.monotonic()
    outcomes = []
    pool = ThreadPoolExecutor(workers())
    try:
        longest_first = sorted(jobs, key=lambda job: -job.seconds)
        for done in as_completed([pool.submit(run_in_time, job) for job in longest_first]):
            if outcome := done.result():
                outcomes.append(outcome)
                count = f"[{len(outcomes)} of {len(jobs)}, {outcome.seconds:.0f} processor seconds]"
                print(f"{outcome.job.title} {count}", outcome.output, sep="\n", flush=True)
    finally:
        pool.shutdown(cancel_futures=True)
    _print_totals(outcomes, time.monotonic() - started)
    return 1 if any(outcome.status for outcome in outcomes) else 0


def _run(root, job, journal):
    command = list(job.command)
    if job.is_pytest:
        command += ["-p", timing.__name__, f"--journal={journal}"]
    with TemporaryFile("w+", errors="replace") as log:  # a pipe would wake us for every test
        process = subprocess.Popen(command, cwd=root, stdout=log, stderr=log)
        _, ending, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(ending)
        log.seek(0)
        outcome = Outcome(job, process.returncode, log.read(), usage.ru_utime + usage.ru_stime)
    _complete(journal, outcome)
    return outcome


def _complete(journal, outcome):
    """Write the entries that the job has not written, or that its exit status refutes."""
    job = outcome.job
    if job.is_pytest:
        entries = timing.read(journal)
        seems_well = all(unit in entries and entries[unit].has_passed for unit in job.units)
        if not (outcome.status and seems_well):
            return
    for unit in job.units:
        timing.append(journal, timing.Entry(unit, outcome.seconds, has_passed=not outcome.status))


def _print_totals(outcomes, elapsed):
    totals = Counter()
    for outcome in outcomes:
        if outcome.job.is_pytest:
            for summary in re.findall(r"^(\d+ .*) in [\d.]+s", outcome.output, re.MULTILINE)[-1:]:
                totals.update({word: int(n) for n, word in re.findall(r"(\d+) (\w+)", summary)})
        else:
            totals["failed" if outcome.status else "passed"] += 1
        if outcome.status:
            failures = re.findall(r"^(?:FAILED|ERROR) tests.*", outcome.output, re.MULTILINE)
            print(f"exit status {outcome.status}: {outcome.job.title}", *failures, sep="\n")
    counts = ", ".join(f"{count} {word}" for word, count in sorted(totals.items()))
    processor = sum(outcome.seconds for outcome in outcomes)
    times = f"{elapsed:.2f}s, {processor:.0f} processor seconds"
    print(f"===== {counts or 'nothing ran'} in {times} =====")
