"""`quorate report`: everything that was judged, on one page for a design review."""

from __future__ import annotations

import shlex
import sys
from dataclasses import replace
from pathlib import Path
from typing import Annotated

import typer
from rich.text import Text

from quorate import api
from quorate.api.functions.report import (
    DEFAULT_OUT,
    ReportResult,
    problem_texts,
    without_page,
)
from quorate.api.judging.report_data import ReportLimits
from quorate.support.outputs import forms
from quorate.support.results import Status

from ..rendering.changes import review_details
from ..rendering.projects import project_limits, project_table
from ..terminal.detail import is_verbose
from ..terminal.options import (
    MODEL_HELP,
    CacheOption,
    CfgOption,
    ConfigOption,
    JobsOption,
    SetOption,
    SinceOption,
    SlowOption,
    int_option,
    path_option,
)
from ..terminal.outputs import OutputTarget
from ..terminal.own_process import continue_in_fork, muting_code
from ..terminal.screen import ScreenSection, present
from ..terminal.status import guarded

_TRIALS = "Time per model for checks without each of its assumptions, and again for its review."
_SOURCE = "Show the source of the code under test, not only its files and line numbers."


@guarded(doing="judging and replaying instances")
def command(
    models: Annotated[
        list[str] | None,
        typer.Argument(metavar="[MODEL]...", help=f"{MODEL_HELP} Default: the same as `ci`."),
    ] = None,
    set_: SetOption = None,
    out: Annotated[Path | None, path_option("FILE.html", f"Default: {DEFAULT_OUT}")] = None,
    config: ConfigOption = None,
    slow: SlowOption = None,
    workers: JobsOption = None,
    cache: CacheOption = True,
    since: SinceOption = None,
    trials: Annotated[int, int_option(_TRIALS, 0, metavar="SECONDS")] = int(ReportLimits.trials),
    source: Annotated[bool, typer.Option("--source", help=_SOURCE)] = False,
    cfg: CfgOption = None,
) -> ReportResult:
    """Write an HTML page with verdicts and step-by-step counterexamples, for a design review."""
    out = out or DEFAULT_OUT
    output = OutputTarget(str(out), "--out", forms.PAGE)
    continue_in_fork()
    with muting_code():
        result = api.report(
            models or None,
            set_,
            out=None,
            config=config,
            cfg=cfg,
            slow=slow,
            workers=workers,
            cache=cache,
            since=since,
            trials=trials,
            source=source,
        )
    command = shlex.join(["quorate", *sys.argv[1:]])
    result = replace(result, evidence=replace(result.evidence, command=command))
    written = output.write_text(result.page())  # It may go to stdout.
    told = problem_texts(result.evidence)
    details: list[ScreenSection] = list(told[1:])
    contents = result.evidence
    if is_verbose() or result.status in (Status.HOLDS, Status.INCONCLUSIVE):
        code = [job for job in contents.judged if job.implementation]  # The verdict has the design.
        details += project_table(code, list(dict.fromkeys(job.model for job in code)))
    details.append(project_limits(contents.judged, contents.further_omissions))
    if contents.since:
        details += review_details(contents.review, with_models=len(contents.protocols) > 1)
    if not output.on_stdout:
        path = [Text(str(out), no_wrap=True)] if written else []
        present(result, lambda _: details, closing=path)
    elif told or result.doubts:
        present(result, lambda _: details, sys.stderr)
    return result if written else without_page(result)
