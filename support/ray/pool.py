"""A `ProcessPool` whose tasks Ray schedules on a cluster, one for each core.

A Ray worker forks a process for the work, as a local pool does. So time limits, crashes and the
isolation of users' modules are the same, and Ray's workers never load a user's code.

A run is wanted while its name is in Ray's key-value store, and its tasks end themselves when the
name is gone. `ray.cancel` does not fit: it can miss a task, and abort the driver. The store
also carries an interrupt to the tasks, and the findings that they announce to the driver.
"""

from __future__ import annotations

import contextlib
import functools
import os
import shutil
import signal
import sys
import uuid
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from .. import lifeline
from ..errors import UsageError
from ..limits import Deadline, LimitReached
from ..processes import (
    FinishedTask,
    ForkedWorker,
    PoolInterrupted,
    ProcessDied,
    ProcessPool,
    Result,
    Task,
)
from . import local
from .connection import RayConnection, gist, version
from .file_transfer import RayDriverFolders, RayWorkerFolders, packed, received, sent

RETRIES = 3
"""Times that a task is done again after its worker was lost."""

_QUEUED = 8  # tasks submitted for each core, so that none waits for the driver
_POLL = 0.1  # seconds
_ASKING = 0.5  # between a task's questions whether it is still wanted
_TIDYING = 5.0
_INTERRUPTED = b"interrupted"
_KILLED = (-9, -signal.SIGTERM)  # Windows has no name for SIGKILL.
_OWN_SETTINGS = ("QUORATE_CACHE", local.HOME)


@contextlib.contextmanager
def pool_on(cluster: RayConnection, folders: Sequence[Path]) -> Iterator[ProcessPool]:
    """Give a pool whose workers have the sources in these folders, and in PYTHONPATH.

    Work, tasks and results must be picklable. Raises UsageError.
    """
    import ray

    machines = [one for one in cluster.machines() if one.cores]
    if not machines:
        raise UsageError(f"--cluster {cluster.address}: no machine of the cluster offers a core")
    paths = os.environ.get("PYTHONPATH", "").split(os.pathsep) if folders else []
    searched = [Path(os.path.abspath(one)) for one in paths if one and os.path.isdir(one)]
    folders = list(dict.fromkeys((*folders, *searched)))
    site = _DriverEnvironment(
        RayDriverFolders(os.getcwd(), tuple(map(str, folders))),
        None if cluster.is_own else ray.put(packed(folders)),
        tuple(map(str, searched)),
        {k: v for k, v in os.environ.items() if k.startswith("QUORATE_")},
    )
    try:
        yield _RayPool(
            _QUEUED * sum(one.cores for one in machines),
            shares_files=cluster.is_own,
            memory=min(one.memory // one.cores for one in machines),
            site=site,
        )
    finally:
        if not cluster.is_own:
            tidy = _remote(_tidy, num_cpus=0)
            tasks = [
                tidy.options(scheduling_strategy=one.placement()).remote(site)
                for one in cluster.machines()
                if one.cores
            ]
            ray.wait(tasks, num_returns=len(tasks), timeout=_TIDYING)


@dataclass(frozen=True)
class _DriverEnvironment:
    """The surroundings of the driver, which a worker reproduces."""

    origin: RayDriverFolders
    files: Any
    """Ray's reference to the packed files; None if the workers see the originals."""
    searched: tuple[str, ...]
    settings: Mapping[str, str]
    version: str = field(default_factory=version)
    name: str = field(default_factory=lambda: f"quorate-{uuid.uuid4().hex}")

    def mirror(self) -> RayWorkerFolders | None:
        """The copy on this machine. It lies among Ray's files, in case nobody removes it."""
        from ray._private import worker

        if self.files is None:
            return None
        session = os.path.realpath(worker._global_node.get_session_dir_path())
        return RayWorkerFolders(self.origin, os.path.join(session, self.name))


@dataclass(frozen=True)
class _SharedTaskInput:
    """The part of a run that all its tasks share."""

    site: _DriverEnvironment
    work: bytes
    pool: ProcessPool
    name: str = field(default_factory=lambda: f"quorate-{uuid.uuid4().hex}")


# In the driver


@dataclass
class _SubmittedTask:
    """A task that Ray has. It takes the place of a worker in `ProcessPool.run`."""

    reference: Any
    run: str
    key: str
    number: int
    task: Any
    busy: bool = True

    def poll(self) -> tuple[Any, Exception | None] | None:
        """Return the task's value and error, or None while it runs."""
        import ray

        if not ray.wait([self.reference], timeout=0)[0]:
            return None
        try:
            answer, mirror = ray.get(self.reference)
            value, error = mirror.outward(answer) if mirror else received(answer)
        except ray.exceptions.RayError as lost:
            return None, ProcessDied(f"on the cluster: {gist(lost)}")
        return value, error

    def interrupt(self) -> None:
        """Interrupt all tasks of the run."""
        _store()._internal_kv_put(self.run, _INTERRUPTED)

    @property
    def finding(self) -> str:
        """The text that it has announced, if any."""
        return (_store()._internal_kv_get(self.key) or b"").decode()

    def kill(self) -> None:
        """Do nothing: the task ends with its run."""


@dataclass(frozen=True)
class _RayPool(ProcessPool):
    """`workers` counts the submitted tasks. `on_interrupt` is not supported."""

    site: _DriverEnvironment = field(kw_only=True)

    def run(
        self, work: Callable[[Task], Result], tasks: Iterable[Task]
    ) -> Generator[FinishedTask[Task, Result]]:
        there = ProcessPool(reuse=self.reuse, capture=True, prepare=self.prepare)
        job = _SharedTaskInput(self.site, sent(work), there)
        attempt = _remote(
            _attempt, num_cpus=1, max_retries=RETRIES, retry_exceptions=(_WorkerKilled,)
        )

        def submit(task: Task) -> Any:
            key = f"{job.name}/{uuid.uuid4().hex}" if self.is_interruptible(task) else ""
            return attempt.remote(job, sent(task), self.time_limit(task), key), job.name, key

        _store()._internal_kv_put(job.name, b"")
        try:
            yield from super().run(submit, tasks)
        finally:
            if _store()._internal_kv_initialized():
                _store()._internal_kv_del(job.name, del_by_prefix=True)

    def _assign(
        self, workers: list[Any], work: Callable[[Any], Any], number: int, task: Any
    ) -> None:
        with lifeline.blocked(lifeline.INTERRUPTS):
            reference, run, key = work(task)
            workers.append(_SubmittedTask(reference, run, key, number, task))

    def _collect(self, workers: list[Any]) -> Iterator[FinishedTask[Any, Any]]:
        import ray

        self.on_wait()
        references = [one.reference for one in workers]
        ray.wait(references, timeout=_POLL)
        ready = set(ray.wait(references, num_returns=len(references), timeout=0)[0])
        late = self.deadline.is_over
        for one in [one for one in workers if late or one.reference in ready]:
            workers.remove(one)
            value, error = one.poll() or (None, LimitReached())
            yield FinishedTask(one.number, one.task, value, error)


def _store() -> Any:
    from ray.experimental import internal_kv

    return internal_kv


@functools.cache
def _remote(function: Callable[..., Any], **options: Any) -> Any:
    import ray

    return ray.remote(**options)(function)


# In Ray's workers


class _WorkerKilled(Exception):
    """Something outside ended the work, as happens when a machine shuts down. Ray retries it."""


@dataclass
class _Demand:
    """The driver's demand for the tasks of a run, which lasts while it waits for them."""

    name: str
    key: str
    """The key for the finding of the present task, if that is interruptible."""
    known: Deadline = field(init=False)

    def ask(self) -> None:
        """Pass on a finding. Raise LimitReached if the run is over, or KeyboardInterrupt."""
        state = _store()._internal_kv_get(self.name)
        if state is None:
            raise LimitReached
        if self.name in _assistant and (finding := _assistant[self.name].finding):
            _store()._internal_kv_put(self.key, finding.encode())
        if state == _INTERRUPTED:
            raise KeyboardInterrupt
        self.known = Deadline(_ASKING)

    def ask_if_due(self) -> None:
        if self.known.is_over:
            self.ask()


_assistant: dict[str, ForkedWorker] = {}
"""The process that works on the latest job, by the job's name."""


def _attempt(
    job: _SharedTaskInput, task: bytes, seconds: float, key: str
) -> tuple[bytes, RayWorkerFolders | None]:
    """Run a task. Return its pickled value and error, and the mirror that its paths are in."""
    import ray

    if version() != job.site.version:  # The machine has joined after the driver asked them all.
        problem = f"a new machine has {version()}; install {job.site.version} on every machine"
        return sent((None, ProcessDied(problem))), None
    demand = _Demand(job.name, key)
    mirror = job.site.mirror()
    try:
        demand.ask()
        if job.name not in _assistant:
            _dismiss()
            if mirror is not None:
                mirror.unpack(lambda: ray.get(job.site.files))
            _assistant[job.name] = ForkedWorker(job.pool, _ForkedTask(job, mirror))
        ended = _assistant[job.name].do(
            task, seconds, on_wait=demand.ask_if_due, is_interruptible=lambda _: bool(key)
        )
    except PoolInterrupted as interrupt:
        return next(iter(interrupt.values), sent((None, LimitReached()))), mirror
    except (LimitReached, KeyboardInterrupt):  # Ray would print an error that nobody fetches
        return sent((None, LimitReached())), mirror
    if isinstance(ended.error, ProcessDied) and ended.error.exit_code in _KILLED:
        raise _WorkerKilled(str(ended.error))
    answer = ended.value or sent((None, ended.error))
    return answer, mirror


@dataclass(frozen=True)
class _ForkedTask:
    """Runs in the forked process."""

    job: _SharedTaskInput
    mirror: RayWorkerFolders | None

    def _load(self, data: bytes) -> Any:
        return received(data) if self.mirror is None else self.mirror.inward(data)

    @functools.cached_property
    def _work(self) -> Any:
        site = self.job.site
        top = self.mirror.top if self.mirror else ""
        os.chdir(top + site.origin.current)
        sys.path += [top + one for one in site.searched]
        os.environ.update({k: v for k, v in site.settings.items() if k not in _OWN_SETTINGS})
        if local.HOME in os.environ:
            os.environ["HOME"] = os.environ[local.HOME]
        return self._load(self.job.work)

    def __call__(self, task: bytes) -> bytes:
        work = self._work
        return sent((work(self._load(task)), None))


def _dismiss() -> None:
    while _assistant:
        _assistant.popitem()[1].close()


def _tidy(site: _DriverEnvironment) -> None:
    _dismiss()
    if (mirror := site.mirror()) is not None:
        shutil.rmtree(mirror.top, ignore_errors=True)
