"""The processes of a spec in a trace's `#meta`, so that it can be shown without the spec."""

from __future__ import annotations

import os
from collections.abc import Iterable

from quorate.language.declare.processes import ProcessTable, ProgramPoint

from .values import Json, fail


def encode_processes(tables: Iterable[ProcessTable]) -> dict[str, Json]:
    """The tables by name. Files lose their folder, which differs from machine to machine."""
    return {
        table.name: {
            "parameters": list(table.parameters),
            "initial": table.initial,
            "points": {
                counter: vars(one) | {"file": os.path.basename(one.file), "locals": [*one.locals]}
                for counter, one in table.places.items()
            },
        }
        for table in tables
    }


def decode_processes(item: Json, where: str) -> tuple[ProcessTable, ...]:
    """The inverse of `encode_processes`; raises TraceError."""
    try:
        return tuple(_table(name, one) for name, one in item.items())
    except (AttributeError, KeyError, TypeError):
        allowed = "the parameters, the initial point and the points of each"
        raise fail(where, allowed, item) from None


def _table(name: str, item: Json) -> ProcessTable:
    places = {counter: _place(one) for counter, one in item["points"].items()}
    if item["initial"] not in places:
        raise KeyError
    kept = sorted({local for one in places.values() for local in one.locals})
    return ProcessTable(name, _texts(item["parameters"]), item["initial"], places, tuple(kept))


def _place(item: Json) -> ProgramPoint:
    name, file, action = _texts([item[key] for key in ("name", "file", "action")])
    if type(item["line"]) is not int:
        raise TypeError
    return ProgramPoint(name, file, item["line"], action, _texts(item["locals"]))


def _texts(item: Json) -> tuple[str, ...]:
    if not isinstance(item, list) or not all(isinstance(one, str) for one in item):
        raise TypeError
    return tuple(item)
