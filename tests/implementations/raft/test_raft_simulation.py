"""Figure 3 under crashes, loss, duplication, reordering and partitions, in every variant."""

from __future__ import annotations

from dataclasses import replace
from typing import Any, get_args

import pytest

from quorate.harness.simulation import NO_FAULTS
from quorate.harness.simulation.steps import RestartStep
from quorate.implementations import raft
from quorate.implementations.raft import MembershipMode, RaftFlaw, RaftOptions, ReadMode
from quorate.tests.depth import by_depth
from quorate.tests.harness.simulation.deployment import first_failure
from quorate.tests.implementations.raft.service import FAULTS, Service

pytestmark = pytest.mark.slow

SEEDS = range(by_depth(1, 3))

# Without these, removed servers begin elections for ever (dissertation 4.2.3).
CALM: Any = {"check_quorum": True, "stickiness": True, "conflict_hints": True}

VARIANTS = {
    "figure 2": RaftOptions(),
    "paced": RaftOptions(max_batch=1),
    "pipelined": RaftOptions(max_in_flight=4, max_batch=2, conflict_hints=True),
    "pipelined without hints": RaftOptions(max_in_flight=4, max_batch=2),
    "hints": RaftOptions(conflict_hints=True, deduplicate=True),
    "pre-vote": RaftOptions(pre_vote=True),
    "check quorum": RaftOptions(pre_vote=True, check_quorum=True, stickiness=True),
    "read index": RaftOptions(reads=ReadMode.READ_INDEX, deduplicate=True),
    "lease": RaftOptions(reads=ReadMode.LEASE, check_quorum=True),
    "single": RaftOptions(membership=MembershipMode.SINGLE, snapshot_chunk=3, **CALM),
    "single at apply": RaftOptions(
        membership=MembershipMode.SINGLE, configuration_at_apply=True, **CALM
    ),
    "joint": RaftOptions(membership=MembershipMode.JOINT, snapshot_chunk=3, **CALM),
    "joint at apply": RaftOptions(
        membership=MembershipMode.JOINT, configuration_at_apply=True, **CALM
    ),
    "everything": RaftOptions(
        max_in_flight=3,
        max_batch=2,
        conflict_hints=True,
        deduplicate=True,
        pre_vote=True,
        check_quorum=True,
        stickiness=True,
        reads=ReadMode.LEASE,
        membership=MembershipMode.JOINT,
        snapshot_chunk=7,
    ),
}


UNTIMED = [name for name, options in VARIANTS.items() if options.reads is not ReadMode.LEASE]
CHAOS: Any = {"faults": replace(FAULTS, slow=0.25, stale=0.05), "hasty": True, "events": 400}


class Clockless(Service):
    """Saves the `Clock` before each event, for variants that ignore it."""

    vocabulary = replace(Service.vocabulary, clock=None)


def run(
    seed: int,
    options: RaftOptions,
    servers: int,
    faults: Any = FAULTS,
    events: int = 600,
    **more: Any,
) -> Service:
    spare = 0 if options.membership is MembershipMode.NONE else 2
    kind, events = (
        (Service, 2 * events) if options.sticky or options.pre_vote else (Clockless, events)
    )
    return kind.run(
        seed, servers + spare, faults, options=options, spare=spare, events=events, **more
    )


@pytest.mark.parametrize("servers", [3, 5])
@pytest.mark.parametrize("variant", VARIANTS)
def test_safety_under_faults_and_progress_without(variant: str, servers: int) -> None:
    for seed in SEEDS:
        run(seed, VARIANTS[variant], servers, events=110 * servers)


@pytest.mark.parametrize("servers", [3, 4])
@pytest.mark.parametrize("variant", UNTIMED)
def test_safety_whatever_the_timing_and_progress_after(variant: str, servers: int) -> None:
    for seed in SEEDS:
        run(seed, VARIANTS[variant], servers, **CHAOS)


@pytest.mark.parametrize("variant", ["figure 2", "pipelined", "hints"])
def test_message_loss_alone_does_not_stall_a_follower(variant: str) -> None:
    for seed in range(8):
        run(seed, VARIANTS[variant], 3, replace(NO_FAULTS, loss=0.05), events=150)


@pytest.mark.parametrize("membership", [MembershipMode.SINGLE, MembershipMode.JOINT])
def test_removed_servers_disturb_and_do_no_harm(membership: MembershipMode) -> None:
    for seed in range(6):
        run(seed, RaftOptions(membership=membership, conflict_hints=True), 4, must_settle=False)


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
    RaftFlaw.VOTE_NOT_PERSISTED,
    RaftFlaw.TERM_NOT_PERSISTED,
    RaftFlaw.LEADER_SELF_VOTE_LOST,
    RaftFlaw.FOLLOWER_CLEARS_VOTE_ON_LEADER_DISCOVERY,
    RaftFlaw.VOTE_NOT_RECORDED,
    RaftFlaw.MAJORITY_HALF,
    RaftFlaw.NO_UPTODATE_CHECK,
    RaftFlaw.UPTODATE_BY_TERM_ONLY,
    RaftFlaw.TERM_BUMP_KEEPS_VOTE,
    RaftFlaw.TRUNCATE_UNCONDITIONALLY,
    RaftFlaw.NO_PREVLOG_TERM_CHECK,
    RaftFlaw.COMMIT_NOT_MONOTONIC,
    RaftFlaw.MATCH_NOT_MONOTONIC,
    RaftFlaw.ACK_OWN_LAST_INDEX,
    RaftFlaw.STALE_TERM_APPEND_ACCEPTED,
    RaftFlaw.NEXT_LE_MATCH,
    RaftFlaw.NO_CLIENT_DEDUP,
]


@pytest.mark.parametrize("flaw", FOUND, ids=lambda flaw: flaw.value)
def test_the_simulation_can_fail(flaw: RaftFlaw) -> None:
    """Most other flaws need a scripted scenario or an exhaustive search."""
    options = RaftOptions(flaws=frozenset({flaw}), deduplicate=True)
    servers = 4 if flaw is RaftFlaw.MAJORITY_HALF else 3
    known = {RaftFlaw.VOTE_NOT_RECORDED: 10, RaftFlaw.STALE_TERM_APPEND_ACCEPTED: 7}.get(flaw, 0)
    failure = first_failure(lambda seed: run(seed, options, servers, **CHAOS), range(30), known)
    assert "AssertionError" in failure


def test_the_simulation_finds_stale_reads() -> None:
    options = RaftOptions(
        flaws=frozenset({RaftFlaw.LOCAL_READ_AT_LEADER}), reads=ReadMode.READ_INDEX
    )
    assert "stale read" in first_failure(lambda seed: run(seed, options, 3, **CHAOS), range(30))
