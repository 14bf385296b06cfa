"""Translation leaves the author's functions and classes as their other users know them."""

from __future__ import annotations

import inspect
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import ModuleType

import pytest

from quorate.api.cache.digests import identity
from quorate.api.catalog import registry
from quorate.language import instantiate
from quorate.language.declare.declarations import StepContext, choose, running

SOURCE = """
from dataclasses import dataclass
from enum import Enum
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
class Plain:
    def __init__(self, on: bool):
        self.on = on
class Light(Enum):
    RED = 1
class Shared(Spec):
    plain: Plain = Plain(True)
    light: Light | int = Light.RED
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


def test_no_function_and_no_class_is_changed(module) -> None:
    def members(cls):  # Newer Pythons make some members only when they are first read.
        inspect.getmembers(cls)
        return {name: one for name, one in vars(cls).items() if not name.startswith("__annotat")}

    classes = module.Cell, module.Mark, module.Spot, module.Slip, module.Plain, module.Light
    before = module.Shared.go.__code__, list(map(members, classes))
    reference = instantiate(module.Shared).reference()
    reference.successors(*reference.initial_states())
    assert (module.Shared.go.__code__, list(map(members, classes))) == before


def test_a_run_belongs_to_its_thread() -> None:
    with running(StepContext(max)), ThreadPoolExecutor() as pool:
        assert choose([1, 2]) == 2
        assert pool.submit(choose, [1, 2]).result() == 1
