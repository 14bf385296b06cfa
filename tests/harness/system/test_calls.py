"""A call stays open until a step answers it, fails it or lets it time out."""

import asyncio
from contextlib import suppress

import pytest

from quorate.harness.system import System, host
from quorate.language import Spec, action, crash, drop, request, require, timeout
from quorate.tests.depth import quick_cases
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


@pytest.mark.slow
def test_right_code_conforms(tested):
    assert reason(tested(Payment, Adapter, stages=["transitions", "crashes", "overlaps"])) == ""


@pytest.mark.slow
def test_a_spawned_task_can_refuse_its_step(tested):
    trusting = varied(Adapter, trusted=("arrive", "answer"))
    assert reason(tested(Payment, trusting, options={"beyond": True})) == ""
    result = tested(Payment, varied(trusting, refusals=()), options={"beyond": True})
    assert "FullError" in reason(result)


def test_a_retry_after_a_lost_answer_must_not_charge_again(tested):
    assert "charges" in reason(tested(Payment, varied(Adapter, code=ShopWithFreshKeys)))


@pytest.mark.slow
def test_code_without_a_time_limit_cannot_time_out(tested):
    result = tested(Payment, varied(Adapter, code=PatientShop))
    assert "no time limit of asyncio is set around charge('order')" in reason(result)


@pytest.mark.slow
def test_a_time_limit_may_be_set_after_the_calls_task_has_been_made(tested):
    assert reason(tested(Payment, varied(Adapter, code=GatheringShop))) == ""


class SlowShop(Shop):
    """Its call begins a moment after the task that makes it, and the limit is set in between."""

    async def request(self):
        await asyncio.sleep(0.02)
        return await self.bank.charge(self.key())

    async def charge(self):
        return await asyncio.wait_for(asyncio.create_task(self.request()), 3)


class SlowGatheringShop(SlowShop):
    async def charge(self):
        (status,) = await asyncio.wait_for(asyncio.gather(self.request()), 3)
        return status


class SlowWaitingShop(SlowShop):
    async def charge(self):
        request = asyncio.create_task(self.request())
        await asyncio.sleep(0.05)
        async with asyncio.timeout(3):
            return await request


@pytest.mark.slow
@pytest.mark.parametrize("code", [SlowShop, SlowGatheringShop, SlowWaitingShop])
def test_a_time_limit_belongs_to_the_call_that_it_would_cancel(tested, code):
    requests = varied(Adapter, project=lambda self: {"status": self.shop.status})
    assert reason(tested(Payment, varied(requests, code=code))) == ""


class Renewal(Spec):
    status: str = "new"
    is_renewed: bool = False

    @action
    def buy(self) -> None:
        require(self.status == "new")
        self.status = "paying"

    @timeout
    def renew(self) -> None:
        require(self.status == "paying")
        self.is_renewed = True

    @action
    def answer(self) -> None:
        require(self.status == "paying")
        self.status = "ok"


class RenewingShop(SlowShop):
    """It wakes now and then while its call goes on."""

    is_renewed = False

    async def charge(self):
        request = asyncio.create_task(self.request())
        while not await self.has_ended(request):
            self.is_renewed = True
        return request.result()

    async def has_ended(self, request):
        await asyncio.wait([request], timeout=3)
        return request.done()


class ShieldingShop(RenewingShop):
    async def has_ended(self, request):
        with suppress(TimeoutError):
            await asyncio.wait_for(asyncio.shield(request), 3)
        return request.done()


class GroupingShop(RenewingShop):
    async def charge(self):
        async with asyncio.TaskGroup() as group:
            request = group.create_task(self.request())
            while not await self.has_ended(request):
                self.is_renewed = True
        return request.result()

    async def has_ended(self, request):
        ended = asyncio.Event()
        request.add_done_callback(lambda _: ended.set())
        with suppress(TimeoutError):
            await asyncio.wait_for(ended.wait(), 3)
        return request.done()


class HastyShop(RenewingShop):
    async def request(self):
        return await self.bank.charge(self.key())


class Charging(System):
    refusals = (FullError,)

    @host
    def shop(self):
        return self.code(self.calls.stub(self.bank))

    @host
    def bank(self):
        return Bank()

    def buy(self):
        self.spawn(self.shop.buy)

    async def answer(self):
        await self.calls.first(self.bank).answer()

    def project(self):
        return {"status": self.shop.status}


class Renewing(Charging):
    def renew(self):
        self.fire(self.shop)

    def project(self):
        return {"status": self.shop.status, "is_renewed": self.shop.is_renewed}


@pytest.mark.slow
@pytest.mark.parametrize("code", [RenewingShop, ShieldingShop, GroupingShop])
def test_a_timer_that_lets_the_call_go_on_can_be_fired(tested, code):
    assert reason(tested(Renewal, varied(Renewing, code=code))) == ""


def test_fire_says_that_it_has_left_a_time_limit_alone(tested):
    assert "left to `time_out`" in reason(tested(Renewal, varied(Renewing, code=HastyShop)))


@pytest.mark.slow
@pytest.mark.parametrize("code", [RenewingShop, ShieldingShop, HastyShop])
def test_a_call_that_outlasts_its_time_limit_can_be_answered(tested, code):
    def renew(self):
        self.calls.first(self.bank).time_out()

    assert reason(tested(Renewal, varied(Renewing, code=code, renew=renew))) == ""


class Unanswered(Spec):
    status: str = "new"

    @action
    def buy(self) -> None:
        require(self.status == "new")
        self.status = "paying"

    @timeout
    def give_up(self) -> None:
        require(self.status == "paying")
        self.status = "failed"


class Attempt(Unanswered):
    @action
    def answer(self) -> None:
        require(self.status == "paying")
        self.status = "ok"


class TidyShop(HastyShop):
    async def charge(self):
        request = asyncio.create_task(self.request())
        if await self.has_ended(request):
            return request.result()
        await asyncio.sleep(0.01)
        request.cancel()
        return "failed"


class CancellingShop(Shop):
    async def charge(self):
        with suppress(TimeoutError):
            return await super().charge()
        await asyncio.sleep(0.01)
        return "failed"


class RetryingShop(Shop):
    async def charge(self):
        with suppress(TimeoutError):
            return await asyncio.wait_for(asyncio.create_task(self.retry()), 30)
        return "failed"

    async def retry(self):
        await asyncio.sleep(0.02)
        while True:
            with suppress(TimeoutError):
                return await super().charge()


class RelayingShop(SlowShop):
    async def charge(self):
        answer = asyncio.get_running_loop().create_future()
        self.task = asyncio.create_task(self.request())
        self.task.add_done_callback(lambda task: answer.done() or answer.set_result(task.result()))
        with suppress(TimeoutError):
            return await asyncio.wait_for(answer, 30)
        return "failed"


class Attempting(Charging):
    def give_up(self):
        self.fire(self.shop)


@pytest.mark.slow
@pytest.mark.parametrize("code", [RetryingShop, RelayingShop])
def test_a_deadline_that_is_not_the_calls_own_can_be_fired(tested, code):
    assert reason(tested(Attempt, varied(Attempting, code=code))) == ""


@pytest.mark.slow
@pytest.mark.parametrize(("code", "is_named"), [(TidyShop, True), (CancellingShop, False)])
def test_a_call_is_not_answered_while_the_code_handles_its_time_out(tested, code, is_named):
    def give_up(self):
        self.calls.first(self.bank).time_out()

    adapter = varied(Attempting, code=code, give_up=give_up, concurrent=True)
    result = tested(Attempt, adapter, stages=["overlaps"])
    assert reason(result) == ""
    untried = "an answer to `charge` while the code handles its time-out"
    assert (untried in [one.subject for one in result.omissions(beyond=False)]) is is_named


class ForgettingShop(Shop):
    async def charge(self):
        with suppress(TimeoutError):
            return await asyncio.wait_for(asyncio.shield(self.bank.charge(self.key())), 3)
        return "failed"


@pytest.mark.slow
def test_the_step_of_a_time_out_may_give_the_late_answer(tested):
    async def give_up(self):
        call = self.calls.first(self.bank)
        call.time_out()
        await asyncio.sleep(0.01)
        await call.answer()

    adapter = varied(Attempting, code=ForgettingShop, give_up=give_up)
    assert reason(tested(Unanswered, adapter)) == ""


class InTurnShop(Shop):
    """One limit is around two tasks, and the code still awaits the first."""

    async def charge(self):
        first = asyncio.create_task(self.bank.charge("deposit"))
        second = asyncio.create_task(self.bank.charge("rest"))
        try:
            async with asyncio.timeout(3):
                return await first and await second
        except TimeoutError:
            second.cancel()
            return "failed"


class HedgingShop(Shop):
    """A far deadline is around the nearer limit of `asyncio.wait`."""

    async def charge(self):
        with suppress(TimeoutError):
            return await asyncio.wait_for(asyncio.create_task(self.hedge()), 30)
        return "too late"

    async def hedge(self):
        async with asyncio.TaskGroup() as group:
            request = group.create_task(self.bank.charge("rest"))
            await asyncio.wait([request], timeout=3)
            request.cancel()
        return "failed"


class BoundedShop(Shop):
    """Its calls have their tasks before it sets their limit, under a deadline."""

    async def charge(self):
        with suppress(TimeoutError):
            async with asyncio.timeout(30):
                with suppress(TimeoutError):
                    await asyncio.wait_for(asyncio.gather(self.bank.charge("rest")), 3)
                return "failed"
        return "too late"


class ClosingShop(Shop):
    """It gives its worker less time to end than the worker gives its call."""

    async def charge(self):
        with suppress(TimeoutError):
            return await asyncio.wait_for(self.bank.charge("rest"), 10)
        return "failed"

    async def buy(self):
        worker = asyncio.create_task(super().buy())
        await asyncio.sleep(0.02)
        try:
            await asyncio.wait_for(worker, 5)
        except TimeoutError:
            self.status = "killed"


@quick_cases("HedgingShop")
@pytest.mark.parametrize("code", [InTurnShop, HedgingShop, BoundedShop, ClosingShop])
def test_a_call_times_out_by_its_nearest_limit(tested, code):
    def give_up(self):
        self.calls.first(self.bank, "charge", lambda key: key == "rest").time_out()

    assert reason(tested(Unanswered, varied(Attempting, code=code, give_up=give_up))) == ""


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


class GatheringCollector(Collector):
    def charge(self):
        return asyncio.gather(super().charge())


class GroupingCollector(Collector):
    def charge(self):
        return asyncio.create_task(self.charge_in_group())

    async def charge_in_group(self):
        async with asyncio.TaskGroup() as group:
            group.create_task(super().charge())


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


@pytest.mark.slow
@pytest.mark.parametrize(
    "code", [Collector, CallbackCollector, GatheringCollector, GroupingCollector]
)
def test_an_overlapping_step_does_not_fire_the_limit_of_a_call_that_is_yet_to_open(tested, code):
    adapter = varied(Collecting, code=code)
    result = tested(Collection, adapter, stages=["overlaps"], options={"schedules": 200})
    assert reason(result) == ""


class Printing(Spec):
    is_open: bool = False
    copies: int = 0

    @action
    def begin(self) -> None:
        require(not self.is_open and self.copies == 0)
        self.is_open = True

    @action
    def serve(self) -> None:
        require(self.is_open)
        self.copies = min(self.copies + 1, 2)

    @action
    def answer(self) -> None:
        require(self.is_open)
        self.copies = max(self.copies, 1)
        self.is_open = False

    @action
    def fail(self) -> None:
        require(self.is_open)
        self.is_open = False


class SlowPrinter:
    copies = 0

    async def write(self):
        await asyncio.sleep(0.002)
        self.copies = min(self.copies + 1, 2)


class PrintingClient:
    def __init__(self, printer):
        self.printer = printer

    async def write(self):
        with suppress(ConnectionError):
            await self.printer.write()


class PrintingAdapter(System):
    concurrent = True
    trusted = ("begin",)

    def setup(self):
        self.printer = SlowPrinter()

    @host
    def client(self):
        return PrintingClient(self.calls.stub(self.printer))

    def begin(self):
        self.spawn(self.client.write)

    async def serve(self):
        await self.calls.first(self.printer).run()

    async def answer(self):
        await self.calls.first(self.printer).answer()

    def fail(self):
        self.calls.first(self.printer).fail()

    def project(self):
        return {"is_open": bool(self.calls.open(self.printer)), "copies": self.printer.copies}


def test_a_call_can_be_answered_or_failed_while_another_step_runs_it(tested):
    result = tested(Printing, PrintingAdapter, stages=["transitions", "overlaps"])
    assert reason(result) == ""
    assert result.overlaps.search.schedules > 0
