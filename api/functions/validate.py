"""The function behind `quorate validate`."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass, field, replace
from typing import Any, TypeVar

from quorate.checkers.code import validation
from quorate.checkers.code.validation.files import log_name
from quorate.checkers.code.validation.log import RuledOutAction
from quorate.checkers.specs.string_coverage import untried_in
from quorate.harness.log_map import LogMap
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import Omission, OmissionKind, as_limits, collected, sentences
from quorate.support.omissions.lists import stopped
from quorate.support.plurals import counted
from quorate.support.results import CommandResult
from quorate.support.suggestions import unknown
from quorate.traces.claims.lassos import finite_runs_note
from quorate.traces.trace import Setting, TraceError

from .. import arguments
from ..accepted_doubts import Acceptances
from ..arguments import Parameters, PathLike, SpecLike
from ..calls import api_function
from ..catalog.layers import select_layer
from ..catalog.locations import located
from ..catalog.manifest import LogEntry
from ..catalog.model import Model
from ..catalog.objects import IN_MEMORY
from ..catalog.registry import find
from ..catalog.settings import CheckSettings, assignments, non_defaults, stored
from ..judging.log_parameters import ParameterAdvice, ParameterTrials
from ..observer import doing, notify, running_user_code
from ..progress import ProgressCallback
from ..results import Result
from ..running.instances import for_log
from ..running.second_opinion import require_same

Heading = TypeVar("Heading")
LogLike = PathLike | Iterable[Mapping[str, Any] | str]
"""A file, a folder, `-` for stdin, or the events themselves as dictionaries or lines of JSON."""

STATES = 3
"""Maximum number of possible states to show."""
_TRIAL_SECONDS = 10.0  # for trying other parameters on a log that has failed
_OF_MODULES = OmissionKind.MODULE_WARNING, OmissionKind.STALE_TRANSLATION


@dataclass(frozen=True)
class LogCheckOptions:
    """The options besides the log and the model."""

    log_map: str | None = None
    unlogged: tuple[str, ...] = ()
    order: validation.EventOrder | None = None
    limits: validation.ValidationLimits = field(default_factory=validation.ValidationLimits)


@dataclass(frozen=True)
class LogCheckReport:
    """A validated log, with what is needed to print it."""

    log: str
    model: Model
    instance: Instance
    found: validation.Validation
    seconds: float
    omissions: tuple[Omission, ...] = ()
    advice: ParameterAdvice = field(default_factory=ParameterAdvice)

    @property
    def parameters(self) -> dict[str, Setting]:
        """The parameters as they are shown."""
        return stored(self.instance.parameters)

    @property
    def covered(self) -> str:
        """The number of events that fit the spec, in words."""
        how = "the claims hold for" if self.found.broken else "the spec follows"
        return f"{how} {self.found.passed:,} of {counted(self.found.events, 'event')}"


class ValidatedLog(Result[LogCheckReport]):
    """The result of `validate`."""

    def _document(self) -> dict[str, Any]:
        return document(self.evidence)


@api_function
def validate(
    log: LogLike,
    model: SpecLike,
    parameters: Parameters | None = None,
    *,
    log_map: LogMap | str | None = None,
    instance: str | None = None,
    flaws: Iterable[str] | None = None,
    unlogged: Iterable[str] | None = None,
    order: str | None = None,
    window: int = 32,
    max_states: int = 1000,
    max_unlogged: int = 8,
    time_limit: float | None = None,
    cfg: PathLike | None = None,
    progress: ProgressCallback | None = None,
) -> Result[LogCheckReport]:
    """Check that a log matches a run that keeps the spec's claims, as `quorate validate` does.

    The log is a path, or its events as dictionaries or lines of JSON. `log_map` is `--map`.
    """
    arguments.require_whole(0, window=window, max_unlogged=max_unlogged)
    arguments.require_whole(max_states=max_states)
    arguments.require_seconds(time_limit=time_limit)
    named = arguments.model_of(model, cfg).without_symmetry()
    layer, settings = select_layer(
        named if instance else named.for_code(),
        instance,
        arguments.assignments_of(parameters),
        arguments.names_of("flaws", flaws),
    )
    if instance is None:
        settings = replace(settings, properties=layer.usual)
    options = LogCheckOptions(
        log_map=None if log_map is None else arguments.code_name(log_map),
        unlogged=arguments.names_of("unlogged", unlogged),
        order=order_named(order),
        limits=validation.ValidationLimits(
            max_states, max_unlogged, window=window, seconds=time_limit
        ),
    )
    with doing("validating the log"):
        return judge_log(log, layer, settings, options)


def judge_log(
    log: LogLike, named: Model, settings: CheckSettings, options: LogCheckOptions
) -> Result[LogCheckReport]:
    """Validate a log against a model whose options are settled. Raises UsageError, SpecErrors."""
    place = os.fspath(log) if isinstance(log, str | os.PathLike) else IN_MEMORY
    name = log_name(place)
    model = named
    log_map = LogMap()
    usual = dict(settings.parameters)
    claims = settings.properties
    if options.log_map is not None:
        log_map, larger = model.log_map(options.log_map)
        entry = _entry(model, options.log_map)
        if model.manifest and entry and entry.model:
            notify(f"note: using {entry.model}, which judges these logs for {model.name}")
            model = find(entry.model, model.manifest.path.parent)
            claims = model.usual
        if entry and entry.skip:
            claims = _without(entry.skip, claims, model)
        usual = {**usual, **larger} if model is named else dict(larger)
    if options.unlogged:
        log_map = replace(log_map, unlogged=options.unlogged)
    with _opened(log) as lines, running_user_code(), collected() as omitted:
        objects, wanted = validation.survey(lines, name, log_map, settings.given.parameters)
        if model is not named:
            wanted = {key: value for key, value in wanted.items() if key in model.parameters}
        instance = for_log(model, {**usual, **wanted}, settings.flaws)
        begin = time.perf_counter()
        deadline = Deadline(options.limits.seconds)
        try:
            events = validation.read_events(objects, name, instance, log_map)
        except RuledOutAction as error:
            trials = ParameterTrials(model, instance, deadline.within(_TRIAL_SECONDS))
            hint = trials.hint(error.action)
            raise TraceError(f"{error}: {hint}" if hint else str(error)) from None
        if not events:
            raise UsageError(f"{name}: no line is an event of {model.name}")

        def judged(judge: Instance, seconds: float | None) -> validation.Validation:
            limits = replace(options.limits, seconds=seconds)
            return validation.validate(
                judge, events, log_map, order=options.order, limits=limits, claims=claims
            )

        def needs_no_unsafe_store() -> bool:
            return judged(instance.watched(), deadline.seconds).verdict is validation.Verdict.VALID

        reading = time.perf_counter() - begin
        doubts = require_same(model, instance, needs_no_unsafe_store) if instance.compiled else ()
        begin = time.perf_counter() - reading
        found = judged(instance, deadline.seconds)
    seconds = time.perf_counter() - begin
    of_spec = *omitted, *(one for one in untried_in(instance) if one.kind in _OF_MODULES)
    omissions = (
        *located(model, found.omissions),
        *(as_limits(of_spec) if found.verdict is validation.Verdict.INVALID else of_spec),
        *doubts,
        *_unjudged_claims(instance, claims),
    )
    report = LogCheckReport(
        log=place, model=model, instance=instance, found=found, seconds=seconds, omissions=omissions
    )
    if found.verdict is validation.Verdict.INVALID:
        # A map that surveys the log has chosen the parameters for its own unlogged steps.
        unlogged = options.unlogged if log_map.survey else tuple(log_map.unlogged or ())
        trials = ParameterTrials(model, instance, deadline.within(_TRIAL_SECONDS))
        with running_user_code():
            report = replace(report, advice=trials.advice(found, unlogged, judged))
    return ValidatedLog.of(_verdict(report), Acceptances(model))


def _unjudged_claims(instance: Instance, claims: Sequence[str] | None) -> Iterator[Omission]:
    """The claims that the instance leaves out, and those that are not about states or steps."""
    judged = {claim.name for claim in instance.safety_claims(claims)}
    finite = [claim.name for claim in instance.ir.properties if not claim.kind.of_runs]
    names = [*finite, *(refinement.name for refinement in instance.ir.refinements)]
    if left := ", ".join(name for name in names if name not in judged):
        yield OmissionKind.OUT_OF_SCOPE.of("other claims", left)
    yield from finite_runs_note(instance.ir)


def _opened(log: LogLike) -> AbstractContextManager[Iterator[str]]:
    if isinstance(log, str | os.PathLike):
        return validation.log_lines(os.fspath(log))
    if not isinstance(log, Iterable) or isinstance(log, Mapping):
        raise arguments.refusal("log", log, "a path, or a list of events")
    return nullcontext(_as_lines(log))


def _as_lines(events: Iterable[Mapping[str, Any] | str]) -> Iterator[str]:
    """Write events as a file would have them, so that both get the same verdict."""
    for number, event in enumerate(events, 1):
        try:
            yield event if isinstance(event, str) else json.dumps({**event})
        except (TypeError, ValueError, RecursionError) as error:
            raise UsageError(f"{IN_MEMORY}:{number}: not a JSON object: {error}") from None


def _entry(model: Model, log_map: str) -> LogEntry | None:
    """The manifest's entry for these logs."""
    for entry in model.manifest.logs if model.manifest else ():
        if log_map == entry.name or f".{log_map}".endswith(f".{entry.map}"):
            return entry
    return None


def _without(skip: Sequence[str], claims: Sequence[str] | None, model: Model) -> tuple[str, ...]:
    """Some claims, or all, without those to skip. Raises UsageError."""
    for name in skip:
        if name not in model.properties:
            raise unknown(f"claim of {model.name} in `skip`", name, model.properties)
    return tuple(x for x in (model.properties if claims is None else claims) if x not in skip)


def order_named(name: str | None) -> validation.EventOrder | None:
    """The order of that name. Raises UsageError."""
    if name is None:
        return None
    known = {order.value: order for order in validation.EventOrder}
    if name not in known:
        raise unknown("order", name, known)
    return known[name]


def _verdict(report: LogCheckReport) -> CommandResult[LogCheckReport]:
    found = report.found
    event = _next_event(report)
    outcome, reason = {
        validation.Verdict.VALID: ("valid", "the log is a run of the spec"),
        validation.Verdict.INVALID: ("not valid", event and f"the spec cannot follow {event}"),
        validation.Verdict.INCONCLUSIVE: ("inconclusive", found.limit),
    }[found.verdict]
    if found.broken and found.limit:
        reason = f"{event}: the runs that were found break {found.broken}, but {found.limit}"
    elif found.broken:
        reason = f"every run that matches the log breaks {found.broken}, at the latest in {event}"
    omissions = report.omissions
    if found.limit:
        omissions += (stopped(found.limit),)
    return CommandResult(
        status=found.verdict.status,
        outcome=outcome,
        reason=reason,
        evidence=report,
        covered=report.covered,
        omissions=omissions,
    )


def _next_event(report: LogCheckReport) -> str:
    if (stuck := report.found.stuck) is None:
        return ""
    event = f"{log_name(report.log)}:{stuck.line}, {stuck.name}"
    return f"{event} at {stuck.node}" if stuck.node else event


def document(report: LogCheckReport) -> dict[str, Any]:
    """A validated log as JSON data."""
    found = report.found
    stuck = found.stuck
    return {
        "log": report.log,
        "model": report.model.name,
        "parameters": report.parameters,
        "flaws": list(report.instance.flaws),
        "verdict": found.verdict.value,
        "limit": found.limit,
        "events": found.events,
        "passed": found.passed,
        "order": found.order.value,
        "unlogged": list(found.unlogged),
        "seconds": round(report.seconds, 3),
        "possible_states": len(found.states),
        "states": _states(report),
        "next": stuck and {"line": stuck.line, "event": stuck.name, "node": stuck.node},
        "broken_claims": list(found.broken.names) if found.broken else [],
        "why_not": [_reason(reason) for reason in found.reasons],
        **report.advice.document(),
        "not_checked": list(sentences(report.omissions)),
    }


def _reason(reason: validation.EventMismatch) -> dict[str, Any]:
    guards = [
        {"guard": guard.text, "place": guard.place, "values": dict(guard.values)}
        for guard in reason.guards
    ]
    return {"step": reason.step, "guards": guards, "differences": list(reason.differences)}


def _states(report: LogCheckReport) -> list[dict[str, str]]:
    names = [variable.name for variable in report.instance.ir.variables]
    return [validation.shown_state(names, state) for state in report.found.states[:STATES]]


def explanation(
    report: LogCheckReport, heading: Callable[[str], Heading], *, with_states: bool
) -> Iterator[str | Heading]:
    """The lines below the verdict. `heading` makes the first line of a section."""
    found = report.found
    settings = assignments(non_defaults(report.model, report.parameters))
    yield " ".join([report.model.name, *settings, *(f"+{flaw}" for flaw in report.instance.flaws)])
    if found.unlogged:
        yield f"unlogged steps are inferred: {', '.join(found.unlogged)}"
    rate = found.passed / max(report.seconds, 1e-9)
    yield f"{report.covered}, {report.seconds:.2f} s ({rate:,.0f}/s)"
    if found.broken:
        yield from (f"  {line}" for line in report.advice.lines())
        if with_states and found.states:
            yield from _possible(_states(report), len(found.states), heading)
    elif found.stuck is not None:
        is_named = found.verdict is validation.Verdict.INVALID  # by the verdict
        yield heading("the reason" if is_named else f"the next event is {_next_event(report)}")
        yield from (f"  {line}" for reason in found.reasons for line in reason.lines())
        yield from (f"  {line}" for line in report.advice.lines())
        if with_states or not found.states:
            yield from _possible(_states(report), len(found.states), heading)


def _possible(
    states: Sequence[Mapping[str, str]], count: int, heading: Callable[[str], Heading]
) -> Iterator[str | Heading]:
    """The possible states, shared variables first."""
    if not states:
        yield "\nthe spec has no initial state"
        return
    yield heading(f"{count:,} state{'s are' if count > 1 else ' is'} possible there")
    width = max(map(len, states[0]), default=0)
    common = [name for name in states[0] if len({state[name] for state in states}) == 1]
    yield from (f"  {name:<{width}}  {states[0][name]}" for name in common)
    for number, state in enumerate(states if len(common) < len(states[0]) else (), 1):
        yield f"  state {number}"
        yield from (f"    {name:<{width}}  {state[name]}" for name in state if name not in common)
