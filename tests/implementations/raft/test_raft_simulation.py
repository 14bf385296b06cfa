"""Figure 3 under crashes, loss, duplication, reordering and partitions, in every variant."""

from __future__ import annotations

from dataclasses import replace
from typing import Any, get_args

import pytest

from quorate.harness.simulation import NO_FAULTS
from quorate.harness.simulation.steps import RestartStep
from quorate.implementations import raft
from quorate.implementations.raft import Flaw, Membership, Options, Reads
from quorate.tests.harness.simulation.deployment import first_failure
from quorate.tests.implementations.raft.service import FAULTS, Service

# Without these, removed servers begin elections for ever (dissertation 4.2.3).
CALM: Any = {"check_quorum": True, "stickiness": True, "conflict_hints": True}

VARIANTS = {
    "figure 2": Options(),
    "paced": Options(max_batch=1),
    "pipelined": Options(max_in_flight=4, max_batch=2, conflict_hints=True),
    "pipelined without hints": Options(max_in_flight=4, max_batch=2),
    "hints": Options(conflict_hints=True, deduplicate=True),
    "pre-vote": Options(pre_vote=True),
    "check quorum": Options(pre_vote=True, check_quorum=True, stickiness=True),
    "read index": Options(reads=Reads.READ_INDEX, deduplicate=True),
    "lease": Options(reads=Reads.LEASE, check_quorum=True),
    "single": Options(membership=Membership.SINGLE, snapshot_chunk=3, **CALM),
    "single at apply": Options(membership=Membership.SINGLE, configuration_at_apply=True, **CALM),
    "joint": Options(membership=Membership.JOINT, snapshot_chunk=3, **CALM),
    "joint at apply": Options(membership=Membership.JOINT, configuration_at_apply=True, **CALM),
    "everything": Options(
        max_in_flight=3,
        max_batch=2,
        conflict_hints=True,
        deduplicate=True,
        pre_vote=True,
        check_quorum=True,
        stickiness=True,
        reads=Reads.LEASE,
        membership=Membership.JOINT,
        snapshot_chunk=7,
    ),
}


UNTIMED = [name for name, options in VARIANTS.items() if options.reads is not Reads.LEASE]
CHAOS: Any = {"faults": replace(FAULTS, slow=0.25, stale=0.05), "hasty": True, "events": 400}


class Clockless(Service):
    """Saves the `Clock` before each event, for variants that ignore it."""

    vocabulary = replace(Service.vocabulary, clock=None)


def run(
    seed: int, options: Options, servers: int, faults: Any = FAULTS, events: int = 600, **more: Any
) -> Service:
    spare = 0 if options.membership is Membership.NONE else 2
    kind, events = (
        (Service, 2 * events) if options.sticky or options.pre_vote else (Clockless, events)
    )
    return kind.run(
        seed, servers + spare, faults, options=options, spare=spare, events=events, **more
    )


@pytest.mark.parametrize("servers", [3, 5])
@pytest.mark.parametrize("variant", VARIANTS)
def test_safety_under_faults_and_progress_without(variant: str, servers: int) -> None:
    for seed in range(3):
        run(seed, VARIANTS[variant], servers, events=110 * servers)


@pytest.mark.parametrize("servers", [3, 4])
@pytest.mark.parametrize("variant", UNTIMED)
def test_safety_whatever_the_timing_and_progress_after(variant: str, servers: int) -> None:
    for seed in range(3):
        run(seed, VARIANTS[variant], servers, **CHAOS)


@pytest.mark.parametrize("variant", ["figure 2", "pipelined", "hints"])
def test_message_loss_alone_does_not_stall_a_follower(variant: str) -> None:
    for seed in range(8):
        run(seed, VARIANTS[variant], 3, replace(NO_FAULTS, loss=0.05), events=150)


@pytest.mark.parametrize("membership", [Membership.SINGLE, Membership.JOINT])
def test_removed_servers_disturb_and_do_no_harm(membership: Membership) -> None:
    for seed in range(6):
        run(seed, Options(membership=membership, conflict_hints=True), 4, must_settle=False)


def test_the_runs_reach_every_message_and_reply() -> None:
    missing = {raft.Apply, raft.AlreadyApplied, raft.Restore, raft.ReadReady, raft.Configuration}
    missing |= {*get_args(raft.Message), RestartStep}
    for seed in range(6):
        service = run(seed, VARIANTS["everything"], 5)
        missing -= service.seen
        missing -= {type(getattr(step, "message", step)) for _, step in service.result.steps}
    assert not missing


def test_same_seed_same_events() -> None:
    first, second = (run(7, VARIANTS["everything"], 3).result.log() for _ in range(2))
    assert first == second


FOUND = [
    Flaw.VOTE_NOT_PERSISTED,
    Flaw.TERM_NOT_PERSISTED,
    Flaw.LEADER_SELF_VOTE_LOST,
    Flaw.FOLLOWER_CLEARS_VOTE_ON_LEADER_DISCOVERY,
    Flaw.VOTE_NOT_RECORDED,
    Flaw.MAJORITY_HALF,
    Flaw.NO_UPTODATE_CHECK,
    Flaw.UPTODATE_BY_TERM_ONLY,
    Flaw.TERM_BUMP_KEEPS_VOTE,
    Flaw.TRUNCATE_UNCONDITIONALLY,
    Flaw.NO_PREVLOG_TERM_CHECK,
    Flaw.COMMIT_NOT_MONOTONIC,
    Flaw.MATCH_NOT_MONOTONIC,
    Flaw.ACK_OWN_LAST_INDEX,
    Flaw.STALE_TERM_APPEND_ACCEPTED,
    Flaw.NEXT_LE_MATCH,
    Flaw.NO_CLIENT_DEDUP,
]


@pytest.mark.parametrize("flaw", FOUND, ids=lambda flaw: flaw.value)
def test_the_simulation_can_fail(flaw: Flaw) -> None:
    """Most other flaws need a scripted scenario or an exhaustive search."""
    options = Options(flaws=frozenset({flaw}), deduplicate=True)
    servers = 4 if flaw is Flaw.MAJORITY_HALF else 3
    failure = first_failure(lambda seed: run(seed, options, servers, **CHAOS), range(30))
    assert "AssertionError" in failure


def test_the_simulation_finds_stale_reads() -> None:
    options = Options(flaws=frozenset({Flaw.LOCAL_READ_AT_LEADER}), reads=Reads.READ_INDEX)
    assert "stale read" in first_failure(lambda seed: run(seed, options, 3, **CHAOS), range(30))
