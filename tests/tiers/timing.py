"""A plugin of pytest that appends a line of JSON to `--journal FILE` for each file that has run.

Seconds are processor time, with that of all child processes that have ended. A server that lives
as long as the pytest does is counted for its last file.
"""

import json
import os
from collections import Counter
from dataclasses import asdict, dataclass, field
from pathlib import Path
from resource import RUSAGE_CHILDREN, RUSAGE_SELF, getrusage

import pytest


@dataclass
class Entry:
    """The result of a file of tests, or of another unit of work. `cases` has seconds by name."""

    name: str
    seconds: float = 0.0
    has_passed: bool = True
    skipped: int = 0
    cases: dict[str, float] = field(default_factory=dict)


def append(journal, entry):
    """Several processes share a journal, so a line is written in one call."""
    descriptor = os.open(journal, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
    try:
        os.write(descriptor, f"{json.dumps(asdict(entry))}\n".encode())
    finally:
        os.close(descriptor)


def read(journal):
    """The last entry of each name. A line that was cut short does not count."""
    if not journal.exists():
        return {}
    *lines, _ = journal.read_text(encoding="utf-8").split("\n")
    starts = [line.rfind('{"name": ') for line in lines]  # after what another writer has left torn
    entries = [Entry(**json.loads(line[start:])) for line, start in zip(lines, starts, strict=True)]
    return {entry.name: entry for entry in entries}


def processor_seconds():
    usages = map(getrusage, (RUSAGE_SELF, RUSAGE_CHILDREN))
    return sum(usage.ru_utime + usage.ru_stime for usage in usages)


class Timing:
    def __init__(self, journal):
        self.journal = journal
        self.entries = {}
        self.cases_left = Counter()

    def entry_of(self, node):
        name = node.nodeid.partition("::")[0]
        return self.entries.setdefault(name, Entry(name))

    @pytest.hookimpl(wrapper=True)
    def pytest_make_collect_report(self, collector):
        started = processor_seconds()
        report = yield
        if isinstance(collector, pytest.Module):
            entry = self.entry_of(collector)
            entry.seconds += processor_seconds() - started
            if not report.passed:
                entry.has_passed = report.skipped
                entry.skipped += report.skipped
                append(self.journal, entry)
        return report

    def pytest_collection_finish(self, session):
        self.cases_left.update(self.entry_of(item).name for item in session.items)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item):
        started = processor_seconds()
        result = yield
        seconds = processor_seconds() - started
        entry = self.entry_of(item)
        entry.seconds += seconds
        entry.cases[item.nodeid.partition("::")[2]] = round(seconds, 3)
        self.cases_left[entry.name] -= 1
        if not self.cases_left[entry.name]:
            append(self.journal, entry)
        return result

    def pytest_runtest_logreport(self, report):
        entry = self.entry_of(report)
        entry.skipped += report.skipped
        if report.failed:
            entry.has_passed = False


class UnderWay:
    """Keeps a file for as long as the tests run. If they are broken off, it stays."""

    def __init__(self, path):
        self.path = path
        self.is_broken_off = False

    def pytest_sessionstart(self):
        self.path.touch()

    def pytest_keyboard_interrupt(self):  # also called for `pytest.exit`
        self.is_broken_off = True

    def pytest_sessionfinish(self):
        if not self.is_broken_off:
            self.path.unlink()


def pytest_addoption(parser):
    parser.addoption("--journal", metavar="FILE", help="append the result and time of each file")
    parser.addoption("--under-way", type=Path, metavar="FILE", help="keep it until the tests end")


def pytest_configure(config):
    if hasattr(config, "workerinput"):  # xdist's workers see only some cases
        return
    if journal := config.getoption("--journal"):
        config.pluginmanager.register(Timing(os.path.abspath(journal)))
    if sign := config.getoption("--under-way"):
        config.pluginmanager.register(UnderWay(sign))
