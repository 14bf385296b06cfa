"""The cores of two-phase and three-phase commit against their specs, with and without flaws."""

from __future__ import annotations

from functools import cache
from itertools import product
from typing import Any

import pytest

from quorate.api.catalog.registry import find
from quorate.checkers.code.conformance import conform
from quorate.checkers.code.simulation.judge import InvariantMonitor
from quorate.harness.sessions import InProcess
from quorate.harness.simulation import simulate
from quorate.implementations.three_phase_commit.messages import FLAWS
from quorate.language import Instance
from quorate.tests.depth import by_depth, sample, shallow_cases, when_deep
from quorate.tests.implementations.conforming import (
    case,
    check_edges,
    check_walks,
    listed,
    pair,
    with_each,
)

TWO_PHASE = "two-phase-commit-system"
BACKUP = "two-phase-commit-backup"
FORWARDING = "two-phase-commit-forwarding"
FORGETTING = "two-phase-commit-forgetting"
THREE_PHASE = "three-phase-commit-system"
QUORUM = "three-phase-commit-quorum"
LATE = "three-phase-commit-late"
FAULTS = "participants=2 max_crashes=2 lossy=true duplicating=true partitions=true"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "presumption"),
    sample(product([TWO_PHASE, BACKUP], ["NOTHING", "ABORT", "COMMIT"]), 4),
)
def test_two_phase_commit_follows_random_walks(model: str, presumption: str) -> None:
    check_walks(*pair(model, f"{FAULTS} presumption={presumption}"), by_depth(6, 12), 25)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "flaw"),
    [
        (model, flaw)
        for model in (TWO_PHASE, BACKUP, FORWARDING)
        for flaw in sample(find(model).flaws, 1)
    ],
)
def test_flawed_two_phase_commit_follows_the_flawed_spec(model: str, flaw: str) -> None:
    flawed = pair(model, "participants=2 max_crashes=1", flaw)
    check_walks(*flawed, by_depth(6, 12), 25, seed=100)


TWO = "participants=2 max_crashes=4"
THREE = "participants=3 max_crashes=4"
SITES = "sites=3 max_regroupings=4 max_crashes=2 capacity=4"
WALKS = [
    case(FORWARDING, "participants=3 max_crashes=3", 12, 25),
    *when_deep(*with_each(THREE_PHASE, TWO, 3, 60, "", *FLAWS)),
    *when_deep(case(f"{THREE_PHASE}/three", THREE, 3, 60)),
    case(f"{THREE_PHASE}/partitions", f"{TWO} partitions=true", 3, 60),
    case(f"{THREE_PHASE}/loss", f"{TWO} lossy=true duplicating=true", 3, 60),
    *with_each(THREE_PHASE, f"{THREE} partitions=true duplicating=true", 3, 60, " ".join(FLAWS)),
    *with_each(QUORUM, SITES, 3, 60, *["", *when_deep("quorum3pc_lost_quorum_blocks")]),
]


@pytest.mark.slow
@shallow_cases(
    "two-phase-commit-forwarding",
    "three-phase-commit-system/partitions",
    "three-phase-commit-quorum/correct",
)
@pytest.mark.parametrize(("model", "settings", "flaws", "walks", "steps"), WALKS)
def test_the_other_cores_follow_random_walks(model, settings, flaws, walks, steps) -> None:
    check_walks(*pair(model, settings, flaws), walks, steps)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "settings", "states", "edges"),
    [
        *when_deep((THREE_PHASE, "participants=1 max_crashes=2", 436, 1135)),
        (QUORUM, "sites=2 max_regroupings=1 max_crashes=0 capacity=4", 128, 166),
    ],
)
def test_all_variables_agree_on_every_edge(model, settings, states, edges) -> None:
    instance, adapter = pair(model, settings)
    shown = adapter.start(instance.parameters, ()).project()
    assert set(shown) == {variable.name for variable in instance.ir.variables}
    check_edges(instance, adapter, states, edges)


@cache
def made(model: str, instance: str) -> tuple[Instance, Any]:
    return pair(model, listed(model, instance))


def planted(adapter: Any, flaw: str) -> InProcess:
    """The adapter with a flaw in its cores that the spec and the tools are not told of."""

    class Planted(adapter.session):
        def __init__(self, parameters: Any, flaws: tuple[str, ...]) -> None:
            super().__init__(parameters, (flaw,))

    return InProcess(Planted)


def first_violation(instance: Instance, adapter: Any, seeds: int) -> str | None:
    judge = InvariantMonitor(instance.ir, instance.universe)
    for seed in range(seeds):
        run = simulate(instance, adapter, seed=seed, events=150, watch=judge, settle=True)
        if run.violated:
            return f"{run.violated} {run.raised}{run.unsettled}, seed {seed}\n{run.log()}"
    return None


@pytest.mark.parametrize(
    ("model", "instance"),
    [
        (FORGETTING, "presumed-commit"),
        (LATE, "three-sites"),
        (THREE_PHASE, "total-recovery"),
        (BACKUP, "two-participants"),
        (FORWARDING, "two-participants"),
    ],
)
def test_sites_agree_and_finish_once_faults_stop(model: str, instance: str) -> None:
    seeds = by_depth(8, 100)
    found = first_violation(*made(model, instance), seeds)
    assert found is None, found


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "instance"),
    [
        (THREE_PHASE, "total-recovery-one-participant"),
        *when_deep((FORGETTING, "one-participant"), (LATE, "two-messages")),
    ],
)
def test_the_cores_take_every_step(model: str, instance: str) -> None:
    found = conform(*made(model, instance))
    assert not found.divergences
    assert found.transitions.driven == found.transitions.edges > 1000


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "flaw", "small", "large"),
    sample(
        [
            (FORGETTING, "forget_drops_outcome", "one-participant", "presumed-commit"),
            (FORGETTING, "forget_not_forced", "one-participant", "presumed-commit"),
            (LATE, "late_report_counts", "two-messages", "two-sites"),
        ],
        1,
    ),
)
def test_conformance_and_simulation_find_a_planted_flaw(
    model: str, flaw: str, small: str, large: str
) -> None:
    instance, adapter = made(model, small)
    assert conform(instance, planted(adapter, flaw)).divergences
    assert first_violation(made(model, large)[0], planted(adapter, flaw), 2000)
