"""Chubby: a lock held within a session, whose lease runs on clocks that drift.

Burrows, 'The Chubby lock service for loosely-coupled distributed systems' (OSDI 2006). The cell is
one master, and its replicated database is the durable state. There is one exclusive lock, and one
open session for each client. A client that has paused or crashed takes no steps. The README says
what is left out.
"""

from __future__ import annotations

from enum import Enum
from typing import Annotated

from ...language import (
    Map,
    Nodes,
    Seq,
    Set,
    at_most,
    between,
    crash,
    deliver,
    durable,
    each,
    empty,
    parameter,
    request,
    require,
    restart,
    start,
    strong_fairness,
    timeout,
    volatile,
    weak_fairness,
    within,
)
from ..environment import BoundedNetwork, Leases
from .chubby_messages import Acquire, KeepAlive, Message, Renewed
from .service import Lease, LockClient, Release, Token, Write


class Phase(Enum):
    """A client's view of the lock. Its session is in jeopardy while it trusts no lease."""

    IDLE = "idle"
    WAITING = "waiting"
    HOLDING = "holding"
    EXPIRED = "expired"


class Chubby(BoundedNetwork[Message], Leases[LockClient]):
    """Clients take turns to write to a file server. A token is a lock generation number (2.3)."""

    clients: Nodes[LockClient]
    writing: bool = parameter(True)  # False leaves out the file server, which affects no lock
    sequencers: bool = parameter(True)  # the file server checks tokens (2.4)
    write_delay: int = parameter(1, at_least=0)  # if not: the ticks that a write may be under way
    lock_delay: int = parameter(0, at_least=0)  # the ticks for which a failed holder's lock rests
    max_token: int = parameter(2, at_least=1)
    max_failovers: int = parameter(1, at_least=0)

    # The master
    sessions: Set[LockClient] = durable(empty())
    holder: LockClient | None = durable(None)
    generation: Token = durable(0)
    waiting: Annotated[Seq[LockClient], at_most("len(clients)")] = durable(empty())
    delayed: bool = durable(False)  # the lock is in its lock-delay
    delay: Annotated[int, between(0, "lock_delay")] = volatile(0)  # the ticks left of that
    master_up: bool = True
    failovers: Annotated[int, between(0, "max_failovers")] = 0

    # The clients
    phase: Map[LockClient, Phase] = each(Phase.IDLE)
    token: Map[LockClient, Token] = each(0)  # the newest that it has heard of
    write_ticks: Map[LockClient, Annotated[int, between(0, "write_delay")]] = each(0)

    last: Token = 0  # the file server: the token of the last write that it has accepted

    @start
    def open_sessions(self) -> None:
        """Every client has just opened a session (2.8)."""
        for client in self.clients:
            self.sessions.add(client)
            self.ask_lease(client)
            self.grant_lease(client)
            self.accept_lease(client)

    # Sessions and KeepAlives (2.8)

    @timeout
    def keep_alive(self, client: LockClient) -> None:
        """A client calls KeepAlive, and abandons its previous call."""
        require(self.phase[client] is not Phase.EXPIRED)
        self.network = {m for m in self.network if not (isinstance(m, Renewed) and m.to == client)}
        self.ask_lease(client)
        self.send(KeepAlive(client))

    @deliver
    def receive_keep_alive(self, message: KeepAlive) -> None:
        """The master extends the lease of a session that it still has."""
        require(self.master_up)
        self.receive(message)
        if (client := message.client) in self.sessions:
            self.grant_lease(client)
            self.send(Renewed(self.generation if self.holder == client else 0, client))

    @deliver
    def receive_renewed(self, message: Renewed) -> None:
        """A client extends its local lease, counting from its call. That ends a jeopardy."""
        self.receive(message)
        self.accept_lease(message.to)
        if message.token > 0:
            self.learn(message.to, message.token)

    @timeout
    def end_grace(self, client: LockClient) -> None:
        """A client in jeopardy gives up its session, after a grace period of any length."""
        require(self.phase[client] is not Phase.EXPIRED and self.trusted[client] == 0)
        self.phase[client] = Phase.EXPIRED
        self.token[client] = 0
        self.drop_lease(client)

    @timeout
    def expire(self, client: LockClient) -> None:
        """The master ends a session whose lease has run out. Its lock gets a lock-delay (2.4)."""
        require(self.master_up and client in self.sessions and self.promised[client] == 0)
        self.sessions.remove(client)
        self.stop_waiting(client)
        if self.holder == client:
            self.holder = None
            self.delay = self.delay_ticks()
            self.delayed = self.delay > 0
            self.pass_on()

    # Locks and sequencers (2.4)

    @request
    def acquire(self, client: LockClient) -> None:
        """A client asks for the lock."""
        require(self.phase[client] is Phase.IDLE)
        self.phase[client] = Phase.WAITING
        self.send(Acquire(client))

    @timeout
    def acquire_again(self, client: LockClient) -> None:
        """A client that waits repeats its request."""
        require(self.phase[client] is Phase.WAITING)
        self.send(Acquire(client))

    @deliver
    def receive_acquire(self, message: Acquire) -> None:
        """The master adds a session to the queue, once."""
        require(self.master_up)
        self.receive(message)
        client = message.client
        if client in self.sessions and client != self.holder and client not in self.waiting:
            self.waiting.append(client)
            self.pass_on()

    @deliver
    def receive_lease(self, message: Lease) -> None:
        """A client hears that it was granted the lock."""
        self.receive(message)
        self.learn(message.to, message.token)

    @request
    def write(self, client: LockClient) -> None:
        """A holder sends a write with its token."""
        require(self.writing and self.may_write(client))
        self.send(Write(self.token[client], client))
        if not self.sequencers:
            self.write_ticks[client] = self.write_delay

    @deliver
    def receive_write(self, message: Write) -> None:
        """The file server accepts a write, unless it finds the token stale."""
        self.receive(message)
        if self.passes_fencing(message):
            self.last = message.token

    @request
    def release(self, client: LockClient) -> None:
        """A holder gives the lock back. Without sequencers it first waits for its writes."""
        require(self.phase[client] is Phase.HOLDING)
        require(self.sequencers or Write(self.token[client], client) not in self.network)
        self.phase[client] = Phase.IDLE
        self.send(Release(self.token[client], client))

    @deliver
    def receive_release(self, message: Release) -> None:
        """The master frees the lock at once, if the release is for the current grant."""
        require(self.master_up)
        self.receive(message)
        if self.may_release(message):
            self.holder = None
            self.pass_on()

    @timeout
    def end_delay(self) -> None:
        """The master frees a lock whose lock-delay is over."""
        require(self.master_up and self.delayed and self.delay == 0)
        self.delayed = False
        self.pass_on()

    # Fail-overs (2.9)

    @crash
    def fail(self) -> None:
        """The master fails, and its timers are lost."""
        require(self.master_up)
        within(self.failovers < self.max_failovers, "more fail-overs")
        self.failovers += 1
        self.master_up = False
        self.delay = 0
        for client in self.clients:
            self.promised[client] = 0

    @restart
    def take_over(self) -> None:
        """A new master extends all leases and delays to the most that the old one can have set."""
        require(not self.master_up)
        self.master_up = True
        for client in self.sessions:
            self.grant_lease(client)
        if self.delayed:
            self.delay = self.delay_ticks()

    # Rules

    def pass_on(self) -> None:
        """The master grants a free lock to the first in the queue, in a new generation."""
        if self.holder is None and not self.delayed and self.waiting:
            within(self.generation < self.max_token, "more grants")
            client = self.waiting.pop(0)
            self.holder = client
            self.generation += 1
            self.send(Lease(self.generation, client))

    def learn(self, client: LockClient, token: int) -> None:
        """A client takes a new grant if it waits. It returns one that it has no use for."""
        if self.phase[client] is Phase.WAITING and token > self.token[client]:
            self.phase[client] = Phase.HOLDING
            self.token[client] = token
        elif self.phase[client] in (Phase.IDLE, Phase.WAITING):
            self.token[client] = max(self.token[client], token)
            self.send(Release(token, client))

    def stop_waiting(self, client: LockClient) -> None:
        """A session that has ended leaves the queue."""
        if client in self.waiting:
            self.waiting.remove(client)

    def may_write(self, client: LockClient) -> bool:
        """The client has the lock, and its session is not in jeopardy."""
        return self.phase[client] is Phase.HOLDING and self.trusted[client] > 0

    def may_release(self, message: Release) -> bool:
        """Only the current grant can free the lock."""
        return self.holder == message.client and self.generation == message.token

    def passes_fencing(self, message: Write) -> bool:
        """The file server has accepted no newer token, or knows nothing of tokens."""
        return not self.sequencers or message.token >= self.last

    def delay_ticks(self) -> int:
        """The length of a lock-delay."""
        return self.lock_delay

    def ticked(self) -> None:
        """The lock-delay runs down. Without sequencers, a write that is overdue never arrives."""
        self.delay = max(self.delay - 1, 0)
        if not self.sequencers:
            left = self.write_ticks
            self.network = {m for m in self.network if not isinstance(m, Write) or left[m.client]}
            for client in self.clients:
                self.write_ticks[client] = max(self.write_ticks[client] - 1, 0)

    time_passes = weak_fairness("tick")
    master_acts = weak_fairness(expire, end_delay, take_over)
    messages_arrive = strong_fairness(deliver, each=True)
    holders_release = strong_fairness(release, per="client")
