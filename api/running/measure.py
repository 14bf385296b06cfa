"""Runs a measurement: reads its rates, builds its instances, and gives its JSON object."""

from __future__ import annotations

import importlib.util
import inspect
import math
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from types import FunctionType
from typing import TYPE_CHECKING, Any

from quorate.checkers.errors import SpecProblem
from quorate.checkers.specs.measure import units
from quorate.checkers.specs.measure.dependencies import AvailabilityDiagram
from quorate.checkers.specs.measure.figures import (
    MarkovQuery,
    MarkovResult,
    MetricValue,
    method_of,
    property_of,
)
from quorate.checkers.specs.measure.rates import RateRule, RateTables, rate_rule
from quorate.checkers.specs.string_coverage import untried_in
from quorate.language import witness
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.kinds import Kind
from quorate.language.cpython.program import attributes_of
from quorate.language.declare.declarations import mark_of
from quorate.language.spec import Spec
from quorate.reports.measures import MarkovReport, RateReading, SweepPoint
from quorate.support.annotations import annotations_of
from quorate.support.errors import FileError, UsageError
from quorate.support.limits import LimitReached
from quorate.support.omissions import OmissionKind
from quorate.support.suggestions import brief, unknown
from quorate.support.toml import TomlEntry, parse, text_of

from ..catalog.locations import located
from ..catalog.manifest import RATE_TABLES, MeasureEntry
from ..catalog.model import Model
from ..catalog.registry import manifests
from ..catalog.settings import CheckSettings, assignments, resolve_settings
from ..observer import (
    doing,
    running_user_code,
)
from .coroutines import past_finally
from .second_opinion import confirmed_instance, remarks_on

if TYPE_CHECKING:  # it needs SciPy
    from quorate.checkers.specs.measure.chain import MarkovChain

RateSource = Path | TomlEntry
"""A file of rates, or the tables that one would have."""

_MOST_POINTS = 100
_POINTS = 7


@dataclass(frozen=True)
class MarkovLimits:
    """The options of the engine. `export` is given the chain and the question."""

    symmetry: bool = True
    max_states: int | None = None
    time_limit: float | None = None
    seed: int = 0
    export: Callable[[MarkovChain, MarkovQuery], None] | None = None


def _parsed(path: Path) -> TomlEntry:
    text = text_of(path)
    try:
        return parse(path, text)
    except FileError as error:
        quotes = 'durations, and keys with parentheses, need plain quotes: "fail(a)" = "2 min"'
        raise FileError(f"{error}\n  {quotes}") from None


def read_rates(path: RateSource) -> tuple[RateTables, AvailabilityDiagram | None]:
    """The tables of a file of rates, or of a manifest. Raises FileError."""
    whole = path if isinstance(path, TomlEntry) else _parsed(path)
    for entry in whole.table().values():
        if isinstance(entry.value, str):
            raise entry.error("this belongs in a table: write the line [rates] above it")
    tables = whole.table(None if "model" in whole.value else RATE_TABLES)
    needs = AvailabilityDiagram(tables["dependencies"]) if "dependencies" in tables else None
    return RateTables.of(whole.file, tables), needs


def rates_of(model: Model, entry: MeasureEntry) -> Path:
    """The file with the rates of a manifest's entry. Raises UsageError."""
    if model.nearest is None:
        raise UsageError(f"{model.name} has no manifest with [rates]: give --rates FILE")
    return model.nearest.path.parent / entry.rates if entry.rates else model.nearest.path


def _conditions(model: Model) -> dict[str, Callable[..., Any]]:
    """The methods and properties that take nothing but the state."""
    found: dict[str, Any] = dict(model.outside)
    for name in sorted(set(dir(model.spec)) - set(dir(Spec))):
        member = inspect.getattr_static(model.spec, name, None)
        found[name] = member.fget if isinstance(member, property) else member

    def fits(function: object) -> bool:
        mark = mark_of(function)
        if not isinstance(function, FunctionType) or function.__code__.co_argcount != 1:
            return False
        is_bool = annotations_of(function).get("return", bool) in (bool, "bool")
        return is_bool and (mark is None or mark.role in ("property", "constraint"))

    return {name: member for name, member in found.items() if fits(member)}


def _as_properties(model: Model, question: MarkovQuery) -> Model:
    """The model with the measured methods as its only properties from outside."""
    known = _conditions(model)
    outside = {}
    for name in question.methods:
        if name not in known:
            hint = "a measured method takes only `self`, and returns a bool"
            raise unknown(f"method of {model.name}", name, known, hint)
        method: Any = known[name]
        copy = FunctionType(
            method.__code__, method.__globals__, name, method.__defaults__, method.__closure__
        )
        copy.__annotations__ = annotations_of(method)
        outside[property_of(name)] = witness(copy)
    return replace(model, outside=outside)


def _require_number(model: Model, name: str, entry: TomlEntry) -> None:
    """Raise UsageError unless the spec has a variable, or a method of the state, with this name."""
    spec: Any = model.spec
    known = {key for cls in spec.__mro__ for key in vars(cls)}
    known |= {attribute.name for attribute in attributes_of(spec)}
    known -= set(dir(Spec))
    member = inspect.getattr_static(model.spec, name, None)
    if name not in known:
        hint = "a number is a variable, or a method that takes only `self`"
        raise entry.error(unknown(f"method of {model.name}", name, sorted(known), hint))
    if isinstance(member, FunctionType):
        needed = member.__code__.co_argcount - len(member.__defaults__ or ())
        if needed != 1 or ((mark := mark_of(member)) and mark.role != "property"):
            raise entry.error(f"{name} must be a method that takes only `self`, and no step")


def _question(
    model: Model, entry: MeasureEntry, rates: RateTables
) -> tuple[MarkovQuery, RateTables]:
    """The question, and the rates with a counter for the action of `--per`."""
    if entry.by and not entry.reach:
        raise UsageError("--by needs --reach METHOD")
    with _option("--by").blamed():
        by = units.duration(entry.by) if entry.by else None
    per = entry.per
    question = MarkovQuery(
        share=entry.share,
        recovery=entry.recovery,
        reach=entry.reach,
        by=by,
        per=per,
        sensitivity=entry.sensitivity,
        mean=entry.mean,
    )
    if per and not rates.counters.keys() - {per}:
        raise UsageError(f"--per needs a counter: in {rates.file}, [counters.messages] deliver = 1")
    if not per or per in rates.counters:
        return question, rates
    if method_of(per) in _conditions(model):
        return replace(question, per_condition=True), rates
    subject = per.partition("(")[0]
    if mark_of(getattr(model.spec, subject, None)) or subject in (kind.value for kind in Kind):
        counter = (RateRule.of(TomlEntry(1, "--per", (per,)), 1.0),)
        return question, replace(rates, counters={**rates.counters, per: counter})
    with _option("--per").blamed():
        advice = f"give a counter ({', '.join(rates.counters)}), an action, a method or a duration"
        return replace(question, per=units.duration(per, advice)), rates


def _option(name: str) -> TomlEntry:
    return TomlEntry(None, name)


def _sweep(text: str, model: Model) -> tuple[str, list[str], bool]:
    """The name, the values, and True if it is a parameter."""
    found = re.fullmatch(r"\s*([\w.]+(?:\(.*\))?)\s*=(.+)", text)
    if found is None:
        raise UsageError(f"--sweep {brief(text)}: write NAME=A,B,C or NAME=A..B")
    name = found[1]
    values = [part.strip() for part in found[2].split(",")]
    is_number = isinstance(getattr(model.spec, name, None), int) and name not in model.flaws
    is_parameter = name in model.parameters or is_number
    first, dots, last = (part.strip() for part in found[2].partition(".."))
    if dots and is_parameter:
        if not re.fullmatch(r"-?[0-9]{1,9} -?[0-9]{1,9}", f"{first} {last}"):
            raise UsageError(f"--sweep {brief(text)}: the ends of a parameter's range are ints")
        values = list(map(str, range(int(first), int(last) + 1)[: _MOST_POINTS + 1]))
    elif dots:
        with _option("--sweep").blamed():
            ends = units.rate(first), units.rate(last)
        if not all(ends):
            raise UsageError(f"--sweep {brief(text)}: a range of rates cannot end at 0")
        steps = ((ends[0] / ends[1]) ** (n / (_POINTS - 1)) for n in range(1, _POINTS - 1))
        values = [first, *(units.duration_text(step / ends[0]) for step in steps), last]
    if not 0 < len(values) <= _MOST_POINTS:
        raise UsageError(f"--sweep {brief(text)}: give from 1 to {_MOST_POINTS} values")
    return name, values, is_parameter


def _cases(
    sweep: str, model: Model, settings: CheckSettings, rates: RateTables
) -> tuple[str, list[tuple[str, CheckSettings, RateTables]]]:
    """The name of what is swept, and each of its values with the settings and rates for it."""
    if not sweep:
        return "", [("", settings, rates)]
    name, values, is_parameter = _sweep(sweep, model)
    cases = []
    for value in values:
        if is_parameter:
            given = resolve_settings(model, set_=[f"{name}={value}"]).given.parameters
            changed = replace(settings, parameters={**settings.parameters, **given})
            cases.append((value, changed, rates))
        else:
            rule = rate_rule(TomlEntry(value, "--sweep", (name,)))
            cases.append((value, settings, rates.with_rate(rule)))
    return name, cases


def _measured(
    model: Model,
    settings: CheckSettings,
    rates: RateTables,
    question: MarkovQuery,
    limits: MarkovLimits,
) -> MarkovResult:
    if importlib.util.find_spec("scipy") is None:
        raise UsageError("measuring needs SciPy: pip install 'quorate-protocol-checker[measure]'")
    from quorate.checkers.specs.measure.engine import MarkovAnalysisOptions, measure

    export = limits.export
    on_chain = (lambda chain: export(chain, question)) if export else None
    options = MarkovAnalysisOptions(
        symmetry=limits.symmetry,
        max_states=limits.max_states,
        time_limit=limits.time_limit,
        seed=limits.seed,
        on_chain=on_chain,
    )
    named = [(rule.method, rule.entry) for rule in rates.rates] + [
        (question.mean, _option("--mean"))
    ]
    for name, entry in named:
        if name:
            _require_number(model, name, entry)

    def solved(variant: Model) -> MarkovResult:
        instance, opinion = confirmed_instance(_as_properties(variant, question), settings)
        with doing("building and solving the chain"):
            found = measure(instance, rates, question, options)
        found.omissions += OmissionKind.UNCOMPILED.each(remarks_on(instance, opinion))
        found.omissions += located(model, (*opinion.doubts(), *untried_in(instance)))
        return found

    with running_user_code():
        return past_finally(model, settings, solved)


def run(
    model: Model,
    settings: CheckSettings,
    entry: MeasureEntry,
    path: RateSource,
    limits: MarkovLimits,
) -> MarkovReport:
    """Answer an entry's questions with the rates of a file. Raises UsageError, SpecErrors."""
    rates, needs = read_rates(path)
    question, rates = _question(model, entry, rates)
    if not (question.is_long_run or question.reach or limits.export):
        if needs is None:
            asks = "--share, --recovery or --reach METHOD, or --mean or --per NAME"
            raise UsageError(f"nothing is asked: give {asks}, or list [[measures]] in the manifest")
        require_no_variation(entry)
        return of_dependencies(needs, rates.file)
    if not rates.rates:
        layers = ", ".join(name for name, manifest in manifests().items() if manifest.measures)
        advice = f"add some, or give --rates FILE (built-in models with rates: {layers})"
        raise UsageError(f"{rates.file} has no [rates]: {advice}")
    swept, cases = _cases(entry.sweep, model, settings, rates)
    points = [
        SweepPoint(value, _measured(model, own_settings, own_rates, question, limits))
        for value, own_settings, own_rates in cases
    ]
    fixed = {name: value for name, value in settings.parameters.items() if name != swept}
    words = [model.name, *assignments(fixed), *(f"+{flaw}" for flaw in settings.flaws)]
    rules = [rule for rule in rates.rates if rule.entry.key != swept]
    rules += [own.rates[-1] for _, _, own in cases if own is not rates]
    shown = [RateReading(rule.entry.key, str(rule.entry.value), rule.reading) for rule in rules]
    found = MarkovReport(entry.name, " ".join(words), tuple(points), swept, rates=tuple(shown))
    if needs is None:
        return found
    is_measured = any(part.down is None for part in needs.parts.values())
    if is_measured and (swept or points[0].found.refusals):
        text = 'no [dependencies]: a "measured" part needs a single share'
        for point in points:
            point.found.omit(OmissionKind.NO_FIGURE, text)
        return found
    judged = of_dependencies(needs, "", points[0].found.figures.get("unavailability"))
    read = found.rates + judged.rates
    return replace(found, wholes=judged.wholes, start_order=judged.start_order, rates=read)


def require_no_variation(entry: MeasureEntry) -> None:
    """Raise UsageError for an option that dependencies alone have no answer to."""
    if entry.sweep or entry.sensitivity:
        option = "--sweep" if entry.sweep else "--sensitivity"
        raise UsageError(f"{option} needs a model and a question: it does not vary [dependencies]")


def of_dependencies(
    needs: AvailabilityDiagram, file: str, measured: MetricValue | None = None
) -> MarkovReport:
    """The answers about a graph of dependencies. Raises FileError."""
    order = tuple(map(tuple, needs.start_order()))
    read = tuple(
        RateReading(*reading) for part in needs.parts.values() for reading in part.readings()
    )
    wholes = tuple(needs.wholes(measured))
    return MarkovReport("", file, wholes=wholes, start_order=order, rates=read)


def for_report(model: Model, entry: MeasureEntry) -> MarkovReport:
    """The measurement of a manifest's entry, or the reason why there is none."""
    try:
        given = assignments(entry.parameters)
        settings = resolve_settings(model, instance=entry.instance or None, set_=given)
        found = run(model, settings, entry, rates_of(model, entry), MarkovLimits())
    except (UsageError, SpecErrors, SpecProblem, LimitReached) as error:
        return MarkovReport(entry.name, model.name, problem=str(error))
    return replace(found, name=entry.name)


def _values(figures: Mapping[str, MetricValue]) -> dict[str, Any]:
    found: dict[str, Any] = {name: figure.value for name, figure in figures.items()}
    if "unavailability" in found:
        down = found["unavailability"]
        found["nines"] = abs(math.log10(down)) if down else None
    ends = {
        name: {"low": figure.low, "high": figure.high, "cause": figure.cause.value}
        for name, figure in figures.items()
    }
    return found | {"intervals": ends}


def _answers(found: MarkovResult) -> dict[str, Any]:
    return {
        "method": "simulated" if found.steps is not None else "computed",
        "states": found.states,
        "transitions": found.transitions,
        "steps": found.steps,
        "symmetry": found.symmetric,
        "share": None,
        **_values(found.figures),
        "sensitivity": found.sensitivity,
        "refusals": found.refusals,
        "notes": found.notes,
    }


def document(found: MarkovReport) -> dict[str, Any]:
    """The JSON object of a measurement. Times are in seconds."""
    about: dict[str, Any] = {"name": found.name, "setting": found.setting}
    about["rates"] = [reading._asdict() for reading in found.rates]
    if found.swept:
        points = [{"value": point.value, **_answers(point.found)} for point in found.points]
        about["sweep"] = {"name": found.swept, "points": points}
    elif found.points:
        about |= _answers(found.points[0].found)
    if found.wholes:
        wholes = {}
        for whole in found.wholes:
            down = whole.unavailability
            figures = {
                "availability": down.scaled(-1, 1),
                "unavailability": down,
                "downtime_per_year": down.scaled(units.YEAR),
            }
            wholes[whole.name] = _values(figures) | {
                "single_points_of_failure": whole.single_points,
                "minimal_cut_sets": whole.cuts,
                "more_cut_sets": whole.more_cuts,
            }
        about["dependencies"] = {"wholes": wholes, "start_order": found.start_order}
    return about
