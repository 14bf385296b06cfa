"""`quorate explore`: step through a spec, or a trace of it, in a browser."""

from __future__ import annotations

import contextlib
import sys
from pathlib import Path
from typing import Annotated

import typer

from quorate.api.arguments import optional_model_name
from quorate.api.folders import DEFAULT_TRACE_DIR
from quorate.support.errors import UsageError
from quorate.support.omissions import doubt_lines
from quorate.support.results import CommandResult, Status

from ..explore_server.questions import ExploreOptions, WebUiRequest
from ..terminal.observer import say
from ..terminal.options import (
    MODEL_HELP,
    CfgOption,
    FlawOption,
    InstanceOption,
    SetOption,
    int_option,
    path_option,
    seconds_option,
)
from ..terminal.status import guarded, tell

SECONDS = 20.0


@guarded()
def command(
    model: Annotated[
        str, typer.Argument(metavar="MODEL|TRACE", help=f"{MODEL_HELP} Or a trace, *.json.")
    ],
    instance: InstanceOption = None,
    set_: SetOption = None,
    flaw: FlawOption = None,
    trace: Annotated[Path | None, path_option("FILE", "Open this trace of the model.")] = None,
    step: Annotated[int, int_option("Open the trace at this step.", 0)] = 0,
    trace_dir: Annotated[
        Path | None, path_option("DIR", f"Folder of saved paths. Default: {DEFAULT_TRACE_DIR}.")
    ] = None,
    time_limit: Annotated[
        float | None, seconds_option(f"Time for each search. Default: {SECONDS:g}.")
    ] = None,
    port: Annotated[int, int_option("Port on 127.0.0.1; 0 takes a free one.", 0, 65535)] = 0,
    browser: Annotated[bool, typer.Option("--open", help="Open the page in a browser.")] = False,
    cfg: CfgOption = None,
) -> CommandResult[ExploreOptions]:
    """Step through a model or a trace in a browser, until Ctrl-C."""
    from ..explore_server.server import ExploreServer
    from ..explore_server.worker import SpecWorker

    named: str | None = model
    if trace is None and model.endswith(".json"):
        named = None
        trace = Path(model)
    if trace is not None and (instance or set_ or flaw):
        raise UsageError("a trace has its own settings: leave out --instance, --set and --flaw")
    if step and trace is None:
        raise UsageError("--step needs a trace")
    options = ExploreOptions(
        model=optional_model_name(named, cfg),
        instance=instance,
        set_=tuple(set_ or ()),
        flaws=tuple(flaw or ()),
        trace=trace,
        trace_dir=trace_dir or DEFAULT_TRACE_DIR,
        seconds=time_limit or SECONDS,
    )
    with contextlib.closing(SpecWorker(options)) as worker, ExploreServer(worker, port) as server:
        first = worker.ask(WebUiRequest("view", at=step))
        if "error" in first:
            raise UsageError(first["error"])
        if first["at"] != step:
            raise UsageError(f"--step {step}: the trace ends at step {first['at']}")
        fragment = f"#at={step}" if step else ""
        with contextlib.suppress(KeyboardInterrupt):
            tell(server.url + fragment)
            sys.stdout.flush()
            advice = "Open this address in a browser. Ctrl-C stops the server."
            say("\n".join([*doubt_lines(worker.doubts), advice]))
            if browser:
                import webbrowser

                webbrowser.open(server.single_use_url() + fragment)
            server.serve_forever()
    return CommandResult(Status.HOLDS, "stopped", "", options, omissions=worker.doubts)
