"""`make test-quick`: the rules of the repository, new files, and the cheapest of each folder."""

# ruff: noqa: T201 - it is a program

import sys
from collections import Counter
from pathlib import Path
from tempfile import TemporaryDirectory

from quorate.tests.tiers import durations
from quorate.tests.tiers.durations import ROOT
from quorate.tests.tiers.jobs import pytest_job, run_jobs, with_added, workers

ALWAYS = "tests/meta/"
BUDGET = 100  # recorded processor seconds, beside ALWAYS
# A file was recorded after others had imported and compiled much of what it needs.
COLD_START = 0.3


def chosen(seconds, budget):
    """The seconds of the files that the quick tier takes."""
    others = {
        file: own + COLD_START for file, own in seconds.items() if not file.startswith(ALWAYS)
    }
    cheapest = durations.cheapest_of_each_folder(others, budget)
    return {file: own for file, own in seconds.items() if file in cheapest or file not in others}


def left_out(seconds, taken):
    """Tell how many files of each top folder did not run."""
    every = Counter(map(_top_folder, seconds))
    missing = Counter(_top_folder(file) for file in seconds if file not in taken)
    lines = [f"Left out: mypy, and {missing.total()} of {every.total()} files of tests."]
    lines += [f"  {count:3} of {every[top]:3} in {top}" for top, count in sorted(missing.items())]
    lines.append("`make test-changed` runs those near your changes, and `make test` all.")
    return "\n".join(lines)


def _top_folder(file):
    return "/".join(Path(file).parent.parts[:2])


def main(options):
    recorded = durations.read(durations.SHALLOW)
    seconds = durations.estimates(durations.files_of_tests(ROOT), recorded)
    cheap = chosen(seconds, BUDGET)
    taken = {file: own for file, own in seconds.items() if file in cheap or file not in recorded}
    print(f"Running {len(taken)} files of tests.", flush=True)
    runs = durations.cut(taken, sum(taken.values()) / workers())
    jobs = [pytest_job({file: taken[file] for file in run}, options) for run in runs]
    with TemporaryDirectory() as folder:
        status = run_jobs(ROOT, jobs, Path(folder, "journal.jsonl"))
    print(left_out(seconds, taken))
    if every := with_added(options):
        print("The options of pytest may have left out more:", *every)
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
