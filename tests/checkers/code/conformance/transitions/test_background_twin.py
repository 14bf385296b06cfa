"""Generated loops that batch and merge the steps of generated specs, beside a plain search.

A spec lets each job move along some edges between stages. The code has a plan of moves for its
round, and takes each for a whole batch in one section. It refines the spec just if each move that
some job gets to is a path of edges.
"""

from itertools import pairwise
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

LAST = 6


class Design(NamedTuple):
    edges: list[tuple[int, int]]
    moves: list[tuple[int, int]]
    batch: str
    wait: str


def drawn(seed, *, is_mutant):
    chance = Random(seed)
    path = [1, *sorted(chance.sample(range(2, LAST), 3)), LAST]
    others = [(low, high) for low in range(1, LAST) for high in range(low + 1, LAST + 1)]
    edges = sorted({*pairwise(path), *chance.sample(others, 2)})
    stops = [1, *sorted(chance.sample(path[1:-1], chance.randint(1, 3))), LAST]
    if is_mutant:
        stops.insert(chance.randrange(1, len(stops)), chance.randint(2, LAST - 1))
    moves = [(old, new) for old, new in pairwise(stops) if old != new]
    batch = chance.choice([":1", ":2", ":10", "-1:", "::-1"])
    wait = chance.choice(["await asyncio.sleep(3)", "await self.until_added()"])
    return Design(edges, moves, batch, wait)


def is_refinement(design):
    def has_path(start, end):
        return start == end or any(has_path(to, end) for at, to in design.edges if at == start)

    return all(has_path(*move) for move in design.moves)


CLASS = """
from quorate.language import *

class Line(Spec):
    jobs: Nodes = parameter(2)
    stage: dict[Node, int]

    @start
    def begin(self) -> None:
        self.stage = dict.fromkeys(self.jobs, 0)

    @request
    def add(self, job: Node) -> None:
        require(self.stage[job] in (0, {last}))
        self.stage[job] = 1

    @action
    def move(self, job: Node) -> None:
        old, new = choose({edges})
        require(self.stage[job] == old)
        self.stage[job] = new

    @crash
    def reboot(self) -> None:
        pass

    @invariant
    def in_range(self) -> bool:
        return all(stage <= {last} for stage in self.stage.values())
"""
MODULE = """
---- MODULE Line ----
EXTENDS Naturals
VARIABLE stage
Jobs == {{"job1", "job2"}}
add(job) == stage[job] \\in {{0, {last}}} /\\ stage' = [stage EXCEPT ![job] = 1]
move(job) == \\E e \\in {edges} : stage[job] = e[1] /\\ stage' = [stage EXCEPT ![job] = e[2]]
Init == stage = [job \\in Jobs |-> 0]
Next == \\E job \\in Jobs : add(job) \\/ move(job)
InRange == \\A job \\in Jobs : stage[job] <= {last}
====
"""
CODE = """
import asyncio

class Line:
    def __init__(self, stages):
        self.stages = stages
        self.task = asyncio.create_task(self.work())

    async def add(self, job):
        if self.stages[job] not in (0, {last}):
            raise ValueError("under way")
        self.stages[job] = 1
        self.added.set()

    async def until_added(self):
        if not self.open_jobs():
            await self.added.wait()
        self.added.clear()

    def open_jobs(self):
        return [job for job, stage in self.stages.items() if stage not in (0, {last})]

    async def work(self):
        self.added = asyncio.Event()
        while True:
            {wait}
            batch = self.open_jobs()[{batch}]
            for old, new in {moves}:
                await asyncio.sleep(0.001)
                self.stages.update((job, new) for job in batch if self.stages[job] == old)
"""
ADAPTER = """
from line import Line
from quorate.harness.system import System, background, host

class Adapter(System):
    concurrent = True
    refusals = (ValueError,)

    def setup(self):
        self.stages = dict(self.initial["stage"])

    @host
    def line(self):
        return Line(self.stages)

    async def add(self, job):
        await self.line.add(job)

    @background("move")
    def work(self):
        self.fire(self.line.work)

    def project(self):
        return dict(stage=self.stages)
"""


@pytest.mark.parametrize("is_mutant", [False, True])
@pytest.mark.parametrize("seed", range(by_depth(6, 100)))
def test_the_campaign_passes_just_the_refinements(quorate, monkeypatch, seed, is_mutant):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=6,crashes=30,schedules=30,guard_steps=100")
    design = drawn(seed, is_mutant=is_mutant)
    here = Path()
    if seed % 2:
        edges = ", ".join(f"<<{old}, {new}>>" for old, new in design.edges)
        spec = write(here, "Line.tla", MODULE.format(edges=f"{{{edges}}}", last=LAST))
        write(here, "Line.cfg", "INIT Init NEXT Next INVARIANT InRange")
    else:
        spec = write(here, "design.py", CLASS.format(edges=design.edges, last=LAST))
    write(here, "line.py", CODE.format(**design._asdict(), last=LAST))
    write(here, "adapter.py", ADAPTER)
    against = "--against", "adapter.py:Adapter"
    ran = quorate("conform", spec, *against, "--workers", 1, "--json", "-")
    assert ran.status == (not is_refinement(design)), ran
    if ran.status:
        assert quorate("replay", "quorate-traces", *against).status == 1
    else:
        assert not ran.json["doubts"], ran
