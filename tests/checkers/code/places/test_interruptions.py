"""The lines that are named for two calls that race."""

from __future__ import annotations

import asyncio
import runpy
import sys
from types import SimpleNamespace

import pytest

from quorate.checkers.code.places.interruptions import around_overtaking
from quorate.checkers.code.places.locating import named
from quorate.checkers.code.places.statements import executions
from quorate.harness import Control
from quorate.harness.lockstep.line_tracing import LineTracer

CODE = """
import asyncio
from types import SimpleNamespace


class Disk:
    async def write(self, value):
        await asyncio.sleep(0)
        self.value = value


class Office:
    def __init__(self):
        self.disk, self.lock, self.state = Disk(), asyncio.Lock(), SimpleNamespace(sold=0)

    async def locked(self):
        async with self.lock:
            if self.state.sold < 1:
                await self.sell()

    async def sell(self):
        state = SimpleNamespace(sold=self.state.sold + 1)
        await self.disk.write(state)
        self.state = state

    async def checks_early(self):
        if not self.state.sold:
            async with self.lock:
                await self.sell()

    async def unlocked(self):
        return await self.sell()

    async def own_lock(self):
        async with asyncio.Lock():
            await self.sell()
"""


@pytest.mark.parametrize(
    ("calls", "line", "rank"),
    [
        (("locked", "checks_early"), "if not self.state.sold:", 1),
        (("locked", "unlocked"), "return await self.sell()", 2),
        (("own_lock", "own_lock"), "async with asyncio.Lock():", 1),
    ],
)
def test_the_access_that_no_lock_protects_is_named(tmp_path, calls, line, rank):
    (file := tmp_path / "office.py").write_text(CODE)
    office = runpy.run_path(str(file))["Office"]()
    visits = []
    outer = sys.gettrace()
    adapter = SimpleNamespace(control=Control.IN_PROCESS)
    tracer = LineTracer(adapter, lambda code: code.co_filename == str(file))
    tracer.record(visits)

    async def race():
        await asyncio.gather(*(getattr(office, one)() for one in calls))

    sys.settrace(tracer.entered)
    try:
        asyncio.run(race())
    finally:
        sys.settrace(outer)
    lines = named(around_overtaking(executions([visits])))
    assert line in [one.text for one in lines[:rank]], lines
    assert "write" not in [one.function for one in lines]
