"""Runs tasks in forked worker processes.

Workers inherit the parent's memory, so the work may be a closure; results are pickled. By default
only the parent reacts to Ctrl-C. Workers are killed when it stops reading results, and when it dies
(`lifeline.py`). `concurrent.futures` does not fit: it cannot stop one task, and one dead worker
breaks the whole pool. Where no fork can be made, a worker starts afresh, with pickled work.
"""

from __future__ import annotations

import contextlib
import itertools
import math
import multiprocessing
import os
import pickle
import signal
import sys
import tempfile
import threading
import time
import traceback
from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from multiprocessing.connection import Connection, wait
from typing import IO, Any, ClassVar, Generic, TypeVar, cast
from weakref import WeakSet

from . import keeper, lifeline
from .coverage_py.forks import add_measurements, take_measurements
from .errors import UsageError
from .limits import NO_DEADLINE, Deadline, LimitReached, limited_overall
from .outputs.streams import stream_on
from .stalls import StallWatch, flush_streams
from .system import fork_obstacle, is_held_up, processor_seconds, shared_memory

Task = TypeVar("Task")
Result = TypeVar("Result")

_POLL = 0.1  # seconds
_AHEAD = 256  # tasks that may overtake a slow one when results are ordered
_GRACE = 1.5  # seconds in which an interrupted task has to answer, or to `announce_finding`
_GRACE_WITH_FINDING = 30.0  # seconds
_FINDING = 500  # bytes of its text


class ProcessDied(Exception):
    """A worker ended without a result. The message is its exit status or signal."""

    last_line = ""
    """The end of its output, if that was captured."""
    exit_code: int | None = None
    """Its exit status, or the negated number of its signal, if that is known."""


class CannotFork(UsageError):
    """A `ForkPool` has met a `fork_obstacle`."""


@dataclass(frozen=True)
class FinishedTask(Generic[Task, Result]):
    """A task with its result, or with an error: ProcessDied, LimitReached or the one it raised."""

    number: int
    task: Task
    value: Result | None = None
    error: Exception | None = None

    def result(self) -> Result:
        """Return the result, or raise the error."""
        if self.error is not None:
            raise self.error
        return cast(Result, self.value)


class PoolInterrupted(KeyboardInterrupt):
    """An interrupt, with the `values` that the interruptible tasks have returned after it.

    `unanswered` are the other tasks that have announced a finding, each with its text.
    """

    def __init__(self) -> None:
        super().__init__()
        self.values: list[Any] = []
        self.unanswered: list[tuple[Any, str]] = []


@dataclass(frozen=True)
class ProcessPool:
    """Settings for running tasks, `workers` at a time. `ray/pool.py` has one for Ray."""

    workers: int = 1
    ordered: bool = False
    """Yield results in the order of the tasks instead of as they finish."""
    reuse: bool = False
    """Send a worker further tasks, pickled. By default each task gets a new process."""
    capture: bool = False
    """Hide the workers' output."""
    time_limit: Callable[[Any], float] = lambda _: math.inf
    """Gives the seconds that a task may take."""
    deadline: Deadline = NO_DEADLINE
    """All tasks that are unfinished by then end with LimitReached."""
    on_wait: Callable[[], None] = lambda: None
    """Called several times a second while tasks run."""
    on_interrupt: Callable[[], None] | None = None
    """Called on Ctrl-C instead of killing the workers, so that they can return partial results."""
    prepare: Callable[[], object] = lambda: None
    """Called before a worker is forked, to load what all of them inherit."""
    shares_files: bool = True
    """False if workers see only a copy of the user's files, and we do not see what they write."""
    memory: int | None = None
    """The bytes that a task may use, if the pool decides that."""
    is_interruptible: Callable[[Any], bool] = lambda _: False
    """True for a task that gets the KeyboardInterrupt too, and may answer: see PoolInterrupted."""

    def run(
        self, work: Callable[[Task], Result], tasks: Iterable[Task]
    ) -> Generator[FinishedTask[Task, Result]]:
        """Apply `work` to each task; there may be infinitely many. A failure affects one task."""
        waiting = enumerate(tasks)
        workers: list[_WorkerProcess] = []
        done: dict[int, FinishedTask[Task, Result]] = {}
        yielded = 0
        try:
            while True:
                free = self.workers - sum(worker.busy for worker in workers)
                for number, task in itertools.islice(waiting, free if len(done) < _AHEAD else 0):
                    if not self.deadline.is_over:
                        self._assign(workers, work, number, task)
                    else:
                        done[number] = FinishedTask(number, task, error=LimitReached())
                due = yielded if self.ordered else next(iter(done), -1)
                if due in done:
                    yield done.pop(due)
                    yielded += 1
                elif any(worker.busy for worker in workers):
                    done.update((ended.number, ended) for ended in self._collect(workers))
                else:
                    return
        except KeyboardInterrupt:
            self._hear_out(workers)
            raise
        finally:
            for worker in workers:
                worker.kill()

    def _hear_out(self, workers: Sequence[Any]) -> None:
        """Pass an interrupt on to the tasks that heed it, if any, and raise PoolInterrupted.

        That has what they return in time, or before a second interrupt.
        """
        heeding = [x for x in workers if x.busy and self.is_interruptible(x.task)]
        if not heeding:
            return
        interrupt = PoolInterrupted()
        left = list(heeding)
        clock = Deadline()
        while left:
            try:
                for worker in list(left):
                    worker.interrupt()
                    if (answer := worker.poll()) is not None or clock.elapsed > _grace(worker):
                        left.remove(worker)
                    if answer is not None and answer[1] is None:
                        interrupt.values.append(answer[0])
                        heeding.remove(worker)
                time.sleep(_POLL if left else 0)
            except KeyboardInterrupt:
                if clock.elapsed > _POLL:  # `timeout` signals first its child, and then the group.
                    break
        interrupt.unanswered = [(x.task, x.finding) for x in heeding if x.finding]
        raise interrupt from None

    def _assign(
        self, workers: list[_WorkerProcess], work: Callable[[Any], Any], number: int, task: Any
    ) -> None:
        worker = next((worker for worker in workers if not worker.busy), None)
        if worker is None:
            self.prepare()
            # An interrupt must wait until the worker has its handlers and is on the list.
            with lifeline.blocked(lifeline.INTERRUPTS):
                workers.append(worker := _WorkerProcess(self, work, task))
        else:
            with contextlib.suppress(ConnectionError):  # `poll` reports its death
                worker.pipe.send(task)
        worker.busy = True
        worker.number = number
        worker.task = task
        worker.deadline = self.deadline.within(self.time_limit(task))

    def _collect(self, workers: list[_WorkerProcess]) -> Iterator[FinishedTask[Any, Any]]:
        """Wait briefly, and yield the tasks that have ended."""
        busy = [worker for worker in workers if worker.busy]
        try:
            self.on_wait()
            wait([worker.pipe for worker in busy], _POLL)
        except KeyboardInterrupt:
            if self.on_interrupt is None:
                raise
            self.on_interrupt()
        for worker in busy:
            if (answer := worker.poll()) is not None:
                value, error = answer
                worker.busy = False
                if error is not None or not self.reuse:
                    worker.kill()
                    workers.remove(worker)
                yield FinishedTask(worker.number, worker.task, value, error)


class ForkPool(ProcessPool):
    """A pool for work that cannot be pickled, such as the user's code. Raises CannotFork."""

    def _assign(self, workers: list[_WorkerProcess], *task: Any) -> None:
        if all(worker.busy for worker in workers) and (obstacle := fork_obstacle()):
            raise CannotFork(f"this test {obstacle}")
        super()._assign(workers, *task)


def _grace(worker: _WorkerProcess) -> float:
    """The seconds that a task gets after an interrupt."""
    return _GRACE_WITH_FINDING if worker.finding else _GRACE


class _InterruptOnce:
    """A worker's signal handler. An interrupt may come from both the terminal and the parent."""

    current: ClassVar[_InterruptOnce | None] = None

    def __init__(self) -> None:
        self.finding = shared_memory(_FINDING)  # shared with the parent
        self.has_raised = False
        self._worker = 0

    def install(self, *, with_ctrl_c: bool) -> None:
        _InterruptOnce.current = self
        self._worker = os.getpid()
        signal.signal(signal.SIGTERM, self)
        if with_ctrl_c:
            signal.signal(signal.SIGINT, self)

    def __call__(self, number: int, frame: object) -> None:
        if os.getpid() != self._worker:
            _LeaveTermination(self._worker)(number, frame)
        elif not self.has_raised:
            self.has_raised = True
            raise KeyboardInterrupt


def announce_finding(text: str) -> None:
    """In an interruptible task or its forks, tell the pool of a failure as soon as it is seen.

    After an interrupt, the pool then waits for the task's answer, or else has the latest text.
    """
    for flag in _finding_flags:
        flag[0] = True
    if _InterruptOnce.current is not None:
        encoded = text.encode(errors="replace")[:_FINDING]
        _InterruptOnce.current.finding[:] = encoded.ljust(_FINDING)


@contextlib.contextmanager
def noticing_findings() -> Iterator[Callable[[], bool]]:
    """Give a block a function that says whether it or its forks have announced a finding."""
    _finding_flags.append(flag := shared_memory(1))
    try:
        yield lambda: bool(flag[0])
    finally:
        _finding_flags.remove(flag)


_finding_flags: list[Any] = []


def was_task_interrupted() -> bool:
    """True in an interruptible task that has had its KeyboardInterrupt."""
    return _InterruptOnce.current is not None and _InterruptOnce.current.has_raised


class ForkedWorker:
    """A pool's worker for a caller that learns its tasks one by one, and waits for each."""

    def __init__(self, pool: ProcessPool, work: Callable[[Any], Any]) -> None:
        self._pool = pool
        self._work = work
        self._workers: list[_WorkerProcess] = []

    def do(self, task: Any, seconds: float, **settings: Any) -> FinishedTask[Any, Any]:
        """Run a task within a time limit, and with other `settings` of the pool."""
        if fork_obstacle() and not isinstance(self._pool, ForkPool):  # The work is not picklable.
            try:
                with limited_overall(seconds):
                    return FinishedTask(0, task, self._work(task))
            except LimitReached as error:
                return FinishedTask(0, task, error=error)
        pool = replace(self._pool, time_limit=lambda _: seconds, **settings)
        try:
            pool._assign(self._workers, self._work, 0, task)
            while not (ended := list(pool._collect(self._workers))):
                pass
        except BaseException as error:
            with contextlib.closing(self):
                if isinstance(error, KeyboardInterrupt):
                    pool._hear_out(self._workers)
            raise
        return ended[0]

    @property
    def finding(self) -> str:
        """The text that the running task has announced, if any."""
        return "".join(worker.finding for worker in self._workers)

    def close(self) -> None:
        """End the process."""
        while self._workers:
            self._workers.pop().kill()


def can_fork() -> bool:
    """True if a `BackgroundTask` would start at once."""
    return not (_other_threads() or fork_obstacle() or multiprocessing.current_process().daemon)


def _other_threads() -> set[threading.Thread]:
    return set(threading.enumerate()) - {threading.current_thread()}


def running_tasks() -> int:
    """The number of this process's `BackgroundTask`s that are at work, each on a core."""
    return sum(task.is_running for task in list(_tasks.get(os.getpid(), ())))


_tasks: dict[int, WeakSet[BackgroundTask[Any]]] = {}  # by process, since a fork has none


class BackgroundTask(Generic[Result]):
    """One task that starts at once in a process of its own, with its output hidden.

    A process with several threads cannot fork safely. There the task runs when it is waited for.
    """

    def __init__(self, work: Callable[[], Result]) -> None:
        self._work = work
        self._worker: _WorkerProcess | None = None
        if can_fork():
            with lifeline.blocked(lifeline.INTERRUPTS), contextlib.suppress(OSError):
                self._worker = _WorkerProcess(ProcessPool(capture=True), lambda _: work(), None)
                _tasks.setdefault(os.getpid(), WeakSet()).add(self)

    @property
    def is_running(self) -> bool:
        """True if another process is still at work on the task."""
        return self._worker is not None and not self._worker.pipe.poll()

    @property
    def cpu_time(self) -> float:
        """The seconds for which its process has computed."""
        return 0.0 if self._worker is None else self._worker.cpu_time

    @property
    def is_held_up(self) -> bool:
        """True if its process would compute if the machine let it."""
        return self._worker is not None and self._worker.is_held_up

    def result(self, seconds: float) -> Result:
        """Wait for the result. Raises LimitReached, ProcessDied, or the error of the task."""
        if self._worker is None:
            return self._work()
        self._worker.deadline = Deadline(seconds)
        while (answer := self._worker.poll()) is None:
            wait([self._worker.pipe], _POLL)
        return FinishedTask[None, Result](0, None, *answer).result()

    def close(self) -> None:
        """End the process."""
        if self._worker is not None:
            self._worker.kill()
            self._worker = None


class _WorkerProcess:
    """A forked process and its current task."""

    busy = False  # An interrupt may come before its task is noted.
    number: int
    task: Any
    deadline: Deadline

    def __init__(self, pool: ProcessPool, work: Callable[[Any], Any], task: Any) -> None:
        self.pipe, theirs = multiprocessing.Pipe()
        self._output = _scratch_file() if pool.capture else None
        self._watch = StallWatch()
        self.handler = _InterruptOnce() if pool.is_interruptible(task) else None
        self._is_interrupted = False
        keeper.family()
        with theirs:
            if fork_obstacle():
                self._process = lifeline.start(_serve_afresh, pool.capture, theirs, work, task)
            else:
                self._process = lifeline.start(self._serve, pool, theirs, work, task)

    def poll(self) -> tuple[Any, Exception | None] | None:
        """Return the task's value and error, or None while it runs."""
        # The pipe alone is not enough: a child of a dead worker may keep it open.
        alive = self._process.is_alive()
        if wait([self.pipe], 0):
            with contextlib.suppress(EOFError, OSError):
                value, error, measured = self.pipe.recv()
                add_measurements(measured)
                return value, error
        elif alive:
            if (stall := self._watch.stall(self._process.pid or 0)) is not None:
                return None, stall
            return (None, LimitReached()) if self.deadline.is_over else None
        return None, self._death()

    def interrupt(self) -> None:
        if not self._is_interrupted:
            self._process.terminate()
            self._is_interrupted = True

    @property
    def finding(self) -> str:
        text = self.handler.finding[:] if self.handler else b""
        return text.decode(errors="ignore").rstrip("\0 ")

    @property
    def cpu_time(self) -> float:
        return processor_seconds(self._process.pid or 0)

    @property
    def is_held_up(self) -> bool:
        return is_held_up(self._process.pid or 0)

    def kill(self) -> None:
        self._process.kill()
        self._process.join()
        if not self.pipe.closed:
            self._watch.close()
        self.pipe.close()
        if self._output is not None:
            self._output.close()

    def _death(self) -> ProcessDied:
        self._process.join()
        code = self._process.exitcode or 0
        died = ProcessDied(ending_of(code))
        died.exit_code = code
        if self._output is not None:
            self._output.seek(0)
            text = self._output.read().decode(errors="replace")
            died.last_line = text.strip().rpartition("\n")[2]
        return died

    def _serve(
        self, pool: ProcessPool, pipe: Connection[Any, Any], work: Callable[[Any], Any], task: Any
    ) -> None:
        """Run tasks in the child until it is killed."""
        heeds_ctrl_c = signal.getsignal(signal.SIGINT) is signal.default_int_handler
        leave_interrupts()
        self._watch.adopt()
        if pool.on_interrupt is not None:  # the task goes on, and so must programs it starts
            signal.signal(signal.SIGINT, signal.SIG_IGN)
        _handle_termination(survives=pool.on_interrupt is not None)
        if self.handler is not None:
            self.handler.install(with_ctrl_c=heeds_ctrl_c)
        multiprocessing.current_process().daemon = False  # a daemon may not start processes
        if self._output is not None:
            redirect_output(self._output.fileno())
        lifeline.unblock_interrupts()
        _answer_tasks(pipe, work, task)


def _serve_afresh(
    capture: bool, pipe: Connection[Any, Any], work: Callable[[Any], Any], task: Any
) -> None:
    """Run tasks in a child that is no fork."""
    leave_interrupts()
    multiprocessing.current_process().daemon = False
    if capture:
        redirect_output(os.open(os.devnull, os.O_WRONLY))
    lifeline.unblock_interrupts()
    _answer_tasks(pipe, work, task)


def _answer_tasks(pipe: Connection[Any, Any], work: Callable[[Any], Any], task: Any) -> None:
    while True:
        answer = _answer(work, task)
        flush_streams()
        pipe.send_bytes(answer)
        task = pipe.recv()


def redirect_output(descriptor: int) -> None:
    """Send all that a worker and its programs print to an open file."""
    os.dup2(descriptor, 1)
    os.dup2(descriptor, 2)
    sys.stdout = sys.stderr = stream_on(2)


def ending_of(exit_code: int) -> str:
    """The exit status or the signal with which a process has ended, in words."""
    signals = {-known: f"signal {known.name}" for known in signal.Signals}
    return signals.get(exit_code, f"exit status {exit_code}")


@dataclass(frozen=True)
class _LeaveTermination:
    """A handler that leaves SIGTERM to the parent of a `worker`. It ends the code's own forks."""

    worker: int

    def __call__(self, number: int, _: object) -> None:
        if os.getpid() != self.worker:
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)


def _handle_termination(*, survives: bool) -> None:
    """Let a worker outlive a SIGTERM to the process group if it, or one above it, has to finish."""
    survives |= isinstance(signal.getsignal(signal.SIGTERM), _LeaveTermination)
    signal.signal(signal.SIGTERM, _LeaveTermination(os.getpid()) if survives else signal.SIG_DFL)


def leave_interrupts() -> None:
    """Leave Ctrl-C to the parent. Unlike SIG_IGN, this is not inherited by programs."""
    signal.signal(signal.SIGINT, lambda *_: None)


def _answer(work: Callable[[Any], Any], task: Any) -> bytes:
    """Run a task, and pickle its value, its error, and what coverage.py has measured."""
    try:
        return pickle.dumps((work(task), None, take_measurements()))
    except Exception as error:  # noqa: BLE001 - raised again in the parent
        try:
            copy = pickle.loads(pickle.dumps(error))
        except Exception:  # noqa: BLE001 - unpickling calls arbitrary constructors
            copy = RuntimeError(f"{type(error).__name__}: {error}")
        copy.add_note("In a worker:\n" + "".join(traceback.format_tb(error.__traceback__)))
        return pickle.dumps((None, copy, take_measurements()))


def _scratch_file() -> IO[bytes]:
    """Open a file for a worker's output. On a full disk the output is dropped."""
    try:
        return tempfile.TemporaryFile()
    except OSError:
        return open(os.devnull, "w+b")


def shared(work: Callable[[int], Result], number: int, workers: int) -> Iterator[Result]:
    """Like `map(work, range(number))`, in parallel if there are several workers."""
    if workers == 1 or number < 2:
        yield from map(work, range(number))
        return
    with contextlib.closing(
        ForkPool(workers, ordered=True, reuse=True).run(work, range(number))
    ) as run:
        yield from (ended.result() for ended in run)


def apart(
    work: Callable[[Task], Result], given: Sequence[Task], workers: int
) -> Iterator[tuple[int, Result | ProcessDied]]:
    """Run each task in its own process; yield its index with its result or its failure."""
    for ended in ProcessPool(workers).run(work, given):
        failure = None if ended.error is None else ProcessDied(f"its process ended ({ended.error})")
        yield ended.number, failure or ended.result()
