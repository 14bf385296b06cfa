"""Searches with every reduction that is sound for the claims of a check.

States count as one if they differ only in parts that cannot influence a guard, an assertion, a
constraint or a claim. Such parts are computed on only one run to each state, so an error in
computing them can go unseen. No part is left out for a liveness property, but symmetry still
applies to it. Partial order reduction is used only if nothing is left out, and for a module only
once its search has passed `TRIAL_STATES`.

A claim that reads a variable keeps it in, and `TypeOK` usually reads all. So a large search for all
claims takes turns with one for the claims that allow more reduction.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cache, partial
from pathlib import Path

from quorate.checkers.result import (
    AppliedReduction,
    CheckResult,
    PropertyVerdict,
    SymmetryObstacle,
    Violation,
)
from quorate.checkers.specs.explorer.blanked import FieldFails
from quorate.checkers.specs.translated.results import left_open
from quorate.language.instance import Instance
from quorate.language.reduction import Reducer, SoundReduction, class_reductions
from quorate.language.translated import TranslatableInstance
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import Omission, OmissionKind

from ...catalog.settings import CheckSettings
from ...observer import notify
from ..engines import EXPLORE, CheckLimits
from .symmetry import (
    OTHER_ORDER,
    Decide,
    Decision,
    failed_guards,
    obstacle_of,
    searched_with,
    unevaluated,
    with_unsoundness,
)

Claims = tuple[str, ...]

TRIAL_STATES = 200_000
"""A search for all claims that ends within so many states is not worth dividing."""
_GROWTH = 8


@dataclass
class ReducedCheck:
    """One check. Claims that allow more reduction than others get a search of their own."""

    decide: Decide
    instance: Instance
    settings: CheckSettings
    limits: CheckLimits

    def __post_init__(self) -> None:
        self._reductions = cache(reducer_of(self.instance, self.settings))
        self._furthest: CheckResult | None = None
        self._deadline = Deadline(self.limits.time_limit)
        asked = self.settings.properties
        spans = {claim.name: claim.span for claim in self.instance.ir.properties}
        spans |= {claim.name: claim.span for claim in self.instance.ir.refinements}
        self._spans = {name: spans[name] for name in spans if asked is None or name in asked}

    def decided(self) -> Decision:
        """The result, and the instance that its traces belong to. Raises UsageError, SpecErrors."""
        for option in self.limits.given("cluster", "checkpoint", "resume"):
            raise UsageError(f"{option} is for one search, and reducing takes several: --no-reduce")
        claims = sorted(self._spans, key=lambda name: self._reductions((name,))[0].strength)
        instance, result = self._divided(tuple(reversed(claims)), self.limits)
        if self._furthest and result.cut_short and not result.violations:
            result = _with_figures(result, max(result, self._furthest, key=_states))
        return instance, result

    def _decided(
        self, instance: Instance, settings: CheckSettings, limits: CheckLimits
    ) -> Decision:
        """One search. A later one begins anew, and a limit may end it before it is as far."""
        instance, result = self.decide(instance, settings, limits)
        if result.cut_short and settings.properties == self.settings.properties:
            self._furthest = max(self._furthest or result, result, key=_states)
        return instance, result

    def _gains(self, claims: Claims) -> list[str]:
        best = self._reductions(claims)[0]
        return AppliedReduction(best.left_out, best.symmetric).phrases()

    def _divided(self, claims: Claims, limits: CheckLimits) -> Decision:
        """Check some claims, of which the last ones allow the least.

        Either search may be endless, so they take turns with ever more states.
        """
        fewer = claims
        while fewer and self._gains(fewer) == self._gains(claims):
            fewer = fewer[:-1]
        others = claims[len(fewer) :]
        search = partial(self._searched, claims, tuple(self._obstacles(fewer, others)))
        most = TRIAL_STATES
        while fewer:
            turn = _at_most(limits, most)
            instance, result = search(turn)
            if not _has_filled(result, turn):
                return instance, result
            found_in, part = self._divided(fewer, turn)
            if part.violations:
                unasked = OmissionKind.UNASKED_PROPERTY.each(others)
                omissions = tuple(it for it in part.omissions if it not in unasked)
                return found_in, left_open(replace(part, omissions=omissions), others, "")
            if not part.cut_short:
                notify(f"note: no claim fails so far, and only these are left: {', '.join(others)}")
                instance, result = search(limits)
                return instance, _with_verdicts(result, part)
            if turn == limits or not _has_filled(part, turn):
                return instance, result.stopped(part.stopped_by)
            most *= _GROWTH
        return search(limits)

    def _obstacles(self, fewer: Claims, others: Claims) -> Iterator[str]:
        for name in others:
            span = self._spans[name]
            place = f" ({Path(span.file).name}:{span.line})" if span else ""
            if lost := [it for it in self._gains(fewer) if it not in self._gains((*fewer, name))]:
                yield f"{name}{place} rules out a search {', '.join(lost)}"

    def _searched(
        self, claims: Claims, obstacles: tuple[str, ...], limits: CheckLimits
    ) -> Decision:
        """Search with one reduction after another, until a failure cannot be that of a guard."""
        settings = self.settings
        if len(claims) < len(self._spans):
            settings = replace(settings, properties=claims)
        failures: list[Violation] = []
        for reduction in self._reductions(claims):
            try:
                instance, result = self._with(reduction, settings, limits.within(self._deadline))
            except FieldFails:
                continue
            own = failed_guards(result, self.instance) if self.instance.is_translatable else []
            failures += own
            if not own:
                break
        if self.instance.is_translatable:  # Its traces are those of the spec as it is written.
            instance = self.instance
        elif result.engine != EXPLORE:  # CPython has taken over, and reduces nothing.
            reduction = replace(reduction, left_out=(), symmetric=())
        declined = result.search.symmetry_obstacles
        symmetric = () if declined else reduction.symmetric
        unsound = (*map(SymmetryObstacle, reduction.declined), *map(obstacle_of, failures))
        why_not = result.search.partial_order_obstacle if settings.partial_order else ""
        search = replace(
            result.search,
            reduction=AppliedReduction(
                reduction.left_out, symmetric, obstacles + reduction.obstacles
            ),
            symmetry_obstacles=tuple(dict.fromkeys((*declined, *unsound))),
            partial_order_obstacle=why_not,
        )
        result = replace(result, search=search)
        result = with_unsoundness(result, self.instance, reduction, failures)
        return instance, result.omitting(*_unevaluated(result))

    def _with(
        self, reduction: SoundReduction, settings: CheckSettings, limits: CheckLimits
    ) -> Decision:
        """One search. The explorer says what stands in the way of the symmetry of a class."""
        is_compiled = self.instance.compiled
        if settings.symmetry is None and (reduction.symmetric or is_compiled):
            settings = replace(settings, symmetry=True)
        if reduction.left_out:  # The states that stand for others do not show all values.
            limits = replace(limits, proposals_up_to=0, blanked=reduction.blanked)
        settings = searched_with(reduction, settings)
        search = partial(self._decided, reduction.applied())
        asked = settings.properties
        kinds = (it.kind for it in self.instance.ir.properties if asked is None or it.name in asked)
        needs_all_steps = not is_compiled and any(kind.of_runs for kind in kinds)
        if needs_all_steps or reduction.left_out or settings.given.partial_order is not None:
            return search(settings, limits)
        if not is_compiled:  # Only compiled code skips steps, and a small search does without it.
            turn = _at_most(limits, TRIAL_STATES)
            instance, result = search(settings, turn)
            if turn == limits or not _has_filled(result, turn):
                return instance, result
        instance, result = search(settings.with_partial_order(True), limits.within(self._deadline))
        if result.search.skipped_steps and result.never_taken():  # It may hide an action.
            return search(settings, limits.within(self._deadline))
        return instance, result


def reducer_of(instance: Instance, settings: CheckSettings) -> Reducer:
    """The analysis of an instance in its language."""
    symmetry = settings.symmetry is not False
    if isinstance(instance, TranslatableInstance):
        return instance.reducer(symmetry=symmetry)
    return partial(class_reductions, instance, symmetry=symmetry)


def _at_most(limits: CheckLimits, states: int) -> CheckLimits:
    return replace(limits, max_states=min(states, limits.max_states or states))


def _has_filled(result: CheckResult, limits: CheckLimits) -> bool:
    is_open = result.cut_short and not result.violations
    return is_open and _states(result) >= (limits.max_states or 0)


def _with_verdicts(result: CheckResult, part: CheckResult) -> CheckResult:
    """A result in which the claims that it has left open have their verdicts of another search."""
    verdicts = result.properties.items()
    still_open = (name for name, verdict in verdicts if verdict is PropertyVerdict.INCONCLUSIVE)
    known = {name: part.properties[name] for name in still_open if name in part.properties}
    result = replace(result, properties={**result.properties, **known})
    return result.omitting(*_unevaluated(part)) if known else result


def _states(result: CheckResult) -> int:
    return result.distinct_states or 0


def _with_figures(result: CheckResult, other: CheckResult) -> CheckResult:
    """A result that was cut short, with the figures of a search that has come further."""
    return replace(
        result,
        distinct_states=other.distinct_states,
        generated_states=other.generated_states,
        depth=other.depth,
        seconds=other.seconds,
        covered=other.covered,
        search=replace(result.search, levels=other.search.levels, coverage=other.search.coverage),
    )


def _unevaluated(result: CheckResult) -> list[Omission]:
    reduction = result.search.reduction or AppliedReduction()
    texts = [OTHER_ORDER] if reduction.phrases() else []
    if reduction.left_out:
        texts.insert(0, f"errors in computing {', '.join(reduction.left_out)}")
    return [unevaluated(text, "--no-reduce") for text in texts]
