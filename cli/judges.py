"""Many instances, judged at once: each in a process of its own, within budgets.

A process for each, because compiled code, the modules of users and peaks of memory are a process's:
two specs may import different files by one name, and one that dies takes no other along.
"""

from __future__ import annotations

import contextlib
import functools
import math
import re
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import zip_longest
from pathlib import Path

from ..checkers.memory import machine_memory
from ..checkers.processes import Finished, Overdue, Pool, ProcessDied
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
    if cache:
        engine_version()  # cached here, so that it describes the code the workers inherit
        groups, waiting = _by_manifest(waiting), []
        for group in run.all(_recalled, groups):
            for case, judged in zip_longest(group.task, group.value or ()):
                if judged is None:
                    waiting.append(case)
                else:
                    yield judged
    if waiting:
        _prepare()
    for group in run.all(functools.partial(_judged, cache=cache), _together(waiting)):
        for case, judged in zip_longest(group.task, group.value or ()):
            yield judged or run.without_answer(case, group.error)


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


_Group = tuple[AnyCase, ...]
_Answers = Sequence[Judged | None]


def _judged(cases: _Group, limits: Limits, trace_dir: Path, *, cache: bool) -> _Answers:
    return [
        judge_code(case, limits, trace_dir, cache=cache)
        if isinstance(case, CodeCase)
        else judge(case, limits, trace_dir, cache=cache)
        for case in cases
    ]


def _recalled(cases: Sequence[AnyCase], limits: Limits, trace_dir: Path) -> list[Judged | None]:
    specs = [case for case in cases if isinstance(case, Case)]
    if specs:
        return recalled(specs, limits, trace_dir)
    return recalled_code([case for case in cases if isinstance(case, CodeCase)], limits)


class _Run:
    """Divides a budget among the workers."""

    def __init__(self, budget: Budget, workers: int, folders: Mapping[Path, Path]) -> None:
        self._budget, self._folders = budget, folders
        each = math.inf if budget.seconds is None else 2 * budget.seconds + _PATIENCE
        self._pool = Pool(
            workers,
            capture=True,
            time_limit=lambda cases: each * len(cases),
            deadline=math.inf if budget.total is None else time.monotonic() + budget.total,
        )
        self._limits = Limits(
            max_states=budget.max_states,
            max_depth=budget.max_depth,
            time_limit=budget.seconds,
            memory_bytes=int(machine_memory() * _SHARE / workers),
        )

    def all(
        self, work: Callable[[_Group, Limits, Path], _Answers], groups: Iterable[_Group]
    ) -> Iterator[Finished[_Group, _Answers]]:
        """Apply `work` to each group in its own process."""
        return self._pool.run(
            lambda cases: work(cases, self._limits, self._folders[cases[0].manifest.path]), groups
        )

    def without_answer(self, case: AnyCase, error: Exception | None) -> Judged:
        """Report a case whose worker failed."""
        total, seconds = self._budget.total, self._budget.seconds or 0
        match error:
            case Overdue() if time.monotonic() >= self._pool.deadline:
                return case.unanswered(f"the {total} seconds of the whole run were over")
            case Overdue():
                return case.unanswered(f"no answer within {counted(seconds, 'second')}")
            case MemoryError():
                return case.unanswered("out of memory")
            case ProcessDied(last_line=line):
                ended = f"the process that judged it ended ({error})"
                return case.failed(f"{ended}: {line}" if line else ended)
        return case.failed(f"internal error: {type(error).__name__}: {error}")
