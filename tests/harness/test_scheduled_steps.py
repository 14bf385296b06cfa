"""One step on the scheduled loop: when it ends, and what becomes of work after its answer."""

import asyncio
import itertools
import math
import random
import subprocess
import sys
import threading
import time
import uuid
from collections import namedtuple
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Literal

import pytest

from quorate import api
from quorate.checkers.code.conformance import conform
from quorate.checkers.code.interleaving.running import run
from quorate.harness import Control
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.harness.event_loop.sessions import SessionDriver, quick_copy
from quorate.harness.lockstep.calls import InlineExecutor
from quorate.harness.lockstep.coverage import pending_work
from quorate.harness.lockstep.session_run import SessionRun
from quorate.harness.lockstep.setup import SessionSetup
from quorate.harness.lockstep.stops import ReplayStopped
from quorate.harness.replay import CodeReplay
from quorate.language import Spec, instantiate, parameter, request, require, within
from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.support.omissions import OmissionKind
from quorate.support.stalls import real_time
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.traces.trace import Outcome

__all__ = ["intercepted_once"]

ADD = Label("add", Kind.REQUEST, ())
Row = namedtuple("Row", "cells size")  # noqa: PYI024


class Counter:
    """Answers at once. Its worker then sleeps and adds, for each pair of `work`."""

    control = Control.SCHEDULED

    def __init__(self, *work):
        self.work = work
        self.count = 0
        self.inbox = asyncio.Queue()
        self.lock = asyncio.Lock()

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


def session_of(adapter):
    setup = SessionSetup(adapter, 1, ("count",), frozenset(), (), None, None, is_passive=False)
    return SessionRun(setup, InlineExecutor())


@pytest.fixture
def started():
    runs = []

    def start(adapter):
        runs.append(session_of(adapter))
        runs[-1].start({}, (), {"count": 0})
        return runs[-1]

    yield start
    assert [one.close() for one in runs] == [""] * len(runs)


@pytest.mark.slow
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


class Peer:
    def __init__(self, name):
        self.name = name


class Recorder(Counter):
    """Shows all that differs from run to run on plain asyncio."""

    def apply(self, label, before, after):
        peers = [Peer(name) for name in range(30)]
        futures = {asyncio.get_running_loop().create_future(): name for name in range(30)}
        orders = [one.name for one in set(peers)], [futures[one] for one in set(futures)]
        self.seen = orders, random.random(), uuid.uuid4(), time.monotonic()
        self.date = time.time()
        self.kept = peers, futures  # so that the next session gets other addresses


def test_a_session_repeats_exactly():
    adapters = [Recorder(), Recorder()]
    began = time.time()
    for adapter in adapters:
        session = session_of(adapter)
        session.start({}, (), {"count": 0})
        session.step(ADD, {"count": 0}, {"count": 0})
        assert session.close() == ""
    assert adapters[0].seen == adapters[1].seen
    assert began <= adapters[0].date <= time.time() + 2  # as a database or a certificate has it


@pytest.mark.slow
@pytest.mark.parametrize(("given", "used"), [("", "0"), ("7", "7")])
def test_the_command_fixes_the_order_of_sets_of_strings(tmp_path, monkeypatch, given, used):
    (tmp_path / "spec.py").write_text("import os; print('seed ' + os.environ['PYTHONHASHSEED'])")
    monkeypatch.setenv("PYTHONHASHSEED", given)
    command = [sys.executable, "-c", "from quorate.cli.main import main; main()", "conform"]
    ran = subprocess.run([*command, "spec.py"], cwd=tmp_path, capture_output=True, text=True)
    assert f"seed {used}" in ran.stdout + ran.stderr


def test_an_idle_worker_is_no_pending_work_but_one_that_sleeps_is(started):
    pending = []
    for adapter in (Counter((0, 1)), Counter((0, 1), (60, 0))):
        (session := started(adapter)).step(ADD, {"count": 0}, {"count": 1})
        pending.append([one.partition(" (")[0] for one in session.compared.pending])
    assert pending == [[], ["task Counter.serve"]]


class Beating(Counter):
    """Starts another heartbeat of each kind in each step."""

    def apply(self, label, before, after):
        self.count += 1
        self.work += (asyncio.create_task(self.beat(), name=f"beat of {self.count}"),)
        self.work += (asyncio.create_task(self.beat()),)
        threading.Thread(target=self.tick, daemon=True).start()

    async def beat(self):
        await asyncio.sleep(1e6)

    def tick(self):
        threading.Event().wait()


def test_pending_work_names_each_function_once(started):
    session = started(Beating())
    for count in range(3):
        session.step(ADD, {"count": count}, {"count": count + 1})
    (doubt,) = pending_work(session.compared.pending)
    assert [doubt.subject.count(name) for name in ("beat", "tick", "#")] == [1, 1, 0]


class Blocked(Counter):
    """Waits beside a heartbeat: for some seconds, or for ever."""

    async def apply(self, label, before, after):
        await (asyncio.sleep(*self.work) if self.work else asyncio.Event().wait())

    async def serve(self):
        while True:
            await asyncio.sleep(100)


def test_a_long_sleep_is_waited_for_and_a_step_that_blocks_is_refused(started):
    assert started(Blocked(5000)).step(ADD, {"count": 0}, {"count": 0}) == {"count": 0}
    with pytest.raises(ReplayStopped, match="it waits for ever"):
        started(Blocked()).step(ADD, {"count": 0}, {"count": 0})


class BackingOff(Blocked):
    async def apply(self, label, before, after):
        attempts, seconds = self.work
        for _ in range(attempts):
            await asyncio.sleep(seconds)


@pytest.mark.parametrize("work", [(30, 60), (3000, 1)])
def test_many_short_sleeps_are_waited_for(work, started):
    assert started(BackingOff(*work)).step(ADD, {"count": 0}, {"count": 0}) == {"count": 0}


@pytest.mark.slow
def test_a_step_that_retries_without_end_is_refused(started):
    with pytest.raises(ReplayStopped, match="it waits for ever"):
        started(BackingOff(10**9, 60)).step(ADD, {"count": 0}, {"count": 0})


class Signalled(Counter):
    """Waits for an event that a thread sets, through the loop's method that `work` names."""

    async def apply(self, label, before, after):
        ready = asyncio.Event()
        call = getattr(asyncio.get_running_loop(), *self.work)
        threading.Thread(target=call, args=(ready.set,)).start()
        await ready.wait()


def test_a_step_blocks_if_its_thread_does_not_wake_the_loop(started):
    state = {"count": 0}
    assert started(Signalled("call_soon_threadsafe")).step(ADD, state, state) == state
    with pytest.raises(ReplayStopped, match="it waits for ever"):
        started(Signalled("call_soon")).step(ADD, state, state)


class Pooled(Counter):
    """Each step has a job that fails. `reader` gets its future."""

    def __init__(self, reader):
        super().__init__()
        self.reader = reader

    def apply(self, label, before, after):
        with ThreadPoolExecutor(1) as pool:
            self.reader(pool.submit(lambda: 1 // self.count))


def read_on_the_loop(job):
    asyncio.wrap_future(job).add_done_callback(lambda future: future.exception())


def test_a_bug_in_a_job_fails_the_step_unless_it_is_read(started):
    state = {"count": 0}
    for reader in (lambda job: job.exception(), read_on_the_loop):
        assert started(Pooled(reader)).step(ADD, state, state) == state
    with pytest.raises(ReplayStopped, match="ZeroDivisionError"):
        started(Pooled(lambda job: None)).step(ADD, state, state)


def test_the_state_is_shown_in_a_copy():
    row = [1]
    record = Row([2], 3)
    state = {"a": {1: row}, "b": (row, record), "c": {peer := Peer("one")}}
    copied = quick_copy(state)
    row.append(0), record.cells.append(0), setattr(peer, "name", "")
    assert (copied["a"], copied["b"]) == ({1: [1]}, ([1], Row([2], 3)))
    assert [one.name for one in copied["c"]] == ["one"]


class Once(Spec):
    count: int = 0

    @request
    def add(self) -> None:
        require(self.count == 0)
        self.count += 1


class FreshCounter(Counter):
    def start(self, parameters, flaws):
        return Counter((0.5, 1)).start(parameters, flaws)


@pytest.mark.slow
@pytest.mark.parametrize(("beyond", "verdict"), [(False, "conforms"), (True, "diverged")])
def test_a_late_worker_conforms_with_a_doubt_unless_it_takes_a_forbidden_step(beyond, verdict):
    found = conform(instantiate(Once), FreshCounter(), beyond=beyond, stages=["transitions"])
    assert (found.agreement.value, found.comparison.early_answers) == (verdict, ("add",))
    assert OmissionKind.EARLY_ANSWER.of("add") in found.omissions(beyond=beyond)


class StuckCounter(Counter):
    threaded = True
    locks = [threading.Lock()]  # noqa: RUF012 - shared on purpose

    def start(self, parameters, flaws):
        return self

    def apply(self, label, before, after):
        with self.locks[0], self.locks[0]:
            self.count += 1


@pytest.mark.slow
def test_a_threaded_step_that_waits_for_a_lock_of_the_import_is_refused():
    found = conform(instantiate(Once), StuckCounter(), stages=["transitions"])
    assert found.agreement.value == "diverged"


def test_several_tasks_settle_at_once():
    counter = QuietCounter((0.001, 1))
    times = []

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


class Sleeper(Counter):
    async def apply(self, sleeps):
        for seconds in sleeps:
            await asyncio.sleep(seconds)


@pytest.mark.parametrize(
    ("steps", "ends"),
    [
        ([[330]] * 5, True),
        ([[1], [7200], [86_400], [86_400]], True),
        ([[1, 86_400]], True),
        ([[330], [100] * 100], True),
        ([[60] * 30], True),
        ([[330], itertools.repeat(100)], False),
    ],
)
def test_each_step_of_a_task_has_its_own_patience(steps, ends):
    async def lane(driver):
        for sleeps in steps:
            await driver.call("apply", sleeps)

    async def program():
        driver = SessionDriver(asyncio.get_running_loop())
        driver.session = Sleeper()
        await driver.finished([task := driver.spawn(lane(driver), "lane")])
        assert task.done() == ends
        task.cancel()

    assert run(program, DelayChooser(Schedule()), patience=math.inf, limit=60).ending is None


def test_the_clock_of_stalls_stays_real_within_a_run():
    async def program():
        await asyncio.sleep(10**6)
        seen.append(real_time())

    seen = [real_time()]
    assert run(program, DelayChooser(Schedule()), patience=math.inf, limit=60).ending is None
    seen.append(real_time())
    assert seen[0] <= seen[1] <= seen[2]


def test_a_random_name_that_an_earlier_session_has_taken_is_no_divergence(started, tmp_path):
    class Uploader(Counter):
        def apply(self, label, before, after):
            folder = tmp_path / str(uuid.uuid4())
            for _ in range(self.count + 1):
                folder.mkdir()
            self.count += 1

    first = started(Uploader())
    first.step(ADD, {"count": 0}, {"count": 1})
    with pytest.raises(ReplayStopped, match="FileExistsError"):
        first.step(ADD, {"count": 1}, {"count": 2})
    with pytest.raises(ReplayStopped, match="older than the session") as stopped:
        started(Uploader()).step(ADD, {"count": 0}, {"count": 1})
    assert stopped.value.outcome is Outcome.INCONCLUSIVE


class Either(Spec):
    count: int = 0

    @request
    def add(self, amount: Literal[1, 2]) -> None:
        require(self.count == 0)
        self.count += amount


@dataclass
class CarefulUploader:
    """Does nothing if its random name is taken."""

    control = Control.SCHEDULED
    folder: Path
    draw: Callable = random.random
    excess: int = 0
    count: int = 0

    def start(self, parameters, flaws):
        return replace(self)

    def apply(self, label, before, after):
        if not (file := self.folder / str(self.draw())).exists():
            file.touch()
            self.count = after["count"] + self.excess

    def project(self):
        return {"count": self.count}

    def close(self): ...


@pytest.mark.slow
@pytest.mark.parametrize("draw", [random.random, uuid.uuid4])
@pytest.mark.parametrize(("excess", "verdict"), [(0, "inconclusive"), (1, "diverged")])
def test_a_file_of_an_earlier_session_is_told_from_a_mistake(tmp_path, draw, excess, verdict):
    for _ in range(2):
        found = conform(instantiate(Either), CarefulUploader(tmp_path, draw, excess), workers=1)
        assert found.agreement.value == verdict
        assert ("seed 0" in found.groups[0].first.reason) is not bool(excess)


def test_a_lone_walk_is_repeated_before_a_later_stage_meets_its_file(tmp_path):
    found = conform(instantiate(Once), CarefulUploader(tmp_path), workers=1)
    assert (found.agreement.value, found.transitions.sessions) == ("inconclusive", 1)
    assert "seed 0" in str(found)


@pytest.mark.slow
@pytest.mark.parametrize(("excess", "outcome"), [(0, "inconclusive"), (1, "state_mismatch")])
def test_a_replay_tells_an_earlier_file_from_a_mistake(tmp_path, excess, outcome):
    instance = instantiate(Once)
    trace = conform(instance, CarefulUploader(tmp_path, excess=1), workers=1).groups[0].trace
    adapter = CarefulUploader(tmp_path, excess=excess)
    result = CodeReplay(trace, instance.ir, adapter, semantics=instance.evaluator()).with_doubts()
    assert result.outcome.value == outcome


class Growing(Spec):
    most: int = parameter(1)
    count: int = 0

    @request
    def add(self) -> None:
        within(self.count < self.most, "more")
        self.count += 1


class LateUploader(CarefulUploader):
    """Makes files only beyond the first instance."""

    def apply(self, label, before, after):
        if before["count"]:
            super().apply(label, before, after)
        else:
            self.count = after["count"]


@pytest.mark.slow
def test_a_larger_instance_is_not_blamed_for_an_earlier_file(tmp_path, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=4")
    monkeypatch.chdir(tmp_path)
    result = api.conform(Growing, against=LateUploader(tmp_path), workers=1, stages=["larger"])
    assert result.outcome == "inconclusive"
    assert "seed 0" in result.reason
