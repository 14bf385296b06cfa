"""An order service tells billing of each order through a transactional outbox."""

from dataclasses import dataclass

from quorate.language import (
    Map,
    Node,
    Nodes,
    Set,
    crash,
    deliver,
    each,
    empty,
    invariant,
    parameter,
    request,
    require,
    restart,
    timeout,
    within,
    witness,
)
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Event:
    id: int
    order: Node
    amount: int


@dataclass(frozen=True)
class Ack:
    id: int


class Outbox(UnorderedNetwork[Event | Ack]):
    """One customer places and cancels orders of price 1, and billing follows by events."""

    orders: Nodes
    max_events: int = parameter(3, at_least=1)
    max_crashes: int = parameter(1, at_least=0)

    status: Map[Node, str] = each("none")
    last_event: int = 0
    outbox: Set[Event] = empty()
    applied: Set[int] = empty()
    balance: int = 0
    orders_up: bool = True
    billing_up: bool = True
    crashes: int = 0

    def emit(self, order: Node, amount: int) -> None:
        within(self.last_event < self.max_events, "more events")
        self.last_event += 1
        self.outbox.add(Event(self.last_event, order, amount))

    @request
    def place(self, order: Node) -> bool:
        require(self.orders_up)
        if self.status[order] != "none":
            return False
        self.emit(order, 1)
        self.status[order] = "placed"
        return True

    @request
    def cancel(self, order: Node) -> bool:
        require(self.orders_up)
        if self.status[order] != "placed":
            return False
        self.emit(order, -1)
        self.status[order] = "cancelled"
        return True

    @timeout
    def relay(self) -> None:
        require(self.orders_up)
        for event in self.outbox:
            self.send(event)

    @deliver
    def consume(self, message: Event) -> None:
        require(message in self.network)
        require(self.billing_up)
        self.receive(message)
        if message.id not in self.applied:
            self.applied.add(message.id)
            self.balance += message.amount
        self.send(Ack(message.id))

    @deliver
    def acknowledge(self, message: Ack) -> None:
        require(message in self.network)
        require(self.orders_up)
        self.receive(message)
        self.outbox = {event for event in self.outbox if event.id != message.id}

    @crash
    def crash_orders(self) -> None:
        require(self.orders_up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.orders_up = False

    @crash
    def crash_billing(self) -> None:
        require(self.billing_up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.billing_up = False

    @restart
    def restart_orders(self) -> None:
        require(not self.orders_up)
        self.orders_up = True

    @restart
    def restart_billing(self) -> None:
        require(not self.billing_up)
        self.billing_up = True

    @invariant
    def books_agree(self) -> bool:
        """The balance and the events still to be applied add up to the open orders."""
        waiting = sum(event.amount for event in self.outbox if event.id not in self.applied)
        return self.balance + waiting == sum(1 for o in self.orders if self.status[o] == "placed")

    @invariant
    def no_event_lost(self) -> bool:
        """Every event is applied, or still in the outbox."""
        return all(
            i in self.applied or any(event.id == i for event in self.outbox)
            for i in range(1, self.last_event + 1)
        )

    @invariant
    def acks_are_true(self) -> bool:
        """Only applied events are acknowledged."""
        return all(m.id in self.applied for m in self.network if isinstance(m, Ack))

    @witness
    def all_settled(self) -> bool:
        """All events went through."""
        return self.last_event == self.max_events and len(self.outbox) == 0
