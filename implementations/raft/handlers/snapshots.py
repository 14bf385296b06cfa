"""Log compaction, and the follower's side of InstallSnapshot: section 7, Figure 13."""

from __future__ import annotations

from dataclasses import replace

from quorate.runtime.contract import LocalError

from ..effects import Restore
from ..log import RaftLog
from ..messages import Command, InstallSnapshot, InstallSnapshotReply, Snapshot
from ..server import IncomingSnapshot
from .commitment import note_session
from .following import FollowerRules


class CompactionRules(FollowerRules):
    """The rules for taking and installing snapshots."""

    def compact(self, index: int, data: bytes) -> None:
        """Replace the log up to an applied entry with the application's state after it."""
        log = self.log
        if not log.base_index < index <= self.last_applied:
            raise LocalError(
                f"no snapshot at {index}: {log.base_index + 1} to {self.last_applied} are applied"
            )
        term = log.term_at(index)
        assert term is not None
        sessions = self.sessions_at(index)
        snapshot = Snapshot(index, term, self.configuration_at(index), sessions, data)
        self.checkpoint(snapshot, log.after(index))

    def sessions_at(self, index: int) -> tuple[tuple[str, int], ...]:
        """The client sessions as of an entry. Later entries may have been applied already."""
        sessions = dict(self.snapshot.sessions) if self.snapshot else {}
        for entry in self.log.slice(self.log.base_index + 1, index - self.log.base_index):
            if isinstance(entry.payload, Command):
                note_session(sessions, entry.payload)
        return tuple(sorted(sessions.items()))

    def on_install_snapshot(self, sender: str, message: InstallSnapshot) -> None:
        """InstallSnapshot, receiver implementation (Figure 13)."""
        self.see_term(message.term)
        part = message.part
        if not self.follow(sender, message):
            offset = 0
            done = False
        elif self.is_obsolete(part):
            offset = message.offset
            done = True
        else:
            data = self._write_chunk(sender, message)
            offset = len(data)
            done = message.done and message.offset + len(part.data) == offset
            if done:
                self.arriving = None
                self.install_snapshot(replace(part, data=bytes(data)))
        confirmed = self.confirmed_round(message)
        reply = InstallSnapshotReply(self.current_term, part.last_index, offset, done, confirmed)
        self.send(sender, reply)

    def is_obsolete(self, snapshot: Snapshot) -> bool:
        """True if all entries that the snapshot covers are committed here already."""
        return snapshot.last_index <= self.commit_index

    def _write_chunk(self, sender: str, message: InstallSnapshot) -> bytearray:
        """Steps 2 to 4: append the chunk if it is the next one, and return the data so far."""
        source = (sender, message.term, message.part.last_index)
        if self.arriving is None or self.arriving.source != source:
            self.arriving = IncomingSnapshot(source, bytearray())
        if message.offset == len(self.arriving.data):
            self.arriving.data += message.part.data
        return self.arriving.data

    def install_snapshot(self, snapshot: Snapshot) -> None:
        """Steps 5 to 8. Neither commitIndex nor lastApplied ever decreases."""
        self.save_snapshot(snapshot)
        self.commit_index = max(self.commit_index, snapshot.last_index)
        if snapshot.last_index > self.last_applied:
            self.reset_state_machine(snapshot)

    def save_snapshot(self, snapshot: Snapshot) -> None:
        """Steps 5 to 7: retain the entries after a matching last entry, else discard the log."""
        index = snapshot.last_index
        term = snapshot.last_term
        matches = self.log.term_at(index) == term
        self.checkpoint(snapshot, self.log.after(index) if matches else RaftLog(index, term))

    def reset_state_machine(self, snapshot: Snapshot) -> None:
        """Step 8: load the snapshot's contents, client sessions included."""
        self.last_applied = snapshot.last_index
        self.sessions = dict(snapshot.sessions)
        self.effects.append(Restore(snapshot))
