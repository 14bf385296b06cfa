"""The follower's side of log replication: AppendEntries, receiver implementation (Figure 2)."""

from __future__ import annotations

from ..events import RaftTimer
from ..messages import AppendEntries, AppendEntriesReply, Conflict, InstallSnapshot
from .commitment import CommitRules


class FollowerRules(CommitRules):
    """The rules for a server that receives AppendEntries."""

    def on_append_entries(self, sender: str, message: AppendEntries) -> None:
        """Run steps 1 to 5 and reply."""
        self.see_term(message.term)
        if not self.follow(sender, message):
            self.send(sender, self.rejection(message, None))
        elif not self.passes_consistency_check(message):
            self.send(sender, self.rejection(message, self._conflict(message)))
        else:
            self.append_new_entries(message)
            last_new = message.prev_log_index + len(message.entries)
            self.follow_commit(message.leader_commit, last_new)
            self.send(sender, self.acceptance(message, last_new))

    def follow(self, sender: str, message: AppendEntries | InstallSnapshot) -> bool:
        """Step 1: return False if term < currentTerm, else recognize the sender as leader (5.2)."""
        if message.term < self.current_term:
            return False
        self.become_follower(sender)
        self.quiet_until = self.now + self.options.election_timeout  # NOTE(promise)
        self.set_timer(RaftTimer.ELECTION)
        return True

    def passes_consistency_check(self, message: AppendEntries) -> bool:
        """Step 2: the log must have an entry of prevLogTerm at prevLogIndex (5.3)."""
        if message.prev_log_index < self.log.base_index:
            return True  # A compacted entry is committed, so every later leader has it.
        return self.log.term_at(message.prev_log_index) == message.prev_log_term

    def append_new_entries(self, message: AppendEntries) -> None:
        """Steps 3 and 4: truncate only at a conflict, and append the entries that are missing."""
        for index, entry in enumerate(message.entries, message.prev_log_index + 1):
            if index > self.log.base_index and self.log.term_at(index) != entry.term:
                self.store(index, message.entries[index - message.prev_log_index - 1 :])
                return

    def acceptance(self, message: AppendEntries, last_new: int) -> AppendEntriesReply:
        """Acknowledge up to the last new entry. Later entries may differ from the leader's."""
        return AppendEntriesReply(self.current_term, True, last_new, round=message.round)

    def rejection(self, message: AppendEntries, conflict: Conflict | None) -> AppendEntriesReply:
        """A reply that acknowledges no entry."""
        confirmed = self.confirmed_round(message)
        return AppendEntriesReply(self.current_term, False, 0, conflict, confirmed)

    def confirmed_round(self, message: AppendEntries | InstallSnapshot) -> int:
        """The heartbeat round that a reply confirms; 0 if the message is from an earlier term.

        The reply carries our term. Its receiver may have become leader of that term meanwhile, and
        would mistake the old round for a new one with the same number.
        """
        return message.round if self.is_current(message) else 0

    def _conflict(self, message: AppendEntries) -> Conflict | None:
        """The hint that lets the leader skip conflicting entries (end of 5.3)."""
        if not self.options.conflict_hints:
            return None
        rejected = message.prev_log_index
        index = self.log.agreement_before(rejected, message.prev_log_term)
        return Conflict(rejected, index, self.log.term_at(index) or 0)
