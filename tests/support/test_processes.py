"""Workers: results, failures, time limits, Ctrl-C and the death of the parent."""

from __future__ import annotations

import fcntl
import itertools
import multiprocessing
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest

from quorate.harness.lockstep.calls import ThreadExecutor
from quorate.harness.lockstep.stops import ReplayStopped
from quorate.support import lifeline
from quorate.support.limits import Deadline, LimitReached
from quorate.support.processes import ProcessDied, ProcessPool, apart, shared
from quorate.tests.forks import unsafe_forks

BUSY = """
import fcntl, os, time

def busy(*_):
    with open(f"new-{os.getpid()}", "w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        os.rename(file.name, f"of-{os.getpid()}")
        while True:
            time.sleep(0.01)
"""

WAYS = {
    "workers": "list(ProcessPool(2).run(busy, [1, 2]))",
    "nested workers": "list(ProcessPool().run(lambda _: [*ProcessPool(2).run(busy, [1, 2])], [1]))",
    "a program": """
import sys
from quorate.support import programs
programs.run([sys.executable, "-m", "busy"])
""",
    "an errand": """
from quorate.checkers.specs.explorer.jit.background import SubprocessCall
SubprocessCall("busy:busy", b"").answer()
""",
}


def until(so: Callable[[], bool], seconds: float = 60.0) -> bool:
    """Wait until something is so; False where it takes too long."""
    end = time.monotonic() + seconds
    while not so():
        if time.monotonic() > end:
            return False
        time.sleep(0.02)
    return True


def ended(file: Path) -> bool:
    """Return True if the process that locked the file has ended."""
    with open(file) as other:
        try:
            fcntl.flock(other, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
    return True


@pytest.mark.slow
@pytest.mark.parametrize("ctrl_c", [False, True])
@pytest.mark.parametrize("way", WAYS)
def test_no_child_outlives_its_parent(tmp_path: Path, way: str, ctrl_c: bool) -> None:
    (tmp_path / "busy.py").write_text(BUSY + "\nif __name__ == '__main__':\n    busy()\n")
    code = f"from busy import busy\nfrom quorate.support.processes import ProcessPool\n{WAYS[way]}"
    words = [sys.executable, "-c", code]
    expected = 2 if "workers" in way else 1
    with subprocess.Popen(words, cwd=tmp_path, start_new_session=True) as parent:
        try:
            assert until(lambda: len(list(tmp_path.glob("of-*"))) == expected)
            if ctrl_c:
                os.killpg(parent.pid, signal.SIGINT)
                assert parent.wait(60) == -signal.SIGINT
        finally:
            parent.kill()
    assert until(lambda: all(map(ended, tmp_path.glob("of-*"))))


@pytest.mark.slow
@pytest.mark.parametrize(("reuse", "processes"), [(False, 6), (True, 2)])
def test_ordered_results_of_endless_tasks(tmp_path: Path, reuse: bool, processes: int) -> None:
    def work(number: int) -> int:
        (tmp_path / str(number)).touch()
        assert number or until((tmp_path / "3").exists)  # the first task is overtaken
        return os.getpid()

    run = ProcessPool(2, ordered=True, reuse=reuse).run(work, itertools.count())
    pids = {one.task: one.result() for one in itertools.islice(run, 6)}
    run.close()
    assert list(pids) == list(range(6))
    assert len(set(pids.values())) == processes
    assert not multiprocessing.active_children()


@pytest.mark.slow
@pytest.mark.parametrize("reuse", [False, True])
def test_a_failure_affects_one_task(reuse: bool, capfd: pytest.CaptureFixture[str]) -> None:
    tasks = {
        "print('one\\ntwo'), os._exit(7)": "ProcessDied('exit status 7')",
        "signal.raise_signal(signal.SIGTERM)": "ProcessDied('signal SIGTERM')",
        "signal.raise_signal(signal.SIGINT)": "None",
        "{}[1]": "KeyError(1)",
        "exec('class Local(Exception): pass\\nraise Local(1)', {})": "RuntimeError('Local: 1')",
        "signal.pause()": "LimitReached('the time limit was reached')",
        "6 * 7": "None",
    }
    pool = ProcessPool(
        2, True, reuse, capture=True, time_limit=lambda task: 0 if "pause" in task else 60
    )
    found = list(pool.run(lambda task: eval(task, globals()), tasks))
    assert {one.task: repr(one.error) for one in found} == tasks
    assert isinstance(found[0].error, ProcessDied)
    assert (found[0].error.last_line, capfd.readouterr().out) == ("two", "")
    assert found[-1].result() == 42


@pytest.mark.slow
def test_a_death_is_noticed_though_a_grandchild_holds_the_pipe(tmp_path: Path) -> None:
    def work(_: int) -> None:
        if not os.fork():
            until((tmp_path / "noticed").exists)
        os._exit(3)

    (one,) = ProcessPool(time_limit=lambda _: 50).run(work, [0])
    (tmp_path / "noticed").touch()
    assert isinstance(one.error, ProcessDied)


@pytest.mark.slow
def test_the_deadline_ends_running_and_waiting_tasks() -> None:
    found = ProcessPool(deadline=Deadline(0.05)).run(time.sleep, [60, 0, 0])
    assert [type(one.error) for one in found] == [LimitReached] * 3


def test_workers_can_finish_after_an_interrupt(tmp_path: Path) -> None:
    stop = tmp_path / "stop"
    pool = ProcessPool(
        2, on_wait=lambda: signal.raise_signal(signal.SIGINT), on_interrupt=stop.touch
    )
    assert [one.result() for one in pool.run(until, [stop.exists] * 2)] == [True, True]


@pytest.mark.slow
def test_programs_started_by_a_worker_react_to_ctrl_c() -> None:
    words = [sys.executable, "-c", "import signal; signal.raise_signal(signal.SIGINT)"]
    (one,) = ProcessPool().run(subprocess.call, [words])
    assert one.result() == -signal.SIGINT


def test_shared_raises_a_failure_and_apart_returns_it() -> None:
    found = shared(lambda number: 6 // (2 - number), 3, workers=2)
    assert [next(found), next(found)] == [3, 6]
    with pytest.raises(ZeroDivisionError):
        next(found)
    each = {index: str(one) for index, one in apart(lambda n: n or os._exit(7), [5, 0], 2)}
    assert each == {0: "5", 1: "its process ended (exit status 7)"}


HOLDING = """
import io, os, sys, threading
from quorate.support.processes import ProcessPool

class Slow(io.RawIOBase):
    readable = writable = lambda _: True
    def write(self, data):
        if threading.current_thread() is not threading.main_thread() and not ending.is_set():
            inside.set()
            ending.wait()
        return len(data)
    readinto = write

inside, ending = threading.Event(), threading.Event()
sys.stdin = io.TextIOWrapper(io.BufferedReader(Slow()))
sys.stdout = kept = io.TextIOWrapper(io.BufferedWriter(Slow()))

def hold():
    threading.Thread(target=lambda: {}, daemon=True).start()
    inside.wait()

os.register_at_fork(before=hold)
(one,) = ProcessPool(time_limit=lambda _: 20).run(lambda _: print(file=kept, flush=True), [0])
os._exit(one.error is not None)
"""


@pytest.mark.slow
@pytest.mark.parametrize("call", ["sys.stdin.read()", "print(flush=True)"])
def test_a_worker_can_use_the_streams_that_a_foreign_thread_was_in(call: str) -> None:
    ended = subprocess.run(
        [sys.executable, "-Werror", "-c", HOLDING.format(call)], capture_output=True, check=False
    )
    assert (ended.returncode, ended.stderr) == (0, b"")


@pytest.mark.slow
@pytest.mark.parametrize("nested", [False, True])
def test_a_fork_beside_one_of_our_threads_is_noticed(nested: bool) -> None:
    def fork_beside_a_thread() -> None:
        with closing(ThreadExecutor(60)):
            lifeline.start(int).join()

    if nested:
        lifeline.start(fork_beside_a_thread, daemon=False).join()
    else:
        fork_beside_a_thread()
    assert "fork_beside_a_thread" in unsafe_forks()
    lifeline.start(int).join()
    assert not unsafe_forks()


@pytest.mark.slow
def test_a_fork_beside_a_call_that_hangs_is_allowed() -> None:
    inside = threading.Event()
    ending = threading.Event()
    with closing(ThreadExecutor(0.01)) as calls:
        while not inside.is_set():
            with pytest.raises(ReplayStopped):
                calls("a step", lambda: inside.set() or ending.wait())
    lifeline.start(int).join()
    ending.set()
    assert not unsafe_forks()


@pytest.mark.slow
def test_an_interrupt_during_the_start_of_a_worker_ends_it(monkeypatch):
    start = lifeline.start
    started = []

    def interrupted_start(*given):
        started.append(start(*given))
        signal.raise_signal(signal.SIGINT)
        return started[0]

    monkeypatch.setattr(lifeline, "start", interrupted_start)
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):
            list(ProcessPool().run(abs, [1]))
    finally:
        signal.signal(signal.SIGINT, before)
    assert not started[0].is_alive()
