"""Single cores, event by event: the rules that one chunk in a spec does not reach."""

from dataclasses import replace

import pytest

from quorate.implementations import gfs
from quorate.implementations.gfs import messages as m
from quorate.implementations.gfs.adapter import DriftFreeSession
from quorate.implementations.gfs.events import PULSE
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

H = gfs.handle_of("f", 0)
NEXT = gfs.handle_of("f", 1)
OPTIONS = gfs.GfsOptions(
    replicas=2, chunk_size=4, lease=5, drift=1, dead_after=9, extend_leases=True, collect_stale=True
)


def sent(core, event):
    return [(one.to, one.message) for one in core.handle(event) if isinstance(one, Send)]


def tell(core, message, sender="master"):
    return sent(core, Received(sender, message))


def beat(master, server, version=0, incarnation=0):
    replicas = (m.Replica(H, version, 0, True),) if version else ()
    return tell(master, m.Heartbeat(replicas, incarnation), server)


def pulse(core, now):
    core.handle(Clock(now))
    return [message for _, message in sent(core, TimedOut(PULSE))]


@pytest.fixture
def primary():
    """Holds a lease of version 2 until time 4, with the secondary b."""
    core = gfs.Chunkserver(OPTIONS, [m.Replica(H, 1, 0, True)], 0)
    tell(core, m.NewVersion(H, 2, 1, True))
    tell(core, m.Grant(H, 2, ("b",)))
    return core


@pytest.fixture
def master():
    """Has granted that lease to a, until time 5. The replica of c is stale."""
    core = gfs.GfsMaster(OPTIONS, [m.Entry("f", 0, 1, 1)], -5)
    core.handle(Clock(0))
    for server in "abc":
        beat(core, server, 1)
    tell(core, m.Locate("r", "f", 0, True))
    tell(core, m.Logged(m.Entry("f", 0, 2, 1)))
    for server in "ab":
        beat(core, server, 2)
    assert tell(core, m.Logged(m.Entry("f", 0, 2, 2))) == [("a", m.Grant(H, 2, ("b",)))]
    return core


def append(primary, offset):
    tell(primary, m.Push("r", H, b"x"), "client")
    assert tell(primary, m.Written(H, 2, offset), "b") == [("client", m.Pushed("r", H, offset))]


def test_an_extension_counts_from_the_first_copy_of_the_latest_request(primary):
    assert pulse(primary, 0)[1:] == []
    append(primary, 0)
    assert pulse(primary, 1)[1:] == [m.Extend(H, 2, 1)]
    append(primary, 1)
    assert pulse(primary, 2)[1:] == pulse(primary, 3)[1:] == [m.Extend(H, 2, 2)]
    for late in m.Extended(H, 2, 1), m.Extended(H, 1, 2), m.Grant(H, 2, ("b",)):
        tell(primary, late)
        assert primary.leases[H].until == 4
    for _ in range(2):
        tell(primary, m.Extended(H, 2, 2))
        assert primary.leases[H].until == 6
    assert pulse(primary, 4)[1:] == []


def test_a_lease_that_has_ended_stays_so(primary):
    append(primary, 0)
    pulse(primary, 3)
    tell(primary, m.Push("open", H, b"x"))
    tell(primary, m.Push("queued", H, b"x"))
    assert pulse(primary, 4)[1:] == []
    tell(primary, m.Extended(H, 2, 1))
    assert sent(primary, TimedOut(H)) == []
    assert tell(primary, m.Written(H, 2, 1), "b") == [("master", m.Pushed("open", H, 1))]


def test_appends_wait_their_turn_until_the_chunk_is_full(primary):
    write = [("b", m.Write(2, m.Mutation(H, 0, b"full")))]
    assert primary.handle(TimedOut(H)) == []
    assert tell(primary, m.Push("1", H, b"full"), "c") == sent(primary, TimedOut(H)) == write
    for other in m.Push("2", H, b"x"), m.Written(H, 1, 0), m.Written(H, 2, 1):
        assert tell(primary, other, "b") == []
    replies = [("c", m.Pushed("1", H, 0)), ("b", m.Pushed("2", H, None))]
    assert tell(primary, m.Written(H, 2, 0), "b") == replies
    assert tell(primary, m.Push("3", NEXT, b"x")) == []


def test_only_a_replica_that_is_new_enough_and_intact_is_read(primary):
    assert primary.handle(Received("c", m.Fetch("r", H, 2, 0, 0)))
    assert not primary.handle(Received("c", m.Fetch("r", H, 3, 0, 1)))
    primary.handle(gfs.Damaged(H))
    assert not primary.handle(Received("c", m.Fetch("r", H, 2, 0, 1)))


@pytest.mark.parametrize("message", [m.Clone(H, 1), m.NewVersion(H, 1, 0, True)])
def test_a_server_without_the_chunk_takes_it_only_in_the_life_that_is_meant(message):
    core = gfs.Chunkserver(OPTIONS, [], 0)
    core.handle(gfs.Opened(7))
    assert tell(core, message) == tell(core, m.NewVersion(H, 2, 1, True, incarnation=7)) == []
    assert tell(core, replace(message, incarnation=7)) == [("master", m.HasVersion(H, 1))]


def test_a_collected_replica_does_not_return(primary):
    assert primary.handle(Received("master", m.Collect(H, 2))) == []
    for message in m.Collect(H, 3), m.Collect(H, 3), m.Clone(H, 2):
        assert tell(primary, message) == []
        assert not primary.replicas
    assert tell(primary, m.Clone(H, 3))


@pytest.mark.parametrize("event", [Clock(5), gfs.LetExpire(H), Received("b", m.Heartbeat(()))])
def test_the_master_lets_a_lease_end(master, event):
    assert tell(master, m.Extend(H, 1, 1), "a") == []
    assert tell(master, m.Extend(H, 2, 1), "a") == [("a", m.Extended(H, 2, 1))]
    master.handle(event)
    assert tell(master, m.Extend(H, 2, 2), "a") == []


def test_garbage_waits_for_enough_replicas_and_for_the_backup():
    entry = m.Entry("f", 0, 2, 2)
    master = gfs.GfsMaster(OPTIONS, [entry], 0)
    assert beat(master, "a", 2) == beat(master, "c", 1) == beat(master, "b", 2) == []
    assert beat(master, "c", 1) == [("backup", entry)]
    tell(master, m.Logged(entry))
    assert beat(master, "c", 1) == [("c", m.Collect(H, 2))]
    assert beat(master, "a", 2) == tell(master, m.Heartbeat((m.Replica(NEXT),))) == []


def test_a_round_keeps_its_incarnations_and_ends_with_one():
    master = gfs.GfsMaster(OPTIONS, [], 0)
    assert tell(master, m.Locate("r", "f", 0, True)) == []
    beat(master, "a", incarnation=7)
    assert pulse(master, 0) == []
    for version, life in (1, 8), (2, 9):
        beat(master, "b", incarnation=life)
        beat(master, "a", incarnation=7)
        (entry,) = pulse(master, 0)
        beat(master, "b", incarnation=life)
        assert pulse(master, 0) == tell(master, m.Locate("r", "f", 0, True)) == []
        asked = m.NewVersion(H, version, 0, True, ("b",), 7, (("b", life),))
        assert tell(master, m.Logged(entry)) == [("a", asked)]


def test_new_chunks_go_to_the_emptiest_servers_that_are_alive(master):
    for index in 1, 2:
        tell(master, m.Locate("r", "f", index, True))
    assert [one.members for one in master.chunks.values()] == [set(), set("ab"), set("ac")]
    assert pulse(master, 8) == []
    beat(master, "b", 2)
    beat(master, "c", 1)
    pulse(master, 9)
    assert [one.members for one in master.chunks.values()] == [set("bc")] * 3


def test_a_client_is_told_of_a_primary_only_while_its_lease_lasts(master):
    ask = m.Locate("r", "f", 0, True)
    assert tell(master, ask, "c") == [("c", m.Located("r", 0, H, 2, ("a",)))]
    assert tell(gfs.GfsMaster(OPTIONS, master.log.entries.values(), 0), ask) == []
    master.handle(Clock(5))
    assert tell(master, ask) == [("backup", m.Entry("f", 0, 3, 2))]


def test_a_client_ignores_repeated_and_late_answers():
    client = gfs.GfsClient(OPTIONS)
    call = gfs.Append("r", "f", b"full")
    locate = m.Locate("r", "f", 0, True)
    located = m.Located("r", 0, H, 1, ("a",))
    assert client.handle(call) == [Send("master", locate), SetTimer("r")]
    with pytest.raises(LocalError, match="still open"):
        client.handle(call)
    assert tell(client, replace(located, servers=())) == []
    assert tell(client, located) == [("a", m.Push("r", H, b"full"))]
    assert tell(client, located) == []
    assert tell(client, m.Pushed("r", H, None)) == [("master", replace(locate, index=1))]
    assert tell(client, m.Pushed("r", H, 0)) == []
    done = Received("a", m.Pushed("r", NEXT, 0))
    assert client.handle(done) == [CancelTimer("r"), gfs.Appended("r", 1, 0)]
    assert client.handle(done) == []


def test_events_about_nothing_are_refused(master, primary):
    client = gfs.GfsClient(OPTIONS)
    for core, *events in (
        (master, TimedOut(H), TimedOut(NEXT), gfs.LetExpire(NEXT), gfs.Assign(NEXT, "a", {"a"})),
        (primary, TimedOut(NEXT), gfs.Damaged(NEXT), Clock(-1)),
        (client, TimedOut("r"), gfs.Append("r", "f", b""), gfs.Read("r", "f", 0, -1, 1)),
    ):
        for event in events:
            with pytest.raises(LocalError):
                core.handle(event)
    for message in m.Locate("r", "f", -1), m.Extend(NEXT, 1, 1):
        with pytest.raises(RemoteError):
            tell(master, message)


@pytest.mark.parametrize(
    ("name", "last", "beyond"),
    [
        ("drift", 0, -1),
        ("drift", 4, 5),
        ("min_replicas", 1, 0),
        ("min_replicas", 2, 3),
        ("chunk_size", 1, 0),
        ("dead_after", 1, 0),
    ],
)
def test_the_range_of_an_option(name, last, beyond):
    replace(OPTIONS, **{name: last})
    with pytest.raises(LocalError, match=name):
        replace(OPTIONS, **{name: beyond})


def test_no_clock_is_slow_in_a_simulation():
    session = DriftFreeSession({"servers": 2}, ())
    session.pass_time(session.names)
    assert [session.sites[name].core.now for name in session.names] == [1, 1]


def test_an_empty_record_is_refused():
    with pytest.raises(LocalError, match="0 bytes: allowed is 1 to"):
        gfs.GfsClient(gfs.GfsOptions()).handle(gfs.Append("a", "file", b""))
