"""The first tool that finds each of 42 planted mistakes."""

from __future__ import annotations

import sys
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.checkers.code.simulation import InvariantMonitor
from quorate.checkers.result import Verdict
from quorate.checkers.specs.stateful.findings import ImplementationUnderTest
from quorate.checkers.specs.stateful.search import RandomSearchLimits, search
from quorate.harness.simulation import simulate
from quorate.language import Instance, UsageError, instantiate
from quorate.tests.depth import by_depth, sample
from quorate.tests.implementations.mistakes.conftest import loaded
from quorate.tests.implementations.mistakes.planted import (
    ADAPTER,
    CORE,
    HARMLESS,
    MISTAKES,
    Mistake,
)

_SPEC: dict[str, Any] = {}


@pytest.fixture(autouse=True)
def one_spec(importable):
    """No mistake is in the spec, so all tests share its module and its translations."""
    sys.modules.update(_SPEC)
    yield
    _SPEC.update({name: sys.modules[name] for name in sys.modules.keys() & {"mirror"}})


@cache
def sized(spec: Any, servers: int) -> Instance:
    return instantiate(spec.Mirror, {"servers": servers})


def found_by(spec: Any, adapter: Any) -> str:
    """The first way that finds something wrong."""
    small = sized(spec, 2)
    large = sized(spec, 3)
    driven = conform(small, adapter)
    if driven.agreement is not ConformanceVerdict.CONFORMS:
        return "conform"
    if driven.comparison.hidden or not all(driven.comparison.variables.values()):
        return "told"
    if conform(small, adapter, beyond=True).agreement is not ConformanceVerdict.CONFORMS:
        return "beyond"
    try:
        result = search(
            large,
            budget=RandomSearchLimits(runs=by_depth(30, 100)),
            against=ImplementationUnderTest(adapter),
        )
    except UsageError:
        return "runs"
    return "runs" if result.verdict is Verdict.VIOLATED else "nothing"


@pytest.mark.slow
def test_what_is_right_is_found_by_nothing(tmp_path: Path) -> None:
    spec, adapter = loaded(tmp_path)
    assert found_by(spec, adapter) == "nothing"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("way", "mistake"),
    [
        pytest.param(way, one, id=one.name.replace(" ", "-"))
        for way, several in MISTAKES.items()
        for one in sample(several, (len(several) + 1) // 2)
    ],
)
def test_a_mistake_is_found_as_it_was(way: str, mistake: Mistake, tmp_path: Path) -> None:
    spec, adapter = loaded(tmp_path, mistake)
    assert found_by(spec, adapter) == way


def test_the_list_is_long_and_few_are_missed() -> None:
    assert sum(map(len, MISTAKES.values())) == 42
    assert len(MISTAKES["nothing"]) <= 2
    assert {one.file for some in MISTAKES.values() for one in some} == {CORE, ADAPTER}


def fails_in_simulation(spec, adapter, seeds):
    instance = sized(spec, 3)
    judge = InvariantMonitor(instance.ir, instance.universe)
    runs = (
        simulate(instance, adapter, seed=s, events=200, watch=judge, settle=True)
        for s in range(seeds)
    )
    return any(run.violated for run in runs)


@pytest.mark.slow
def test_what_is_right_survives_simulation(tmp_path):
    assert not fails_in_simulation(*loaded(tmp_path), seeds=30)


@pytest.mark.slow
@pytest.mark.parametrize(
    "mistake",
    [m for some in MISTAKES.values() for m in some if m.file == CORE and m.name not in HARMLESS],
    ids=lambda one: one.name.replace(" ", "-"),
)
def test_simulation_finds_a_harmful_mistake_in_the_core(mistake, tmp_path):
    """With half the events of a default run, at most."""
    assert fails_in_simulation(*loaded(tmp_path, mistake), seeds=250)
