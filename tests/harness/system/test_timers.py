"""A step fires one timer of one host, and the others wait."""

import asyncio
import queue
import threading
import time
from contextlib import suppress

import pytest

from quorate.checkers.code.conformance.transitions.timed_runs import replayed
from quorate.harness import Control, StepRefused
from quorate.harness.event_loop.patience import PATIENCE
from quorate.harness.evidence.record import recording
from quorate.harness.evidence.timing import automatic_actions, leaves_time_to_code, timed_actions
from quorate.harness.replay import replay_on_spec
from quorate.harness.system import System, host, latency
from quorate.language import (
    Node,
    Nodes,
    Spec,
    always_eventually,
    crash,
    each,
    invariant,
    request,
    require,
    timeout,
    weak_fairness,
)
from quorate.language.cpython_fallback import under_cpython
from quorate.support.omissions import OmissionKind
from quorate.tests.depth import quick_cases
from quorate.tests.harness.system.outcomes import reason, varied
from quorate.tests.harness.system.services import (
    Cache,
    CacheThatRefreshesOnce,
    GroupCommit,
    Seat,
    SeatWithStaleTimer,
    ThreadedCache,
)
from quorate.traces.trace import Outcome


class Caches(Spec):
    caches: Nodes
    is_fresh: dict[Node, bool] = each(False)
    has_value: dict[Node, bool] = each(False)

    @request
    def put(self, cache: Node) -> None:
        self.is_fresh[cache] = False
        self.has_value[cache] = True

    @timeout
    def refresh(self, cache: Node) -> None:
        self.is_fresh[cache] = True

    @timeout
    def expire(self, cache: Node) -> None:
        require(self.has_value[cache])
        self.has_value[cache] = False


class Adapter(System):
    code = Cache

    @host(each="caches")
    def caches(self):
        return self.code()

    def put(self, cache):
        self.caches[cache].put()

    def refresh(self, cache):
        self.fire(self.caches[cache].refresh)

    def expire(self, cache):
        self.fire(self.caches[cache].expire)

    def project(self):
        return {
            "is_fresh": self.caches.each(lambda cache: cache.is_fresh),
            "has_value": self.caches.each(lambda cache: cache.expires is not None),
        }


@pytest.mark.slow
@pytest.mark.parametrize("changes", [{}, {"code": ThreadedCache, "threaded": True}])
def test_each_timer_fires_alone_and_the_clock_has_reached_it(tested, changes):
    assert reason(tested(Caches, varied(Adapter, **changes), caches=2)) == ""


@pytest.mark.slow
def test_timers_fire_in_steps_that_overlap(tested):
    options = {"schedules": 30}
    adapter = varied(Adapter, concurrent=True)
    assert reason(tested(Caches, adapter, caches=2, stages=["overlaps"], options=options)) == ""


class StartedByPut(Cache):
    """Its first timer is still fresh when the steps after a `put` begin."""

    def start(self): ...

    def put(self):
        super().put()
        super().start()


class Started(Spec):
    is_on: bool = False
    is_fresh: bool = False

    @request
    def put(self) -> None:
        require(not self.is_on)
        self.is_on = True

    @timeout
    def refresh(self) -> None:
        require(self.is_on)
        self.is_fresh = True


class OneCache(System):
    concurrent = True

    @host
    def cache(self):
        return StartedByPut()

    def put(self):
        if self.cache.expires is None:
            self.cache.put()

    def refresh(self):
        self.fire(self.cache.refresh)

    def project(self):
        return {"is_on": self.cache.expires is not None, "is_fresh": self.cache.is_fresh}


@pytest.mark.slow
def test_overlapping_steps_wait_for_the_next_round_of_one_timer(tested):
    assert reason(tested(Started, OneCache, stages=["overlaps"], options={"schedules": 30})) == ""


class Backlog(Spec):
    jobs: int = 2
    sent: int = 0

    @request
    def submit(self) -> None:
        require(self.sent < 1)
        self.sent += 1
        self.jobs += 1

    @timeout
    def work(self) -> None:
        require(self.jobs > 0)
        self.jobs -= 1


class Worker:
    """Does one job a minute, and waits for a pool before it."""

    def __init__(self):
        self.jobs = 2
        self.sent = 0
        self.lock = threading.Lock()
        self.start()

    def start(self):
        self.task = asyncio.create_task(self.work())

    def submit(self):
        with self.lock:
            self.sent += 1
            self.jobs += 1

    def take(self):
        with self.lock:
            self.jobs = max(self.jobs - 1, 0)

    async def work(self):
        while True:
            await asyncio.sleep(60)
            await asyncio.to_thread(int)
            self.take()


class PausingWorker(Worker):
    async def work(self):
        while True:
            await asyncio.sleep(60)
            await asyncio.sleep(0.01)
            self.take()
            await asyncio.sleep(0.01)


class GatheringWorker(Worker):
    """Its task is older than the time limit around it."""

    async def work(self):
        while True:
            await asyncio.sleep(60)
            await asyncio.wait_for(asyncio.gather(asyncio.sleep(0.01)), 3)
            self.take()


class ThreadedWorker(Worker):
    def start(self):
        threading.Thread(target=self.work, daemon=True).start()

    def work(self):
        while True:
            time.sleep(60)
            time.sleep(0.01)
            self.take()


class OneWorker(System):
    concurrent = True
    code = Worker

    @host
    def worker(self):
        return self.code()

    def submit(self):
        return self.worker.submit()

    def work(self):
        self.fire(self.worker.work)

    def project(self):
        return {"jobs": self.worker.jobs, "sent": self.worker.sent}


class IdleWorker(Worker):
    """Does a job once no request has come for a minute."""

    def start(self):
        self.wake = asyncio.Event()
        super().start()

    def submit(self):
        super().submit()
        self.wake.set()

    async def work(self):
        while True:
            try:
                await asyncio.wait_for(self.wake.wait(), 60)
                self.wake.clear()
            except TimeoutError:
                self.take()


class IdleThread(ThreadedWorker):
    def start(self):
        self.requests = queue.Queue()
        super().start()

    def submit(self):
        super().submit()
        self.requests.put(None)

    def work(self):
        while True:
            try:
                self.requests.get(timeout=60)
            except queue.Empty:
                self.take()


class RestartedWorker(Worker):
    def submit(self):
        super().submit()
        self.task.cancel()
        self.start()

    async def work(self):
        while True:
            await asyncio.sleep(60)
            self.take()


class RestartedIdleWorker(IdleWorker):
    def submit(self):
        Worker.submit(self)
        self.task.cancel()
        self.start()


class RestartedTimeout(RestartedIdleWorker):
    async def work(self):
        while True:
            try:
                async with asyncio.timeout(60):
                    await self.wake.wait()
            except TimeoutError:
                self.take()


class RestartedTimer(Worker):
    def start(self):
        self.timer = asyncio.get_running_loop().call_later(60, self.work)

    def submit(self):
        super().submit()
        self.timer.cancel()
        self.start()

    def work(self):
        self.take()
        self.start()


class TimerForEachJob(Worker):
    def start(self):
        for _ in range(self.jobs):
            threading.Timer(60, self.work).start()

    def submit(self):
        super().submit()
        threading.Timer(60, self.work).start()
        time.sleep(0.002)

    def work(self):
        self.take()


class LateWorker(Worker):
    """Has no job at first, and sets its timer a moment after it has answered a request."""

    def submit(self):
        super().submit()
        self.start()

    def start(self):
        self.jobs = self.sent
        if self.jobs:
            self.task = asyncio.create_task(self.work())

    async def work(self):
        await asyncio.sleep(0.002)
        await asyncio.sleep(60)
        self.take()


class OverwritingWorker(IdleWorker):
    async def submit(self):
        jobs = self.jobs
        await asyncio.sleep(0.002)
        self.jobs = jobs + 1
        self.sent += 1


class OverwritingAndRestarting(RestartedWorker):
    async def submit(self):
        await OverwritingWorker.submit(self)
        self.task.cancel()
        self.start()


class OverwritingTimer(RestartedTimer):
    submit = OverwritingWorker.submit

    def work(self):
        self.timer.cancel()
        super().work()


class OverwritingAndWaking(Worker):
    async def submit(self):
        await OverwritingWorker.submit(self)
        self.wake.set_result(None)

    async def work(self):
        self.wake = asyncio.get_running_loop().create_future()
        while not self.wake.done():
            done, _ = await asyncio.wait({self.wake}, timeout=60)
            if not done:
                self.take()
        await super().work()


class OverwritingThread(IdleThread):
    def submit(self):
        jobs = self.jobs
        time.sleep(0.002)
        self.jobs = jobs + 1
        self.sent += 1


class NoBacklog(Backlog):
    jobs: int = 0


def race_of(tested, code, spec=Backlog):
    is_threaded = issubclass(code, ThreadedWorker | TimerForEachJob)
    adapter = varied(OneWorker, code=code, threaded=is_threaded)
    return reason(tested(spec, adapter, stages=["overlaps"], options={"schedules": 150}))


@pytest.mark.slow
@pytest.mark.parametrize("code", [Worker, PausingWorker, GatheringWorker, ThreadedWorker])
def test_a_worker_that_an_overlap_delays_has_no_race(tested, code):
    assert race_of(tested, code) == ""


@pytest.mark.slow
@pytest.mark.parametrize(
    "code",
    [
        IdleWorker,
        IdleThread,
        RestartedWorker,
        RestartedIdleWorker,
        RestartedTimeout,
        RestartedTimer,
    ],
)
def test_a_request_may_end_the_wait_of_a_timer_that_is_firing(tested, code):
    assert race_of(tested, code) == ""


@quick_cases("OverwritingAndWaking")
@pytest.mark.parametrize(
    "code",
    [
        OverwritingWorker,
        OverwritingAndRestarting,
        OverwritingTimer,
        OverwritingAndWaking,
        OverwritingThread,
    ],
)
def test_the_work_of_a_timer_that_has_ended_its_wait_must_stay(tested, code):
    race = race_of(tested, code)
    assert "no order of these steps gives the code's value of `jobs`" in race
    assert "the work of a timer is missing" in race


class SecondLook(IdleWorker):
    async def work(self):
        while True:
            with suppress(TimeoutError):
                await asyncio.wait_for(self.wake.wait(), 60)
            await asyncio.sleep(0.002)
            if not self.wake.is_set():
                self.take()
            self.wake.clear()


@pytest.mark.slow
def test_an_adapter_can_allow_a_timer_to_find_nothing_to_do(tested):
    def work(self):
        self.fire(self.worker.work, may_do_nothing=True)

    assert "`may_do_nothing=True`" in race_of(tested, SecondLook)
    adapter = varied(OneWorker, code=SecondLook, work=work)
    result = tested(Backlog, adapter, stages=["overlaps"], options={"schedules": 150})
    assert reason(result) == ""
    assert OmissionKind.UNJUDGED_STATE.of("work") in result.left_out


@pytest.mark.slow
def test_a_refusal_counts_only_once_the_work_of_a_request_has_ended(tested):
    assert race_of(tested, LateWorker, NoBacklog) == ""


class QuietSession:
    """Does each job in a task, and tells when all are done."""

    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return type(self)()

    async def begin(self, initial):
        self.state = dict(initial)
        self.tasks = []
        self.lock = asyncio.Lock()

    async def apply(self, label, before, after):
        if label.action == "work":
            self.tasks.append(asyncio.create_task(self.work()))
            return
        async with self.lock:
            if self.state["sent"]:
                raise StepRefused("only one request")
            self.state = {"jobs": self.state["jobs"] + 1, "sent": 1}

    async def work(self):
        async with self.lock:
            await asyncio.sleep(0.002)
            await asyncio.sleep(0.002)
            self.state["jobs"] = max(self.state["jobs"] - 1, 0)
        await asyncio.to_thread(int)

    def quiet(self):
        return all(task.done() for task in self.tasks)

    def project(self):
        return self.state

    def close(self):
        pass


@pytest.mark.slow
def test_a_session_becomes_quiet_once_an_overlap_lets_its_work_go_on(tested):
    result = tested(Backlog, QuietSession, stages=["overlaps"], options={"schedules": 150})
    assert reason(result) == ""


class BusySession(QuietSession):
    async def apply(self, label, before, after):
        if label.action == "submit":
            async with self.lock:
                await asyncio.to_thread(int)
        elif self.lock.locked():
            raise StepRefused("busy")
        await super().apply(label, before, after)


@pytest.mark.slow
def test_a_session_may_not_turn_a_step_away_during_another_call(tested):
    result = tested(Backlog, BusySession, stages=["overlaps"], options={"schedules": 150})
    assert "work() (refused or blocked)" in reason(result)


@pytest.mark.slow
def test_a_step_fires_one_of_the_timers_that_a_request_is_setting(tested):
    assert race_of(tested, TimerForEachJob) == ""


def test_a_loop_that_runs_once_fails(tested):
    result = tested(Caches, varied(Adapter, code=CacheThatRefreshesOnce), caches=1)
    assert "has set no timer in `refresh`" in reason(result)


class FairCaches(Caches):
    refreshing = weak_fairness(Caches.refresh, each=True)

    @always_eventually
    def gets_fresh(self, cache: Node) -> bool:
        return self.is_fresh[cache]


@pytest.mark.slow
def test_time_passes_for_held_timers_and_a_fired_action_is_automatic(tested):
    result = tested(FairCaches, Adapter, caches=1)
    assert reason(result) == ""
    assert result.progress == {"gets_fresh": ("refresh",)}
    assert not [x for x in result.omissions(beyond=False) if x.is_doubt]


class CacheThatGivesUp(Cache):
    async def refresh(self):
        for _ in range(9):
            await asyncio.sleep(5)
            self.is_fresh = True


def test_a_replay_finds_out_by_itself_which_actions_are_automatic(tested):
    giving_up = varied(Adapter, code=CacheThatGivesUp)
    (group,) = tested(FairCaches, giving_up, caches=1).groups
    assert group.trace.meta.time_passes
    instance = under_cpython(FairCaches, {"caches": 1})
    universe = instance.universe

    def outcome(adapter):
        with recording(adapter, FairCaches):
            at_once = replay_on_spec(group.trace, instance.reference(), instance.ir, universe)
            return replayed(group.trace, instance, adapter, (), at_once).outcome

    assert outcome(giving_up()) is Outcome.STATE_MISMATCH
    assert outcome(Adapter()) is Outcome.REPRODUCED


class Unaware(Spec):
    has_value: bool = False

    @request
    def put(self) -> None:
        self.has_value = True


class WithoutTimers(System):
    @host
    def cache(self):
        return Cache()

    def put(self):
        self.cache.put()

    def project(self):
        return {"has_value": self.cache.expires is not None}


@pytest.mark.slow
def test_a_held_timer_that_the_spec_lacks_is_named(tested):
    doubts = [str(x) for x in tested(Unaware, WithoutTimers).omissions(beyond=False) if x.is_doubt]
    assert any("the code's timers change has_value" in doubt for doubt in doubts), doubts


@pytest.mark.slow
def test_a_timer_below_the_latency_fires_by_itself(tested):
    result = tested(Caches, varied(Adapter, max_latency=100), caches=1)
    assert "has set no timer" in reason(result)


class Waiting(Unaware):
    @timeout
    def wait(self) -> None:
        pass


class Advancing(WithoutTimers):
    concurrent = True

    async def put(self):
        await latency()
        super().put()

    async def wait(self):
        await self.advance(PATIENCE)


@pytest.mark.slow
def test_a_step_that_ends_as_patience_does_is_not_blocked(tested):
    assert reason(tested(Waiting, Advancing, stages=["overlaps"], options={"schedules": 20})) == ""


class Ticking(Spec):
    now: int = 0

    @request
    def tick(self) -> None:
        require(self.now < 3)
        self.now += 1


class Ticks(System):
    concurrent = True
    plays = ("tick",)

    def setup(self):
        self.began = time.monotonic()

    async def tick(self):
        await self.advance(16)

    def project(self):
        return {"now": round((time.monotonic() - self.began) / 16)}


def test_steps_that_overlap_each_advance_the_clock_by_their_whole_time(tested):
    assert reason(tested(Ticking, Ticks, stages=["overlaps"], options={"schedules": 8})) == ""


class Committing(System):
    @host
    def journal(self):
        return GroupCommit()

    async def put(self):
        await self.journal.put()

    def project(self):
        return {"has_value": self.journal.has_value}


@pytest.mark.slow
def test_a_request_can_wait_for_a_loop_that_polls(tested):
    assert reason(tested(Unaware, Committing)) == ""


def _refresh(adapter, cache):
    adapter.fire(adapter.caches[cache].refresh)


def _refresh_beside_calls(adapter, cache):
    adapter.calls.open(adapter.caches[cache])
    _refresh(adapter, cache)


async def _refresh_and_advance(adapter, cache):
    _refresh(adapter, cache)
    await adapter.advance(0)


@pytest.mark.parametrize(
    ("helper", "automatic", "is_left_to_code"),
    [
        (_refresh, ("refresh", "expire"), True),
        (_refresh_beside_calls, ("expire",), True),
        (_refresh_and_advance, ("expire",), False),
    ],
)
def test_the_use_of_time_is_seen_in_a_plain_function(tested, helper, automatic, is_left_to_code):
    adapter = varied(Adapter, refresh=lambda self, cache: helper(self, cache))()
    ir = under_cpython(Caches, {"caches": 1}).ir
    with recording(adapter, Caches, is_campaign=True):
        assert not leaves_time_to_code(adapter, ir)
        tested(Caches, lambda: adapter, caches=1)
        assert timed_actions() == {"refresh", "expire"}
        assert automatic_actions(adapter, ir) == automatic
        assert leaves_time_to_code(adapter, ir) == is_left_to_code


class TwoOnEach(Adapter):
    @host(each="caches", crash="kill")
    def sidecars(self):
        return Cache()


class Killing(Caches):
    @crash
    def kill(self, cache: Node) -> None:
        pass


@pytest.mark.slow
def test_two_hosts_of_one_node_crash_apart(tested):
    assert reason(tested(Killing, TwoOnEach, caches=1)) == ""


class Seats(Spec):
    status: str = "free"
    is_paid: bool = False

    @request
    def hold(self) -> None:
        require(self.status == "free")
        self.status = "held"

    @request
    def cancel(self) -> None:
        require(self.status == "held")
        self.status = "free"

    @request
    def pay(self) -> None:
        require(self.status == "held")
        self.status = "sold"
        self.is_paid = True

    @timeout
    def expire(self) -> None:
        require(self.status == "held")
        self.status = "free"

    @invariant
    def paid_is_sold(self) -> bool:
        return not self.is_paid or self.status == "sold"


class OneSeat(System):
    code = Seat

    @host
    def seat(self):
        return self.code()

    def hold(self):
        self.seat.hold()

    def cancel(self):
        self.seat.cancel()

    def pay(self):
        self.seat.pay()

    def expire(self):
        self.fire(self.seat)

    def project(self):
        return {"status": self.seat.status, "is_paid": self.seat.is_paid}


@pytest.mark.slow
def test_a_timer_that_an_earlier_round_has_left_is_found(tested):
    assert reason(tested(Seats, OneSeat)) == ""
    assert "paid_is_sold" in reason(tested(Seats, varied(OneSeat, code=SeatWithStaleTimer)))
