"""Runs all tests in parts, each in a pytest of its own: `python -m quorate.tests.parts [OPTIONS]`.

A process that has collected every test, and run thousands, holds millions of objects. Each fork
copies their page tables and each interception scans them, so a campaign of two seconds takes
ten times as long there.
"""

import argparse
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from quorate.tests.tiers import durations, timing
from quorate.tests.tiers.durations import ROOT
from quorate.tests.tiers.jobs import pytest_job, run_jobs, with_added, workers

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


def main(arguments):
    parser = argparse.ArgumentParser(
        prog="quorate.tests.parts", epilog="Other options go to pytest.", allow_abbrev=False
    )
    parser.add_argument("--interpreter", action="store_true", help="only what depends on it")
    parser.add_argument("--record", action="store_true", help="renew the recorded durations")
    parser.add_argument("--journal", type=Path, help="keep the time of every case in this file")
    given, options = parser.parse_known_args(arguments)
    if given.record and (every := with_added(options)):
        parser.error(f"--record is for whole files, and takes no options of pytest: {every[0]}")
    files = durations.files_of_tests(ROOT)
    seconds = durations.estimates(files, durations.read(durations.SHALLOW))
    if given.interpreter:  # CI runs these beside all others, so a cut would gain nothing.
        jobs = jobs_for(INTERPRETER, seconds, options, 1)
    else:
        jobs = jobs_for(PARTS, seconds, options, workers())
    with TemporaryDirectory() as folder:
        journal = (given.journal or Path(folder, "journal.jsonl")).absolute()
        journal.write_bytes(b"")
        status = run_jobs(ROOT, jobs, journal)
        if given.record:
            durations.renew(durations.SHALLOW, timing.read(journal).values(), files)
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
