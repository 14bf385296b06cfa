"""`quorate validate`: checks that a log corresponds to a run of the spec."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Annotated, Any

import typer

from ...api.catalog.layers import select_layer
from ...api.catalog.locations import located
from ...api.catalog.registry import Model, find
from ...api.catalog.settings import CheckSettings, assignments, non_defaults, stored
from ...api.running.instances import build
from ...api.running.second_opinion import require_same
from ...checkers.code import validation
from ...harness.log_map import LogMap
from ...language.instance import Instance
from ...support.errors import UsageError
from ...support.omissions import (
    INTERRUPTION,
    Omission,
    OmissionKind,
    as_limits,
    collected,
    sentences,
)
from ...support.plurals import counted
from ...support.results import CommandResult
from ...support.suggestions import unknown
from ...traces.claims.lassos import finite_runs_note
from ...traces.display.fitting import Line
from ...traces.trace import Setting
from ..terminal.detail import is_verbose
from ..terminal.observer import say, stdout_is_ours
from ..terminal.options import (
    FlawOption,
    InstanceOption,
    JsonOption,
    ModelOption,
    SetOption,
    TimeLimitOption,
    int_option,
    text_option,
)
from ..terminal.outputs import JsonOutput
from ..terminal.screen import heading, more, publish
from ..terminal.status import guarded

STATES = 3
"""Maximum number of possible states to print."""

_LOG_HELP = "A JSON Lines file, perhaps compressed; the folder of a rolling log; or - for stdin."
_ORDER_HELP = (
    "Order of events across nodes: log, node (per-node order only), clock or time. "
    "Default: clocks or times, if every event has them."
)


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

    @property
    def parameters(self) -> dict[str, Setting]:
        """The parameters as they are shown."""
        return stored(self.instance.parameters)


def interrupted(log: str, model: str, json: str | None, **_: Any) -> None:
    """Write the JSON object of a validation that was interrupted."""
    about = {"log": log, "model": model, "verdict": validation.Verdict.INCONCLUSIVE.value}
    JsonOutput(json).write(about | {"limit": "interrupted"}, [INTERRUPTION])


@guarded(interrupted=interrupted, doing="validating the log")
def command(
    log: Annotated[str, typer.Argument(metavar="LOG", help=_LOG_HELP)],
    model: ModelOption,
    map_: Annotated[
        str | None,
        text_option("NAME", "Log map: a name from the manifest, or module:name.", "--map"),
    ] = None,
    instance: InstanceOption = None,
    set_: SetOption = None,
    flaw: FlawOption = None,
    unlogged: Annotated[
        list[str] | None,
        text_option("ACTION", "Action that is not logged. Default: the network's."),
    ] = None,
    order: Annotated[str | None, text_option("ORDER", _ORDER_HELP, "--order")] = None,
    window: Annotated[int, int_option("Maximum number of positions an event may move.", 0)] = 32,
    max_states: Annotated[int, int_option("Maximum states reached by unlogged steps.")] = 1000,
    max_unlogged: Annotated[int, int_option("Maximum consecutive unlogged steps.", 0)] = 8,
    time_limit: TimeLimitOption = None,
    json: JsonOption = None,
) -> CommandResult[LogCheckReport]:
    """Check that an implementation's log corresponds to a run of the spec."""
    found, settings = select_layer(find(model), instance, set_, flaw)
    limits = validation.ValidationLimits(
        max_states, max_unlogged, window=window, seconds=time_limit
    )
    options = LogCheckOptions(map_, tuple(unlogged or ()), order_named(order), limits)
    return validate_log(log, found, settings, options=options, json=json)


def validate_log(
    log: str, model: Model, settings: CheckSettings, *, options: LogCheckOptions, json: str | None
) -> CommandResult[LogCheckReport]:
    """Validate a log, `-` for stdin; print or write the answer. Raises UsageError, SpecErrors."""
    output = JsonOutput(json)
    named, name = model, "stdin" if log == "-" else log
    log_map, usual = LogMap(), dict(settings.parameters)
    if options.log_map is not None:
        log_map, larger = model.log_map(options.log_map)
        model = _judge(model, options.log_map)
        usual = {**(usual if model is named else {}), **larger}
    if options.unlogged:
        log_map = replace(log_map, unlogged=options.unlogged)
    with validation.log_lines(log) as lines, stdout_is_ours(), collected() as omitted:
        objects, wanted = validation.survey(lines, name, log_map, settings.given.parameters)
        wanted = {n: v for n, v in wanted.items() if model is named or n in model.parameters}
        instance = build(model, usual | wanted, settings.flaws, followed=True)
        begin = time.perf_counter()
        events = validation.read_events(objects, name, instance, log_map)
        if not events:
            raise UsageError(f"{log}: no line is an event of {model.name}")

        def judged(one: Instance) -> validation.Validation:
            limits = options.limits
            return validation.validate(one, events, log_map, order=options.order, limits=limits)

        def needs_no_unsafe_store() -> bool:
            return judged(instance.watched()).verdict is validation.Verdict.VALID

        reading = time.perf_counter() - begin
        doubts = require_same(model, instance, needs_no_unsafe_store)
        begin = time.perf_counter() - reading
        found = judged(instance)
    seconds = time.perf_counter() - begin
    omissions = (
        *located(model, found.omissions),
        *(as_limits(omitted) if found.verdict is validation.Verdict.INVALID else omitted),
        *doubts,
        *finite_runs_note(instance.ir),
    )
    report = LogCheckReport(log, model, instance, found, seconds, omissions)
    result = _result(report)
    return publish(result, output, lambda one: _details(one, result.covered), document)


def _result(report: LogCheckReport) -> CommandResult[LogCheckReport]:
    found, event = report.found, _next_event(report)
    word, reason = {
        validation.Verdict.VALID: ("valid", "the log is a run of the spec"),
        validation.Verdict.INVALID: ("not valid", event and f"the spec cannot follow {event}"),
        validation.Verdict.INCONCLUSIVE: ("inconclusive", found.limit),
    }[found.verdict]
    events = counted(found.events, "event is the log of a run", "events are the log of a run")
    omissions = *report.omissions, *OmissionKind.STOPPED.each(filter(None, [found.limit]))
    covered = f"{found.passed:,} of {events}"
    return CommandResult(found.verdict.status, word, reason, report, covered, omissions)


def _next_event(report: LogCheckReport) -> str:
    if (stuck := report.found.stuck) is None:
        return ""
    return f"{report.log}:{stuck.line}, {stuck.name}" + f" at {stuck.node}" * bool(stuck.node)


def _judge(model: Model, log_map: str) -> Model:
    """The model to which the manifest hands these logs."""
    for entry in model.manifest.logs if model.manifest else ():
        if entry.model and (log_map == entry.name or f".{log_map}".endswith(f".{entry.map}")):
            say(f"note: using {entry.model}, which judges these logs for {model.name}")
            return find(entry.model)
    return model


def order_named(name: str | None) -> validation.EventOrder | None:
    """The order of that name. Raises UsageError."""
    if name is None:
        return None
    known = {order.value: order for order in validation.EventOrder}
    if name not in known:
        raise unknown("order", name, known)
    return known[name]


def document(report: LogCheckReport) -> dict[str, Any]:
    """A validated log as JSON data."""
    found, stuck = report.found, report.found.stuck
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
        "why_not": [_reason(one) for one in found.reasons],
        "not_checked": list(sentences(report.omissions)),
    }


def _reason(reason: validation.EventMismatch) -> dict[str, Any]:
    guards = [
        {"guard": one.text, "place": one.place, "values": dict(one.values)} for one in reason.guards
    ]
    return {"step": reason.step, "guards": guards, "differences": list(reason.differences)}


def _states(report: LogCheckReport) -> list[dict[str, str]]:
    names = [variable.name for variable in report.instance.ir.variables]
    return [validation.shown_state(names, state) for state in report.found.states[:STATES]]


def _details(report: LogCheckReport, covered: str) -> Iterator[Line]:
    found, stuck = report.found, report.found.stuck
    settings = assignments(non_defaults(report.model, report.parameters))
    yield " ".join([report.model.name, *settings, *(f"+{one}" for one in report.instance.flaws)])
    if found.unlogged:
        yield f"unlogged steps are inferred: {', '.join(found.unlogged)}"
    rate = found.passed / max(report.seconds, 1e-9)
    yield f"{covered}, {report.seconds:.2f} s ({rate:,.0f}/s)"
    if stuck is not None:
        yield heading(f"next is {_next_event(report)}")
        yield from (f"  {line}" for one in found.reasons for line in one.lines())
        if is_verbose() or not found.states:
            yield from _possible(_states(report), len(found.states))
    if notes := sentences(one for one in report.omissions if not one.is_doubt):
        yield heading("not checked")
        yield from (f"  {note}" for note in notes)
    if stuck is not None and found.states:
        yield from more("the states that are possible there")


def _possible(states: Sequence[Mapping[str, str]], count: int) -> Iterator[Line]:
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
