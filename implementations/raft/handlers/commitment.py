"""Committing and applying entries: sections 5.3 and 5.4.2, and 8 for duplicate commands."""

from __future__ import annotations

from ..effects import AlreadyApplied, Apply
from ..messages import Command
from ..server import RaftState


class CommitRules(RaftState):
    """The rules for commitIndex and lastApplied."""

    def advance_commit_index(self) -> None:
        """Leaders: commit the entries that a majority stores (5.3)."""
        index = self._majority_index()
        if index > self.commit_index and self.may_commit(index):
            self.commit_to(index)

    def may_commit(self, index: int) -> bool:
        """Only an entry of the current term is committed by counting replicas (5.4.2)."""
        return self.log.term_at(index) == self.current_term

    def _majority_index(self) -> int:
        """The highest index that a majority is known to store."""
        stored = {peer: progress.match_index for peer, progress in self.progress.items()}
        stored[self.name] = self.log.last_index
        for index in sorted(set(stored.values()), reverse=True):
            if self.has_quorum([name for name, last in stored.items() if last >= index]):
                return min(index, self.log.last_index)
        return 0

    def follow_commit(self, leader_commit: int, last_new: int) -> None:
        """AppendEntries, step 5: raise commitIndex to the leader's, up to the last new entry."""
        index = min(leader_commit, last_new)
        if index > self.commit_index:
            self.commit_to(index)

    def apply_all(self) -> None:
        """All servers: apply the committed entries in order (5.3)."""
        while self.can_apply():
            self.apply_next()

    def can_apply(self) -> bool:
        """True if a committed entry has not been applied yet."""
        return self.last_applied < min(self.commit_index, self.log.last_index)

    def apply_next(self) -> None:
        """Apply one entry, after persisting any unsaved state."""
        self.flush()
        self.last_applied += 1
        payload = self.log.entry_at(self.last_applied).payload
        if not isinstance(payload, Command):
            return
        if self.is_duplicate(payload.client, payload.sequence):
            assert payload.client is not None
            self.effects.append(AlreadyApplied(payload.client, payload.sequence))
            return
        note_session(self.sessions, payload)
        self.effects.append(Apply(self.last_applied, payload))

    def is_duplicate(self, client: str | None, sequence: int) -> bool:
        """True if the client's command has been applied before (section 8; dissertation 6.3)."""
        if not self.options.deduplicate:
            return False
        return client is not None and sequence <= self.sessions.get(client, -1)


def note_session(sessions: dict[str, int], command: Command) -> None:
    """Record a client's highest sequence number."""
    if command.client is not None:
        sessions[command.client] = max(command.sequence, sessions.get(command.client, -1))
