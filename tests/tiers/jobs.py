"""Runs commands side by side, prints the output of each when it ends, and adds up the results."""

# ruff: noqa: T201 - it is part of a program

import os
import re
import signal
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import dataclass, replace
from pathlib import Path
from tempfile import TemporaryDirectory, TemporaryFile

import pytest

from quorate.support.limits import NO_DEADLINE
from quorate.support.system import usable_cores
from quorate.tests.tiers import timing

ADDED_OPTIONS = "PYTEST_ADDOPTS"
OUT_OF_TIME = 3


@dataclass(frozen=True)
class Job:
    """A command, the units of work that it covers, and an estimate of its processor time.

    A pytest writes the journal's entries for its files. Those of other commands are written here.
    `has_options` tells that the user's options of pytest may leave cases out.
    """

    title: str
    command: tuple[str, ...]
    units: tuple[str, ...]
    seconds: float
    is_pytest: bool = False
    has_options: bool = False


@dataclass(frozen=True)
class Outcome:
    job: Job
    status: int
    output: str
    seconds: float
    unfinished: tuple[str, ...] = ()
    is_empty: bool = False  # a pytest whose files were all skipped or deselected

    @property
    def has_failed(self):
        """A test can end its process with any status, so 0 alone is no pass."""
        return bool(self.unfinished) or not (self.status == 0 or self.is_empty)


def workers():
    usual = usable_cores() + 1  # many tests wait for a server or a timer
    return int(os.environ.get("QUORATE_TEST_WORKERS") or usual)


def with_added(options):
    """All options that a pytest would get from the user."""
    return [*os.environ.get(ADDED_OPTIONS, "").split(), *options]


def pytest_job(seconds, options, selection=None, *, settings=()):
    """A pytest for the files in `seconds`. `selection` is a shorter way to name the same files.

    `options` are the user's, and `settings` the tier's own.
    """
    files = tuple(seconds)
    if selection or len(files) <= 2:
        title = " ".join(selection or files)
    else:
        title = f"{files[0]} ... {files[-1]} ({len(files)} files)"
    command = (sys.executable, "-m", "pytest", "-q", *settings, *options, *(selection or files))
    total = sum(seconds.values())
    has_options = bool(with_added(options))
    return Job(f"pytest {title}", command, files, total, is_pytest=True, has_options=has_options)


def run_jobs(root, jobs, journal, deadline=NO_DEADLINE):
    """Run the longest first, so that the cores finish together. Return the exit status.

    No job starts after the deadline, and then the status is `OUT_OF_TIME` unless one has failed.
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
    if any(outcome.has_failed for outcome in outcomes):
        return 1
    if len(outcomes) < len(jobs):
        print(f"Time ran out before {len(jobs) - len(outcomes)} of {len(jobs)} jobs had started.")
        return OUT_OF_TIME
    is_chosen_away = [outcome.is_empty and outcome.job.has_options for outcome in outcomes]
    return 1 if outcomes and all(is_chosen_away) else 0


def _run(root, job, journal):
    if job.is_pytest:
        with TemporaryDirectory() as folder:
            sign = Path(folder, "under-way")
            plugin = ["-p", timing.__name__, f"--journal={journal}", f"--under-way={sign}"]
            outcome = _outcome(root, job, plugin)
            return _held_to_journal(journal, outcome, is_broken_off=sign.exists())
    outcome = _outcome(root, job, [])
    if outcome.status != -signal.SIGINT:
        _enter(journal, outcome)
    return outcome


def _outcome(root, job, options):
    with TemporaryFile("w+", errors="replace") as log:  # a pipe would wake us for every test
        process = subprocess.Popen([*job.command, *options], cwd=root, stdout=log, stderr=log)
        _, ending, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(ending)
        log.seek(0)
        return Outcome(job, process.returncode, log.read(), usage.ru_utime + usage.ru_stime)


def _held_to_journal(journal, outcome, *, is_broken_off):
    """Find the files that have not run to their end, and refute passes by a later failure."""
    job = outcome.job
    entries = timing.read(journal)
    has_cases = any(entries[unit].cases for unit in job.units if unit in entries)
    if outcome.status == pytest.ExitCode.NO_TESTS_COLLECTED and not has_cases:
        outcome = replace(outcome, is_empty=True)
    if missing := tuple(unit for unit in job.units if unit not in entries):
        is_chosen_away = job.has_options and not is_broken_off
        return outcome if is_chosen_away else replace(outcome, unfinished=missing)
    has_failed_file = not all(entries[unit].has_passed for unit in job.units)
    is_explained = has_failed_file and outcome.status == pytest.ExitCode.TESTS_FAILED
    if outcome.has_failed and not is_explained:
        _enter(journal, outcome)
    return outcome


def _enter(journal, outcome):
    for unit in outcome.job.units:
        timing.append(journal, timing.Entry(unit, outcome.seconds, not outcome.has_failed))


def _print_totals(outcomes, elapsed):
    totals = Counter()
    for outcome in outcomes:
        if outcome.job.is_pytest:
            summaries = re.findall(r"^(?:=+ )?(\d+ .*) in [\d.]+s", outcome.output, re.MULTILINE)
            for summary in summaries[-1:]:
                totals.update({word: int(n) for n, word in re.findall(r"(\d+) (\w+)", summary)})
        else:
            totals["failed" if outcome.status else "passed"] += 1
        totals.update("unfinished files" for _ in outcome.unfinished)
        if outcome.has_failed:
            failures = re.findall(r"^(?:FAILED|ERROR) tests.*", outcome.output, re.MULTILINE)
            failures += [f"UNFINISHED {file}" for file in outcome.unfinished]
            print(f"exit status {outcome.status}: {outcome.job.title}", *failures, sep="\n")
    counts = ", ".join(f"{count} {word}" for word, count in sorted(totals.items()))
    processor = sum(outcome.seconds for outcome in outcomes)
    times = f"{elapsed:.2f}s, {processor:.0f} processor seconds"
    print(f"===== {counts or 'nothing ran'} in {times} =====")
