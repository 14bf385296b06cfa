"""Checks mutants of an implementation against runs of its specs.

Each trial is forked from a process that has already prepared the runs, and replaces one module.
"""

from __future__ import annotations

import importlib
import importlib.util
import math
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, is_dataclass
from enum import Enum
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from types import CodeType, FrameType
from typing import Any

from quorate.harness.evidence.modules import (
    OURS,
    has_flaws,
    implementation_modules,
    imported_by,
    is_code,
)
from quorate.language.base.graphs import depth_first
from quorate.support.limits import Limit
from quorate.support.processes import ForkPool, ProcessDied, shared

from ...specs.mutation.judging import MutantVerdict
from .checks import MutantCheck, select, turns
from .import_hook import MutantImportHook
from .sources import source_mutants
from .testing import MutantUnitTestCheck

PATIENCE = 10.0
"""Seconds allowed for a trial, on top of ten times the unmutated code's time."""


@dataclass(frozen=True)
class MutationTarget:
    """The modules to mutate and the checks they must pass.

    `tests` are pytest paths, run on mutants that survive the checks. `kept` are modules that are
    never imported again; see `spec_modules`.
    """

    modules: tuple[str, ...]
    checks: tuple[MutantCheck, ...]
    tests: tuple[str, ...] = ()
    kept: frozenset[str] = frozenset()


def spec_modules(spec: type) -> set[str]:
    """The modules of a spec, and those it imports that define enumerations or records.

    The prepared runs hold values of their classes, which equal no value of a second import.
    """
    own = {base.__module__ for base in spec.__mro__ if is_code(base.__module__)}
    imported = {name for one in own for name in implementation_modules(sys.modules[one])}
    return own | set(filter(_defines_values, imported))


def _defines_values(name: str) -> bool:
    classes = (one for one in vars(sys.modules[name]).values() if isinstance(one, type))
    own = (one for one in classes if one.__module__ == name)
    return any(issubclass(one, Enum | tuple) or is_dataclass(one) for one in own)


def with_importers(modules: Sequence[str]) -> set[str]:
    """Add all transitive importers, which would otherwise keep using the unmutated code."""
    others = {name: set(imported_by(name)) for name in list(sys.modules) if is_code(name)}
    return set(depth_first(modules, lambda module: (x for x in others if module in others[x])))


def judge_code_mutants(
    code: MutationTarget,
    *,
    most: int | None = None,
    workers: int = 1,
    progress: Callable[[str], None] | None = None,
) -> Iterator[MutantVerdict]:
    """Check the mutants of an implementation, or an evenly spread sample of at most `most`.

    Raises ValueError if the unmutated code does not follow its specs.
    """
    say = progress or (lambda _: None)
    tests = MutantUnitTestCheck.of(code.tests, PATIENCE)
    for number, part in enumerate(code.checks, 1):
        say(f"part {number} of {len(code.checks)} of the course")
        part.prepare()
    say("the unmutated code")
    reached = _reached(code)
    stale = with_importers(code.modules) - code.kept
    started = time.perf_counter()
    if passed := _tried(stale, code.checks, None, math.inf):
        raise ValueError(f"the implementation is not deterministic: {passed}")
    patience = PATIENCE + 10 * (time.perf_counter() - started)
    found = [
        (name, mutant)
        for name in code.modules
        for mutant in source_mutants(sys.modules[name].__file__ or "")
    ]
    chosen = found[:: 1 if most is None else max(1, -(-len(found) // most))]

    def judge(number: int) -> MutantVerdict:
        name, mutant = chosen[number]
        place = mutant.place
        noticed = ""
        hint = "no run gets there"
        if parts := reached.get((place.file, place.line)):
            noticed = _tried(stale, parts, (name, mutant.code), patience)
            hint = "" if noticed else "the code passes all the same"
        tested = "" if noticed else tests.notice(name, mutant.code, scratch)
        checks = tuple(filter(None, (noticed, tested)))
        return MutantVerdict(mutant.mistake, place, checks, hint=hint, by_tests=bool(tested))

    # A worker that is killed cannot remove its own files.
    with TemporaryDirectory(ignore_cleanup_errors=True) as scratch:
        for number, judged in enumerate(shared(judge, len(chosen), workers), 1):
            where = f"{Path(judged.place.file).name}:{judged.place.line}"
            say(f"mistake {number} of {len(chosen)}: {where}")
            yield judged


def _reached(code: MutationTarget) -> dict[tuple[str, int], list[MutantCheck]]:
    """Map each executed line to the checks to run on its mutants."""
    files = {sys.modules[name].__file__ for name in code.modules}
    reached: dict[tuple[str, int], list[int]] = {}
    breadth: list[int] = []
    found: set[tuple[str, int]] = set()

    def trace(frame: FrameType, event: str, _: Any) -> Any:
        if frame.f_code.co_filename not in files:
            return None
        if event == "line":
            found.add((frame.f_code.co_filename, frame.f_lineno))
        return trace

    before = sys.gettrace()
    threading.settrace(trace)
    sys.settrace(trace)
    try:
        for number, part in enumerate(code.checks):
            found.clear()
            part.require()
            breadth.append(len(found))
            for line in found:
                reached.setdefault(line, []).append(number)
    finally:
        sys.settrace(before)
        threading.settrace(None)
    order = turns(code.checks, breadth)
    return {line: select(code.checks, parts, order) for line, parts in reached.items()}


_Mutated = tuple[str, CodeType] | None


def _tried(stale: set[str], parts: Sequence[MutantCheck], wrong: _Mutated, patience: float) -> str:
    """Run a trial in a new process. Return the check that failed, or "" if the mutant survives."""
    pool = ForkPool(time_limit=lambda _: patience)
    (trial,) = pool.run(partial(_trial, stale, parts), [wrong])
    try:
        return trial.result()
    except Limit.TIME.reached():
        return "it does not end"
    except ProcessDied:
        return "it ends its process"


def _trial(stale: set[str], parts: Sequence[MutantCheck], wrong: _Mutated) -> str:
    """Import the stale modules again, one of them mutated, and run the checks."""
    for module in stale:
        del sys.modules[module]
        package, _, last = module.rpartition(".")
        vars(sys.modules.get(package, sys)).pop(last, None)  # `from package import` looks there
    if wrong is not None:
        sys.meta_path.insert(0, MutantImportHook(*wrong))
    try:
        for module, loaded in list(sys.modules.items()):
            package, _, last = module.rpartition(".")
            if package in stale and not module.startswith(OURS):  # importing it would not bind it
                setattr(importlib.import_module(package), last, loaded)
        # Flaws register on import, and the package that imported them may not be stale.
        for module in sorted(filter(has_flaws, stale)):
            importlib.import_module(module)
        return next(filter(None, (part.apart() for part in parts)), "")
    except Exception as error:  # noqa: BLE001 - code with a mistake raises anything
        return type(error).__name__
