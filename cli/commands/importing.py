"""`quorate import`: converts a trace from Apalache, Quint or TLC."""

from __future__ import annotations

import re
import shlex
from pathlib import Path
from typing import Annotated

from ...language.retries import with_capacity
from ...support.errors import UsageError
from ...support.plurals import counted
from ...support.results import Status
from ...traces import itf
from ...traces.display.fitting import Line
from ...traces.interchange.matching import broken_earlier, match_trace
from ...traces.interchange.reading import read_foreign
from ...traces.trace import OF_RUNS, TraceMeta
from ..catalog.layers import select_layer
from ..catalog.named_code import replay_command
from ..catalog.registry import Model, find
from ..catalog.settings import CheckSettings, instance_options, stored
from ..running.instances import build
from ..running.results import sign
from ..running.saving import SUFFIX
from ..running.second_opinion import require_same
from ..terminal.options import (
    FlawOption,
    InstanceOption,
    ModelOption,
    SetOption,
    path_argument,
    path_option,
)
from ..terminal.outputs import DEFAULT_TRACE_DIR, OutputTarget, require_writable
from ..terminal.screen import show, to_copy
from ..terminal.status import guarded


@guarded(doing="importing")
def command(
    trace: Annotated[Path, path_argument("FILE", "ITF, or TLC's -dumpTrace json.")],
    model: ModelOption,
    instance: InstanceOption = None,
    set_: SetOption = None,
    flaw: FlawOption = None,
    out: Annotated[Path | None, path_option("FILE", "Default: a file in quorate-traces.")] = None,
) -> Status:
    """Convert a trace from Apalache, Quint or TLC into a Quorate trace of the model."""
    found, settings = select_layer(find(model), instance, set_, flaw)
    return import_trace(trace, found, settings, out)


def import_trace(path: Path, model: Model, settings: CheckSettings, out: Path | None) -> Status:
    """Match a foreign trace to a run of the instance and save it as a Quorate trace.

    Raises UsageError naming the first state or step that does not match.
    """
    output = OutputTarget(None if out is None else str(out), "--out")
    target = out or DEFAULT_TRACE_DIR / (re.sub(r"(\.itf)?\.json$", "", path.name) + SUFFIX)
    if target.exists() and path.exists() and target.samefile(path):
        raise UsageError(f"{path} would be overwritten: name another file with --out")
    foreign = read_foreign(path)
    instance = require_same(model, build(model, settings.parameters, settings.flaws))
    parameters = stored(instance.parameters)
    meta = TraceMeta(model.name, note=f"written by {foreign.tool}", processes=instance.processes)
    trace = with_capacity(instance, lambda: match_trace(foreign, instance, meta))
    words = ["quorate", "import", str(path), "--model", model.name]
    command = shlex.join([*words, *instance_options(settings, parameters)])
    trace = sign(trace, model, settings, parameters, command)
    if output.on_stdout:
        text = itf.render_json(itf.encode(trace, instance.ir, instance.universe))
        return Status.HOLDS if output.write_text(text) else Status.USAGE
    require_writable(target.parent, f"--out {target}", create=True)
    itf.write(trace, target, instance.ir, instance.universe)
    claim = f"; {trace.claim}" if trace.claim else ""
    told: list[Line] = [f"{target}: {counted(len(trace.labels), 'step')} of {model.name}{claim}"]
    if trace.is_lasso and trace.meta.property_kind not in OF_RUNS:
        refutes = "refutes no claim of progress under that claim's assumptions"
        told.append(f"the run {trace.ending}, but {refutes}")
    for name, index in broken_earlier(trace, instance).items():
        told.append(f"{name} is violated after {counted(index, 'step')}, before the end")
    show([*told, to_copy("replay:", replay_command(target, model.name))])
    return Status.HOLDS
