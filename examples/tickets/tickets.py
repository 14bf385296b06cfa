"""One action for each transaction of the box office."""

from quorate.language import (
    Node,
    Nodes,
    Spec,
    action,
    crash,
    each,
    invariant,
    parameter,
    request,
    require,
    start,
    timeout,
)


class Tickets(Spec):
    """Buyers reserve the seats of one show, and pay for them in time or not."""

    buyers: Nodes
    seats: int = parameter(2)
    free: int = 0
    held: dict[Node, int] = each(0)
    lapsed: int = 0
    sold: int = 0

    @start
    def on_sale(self) -> None:
        self.free = self.seats

    @request
    def reserve(self, buyer: Node) -> bool:
        if self.free == 0:
            return False
        self.free -= 1
        self.held[buyer] += 1
        return True

    @request
    def pay(self, buyer: Node) -> int:
        seats = self.held[buyer]
        self.held[buyer] = 0
        self.sold += seats
        return seats

    @timeout
    def expire(self) -> None:
        require(sum(self.held.values()) > 0)
        for buyer in self.buyers:
            self.lapsed += self.held[buyer]
            self.held[buyer] = 0

    @action
    def release(self) -> None:
        self.free += self.lapsed
        self.lapsed = 0

    @crash
    def reboot(self) -> None:
        """All state is in the database."""

    @invariant
    def every_seat_counts_once(self) -> bool:
        return self.free + sum(self.held.values()) + self.lapsed + self.sold == self.seats
