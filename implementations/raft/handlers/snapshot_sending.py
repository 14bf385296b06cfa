"""The leader's side of InstallSnapshot: section 7, Figure 13."""

from __future__ import annotations

from dataclasses import replace

from ..messages import InstallSnapshot, InstallSnapshotReply
from ..server import FollowerProgress
from .reads import ReadOnlyQueries


class SnapshotSending(ReadOnlyQueries):
    """The rules for sending a snapshot in chunks. Each chunk also serves as a heartbeat."""

    def needs_snapshot(self, progress: FollowerProgress) -> bool:
        """True if the follower's next entry has been compacted."""
        return self.snapshot is not None and progress.next_index <= self.snapshot.last_index

    def send_snapshot(self, peer: str) -> None:
        """Send the chunk that the follower expects."""
        snapshot = self.snapshot
        progress = self.progress[peer]
        assert snapshot is not None
        if progress.offset is None or progress.snapshot_index != snapshot.last_index:
            progress.offset = 0
            progress.snapshot_index = snapshot.last_index
            progress.in_flight = []
        start = progress.offset
        end = len(snapshot.data)
        if self.options.snapshot_chunk is not None:
            end = min(end, start + self.options.snapshot_chunk)
        part = replace(snapshot, data=snapshot.data[start:end])
        done = end == len(snapshot.data)
        self.send(peer, InstallSnapshot(self.current_term, part, start, done, self.round_to_send()))

    def note_snapshot_reply(self, progress: FollowerProgress, reply: InstallSnapshotReply) -> bool:
        """Update the follower's progress. Return True if it expects another chunk."""
        if reply.done:
            if progress.snapshot_index == reply.last_index:
                progress.offset = None
            progress.probing = False
            progress.match_index = max(progress.match_index, reply.last_index)
            progress.next_index = max(progress.next_index, progress.match_index + 1)
            return False
        if progress.offset is None or reply.last_index != progress.snapshot_index:
            return False
        moved = reply.offset != progress.offset
        progress.offset = reply.offset
        return moved
