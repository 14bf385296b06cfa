"""Single events at the counter cores, where their specs say nothing."""

import pytest

from quorate.implementations.counters import gossip, shared
from quorate.runtime.contract import LocalError, ProtocolError, Received, Send, TimedOut
from quorate.runtime.storage import MemoryLog


def test_a_grow_only_counter_does_not_fall_or_keep_empty_entries():
    assert gossip.GCounter().add("a", 0) == gossip.GCounter()
    with pytest.raises(LocalError):
        gossip.GCounter().add("a", -1)


def test_a_replica_writes_only_news_and_keeps_one_record():
    core = gossip.CounterReplica("a", "ab", "first")
    log = MemoryLog()
    for amount in (5, -2, 4):
        gossip.CODEC.persist(core.handle(gossip.Add(amount)), log)
    assert core.handle(Received("b", core.counter)) == ()
    (record,) = gossip.CODEC.load(log)
    again = gossip.CounterReplica("a", "ab", "second", [record])
    assert (again.identity, again.counter.value) == ("a/first", 7)


def test_a_server_refuses_a_write_that_comes_too_late():
    core = shared.CounterServer([shared.Written("a", 1, 5)])
    assert core.handle(Received("b", shared.Write(1, 0, 1))) == (Send("b", shared.Value(5)),)


def test_a_client_reports_a_result_once():
    core = shared.CounterClient("a", "s")
    written = shared.Written("a", 1, 5)
    core.handle(shared.Add(5))
    assert written in core.handle(Received("s", written))
    assert core.handle(Received("s", written)) == ()


@pytest.mark.parametrize(
    ("core", "event"),
    [
        (gossip.CounterReplica("a", "ab", ""), gossip.Add(0.5)),
        (gossip.CounterReplica("a", "ab", ""), TimedOut("a")),
        (shared.CounterClient("a", "s"), shared.Add(0.5)),
        (shared.CounterClient("a", "s", [shared.BegunRecord("a", 1, 1)]), shared.Add()),
        (shared.CounterClient("a", "s"), Received("s", shared.Written("a", 1, 1))),
        (shared.CounterServer(), Received("a", shared.Value(1))),
    ],
)
def test_an_impossible_event_changes_nothing(core, event):
    before = repr(vars(core))
    with pytest.raises(ProtocolError):
        core.handle(event)
    assert repr(vars(core)) == before
