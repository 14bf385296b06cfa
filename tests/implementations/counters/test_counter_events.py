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
    core, log = gossip.Replica("a", "ab", "first"), MemoryLog()
    for amount in (5, -2, 4):
        gossip.CODEC.persist(core.handle(gossip.Add(amount)), log)
    assert core.handle(Received("b", core.counter)) == ()
    (record,) = gossip.CODEC.load(log)
    again = gossip.Replica("a", "ab", "second", [record])
    assert (again.identity, again.counter.value) == ("a/first", 7)


def test_a_server_refuses_a_write_that_comes_too_late():
    core = shared.Server([shared.Written("a", 1, 5)])
    assert core.handle(Received("b", shared.Write(1, 0, 1))) == (Send("b", shared.Value(5)),)


def test_a_client_reports_a_result_once():
    core, written = shared.Client("a", "s"), shared.Written("a", 1, 5)
    core.handle(shared.Add(5))
    assert written in core.handle(Received("s", written))
    assert core.handle(Received("s", written)) == ()


@pytest.mark.parametrize(
    ("core", "event"),
    [
        (gossip.Replica("a", "ab", ""), gossip.Add(0.5)),
        (gossip.Replica("a", "ab", ""), TimedOut("a")),
        (shared.Client("a", "s"), shared.Add(0.5)),
        (shared.Client("a", "s", [shared.Begun("a", 1, 1)]), shared.Add()),
        (shared.Client("a", "s"), Received("s", shared.Written("a", 1, 1))),
        (shared.Server(), Received("a", shared.Value(1))),
    ],
)
def test_an_impossible_event_changes_nothing(core, event):
    before = repr(vars(core))
    with pytest.raises(ProtocolError):
        core.handle(event)
    assert repr(vars(core)) == before
