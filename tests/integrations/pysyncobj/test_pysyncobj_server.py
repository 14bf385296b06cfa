"""Servers of PySyncObj, one event at a time."""

from __future__ import annotations

import copy
import gc
from collections.abc import Iterator

import pytest
from pysyncobj import FAIL_REASON

from quorate.integrations.pysyncobj.server import (
    Command,
    Compact,
    Connected,
    ElectionTimeout,
    Event,
    Killed,
    ProtocolError,
    Received,
    Replicate,
    Send,
    SyncObjServer,
)

# The library leaves files open for the garbage collector.
pytestmark = pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")

NAMES = ("a", "b", "c")


@pytest.fixture(autouse=True)
def _collected() -> Iterator[None]:
    """Collect garbage while the test's warning filters still apply."""
    yield
    gc.collect()


def server(name: str = "a") -> SyncObjServer:
    """A server that is connected to the others."""
    made = SyncObjServer(name, NAMES, {})
    for peer in NAMES:
        if peer != name:
            assert made.handle(Connected(peer)) == ()
    return made


def leader() -> SyncObjServer:
    """A server that the others have elected."""
    made = server()
    made.handle(ElectionTimeout())
    made.handle(Received("b", {"type": "response_vote", "term": 1}))
    assert made.role == "leader"
    return made


def kinds(sent: tuple[Send, ...]) -> list[tuple[str, str]]:
    """To whom what was sent."""
    return sorted((one.to, one.message["type"]) for one in sent)


def agreed(index: int) -> Received:
    """The answer that a log agrees up to an index."""
    answer = {"type": "next_node_idx", "next_node_idx": index + 1, "reset": False, "success": True}
    return Received("b", answer)


@pytest.mark.slow
def test_nothing_happens_by_itself() -> None:
    one = server()
    for _ in range(100):
        assert one.handle(Connected("b")) == ()
    assert (one.role, one.known("raftCurrentTerm")) == ("follower", 0)


@pytest.mark.slow
def test_a_timeout_begins_an_election_and_a_majority_ends_it() -> None:
    one = server()
    assert kinds(one.handle(ElectionTimeout())) == [("b", "request_vote"), ("c", "request_vote")]
    sent = one.handle(Received("b", {"type": "response_vote", "term": 1}))
    assert kinds(sent) == [("b", "append_entries"), ("c", "append_entries")]


@pytest.mark.slow
def test_a_command_is_sent_when_the_period_ends_and_committed_by_a_majority() -> None:
    one = leader()
    assert one.handle(Command()) == ()
    assert kinds(one.handle(Replicate())) == [("b", "append_entries"), ("c", "append_entries")]
    assert one.known("raftCommitIndex") == 1
    one.handle(agreed(3))
    assert one.known("raftCommitIndex") == 3


@pytest.mark.slow
@pytest.mark.parametrize("event", [ElectionTimeout(), Replicate(), Command()])
def test_what_cannot_be_is_refused_and_changes_nothing(event: Event) -> None:
    one = leader() if isinstance(event, ElectionTimeout) else server()
    before = (one.role, one.log, one.known("raftCurrentTerm"))
    with pytest.raises(ProtocolError):
        one.handle(event)
    assert (one.role, one.log, one.known("raftCurrentTerm")) == before


@pytest.mark.slow
def test_who_is_killed_leaves_a_journal_and_a_dump() -> None:
    one = leader()
    for _ in range(3):
        one.handle(Command())
    one.handle(agreed(5))
    one.handle(Compact())
    assert one.dumped == 5
    assert one.log is not None
    assert [index for _, index, _ in one.log] == [1, 2, 3, 4, 5]
    one.handle(Killed())
    assert one.role == "follower"
    heir = one.successor()
    assert (heir.role, heir.dumped) == ("follower", 5)
    assert (heir.known("raftCurrentTerm"), heir.known("raftCommitIndex")) == (1, 5)
    assert heir.log is None  # what is before the dump nobody knows any more


def test_a_copy_goes_its_own_way() -> None:
    one = leader()
    twin = copy.deepcopy(one)
    assert (twin.role, twin.log) == (one.role, one.log)
    one.handle(Command())
    assert (len(twin.log or ()), len(one.log or ())) == (2, 3)


@pytest.mark.slow
@pytest.mark.parametrize(("batch", "sizes"), [(0, [5]), (2, [2, 2, 1]), (3, [3, 2])])
def test_a_message_holds_so_many_commands(batch: int, sizes: list[int]) -> None:
    one = SyncObjServer("a", ("a", "b"), {}, batch)
    one.handle(Connected("b"))
    one.handle(ElectionTimeout())
    one.handle(Received("b", {"type": "response_vote", "term": 1}))
    for _ in range(5):
        one.handle(Command())
    sent = one.handle(Replicate())
    assert [len(message["entries"]) for _, message in sent] == sizes


@pytest.mark.slow
def test_a_client_hears_that_its_command_is_done() -> None:
    one = leader()
    one.handle(Command())
    assert one.answers == []
    one.handle(agreed(3))
    assert one.answers == [FAIL_REASON.SUCCESS]


@pytest.mark.slow
def test_part_of_a_snapshot_commits_a_command_that_the_leader_does_not_have() -> None:
    """As integrations/README.md says of the newest version."""
    one = leader()
    one.handle(Command())  # nobody else ever hears of it
    part = {
        "type": "append_entries",
        "term": 2,
        "commit_index": 9,
        "serialized": (b"", True, False),
    }
    one.handle(Received("b", part))
    assert one.role == "follower"
    assert one.answers == [FAIL_REASON.SUCCESS]
