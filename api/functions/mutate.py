"""The function behind `quorate mutate`."""

from __future__ import annotations

import dataclasses
import os
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from quorate.checkers.specs.string_coverage import untried_in
from quorate.language.base.sources import in_notebook
from quorate.reports.json_objects import Json
from quorate.support.errors import UsageError
from quorate.support.files import from_here
from quorate.support.omissions import INTERRUPTION, Omission, OmissionKind, SourceLine, as_limits
from quorate.support.plurals import counted
from quorate.support.results import CommandResult, Status

from .. import arguments
from ..apart.calls import Arguments, apart_if, is_name
from ..arguments import AdapterLike, PathLike, SpecLike
from ..calls import api_function
from ..catalog.locations import located
from ..catalog.manifest import InstanceEntry
from ..catalog.model import Model
from ..catalog.registry import inherited_files, needs_adapter
from ..catalog.settings import resolve_settings
from ..catalog.survivors import MutationScore, score, survivor_reasons
from ..judging.implied import implied_manifest
from ..observer import ProgressMeter, progress_meter
from ..progress import ProgressCallback
from ..results import Result
from ..running.instances import build, free_nodes
from ..running.second_opinion import require_same
from ..spec_errors import FailedCheck, failures_of
from ..tested_code import note_implementation

if TYPE_CHECKING:
    from quorate.checkers.specs.mutation.judging import MutantVerdict, MutationBaseline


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
            "mutants": [dataclasses.asdict(mutant) for mutant in self.mutants],
            "stale": [dataclasses.asdict(reason) for reason in self.score.stale],
        }


class JudgedMutants(Result[MutationReport]):
    """The result of `mutate`."""

    def _document(self) -> Json:
        return self.evidence.document()


def _names_code(given: Arguments) -> bool:
    if given["against"] is None:
        return bool(given["most"] or given["tests"])
    return is_name(given["against"])


@api_function
@apart_if(_names_code)
def mutate(
    spec: SpecLike,
    *,
    instances: Iterable[str] | None = None,
    against: AdapterLike | None = None,
    most: int | None = None,
    tests: PathLike | Iterable[PathLike] | None = None,
    workers: int | None = None,
    progress: ProgressCallback | None = None,
) -> Result[MutationReport]:
    """Find mistakes in a spec or its code that no check detects, as `quorate mutate` does.

    Each mutant of code is imported afresh, so the adapter `against` must have a name at the top of
    an imported module.
    """
    arguments.require_whole(most=most)
    arguments.require_whole(1, arguments.MOST_WORKERS, workers=workers)
    names = arguments.names_of("instances", instances)
    paths = tuple(str(arguments.path_of("tests", path)) for path in arguments.one_or_many(tests))
    model = arguments.class_model_of(spec, "mutate")
    if in_notebook(model.spec) and model.manifest is None:  # None can stand beside a cell.
        model = dataclasses.replace(model, manifest=implied_manifest(model, ()))
    if against is None and not (most or paths or workers):
        return mutate_model(model, names, None)
    if against is None:
        if len(model.adapters) != 1 or not (most or paths):
            raise UsageError("--most, --tests and --workers apply to code only: add --against")
        against = model.only_implementation()
    from ..judging.code_mutation import importable_name

    name = importable_name(model, against)
    if free_nodes(model, name) is not None:
        raise needs_adapter(name)
    if model.is_program(name):
        raise UsageError(f"{name} is a program, and only code in Python can be mutated")
    note_implementation(model, name)
    of_code = CodeMutationOptions(name, most, paths, workers)
    return mutate_model(model, names, of_code)


def mutate_model(
    model: Model, instances: Sequence[str], of_code: CodeMutationOptions | None
) -> Result[MutationReport]:
    """Test the mutants. The result is VIOLATED if one survives unexplained.

    After an interrupt it has the partial score, and is INCONCLUSIVE.
    """
    against = None if of_code is None else of_code.against
    entries = _entries(model, instances)
    judged: list[MutantVerdict] = []
    omissions: list[Omission] = []
    interrupted = False
    with progress_meter() as meter:
        try:
            if of_code is None:
                judged.extend(_in_spec(model, entries, meter, omissions))
            else:
                judged.extend(_in_code(model, of_code, meter))
        except KeyboardInterrupt:
            interrupted = True
    names = [entry.name for entry in entries]
    if of_code is None:
        omissions.append(OmissionKind.BOUND.of(f"other instances than {', '.join(names)}"))
    elif of_code.most:
        omissions.append(OmissionKind.BOUND.of(f"more than {counted(of_code.most, 'mutant')}"))
    whole = not (interrupted or instances or (of_code and of_code.most))
    report = MutationReport(
        model=model.name,
        against=against,
        instances=names,
        mutants=judged,
        score=score(judged, survivor_reasons(model, against), whole=whole),
        interrupted=interrupted,
    )
    return JudgedMutants.of(_verdict(report, omissions))


def _verdict(report: MutationReport, omissions: list[Omission]) -> CommandResult[MutationReport]:
    found = report.score
    undecided = [_undecided(mutant) for mutant in found.left if mutant.is_undecided]
    is_confirmed = found.stale or len(undecided) < len(found.left)
    omissions = [*omissions, *(as_limits(undecided) if is_confirmed else undecided)]
    status = Status.VIOLATED if found.left or found.stale else Status.HOLDS
    if report.interrupted:
        outcome = "interrupted"
        status = Status.INCONCLUSIVE
        omissions.append(INTERRUPTION)
    elif not found.mistakes:
        outcome = "nothing to mutate"
        omissions.append(OmissionKind.NO_MUTANT.of())
    elif found.left:
        outcome = counted(len(found.left), "mistake survives", "mistakes survive")
    elif found.stale:
        outcome = counted(len(found.stale), "reason is stale", "reasons are stale")
    else:
        outcome = "no mistake survives unexplained"
    noticed = len(found.noticed)
    reason = f"{noticed} of {counted(found.mistakes, 'mistake is noticed', 'mistakes are noticed')}"
    if found.mistakes:
        reason += f" ({noticed / found.mistakes:.0%})"
    return CommandResult(
        status=status,
        outcome=outcome,
        reason=reason,
        evidence=report,
        covered=counted(found.mistakes, "mistake"),
        omissions=tuple(omissions),
    )


def _undecided(mutant: MutantVerdict) -> Omission:
    place = SourceLine(from_here(mutant.place.file), mutant.place.line)
    subject = f"a mutant of {mutant.place.within} is undecided"
    return OmissionKind.UNDECIDED_MUTANT.of(subject, mutant.mistake, place)


def _in_spec(
    model: Model,
    entries: Sequence[InstanceEntry],
    meter: ProgressMeter,
    doubts: list[Omission],
) -> Iterator[MutantVerdict]:
    from quorate.checkers.specs.mutation.judging import judge_mutants

    expected = [_baseline(model, entry, doubts) for entry in entries]
    return judge_mutants(expected, elsewhere=inherited_files(model), progress=meter.say)


def _in_code(
    model: Model, of_code: CodeMutationOptions, meter: ProgressMeter
) -> Iterator[MutantVerdict]:
    """Mistakes in an implementation and its adapters."""
    from quorate.checkers.code.mutation.trials import judge_code_mutants

    from ..judging.code_mutation import code_of

    code = code_of(model, of_code.against, of_code.tests)
    workers = of_code.workers or os.cpu_count() or 1
    try:
        yield from judge_code_mutants(code, most=of_code.most, workers=workers, progress=meter.say)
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


def _baseline(model: Model, entry: InstanceEntry, doubts: list[Omission]) -> MutationBaseline:
    """Explore the unmutated spec, and add to the doubts. Raises UsageError unless it holds."""
    from quorate.checkers.result import Verdict
    from quorate.checkers.specs.explorer import explore_compiled
    from quorate.checkers.specs.mutation.judging import MutationBaseline

    settings = resolve_settings(model, instance=entry.name)
    instance = build(model, settings.parameters, settings.flaws)
    doubts += require_same(model, instance)
    doubts += located(model, untried_in(instance))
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
        problem = f"{model.name} {entry.name} is {result.verdict.value} without a mistake"
        raise FailedCheck(problem, failures_of(result))
    if entry.partial_order:  # mutants are searched in full, so its counts say nothing about them
        entry = dataclasses.replace(entry, distinct=None, generated=None, depth=None)
    return MutationBaseline(
        name=entry.name,
        instance=instance,
        properties=properties,
        witnesses=entry.witnesses,
        states=result.distinct_states or 0,
        distinct=entry.distinct,
        generated=entry.generated,
        depth=entry.depth,
        symmetry=bool(entry.symmetry),
        deadlock=settings.deadlock,
    )
