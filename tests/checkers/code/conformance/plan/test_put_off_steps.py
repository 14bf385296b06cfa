"""A forbidden step that the code only puts off is no race, since it also fails without overlap."""

from pathlib import Path

from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write

__all__ = ["intercepted_once", "own_imports", "quorate"]

SPEC = """
from quorate.language import *

class Printer(Spec):
    is_busy: bool = False

    @action
    def begin(self) -> None:
        require(not self.is_busy)
        self.is_busy = True

    @action
    def finish(self) -> None:
        require(self.is_busy)
        self.is_busy = False

    @invariant
    def typed(self) -> bool:
        return self.is_busy in (False, True)
"""
CODE = """
import asyncio

class Printer:
    def __init__(self):
        self.jobs = 0

    async def begin(self):
        await asyncio.sleep(0.001)
        self.jobs += 1

    def finish(self):
        self.jobs = max(self.jobs - 1, 0)
"""
ADAPTER = """
from printers import Printer
from quorate.harness.system import System, host

class Adapter(System):
    concurrent = True

    @host
    def printer(self):
        return Printer()

    async def begin(self):
        await self.printer.begin()

    def finish(self):
        self.printer.finish()

    def project(self):
        return dict(is_busy=self.printer.jobs > 0)
"""


def test_a_queued_step_is_named_as_unguarded(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "")
    for name, text in {"printer.py": SPEC, "printers.py": CODE, "adapter.py": ADAPTER}.items():
        write(Path(), name, text)
    words = "--against", "adapter.py:Adapter", "--stages", "transitions,overlaps", "--workers", 1
    ran = quorate("conform", "printer.py", *words, "--json", "-")
    kinds = set(ran.doubts)
    assert (ran.json["stage"], "unguarded_overlap" in kinds) == (None, True), ran
