"""Judges many instances in parallel, within budgets.

Each gets its own process, which isolates compiled code, user modules, peak memory and crashes. Two
specs may, for example, import different files under the same name.
"""

from __future__ import annotations

import contextlib
import functools
import math
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import zip_longest
from pathlib import Path

from quorate.reports.judged import JobResult
from quorate.support.errors import UsageError
from quorate.support.limits import INTERRUPTED, Deadline, Limit, LimitReached, Stop
from quorate.support.plurals import counted
from quorate.support.processes import FinishedTask, PoolInterrupted, ProcessDied, ProcessPool
from quorate.support.stalls import WorkerStalled
from quorate.support.system import machine_memory

from ..apart.calls import prepare_heap
from ..cache.entries import engine_version
from ..catalog.imports import start_afresh
from ..catalog.loading import is_file, split
from ..catalog.registry import spec_place
from ..folders import DEFAULT_TRACE_DIR
from ..observer import notify
from ..running.engines import CheckLimits
from .implementations import ConformanceJob, judge_code, recalled_code
from .specs import SpecCheckJob, judge, recalled
from .transfer import Texts, read_all, saved_here, write_all

_SHARE = 0.6
"""Fraction of the machine's memory for all searches together."""
_PATIENCE = 30.0
"""Extra seconds for translating, compiling and confirming counterexamples."""


AnyCase = SpecCheckJob | ConformanceJob
_TRIED = 8
"""Replays per process; kept small so that a large model's are spread over workers."""


@dataclass(frozen=True)
class CiLimits:
    """Limits for judging; None means no limit. Cases that exceed one are inconclusive.

    `total` is in seconds, for everything; `seconds` and `max_states` are for the search of each
    instance.
    """

    total: float | None = None
    seconds: float | None = None
    max_states: int | None = None


def judge_all(
    cases: Iterable[AnyCase],
    *,
    budget: CiLimits | None = None,
    workers: int = 1,
    trace_dir: Path = DEFAULT_TRACE_DIR,
    cache: bool = True,
    cluster: ProcessPool | None = None,
    on_wait: Callable[[], None] = lambda: None,
) -> Iterator[JobResult]:
    """Judge the cases, `workers` at a time or on a cluster, and yield each result when it is ready.

    With `cache`, cached verdicts come first. Errors are part of the results; only an interrupt is
    raised, and it stops all workers. Without a cluster, `on_wait` is called while they run.
    The results of interrupted campaigns, with their failures or their figures, are yielded first.
    """
    waiting = list(cases)
    pool = cluster or ProcessPool(workers, on_wait=on_wait)
    run = _JobScheduler(budget or CiLimits(), workers, _folders(waiting, trace_dir), pool)
    if cache:
        groups = _by_manifest(waiting)
        waiting = []
        # The version is cached here, so that it describes the code that the workers inherit.
        for group in run.all(_recalled, groups, engine_version):
            for case, judged in zip_longest(group.task, group.value or ()):
                if judged is None:
                    waiting.append(case)
                else:
                    yield judged
    has_code = any(isinstance(case, ConformanceJob) for case in waiting)
    prepare = functools.partial(_prepare, code=has_code)
    try:
        for group in run.all(functools.partial(_judged, cache=cache), _together(waiting), prepare):
            for case, judged in zip_longest(group.task, group.value or ()):
                yield judged or run.without_answer(case, group.error)
    except PoolInterrupted as interrupt:
        for answers, texts in interrupt.values:
            yield from (replace(saved_here(last, texts), reason=INTERRUPTED) for last in answers)
        for batch, text in interrupt.unanswered:
            notify(f"{batch.cases[0].name}: a run has failed, and was not yet confirmed: {text}")
        raise


def _folders(cases: Iterable[AnyCase], trace_dir: Path) -> dict[Path, Path]:
    """Choose a trace folder for each manifest.

    File names derive from the spec's file and class. If two clash, as `old/lock.py:Lock` and
    `new/lock.py:Lock` do, the second gets a subfolder.
    """
    found: dict[Path, Path] = {}
    called: set[tuple[str, str]] = set()
    for manifest in {case.manifest.path: case.manifest for case in cases}.values():
        found[manifest.path] = trace_dir
        with contextlib.suppress(UsageError):  # reported when the case is judged
            place, name = (
                (manifest.module.stem, "") if manifest.module else split(spec_place(manifest))
            )
            module = Path(place).stem if is_file(place) else place
            key = (module, name)
            if key in called:
                found[manifest.path] = trace_dir / re.sub(r"[^\w=-]+", "-", manifest.name)
            called.add(key)
    return found


@functools.cache
def _prepare(*, code: bool) -> None:
    """Load the explorer once, and what tests of `code` need, so that forked workers inherit it."""
    from quorate.checkers.specs.explorer import check  # noqa: F401
    from quorate.checkers.specs.explorer.jit.kernel_code import load_kernels
    from quorate.language.compiler import translation  # noqa: F401
    from quorate.support.cache import say_if_closed

    if code:
        import numpy.ma  # noqa: F401 - `numpy.unique` imports it

        from ..running import small_instances  # noqa: F401

        prepare_heap()
    say_if_closed()
    load_kernels(False)
    load_kernels(True)


def _by_manifest(cases: Iterable[AnyCase]) -> list[tuple[AnyCase, ...]]:
    """Group cases by manifest: loading a model costs more than the cache lookups."""
    found: dict[tuple[Path, str], list[AnyCase]] = {}
    for case in cases:
        # Specs without a manifest have the path of their file, which they may share.
        found.setdefault((case.manifest.path, case.manifest.spec), []).append(case)
    return [tuple(group) for group in found.values()]


def _together(cases: Iterable[AnyCase]) -> Iterator[tuple[AnyCase, ...]]:
    """Give each case its own process, but batch replays: loading the code costs more than one."""
    tried: dict[tuple[Path, str], list[AnyCase]] = {}
    for case in cases:
        if isinstance(case, ConformanceJob) and case.trace is not None:
            tried.setdefault((case.manifest.path, case.code.name), []).append(case)
        else:
            yield (case,)
    for group in tried.values():
        for start in range(0, len(group), _TRIED):
            yield tuple(group[start : start + _TRIED])


_Group = tuple[AnyCase, ...]
_Answers = Sequence[JobResult | None]


def _judged(cases: _Group, limits: CheckLimits, trace_dir: Path, *, cache: bool) -> _Answers:
    return [
        judge_code(case, limits, trace_dir, cache=cache)
        if isinstance(case, ConformanceJob)
        else judge(case, limits, trace_dir, cache=cache)
        for case in cases
    ]


def _recalled(cases: _Group, limits: CheckLimits, trace_dir: Path) -> _Answers:
    specs = [case for case in cases if isinstance(case, SpecCheckJob)]
    if specs:
        return recalled(specs, limits, trace_dir)
    return recalled_code([case for case in cases if isinstance(case, ConformanceJob)], limits)


_Work = Callable[[_Group, CheckLimits, Path], _Answers]


@dataclass(frozen=True)
class _JobBatch:
    """A group of cases with its trace folder, and the traces that a remote worker needs."""

    cases: _Group
    trace_dir: Path
    traces: Texts | None

    def is_campaign(self) -> bool:
        return all(isinstance(case, ConformanceJob) and case.trace is None for case in self.cases)


def _opened(work: _Work, limits: CheckLimits, parcel: _JobBatch) -> tuple[_Answers, Texts]:
    """Do the work in a worker. A remote one returns the traces that it has saved."""
    if parcel.traces is None:
        if isinstance(parcel.cases[0], ConformanceJob):
            start_afresh()
        return work(parcel.cases, limits, parcel.trace_dir), {}
    write_all(parcel.traces)
    answers = work(parcel.cases, limits, parcel.trace_dir)
    saved = [path for answer in answers if answer for path in answer.traces.values()]
    return answers, read_all(saved)


class _JobScheduler:
    """Divides a budget among the workers."""

    def __init__(
        self,
        budget: CiLimits,
        workers: int,
        folders: Mapping[Path, Path],
        pool: ProcessPool,
    ) -> None:
        self._budget = budget
        self._folders = folders
        each = math.inf if budget.seconds is None else 2 * budget.seconds + _PATIENCE
        self._pool = replace(
            pool,
            capture=True,
            time_limit=lambda parcel: each * len(parcel.cases),
            deadline=Deadline(budget.total),
            is_interruptible=_JobBatch.is_campaign,
        )
        self._limits = CheckLimits(
            max_states=budget.max_states,
            time_limit=budget.seconds,
            memory_bytes=self._pool.memory or int(machine_memory() * _SHARE / workers),
        )

    def all(
        self, work: _Work, groups: Iterable[_Group], prepare: Callable[[], object]
    ) -> Iterator[FinishedTask[_Group, _Answers]]:
        """Apply `work` to each group in its own process."""
        opened = functools.partial(_opened, work, self._limits)
        run = replace(self._pool, prepare=prepare).run(opened, map(self._parcel, groups))
        with contextlib.closing(run):
            for finished in run:
                answers, texts = finished.value or ((), {})
                kept = [judged and saved_here(judged, texts) for judged in answers]
                yield FinishedTask(finished.number, finished.task.cases, kept, finished.error)

    def _parcel(self, cases: _Group) -> _JobBatch:
        traces = (case.trace for case in cases if isinstance(case, ConformanceJob))
        files = (trace for trace in traces if isinstance(trace, Path))
        texts = None if self._pool.shares_files else read_all(files)
        return _JobBatch(cases, self._folders[cases[0].manifest.path], texts)

    def without_answer(self, case: AnyCase, error: Exception | None) -> JobResult:
        """Report a case whose worker failed."""
        total = self._budget.total
        seconds = self._budget.seconds or 0
        match error:
            case WorkerStalled() if isinstance(case, ConformanceJob):
                return case.blocked(error)
            case LimitReached(limit=Limit.TIME) if self._pool.deadline.is_over:
                return case.unanswered(Stop(f"the {total} seconds of the whole run were over"))
            case LimitReached(limit=Limit.TIME):
                return case.unanswered(Stop(f"no answer within {counted(seconds, 'second')}"))
            case MemoryError():
                return case.unanswered(Stop("out of memory", Limit.MEMORY))
            case ProcessDied(last_line=line):
                ended = f"the process that judged it ended ({error})"
                return case.failed(f"{ended}: {line}" if line else ended)
        return case.failed(f"internal error: {type(error).__name__}: {error}")
