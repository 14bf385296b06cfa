"""A lock service whose leases expire unnoticed, and a storage that checks fencing tokens."""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Map,
    Node,
    Nodes,
    Set,
    Spec,
    action,
    between,
    deliver,
    durable,
    each,
    empty,
    parameter,
    record,
    request,
    require,
    restart,
    timeout,
    volatile,
)

Token = Annotated[int, between(0, "max_token")]  # the first token is above 0; 0 is none


class LockClient(Node):
    """A process that needs exclusive write access to the storage."""


@record
class Lease:
    """The lock service to a client: the lock is yours for some time, and this is its token."""

    token: Token
    to: LockClient


@record
class Release:
    """A client to the lock service: release the lease with this token."""

    token: Token
    client: LockClient


@record
class Write:
    """A client to the storage: a write, with the token of its lease."""

    token: Token
    client: LockClient


Message = Lease | Release | Write


class LockService(Spec):
    """Clients get a lock for some time, with a token; the storage refuses tokens that are too old.

    Kleppmann, 'How to do distributed locking' (2016), section 'Making the lock safe with fencing';
    tokens are the sequencers of Burrows, 'The Chubby lock service for loosely-coupled distributed
    systems' (OSDI 2006), section 2.4. A client may pause between any two steps, and act as the
    holder long after its lease has expired. Only the order of tokens matters. A lost message is one
    that is never received.

    Left out: clocks (a lease may expire at any time), lock requests, renewals, and the data
    written.
    """

    clients: Nodes[LockClient]
    max_token: int = parameter(2, at_least=1, at_most=15)

    # The lock service
    leases: Set[Lease] = volatile(empty())  # neither released nor expired
    locked: bool = volatile(False)  # the service considers the lock held
    newest: Token = durable(0)  # the last token that it has given

    # The clients: the token of the lock that each believes it holds
    believed: Map[LockClient, Token] = each(0)

    # The storage: the writes it has accepted, and the token of the last of them
    accepted: Set[Write] = empty()
    last: Token = 0

    messages: Set[Message] = empty()  # all that were ever sent

    @action
    def grant(self, client: LockClient, token: Token) -> None:
        """The service gives the free lock to a client, with a token above all before."""
        require(not self.locked)
        require(token > self.newest)
        self.newest = token
        self.locked = True
        self.leases.add(Lease(token, client))
        self.messages.add(Lease(token, client))

    @timeout
    def expire(self, lease: Lease) -> None:
        """A lease runs out: the lock is free again. The client does not notice."""
        require(lease in self.leases)
        self.leases.discard(lease)
        self.locked = False

    @deliver
    def receive_lease(self, lease: Lease) -> None:
        """A client is told that it has the lock, and believes it."""
        require(lease in self.messages)
        self.believed[lease.to] = lease.token

    @request
    def write(self, client: LockClient) -> None:
        """A client that believes it holds the lock sends a write, with its token."""
        require(self.believed[client] > 0)
        self.messages.add(Write(self.believed[client], client))

    @deliver
    def accept_write(self, message: Write) -> None:
        """The storage accepts a write, unless it has accepted one with a newer token."""
        require(message in self.messages)
        require(self.passes_fencing(message))
        self.accepted.add(message)
        self.last = message.token

    @request
    def release(self, client: LockClient) -> None:
        """A client that believes it holds the lock gives it back."""
        require(self.believed[client] > 0)
        self.messages.add(Release(self.believed[client], client))
        self.believed[client] = 0

    @deliver
    def receive_release(self, message: Release) -> None:
        """The service frees the lock if the release is for the current lease."""
        require(message in self.messages)
        lease = Lease(message.token, message.client)
        require(self.may_release(lease))
        self.leases.discard(lease)
        self.locked = False

    @restart
    def restart_service(self) -> None:
        """The service crashes, starts again, and waits until every lease has run out.

        Only the newest token is durable.
        """
        self.leases = empty()
        self.locked = False

    def passes_fencing(self, message: Write) -> bool:
        """The token is at least as new as that of the last accepted write."""
        return message.token >= self.last

    def may_release(self, lease: Lease) -> bool:
        """Only the current lease can free the lock."""
        return lease in self.leases
