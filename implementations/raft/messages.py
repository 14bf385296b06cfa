"""Messages between servers: the requests and replies of Figures 2 and 13.

The sender is not part of a message; `Received` names it. Terms start at 0, which has no leader.
Log indexes start at 1, and 0 is the position before the first entry.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias

from .configuration import Configuration


@dataclass(frozen=True)
class Command:
    """A client's command to the state machine. `client` and `sequence` identify duplicates."""

    data: bytes
    client: str | None = None
    sequence: int = 0


@dataclass(frozen=True)
class NoOp:
    """An empty entry, by which a new leader commits the entries of earlier terms (8)."""


Payload: TypeAlias = Command | NoOp | Configuration


@dataclass(frozen=True)
class Entry:
    """A log entry, created by the leader of `term` (5.3)."""

    term: int
    payload: Payload


@dataclass(frozen=True)
class RequestVote:
    """A candidate asks for a vote (5.2).

    With `pre_vote` it only asks if it would get one in `term` (9.6). With `transfer` the leader
    requested this election, which overrides stickiness (3.10, 4.2.3).
    """

    term: int
    last_log_index: int
    last_log_term: int
    pre_vote: bool = False
    transfer: bool = False


@dataclass(frozen=True)
class RequestVoteReply:
    """A vote or a refusal. A granted pre-vote has the term that was asked about."""

    term: int
    vote_granted: bool
    pre_vote: bool = False


@dataclass(frozen=True)
class AppendEntries:
    """A leader sends the entries after `prev_log_index`; with none, it is a heartbeat (5.3).

    `round` numbers the leader's heartbeat rounds, and the reply echoes it (6.4).
    """

    term: int
    prev_log_index: int
    prev_log_term: int
    entries: tuple[Entry, ...]
    leader_commit: int
    round: int = 0


@dataclass(frozen=True)
class Conflict:
    """A hint in the rejection of AppendEntries with `prev_log_index` = `rejected` (5.3).

    `index` is the last entry that may still match the leader's log, and `term` is its term.
    """

    rejected: int
    index: int
    term: int


@dataclass(frozen=True)
class AppendEntriesReply:
    """On success, the follower's log matches the leader's up to `match_index`; else that is 0."""

    term: int
    success: bool
    match_index: int
    conflict: Conflict | None = None
    round: int = 0


@dataclass(frozen=True)
class Snapshot:
    """The state after the entry at `last_index`.

    `data` belongs to the application; `sessions` has the last sequence number of each client.
    """

    last_index: int
    last_term: int
    configuration: Configuration
    sessions: tuple[tuple[str, int], ...]
    data: bytes


@dataclass(frozen=True)
class InstallSnapshot:
    """A chunk of the leader's snapshot, starting at byte `offset` (Figure 13)."""

    term: int
    part: Snapshot
    offset: int
    done: bool
    round: int = 0


@dataclass(frozen=True)
class InstallSnapshotReply:
    """The follower has `offset` bytes of the snapshot at `last_index`; `done`: it needs no more."""

    term: int
    last_index: int
    offset: int
    done: bool
    round: int = 0


@dataclass(frozen=True)
class TimeoutNow:
    """A leader asks its successor to start an election at once (3.10)."""

    term: int


Message: TypeAlias = (
    RequestVote
    | RequestVoteReply
    | AppendEntries
    | AppendEntriesReply
    | InstallSnapshot
    | InstallSnapshotReply
    | TimeoutNow
)
