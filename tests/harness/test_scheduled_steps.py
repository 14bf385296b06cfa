"""One step on the scheduled loop: when it ends, and what becomes of work after its answer."""

import asyncio
import math

import pytest

from quorate.checkers.code.interleaving.running import run
from quorate.harness import Control
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.harness.event_loop.sessions import SessionDriver
from quorate.harness.lockstep.session_run import InlineExecutor, ReplayStopped, SessionRun
from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.traces.trace import Outcome

__all__ = ["intercepted_once"]

ADD = Label("add", Kind.REQUEST, ())


class Counter:
    """Answers at once. Its worker then sleeps and adds, for each pair of `work`."""

    control = Control.SCHEDULED

    def __init__(self, *work):
        self.work, self.count, self.inbox, self.lock = work, 0, asyncio.Queue(), asyncio.Lock()

    def start(self, parameters, flaws):
        self.worker = asyncio.create_task(self.serve())
        return self

    async def serve(self):
        while await self.inbox.get():
            async with self.lock:
                for seconds, amount in self.work:
                    await asyncio.sleep(seconds)
                    self.count += amount

    def apply(self, label, before, after):
        self.inbox.put_nowait(label)

    def project(self):
        return {"count": self.count}

    def close(self): ...


class QuietCounter(Counter):
    def quiet(self):
        return self.inbox.empty() and not self.lock.locked()


@pytest.fixture
def started():
    runs = []

    def start(adapter):
        runs.append(SessionRun(adapter, ("count",), InlineExecutor(), 1))
        runs[-1].start({}, (), {"count": 0})
        return runs[-1]

    yield start
    assert [one.close() for one in runs] == [""] * len(runs)


@pytest.mark.parametrize(
    ("adapter", "early"),
    [
        (Counter((0, 1)), set()),
        (Counter((0.5, 0), (0.5, 1)), {"add"}),
        (QuietCounter((30, 1)), {"add"}),
    ],
)
def test_work_after_the_answer_agrees_and_is_noted(started, adapter, early):
    session = started(adapter)
    assert session.step(ADD, {"count": 0}, {"count": 1}) == {"count": 1}
    assert session.compared.early == early


def test_a_step_that_never_agrees_shows_the_state_right_after_it(started):
    with pytest.raises(ReplayStopped) as stopped:
        started(Counter((0, 2), (1, 5), (3, -6))).step(ADD, {"count": 0}, {"count": 1})
    assert stopped.value.outcome is Outcome.STATE_MISMATCH
    assert stopped.value.differences[0].right == ("2",)


def test_time_does_not_undo_a_forbidden_step(started):
    with pytest.raises(ReplayStopped, match="the spec does not allow add"):
        started(Counter((0, 1), (1, -1))).attempt(ADD, {"count": 0}, lambda shown: False)


def test_several_tasks_settle_at_once():
    counter, times = QuietCounter((0.001, 1)), []

    async def lane(driver):
        for _ in range(2):
            await driver.call("apply", ADD, {}, {})
            await driver.settle()
            times.append(driver.loop.time() - driver.loop.scheduler.began)

    async def program():
        driver = SessionDriver(asyncio.get_running_loop())
        await driver.start(counter, {}, ())
        await driver.finished([driver.spawn(lane(driver), name) for name in "ab"])

    assert run(program, DelayChooser(Schedule()), patience=math.inf, limit=60).ending is None
    assert (counter.count, len(times)) == (4, 4)
    assert max(times) < 0.01
