from dataclasses import dataclass

from quorate.language import (Node, Nodes, crash, deliver, each, invariant, parameter, request,
                              require, restart, timeout, within, witness)
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Message:
    kind: str
    booking: Node


class Saga(UnorderedNetwork[Message]):
    """A coordinator holds a room, charges the guest, and confirms or compensates."""

    bookings: Nodes
    rooms: int = parameter(1, at_least=1)
    max_crashes: int = parameter(1, at_least=0)
    status: dict[Node, str] = each("none")
    paid: dict[Node, int] = each(0)
    entry: dict[Node, str] = each("none")
    room: dict[Node, int] = each(0)
    hotel_up: bool = True
    desk_up: bool = True
    crashes: int = 0

    def drive(self, booking: Node) -> None:
        if self.status[booking] == "holding":
            self.send(Message("hold", booking))
        elif self.status[booking] == "confirming":
            self.send(Message("confirm", booking))
        elif self.status[booking] == "cancelled":
            self.send(Message("release", booking))

    def advance(self, booking: Node, status: str, paid: int) -> None:
        self.status[booking] = status
        self.paid[booking] = paid
        self.drive(booking)

    @request
    def book(self, booking: Node) -> None:
        require(self.desk_up and self.status[booking] == "none")
        self.advance(booking, "holding", 0)

    @request
    def cancel(self, booking: Node) -> None:
        require(self.desk_up and self.status[booking] in ("holding", "confirming", "booked"))
        self.advance(booking, "cancelled", 0)

    @deliver
    def at_desk(self, message: Message) -> None:
        require(self.desk_up and message.kind in ("held", "confirmed", "refused"))
        self.receive(message)
        b = message.booking
        if message.kind == "held" and self.status[b] == "holding":
            self.advance(b, "confirming", 100)
        elif message.kind == "confirmed" and self.status[b] == "confirming":
            self.advance(b, "booked", 100)
        elif message.kind == "refused" and self.status[b] in ("holding", "confirming"):
            self.advance(b, "failed", 0)

    @deliver
    def at_hotel(self, message: Message) -> None:
        require(self.hotel_up and message.kind in ("hold", "confirm", "release"))
        self.receive(message)
        b = message.booking
        if message.kind == "hold" and self.entry[b] == "none":
            self.entry[b] = "released"
            for r in range(1, self.rooms + 1):
                if self.room[b] == 0 and all(self.room[o] != r for o in self.bookings):
                    self.entry[b] = "held"
                    self.room[b] = r
        elif message.kind == "confirm" and self.entry[b] == "held":
            self.entry[b] = "confirmed"
        elif message.kind == "release":
            self.entry[b] = "released"
            self.room[b] = 0
        if message.kind != "release":
            self.send(Message("refused" if self.entry[b] == "released" else self.entry[b], b))

    @timeout
    def expire(self, booking: Node) -> None:
        """The timer of a hold runs out, perhaps after the confirmation."""
        require(self.hotel_up and self.entry[booking] in ("held", "confirmed"))
        if self.entry[booking] == "held":
            self.entry[booking] = "released"
            self.room[booking] = 0

    @crash
    def crash_hotel(self) -> None:
        require(self.hotel_up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.hotel_up = False

    @restart
    def restart_hotel(self) -> None:
        require(not self.hotel_up)
        self.hotel_up = True

    @crash
    def crash_desk(self) -> None:
        require(self.desk_up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.desk_up = False

    @restart
    def restart_desk(self) -> None:
        require(not self.desk_up)
        self.desk_up = True
        for b in self.bookings:
            self.drive(b)

    @invariant
    def one_guest_a_room(self) -> bool:
        return all(a == b or self.room[a] == 0 or self.room[a] != self.room[b]
                   for a in self.bookings for b in self.bookings)

    @invariant
    def booked_has_room(self) -> bool:
        return all(self.status[b] != "booked" or (self.entry[b] == "confirmed" and self.room[b] > 0)
                   for b in self.bookings)

    @invariant
    def compensated(self) -> bool:
        """Only a live booking is paid for, and a failed one keeps no room."""
        return all((self.paid[b] > 0) == (self.status[b] in ("confirming", "booked"))
                   and (self.status[b] != "failed" or self.room[b] == 0) for b in self.bookings)

    @witness
    def somebody_books(self) -> bool:
        return any(self.status[b] == "booked" for b in self.bookings)
