"""The distributed lock: counts against a formula, single steps, and a failure of each property."""

from __future__ import annotations

import pytest

from quorate.api.catalog import registry
from quorate.api.catalog.manifest import InstanceEntry
from quorate.api.running.instances import build
from quorate.checkers.specs.explorer import explore
from quorate.language.base.failures import ActionDisabled
from quorate.models.locks.distributed import DistributedLock, Locked, Transfer

MODEL = registry.find("distributed-lock")
COUNTED = [e for e in MODEL.instances if e.distinct is not None and not e.symmetry]


def states_by_formula(nodes: int, epochs: int) -> int:
    """Count the histories: the first holder, and the receiver in each later epoch.

    In each of the other epochs the lock goes to one of the `nodes - 1` others, or the epoch is left
    out: `nodes` ways. Every history but one without a transfer is twice there, since the last
    transfer may be under way.
    """
    return int(nodes * (2 * nodes ** (epochs - 1) - 1))


@pytest.mark.parametrize("entry", COUNTED, ids=lambda entry: entry.name)
def test_the_formula_agrees(entry: InstanceEntry) -> None:
    nodes = entry.parameters["nodes"]
    epochs = entry.parameters["epochs"]
    assert isinstance(nodes, int)
    assert isinstance(epochs, int)
    assert states_by_formula(nodes, epochs) == entry.distinct == entry.generated


def test_the_lock_goes_round_and_an_old_transfer_is_refused() -> None:
    spec = DistributedLock(nodes=2, epochs=4)
    a, b = spec.nodes
    spec.held[a] = True
    spec.messages.add(Locked(0, a))
    spec.grant(a, b, 1)
    assert not any(spec.held.values())
    spec.accept(Transfer(1, b))
    spec.grant(b, a, 3)
    with pytest.raises(ActionDisabled):
        spec.accept(Transfer(1, b))
    with pytest.raises(ActionDisabled):
        spec.grant(b, a, 3)
    spec.accept(Transfer(3, a))
    assert (spec.held[a], spec.held[b]) == (True, False)
    assert {Locked(0, a), Locked(1, b), Locked(3, a)} <= spec.messages


BROKEN = {
    "keeps_lock": {"MutualExclusion", "holder-is-ahead-of-transfers", "held-or-under-way"},
    "reuses_epoch": {
        "OneHolderPerEpoch",
        "HistoryGrows",
        "transfer-is-ahead-of-nodes",
        "transfer-is-ahead-of-transfers",
        "can-be-held",
    },
    "accepts_old_epoch": {"holder-is-ahead-of-nodes", "holders-know-their-epoch"},
}


@pytest.mark.slow
@pytest.mark.parametrize("flaw", BROKEN)
def test_a_flaw_breaks_the_property(flaw: str) -> None:
    instance = build(MODEL, {"nodes": 3, "epochs": 4}, (flaw,))
    for name in sorted(BROKEN[flaw]):
        result = explore(instance, properties=[name])
        assert [violation.property for violation in result.violations] == [name]


def test_every_property_is_broken_by_something() -> None:
    stated = {name for name, info in MODEL.properties.items() if info.kind != "sometimes"}
    assert stated == set().union(*BROKEN.values())
