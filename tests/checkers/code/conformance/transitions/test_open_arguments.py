"""In a module, the code picks the job if the adapter's method does not take it."""

from pathlib import Path

import pytest

from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write

__all__ = ["intercepted_once", "own_imports", "quorate"]

MODULE = r"""---- MODULE Jobs ----
VARIABLES waiting, done
Init == waiting = {1, 2, 3} /\ done = {}
Take(job) == job \in waiting /\ waiting' = waiting \ {job} /\ done' = done \cup {job}
Next == \E job \in {1, 2, 3} : Take(job)
Once == waiting \cap done = {}
====
"""
CODE = """
import asyncio

class Board:
    def __init__(self):
        self.waiting, self.done, self.lock = {1, 2, 3}, set(), asyncio.Lock()

    async def take(self):
        async with self.lock:
            if self.waiting:
                job = max(self.waiting)
                await asyncio.sleep(0.001)
                self.waiting.discard(job)
                self.done.add(job)
"""
ADAPTER = """
from board import Board
from quorate.harness.system import System, host

class Adapter(System):
    concurrent = True

    @host
    def board(self):
        return Board()

    async def take(self):
        await self.board.take()

    def project(self):
        return {"waiting": self.board.waiting, "done": self.board.done}
"""


@pytest.mark.parametrize(
    ("change", "status"),
    [
        (("max", "max"), 0),
        (("take(self):\n        await", "take(self, job):\n        await"), 1),
        (("done.add(job)", "done.add(1)"), 1),
        pytest.param(("async with self.lock", "if True"), 1, marks=pytest.mark.slow),
    ],
)
def test_an_argument_that_the_code_is_not_given_is_its_choice(quorate, change, status):
    write(Path(), "board.py", CODE.replace(*change))
    write(Path(), "adapter.py", ADAPTER.replace(*change))
    write(Path(), "Jobs.cfg", "INIT Init\nNEXT Next\nINVARIANT Once\nCHECK_DEADLOCK FALSE\n")
    against = "--against", "adapter.py:Adapter"
    ran = quorate("conform", write(Path(), "Jobs.tla", MODULE), *against, "--json", "-")
    assert (ran.status, ran.json["doubts"]) == (status, []), ran
