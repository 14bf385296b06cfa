"""Code that picks among the outcomes of generated specs, beside a plain search of that code.

A spec is a table of the next states of each request. The code has a rule by which it picks one, and
a mutant leaves the table in one place. All stages run, so none of them may blame a choice.
"""

import re
from pathlib import Path
from random import Random
from typing import NamedTuple

import pytest

from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write
from quorate.tests.depth import by_depth

__all__ = ["intercepted_once", "own_imports", "quorate"]

pytestmark = pytest.mark.slow

STATES = range(12)
REQUESTS = "left", "right"
RULES = {
    "least": "min(options)",
    "greatest": "max(options)",
    "in turn": 'options[self.disk["steps"] % len(options)]',
    "at random": "random.choice(options)",
}


class Tables(NamedTuple):
    starts: tuple[int, ...]
    options: dict[str, dict[int, tuple[int, ...]]]


def drawn(seed):
    chance = Random(seed)

    def some(most):
        return tuple(sorted(chance.sample(STATES, chance.randint(1, most))))

    rows = {name: {at: some(3) for at in STATES if chance.random() < 0.85} for name in REQUESTS}
    starts = some(3)
    for row in rows.values():
        row.update({start: some(3) for start in starts})
    return Tables(starts, rows)


def reached(tables, pick):
    """The states and the steps of code with a rule that looks only at the options."""
    states = [pick(tables.starts)]
    steps = []
    for at in states:
        for name, row in tables.options.items():
            if at in row:
                steps.append((name, at))
                states += {pick(row[at])} - {*states}
    return states, steps


CLASS = """
from quorate.language import *

OPTIONS = {options}

class Maze(Spec):
    at: int = 0
    half: int = 0

    @start
    def begin(self) -> None:
        self.go(choose({starts}))

    def go(self, at: int) -> None:
        self.at = at
        self.half = at // 2

    @request
    def left(self) -> None:
        require(self.at in OPTIONS["left"])
        self.go(choose(OPTIONS["left"][self.at]))

    @request
    def right(self) -> None:
        require(self.at in OPTIONS["right"])
        self.go(choose(OPTIONS["right"][self.at]))

    @crash
    def reboot(self) -> None:
        pass

    @invariant
    def halved(self) -> bool:
        return self.half == self.at // 2
"""
MODULE = """
---- MODULE Maze ----
EXTENDS Naturals
VARIABLES at, half
Go(steps) == \\E step \\in steps : step[1] = at /\\ at' = step[2] /\\ half' = step[2] \\div 2
Left == Go({left})
Right == Go({right})
Init == at \\in {starts} /\\ half = at \\div 2
Next == Left \\/ Right
Halved == half = at \\div 2
====
"""
CODE = """
import asyncio, random

OPTIONS = {options}

class Walker:
    def __init__(self, disk):
        self.disk = disk
        self.lock = asyncio.Lock()
        disk.setdefault("at", self.pick({starts}))

    def pick(self, options):
        return {rule}

    async def walk(self, name):
        async with self.lock:
            at = self.disk["at"]
            if at not in OPTIONS[name]:
                raise ValueError("no way")
            await asyncio.sleep(0.001)
            target = {wrong}.get((name, at), self.pick(OPTIONS[name][at]))
            self.disk.update(at=target, steps=self.disk["steps"] + 1)
"""
ADAPTER = """
from walker import Walker
from quorate.harness.system import System, host

class Adapter(System):
    concurrent = True
    refusals = (ValueError,)

    def setup(self):
        self.disk = dict(steps=0)

    @host
    def walker(self):
        return Walker(self.disk)

    async def left(self):
        await self.walker.walk("left")

    async def right(self):
        await self.walker.walk("right")

    def project(self):
        state = dict(at=self.disk["at"], half=self.disk["at"] // 2)
        return {{name: state[name] for name in {shown}}}
"""


def in_braces(items):
    return f"{{{', '.join(items)}}}"


@pytest.fixture
def conform(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=12,crashes=60,schedules=60,guard_steps=300")

    def run(tables, rule, language, *words, wrong=None, shown=("at", "half")):
        here = Path()
        if language == "class":
            spec = write(here, "maze.py", CLASS.format(**tables._asdict()))
        else:
            steps = {
                name: in_braces(f"<<{at}, {to}>>" for at, some in row.items() for to in some)
                for name, row in tables.options.items()
            }
            starts = in_braces(map(str, tables.starts))
            spec = write(here, "Maze.tla", MODULE.format(starts=starts, **steps))
            write(here, "Maze.cfg", "INIT Init NEXT Next INVARIANT Halved CHECK_DEADLOCK FALSE")
        code = CODE.format(**tables._asdict(), rule=RULES[rule], wrong=wrong or {})
        write(here, "walker.py", code)
        write(here, "adapter.py", ADAPTER.format(shown=shown))
        against = "--against", "adapter.py:Adapter"
        return quorate("conform", spec, *against, "--workers", 1, "--json", "-", *words)

    return run


def cases(count):
    return [(seed, ("class", "module")[seed % 2]) for seed in range(by_depth(count, 20 * count))]


@pytest.mark.parametrize(("seed", "language"), cases(2))
@pytest.mark.parametrize(("rule", "pick"), [("least", min), ("greatest", max)])
def test_the_campaign_reaches_what_a_search_of_the_code_does(conform, seed, language, rule, pick):
    tables = drawn(seed)
    states, steps = reached(tables, pick)
    ran = conform(tables, rule, language)
    assert ran.status == 0, ran
    reboots = len(states) if language == "class" else 0
    assert ran.json["tried"].startswith(f"{len(steps) + reboots} of ")
    assert re.search(rf"it reaches {len(states)} of", str(ran.json["limits"]))


@pytest.mark.parametrize(("seed", "language"), cases(2))
@pytest.mark.parametrize("rule", ["in turn", "at random"])
def test_a_choice_may_depend_on_more_than_the_state(conform, seed, language, rule):
    ran = conform(drawn(seed), rule, language)
    assert ran.status == 0, ran
    assert not ran.json["doubts"]


@pytest.mark.parametrize(("seed", "language"), cases(2))
@pytest.mark.parametrize("rule", ["greatest", "in turn"])
def test_a_choice_may_show_only_later(conform, seed, language, rule):
    ran = conform(drawn(seed), rule, language, shown=["half"])
    assert ran.status == 0, ran


@pytest.mark.parametrize(("seed", "language"), cases(4))
def test_a_wrong_outcome_fails_just_if_the_code_gets_there(conform, quorate, seed, language):
    tables = drawn(seed)
    chance = Random(seed)
    name = chance.choice(REQUESTS)
    at, options = chance.choice(sorted(tables.options[name].items()))
    wrong = {(name, at): chance.choice([x for x in STATES if x not in options])}
    ran = conform(tables, "greatest", language, "--stages", "transitions", wrong=wrong)
    is_wrong = (name, at) in reached(tables, max)[1]
    assert ran.status == is_wrong, ran
    if is_wrong:
        assert quorate("replay", "quorate-traces", "--against", "adapter.py:Adapter").status == 1
