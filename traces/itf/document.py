"""ITF documents with validated structure and undecoded values.

This layer needs no spec. It reads the model, parameters and flaws of a Quorate trace, and gives one
clear message for a file that is damaged, truncated or not a trace.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.language.ir.nodes import TrapKind
from quorate.language.values.labels import Label, Trap
from quorate.support.files import read_text

from ..trace import (
    PROPERTY_KINDS,
    KeyedSteps,
    Outcome,
    Setting,
    StepOverlap,
    TraceError,
    TraceMeta,
    TrapStep,
)
from .processes import decode_processes
from .values import Json, fail, pick

FORMAT = "quorate"
VERSION = 1
OF_NODES = "nodes"
"""The key under `#meta` for the schedule of free nodes."""

_MOST_KEYS = 1000  # that a saved run may ask for


@dataclass(frozen=True)
class ItfDocument:
    """An ITF file whose form has been checked; its values are still JSON.

    `header` is the metadata of a Quorate trace. It is None for a file from another tool, which
    `origin` then names. `state_meta` is parallel to `states`.
    """

    path: str
    meta: Mapping[str, Json]
    variables: tuple[str, ...]
    parameters: tuple[str, ...]
    states: tuple[Mapping[str, Json], ...]
    state_meta: tuple[Mapping[str, Json], ...]
    loop: int | None
    header: TraceMeta | None
    origin: str

    @property
    def is_of_nodes(self) -> bool:
        """True for a run of free nodes, whose steps are not those of a spec."""
        return self.header is not None and OF_NODES in self.meta

    def required_header(self) -> TraceMeta:
        """The header; raises TraceError for a file of another tool."""
        if self.header is None:
            raise TraceError(
                f"{self.path}: this trace was written by {self.origin}, not by Quorate: it does "
                "not say which spec and parameters it belongs to, so it can be shown but not "
                'replayed. A trace of Quorate has "format": "quorate" under "#meta".'
            )
        return self.header

    def with_end(self, header: TraceMeta, label: Callable[[Json, str], Label]) -> TraceMeta:
        """The header with the step after the last state: one that fails, or that the spec forbids.

        `label` reads a step, given its place for messages. Raises TraceError.
        """
        if "trap" in self.meta:
            where = f"{self.path}: #meta, trap"
            item = object_at(self.meta["trap"], where)
            step = label(item.get("step"), f"{where}, step")
            header = replace(header, trap=TrapStep(step, _trap(item, where)))
        if "forbidden" in self.meta:
            step = label(self.meta["forbidden"], f"{self.path}: #meta, forbidden")
            header = replace(header, forbidden=step)
        if "overlap" in self.meta:
            where = f"{self.path}: #meta, overlap"
            header = replace(header, overlap=_overlap(self.meta["overlap"], where, label))
        if "keys" in self.meta:
            where = f"{self.path}: #meta, keys"
            header = replace(header, keys=_keys(self.meta["keys"], where, label))
        return header


def _keys(found: Json, where: str, label: Callable[[Json, str], Label]) -> KeyedSteps:
    item = object_at(found, where)
    count = item.get("count")
    if type(count) is not int or not 0 < count <= _MOST_KEYS:
        raise fail(f"{where}, count", f"a number from 1 to {_MOST_KEYS}", count)

    def key(number: Json, place: str) -> int:
        if type(number) is not int or not 0 <= number < count:
            raise fail(f"{where}, {place}", f"a key from 0 to {count - 1}", number)
        return number

    if type(listed := item.get("steps")) is not list:
        raise fail(f"{where}, steps", "a list of steps", listed)
    steps = []
    for entry in listed:
        step = object_at(entry, f"{where}, steps")
        steps.append((key(step.get("key"), "steps"), label(step.get("step"), f"{where}, steps")))
    return KeyedSteps(count, key(item.get("failing"), "failing"), tuple(steps))


def _overlap(found: Json, where: str, label: Callable[[Json, str], Label]) -> StepOverlap:
    item = object_at(found, where)
    start = _index(item.get("start"), f"{where}, start", "the index of a state")
    lanes = item.get("lanes")
    if not (lanes and type(lanes) is list and all(lane and type(lane) is list for lane in lanes)):
        raise fail(f"{where}, lanes", "lists of steps", lanes)
    steps = tuple(tuple(label(step, f"{where}, lanes") for step in lane) for lane in lanes)
    schedule = object_at(item.get("schedule"), f"{where}, schedule")
    moment = _index(item.get("moment", 0), f"{where}, moment", "a number from 0")
    fault = item.get("fault", "")
    then = item.get("then", [])
    messages = item.get("messages", [])
    if fault not in ("", "crash", "cancel", "lost-answer"):
        raise fail(f"{where}, fault", '"crash", "cancel", "lost-answer" or ""', fault)
    if type(then) is not list or (fault == "crash" and not then):
        raise fail(f"{where}, then", "a list of steps", then)
    if type(queries := item.get("queries", [])) is not list:
        raise fail(f"{where}, queries", "a list of steps", queries)
    if type(messages) is not list or not all(type(message) is str for message in messages):
        raise fail(f"{where}, messages", "a list of variables", messages)
    second_key = _index(item.get("second_key", 0), f"{where}, second_key", "the number of a lane")
    last = tuple(label(step, f"{where}, then") for step in then)
    resource, number = _point(item, moment, where)
    return StepOverlap(
        start=start,
        lanes=steps,
        strict=item.get("strict") is True,
        schedule=schedule,
        moment=number,
        fault=fault,
        then=last,
        messages=tuple(messages),
        resource=resource,
        second_key=second_key,
        threaded=item.get("threaded") is True,
        queries=tuple(label(step, f"{where}, queries") for step in queries),
    )


def _point(item: Mapping[str, Json], moment: int, where: str) -> tuple[str, int]:
    """The resource of a moment, and its number there. Without the key, ranges stand for them."""
    if "resource" not in item:
        for name, offset in (("sqlite", 20_000), ("files", 10_000)):
            if moment > offset:
                return name, moment - offset
    if type(resource := item.get("resource", "")) is not str:
        raise fail(f"{where}, resource", "a name", resource)
    return resource, moment


def _trap(item: Mapping[str, Json], where: str) -> Trap:
    kind = pick({kind.value: kind for kind in TrapKind}, item.get("kind"), f"{where}, kind")
    if (line := item.get("line")) is not None:
        _index(line, f"{where}, line", "a line number or null")
    subject = text_at(item, "subject", where)
    message = text_at(item, "message", where)
    return Trap(kind, subject, message, line)


def read_document(path: str | Path) -> ItfDocument:
    """Read a file and check its form; raises TraceError."""
    return document_of(read_json(path), str(path))


def read_json(path: str | Path) -> Json:
    """The JSON in a file, in which no key occurs twice; raises TraceError."""
    return parse_json(read_trace_text(path), str(path))


def read_trace_text(path: str | Path) -> str:
    """The text of a file; raises TraceError."""
    try:
        file = Path(path)
        if file.is_char_device() or file.is_block_device():  # /dev/zero has no end
            raise TraceError(f"{path}: a device, not a trace")
        return read_text(file)
    except OSError as error:
        raise TraceError(f"cannot read the trace {path}: {error.strerror}") from None
    except UnicodeDecodeError as error:
        raise TraceError(f"{path}: not UTF-8 text (byte {error.start})") from None


def parse_document(text: str, path: str) -> ItfDocument:
    """Parse and validate ITF text. `path` is used in messages. Raises TraceError."""
    return document_of(parse_json(text, path), path)


def document_of(root: Json, path: str) -> ItfDocument:
    """Validate parsed ITF. `path` is used in messages. Raises TraceError."""
    if not isinstance(root, dict):
        raise fail(path, "an ITF trace, which is an object", root)
    for key in ("vars", "states"):
        if key not in root:
            raise TraceError(f"{path}: not an ITF trace: {key!r} is missing at the top level")
    variables = names_at(root["vars"], f"{path}: vars")
    parameters = names_at(root.get("params", []), f"{path}: params")
    states = _states(root["states"], set(variables), set(parameters), path)
    loop = root.get("loop")
    if loop is not None and not (is_index(loop) and loop < len(states)):
        raise fail(f"{path}: loop", f"the index of a state, 0 to {len(states) - 1}", loop)
    meta = object_at(root.get("#meta", {}), f"{path}: #meta")
    ours = meta.get("format") == FORMAT
    return ItfDocument(
        path=path,
        meta=meta,
        variables=variables,
        parameters=parameters,
        states=tuple({k: v for k, v in state.items() if k != "#meta"} for state in states),
        state_meta=tuple(
            object_at(state.get("#meta", {}), f"{path}: state {index}, #meta")
            for index, state in enumerate(states)
        ),
        loop=loop,
        header=_header(meta, f"{path}: #meta") if ours else None,
        origin="Quorate" if ours else _origin(meta),
    )


def parse_json(text: str, path: str) -> Json:
    """The JSON of a text. `path` is used in messages. Raises TraceError."""

    def unique(entries: list[tuple[str, Json]]) -> dict[str, Json]:
        item = dict(entries)
        if len(item) != len(entries):
            keys = [key for key, _ in entries]
            twice = next(key for key in keys if keys.count(key) > 1)
            raise TraceError(f"{path}: the key {twice!r} occurs twice in one object")
        return item

    def no_constant(name: str) -> Json:
        raise TraceError(f"{path}: {name} is not JSON")

    try:
        return json.loads(text, object_pairs_hook=unique, parse_constant=no_constant)
    except json.JSONDecodeError as error:
        place = f"line {error.lineno}, column {error.colno}"
        problem = error.msg.removesuffix(" at")
        raise TraceError(f"{path}: not JSON, or cut off: {problem} at {place}") from None
    except TraceError:
        raise
    except RecursionError:
        raise TraceError(f"{path}: objects and arrays are nested too deeply") from None
    except ValueError as error:
        raise TraceError(f"{path}: not a trace: {error}") from None


def names_at(item: Json, where: str) -> tuple[str, ...]:
    """An array of distinct names; raises TraceError."""
    if not isinstance(item, list) or not all(isinstance(element, str) for element in item):
        raise fail(where, "an array of names", item)
    if len(set(item)) != len(item):
        raise fail(where, "distinct names", item)
    return tuple(item)


def object_at(item: Json, where: str) -> dict[str, Json]:
    """An object; raises TraceError."""
    if not isinstance(item, dict):
        raise fail(where, "an object", item)
    return item


def is_index(item: Json) -> bool:
    """Return True for a non-negative integer."""
    return isinstance(item, int) and not isinstance(item, bool) and item >= 0


def _index(item: Json, where: str, allowed: str) -> int:
    if not is_index(item):
        raise fail(where, allowed, item)
    return int(item)


def _states(
    items: Json, variables: set[str], parameters: set[str], path: str
) -> list[dict[str, Json]]:
    """Every state with every variable and nothing else; parameters may be in the first."""
    if not isinstance(items, list) or not items:
        raise fail(f"{path}: states", "an array of at least one state", items)
    for index, state in enumerate(items):
        where = f"{path}: state {index}"
        present = set(object_at(state, where)) - {"#meta"}
        if missing := variables - present:
            raise TraceError(f"{where}: no value for {', '.join(sorted(missing))}")
        allowed = variables | parameters if index == 0 else variables
        if unknown := present - allowed:
            names = ", ".join(repr(name) for name in sorted(unknown))
            raise TraceError(f"{where}: {names} not among the variables in 'vars'")
    return items


def _origin(meta: Mapping[str, Json]) -> str:
    told = f"{meta.get('description', '')} {meta.get('source', '')}".lower()
    if "quint" in told or str(meta.get("source", "")).endswith(".qnt"):
        return "Quint"
    return "Apalache" if "apalache" in told or "varTypes" in meta else "another tool"


def _header(meta: Mapping[str, Json], where: str) -> TraceMeta:
    version = meta.get("version")
    if version != VERSION or isinstance(version, bool):
        raise fail(f"{where}, version", f"{VERSION} (this Quorate reads no other)", version)
    kind = text_at(meta, "propertyKind", where)
    if kind and kind not in PROPERTY_KINDS:
        raise fail(f"{where}, propertyKind", "one of " + ", ".join(PROPERTY_KINDS), kind)
    outcomes = {outcome.value: outcome for outcome in Outcome}
    outcome = pick(outcomes, text_at(meta, "outcome", where), f"{where}, outcome")
    model = text_at(meta, "model", where)
    if not model:
        raise fail(f"{where}, model", "the name of a model", model)
    header = TraceMeta(
        model=model,
        instance=text_at(meta, "instance", where),
        parameters=_settings(meta.get("parameters", {}), f"{where}, parameters"),
        flaws=names_at(meta.get("flaws", []), f"{where}, flaws"),
        property=text_at(meta, "property", where),
        property_kind=kind,
        outcome=outcome,
        engine=text_at(meta, "engine", where),
        versions=_texts(meta.get("versions", {}), f"{where}, versions"),
        command=text_at(meta, "command", where),
        note=text_at(meta, "note", where),
        explored=_explored(meta, where),
        needs_result=meta.get("needsResult") is True,
        time_passes=_time_passes(meta, where),
        processes=decode_processes(meta.get("processes", {}), f"{where}, processes"),
    )
    try:
        header.validate()
    except TraceError as error:
        raise TraceError(f"{where}: {error}") from None
    return header


def _explored(meta: Mapping[str, Json], where: str) -> int | None:
    item = meta.get("explored")
    return None if item is None else _index(item, f"{where}, explored", "a number of states")


def _time_passes(meta: Mapping[str, Json], where: str) -> tuple[int, ...]:
    item = meta.get("timePasses", [])
    if not (isinstance(item, list) and all(map(is_index, item))):
        raise fail(f"{where}, timePasses", "an array of indices of states", item)
    return tuple(item)


def text_at(meta: Mapping[str, Json], key: str, where: str) -> str:
    """Return the string at a key, or "" if it is absent. Raises TraceError."""
    item = meta.get(key, "")
    if not isinstance(item, str):
        raise fail(f"{where}, {key}", "a string", item)
    return item


def _texts(item: Json, where: str) -> dict[str, str]:
    return {key: text_at(item, key, where) for key in object_at(item, where)}


def _settings(item: Json, where: str) -> dict[str, Setting]:
    for key, value in object_at(item, where).items():
        if not isinstance(value, int | bool | str):
            raise fail(f"{where}, {key}", "an integer, true, false or a string", value)
    return dict(item)
