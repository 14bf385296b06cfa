"""An operator's mistakes change nothing in a simulation, unless nodes accept every peer."""

import pytest

from quorate.api.catalog.layers import select_layer
from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.code.simulation import InvariantMonitor
from quorate.harness.simulation import Faults, simulate
from quorate.runtime.contract.identity import NodeIdentity
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import by_depth, when_deep

__all__ = ["own_imports", "quorate"]

JOINING = "raft-membership", "one-joins"


def runs(name, instance, properties=None, **more):
    model, settings = select_layer(find(name), instance, ["servers=3"], None, None)
    built = build(model, settings.parameters, ())
    judge = InvariantMonitor(built.ir, built.universe, properties or settings.properties)
    adapter = model.adapter("raft")
    for seed in range(by_depth(2, 30)):
        yield simulate(built, adapter, seed=seed, events=400, faults=Faults(), watch=judge, **more)


@pytest.mark.slow
@pytest.mark.parametrize("model", [JOINING, *when_deep(("raft", None))])
def test_every_mistake_is_refused_and_the_run_stays_the_same(model):
    seen = set()
    for run, plain in zip(runs(*model, operator=True), runs(*model), strict=True):
        assert (run.violated, run.log()) == (None, plain.log())
        seen |= run.happened.keys()
    mistakes = {"wrong addresses", "starts with a foreign folder", "starts with an empty folder"}
    assert mistakes | {"strangers refused"} <= seen


def test_committed_entries_are_lost_without_the_check_of_identity(monkeypatch):
    monkeypatch.setattr(NodeIdentity, "objection", lambda *_: None)
    lost = next(runs("raft", None, ["CommittedOnMajority"], operator=True))
    assert lost.violated == "CommittedOnMajority"
    assert "of another cluster" in lost.log()
    assert "with an empty folder" in lost.log()


def test_an_operator_needs_an_implementation(quorate):
    ran = quorate("check", "raft", "--engine=simulate", "--operator")
    assert (ran.status, "give --against" in ran.err) == (2, True)
