"""The function behind `quorate import`."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from quorate.language.instance import Instance
from quorate.language.retries import with_capacity
from quorate.support.errors import UsageError
from quorate.support.omissions import Omission
from quorate.support.outputs import forms, require_replaceable
from quorate.support.plurals import counted
from quorate.support.results import CommandResult, Status
from quorate.traces import itf
from quorate.traces.interchange.matching import broken_earlier, match_with_doubts
from quorate.traces.interchange.reading import read_foreign
from quorate.traces.itf.keeping import SUFFIX
from quorate.traces.trace import OF_RUNS, Trace, TraceMeta

from .. import arguments
from ..accepted_doubts import Acceptances
from ..arguments import Parameters, PathLike, SpecLike
from ..calls import api_function
from ..catalog.layers import select_layer
from ..catalog.model import Model
from ..catalog.settings import CheckSettings, instance_options, stored
from ..folders import DEFAULT_TRACE_DIR, require_writable
from ..observer import doing
from ..progress import ProgressCallback
from ..results import Counterexample, Result
from ..running.instances import prepared
from ..running.results import sign
from ..running.saving import save_trace
from ..running.second_opinion import doubts_along, require_same


@dataclass(frozen=True)
class ImportReport:
    """An imported `trace`, the `path` of its file if it is saved, and `remarks` on it."""

    trace: Trace
    path: Path | None
    model: Model
    instance: Instance
    remarks: tuple[str, ...]

    def encoded(self) -> dict[str, Any]:
        """The trace as the ITF object that its file has."""
        return itf.encode(self.trace, self.instance.ir, self.instance.universe)


class ImportedTrace(Result[ImportReport]):
    """The result of `import_trace`."""

    def _counterexamples(self) -> Iterator[Counterexample]:
        report = self.evidence
        yield Counterexample(report.trace, report.path, report.model, report.instance)


@api_function
def import_trace(
    trace: PathLike,
    model: SpecLike,
    parameters: Parameters | None = None,
    *,
    instance: str | None = None,
    flaws: Iterable[str] | None = None,
    out: PathLike | None = None,
    cfg: PathLike | None = None,
    progress: ProgressCallback | None = None,
) -> Result[ImportReport]:
    """Convert a trace from Apalache, Quint or TLC, as `quorate import` does.

    The trace is saved as `out`, by default in `quorate-traces`, and with `out="-"` not at all.
    Raises UsageError naming the first state or step that does not match the spec.
    """
    path = arguments.path_of("trace", trace)
    target = arguments.optional_path("out", out)
    layer, settings = select_layer(
        arguments.model_of(model, cfg),
        instance,
        arguments.assignments_of(parameters),
        arguments.names_of("flaws", flaws),
    )
    with doing("importing"):
        return _convert(path, layer, settings, target)


def _convert(
    path: Path, model: Model, settings: CheckSettings, out: Path | None
) -> Result[ImportReport]:
    """Import a trace for a model whose options are settled. Raises UsageError."""
    target = out or DEFAULT_TRACE_DIR / (re.sub(r"(\.itf)?\.json$", "", path.name) + SUFFIX)
    if target.exists() and path.exists() and target.samefile(path):
        raise UsageError(f"{path} would be overwritten: name another file with --out")
    saved = None if target == Path("-") else target
    if out is not None and saved is not None:
        require_replaceable(saved, forms.TRACE, f"--out {saved}")
    foreign = read_foreign(path)
    instance = prepared(model, settings.parameters, settings.flaws)
    meta = TraceMeta(model.name, note=f"written by {foreign.tool}", processes=instance.processes)

    @cache
    def matched() -> tuple[Trace, list[Omission]]:
        return with_capacity(instance, lambda: match_with_doubts(foreign, instance, meta))

    doubts: tuple[Omission, ...] = ()
    if instance.compiled:
        doubts = require_same(
            model, instance, lambda: not doubts_along(model, instance, matched()[0])
        )
    found, guesses = matched()
    parameters = stored(instance.parameters)
    words = ["quorate", "import", str(path), "--model", model.name]
    command = shlex.join([*words, *instance_options(settings, parameters)])
    trace = sign(found, model, settings, parameters, command)
    if saved is not None:
        require_writable(saved.parent, f"--out {saved}", create=True)
        if out is None:
            target = saved = save_trace(trace, saved, instance)
        else:
            itf.write(trace, saved, instance.ir, instance.universe)
    report = ImportReport(
        trace=trace,
        path=saved,
        model=model,
        instance=instance,
        remarks=tuple(_remarks(trace, instance)),
    )
    covered = f"{counted(len(trace.labels), 'step')} of {model.name}"
    verdict = CommandResult(
        status=Status.HOLDS,
        outcome=str(target),
        reason=f"{covered}; {trace.claim}" if trace.claim else covered,
        evidence=report,
        covered=covered,
        omissions=(*guesses, *doubts),
    )
    return ImportedTrace.of(verdict, Acceptances.of_check(model, settings))


def _remarks(trace: Trace, instance: Instance) -> Iterator[str]:
    if trace.is_lasso and trace.meta.property_kind not in OF_RUNS:
        refutes = "refutes no liveness property under that property's assumptions"
        yield f"the run {trace.ending}, but {refutes}"
    for name, index in broken_earlier(trace, instance).items():
        yield f"{name} is violated after {counted(index, 'step')}, before the end"
