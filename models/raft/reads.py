"""Raft with linearizable reads that bypass the log."""

from __future__ import annotations

from dataclasses import replace
from enum import Enum
from typing import Annotated

from ...language import (
    Map,
    Node,
    Set,
    action,
    assume,
    at_most,
    between,
    choose,
    deliver,
    drop,
    each,
    empty,
    parameter,
    record,
    request,
    require,
    timeout,
    volatile,
    within,
    witness,
)
from ..environment import Copy
from .spec import AppendEntries, AppendEntriesReply, Index, Message, Raft, RequestVote, Role

Time = Annotated[int, between(0, "max_time + election_timeout")]  # ticks; 0: never
Number = Annotated[int, between(0, "max_reads + max_time + election_timeout")]  # 0: none


class ReadMode(Enum):
    """The leader's way to rule out a newer leader: a round of heartbeats, or a lease."""

    NONE = "none"
    READ_INDEX = "read_index"
    LEASE = "lease"


@record
class Call:
    """AppendEntries with a number for the reply to echo."""

    request: AppendEntries
    number: Number


@record
class Confirmation:
    """The reply to a call. It echoes the number, or has 0 if the call's term was stale."""

    reply: AppendEntriesReply
    number: Number


Exchange = Call | Confirmation


@record
class Waiting:
    """A pending read: its round, the servers that confirmed it, and `known` at its invocation."""

    number: Annotated[int, between(1, "max_reads + 1")]
    confirmed_by: Set[Node]
    known: Index


@record
class Answer:
    """The result of a read: the first `returned` entries. Linearizability requires `known`."""

    known: Index
    returned: Index


class RaftReads(Raft):
    """A leader answers reads from its state machine once it has confirmed that it still leads.

    Ongaro, "Consensus: Bridging Theory and Practice" (2014), sections 6.4 (ReadIndex) and 6.4.1
    (leases); section 8 of the paper. With `reads` off this is Raft.

    The state machine is the log itself: a write is an entry, acknowledged when the leader commits
    it, and a read returns the leader's committed entries. AppendEntries and its replies carry a
    number and travel in a separate set. Leases are measured in ticks; each clock may miss up to
    `clock_drift` of them.

    Left out: the variable readIndex (6.4, steps 2 and 4), because a leader's commitIndex never
    decreases and committed entries count as applied; the no-op at the start of a term, for which a
    client's entry stands in.
    """

    reads: ReadMode = parameter(ReadMode.NONE)
    max_calls: int = parameter(0, at_least=0, at_most=24)  # AppendEntries and replies in flight
    max_reads: int = parameter(0, at_least=0, at_most=15)  # READ_INDEX: reads in a run
    election_timeout: int = parameter(0, at_least=0, at_most=15)  # LEASE: the shortest, in ticks
    clock_drift: int = parameter(0, at_least=0, at_most=15)  # LEASE: ticks that a clock may miss
    max_time: int = parameter(0, at_least=0, at_most=15)  # LEASE: ticks in a run

    @assume
    def reads_have_room(self) -> bool:
        """Reads need max_calls above 0 for heartbeats, and max_log above 0 to commit an entry."""
        return self.reads is ReadMode.NONE or (self.max_calls > 0 and self.max_log > 0)

    @assume
    def reads_are_asked_for(self) -> bool:
        """ReadIndex needs max_reads above 0, or no client could read."""
        return self.reads is not ReadMode.READ_INDEX or self.max_reads > 0

    @assume
    def leases_last(self) -> bool:
        """A lease needs election_timeout above clock_drift: it lasts for their difference."""
        return self.reads is not ReadMode.LEASE or self.election_timeout > self.clock_drift

    @assume
    def leases_end(self) -> bool:
        """A lease needs max_time above 0, or it would never expire."""
        return self.reads is not ReadMode.LEASE or self.max_time > 0

    # Volatile state on leaders: the pending read, and the end of each server's promise by the
    # leader's clock
    waiting: Map[Node, Waiting | None] = volatile(each(None))
    support: Map[Node, Map[Node, Time]] = volatile(each(each(0)))

    # Volatile state on all servers: the end of the server's promise, by its own clock
    promised: Map[Node, Time] = volatile(each(0))

    # Real time, and the ticks that each server's clock has missed
    now: Annotated[int, between(0, "max_time")] = 0
    missed: Map[Node, Annotated[int, between(0, "clock_drift")]] = each(0)

    # Reads that clients asked for so far
    asked: Annotated[int, between(0, "max_reads")] = 0

    # History: the entries that clients know to be committed, and the last answer to a read
    known: Index = 0
    answer: Answer | None = None

    exchanges: Annotated[Set[Exchange], at_most("max_calls")] = empty()  # heartbeats in flight

    @request
    def read(self, server: Node) -> None:
        """A client asks a leader, which begins a round of heartbeats (6.4, step 3).

        The read replaces a pending one, whose client has given up.
        """
        require(self.reads is ReadMode.READ_INDEX)
        require(self.role[server] is Role.LEADER)
        within(self.asked < self.max_reads, "more reads")
        self.asked += 1
        self.begin_round(server, self.asked)
        self.answer_if_certain(server)

    @request
    def read_under_lease(self, server: Node) -> None:
        """A client asks a leader that has a lease, and is answered at once (6.4.1)."""
        require(self.reads is ReadMode.LEASE)
        require(self.role[server] is Role.LEADER)
        require(self.knows_what_is_committed(server))
        require(self.has_lease(server))
        self.give(server, self.known)

    @timeout
    def call(self, server: Node, peer: Node) -> None:
        """A leader with a pending read sends a heartbeat (6.4, step 3)."""
        require(self.waiting[server] is not None)
        require(peer in self.peers(server))
        self.send_append_entries(server, peer, 0)

    @deliver
    def receive_call(self, message: Call) -> None:
        """AppendEntries is handled as always; the reply repeats the number."""
        self.take(message)
        asked = message.request
        self.handle_append_entries(asked)
        late = asked.term < self.current_term[asked.to]
        self.exchange(Confirmation(self.reply_to(asked), 0 if late else message.number))

    @deliver
    def receive_confirmation(self, message: Confirmation) -> None:
        """A leader learns that a follower was still in its term at the call (6.4, step 3)."""
        self.take(message)
        server = message.reply.to
        peer = message.reply.sender
        current = message.reply.term == self.current_term[server]
        if current and self.role[server] is Role.LEADER:
            self.note_confirmation(server, peer, message.number)
        self.handle_append_entries_reply(message.reply)

    @drop
    def lose_exchange(self, message: Exchange) -> None:
        """The network loses AppendEntries or a reply."""
        require(message in self.exchanges)
        require(self.lossy)
        self.exchanges.discard(message)

    @action
    def tick(self, slow: Node | None) -> None:
        """One tick passes, and one server's clock may miss it. Only leases depend on time."""
        require(self.reads is ReadMode.LEASE)
        require(slow is None or self.missed[slow] < self.clock_drift)
        within(self.now < self.max_time, "more ticks of time")
        self.now += 1
        if slow is not None:
            self.missed[slow] += 1
        self.forget_what_has_passed()

    # A server that hears from a leader promises not to vote for an election timeout (4.2.3)

    @timeout
    def time_out(self, server: Node) -> None:
        """A server starts an election, but not before its promise has expired."""
        require(self.promised[server] <= self.clock(server))
        super().time_out(server)

    @deliver
    def receive_request_vote(self, message: RequestVote) -> None:
        """A server with a live leader ignores RequestVote, including its term (4.2.3)."""
        if self.keeps_leader(message.to):
            require(self.up[message.to])
            self.receive(message)
        else:
            super().receive_request_vote(message)

    def follow(self, server: Node) -> None:
        """Hearing from the leader renews the promise."""
        super().follow(server)
        self.promise(server)

    def recover(self, node: Node) -> None:
        """A restarted server may have forgotten a promise, so it makes a new one."""
        super().recover(node)
        if self.current_term[node] > 0:
            self.promise(node)

    # Rules

    def knows_what_is_committed(self, server: Node) -> bool:
        """The leader has committed an entry of its term, and so all earlier ones (6.4, step 1)."""
        return self.term_at(server, self.commit_index[server]) == self.current_term[server]

    def begin_round(self, server: Node, number: int) -> None:
        """Start a round of heartbeats. Its number is new, so earlier replies do not count."""
        self.waiting[server] = Waiting(number, {server}, self.known)

    def note_confirmation(self, server: Node, peer: Node, number: int) -> None:
        """Count a reply toward the pending read of its round, or extend the lease."""
        read = self.waiting[server]
        if read is not None and number == read.number:
            self.waiting[server] = replace(read, confirmed_by=read.confirmed_by | {peer})
        if self.reads is ReadMode.LEASE:
            self.support[server][peer] = max(self.support[server][peer], number)

    def answer_if_certain(self, server: Node) -> None:
        """Answer the pending read as soon as that is safe (6.4, step 5)."""
        read = self.waiting[server]
        if read is not None and self.is_certain(server, read.confirmed_by):
            self.waiting[server] = None
            self.give(server, read.known)

    def is_certain(self, server: Node, confirmed_by: Set[Node]) -> bool:
        """The leader has every entry that was committed before the read arrived (6.4)."""
        return self.has_quorum(server, confirmed_by) and self.knows_what_is_committed(server)

    def give(self, server: Node, known: int) -> None:
        """Answer a read from the state machine."""
        self.answer = Answer(known, self.commit_index[server])

    def has_lease(self, server: Node) -> bool:
        """A quorum's promises are still in force, even if their clocks are fast (6.4.1).

        The leader measures by its own clock from the time of the call, which precedes the promise.
        """
        by = {
            peer
            for peer, until in self.support[server].items()
            if self.clock(server) < self.lease_end(until)
        }
        return self.has_quorum(server, by | {server})

    def lease_end(self, promised_until: int) -> int:
        """A lease ends before the promise does, by the bound on clock drift (6.4.1)."""
        return promised_until - self.clock_drift

    def keeps_leader(self, server: Node) -> bool:
        """The server stays out of elections: it leads, or its promise is in force."""
        if self.reads is not ReadMode.LEASE:
            return False
        return self.leads(server) or self.promised[server] > self.clock(server)

    def promise(self, server: Node) -> None:
        """Stay out of elections for one election timeout from now."""
        if self.reads is ReadMode.LEASE:
            self.promised[server] = self.clock(server) + self.election_timeout

    def clock(self, server: Node) -> int:
        """The time on a server's own clock."""
        return self.now - self.missed[server]

    def number(self, server: Node) -> int:
        """The number for a call: its round, or with leases the end of a promise made now."""
        if self.reads is ReadMode.LEASE:
            return self.clock(server) + self.election_timeout
        read = self.waiting[server]
        return 0 if read is None else read.number

    def forget_what_has_passed(self) -> None:
        """Reset expired promises to 0, so that equivalent states are equal."""
        for server in self.servers:
            if self.promised[server] <= self.clock(server):
                self.promised[server] = 0
            for peer in self.servers:
                if self.support[server][peer] <= self.clock(server):
                    self.support[server][peer] = 0

    def advance_commit_index(self, server: Node) -> None:
        """Acknowledge committed writes, and answer a read that was waiting for the commit."""
        super().advance_commit_index(server)
        if self.reads is not ReadMode.NONE:
            self.known = max(self.known, self.commit_index[server])
            self.answer_if_certain(server)

    def become_follower(self, server: Node) -> None:
        """Drop the pending read and the lease."""
        super().become_follower(server)
        self.waiting[server] = None
        self.support[server] = each(0)

    def send(self, message: Message) -> None:
        """AppendEntries travels as a call."""
        if isinstance(message, AppendEntries) and self.reads is not ReadMode.NONE:
            self.exchange(Call(message, self.number(message.sender)))
        else:
            super().send(message)

    def exchange(self, message: Exchange) -> None:
        """Put a message into the network, which must have room for it."""
        within(
            message in self.exchanges or len(self.exchanges) < self.max_calls,
            "more calls in flight",
        )
        self.exchanges.add(message)

    def take(self, message: Exchange) -> None:
        """Take a message out of the network; a duplicating network may keep a copy."""
        require(message in self.exchanges)
        if not self.duplicating:
            self.exchanges.discard(message)
        elif not self.keeps_copies:
            copy = choose({Copy.STAYS, Copy.GONE})
            if copy == Copy.GONE:
                self.exchanges.discard(message)

    # Properties of this option

    @witness
    def known_entry_read(self) -> bool:
        """A read returns an entry that a client knew of before."""
        return self.answer is not None and 0 < self.answer.known <= self.answer.returned

    @witness
    def stale_leader_waits(self) -> bool:
        """A read waits at a leader that lacks an entry which a client knew of before."""
        return any(
            read is not None and read.known > self.commit_index[server]
            for server, read in self.waiting.items()
        )

    @witness
    def stale_leader(self) -> bool:
        """A server considers itself leader, but lacks an entry that a client knows of."""
        return any(
            self.leads(server) and self.commit_index[server] < self.known for server in self.servers
        )
