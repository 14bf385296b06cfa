"""`make test-deep`: every test in full, every project of the benchmark, and their mistakes.

A unit of work is a file of tests, a block of generated code, the right code of a project, or one
planted mistake. A round is over when every unit has passed. Until then each sitting leaves a
journal in `out/deep`, and the next one runs only what has not passed.
"""

# ruff: noqa: T201 - it is a program

import argparse
import os
import re
import shutil
import subprocess
import sys
from collections import Counter, defaultdict
from pathlib import Path
from tempfile import TemporaryDirectory

from quorate.benchmarks.mistakes.planting import EXAMPLES, PROJECTS, known_misses, projects_in
from quorate.support.limits import Deadline
from quorate.tests.parts import PARTS, add_shard_option, files_by_part
from quorate.tests.tiers import durations
from quorate.tests.tiers.durations import ROOT
from quorate.tests.tiers.jobs import ADDED_OPTIONS, OUT_OF_TIME, Job, pytest_job, run_jobs
from quorate.tests.tiers.rounds import Round, digest

JOURNALS = ROOT / "out" / "deep"
LONGEST_JOB = 600
GENERATED_CASES = 9_100
TIMED_CASES = range(20_000, 20_500)
NATIVE_CASES = range(30_000, 30_300)
BLOCK = 100  # of those cases
RENAMED_BLOCK = 1_300  # seeds, of which every 26th is also renamed
RENAMED_EVERY = 26

# Guesses for units whose deep run is not recorded.
TIMES_SHALLOW = 8
RIGHT_CODE_SECONDS = 100
MISTAKE_SECONDS = 35
BLOCK_SECONDS = {"seeds": 100, "renamed": 320}


def seconds_of_files():
    shallow = durations.estimates(durations.files_of_tests(ROOT), durations.read(durations.SHALLOW))
    recorded = durations.read(durations.DEEP)
    return {file: recorded.get(file, own * TIMES_SHALLOW) for file, own in shallow.items()}


def jobs_of_tests(seconds, options=()):
    return [
        pytest_job({file: seconds[file] for file in run}, options, settings=["--deep"])
        for files in files_by_part(PARTS, seconds).values()
        for run in durations.cut(files, LONGEST_JOB)
    ]


def jobs_of_projects():
    recorded = durations.read(durations.DEEP)

    def job(path, guess, *arguments):
        unit = path.relative_to(ROOT).as_posix()
        command = (sys.executable, "-m", "quorate.benchmarks.mistakes", "--patient", *arguments)
        return Job(unit, command, (unit,), recorded.get(unit, guess))

    jobs = []
    for project in projects_in([EXAMPLES, PROJECTS]):
        jobs.append(job(project, RIGHT_CODE_SECONDS, "--seeds=1", str(project)))
        for patch in sorted(project.glob("mistakes/*.patch")):
            only = f"--only={patch.stem}"
            jobs.append(job(patch, MISTAKE_SECONDS, "--expect-misses", only, str(project)))
    return jobs


def jobs_of_generated_code():
    recorded = durations.read(durations.DEEP)

    def job(kind, first, count, *options):
        unit = f"tests/checkers/code/generated/{kind}/{first:04}"
        program = "quorate.tests.checkers.code.generated"
        command = (sys.executable, "-m", program, str(first), str(count), "--verbose", *options)
        return Job(unit, command, (unit,), recorded.get(unit, BLOCK_SECONDS[kind]))

    jobs = [job("seeds", first, BLOCK) for first in range(0, GENERATED_CASES, BLOCK)]
    firsts = *TIMED_CASES[::BLOCK], *NATIVE_CASES[::BLOCK]
    jobs += (job("seeds", first, BLOCK, "--fast") for first in firsts)
    options = f"--every={RENAMED_EVERY}", "--rename", "--fast"
    firsts = range(0, GENERATED_CASES, RENAMED_BLOCK)
    jobs += (job("renamed", first, RENAMED_BLOCK // RENAMED_EVERY, *options) for first in firsts)
    return jobs


def narrowed(jobs, wanted, seconds):
    """The jobs with only the wanted units."""
    files = {unit for job in jobs if job.is_pytest for unit in job.units} & wanted
    tests = jobs_of_tests({file: own for file, own in seconds.items() if file in files})
    return tests + [job for job in jobs if not job.is_pytest and wanted.issuperset(job.units)]


def reservations(units, current):
    """A line for each pass that says less than it seems to."""
    entries = current.entries()
    passed = {unit: commit for unit, commit in current.passed().items() if unit in units}
    lines = [_skips(entries[unit]) for unit in passed if entries[unit].skipped]
    known = {unit: commit for unit, commit in passed.items() if re.fullmatch("[0-9a-f]+", commit)}
    failures = {(entry.name, commit) for entry, commit in current.history() if not entry.has_passed}
    repeated = [unit for unit, commit in known.items() if (unit, commit) in failures]
    lines += [f"Failed, and then passed at the same commit: {unit}" for unit in repeated]
    return sorted(lines)


def _skips(entry):
    count = f"{entry.skipped} of {len(entry.cases)}" if entry.skipped < len(entry.cases) else "all"
    return f"Skipped, {count} cases: {entry.name}"


def standing(seconds, current, what="units of the deep suite"):
    """Tell what has passed, what has failed, and what is still to run, by folder."""
    entries = {unit: entry for unit, entry in current.entries().items() if unit in seconds}
    passed = {unit: commit for unit, commit in current.passed().items() if unit in seconds}
    lines = [f"{len(passed)} of {len(seconds)} {what} have passed in this round."]
    lines += [f"  {count} at {commit}" for commit, count in Counter(passed.values()).items()]
    lines += reservations(seconds, current)
    lines += [f"Known to be missed: {unit}" for unit in passed if _is_known_miss(unit)]
    left = defaultdict(list)
    for unit, own in seconds.items():
        if unit not in passed:
            left[_group(unit)].append(own)
    if left:
        minutes = _minutes(map(sum, left.values()))
        lines.append(f"Still to run, with estimates in processor minutes ({minutes} in all):")
        lines += [f"  {len(own):3} in {group} ({_minutes(own)})" for group, own in left.items()]
    lines += [f"Failed: {unit}" for unit in entries if unit not in passed]
    return "\n".join(lines)


def _is_known_miss(unit):
    path = Path(unit)
    return path.suffix == ".patch" and f"{path.parents[1].name}/{path.stem}" in known_misses()


def _group(unit):
    if unit.startswith("tests/"):
        return "/".join(Path(unit).parent.parts[:2])
    return unit.partition("/mistakes/")[0]


def _minutes(seconds):
    return max(1, round(sum(seconds) / 60))


def _commit():
    if not shutil.which("git"):
        return "unknown"
    command = ["git", "describe", "--always", "--dirty", "--exclude=*"]
    described = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    return described.stdout.strip() or "unknown"


def _parser():
    parser = argparse.ArgumentParser(
        prog="quorate.tests.tiers.deep",
        epilog="Other options go to pytest. Then only tests run, and they count for no round.",
        allow_abbrev=False,
    )
    add_shard_option(parser)
    parser.add_argument("--only", nargs="+", default=["."], metavar="PATH", help="units below")
    parser.add_argument("--minutes", type=float, help="start nothing later")
    either = parser.add_mutually_exclusive_group()
    either.add_argument("--list", action="store_true", help="only print what is still to run")
    either.add_argument("--restart", action="store_true", help="forget what has passed")
    parser.add_argument("--record", action="store_true", help="renew the recorded durations")
    return parser


def main(arguments):
    """Return 0 if all chosen units have passed, 1 for a failure, and 3 if some are still to run."""
    parser = _parser()
    given, options = parser.parse_known_args(arguments)
    files = seconds_of_files()
    programs = jobs_of_projects() + jobs_of_generated_code()
    seconds = files | {job.units[0]: job.seconds for job in programs}
    if given.minutes is not None and not given.minutes >= 0:
        parser.error("--minutes cannot be negative")
    for path in given.only:
        if not any((ROOT / unit).is_relative_to(ROOT / path) for unit in seconds):
            parser.error(f"--only {path}: the deep suite has nothing there")
    number, count = given.shard
    jobs = durations.deal(jobs_of_tests(files) + programs, count)[number - 1]
    units = (unit for job in jobs for unit in job.units)
    folders = [ROOT / path for path in given.only]
    wanted = {unit for unit in units if any(map((ROOT / unit).is_relative_to, folders))}
    if not wanted:
        parser.error(f"shard {number} of {count} has none of the chosen units")
    deadline = Deadline(None if given.minutes is None else given.minutes * 60)
    current = Round(JOURNALS, {unit: digest(ROOT / unit) for unit in seconds})
    if given.restart:
        current.forget()
    if given.list:
        chosen = {unit: own for unit, own in seconds.items() if unit in wanted}
        print(standing(chosen, current, "chosen units"))
        return 0
    if options:
        tests = jobs_of_tests({file: own for file, own in files.items() if file in wanted}, options)
        if not tests:
            parser.error(f"{options[0]} is for pytest, and no file of tests is chosen")
        with TemporaryDirectory() as folder:
            return run_jobs(ROOT, tests, Path(folder, "journal.jsonl"), deadline)

    if os.environ.pop(ADDED_OPTIONS, None):
        print(f"{ADDED_OPTIONS} is ignored, since a round takes every case.")
    left = wanted - current.passed().keys()
    print(f"Running {len(left)} of {len(wanted)} chosen units. --restart forgets earlier passes.")
    journal = current.new_journal(_commit())
    try:
        status = run_jobs(ROOT, narrowed(jobs, left, files), journal, deadline)
    finally:
        print(standing(seconds, current))
    if given.record:
        durations.renew(durations.DEEP, current.entries().values(), seconds)
    passed = current.passed().keys()
    if passed >= seconds.keys():
        count = len(reservations(seconds, current))
        but = f", but for what is listed above as skipped or failed ({count})"
        print(f"The deep suite has passed whole{but if count else ''}.", end=" ")
        print("The next run begins a new round.")
        current.forget()
    return status or (0 if passed >= wanted else OUT_OF_TIME)


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)
