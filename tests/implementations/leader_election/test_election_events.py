"""Single events at the election cores, where their specs say nothing."""

from copy import deepcopy

import pytest

from quorate.implementations.leader_election import bully, heartbeats, ring
from quorate.runtime.contract import (
    LocalError,
    ProtocolError,
    Received,
    Send,
    SetTimer,
    Start,
    TimedOut,
)


def elector(name, *events):
    core = bully.BullyElector(name, "abc")
    for event in (Start(), *events):
        core.handle(event)
    return core


@pytest.mark.parametrize(
    "event",
    [
        Start(),
        TimedOut(bully.CHECK),
        bully.Suspected("x"),
        Received("a", bully.Halt(0)),
        Received("c", bully.Ack(0, 0)),
    ],
)
def test_an_impossible_event_changes_nothing(event):
    core = elector("b")
    before = deepcopy(vars(core))
    with pytest.raises(ProtocolError):
        core.handle(event)
    assert vars(core) == before


@pytest.mark.parametrize(("nodes", "patience"), [("bc", 1), ("abb", 1), ("ab", 0)])
def test_impossible_settings_are_refused(nodes, patience):
    with pytest.raises(LocalError):
        heartbeats.HeartbeatElector(bully.BullyElector("a", nodes), patience)


@pytest.mark.parametrize(
    ("name", "events"),
    [
        ("a", [bully.Trusted("c")]),
        ("a", [bully.Suspected("b")]),
        ("b", [bully.Suspected("a")]),
        ("c", [Received("a", bully.Ack(0, 0)), bully.Suspected("a")]),
        ("c", [Received("a", bully.Ack(0, 1)), Received("a", bully.Ack(0, 0))]),
        ("a", [Received("c", bully.Halt(1)), Received("c", bully.Halt(0))]),
    ],
)
def test_old_or_unwanted_news_is_ignored(name, events):
    assert elector(name, *events[:-1]).handle(events[-1]) == ()
    assert vars(elector(name, *events)) == vars(elector(name, *events[:-1]))


def test_there_is_no_coordinator_before_the_start():
    assert bully.BullyElector("a", "a").coordinator is None
    assert elector("c", bully.Suspected("a"), bully.Suspected("b")).coordinator == "c"


def test_a_silent_peer_is_suspected_until_its_next_heartbeat():
    core = heartbeats.HeartbeatElector(bully.BullyElector("a", "ab"), patience=2)
    beat = TimedOut(heartbeats.BEAT)
    favourites = ""
    for event in (Start(), beat, beat, Received("b", heartbeats.Heartbeat()), beat, beat, beat):
        core.handle(event)
        favourites += core.elector.favourite
    assert favourites == "bbabbba"


def test_a_peer_that_is_watched_anew_gets_all_its_patience():
    core = heartbeats.HeartbeatElector(bully.BullyElector("b", "abc"), patience=2)
    beat = TimedOut(heartbeats.BEAT)
    coordinators = []
    for event in (Start(), beat, beat, beat, beat, beat):
        core.handle(event)
        coordinators.append(core.elector.coordinator)
    # The third beat gives up on c. Only then does b begin to wait for a, silent all along.
    assert coordinators == [None] * 5 + ["b"]


def test_a_process_repeats_itself_until_it_yields():
    core = ring.RingElector("a", 1, "b")
    sent = Send("b", ring.Token(1, "a")), SetTimer(ring.RESEND)
    assert core.handle(Start()) == core.handle(TimedOut(ring.RESEND)) == sent
    core.handle(Received("b", ring.Token(1, "b")))
    assert core.handle(TimedOut(ring.RESEND)) == ()
