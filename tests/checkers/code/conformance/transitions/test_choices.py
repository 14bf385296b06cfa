"""The spec hands out any waiting job, and the code the oldest, which a set does not show."""

from pathlib import Path

import pytest

from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write

__all__ = ["intercepted_once", "own_imports", "quorate"]

SPEC = """
from quorate.language import *

class Jobs(Spec):
    jobs: Nodes = parameter(3)
    waiting: set[Node] = set()
    running: set[Node] = set()

    @request
    def add(self, job: Node) -> None:
        if job not in self.running:
            self.waiting.add(job)

    @request
    def claim(self) -> Node | None:
        if not self.waiting or choose([False, True]):
            return None
        job = choose(self.waiting)
        self.waiting.remove(job)
        self.running.add(job)
        return job

    @request
    def finish(self, job: Node) -> None:
        require(job in self.running)
        self.running.discard(job)
        self.waiting.discard(job)

    @crash
    def reboot(self) -> None:
        pass

    @invariant
    def in_one_place(self) -> bool:
        return not self.waiting & self.running

    @step_property
    def none_is_skipped(self, after) -> bool:
        return self.waiting <= after.waiting | after.running
"""
CODE = """
import asyncio

class Board:
    def __init__(self, disk):
        self.disk = disk
        self.lock = asyncio.Lock()

    async def add(self, job):
        async with self.lock:
            if job not in self.disk["running"] + self.disk["waiting"]:
                self.disk["waiting"].append(job)

    async def claim(self):
        async with self.lock:
            return await self.hand_out()

    async def hand_out(self):
        if not self.disk["waiting"]:
            return None
        job = self.disk["waiting"][0]
        await asyncio.sleep(0.001)
        self.disk["waiting"] = [x for x in self.disk["waiting"] if x != job]
        self.disk["running"].append(job)
        return job

    async def finish(self, job):
        async with self.lock:
            if job not in self.disk["running"]:
                raise KeyError(job)
            self.disk["running"] = [x for x in self.disk["running"] if x != job]
            self.disk["waiting"] = [x for x in self.disk["waiting"] if x != job]
"""
ADAPTER = """
from board import Board
from quorate.harness.system import System, host

class Adapter(System):
    concurrent = True
    refusals = (KeyError,)

    def setup(self):
        self.disk = dict(waiting=[], running=[])

    @host
    def board(self):
        return Board(self.disk)

    async def add(self, job):
        await self.board.add(job)

    async def claim(self):
        return await self.board.claim()

    async def finish(self, job):
        await self.board.finish(job)

    def project(self):
        return {name: set(jobs) for name, jobs in self.disk.items()}
"""
APPEND = 'self.disk["running"].append(job)'


@pytest.fixture
def conform(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=12,guard_steps=300")

    def run(*words, change=("", ""), workers=1):
        texts = {"jobs.py": SPEC, "board.py": CODE, "adapter.py": ADAPTER}
        assert any(change[0] in text for text in texts.values())
        for name, text in texts.items():
            write(Path(), name, text.replace(*change))
        code = "jobs.py", "--against", "adapter.py:Adapter", "--workers", workers
        return quorate("conform", *code, "--json", "-", *words)

    return run


def test_any_outcome_is_right_and_the_result_says_what_was_reached(conform):
    ran = conform("--stages", "transitions")
    assert (ran.status, ran.json["doubts"]) == (0, []), ran
    assert "outcomes that the code does not choose (it reaches 27 of 27" in str(ran.json["limits"])


@pytest.mark.slow
def test_no_stage_blames_a_choice_and_no_count_depends_on_the_workers(conform):
    alone = conform()
    assert (alone.status, alone.json["doubts"]) == (0, []), alone
    assert conform(workers=2).json["tried"] == alone.json["tried"]


@pytest.mark.slow
@pytest.mark.parametrize("stages", ["crashes,overlaps", "larger", "guards"])
def test_no_stage_needs_the_transitions_for_that(conform, stages):
    assert conform("--stages", stages).status == 0


@pytest.mark.slow
@pytest.mark.parametrize("words", [["--beyond"], ["--cover", "paths"], ["--cover", "actions"]])
def test_other_goals_follow_the_code_too(conform, words):
    assert conform("--stages", "transitions", *words).status == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    ("stage", "change"),
    [
        (
            "transitions",
            ("return job\n\n    async", 'return min(self.disk["running"])\n\n    async'),
        ),
        ("transitions", (APPEND, f'{APPEND}; self.disk["waiting"][1:] = []')),
        (
            "crashes",
            (APPEND, f'len(self.disk["waiting"]) and await asyncio.sleep(0.001); {APPEND}'),
        ),
        ("overlaps", ("async with self.lock:\n            return", "if True:\n            return")),
        ("guards", ("raise KeyError(job)", "pass")),
        ("larger", (APPEND, f'{APPEND}; self.disk["running"][3:] = []')),
    ],
)
def test_each_stage_still_finds_its_mistakes(conform, quorate, stage, change):
    ran = conform(change=change)
    assert (ran.status, ran.json["stage"]) == (1, stage), ran
    assert quorate("replay", "quorate-traces", "--against", "adapter.py:Adapter").status == 1


@pytest.mark.slow
def test_every_forbidden_step_is_asked_for_where_the_code_goes(conform):
    ran = conform("--stages", "transitions", "--beyond", change=("raise KeyError(job)", "pass"))
    assert ran.status == 1, ran


@pytest.mark.slow
def test_a_choice_is_noticed_even_if_all_planned_walks_agree_with_it(conform):
    always = SPEC.replace("parameter(3)", "parameter(2)").replace(" or choose([False, True])", "")
    ran = conform(change=(SPEC, always))
    assert (ran.status, ran.json["doubts"]) == (0, []), ran
    assert "unchosen_outcome" in str(ran.json["limits"])


@pytest.mark.slow
def test_a_choice_that_never_shows_is_a_doubt(conform):
    salted = "    salt: int = 0\n\n    @start\n    def begin(self): self.salt = choose([0, 1])\n"
    ran = conform(change=("    @crash", f"{salted}\n    @crash"))
    assert "hides what the code has chosen" in str(ran.json["doubts"])


@pytest.mark.slow
def test_a_result_can_show_a_choice_to_all_stages(conform):
    ran = conform(change=("for name, jobs in self.disk.items()", "for name, jobs in ()"))
    kinds = set(ran.doubts)
    assert (ran.status, kinds) == (3, {"hidden_state"}), ran


@pytest.mark.slow
def test_an_adapter_that_takes_the_choices_must_follow_them(conform):
    steering = (
        "async def claim(self):\n        return",
        "async def claim(self, choices):\n        return",
    )
    assert conform("--stages", "transitions", change=steering).status == 1


@pytest.mark.slow
def test_code_that_always_chooses_to_do_nothing_has_a_doubt(conform):
    ran = conform("--stages", "transitions", change=('if not self.disk["waiting"]:', "if True:"))
    (doubt,) = [x for x in ran.json["doubts"] if "claim" in str(x)]
    assert doubt["kind"] == "undriven_action"


@pytest.mark.slow
def test_an_outcome_past_a_bound_is_right(conform):
    bound = "self.running.add(job)", "self.running.add(job); within(len(self.running) < 3)"
    ran = conform("--stages", "transitions,larger", change=bound)
    assert ran.status == 0, ran


DICE = """
from quorate.language import *
from quorate.harness import Control, StepRefused

class Dice(Spec):
    face: int = 0

    @start
    def throw(self) -> None:
        self.face = choose(range(3))

    @request
    def turn(self) -> None:
        self.face = 2 if self.face else 0

    @request
    def peek(self) -> int:
        return choose([self.face, 5])

    @invariant
    def small(self) -> bool:
        return self.face < 3

class Session:
    face = {face}

    def begin(self, initial):
        if {declines}:
            raise StepRefused("not that face")

    def apply(self, label, before, after):
        if label.action == "peek":
            return self.face
        self.face = 2

    def project(self):
        return dict(face=self.face)

    def close(self):
        pass

class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()
"""


@pytest.mark.slow
@pytest.mark.parametrize("stage", ["transitions", "larger"])
def test_a_session_may_show_its_choice_only_in_a_result(quorate, monkeypatch, stage):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=9")
    write(Path(), "dice.py", DICE.format(face=1, declines=False).replace("range(3)", "[1]"))
    ran = quorate("conform", "dice.py:Dice", "--against", "dice.py:Adapter", "--stages", stage)
    assert ran.status == 0, ran


@pytest.mark.parametrize(
    ("face", "declines", "status"),
    [(1, "False", 0), (1, "initial['face'] != 1", 0), (7, "False", 1), (1, "True", 1)],
)
def test_the_code_may_begin_in_some_initial_states(quorate, face, declines, status):
    write(Path(), "dice.py", DICE.format(face=face, declines=declines))
    ran = quorate("conform", "dice.py:Dice", "--against", "dice.py:Adapter", "--json", "-")
    assert ran.status == status, ran
    assert status or "begins in 1 of the 3 initial ones" in str(ran.json["limits"])
