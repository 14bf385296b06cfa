"""`quorate mutate`: mutation testing of specs and implementations."""

from __future__ import annotations

import dataclasses
import os
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Annotated, Any

from ...api.catalog.locations import located
from ...api.catalog.manifest import InstanceEntry
from ...api.catalog.registry import Model, find, inherited_files
from ...api.catalog.settings import resolve_settings
from ...api.catalog.survivors import MutationScore, score, survivor_reasons
from ...api.running.instances import build
from ...api.running.second_opinion import require_same
from ...api.spec_errors import failures_of
from ...checkers.specs.string_coverage import untried_in
from ...support.errors import UsageError
from ...support.files import from_here
from ...support.omissions import INTERRUPTION, Omission, OmissionKind, SourceLine, as_limits
from ...support.plurals import counted
from ...support.results import CommandResult, Status
from ...traces.display.fitting import Line
from ..terminal.detail import is_verbose
from ..terminal.observer import say
from ..terminal.options import JobsOption, JsonOption, ModelArgument, int_option, text_option
from ..terminal.outputs import JsonOutput
from ..terminal.progress import ProgressDisplay
from ..terminal.screen import heading, more, publish
from ..terminal.spec_errors import note_spec_errors
from ..terminal.status import guarded

if TYPE_CHECKING:
    from ...checkers.specs.mutation.judging import MutantVerdict, MutationBaseline


@dataclass(frozen=True)
class CodeMutationOptions:
    """Options for mutating an implementation."""

    against: str
    most: int | None
    tests: tuple[str, ...]
    workers: int | None


@dataclass(frozen=True)
class MutationReport:
    """The judged mutants of a spec, or of the implementation `against`, and their score."""

    model: str
    against: str | None
    instances: Sequence[str] = ()
    mutants: Sequence[MutantVerdict] = ()
    score: MutationScore = MutationScore()  # noqa: RUF009 - it is frozen
    interrupted: bool = False

    def document(self) -> dict[str, Any]:
        """The JSON object."""
        return {
            "model": self.model,
            "against": self.against,
            "interrupted": self.interrupted,
            "instances": list(self.instances),
            "mistakes": self.score.mistakes,
            "noticed": len(self.score.noticed),
            "explained": len(self.score.explained),
            "mutants": [dataclasses.asdict(one) for one in self.mutants],
            "stale": [dataclasses.asdict(one) for one in self.score.stale],
        }


def interrupted(model: str, against: str | None, json: str | None, **_: Any) -> None:
    """Write the JSON object of a run that was interrupted before it judged anything."""
    report = MutationReport(model, against, interrupted=True)
    JsonOutput(json).write(report.document(), [INTERRUPTION])


@guarded(interrupted=interrupted, doing="testing mutants")
def command(
    model: ModelArgument,
    instance: Annotated[
        list[str] | None,
        text_option("NAME", "Instance to check. Default: all fast ones that hold."),
    ] = None,
    against: Annotated[
        str | None, text_option("NAME", "Mutate this implementation and its adapter, not the spec.")
    ] = None,
    most: Annotated[int | None, int_option("Maximum number of mutants (with --against).")] = None,
    tests: Annotated[
        list[str] | None,
        text_option("PATH", "pytest tests to run on mutants that survive all runs."),
    ] = None,
    workers: JobsOption = None,
    json: JsonOption = None,
) -> CommandResult[MutationReport]:
    """Introduce mistakes one at a time and report those that no check detects."""
    found = find(model)
    if against is None and (most or tests or workers):
        if len(found.adapters) != 1 or not (most or tests):
            raise UsageError("--most, --tests and --workers apply to code only: add --against")
        against = found.only_implementation()
    of_code = (
        None if against is None else CodeMutationOptions(against, most, tuple(tests or ()), workers)
    )
    return mutate(found, instances=instance or (), of_code=of_code, json=json)


def mutate(
    model: Model, *, instances: Sequence[str], of_code: CodeMutationOptions | None, json: str | None
) -> CommandResult[MutationReport]:
    """Test the mutants and print the score. It is VIOLATED if one survives unexplained.

    After an interrupt, the partial score is printed and the status is INCONCLUSIVE.
    """
    output = JsonOutput(json)
    against = None if of_code is None else of_code.against
    entries = _entries(model, instances)
    judged: list[MutantVerdict] = []
    omissions, stopped = list[Omission](), False
    with ProgressDisplay(quiet=output.on_stdout) as progress:
        try:
            if of_code is None:
                judged.extend(_in_spec(model, entries, progress, omissions))
            else:
                judged.extend(_in_code(model, of_code, progress))
        except KeyboardInterrupt:
            stopped = True
    whole = not (stopped or instances or (of_code and of_code.most))
    found = score(judged, survivor_reasons(model, against), whole=whole)
    names = [entry.name for entry in entries]
    if of_code is None:
        omissions.append(OmissionKind.BOUND.of(f"other instances than {', '.join(names)}"))
    elif of_code.most:
        omissions.append(OmissionKind.BOUND.of(f"more than {counted(of_code.most, 'mutant')}"))
    report = MutationReport(model.name, against, names, judged, found, stopped)
    result = publish(_result(report, omissions), output, _details, MutationReport.document)
    if stopped:
        say("interrupted: inconclusive")
    return result


def _result(report: MutationReport, omissions: list[Omission]) -> CommandResult[MutationReport]:
    found = report.score
    made, seen = found.mistakes, len(found.noticed)
    noticed = f"{seen} of {counted(made, 'mistake is noticed', 'mistakes are noticed')}"
    noticed += f" ({seen / made:.0%})" if made else ""
    status = Status.VIOLATED if found.left or found.stale else Status.HOLDS
    survive = counted(len(found.left), "mistake survives", "mistakes survive")
    stale = counted(len(found.stale), "reason is stale", "reasons are stale")
    word = survive if found.left else stale if found.stale else "no mistake survives unexplained"
    undecided = [_undecided(one) for one in found.left if one.is_undecided]
    is_confirmed = found.stale or len(undecided) < len(found.left)
    omissions = [*omissions, *(as_limits(undecided) if is_confirmed else undecided)]
    if report.interrupted:
        word, status = "interrupted", Status.INCONCLUSIVE
        omissions.append(INTERRUPTION)
    elif not made:
        word = "nothing to mutate"
        omissions.append(OmissionKind.NO_MUTANT.of())
    return CommandResult(status, word, noticed, report, counted(made, "mistake"), (*omissions,))


def _undecided(one: MutantVerdict) -> Omission:
    place = SourceLine(from_here(one.place.file), one.place.line)
    subject = f"a mutant of {one.place.within} is undecided"
    return OmissionKind.UNDECIDED_MUTANT.of(subject, one.mistake, place)


def _in_spec(
    model: Model,
    entries: Sequence[InstanceEntry],
    progress: ProgressDisplay,
    doubts: list[Omission],
) -> Iterator[MutantVerdict]:
    from ...checkers.specs.mutation.judging import judge_mutants

    expected = [_expected(model, entry, doubts) for entry in entries]
    return judge_mutants(expected, elsewhere=inherited_files(model), progress=progress.say)


def _in_code(
    model: Model, of_code: CodeMutationOptions, progress: ProgressDisplay
) -> Iterator[MutantVerdict]:
    """Mistakes in an implementation and its adapters."""
    from ...api.judging.code_mutation import code_of
    from ...checkers.code.mutation.trials import judge_code_mutants

    code = code_of(model, of_code.against, of_code.tests)
    workers = of_code.workers or os.cpu_count() or 1
    try:
        yield from judge_code_mutants(
            code, most=of_code.most, workers=workers, progress=progress.say
        )
    except ValueError as error:
        raise UsageError(f"{of_code.against}: {error}") from None


def _entries(model: Model, names: Sequence[str]) -> list[InstanceEntry]:
    """The instances that are named, or the fast ones in which nothing is violated."""
    if names:
        return [model.instance(name) for name in names]
    clean = [
        entry
        for entry in model.instances
        if entry.fast and entry.expected == "holds" and not entry.flaws
    ]
    if not clean:
        raise UsageError(
            f"{model.name} lists no instance without flaws: add one to a manifest.toml beside it"
        )
    return clean


def _expected(model: Model, entry: InstanceEntry, doubts: list[Omission]) -> MutationBaseline:
    """Explore the unmutated spec, and add to the doubts. Raises UsageError unless it holds."""
    from ...checkers.result import Verdict
    from ...checkers.specs.explorer import explore_compiled
    from ...checkers.specs.mutation.judging import MutationBaseline

    settings = resolve_settings(model, instance=entry.name)
    instance = build(model, settings.parameters, settings.flaws)
    doubts += *require_same(model, instance), *located(model, untried_in(instance))
    chosen = settings.properties
    names = chosen if chosen is not None else tuple(model.properties)
    properties = tuple(name for name in names if not model.is_witness(name))
    result = explore_compiled(
        instance,
        workers=1,
        properties=(*properties, *entry.witnesses),
        symmetry=entry.symmetry,
        deadlock=settings.deadlock,
        once=True,
    ).ended()
    if result.verdict is not Verdict.HOLDS:
        note_spec_errors(failures_of(result))
        raise UsageError(f"{model.name} {entry.name} is {result.verdict.value} without a mistake")
    if entry.partial_order:  # mutants are searched in full, so its counts say nothing about them
        entry = dataclasses.replace(entry, distinct=None, generated=None, depth=None)
    return MutationBaseline(
        entry.name,
        instance,
        properties,
        entry.witnesses,
        result.distinct_states or 0,
        entry.distinct,
        entry.generated,
        entry.depth,
        bool(entry.symmetry),
        settings.deadlock,
    )


def _details(report: MutationReport) -> Iterator[Line]:
    result = report.score
    if result.explained:
        yield f"{len(result.explained)} survive for a reason, {len(result.left)} for none"
    yield f"{report.against or report.model}, in {', '.join(report.instances)}"
    if result.left:
        yield heading("survive")
    for one in result.left:
        yield from _survivor(one, one.hint)
    if result.stale:
        yield heading("stale reasons: these mutants are now detected or no longer exist")
    for entry in result.stale:
        yield f"  {entry.within}: {entry.mistake or 'any mistake'}: {entry.text}"
    yield from _noticed(result) if is_verbose() else more("what notices them, and the reasons")


def _noticed(result: MutationScore) -> Iterator[Line]:
    by = Counter(name for one in result.noticed for name in one.noticed)
    if by:
        yield heading("noticed by")
        width = max(map(len, by))
        for name, times in by.most_common():
            yield f"  {name:<{width}}  {times}"
    if result.explained:
        yield heading("survive for a reason")
    for one, reason in result.explained:
        yield from _survivor(one, reason.because)


def _survivor(one: MutantVerdict, why: str) -> Iterator[str]:
    yield f"  {from_here(one.place.file)}:{one.place.line}: {one.place.within}: {one.mistake}"
    yield f"    {one.place.text}"
    yield f"    {why}"
