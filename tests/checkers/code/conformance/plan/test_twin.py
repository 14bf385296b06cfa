"""The plan beside a twin that tries every schedule of two steps, on generated programs.

The twin runs the programs as generators, without a loop. Whatever it finds with one delay, the plan
must find. If no schedule at all is wrong, the campaign must pass.
"""

from itertools import product
from pathlib import Path
from random import Random
from typing import NamedTuple

import pytest

from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write
from quorate.tests.depth import by_depth

__all__ = ["intercepted_once", "own_imports", "quorate"]

VALUES = 3
NAMES = "a", "b"


class Branch(NamedTuple):
    """Sets `target` to `source` plus `added`, with a wait between the two if it `waits`."""

    source: str
    target: str
    added: int
    waits: bool
    has_lock: bool


class Operation(NamedTuple):
    """Takes the `rare` branch in one state. It chooses under the lock, which a branch may drop."""

    state: tuple[int, int]
    rare: Branch
    usual: Branch


def drawn(seed):
    chance = Random(seed)

    def branch(careless):
        source, target = chance.choices(NAMES, k=2)
        added = chance.randrange(1, VALUES)
        return Branch(source, target, added, chance.random() < 0.7, chance.random() > careless)

    def state():
        return chance.randrange(VALUES), chance.randrange(VALUES)

    return [Operation(state(), branch(0.3), branch(0.05)) for _ in range(3)]


# -- the twin --------------------------------------------------------------------------------------


def steps(operation, memory):
    """Yield False in a gap, and True while the lock is another's."""
    while memory["is_locked"]:
        yield True
    branch = operation.rare if (memory["a"], memory["b"]) == operation.state else operation.usual
    memory["is_locked"] = branch.has_lock
    value = memory[branch.source]
    if branch.waits:
        yield False
    memory[branch.target] = (value + branch.added) % VALUES
    if branch.has_lock:
        memory["is_locked"] = False


def outcome(state, pair, schedule):
    """Give the turns of a schedule to the two steps, and then let both end."""
    memory = dict(zip(NAMES, state, strict=True), is_locked=False)
    running = [steps(operation, memory) for operation in pair]
    for turn in (*schedule, *[0, 1] * 3):
        next(running[turn], None)
    return memory["a"], memory["b"]


def reachable(program):
    states = [(0, 0)]
    for state in states:
        for operation in program:
            memory = dict(zip(NAMES, state, strict=True), is_locked=False)
            list(steps(operation, memory))
            if (after := (memory["a"], memory["b"])) not in states:
                states.append(after)
    return states


def is_wrong(program, schedules):
    for state, pair in product(reachable(program), product(program, repeat=2)):
        allowed = outcome(state, pair, (0, 0, 1, 1)), outcome(state, pair, (1, 1, 0, 0))
        if any(outcome(state, pair, schedule) not in allowed for schedule in schedules):
            return True
    return False


# -- the same program for Quorate ------------------------------------------------------------------

SPEC = """
from quorate.language import *

class Pair(Spec):
    a: int = 0
    b: int = 0
{}
    @invariant
    def small(self) -> bool:
        return self.a < 9 and self.b < 9
"""
ACTION = """
    @request
    def op{number}(self) -> None:
        if (self.a, self.b) == {state}:
            self.{rare.target} = (self.{rare.source} + {rare.added}) % {values}
        else:
            self.{usual.target} = (self.{usual.source} + {usual.added}) % {values}
"""
CODE = """
import asyncio

class Store:
    def __init__(self):
        self.a = self.b = 0
        self.lock = asyncio.Lock()
"""
ADAPTER = """
from store import Store
from quorate.harness.system import System, host

class Adapter(System):
    concurrent = True

    @host
    def store(self):
        return Store()

    def project(self):
        return {"a": self.store.a, "b": self.store.b}
"""


def lines_of(branch):
    lines = [] if branch.has_lock else ["self.lock.release()"]
    lines.append(f"value = self.{branch.source}")
    lines += ["await asyncio.sleep(0.001)"] if branch.waits else []
    lines.append(f"self.{branch.target} = (value + {branch.added}) % {VALUES}")
    lines += ["self.lock.release()"] if branch.has_lock else []
    return "".join(f"            {line}\n" for line in lines)


def put(program):
    actions = ""
    code = CODE
    adapter = ADAPTER
    for number, operation in enumerate(program):
        actions += ACTION.format(number=number, values=VALUES, **operation._asdict())
        code += f"\n    async def op{number}(self):\n        await self.lock.acquire()\n"
        code += f"        if (self.a, self.b) == {operation.state}:\n{lines_of(operation.rare)}"
        code += f"        else:\n{lines_of(operation.usual)}"
        adapter += f"\n    async def op{number}(self):\n        await self.store.op{number}()\n"
    write(Path(), "pair.py", SPEC.format(actions))
    write(Path(), "store.py", code)
    write(Path(), "adapter.py", adapter)


ONE_DELAY = [(0, 1, 1)]
SEEDS = range(by_depth(12, 300))


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_the_plan_finds_what_one_delay_shows(quorate, monkeypatch, seed):
    monkeypatch.setenv("QUORATE_COUNTS", "")
    put(program := drawn(seed))
    words = "--against", "adapter.py:Adapter", "--stages", "transitions,overlaps", "--workers", 1
    ran = quorate("conform", "pair.py", *words, "--fail-fast", "--json", "-")
    if is_wrong(program, ONE_DELAY):
        assert (ran.status, ran.json["stage"]) == (1, "overlaps"), program
    elif all(branch.has_lock or not branch.waits for _, *both in program for branch in both):
        assert not is_wrong(program, list(product((0, 1), repeat=4)))
        assert ran.status == 0, ran


def test_the_programs_are_right_and_wrong():
    verdicts = [is_wrong(drawn(seed), ONE_DELAY) for seed in SEEDS]
    assert min(verdicts.count(True), verdicts.count(False)) >= len(SEEDS) // 4
