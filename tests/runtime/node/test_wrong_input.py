"""No request and no message of a peer ends a node, now or at its next start."""

import asyncio
import inspect
import math

import pytest

from quorate.implementations import multi_paxos, raft
from quorate.implementations.gfs.client import GfsClient
from quorate.implementations.gfs.events import Append, Read
from quorate.implementations.gfs.messages import Fetched, Located, Pushed
from quorate.implementations.gfs.operation_log import handle_of
from quorate.implementations.gfs.options import GfsOptions
from quorate.implementations.multi_paxos import messages
from quorate.implementations.paxos import Ballot
from quorate.runtime.contract import ProtocolError, Received, Send
from quorate.runtime.node.request import HttpRequest
from quorate.runtime.storage import file
from quorate.tests.depth import by_depth, quick_cases, when_deep
from quorate.tests.runtime.node.fuzzing import FuzzedCluster, fuzz

SNAPSHOTS = {"snapshot_every": "5"}
SERVED = [
    ("leader-election", {}),
    ("two-phase-commit", {}),
    *when_deep(
        *((name, SNAPSHOTS) for name in ("raft", "multi-paxos", "zab")),
        *((name, {}) for name in ("locks", "gfs", "counters", "three-phase-commit")),
        ("sharding", {"arcs": "4"}),
        ("counters", {"shared": "true"}),
        ("leader-election", {"ring": "true"}),
        ("three-phase-commit", {"quorum": "false"}),
    ),
]
LATER = b"\xc1kv\x7f"
BALLOT = Ballot(9, "n2")
SNAPSHOT = raft.Snapshot(5, 9, raft.Configuration(("n1", "n2", "n3")), (), b"junk")
UNREADABLE = [
    ("raft", raft.AppendEntries(9, 0, 0, (raft.Entry(9, raft.Command(LATER)),), 1)),
    ("raft", raft.InstallSnapshot(9, SNAPSHOT, 0, True)),
    ("locks", raft.AppendEntries(9, 0, 0, (raft.Entry(9, raft.Command(b"{")),), 1)),
    ("multi-paxos", messages.Chosen(1, messages.Command("n2", 1, "x"))),
    ("multi-paxos", messages.Snapshot(5, "AAAA", ())),
]


@quick_cases("leader-election-settings0")
@pytest.mark.parametrize(("protocol", "settings"), SERVED)
def test_damaged_requests_and_messages_end_no_node(protocol, settings, tmp_path, monkeypatch):
    monkeypatch.setattr(file, "sync", lambda _, **__: None)
    for seed in range(by_depth(1, 10)):
        assert asyncio.run(fuzz(protocol, settings, tmp_path / str(seed), seed, 100)) == []


@pytest.mark.parametrize(("protocol", "message"), UNREADABLE)
def test_what_the_state_machine_cannot_read_stays_out_of_the_log(protocol, message, tmp_path):
    async def run():
        cluster = FuzzedCluster(protocol, {}, tmp_path, 0)
        hosted = cluster.nodes[0].cores[""]
        try:
            with pytest.raises(ProtocolError):
                hosted.receive("n2", hosted.core.interface.codec.encode(message))
            return cluster.errors, len(hosted.journal.load())
        finally:
            cluster.close()

    assert asyncio.run(run()) == ([], 0)


@pytest.mark.parametrize(
    ("asked", "answer"),
    [
        (Append("r", "f", b"x"), Fetched("r", b"")),
        (Append("r", "f", b"x"), Located("r", 0, "", 0, ())),
        (Read("r", "f", 0, 0, 1), Pushed("r", handle_of("f", 0), 0)),
    ],
)
def test_a_client_of_files_ignores_an_answer_to_another_kind_of_request(asked, answer):
    client = GfsClient(GfsOptions())
    client.handle(asked)
    assert not client.handle(Received("n2", answer))


def test_a_request_that_is_given_up_before_it_begins_leaves_no_coroutine(tmp_path):
    async def run():
        cluster = FuzzedCluster("counters", {}, tmp_path, 0)
        work = asyncio.sleep(0)
        node = cluster.nodes[0]
        node.route("GET", "/wait", lambda _: work)
        node.dispatch(HttpRequest("GET", "/wait", b"", lambda *_: None))
        (task,) = node.open_requests.values()
        node.expire(math.inf)
        await asyncio.wait([task])
        cluster.close()
        return inspect.getcoroutinestate(work)

    assert asyncio.run(run()) == inspect.CORO_CLOSED


def test_a_vote_in_a_distant_slot_waits_until_that_slot_is_next():
    replica = multi_paxos.PaxosReplica("n1", ("n1", "n2", "n3"))
    far = messages.Vote(BALLOT, messages.Command("k", 1, "far"))
    replica.handle(multi_paxos.TakeOver(10))
    replica.handle(Received("n2", messages.Promise(Ballot(10, "n1"), ((10**6, far),))))
    assert (replica.leadership.leads, replica.leadership.proposals) == (True, {})
    replica.handle(Received("n2", messages.Snapshot(10**6 - 1, "", ())))
    effects = replica.handle(multi_paxos.Submit(messages.Command("c", 1, "new")))
    sent = [one.message for one in effects if isinstance(one, Send) and one.to == "n2"]
    assert [(one.slot, one.value.operation) for one in sent] == [(10**6, "far"), (10**6 + 1, "new")]
