"""Acceptors that lose their disks: the spec and the replicas, as they are and with the flaw."""

from __future__ import annotations

import pytest

from quorate.checkers.conformance import Agreement, conform
from quorate.cli import registry
from quorate.cli.instances import build
from quorate.traces import Setting, check_adapter

MODEL = registry.find("multi-paxos-disk-loss")
FLAW = "mark_nonvoting_rejoin"
SMALL: dict[str, Setting] = {
    "acceptors": 2,
    "replicas": 1,
    "commands": 1,
    "ballots": 2,
    "slots": 1,
    "max_losses": 1,
}


@pytest.mark.parametrize(
    ("flaws", "parameters", "size"),
    [
        ((), SMALL, (381, 709)),
        ((FLAW,), {**SMALL, "acceptors": 3, "ballots": 1}, (282, 598)),
    ],
)
def test_replicas_that_lose_disks_take_every_step(
    flaws: tuple[str, ...], parameters: dict[str, Setting], size: tuple[int, int]
) -> None:
    instance = build(MODEL, parameters, flaws)
    found = conform(instance, MODEL.adapter("multi-paxos"))
    assert found.agreement is Agreement.CONFORMS
    assert (found.states, found.driven) == size


@pytest.mark.parametrize("flaws", [(), (FLAW,)])
def test_random_runs_agree(flaws: tuple[str, ...]) -> None:
    parameters = {**SMALL, "acceptors": 3, "commands": 2, "slots": 2, "max_losses": 2}
    instance = build(MODEL, parameters, flaws)
    found = check_adapter(
        MODEL.adapter("multi-paxos"),
        instance.evaluator(),
        ir=instance.ir,
        parameters=parameters,
        flaws=flaws,
        walks=8,
        steps=30,
    )
    assert found is None, found
