"""A Chord peer's timers, serial numbers and refusals, which its specs do not show."""

import pickle

import pytest

from quorate.implementations.sharding.chord import ChordMember, ChordPointers
from quorate.implementations.sharding.chord_peer import (
    Answer,
    ChordPeer,
    ChordTimer,
    Found,
    Join,
    Joined,
    JoinFailed,
    Notify,
    Query,
)
from quorate.runtime.contract import (
    CancelTimer,
    LocalError,
    Received,
    RemoteError,
    Send,
    SetTimer,
    TimedOut,
)

IDS = 2**160
FOUND = Found(frozenset({10, 20, 30}))


def peer(*events):
    core = ChordPeer(20, IDS, 2, "life")
    for event in events:
        core.handle(event)
    return core


def test_a_newcomer_walks_to_its_place_and_waits_until_its_earlier_life_is_forgotten():
    core = peer(Join(30))
    for asked, row in (("30", (10, 20)), ("10", (20, 30)), ("10", (30, 10))):
        assert core.handle(Received("10", Query(("other", 1)))) == ()
        assert core.handle(TimedOut(ChordTimer.QUERY))[0] == Send(asked, Query(core.serial))
        effects = core.handle(Received(asked, Answer(core.serial, row, 0)))
        assert SetTimer(ChordTimer.NO_ANSWER) in effects
    assert Joined() in effects
    assert core.member.pointers == ChordPointers((30, 10), 10)


def test_a_failed_join_is_reported_and_can_be_repeated():
    core = peer(Join(30))
    late = Received("30", Answer(core.serial, (25, 30), 25))
    assert core.handle(TimedOut(ChordTimer.NO_ANSWER)) == (
        CancelTimer(ChordTimer.QUERY),
        JoinFailed(30),
    )
    assert core.handle(late) == ()
    core.handle(Join(30))
    assert core.handle(late) == ()


@pytest.mark.parametrize(
    ("sender", "serial", "row"),
    [
        ("30", ("life", 1), (30, 40)),
        ("30", ("life", 0), (30, 10)),
        ("30", ("earlier", 1), (30, 10)),
        ("10", ("life", 1), (30, 10)),
    ],
)
def test_only_the_awaited_answer_counts(sender, serial, row):
    core = peer(FOUND, Received(sender, Answer(serial, (40, 10), 20)))
    assert core.member.pointers.successors == row


def test_only_the_predecessor_renews_its_deadline():
    core = peer(FOUND)
    renewed = (SetTimer(ChordTimer.NO_NOTIFICATION),)
    assert core.handle(Received("10", Notify())) == renewed
    assert core.handle(Received("5", Notify())) == ()
    core.handle(TimedOut(ChordTimer.NO_NOTIFICATION))
    assert core.handle(Received("5", Notify())) == renewed
    assert core.handle(Received("0", Notify())) == ()


@pytest.mark.parametrize(
    ("before", "event"),
    [
        *(((), TimedOut(timer)) for timer in ChordTimer),
        *(((), Found(frozenset(base))) for base in ({10, 20}, {1, 2, 3}, {10, 20, IDS})),
        ((), Join(20)),
        ((), Join(-1)),
        ((Join(10),), Join(30)),
        ((FOUND,), FOUND),
        ((FOUND,), Received("x", Notify())),
        ((FOUND,), Received(str(IDS), Notify())),
        ((FOUND,), Received("30", Answer(("life", 1), (10,), 20))),
        ((FOUND,), Received("30", Answer(("life", 1), (10, IDS), 20))),
    ],
)
def test_an_impossible_event_changes_nothing(before, event):
    core = peer(*before)
    state = pickle.dumps(core)
    with pytest.raises(RemoteError if isinstance(event, Received) else LocalError):
        core.handle(event)
    assert pickle.dumps(core) == state


def test_impossible_settings_are_refused():
    assert ChordPeer(0, 4, 1, "").length == 1
    for me, length in ((4, 1), (0, 0)):
        with pytest.raises(LocalError):
            ChordPeer(me, 4, length, "")
    with pytest.raises(LocalError, match="does not precede"):
        ChordMember(3, 4).join(0, ChordPointers((1, 2), 2))
