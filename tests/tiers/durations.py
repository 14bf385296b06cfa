"""The recorded processor seconds of each file of tests, and ways to divide work by them."""

import math
import statistics
from collections import defaultdict
from pathlib import Path, PurePosixPath

ROOT = Path(__file__).parents[2]
SHALLOW = Path(__file__).with_name("durations.txt")
DEEP = Path(__file__).with_name("deep_durations.txt")
HEADING = "# Processor seconds, with child processes. Generated: see docs/testing.md.\n"
# A file has outgrown its record if it exceeds it both by this factor and by this many seconds.
MAX_GROWTH = 1.5
NOISE = 5.0


def read(record):
    if not record.exists():
        return {}
    lines = record.read_text(encoding="utf-8").splitlines()
    rows = [line.split() for line in lines if not line.startswith("#")]
    return {name: float(seconds) for seconds, name in rows}


def renew(record, entries, names):
    """Record what has passed, keep the other rows, and drop those that are not among `names`."""
    measured = {entry.name: entry.seconds for entry in entries if entry.has_passed}
    seconds = read(record) | measured
    rows = [f"{seconds[name]:7.1f} {name}\n" for name in sorted(names) if name in seconds]
    record.write_text(HEADING + "".join(rows), encoding="utf-8")


def outgrown(entries, recorded):
    """The measured and the expected seconds of files that take much longer than recorded.

    The record may come from a faster machine, so it is scaled by the median of all files. Nothing
    is expected of a file without a record. The largest excess comes first.
    """
    measured = {entry.name: entry.seconds for entry in entries if entry.has_passed}
    ratios = [own / recorded[name] for name, own in measured.items() if recorded.get(name, 0) >= 1]
    slowdown = statistics.median(ratios) if ratios else 1.0
    found = []
    for name, own in measured.items():
        expected = recorded.get(name, 0.0) * slowdown
        if own > max(expected * MAX_GROWTH, expected + NOISE * slowdown):
            found.append((name, own, expected))
    return sorted(found, key=lambda row: row[2] - row[1])


def files_of_tests(root):
    """All files of tests, in the order in which pytest collects them."""
    files = {*root.glob("tests/**/test_*.py"), *root.glob("tests/**/*_test.py")}
    return [file.relative_to(root).as_posix() for file in sorted(files)]


def estimates(files, recorded):
    """The seconds of each file. One that is not recorded yet counts as an average one."""
    usual = statistics.fmean(recorded.values()) if recorded else 1.0
    return {file: recorded.get(file, usual) for file in files}


def cut(seconds, limit):
    """Cut names into runs of neighbours that take about equally long, and at most about `limit`.

    Neighbours share fixtures and translated specs, so they stay together.
    """
    total = sum(seconds.values())
    if total <= limit:
        return [list(seconds)] if seconds else []
    count = math.ceil(total / limit)
    runs = defaultdict(list)
    before = 0.0
    for name, own in seconds.items():
        middle = before + own / 2
        runs[min(int(middle / total * count), count - 1)].append(name)
        before += own
    return list(runs.values())


def deal(jobs, count):
    """Deal jobs to `count` shards: the longest first, each to the shard that has least to do."""
    shards = [[] for _ in range(count)]
    for job in sorted(jobs, key=lambda job: -job.seconds):
        lightest = min(shards, key=lambda shard: sum(job.seconds for job in shard))
        lightest.append(job)
    return shards


def cheapest_of_each_folder(seconds, budget):
    """Choose files within a budget, so that as many folders as possible have one.

    A file's turn comes by the cost of its folder up to and including it.
    """
    spent_in = defaultdict(float)
    turns = {}
    for file in sorted(seconds, key=seconds.get):
        folder = PurePosixPath(file).parent
        spent_in[folder] += seconds[file]
        turns[file] = spent_in[folder]
    chosen = set()
    for file in sorted(turns, key=turns.get):
        if seconds[file] <= budget:
            budget -= seconds[file]
            chosen.add(file)
    return chosen
