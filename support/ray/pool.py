"""A `ProcessPool` whose tasks Ray schedules on a cluster, one for each core.

A Ray worker forks a process for the work, as a local pool does. So time limits, crashes and the
isolation of users' modules are the same, and Ray's workers never load a user's code.

A run is wanted while its name is in Ray's key-value store, and its tasks end themselves when the
name is gone. `ray.cancel` does not fit: it can miss a task, and abort the driver.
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
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from .. import lifeline
from ..errors import UsageError
from ..limits import Deadline, LimitReached
from ..processes import FinishedTask, ForkedWorker, ProcessDied, ProcessPool, Result, Task
from . import local
from .connection import RayConnection, gist, version
from .file_transfer import RayDriverFolders, RayWorkerFolders, packed, received, sent

RETRIES = 3
"""Times that a task is done again after its worker was lost."""

_QUEUED = 8  # tasks submitted for each core, so that none waits for the driver
_POLL = 0.1  # seconds
_ASKING = 0.5  # between a task's questions whether it is still wanted
_TIDYING = 5.0
_KILLED = (-signal.SIGKILL, -signal.SIGTERM)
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
    number: int
    task: Any
    busy: bool = True

    def kill(self) -> None:
        """Do nothing: the task ends with its run."""


@dataclass(frozen=True)
class _RayPool(ProcessPool):
    """`workers` counts the submitted tasks. `on_interrupt` is not supported."""

    site: _DriverEnvironment = field(kw_only=True)

    def run(
        self, work: Callable[[Task], Result], tasks: Iterable[Task]
    ) -> Generator[FinishedTask[Task, Result]]:
        from ray.experimental import internal_kv

        there = ProcessPool(reuse=self.reuse, capture=True, prepare=self.prepare)
        job = _SharedTaskInput(self.site, sent(work), there)
        attempt = _remote(
            _attempt, num_cpus=1, max_retries=RETRIES, retry_exceptions=(_WorkerKilled,)
        )
        internal_kv._internal_kv_put(job.name, b"")
        try:
            yield from super().run(
                lambda task: attempt.remote(job, sent(task), self.time_limit(task)), tasks
            )
        finally:
            if internal_kv._internal_kv_initialized():
                internal_kv._internal_kv_del(job.name)

    def _assign(
        self, workers: list[Any], work: Callable[[Any], Any], number: int, task: Any
    ) -> None:
        with lifeline.blocked(lifeline.INTERRUPTS):
            workers.append(_SubmittedTask(work(task), number, task))

    def _collect(self, workers: list[Any]) -> Iterator[FinishedTask[Any, Any]]:
        import ray

        self.on_wait()
        references = [one.reference for one in workers]
        ray.wait(references, timeout=_POLL)
        ready = set(ray.wait(references, num_returns=len(references), timeout=0)[0])
        late = self.deadline.is_over
        for one in [one for one in workers if late or one.reference in ready]:
            workers.remove(one)
            if one.reference not in ready:
                yield FinishedTask(one.number, one.task, error=LimitReached())
                continue
            try:
                answer, mirror = ray.get(one.reference)
                value, error = mirror.outward(answer) if mirror else received(answer)
            except ray.exceptions.RayError as lost:
                value = None
                error = ProcessDied(f"on the cluster: {gist(lost)}")
            yield FinishedTask(one.number, one.task, value, error)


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
    known: Deadline = field(init=False)

    def ask(self) -> None:
        """Raise LimitReached if the run is over."""
        from ray.experimental import internal_kv

        if not internal_kv._internal_kv_exists(self.name):
            raise LimitReached
        self.known = Deadline(_ASKING)

    def ask_if_due(self) -> None:
        if self.known.is_over:
            self.ask()


_assistant: dict[str, ForkedWorker] = {}
"""The process that works on the latest job, by the job's name."""


def _attempt(
    job: _SharedTaskInput, task: bytes, seconds: float
) -> tuple[bytes, RayWorkerFolders | None]:
    """Run a task. Return its pickled value and error, and the mirror that its paths are in."""
    import ray

    if version() != job.site.version:  # The machine has joined after the driver asked them all.
        problem = f"a new machine has {version()}; install {job.site.version} on every machine"
        return sent((None, ProcessDied(problem))), None
    demand = _Demand(job.name)
    mirror = job.site.mirror()
    try:
        demand.ask()
        if job.name not in _assistant:
            _dismiss()
            if mirror is not None:
                mirror.unpack(lambda: ray.get(job.site.files))
            pool = replace(job.pool, on_wait=demand.ask_if_due)
            _assistant[job.name] = ForkedWorker(pool, _ForkedTask(job, mirror))
        ended = _assistant[job.name].do(task, seconds)
    except LimitReached as unwanted:  # Ray would print an error that nobody fetches
        return sent((None, unwanted)), mirror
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
