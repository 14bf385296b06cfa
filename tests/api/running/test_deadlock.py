"""A spec with processes is checked for deadlock unless that is switched off."""

from pathlib import Path

import pytest

from quorate.tests.cli.specs import write

pytestmark = pytest.mark.slow

SPEC = """\
from quorate.language import Spec, invariant, process
from quorate.models.environment import Lock


class Banks(Spec):
    left = Lock()
    right = Lock()
    moved: int = 0

    @process
    async def forth(self) -> None:
        async with self.left:
            async with self.right:
                self.moved += 1

    @process
    async def back(self) -> None:
        async with self.{0}:
            async with self.{1}:
                self.moved += 1

    @invariant
    def at_most_two(self) -> bool:
        return self.moved <= 2
"""
CROSSED = SPEC.format("right", "left")
MANIFEST = """\
[model]
name = "banks"
spec = "banks:Banks"
title = "Two locks"

[[instances]]
name = "only"
parameters = {}
"""


def test_processes_that_wait_for_each_other_are_a_violation(quorate):
    write(Path(), "banks.py", CROSSED)
    write(Path(), "ordered.py", SPEC.format("left", "right"))
    ran = quorate("check", "banks.py")
    assert (ran.status, "--no-deadlock" in ran.out) == (1, True), ran
    assert quorate("check", "banks.py", "--no-deadlock").status == 0
    assert quorate("check", "banks.py", "--engine", "bmc").status == 3
    assert quorate("check", "ordered.py").status == 0


@pytest.mark.parametrize(("key", "status"), [("", 1), ("deadlock = false", 0)])
def test_an_instance_can_allow_a_deadlock(quorate, key, status):
    write(Path(), "banks.py", CROSSED)
    write(Path(), "manifest.toml", MANIFEST + key)
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1')
    ran = quorate("ci")
    assert ran.status == status, ran
