"""Searches a module with as much of its declared `SYMMETRY` as a test shows to be sound.

If a constant tells some values from the others, only the others are permuted. If the search meets a
`CHOOSE` whose order may matter, it starts again without the symmetry. So the verdict of `check`
never rests on a false symmetry. `review` and `mutate` make no such test, and trust the declaration.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from quorate.checkers.result import CheckResult, SymmetryObstacle, Violation
from quorate.checkers.specs.translated.printing import MergedLines
from quorate.language.instance import Instance
from quorate.language.machine import Printer
from quorate.language.outline import SpecOutline
from quorate.language.reduction import SoundReduction
from quorate.language.translated import TranslatableInstance
from quorate.language.values.labels import Trap
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import Cause, Omission, OmissionKind, SourceLine
from quorate.traces.claims.verification import trapping_property
from quorate.traces.trace import Trace

from ...catalog.settings import CheckSettings
from ..engines import CheckLimits

Decision = tuple[Instance, CheckResult]
Decide = Callable[[Instance, CheckSettings, CheckLimits], Decision]

OTHER_ORDER = "errors and assertions that a quantifier meets only in another order of its set"


def with_declared_symmetry(
    decide: Decide,
    instance: Instance,
    settings: CheckSettings,
    limits: CheckLimits,
    *,
    as_tlc: bool = False,
) -> Decision:
    """The result of a check, and the instance of its traces. Raises UsageError, SpecErrors.

    `as_tlc`, a symmetry that fails the test is trusted all the same, except for claims about runs.
    """
    if not (settings.symmetry and isinstance(instance, TranslatableInstance)):
        return decide(instance, settings, limits)
    deadline = Deadline(limits.time_limit)
    asked = settings.properties
    claims = [claim for claim in instance.ir.properties if asked is None or claim.name in asked]
    reducer = instance.reducer(symmetry=True, derives=False)
    reductions = reducer([claim.name for claim in claims])
    tested = reductions[0]
    if as_tlc and tested.declined:
        of_safety, *_ = reducer([claim.name for claim in claims if not claim.kind.of_runs])
        if of_safety.declined:
            _, result = decide(instance, settings, limits)
            return instance, _explained(result, instance, of_safety, [])
    printer = _printer_of(instance)
    lines = MergedLines(printer.write)
    with printer.redirected(lines.of_search()):
        _, result = decide(tested.applied(), searched_with(tested, settings), limits)
    has_guards = len(reductions) > 1
    failures = failed_guards(result, instance) if has_guards else []
    if failures:
        for option in limits.given("checkpoint", "resume"):
            why = f"{obstacle_of(failures[0])}, and {option} is for one search"
            raise UsageError(f"the symmetry cannot be used: {why}: use --no-symmetry")
        settings = replace(settings, symmetry=as_tlc)
        with printer.redirected(lines.of_search()):
            _, result = decide(instance, settings, limits.within(deadline))
    elif tested.renames and not result.search.symmetry_obstacles:
        result = result.omitting(unevaluated(OTHER_ORDER, "--no-symmetry"))
    return instance, _explained(result, instance, tested, failures)


def _printer_of(instance: Instance) -> Printer:
    assert isinstance(instance.ir, SpecOutline)
    return instance.ir.semantics.machine.hooks.printer


def searched_with(reduction: SoundReduction, settings: CheckSettings) -> CheckSettings:
    """Settings that do not ask for a declared symmetry of which a reduction has left nothing."""
    return settings if reduction.renames else replace(settings, symmetry=False)


def failed_guards(result: CheckResult, written: Instance) -> list[Violation]:
    """The errors of a guarded search that the spec does not have as it is `written`."""
    semantics = written.evaluator()
    claims = [claim for claim in written.ir.properties if claim.name in result.properties]

    def has_error(trace: Trace) -> bool:
        if trace.meta.trap:
            steps = semantics.successors(trace.states[-1])
            return any(isinstance(step.target, Trap) for step in steps)
        ends = trace.states[-1:], trace.states[-2:]
        return any(trapping_property(semantics, written.universe, claims, (), *end) for end in ends)

    with _printer_of(written).redirected(None):
        errors = (violation for violation in result.violations if violation.trap())
        return [error for error in errors if error.trace and not has_error(error.trace)]


def obstacle_of(failure: Violation) -> SymmetryObstacle:
    """The reason for which a guard has failed."""
    trap = failure.trap()
    assert trap is not None
    place = failure.place or SourceLine("", 0)
    return SymmetryObstacle(trap.message, place.file, place.line)


def unevaluated(text: str, option: str) -> Omission:
    """Something that only a search with another option would evaluate."""
    omission = OmissionKind.OUT_OF_SCOPE.of(text, cause=Cause.CHOSEN)
    return replace(omission, own_remedy=f"check with {option}")


def _explained(
    result: CheckResult, instance: Instance, reduction: SoundReduction, failures: list[Violation]
) -> CheckResult:
    obstacles = (*map(SymmetryObstacle, reduction.declined), *map(obstacle_of, failures))
    search = replace(
        result.search, symmetry_obstacles=(*obstacles, *result.search.symmetry_obstacles)
    )
    return with_unsoundness(replace(result, search=search), instance, reduction, failures)


def with_unsoundness(
    result: CheckResult, instance: Instance, reduction: SoundReduction, failures: list[Violation]
) -> CheckResult:
    """A finished result, with a doubt if a symmetry that was given up is shown to be unsound."""
    is_given_up = bool(reduction.declined or failures) and not result.cut_short
    if is_given_up and isinstance(instance, TranslatableInstance):
        near = [failure.trace.states[-1] for failure in failures if failure.trace]
        return result.omitting(*instance.asymmetry(near))
    return result
