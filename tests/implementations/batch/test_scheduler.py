"""The cores against the spec, on random lineages beyond it, and on real processes."""

import copy
import random

import pytest
from typer.testing import CliRunner

from quorate.cli.commands.table import app
from quorate.implementations.batch import BatchMaster, JobStage, StageGraph, Task, processes
from quorate.implementations.batch.jobs import JOBS
from quorate.implementations.batch.messages import (
    Assign,
    Attempt,
    Commit,
    Committed,
    FetchFailed,
    Finished,
    Lost,
)
from quorate.runtime.contract import LocalError, ProtocolError, Received
from quorate.tests.depth import shallow_cases, when_deep


@pytest.mark.slow
@shallow_cases("--set workers=1 -*")
@pytest.mark.parametrize(
    "options",
    [
        "--set max_crashes=0",
        "--set workers=1 --set max_backups=0 --set deterministic=false",
        "--set workers=1 --set max_backups=0 --set partitions=2 --set narrow_stage=1",
        *when_deep(
            "--set max_backups=0",
            "--set max_backups=0 --beyond",
            "--set max_backups=0 --set deterministic=false",
            "--time-limit 600",
        ),
    ],
)
def test_every_edge(options, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    command = f"conform batch --instance map-reduce --against batch --workers 1 {options}"
    result = CliRunner().invoke(app, command)
    assert result.exit_code == 0, result.output


@pytest.mark.slow
@pytest.mark.parametrize(
    "options",
    [
        "--set workers=1",
        *when_deep("--beyond --time-limit 600", "--set max_backups=1 --set max_crashes=0"),
    ],
)
def test_every_edge_with_restarts(options, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    command = "conform batch-restart --instance two-workers --against batch-restart --workers 1"
    result = CliRunner().invoke(app, f"{command} {options}")
    assert result.exit_code == 0, result.output


def random_lineage(rng):
    stages = []
    for number in range(rng.randint(1, 6)):
        size = rng.randint(1, 4)
        parents = rng.sample(range(number), min(number, 2))
        narrow = tuple(one for one in parents if stages[one].partitions == size)
        stages.append(JobStage(size, tuple(set(parents) - set(narrow)), narrow, rng.random() < 0.7))
    return StageGraph(tuple(stages))


def run_at_random(seed, flaws=()):
    rng = random.Random(seed)
    lineage = random_lineage(rng)
    master = BatchMaster(lineage, flaws)
    live = list("abcdef")
    orders = []
    events = []
    shared = set()
    read = {}
    final = {}
    for _ in range(5000):
        if assign := master.suggest(rng.choice(live)):
            orders += master.handle(assign)
        if len(live) > 1 and rng.random() < 0.05:
            events.append(Lost(live.pop(rng.randrange(len(live)))))
        if events and rng.random() < 0.5:
            orders += master.handle(events.pop(rng.randrange(len(events))))
        elif orders and (send := orders.pop(rng.randrange(len(orders)))).to in live:
            order = send.message
            attempt = send.message.attempt
            if isinstance(order, Commit):
                final[attempt.task] = attempt
                answer = Committed(attempt)
            elif dead := {one.worker for one in order.inputs - shared} - set(live):
                answer = FetchFailed(attempt, min(dead))
            else:
                for one in order.inputs:
                    first = read.setdefault(one.task, one)
                    assert first == one or lineage.stages[one.task.stage].deterministic
                shared |= {attempt} if order.shared else set()
                answer = Finished(attempt)
            events.append(Received(send.to, answer))
        if master.done and not orders and not events:
            break
    assert master.done
    assert final == {task: one for task, one in master.completed.items() if lineage.is_result(task)}


@pytest.mark.slow
def test_random_jobs_end_with_the_recorded_files():
    for seed in range(100):
        run_at_random(seed)


@pytest.mark.slow
@pytest.mark.parametrize(
    "flaw", ["every_attempt_commits", "reduce_mixes_attempts", "completed_map_not_reexecuted"]
)
def test_random_jobs_notice(flaw):
    with pytest.raises(AssertionError):
        [run_at_random(seed, [flaw]) for seed in range(100)]


def test_only_needed_partitions_are_computed_again():
    left = {Task(1, 0)}
    assert StageGraph((JobStage(2), JobStage(2, narrow=(0,)))).missing(left) == [
        Task(0, 1),
        Task(1, 1),
    ]
    assert len(StageGraph((JobStage(2), JobStage(2, wide=(0,)))).missing(left)) == 3


@pytest.mark.parametrize(
    "stages", [(), (JobStage(0),), (JobStage(1, (0,)),), (JobStage(1), JobStage(2, narrow=(0,)))]
)
def test_impossible_lineages(stages):
    with pytest.raises(LocalError):
        StageGraph(stages)


def test_impossible_events_change_nothing():
    master = BatchMaster(StageGraph((JobStage(1),)))
    attempt = Attempt(Task(0, 0), "a", 0, 0)
    master.handle(Assign(attempt.task, "a"))
    before = copy.deepcopy(vars(master))
    for event in (
        Assign(Task(0, 1), "a"),
        Received("a", Committed(attempt)),
        Received("b", Finished(attempt)),
        None,
    ):
        with pytest.raises(ProtocolError):
            master.handle(event)
        assert vars(master) == before


def test_jobs_read_bytes(tmp_path):
    (path := tmp_path / "in").write_bytes(b"\xef\xbb\xbfk\tv\r\nk")
    assert JOBS["wordcount"].sequential([path], 1) == [b"k\t1\nv\t1\n\xef\xbb\xbfk\t1\n"]
    assert JOBS["join"].sequential([path, path], 1) == [b"k\t\t\n\xef\xbb\xbfk\tv\r\tv\r\n"]


def test_splits_have_each_line_once(tmp_path):
    (path := tmp_path / "in").write_bytes(b"a\n\nlong line\nb\nc")
    for splits in range(1, 20):
        keys = [key for one in range(splits) for key, _ in JOBS["join"].mapped(path, one, splits)]
        assert keys == [b"a", b"", b"long line", b"b", b"c"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("job", "lines"),
    [
        ("wordcount", [b"j\t1", b"k\t3", b"x\t2", b"y\t1", b"\xff\t1"]),
        ("join", [b"k\tx\t\xff", b"k\ty\t\xff"]),
    ],
)
def test_jobs_survive_killed_processes(job, lines, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "a").write_bytes(b"k\tx\nj\tx\nk\ty\n")
    (tmp_path / "b").write_bytes(b"k\t\xff")
    assert processes.main(f"{job} a b --output out --kill 2 --compare".split()) == 0
    assert "2 workers killed" in capsys.readouterr().out
    written = b"".join(one.read_bytes() for one in (tmp_path / "out").iterdir())
    assert sorted(written.splitlines()) == lines
