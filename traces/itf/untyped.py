"""Untyped traces, for displaying a document whose spec is not available.

Quint and Apalache write ITF too. Such a trace can be looked at, but not replayed.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace

from quorate.language.ir.nodes import Kind
from quorate.language.spellings.table import without_payload
from quorate.language.values.core import FrozenBag, FrozenMap, Value
from quorate.language.values.labels import Label
from quorate.language.values.tla import TlaValues
from quorate.support.escaping import plain

from ..formatting import GenericRecord, is_record, record_fields, record_name, show, sorted_values
from ..trace import Trace, TraceError, TraceMeta
from .document import ItfDocument, object_at
from .files import is_untyped
from .tla_values import MODEL_VALUES, TlaCodec, stored_universe
from .values import FLOAT, Json, array_at, fail, integer, pairs, payload

QUINT_ACTION = "mbt::actionTaken"
QUINT_PICKS = "mbt::nondetPicks"
_STEP = "step"


def as_trace(document: ItfDocument) -> Trace:
    """Decode a trace for display: strings for nodes and members, `GenericRecord` for records.

    Actions and parameters come from our labels or Quint's `mbt::` variables; without either, every
    step is called `step`. Raises TraceError for invalid ITF.
    """
    try:
        if MODEL_VALUES in document.meta:
            return _of_module(document)
        return _as_trace(document, _described if is_untyped(document) else untyped)
    except RecursionError:
        raise TraceError(f"{document.path}: values nested too deeply") from None


def _of_module(document: ItfDocument) -> Trace:
    trace = _as_trace(document, TlaCodec(stored_universe(document)).recognise)
    labels = (replace(label, parameters=TlaValues(label.parameters)) for label in trace.labels)
    return replace(trace, states=tuple(map(TlaValues, trace.states)), labels=tuple(labels))


def _as_trace(document: ItfDocument, decode: Callable[[Json, str], Value]) -> Trace:
    names = tuple(n for n in document.variables if n not in (QUINT_ACTION, QUINT_PICKS))
    states = tuple(
        tuple(decode(state[name], f"{document.path}: state {index}, {name}") for name in names)
        for index, state in enumerate(document.states)
    )
    labels = tuple(
        _label(document.state_meta[index], state, f"{document.path}: state {index}", decode)
        for index, state in enumerate(document.states[1:], start=1)
    )
    meta = TraceMeta(model=document.origin)
    if document.header is not None:
        meta = document.with_end(document.header, lambda item, at: _label(item, {}, at, decode))
    return Trace(names, states, labels, meta, document.loop)


def _label(
    item: Json, state: Mapping[str, Json], where: str, decode: Callable[[Json, str], Value]
) -> Label:
    about = object_at(item, where)
    action = about.get("action", state.get(QUINT_ACTION, _STEP))
    if not isinstance(action, str):
        raise fail(f"{where}, action", "a name", action)
    kind = next((kind for kind in Kind if kind.value == about.get("kind")), Kind.INTERNAL)
    if "parameters" in about:
        given = object_at(about["parameters"], f"{where}, parameters")
        picks = [(name, decode(one, where)) for name, one in given.items()]
    else:
        picks = _picks(state.get(QUINT_PICKS), where)
    choices = array_at(about.get("choices", []), f"{where}, choices")
    made = tuple(_described(one, f"{where}, choices") for one in choices)
    return Label(action, kind, tuple(picks), made)


def _described(item: Json, where: str) -> Value:
    """Decode a self-describing value (`ValueCodec.describe`) without its type."""
    match item:
        case {"node": str(name), "sort": _} | {"member": str(name), "enum": _}:
            return name
        case {"str": str(text)} if len(item) == 1:
            return text
        case {"float": str(text)} if FLOAT.fullmatch(text):
            return float(text)
        case {"ordered": entries}:
            return FrozenMap(_described_pairs({"#map": entries}, where))
        case {"record": str(tag), "fields": dict(fields)} | {
            "object": str(tag),
            "fields": dict(fields),
        }:
            return GenericRecord(tag, tuple((n, _described(v, where)) for n, v in fields.items()))
        case list(items) | {"#tup": list(items)}:
            return tuple(_described(one, where) for one in items)
        case {"#set": list(items)}:
            return frozenset(_described(one, where) for one in items)
        case {"#map": _}:
            return FrozenMap(_described_pairs(item, where))
        case {"bag": entries}:
            return FrozenBag(_described_pairs({"#map": entries}, where))
    return untyped(item, where)


def _described_pairs(item: Json, where: str) -> list[tuple[Value, Value]]:
    return [(_described(k, where), _described(v, where)) for k, v in pairs(item, where, "a map")]


def _picks(item: Json, where: str) -> list[tuple[str, Value]]:
    """Decode Quint's nondeterministic picks: one option per name, `None` if unused."""
    if not isinstance(item, dict):
        return []
    picks = []
    for name, option in item.items():
        if isinstance(option, dict) and option.get("tag") == "Some" and "value" in option:
            picks.append((name, untyped(option["value"], where)))
    return picks


def untyped(item: Json, where: str) -> Value:
    """The value of any ITF expression, as far as it can be known without a type."""
    match item:
        case int() | str() | None:
            return item
        case list():
            return tuple(untyped(one, where) for one in item)
        case {"#bigint": _}:
            return integer(item, where)
        case {"#tup": _}:
            return tuple(untyped(one, where) for one in payload(item, "#tup", where, "a tuple"))
        case {"#set": _}:
            return frozenset(untyped(one, where) for one in payload(item, "#set", where, "a set"))
        case {"#map": _}:
            entries = pairs(item, where, "a map")
            return FrozenMap((untyped(k, where), untyped(v, where)) for k, v in entries)
        case {"#unserializable": text}:
            return str(text)
        case {"tag": str(tag), "value": value} if len(item) == 2:
            return _variant(tag, value, where)
        case dict():
            return GenericRecord("", _fields(item, where))
    raise fail(where, "an ITF value", item)


def for_display(value: Value) -> Json:
    """The ITF expression from which `untyped` makes a value that is shown like this one."""
    if value is None or type(value) is bool:
        return value
    if type(value) is int:
        return {"#bigint": str(value)}
    if isinstance(value, frozenset):
        return {"#set": [for_display(item) for item in sorted_values(value)]}
    if isinstance(value, Mapping):
        keys = sorted_values(value)
        return {"#map": [[for_display(key), for_display(value[key])] for key in keys]}
    if is_record(value):
        fields = {name: for_display(field) for name, field in record_fields(value)}
        return {"tag": record_name(value), "value": fields}
    if isinstance(value, tuple):
        return [for_display(item) for item in value]
    return plain(show(value))


def _variant(tag: str, value: Json, where: str) -> Value:
    if without_payload(value):
        return None if tag in ("None", "Nothing") else GenericRecord(tag, ())
    if tag == "Some" and isinstance(value, list) and len(value) == 1:
        return untyped(value[0], where)
    if isinstance(value, dict) and not any(key.startswith("#") for key in value):
        return GenericRecord(tag, _fields(value, where))
    return GenericRecord(tag, (("value", untyped(value, where)),))


def _fields(item: Mapping[str, Json], where: str) -> tuple[tuple[str, Value], ...]:
    return tuple((name, untyped(one, f"{where}.{name}")) for name, one in item.items())
