"""The function behind `quorate export`."""

from __future__ import annotations

import contextlib
import shlex
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.declare.assumptions import sentence
from quorate.language.instance import Instance
from quorate.language.ir.capacity import parts
from quorate.language.ir.types import INT
from quorate.language.tla_export.module import TlaModule, TlcChecks, write_module
from quorate.support.errors import UsageError
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.support.outputs import forms, sealed, write_output, write_outputs
from quorate.support.passwords import without_passwords
from quorate.support.results import CommandResult, Status
from quorate.traces.display.mermaid import mermaid
from quorate.traces.interchange.shiviz import shiviz
from quorate.traces.interchange.tlc import tlc_json
from quorate.traces.itf.document import ItfDocument, read_document
from quorate.traces.itf.files import is_untyped
from quorate.traces.itf.tla_values import MODEL_VALUES
from quorate.traces.itf.untyped import as_trace
from quorate.traces.trace import Trace

from .. import arguments
from ..accepted_doubts import Acceptances
from ..arguments import Parameters, PathLike, SpecLike
from ..calls import api_function
from ..catalog.bounds import bounds_of
from ..catalog.layers import select_layer
from ..catalog.model import Model
from ..catalog.registry import manifest_of
from ..catalog.settings import CheckSettings, instance_options, stored
from ..folders import require_output, require_writable
from ..progress import ProgressCallback
from ..results import Result
from ..running.instances import build
from ..running.replay import load
from ..running.second_opinion import require_same

TLA = "tla"
OF_TRACES = {"mermaid": forms.MERMAID, "shiviz": forms.SHIVIZ, "tlc": forms.TLC_TRACE}

_SIZING = 500_000
"""States of the search that finds the sizes of collections."""


@dataclass(frozen=True)
class ExportReport:
    """The text of the module or of the trace, and the files that were written."""

    text: str
    files: tuple[Path, ...] = ()


class Exported(Result[ExportReport]):
    """The result of `export`."""

    def _document(self) -> dict[str, Any]:
        return {"files": [str(path) for path in self.evidence.files]}


@api_function
def export(
    what: SpecLike,
    parameters: Parameters | None = None,
    *,
    to: str,
    instance: str | None = None,
    flaws: Iterable[str] | None = None,
    properties: Iterable[str] | None = None,
    out: PathLike | None = None,
    model: SpecLike | None = None,
    progress: ProgressCallback | None = None,
) -> Result[ExportReport]:
    """Write a model or a saved trace in another tool's format, as `quorate export` does.

    With `to="tla"`, a module and its configuration go into the folder `out`, by default the current
    one. A trace is written only if `out` names a file.
    """
    set_ = arguments.assignments_of(parameters)
    flaws = arguments.names_of("flaws", flaws)
    properties = arguments.names_of("properties", properties)
    target = arguments.optional_path("out", out)
    require_form(to, chosen=bool(instance or set_ or flaws or properties), typed=bool(model))
    if to != TLA:
        if isinstance(what, type):
            raise arguments.refusal("what", what, f"a saved trace, for `to={to!r}`")
        path = arguments.path_of("trace", what)
        return export_trace(path, to, target, arguments.optional_model_name(model, None))
    named = arguments.class_model_of(what, "export --to tla")
    found, settings = select_layer(named, instance, set_, flaws, properties)
    doubts = _other_bounds(found, settings) if flaws and not (instance or set_) else ()
    return export_model(found, settings, target or Path(), doubts)


def _other_bounds(model: Model, settings: CheckSettings) -> Iterator[Omission]:
    """A doubt if `check` would use other bounds for these flaws than the exported ones."""
    bounds = bounds_of(model, settings.flaws, settings.given.properties)
    if bounds and not bounds.entry.parameters.items() <= settings.parameters.items():
        others = f"{bounds.model or model.name} --instance {bounds.entry.name}"
        yield OmissionKind.HIDDEN_FLAW.of(detail=f"`quorate check` takes those of {others}")


def require_form(to: str, *, chosen: bool, typed: bool) -> None:
    """Raise UsageError for an unknown format, or options that do not apply to it.

    `chosen` means that instance options were given, `typed` that `--model` was.
    """
    if to not in (TLA, *OF_TRACES):
        allowed = ", ".join(OF_TRACES)
        raise UsageError(f"--to {to}: allowed are {TLA} for a model, and {allowed} for a trace")
    if chosen and to != TLA:
        given = "--instance, --set, --flaw and --property"
        raise UsageError(f"{given} apply only to a model; --to {to} writes a trace")
    if typed and to == TLA:
        raise UsageError("--model is for traces: --to tla takes the model as its argument")


def export_model(
    model: Model, settings: CheckSettings, out: Path, doubts: Iterable[Omission] = ()
) -> Result[ExportReport]:
    """Write the module of an instance and its configuration for TLC into a folder.

    Raises UsageError, also for what has no form in TLA+.
    """
    if str(out) == "-":
        raise UsageError("--out -: a module has a configuration beside it, so name a folder")
    module, omissions = _translated(model, settings)
    require_writable(out, f"--out {out}", create=True)
    files = {out / f"{part.name}.tla": part.text for part in (*module.abstract, module)}
    files[out / f"{module.name}.cfg"] = module.configuration
    files |= {out / f"{stem}.cfg": text for stem, text in module.further.items()}
    try:
        out.mkdir(parents=True, exist_ok=True)
        write_outputs({out / f"{module.name}.tla": module.text} | files, forms.EXPORT)
    except FileExistsError as error:
        raise UsageError(f"{error.filename}: {error.strerror} with --out") from None
    except OSError as error:
        raise UsageError(f"--out {out}: {error.strerror}") from None
    omissions += [*module.omissions(), *doubts]
    result = CommandResult(
        status=Status.HOLDS,
        outcome="exported",
        reason=module.name,
        evidence=ExportReport(sealed(module.text, forms.EXPORT), tuple(files)),
        covered=model.name,
        omissions=tuple(omissions),
    )
    return Exported.of(result, Acceptances.of_check(model, settings))


def module_of(model: Model, settings: CheckSettings) -> TlaModule:
    """The module of an instance. Raises UsageError, SpecErrors."""
    return _translated(model, settings)[0]


def _translated(model: Model, settings: CheckSettings) -> tuple[TlaModule, list[Omission]]:
    """The module, and the omissions that its title names."""
    instance = build(model, settings.parameters, settings.flaws)
    omissions = [*require_same(model, instance), *_unbounded(instance, settings)]
    limits = [
        f"{omission}; {omission.remedy}" if omission.is_doubt else str(omission)
        for omission in omissions
    ]
    parameters = stored(instance.parameters)
    options = instance_options(settings, parameters)
    command = " ".join(["quorate export", model.name, "--to tla", *options])
    properties = settings.properties
    checked = TlcChecks(
        properties=model.properties if properties is None else properties,
        deadlock=settings.deadlock,
        symmetry=bool(settings.symmetry),
    )
    shown = [f"{name} = {str(value).lower()}" for name, value in parameters.items()]
    shown += [f"with the flaw {flaw}: {model.flaws[flaw]}" for flaw in settings.flaws]
    described = [sentence(model.spec)] if model.spec.__doc__ else []  # not what it inherits
    title = "\n".join([*described, *shown, *limits, f"Written by `{command}`."])
    return write_module(instance.ir, checked, title=title, notes=_notes(model)), omissions


def _unbounded(instance: Instance, settings: CheckSettings) -> Iterator[Omission]:
    """Values without bounds. A short search gives collections the room that they need."""
    names = [variable.name for variable in instance.ir.variables if INT in parts(variable.type)]
    if names:
        text = "TLC's ints have 32 bits, not 64; beyond that it stops"
        yield OmissionKind.OUT_OF_SCOPE.of(text, ", ".join(names))
    if not instance.provisional:
        return
    from quorate.checkers.specs.explorer import explore_compiled

    # A claim can end the first search early or leave it inconclusive; TLC may be run without it.
    for properties in (settings.properties, ()):
        found = explore_compiled(
            instance, workers=1, properties=properties, max_states=_SIZING, once=True
        ).ended()
        if not found.violations and (not found.reason or (found.distinct_states or 0) >= _SIZING):
            break
    if found.reason:
        text = "collections without at_most(...) have the sizes of an incomplete search"
        yield Variant.GUESSED_SIZES.of(text)


def _notes(model: Model) -> Mapping[str, str]:
    """The docstring summary of each action and property."""
    found = {name: info.text for name, info in model.properties.items()}
    for name in dir(model.flawed):
        member = getattr(model.spec, name, getattr(model.flawed, name))
        if callable(member) and name not in found:
            found[name] = sentence(member)
    return found


def export_trace(
    path: Path, to: str, out: Path | None, model: str | None = None
) -> Result[ExportReport]:
    """Convert a trace, and write it to `out` if that is a file. Raises UsageError, SpecErrors.

    User code runs only if `model` names it. Otherwise the trace is decoded without its spec.
    """
    files = () if out is None or str(out) == "-" else (out,)
    for file in files:
        require_output(file, OF_TRACES[to], f"--out {file}")
    if not path.exists():
        raise UsageError(
            f"cannot read the trace {path}: there is no such file "
            f"(--to {to} is for a trace; for a model, allowed is --to {TLA})"
        )
    document = read_document(path)
    ours = document.header is not None and manifest_of(document.header.model) is not None
    if to == "tlc" and MODEL_VALUES in document.meta:
        name = document.required_header().model
        raise UsageError(f"--to tlc needs a spec in Python, but {name} is a TLA+ module")
    if to == "tlc" and is_untyped(document):
        raise UsageError(f"{path}: --to tlc needs a compiled spec, and CPython has run this one")
    if to == "tlc" and not (ours or model):
        raise UsageError(
            f"{path}: --to tlc needs the types of the spec, and export runs no code that only a "
            f"trace names: add --model {shlex.quote(document.required_header().model)}"
        )
    if to == "tlc":
        loaded = load(path, model)
        loaded.model.require_class("--to tlc")
        if not loaded.instance.compiled:
            raise UsageError(f"{path}: --to tlc needs a compiled spec; {loaded.instance.refusal}")
        text = tlc_json(loaded.trace, loaded.instance.ir)
    else:
        is_typed = model and not document.is_of_nodes
        trace = load(path, model).trace if is_typed else _shown(document, path, typed=ours)
        text = mermaid(trace) if to == "mermaid" else shiviz(trace)
    for file in files:
        try:
            write_output(file, without_passwords(text), OF_TRACES[to])
        except OSError as error:
            raise UsageError(f"--out {file}: not written: {error.strerror}") from None
    return Exported.of(
        CommandResult(Status.HOLDS, "exported", str(path), ExportReport(text, files))
    )


def _shown(document: ItfDocument, path: Path, *, typed: bool) -> Trace:
    """Read a trace, without types if it no longer matches its spec."""
    if typed:
        with contextlib.suppress(UsageError, SpecErrors):
            return load(path).trace
    return as_trace(document)
