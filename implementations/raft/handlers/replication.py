"""The leader's side of log replication: section 5.3, with pipelining (10.2.2)."""

from __future__ import annotations

from quorate.runtime.contract import LocalError

from ..events import RaftTimer
from ..messages import (
    AppendEntries,
    AppendEntriesReply,
    Conflict,
    Entry,
    InstallSnapshotReply,
    Payload,
)
from ..server import FollowerProgress
from .commitment import CommitRules
from .snapshot_sending import SnapshotSending
from .transfer import LeadershipTransfer


class ReplicationRules(CommitRules, SnapshotSending, LeadershipTransfer):
    """The rules for sending AppendEntries, and for nextIndex and matchIndex."""

    def append(self, payload: Payload) -> int:
        """Append an entry to the leader's log and return its index (5.3)."""
        index = self.log.last_index + 1
        self.store(index, (Entry(self.current_term, payload),))
        self.advance_commit_index()
        return index

    # Sending

    def replicate(self) -> None:
        """Send all followers the entries that they lack."""
        for peer in self.followers:
            self.replicate_to(peer)

    def replicate_to(self, peer: str) -> None:
        """Send a follower entries until all are sent or its window is full."""
        progress = self.progress[peer]
        while self._has_unsent(progress) and self.may_send(progress):
            self.send_append_entries(peer)

    def _has_unsent(self, progress: FollowerProgress) -> bool:
        return self.log.last_index >= progress.next_index

    def may_send(self, progress: FollowerProgress) -> bool:
        """Flow control: one snapshot chunk, one probe, or `max_in_flight` batches at a time."""
        if progress.offset is not None and self.needs_snapshot(progress):
            return False
        return len(progress.in_flight) < (1 if progress.probing else self.options.max_in_flight)

    def _is_pipelined(self, progress: FollowerProgress) -> bool:
        """True if nextIndex advances without waiting for replies."""
        return self.options.max_in_flight > 1 and not progress.probing

    def send_append_entries(self, peer: str, *, entries: bool = True) -> None:
        """Send AppendEntries starting at nextIndex, or the snapshot if that is compacted (7)."""
        progress = self.progress[peer]
        if self.needs_snapshot(progress):
            self.send_snapshot(peer)
            return
        previous = progress.next_index - 1
        new = self.log.slice(progress.next_index, self.options.max_batch if entries else 0)
        term = self.log.term_at(previous) or 0
        message = AppendEntries(
            self.current_term, previous, term, new, self.commit_index, self.round_to_send()
        )
        if new:
            last = previous + len(new)
            if last not in progress.in_flight:
                progress.in_flight.append(last)
            if self._is_pipelined(progress):
                progress.next_index = last + 1
        self.send(peer, message)

    def on_heartbeat_timeout(self) -> None:
        """Repeat AppendEntries during idle periods to prevent election timeouts (5.2)."""
        self.set_timer(RaftTimer.HEARTBEAT)
        for progress in self.progress.values():
            if not progress.answered:
                # The messages in flight may be lost, so their entries are sent again.
                if self._is_pipelined(progress):
                    progress.next_index = progress.match_index + 1
                progress.probing = True
                progress.in_flight = []
            progress.answered = False
        self.send_heartbeats()

    def send_heartbeats(self, *, skips_silent: bool = False) -> None:
        """Send all followers AppendEntries in a new heartbeat round (5.2, 6.4)."""
        self.begin_round()
        for peer in self.followers:
            progress = self.progress[peer]
            if skips_silent and progress.probing and not progress.answered:
                continue
            # Unacknowledged entries are resent, except in a pipeline: a rejection reveals a gap.
            waits = self._is_pipelined(progress) and progress.in_flight
            self.send_append_entries(peer, entries=not waits)

    def send_on_request(self, peer: str, *, entries: bool) -> None:
        """Handle the driver's `Replicate` or `Heartbeat`."""
        progress = self.progress.get(peer)
        if progress is None:
            raise LocalError(f"{peer!r} is not one of the others: {sorted(self.progress)}")
        if entries and not self._has_unsent(progress) and not self.needs_snapshot(progress):
            raise LocalError(f"{peer!r} has been sent all entries")
        self.send_append_entries(peer, entries=entries)

    # Replies

    def on_append_entries_reply(self, sender: str, reply: AppendEntriesReply) -> None:
        """Update the follower's progress, then commitIndex (5.3)."""
        if not self._accept_reply(sender, reply):
            return
        if reply.success:
            self.on_acceptance(sender, reply)
        else:
            self.on_rejection(sender, reply)
        self.advance_commit_index()

    def on_install_snapshot_reply(self, sender: str, reply: InstallSnapshotReply) -> None:
        """Send the next chunk, or continue with the entries after the snapshot (7)."""
        if not self._accept_reply(sender, reply):
            return
        if self.note_snapshot_reply(self.progress[sender], reply) and self.options.eager:
            self.send_snapshot(sender)
        self.send_timeout_now(sender)

    def _accept_reply(self, sender: str, reply: AppendEntriesReply | InstallSnapshotReply) -> bool:
        """Record that a follower is alive. Return False if the reply is to be ignored."""
        self.see_term(reply.term)
        if not self.is_current(reply) or sender not in self.progress:
            return False
        self.active.add(sender)
        self.progress[sender].answered = True
        self.confirm_round(sender, reply.round)
        return True

    def on_acceptance(self, sender: str, reply: AppendEntriesReply) -> None:
        """If successful: update nextIndex and matchIndex for the follower (Figure 2)."""
        progress = self.progress[sender]
        self.update_match_index(progress, reply.match_index)
        progress.in_flight = [last for last in progress.in_flight if last > progress.match_index]
        if self._is_pipelined(progress):
            progress.next_index = max(progress.next_index, progress.match_index + 1)
        else:
            progress.next_index = progress.match_index + 1
        progress.probing = False
        self.send_timeout_now(sender)

    def update_match_index(self, progress: FollowerProgress, index: int) -> None:
        """Keep matchIndex monotonic, although replies may arrive out of order."""
        progress.match_index = max(progress.match_index, index)

    def on_rejection(self, sender: str, reply: AppendEntriesReply) -> None:
        """If the logs are inconsistent: decrement nextIndex and retry (Figure 2)."""
        if self._decrement_next_index(self.progress[sender], reply.conflict) and self.options.eager:
            self.send_append_entries(sender)

    def _decrement_next_index(self, progress: FollowerProgress, conflict: Conflict | None) -> bool:
        """Move nextIndex back by one, or as far as the hint says. Return True if it moved."""
        before = progress.next_index
        lowest = self.lowest_next_index(progress)
        if conflict is not None and not lowest <= conflict.rejected < before:
            return False  # The rejection is outdated.
        if self._is_pipelined(progress):
            progress.next_index = lowest  # The rest of the pipeline will be rejected too.
        elif conflict is None:
            progress.next_index = max(before - 1, lowest)
        else:
            agreed = self.log.agreement_before(conflict.index, conflict.term)
            progress.next_index = max(min(agreed, conflict.rejected - 1) + 1, lowest)
        progress.probing = True
        progress.in_flight = []
        return progress.next_index != before

    def lowest_next_index(self, progress: FollowerProgress) -> int:
        """A rejection never moves nextIndex back to an entry that is known to match."""
        return progress.match_index + 1
