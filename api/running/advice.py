"""Finds what would shorten a long search: symmetry, and parameters that are worth lowering.

Each parameter is tried one lower, in a short search. That runs in a new process, so that it cannot
disturb the check, and the trials together get a small share of the time that the check has taken.
"""

from __future__ import annotations

import contextlib
import json
import sys
import time
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from quorate.language.instance import Instance
from quorate.support.memory import free_memory
from quorate.traces.trace import stored

from ..catalog.model import Model
from ..catalog.registry import find
from ..catalog.settings import CheckSettings
from .instances import build

if TYPE_CHECKING:
    from quorate.checkers.specs.explorer.bfs.search import SearchProgress
    from quorate.checkers.specs.explorer.jit.background import SubprocessCall

_SHARE = 0.04  # of the seconds of the search, for all trials
_USUAL = 0.8  # seconds that a trial is expected to take
_SEARCH = 0.5  # seconds of its search
_MEMORY = 128 << 20  # bytes of its search
_SPARE = 1 << 30  # bytes that must be free before it starts
_WORTH = 1.2  # times fewer states, from which on a parameter is named


class SpeedupAdvisor:
    """Call it now and then during a long search, and `close` it in the end."""

    def __init__(self, model: Model, instance: Instance, settings: CheckSettings) -> None:
        self._model = model
        self._instance = instance
        self._settings = settings
        self._untried: list[tuple[str, int]] | None = None
        self._trial: SubprocessCall | None = None
        self._lowered = ""
        self._began = 0.0
        self._spent = 0.0

    def __call__(self, figures: SearchProgress) -> Iterator[str]:
        """Yield the advice that has become known since the last call. It never waits."""
        if self._instance.is_translation:  # Trials and the analysis of symmetry need a class.
            return
        if self._untried is None:
            self._untried = list(self._lower())
            yield from self._symmetry()
        if self._trial is not None and self._trial.done():
            answer = self._trial.answer()
            self._trial = None
            self._spent += time.perf_counter() - self._began
            if answer is not None:  # Otherwise the spec refuses the value, for example.
                smaller, whole = json.loads(answer)
                yield from compared(self._lowered, figures.levels, smaller, whole)
        due = self._spent + _USUAL <= _SHARE * figures.seconds
        if due and self._trial is None and self._untried and free_memory() > _SPARE:
            self._start(*self._untried.pop(0))

    def close(self) -> None:
        """Give up the trial that is under way."""
        if self._trial is not None:
            self._trial.give_up()

    def _symmetry(self) -> Iterator[str]:
        from quorate.checkers.specs.explorer.forecast import symmetry_gain

        if not self._settings.symmetry:
            gain = symmetry_gain(self._instance, self._settings.properties)
            if gain > 1:
                yield f"--symmetry is sound here, and gives up to {gain:,} times fewer states"

    def _lower(self) -> Iterator[tuple[str, int]]:
        """The numbers and sizes of node sets that may be one lower, each with that value."""
        for name, value in self._instance.parameters.items():
            least = 0
            if declared := self._model.parameters.get(name):
                least = declared.at_least or (1 if declared.kind == "nodes" else 0)
            if type(value) is int and value > least:
                yield name, value - 1

    def _start(self, name: str, value: int) -> None:
        from quorate.checkers.specs.explorer.jit.background import SubprocessCall

        settings = self._settings
        reduced = settings.symmetry or settings.partial_order
        options = {
            # Properties take time to compile, and change the levels only through a reduction.
            "properties": settings.properties if reduced else (),
            "symmetry": settings.symmetry,
            "partial_order": settings.partial_order,
        }
        parameters = stored(self._instance.parameters) | {name: value}
        question = json.dumps([self._model.name, parameters, settings.flaws, options])
        self._lowered = f"--set {name}={value}"
        self._began = time.perf_counter()
        self._trial = SubprocessCall(f"{__name__}:trial", question.encode())


def trial(question: bytes) -> bytes:
    """The other process: a short search. Answers with its finished levels, and if they are all."""
    from quorate.checkers.specs.explorer import explore_compiled

    name, parameters, flaws, options = json.loads(question)
    with contextlib.redirect_stdout(sys.stderr):  # a spec's module may print
        instance = build(find(name), parameters, tuple(flaws))
        options |= {"time_limit": _SEARCH, "max_memory": _MEMORY, "workers": 1}
        result = explore_compiled(instance, once=True, **options)
    only_witnesses = all(violation.kind == "sometimes" for violation in result.violations)
    whole = only_witnesses and not result.cut_short
    levels = result.search.levels if whole else result.search.levels[:-1]
    return json.dumps([levels, whole]).encode()


def compared(
    lowered: str, levels: Sequence[int], smaller: Sequence[int], whole: bool
) -> Iterator[str]:
    """Yield what a trial has shown, if it is a gain. `smaller` are its levels."""
    depth = len(levels) if whole else min(len(levels), len(smaller))
    ours = sum(levels[:depth])
    theirs = sum(smaller if whole else smaller[:depth])
    if not theirs or ours < _WORTH * theirs:
        return
    if whole:
        yield f"{lowered} has only {theirs:,} states in all"
    else:
        yield f"{lowered} has {ours / theirs:,.1f} times fewer states up to depth {depth}"
