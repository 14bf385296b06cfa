"""Validates incoming messages before they change any state."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise

from quorate.runtime.contract import RemoteError

from ..messages import (
    AppendEntries,
    AppendEntriesReply,
    Command,
    Entry,
    InstallSnapshot,
    InstallSnapshotReply,
    Message,
    RequestVote,
    RequestVoteReply,
    Snapshot,
    TimeoutNow,
)
from ..server import RaftRole, RaftState


class MessageChecks(RaftState):
    """Checks that raise RemoteError."""

    def check_message(self, sender: str, message: Message) -> None:
        """Reject a message that no correct server can have sent to this one."""
        if sender == self.name:
            raise RemoteError(f"a message of {sender!r} to itself")
        self.check_contents(sender, message)
        if self.check_payload is not None:
            for payload in self._payloads(sender, message):
                self.check_payload(payload)

    def _payloads(self, sender: str, message: Message) -> Iterator[Command | Snapshot]:
        """The commands of a message, or the snapshot that it completes."""
        if isinstance(message, AppendEntries):
            yield from (x.payload for x in message.entries if isinstance(x.payload, Command))
        elif isinstance(message, InstallSnapshot) and message.done:
            part = message.part
            known = self.arriving
            data = b""
            if known is not None and known.source == (sender, message.term, part.last_index):
                data = bytes(known.data)
            data += part.data * (message.offset == len(data))
            if message.offset + len(part.data) == len(data):
                yield replace(part, data=data)

    def check_contents(self, sender: str, message: Message) -> None:
        """Reject a message that is malformed or contradicts this server's state."""
        if message.term < 0 or not _is_well_formed(message):
            raise RemoteError(f"{sender!r} sends a malformed message: {message}")
        match message:
            case AppendEntries():
                self._check_leader(sender, message.term)
                if message.term >= self.current_term and self.overwrites_committed(message):
                    raise RemoteError(f"{sender!r} overwrites committed entries")
            case AppendEntriesReply() | InstallSnapshotReply():
                self._check_reply(sender, message)
            case InstallSnapshot() | TimeoutNow():
                self._check_leader(sender, message.term)

    def overwrites_committed(self, message: AppendEntries) -> bool:
        """True if one of the entries conflicts with a committed entry."""
        for index, entry in enumerate(message.entries, message.prev_log_index + 1):
            if index > self.commit_index:
                return False
            if self.log.term_at(index) not in (None, entry.term):
                return True
        return False

    def _check_leader(self, sender: str, term: int) -> None:
        """A term has at most one leader (5.2)."""
        if term == self.current_term and self.leader not in (None, sender):
            raise RemoteError(f"{sender!r} and {self.leader!r} lead in term {term}")

    def _check_reply(self, sender: str, reply: AppendEntriesReply | InstallSnapshotReply) -> None:
        if reply.term != self.current_term or self.role is not RaftRole.LEADER:
            return
        known = reply.match_index if isinstance(reply, AppendEntriesReply) else reply.last_index
        if known > self.log.last_index:
            raise RemoteError(f"{sender!r} acknowledges entry {known}, which we do not have")
        if reply.round > self.round:
            raise RemoteError(f"{sender!r} answers round {reply.round}, which has not begun")


def _is_well_formed(message: Message) -> bool:
    match message:
        case RequestVote(term, index, last_term):
            return index >= 0 and 0 <= last_term < term
        case AppendEntries(term, index, previous, entries, commit):
            commands = (one.payload for one in entries if isinstance(one.payload, Command))
            numbers = (term - 1, index, previous, commit, *(one.sequence for one in commands))
            return min(numbers) >= 0 and _is_ascending(previous, entries, term)
        case AppendEntriesReply(success=success, match_index=match, conflict=conflict):
            return match >= 0 and (conflict is None or (not success and conflict.rejected > 0))
        case InstallSnapshot(term, part, offset):
            numbers = (part.last_index - 1, offset, *(last for _, last in part.sessions))
            return 0 < part.last_term <= term and min(numbers) >= 0
        case InstallSnapshotReply(last_index=index, offset=offset):
            return index > 0 and offset >= 0
        case RequestVoteReply() | TimeoutNow():
            return True


def _is_ascending(previous: int, entries: Sequence[Entry], term: int) -> bool:
    """True if the terms never decrease and none exceeds the leader's."""
    terms = [previous, *(entry.term for entry in entries), term]
    return all(earlier <= later for earlier, later in pairwise(terms))
