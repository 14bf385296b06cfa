"""Runs `quorate measure` on a spec and rates that a test writes."""

import itertools
from pathlib import Path
from textwrap import dedent

import pytest

from quorate.tests.cli.conftest import cpython_agrees, own_imports, quorate

__all__ = ["cpython_agrees", "own_imports", "quorate"]

QUORUM = """
from quorate.language import *

class Quorum(Spec):
    servers: Nodes = parameter(3)
    down: set[Node] = set()

    @crash
    def fail(self, server: Node) -> None:
        require(server not in self.down)
        self.down.add(server)

    @restart
    def repair(self, server: Node) -> None:
        require(server in self.down)
        self.down.remove(server)

    def available(self) -> bool:
        return 2 * len(self.down) < len(self.servers)
"""
RATES = '[rates]\ncrash = "1 / 30 days"\nrestart = "2 min"\n'


@pytest.fixture
def measure(quorate):
    """`measure(spec, rates, *options)`; the result is JSON unless `text`."""
    numbers = itertools.count()

    def run(spec, rates, *options, text=False):
        file = f"spec{next(numbers)}.py"
        Path(file).write_text(dedent(spec))
        Path("rates.toml").write_text(dedent(rates))
        return quorate(
            "measure", file, "--rates", "rates.toml", *options, *["--json=-"] * (not text)
        )

    return run
