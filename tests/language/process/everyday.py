"""Three everyday specs, each with a process and with a program counter, step for step the same."""

from typing import Literal

from quorate.language import (
    Node,
    Nodes,
    Spec,
    action,
    choose,
    crash,
    each,
    invariant,
    parameter,
    point,
    process,
    require,
    within,
)


class Outbox(Spec):
    """A service commits orders with their events; a relay publishes each at least once."""

    outbox: list[int] = []
    orders: int = 0
    published: set[int] = set()
    crashes: int = 0

    @action
    def order(self) -> None:
        require(self.orders < 2)
        self.orders += 1
        self.outbox.append(self.orders)

    def count_crash(self) -> None:
        within(self.crashes < 1, "more crashes")
        self.crashes += 1

    @invariant
    def nothing_is_lost(self) -> bool:
        return all(n in self.published or n in self.outbox for n in range(1, self.orders + 1))


class OutboxProcess(Outbox):
    @process
    async def relay(self) -> None:
        while True:
            await point("poll", until=lambda: len(self.outbox) > 0)
            event = self.outbox[0]
            await point("publish")
            self.published.add(event)
            await point("delete")
            self.outbox.remove(event)

    @crash
    def relay_dies(self) -> None:
        self.count_crash()
        self.relay.reset()


class OutboxCounter(Outbox):
    pc: Literal["poll", "publish", "delete"] = "poll"
    event: int | None = None

    @action
    def relay_poll(self) -> None:
        require(self.pc == "poll" and len(self.outbox) > 0)
        self.event = self.outbox[0]
        self.pc = "publish"

    @action
    def relay_publish(self) -> None:
        require(self.pc == "publish" and self.event is not None)
        self.published.add(self.event)
        self.pc = "delete"

    @action
    def relay_delete(self) -> None:
        require(self.pc == "delete" and self.event is not None)
        self.outbox.remove(self.event)
        self.event, self.pc = None, "poll"

    @crash
    def relay_dies(self) -> None:
        self.count_crash()
        self.event, self.pc = None, "poll"


class Saga(Spec):
    """Each order reserves an item, is charged and is shipped; a failure undoes what came before."""

    orders: Nodes = parameter(2)
    stock: int = 1
    charged: set[Node] = set()
    shipped: set[Node] = set()

    @invariant
    def no_item_twice(self) -> bool:
        return len(self.shipped) + self.stock <= 1 and self.shipped <= self.charged


class SagaProcess(Saga):
    @process
    async def saga(self, me: Node) -> None:
        await point("reserve")
        if self.stock == 0:
            return
        self.stock -= 1
        await point("charge")
        if choose([False, True]):
            self.charged.add(me)
            await point("ship")
            if choose([False, True]):
                self.shipped.add(me)
                return
            await point("refund")
            self.charged.remove(me)
        await point("release")
        self.stock += 1


class SagaCounter(Saga):
    pc: dict[Node, Literal["reserve", "charge", "ship", "refund", "release", "ended"]] = each(
        "reserve"
    )

    @action
    def saga_reserve(self, me: Node) -> None:
        require(self.pc[me] == "reserve")
        self.pc[me] = "charge" if self.stock else "ended"
        self.stock = max(self.stock - 1, 0)

    @action
    def saga_charge(self, me: Node) -> None:
        require(self.pc[me] == "charge")
        self.pc[me] = "release"
        if choose([False, True]):
            self.charged.add(me)
            self.pc[me] = "ship"

    @action
    def saga_ship(self, me: Node) -> None:
        require(self.pc[me] == "ship")
        self.pc[me] = "refund"
        if choose([False, True]):
            self.shipped.add(me)
            self.pc[me] = "ended"

    @action
    def saga_refund(self, me: Node) -> None:
        require(self.pc[me] == "refund")
        self.charged.remove(me)
        self.pc[me] = "release"

    @action
    def saga_release(self, me: Node) -> None:
        require(self.pc[me] == "release")
        self.stock += 1
        self.pc[me] = "ended"


class Locking(Spec):
    """Each client adds to a balance if the row's version is still the one it read, or retries."""

    clients: Nodes = parameter(3)
    balance: int = 0
    version: int = 0

    @invariant
    def no_update_is_lost(self) -> bool:
        return self.balance == 10 * self.version


class LockingProcess(Locking):
    @process
    async def client(self, me: Node) -> None:
        while True:
            await point("read")
            balance, version = self.balance, self.version
            await point("write")
            if self.version == version:
                self.balance, self.version = balance + 10, version + 1
                return


class LockingCounter(Locking):
    pc: dict[Node, Literal["read", "write", "ended"]] = each("read")
    row: dict[Node, tuple[int, int] | None] = each(None)

    @action
    def client_read(self, me: Node) -> None:
        require(self.pc[me] == "read")
        self.row[me], self.pc[me] = (self.balance, self.version), "write"

    @action
    def client_write(self, me: Node) -> None:
        require(self.pc[me] == "write")
        balance, version = self.row[me]
        self.row[me], self.pc[me] = None, "read"
        if self.version == version:
            self.balance, self.version = balance + 10, version + 1
            self.pc[me] = "ended"
