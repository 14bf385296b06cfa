"""Traces from the time when every loop of a process kept a snapshot still open."""

import tarfile
from pathlib import Path

import pytest

from quorate.tests.cli.conftest import own_imports, quorate

pytestmark = pytest.mark.slow

__all__ = ["own_imports", "quorate"]

with tarfile.open(Path(__file__).parent / "traces-of-loops.tar.xz") as archive:
    FILES = {one.name: archive.extractfile(one).read().decode() for one in archive}


def replayed(quorate, name, old="", new=""):
    Path("loops.py").write_text(FILES["loops.py"], encoding="utf-8")
    text = FILES[f"loops.{name}.itf.json"].replace(old, new)
    Path("old.itf.json").write_text(text, encoding="utf-8")
    return quorate("replay", "old.itf.json", "--json", "-")


@pytest.mark.parametrize(
    "name", ["Field.few", "Aliased.assertions", "Endless.three", "Endless.python.three"]
)
def test_a_trace_is_reproduced(quorate, name):
    """`Aliased` was compiled then, and `Endless` has a lasso through a `finally`."""
    ran = replayed(quorate, name)
    assert (ran.status, ran.ending[:2]) == (0, ("reproduced", "spec")), ran


@pytest.mark.parametrize("name", ["Rows", "Field"])
def test_a_trace_that_begins_inside_a_loop_is_reproduced(quorate, name):
    """`Field` also has the variables of the process that it overrides."""
    Path("ind.py").write_text(FILES["ind.py"], encoding="utf-8")
    text = FILES[f"ind.{name}.induction.small.itf.json"]
    Path("old.itf.json").write_text(text, encoding="utf-8")
    ran = quorate("replay", "old.itf.json", "--json", "-")
    assert (ran.status, ran.ending[:2]) == (0, ("reproduced", "spec")), ran


def test_a_run_that_only_a_snapshot_has_diverges(quorate):
    ran = replayed(quorate, "Shrinking.few")
    assert (ran.status, ran.ending) == (1, ("diverged_on_spec", "spec", 2)), ran


def test_the_variables_of_the_author_are_compared(quorate):
    ran = replayed(quorate, "Aliased.assertions", '"a"', '"b"')
    assert (ran.status, ran.ending) == (1, ("diverged_on_spec", "spec", 2)), ran
    assert "old.itf.json: its variables are not" in replayed(quorate, "Field.few", "seen", "s").err
