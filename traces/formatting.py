"""Values as people read them, and values of traces whose types are not known."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from enum import Enum

from quorate.language.declare.processes import ProcessStep, ProgramPoint
from quorate.language.values.core import FrozenBag, FrozenMap, Node, Text, Value, order_key
from quorate.language.values.enums import name_of
from quorate.language.values.frozen_dicts import OrderedItems
from quorate.language.values.labels import Label
from quorate.language.values.tla import (
    TlaFunction,
    TlaRecord,
    TlaSequence,
    TlaSet,
    TlaValue,
    TlaValues,
    entry_name,
    for_reading,
    tla_text,
)
from quorate.language.values.tuples import Row, field_names, has_fields, is_row
from quorate.support.plurals import counted

FEW = 8
"""Elements of a collection that are shown one by one where it has to be brief."""


@dataclass(frozen=True)
class GenericRecord:
    """A record or variant of a trace of another tool: no class of ours belongs to it.

    `tag` is the variant's name, empty for a record.
    """

    tag: str
    fields: tuple[tuple[str, Value], ...]


class NumberedFromOne(tuple[Value, ...]):
    """A list whose first element is shown with the index 1."""

    __slots__ = ()


def numbered_from_one(value: Value) -> Value:
    """A value for display only, whose lists count from 1 at any depth."""
    match value:
        case TlaValue() | FrozenBag() | OrderedItems():
            return value
        case GenericRecord(tag, fields):
            return GenericRecord(tag, tuple((name, numbered_from_one(x)) for name, x in fields))
        case tuple() if not (is_row(value) or is_record(value)):
            return NumberedFromOne(map(numbered_from_one, value))
        case Mapping():
            return FrozenMap({key: numbered_from_one(item) for key, item in value.items()})
    return value


def show(value: Value) -> str:
    """A value as people read it: members and nodes by name, sets and maps sorted."""
    match value:
        case TlaValue():
            return tla_text(value)
        case Enum() | Node():
            return name_of(value)
        case Text():
            return repr(value)
        case Row():
            return f"({', '.join(map(show, value))}{',' * (len(value) == 1)})"
        case str():
            return value
        case frozenset():
            return "{" + ", ".join(show(one) for one in sorted_values(value)) + "}"
        case tuple() if not is_row(value):
            return "[" + ", ".join(show(one) for one in value) + "]"
        case FrozenBag():
            inner = (f"{value[one]} x {show(one)}" for one in sorted_values(value))
            return "{" + ", ".join(inner) + "}"
        case Mapping():
            inner = (f"{show(one)}: {show(value[one])}" for one in sorted_values(value))
            return "{" + ", ".join(inner) + "}"
    if is_record(value):
        return _show_record(record_name(value), record_fields(value))
    return repr(value)


def show_briefly(value: Value) -> str:
    """Format a value on one line; long collections show their size and last elements.

    Large maps show only the keys that differ from the most common value.
    """
    match value:
        case TlaValue():
            return _briefly_in_tla(value)
        case tuple() if len(value) > FEW and not is_row(value):
            return f"[{counted(len(value), 'element')}, the last {show_briefly(value[-1])}]"
        case frozenset() | FrozenBag() if len(value) > FEW:
            return f"{{{counted(len(value), 'element')}}}"
        case FrozenBag() | OrderedItems():
            return show(value)
        case Mapping():
            items = {key: show_briefly(one) for key, one in value.items()}
            common, count = Counter(items.values()).most_common(1)[0] if items else ("", 0)
            if len(items) <= FEW or count <= len(items) // 2:
                return _show_map(items)
            others = {key: one for key, one in items.items() if one != common}
            if len(others) > FEW:
                return f"{{{len(items)} values}}"
            rest = f"{'other' if others else 'all'} keys: {common}"
            return f"{_show_map(others)[:-1]}{', ' * bool(others)}{rest}}}"
    if is_record(value):
        fields = [(name, show_briefly(one)) for name, one in record_fields(value)]
        return _show_record(type(value).__name__, fields)
    return show(value)


def _briefly_in_tla(value: Value) -> str:
    match value:
        case TlaSequence() if len(value) > FEW:
            return f"<<{counted(len(value), 'element')}, the last {_briefly_in_tla(value[-1])}>>"
        case TlaSet() if len(value) > FEW:
            return f"{{{counted(len(value), 'element')}}}"
        case TlaFunction() if len(value) > FEW and not is_record(value):
            return f"({len(value)} values)"
    return tla_text(value, _briefly_in_tla)


def readable(values: tuple[Value, ...]) -> tuple[Value, ...]:
    """A state or some arguments, for display only: a module has its own words for a `bool`."""
    return tuple(map(for_reading, values)) if isinstance(values, TlaValues) else values


def _show_map(items: Mapping[Value, str]) -> str:
    return "{" + ", ".join(f"{show(key)}: {items[key]}" for key in sorted_values(items)) + "}"


def step_text(label: Label) -> str:
    """A label as people read it."""
    if isinstance(label.parameters, TlaValues):
        return call_text(label.action, TlaValues(value for _, value in label.parameters))
    values = [show(value) for _, value in label.parameters]
    values += [f"chose {show(value)}" for value in label.choices]
    return f"{label.action}({', '.join(values)})"


def part_name(name: str, whole: Value, key: Value) -> str:
    """The path to `whole[key]` as its spec writes it. TLA+ counts from 1."""
    if not isinstance(whole, TlaValue):
        return f"{name}[{show(key + 1 if isinstance(whole, NumberedFromOne) else key)}]"
    return entry_name(name, whole, key + 1 if isinstance(whole, TlaSequence) else key)


def call_text(name: str, arguments: tuple[Value, ...]) -> str:
    """A name with its arguments, if it has any."""
    return f"{name}({', '.join(map(show, readable(arguments)))})" if arguments else name


def place_text(label: Label) -> str:
    """The file and line of a step's action, if its label has them."""
    place = label.place
    return "" if place is None else f"{os.path.basename(place.file)}:{place.line}"


def move_text(move: ProcessStep) -> str:
    """The course of a process's step: the points with their lines, and the locals that it keeps."""

    def told(place: ProgramPoint) -> str:
        return f"{place.name} ({os.path.basename(place.file)}:{place.line})"

    who = f"{move.process.name}({', '.join(map(show, move.arguments))})"
    if move.reached is None:
        return f"{who} goes on from {told(move.left)}"
    end = "its end" if move.ends else told(move.reached)
    kept = ", ".join(f"{name}={show(value)}" for name, value in move.locals.items())
    return f"{who} runs from {told(move.left)} to {end}" + (f", with {kept}" if kept else "")


def _show_record(tag: str, fields: Iterable[tuple[str, Value]]) -> str:
    inner = ", ".join(f"{name}={show(value)}" for name, value in fields)
    return f"{tag}({inner})" if tag else f"({inner})"


def is_record(value: Value) -> bool:
    """Return True for a record, ours or another tool's."""
    if is_row(value):
        return not isinstance(value, Row)
    return isinstance(value, TlaRecord) or (has_fields(value) and not isinstance(value, float))


def record_fields(value: Value) -> tuple[tuple[str, Value], ...]:
    """Return the fields of a record, ours or another tool's; empty for other values."""
    if isinstance(value, GenericRecord):
        return value.fields
    if isinstance(value, TlaRecord):
        return tuple(value.items())
    if is_record(value):
        return tuple((name, getattr(value, name)) for name in field_names(value))
    return ()


def record_name(value: Value) -> str:
    """The name of a record or variant. Those of TLA+ have none."""
    if isinstance(value, TlaRecord):
        return ""
    return value.tag if isinstance(value, GenericRecord) else type(value).__name__


def sorted_values(values: Iterable[Value]) -> list[Value]:
    """Sort values canonically, or by their text if they come from another tool."""
    items = list(values)
    if isinstance(values, OrderedItems):
        return items
    try:
        return sorted(items, key=order_key)
    except TypeError:
        return sorted(items, key=show)
