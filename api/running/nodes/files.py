"""The file of a failure: an ITF trace for display, with its schedule under `#meta`.

The key `nodes` there has the `version`, the name of the `failure`, whether it always `repeats`, the
`seed` of the nodes, and the `steps`. If `settles` is true, a time without faults follows them.
Files of earlier releases lack `orders_connections`, which `NodeSchedule` explains, and
`power_loss`, which is the default of that option when the failure is repeated.

Each step has a `kind`, a `node`, a `serial` and the time `at`. A delivery has its `peer`, the
`origin` of the message, and `again` if a copy stays. `request` is a request, `cut` a crash inside
the step, and `slow` the most milliseconds that its work takes. A missing key is zero or empty.
`failing_write` and, beside the steps, `severed` are as in `NodeStep` and `NodeSchedule`.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from quorate.harness.nodes.events import EventKind, Request
from quorate.harness.nodes.schedule import Link, NodeSchedule, NodeStep
from quorate.harness.simulation.steps import CrashPoint
from quorate.traces.itf.document import OF_NODES, ItfDocument, is_index, object_at, text_at
from quorate.traces.itf.files import encode_header
from quorate.traces.itf.untyped import for_display
from quorate.traces.itf.values import Json, fail
from quorate.traces.trace import Trace

VERSION = 3
"""Version 2 adds `slow`, and 3 `failing_write` and `severed`. A file has the lowest one."""
_LATEST = 1 << 53  # milliseconds


class SavedFailure(NamedTuple):
    """The `name` of what has failed, and the schedule. If it `repeats`, it has always failed."""

    name: str
    schedule: NodeSchedule
    repeats: bool
    power_loss: bool


def encode_failure(trace: Trace, saved: SavedFailure) -> dict[str, Json]:
    """The JSON of a failure."""
    states = []
    for index in range(len(trace)):
        about: dict[str, Json] = {"index": index}
        if index:
            label = trace.labels[index - 1]
            parameters = {name: for_display(value) for name, value in label.parameters}
            about |= {"action": label.action, "kind": label.kind.value, "parameters": parameters}
        values = {name: for_display(value) for name, value in trace.named(index).items()}
        states.append({"#meta": about} | values)
    nodes = {
        "version": _version(saved.schedule),
        "failure": saved.name,
        "repeats": saved.repeats,
        "power_loss": saved.power_loss,
        "seed": saved.schedule.seed,
        "settles": saved.schedule.settles,
        "orders_connections": saved.schedule.orders_connections,
        "steps": [_encode_step(step) for step in saved.schedule.steps],
    }
    if saved.schedule.severed:
        nodes["severed"] = [list(link) for link in saved.schedule.severed]
    meta = encode_header(trace.meta) | {OF_NODES: nodes}
    return {"#meta": meta, "vars": list(trace.variables), "states": states}


def _version(schedule: NodeSchedule) -> int:
    if schedule.severed or any(step.failing_write for step in schedule.steps):
        return VERSION
    return 2 if any(step.slow for step in schedule.steps) else 1


def _encode_step(step: NodeStep) -> dict[str, Json]:
    fields = step._asdict() | {
        "kind": step.kind.value,
        "origin": step.origin and list(step.origin),
        "cut": step.cut and list(step.cut),
        "request": step.request and step.request._asdict(),
    }
    return {key: value for key, value in fields.items() if value}


def decode_failure(document: ItfDocument) -> SavedFailure:
    """Read and validate the schedule of a failure. Raises TraceError."""
    where = f"{document.path}: #meta, {OF_NODES}"
    item = object_at(document.meta[OF_NODES], where)
    version = item.get("version")
    if not is_index(version) or version not in range(1, VERSION + 1):
        raise fail(f"{where}, version", f"1 to {VERSION} (this Quorate reads no other)", version)
    if not (name := text_at(item, "failure", where)):
        raise fail(f"{where}, failure", "the name of what has failed", name)
    if not isinstance(listed := item.get("steps"), list):
        raise fail(f"{where}, steps", "a list of steps", listed)
    steps = tuple(_step(step, f"{where}, step {at}") for at, step in enumerate(listed, start=1))
    schedule = NodeSchedule(
        seed=_count(item, "seed", where),
        steps=steps,
        settles=_switch(item, "settles", where),
        orders_connections=_switch(item, "orders_connections", where),
        severed=_links(item.get("severed", []), f"{where}, severed"),
    )
    repeats = _switch(item, "repeats", where)
    return SavedFailure(name, schedule, repeats, _switch(item, "power_loss", where))


def _step(found: Json, where: str) -> NodeStep:
    item = object_at(found, where)
    for key in item.keys() - NodeStep._fields:
        raise fail(where, f"keys among {', '.join(NodeStep._fields)}", key)
    kinds = [kind.value for kind in EventKind if kind is not EventKind.DONE]
    if item.get("kind") not in kinds:
        raise fail(f"{where}, kind", f"one of {', '.join(kinds)}", item.get("kind"))
    kind = EventKind(item["kind"])
    cut = _pair(item, "cut", where)
    return NodeStep(
        kind=kind,
        node=text_at(item, "node", where),
        at=_milliseconds(item, "at", where),
        peer=text_at(item, "peer", where),
        origin=_pair(item, "origin", where),
        again=_switch(item, "again", where),
        request=_request(item, f"{where}, request") if kind is EventKind.REQUEST else None,
        cut=None if cut is None else CrashPoint(*cut),
        serial=_count(item, "serial", where),
        slow=_milliseconds(item, "slow", where),
        failing_write=_count(item, "failing_write", where),
    )


def _links(found: Json, where: str) -> tuple[Link, ...]:
    links = []
    for link in found if isinstance(found, list) else [None]:
        match link:
            case [str(sender), str(receiver)]:
                links.append((sender, receiver))
            case _:
                raise fail(where, "a list of pairs of nodes", found)
    return tuple(links)


def _milliseconds(item: dict[str, Any], key: str, where: str) -> float:
    number: float = item.get(key, 0)
    if type(number) not in (int, float) or not 0 <= number < _LATEST:
        raise fail(f"{where}, {key}", "a number of milliseconds", number)
    return number


def _request(step: dict[str, Any], where: str) -> Request:
    item = object_at(step.get("request"), where)
    arguments = object_at(item.get("arguments"), f"{where}, arguments")
    return Request(_count(item, "id", where), text_at(item, "action", where), arguments)


def _count(item: dict[str, Any], key: str, where: str) -> int:
    number: int = item.get(key, 0)
    if not (is_index(number) and number < 1 << 31):
        raise fail(f"{where}, {key}", "a whole number of at most 31 bits", number)
    return number


def _switch(item: dict[str, Any], key: str, where: str) -> bool:
    if not isinstance(value := item.get(key, False), bool):
        raise fail(f"{where}, {key}", "true or false", value)
    return value


def _pair(item: dict[str, Any], key: str, where: str) -> tuple[int, int] | None:
    match item.get(key):
        case None:
            return None
        case [first, second] if is_index(first) and is_index(second):
            return first, second
    raise fail(f"{where}, {key}", "two whole numbers", item[key])
