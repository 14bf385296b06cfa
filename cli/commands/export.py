"""`quorate export`: an instance of a spec as a TLA+ module, traces in the forms of other tools."""

from __future__ import annotations

import contextlib
import shlex
import sys
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Annotated

import typer

from quorate.api.arguments import class_model_of
from quorate.api.catalog.bounds import bounds_of
from quorate.api.catalog.layers import select_layer
from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import manifest_of
from quorate.api.catalog.settings import CheckSettings, instance_options, stored
from quorate.api.folders import require_writable
from quorate.api.running.instances import build
from quorate.api.running.replay import load
from quorate.api.running.second_opinion import require_same
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.declare.assumptions import sentence
from quorate.language.instance import Instance
from quorate.language.ir.capacity import parts
from quorate.language.ir.types import INT
from quorate.language.tla_export.module import TlaModule, TlcChecks, write_module
from quorate.support.errors import UsageError
from quorate.support.escaping import plain
from quorate.support.files import write_whole
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.results import CommandResult, Status
from quorate.traces.display.mermaid import mermaid
from quorate.traces.interchange.shiviz import shiviz
from quorate.traces.interchange.tlc import tlc_json
from quorate.traces.itf.document import ItfDocument, read_document
from quorate.traces.itf.files import is_untyped
from quorate.traces.itf.tla_values import MODEL_VALUES
from quorate.traces.itf.untyped import as_trace
from quorate.traces.trace import Trace

from ..terminal.options import (
    FlawOption,
    InstanceOption,
    PropertyOption,
    SetOption,
    parse_path,
    path_option,
    text_option,
)
from ..terminal.outputs import OutputTarget
from ..terminal.screen import present
from ..terminal.status import guarded, tolerating_closed_output

TLA = "tla"
OF_TRACES = ("mermaid", "shiviz", "tlc")
_TO_HELP = (
    "tla: a module and a configuration for TLC. mermaid: a sequence diagram. "
    "shiviz: a log with vector clocks. tlc: the format of TLC's -dumpTrace json."
)

_SIZING = 500_000
"""States of the search that finds the sizes of collections."""


@guarded(doing="exporting")
def command(
    what: Annotated[
        str, typer.Argument(metavar="MODEL|TRACE", help="A model for tla, a trace for the others.")
    ],
    to: Annotated[str, text_option("FORM", _TO_HELP)],
    instance: InstanceOption = None,
    set_: SetOption = None,
    flaw: FlawOption = None,
    property_: PropertyOption = None,
    out: Annotated[
        Path | None,
        path_option("PATH", "Folder for tla (default: .), else file (default: stdout)."),
    ] = None,
    model: Annotated[
        str | None, text_option("MODEL", "The trace's spec, for types; tlc needs it.", "--model")
    ] = None,
) -> CommandResult[object]:
    """Write a model or a trace in another tool's format."""
    require_form(to, chosen=bool(instance or set_ or flaw or property_), typed=bool(model))
    if to != TLA:
        return export_trace(parse_path(what), to, out, model)
    found, settings = select_layer(
        class_model_of(what, "export --to tla"), instance, set_, flaw, property_
    )
    doubts = _other_bounds(found, settings) if flaw and not (instance or set_) else ()
    return export_model(found, settings, out or Path(), doubts)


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
) -> CommandResult[TlaModule]:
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
        for path, text in files.items():
            write_whole(path, text)
    except OSError as error:
        raise UsageError(f"--out {out}: {error.strerror}") from None
    omissions += [*module.omissions(), *doubts]
    result = CommandResult(
        status=Status.HOLDS,
        outcome="exported",
        reason=module.name,
        evidence=module,
        covered=model.name,
        omissions=tuple(omissions),
    )
    if omissions:  # Scripts read the names of the files from stdout.
        limits = [f"note: {omission}" for omission in omissions if not omission.is_doubt]
        present(result, lambda _: limits, sys.stderr, whole=True)
    with tolerating_closed_output():
        sys.stdout.write(plain("".join(f"{path}\n" for path in files)))
    return result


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
        yield OmissionKind.GUESSED_SIZES.of(text)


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
) -> CommandResult[str]:
    """Write a trace in another format to a file or stdout. Raises UsageError, SpecErrors.

    User code runs only if `model` names it. Otherwise the trace is decoded without its spec.
    """
    output = OutputTarget("-" if out is None else str(out), "--out")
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
    status = Status.HOLDS if output.write_text(text) else Status.USAGE
    return CommandResult(status, "exported", str(path), text)


def _shown(document: ItfDocument, path: Path, *, typed: bool) -> Trace:
    """Read a trace, without types if it no longer matches its spec."""
    if typed:
        with contextlib.suppress(UsageError, SpecErrors):
            return load(path).trace
    return as_trace(document)
