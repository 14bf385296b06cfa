"""Code with a mistake, tried on runs of its spec: does it still follow them?

Each trial is a process of its own, forked from one that has the spec and the runs: the mistaken
module takes the place of the right one there, and of nothing else.
"""

from __future__ import annotations

import math
import sys
import sysconfig
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from types import CodeType, FrameType, ModuleType
from typing import Any

from ..processes import Overdue, Pool, ProcessDied, shared
from .course import Part, select, turns
from .judging import Judged
from .planting import Mistaken
from .sources import source_mutants
from .testing import Suite

PATIENCE = 10.0
"""Seconds for a trial, beside ten times what the code takes as it is."""


@dataclass(frozen=True)
class Code:
    """An implementation: the modules that may be wrong, and what they have to pass.

    `tests` are files and folders for pytest, asked where the course notices nothing.
    """

    modules: tuple[str, ...]
    course: tuple[Part, ...]
    tests: tuple[str, ...] = ()


_OURS = "quorate."
_CODE = "quorate.implementations."
_SHARED = tuple(_CODE + name for name in ("contract", "sessions", "storage"))


def implementation_modules(adapter: ModuleType) -> tuple[str, ...]:
    """The adapter's module, and all that it imports of the implementation, as deep as that goes.

    Left out are installed packages, what all adapters share, and known mistakes (`flaws.py`).
    """
    found: dict[str, None] = {}
    todo = [adapter.__name__]
    while todo:
        name = todo.pop()
        if name in found or not _is_code(name) or "flaws" in name.split("."):
            continue
        found[name] = None
        todo += _imported(name)
    return tuple(sorted(found))


def _imported(name: str) -> Iterator[str]:
    """The modules of which a loaded one has something."""
    for value in vars(sys.modules[name]).values():
        if not isinstance(value, ModuleType):
            yield str(getattr(value, "__module__", None) or "")
        elif not value.__name__.startswith(f"{name}."):  # that may be there for others' sake
            yield value.__name__


def with_importers(modules: Sequence[str]) -> set[str]:
    """These modules and all code that has something of theirs: it would mix the old and the new."""
    others = {name: set(_imported(name)) for name in list(sys.modules) if _is_code(name)}
    found, grown = set(modules), True
    while grown:
        more = {name for name, imported in others.items() if imported & found} - found
        found |= more
        grown = bool(more)
    return found


def _is_code(name: str) -> bool:
    """Whether a module is somebody's own code, and not of this suite, nor installed."""
    file = getattr(sys.modules.get(name), "__file__", None)
    if not file or not file.endswith(".py") or name.startswith(_SHARED):
        return False
    installed = (sysconfig.get_path(kind) for kind in ("stdlib", "purelib", "platlib"))
    if name.startswith(_OURS):
        return name.startswith(_CODE)
    return not any(Path(file).is_relative_to(folder) for folder in installed)


def trials(
    code: Code,
    *,
    most: int | None = None,
    workers: int = 1,
    progress: Callable[[str], None] | None = None,
) -> Iterator[Judged]:
    """Judge the mistakes in an implementation: at most so many, spread over all.

    Raises ValueError where the code as it is does not follow its specs.
    """
    say = progress or (lambda _: None)
    tests = Suite.of(code.tests, PATIENCE)
    for number, part in enumerate(code.course, 1):
        say(f"part {number} of {len(code.course)} of the course")
        part.prepare()
    say("the code as it is")
    reached = _reached(code)
    stale = with_importers(code.modules)
    started = time.perf_counter()
    passed = _tried(stale, code.course, None, math.inf)
    if passed:
        raise ValueError(f"the implementation does not do the same twice: {passed}")
    patience = PATIENCE + 10 * (time.perf_counter() - started)
    found = [
        (name, mutant)
        for name in code.modules
        for mutant in source_mutants(sys.modules[name].__file__ or "")
    ]
    chosen = found[:: 1 if most is None else max(1, -(-len(found) // most))]

    def judge(number: int) -> Judged:
        name, mutant = chosen[number]
        place = mutant.place
        noticed, hint = "", "no run gets there"
        parts = reached.get((place.file, place.line))
        if parts:
            noticed = _tried(stale, parts, (name, mutant.code), patience)
            hint = "" if noticed else "the code passes all the same"
        noticed = noticed or tests.notice(name, mutant.code, scratch)
        return Judged(mutant.mistake, place, (noticed,) if noticed else (), hint=hint)

    # A worker that is killed cannot remove its own files.
    with TemporaryDirectory(ignore_cleanup_errors=True) as scratch:
        for number, judged in enumerate(shared(judge, len(chosen), workers), 1):
            where = f"{Path(judged.place.file).name}:{judged.place.line}"
            say(f"mistake {number} of {len(chosen)}: {where}")
            yield judged


def _reached(code: Code) -> dict[tuple[str, int], list[Part]]:
    """The parts of the course that are tried on a mistake in each line of the right code."""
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
        for number, part in enumerate(code.course):
            found.clear()
            part.require()
            breadth.append(len(found))
            for line in found:
                reached.setdefault(line, []).append(number)
    finally:
        sys.settrace(before)
        threading.settrace(None)
    order = turns(code.course, breadth)
    return {line: select(code.course, parts, order) for line, parts in reached.items()}


def _tried(
    stale: set[str], parts: Sequence[Part], wrong: tuple[str, CodeType] | None, patience: float
) -> str:
    """Run a trial in a new process. Return the check that failed, or "" if the mutant survives."""
    (trial,) = Pool(time_limit=lambda _: patience).run(partial(_trial, stale, parts), [wrong])
    try:
        return trial.result()
    except Overdue:
        return "it does not end"
    except ProcessDied:
        return "it ends its process"


def _trial(stale: set[str], parts: Sequence[Part], wrong: tuple[str, CodeType] | None) -> str:
    """Import the stale modules again, one of them mutated, and run the checks."""
    for module in stale:
        del sys.modules[module]
        package, _, last = module.rpartition(".")
        vars(sys.modules.get(package, sys)).pop(last, None)  # `from package import` looks there
    if wrong is not None:
        sys.meta_path.insert(0, Mistaken(*wrong))
    try:
        return next(filter(None, (part.apart() for part in parts)), "")
    except Exception as error:  # noqa: BLE001 - code with a mistake raises anything
        return type(error).__name__
