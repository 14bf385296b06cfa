"""Finds the instances in which a spec is mutated, checks them, and has their mutants judged."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, NamedTuple

from quorate.checkers.result import CheckResult, Verdict
from quorate.checkers.specs.string_coverage import untried_in
from quorate.language.inspection import SourceEditor
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, Limit, LimitReached
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted
from quorate.support.system import usable_cores

from ..catalog.locations import located
from ..catalog.manifest import DEADLOCK, InstanceEntry
from ..catalog.model import Model
from ..catalog.registry import inherited_files
from ..catalog.settings import CheckSettings, resolve_settings
from ..observer import ProgressMeter
from ..running.instances import build
from ..running.second_opinion import require_same
from ..spec_errors import FailedCheck, failures_of
from .implied import implied_manifest

if TYPE_CHECKING:
    from quorate.checkers.specs.mutation.edits import EditedInstance, EmptyClaim
    from quorate.checkers.specs.mutation.judging import MutantVerdict, MutationBaseline

ONLY_FOR_CODE = "--most, --tests and --workers apply to code only: add --against"

_MADE_UP_FOR = (
    OmissionKind.DEADLOCK,
    OmissionKind.LIVENESS,
    OmissionKind.NO_CLAIM,
    OmissionKind.UNASKED_PROPERTY,
    OmissionKind.UNTAKEN_ACTION,
)
"""The omissions of an instance that do not matter if another instance does not have them."""


@dataclass(frozen=True)
class SpecMutationOptions:
    """Options for mutating a spec. `set_` has the values of `--set`."""

    set_: tuple[str, ...] = ()
    time_limit: float | None = None
    workers: int | None = None
    deadlock: bool | None = None

    @property
    def changes_instances(self) -> bool:
        """True if the instances are not those of the manifest."""
        return bool(self.set_) or self.deadlock is not None


@dataclass
class MutationFindings:
    """All that is known so far. It `is_late` if the time limit has left mutants unjudged."""

    mutants: list[MutantVerdict] = field(default_factory=list)
    empty_claims: list[EmptyClaim] = field(default_factory=list)
    omissions: list[Omission] = field(default_factory=list)
    is_late: bool = False


class MutatedInstance(NamedTuple):
    """An instance, and the model with its configuration."""

    name: str
    model: Model
    settings: CheckSettings

    @property
    def entry(self) -> InstanceEntry | None:
        """The entry of the manifest, if its witnesses and counts apply."""
        return self.settings.entry if self.settings.unchanged else None

    @property
    def claims(self) -> tuple[str, ...]:
        """The claims that a check of the instance has, with its witnesses."""
        chosen = self.settings.properties
        return tuple(self.model.properties) if chosen is None else chosen


def instances_to_mutate(
    model: Model, names: Sequence[str], options: SpecMutationOptions
) -> list[MutatedInstance]:
    """Those that are named, or the fast ones that hold, or the one that `check` would take."""
    set_ = options.set_

    def chosen(name: str, entry: str | None) -> MutatedInstance:
        own = model.for_instance(entry, set_)
        settings = resolve_settings(own, instance=entry, set_=set_)
        return MutatedInstance(name, own, settings.with_deadlock(options.deadlock))

    if not names and (set_ or model.default_instances is None):
        (implied,) = implied_manifest(model, set_).instances
        return [chosen(implied.name, None)]
    return [chosen(name, name) for name in names or _holding(model)]


def _holding(model: Model) -> list[str]:
    entries = model.default_instances or ()
    names = [it.name for it in entries if it.fast and it.is_promise]
    if not names:
        raise UsageError(
            f"{model.name} lists no instance without flaws: add one to a manifest.toml beside it"
        )
    return names


def mutate_spec(
    instances: Sequence[MutatedInstance],
    options: SpecMutationOptions,
    meter: ProgressMeter,
    findings: MutationFindings,
) -> None:
    """Add to the findings, which keep what is known if an interrupt ends this."""
    deadline = Deadline(options.time_limit)
    editors = [one.model.editor(one.settings.parameters) for one in instances]
    try:
        if None not in editors:
            pairs = zip(instances, filter(None, editors), strict=True)
            edited = [_edited(one, editor, deadline) for one, editor in pairs]
            findings.omissions += _left_out(edited)
            findings.omissions += _without_steps(one.expected for one in edited)
            _judge_edits(edited, options.workers or usable_cores(), deadline, meter, findings)
        elif options.workers:
            raise UsageError(ONLY_FOR_CODE)
        else:
            from quorate.checkers.specs.mutation.judging import judge_mutants

            expected = [_compiled(one, deadline, findings) for one in instances]
            findings.omissions += _without_steps(expected)
            elsewhere = inherited_files(instances[0].model)
            findings.mutants.extend(
                judge_mutants(expected, elsewhere=elsewhere, progress=meter.say, deadline=deadline)
            )
    except Limit.TIME.reached() as late:
        findings.is_late = True
        findings.omissions.append(OmissionKind.UNJUDGED_MUTANTS.of(str(late)))


def _judge_edits(
    edited: Sequence[EditedInstance],
    workers: int,
    deadline: Deadline,
    meter: ProgressMeter,
    findings: MutationFindings,
) -> None:
    from quorate.checkers.specs.mutation.edits import EditJudge

    judge = EditJudge(edited, workers=workers, deadline=deadline, progress=meter.say)
    try:
        judge.run()
    finally:
        findings.mutants += judge.verdicts
    if judge.unjudged:
        raise LimitReached(f"the time limit has left {counted(judge.unjudged, 'mutant')} unjudged")
    findings.empty_claims += judge.empty_claims


def _compiled(
    one: MutatedInstance, deadline: Deadline, findings: MutationFindings
) -> MutationBaseline:
    """Explore the unmutated spec, and add to the doubts. Raises UsageError unless it holds."""
    from quorate.checkers.specs.explorer import explore_compiled

    model = one.model
    instance = build(model, one.settings.parameters, one.settings.flaws)
    findings.omissions += require_same(model, instance)
    findings.omissions += located(model, untried_in(instance))
    claims = [name for name in one.claims if not model.is_witness(name)]
    claims += one.entry.witnesses if one.entry else ()

    def search(names: Sequence[str]) -> CheckResult:
        found = explore_compiled(
            instance,
            workers=1,
            properties=names,
            symmetry=one.settings.symmetry,
            deadlock=one.settings.deadlock,
            time_limit=deadline.check(),
            once=True,
        ).ended()
        deadline.check()
        return found

    # A witness that the entry does not demand counts too, if the spec itself reaches it.
    unlisted = [name for name in one.claims if name not in claims]
    result = search([*claims, *unlisted])
    reached = [name for name in unlisted if name in result.claims.witnesses]
    claims += reached
    if reached != unlisted:
        result = search(claims)
    if result.verdict is not Verdict.HOLDS:
        raise _failed(one, result)
    return _baseline(one, instance, claims, result)


def _edited(
    one: MutatedInstance, editor: SourceEditor[Instance], deadline: Deadline
) -> EditedInstance:
    """Search the unmutated spec as its mutants will be. Raises UsageError, LimitReached."""
    from quorate.checkers.specs.cpython.search import PythonSearchLimits
    from quorate.checkers.specs.mutation.edits import EditedInstance, searched
    from quorate.checkers.specs.mutation.judging import SECONDS

    instance = editor.original
    result, states = searched(
        instance,
        one.claims,
        PythonSearchLimits(seconds=deadline.within(SECONDS).check()),
        deadlock=one.settings.deadlock,
        symmetry=bool(one.settings.symmetry),
    )
    if result.violations or result.has_no_start():
        raise _failed(one, result)
    if result.stopped_by:
        seen = counted(result.distinct_states or 0, "state")
        raise LimitReached(f"the search of {one.name} without a mistake did not end after {seen}")
    return EditedInstance(_baseline(one, instance, one.claims, result), editor, states, result)


def _without_steps(baselines: Iterable[MutationBaseline]) -> Iterator[Omission]:
    """The doubt about a spec that moves in none of its instances."""
    if all(one.states == 1 and not one.symmetry for one in baselines):
        yield OmissionKind.NO_STEP.of()


def _left_out(edited: Sequence[EditedInstance]) -> Iterator[Omission]:
    """The things that the checks of the instances leave out, and so those of their mutants."""
    each = [(*one.result.omissions, *one.result.vacuity_doubts()) for one in edited]
    for one, omissions in zip(edited, each, strict=True):
        yield from OmissionKind.OPEN_CLAIM.each(one.result.claims.undecided)
        yield from OmissionKind.LIBRARY_COPY.each(one.editor.library_copies())
        for omission in omissions:
            if omission.kind not in _MADE_UP_FOR or all(omission in other for other in each):
                yield omission


def _failed(one: MutatedInstance, result: CheckResult) -> FailedCheck:
    problem = f"{one.model.name} {one.name} is {result.verdict.value} without a mistake"
    if result.verdict is Verdict.VIOLATED:
        violated = [violation.property for violation in result.violations]
        problem += f": {', '.join(violated)}"
        if violated == [DEADLOCK]:
            problem += "\n  help: if its runs are meant to end, add --no-deadlock"
    elif result.has_no_start():
        problem = f"{one.model.name} {one.name} has no initial state"
    return FailedCheck(problem, failures_of(result))


def _baseline(
    one: MutatedInstance, instance: Instance, claims: Sequence[str], result: CheckResult
) -> MutationBaseline:
    from quorate.checkers.specs.mutation.judging import MutationBaseline

    baseline = MutationBaseline(
        name=one.name,
        instance=instance,
        properties=tuple(name for name in claims if not one.model.is_witness(name)),
        witnesses=tuple(filter(one.model.is_witness, claims)),
        states=result.distinct_states or 0,
        symmetry=bool(one.settings.symmetry),
        deadlock=one.settings.deadlock,
    )
    entry = one.entry
    if entry is None or entry.is_reduced:  # Mutants are searched in full, with other counts.
        return baseline
    return replace(baseline, distinct=entry.distinct, generated=entry.generated, depth=entry.depth)
