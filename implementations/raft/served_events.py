"""The lines of a served node's event log: one for each step of the model `raft-served`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any
from zlib import crc32

from quorate.runtime.contract import Call, Persist, Received, Send, Start

from .configuration import Configuration
from .core import RaftCore
from .events import AddServer, RemoveServer
from .messages import (
    AppendEntries,
    AppendEntriesReply,
    Command,
    Entry,
    InstallSnapshot,
    InstallSnapshotReply,
    RequestVote,
    RequestVoteReply,
)
from .records import EntriesRecord
from .server import RaftRole

Line = dict[str, Any]

_ACTIVE = (RaftRole.CANDIDATE, RaftRole.LEADER)


class RaftStepLogger:
    """Describes a core's steps. Commands appear as checksums, and clients' data never."""

    def __init__(self, core: RaftCore) -> None:
        self._core = core
        self._term = core.current_term
        self._role = core.role
        self._base = core.history.base_index

    def __call__(self, event: Any, effects: Sequence[Any]) -> list[Line]:
        """The lines for the step that the core has just taken."""
        core = self._core
        sent = [one for one in effects if type(one) is Send]
        lines = list(self._reaction(event, sent))
        if not isinstance(getattr(event, "message", None), (AppendEntries, InstallSnapshot)):
            lines += _appended(event, effects)
        if core.history.base_index != self._base:
            lines.append({"event": "Compact", "index": core.history.base_index})
        if lines:
            lines[-1]["state"] = logged_state(core)
        self._term = core.current_term
        self._role = core.role
        self._base = core.history.base_index
        return [*lines, *(line for one in sent for line in _replication(one))]

    def _reaction(self, event: Any, sent: list[Send[Any]]) -> Iterator[Line]:
        core = self._core
        if type(event) is Start:
            yield {"event": "Start", "voters": core.configuration.voters}
        elif type(event) is Received and (line := _delivery(event.message, sent)):
            yield {**line, "sender": event.sender}
        elif core.current_term > self._term:  # by a timeout, a pre-vote or TimeoutNow
            campaigns = core.role in _ACTIVE
            if (heard := core.current_term - campaigns) > self._term:
                yield {"event": "LearnTerm", "term": heard}
            if campaigns:
                yield {"event": "Campaign"}
        elif self._role in _ACTIVE and core.role not in _ACTIVE and type(event) is not Call:
            yield {"event": "Withdraw"}


def logged_state(core: RaftCore) -> Line:
    """The variables of a server that a line shows."""
    return {
        "term": core.current_term,
        "voted_for": core.voted_for,
        "role": core.role,
        "commit_index": core.commit_index,
        "last_index": core.last_index,
        "match_index": core.match_index,
    }


def _delivery(message: object, sent: list[Send[Any]]) -> Line | None:
    """The delivery of a message of Figure 2 that this one stands for, if there is one."""
    reply = sent[0].message if sent else None
    match message:
        case AppendEntries():
            line = {"event": "AppendEntries", "message": _entries(message)}
        case AppendEntriesReply(term, success, index):
            fields = {"term": term, "success": success, "match_index": index}
            return {"event": "AppendEntriesReply", "message": fields}
        case InstallSnapshot(term, part) if isinstance(reply, InstallSnapshotReply):
            covered = part.last_index if reply.done else 0
            line = {"event": "AppendEntries", "message": _prefix(term, covered)}
            reply = AppendEntriesReply(reply.term, reply.term == term, covered)
        case InstallSnapshotReply(term, index, done=True):
            return _delivery(AppendEntriesReply(term, True, index), sent)
        case RequestVote(term, index, last_term, pre_vote=False) if reply:  # else it was ignored
            fields = {"term": term, "last_log_index": index, "last_log_term": last_term}
            line = {"event": "RequestVote", "message": fields}
        case RequestVoteReply(term, granted, pre_vote=False):
            return {"event": "RequestVoteReply", "message": {"term": term, "vote_granted": granted}}
        case _:
            return None
    return {**line, "reply": _delivery(reply, [])}


def _appended(event: Any, effects: Sequence[Any]) -> Iterator[Line]:
    request = getattr(event, "request", event)
    for effect in effects:
        if type(effect) is Persist and type(effect.record) is EntriesRecord:
            for entry in effect.record.entries:
                if isinstance(request, (AddServer, RemoveServer)):
                    name = type(request).__name__
                    yield {"event": name, "peer": request.name, "entry": _entry(entry)}
                else:
                    yield {"event": "Append", "entry": _entry(entry)}


def _replication(send: Send[Any]) -> Iterator[Line]:
    message = send.message
    if type(message) is AppendEntries:
        yield {"event": "Send", "to": send.to, "message": _entries(message)}
    elif type(message) is InstallSnapshot:
        # Any chunk may turn out to be a mere heartbeat, or to be all that the follower needs.
        for covered in (0, message.part.last_index):
            yield {"event": "Send", "to": send.to, "message": _prefix(message.term, covered)}


def _entries(message: AppendEntries) -> Line:
    return {
        "term": message.term,
        "prev_log_index": message.prev_log_index,
        "prev_log_term": message.prev_log_term,
        "entries": [_entry(one) for one in message.entries],
        "leader_commit": message.leader_commit,
    }


def _prefix(term: int, length: int) -> Line:
    return {"term": term, "prev_log_index": 0, "entries": {"length": length}}


def _entry(entry: Entry) -> tuple[int, object]:
    """The term, with a command's checksum or a configuration's voters."""
    payload = entry.payload
    if isinstance(payload, Configuration):
        return entry.term, payload.voters
    return entry.term, crc32(payload.data) if isinstance(payload, Command) else 0
