"""`quorate import`: converts a trace from Apalache, Quint or TLC."""

from __future__ import annotations

import re
import shlex
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Annotated

from ...api.catalog.layers import select_layer
from ...api.catalog.named_code import replay_command
from ...api.catalog.registry import Model, find
from ...api.catalog.settings import CheckSettings, instance_options, stored
from ...api.folders import DEFAULT_TRACE_DIR, require_writable
from ...api.running.instances import build
from ...api.running.results import sign
from ...api.running.saving import SUFFIX
from ...api.running.second_opinion import doubts_along, require_same
from ...language.instance import Instance
from ...language.retries import with_capacity
from ...support.errors import UsageError
from ...support.plurals import counted
from ...support.results import CommandResult, Status
from ...traces import itf
from ...traces.interchange.matching import broken_earlier, match_trace
from ...traces.interchange.reading import read_foreign
from ...traces.trace import OF_RUNS, Trace, TraceMeta
from ..terminal import options
from ..terminal.outputs import OutputTarget
from ..terminal.screen import present, to_copy
from ..terminal.status import guarded


@guarded(doing="importing")
def command(
    trace: Annotated[Path, options.path_argument("FILE", "ITF, or TLC's -dumpTrace json.")],
    model: options.ModelOption,
    instance: options.InstanceOption = None,
    set_: options.SetOption = None,
    flaw: options.FlawOption = None,
    out: Annotated[
        Path | None, options.path_option("FILE", "Default: a file in quorate-traces.")
    ] = None,
) -> CommandResult[Trace]:
    """Convert a trace from Apalache, Quint or TLC into a Quorate trace of the model."""
    found, settings = select_layer(find(model), instance, set_, flaw)
    return import_trace(trace, found, settings, out)


def import_trace(
    path: Path, model: Model, settings: CheckSettings, out: Path | None
) -> CommandResult[Trace]:
    """Match a foreign trace to a run of the instance and save it as a Quorate trace.

    Raises UsageError naming the first state or step that does not match.
    """
    output = OutputTarget(None if out is None else str(out), "--out")
    target = out or DEFAULT_TRACE_DIR / (re.sub(r"(\.itf)?\.json$", "", path.name) + SUFFIX)
    if target.exists() and path.exists() and target.samefile(path):
        raise UsageError(f"{path} would be overwritten: name another file with --out")
    foreign = read_foreign(path)
    instance = build(model, settings.parameters, settings.flaws)
    parameters = stored(instance.parameters)
    meta = TraceMeta(model.name, note=f"written by {foreign.tool}", processes=instance.processes)
    matched = cache(lambda: with_capacity(instance, lambda: match_trace(foreign, instance, meta)))
    doubts = require_same(model, instance, lambda: not doubts_along(model, instance, matched()))
    words = ["quorate", "import", str(path), "--model", model.name]
    command = shlex.join([*words, *instance_options(settings, parameters)])
    trace = sign(matched(), model, settings, parameters, command)
    covered = f"{counted(len(trace.labels), 'step')} of {model.name}"
    reason = covered + f"; {trace.claim}" * bool(trace.claim)
    result = CommandResult(Status.HOLDS, str(target), reason, trace, covered, doubts)
    if output.on_stdout:
        output.write_text(itf.render_json(itf.encode(trace, instance.ir, instance.universe)))
        if doubts:
            present(result, lambda _: (), sys.stderr)
        return result
    require_writable(target.parent, f"--out {target}", create=True)
    itf.write(trace, target, instance.ir, instance.universe)
    again = to_copy("replay:", replay_command(target, model.name))
    present(result, lambda one: [*_remarks(one, instance), again])
    return result


def _remarks(trace: Trace, instance: Instance) -> Iterator[str]:
    if trace.is_lasso and trace.meta.property_kind not in OF_RUNS:
        refutes = "refutes no claim of progress under that claim's assumptions"
        yield f"the run {trace.ending}, but {refutes}"
    for name, index in broken_earlier(trace, instance).items():
        yield f"{name} is violated after {counted(index, 'step')}, before the end"
