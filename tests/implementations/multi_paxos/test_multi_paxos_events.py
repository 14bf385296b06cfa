"""Impossible events raise and change nothing; copies of possible ones change nothing either."""

from __future__ import annotations

from copy import deepcopy
from typing import Any

import pytest

from quorate.implementations.multi_paxos import (
    Accept,
    Accepted,
    Ballot,
    Behind,
    Checkpoint,
    Chosen,
    Command,
    Discard,
    Forward,
    Heartbeat,
    LocalError,
    MultiPaxosFlaw,
    MultiPaxosOptions,
    Noop,
    PaxosReplica,
    PaxosTimer,
    Persist,
    Prepare,
    Promise,
    Received,
    Refused,
    RemoteError,
    ReplicaRole,
    Snapshot,
    Submit,
    TakeOver,
    TimedOut,
    Vote,
)
from quorate.tests.implementations.multi_paxos.cluster import Cluster, command, sent

A0 = Ballot(0, "a")
B1 = Ballot(1, "b")
C9 = Ballot(9, "c")
BAD = Command("c", 0, "early")


def follower() -> PaxosReplica:
    """b, with a vote in slot 2 and two slots chosen and executed, the first discarded."""
    cluster = Cluster("a b c")
    for event in (
        Received("a", Accept(A0, 3, command(3))),
        Received("a", Chosen(1, command(1))),
        Received("a", Chosen(2, command(2))),
        Checkpoint(1, "state"),
    ):
        cluster.feed("b", event)
    return cluster.cores["b"]


def candidate() -> PaxosReplica:
    cluster = Cluster("a b c")
    cluster.feed("b", TakeOver(1))
    return cluster.cores["b"]


def leader() -> PaxosReplica:
    """b, with a command proposed in slot 1 and one waiting."""
    cluster = Cluster("a b c", MultiPaxosOptions(window=1))
    cluster.feed("b", TakeOver(1))
    cluster.feed("b", Received("a", Promise(B1, ())))
    cluster.submit("b", command(1))
    cluster.submit("b", command(1, "d"))
    return cluster.cores["b"]


def wiped() -> PaxosReplica:
    return Cluster("a b c").start("b", disk_lost=True)


def state(core: PaxosReplica) -> object:
    return deepcopy((core.ledger, core.leadership, core.leader, core.waiting, core.timer))


IMPOSSIBLE: list[tuple[PaxosReplica, Any, type[Exception], str]] = [
    (follower(), Submit(BAD), LocalError, "start at 1"),
    (follower(), TimedOut(PaxosTimer.HEARTBEAT), LocalError, "not set"),
    (leader(), TimedOut(PaxosTimer.ELECTION), LocalError, "not set"),
    (wiped(), TimedOut(PaxosTimer.ELECTION), LocalError, "not set"),
    (wiped(), TakeOver(), LocalError, "lost its disk"),
    (leader(), TakeOver(1), LocalError, "not above 1"),
    (follower(), Checkpoint(1, "s"), LocalError, "above 1"),
    (follower(), Checkpoint(3, "s"), LocalError, "at most 2"),
    (follower(), Received("x", Behind(0)), RemoteError, "not another member"),
    (follower(), Received("b", Behind(0)), RemoteError, "not another member"),
    (follower(), Received("c", Prepare(A0, 1)), RemoteError, "a number of 'a'"),
    (follower(), Received("c", Accept(A0, 1, Noop())), RemoteError, "a number of 'a'"),
    (follower(), Received("c", Heartbeat(A0, 1)), RemoteError, "a number of 'a'"),
    (follower(), Received("a", Prepare(A0, 0)), RemoteError, "below 1"),
    (follower(), Received("a", Accept(A0, 0, Noop())), RemoteError, "below 1"),
    (follower(), Received("a", Chosen(0, Noop())), RemoteError, "below 1"),
    (follower(), Received("a", Snapshot(0, "s", ())), RemoteError, "below 1"),
    (follower(), Received("a", Accept(A0, 3, Noop())), RemoteError, "two values"),
    (follower(), Received("a", Chosen(2, Noop())), RemoteError, "others say"),
    (follower(), Received("a", Chosen(5, BAD)), RemoteError, "start at 1"),
    (follower(), Received("a", Forward(BAD)), RemoteError, "start at 1"),
    (candidate(), Received("a", Promise(A0, ())), RemoteError, "a number of 'a'"),
    (candidate(), Received("a", Promise(Ballot(2, "b"), ())), RemoteError, "never used"),
    (candidate(), Received("a", Promise(B1, ((0, Vote(A0, Noop())),))), RemoteError, "below 1"),
    (leader(), Received("a", Accepted(Ballot(2, "b"), 1)), RemoteError, "never used"),
    (leader(), Received("a", Accepted(A0, 1)), RemoteError, "a number of 'a'"),
    (leader(), Received("a", Refused(B1, A0)), RemoteError, "not above"),
    (leader(), Received("a", Refused(B1, B1)), RemoteError, "not above"),
    (leader(), Received("a", Refused(C9, C9)), RemoteError, "a number of 'c'"),
]


@pytest.mark.parametrize(("core", "event", "error", "reason"), IMPOSSIBLE)
def test_an_impossible_event_raises_and_changes_nothing(
    core: PaxosReplica, event: Any, error: type[Exception], reason: str
) -> None:
    before = state(core)
    with pytest.raises(error, match=reason):
        core.handle(event)
    assert state(core) == before


def test_an_answer_from_a_replica_that_votes_not_is_impossible() -> None:
    cluster = Cluster("a b c p", acceptors="a b c")
    cluster.feed("a", TakeOver(1))
    with pytest.raises(RemoteError, match="no acceptor"):
        cluster.feed("a", Received("p", Promise(Ballot(1, "a"), ())))


def test_a_replica_that_votes_not_may_refuse() -> None:
    """It has promised its own ballot, whose requests were lost."""
    cluster = Cluster("a b c p", acceptors="a b c")
    cluster.feed("a", TakeOver(1))
    cluster.feed("a", Received("b", Promise(Ballot(1, "a"), ())))
    roles = [cluster.cores["a"].role]
    cluster.feed("a", Received("p", Refused(Ballot(1, "a"), Ballot(2, "p"))))
    assert [*roles, cluster.cores["a"].role] == [ReplicaRole.LEADING, ReplicaRole.FOLLOWING]
    assert ("b", Prepare(Ballot(3, "a"), 1)) in sent(
        cluster.feed("a", TimedOut(PaxosTimer.ELECTION))
    )


COPIES: list[tuple[PaxosReplica, Any]] = [
    (follower(), Received("c", Prepare(C9, 1))),
    (follower(), Received("a", Accept(A0, 4, Noop()))),
    (follower(), Received("a", Accept(A0, 1, Noop()))),
    (follower(), Received("a", Heartbeat(A0, 5))),
    (follower(), Received("a", Chosen(3, command(3)))),
    (follower(), Received("a", Chosen(1, command(1)))),
    (follower(), Received("a", Chosen(7, Noop()))),
    (follower(), Received("a", Snapshot(4, "s", (("c", 4),)))),
    (follower(), Received("a", Snapshot(1, "s", ()))),
    (follower(), Received("a", Behind(0))),
    (follower(), Received("a", Forward(command(9)))),
    (follower(), Submit(command(9))),
    (follower(), Submit(command(1))),
    (candidate(), Received("a", Promise(B1, ((1, Vote(A0, Noop())),)))),
    (candidate(), Received("a", Refused(B1, C9))),
    (candidate(), Submit(command(9))),
    (leader(), Received("a", Promise(B1, ()))),
    (leader(), Received("a", Accepted(B1, 1))),
    (leader(), Received("a", Accepted(B1, 7))),
    (leader(), Received("a", Refused(B1, C9))),
    (leader(), Received("c", Prepare(C9, 1))),
    (leader(), Received("c", Accept(C9, 1, Noop()))),
    (leader(), Received("c", Heartbeat(C9, 0))),
    (leader(), Received("a", Chosen(1, Noop()))),
    (leader(), Submit(command(1))),
    (leader(), Submit(command(1, "d"))),
    (wiped(), Received("a", Promise(B1, ()))),
    (wiped(), Received("a", Accept(A0, 1, Noop()))),
]


@pytest.mark.parametrize(("core", "event"), COPIES)
def test_a_copy_changes_nothing_and_stores_nothing(core: PaxosReplica, event: Any) -> None:
    core.handle(event)
    before = state(core)
    again = core.handle(event)
    assert state(core) == before
    assert not any(isinstance(effect, Persist) for effect in again)


@pytest.mark.parametrize(
    "message",
    [Chosen(1, Noop()), Accept(A0, 1, Noop()), Snapshot(1, "other", ()), Snapshot(2, "other", ())],
)
def test_what_a_checkpoint_or_the_prefix_covers_comes_too_late(message: Any) -> None:
    core = follower()
    before = deepcopy(core.ledger)
    core.handle(Received("a", message))
    assert core.ledger == before


@pytest.mark.parametrize(
    ("members", "acceptors", "reason"),
    [
        ((), None, "include 'a'"),
        (("b",), None, "include 'a'"),
        (("a", "a"), None, "distinct"),
        (("a", "b"), (), "at least one"),
        (("a", "b"), ("b", "b"), "distinct"),
        (("a", "b"), ("c",), "must be members"),
    ],
)
def test_members_and_acceptors_are_checked(members: Any, acceptors: Any, reason: str) -> None:
    with pytest.raises(LocalError, match=reason):
        PaxosReplica("a", members, acceptors=acceptors)


@pytest.mark.parametrize("wrong", [{"window": 0}, {"batch": 0}])
def test_windows_and_batches_hold_something(wrong: dict[str, int]) -> None:
    with pytest.raises(ValueError, match="at least 1"):
        MultiPaxosOptions(**wrong)  # type: ignore[arg-type]


def test_a_new_checkpoint_discards_the_one_before() -> None:
    effects = follower().handle(Checkpoint(2, "later"))
    (discarded,) = (effect for effect in effects if isinstance(effect, Discard))
    assert "checkpoint 1" in discarded.keys


def test_a_slot_that_is_chosen_is_given_out_no_more() -> None:
    cluster = Cluster("a b c")
    cluster.elect("a")
    cluster.feed("a", Received("b", Chosen(1, command(1, "d"))))
    accept = Accept(A0, 2, command(1))
    assert sent(cluster.submit("a", command(1))) == [("b", accept), ("c", accept)]


def test_a_candidate_proposes_what_has_waited_as_soon_as_it_leads() -> None:
    core = candidate()
    assert core.leader is None
    core.handle(Submit(command(1)))
    effects = core.handle(Received("a", Promise(B1, ())))
    assert ("a", Accept(B1, 1, command(1))) in sent(effects)


def test_a_follower_keeps_its_leader_until_the_next_one_leads() -> None:
    core = follower()
    core.handle(Received("c", Prepare(C9, 1)))
    assert core.leader == "a"
    core.handle(Received("c", Heartbeat(C9, 0)))
    assert core.leader == "c"


def test_whoever_promises_nothing_remembers_the_highest_ballot_all_the_same() -> None:
    cluster = Cluster("a b c p", acceptors="a b c")
    for sender, ballot in (("c", C9), ("a", A0)):
        cluster.feed("p", Received(sender, Heartbeat(ballot, 0)))
    assert ("a", Prepare(Ballot(10, "p"), 1)) in sent(cluster.feed("p", TakeOver()))


def test_a_timer_that_has_run_out_runs_no_more() -> None:
    cluster = Cluster(
        "a b c", MultiPaxosOptions(flaws=frozenset({MultiPaxosFlaw.LOSSY_PHASE1_NO_RETRY}))
    )
    cluster.feed("a", TakeOver())
    cluster.feed("a", TimedOut(PaxosTimer.ELECTION))
    assert cluster.cores["a"].timer is None


def test_a_candidate_follows_nobody() -> None:
    core = follower()
    core.handle(TakeOver(5))
    assert core.leader is None


def test_a_refusal_of_an_earlier_ballot_tells_of_higher_ones_and_stops_nothing() -> None:
    core = leader()
    core.handle(TakeOver(4))
    for above in (C9, Ballot(2, "c")):
        core.handle(Received("a", Refused(B1, above)))
    assert core.role is ReplicaRole.PREPARING
    assert ("a", Prepare(Ballot(10, "b"), 1)) in sent(core.handle(TakeOver()))


def test_who_has_what_a_checkpoint_covers_gets_only_what_follows() -> None:
    effects = follower().handle(Received("a", Behind(1)))
    assert sent(effects) == [("a", Chosen(2, command(2)))]
