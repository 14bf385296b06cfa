"""Timers, retransmission and the log: rule by rule, and in the simulator."""

import pickle

import pytest

from quorate.api.catalog import registry
from quorate.checkers.code.simulation import InvariantMonitor
from quorate.harness.adapter import StepRefused
from quorate.harness.simulation import SETTLES, simulate
from quorate.implementations.batch import (
    BatchExecutor,
    BatchScheduler,
    JobStage,
    StageGraph,
    Task,
    WaitTimes,
)
from quorate.implementations.batch.adapters.restart import SelfSchedulingSession, adapter
from quorate.implementations.batch.core import MASTER
from quorate.implementations.batch.messages import (
    Alive,
    Assign,
    Attempt,
    Commit,
    Committed,
    Fence,
    FetchFailed,
    Finished,
    Joined,
    Lost,
    Order,
    Ping,
    Rename,
    Report,
    Run,
)
from quorate.implementations.batch.scheduler import TICK
from quorate.language import instantiate
from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.models.batch.restart import RestartingBatch
from quorate.runtime.contract import (
    DamagedRecordError,
    LocalError,
    Persist,
    Received,
    RemoteError,
    Send,
    SetTimer,
    TimedOut,
)
from quorate.tests.depth import by_depth

TASK = Task(0, 0)
FIRST = Attempt(TASK, "a", 0, 0)
BACKUP = Attempt(TASK, "b", 0, 1)
RUN = Order(1, Run(FIRST, frozenset(), True))
ONE_TASK = StageGraph((JobStage(1),))


def running(**patience):
    """A scheduler that has recovered: `a` has the only task, and `b` is free."""
    return BatchScheduler(
        ONE_TASK, [Joined("a"), Assign(TASK, "a"), Joined("b")], WaitTimes(**patience)
    )


def tick(core):
    return core.handle(TimedOut(TICK))


def report(core, number, outcome):
    return core.handle(Received(outcome.attempt.worker, Report(number, outcome)))


def test_records_precede_orders_and_a_worker_gets_one_task():
    core = BatchScheduler(StageGraph((JobStage(2),)))
    assert core.handle(Joined("a")) == [
        Persist(Joined("a")),
        Persist(Assign(TASK, "a")),
        Send("a", RUN),
    ]
    assert tick(core) == [SetTimer(TICK), Send("a", Ping()), Send("a", RUN)]


def test_orders_are_repeated_until_the_job_is_done():
    core = running()
    assert Send("a", RUN) in tick(core)
    report(core, 1, Finished(FIRST))
    for _ in range(6):  # a backup could not commit, so there is none
        assert tick(core)[3:] == [Send("a", Order(2, Commit(FIRST)))]
    report(core, 2, Committed(FIRST))
    assert tick(core) == report(core, 2, Committed(FIRST)) == []


def test_a_straggler_gets_a_backup():
    core = running(straggler=2)
    assert [Persist(Assign(TASK, "b", True)) in tick(core) for _ in range(3)] == [0, 1, 0]


def test_a_silent_worker_is_fenced_before_its_task_moves():
    core = running(silence=1)
    for fenced in ([], [Fence("a")], [Fence("a")]):
        assert [one for one in tick(core) if isinstance(one, Fence | Persist)] == fenced
        core.handle(Received("b", Alive()))
    assert Persist(Assign(TASK, "b")) in core.handle(Lost("a"))
    core.handle(Received("a", Alive()))
    assert list(core.workers) == ["b"]


def test_a_task_has_a_deadline():
    core = running(deadline=1)
    assert [Fence("a") in tick(core) for _ in range(2)] == [False, True]


def test_an_old_report_does_not_end_a_new_attempt_of_the_same_name():
    core = running()
    report(core, 1, Finished(FIRST))
    core.handle(Assign(TASK, "b", True))
    assert report(core, 3, Finished(BACKUP))
    core.handle(Assign(TASK, "b", True))
    assert not report(core, 3, Finished(BACKUP))
    assert BACKUP in core.master.in_progress


def test_a_failed_fetch_counts_once_its_source_is_fenced():
    core = running()
    failure = FetchFailed(FIRST, "b")
    assert report(core, 1, failure) == [Fence("b")]
    assert core.handle(Lost("c")) == [Persist(Lost("c"))]
    assert Persist(failure) in core.handle(Lost("b"))
    assert report(core, 1, failure) == []


def test_a_lost_worker_can_still_report_a_dead_source():
    core = running()
    core.handle(Lost("a"))
    assert report(core, 1, FetchFailed(FIRST, "b")) == [Fence("b")]


def test_a_flawed_executor_writes_in_two_steps():
    core = BatchExecutor(("non_atomic_final_write",))
    core.handle(Received(MASTER, RUN))
    core.handle(Finished(FIRST))
    _, reminder = core.handle(Received(MASTER, Order(2, Commit(FIRST))))
    assert Rename(FIRST) in core.handle(Received("a", reminder.message))


def test_the_adapter_keeps_workers_dead_and_blames_the_one_that_a_step_names():
    session = adapter.start({"workers": 3}, ())
    dead = ("worker1", "worker2")
    for name in dead:
        session.crash(name)
        with pytest.raises(StepRefused):
            session.restart(name)
    attempt = Attempt(Task(1, 0), "worker3", 0, 0)
    run = Run(attempt, frozenset(Attempt(TASK, name, 0, 0) for name in dead), True)
    source = session.translation.nodes["worker2"]
    session.label = Label("miss_input", Kind.DELIVER, (("source", source),))
    session.feed("worker3", Received(MASTER, Order(1, run)))
    assert session.sites["worker3"].outbox == [Report(1, FetchFailed(attempt, "worker2"))]


def test_an_executor_carries_out_each_order_once():
    core = BatchExecutor()
    commit = Received(MASTER, Order(2, Commit(FIRST)))
    assert [core.handle(Received(MASTER, RUN)) for _ in range(2)] == [[RUN.body], []]
    assert core.handle(Received(MASTER, Ping())) == [Send(MASTER, Alive())]
    assert core.handle(Finished(FIRST)) == core.handle(Received(MASTER, RUN))
    answer = Send(MASTER, Report(2, Committed(FIRST)))
    assert [core.handle(commit) for _ in range(2)] == [[Rename(FIRST), answer], [answer]]


@pytest.mark.parametrize(
    ("create", "event", "error"),
    [
        (running, Joined("a"), LocalError),
        (lambda: BatchScheduler(ONE_TASK, [Lost("a")]), Joined("a"), LocalError),
        (running, None, LocalError),
        (running, Received("b", Report(1, Finished(FIRST))), RemoteError),
        (running, Received("a", Report(1, Committed(FIRST))), RemoteError),
        (BatchExecutor, Finished(FIRST), LocalError),
        (BatchExecutor, Received(MASTER, Alive()), RemoteError),
        (BatchExecutor, Received(MASTER, Order(1, Commit(FIRST))), RemoteError),
    ],
)
def test_impossible_events_change_nothing(create, event, error):
    core = create()
    before = pickle.dumps(core)
    with pytest.raises(error):
        core.handle(event)
    assert pickle.dumps(core) == before


def test_impossible_starts():
    with pytest.raises(DamagedRecordError):
        BatchScheduler(ONE_TASK, [Assign(Task(0, 1), "a")])
    with pytest.raises(LocalError):
        WaitTimes(silence=0)


def simulated(seeds, flaws=(), **parameters):
    claims = registry.find("batch-restart").outside
    sizes = {"workers": 8, "partitions": 3, **parameters}
    instance = instantiate(RestartingBatch, sizes, flaws, claims)
    judge = InvariantMonitor(instance.ir, instance.universe)
    for seed in seeds:
        yield simulate(instance, adapter, seed=seed, events=200, watch=judge, settle=True)


@pytest.mark.slow
def test_simulated_jobs_end(monkeypatch):
    seeds = by_depth(4, 60)
    ended = []
    monkeypatch.setattr(SelfSchedulingSession, "close", lambda self: ended.append(self))
    for run in simulated(range(seeds), stages=3, narrow_stage=2):
        assert run.violated is None, run.log()
    done = [one for one in ended if one.master().done]  # in the others, all workers died
    assert len(done) >= seeds / 2
    assert any(one.sites[MASTER].crashes and one.master().lost for one in done)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flaw", "violated"),
    [
        ("every_attempt_commits", "committed_once"),
        ("non_atomic_final_write", "output_is_whole"),
        ("reduce_mixes_attempts", "one_execution"),
    ],
)
def test_simulation_finds(flaw, violated):
    seeds = [24, *range(200)]  # the first is known to show the rarest of the flaws
    assert violated in (run.violated for run in simulated(seeds, [flaw], deterministic=False))


def test_simulation_misses_the_timer(monkeypatch):
    monkeypatch.setattr(BatchScheduler, "start", lambda self: [])
    assert SETTLES in (run.violated for run in simulated(range(20), stages=3, narrow_stage=2))
