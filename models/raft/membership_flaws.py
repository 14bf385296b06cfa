"""Known mistakes in membership changes."""

from __future__ import annotations

from ...language import Node, Set, deliver, flaw, is_quorum, require
from .membership import Configuration, MembershipMode, RaftMembership
from .spec import AppendEntries


class FlawedRaftMembership(RaftMembership):
    """Membership changes with a switch for each mistake."""

    config_before_own_term_commit: bool = flaw(
        "R37: a leader changes the members before it has committed an entry of its term"
    )
    config_at_apply_time_without_guard: bool = flaw(
        "R38: a server campaigns before it has applied a committed configuration"
    )
    joint_quorum_over_union: bool = flaw(
        "R39: one majority, of C_old and C_new together, counts as both"
    )
    identity_reused_after_wipe: bool = flaw(
        "R40: a removed server rejoins under the same name with an empty disk"
    )
    premature_retirement: bool = flaw(
        "R41: a removed leader steps down before its removal is committed"
    )
    commit_index_written_apart: bool = flaw(
        "a crash keeps a follower's new entries, and loses the commitIndex that came with them"
    )

    def has_own_term_commit(self, server: Node) -> bool:
        return self.config_before_own_term_commit or super().has_own_term_commit(server)

    def has_unapplied_change(self, server: Node) -> bool:
        return not self.config_at_apply_time_without_guard and super().has_unapplied_change(server)

    def configuration(self, server: Node) -> Configuration:
        if self.config_at_apply_time_without_guard and self.max_applied > 0:
            return self.configuration_at(server, self.applied[server])
        return super().configuration(server)

    def has_quorum(self, server: Node, group: Set[Node]) -> bool:
        if self.joint_quorum_over_union and self.membership is not MembershipMode.NONE:
            members = self.members(server)
            return is_quorum(group & members, members)
        return super().has_quorum(server, group)

    def admit(self, server: Node, peer: Node) -> None:
        if not self.identity_reused_after_wipe:
            super().admit(server, peer)
        elif peer in self.retired(server):
            self.wipe(peer)

    def may_retire(self, server: Node) -> bool:
        return self.premature_retirement or super().may_retire(server)

    @deliver
    def crash_between_records(self, message: AppendEntries) -> None:
        """A follower crashes after writing new entries and before writing commitIndex.

        Correct storage writes both atomically, so this crash would lose the whole step.
        """
        self.receive(message)
        require(self.commit_index_written_apart and self.max_applied > 0)
        server = message.to
        known = self.commit_index[server]
        last_new = message.prev_log_index + len(message.entries)
        old_term = self.term_at(server, last_new)
        self.handle_append_entries(message)
        require(self.term_at(server, last_new) != old_term)
        require(self.last_change(server, self.commit_index[server]) > known)
        self.commit_index[server] = known
        self.crash_node(server)
