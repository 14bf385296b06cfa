"""The commit cores under forgetting, late messages and crashes, judged by the general tools."""

from __future__ import annotations

from functools import cache
from typing import Any

import pytest

from quorate.checkers.conformance import conform
from quorate.checkers.simulation.judge import Judge
from quorate.cli.instances import build
from quorate.cli.registry import find
from quorate.implementations.sessions import InProcess
from quorate.implementations.simulation import simulate
from quorate.language import Instance

FORGETTING = ("two-phase-commit-forgetting", "two-phase-commit")
LATE = ("three-phase-commit-late", "three-phase-commit-quorum")
THREE_PHASE = ("three-phase-commit-system", "three-phase-commit")


@cache
def made(names: tuple[str, str], instance: str) -> tuple[Instance, Any]:
    model = find(names[0])
    return build(model, model.instance(instance).parameters, ()), model.adapter(names[1])


def planted(adapter: Any, flaw: str) -> InProcess:
    """The adapter with a flaw in its cores that the spec and the tools are not told of."""

    class Planted(adapter.session):
        def __init__(self, parameters: Any, flaws: tuple[str, ...]) -> None:
            super().__init__(parameters, (flaw,))

    return InProcess(Planted)


def first_violation(instance: Instance, adapter: Any, seeds: int) -> str | None:
    judge = Judge(instance.ir, instance.universe)
    for seed in range(seeds):
        run = simulate(instance, adapter, seed=seed, events=150, watch=judge, settle=True)
        if run.violated:
            return f"{run.violated} {run.raised}{run.unsettled}, seed {seed}\n{run.log()}"
    return None


@pytest.mark.parametrize("seeds", [8, pytest.param(100, marks=pytest.mark.slow)])
@pytest.mark.parametrize(
    ("names", "instance"),
    [
        (FORGETTING, "presumed-commit"),
        (LATE, "three-sites"),
        (THREE_PHASE, "total-recovery"),
        (("two-phase-commit-backup", "two-phase-commit"), "two-participants"),
        (("two-phase-commit-forwarding", "two-phase-commit"), "two-participants"),
    ],
)
def test_sites_agree_and_finish_once_faults_stop(
    names: tuple[str, str], instance: str, seeds: int
) -> None:
    found = first_violation(*made(names, instance), seeds)
    assert found is None, found


@pytest.mark.parametrize(
    ("names", "instance"),
    [
        (THREE_PHASE, "total-recovery-one-participant"),
        pytest.param(FORGETTING, "one-participant", marks=pytest.mark.slow),
        pytest.param(LATE, "two-messages", marks=pytest.mark.slow),
    ],
)
def test_the_cores_take_every_step(names: tuple[str, str], instance: str) -> None:
    found = conform(*made(names, instance))
    assert not found.divergences
    assert found.driven == found.edges > 1000


@pytest.mark.slow
@pytest.mark.parametrize(
    ("names", "flaw", "small", "large"),
    [
        (FORGETTING, "forget_drops_outcome", "one-participant", "presumed-commit"),
        (FORGETTING, "forget_not_forced", "one-participant", "presumed-commit"),
        (LATE, "late_report_counts", "two-messages", "two-sites"),
    ],
)
def test_conformance_and_simulation_find_a_planted_flaw(
    names: tuple[str, str], flaw: str, small: str, large: str
) -> None:
    instance, adapter = made(names, small)
    assert conform(instance, planted(adapter, flaw)).divergences
    assert first_violation(made(names, large)[0], planted(adapter, flaw), 2000)
