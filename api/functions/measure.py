"""The function behind `quorate measure`."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.reports.json_objects import Json
from quorate.reports.measures import MarkovReport
from quorate.support.errors import UsageError
from quorate.support.omissions import within
from quorate.support.outputs import forms
from quorate.support.results import CommandResult, Status
from quorate.support.toml import TomlEntry

from .. import arguments
from ..accepted_doubts import Acceptances
from ..arguments import Parameters, PathLike, SpecLike
from ..calls import api_function
from ..catalog.layers import select_layer
from ..catalog.manifest import MeasureEntry
from ..catalog.model import Model
from ..catalog.settings import assignments, resolve_settings
from ..folders import require_output, write_or_note
from ..observer import notify
from ..progress import ProgressCallback
from ..results import Result
from ..running.measure import (
    MarkovLimits,
    RateSource,
    document,
    of_dependencies,
    rates_of,
    read_rates,
    require_no_variation,
    run,
)

if TYPE_CHECKING:  # They need SciPy.
    from quorate.checkers.specs.measure.chain import MarkovChain
    from quorate.checkers.specs.measure.figures import MarkovQuery


class Measurements(Result[Sequence[MarkovReport]]):
    """The result of `measure`."""

    def _document(self) -> Json:
        first = self.evidence[0]
        if not first.name:
            return document(first)
        return {"measures": [document(report) for report in self.evidence]}


@api_function
def measure(
    spec: SpecLike | None = None,
    parameters: Parameters | None = None,
    *,
    rates: PathLike | Mapping[str, object] | None = None,
    share: Iterable[str] | None = None,
    recovery: Iterable[str] | None = None,
    reach: Iterable[str] | None = None,
    by: str | timedelta = "",
    mean: Iterable[str] | None = None,
    per: Iterable[str] | None = None,
    sensitivity: bool = False,
    sweep: str = "",
    export: PathLike | Callable[[str], object] | None = None,
    instance: str | None = None,
    flaws: Iterable[str] | None = None,
    symmetry: bool = True,
    max_states: int | None = None,
    time_limit: float | None = None,
    seed: int = 0,
    progress: ProgressCallback | None = None,
) -> Result[Sequence[MarkovReport]]:
    """Compute availability, recovery times and costs of a spec, as `quorate measure` does.

    `rates` is a file, a dict of its tables, or the table `rates` alone. A duration in it may be a
    `timedelta`. `export` is a file, or a function that gets the chain as text for PRISM.
    """
    arguments.require_whole(max_states=max_states)
    arguments.require_whole(0, seed=seed)
    arguments.require_seconds(time_limit=time_limit)
    if not isinstance(by, str | timedelta):
        raise arguments.refusal("by", by, 'a timedelta, or a duration such as "2 min"')
    if not isinstance(sweep, str):
        raise arguments.refusal("sweep", sweep, 'a text such as "servers=3,5,7"')
    source = _rate_source(rates)
    common = MeasureEntry(
        "", instance=instance or "", by=_as_toml(by), sensitivity=sensitivity, sweep=sweep
    )
    questions = _questions(common, share=share, recovery=recovery, reach=reach, mean=mean, per=per)
    if export is not None and (sweep or len(questions) > 1):
        other = "--sweep" if sweep else "a repeated question"
        raise UsageError(f"--export writes one chain, so it cannot go with {other}")
    exporter = None if export is None else _ChainExporter(export)
    limits = MarkovLimits(
        symmetry=symmetry, max_states=max_states, time_limit=time_limit, seed=seed, export=exporter
    )
    reports = []
    model = None
    if spec is None:
        reports.append(_without_model(source, questions[0]))
    else:
        model = arguments.class_model_of(spec, "measure")
        set_ = arguments.assignments_of(parameters)
        flaws = arguments.names_of("flaws", flaws)
        for question in questions:
            reports += _measurements(model, question, source, limits, set_=set_, flaws=flaws)
    verdict = _verdict(reports)
    if exporter is not None and not exporter.written:
        notify(f"error: --export {'-' if callable(export) else export}: no chain was written")
        verdict = replace(verdict, status=Status.USAGE)
    return Measurements.of(verdict, Acceptances(model, instance=instance or ""))


def _rate_source(rates: PathLike | Mapping[str, object] | None) -> RateSource | None:
    if not isinstance(rates, Mapping):
        return arguments.optional_path("rates", rates)
    are_tables = [isinstance(value, Mapping) for value in rates.values()]
    if not any(are_tables):
        rates = {"rates": rates}
    elif not all(are_tables):
        raise arguments.refusal("rates", rates, "a dict of tables, or the table `rates` alone")
    return TomlEntry(_as_toml(rates), "<rates>")


def _as_toml(value: object) -> Any:
    """The value that a file would have in place of an object."""
    if isinstance(value, timedelta):
        return f"{value.total_seconds():.15g} s"
    if isinstance(value, Mapping):
        return {str(key): _as_toml(member) for key, member in value.items()}
    if isinstance(value, list | tuple):
        return [_as_toml(member) for member in value]
    return value


def _questions(common: MeasureEntry, **options: Iterable[str] | None) -> list[MeasureEntry]:
    """An entry for the first value of each option, a further one for the second, and so on."""
    given = {option: arguments.names_of(option, values) for option, values in options.items()}
    count = max(1, *map(len, given.values()))
    questions = []
    for index in range(count):
        own: dict[str, Any] = {
            option: values[index] for option, values in given.items() if index < len(values)
        }
        name = ", ".join(f"{option} {value}" for option, value in own.items())
        by = common.by if index == 0 or "reach" in own else ""
        questions.append(replace(common, name=name if count > 1 else "", by=by, **own))
    return questions


def _verdict(reports: Sequence[MarkovReport]) -> CommandResult[Sequence[MarkovReport]]:
    """The first answer, or the first refusal."""
    omissions = [
        omission for report in reports for omission in within(report.name, report.omissions)
    ]
    reason = next((refusal.subject for report in reports for refusal in report.refusals), "")
    return CommandResult(
        status=Status.INCONCLUSIVE if reason else Status.HOLDS,
        outcome="inconclusive" if reason else reports[0].answer,
        reason=reason,
        evidence=reports,
        covered=reports[0].setting,
        omissions=tuple(omissions),
    )


def _is_question(asked: MeasureEntry) -> bool:
    return any((asked.share, asked.recovery, asked.reach, asked.by, asked.per, asked.mean))


def _without_model(rates: RateSource | None, asked: MeasureEntry) -> MarkovReport:
    needs = read_rates(rates)[1] if rates and not _is_question(asked) else None
    if needs is None:
        raise UsageError("give a MODEL, or only --rates FILE with [dependencies]")
    require_no_variation(asked)
    return of_dependencies(needs, rates.file if isinstance(rates, TomlEntry) else str(rates))


def _measurements(
    named: Model,
    asked: MeasureEntry,
    rates: RateSource | None,
    limits: MarkovLimits,
    *,
    set_: Sequence[str],
    flaws: Sequence[str],
) -> list[MarkovReport]:
    """The answer to a question, or else to those that the manifest lists."""
    model, settings = select_layer(named, asked.instance or None, set_, flaws)
    listed = model.manifest.measures if model.manifest else ()
    if _is_question(asked) or limits.export or not listed:
        return [run(model, settings, asked, rates or rates_of(model, asked), limits)]
    reports = []
    for entry in listed:
        given = assignments({**entry.parameters, **settings.given.parameters})
        own = resolve_settings(
            model, instance=asked.instance or entry.instance or None, set_=given, flaws=flaws
        )
        swept = entry.sweep.partition("=")[0].strip()
        changed = replace(
            entry,
            sensitivity=asked.sensitivity or entry.sensitivity,
            sweep=asked.sweep or ("" if swept in settings.given.parameters else entry.sweep),
        )
        report = run(model, own, changed, rates or rates_of(model, entry), limits)
        reports.append(replace(report, name=entry.name))
    return reports


class _ChainExporter:
    """Writes a chain to a file, or gives its text to a function."""

    def __init__(self, target: PathLike | Callable[[str], object]) -> None:
        self.written = False
        self._target = target if callable(target) else arguments.path_of("export", target)
        if isinstance(self._target, Path):
            require_output(self._target, forms.CHAIN, f"--export {self._target}")

    def __call__(self, chain: MarkovChain, question: MarkovQuery) -> None:
        from quorate.checkers.specs.measure.export import export_chain

        if isinstance(self._target, Path):
            text = export_chain(chain, question, drn=self._target.suffix == ".drn")
            self.written = write_or_note(self._target, text, forms.CHAIN, "--export")
        else:
            self._target(export_chain(chain, question, drn=False))
            self.written = True
