"""A flaw lets a cancelled job be picked. The code picks the oldest job, which a set hides."""

from pathlib import Path

import pytest

from quorate.tests.checkers.code.conformance.transitions import test_background as outbox
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write

__all__ = ["intercepted_once", "own_imports", "quorate"]

SPEC = """
from quorate.language import *

class Jobs(Spec):
    picks_any: bool = flaw("a cancelled job may be picked")
    waiting: set[int] = set()
    cancelled: set[int] = set()
    started: set[int] = set()

    def candidates(self) -> set[int]:
        return self.waiting if self.picks_any else self.waiting - self.cancelled

    @request
    def add(self, job: Annotated[int, between(0, 1)]) -> None:
        require(not self.started and job not in self.waiting)
        self.waiting.add(job)

    @request
    def cancel(self) -> None:
        require(len(self.waiting) == 2 and not self.started)
        self.cancelled.add(1)

    @request
    def pick(self) -> None:
        require(not self.started and self.candidates())
        self.started.add(choose(self.candidates()))

    @invariant
    def only_wanted_jobs_start(self) -> bool:
        return not self.started & self.cancelled
""".replace("from quorate", "from typing import Annotated\nfrom quorate")
CODE = """
class Board:
    def __init__(self):
        self.waiting, self.cancelled, self.started = [], set(), set()

    def add(self, job):
        self.waiting.append(job)

    def cancel(self):
        self.cancelled.add(1)

    def pick(self):
        wanted = [job for job in self.waiting if job not in self.cancelled]
        self.started.add({pick})
"""
ADAPTER = """
from board import Board
from quorate.harness.system import System, host

class Adapter(System):
    @host
    def board(self):
        return Board()

    def add(self, job):
        self.board.add(job)

    def cancel(self):
        self.board.cancel()

    def pick(self):
        self.board.pick()

    def project(self):
        return {x: set(getattr(self.board, x)) for x in ("waiting", "cancelled", "started")}
"""
FIXED = "replay", "quorate-traces", "--against", "adapter.py:Adapter", "--fixed", "--json", "-"


def finding(ran):
    return ran.status, ran.json["traces"][0]["evidence"]


@pytest.mark.parametrize(
    ("pick", "expected"),
    [
        ("self.waiting[0]", (1, "flawed")),
        ("self.waiting[-1]", (1, "flawed")),
        ("wanted[0]", (0, "correct")),
        ("wanted[-1]", (0, "correct")),
        ("min(self.waiting)", (0, "correct")),
    ],
)
def test_the_code_is_cleared_only_if_no_history_leads_it_to_the_violation(quorate, pick, expected):
    write(Path(), "board.py", CODE.format(pick=pick))
    write(Path(), "adapter.py", ADAPTER)
    assert quorate("check", write(Path(), "jobs.py", SPEC), "--flaw", "picks_any").status == 1
    ran = quorate(*FIXED)
    assert finding(ran) == expected, ran


@pytest.mark.parametrize(("pick", "status"), [("self.waiting[0]", 1), ("min(self.waiting)", 0)])
@pytest.mark.slow
def test_a_mistake_of_the_design_itself_is_followed_too(quorate, pick, status):
    write(Path(), "board.py", CODE.format(pick=pick))
    write(Path(), "adapter.py", ADAPTER)
    wrong = SPEC.replace("if self.picks_any", "if True")
    assert quorate("check", write(Path(), "jobs.py", wrong)).status == 1
    ran = quorate(*FIXED)
    assert ran.status == status, ran


@pytest.mark.parametrize(("pick", "status"), [("self.waiting[0]", 1), ("wanted[0]", 0)])
@pytest.mark.slow
def test_other_ways_into_the_loop_of_a_lasso_are_tried(quorate, pick, status):
    write(Path(), "board.py", CODE.format(pick=pick))
    write(Path(), "adapter.py", ADAPTER)
    spec = write(Path(), "jobs.py", SPEC.replace("@invariant", "@eventually_always"))
    assert quorate("check", spec, "--flaw", "picks_any").status == 1
    ran = quorate(*FIXED)
    assert ran.status == status, ran


@pytest.mark.parametrize(("removes", "status"), [("self.waiting.remove(job)", 0), ("pass", 1)])
@pytest.mark.slow
def test_a_choice_that_only_the_correct_design_explains_is_no_mistake(quorate, removes, status):
    picks = "self.started.add(choose(self.candidates()))"
    moves = "if not self.picks_any:\n            self.waiting -= self.started"
    spec = SPEC.replace(picks, f"{picks}\n        {moves}")
    spec = spec.replace("self.started & self.cancelled", "self.started & self.waiting")
    spec = spec.replace("waiting: set[int] = set()", "waiting: set[int] = {0, 1}")
    code = CODE.format(pick="job := max(wanted)").replace("= [], ", "= [0, 1], ")
    write(Path(), "board.py", f"{code}        {removes}\n")
    write(Path(), "adapter.py", ADAPTER)
    assert quorate("check", write(Path(), "jobs.py", spec), "--flaw", "picks_any").status == 1
    ran = quorate(*FIXED)
    assert ran.status == status, ran


MODULE = """
---- MODULE Jobs ----
CONSTANT Removes
VARIABLES waiting, started
Init == waiting = {0, 1} /\\ started = {}
Pick == /\\ started = {}
        /\\ started' \\in {{job} : job \\in waiting}
        /\\ waiting' = IF Removes THEN waiting \\ started' ELSE waiting
Apart == started \\cap waiting = {}
====
"""
MANIFEST = """
model = { name = "jobs", spec = "Jobs.tla", title = "Jobs" }
instances = [
    { name = "small", cfg = "Jobs.cfg" },
    { name = "keeps", cfg = "Keeps.cfg", expected = "violated", violates = "Apart" },
]
"""


@pytest.mark.parametrize(
    ("removes", "expected"), [("self.waiting.remove(job)", (0, "correct")), ("pass", (1, "flawed"))]
)
@pytest.mark.slow
def test_a_choice_of_a_module_needs_no_label(quorate, removes, expected):
    write(Path(), "Jobs.tla", MODULE)
    write(Path(), "Jobs.manifest.toml", MANIFEST)
    for name, value in ("Jobs", "TRUE"), ("Keeps", "FALSE"):
        checks = "INVARIANT Apart CHECK_DEADLOCK FALSE"
        write(Path(), f"{name}.cfg", f"INIT Init NEXT Pick CONSTANT Removes = {value} {checks}")
    code = CODE.format(pick="job := max(wanted)").replace("= [], ", "= [0, 1], ")
    write(Path(), "board.py", f"{code}        {removes}\n")
    picks = ADAPTER[: ADAPTER.index("    def add")] + ADAPTER[ADAPTER.index("    def pick") :]
    write(Path(), "adapter.py", picks.replace('"cancelled", ', ""))
    assert "violated" in quorate("check", "Jobs.tla", "--instance", "keeps").out
    ran = quorate(*FIXED)
    assert finding(ran) == expected, ran


GUARD = "        require(order in self.pending)\n"
DRAINED = """
    def has_work(self) -> bool:
        return bool(self.pending)

    @leads_to(when=has_work)
    def drained(self) -> bool:
        return not self.pending
"""
WAITS = (
    DRAINED.join([outbox.SPEC, ""])
    .replace(
        GUARD, f"{GUARD}        require(not self.waits or len(self.pending | self.sent) > 1)\n"
    )
    .replace("    pending:", '    waits: bool = flaw("it waits for a full batch")\n    pending:')
)


@pytest.mark.parametrize(
    ("batch", "expected"),
    [("batch", (0, "correct")), ("batch if len(self.rows) > 1 else ()", (1, "flawed"))],
)
def test_background_work_that_is_stuck_is_not_cleared(quorate, batch, expected):
    write(Path(), "shop.py", outbox.CODE.replace("in batch:", f"in {batch}:"))
    write(Path(), "adapter.py", outbox.ADAPTER)
    assert quorate("check", write(Path(), "outbox.py", WAITS), "--flaw", "waits").status == 1
    ran = quorate(*FIXED)
    assert finding(ran) == expected, ran


MARKS_EARLY = outbox.SPEC.replace(
    "and order in self.published)", "and (self.marks_early or order in self.published))"
).replace("    pending:", '    marks_early: bool = flaw("it does not wait")\n    pending:')


@pytest.mark.parametrize(
    ("send", "expected"),
    [
        (outbox.ONE_BY_ONE, (0, "correct")),
        (outbox.ALL_AT_ONCE, (0, "correct")),
        ('        self.rows.update(dict.fromkeys(batch, "sent"))\n', (1, "flawed")),
        ("        self.rows.clear()\n", (1, "neither")),
        ("        pass\n", (3, "not_shown")),
    ],
)
@pytest.mark.slow
def test_background_work_is_held_against_both_designs(quorate, send, expected):
    write(Path(), "shop.py", outbox.CODE.replace(outbox.ONE_BY_ONE, send))
    write(Path(), "adapter.py", outbox.ADAPTER)
    spec = write(Path(), "outbox.py", MARKS_EARLY)
    assert quorate("check", spec, "--flaw", "marks_early").status == 1
    ran = quorate(*FIXED)
    assert finding(ran) == expected, ran


WITH_FLAW = """
[model]
name = "outbox"
spec = "outbox:Outbox"
title = "An outbox"

[[instances]]
name = "right"
parameters = {{ orders = 2 }}

[[instances]]
name = "early"
parameters = {{ orders = 2 }}
flaws = ["marks_early"]
expected = "violated"
violates = "{claim}"

[[implementations]]
name = "shop"
adapter = "adapter:Adapter"
"""


@pytest.mark.slow
def test_code_without_a_switch_stays_cleared_if_other_runs_are_too_many(quorate, monkeypatch):
    monkeypatch.setattr("quorate.checkers.code.replays.following._RUNS", 0)
    write(Path(), "shop.py", outbox.CODE)
    write(Path(), "adapter.py", outbox.ADAPTER)
    spec = write(Path(), "outbox.py", MARKS_EARLY)
    (violation,) = quorate("check", spec, "--flaw", "marks_early", "--json", "-").json["violations"]
    write(Path(), "manifest.toml", WITH_FLAW.format(claim=violation["property"]))
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1')
    ran = quorate("ci", "--json", "-")
    (replay,) = (one for one in ran.json["implementations"] if one["engine"] == "replay")
    assert (replay["standing"], replay["result"]["verdict"]) == ("expected", "correct"), ran
