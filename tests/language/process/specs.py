"""Processes as people write them, for the comparison with the real coroutines."""

from contextlib import suppress
from enum import Enum
from typing import Annotated

from quorate.language import (
    Node,
    Nodes,
    Seq,
    Set,
    Spec,
    between,
    choose,
    flaw,
    parameter,
    point,
    process,
    record,
    require,
    within,
)

from . import elsewhere

LIMIT = 2


class BusyError(Exception):
    pass


class Colour(Enum):
    RED = 1
    BLUE = 2


@record
class Put:
    value: int


@record
class Stop:
    pass


class Loops(Spec):
    total: int = 0
    rounds: int = parameter(2)

    @process
    async def worker(self, me: Annotated[int, between(0, 1)]):
        for i in range(self.rounds, 0, -1):
            if (self.total + i) % 2 == me:
                continue
            await point()
            if self.total > 3:
                break
            self.total += i
        else:
            for at, weight in enumerate((1, 2)):
                if at == self.total % 2:
                    await point("weigh")
                self.total = (self.total + weight) % 4
        while (left := self.total) > 4:
            await point()
            self.total = left - 1


class Expressions(Spec):
    """An operand left of an `await` is read before it."""

    x: int = 0
    seen: list[int] = []

    async def read(self, plus=0):
        await point("read")
        return self.x + plus

    @process
    async def writer(self):
        self.x = 1
        await point()
        self.x = 2

    @process
    async def reader(self):
        self.x += await self.read(plus=1)
        self.seen.append(self.x - await self.read() + await self.read(LIMIT))
        pair = (self.x, await self.read() if self.x > 1 else 0)
        while self.x < 2 and await self.read() != pair[0]:
            self.seen.append(pair[1])
            self.x = 2


class Failures(Spec):
    holder: Colour | None = None
    undone: int = 0
    done: Set[Colour] = set()

    async def take(self, me):
        await point("take")
        if self.holder is not None:
            raise BusyError
        self.holder = me

    async def work(self, me):
        await self.take(me)
        try:
            await point("work")
            if choose([False, True]):
                return False
            self.done.add(me)
            return True
        finally:
            await point("release")
            self.holder = None

    @process
    async def worker(self, me: Colour):
        for _ in range(2):
            try:
                try:
                    if await self.work(me):
                        return
                except BusyError:
                    await point("undo")
                    self.undone += 1
                    raise
            except BusyError:
                continue
        assert self.undone < 2


class Messages(Spec):
    inbox: Seq[Put | Stop] = [Put(1), Put(2)]
    stored: int = 0

    async def receive(self):
        await point("receive", until=lambda: len(self.inbox) > 0)
        return self.inbox.pop(0)

    @process
    async def closer(self):
        self.inbox.insert(choose(range(len(self.inbox) + 1)), Stop())

    @process
    async def server(self):
        batch = []
        while True:
            match await self.receive():
                case Put(value):
                    if value > 1:
                        await point("slow")
                    batch.append(value)
                case Stop():
                    break
        await point("flush")
        self.stored = sum(batch)


class Searches(Spec):
    """A `return` inside loops without a point, and names that only look alike."""

    nodes: Nodes = parameter(2)
    taken: set[int] = set()
    greeted: set[tuple[Node, Node]] = set()

    async def free(self):
        await point("look")
        for row in range(2):
            for column in range(2):
                if 2 * row + column not in self.taken:
                    return 2 * row + column
        return None

    @process
    async def worker(self, me: Node):
        at = await self.free()
        require(at is not None)
        with suppress(KeyError):
            self.taken.remove(3)
        for peer in self.nodes:
            if peer != me:
                await point("at", until=lambda: all(at != 9 for at in self.taken))
                self.greeted.add((me, peer))
        within(len(self.taken) < 2)
        self.taken.add(at)


async def pause(spec, name):
    await point(name)
    spec.count = (spec.count + LIMIT) % 5


class Overriding(elsewhere.Base):
    """The process and one `LIMIT` come from another module."""

    hasty: bool = flaw("does not pause")

    async def prepare(self, me):
        if not self.hasty:
            await pause(self, "pause")
        self.count = super().capped(self.count)
        return await super().prepare(me) + LIMIT


class Pairs(Spec):
    count: int = 0

    @process
    async def link(self, colour: Colour, fast: bool):
        if not fast:
            seen = self.count
            await point()
            self.count = seen + colour.value


class Moments(Spec):
    """Values that are taken before a point, or only seem to be."""

    level: int = 0
    table: dict[int, int] = {0: 0}
    log: list[int] = [0]
    results: list[int] = []

    async def change(self):
        self.table[0] += 1
        self.log.append(len(self.log))
        await point()

        def less(number):
            return number - 9

        return less(number=1)

    @process
    async def worker(self, me: bool):
        old = 5
        first = self.level + await elsewhere.raise_level(self)
        second = {**self.table, 1: await self.change()}[0]
        third = max(*self.log, 0, await self.change())
        if 9 < self.level < (old := 2):
            return
        self.results = [first, second, third, old]
