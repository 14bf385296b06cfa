"""Raft as PySyncObj implements it; read it beside `pysyncobj/syncobj.py`."""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Map,
    Node,
    Nodes,
    Seq,
    Set,
    action,
    assume,
    at_most,
    between,
    crash,
    deliver,
    drop,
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
from ..environment import CrashRestart
from ..raft.spec import Index, Role, Term

Next = Annotated[int, between(1, "max_log + 1")]


@record
class Entry:
    """An entry of a log: a command of a client, or the NO_OP with which a leader begins."""

    term: Term
    command: bool


@record
class RequestVote:
    """`request_vote`: a candidate asks for a vote."""

    term: Term
    last_log_index: Index
    last_log_term: Term


@record
class ResponseVote:
    """`response_vote`: a vote is granted. A refusal has no message."""

    term: Term


@record
class AppendEntries:
    """`append_entries`: the entries after those sent last; empty as a heartbeat."""

    term: Term
    commit_index: Index
    entries: Annotated[Seq[Entry], at_most("max_log")]
    prev_log_idx: Index
    prev_log_term: Term


@record
class Snapshot:
    """`append_entries` with a chunk of the leader's last dump, which covers `covers` entries.

    The last chunk is empty. The spec takes the content of the dump from the leader's log.
    """

    term: Term
    commit_index: Index
    covers: Index
    last: bool


@record
class NextNodeIdx:
    """`next_node_idx`: the reply to `append_entries`. It carries no term.

    `success`: the follower's log matches below that index. `reset`: the leader must resume there.
    """

    next_node_idx: Next
    reset: bool
    success: bool


Message = RequestVote | ResponseVote | AppendEntries | Snapshot | NextNodeIdx


class PySyncObj(CrashRestart):
    """A cluster of `SyncObj` servers of PySyncObj 0.3, over TCP, with journals.

    bakwc/PySyncObj, `syncobj.py`: `_onTick` and `__onMessageReceived`. Each step is an event and
    the tick that follows it. A connection delivers in order, until it breaks.

    Left out: the NO_OP that every log begins with (so an index is one less than there), changes of
    the cluster, the state machine, and time: a timeout may end whenever the role allows it.
    `commit_index` survives a crash, as the journal notes it once a second. A log is shown whole
    though a server keeps only what its last dump does not cover, and two entries before.
    """

    servers: Nodes
    max_term: int = parameter(2, at_least=1, at_most=15)  # no timeout begins a later one
    max_log: int = parameter(2, at_least=1, at_most=15)  # bounds elections and commands
    max_messages: int = parameter(4, at_least=1, at_most=64)  # in flight: more are not sent
    connections_break: bool = parameter(False)
    snapshots: bool = parameter(False)
    batch: int = parameter(0, at_least=0, at_most=9)  # commands that fill a message; 0: none do

    @assume
    def no_command_is_sent_in_pieces(self) -> bool:
        """A batch is of 2 or more: a command that fills a message is sent in pieces."""
        return self.batch != 1

    # All servers
    current_term: Map[Node, Term] = durable(each(0))
    voted_for: Map[Node, Node | None] = durable(each(None))
    log: Map[Node, Annotated[Seq[Entry], at_most("max_log")]] = durable(each(empty()))
    commit_index: Map[Node, Index] = durable(each(0))
    dumped: Map[Node, Index] = durable(each(0))  # how many entries the last dump covers
    role: Map[Node, Role] = volatile(each(Role.FOLLOWER))

    # Candidates: how many votes they have
    votes: Map[Node, Annotated[int, between(0, "len(servers)")]] = volatile(each(0))

    # Leaders: for each server, the next entry to send, and the last that it is known to have
    next_index: Map[Node, Map[Node, Next]] = volatile(each(each(1)))
    match_index: Map[Node, Map[Node, Index]] = volatile(each(each(0)))

    # Connections, from each server to each other: the messages in flight, oldest first
    channels: Map[Node, Map[Node, Annotated[Seq[Message], at_most("max_messages")]]] = each(
        each(empty())
    )

    # History: who was elected in each term
    elected: Map[Term, Set[Node]] = each(empty())

    @timeout
    def time_out(self, server: Node) -> None:
        """A server that hears from no leader, but is connected, asks the others for their votes."""
        require(self.up[server])
        require(self.role[server] is not Role.LEADER)
        require(any(self.up[peer] for peer in self.servers if peer != server))
        within(self.current_term[server] < self.max_term, "higher terms")
        self.current_term[server] += 1
        self.voted_for[server] = server
        self.become(server, Role.CANDIDATE)
        self.votes[server] = 1
        for peer in self.servers - {server}:
            self.post(
                server,
                peer,
                RequestVote(
                    term=self.current_term[server],
                    last_log_index=len(self.log[server]),
                    last_log_term=self.term_at(server, len(self.log[server])),
                ),
            )

    @request
    def command(self, server: Node) -> None:
        """A leader appends a command; the next period replicates it."""
        require(self.role[server] is Role.LEADER)
        self.append(server, True)

    @timeout
    def replicate(self, server: Node) -> None:
        """A leader's period ends: it sends to all that are connected."""
        require(self.role[server] is Role.LEADER)
        self.send_append_entries(server)

    @action
    def compact(self, server: Node) -> None:
        """A server dumps its state and discards the entries that the dump covers."""
        require(self.snapshots)
        require(self.up[server])
        require(self.commit_index[server] >= 2)
        require(self.commit_index[server] > self.dumped[server])
        self.dumped[server] = self.commit_index[server]

    @deliver
    def arrive(self, sender: Node, to: Node) -> None:
        """The oldest message of a connection arrives."""
        require(self.channels[sender][to])
        message = self.channels[sender][to][0]
        self.channels[sender][to].pop(0)
        match message:
            case RequestVote():
                self.handle_request_vote(sender, to, message)
            case ResponseVote():
                self.handle_response_vote(to, message)
            case AppendEntries():
                self.handle_append_entries(sender, to, message)
            case Snapshot():
                self.handle_snapshot(sender, to, message)
            case NextNodeIdx():
                self.handle_next_node_idx(sender, to, message)

    @drop
    def break_connection(self, sender: Node, to: Node) -> None:
        """A connection breaks, loses its messages in both directions, and is reopened."""
        require(self.connections_break)
        require(self.channels[sender][to])
        self.disconnect(sender, to)

    @crash
    def crash_node(self, node: Node) -> None:
        """A server crashes; its connections break."""
        super().crash_node(node)
        for peer in self.servers - {node}:
            self.disconnect(node, peer)

    # Messages

    def handle_request_vote(self, sender: Node, to: Node, message: RequestVote) -> None:
        """One vote a term, for a log that is as up-to-date; no answer otherwise."""
        if message.term > self.current_term[to]:
            self.current_term[to] = message.term
            self.voted_for[to] = None
            self.become(to, Role.FOLLOWER)
        length = len(self.log[to])
        term = self.term_at(to, length)
        up_to_date = message.last_log_term > term or (
            message.last_log_term == term and message.last_log_index >= length
        )
        current = message.term == self.current_term[to]
        if current and up_to_date and self.voted_for[to] is None:
            self.voted_for[to] = sender
            self.post(to, sender, ResponseVote(message.term))

    def handle_response_vote(self, to: Node, message: ResponseVote) -> None:
        """A candidate counts a vote; with those of a majority it leads, and appends a NO_OP."""
        if self.role[to] is Role.CANDIDATE and message.term == self.current_term[to]:
            self.votes[to] += 1
            if 2 * self.votes[to] > len(self.servers):
                self.become(to, Role.LEADER)
                self.elected[self.current_term[to]].add(to)
                self.next_index[to] = {peer: len(self.log[to]) + 1 for peer in self.servers}
                self.append(to, False)
                self.send_append_entries(to)

    def handle_append_entries(self, sender: Node, to: Node, message: AppendEntries) -> None:
        """A follower that has the previous entry replaces everything after it."""
        if message.term >= self.current_term[to]:
            self.follow(to, message.term)
            previous = message.prev_log_idx
            if previous > len(self.log[to]):
                self.post(to, sender, NextNodeIdx(len(self.log[to]) + 1, True, False))
            elif self.term_at(to, previous) != message.prev_log_term:
                self.post(to, sender, NextNodeIdx(previous, True, False))
            else:
                self.log[to] = self.log[to][:previous] + message.entries
                self.acknowledge(sender, to, message)
                self.follow_commit_index(to, message.commit_index)

    def handle_snapshot(self, sender: Node, to: Node, message: Snapshot) -> None:
        """A follower installs the dump on the last chunk, but takes the commit index from each."""
        if message.term >= self.current_term[to]:
            self.follow(to, message.term)
            if message.last:
                self.log[to] = self.log[sender][: message.covers]
                self.dumped[to] = message.covers
                self.post(to, sender, NextNodeIdx(message.covers + 1, False, True))
            self.follow_commit_index(to, message.commit_index)

    def handle_next_node_idx(self, sender: Node, to: Node, message: NextNodeIdx) -> None:
        """A leader processes a reply, from any term, and advances its commit index."""
        if self.role[to] is Role.LEADER:
            if message.reset:
                self.next_index[to][sender] = message.next_node_idx
            if message.success:
                self.advance_match_index(to, sender, message.next_node_idx - 1)
            self.advance_commit_index(to)

    # Rules and helpers

    def follow(self, server: Node, term: int) -> None:
        """A server has heard from a leader of its term, or of a newer one."""
        if term > self.current_term[server]:
            self.current_term[server] = term
            self.voted_for[server] = None
        self.become(server, Role.FOLLOWER)

    def acknowledge(self, sender: Node, to: Node, message: AppendEntries) -> None:
        """A follower answers with the index after the entries that it has just stored."""
        self.post(to, sender, NextNodeIdx(len(self.log[to]) + 1, False, True))

    def follow_commit_index(self, server: Node, leader_commit: int) -> None:
        """A follower adopts a higher commit index, capped at the length of its log."""
        length = len(self.log[server])
        known = min(self.commit_index[server], length)
        self.commit_index[server] = max(known, min(leader_commit, length))

    def become(self, server: Node, role: Role) -> None:
        """A server changes its role and resets the state of the old one."""
        self.role[server] = role
        self.votes[server] = 0
        self.next_index[server] = each(1)
        self.match_index[server] = each(0)

    def append(self, server: Node, command: bool) -> None:
        """A leader appends an entry of its term; not possible without room."""
        within(len(self.log[server]) < self.max_log, "longer logs")
        self.log[server].append(Entry(self.current_term[server], command))

    def send_append_entries(self, server: Node) -> None:
        """Send to all that are connected: as many messages as it takes, and at least one."""
        for peer in self.servers - {server}:
            if self.up[peer]:
                if self.next_index[server][peer] < self.dumped[server]:
                    self.send_snapshot(server, peer)
                else:
                    self.send_batch(server, peer)
                for _ in range(self.max_log):
                    if self.next_index[server][peer] <= len(self.log[server]):
                        self.send_batch(server, peer)

    def send_snapshot(self, server: Node, peer: Node) -> None:
        """Send the last dump, because the entries from the next index on are compacted."""
        term = self.current_term[server]
        known = self.commit_index[server]
        covers = self.dumped[server]
        self.post(server, peer, Snapshot(term, known, covers, False))
        self.post(server, peer, Snapshot(term, known, covers, True))
        self.next_index[server][peer] = covers + 1

    def send_batch(self, server: Node, peer: Node) -> None:
        """Send entries from the next index on, and advance it without waiting for a reply."""
        previous = self.next_index[server][peer] - 1
        last = self.end_of_batch(server, previous + 1)
        self.post(
            server,
            peer,
            AppendEntries(
                term=self.current_term[server],
                commit_index=self.commit_index[server],
                entries=self.log[server][previous:][: last - previous],
                prev_log_idx=previous,
                prev_log_term=self.term_at(server, previous),
            ),
        )
        self.next_index[server][peer] = last + 1

    def end_of_batch(self, server: Node, first: int) -> int:
        """The index of the last entry in a message: the command that fills it, or the last one."""
        return min(
            (
                index
                for index in range(1, len(self.log[server]) + 1)
                if index >= first and self.fills(server, first, index)
            ),
            default=len(self.log[server]),
        )

    def fills(self, server: Node, first: int, last: int) -> bool:
        """The commands from `first` to `last` exactly fill a message."""
        found = sum(
            1
            for index in range(1, len(self.log[server]) + 1)
            if first <= index <= last and self.log[server][index - 1].command
        )
        return self.batch > 0 and found == self.batch

    def advance_match_index(self, server: Node, peer: Node, matched: int) -> None:
        """A leader records a follower's progress, unless it already knows of more."""
        if matched > self.match_index[server][peer]:
            self.match_index[server][peer] = matched
            self.next_index[server][peer] = matched + 1

    def advance_commit_index(self, server: Node) -> None:
        """A leader commits the last entry of its term that a majority has, and those before."""
        self.commit_index[server] = max(
            (
                index
                for index in range(self.commit_index[server] + 1, len(self.log[server]) + 1)
                if is_quorum(self.holders(server, index), self.servers)
                and self.may_commit(server, index)
            ),
            default=self.commit_index[server],
        )

    def may_commit(self, server: Node, index: int) -> bool:
        """Only entries of the current term are committed by counting replicas (Raft, 5.4.2)."""
        return self.term_at(server, index) == self.current_term[server]

    def holders(self, server: Node, index: int) -> Set[Node]:
        """The leader, and the followers whose match index has reached `index`."""
        return {server} | {peer for peer in self.servers if self.match_index[server][peer] >= index}

    def term_at(self, server: Node, index: int) -> int:
        """The term of the entry at an index; 0 where there is none."""
        return self.log[server][index - 1].term if 0 < index <= len(self.log[server]) else 0

    def post(self, sender: Node, to: Node, message: Message) -> None:
        """Send a message, if the receiver is there; not possible without room."""
        if self.up[to]:
            within(self.in_flight() < self.max_messages, "more messages in flight")
            self.channels[sender][to].append(message)

    def in_flight(self) -> int:
        """The number of messages in all connections."""
        return sum(len(self.channels[a][b]) for a in self.servers for b in self.servers)

    def disconnect(self, server: Node, peer: Node) -> None:
        """Drop all messages between two servers."""
        self.channels[server][peer] = empty()
        self.channels[peer][server] = empty()

    # Predicates for the invariants

    def leads(self, server: Node) -> bool:
        """The server considers itself the leader of its term."""
        return self.role[server] is Role.LEADER

    def has_next_term(self) -> bool:
        """`max_term` leaves room for a term that no server has seen."""
        return all(self.current_term[server] < self.max_term for server in self.servers)
