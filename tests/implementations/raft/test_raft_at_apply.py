"""`configuration_at_apply`: crashes between records, and elections without the removed servers."""

from __future__ import annotations

from dataclasses import replace

import pytest

from quorate.implementations.raft import (
    AppendEntries,
    Configuration,
    DamagedRecordError,
    Entry,
    MembershipMode,
    Persist,
    RaftCore,
    RaftOptions,
    RaftRole,
    Received,
    Reconfigure,
    RemoveServer,
    TermRecord,
    decode,
    encode,
)
from quorate.tests.implementations.raft.cluster import Cluster, of_kind

LATE = RaftOptions(membership=MembershipMode.SINGLE, configuration_at_apply=True)
CHANGES = tuple(Entry(1, Configuration.of(names)) for names in ("abcd", "abcde"))
STEP = RaftCore("b", "abc", LATE).handle(Received("a", AppendEntries(1, 0, 0, CHANGES, 2)))
RECORDS = [effect.record for effect in of_kind(STEP, Persist)]


@pytest.mark.parametrize("written", [1, 2])
def test_a_torn_step_stays_void_when_later_records_follow(written: int) -> None:
    torn = [decode(encode(record)) for record in RECORDS[:written]]
    core, _ = RaftCore.recover("b", "abc", [*torn, TermRecord(2, "c")], LATE)
    assert (core.current_term, core.log) == (2, ())
    core, _ = RaftCore.recover("b", "abc", [*torn, *RECORDS], LATE)
    assert (core.commit_index, core.log) == (2, CHANGES)


def test_a_step_that_lacks_a_record_in_the_middle_is_damage() -> None:
    with pytest.raises(DamagedRecordError, match="part 3 of 3"):
        RaftCore.recover("b", "abc", RECORDS[::2], LATE)


@pytest.mark.parametrize("part", [b"[0,3]", b"[4,3]", b"[1]", b"1"])
def test_a_part_that_cannot_be_is_damage(part: bytes) -> None:
    with pytest.raises(DamagedRecordError, match="not a record"):
        decode(encode(RECORDS[0]).replace(b"[1,3]", part))


def test_a_torn_log_without_parts_is_at_most_one_change_behind() -> None:
    old = [replace(record, part=(1, 1)) for record in RECORDS[:2]]
    assert RaftCore.recover("b", "abc", old, LATE)[0].configuration == CHANGES[0].payload


@pytest.mark.parametrize("by_log", [True, False])
@pytest.mark.parametrize("kind", [MembershipMode.SINGLE, MembershipMode.JOINT])
def test_a_leader_returns_without_the_removed_servers(kind: MembershipMode, by_log: bool) -> None:
    """The leader commits its own removal and is switched off: nobody hears of the commit."""
    c = Cluster(2, membership=kind, configuration_at_apply=True, elects_by_log=by_log)
    c.elect(1, 2)
    c.copy(1, 2)
    c.step(1, RemoveServer("1") if kind is MembershipMode.SINGLE else Reconfigure(("2",)))
    while c[1].role is RaftRole.LEADER:
        assert not c[1].removed
        c.copy(1, 2)
    assert (c[1].removed, c[2].removed) == (("1",), ())
    c.restart(2)
    c.time_out(2)
    assert (c[2].role is RaftRole.LEADER) == by_log
    assert (c[2].commit_index == c[2].last_index) == by_log


def test_the_old_servers_alone_elect_nobody_who_has_the_joint_configuration() -> None:
    """The new servers may have C_new by then, and elect one of their own."""
    c = Cluster(4, voters=3, membership=MembershipMode.JOINT, configuration_at_apply=True)
    c.elect(1, 2)
    c.step(1, Reconfigure(("4",)))
    c.copy(1, 2)
    assert (c[1].commit_index, c[2].commit_index) == (2, 0)
    c.elect(2, 3)
    assert 2 not in c.led
    c.vote(2, 4)
    assert c.led[2] == {"2"}
