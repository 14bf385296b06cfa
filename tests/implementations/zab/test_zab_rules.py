"""Single rules of the Zab cores, and the events that they refuse."""

import pickle
import re
from dataclasses import replace
from pathlib import Path

import pytest

from quorate.implementations import zab as core
from quorate.implementations.zab import messages as m
from quorate.implementations.zab.disk import AcceptedEpoch, CurrentEpoch, DurableState, StartRecord
from quorate.implementations.zab.election import Leading, Notification, Vote
from quorate.implementations.zab.link import Frame, ReliableLink
from quorate.runtime.contract import LocalError, Received, RemoteError, Send, TimedOut
from quorate.runtime.storage import MemoryLog, SqliteLog

OPTIONS = core.ZabOptions(("a", "b", "c"))
DISK = TimedOut(core.ZabTimer.DISK)
TICK = TimedOut(core.ZabTimer.TICK)
FIRST, SECOND = (m.Transaction(m.Zxid(1, n), f"set x {n}") for n in (1, 2))
SNAPSHOT = m.Snapshot(FIRST.zxid, "x is 1")


def sent(machine, *events):
    effects = [effect for event in events for effect in machine.handle(event)]
    return [one.message for one in effects if isinstance(one, Send)]


def leader(options=OPTIONS):
    """It has two transactions of epoch 1, and has proposed epoch 2 to b."""
    records = [AcceptedEpoch(1), CurrentEpoch(1), FIRST, SECOND]
    replica = core.ZabReplica("a", options, records, FIRST.zxid)
    sent(replica, core.Elected("a"), core.Connected("b"), Received("b", m.CEpoch(1)))
    return replica


def busy():
    """The primary of epoch 2, with both followers and no room for a third proposal."""
    replica = leader(replace(OPTIONS, max_outstanding=2))
    answers = m.AckEpoch(True, 0, m.ZERO, ()), m.AckLeader(SECOND.zxid)
    sent(replica, Received("b", answers[0]), DISK, Received("b", answers[1]), core.Connected("c"))
    sent(replica, *(Received("c", one) for one in (m.CEpoch(0), *answers)))
    sent(replica, core.Broadcast("x"), core.Broadcast("y"))
    return replica


def follower():
    replica = core.ZabReplica("a", OPTIONS)
    sync = m.NewLeader(1, m.Change(None, (FIRST,)))
    sent(replica, core.Elected("b"), Received("b", m.NewEpoch(1)), Received("b", sync))
    return replica


def promised():
    replica = core.ZabReplica("a", OPTIONS)
    sent(replica, core.Elected("b"), Received("b", m.NewEpoch(1)))
    return replica


def looking():
    return core.ZabServer.recover("a", OPTIONS)[0]


def elected():
    server = looking()
    vote = Notification(1, Vote(0, m.ZERO, "a"))
    sent(server, Received("b", vote), TimedOut(core.ZabTimer.ELECTION))
    return server


def opening(number, *messages):
    return Frame((1, number), None, 0, messages, 0)


@pytest.mark.parametrize(
    ("make", "event", "error"),
    [
        (leader, core.Broadcast("too early"), LocalError),
        (leader, core.Connected("stranger"), LocalError),
        (leader, DISK, LocalError),
        (leader, Received("c", m.CEpoch(0)), LocalError),
        (leader, Received("b", m.CEpoch(0)), RemoteError),
        (leader, Received("b", m.AckLeader(m.ZERO)), RemoteError),
        (leader, Received("b", m.Ack(FIRST.zxid)), RemoteError),
        (leader, core.Compact(m.Snapshot(SECOND.zxid, "not delivered")), LocalError),
        (leader, core.Compact(m.Snapshot(FIRST.zxid, b"no text")), LocalError),
        (busy, core.Broadcast("z"), core.BusyError),
        (follower, core.Elected("c"), LocalError),
        (follower, Received("b", m.Propose(FIRST)), RemoteError),
        (follower, Received("b", m.Commit(SECOND.zxid)), RemoteError),
        (follower, Received("b", m.Commit(m.ZERO)), RemoteError),
        (follower, Received("b", m.Propose(m.Transaction(m.Zxid(2, 1), "x"))), RemoteError),
        (follower, core.Connected("c"), LocalError),
        (promised, Received("b", m.Propose(FIRST)), RemoteError),
        (promised, Received("b", m.NewLeader(2, m.Change(None, ()))), RemoteError),
        (busy, Received("b", m.Ack(m.Zxid(2, 3))), RemoteError),
        (lambda: looking().replica, core.Elected("stranger"), LocalError),
        (looking, Received("stranger", Leading()), RemoteError),
        (elected, Received("stranger", opening(1)), RemoteError),
        (elected, Received("b", "noise"), RemoteError),
    ],
)
def test_an_impossible_event_changes_nothing(make, event, error):
    machine = make()
    before = pickle.dumps(machine)
    with pytest.raises(error):
        machine.handle(event)
    assert pickle.dumps(machine) == before


@pytest.mark.parametrize(
    ("last", "change"),
    [
        (m.ZERO, m.Change(None, (FIRST, SECOND))),
        (FIRST.zxid, m.Change(None, (SECOND,))),
        (m.Zxid(1, 3), m.Change(SECOND.zxid, ())),
    ],
)
def test_a_follower_gets_the_difference(last, change):
    promise = Received("b", m.AckEpoch(True, 0, last, ()))
    assert sent(leader(), promise, DISK) == [m.NewLeader(2, change)]


@pytest.mark.parametrize(("last", "snapshot"), [(m.ZERO, SNAPSHOT), (FIRST.zxid, None)])
def test_only_a_follower_behind_the_snapshot_gets_it(last, snapshot):
    promise = Received("b", m.AckEpoch(True, 0, last, ()))
    (offer,) = sent(leader(), core.Compact(SNAPSHOT), DISK, promise, DISK)
    assert offer.change == m.Change(None, (SECOND,), snapshot)


def test_a_leader_takes_the_snapshot_of_a_later_history():
    replica = leader(replace(OPTIONS, diff=False))
    later = m.Snapshot(m.Zxid(1, 5), "x is 5")
    sent(replica, Received("b", m.AckEpoch(True, 1, later.zxid, (), later)), DISK, DISK)
    assert replica.handle(Received("b", m.AckLeader(later.zxid)))[0] == core.Restore(later)
    assert replica.handle(core.Compact(SNAPSHOT)) == []
    assert replica.memory == replica.disk.history == [later]


def test_a_snapshot_of_a_transaction_that_was_never_saved_is_dropped():
    replica = core.ZabReplica("a", OPTIONS, applied=FIRST.zxid)
    assert (replica.handle(core.Compact(SNAPSHOT)), replica.memory) == ([], [])


@pytest.mark.parametrize("kept", range(3))
@pytest.mark.parametrize("write", [SNAPSHOT, m.Change(m.ZERO, (SECOND,), SNAPSHOT)])
def test_a_crash_before_the_old_records_are_gone_loses_nothing(write, kept):
    log = MemoryLog()
    disk = DurableState(())
    records = StartRecord(4), AcceptedEpoch(3), CurrentEpoch(2), FIRST, SECOND
    core.persist(map(disk.write, records), log)
    for _ in range(3):
        for effect in disk.save(write):
            core.persist([effect], log)
        log.crash(kept=kept)
        disk = DurableState(core.load(log))
        assert (disk.starts, disk.accepted_epoch, disk.current_epoch) == (4, 3, 2)
        assert disk.history == [SNAPSHOT, SECOND]
    core.persist(disk.save(write) + disk.save(write), log)
    assert len(log.entries()) == 1


def test_a_stored_change_needs_no_field_for_the_snapshot():
    log = MemoryLog()
    log.append("record", b'{"append":[],"keep":null,"record":"change"}', forced=True)
    assert core.load(log) == (m.Change(None, ()),)


@pytest.mark.parametrize("order", [("b", "c", "disk"), ("disk", "b")])
def test_a_proposal_is_open_until_it_is_committed_and_saved(order):
    replica = busy()
    for one in order:
        assert not replica.has_room
        replica.handle(DISK if one == "disk" else Received(one, m.Ack(m.Zxid(2, 1))))
    assert replica.has_room


@pytest.mark.parametrize(("most", "count", "stays"), [(1, 6, True), (1, 7, False), (None, 7, True)])
def test_a_follower_with_a_slow_disk_leaves(most, count, stays):
    server, _ = core.ZabServer.recover("a", replace(OPTIONS, max_outstanding=most))
    sync = m.NewEpoch(2), m.NewLeader(2, m.Change(None, (FIRST,)))
    proposals = (m.Propose(m.Transaction(m.Zxid(2, n + 1), "x")) for n in range(count))
    sent(server, Received("b", Leading()), Received("b", Frame((1, 1), (1, 1), 0, sync, 0)))
    frame = Frame((1, 1), (1, 1), 2, (m.CommitLeader(FIRST.zxid), *proposals), 0)
    sent(server, DISK, DISK, Received("b", frame), TICK)
    assert (server.replica.leader == "b") is stays


@pytest.mark.parametrize(
    "wrong", [{"members": ("a", "a")}, {"patience": 1}, {"max_outstanding": 0}]
)
def test_impossible_options_are_refused(wrong):
    least = core.ZabOptions(("a",), patience=2, max_outstanding=1)
    with pytest.raises(LocalError):
        replace(least, **wrong)


def test_a_repeated_promise_does_not_count():
    replica = leader()
    replica.handle(Received("b", m.AckEpoch(False, 0, m.ZERO, ())))
    assert replica.phase is core.ZabPhase.PROMISED


@pytest.mark.parametrize("kind", [core.ZabReplica, core.ZabElection])
def test_a_stranger_cannot_start(kind):
    with pytest.raises(LocalError, match="not one of"):
        kind("stranger", OPTIONS)


@pytest.mark.parametrize(("epoch", "fresh"), [(1, []), (2, [False]), (3, [True])])
def test_a_follower_keeps_its_promise(epoch, fresh):
    replica = core.ZabReplica("a", OPTIONS, [AcceptedEpoch(2)])
    replica.handle(core.Elected("b"))
    assert [one.fresh for one in sent(replica, Received("b", m.NewEpoch(epoch)))] == fresh


def test_a_commit_needs_a_proposal_in_an_empty_history_too():
    replica = promised()
    replica.handle(Received("b", m.NewLeader(1, m.Change(None, ()))))
    with pytest.raises(RemoteError):
        replica.handle(Received("b", m.Commit(FIRST.zxid)))


def test_a_leader_without_a_quorum_waits_as_long_in_each_attempt():
    server = elected()
    for attempt in (2, 3):
        sent(server, *[TICK] * OPTIONS.patience)
        assert server.replica.leads
        vote = Notification(attempt, Vote(0, m.ZERO, "a"))
        assert sent(server, TICK) == [vote, vote]
        sent(server, Received("b", vote), TimedOut(core.ZabTimer.ELECTION))


def test_a_follower_leaves_a_silent_leader_and_dials_under_a_new_number():
    server = looking()
    for number in (1, 2):
        frames = sent(server, Received("b", Leading()), *[TICK] * OPTIONS.patience)
        assert frames == [opening(number, m.CEpoch(0))] * (1 + OPTIONS.patience)
        server.handle(TICK)
        assert server.replica.leader is None


def test_only_a_newer_connection_replaces_the_old_one():
    server = elected()
    answers = [sent(server, Received("b", opening(n, m.CEpoch(0)))) for n in (2, 2, 1, 3)]
    assert [[one.target for one in frames] for frames in answers] == [[(1, 2)], [], [], [(1, 3)]]


def test_a_leader_stays_for_a_server_that_has_promised_its_epoch():
    server = elected()
    sent(server, Received("b", opening(1, m.CEpoch(0))), Received("c", opening(1, m.CEpoch(1))))
    server.handle(TICK)
    assert server.replica.leads


def test_a_late_frame_takes_no_acknowledgement_back():
    near = ReliableLink((1, 1), (1, 7))
    far = ReliableLink((1, 7), (1, 1))
    late = far.tick()
    far.receive(near.send("x"))
    near.receive(far.tick())
    near.receive(late)
    assert far.receive(near.send("y")) == ("y",)


def test_a_leader_gives_way_to_a_later_history():
    promise = m.AckEpoch(True, 1, m.Zxid(1, 3), ())
    assert leader().handle(Received("b", promise)) == [core.Close("b")]


def test_a_leader_gives_way_to_a_server_that_has_promised_a_later_epoch():
    server = elected()
    sent(server, Received("b", opening(1, m.CEpoch(0))), TICK)
    assert server.replica.leads
    sent(server, Received("c", opening(1, m.CEpoch(5))), TICK)
    assert not server.replica.leads


def test_a_broken_rule_closes_the_connection_and_is_reported():
    server = elected()
    (effect,) = server.handle(Received("b", opening(1, m.Ack(m.ZERO), m.CEpoch(0))))
    assert (type(effect), server.replica.peers) == (core.Rejected, set())


def test_a_link_repairs_loss_and_ignores_other_connections():
    near = ReliableLink((1, 1), (1, 7))
    far = ReliableLink((1, 7), (1, 1))
    first = near.send("x")
    second = near.send("y")
    assert ReliableLink((2, 7), (1, 1)).receive(first) == ()
    frames = (second, first, near.tick(), first)
    assert [far.receive(one) for one in frames] == [(), ("x",), ("y",), ()]
    near.receive(far.tick())
    assert near.tick().messages == ()


def test_the_example_of_the_readme_recovers_from_its_file(tmp_path, monkeypatch, capsys):
    page = (Path(__file__).parents[3] / "models/zab/README.md").read_text()
    monkeypatch.chdir(tmp_path)
    for _ in range(3):
        exec(re.search(r"```python\n(.*?)```", page, re.DOTALL)[1], {})
    assert capsys.readouterr().out.splitlines() == ["1", "1 2", "1 2 3"]
    with SqliteLog("a.sqlite") as log:
        assert len(log.entries()) == 1
