"""A log of storage version 1, with every kind of record of every core, opens for ever.

`version-1.sqlite` was written by the first release that had this version, and is never written
again. The second half was forced just before that process was killed: it is in the write-ahead log
beside the file. A key begins with the name of the core here.
"""

from __future__ import annotations

import shutil
from collections.abc import Callable, Sequence
from pathlib import Path

import pytest

from quorate.implementations import multi_paxos, paxos, raft, three_phase_commit, two_phase_commit
from quorate.implementations.three_phase_commit import quorum_messages as quorum_commit
from quorate.runtime.storage import MemoryLog, SqliteLog, StorageLog

KEPT = Path(__file__).parent / "version-1.sqlite"

SERVERS = raft.Configuration(("a", "b"), ("b", "c"), ("d",))
SNAPSHOT = raft.Snapshot(3, 1, SERVERS, (("client", 4),), b"\0state")
ENTRIES = (
    raft.Entry(1, raft.Command(b"\xffset", "client", 5)),
    raft.Entry(2, raft.Command(b"")),
    raft.Entry(2, raft.NoOp()),
    raft.Entry(2, SERVERS),
)
BALLOT = paxos.Ballot(7, "p")
COMMAND = multi_paxos.Command("client", 2, "setzte größer")

RECORDS: dict[str, tuple[Callable[[StorageLog], Sequence[object]], tuple[object, ...]]] = {
    "raft": (
        lambda log: raft.RaftJournal(log).load(),
        (
            raft.TermRecord(2, None),
            raft.TermRecord(2, "b", 1),
            raft.EntriesRecord(1, ENTRIES),
            raft.CheckpointRecord(3, "c", SNAPSHOT, ENTRIES[1:], 3),
        ),
    ),
    "paxos": (
        paxos.load,
        (
            paxos.BallotRecord("i", BALLOT),
            paxos.AcceptorRecord("i", None, None),
            paxos.AcceptorRecord("i", BALLOT, paxos.Vote(BALLOT, "value")),
        ),
    ),
    "multi-paxos": (
        multi_paxos.load,
        (
            multi_paxos.PromiseRecord(BALLOT),
            multi_paxos.VoteRecord(1, BALLOT, COMMAND),
            multi_paxos.VoteRecord(2, BALLOT, multi_paxos.Noop()),
            multi_paxos.ChosenRecord(1, COMMAND),
            multi_paxos.CheckpointRecord(1, "state", (("client", 2),), BALLOT),
            multi_paxos.CheckpointRecord(1, "state", (), None),
            multi_paxos.VotingRecord(False),
        ),
    ),
    "two-phase-commit": (
        two_phase_commit.load,
        (
            two_phase_commit.StartRecord("t", ("p", "q")),
            two_phase_commit.YesRecord("t", "c", ("p", "q")),
            two_phase_commit.DecisionRecord("t", two_phase_commit.Decision.COMMIT, ("p", "q")),
            two_phase_commit.DecisionRecord("t", two_phase_commit.Decision.ABORT),
            two_phase_commit.EndRecord("t"),
        ),
    ),
    "three-phase-commit": (
        three_phase_commit.load,
        tuple(
            three_phase_commit.StateRecord(
                "t", three_phase_commit.SiteState(state), "c", ("p", "q")
            )
            for state in "wpca"
        ),
    ),
    "quorum-commit": (
        quorum_commit.load,
        tuple(
            quorum_commit.QuorumEntered("t", ("p", "q"), quorum_commit.QuorumState(state), 1, 2)
            for state in ("w", "pc", "pa", "c", "a")
        ),
    ),
}


@pytest.fixture(scope="module")
def stored(tmp_path_factory: pytest.TempPathFactory) -> tuple[tuple[str, bytes], ...]:
    folder = tmp_path_factory.mktemp("kept")
    for file in (KEPT, KEPT.with_name(f"{KEPT.name}-wal")):
        shutil.copy(file, folder)
    with SqliteLog(folder / KEPT.name) as log:
        log.append("new", b"entry", forced=True)
    with SqliteLog(folder / KEPT.name) as log:
        *kept, new = log.entries()
    assert new == ("new", b"entry")
    return tuple(kept)


@pytest.mark.parametrize("core", RECORDS)
def test_every_record_is_what_it_was(core: str, stored: tuple[tuple[str, bytes], ...]) -> None:
    load, records = RECORDS[core]
    log = MemoryLog()
    for key, entry in stored:
        whose, _, own = key.partition("/")
        if whose == core:
            log.append(own, entry, forced=True)
    assert tuple(load(log)) == records


def test_nothing_else_is_in_it(stored: tuple[tuple[str, bytes], ...]) -> None:
    assert len(stored) == sum(len(records) for _, records in RECORDS.values())
