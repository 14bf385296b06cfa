"""Three algorithms for mutual exclusion, with a point for each label in `pluscal/`."""

from typing import Annotated

from quorate.language import (
    Spec,
    between,
    each,
    invariant,
    leads_to,
    parameter,
    point,
    process,
    weak_fairness,
)

Id = Annotated[int, between(0, "size - 1")]


class Peterson(Spec):
    size: int = parameter(2, at_least=2, at_most=2)
    flag: dict[Id, bool] = each(False)
    turn: Id = 0

    @process
    async def thread(self, me: Id) -> None:
        while True:
            await point("idle")
            await point("raise")
            self.flag[me] = True
            await point("yield")
            self.turn = 1 - me
            while await self.contended(me):
                pass
            await point("critical")
            await point("lower")
            self.flag[me] = False

    async def contended(self, me: int) -> bool:
        await point("peek")
        if not self.flag[1 - me]:
            return False
        await point("look")
        return self.turn != me

    threads_run = weak_fairness(thread, per="me")

    @invariant
    def exclusive(self) -> bool:
        return not (self.thread.at("critical", 0) and self.thread.at("critical", 1))

    def wants(self, me: Id) -> bool:
        return self.thread.at("raise", me)

    @leads_to(when=wants)
    def enters(self, me: Id) -> bool:
        return self.thread.at("critical", me)


class Bakery(Spec):
    size: int = parameter(2)
    rounds: int = parameter(2, at_least=1)
    picking: dict[Id, bool] = each(False)
    number: dict[Id, int] = each(0)

    def precedes(self, me: int, other: int) -> bool:
        return self.number[other] == 0 or (self.number[me], me) <= (self.number[other], other)

    @process
    async def customer(self, me: Id) -> None:
        for _ in range(self.rounds):
            await point("enter")
            self.picking[me] = True
            top = 0
            for j in range(self.size):
                await point("scan")
                top = max(top, self.number[j])
            await point("take")
            self.number[me] = top + 1
            await point("picked")
            self.picking[me] = False
            for j in range(self.size):
                await self.wait_for(me, j)
            await point("critical")
            self.number[me] = 0

    async def wait_for(self, me: int, other: int) -> None:
        await point("settle", until=lambda: not self.picking[other])
        await point("queue", until=lambda: self.precedes(me, other))

    @invariant
    def exclusive(self) -> bool:
        return sum(self.customer.at("critical", one) for one in range(self.size)) <= 1


class FastMutex(Spec):
    size: int = parameter(2)
    x: Id | None = None
    y: Id | None = None
    trying: dict[Id, bool] = each(False)

    async def attempt(self, me: int) -> bool:
        await point("announce")
        self.trying[me] = True
        await point("mark")
        self.x = me
        await point("test")
        if self.y is not None:
            await point("retreat")
            self.trying[me] = False
            await point("free", until=lambda: self.y is None)
            return False
        await point("claim")
        self.y = me
        await point("check")
        if self.x != me:
            await point("slow")
            self.trying[me] = False
            for j in range(self.size):
                await self.quiet(j)
            await point("won")
            if self.y != me:
                await point("lost", until=lambda: self.y is None)
                return False
        return True

    async def quiet(self, other: int) -> None:
        await point("others", until=lambda: not self.trying[other])

    @process
    async def thread(self, me: Id) -> None:
        while True:
            if await self.attempt(me):
                await point("critical")
                self.y = None
                await point("leave")
                self.trying[me] = False

    @invariant
    def exclusive(self) -> bool:
        return sum(self.thread.at("critical", one) for one in range(self.size)) <= 1
