"""Corner cases that neither the specs nor other tests cover."""

from __future__ import annotations

from typing import Any

import pytest

from quorate.implementations.raft import (
    AddServer,
    AppendEntries,
    AppendEntriesReply,
    Apply,
    ApplyCommitted,
    CheckpointRecord,
    ClientRequest,
    Clock,
    Compact,
    Configuration,
    DamagedRecordError,
    EntriesRecord,
    Entry,
    InstallSnapshot,
    InstallSnapshotReply,
    LocalError,
    MembershipMode,
    NotLeaderError,
    Persist,
    RaftCore,
    RaftJournal,
    RaftOptions,
    RaftRole,
    RaftTimer,
    ReadMode,
    ReadReady,
    ReadRequest,
    Received,
    Record,
    RequestVoteReply,
    SetTimer,
    Snapshot,
    TermRecord,
    TimedOut,
    TimeoutNow,
    TransferLeadership,
)
from quorate.implementations.raft.log import RaftLog
from quorate.implementations.raft.records import encode
from quorate.runtime.storage import MemoryLog
from quorate.tests.implementations.raft.cluster import entry, follower, leader, of_kind, sends

A = entry(1, "a")
B = entry(1, "b")
C = entry(1, "c")
ABC = Configuration.of("abc")
ELECTION = TimedOut(RaftTimer.ELECTION)
HEARTBEAT = TimedOut(RaftTimer.HEARTBEAT)


def acknowledged(core: RaftCore, peer: str, match: int, **more: Any) -> tuple[Any, ...]:
    return core.handle(Received(peer, AppendEntriesReply(core.current_term, True, match, **more)))


# Recovery


def test_a_server_goes_on_from_the_time_at_which_it_starts() -> None:
    core, _ = RaftCore.recover("a", "abc", (), now=5)
    with pytest.raises(LocalError, match="went back from 5"):
        core.handle(Clock(4))


def test_an_entry_of_a_term_that_never_began_is_damage() -> None:
    with pytest.raises(DamagedRecordError, match="term 3, which never began"):
        RaftCore.recover("a", "abc", [TermRecord(2, None), EntriesRecord(1, (entry(3, "x"),))])


@pytest.mark.parametrize("lazy", [False, True])
def test_what_is_known_to_be_committed_is_applied_at_the_start_unless_lazily(lazy: bool) -> None:
    options = RaftOptions(configuration_at_apply=True, lazy_apply=lazy)
    records: list[Record] = [TermRecord(1, None, 1), EntriesRecord(1, (A,))]
    _, effects = RaftCore.recover("a", "abc", records, options)
    assert len(of_kind(effects, Apply)) == (0 if lazy else 1)


def test_a_journal_forgets_what_a_crash_left_of_the_generation_before() -> None:
    log = MemoryLog()
    checkpoint = CheckpointRecord(1, None, Snapshot(1, 1, ABC, (), b""), ())
    for key, record in (("0", TermRecord(1, None)), ("1", checkpoint)):
        log.append(key, encode(record), forced=True)
    RaftJournal(log)
    assert [key for key, _ in log.entries()] == ["1"]


# The log


def test_what_is_compacted_or_not_there_cannot_be_read() -> None:
    log = RaftLog(2, 5, (entry(5, "x"),))
    for index in (2, 4):
        with pytest.raises(IndexError, match=f"no entry {index}"):
            log.entry_at(index)
    assert log.slice(2, 9) == ()
    assert log.slice(3, 9) == log.entries
    assert log.agreement_before(2, 1) == 2  # never before what is compacted


def test_a_log_knows_what_has_changed_in_it() -> None:
    log = RaftLog(0, 0, (A, B))
    before = log.revision
    log.replace_from(2, (C,))
    assert (log.unchanged_since(before), log.unchanged_since(log.revision)) == (1, 2)


# Elections


def test_who_asks_for_votes_follows_nobody() -> None:
    asking = follower(term=1, options=RaftOptions(pre_vote=True))
    asking.handle(ELECTION)
    told = follower(term=1)
    told.handle(Received("b", TimeoutNow(1)))
    assert (asking.leader, told.leader) == (None, None)


def test_who_is_told_to_lead_after_a_newer_term_takes_the_one_behind() -> None:
    core = follower(term=1)
    core.handle(Received("b", TimeoutNow(5)))
    assert core.current_term == 6


def test_a_configuration_that_waits_for_being_applied_stops_no_election() -> None:
    core = follower(Entry(1, ABC), term=1, options=RaftOptions(lazy_apply=True))
    core.handle(Received("b", AppendEntries(1, 1, 1, (), 1)))
    core.handle(ELECTION)
    assert core.role is RaftRole.CANDIDATE


def test_a_leader_begins_each_term_without_what_it_knew_in_the_last() -> None:
    core = leader(check_quorum=True)
    acknowledged(core, "b", 0)
    core.handle(TransferLeadership("b"))
    core.handle(Received("c", AppendEntries(2, 0, 0, (), 0)))
    core.handle(ELECTION)
    core.handle(Received("b", RequestVoteReply(3, True)))
    assert not core._server.lease_forfeited
    led = core.role
    core.handle(TimedOut(RaftTimer.QUORUM))
    assert (led, core.role) == (RaftRole.LEADER, RaftRole.FOLLOWER)


def test_the_error_of_who_does_not_lead_has_the_leader() -> None:
    with pytest.raises(NotLeaderError) as raised:
        follower(term=1).handle(ClientRequest(b"x"))
    assert raised.value.leader == "b"


# Replication


def test_without_a_pipeline_silence_does_not_move_next_index() -> None:
    core = leader(A, B, term=2)
    core.handle(HEARTBEAT)
    core.handle(HEARTBEAT)
    assert core.next_index == {"b": 3, "c": 3}


def pipelined() -> RaftCore:
    """Its log has agreed with that of `b` from the start, and three entries are on their way."""
    core = leader(max_in_flight=4)
    acknowledged(core, "b", 0)
    for data in (b"x", b"y", b"z"):
        core.handle(ClientRequest(data))
    assert core.next_index["b"] == 4
    return core


def test_a_pipeline_goes_on_as_long_as_there_are_answers() -> None:
    core = pipelined()
    core.handle(HEARTBEAT)
    acknowledged(core, "b", 1)
    core.handle(HEARTBEAT)
    assert core.next_index["b"] == 4


def test_what_was_sent_behind_a_refused_entry_is_sent_again_with_it() -> None:
    core = pipelined()
    [(_, again)] = sends(core.handle(Received("b", AppendEntriesReply(1, False, 0))))
    assert isinstance(again, AppendEntries)
    assert (again.prev_log_index, len(again.entries)) == (0, 3)


def test_who_falls_behind_the_log_gets_the_snapshot_without_delay() -> None:
    core = leader(max_batch=1)
    for data in (b"x", b"y", b"z"):
        core.handle(ClientRequest(data))
    for match in (1, 2, 3):
        acknowledged(core, "c", match)
    core.handle(Compact(3, b"state"))
    [(to, message)] = sends(acknowledged(core, "b", 1))
    assert to == "b"
    assert isinstance(message, InstallSnapshot)


def test_who_has_the_whole_log_by_a_snapshot_can_take_over() -> None:
    core = leader()
    core.handle(ClientRequest(b"x"))
    acknowledged(core, "c", 1)
    core.handle(Compact(1, b"state"))
    core.handle(HEARTBEAT)
    assert SetTimer(RaftTimer.TRANSFER) in core.handle(TransferLeadership("b"))
    effects = core.handle(Received("b", InstallSnapshotReply(1, 1, 5, True)))
    assert ("b", TimeoutNow(1)) in sends(effects)


def test_an_answer_from_before_the_snapshot_was_whole_brings_nothing_back() -> None:
    core = leader(snapshot_chunk=1)
    core.handle(ClientRequest(b"x"))
    acknowledged(core, "c", 1)
    core.handle(Compact(1, b"12"))
    core.handle(HEARTBEAT)
    core.handle(Received("b", InstallSnapshotReply(1, 1, 2, True)))
    assert not core.handle(Received("b", InstallSnapshotReply(1, 1, 1, False)))


def test_a_leader_of_the_own_term_cannot_overwrite_what_is_committed() -> None:
    core = follower(A, term=2)
    core.handle(Received("b", AppendEntries(2, 1, 1, (), 1)))
    with pytest.raises(Exception, match="overwrites committed"):
        core.handle(Received("b", AppendEntries(2, 0, 0, (entry(2, "x"),), 0)))


# Durability


def test_a_configuration_that_counts_once_applied_is_durable_before_anything_is() -> None:
    core = leader(membership=MembershipMode.SINGLE, configuration_at_apply=True)
    acknowledged(core, "b", 1)
    core.handle(AddServer("d"))
    core.handle(ClientRequest(b"x"))
    effects = acknowledged(core, "b", 3)
    kinds = [type(effect) for effect in effects if isinstance(effect, Persist | Apply)]
    assert kinds[:2] == [Persist, Apply]


def test_a_crash_between_two_records_brings_no_configuration_back() -> None:
    """Others may be two configurations ahead, with a majority disjoint from this server's."""
    options = RaftOptions(membership=MembershipMode.SINGLE, configuration_at_apply=True)
    four, five = (Entry(1, Configuration.of(names)) for names in ("abcd", "abcde"))
    core, _ = RaftCore.recover("b", "abc", (), options)
    effects = core.handle(Received("a", AppendEntries(1, 0, 0, (four, five), 2)))
    records = [effect.record for effect in of_kind(effects, Persist)]
    recovered = [
        RaftCore.recover("b", "abc", records[:n], options)[0] for n in range(len(records) + 1)
    ]
    voters = ["".join(one.configuration.voters) for one in recovered]
    assert voters == ["abc", "abc", "abc", "abcde"]


def test_to_commit_a_configuration_that_counts_already_writes_nothing() -> None:
    core = leader(membership=MembershipMode.SINGLE)
    acknowledged(core, "b", 1)
    core.handle(AddServer("d"))
    acknowledged(core, "b", 2)
    effects = acknowledged(core, "c", 2)
    assert core.commit_index == 2
    assert not of_kind(effects, Persist)


def test_a_snapshot_of_a_newer_term_is_one_record() -> None:
    core = follower()
    part = Snapshot(2, 1, ABC, (), b"state")
    effects = core.handle(Received("b", InstallSnapshot(3, part, 0, True)))
    assert [type(effect.record) for effect in of_kind(effects, Persist)] == [CheckpointRecord]
    assert core._server.arriving is None


# Reads


def test_a_read_waits_for_what_was_committed_when_it_came_and_for_no_more() -> None:
    core = leader(voters="abcde", reads=ReadMode.READ_INDEX, lazy_apply=True)
    for peer in "bc":
        acknowledged(core, peer, 1)
    core.handle(ApplyCommitted())
    core.handle(ReadRequest(7))
    core.handle(ClientRequest(b"x"))
    number = core._server.round
    acknowledged(core, "b", 2, round=number)
    effects = acknowledged(core, "c", 2, round=number)
    assert (core.commit_index, core.last_applied) == (2, 1)
    assert ReadReady(7) in effects


def test_a_read_that_is_asked_for_anew_has_the_last_turn() -> None:
    core = leader(reads=ReadMode.READ_INDEX)
    acknowledged(core, "b", 1)
    for number in (7, 8, 7):
        core.handle(ReadRequest(number))
    effects = acknowledged(core, "b", 1, round=core._server.round)
    assert of_kind(effects, ReadReady) == [ReadReady(8), ReadReady(7)]


def test_calls_that_are_too_old_for_a_lease_are_forgotten() -> None:
    core = leader(reads=ReadMode.LEASE)
    for now in range(0, 2000, 10):
        core.handle(Clock(now))
        core.handle(HEARTBEAT)
        acknowledged(core, "b", 1, round=core._server.round)
    assert len(core._server.round_began) < 50
