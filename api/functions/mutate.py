"""The function behind `quorate mutate`."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from quorate.reports.json_objects import Json
from quorate.support.errors import UsageError
from quorate.support.files import from_here
from quorate.support.omissions import INTERRUPTION, Omission, OmissionKind, SourceLine, as_limits
from quorate.support.plurals import counted
from quorate.support.results import CommandResult, Status
from quorate.support.system import usable_cores

from .. import arguments
from ..accepted_doubts import Acceptances
from ..apart.calls import Arguments, apart_if, is_name
from ..arguments import AdapterLike, Parameters, PathLike, SpecLike
from ..calls import api_function
from ..catalog.model import Model
from ..catalog.registry import needs_adapter
from ..catalog.survivors import MutationScore, score, survivor_reasons
from ..judging.implied import implied_manifest
from ..judging.spec_mutation import (
    ONLY_FOR_CODE,
    MutationFindings,
    SpecMutationOptions,
    instances_to_mutate,
    mutate_spec,
)
from ..observer import ProgressMeter, notify, progress_meter
from ..progress import ProgressCallback
from ..results import Result
from ..running.instances import CORRECT, free_nodes
from ..tested_code import note_implementation

if TYPE_CHECKING:
    from quorate.checkers.specs.mutation.edits import EmptyClaim
    from quorate.checkers.specs.mutation.judging import MutantVerdict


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
    empty_claims: Sequence[EmptyClaim] = ()
    """The claims of a module that notice no mutant."""
    is_late: bool = False
    """True if a limit has left mutants unjudged."""
    undecided_claims: Sequence[EmptyClaim] = ()
    """The claims that have noticed no mutant, but of which some search did not end."""

    def document(self) -> dict[str, Any]:
        """The JSON object. Each of its `mutants` has the fields of a `MutantVerdict`."""
        return {
            "model": self.model,
            "against": self.against,
            "interrupted": self.interrupted,
            "instances": list(self.instances),
            "mistakes": self.score.mistakes,
            "noticed": len(self.score.noticed),
            "explained": len(self.score.explained),
            "mutants": [
                {**dataclasses.asdict(mutant), "outcome": mutant.outcome} for mutant in self.mutants
            ],
            "empty_claims": [claim.name for claim in self.empty_claims],
            "undecided_claims": [claim.name for claim in self.undecided_claims],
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
    cfg: PathLike | None = None,
    parameters: Parameters | None = None,
    time_limit: float | None = None,
    deadlock: bool | None = None,
    progress: ProgressCallback | None = None,
) -> Result[MutationReport]:
    """Find mistakes in a spec or its code that no check detects, as `quorate mutate` does.

    Each mutant of code is imported afresh, so the adapter `against` must have a name at the top of
    an imported module.

    A mutant of a spec leaves out a guard or an update, makes a condition always true or always
    false, or accepts half of the nodes as a quorum. It may also swap `<` with `<=`, `min` with
    `max`, "and" with "or", or "all" with "some". Claims, fairness and lines inherited from another
    model are not mutated. A class must be compiled. The mutants of a TLA+ module are not, so choose
    a configuration with at most some ten thousand states.

    A mutant of code is tested in the manifest's fast instances, and by the pytest files under
    `tests`. If the spec leaves the code a choice, a mutant that only makes another allowed choice
    survives. `flaws.py` and the spec's own modules are not mutated.

    The status is 1 while a mutant goes unnoticed and has no reason under `[[survivors]]`, or while
    a reason names no mutant. If only undecided mutants of a module are left, it is 3.
    """
    arguments.require_whole(most=most)
    arguments.require_whole(1, arguments.MOST_WORKERS, workers=workers)
    arguments.require_seconds(time_limit=time_limit)
    set_ = tuple(arguments.assignments_of(parameters))
    names = arguments.names_of("instances", instances)
    paths = tuple(str(arguments.path_of("tests", path)) for path in arguments.one_or_many(tests))
    model = arguments.model_of(spec, cfg)
    if model.is_in_notebook and model.manifest is None:
        model = dataclasses.replace(model, manifest=implied_manifest(model, ()))
    of_spec = SpecMutationOptions(
        set_=set_, time_limit=time_limit, workers=workers, deadlock=deadlock
    )
    if against is None and not (most or paths):
        return mutate_model(model, names, None, of_spec)
    model.require_class("mutating code")
    if of_spec.changes_instances or time_limit:
        raise UsageError("--set, --deadlock and --time-limit apply to a spec, not to code")
    if against is None:
        if len(model.adapters) != 1:
            raise UsageError(ONLY_FOR_CODE)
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
    model: Model,
    instances: Sequence[str],
    of_code: CodeMutationOptions | None,
    of_spec: SpecMutationOptions = SpecMutationOptions(),  # noqa: B008 - it is frozen
) -> Result[MutationReport]:
    """Test the mutants. The result is VIOLATED if one survives unexplained.

    After an interrupt it has the partial score, and is INCONCLUSIVE.
    """
    against = None if of_code is None else of_code.against
    chosen = instances_to_mutate(model, instances, of_spec)
    findings = MutationFindings()
    interrupted = False
    with progress_meter() as meter:
        try:
            if of_code is None:
                mutate_spec(chosen, of_spec, meter, findings)
            else:
                findings.mutants.extend(_in_code(model, of_code, meter))
        except KeyboardInterrupt:
            interrupted = True
    names = [one.name for one in chosen]
    omissions = list(dict.fromkeys(findings.omissions))
    if of_code is None:
        omissions.append(OmissionKind.BOUND.of(f"other instances than {', '.join(names)}"))
    elif of_code.most:
        omissions.append(OmissionKind.BOUND.of(f"more than {counted(of_code.most, 'mutant')}"))
    is_cut_short = interrupted or findings.is_late or (of_code and of_code.most)
    whole = not (is_cut_short or instances or of_spec.changes_instances or model.omits_instances)
    report = MutationReport(
        model=model.name,
        against=against,
        instances=names,
        mutants=findings.mutants,
        score=score(findings.mutants, survivor_reasons(model, against), whole=whole),
        interrupted=interrupted,
        empty_claims=[claim for claim in findings.empty_claims if not claim.undecided],
        undecided_claims=[claim for claim in findings.empty_claims if claim.undecided],
        is_late=findings.is_late,
    )
    if needless := len(report.score.stale) - len(report.score.dangling):
        reasons = counted(needless, "reason is", "reasons are")
        notify(f"warning: {reasons} no longer needed; remove the stale reasons for survivors")
    acceptances = Acceptances(model, (against or "").removesuffix(CORRECT))
    return JudgedMutants.of(_verdict(report, omissions), acceptances)


def _verdict(report: MutationReport, omissions: list[Omission]) -> CommandResult[MutationReport]:
    found = report.score
    undecided = [_undecided(mutant) for mutant in found.left if mutant.is_undecided]
    is_confirmed = found.dangling or len(undecided) < len(found.left)
    omissions = [*omissions, *(as_limits(undecided) if is_confirmed else undecided)]
    status = Status.VIOLATED if found.left or found.dangling else Status.HOLDS
    # The output for a class lists its undecided mutants among the survivors.
    survivors = [mutant for mutant in found.left if not (mutant.change and mutant.is_undecided)]
    if report.interrupted:
        outcome = "interrupted"
        status = Status.INCONCLUSIVE
        omissions.append(INTERRUPTION)
    elif report.is_late and not is_confirmed:
        outcome = "inconclusive"
        status = Status.INCONCLUSIVE
    elif not found.mistakes:
        outcome = "nothing to mutate"
        omissions.append(OmissionKind.NO_MUTANT.of())
    elif survivors:
        outcome = counted(len(survivors), "mistake survives", "mistakes survive")
    elif found.dangling:
        outcome = counted(len(found.dangling), "reason is stale", "reasons are stale")
    elif found.left:
        outcome = counted(len(found.left), "mistake is undecided", "mistakes are undecided")
        status = Status.INCONCLUSIVE
    else:
        outcome = "no mistake survives unexplained"
        idle = *report.empty_claims, *report.undecided_claims
        omissions += OmissionKind.IDLE_CLAIM.each(claim.name for claim in idle)
    noticed = len(found.noticed)
    reason = f"{noticed} of {counted(found.mistakes, 'mistake is noticed', 'mistakes are noticed')}"
    if found.mistakes:
        reason += f" ({noticed / found.mistakes:.0%})"
    elif report.is_late:
        reason = "no mutant was judged"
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


def _in_code(
    model: Model, of_code: CodeMutationOptions, meter: ProgressMeter
) -> Iterator[MutantVerdict]:
    """Mistakes in an implementation and its adapters."""
    from quorate.checkers.code.mutation.trials import judge_code_mutants

    from ..judging.code_mutation import code_of

    code = code_of(model, of_code.against, of_code.tests)
    workers = of_code.workers or usable_cores()
    try:
        yield from judge_code_mutants(code, most=of_code.most, workers=workers, progress=meter.say)
    except ValueError as error:
        raise UsageError(f"{of_code.against}: {error}") from None
