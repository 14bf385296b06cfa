"""Calls that fail, the conversion of values, and codecs that refuse to write."""

import subprocess
import sys
from dataclasses import dataclass
from enum import Enum

import pytest

from quorate.implementations import gfs, locks, multi_paxos, raft, zab
from quorate.implementations import three_phase_commit as three
from quorate.implementations import two_phase_commit as two
from quorate.implementations.locks import database
from quorate.runtime import contract as c
from quorate.runtime import storage
from quorate.tests.runtime.contract.driver import COMMAND, SYSTEMS, Driver


def settled(name):
    driver = Driver(SYSTEMS[name])
    driver.run(1000)
    return driver, driver.cores["a"].report()["leader"]


@pytest.mark.parametrize(
    ("name", "request_"), [("raft", raft.ClientRequest(b"x")), ("zab", zab.Broadcast("x"))]
)
def test_a_follower_names_the_leader_and_a_deposed_one_does_not_know(name, request_):
    driver, leader = settled(name)
    follower = "a" if leader != "a" else "b"
    driver.feed(follower, c.Call("here", request_))
    refusal = driver.answers["here"]
    assert (refusal.reason, refusal.leader) == (c.RefusalReason.NOT_LEADER, leader)
    driver.feed(leader, c.Call("lost", request_))
    driver.cut = {leader}
    driver.run(1000)
    driver.cut = set()
    driver.call(follower, request_)  # Raft gives this one the same index.
    driver.run(1000)
    assert driver.answers["lost"].reason is c.RefusalReason.UNKNOWN


def test_without_a_leader_a_command_is_not_taken():
    driver = Driver(SYSTEMS["multi-paxos"])
    driver.feed("a", c.Call(1, multi_paxos.Submit(COMMAND)))
    assert driver.answers[1] == c.Refusal(1, c.RefusalReason.NOT_LEADER, "no leader is known")


def test_a_cancelled_call_gets_no_answer_and_its_twin_does():
    driver, leader = settled("multi-paxos")
    for event in (*(c.Call(n, multi_paxos.Submit(COMMAND)) for n in (1, 2)), c.Cancel(1)):
        driver.feed(leader, event)
    driver.run(100)
    assert driver.answers == {2: c.Reply(2, multi_paxos.Execute(1, COMMAND))}


def test_a_client_stops_repeating_a_cancelled_request():
    driver = Driver(SYSTEMS["gfs"])
    driver.feed("k", c.Call(1, gfs.Append("r", "f", b"x")))
    driver.feed("k", c.Cancel(1))
    assert (driver.cores["k"].calls, ("k", "r") in driver.timers) == ({}, False)


def test_a_zab_follower_with_a_new_disk_is_admitted_and_reported():
    driver, _ = settled("zab")
    driver.call("a", zab.Broadcast("x"))
    driver.start("a")
    driver.run(1000)
    assert not any(isinstance(one, zab.LogLost) for one in driver.others)
    driver.logs["a"] = storage.MemoryLog()
    driver.start("a")
    driver.run(1000)
    assert driver.cores["a"].report()["delivered"] == [1, 1]
    assert zab.LogLost("c") in driver.others


def test_a_list_may_stand_for_a_tuple():
    first, *_ = two.Coordinator().handle(two.Request("t", ["a", "b"]))
    assert first.record.participants == ("a", "b")


@pytest.mark.parametrize("lock", ["\ud800", 42])
def test_a_call_is_refused_with_the_field_s_name(lock):
    (refusal,) = locks.LockClient("m", locks.LockOptions()).handle(c.Call(1, locks.Lock(lock)))
    assert "Lock.lock: " in refusal.message


@pytest.mark.parametrize(
    ("options", "flaws", "words"),
    [
        (
            {"reads": "fast"},
            (),
            r"reads: expected ReadMode \(none, read_index, lease\), got 'fast'",
        ),
        ({"max_batch": 0}, (), "at least 1"),
        ({}, {"typo"}, "flaws: item 0: expected RaftFlaw"),
    ],
)
def test_a_wrong_setup_is_a_local_error(options, flaws, words):
    with pytest.raises(c.LocalError, match=words):
        raft.RaftCore.open(c.NodeSetup("a", ("a",), options, frozenset(flaws)))


@pytest.mark.parametrize(
    ("journal", "good", "bad"),
    [
        (
            database.CODEC.journal,
            database.LockChange(),
            database.LockChange((database.LockState(42),)),
        ),
        (database.CODEC.journal, database.LockChange(), database.LockChange(last_session=True)),
        (database.CODEC.journal, database.LockChange(), "no record"),
        (raft.RaftJournal, None, raft.TermRecord(-1, None)),
        (raft.RaftJournal, None, raft.EntriesRecord(1, (raft.Entry(1, raft.Command(b"", 7)),))),
        (
            three.Coordinator.interface.journal,
            None,
            three.StateRecord("t", three.SiteState.INITIAL),
        ),
        (
            three.Coordinator.interface.journal,
            None,
            three.StateRecord("t", three.SiteState.ABORTED, 1),
        ),
    ],
)
def test_a_codec_writes_nothing_that_it_could_not_read(journal, good, bad):
    log = storage.MemoryLog()
    with pytest.raises(c.LocalError, match="cannot store"):
        journal(log).write([c.Persist(one) for one in (good, bad) if one])
    assert log.entries() == ()


Side = Enum("Side", {"LEFT": "left"})


@dataclass(frozen=True, kw_only=True)
class Mixed:
    side: Side | None
    names: frozenset[str]
    key: int | str
    data: bytes


MIXED = b'["Mixed","LEFT",["a","b"],1,"AP8="]'


def test_the_form_of_a_message():
    codec = c.MessageCodec(Mixed)
    message = Mixed(side=Side.LEFT, names=frozenset("ba"), key=1, data=b"\0\xff")
    assert (codec.encode(message), codec.decode(MIXED)) == (MIXED, message)


@pytest.mark.parametrize(
    "data",
    [
        *(b"", b"null", b"[]", b'"Mixed"', b"\xff", b"[" * 100_000, b'["Mixed"]', b"1" * 5000),
        *(MIXED.replace(*one) for one in [(b'["a","b"]', b'"ab"'), (b",1,", b",true,")]),
        *(MIXED.replace(*one) for one in [(b"AP8=", b"?"), (b"LEFT", b"UP"), (b"Mixed", b"Side")]),
    ],
    ids=lambda data: repr(data[:40]),
)
def test_malformed_bytes_are_a_remote_error(data):
    with pytest.raises(c.RemoteError):
        c.MessageCodec(Mixed).decode(data)


@pytest.mark.slow
def test_the_cores_need_only_the_standard_library():
    modules = {kind.__module__ for one in SYSTEMS.values() for kind, _, _ in one.sites.values()}
    program = f"""
import sys
before = set(sys.modules)
import {", ".join(modules)}
new = set(sys.modules) - before
allowed = (*sys.stdlib_module_names, "quorate")
barred = ("quorate.runtime.node", "quorate.runtime.postgres", "quorate.language")
print([x for x in new if x.partition(".")[0] not in allowed or x.startswith(barred)])
"""
    ended = subprocess.run([sys.executable, "-c", program], capture_output=True, check=True)
    assert ended.stdout.strip() == b"[]"
