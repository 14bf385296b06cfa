"""Overlapping steps of a threaded service call `next` on one generator."""

import shutil
from pathlib import Path

import pytest

from quorate.tests.cli.conftest import own_imports, quorate

__all__ = ["own_imports", "quorate"]


@pytest.mark.slow
@pytest.mark.usefixtures("shared_interception")
def test_a_switch_at_a_yield_leaves_the_interpreter_intact(quorate):
    shutil.copytree(Path(__file__).with_name("seats"), ".", dirs_exist_ok=True)
    words = "--stages", "overlaps", "--schedules", 20, "--workers", 1, "--json", "-"
    ran = quorate("conform", "seats.py", "--against", "generator_adapter.py:Adapter", *words)
    assert ran.json["verdict"] == "conforms"
