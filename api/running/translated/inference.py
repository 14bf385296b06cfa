"""Gives the inference for a module the checks that it needs: a search, and the final proof."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from quorate.checkers.result import PYTHON, CheckResult, SecondOpinion
from quorate.checkers.specs.excluded_runs import within_specification, without_excluded_runs
from quorate.language.instance import Instance
from quorate.language.translated import TranslatedInstance

from ...catalog.model import Model
from ...catalog.settings import CheckSettings
from ..engines import INDUCTION, CheckLimits, answer
from .search import CompiledSearch

_SEARCHED_STATES = 20_000  # where no violation is known to exist


@dataclass(frozen=True)
class ModuleChecks:
    """Checks of the `goals` of a module. None trusts a symmetry or looks for deadlocks."""

    model: Model
    settings: CheckSettings
    goals: Sequence[str]

    def _settings(self, names: Sequence[str]) -> CheckSettings:
        return replace(self.settings, properties=tuple(names), symmetry=False, deadlock=False)

    def search(self, instance: Instance, is_broken: bool, seconds: float | None) -> CheckResult:
        """See `Searcher`."""
        limits = CheckLimits(max_states=None if is_broken else _SEARCHED_STATES, time_limit=seconds)
        settings = self._settings(self.goals)
        result = answer(PYTHON, self.model, instance, settings, limits, quiet=True)
        return _within_behaviours(result, instance, seconds)

    def prove(
        self,
        instance: Instance,
        compiled: TranslatedInstance,
        names: Sequence[str],
        seconds: float | None,
    ) -> CheckResult:
        """See `Prover`. The evaluator gives its second opinion on the translation."""
        outcome = CompiledSearch(
            engine=INDUCTION,
            model=self.model,
            original=instance,
            compiled=compiled,
            settings=self._settings(names),
            limits=CheckLimits(time_limit=seconds),
            quiet=True,
            on_searched=lambda _: None,
        ).outcome()
        if isinstance(outcome, CheckResult):
            return _within_behaviours(outcome, instance, seconds)
        assert isinstance(outcome, SecondOpinion)  # Invariants say nothing of the start alone.
        reason = f"the translation differs from the evaluator: {outcome.difference}"
        return CheckResult.unanswered(INDUCTION, reason, names)


def _within_behaviours(
    result: CheckResult, instance: Instance, seconds: float | None
) -> CheckResult:
    """A result that heeds the temporal conjuncts of the specification."""
    return without_excluded_runs(within_specification(result, instance, seconds), instance, seconds)
