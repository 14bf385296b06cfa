"""Many instances, judged at once: each in a process of its own, within budgets.

A process for each, because compiled code, the modules of users and peaks of memory are a process's:
two specs may import different files by one name, and one that dies takes no other along.
"""

from __future__ import annotations

import contextlib
import functools
import math
import multiprocessing
import os
import re
import signal
import sys
import tempfile
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from multiprocessing.connection import Connection, wait
from multiprocessing.process import BaseProcess
from pathlib import Path
from typing import IO, Any

from ..checkers import lifeline
from ..checkers.memory import machine_memory
from ..language.counting import counted
from ..language.failures import UsageError
from ..reports.judged import Judged
from .code_judging import CodeCase, judge_code, recalled_code
from .engines import Limits
from .judging import Case, judge, recalled
from .loading import is_file, split
from .outputs import DEFAULT_TRACE_DIR
from .registry import spec_place
from .verdicts import engine_version

_SHARE = 0.6
"""Of the machine's memory, for the data of all searches together."""
_PATIENCE = 30.0
"""Seconds beside the search: to translate and compile a spec, to confirm what was found."""


AnyCase = Case | CodeCase
_TRIED = 8
"""Counterexamples that a process tries: with few, several processes share a large model's."""


@dataclass(frozen=True)
class Budget:
    """What judging may take; None is no limit. What it does not suffice for is inconclusive.

    `total` is in seconds, for everything; `seconds`, `max_states` and `max_depth` are for the
    search of each instance.
    """

    total: float | None = None
    seconds: float | None = None
    max_states: int | None = None
    max_depth: int | None = None


def judge_all(
    cases: Iterable[AnyCase],
    *,
    budget: Budget | None = None,
    workers: int = 1,
    trace_dir: Path = DEFAULT_TRACE_DIR,
    cache: bool = True,
) -> Iterator[Judged]:
    """Judge instances, or implementations, `workers` at a time, and yield each when it is done.

    With `cache`, those that mean what they meant come first, with the verdicts of earlier runs.
    Everything that is wrong with an instance is in what is said of it: nothing is raised but an
    interrupt, which ends all that runs.
    """
    waiting = list(cases)
    run = _Run(budget or Budget(), workers, _folders(waiting, trace_dir))
    try:
        if cache:
            engine_version()  # of the code that is loaded, which the processes have from here
            known = run.all(_recalled, _by_manifest(waiting))
            waiting = []
            for group, end in known:
                answers = end.answers or [None] * len(group)
                yield from (judged for judged in answers if judged is not None)
                waiting += [c for c, judged in zip(group, answers, strict=True) if judged is None]
        if waiting:
            _prepare()
        work = _judged if cache else _judged_anew
        for group, end in run.all(work, _together(waiting)):
            for case, answer in zip(group, end.answers or [None] * len(group), strict=True):
                yield answer or end.of(case)
    finally:
        run.end()


def _folders(cases: Iterable[AnyCase], trace_dir: Path) -> dict[Path, Path]:
    """Where the counterexamples of each manifest go.

    Their files are called after the file and the class of the spec: of two that are called alike,
    as `old/lock.py:Lock` and `new/lock.py:Lock`, the second has a folder of its own.
    """
    found: dict[Path, Path] = {}
    called: set[tuple[str, str]] = set()
    for manifest in {case.manifest.path: case.manifest for case in cases}.values():
        found[manifest.path] = trace_dir
        with contextlib.suppress(UsageError):  # said when it is judged
            place, name = split(spec_place(manifest))
            key = Path(place).stem if is_file(place) else place, name
            if key in called:
                found[manifest.path] = trace_dir / re.sub(r"[^\w=-]+", "-", manifest.name)
            called.add(key)
    return found


@functools.cache
def _prepare() -> None:
    """Load once what every search needs: its process is forked, and has it."""
    from ..checkers.explorer import check  # noqa: F401
    from ..checkers.explorer.cache import say_if_closed
    from ..checkers.explorer.machine import load_kernels
    from ..traces import itf  # noqa: F401

    say_if_closed()
    load_kernels(False)
    load_kernels(True)


def _by_manifest(cases: Iterable[AnyCase]) -> list[tuple[AnyCase, ...]]:
    """To load a model takes longer than to recall verdicts: a process for each will do."""
    found: dict[Path, list[AnyCase]] = {}
    for case in cases:
        found.setdefault(case.manifest.path, []).append(case)
    return [tuple(group) for group in found.values()]


def _together(cases: Iterable[AnyCase]) -> Iterator[tuple[AnyCase, ...]]:
    """A process for each, but for counterexamples that are tried on one implementation: to load it
    takes longer than that.
    """
    tried: dict[tuple[Path, str], list[AnyCase]] = {}
    for case in cases:
        if isinstance(case, CodeCase) and case.trace is not None:
            tried.setdefault((case.manifest.path, case.code.name), []).append(case)
        else:
            yield (case,)
    for group in tried.values():
        yield from (tuple(group[at : at + _TRIED]) for at in range(0, len(group), _TRIED))


@dataclass(frozen=True)
class _End:
    """How a process ended: with answers, or with a `problem`, or at the limit that is `reason`."""

    answers: Sequence[Judged | None] = ()
    problem: str = ""
    reason: str = ""

    def of(self, case: AnyCase) -> Judged:
        """What that means for a case without an answer."""
        return case.failed(self.problem) if self.problem else case.unanswered(self.reason)


_Work = Callable[[Sequence[AnyCase], Limits, Path], Sequence[Judged | None]]
"""What a process does with its cases."""


def _judged(cases: Sequence[AnyCase], limits: Limits, trace_dir: Path) -> list[Judged | None]:
    return [_one(case, limits, trace_dir, cache=True) for case in cases]


def _judged_anew(cases: Sequence[AnyCase], limits: Limits, trace_dir: Path) -> list[Judged | None]:
    return [_one(case, limits, trace_dir, cache=False) for case in cases]


def _one(case: AnyCase, limits: Limits, trace_dir: Path, *, cache: bool) -> Judged:
    if isinstance(case, CodeCase):
        return judge_code(case, limits, trace_dir, cache=cache)
    return judge(case, limits, trace_dir, cache=cache)


def _recalled(cases: Sequence[AnyCase], limits: Limits, trace_dir: Path) -> list[Judged | None]:
    specs = [case for case in cases if isinstance(case, Case)]
    if specs:
        return recalled(specs, limits, trace_dir)
    return recalled_code([case for case in cases if isinstance(case, CodeCase)], limits)


@dataclass
class _Job:
    """A process under way. What it writes is in `said`: the last of it may say why it died."""

    cases: tuple[AnyCase, ...]
    process: BaseProcess
    answer: Connection[Any, Any]
    said: IO[bytes]
    deadline: float


class _Run:
    """The processes of a run."""

    def __init__(self, budget: Budget, workers: int, folders: Mapping[Path, Path]) -> None:
        self._jobs: list[_Job] = []
        self._budget, self._workers, self._folders = budget, workers, folders
        self._end = math.inf if budget.total is None else time.monotonic() + budget.total
        self._over = _End(reason=f"the {budget.total} seconds of the whole run were over")
        self._limits = Limits(
            max_states=budget.max_states,
            max_depth=budget.max_depth,
            time_limit=budget.seconds,
            memory_bytes=int(machine_memory() * _SHARE / workers),
        )

    def all(
        self, work: _Work, groups: Iterable[tuple[AnyCase, ...]]
    ) -> Iterator[tuple[tuple[AnyCase, ...], _End]]:
        """Do some work on groups of cases, each in a process; how it ended, as it ends."""
        waiting = deque(groups)
        while waiting or self._jobs:
            while waiting and len(self._jobs) < self._workers and time.monotonic() < self._end:
                self._start(work, waiting.popleft())
            if self._jobs:
                yield from self._ended()
            else:
                yield from ((waiting.popleft(), self._over) for _ in range(len(waiting)))

    def end(self) -> None:
        """End what still runs."""
        for job in list(self._jobs):
            self._close(job)

    def _start(self, work: _Work, cases: tuple[AnyCase, ...]) -> None:
        ours, theirs = multiprocessing.Pipe(duplex=False)
        said = _scratch_file()
        # Code of users may start processes of its own, which a daemon may not.
        daemon = not any(isinstance(case, CodeCase) for case in cases)
        given = (theirs, said, work, cases, self._limits, self._folders[cases[0].manifest.path])
        process = lifeline.start(_work, *given, daemon=daemon)
        theirs.close()
        most = self._budget.seconds
        each = math.inf if most is None else 2 * most + _PATIENCE
        deadline = time.monotonic() + each * len(cases)
        self._jobs.append(_Job(cases, process, ours, said, deadline))

    def _ended(self) -> Iterator[tuple[tuple[AnyCase, ...], _End]]:
        """Wait until something has happened, and yield what is done."""
        end = min(self._end, *(job.deadline for job in self._jobs))
        left = None if end == math.inf else max(0.0, end - time.monotonic())
        ready = wait([job.answer for job in self._jobs], left)
        for job in list(self._jobs):
            if job.answer in ready:
                end_of_it = _received(job)
            elif time.monotonic() >= self._end:
                end_of_it = self._over
            elif time.monotonic() >= job.deadline:
                end_of_it = _End(
                    reason=f"no answer within {counted(self._budget.seconds or 0, 'second')}"
                )
            else:
                continue
            self._close(job)
            yield job.cases, end_of_it

    def _close(self, job: _Job) -> None:
        self._jobs.remove(job)
        job.process.kill()
        job.process.join()
        job.answer.close()
        job.said.close()


def _scratch_file() -> IO[bytes]:
    """A file for the output of a process. On a full disk that output is dropped."""
    try:
        return tempfile.TemporaryFile()
    except OSError:
        return open(os.devnull, "w+b")


def _received(job: _Job) -> _End:
    try:
        end: _End = job.answer.recv()
        return end
    except EOFError:
        job.process.join()
        job.said.seek(0)
        last = job.said.read().decode(errors="replace").strip().splitlines()[-1:]
        code = job.process.exitcode or 0
        how = f"signal {signal.Signals(-code).name}" if code < 0 else f"exit status {code}"
        return _End(problem=": ".join([f"the process that judged it ended ({how})", *last]))


def _work(
    answer: Connection[Any, Any],
    said: IO[bytes],
    work: _Work,
    cases: Sequence[AnyCase],
    limits: Limits,
    trace_dir: Path,
) -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # who started it hears an interrupt, and ends it
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    os.dup2(said.fileno(), 1)
    os.dup2(said.fileno(), 2)
    sys.stdout = sys.stderr = open(2, "w", buffering=1, closefd=False)  # noqa: SIM115
    try:
        end = _End(work(cases, limits, trace_dir))
    except MemoryError:
        end = _End(reason="out of memory")
    except Exception as error:  # noqa: BLE001 - our bug in one instance does not end the run
        end = _End(problem=f"internal error: {type(error).__name__}: {error}")
    answer.send(end)
