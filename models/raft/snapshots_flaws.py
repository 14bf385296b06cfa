"""Known mistakes in log compaction."""

from __future__ import annotations

from ...language import Node, flaw
from .snapshots import InstallSnapshot, RaftSnapshots
from .spec import AppendEntries, Entry


class FlawedRaftSnapshots(RaftSnapshots):
    """Log compaction with a switch for each mistake."""

    snapshot_drops_suffix: bool = flaw("R42: entries after the snapshot are discarded")
    snapshot_ignores_commit_check: bool = flaw(
        "R42: a snapshot of already committed entries is installed"
    )
    snapshot_moves_commit_back: bool = flaw("R43: an old snapshot moves commitIndex back")
    snapshot_sets_term: bool = flaw("R44: currentTerm becomes lastIncludedTerm")
    snapshot_boundary_off_by_one: bool = flaw(
        "R45: a follower that needs the last included entry gets neither it nor the snapshot"
    )
    prev0_always_matches: bool = flaw("R46: prevLogTerm 0 matches any log")
    snapshot_keeps_conflict: bool = flaw(
        "R47: where the last included entry has another term, the log is kept"
    )
    last_log_term_zero_after_compaction: bool = flaw(
        "R48: a candidate whose log is all compacted says lastLogTerm 0"
    )

    # Installing a snapshot

    def is_known(self, server: Node, message: InstallSnapshot) -> bool:
        if self.snapshot_ignores_commit_check or self.snapshot_moves_commit_back:
            return len(message.data) < self.snapshot_index[server]
        return super().is_known(server, message)

    def install(self, server: Node, message: InstallSnapshot) -> None:
        super().install(server, message)
        if self.snapshot_sets_term:
            self.current_term[server] = message.data[-1].term

    def replace_log(self, server: Node, message: InstallSnapshot) -> None:
        covered = len(message.data)
        last = message.data[covered - 1]
        own_term = self.term_at(server, covered)
        if self.snapshot_keeps_conflict and own_term not in {0, last.term}:
            self.log[server] = message.data + self.log[server][covered:]
            self.log[server][covered - 1] = Entry(own_term, last.value)
        elif self.snapshot_drops_suffix:
            self.log[server] = message.data
        else:
            super().replace_log(server, message)

    def reset_state_machine(self, server: Node) -> None:
        # R42 and R43 both install an old snapshot, but only R43 moves commitIndex back to it.
        keeps_commit = self.snapshot_ignores_commit_check and not self.snapshot_moves_commit_back
        if not keeps_commit or self.snapshot_index[server] > self.commit_index[server]:
            super().reset_state_machine(server)

    # The boundary between snapshot and log

    def needs_snapshot(self, server: Node, peer: Node) -> bool:
        if self.snapshot_boundary_off_by_one:
            return self.next_index[server][peer] < self.snapshot_index[server]
        return super().needs_snapshot(server, peer)

    def send_append_entries(self, server: Node, peer: Node, most: int) -> None:
        if self.snapshot_boundary_off_by_one and super().needs_snapshot(server, peer):
            super().send_append_entries(server, peer, 0)
        else:
            super().send_append_entries(server, peer, most)

    def has_previous(self, server: Node, message: AppendEntries) -> bool:
        if self.prev0_always_matches and message.prev_log_term == 0:
            return True
        return super().has_previous(server, message)

    def last_log_term(self, server: Node) -> int:
        compacted = len(self.log[server]) == self.snapshot_index[server]
        if self.last_log_term_zero_after_compaction and compacted:
            return 0
        return super().last_log_term(server)
