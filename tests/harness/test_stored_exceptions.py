"""An exception that lies in a future at the end of a run is named, however it has got there."""

import asyncio
import gc
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from threading import Thread
from weakref import WeakSet

import pytest

from quorate import api
from quorate.checkers.code.conformance import conform
from quorate.checkers.code.interleaving.running import run
from quorate.harness import Control, Host
from quorate.harness.event_loop.intercepting import intercepting
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.harness.nodes import SocketNode
from quorate.harness.outside import recording
from quorate.language import Spec, instantiate, request, require
from quorate.support.omissions import OmissionKind
from quorate.tests.harness.nodes.by_hand import driven

pytestmark = pytest.mark.usefixtures("shared_interception")


def fail():
    raise RuntimeError("the disk is full")


async def failing():
    fail()


def fail_late():
    time.sleep(5)
    fail()


NAMED = f"test_stored_exceptions.py:{fail.__code__.co_firstlineno + 1})"
WAYS = {
    "submit": lambda loop: ThreadPoolExecutor(1).submit(fail),
    "run_in_executor": lambda loop: loop.run_in_executor(None, fail),
    "gather": lambda loop: asyncio.gather(failing()),
    "shield": lambda loop: asyncio.shield(failing()),
    "run_coroutine_threadsafe": lambda loop: asyncio.run_coroutine_threadsafe(failing(), loop),
    "shielded gather": lambda loop: asyncio.shield(asyncio.gather(failing())),
    "gather of jobs": lambda loop: asyncio.gather(loop.run_in_executor(None, fail)),
}


async def retrieve(future):
    with suppress(RuntimeError):
        await asyncio.wrap_future(future)


def are_named(subjects):
    return [name.startswith("RuntimeError (") and name.endswith(NAMED) for name in subjects]


class Once(Spec):
    count: int = 0

    @request
    def add(self) -> None:
        require(self.count == 0)
        self.count += 1


def left_by(adapter, kind=OmissionKind.STORED_EXCEPTION):
    found = conform(instantiate(Once), adapter, beyond=False, stages=["transitions"])
    assert found.agreement.value == "conforms"
    omissions = found.omissions(beyond=False)
    return [one.subject for one in omissions if one.kind is kind]


@pytest.mark.slow
@pytest.mark.parametrize("reads", [False, True], ids=["left", "retrieved"])
@pytest.mark.parametrize("way", WAYS)
def test_a_scheduled_adapter_has_the_doubt(way, reads):
    class Adapter:
        control = Control.SCHEDULED
        future = None

        def start(self, parameters, flaws):
            return Adapter()

        async def apply(self, label, before, after):
            self.future = WAYS[way](asyncio.get_running_loop())

        def project(self):
            return {"count": int(self.future is not None)}

        async def close(self):
            if reads and self.future:
                await retrieve(self.future)

    assert are_named(left_by(Adapter())) == ([] if reads else [True])


def closing_with(program):
    class Adapter:
        control = Control.SCHEDULED
        count = 0

        def start(self, parameters, flaws):
            return Adapter()

        async def apply(self, label, before, after):
            self.count += 1

        def project(self):
            return {"count": self.count}

        async def close(self):
            await program()

    return Adapter()


@pytest.mark.slow
def test_it_has_the_doubt_for_a_job_that_ends_after_the_adapter_is_closed():
    assert are_named(left_by(closing_with(returns_before_its_job))) == [True]


async def hands_over():
    asyncio.run_coroutine_threadsafe(failing(), asyncio.get_running_loop())
    await asyncio.sleep(1)


async def waits_in_a_thread():
    loop = asyncio.get_running_loop()
    await asyncio.to_thread(lambda: asyncio.run_coroutine_threadsafe(failing(), loop).exception())


async def asks_too_early():
    with suppress(TimeoutError):
        asyncio.run_coroutine_threadsafe(failing(), asyncio.get_running_loop()).result(0)
    await asyncio.sleep(1)


async def relies_on_finalizers():
    living = WeakSet()

    async def holding():
        living.add(_held := asyncio.Event())
        fail()

    asyncio.run_coroutine_threadsafe(holding(), asyncio.get_running_loop())
    await asyncio.sleep(1)
    assert not living


async def returns_before_its_job():
    ThreadPoolExecutor(1).submit(fail_late)


async def asks_in_a_callback():
    ThreadPoolExecutor(1).submit(fail_late).add_done_callback(lambda job: job.exception())


async def leaves_a_generator():
    async def generating():
        try:
            yield
        finally:
            fail()

    generator = asyncio.get_running_loop().kept = generating()
    await anext(generator)


async def gives_its_job_up():
    with suppress(TimeoutError):
        await asyncio.wait_for(asyncio.to_thread(fail_late), 1)


@pytest.mark.parametrize(
    ("program", "named"),
    [
        (returns_before_its_job, [True]),
        (leaves_a_generator, [True]),
        (asks_in_a_callback, []),
        (gives_its_job_up, []),
        (hands_over, [True]),
        (asks_too_early, [True]),
        (relies_on_finalizers, [True]),
        (waits_in_a_thread, []),
    ],
)
def test_an_interleaved_program_has_it_for_a_future_that_it_drops(program, named):
    with intercepting(), recording() as record:
        assert run(program, DelayChooser(Schedule()), patience=10_000, limit=60).ending is None
    assert are_named(doubt.subject for doubt in record.doubts()) == named


class Lease:
    def __init__(self, *, is_in_a_cycle=False):
        self.owner = self if is_in_a_cycle else None

    def __del__(self):
        fail()


async def drops_a_lease():
    Lease()


async def drops_a_cycle():
    Lease(is_in_a_cycle=True)


async def fails_beside_a_lease():
    Lease()
    raise KeyError


async def crashes_beside_a_lease():
    with Host("owner"):
        Lease()
    Host("owner").crash()


@pytest.mark.parametrize(
    ("program", "named"),
    [
        (drops_a_lease, [True]),
        (drops_a_cycle, [True]),
        (fails_beside_a_lease, []),
        (crashes_beside_a_lease, []),
    ],
)
def test_a_run_that_ends_well_has_it_for_a_finalizer(program, named, monkeypatch):
    passed_on = []
    monkeypatch.setattr("sys.unraisablehook", lambda ignored: passed_on.append(ignored.exc_type))
    gc.collect()  # The cycle is to be in the youngest generation when the run ends.
    with intercepting(), recording() as record:
        run(program, DelayChooser(Schedule()), patience=10_000, limit=60)
    assert are_named(doubt.subject for doubt in record.doubts()) == named
    assert passed_on == [RuntimeError]


async def leaves_a_thread():
    Thread(target=fail_late).start()


def leaves_a_callback():
    ThreadPoolExecutor(1).submit(time.sleep, 500).add_done_callback(lambda _: time.sleep(500))


def exits_before_its_thread():
    Thread(target=time.sleep, args=[500]).start()
    raise SystemExit


async def leaves_a_daemon():
    Thread(target=fail_late, daemon=True).start()


async def leaves_a_job_of_a_job():
    pool = ThreadPoolExecutor(1)
    pool.submit(lambda: (time.sleep(1), pool.submit(fail_late)))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("program", "is_named"),
    [
        (leaves_a_thread, True),
        (leaves_a_job_of_a_job, True),
        (leaves_a_callback, True),
        (exits_before_its_thread, True),
        (leaves_a_daemon, False),
        (asks_in_a_callback, False),
        (waits_in_a_thread, False),
    ],
)
def test_a_thread_that_had_no_time_to_raise_is_a_limit(program, is_named):
    found = api.interleave(program, schedules=20, workers=1)
    assert "nothing found" in repr(found)
    assert any(x.kind is OmissionKind.UNFINISHED_THREAD for x in found.omissions) == is_named


@pytest.mark.slow
@pytest.mark.parametrize(
    ("program", "is_named"),
    [(leaves_a_thread, True), (leaves_a_job_of_a_job, True), (waits_in_a_thread, False)],
)
def test_so_is_one_that_outlives_an_adapter(program, is_named):
    assert bool(left_by(closing_with(program), OmissionKind.UNFINISHED_THREAD)) == is_named


async def awaits_its_job():
    async def work():
        await asyncio.to_thread(time.sleep, 0.2)

    await asyncio.create_task(work())


@pytest.mark.slow
def test_a_run_that_an_injected_cancellation_has_ended_has_no_such_limit():
    found = api.interleave(awaits_its_job, faults=["cancel"], schedules=30, workers=1)
    assert OmissionKind.UNFINISHED_THREAD not in {one.kind for one in found.omissions}


@pytest.mark.slow
@pytest.mark.parametrize("then", ["left", "retrieved", "crashed", "survived"])
@pytest.mark.parametrize("way", [*WAYS, "create_task"])
def test_a_node_with_sockets_has_it_unless_it_is_excused(way, then):
    begin = WAYS.get(way, lambda loop: loop.create_task(failing()))

    class Keeper(SocketNode):
        async def start(self):
            self.future = None

        async def request(self, request):
            if self.future:
                await retrieve(self.future)
            else:
                self.future = begin(asyncio.get_running_loop())

        def state(self):
            return {}

    with driven(Keeper, survives=["RuntimeError"] * (then == "survived")) as driver:
        driver.ask("a")
        if then == "retrieved":
            driver.ask("a")
        if then == "crashed":
            driver.crash("a")
    assert not driver.panics
    assert are_named(driver.unretrieved) == ([True] if then == "left" else [])


@pytest.mark.parametrize(
    "join", [asyncio.wait, lambda tasks: asyncio.gather(*tasks, return_exceptions=True)]
)
def test_a_node_may_still_wait_for_the_other_tasks_of_a_broadcast(join):
    class Broadcaster(SocketNode):
        async def start(self): ...

        async def request(self, request):
            await join([asyncio.create_task(failing()), asyncio.create_task(asyncio.sleep(9))])

        def state(self):
            return {}

    with driven(Broadcaster) as driver:
        driver.ask("a")
    assert not driver.panics
    assert not driver.unretrieved


async def careful_host():
    task = asyncio.create_task(failing())
    gathered = asyncio.gather(failing())
    await asyncio.sleep(1)
    await retrieve(task)
    await retrieve(gathered)


async def with_careful_host():
    await asyncio.wait([asyncio.create_task(careful_host())])


@pytest.mark.slow
def test_a_host_may_be_killed_before_it_asks():
    found = api.interleave(with_careful_host, faults=["kill=careful_host"], schedules=50, workers=1)
    assert "nothing found" in repr(found)
    assert not any(omission.is_doubt for omission in found.omissions)
