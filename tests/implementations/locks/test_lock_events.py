"""Events of the lock cores that no spec has: sessions opening, retries, recovery and misuse."""

import pickle

import pytest

from quorate.implementations import locks
from quorate.implementations.locks import distributed, messages, service
from quorate.implementations.locks.client import LockTimer
from quorate.implementations.locks.database import LockSession
from quorate.implementations.locks.master import LockDelayTimer
from quorate.runtime.contract import (
    CancelTimer,
    Clock,
    LocalError,
    Received,
    RemoteError,
    Send,
    SetTimer,
    TimedOut,
)

OPTIONS = locks.LockOptions(lease=10, drift=1, lock_delay=5)
CALL = TimedOut(LockTimer.KEEP_ALIVE)


def after(core, *events):
    """The effects of the last event."""
    return [core.handle(event) for event in events][-1]


def sent(effects):
    return [(one.to, one.message) for one in effects if isinstance(one, Send)]


def refuses(core, event, error=LocalError):
    before = pickle.dumps(core)
    with pytest.raises(error):
        core.handle(event)
    assert pickle.dumps(core) == before


@pytest.fixture
def client():
    """A client with session 7, opened by r2."""
    core = locks.LockClient(("r1", "r2"), OPTIONS)
    after(core, locks.Connect(1), Received("r2", messages.Opened(1, 1, 7)))
    return core


@pytest.mark.parametrize("given", [{"drift": -1}, {"lease": 5, "drift": 5}, {"lock_delay": -1}])
def test_invalid_options_are_refused(given):
    with pytest.raises(ValueError, match="allowed is"):
        locks.LockOptions(**given)


def test_a_cell_takes_snapshots_after_at_least_one_entry():
    locks.LockReplica.recover("r1", ["r1"], (), OPTIONS, snapshot_every=1)
    with pytest.raises(ValueError, match="snapshot_every=0"):
        locks.LockReplica.recover("r1", ["r1"], (), OPTIONS, snapshot_every=0)


def test_a_client_connects_first_and_once(client):
    new = locks.LockClient(["r1"], OPTIONS)
    refuses(new, CALL)
    refuses(new, locks.Lock("x"))
    refuses(client, locks.Connect(2))
    refuses(client, Received("r1", "noise"), RemoteError)


def test_a_reply_without_a_call_gives_no_lease():
    new = locks.LockClient(["r1"], OPTIONS)
    new.handle(Received("r1", messages.Renewed(0, 0, ())))
    assert new.status is not locks.Status.SAFE


def test_a_client_calls_the_last_master_and_then_all(client):
    assert sent(client.handle(CALL)) == [("r2", messages.KeepAlive(7, 2))]
    assert sent(client.handle(CALL)) == [(to, messages.KeepAlive(7, 3)) for to in ("r1", "r2")]


def test_a_client_announces_each_change_of_status_once(client):
    assert after(client, Clock(8), Clock(8)) == []
    refuses(client, Clock(7))
    assert client.handle(Clock(9)) == [SetTimer(LockTimer.GRACE), locks.Status.JEOPARDY]
    renewed = Received("r2", messages.Renewed(7, 2, ()))
    assert after(client, CALL, renewed) == [CancelTimer(LockTimer.GRACE), locks.Status.SAFE]
    assert client.handle(renewed) == []


def test_a_client_returns_a_grant_that_it_has_used_before(client):
    grant = Received("r2", messages.Lease(7, "x", 1))
    assert locks.Acquired("x", 1) in after(client, locks.Lock("x"), grant)
    assert client.handle(grant) == []
    late = after(client, locks.Unlock("x"), locks.Lock("x"), grant)
    assert late == [Send("r2", messages.Release(7, "x", 1))]


def test_only_the_current_grant_frees_a_lock():
    master = locks.LockMaster(OPTIONS)
    acquire = messages.Acquire(1, "x")
    release = messages.Release(1, "x", 1)
    calls = messages.Open(0, 1), acquire, release, acquire, release
    assert after(master, *(Received("a", one) for one in calls)) == []
    assert master.handle(Received("b", messages.Release(1, "x", 2))) == []


def test_a_new_waiter_does_not_prolong_a_lock_delay():
    master = locks.LockMaster(OPTIONS)
    after(master, Received("a", messages.Open(0, 1)), Received("a", messages.Acquire(1, "x")))
    after(master, Clock(10), TimedOut(LockSession(1, "a")), Clock(14))
    after(master, Received("b", messages.Open(0, 1)), Received("b", messages.Acquire(2, "x")))
    assert master.handle(TimedOut(LockDelayTimer("x"))) == [SetTimer(LockDelayTimer("x"))]
    ended = after(master, Clock(15), TimedOut(LockDelayTimer("x")))
    assert sent(ended) == [("b", messages.Lease(2, "x", 2))]


def test_a_repeated_write_is_accepted_until_its_successor_is(client):
    after(client, locks.Lock("x"), Received("r2", messages.Lease(7, "x", 1)))
    first, second = (client.handle(locks.Put("x", "files", data))[0].message for data in "12")
    server = locks.FileServer()
    replies = [server.handle(Received("a", one))[-1] for one in (first, first, second, first)]
    assert [one.message.accepted for one in replies] == [True, True, True, False]


def test_the_service_queues_a_client_once_and_repeats_a_lost_lease():
    core = service.LeaseServer()
    ask = Received("a", service.Ask())
    assert core.resume() == []
    assert core.next_lease() is None
    assert after(core, ask, Received("b", service.Ask()), ask) == []
    lease = core.next_lease()
    assert after(core, lease, ask) == [Send("a", service.Lease(1, "a"))]
    assert core.next_lease() is None


def test_a_restarted_service_waits_out_the_last_lease():
    core = service.LeaseServer([service.LeaseRecord(1, ("a", "b"))])
    assert core.resume() == [SetTimer(service.RECOVERY)]
    refuses(core, service.Lease(2, "a"))
    core.handle(TimedOut(service.RECOVERY))
    refuses(core, TimedOut(service.RECOVERY))
    refuses(core, service.Lease(1, "a"))
    refuses(core, service.Lease(2, "b"))
    assert core.next_lease() == service.Lease(2, "a")


def test_only_the_acknowledgement_of_a_transfer_ends_its_repetition():
    host = distributed.LockHost("a", "a")
    host.handle(distributed.Grant("b", 2))
    assert host.handle(Received("b", distributed.Locked(1))) == []
    assert sent(host.handle(TimedOut(distributed.RETRY))) == [("b", distributed.Transfer(2))]
    assert CancelTimer(distributed.RETRY) in host.handle(Received("b", distributed.Locked(2)))
    refuses(host, TimedOut(distributed.RETRY))
