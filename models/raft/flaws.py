"""Known mistakes in implementations of Figure 2."""

from __future__ import annotations

from dataclasses import replace
from typing import Annotated

from ...language import Map, Node, Set, between, each, flaw, timeout, volatile
from .spec import AppendEntries, AppendEntriesReply, Raft, RequestVote, RequestVoteReply, Role


class FlawedRaft(Raft):
    """Raft with a switch for each mistake. The manifest has their sources and consequences."""

    # Elections
    vote_not_persisted: bool = flaw("R01: votedFor does not survive a crash")
    term_not_persisted: bool = flaw("R02: currentTerm does not survive a crash")
    leader_self_vote_lost: bool = flaw(
        "R03: a candidate's vote for itself does not survive a crash"
    )
    vote_not_recorded: bool = flaw("R04: a vote for another is not recorded")
    stepdown_same_term_clears_vote: bool = flaw(
        "R05: a leader that steps down within a term may vote again"
    )
    follower_clears_vote_on_leader_discovery: bool = flaw(
        "R06: a server that hears from the term's leader may vote again"
    )
    stale_vote_reply_accepted: bool = flaw("R07: a vote of an earlier term counts")
    duplicate_votes_counted: bool = flaw("R08: a vote that arrives twice counts twice")
    majority_half: bool = flaw("R09: half of the servers count as a majority")
    no_uptodate_check: bool = flaw("R10: a vote does not depend on the candidate's log")
    uptodate_by_length_only: bool = flaw("R11: the longer log counts as more up-to-date")
    uptodate_by_term_only: bool = flaw("R12: the last term alone makes a log up-to-date")
    term_bump_keeps_vote: bool = flaw("R13: a newer term leaves votedFor as it is")
    candidate_forgets_vote: bool = flaw(
        "harmless: a candidate that hears of the term's leader forgets its own vote"
    )

    # Replication and commitment
    commit_any_term: bool = flaw("R16: an entry of an earlier term is committed by counting copies")
    truncate_unconditionally: bool = flaw(
        "R17: entries after prevLogIndex are deleted even without a conflict"
    )
    no_prevlog_term_check: bool = flaw("R18: prevLogTerm is not compared")
    commit_min_own_log: bool = flaw("R19: entries that the leader has not confirmed are committed")
    commit_not_monotonic: bool = flaw(
        "R20: a follower's commitIndex follows the leader's downwards"
    )
    match_not_monotonic: bool = flaw("R21: a late reply sets matchIndex back")
    ack_own_last_index: bool = flaw("R22: the reply acknowledges all of the follower's log")
    nack_advances_match: bool = flaw("R23: a refusal updates matchIndex")
    stale_term_append_accepted: bool = flaw("R24: AppendEntries of an earlier term is accepted")
    stale_append_reply_accepted: bool = flaw("R25: an acknowledgement of an earlier term counts")
    ack_before_fsync: bool = flaw("R26: the last entry may not survive a crash")
    commit_scan_breaks_on_old_term: bool = flaw("R27: an entry of an earlier term ends the search")
    next_le_match: bool = flaw("R28: a refusal can move nextIndex down to matchIndex")

    # R08: the duplicate votes that a candidate has counted
    repeated_votes: Map[Node, Annotated[int, between(0, "len(servers)")]] = volatile(each(0))

    # Persistence

    def recover(self, node: Node) -> None:
        super().recover(node)
        if self.vote_not_persisted:
            self.voted_for[node] = None
        if self.leader_self_vote_lost and self.voted_for[node] == node:
            self.voted_for[node] = None
        if self.term_not_persisted:
            self.current_term[node] = 0
        if self.ack_before_fsync and len(self.log[node]) > 0:
            self.log[node].pop()

    # Voting

    @timeout
    def step_down(self, server: Node) -> None:
        super().step_down(server)
        if self.stepdown_same_term_clears_vote:
            self.voted_for[server] = None

    def see_term(self, server: Node, term: int) -> None:
        if not self.term_bump_keeps_vote:
            super().see_term(server, term)
        elif term > self.current_term[server]:
            self.current_term[server] = term
            self.become_follower(server)

    def follow(self, server: Node) -> None:
        if self.candidate_forgets_vote and self.role[server] is Role.CANDIDATE:
            self.voted_for[server] = None
        super().follow(server)
        if self.follower_clears_vote_on_leader_discovery:
            self.voted_for[server] = None

    def grant_vote(self, server: Node, candidate: Node) -> None:
        if not self.vote_not_recorded:
            super().grant_vote(server, candidate)

    def up_to_date(self, server: Node, message: RequestVote) -> bool:
        if self.no_uptodate_check:
            return True
        if self.uptodate_by_length_only:
            return message.last_log_index >= len(self.log[server])
        if self.uptodate_by_term_only:
            return message.last_log_term >= self.term_at(server, len(self.log[server]))
        return super().up_to_date(server, message)

    # Counting votes

    def is_current_vote(self, server: Node, message: RequestVoteReply) -> bool:
        if self.stale_vote_reply_accepted:
            return message.vote_granted
        return super().is_current_vote(server, message)

    def is_majority(self, group: Set[Node]) -> bool:
        if self.majority_half:
            return 2 * len(group) >= len(self.servers)
        return super().is_majority(group)

    def count_vote(self, server: Node, voter: Node) -> None:
        if self.duplicate_votes_counted and voter in self.votes[server]:
            self.repeated_votes[server] = min(self.repeated_votes[server] + 1, len(self.servers))
        super().count_vote(server, voter)

    def is_elected(self, server: Node) -> bool:
        if self.duplicate_votes_counted:
            counted = len(self.votes[server]) + self.repeated_votes[server]
            return 2 * counted > len(self.servers)
        return super().is_elected(server)

    def become_follower(self, server: Node) -> None:
        super().become_follower(server)
        if self.duplicate_votes_counted:
            self.repeated_votes[server] = 0

    def become_candidate(self, server: Node) -> None:
        super().become_candidate(server)
        if self.duplicate_votes_counted:
            self.repeated_votes[server] = 0

    def become_leader(self, server: Node) -> None:
        super().become_leader(server)
        if self.duplicate_votes_counted:
            self.repeated_votes[server] = 0

    # AppendEntries at the follower

    def is_current(self, server: Node, message: AppendEntries) -> bool:
        return self.stale_term_append_accepted or super().is_current(server, message)

    def has_previous(self, server: Node, message: AppendEntries) -> bool:
        if self.no_prevlog_term_check:
            return message.prev_log_index <= len(self.log[server])
        return super().has_previous(server, message)

    def store(self, server: Node, message: AppendEntries) -> None:
        if self.truncate_unconditionally:
            self.log[server] = self.log[server][: message.prev_log_index]
        super().store(server, message)

    def follow_commit_index(self, server: Node, leader_commit: int, last_new: int) -> None:
        if self.commit_not_monotonic:
            self.commit_index[server] = 0
        confirmed = len(self.log[server]) if self.commit_min_own_log else last_new
        super().follow_commit_index(server, leader_commit, confirmed)

    def reply_to(self, message: AppendEntries) -> AppendEntriesReply:
        reply = super().reply_to(message)
        if self.ack_own_last_index and reply.success:
            return replace(reply, match_index=len(self.log[message.to]))
        if self.nack_advances_match and not reply.success:
            return replace(reply, match_index=len(self.log[message.to]))
        return reply

    # Replies and commitment at the leader

    def handle_append_entries_reply(self, message: AppendEntriesReply) -> None:
        if self.stale_append_reply_accepted:
            message = replace(message, term=max(message.term, self.current_term[message.to]))
        super().handle_append_entries_reply(message)

    def update_match_index(self, server: Node, reply: AppendEntriesReply) -> None:
        if self.match_not_monotonic:
            self.match_index[server][reply.sender] = reply.match_index
        else:
            super().update_match_index(server, reply)

    def decrement_next_index(self, server: Node, reply: AppendEntriesReply) -> None:
        if self.nack_advances_match:
            self.update_match_index(server, reply)
        if self.next_le_match:
            earlier = self.next_index[server][reply.sender] - 1
            self.next_index[server][reply.sender] = max(earlier, 1)
        else:
            super().decrement_next_index(server, reply)

    def may_count(self, server: Node, index: int) -> bool:
        if self.commit_any_term:
            return True
        if self.commit_scan_breaks_on_old_term:
            return all(
                self.log[server][earlier - 1].term == self.current_term[server]
                for earlier in range(self.commit_index[server] + 1, index + 1)
            )
        return super().may_count(server, index)
