"""Translation patches the author's functions and classes, but other users of them see no change."""

from __future__ import annotations

import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import ModuleType

import pytest

from quorate.cli.cache.digests import identity
from quorate.cli.catalog import registry
from quorate.language import instantiate
from quorate.language.declare.declarations import Run, record_place, running

SOURCE = """
from dataclasses import dataclass
from typing import NamedTuple, TypedDict
from quorate.language import *
registered = []
@dataclass
class Cell:
    on: bool
    def __init_subclass__(cls):
        registered.append(cls)
@dataclass(frozen=True)
class Mark:
    on: bool
class Spot(NamedTuple):
    on: bool
class Slip(TypedDict):
    on: bool
class Shared(Spec):
    cell: Cell = Cell(True)
    mark: Mark = Mark(True)
    spot: Spot = Spot(True)
    slip: Slip = {"on": True}
    @action
    def go(self, on: bool):
        print(__class__)
        assert on
"""


@pytest.fixture
def module(tmp_path: Path) -> ModuleType:
    file = tmp_path / f"spec_{tmp_path.name}.py"
    file.write_text(SOURCE)
    return sys.modules[registry.find(f"{file}:Shared").spec.__module__]


def test_the_digest_of_the_sources_stays(module) -> None:
    before = identity((module.Shared,))
    instantiate(module.Shared).reference().initial_states()
    assert before is not None
    assert identity((module.Shared,)) == before


def test_a_function_runs_as_written_outside_a_check(module) -> None:
    instantiate(module.Shared)
    with pytest.raises(AssertionError, match=r"^$"):
        module.Shared().go(False)


def test_hooks_of_a_dataclass_see_what_they_saw_before(module) -> None:
    instantiate(module.Shared)
    assert module.registered == []
    stored = {}
    watched = type("Watched", (), {"__setattr__": stored.__setitem__})
    type("Both", (module.Cell, watched), {})(True)
    assert stored == {"on": True}


def test_bounds_apply_only_in_the_thread_of_the_check() -> None:
    with running(Run(min, str)), ThreadPoolExecutor() as pool:
        assert record_place("Cell") is not None
        assert pool.submit(record_place, "Cell").result() is None
