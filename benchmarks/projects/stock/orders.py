"""A warehouse holds goods for customers. It survives a crash."""

from quorate.language import (
    Node, Nodes, Spec, crash, invariant, parameter, request, require, restart, within,
)


class Orders(Spec):
    customers: Nodes
    goods: int = parameter(3)
    max_numbers: int = parameter(3)

    held: dict[Node, int] = {}
    sold: int = 0
    numbers: int = 0
    up: bool = True

    @request
    def reserve_one(self, customer: Node) -> int:
        return self.hold(customer, 1)

    @request
    def reserve_two(self, customer: Node) -> int:
        return self.hold(customer, 2)

    def hold(self, customer: Node, amount: int) -> int:
        require(self.up)
        if customer in self.held or sum(self.held.values()) + self.sold + amount > self.goods:
            return 0
        within(self.numbers < self.max_numbers, "more reservations")
        self.held[customer] = amount
        self.numbers += 1
        return self.numbers

    @request
    def pay(self, customer: Node) -> None:
        require(self.up)
        if customer in self.held:
            self.sold += self.held.pop(customer)

    @request
    def cancel(self, customer: Node) -> None:
        require(self.up)
        if customer in self.held:
            del self.held[customer]

    @crash
    def fail(self) -> None:
        require(self.up)
        self.up = False

    @restart
    def recover(self) -> None:
        require(not self.up)
        self.up = True

    @invariant
    def never_oversold(self) -> bool:
        return sum(self.held.values()) + self.sold <= self.goods
