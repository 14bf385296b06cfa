"""Runs compiled code beside a long search of the plain engine. The first answer counts.

The plain engine goes on while the spec is compiled, and pauses while compiled code is ahead. It
finishes the search if compiled code fails, runs out of memory, comes too late or stays slower.
Without a spare core, compiling begins only when the rest of the search is likely to cost more. On
a shared core, a compilation that never ends can double the time. Each of the two has the memory
limit for itself, and once they exceed it together, the plain engine waits for code that is ahead.
"""

from __future__ import annotations

import gc
from collections.abc import Callable, Collection
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING

from quorate.checkers.result import CheckResult, SecondOpinion, Verdict
from quorate.checkers.specs.cpython.check import DEEPEST
from quorate.checkers.specs.cpython.search import CPythonStateSearch
from quorate.checkers.specs.explorer.jit.background import has_spare_core
from quorate.checkers.specs.translated.pilot import Pace, Pilot, sample_of
from quorate.checkers.specs.translated.printing import MergedLines, Write
from quorate.language.base.diagnostics import Code, CompilerObstacle
from quorate.language.machine import MachineState
from quorate.language.translated import Translator
from quorate.support.limits import (
    CANCELLATIONS,
    Deadline,
    Limit,
    Stop,
    interrupting_after,
    search_deadline,
    seconds_to_wrap_up,
)
from quorate.support.memory import free_memory
from quorate.support.plurals import counted
from quorate.support.system import fork_obstacle

from ...observer import ProgressMeter, notify
from ..engines import EXPLORE, CheckLimits

if TYPE_CHECKING:
    from .fork import CompilerFork

Outcome = CheckResult | SecondOpinion | CompilerObstacle | None
"""The result of compiled code, or else any reason why the plain engine has to decide."""
Watch = Callable[[CPythonStateSearch], None]

_LOOK_EVERY = 0.01  # seconds
_WAIT = 0.05  # seconds
_COST_WITH_SPARE_CORE = 0.5  # seconds: no compiled check ends sooner
_CROWDED = 0.8  # seconds after a translation, in which its second opinion takes a further core
_PATIENCE = 2.0  # seconds for slow compiled code to be replaced by faster code
_LAST_WORD = 1.0  # seconds for compiled code to answer after the time limit
_MEMORY_SHARE = 0.6  # of what is free; claims of progress take more than the figures show
_FEW_LINES = 100  # that a spec may print beyond its share
_PRINTING_SHARE = 0.3  # of the states
_LEAST_BYTES = 300  # of a state of the plain engine


class _CompiledCodeAnswers(Exception):
    """Ends the search of the plain engine."""


class LongSearch(Exception):
    """Ends the plain engine where nothing can run beside it. It has states for the compiler."""


class _SlowStart(Exception):
    """Ends a search that has had no initial state for long, so that a fork can begin."""


@dataclass
class Race:
    """One check. `compiled` runs in a fork, with some states and the arguments of a fork's `Work`.

    `on_loss` hears why compiled code has dropped out.
    """

    translator: Translator
    compiled: Callable[
        [Collection[MachineState] | None, Callable[[], None], Callable[[Outcome], None], Write],
        Outcome,
    ]
    lines: MergedLines
    on_loss: Callable[[Outcome], None]
    limits: CheckLimits
    meter: ProgressMeter

    def __post_init__(self) -> None:
        self._pilot = Pilot(self._cost)
        self._deadline = search_deadline(self.limits.time_limit)
        self._next_look = Deadline(0)
        self._search: CPythonStateSearch | None = None
        self._fork: CompilerFork[Outcome] | None = None
        self._shares_core = False
        self._is_over = False
        self._paused = 0.0
        self._pace = Pace()
        self._free = free_memory()
        self._answer: CheckResult | None = None
        self._partial: CheckResult | None = None

    def result(self, plain: Callable[[Watch], CheckResult]) -> CheckResult:
        """Run the plain engine under a watch, and give the better result."""
        try:
            with interrupting_after(self.limits.time_limit, self._watch_within_call):
                try:
                    own = plain(self._watch)
                except _SlowStart:
                    self._start(None)
                    own = plain(self._watch)
            return self._after(own)
        except _CompiledCodeAnswers:
            assert self._answer is not None
            return self._answer
        finally:
            answer = self._answer
            if self._fork and answer and not (answer.cut_short or answer.is_cancelled):
                self._fork.release()
            elif self._fork:
                self._fork.give_up()

    def _cost(self) -> float:
        return _COST_WITH_SPARE_CORE if has_spare_core() else self.translator.expected_seconds()

    def _watch(self, search: CPythonStateSearch) -> None:
        if self._is_over or not self._next_look.is_over:
            return
        self._search = search
        if self._fork is not None:
            self._attend(search)
        elif self._pilot.is_long(search) or (search.expanded and self.translator.was_compiled()):
            self._start_unless_printing(search)
        self._next_look = Deadline(_LOOK_EVERY)

    def _watch_within_call(self) -> None:
        """One evaluation may take longer than the whole compiled check. No fork begins in it."""
        search = self._search
        if search is None or self._is_over:
            return
        if self._fork is not None:
            self._watch(search)
        elif not search.generated and self._pilot.is_long(search):
            raise _SlowStart

    def _start_unless_printing(self, search: CPythonStateSearch) -> None:
        """Compiled code would only hand most states back."""
        if self.lines.count > _FEW_LINES + _PRINTING_SHARE * len(search.states):
            notify("note: not compiled: so many states print a line that it would gain nothing")
        else:
            self._start(sample_of(search))
            self._attend(search)

    def _start(self, states: Collection[MachineState] | None) -> None:
        if fork_obstacle():
            raise LongSearch(states)
        from .fork import CompilerFork  # A small search needs none of its imports.

        self._is_over = False
        self._shares_core = not has_spare_core()
        self._fork = CompilerFork(
            partial(self.compiled, states), self.meter, self.lines.of_search()
        )
        self._fork.start()

    def _attend(self, search: CPythonStateSearch) -> None:
        """Hear the fork, and pause for as long as it makes better use of the core."""
        self._listen(0, len(search.states))
        while not (self._is_over or search.deadline.is_over) and self._yields(search):
            pause = Deadline()
            self._listen(_WAIT, len(search.states))
            if not self._leads(len(search.states)):
                self._paused += pause.elapsed
        if self._answer is not None:
            raise _CompiledCodeAnswers
        if not self._is_over:
            self._drop_if_slower(search)

    def _yields(self, search: CPythonStateSearch) -> bool:
        fork = self._fork
        assert fork is not None
        if self._pilot.ends_soon(search, self._compiled_states()):
            return False
        if found := self._provisional():  # It may end before the second opinion, and need none.
            return not self._pilot.ends_soon_at(search, _states(found))
        if self._leads(len(search.states)):
            return fork.is_searching or self._fill_memory_together(fork)
        has_use = self._shares_core or (fork.wants_cores and self._paused < _CROWDED)
        return has_use and self._paused < self._pilot.allowed_pause(search)

    def _fill_memory_together(self, fork: CompilerFork[Outcome]) -> bool:
        """Each search knows only its own memory. The one that is behind has to wait."""
        assert fork.figures is not None
        used = self._free - free_memory() + fork.figures.engine_bytes
        return used > (self.limits.memory_bytes or _MEMORY_SHARE * self._free)

    def _drop_if_slower(self, search: CPythonStateSearch) -> None:
        """End a compiled search that keeps falling behind, since it takes the cores."""
        fork = self._fork
        assert fork is not None
        found = len(search.states)
        if not fork.is_searching or self._leads(found):
            self._pace.restart()
            return
        patience = _PATIENCE + self._pilot.allowed_pause(search)
        if self._pace.seconds_slower(fork.states, found) > patience:
            fork.give_up()
            self._fork = None
            self._is_over = True

    def _compiled_states(self) -> int:
        return self._fork.figures.distinct if self._fork and self._fork.figures else 0

    def _leads(self, states: int) -> bool:
        return self._compiled_states() > states

    def _listen(self, seconds: float, states: int) -> None:
        fork = self._fork
        assert fork is not None
        fork.listen(seconds, shown_from=states)
        if not fork.has_ended:
            return
        self._is_over = True
        outcome = fork.outcome
        if fork.failure:
            outcome = CompilerObstacle("", Code.SUBSET.value, fork.failure, "")
        elif isinstance(outcome, CheckResult) and self._plain_may_get_further(outcome):
            self._partial = outcome
            outcome = CompilerObstacle("", Code.SIZE.value, outcome.stopped_by, "")
        if isinstance(outcome, CheckResult):
            self._answer = outcome
            return
        fork.give_up()
        if isinstance(outcome, SecondOpinion):  # The figures of wrong code mean nothing.
            fork.figures = None
        self.on_loss(outcome)

    def _plain_may_get_further(self, compiled: CheckResult) -> bool:
        memory = self.limits.memory_bytes or free_memory()
        return _lacks_memory(compiled) and _states(compiled) * _LEAST_BYTES < memory

    def _after(self, own: CheckResult) -> CheckResult:
        """The result once the plain engine has ended, perhaps at a limit."""
        is_too_deep = self.limits.max_depth is None and own.cut_short and own.depth >= DEEPEST
        if own.verdict is not Verdict.INCONCLUSIVE:
            return own
        if self._deadline.is_over or own.is_cancelled:
            own = self._last_word(own)
        elif is_too_deep or _lacks_memory(own):
            if self._fork is None and self._search is not None:
                self._start(sample_of(self._search))
            self._search = None
            gc.collect()  # The search refers to itself, and compiled code needs its memory.
            own = self._last_word(self._wait(own, self._deadline))
        else:
            return own
        if self._answer is None and own.interrupted:
            self._pass_on_interrupt(own)
        answer = self._answer or (None if own.interrupted else self._provisional())
        if answer is not None and (answer.violations or not answer.cut_short):
            return answer
        ended = filter(None, (answer, self._partial, self._with_compiled_figures(own)))
        return max(ended, key=_states)

    def _last_word(self, own: CheckResult) -> CheckResult:
        """Give compiled code a moment to answer, and its second opinion as long as there is."""
        if self._leads(_states(own)) and not own.is_cancelled:
            own = self._wait(own, Deadline(min(_LAST_WORD, seconds_to_wrap_up())))
        if self._provisional() and not own.is_cancelled:
            own = self._wait(own, Deadline(seconds_to_wrap_up()))
        return own

    def _pass_on_interrupt(self, own: CheckResult) -> None:
        """Ask compiled code that leads for its result. It may have decided some claims already."""
        if self._fork and self._leads(_states(own)) and not (self._is_over or self._provisional()):
            outcome = self._fork.interrupted(_LAST_WORD)
            if isinstance(outcome, CheckResult) and not outcome.cut_short:
                self._answer = outcome

    def _provisional(self) -> CheckResult | None:
        """The result of a compiled search that still waits for its second opinion."""
        found = self._fork.provisional if self._fork and not self._is_over else None
        return found if isinstance(found, CheckResult) else None

    def _wait(self, own: CheckResult, deadline: Deadline) -> CheckResult:
        """Wait for the fork. Give the plain engine's result, with the cause that ends the wait."""
        try:
            while self._fork is not None and not self._is_over:
                if deadline.is_over:
                    return own.stopped(self._deadline.stop)
                self._listen(_WAIT, 0)
        except CANCELLATIONS as error:
            return own.stopped(Stop.of(error))
        return own

    def _with_compiled_figures(self, own: CheckResult) -> CheckResult:
        """An inconclusive result, with the last figures of a fork that has come further."""
        figures = self._fork and self._fork.figures
        if not figures or self._is_over or figures.distinct <= _states(own):
            return own
        rest = figures.distinct - sum(figures.levels)
        return replace(
            own,
            engine=EXPLORE,
            distinct_states=figures.distinct,
            generated_states=figures.generated,
            depth=figures.depth,
            seconds=figures.seconds,
            peak_memory_bytes=figures.memory_bytes,
            covered=counted(figures.distinct, "state was visited", "states were visited"),
            search=replace(
                own.search,
                levels=(*figures.levels, rest) if rest and figures.levels else figures.levels,
                coverage={},
            ),
            resources=replace(own.resources, engine_bytes=figures.engine_bytes),
        )


def _states(result: CheckResult) -> int:
    return result.distinct_states or 0


def _lacks_memory(result: CheckResult) -> bool:
    kinds = {stop.kind for stop in result.stops}
    return result.verdict is Verdict.INCONCLUSIVE and Limit.MEMORY in kinds
