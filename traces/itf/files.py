"""Traces on disk: ITF JSON (`*.itf.json`; Apalache ADR-015), ours only under `#meta`.

Reading has two layers: `document.read_document` checks a file's form and says which spec it
belongs to; `decode` makes a `Trace` of the document, given the IR of that spec.
"""

from __future__ import annotations

import json
import os
from collections.abc import Collection, Mapping
from dataclasses import replace
from pathlib import Path

from quorate.language.ir.nodes import Action, SpecIR
from quorate.language.ir.types import Type
from quorate.language.outline import SpecOutline
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.language.values.tla import TlaValues
from quorate.language.values.universe import Universe
from quorate.support.files import encodable
from quorate.support.omissions import SourceLine
from quorate.support.outputs import forms, write_output
from quorate.support.passwords import without_passwords

from ..trace import Trace, TraceError, TraceMeta
from .document import FORMAT, VERSION, ItfDocument, object_at
from .processes import encode_processes
from .tla_values import MODEL_VALUES, TlaCodec, codec_of, model_values
from .values import Json, ValueCodec, array_at, fail
from .var_types import apalache_type

FORMAT_DESCRIPTION = "https://apalache-mc.org/docs/adr/015adr-trace.html"
UNTYPED = "selfDescribing"


def write(trace: Trace, path: str | Path, ir: SpecIR, universe: Universe) -> None:
    """Write a trace; the file appears complete or not at all. Raises TraceError."""
    trace.validate()
    write_atomically(Path(path), render_json(encode(trace, ir, universe)))


def encode(trace: Trace, ir: SpecIR, universe: Universe) -> dict[str, Json]:
    """The ITF document of a trace of the spec `ir`."""
    codec = codec_of(universe)
    types = [ir.variable(name).type for name in trace.variables]
    states = []
    for index, state in enumerate(trace.states):
        about: dict[str, Json] = {"index": index}
        if index:
            about |= _encode_label(trace.labels[index - 1], ir, codec)
        rows = zip(trace.variables, state, types, strict=True)
        values = {name: codec.encode(value, kind) for name, value, kind in rows}
        states.append({"#meta": about} | values)
    document: dict[str, Json] = {"#meta": _encode_meta(trace.meta, ir, codec)}
    if universe.of_tla:
        document["#meta"][MODEL_VALUES] = model_values(universe)
    document["vars"] = list(trace.variables)
    document["states"] = states
    if trace.loop is not None:
        document["loop"] = trace.loop
    return document


def encode_header(meta: TraceMeta) -> dict[str, Json]:
    """The keys under `#meta` that every trace has."""
    return {
        "format": FORMAT,
        "version": VERSION,
        "format-description": FORMAT_DESCRIPTION,
        "model": meta.model.replace(os.sep, "/"),  # A trace from Windows is replayed in WSL.
        "instance": meta.instance,
        "parameters": dict(meta.parameters),
        "flaws": list(meta.flaws),
        "property": meta.property,
        "propertyKind": meta.property_kind,
        "outcome": meta.outcome.value,
        "engine": meta.engine,
        "versions": dict(meta.versions),
        "command": without_passwords(meta.command),
        "note": without_passwords(meta.note),
    }


def _encode_meta(meta: TraceMeta, ir: SpecIR, codec: ValueCodec) -> dict[str, Json]:
    item = encode_header(meta)
    if meta.explored is not None:
        item["explored"] = meta.explored
    if meta.needs_result:
        item["needsResult"] = True
    if meta.time_passes:
        item["timePasses"] = list(meta.time_passes)
    if meta.processes:
        item["processes"] = encode_processes(meta.processes)
    if meta.trap is not None:
        trap = meta.trap.trap
        about = {"kind": trap.kind.value, "subject": trap.subject, "message": trap.message}
        step = _encode_label(meta.trap.label, ir, codec)
        item["trap"] = {"step": step, **about, "line": trap.line}
    if meta.forbidden is not None:
        item["forbidden"] = _encode_label(meta.forbidden, ir, codec)
    if (overlap := meta.overlap) is not None:
        lanes = [[_encode_label(label, ir, codec) for label in lane] for lane in overlap.lanes]
        then = [_encode_label(label, ir, codec) for label in overlap.then]
        item["overlap"] = {**vars(overlap), "lanes": lanes, "then": then}
        item["overlap"]["queries"] = [_encode_label(label, ir, codec) for label in overlap.queries]
        item["overlap"]["messages"] = list(overlap.messages)
        for key in "second_key", "threaded", "queries":
            if not item["overlap"][key]:
                del item["overlap"][key]
    if (keys := meta.keys) is not None:
        steps = [{"key": key, "step": _encode_label(label, ir, codec)} for key, label in keys.steps]
        item["keys"] = {"count": keys.count, "failing": keys.failing, "steps": steps}
    if isinstance(ir, SpecOutline):  # Its values describe themselves.
        return item | {UNTYPED: True}
    item["varTypes"] = {variable.name: apalache_type(variable.type) for variable in ir.variables}
    return item


def _encode_label(label: Label, ir: SpecIR, codec: ValueCodec) -> dict[str, Json]:
    types = {parameter.name: parameter.type for parameter in _action(ir, label.action).parameters}
    return {
        "action": label.action,
        "kind": label.kind.value,
        "parameters": {name: codec.encode(value, types[name]) for name, value in label.parameters},
        "choices": [codec.describe(choice) for choice in label.choices],
    }


def _action(ir: SpecIR, name: str) -> Action:
    for action in ir.actions:
        if action.name == name:
            return action
    allowed = ", ".join(action.name for action in ir.actions)
    raise TraceError(f"{ir.name} has no action {name!r}; it has: {allowed}")


def render_json(document: Mapping[str, Json]) -> str:
    """The text of a document: a line for each entry, so that diffs are small."""
    parts = [f'  "#meta": {_block(document["#meta"], "    ")}']
    parts.append(f'  "vars": {_compact(document["vars"])}')
    states = ",\n".join("    " + _block(state, "      ") for state in document["states"])
    parts.append(f'  "states": [\n{states}\n  ]')
    if "loop" in document:
        parts.append(f'  "loop": {document["loop"]}')
    return "{\n" + ",\n".join(parts) + "\n}\n"


def _block(item: Mapping[str, Json], indent: str) -> str:
    lines = [f"{indent}{_compact(key)}: {_compact(value)}" for key, value in item.items()]
    return "{\n" + ",\n".join(lines) + f"\n{indent[:-2]}}}"


def _compact(item: Json) -> str:
    return encodable(json.dumps(item, ensure_ascii=False))


def write_atomically(path: Path, text: str) -> None:
    """Write the text of a trace, with the folders above it. Raises TraceError."""
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        write_output(path, text, forms.TRACE, is_durable=True)
    except OSError as error:
        raise TraceError(f"cannot write the trace {path}: {error.strerror}") from None


def decode(document: ItfDocument, ir: SpecIR, universe: Universe) -> Trace:
    """The trace in a document of the spec `ir`; raises TraceError."""
    header = document.required_header()
    require_variables(document, ir)
    codec = codec_of(universe)
    states = [
        _decode_state(state, f"{document.path}: state {index}", ir, codec)
        for index, state in enumerate(document.states)
    ]
    labels = []
    for index, about in enumerate(document.state_meta):
        where = f"{document.path}: state {index}, #meta"
        if "index" in about and (about["index"] != index or isinstance(about["index"], bool)):
            raise fail(f"{where}, index", f"{index} (a state is missing or moved)", about["index"])
        if index:
            labels.append(decode_label(about, where, ir, codec))
    meta = document.with_end(header, lambda item, where: decode_label(item, where, ir, codec))
    names = tuple(variable.name for variable in ir.variables)
    trace = Trace(names, tuple(states), tuple(labels), meta, document.loop)
    trace.validate()
    if isinstance(ir, SpecOutline):
        return replace(trace, states=tuple(ir.semantics.restored(states, labels, trace.loop)))
    return trace


def is_untyped(document: ItfDocument) -> bool:
    """True for a trace of a spec that ran under CPython."""
    return document.meta.get(UNTYPED) is True


def require_variables(document: ItfDocument, ir: SpecIR, optional: Collection[str] = ()) -> None:
    """Raise TraceError unless a document has the variables of a spec, but for `optional` ones."""
    wanted = {variable.name for variable in ir.variables}.difference(optional)
    given = set(document.variables).difference(optional)
    problems = []
    if wanted - given:
        problems.append(f"missing: {', '.join(sorted(wanted - given))}")
    if given - wanted:
        problems.append(f"unknown: {', '.join(sorted(given - wanted))}")
    if problems:
        raise TraceError(
            f"{document.path}: its variables are not those of {ir.name} ({'; '.join(problems)}). "
            "The spec has changed since the trace was written, or the trace is of another spec."
        )


def _decode_state(item: Mapping[str, Json], where: str, ir: SpecIR, codec: ValueCodec) -> State:
    return tuple(
        codec.decode(item[variable.name], variable.type, f"{where}, {variable.name}")
        for variable in ir.variables
    )


def decode_label(item: Json, where: str, ir: SpecIR, codec: ValueCodec) -> Label:
    """The step of a spec that an item stands for; raises TraceError."""
    about = object_at(item, where)
    name = about.get("action")
    if not isinstance(name, str):
        raise fail(f"{where}, action", "the name of the action that led here", name)
    try:
        action = _action(ir, name)
    except TraceError as error:
        raise TraceError(f"{where}, action: {error}") from None
    choices = array_at(about.get("choices", []), f"{where}, choices")
    chosen = tuple(codec.recognise(choice, f"{where}, choices") for choice in choices)
    if isinstance(codec, TlaCodec):
        # A step that fails may lack arguments. Its kind is what the manifest says today.
        values = TlaValues(
            (parameter, codec.decode(argument, of, where))
            for parameter, argument, of in _arguments(about, where, action, may_lack=True)
        )
        place = SourceLine(action.span.file, action.span.line) if action.span else None
        return Label(action.name, action.kind, values, chosen, place=place)
    kind = about.get("kind", action.kind.value)
    if kind != action.kind.value:
        raise fail(f"{where}, kind", f"{action.kind.value!r}, the kind of {name}", kind)
    parameters = tuple(
        (parameter, codec.decode(argument, of, f"{where}, parameter {parameter}"))
        for parameter, argument, of in _arguments(about, where, action, may_lack=False)
    )
    return Label(name, action.kind, parameters, chosen)


def _arguments(
    about: Mapping[str, Json], where: str, action: Action, *, may_lack: bool
) -> list[tuple[str, Json, Type]]:
    """The name, the item and the type of each argument. With `may_lack`, the last may be absent."""
    given = object_at(about.get("parameters", {}), f"{where}, parameters")
    known = action.parameters[: len(given)] if may_lack else action.parameters
    if set(given) != {parameter.name for parameter in known}:
        allowed = ", ".join(parameter.name for parameter in action.parameters) or "no parameters"
        raise fail(f"{where}, parameters of {action.name}", allowed, given)
    return [(parameter.name, given[parameter.name], parameter.type) for parameter in known]
