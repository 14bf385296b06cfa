"""Tiers of code: a check starts on code that was made quickly, and goes on with faster code.

Fast code takes a second or more to make, which most checks never earn back. One that is not done
after a while has it made in another process, searching on meanwhile, and takes it over between two
calls of the kernels. All tiers do the same, so a check comes to the same whenever that happens.
A large spec gets medium code first, of which an edit leaves most in the cache (`jit/units.py`).

Most specs are edited before their next check, so a first search gives up fast code that comes too
late for it. The seconds of searches on the same code add up in the cache, and a search that is not
the first finishes what it has begun, once that would have paid.
"""

from __future__ import annotations

import time
from dataclasses import replace

from quorate.support.limits import Deadline
from quorate.support.processes import running_tasks
from quorate.support.system import usable_cores

from .compiled import CompiledCheck
from .jit.background import Build, has_spare_core, postpone
from .jit.codegen import FAST, MEDIUM, QUICK
from .jit.functions import SpecEntryPoints
from .jit.kernel_code import BackgroundKernelBuild
from .jit.native import BackgroundMediumBuild, BackgroundSpecBuild, NativeSpec

PATIENCE = 1.0
"""Seconds of the processor on quickly made code before fast code is worth making: about what it
takes, so that no check costs more than twice what it had to. On a machine that is busy with other
things the clock would say so too early.
"""
LONGER = 0.25
"""Extra time for which a first search waits for nearly finished fast code.

A multiple of the time taken so far.
"""
_USUAL_SIZE = 250_000  # characters of LLVM IR, beyond which patience grows with the size
_COST = {MEDIUM: 0.4, FAST: 1.0}  # of making code, relative to fast code
_LOSS = {QUICK: 1.0, MEDIUM: 0.4}  # of time in a search, relative to quick code
_WAIT_WITH_SPARE_CORE = {QUICK: 0.0, MEDIUM: 0.4}  # of the patience
_BRIEF = 0.2  # of `PATIENCE`: a shorter search does not count, and a longer one gets fast kernels
_POLL_SECONDS = 0.01


class JitTierUpgrade:
    """Fast code for a check under way. Call it now and then; `close` it in the end."""

    def __init__(self, compiled: CompiledCheck) -> None:
        self.current = compiled  # the check with the best code so far
        self._first = compiled  # keeps its code alive, and the ids in `_made` from being reused
        specs = (compiled.native, *compiled.abstract)
        self._todo = [spec for spec in specs if spec.level < FAST]
        self._made: dict[int, NativeSpec] = {}
        self._started: float | None = None
        self._used = 0.0
        self._earlier = max((spec.source.seconds_searched() for spec in self._todo), default=0)
        self._patience = PATIENCE * max(1, sum(spec.size for spec in self._todo) / _USUAL_SIZE)
        self._under_way: BackgroundSpecBuild | BackgroundMediumBuild | None = None
        self._has_spare_core = has_spare_core()
        self._wide = compiled.native.words > 1
        self._kernels: BackgroundKernelBuild | None = None
        self._since = 0.0  # when what is under way was begun

    def __call__(self) -> SpecEntryPoints | None:
        """New functions for the search to switch to, or None to keep the current ones."""
        now = time.process_time()
        if self._started is None:
            self._started = now
        self._used = now - self._started
        is_known_to_last = self._has_spare_core and self._earlier > 0
        if self._used < _BRIEF * PATIENCE and not is_known_to_last:
            return None
        self._renew_kernels()
        if self._under_way is None and self._todo and self._is_due(self._todo[0]):
            self._since = time.perf_counter()
            self._under_way = next_build(self._todo[0])
        if self._under_way is None or not self._under_way.done():
            return None
        made = self._under_way.finish()
        self._under_way = None
        self._made[id(self._todo.pop(0))] = made
        if made.level < FAST:
            self._todo.append(made)
        return self._functions()

    def _is_due(self, spec: NativeSpec) -> bool:
        wait = self._patience
        was_too_short = spec.level == MEDIUM and self._earlier > 0
        if self._has_spare_core and not (was_too_short or self._leaves_core_to_opinion()):
            wait *= _WAIT_WITH_SPARE_CORE[spec.level]
        return self._used >= wait or self._would_have_paid(spec)

    def _leaves_core_to_opinion(self) -> bool:
        """Fast code gains less for a translation, whose search often ends before its opinion."""
        return self.current.instance.is_translation and usable_cores() - running_tasks() < 2

    def _would_have_paid(self, spec: NativeSpec) -> bool:
        """True if all searches together have lost as much time as the next level takes to make."""
        lost = _LOSS[spec.level] * (self._earlier + self._used)
        return lost >= _COST[spec.next_level] * self._patience

    def _renew_kernels(self) -> None:
        """The search finds faster kernels by itself, once they are there."""
        if self._kernels is None:
            if BackgroundKernelBuild.wanted(self._wide):
                self._kernels = BackgroundKernelBuild.start(self._wide)
        elif self._kernels.done():
            self._kernels.finish()
            self._kernels = None

    def _functions(self) -> SpecEntryPoints:
        made = self._made
        before = self.current
        native = made.get(id(before.native), before.native)
        abstract = tuple(made.get(id(spec), spec) for spec in before.abstract)
        self.current = replace(before, native=native, abstract=abstract)
        return self.current.functions()

    def settle(self) -> None:
        """Finish what was begun, if later checks will use it: all do so with the kernels."""
        is_needed = self._earlier > 0 and any(map(self._would_have_paid, self._todo[:1]))
        begun = (self._kernels, True), (self._under_way, is_needed)
        for build, is_awaited in begun:
            if build is None or postpone(build, is_awaited=is_awaited):
                continue
            if is_awaited or self._ends_soon(build):
                build.finish()
            else:
                build.give_up()
        self._under_way = self._kernels = None

    def _ends_soon(self, build: Build) -> bool:
        deadline = Deadline(LONGER * (time.perf_counter() - self._since))
        while not (build.done() or deadline.is_over):
            time.sleep(_POLL_SECONDS)
        return build.done()

    def close(self) -> None:
        """Give up what is not done, and note the time that the search has spent on slow code."""
        if self._under_way is not None:
            self._under_way.give_up()
        if self._kernels is not None:
            self._kernels.give_up()
        if self._used and self._used >= _BRIEF * PATIENCE:
            for spec in self._todo:
                spec.source.note_searched(self._earlier + self._used)
        self._todo = []


def next_build(spec: NativeSpec) -> BackgroundSpecBuild | BackgroundMediumBuild:
    """Start to make the code of the next level."""
    if spec.next_level == MEDIUM:
        return BackgroundMediumBuild(spec)
    return BackgroundSpecBuild.start(spec)
