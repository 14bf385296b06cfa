"""The lock cores follow their specs, and Chubby keeps its claims on Raft through fail-overs."""

import pytest

from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.checkers.code.simulation import InvariantMonitor
from quorate.harness.simulation import Faults, simulate
from quorate.tests.depth import by_depth, quick_cases, when_deep
from quorate.tests.implementations.conforming import case, check_walks, pair


@quick_cases("lock-service")
@pytest.mark.parametrize(
    ("model", "settings", "flaws"),
    [
        case("distributed-lock", "nodes=3 epochs=4"),
        case("lock-service", "clients=2 max_token=1"),
        case("lock-service-progress", "clients=2 max_token=1"),
        case("chubby", "clients=1 max_token=1 max_messages=1 lease=1 drift=0 lock_delay=1"),
        *when_deep(
            case(
                "chubby/contention",
                "clients=2 max_token=2 max_messages=1 lease=1 drift=0"
                " max_failovers=0 writing=false",
            )
        ),
    ],
)
def test_every_edge(model, settings, flaws):
    found = conform(*pair(model, settings, flaws))
    assert not found.divergences, found.divergences[0].reason
    assert found.agreement is ConformanceVerdict.CONFORMS
    assert found.transitions.driven == found.transitions.edges


@quick_cases("sequencers=false lock_delay=1")
@pytest.mark.parametrize("more", ["duplicating=true", "sequencers=false lock_delay=1"])
def test_walks_with_contention_and_drift(more):
    check_walks(*pair("chubby", f"clients=3 lease=8 max_token=5 {more}"), by_depth(3, 8), 100)


@pytest.mark.slow
@pytest.mark.parametrize("flaw", ["", "unlock_by_name"])
def test_a_simulated_cell_on_raft(flaw):
    instance, adapter = pair("chubby", "clients=3", flaw)
    claims = ("WriterIsHolder", "HolderHasSession", "GenerationsRise", "WritesInOrder")
    judge = InvariantMonitor(instance.ir, instance.universe, claims)
    faults = Faults(duplicate=0.1, slow=0.05)
    runs = (
        simulate(instance, adapter, seed=seed, events=4000, faults=faults, watch=judge, settle=True)
        for seed in range(8 if flaw else by_depth(1, 2))
    )
    found = next(((run.violated, run.raised) for run in runs if run.violated), None)
    assert found == (("WriterIsHolder", "") if flaw else None)
