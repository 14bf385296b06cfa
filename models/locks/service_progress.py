"""The lock service under fairness: clients wait for the lock, with a queue or without."""

from __future__ import annotations

from dataclasses import replace
from typing import Annotated

from ...language import (
    Seq,
    action,
    at_most,
    durable,
    empty,
    parameter,
    request,
    require,
    weak_fairness,
    witness,
)
from .service import LockClient, LockService, Token


class LockServiceProgress(LockService):
    """Clients ask for the lock again and again, and the service grants it to one that waits.

    Tokens rise for ever, so the state has the last `max_token` of them, counted from 1. Nothing is
    asked of clients or the network: a holder may pause, and its release may be lost.

    Left out: messages and pauses that outlast `max_token` grants. The service ignores their tokens,
    so they have no effect on who gets the lock.
    """

    queue: bool = parameter(True)  # first come, first served; otherwise any client that waits

    # The clients that wait, in the order of their requests
    waiting: Annotated[Seq[LockClient], at_most("len(clients)")] = durable(empty())

    service_grants = weak_fairness("grant", per="client")
    leases_expire = weak_fairness("expire")
    tokens_last = weak_fairness("renumber")

    @request
    def ask(self, client: LockClient) -> None:
        """The service receives the request of a client that neither waits nor has the lock."""
        require(not self.waits(client) and not self.has_lease(client))
        self.waiting.append(client)

    @action
    def grant(self, client: LockClient, token: Token) -> None:
        """The service gives the free lock to a client that waits, with the next token."""
        require(self.waits(client))
        require(not self.queue or self.waiting[0] == client)
        require(token == self.newest + 1)
        super().grant(client, token)
        self.waiting.remove(client)

    @action
    def renumber(self) -> None:
        """All tokens move down by one. The oldest is given up, and its messages are lost."""
        require(self.newest == self.max_token and not self.leases)
        self.newest -= 1
        self.last = max(self.last - 1, 0)
        for client in self.clients:
            self.believed[client] = max(self.believed[client] - 1, 0)
        self.accepted = {replace(w, token=w.token - 1) for w in self.accepted if w.token > 1}
        self.messages = {replace(m, token=m.token - 1) for m in self.messages if m.token > 1}

    def waits(self, client: LockClient) -> bool:
        """The client has asked for the lock, and has not got it since."""
        return client in self.waiting

    def has_lease(self, client: LockClient) -> bool:
        """The current lease is the client's."""
        return any(lease.to == client for lease in self.leases)

    # The promises are in invariants/progress.py.

    @witness
    def contended(self) -> bool:
        """One client has the lock, and all others wait."""
        return self.locked and len(self.waiting) == len(self.clients) - 1
