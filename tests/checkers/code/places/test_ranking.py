"""The lines that are named for a step that diverges."""

from __future__ import annotations

import runpy
import sys
from dataclasses import replace
from types import SimpleNamespace

import pytest

from quorate.checkers.code.places.locating import named
from quorate.checkers.code.places.ranking import AgreeingStep, FailingStep, RefusedStep, ranked
from quorate.checkers.code.places.statements import executions
from quorate.harness import Control
from quorate.harness.lockstep.line_tracing import LineTracer, mismatches
from quorate.tests.cli.specs import edited

LEASE = """
class Server:
    def __init__(self, name="a", saved=None):
        self.name = name
        self.owner = saved
        self.count = 0

    def lend(self, client):
        if client == "banned":
            return False
        if self.owner is not None:
            return False
        self.owner = client
        self.count += 1
        return True

    def give_back(self):
        self.count -= 1
        self.owner = None

    def project(self):
        return {"owner": self.owner, "count": self.count}
"""
DATABASE = """
import sqlite3
from contextlib import contextmanager


class Server:
    def __init__(self):
        self.db = sqlite3.connect(":memory:", isolation_level=None)
        self.db.execute("CREATE TABLE seats AS SELECT 0 AS sold")
        self.committed = 0

    def run(self, query):
        self.db.execute(query)

    @contextmanager
    def transaction(self):
        self.run("BEGIN")
        yield
        self.run("COMMIT")

    def sell(self):
        with self.transaction():
            self.run("UPDATE seats SET sold = sold + 2")

    def sell_plainly(self):
        self.db.execute("BEGIN")
        self.db.execute("UPDATE seats SET sold = sold + 2")
        self.db.commit()

    def project(self):
        if not self.db.in_transaction:
            (self.committed,) = self.db.execute("SELECT sold FROM seats").fetchone()
        return {"sold": self.committed}
"""
FREE = {"owner": None, "count": 0}
LENT = {"owner": "b", "count": 1}


@pytest.fixture
def take(tmp_path):
    """Take steps, each a call and the spec's state after it. Return the run and its last step."""

    def take(code, *steps):
        (file := tmp_path / "server.py").write_text(code)
        server = runpy.run_path(str(file))["Server"]()
        adapter = SimpleNamespace(control=Control.IN_PROCESS, start=lambda *_: server)
        tracer = LineTracer(adapter, lambda code: code.co_filename == str(file))
        tracer.start({}, ())
        visits = [[]]
        outer = sys.gettrace()
        for call, expected in steps:
            before = server.project()
            visits.append([])
            tracer.record(visits[-1], expected)
            sys.settrace(tracer.entered)
            try:
                eval(f"server.{call}", {"server": server})
                has_failed = False
            except TypeError:
                has_failed = True
            finally:
                sys.settrace(outer)
        due = mismatches(expected, before)
        wrong = mismatches(expected, server.project())
        action = call.partition("(")[0]
        return executions(visits), FailingStep(len(steps), action, due, wrong, has_failed)

    return take


def _texts(*evidence) -> list[str]:
    return [next(line.described()).partition(", in ")[2] for line in named(ranked(*evidence))]


def _last(run):
    return [one for one in run if one.step == run[-1].step]


@pytest.mark.parametrize("wrong", ["self.count -= 2", "self.count -= 0", "self.count -= None"])
def test_lines_about_other_variables_are_not_named(take, wrong):
    code = edited(LEASE, ("self.count -= 1", wrong))
    assert _texts(*take(code, ("lend('b')", LENT), ("give_back()", FREE))) == [
        f"give_back: {wrong}"
    ]


def test_a_line_that_only_logs_is_not_named(take):
    logs = "self.owner = client\n        logging.info('lent to %s', self.owner)"
    code = "import logging" + edited(LEASE, ("self.owner = client", logs))
    run, failing = take(code, ("lend('b')", LENT), ("__init__()", {"owner": "b", "count": 0}))
    assert [x for x in _texts(run, replace(failing, restarts=True)) if "logging" in x] == []


def test_a_value_that_a_restart_loses_is_blamed_on_its_write_and_its_restoring(take):
    run, failing = take(LEASE, ("lend('b')", LENT), ("__init__()", {"owner": "b", "count": 0}))
    assert _texts(run, replace(failing, restarts=True)) == [
        "lend: self.owner = client",
        "__init__: self.owner = saved",
    ]


@pytest.mark.parametrize("call", ["sell()", "sell_plainly()"])
def test_a_change_that_shows_at_a_commit_is_blamed_on_the_request(take, call):
    (line,) = _texts(*take(DATABASE, (call, {"sold": 1})))
    assert "UPDATE seats" in line


def test_a_missing_write_names_the_function(take):
    code = edited(LEASE, ("self.count -= 1", "pass"))
    assert _texts(*take(code, ("lend('b')", LENT), ("give_back()", FREE))) == [
        "give_back: an update of `count` may be missing in this function"
    ]


def test_a_write_that_is_right_at_other_times_lacks_a_check(take):
    code = edited(LEASE, ("if self.owner is not None:\n            return False", "pass"))
    right, step = take(code, ("lend('b')", LENT))
    run, failing = take(code, ("lend('b')", LENT), ("lend('c')", LENT))
    (line,) = named(ranked(run, failing, [AgreeingStep("lend", step.due, right)]))
    assert (line.text, line.missing) == ("def lend(self, client):", "a check")


@pytest.mark.parametrize(
    ("is_alike", "text"),
    [(True, "if self.owner == client:"), (False, "a check may be missing in this function")],
)
def test_a_check_that_serves_another_guard_is_innocent(take, is_alike, text):
    code = edited(LEASE, ("self.owner is not None", "self.owner == client"))
    refused, _ = take(code, ("lend('b')", LENT), ("lend('b')", LENT))
    run, failing = take(code, ("lend('b')", LENT), ("lend('c')", LENT))
    failing = replace(failing, unchecked=frozenset({"owner"}))
    assert _texts(run, failing, [], [RefusedStep(is_alike, _last(refused))]) == [f"lend: {text}"]
