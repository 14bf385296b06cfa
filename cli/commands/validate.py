"""`quorate validate`: checks that a log corresponds to a run of the spec."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Annotated, Any

import typer

from quorate.api.functions.validate import (
    LogCheckReport,
    explanation,
    validate,
)
from quorate.checkers.code import validation
from quorate.support.omissions import INTERRUPTION
from quorate.support.results import CommandResult
from quorate.traces.display.fitting import Line

from ..terminal.detail import is_verbose
from ..terminal.options import (
    CfgOption,
    FlawOption,
    JsonOption,
    ModelOption,
    SetOption,
    TimeLimitOption,
    int_option,
    text_option,
)
from ..terminal.outputs import JsonOutput
from ..terminal.screen import heading, more, show
from ..terminal.status import guarded

_LOG_HELP = "A JSON Lines file, perhaps compressed; the folder of a rolling log; or - for stdin."
_INSTANCE_HELP = "Take the parameters and the claims of this instance from the manifest."
_ORDER_HELP = (
    "Order of events across nodes: log, node (per-node order only), clock or time. "
    "Default: clocks or times, if every event has them."
)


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
    instance: Annotated[str | None, text_option("NAME", _INSTANCE_HELP)] = None,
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
    cfg: CfgOption = None,
) -> CommandResult[LogCheckReport]:
    """Trace validation: check that a log matches a run of the spec that keeps its claims."""
    output = JsonOutput(json)
    result = validate(
        log,
        model,
        set_,
        log_map=map_,
        instance=instance,
        cfg=cfg,
        flaws=flaw,
        unlogged=unlogged,
        order=order,
        window=window,
        max_states=max_states,
        max_unlogged=max_unlogged,
        time_limit=time_limit,
    )
    return show(result, output, _details)


def _details(report: LogCheckReport) -> Iterator[Line]:
    yield from explanation(report, heading, with_states=is_verbose())
    if report.found.stuck is not None and report.found.states:
        yield from more("the states that are possible there")
