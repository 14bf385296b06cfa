"""A call stays open until a step answers it, fails it or lets it time out."""

import asyncio
from contextlib import suppress

import pytest

from quorate.harness.system import System, host
from quorate.language import Spec, action, crash, drop, request, require, timeout
from quorate.tests.harness.system.outcomes import reason, varied
from quorate.tests.harness.system.services import (
    Bank,
    FullError,
    GatheringShop,
    PatientShop,
    Shop,
    ShopWithFreshKeys,
)


class Payment(Spec):
    status: str = "new"
    has_arrived: bool = False
    charges: int = 0
    open_calls: int = 0

    @action
    def buy(self) -> None:
        require(self.status == "new")
        self.status = "paying"
        self.open_calls = 1

    @action
    def arrive(self) -> None:
        require(self.status == "paying" and not self.has_arrived)
        self.has_arrived = True
        self.charges = 1

    def end(self, status: str) -> None:
        require(self.status == "paying")
        self.status = status
        self.has_arrived = False
        self.open_calls = 0

    @action
    def answer(self) -> None:
        require(self.has_arrived)
        self.end("ok")

    @drop
    def fail(self) -> None:
        self.end("new")

    @timeout
    def time_out(self) -> None:
        self.end("new")

    @crash
    def reboot(self) -> None:
        self.end("new")


class Adapter(System):
    code = Shop
    refusals = (FullError,)

    @host(crash="reboot")
    def shop(self):
        return self.code(self.calls.stub(self.bank))

    @host
    def bank(self):
        return Bank()

    def call(self):
        return self.calls.first(self.bank, "charge")

    def buy(self):
        self.spawn(self.shop.buy)

    async def arrive(self):
        await self.call().run()

    async def answer(self):
        await self.call().answer()

    def fail(self):
        self.call().fail()

    def time_out(self):
        self.call().time_out()

    def project(self):
        calls = self.calls.open(self.bank)
        return {
            "status": self.shop.status,
            "has_arrived": any(call.has_run for call in calls),
            "charges": len(self.bank.charges),
            "open_calls": sum("buy" in call.made_in for call in calls),
        }


def test_right_code_conforms(tested):
    assert reason(tested(Payment, Adapter, stages=["transitions", "crashes", "overlaps"])) == ""


def test_a_spawned_task_can_refuse_its_step(tested):
    trusting = varied(Adapter, trusted=("arrive", "answer"))
    assert reason(tested(Payment, trusting, options={"beyond": True})) == ""
    result = tested(Payment, varied(trusting, refusals=()), options={"beyond": True})
    assert "FullError" in reason(result)


def test_a_retry_after_a_lost_answer_must_not_charge_again(tested):
    assert "charges" in reason(tested(Payment, varied(Adapter, code=ShopWithFreshKeys)))


def test_code_without_a_time_limit_cannot_time_out(tested):
    result = tested(Payment, varied(Adapter, code=PatientShop))
    assert "no time limit of asyncio is set around charge('order')" in reason(result)


def test_a_time_limit_may_be_set_after_the_calls_task_has_been_made(tested):
    assert reason(tested(Payment, varied(Adapter, code=GatheringShop))) == ""


class Collection(Spec):
    is_due: bool = False
    is_open: bool = False

    @request
    def place(self) -> None:
        require(not self.is_due)
        self.is_due = True

    @timeout
    def collect(self) -> None:
        require(not self.is_open)
        self.is_open = self.is_due


class Collector:
    is_due = False

    def __init__(self, bank):
        self.bank = bank
        self.task = asyncio.create_task(self.collect())

    async def place(self):
        await asyncio.sleep(0.01)
        self.is_due = True

    async def collect(self):
        while True:
            await asyncio.sleep(5)
            if self.is_due:
                with suppress(TimeoutError):
                    await asyncio.wait_for(self.charge(), 3)

    async def charge(self):
        await asyncio.sleep(0.02)
        await self.bank.charge("order")


class CallbackCollector(Collector):
    """No task stands in its short wait."""

    async def charge(self):
        is_ready = asyncio.Event()
        asyncio.get_running_loop().call_later(0.02, is_ready.set)
        await is_ready.wait()
        await self.bank.charge("order")


class Collecting(System):
    concurrent = True
    code = Collector

    @host
    def shop(self):
        return self.code(self.calls.stub(Bank()))

    async def place(self):
        await self.shop.place()

    def collect(self):
        self.fire(self.shop.collect)

    def project(self):
        return {"is_due": self.shop.is_due, "is_open": any(self.calls.time_limits())}


@pytest.mark.parametrize("code", [Collector, CallbackCollector])
def test_an_overlapping_step_does_not_fire_the_limit_of_a_call_that_is_yet_to_open(tested, code):
    adapter = varied(Collecting, code=code)
    result = tested(Collection, adapter, stages=["overlaps"], options={"schedules": 200})
    assert reason(result) == ""
