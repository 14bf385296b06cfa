"""The plan follows the code's own paths, and ends. A line that the adapter lacks is no choice."""

import re
import shlex
from pathlib import Path

import pytest

from quorate.checkers.code.conformance.plan.rounds import Amount, Rounds, work_through
from quorate.checkers.code.conformance.runner.cases import OverlapCase
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write

__all__ = ["intercepted_once", "own_imports", "quorate"]

SPEC = """
from quorate.language import *

class Dial(Spec):
    users: Nodes = parameter(1)
    turns: int = 0

    @request
    def turn(self, user: Node) -> None:
        self.turns = (self.turns + 1) % SIZE

    @request
    def clear(self, user: Node) -> None:
        self.turns = 0

    @crash
    def reboot(self) -> None:
        pass

    @invariant
    def bounded(self) -> bool:
        return self.turns < SIZE
"""
ADAPTER = """
from knob import Knob
from quorate.harness.system import System, host

class Adapter(System):
    {option}

    def setup(self):
        self.disk = dict(turns=0, writes=0)

    @host(crash="reboot")
    def knob(self):
        return Knob(self.disk)

    async def turn(self):
        await self.knob.turn()

    async def clear(self):
        await self.knob.clear()

    def project(self):
        return dict(turns=self.disk["turns"])
"""
KNOB = """
import asyncio, threading

class Knob:
    def __init__(self, disk):
        self.disk = disk
        self.lock = threading.Lock()

    async def clear(self):
        with self.lock:
            self.disk["turns"] = 0

    def add(self):
        turns = self.disk["turns"]
        self.disk["turns"] = (turns + 1) % SIZE

    def add_with_lock(self):
        with self.lock:
            self.add()

    async def add_slowly(self):
        turns = self.disk["turns"]
        await asyncio.sleep(0.001)
        self.disk["turns"] = (turns + 1) % SIZE

    async def add_in_halves(self):
        turns = self.disk["turns"]
        self.disk["turns"] = SIZE
        await asyncio.sleep(0.001)
        self.disk["turns"] = (turns + 1) % SIZE

    async def turn(self):
        self.disk["writes"] += 1
        if {condition}:
            {rare}
        else:
            {usual}
"""
AT_ONCE = "self.add()"
WAITING = "await asyncio.sleep(0.001); self.add()"
RACING = "await self.add_slowly()"


@pytest.fixture
def conform(quorate, monkeypatch):
    """Write a project, and run some stages after the transitions, with the default amounts."""
    monkeypatch.setenv("QUORATE_COUNTS", "")

    def run(stages, usual, *words, rare=AT_ONCE, when="False", option="concurrent = True", size=4):
        files = {
            "dial.py": SPEC,
            "knob.py": KNOB.format(condition=when, rare=rare, usual=usual),
            "adapter.py": ADAPTER.format(option=option),
        }
        for name, text in files.items():
            write(Path(), name, text.replace("SIZE", str(size)))
        return again(stages, *words)

    def again(stages, *words):
        code = "dial.py", "--against", "adapter.py:Adapter", "--workers", 1
        return quorate("conform", *code, "--stages", f"transitions,{stages}", "--json", "-", *words)

    run.again = again
    return run


def test_right_code_gets_each_case_of_a_small_plan(conform):
    ran = conform("crashes,overlaps", WAITING)
    assert ran.status == 0, ran
    assert re.search(r"steps \(3 of 3 cases\), \d+ schedules \(2 of 2 pairs\)", ran.json["tried"])
    assert "planned case" not in str(ran.json["limits"])


@pytest.mark.slow
def test_the_cases_that_a_small_count_cuts_off_are_named(conform, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "schedules=1")
    ran = conform("overlaps", WAITING)
    assert "(1 of 2 pairs)" in ran.json["tried"]
    assert "1 planned case of overlapping steps" in str(ran.json["limits"])


@pytest.mark.slow
def test_each_path_is_a_kind_of_its_own(conform):
    ran = conform("overlaps", WAITING, rare=WAITING, when='self.disk["turns"] == 2')
    assert "(4 of 4 pairs)" in ran.json["tried"]


@pytest.mark.slow
def test_a_second_round_of_a_loop_is_a_kind_of_its_own_and_a_third_is_not(conform):
    loop = 'for _ in range(1 + self.disk["turns"]): await asyncio.sleep(0.001)'
    ran = conform("overlaps", f"{loop}\n            self.add()")
    assert "(4 of 4 pairs)" in ran.json["tried"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("stage", "rare"), [("overlaps", RACING), ("crashes", "await self.add_in_halves()")]
)
@pytest.mark.parametrize(
    "when", ['self.disk["turns"] == 77', 'self.disk["writes"] == 81'], ids=["state", "history"]
)
def test_a_rare_path_is_interrupted_too(conform, stage, rare, when):
    ran = conform(stage, WAITING, rare=rare, when=when, size=80)
    assert (ran.status, ran.json["stage"]) == (1, stage)


@pytest.mark.slow
def test_the_amount_goes_to_further_states_of_the_same_path(conform):
    tears = 'self.disk["turns"] *= self.disk["turns"] != 17 or 2'
    body = f'turns = self.disk["turns"]; {tears}; await asyncio.sleep(0.001)'
    ran = conform("crashes", f'{body}; self.disk["turns"] = (turns + 1) % SIZE', size=20)
    assert (ran.status, ran.json["stage"]) == (1, "crashes")


@pytest.mark.slow
def test_code_that_never_waits_gets_hardly_a_run(conform):
    ran = conform("overlaps", AT_ONCE, size=80)
    assert (ran.json["overlaps"]["schedules"], ran.json["overlaps"]["cases"] <= 8) == (0, True)


@pytest.mark.slow
def test_transitions_end_after_their_amount_unless_the_instance_is_named(conform, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "steps=900,crashes=0")
    ran = conform("crashes", AT_ONCE, size=400)
    driven = int(re.match(r"(\d+) of 1,200 transitions", ran.json["tried"])[1])
    assert (ran.status, 0 < driven < 900) == (0, True)
    assert "other transitions" in str(ran.json["limits"])
    assert "1,200 of 1,200" in conform.again("crashes", "--set", "users=1").json["tried"]


IN_THREAD = "await asyncio.to_thread(self.add)"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "option", "status"),
    [
        (RACING, "concurrent = True", 1),
        (WAITING, "", 0),
        (IN_THREAD, "concurrent = threaded = True", 1),
        (IN_THREAD, "concurrent = True; threaded = False", 0),
        ("await asyncio.to_thread(self.add_with_lock)", "concurrent = True", 0),
    ],
)
def test_a_line_of_the_adapter_or_a_lock_decides(conform, body, option, status):
    assert conform("overlaps", body, option=option).status == status


@pytest.mark.parametrize(
    ("body", "option", "line"),
    [
        (RACING, "", "concurrent = False"),
        pytest.param(IN_THREAD, "concurrent = True", "threaded = False", marks=pytest.mark.slow),
    ],
)
def test_a_race_of_which_the_adapter_says_nothing_is_a_doubt(conform, quorate, body, option, line):
    first = conform("overlaps", body, option=option)
    for ran in first, conform.again("overlaps"):  # The saved trace must not count as a failure.
        (doubt,) = ran.json["doubts"]
        assert (ran.status, doubt["kind"]) == (3, "possible_race")
    assert ("a lock" in doubt["remedy"], line in doubt["remedy"]) == (True, True)
    replay = re.search(r"see `quorate (.*?)`", doubt["text"])[1]
    assert quorate(*shlex.split(replay)).status == 1
    write(Path(), "adapter.py", ADAPTER.format(option=f"{option}\n    {line}"))
    assert conform.again("overlaps").status == 0


@pytest.mark.slow
def test_assumed_threads_leave_the_plain_methods_of_the_adapter_on_the_loop(conform):
    conform("overlaps", AT_ONCE)
    plain = "def turn(self):\n        self.knob.add()"
    adapter = re.sub(r"async def turn.*\n.*", plain, Path("adapter.py").read_text())
    write(Path(), "adapter.py", adapter)
    idle = "async def clear(self):\n        await asyncio.to_thread(self.idle)"
    knob = Path("knob.py").read_text().replace("async def clear(self):", idle)
    write(Path(), "knob.py", f"{knob}\n    def idle(self):\n        return 0\n")
    ran = conform.again("overlaps")
    assert (ran.status, ran.json["doubts"]) == (0, [])


@pytest.mark.slow
@pytest.mark.parametrize(("method", "kinds"), [("add", ["possible_race"]), ("add_with_lock", [])])
def test_plain_steps_that_are_concurrent_overlap_in_threads(conform, quorate, method, kinds):
    conform("overlaps", AT_ONCE, option="concurrent = True")
    adapter = Path("adapter.py").read_text().replace("knob.turn", f"knob.{method}")
    write(Path(), "adapter.py", adapter.replace("async ", "").replace("await ", ""))
    write(Path(), "knob.py", Path("knob.py").read_text().replace("async def clear", "def clear"))
    ran = conform.again("overlaps")
    assert [doubt["kind"] for doubt in ran.json["doubts"]] == kinds
    assert ran.status == (3 if kinds else 0)
    for doubt in ran.json["doubts"]:
        assert quorate(*shlex.split(re.search(r"see `quorate (.*?)`", doubt["text"])[1])).status


def cases(*names):
    return [OverlapCase((), (), (), kinds=(name,)) for name in names]


@pytest.mark.parametrize(("is_whole", "taken"), [(True, "abcA"), (False, "a")])
def test_an_amount_comes_on_top_of_the_plan_unless_the_user_has_given_it(is_whole, taken):
    seen = []

    def take(some):
        seen.extend(case.kinds[0] for case in some)
        return 5 * len(some)

    Amount(5, is_whole).take(Rounds(cases(*"abc"), cases(*"ABC")), 5, take)
    assert "".join(seen) == taken


def test_work_ends_near_its_amount_or_when_it_is_told_to():
    seen = []
    work_through(cases(*range(1000)), 300, lambda some: seen.extend(some) or 3 * len(some))
    assert 100 <= len(seen) <= 101
    seen.clear()
    work_through(cases(*range(1000)), 8, seen.extend)
    assert len(seen) == 2
