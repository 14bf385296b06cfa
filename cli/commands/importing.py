"""`quorate import`: converts a trace from Apalache, Quint or TLC."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Annotated

from quorate import api
from quorate.api.catalog.named_code import replay_command
from quorate.api.functions.import_trace import ImportReport
from quorate.support.outputs import forms
from quorate.support.results import CommandResult
from quorate.traces import itf

from ..terminal import options
from ..terminal.outputs import OutputTarget
from ..terminal.screen import present, to_copy
from ..terminal.status import guarded


@guarded(doing="importing")
def command(
    trace: Annotated[Path, options.path_argument("FILE", "ITF, or TLC's output or JSON.")],
    model: options.ModelOption,
    instance: options.InstanceOption = None,
    set_: options.SetOption = None,
    flaw: options.FlawOption = None,
    out: Annotated[
        Path | None, options.path_option("FILE", "Default: a file in quorate-traces.")
    ] = None,
    cfg: options.CfgOption = None,
) -> CommandResult[ImportReport]:
    """Convert a trace from Apalache, Quint or TLC into a Quorate trace of the model."""
    output = OutputTarget(None if out is None else str(out), "--out", forms.TRACE)
    result = api.import_trace(trace, model, set_, instance=instance, flaws=flaw, out=out, cfg=cfg)
    report = result.evidence
    if report.path is not None:
        again = to_copy("replay:", replay_command(report.path, report.model.name))
        present(result, lambda _: [*report.remarks, again])
        return result
    output.write_text(itf.render_json(report.encoded()))
    if result.omissions:
        present(result, lambda _: (), sys.stderr)
    return result
