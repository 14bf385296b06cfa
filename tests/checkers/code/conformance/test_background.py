"""Code with tasks and threads: what they raise, what is pending, and sessions without `fork`."""

from __future__ import annotations

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest

from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.harness import Control, StepRefused, check_adapter
from quorate.harness.conformance import walk
from quorate.harness.coroutines.background import BackgroundTasks, watching
from quorate.harness.judgement import CodeGrade, of_correct
from quorate.harness.replay import replay
from quorate.language import Node, Nodes, Set, Spec, empty, instantiate, request, require, timeout
from quorate.traces import Outcome
from quorate.traces.trace import TraceMeta


class Raffle(Spec):
    """The first player to enter wins."""

    players: Nodes
    entered: Set[Node] = empty()
    winners: Set[Node] = empty()

    @request
    def enter(self, player: Node) -> None:
        require(player not in self.entered)
        self.entered.add(player)
        if not self.winners:
            self.winners.add(player)


RAFFLE = instantiate(Raffle, {"players": 2})


class Desk:
    """A correct adapter and session. `then(session, player)` is awaited at the end of a step."""

    control = Control.IN_PROCESS

    def __init__(self, then=None):
        self.then = then
        self.entered = set()
        self.winners = set()

    def start(self, parameters, flaws):
        return type(self)(self.then)

    def draw(self, player):
        self.entered.add(player)
        self.winners = self.winners or {player}

    async def apply(self, label, before, after):
        (player,) = dict(label.parameters).values()
        self.draw(player)
        if self.then is not None:
            await self.then(self, player)

    def project(self):
        return {"entered": self.entered, "winners": self.winners}

    def close(self): ...


def fail():
    raise KeyError("no receipt")


async def failing(delay=0):
    await asyncio.sleep(delay)
    fail()


def soon(*arguments):
    return asyncio.get_running_loop().call_later(*arguments)


def finished_job():
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(int)


def run_thread(target):
    thread = threading.Thread(target=target)
    thread.start()
    thread.join()


def doing(start):
    """An adapter that starts some work in each step, and keeps a reference to it."""

    async def then(desk, player):
        desk.work = start()

    return Desk(then)


def replayed(trace, adapter):
    return replay(trace, RAFFLE.reference(), adapter, ir=RAFFLE.ir, universe=RAFFLE.universe)


@pytest.fixture
def patient(monkeypatch):
    """A slow machine changes no outcome. Waits still end when the work does."""
    monkeypatch.setattr("quorate.harness.lockstep.session_run.SHORT_WAIT", 5)


RAISING = {
    "task": lambda: asyncio.create_task(failing()),
    "task after the last step": lambda: asyncio.create_task(failing(0.01)),
    "gather": lambda: asyncio.gather(failing(), asyncio.sleep(0)),
    "shield": lambda: asyncio.shield(failing()),
    "executor": lambda: asyncio.get_running_loop().run_in_executor(None, fail),
    "callback": lambda: soon(0, fail),
    "thread": lambda: run_thread(fail),
    "pool": lambda: ThreadPoolExecutor(1).submit(fail),
    "callback of a job": lambda: finished_job().add_done_callback(lambda _: fail()),
    "wrapped job": lambda: asyncio.wrap_future(ThreadPoolExecutor(1).submit(fail)),
    "task from a thread": lambda: asyncio.run_coroutine_threadsafe(
        failing(), asyncio.get_running_loop()
    ),
    "timer thread": lambda: threading.Timer(0.01, fail).start(),
}


@pytest.mark.slow
@pytest.mark.parametrize("kind", RAISING)
def test_background_work_that_raises_fails_the_run(kind, patient):
    adapter = doing(RAISING[kind])
    found = conform(RAFFLE, adapter)
    assert found.agreement is ConformanceVerdict.DIVERGED
    group = found.groups[0]
    assert "raised KeyError: 'no receipt' (test_background.py:" in group.first.reason
    result = replayed(group.trace, adapter)
    assert result.outcome is Outcome.RAISED
    flawed = TraceMeta("Raffle", flaws=("any",), property="any")
    assert of_correct(flawed, result).mark is CodeGrade.BAD


def test_random_walks_fail_too_and_leave_python_as_it_was():
    before = threading.excepthook, threading.Thread.start, asyncio.BaseEventLoop.create_task
    _, result = check_adapter(doing(RAISING["task"]), RAFFLE.reference(), ir=RAFFLE.ir)
    assert result.outcome is Outcome.RAISED
    assert before == (
        threading.excepthook,
        threading.Thread.start,
        asyncio.BaseEventLoop.create_task,
    )


def test_a_task_on_the_adapters_own_loop_is_watched():
    class Own(Desk):
        def apply(self, label, before, after):
            asyncio.run(super().apply(label, before, after))

    async def then(desk, player):
        await asyncio.wait([asyncio.create_task(failing())])

    assert conform(RAFFLE, Own()).agreement is ConformanceVerdict.CONFORMS
    assert conform(RAFFLE, Own(then)).groups[0].first.outcome is Outcome.RAISED


@pytest.mark.slow
@pytest.mark.parametrize("turns", range(5))
def test_an_exception_that_is_handled_is_no_failure_wherever_the_step_ends(turns):
    async def supervise():
        try:
            await asyncio.gather(failing())
        except KeyError:
            return

    async def then(desk, player):
        desk.work = asyncio.create_task(supervise())
        for _ in range(turns):
            await asyncio.sleep(0)

    assert conform(RAFFLE, Desk(then)).agreement is ConformanceVerdict.CONFORMS


def test_an_exception_of_a_pool_that_is_read_is_no_failure():
    async def then(desk, player):
        with suppress(KeyError):
            await asyncio.to_thread(fail)
        with suppress(KeyError), ThreadPoolExecutor(1) as pool:
            pool.submit(fail).result()
        job = asyncio.run_coroutine_threadsafe(failing(), asyncio.get_running_loop())
        with suppress(KeyError):
            await asyncio.wrap_future(job)

    assert conform(RAFFLE, Desk(then)).agreement is ConformanceVerdict.CONFORMS


def test_a_thread_that_raises_once_close_releases_it_fails_the_run():
    class Closing(Desk):
        def close(self):
            run_thread(fail)

    found = conform(RAFFLE, Closing())
    assert found.agreement is ConformanceVerdict.DIVERGED
    assert replayed(found.groups[0].trace, Closing()).outcome is Outcome.RAISED


@pytest.mark.filterwarnings("ignore::pytest.PytestUnhandledThreadExceptionWarning")
def test_a_thread_of_a_closed_session_is_not_blamed_on_the_next():
    released = threading.Event()
    first = BackgroundTasks()
    second = BackgroundTasks()
    thread = threading.Thread(target=lambda: released.wait() and fail())
    with watching():
        first.enter()
        thread.start()
        first.leave()
        second.enter()
        released.set()
        thread.join()
    assert second.raised() == ""


@pytest.mark.slow
def test_a_dead_task_is_blamed_for_the_call_that_waits_for_it():
    async def then(desk, player):
        desk.work = asyncio.create_task(failing())
        await asyncio.Event().wait()

    trace = walk(RAFFLE.reference(), RAFFLE.ir, TraceMeta("Raffle"), steps=1, seed=0)
    on = {"ir": RAFFLE.ir, "universe": RAFFLE.universe, "step_limit": 2}
    assert replay(trace, RAFFLE.reference(), Desk(then), **on).outcome is Outcome.RAISED


def test_pending_work_is_named_and_ends_with_its_session():
    running = []
    gate = threading.Event()

    async def remind(desk):
        running.append(desk)
        try:
            await asyncio.sleep(3600)
        finally:
            running.remove(desk)

    def guard():
        gate.wait()

    async def then(desk, player):
        assert set(running) <= {desk}
        desk.work = asyncio.create_task(remind(desk)), soon(3600, fail)
        threading.Thread(target=guard, daemon=True).start()

    found = conform(RAFFLE, Desk(then))
    gate.set()
    assert found.agreement is ConformanceVerdict.CONFORMS
    names = {one.partition(" (test_background.py:")[0] for one in found.comparison.pending}
    assert names >= {"task remind", "timer fail", "thread guard"}


async def second_winner(desk, player):
    async def later():
        await asyncio.sleep(0.05)
        desk.winners.add(player)

    desk.work = asyncio.create_task(later())


@pytest.mark.slow
def test_a_write_after_the_last_step_diverges_unless_the_spec_has_steps_for_time():
    class Timed(Raffle):
        @timeout
        def tick(self) -> None:
            require(len(self.winners) > 1)

    group = conform(RAFFLE, Desk(second_winner)).groups[0]
    assert group.first.fields == ("winners",)
    assert "task later (test_background.py:" in group.first.reason
    assert replayed(group.trace, Desk(second_winner)).outcome is not Outcome.REPRODUCED
    timed = instantiate(Timed, {"players": 2})
    assert conform(timed, Desk(second_winner)).agreement is ConformanceVerdict.CONFORMS


class Queued(Desk):
    """Correct: a task, which the constructor starts, takes the players from a queue."""

    def __init__(self, then=None):
        super().__init__()
        self.queue = asyncio.Queue()
        self.waiting = 0
        self.work = asyncio.create_task(self.serve())

    async def serve(self):
        while player := await self.queue.get():
            await asyncio.sleep(0.001)
            super().draw(player)
            self.waiting -= 1

    def draw(self, player):
        self.waiting += 1
        self.queue.put_nowait(player)


class Quiet(Queued):
    def quiet(self):
        return not self.waiting


class Starting(Desk):
    def start(self, parameters, flaws):
        return self.then()


def test_a_state_that_was_read_too_early_is_no_divergence(patient):
    found = conform(RAFFLE, Starting(Queued))
    assert found.agreement is ConformanceVerdict.INCONCLUSIVE
    assert "still running: task Queued.serve" in found.groups[0].first.reason
    assert conform(RAFFLE, Starting(Quiet)).agreement is ConformanceVerdict.CONFORMS


def test_a_pending_task_does_not_excuse_a_wrong_state():
    class Generous(Queued):
        def draw(self, player):
            self.entered.add(player)
            self.winners.add(player)

    assert conform(RAFFLE, Starting(Generous)).agreement is ConformanceVerdict.DIVERGED


def test_a_plain_method_that_needs_the_loop_is_named_with_the_cure():
    class Plain(Desk):
        def apply(self, label, before, after):
            asyncio.get_event_loop()

    reason = conform(RAFFLE, Plain()).groups[0].first.reason
    assert "(test_background.py:" in reason
    assert "async def" in reason


def test_forbidden_steps_get_a_session_of_their_own_one_at_a_time():
    port = threading.Lock()

    class Alone(Desk):
        def begin(self, initial):
            assert port.acquire(blocking=False)

        def draw(self, player):
            if player in self.entered:
                self.twice(player)
            super().draw(player)

        def twice(self, player):
            raise StepRefused("has entered")

        def close(self):
            port.release()

    class Careless(Alone):
        def twice(self, player):
            if self.entered == self.winners:
                fail()
            self.winners.add(player)

    found = conform(RAFFLE, Alone(), beyond=True)
    assert (found.agreement, found.forbidden.refused) == (ConformanceVerdict.CONFORMS, {"enter": 6})
    found = conform(RAFFLE, Careless(), beyond=True)
    assert found.agreement is ConformanceVerdict.DIVERGED
    outcomes = [one.first.outcome for one in found.groups]
    assert outcomes == [Outcome.UNEXPECTED_EFFECT, Outcome.ADAPTER_ERROR]
