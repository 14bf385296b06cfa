"""The lock cores through scripted fail-overs and restarts."""

import pickle

import pytest

from quorate.implementations import locks, raft
from quorate.implementations.locks import distributed, files, messages
from quorate.implementations.locks.client import LockTimer
from quorate.implementations.locks.database import LockSession
from quorate.runtime.contract import (
    Clock,
    NodeSetup,
    ProtocolError,
    Received,
    Send,
    Start,
    TimedOut,
)
from quorate.runtime.storage import MemoryLog

CELL = ("r1", "r2", "r3")
OPTIONS = locks.LockOptions(lease=1000, drift=100)


class Cell:
    """Three replicas; the client `a` has two locks, and `b` waits for one of them."""

    def __init__(self):
        self.journals = {name: raft.RaftJournal(MemoryLog()) for name in (*CELL, "a", "b")}
        self.cores = {name: locks.LockClient(CELL, OPTIONS) for name in "ab"}
        self.cut = set()
        self.restart(*CELL)
        self.feed("r1", TimedOut(raft.RaftTimer.ELECTION))
        self.feed("a", locks.Connect(1), locks.Lock("x"), locks.Lock("y"))
        self.feed("b", locks.Connect(1), locks.Lock("x"))

    def restart(self, *names):
        for name in names:
            records = self.journals[name].load()
            self.cores[name], _ = locks.LockReplica.recover(
                name, CELL, records, OPTIONS, snapshot_every=2
            )

    def feed(self, first, *events):
        for one in events:
            queue = [(first, one)]
            while queue:
                name, event = queue.pop(0)
                queue += [
                    (one.to, Received(name, one.message))
                    for one in self.journals[name].write(self.cores[name].handle(event))
                    if isinstance(one, Send) and {name, one.to} not in self.cut
                ]

    def at(self, now):
        for name in self.cores:
            self.feed(name, Clock(now))


def test_locks_and_queues_outlast_the_master():
    cell = Cell()
    call = TimedOut(LockTimer.KEEP_ALIVE)
    a = cell.cores["a"]
    b = cell.cores["b"]
    cell.cut = {frozenset(("r1", other)) for other in CELL}
    cell.restart("r2", "r3")
    cell.at(5000)
    cell.feed("a", call)
    assert cell.cores["r1"].master
    assert a.status is locks.Status.JEOPARDY
    cell.feed("r2", TimedOut(raft.RaftTimer.ELECTION), TimedOut(LockSession(1, "a")))
    cell.feed("a", call)
    assert a.may_use("x")
    assert a.may_use("y")
    assert not b.held
    cell.at(6000)
    cell.feed("b", call, call)
    cell.feed("r2", TimedOut(LockSession(1, "a")))
    assert not a.may_use("x")
    assert b.may_use("x")
    assert b.tokens == {"x": 2}
    cell.cut = set()
    cell.feed("r2", TimedOut(raft.RaftTimer.HEARTBEAT), TimedOut(raft.RaftTimer.HEARTBEAT))
    assert cell.cores["r1"].master is None
    assert cell.cores["r1"].database.locks == cell.cores["r2"].database.locks


@pytest.mark.parametrize(
    "event", [Clock(-1), Received("a", "noise"), locks.Unlock("x"), locks.Put("x", "files", "")]
)
def test_an_impossible_event_changes_nothing(event):
    cores = Cell().cores
    for core in (cores["b"], cores["r1"].master, locks.FileServer()):
        before = pickle.dumps(core)
        with pytest.raises(ProtocolError):
            core.handle(event)
        assert pickle.dumps(core) == before


def test_a_grant_waits_for_its_commit_even_if_the_leader_is_confirmed():
    cell = Cell()
    leader = cell.cores["r1"]
    follower = cell.cores["r2"]
    leader.handle(Received("b", messages.Acquire(2, "z")))  # its entries are lost
    (beat,) = (one for one in leader.raft.handle(raft.Heartbeat("r2")) if isinstance(one, Send))
    (reply,) = (
        one for one in follower.handle(Received("r1", beat.message)) if isinstance(one, Send)
    )
    sent = leader.handle(Received("r2", reply.message))
    assert not [one for one in sent if isinstance(one, Send) and one.to == "b"]
    cell.feed("r1", TimedOut(raft.RaftTimer.HEARTBEAT), TimedOut(raft.RaftTimer.HEARTBEAT))
    assert cell.cores["b"].tokens == {"z": 1}


def test_the_reply_to_an_abandoned_call_gives_no_lease():
    client = Cell().cores["a"]
    for event in (
        Clock(5000),
        TimedOut(LockTimer.KEEP_ALIVE),
        Received("r1", messages.Renewed(1, 1, ())),
    ):
        client.handle(event)
    assert not client.may_use("x")


@pytest.mark.parametrize(
    ("token", "number", "accepted"), [(1, 9, False), (2, 4, False), (3, 1, True)]
)
def test_a_restarted_file_server_keeps_writes_in_order(token, number, accepted):
    log = MemoryLog()
    files.CODEC.persist(
        locks.FileServer().handle(Received("a", files.Write("x", 2, 5, "old"))), log
    )
    log.crash()
    server = locks.FileServer(files.CODEC.load(log))
    server.handle(Received("a", files.Write("x", token, number, "new")))
    assert server.files["x"].write.data == ("new" if accepted else "old")


def test_a_file_servers_log_keeps_only_the_last_write_of_each_file():
    log = MemoryLog()
    server = locks.FileServer.open(NodeSetup("f", ("f",)))
    server.handle(Start())
    for lock, number in [("y", 1), *(("x", number) for number in (2, 3, 3, 4))]:
        write = files.Write(lock, 1, number, "data")
        files.CODEC.persist(server.handle(Received("a", write)), log)
        assert locks.FileServer(files.CODEC.load(log)).files == server.files
    assert len(log.entries()) == 2


def test_a_restarted_host_repeats_its_transfer_until_it_is_acknowledged():
    log = MemoryLog()
    distributed.CODEC.persist(distributed.LockHost("a", "a").handle(distributed.Grant("b", 1)), log)
    log.crash()
    host = distributed.LockHost("a", "a", distributed.CODEC.load(log))
    assert Send("b", distributed.Transfer(1)) in host.resume()
    host.handle(Received("b", distributed.Locked(1)))
    assert host.resume() == []


def test_each_of_two_overlapping_calls_is_answered():
    cell = Cell()
    cell.at(950)
    cell.cut = {frozenset(("r1", other)) for other in CELL}
    for name in "ab":
        cell.feed(name, TimedOut(LockTimer.KEEP_ALIVE))
        assert cell.cores[name].status is locks.Status.JEOPARDY
    cell.cut = set()
    cell.feed("r1", TimedOut(raft.RaftTimer.HEARTBEAT))
    assert {cell.cores[name].status for name in "ab"} == {locks.Status.SAFE}


def test_a_replica_compacts_after_every_second_entry():
    cell = Cell()
    lengths = []
    for lock in "pqrs":
        cell.feed("a", locks.Lock(lock))
        lengths.append(len(cell.cores["r1"].raft.log))
    assert lengths == [1, 0, 1, 0]
