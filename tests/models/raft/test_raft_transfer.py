"""The core hands over as `raft-transfer` does."""

from __future__ import annotations

import pytest
from hypothesis import Phase, settings
from hypothesis.stateful import run_state_machine_as_test

from quorate.checkers.specs.stateful.machine import SETTINGS, state_machine
from quorate.checkers.specs.stateful.target import UnshrunkFailure
from quorate.implementations.raft import ClientRequest, RaftTimer, TimedOut, TransferLeadership
from quorate.implementations.raft.adapters.transfer import adapter
from quorate.implementations.raft.rules import RaftRules
from quorate.invariants.linearizability import linearizable_reads
from quorate.invariants.raft import election_safety
from quorate.models.raft.reads import ReadMode
from quorate.models.raft.transfer import RaftTransfer
from quorate.runtime.contract import Call, Refusal, RefusalReason
from quorate.tests.depth import by_depth, shallow_cases
from quorate.tests.implementations.conforming import check_edges, check_walks, listed, pair
from quorate.tests.implementations.raft.cluster import leader, of_kind

ROOMY = {
    "servers": 2,
    "values": 1,
    "max_term": 5,
    "max_log": 2,
    "max_messages": 1,
    "max_handovers": 2,
    "max_crashes": 0,
    "max_calls": 1,
    "election_timeout": 2,
    "max_time": 2,
}


def test_a_write_during_a_transfer_is_to_be_retried() -> None:
    core = leader()
    core.handle(TransferLeadership("b"))
    (refusal,) = of_kind(core.handle(Call(1, ClientRequest(b"x"))), Refusal)
    assert refusal.reason is RefusalReason.BUSY
    core.handle(TimedOut(RaftTimer.TRANSFER))
    assert not of_kind(core.handle(Call(2, ClientRequest(b"x"))), Refusal)


@pytest.mark.slow
@shallow_cases("leader-steps-down-*")
@pytest.mark.parametrize(
    ("name", "states", "edges"),
    [
        ("leader-steps-down", 905, 2124),
        ("lease-of-two", 1266, 4479),
        ("read-index-of-two", 1261, 3830),
        ("faults", 2638, 10926),
    ],
)
def test_the_core_takes_every_edge(name: str, states: int, edges: int) -> None:
    check_edges(*pair("raft-transfer", listed("raft-transfer", name)), states, edges)


@pytest.mark.slow
@shallow_cases("transfer_outlives_leader")
@pytest.mark.parametrize(
    "flaws",
    [
        "transfer_keeps_lease",
        "abort_restores_lease",
        "transfer_without_timer",
        "transfer_outlives_leader",
        "transfer_without_timer transfer_outlives_leader",
    ],
)
def test_the_flawed_core_follows_the_flawed_spec(flaws: str) -> None:
    bounds = " ".join(f"{name}={value}" for name, value in ROOMY.items())
    instance, code = pair("raft-transfer", f"{bounds} reads=lease check_quorum=true", flaws)
    check_walks(instance, code, by_depth(5, 30), 40)


def run_hypothesis(examples: int) -> None:
    claims = {"ElectionSafety": election_safety, "Linearizability": linearizable_reads}
    machine = state_machine(
        RaftTransfer, properties=claims, against=adapter, folder=None, reads=ReadMode.LEASE, **ROOMY
    )
    chosen = settings(
        SETTINGS,
        max_examples=examples,
        stateful_step_count=40,
        derandomize=True,
        phases=[Phase.generate],
        report_multiple_bugs=False,
    )
    run_state_machine_as_test(machine, settings=chosen)


@pytest.mark.slow
def test_hypothesis_finds_no_mistake_in_spec_or_core() -> None:
    run_hypothesis(by_depth(30, 500))


def test_hypothesis_finds_a_core_that_ignores_its_timer(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(RaftRules, "abort_transfer", lambda self: None)
    with pytest.raises(UnshrunkFailure, match="transferee"):
        run_hypothesis(500)
