"""`quorate mutate`: mutation testing of specs and implementations."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Annotated, Any

from rich.text import Text

from quorate import api
from quorate.api.catalog.model import Model
from quorate.api.catalog.survivors import MutationScore
from quorate.api.functions.mutate import CodeMutationOptions, MutationReport, mutate_model
from quorate.api.results import Result
from quorate.language.inspection import CoverPoint, SourceChange
from quorate.support.files import from_here
from quorate.support.omissions import INTERRUPTION, Omission, OmissionKind
from quorate.support.plurals import counted
from quorate.traces.display.fitting import Line

from ..terminal.detail import is_verbose
from ..terminal.observer import say
from ..terminal.options import (
    CfgOption,
    DeadlockOption,
    JsonOption,
    ModelArgument,
    SetOption,
    int_option,
    seconds_option,
    text_option,
)
from ..terminal.outputs import JsonOutput
from ..terminal.own_process import continue_in_fork
from ..terminal.screen import NotChecked, ScreenSection, heading, more, show
from ..terminal.status import guarded

if TYPE_CHECKING:
    from quorate.checkers.specs.mutation.judging import MutantVerdict

_WORKERS_HELP = "Parallel jobs (with --against). Default: all cores."
_AGAINST_HELP = "Mutate this implementation and its adapter, not the spec. All must be in Python."
_STRENGTHEN = "add a claim or a witness that each of these mistakes would break"
_SURVIVE = "survive"
_GUARDS = "needless guards: no claim fails without them"
_WITHOUT_EFFECT = "without effect"
_UNDECIDED = "undecided"
_TITLES = _GUARDS, _SURVIVE, _WITHOUT_EFFECT, _UNDECIDED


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
    against: Annotated[str | None, text_option("NAME", _AGAINST_HELP)] = None,
    most: Annotated[int | None, int_option("Maximum number of mutants (with --against).")] = None,
    tests: Annotated[
        list[str] | None,
        text_option("PATH", "pytest tests to run on the mutants that survive (with --against)."),
    ] = None,
    workers: Annotated[int | None, int_option(_WORKERS_HELP, most=64)] = None,
    json: JsonOption = None,
    cfg: CfgOption = None,
    set_: SetOption = None,
    deadlock: DeadlockOption = None,
    time_limit: Annotated[float | None, seconds_option("Stop after this time.")] = None,
) -> Result[MutationReport]:
    """Introduce mistakes one at a time and report those that no check detects."""
    output = JsonOutput(json)
    if against or most or tests:
        continue_in_fork()
    result = api.mutate(
        model,
        instances=instance,
        against=against,
        most=most,
        tests=tests,
        workers=workers,
        cfg=cfg,
        parameters=set_,
        time_limit=time_limit,
        deadlock=deadlock,
    )
    return _show(result, output)


def mutate(
    model: Model, *, instances: Sequence[str], of_code: CodeMutationOptions | None, json: str | None
) -> Result[MutationReport]:
    """Run the command on a model that is loaded already."""
    output = JsonOutput(json)
    return _show(mutate_model(model, instances, of_code), output)


def _show(result: Result[MutationReport], output: JsonOutput) -> Result[MutationReport]:
    listed = OmissionKind.UNDECIDED_MUTANT  # among the survivors
    limits = [limit for limit in result.omissions if limit.kind is not listed]
    show(result, output, lambda report: _details(report, limits))
    if result.evidence.interrupted:
        say("interrupted: inconclusive")
    return result


def _details(report: MutationReport, omissions: Sequence[Omission]) -> Iterator[ScreenSection]:
    result = report.score
    if result.explained:
        yield f"{len(result.explained)} survive for a reason, {len(result.left)} for none"
    yield f"{report.against or report.model}, in {', '.join(report.instances)}"
    if result.invalid:
        invalid = counted(len(result.invalid), "further mutant is", "further mutants are")
        yield f"{invalid} invalid, and not counted"
    yield from _idle_claims(report)
    for title in _TITLES:
        mutants = [mutant for mutant in result.left if _title(mutant) == title]
        if mutants:
            yield heading(title)
        for mutant in mutants:
            yield from _survivor(mutant, mutant.hint)
    renewals = (mutant.change.then for mutant in result.left if mutant.change)
    for renewal in filter(None, dict.fromkeys(renewals)):
        yield f"after a change of the algorithm, run `{renewal}`"
    if report.against is None and any(_title(mutant) == _SURVIVE for mutant in result.left):
        yield f"\n{_STRENGTHEN}"
    if result.stale:
        yield heading("stale reasons: these mutants are now detected or no longer exist")
    for entry in result.stale:
        yield f"  {entry.within}: {entry.mistake or 'any mistake'}: {entry.text}"
    yield NotChecked(omissions)
    yield from _noticed(result) if is_verbose() else more("what notices them, and the reasons")


def _idle_claims(report: MutationReport) -> Iterator[Line]:
    if report.empty_claims:
        yield heading("empty claims: they notice no mutant")
        yield from (f"  {claim.name}" for claim in report.empty_claims)
    if report.undecided_claims:
        yield heading("undecided claims: they have noticed no mutant so far")
    for claim in report.undecided_claims:
        yield f"  {claim.name}: {counted(claim.undecided, 'search', 'searches')} did not end"


def _title(mutant: MutantVerdict) -> str:
    if mutant.change is None:
        return _SURVIVE
    if mutant.is_undecided:
        return _UNDECIDED
    may_weaken_claim = mutant.claims and mutant.outcome == "survives"
    if mutant.mistake == CoverPoint.REFUSES.mutation and not may_weaken_claim:
        return _GUARDS
    return _SURVIVE if mutant.outcome == "survives" else _WITHOUT_EFFECT


def _noticed(result: MutationScore) -> Iterator[Line]:
    by = Counter(name for mutant in result.noticed for name in mutant.noticed)
    if by:
        yield heading("noticed by")
        width = max(map(len, by))
        for name, times in by.most_common():
            yield f"  {name:<{width}}  {times}"
    if result.explained:
        yield heading("survive for a reason")
    for mutant, reason in result.explained:
        yield from _survivor(mutant, reason.because)
    if result.invalid:
        yield heading("invalid")
    for mutant in result.invalid:
        yield from _survivor(mutant, mutant.hint)


def _survivor(mutant: MutantVerdict, why: str) -> Iterator[Line]:
    place = mutant.place
    yield f"  {from_here(place.file)}:{place.line}: {place.within}: {mutant.mistake}"
    if mutant.change is None:
        yield f"    {place.text}"
    else:
        yield from _changed_lines(mutant.change)
    if mutant.claims:
        why += f"; the change also reaches {', '.join(mutant.claims)}"
    yield f"    {why}"


def _changed_lines(change: SourceChange) -> Iterator[Line]:
    for sign, text in (("-", change.old), ("+", change.new)):
        yield from (Text(f"    {sign}{line}", no_wrap=True) for line in text.split("\n"))
