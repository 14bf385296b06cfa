"""Bugs of earlier releases of PySyncObj, numbered as in its tracker."""

from __future__ import annotations

from ...language import Node, flaw
from .spec import AppendEntries, NextNodeIdx, PySyncObj


class FlawedPySyncObj(PySyncObj):
    """PySyncObj before release 0.3.16."""

    # Up to 0.3.11
    commit_any_term: bool = flaw(
        "#169: an entry of an earlier term is committed by counting copies"
    )
    commit_not_monotonic: bool = flaw("#166: a follower's commit index follows the leader's down")
    match_not_monotonic: bool = flaw(
        "#167: an answer leaves the last new entry out, and may set the match index back"
    )
    # Up to 0.3.15
    vote_not_persisted: bool = flaw("#202: the vote does not survive a crash")
    term_not_persisted: bool = flaw("#202: the current term does not survive a crash")

    def may_commit(self, server: Node, index: int) -> bool:
        """`commit_any_term` does not check the term."""
        return self.commit_any_term or super().may_commit(server, index)

    def follow_commit_index(self, server: Node, leader_commit: int) -> None:
        """`commit_not_monotonic` adopts a lower index too."""
        if self.commit_not_monotonic:
            self.commit_index[server] = min(leader_commit, len(self.log[server]))
        else:
            super().follow_commit_index(server, leader_commit)

    def acknowledge(self, sender: Node, to: Node, message: AppendEntries) -> None:
        """`match_not_monotonic` is off by one, except for heartbeats."""
        if self.match_not_monotonic and len(message.entries) > 0:
            self.post(to, sender, NextNodeIdx(len(self.log[to]), False, True))
        else:
            super().acknowledge(sender, to, message)

    def advance_match_index(self, server: Node, peer: Node, matched: int) -> None:
        """`match_not_monotonic` adopts a lower index too, and leaves the next index alone."""
        if self.match_not_monotonic:
            self.match_index[server][peer] = matched
        else:
            super().advance_match_index(server, peer, matched)

    def recover(self, node: Node) -> None:
        """The journal lacks the vote or the term."""
        super().recover(node)
        if self.vote_not_persisted:
            self.voted_for[node] = None
        if self.term_not_persisted:
            self.current_term[node] = 0
