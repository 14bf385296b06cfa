from typing import Annotated

from quorate.language import (
    Map, Node, Nodes, between, crash, deliver, durable, each, invariant, parameter, record, request,
    require, restart, within, witness,
)
from quorate.models.environment import CrashRestart, UnorderedNetwork

Units = Annotated[int, between(0, "max_borrowed")]
Amount = Annotated[int, between(1, "max_amount")]


@record
class Borrow:
    sender: Node
    upto: Units


@record
class Grant:
    to: Node
    total: Units


@record
class Return:
    sender: Node
    total: Units


class Quota(UnorderedNetwork[Borrow | Grant | Return], CrashRestart):
    """Regions borrow units from a central pool, and use or return them. All counts are running totals."""

    regions: Nodes
    total: int = parameter(2, at_least=1)
    max_borrowed: int = parameter(2, at_least=1)
    max_amount: int = parameter(1, at_least=1)
    central_up: bool = True
    granted: Map[Node, Units] = durable(each(0))  # the centre's books
    credited: Map[Node, Units] = durable(each(0))
    received: Map[Node, Units] = durable(each(0))  # each region's books
    used: Map[Node, Units] = durable(each(0))
    returned: Map[Node, Units] = durable(each(0))

    def free(self) -> int:
        return self.total - sum(self.granted[r] - self.credited[r] for r in self.regions)

    def balance(self, region: Node) -> int:
        return self.received[region] - self.used[region] - self.returned[region]

    @request
    def borrow(self, region: Node, amount: Amount) -> None:
        require(self.up[region])
        within(self.received[region] + amount <= self.max_borrowed, "more borrowing")
        self.send(Borrow(region, self.received[region] + amount))

    @request
    def admit(self, region: Node) -> bool:
        require(self.up[region])
        if self.balance(region) < 1:
            return False
        self.used[region] += 1
        return True

    @request
    def give_back(self, region: Node) -> int:
        require(self.up[region])
        spare = self.balance(region)
        if spare > 0:
            self.returned[region] += spare
            self.send(Return(region, self.returned[region]))
        return spare

    @deliver
    def lend(self, message: Borrow) -> None:
        self.receive(message)
        require(self.central_up)
        extra = min(message.upto - self.granted[message.sender], self.free())
        if extra > 0:
            self.granted[message.sender] += extra
        if self.granted[message.sender] > 0:
            self.send(Grant(message.sender, self.granted[message.sender]))

    @deliver
    def credit(self, message: Return) -> None:
        self.receive(message)
        require(self.central_up)
        self.credited[message.sender] = max(self.credited[message.sender], message.total)

    @deliver
    def accept(self, message: Grant) -> None:
        self.receive(message)
        require(self.up[message.to])
        self.received[message.to] = max(self.received[message.to], message.total)

    def recover(self, node: Node) -> None:
        if self.returned[node] > 0:
            self.send(Return(node, self.returned[node]))

    @crash
    def crash_central(self) -> None:
        require(self.central_up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.central_up = False

    @restart
    def restart_central(self) -> None:
        require(not self.central_up)
        self.central_up = True

    @invariant
    def never_overspent(self) -> bool:
        """What the regions have used or may still use fits into the quota."""
        return sum(self.received[r] - self.returned[r] for r in self.regions) <= self.total

    @invariant
    def no_debt(self) -> bool:
        """Neither the pool nor a balance is negative."""
        return self.free() >= 0 and all(self.balance(r) >= 0 for r in self.regions)

    @invariant
    def books_agree(self) -> bool:
        """Nobody books more than the other side has sent."""
        return all(self.received[r] <= self.granted[r] and self.credited[r] <= self.returned[r] for r in self.regions)

    @invariant
    def no_return_is_lost(self) -> bool:
        """What a running region has returned is credited, or on its way."""
        return all(
            not self.up[r] or self.credited[r] == self.returned[r] or Return(r, self.returned[r]) in self.network
            for r in self.regions
        )

    @witness
    def used_up_after_a_return(self) -> bool:
        """Something was returned, and yet the whole quota is used."""
        return sum(self.used[r] for r in self.regions) == self.total and any(self.returned[r] > 0 for r in self.regions)
