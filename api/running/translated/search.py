"""Runs an engine on a translation, with the machine's second opinion beside it."""

from __future__ import annotations

import math
from collections.abc import Callable
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from functools import partial

from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.result import PYTHON, SWARM, CheckResult, SecondOpinion, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.jit.effects import heard_by
from quorate.checkers.specs.second_opinion.background import TOO_LATE, BackgroundComparison
from quorate.checkers.specs.second_opinion.budgets import budget, is_default
from quorate.checkers.specs.translated import results
from quorate.checkers.specs.translated.comparison import TranslationCrossCheck
from quorate.checkers.specs.translated.printing import StatePrinter, Write
from quorate.language.base.diagnostics import Code, Diagnostic, SpecErrors
from quorate.language.base.kinds import PropertyKind
from quorate.language.instance import Instance
from quorate.language.translated import TranslatedInstance, has_many_starts
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind
from quorate.support.processes import can_fork

from ...catalog.model import Model
from ...catalog.settings import CheckSettings
from ...observer import current_observer, doing
from ..engines import EXPLORE, SOLVERS, CheckLimits, answer

_AFTER_SHORT_SEARCH = 0.3  # seconds of the default opinion, which would be most of a quick check
_START_SECONDS = 60.0  # for a solver to judge the initial states, where no time limit is given


class _CurrentComparison:
    """The second opinion on a translation. It begins anew with wider types, whose code differs."""

    def __init__(self, compiled: TranslatedInstance, seconds: float) -> None:
        self._compiled = compiled
        self._seconds = seconds
        self._begin()
        compiled.on_growth.append(self._follow)

    def _begin(self) -> None:
        compare = partial(TranslationCrossCheck, self._compiled, self._seconds / 2)
        self._ir = self._compiled.ir
        self._comparison = BackgroundComparison(self._compiled, compare, self._seconds)

    def _follow(self) -> None:
        if can_fork():
            self.current()

    def current(self) -> BackgroundComparison:
        """The comparison for the types as they are now."""
        if self._compiled.ir is not self._ir:
            self._comparison.close()
            self._begin()
        return self._comparison

    def close(self) -> None:
        """End the comparison."""
        self._compiled.on_growth.remove(self._follow)
        self._comparison.close()


@dataclass
class CompiledSearch:
    """The check of an `original` instance, through its translation.

    `on_searched` gets the result as it stands if the time limit cuts off the second opinion.
    `on_line` gets what the spec prints.
    """

    engine: str
    model: Model
    original: Instance
    compiled: TranslatedInstance
    settings: CheckSettings
    limits: CheckLimits
    quiet: bool
    on_searched: Callable[[CheckResult], None]
    on_line: Write = lambda _: None

    def __post_init__(self) -> None:
        self._deadline = Deadline(self.limits.time_limit)
        self._seconds = budget(self.limits.confirm)
        self._names = tuple(claim.name for claim in self.compiled.ir.properties)
        self._unlisted: tuple[str, ...] = ()

    def outcome(self) -> CheckResult | SecondOpinion | None:
        """The result or, if the plain engine has to decide, any opinion that says why.

        Raises SpecErrors if the spec cannot be compiled after all.
        """
        compiled = self.compiled
        is_for_solver_alone = self.engine in SOLVERS and compiled.has_wide_choice
        if not is_for_solver_alone and self._fails_at_start():
            return None
        try:
            if is_for_solver_alone:
                return self._of_solver_alone()
            with closing(_CurrentComparison(compiled, self._seconds)) as comparison:
                with heard_by(StatePrinter(compiled, self.on_line)):
                    found = self._search()
                result = self._completed(results.confirmed(found, self.original, compiled))
                compiled.remember(has_ended=not found.cut_short)
                if found.is_cancelled:
                    return result
                return self._weighed(result, found, comparison.current())
        except InternalDisagreement as disagreement:
            return SecondOpinion(difference=str(disagreement), interpreter=compiled.interpreter)

    def _of_solver_alone(self) -> CheckResult:
        """The result after a wide choice, whose values neither the machine nor a search lists."""
        from quorate.checkers.specs.symbolic.translated.start import with_initial_conditions

        compiled = self.compiled
        if not compiled.is_listable:  # Only all steps of its states show that a lasso is fair.
            self._unlisted = tuple(it.name for it in compiled.ir.properties if it.kind.of_runs)
            self._names = tuple(name for name in self._names if name not in self._unlisted)
        found = results.confirmed(self._search(), self.original, compiled)
        deadline = Deadline(self.limits.within(self._deadline).time_limit or _START_SECONDS)
        found = with_initial_conditions(found, self.original, compiled, self._names, deadline)
        return self._completed(found)

    def _fails_at_start(self) -> bool:
        """See `results.failure_at_start`. Compiled code is asked first if there are many states."""
        machine = self.compiled.machine
        if not any(machine.rules.claims[name].initially for name in self._names):
            return False
        if self._seconds < math.inf and has_many_starts(machine):
            with suppress(SpecErrors, InternalDisagreement):
                start = explore(
                    self.compiled.at_start(), workers=1, time_limit=self.limits.time_limit
                )
                if start.ended().verdict is Verdict.HOLDS:
                    return False
        return results.failure_at_start(self.original, machine, self._names)

    def _weighed(
        self, result: CheckResult, found: CheckResult, comparison: BackgroundComparison
    ) -> CheckResult | SecondOpinion:
        cut_off = SecondOpinion(obstacle=TOO_LATE, interpreter=self.compiled.interpreter)
        compilation = replace(result.compilation, second_opinion=cut_off)
        self.on_searched(replace(result, compilation=compilation) if self._seconds else result)
        if not self.quiet:
            current_observer().idle()
        if self.engine == EXPLORE and is_default(self.limits.confirm):
            comparison.shorten(_AFTER_SHORT_SEARCH)
        with doing(f"cross-checking with {self.compiled.interpreter}"):
            opinion = comparison.opinion(found)
        opinion = replace(opinion, interpreter=self.compiled.interpreter)
        compilation = replace(result.compilation, second_opinion=opinion)
        return opinion if opinion.difference else replace(result, compilation=compilation)

    def _search(self) -> CheckResult:
        """Run the engine. If progress needs a search without symmetry, the figures are with it."""
        ir = self.compiled.ir
        settings = replace(self.settings, properties=self._names, symmetry=ir.trusts_symmetry)
        limits = replace(
            self.limits, shortest_runs=0 if self._seconds == math.inf else self._seconds
        )
        progress = tuple(claim.name for claim in ir.properties if claim.kind.of_runs)
        if not (progress and ir.trusts_symmetry):
            return self._run(settings, limits)
        deadline = Deadline(limits.time_limit)
        unsaved = replace(self.limits, checkpoint=None, checkpoint_every=None, resume=None)
        others = replace(settings, properties=tuple(it for it in self._names if it not in progress))
        if ir.is_symmetry_tested:
            whole = self._run(settings, limits)
            obstacles = whole.search.symmetry_obstacles
            if not obstacles or whole.stopped_by:
                return whole
            safety = self._run(others, unsaved.within(deadline))
            safety = replace(safety, search=replace(safety.search, symmetry_obstacles=obstacles))
            return whole if safety.stopped_by else results.with_progress(safety, whole, progress)
        safety = self._run(others, limits)
        if safety.verdict is not Verdict.HOLDS:
            return results.left_open(safety, progress, "")
        ir = self.compiled.ir
        settings = replace(settings, properties=progress, symmetry=False, deadlock=False)
        whole = self._run(settings, unsaved.within(deadline))
        if self.compiled.ir is not ir:
            search = replace(safety.search, shortest_runs=())
            safety = replace(safety, search=search)  # Their states have the earlier types.
        return results.with_progress(safety, whole, progress)

    def _run(self, settings: CheckSettings, limits: CheckLimits) -> CheckResult:
        deadline = Deadline(limits.time_limit)
        result = answer(self.engine, self.model, self.compiled, settings, limits, quiet=self.quiet)
        at_capacity = result.compilation.at_capacity
        if at_capacity and self.engine in (EXPLORE, SWARM) and not deadline.is_over:
            raise SpecErrors([Diagnostic(Code.SIZE, result.reason, None)])
        return result

    def _completed(self, result: CheckResult) -> CheckResult:
        machine = self.compiled.machine
        asked = self.settings.properties
        wanted = [name for name in machine.rules.claims if asked is None or name in asked]
        left = [name for name in wanted if name not in self._names]
        formulas = tuple(name for name in left if machine.rules.claims[name].temporal)
        if self.engine != EXPLORE:
            kinds = [machine.rules.claims[name].kind for name in left]
            what = "it" if PropertyKind.TEMPORAL in kinds else "its fairness"
            why = f"this engine cannot judge {what}"
            if self._unlisted:
                why = "this engine cannot judge it, since a choice has too many values to list"
            result = results.left_open(result, left, why)
            result = result.omitting(*OmissionKind.UNJUDGED_PROPERTY.each(left))
            result = result.omitting(*self.compiled.unsought_warnings())
            return results.completed(result, machine, asked)
        is_reduced = bool(self.settings.symmetry) and not result.search.symmetry_obstacles
        if reduction := machine.reduction(symmetry=is_reduced):
            result = result.omitting(*reduction.assumptions)
        is_complete = not (result.violations or result.stopped_by or result.cut_short)
        if formulas and is_complete:
            result = results.with_formulas(result, self._of_formulas(formulas), formulas)
            left = [name for name in left if name not in formulas]
        return results.completed(results.left_open(result, left, ""), machine, asked)

    def _of_formulas(self, names: tuple[str, ...]) -> CheckResult:
        """Search again with the plain engine, for the formulas that could not be compiled."""
        settings = replace(self.settings, properties=names, symmetry=False, deadlock=False)
        limits = self.limits.within(self._deadline)
        return answer(PYTHON, self.model, self.original, settings, limits, quiet=self.quiet)
