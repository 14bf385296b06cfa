"""Runs all tests in parts, each in a pytest of its own: `python -m quorate.tests.parts [OPTIONS]`.

A process that has collected every test, and run thousands, holds millions of objects. Each fork
copies their page tables and each interception scans them, so a campaign of two seconds takes
ten times as long there.
"""

# ruff: noqa: T201 - it is a program

import argparse
import re
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from quorate.tests.tiers import durations, timing
from quorate.tests.tiers.durations import ROOT
from quorate.tests.tiers.jobs import pytest_job, run_jobs, with_added, workers

LAST_JOURNAL = ROOT / "out" / "journal.jsonl"

# Folders below `tests`. Those of one part share their translations of built-in instances.
PARTS = (
    "implementations integrations invariants models corpus api/catalog",
    "api",
    "api/functions",
    "api/judging",
    "runtime support",
    "checkers/code/interleaving",
    "language",
    "checkers/specs",
    "checkers/specs/explorer",
    "api/running",
    "checkers/code/conformance",
    "checkers/code",
    "cli",
    "cli/commands",
    ".",
    "cli/terminal",
    "docs",
    "harness",
    "harness/nodes harness/servers",  # Their libraries double the objects of a process.
    "meta",
    "cli/scaffolding",
)

# With `--interpreter`: the tests of code that reads bytecode, frames and annotations, patches the
# standard library, or forks. CI also runs these on the newest Python.
INTERPRETER = (
    (
        "language/test_spellings.py language/test_patches.py language/test_reference.py"
        " language/process/test_meaning.py checkers/specs/cpython api/cache/test_digests.py"
    ),
    (
        "harness support checkers/code/conformance/test_crashes.py"
        " checkers/code/conformance/test_commits.py checkers/code/interleaving/test_seen.py"
        " checkers/code/interleaving/test_threads.py"
        " checkers/code/interleaving/reduction checkers/code/interleaving/test_points.py"
        " checkers/code/interleaving/test_waking.py"
    ),
    "api/functions/test_callers.py api/notebook",
)


def selection(part, parts):
    """The arguments of pytest for a part: its folders, without those below that have a part."""
    own = _paths(part)
    every = [path for other in parts for path in _paths(other)]
    below = [path for path in every if any(folder in path.parents for folder in own)]
    return [*map(str, own), *(f"--ignore={path}" for path in below)]


def _paths(part):
    return [Path("tests", name) for name in part.split()]


def files_by_part(parts, seconds):
    """The seconds of each part's files. A file belongs to the nearest folder that is listed."""
    owners = {path: part for part in parts for path in _paths(part)}
    found = {part: {} for part in parts}
    for file, own in seconds.items():
        listed = [path for path in (Path(file), *Path(file).parents) if path in owners]
        if listed:
            found[owners[listed[0]]][file] = own
    return found


def jobs_for(parts, seconds, options, processes):
    """A job for each part. A part that would keep the other processes waiting is cut."""
    by_part = files_by_part(parts, seconds)
    share = sum(sum(files.values()) for files in by_part.values()) / processes
    jobs = []
    for part, files in by_part.items():
        runs = durations.cut(files, share)
        if len(runs) == 1:
            jobs.append(pytest_job(files, options, selection(part, parts)))
        else:
            jobs += [pytest_job({file: files[file] for file in run}, options) for run in runs]
    return jobs


def shard_of(parts, seconds, number, count):
    """The seconds of the files in one of `count` shards.

    Whole parts are dealt, and by the record alone, so that machines with different numbers of
    cores agree on who runs what.
    """
    jobs = jobs_for(parts, seconds, [], 1)
    files = {file for job in durations.deal(jobs, count)[number - 1] for file in job.units}
    return {file: own for file, own in seconds.items() if file in files}


def add_shard_option(parser):
    parser.add_argument("--shard", type=_shard, default=(1, 1), metavar="K/N", help="one of N")


def _shard(text):
    numbers = re.fullmatch(r"(\d+)/(\d+)", text)
    if not numbers or not 1 <= int(numbers[1]) <= int(numbers[2]):
        raise argparse.ArgumentTypeError(f"{text!r} is no shard: write 2/8 for the second of eight")
    return int(numbers[1]), int(numbers[2])


def report_growth(journal, recorded):
    """Name the files that have outgrown their record. Time never fails a run."""
    if outgrown := durations.outgrown(timing.read(journal).values(), recorded):
        print("These files have outgrown their recorded durations: see docs/testing.md.")
    for file, measured, expected in outgrown:
        record = f"{expected:.0f} expected" if file in recorded else "not recorded"
        print(f"{measured:5.0f} processor seconds, {record}: {file}")


def _parser():
    parser = argparse.ArgumentParser(
        prog="quorate.tests.parts", epilog="Other options go to pytest.", allow_abbrev=False
    )
    add_shard_option(parser)
    parser.add_argument("--interpreter", action="store_true", help="only what depends on it")
    parser.add_argument("--journal", type=Path, help="keep the time of every case in this file")
    either = parser.add_mutually_exclusive_group()
    either.add_argument("--record", action="store_true", help="renew the recorded durations")
    either.add_argument(
        "--record-from", nargs="+", type=Path, metavar="JOURNAL", help="the same, and run nothing"
    )
    return parser


def main(arguments):
    parser = _parser()
    given, options = parser.parse_known_args(arguments)
    if given.record and (every := with_added(options)):
        parser.error(f"--record is for whole files, and takes no options of pytest: {every[0]}")
    files = durations.files_of_tests(ROOT)
    if given.record_from:
        if empty := [journal for journal in given.record_from if not timing.read(journal)]:
            parser.error(f"--record-from: {empty[0]} is missing or empty")
        for journal in given.record_from:
            durations.renew(durations.SHALLOW, timing.read(journal).values(), files)
        return 0
    recorded = durations.read(durations.SHALLOW)
    parts = INTERPRETER if given.interpreter else PARTS
    seconds = shard_of(parts, durations.estimates(files, recorded), *given.shard)
    if not seconds:
        parser.error(f"--shard: this one is empty, since there are only {len(parts)} parts")
    # CI runs the tests of the interpreter beside others, so a cut would gain nothing.
    jobs = jobs_for(parts, seconds, options, 1 if given.interpreter else workers())
    with TemporaryDirectory() as folder:
        journal = (given.journal or Path(folder, "journal.jsonl")).absolute()
        journal.write_bytes(b"")
        status = run_jobs(ROOT, jobs, journal)
        if given.record:
            durations.renew(durations.SHALLOW, timing.read(journal).values(), files)
        elif not given.interpreter and not with_added(options):
            report_growth(journal, recorded)
            LAST_JOURNAL.parent.mkdir(exist_ok=True)
            LAST_JOURNAL.write_bytes(journal.read_bytes())
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
