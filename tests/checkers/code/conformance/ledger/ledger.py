"""Servers book payments in two accounts, and tell an auditor of each."""

from dataclasses import dataclass

from quorate.language import (
    Node,
    Nodes,
    deliver,
    each,
    invariant,
    parameter,
    request,
    require,
    within,
)
from quorate.models.environment import CrashRestart, UnorderedNetwork


@dataclass(frozen=True)
class Note:
    to: Node
    number: int


class Ledger(UnorderedNetwork[Note], CrashRestart):
    servers: Nodes
    max_payments: int = parameter(2)

    debit: dict[Node, int] = each(0)
    credit: dict[Node, int] = each(0)
    noted: dict[Node, int] = each(0)
    asked: int = 0  # the adapter counts it before the call
    answered: int = 0  # and this after the call
    receipts: set[tuple[Node, int]] = set()  # the code hands them out

    @request
    def pay(self, server: Node) -> None:
        require(self.up[server])
        within(self.asked < self.max_payments and self.answered < self.max_payments, "more")
        self.asked += 1
        self.answered += 1
        self.debit[server] += 1
        self.credit[server] += 1
        self.receipts.add((server, self.credit[server]))
        self.send(Note(server, self.credit[server]))

    @deliver
    def note(self, message: Note) -> None:
        require(self.up[message.to])
        self.receive(message)
        self.noted[message.to] = max(self.noted[message.to], message.number)

    @invariant
    def receipts_are_booked(self) -> bool:
        return all(number <= self.credit[server] for server, number in self.receipts)
