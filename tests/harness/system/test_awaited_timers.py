"""In an overlap, `fire` leaves alone the timers for which another step waits."""

import asyncio
import threading
import time
from contextlib import suppress

import pytest

from quorate.harness.system import System, host
from quorate.language import Spec, request, require, timeout
from quorate.tests.harness.system.outcomes import reason, varied

pytestmark = pytest.mark.slow


class Sale(Spec):
    is_paid: bool = False
    is_shipped: bool = False

    @request
    def pay(self) -> None:
        require(not self.is_paid)
        self.is_paid = True

    @timeout
    def ship(self) -> None:
        require(self.is_paid and not self.is_shipped)
        self.is_shipped = True


class Shop:
    """Ships a minute after it is paid, and waits for a slow bank before."""

    is_paid = is_shipped = False

    async def pay(self):
        await self.charge()
        self.is_paid = True
        self.task = asyncio.create_task(self.ship())

    async def charge(self):
        await asyncio.sleep(1)

    async def ship(self):
        await asyncio.sleep(60)
        self.is_shipped = self.is_paid


class LimitedShop(Shop):
    async def charge(self):
        await asyncio.wait_for(asyncio.sleep(0.02), 3)


class DelegatingShop(Shop):
    async def charge(self):
        await asyncio.create_task(super().charge())


class GatheringShop(Shop):
    async def charge(self):
        await asyncio.gather(super().charge(), super().charge())


class GroupingShop(Shop):
    async def charge(self):
        async with asyncio.TaskGroup() as group:
            group.create_task(super().charge())


class ThreadedShop(Shop):
    def pay(self):
        time.sleep(1)
        self.is_paid = True
        threading.Timer(60, self.ship).start()

    def ship(self):
        self.is_shipped = self.is_paid


class OffloadingShop(Shop):
    async def charge(self):
        await asyncio.to_thread(time.sleep, 1)


class ExecutorShop(Shop):
    async def charge(self):
        await asyncio.get_running_loop().run_in_executor(None, time.sleep, 1)


class EagerShop(LimitedShop):
    """Waits for its task only later, so that the timer seems to be left behind."""

    async def charge(self):
        task = asyncio.create_task(super().charge())
        await asyncio.sleep(0.01)
        await task


class SleepingEagerShop(Shop):
    async def charge(self):
        task = asyncio.create_task(super().charge())
        await asyncio.sleep(0.01)
        await task


class HastyShop(Shop):
    async def pay(self):
        self.tasks = {task := asyncio.create_task(self.ship())}
        task.add_done_callback(self.tasks.discard)
        await self.charge()
        self.is_paid = True


class HastyGroup(Shop):
    """The group waits for the task, but the request does not."""

    def __init__(self):
        self.task = asyncio.create_task(self.serve())

    async def serve(self):
        async with asyncio.TaskGroup() as self.group:
            await asyncio.Event().wait()

    async def pay(self):
        self.group.create_task(self.ship())
        await self.charge()
        self.is_paid = True


class HastyLimit(HastyShop):
    """The time limit guards no call. It is itself the timer of the spec."""

    async def charge(self):
        await asyncio.sleep(0.01)

    async def ship(self):
        with suppress(TimeoutError):
            await asyncio.wait_for(asyncio.Event().wait(), 60)
        self.is_shipped = self.is_paid


class HastyThreadedShop(ThreadedShop):
    def pay(self):
        threading.Timer(60, self.ship).start()
        time.sleep(1)
        self.is_paid = True


class Adapter(System):
    concurrent = True
    code = Shop

    @host
    def shop(self):
        return self.code()

    def pay(self):
        return self.shop.pay()

    def ship(self):
        self.fire(self.shop)

    def project(self):
        return {"is_paid": self.shop.is_paid, "is_shipped": self.shop.is_shipped}


def by_method(adapter):
    adapter.fire(adapter.shop.ship)


def race_of(tested, code, **changes):
    is_threaded = issubclass(code, ThreadedShop | OffloadingShop | ExecutorShop)
    adapter = varied(Adapter, code=code, threaded=is_threaded, **changes)
    return reason(tested(Sale, adapter, stages=["overlaps"], options={"schedules": 100}))


@pytest.mark.parametrize(
    "code",
    [Shop, LimitedShop, DelegatingShop, GatheringShop, GroupingShop, ThreadedShop],
)
def test_a_request_that_waits_for_its_own_timer_has_no_race(tested, code):
    assert race_of(tested, code) == ""


@pytest.mark.parametrize("code", [HastyShop, HastyGroup, HastyLimit, HastyThreadedShop])
def test_a_timer_that_a_request_leaves_behind_can_fire_before_it_ends(tested, code):
    assert "pay() and ship() overlap" in race_of(tested, code)
    assert "pay() and ship() overlap" in race_of(tested, code, ship=by_method)


@pytest.mark.parametrize("code", [OffloadingShop, ExecutorShop, EagerShop, SleepingEagerShop])
def test_a_failure_says_so_if_the_host_alone_may_have_named_the_wrong_timer(tested, code):
    assert "a method that sets only the right timer" in race_of(tested, code)
    assert race_of(tested, code, ship=by_method) == ""
