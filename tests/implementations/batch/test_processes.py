"""Real workers that hang, and a master that fails."""

from pathlib import Path

import pytest

from quorate.implementations.batch import processes
from quorate.implementations.batch.jobs import JOBS, MapReduceJob
from quorate.tests.depth import by_depth

COMMAND = "wordcount in --output out --workers 1 --compare"


@pytest.fixture(autouse=True)
def _input(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("in").write_text("".join(f"{one % 17}\n" for one in range(99)))


def status(options=""):
    try:
        return processes.main(f"{COMMAND} {options}".split())
    except SystemExit as stop:
        return stop.code


def interrupt_after_a_commit(monkeypatch):
    wait = processes.WorkerPool._wait

    def interrupted(self):
        if any(task.stage for task in self.master.completed):
            raise KeyboardInterrupt
        wait(self)

    with monkeypatch.context() as patch:
        patch.setattr(processes.WorkerPool, "_wait", interrupted)
        assert status() == 130


def test_a_resumed_job_keeps_its_committed_files(monkeypatch, capsys):
    interrupt_after_a_commit(monkeypatch)
    written = Path("out/part-00000").stat().st_mtime_ns
    assert [status(), status("--resume --partitions 5"), status("--resume")] == [2, 1, 0]
    assert "7 attempts, 0 backups, 0 workers killed\nthe output equals" in capsys.readouterr().out
    assert Path("out/part-00000").stat().st_mtime_ns == written
    assert [one.name for one in Path("out").glob("_*")] == ["_SUCCESS"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "damage",
    [
        lambda: Path("in").write_text("other"),
        lambda: Path("out/part-00000").unlink(),
        lambda: Path("out/_temporary/log").write_text("no log" * 100),
    ],
)
def test_a_damaged_job_does_not_succeed(damage, monkeypatch):
    interrupt_after_a_commit(monkeypatch)
    damage()
    assert status("--resume") == 1
    assert not Path("out/_SUCCESS").exists()


@pytest.mark.slow
def test_a_frozen_worker_is_replaced(capsys):
    assert status("--hang 1 --kill 1 --silence 3") == 0
    assert "1 workers killed, 1 hung" in capsys.readouterr().out


@pytest.mark.slow
def test_a_job_that_always_raises_is_given_up(monkeypatch, capsys):
    monkeypatch.setitem(JOBS, "wordcount", MapReduceJob(abs, max))
    deaths = by_depth(3, processes.MAX_DEATHS)
    monkeypatch.setattr(processes, "MAX_DEATHS", deaths)
    assert status() == 1
    assert f"{deaths} workers died" in capsys.readouterr().err


@pytest.mark.parametrize(
    "options", ["--hang -1", "--silence 0", "--deadline 0", "--kill 5", "--kill -1", "--workers 0"]
)
def test_impossible_options(options):
    assert status(options) == 2
    assert not Path("out").exists()
