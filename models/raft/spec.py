"""Raft, as in Figure 2 of the paper."""

from __future__ import annotations

from enum import Enum
from typing import Annotated

from ...language import (
    Map,
    Node,
    Nodes,
    Seq,
    Set,
    action,
    at_most,
    between,
    deliver,
    durable,
    each,
    empty,
    is_quorum,
    parameter,
    record,
    request,
    require,
    timeout,
    volatile,
    within,
)
from ..environment import BoundedNetwork, CrashRestart

Term = Annotated[int, between(0, "max_term")]
Index = Annotated[int, between(0, "max_log")]  # the first entry has index 1; 0 is before it


class ClientCommand(Node):
    """A command for the state machine."""


class Role(Enum):
    """The three server states (5.1)."""

    FOLLOWER = "follower"
    CANDIDATE = "candidate"
    LEADER = "leader"


@record
class Entry:
    """An entry of a log: a command, and the term in which a leader received it."""

    term: Term
    value: ClientCommand


@record
class RequestVote:
    """RequestVote RPC: a candidate (`sender`, the paper's candidateId) gathers votes (5.2)."""

    sender: Node
    to: Node
    term: Term
    last_log_index: Index
    last_log_term: Term


@record
class RequestVoteReply:
    """RequestVote results: currentTerm, and whether the candidate received the vote."""

    sender: Node
    to: Node
    term: Term
    vote_granted: bool


@record
class AppendEntries:
    """AppendEntries RPC: the leader (`sender`) replicates entries; without any, a heartbeat."""

    sender: Node
    to: Node
    term: Term
    prev_log_index: Index
    prev_log_term: Term
    entries: Annotated[Seq[Entry], at_most("batch")]
    leader_commit: Index


@record
class AppendEntriesReply:
    """AppendEntries results: currentTerm, and whether the follower had the preceding entry.

    `match_index` is the index of the last new entry. In the paper the leader takes it from its own
    request; here a reply is a separate message and has to carry it.
    """

    sender: Node
    to: Node
    term: Term
    success: bool
    match_index: Index


Message = RequestVote | RequestVoteReply | AppendEntries | AppendEntriesReply


class Raft(BoundedNetwork[Message], CrashRestart):
    """Servers elect a leader, which replicates its log and commits entries that a majority has.

    Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm (Extended Version)"
    (2014), Figure 2; numbers are its sections. A message is handled and answered in one step: a
    candidate becomes leader on the deciding vote, and a leader commits on the deciding reply.

    Left out: the state machine (a committed entry counts as applied); time (a timeout may happen
    whenever the role allows it, so no result depends on clocks); redirecting clients to the leader.
    """

    servers: Nodes
    values: Nodes[ClientCommand]
    max_term: int = parameter(2, at_least=1)  # no election starts a later term
    max_log: int = parameter(1, at_least=0)  # a leader with a full log takes no request
    batch: int = parameter(1, at_least=1)  # entries that a message can hold
    heartbeats: bool = parameter(True)  # AppendEntries may be empty
    check_quorum: bool = parameter(False)  # a leader that hears from no majority steps down
    only_acks_late: bool = parameter(False)  # only replies to AppendEntries are delayed

    # Persistent state on all servers
    current_term: Map[Node, Term] = durable(each(0))
    voted_for: Map[Node, Node | None] = durable(each(None))
    log: Map[Node, Annotated[Seq[Entry], at_most("max_log")]] = durable(each(empty()))

    # Volatile state on all servers
    role: Map[Node, Role] = volatile(each(Role.FOLLOWER))
    commit_index: Map[Node, Index] = volatile(each(0))

    # Volatile state on candidates: the votes received
    votes: Map[Node, Set[Node]] = volatile(each(empty()))

    # Volatile state on leaders: for each server, the next entry to send, and the last it has
    next_index: Map[Node, Map[Node, Annotated[int, between(1, "max_log + 1")]]] = volatile(
        each(each(1))
    )
    match_index: Map[Node, Map[Node, Index]] = volatile(each(each(0)))

    # History: the leaders elected in each term
    elected: Map[Term, Set[Node]] = each(empty())

    # Rules for servers: followers and candidates (5.2)

    @timeout
    def time_out(self, server: Node) -> None:
        """A follower or candidate hears from no leader, and starts an election (5.2).

        It increments currentTerm, votes for itself, and sends RequestVote to all other servers.
        """
        require(self.may_begin())
        require(self.up[server])
        require(self.role[server] is not Role.LEADER)
        within(self.current_term[server] < self.max_term, "higher terms")
        self.become_candidate(server)
        for peer in self.peers(server):
            self.send(
                RequestVote(
                    sender=server,
                    to=peer,
                    term=self.current_term[server],
                    last_log_index=len(self.log[server]),
                    last_log_term=self.last_log_term(server),
                )
            )
        self.lead_if_elected(server)

    @deliver
    def receive_request_vote(self, message: RequestVote) -> None:
        """RequestVote RPC, receiver: one vote a term, for a log as up-to-date (5.2, 5.4.1)."""
        self.receive(message)
        server = message.to
        require(self.up[server])
        self.see_term(server, message.term)
        granted = (
            message.term == self.current_term[server]
            and (self.voted_for[server] is None or self.voted_for[server] == message.sender)
            and self.up_to_date(server, message)
        )
        if granted:
            self.grant_vote(server, message.sender)
        self.send(RequestVoteReply(server, message.sender, self.current_term[server], granted))

    @deliver
    def receive_request_vote_reply(self, message: RequestVoteReply) -> None:
        """A candidate counts a vote; with those of a majority it becomes leader (5.2)."""
        self.receive(message)
        server = message.to
        require(self.up[server])
        self.see_term(server, message.term)
        if self.role[server] is Role.CANDIDATE and self.is_current_vote(server, message):
            self.count_vote(server, message.sender)
            self.lead_if_elected(server)

    # Rules for servers: leaders (5.3, 5.4)

    @request
    def client_request(self, server: Node, value: ClientCommand) -> None:
        """A leader appends a command from a client to its log (5.3)."""
        require(self.may_begin())
        require(self.up[server])
        require(self.role[server] is Role.LEADER)
        within(len(self.log[server]) < self.max_log, "longer logs")
        self.log[server].append(Entry(self.current_term[server], value))
        self.advance_commit_index(server)

    @action
    def send_entries(self, server: Node, peer: Node) -> None:
        """A leader with entries from nextIndex on sends AppendEntries with them (5.3)."""
        require(self.may_begin())
        require(peer in self.peers(server))
        require(self.role[server] is Role.LEADER)
        require(len(self.log[server]) >= self.next_index[server][peer])
        self.send_append_entries(server, peer, self.batch)

    @timeout
    def send_heartbeat(self, server: Node, peer: Node) -> None:
        """A leader sends AppendEntries without entries: upon election, and when idle (5.2)."""
        require(self.may_begin())
        require(self.heartbeats)
        require(peer in self.peers(server))
        require(self.role[server] is Role.LEADER)
        self.send_append_entries(server, peer, 0)

    @deliver
    def receive_append_entries(self, message: AppendEntries) -> None:
        """AppendEntries RPC, receiver implementation, steps 1 to 5 (5.1, 5.3)."""
        self.receive(message)
        self.handle_append_entries(message)
        self.send(self.reply_to(message))

    def handle_append_entries(self, message: AppendEntries) -> None:
        """Update the receiver's term, role, log and commitIndex."""
        server = message.to
        require(self.up[server])
        self.see_term(server, message.term)
        if message.term == self.current_term[server]:
            self.follow(server)
        if self.is_accepted(server, message):
            self.store(server, message)
            last_new = message.prev_log_index + len(message.entries)
            self.follow_commit_index(server, message.leader_commit, last_new)

    def reply_to(self, message: AppendEntries) -> AppendEntriesReply:
        """The reply to AppendEntries, computed after the receiver has handled it."""
        server = message.to
        accepted = self.is_accepted(server, message)
        last_new = message.prev_log_index + len(message.entries) if accepted else 0
        term = self.current_term[server]
        return AppendEntriesReply(server, message.sender, term, accepted, last_new)

    @deliver
    def receive_append_entries_reply(self, message: AppendEntriesReply) -> None:
        """A leader updates nextIndex and matchIndex, or tries an entry earlier (5.3)."""
        self.receive(message)
        require(self.may_begin())
        self.handle_append_entries_reply(message)

    def handle_append_entries_reply(self, message: AppendEntriesReply) -> None:
        """Update the follower's progress from a reply of the current term, then try to commit."""
        server = message.to
        peer = message.sender
        require(self.up[server])
        self.see_term(server, message.term)
        current = message.term == self.current_term[server]
        if current and self.role[server] is Role.LEADER and peer in self.peers(server):
            if message.success:
                self.update_match_index(server, message)
                self.next_index[server][peer] = self.match_index[server][peer] + 1
            else:
                self.decrement_next_index(server, message)
            self.advance_commit_index(server)

    @timeout
    def step_down(self, server: Node) -> None:
        """CheckQuorum: a leader has not heard from a majority for an election timeout (6.2).

        That is section 6.2 of Ongaro's dissertation; it stays in its term.
        """
        require(self.check_quorum)
        require(self.role[server] is Role.LEADER)
        self.become_follower(server)

    # Terms and roles (5.1, Figure 4)

    def see_term(self, server: Node, term: int) -> None:
        """All servers: on a term above currentTerm, take it and become follower (5.1)."""
        if term > self.current_term[server]:
            self.current_term[server] = term
            self.voted_for[server] = None
            self.become_follower(server)

    def follow(self, server: Node) -> None:
        """A candidate that hears from the leader of its term becomes its follower (5.2)."""
        self.become_follower(server)

    def become_follower(self, server: Node) -> None:
        """Convert to follower, and discard the state of a candidate or leader."""
        self.role[server] = Role.FOLLOWER
        self.votes[server] = empty()
        self.next_index[server] = each(1)
        self.match_index[server] = each(0)

    def become_candidate(self, server: Node) -> None:
        """Convert to candidate: increment currentTerm, and vote for self (5.2)."""
        self.current_term[server] += 1
        self.role[server] = Role.CANDIDATE
        self.voted_for[server] = server
        self.votes[server] = {server}

    def become_leader(self, server: Node) -> None:
        """Convert to leader: nextIndex starts just after the last entry, matchIndex at 0 (5.3)."""
        self.elected[self.current_term[server]].add(server)
        self.role[server] = Role.LEADER
        self.votes[server] = empty()
        self.next_index[server] = {peer: len(self.log[server]) + 1 for peer in self.servers}
        self.match_index[server] = each(0)

    # Leader election (5.2, 5.4.1)

    def grant_vote(self, server: Node, candidate: Node) -> None:
        """Record the vote in votedFor before responding."""
        self.voted_for[server] = candidate

    def is_current_vote(self, server: Node, message: RequestVoteReply) -> bool:
        """The reply grants a vote for the candidate's current term."""
        return message.vote_granted and message.term == self.current_term[server]

    def count_vote(self, server: Node, voter: Node) -> None:
        """Count a vote, once for each voter."""
        self.votes[server].add(voter)

    def lead_if_elected(self, server: Node) -> None:
        """If votes are received from a majority of servers, become leader."""
        if self.is_elected(server):
            self.become_leader(server)

    def is_elected(self, server: Node) -> bool:
        """The candidate has the votes of a quorum."""
        return self.has_quorum(server, self.votes[server])

    def peers(self, server: Node) -> Set[Node]:
        """The servers that this one asks for votes and replicates to: all others."""
        return self.servers - {server}

    def has_quorum(self, server: Node, group: Set[Node]) -> bool:
        """The group is enough to elect the server, or to commit its entries."""
        return self.is_majority(group)

    def is_majority(self, group: Set[Node]) -> bool:
        """The group contains more than half of the servers."""
        return is_quorum(group, self.servers)

    def last_log_term(self, server: Node) -> int:
        """The lastLogTerm of a candidate: the term of its last entry, 0 for an empty log."""
        return self.term_at(server, len(self.log[server]))

    def term_at(self, server: Node, index: int) -> int:
        """The term of the entry at an index; 0 where there is none."""
        return self.log[server][index - 1].term if 0 < index <= len(self.log[server]) else 0

    def up_to_date(self, server: Node, message: RequestVote) -> bool:
        """The candidate's log is at least as up-to-date: by last term, then by length (5.4.1)."""
        length = len(self.log[server])
        term = self.term_at(server, length)
        return (message.last_log_term, message.last_log_index) >= (term, length)

    # Log replication (5.3)

    def send_append_entries(self, server: Node, peer: Node, most: int) -> None:
        """Send a peer up to `most` entries, starting at nextIndex."""
        previous = self.next_index[server][peer] - 1
        self.send(
            AppendEntries(
                sender=server,
                to=peer,
                term=self.current_term[server],
                prev_log_index=previous,
                prev_log_term=self.term_at(server, previous),
                entries=self.log[server][previous:][:most],
                leader_commit=self.commit_index[server],
            )
        )

    def is_accepted(self, server: Node, message: AppendEntries) -> bool:
        """AppendEntries passes steps 1 and 2 of the receiver implementation."""
        return self.is_current(server, message) and self.has_previous(server, message)

    def is_current(self, server: Node, message: AppendEntries) -> bool:
        """Step 1: reply false if term < currentTerm."""
        return message.term == self.current_term[server]

    def has_previous(self, server: Node, message: AppendEntries) -> bool:
        """Step 2: reply false without an entry at prevLogIndex whose term is prevLogTerm."""
        previous = message.prev_log_index
        if previous == 0:
            return True
        if previous > len(self.log[server]):
            return False
        return self.log[server][previous - 1].term == message.prev_log_term

    def store(self, server: Node, message: AppendEntries) -> None:
        """Step 3: delete a conflicting entry and all that follow; step 4: append new entries."""
        position = message.prev_log_index
        for entry in message.entries:
            stored = self.log[server]
            if position < len(stored) and stored[position].term != entry.term:
                self.log[server] = stored[:position]
            if position == len(self.log[server]):
                self.log[server].append(entry)
            position += 1

    def follow_commit_index(self, server: Node, leader_commit: int, last_new: int) -> None:
        """Step 5: commitIndex = min(leaderCommit, index of last new entry), if that is more."""
        self.commit_index[server] = max(self.commit_index[server], min(leader_commit, last_new))

    def update_match_index(self, server: Node, reply: AppendEntriesReply) -> None:
        """Raise the follower's matchIndex, which increases monotonically."""
        known = self.match_index[server][reply.sender]
        self.match_index[server][reply.sender] = max(known, reply.match_index)

    def decrement_next_index(self, server: Node, reply: AppendEntriesReply) -> None:
        """After a rejection, retry one entry earlier, but stay above matchIndex."""
        peer = reply.sender
        earlier = self.next_index[server][peer] - 1
        self.next_index[server][peer] = max(earlier, self.match_index[server][peer] + 1)

    # Commitment (5.3, 5.4.2)

    def advance_commit_index(self, server: Node) -> None:
        """A leader commits the last entry of its term that a majority has, and those before."""
        self.commit_index[server] = max(
            (
                index
                for index in range(self.commit_index[server] + 1, len(self.log[server]) + 1)
                if self.has_quorum(server, self.holders(server, index))
                and self.may_count(server, index)
            ),
            default=self.commit_index[server],
        )

    def holders(self, server: Node, index: int) -> Set[Node]:
        """The leader, and the servers whose matchIndex has reached the index."""
        return {server} | {peer for peer in self.servers if self.match_index[server][peer] >= index}

    def may_count(self, server: Node, index: int) -> bool:
        """Only entries from the current term are committed by counting replicas (5.4.2)."""
        return self.log[server][index - 1].term == self.current_term[server]

    # For specs that extend this one

    def restore(self, server: Node, applied: int) -> None:
        """Reset the state machine to the first `applied` entries. This spec has none."""

    def wipe(self, server: Node) -> None:
        """Erase a server's disk and memory. Raft assumes stable storage: no step here does this."""
        require(self.up[server])
        self.current_term[server] = 0
        self.voted_for[server] = None
        self.log[server] = empty()
        self.lose_volatile(server)

    # For the properties and the bounds

    def leads(self, server: Node) -> bool:
        """The server considers itself the leader of its term."""
        return self.role[server] is Role.LEADER

    def has_next_term(self) -> bool:
        """The bound on terms leaves room for an election in a new term."""
        return all(self.current_term[server] < self.max_term for server in self.servers)

    def may_begin(self) -> bool:
        """The bounds allow a new exchange of messages to start.

        With `only_acks_late`, only replies to AppendEntries may still be in flight.
        """
        return not self.only_acks_late or all(
            isinstance(message, AppendEntriesReply) for message in self.network
        )
