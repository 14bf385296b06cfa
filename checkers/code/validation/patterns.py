"""Patterns: values that a log line gives in full or in part.

| type | as JSON |
| --- | --- |
| bool, int | `true`, `3` |
| enumeration, node | its name; of a member also its value |
| option | `null`, or the value |
| record | an object; fields that are left out may be anything |
| union | such an object if all fields tell which record it is; `{"tag": ..., "value": ...}` |
| set, bag | an array; `{"includes": [...]}`: perhaps there are others; `{"adds": [...]}` |
| sequence | an array, or `{"length": 3, "last": ...}`: either or both |
| map | an object by name of the key, or `{"#map": [[key, value], ...]}`; keys may be left out |
| any | `{"any_of": [...]}`: one of these |

What an event `adds` to a set is there afterwards, and this event has put it there, whether it was
there before or not: a message that is sent once more.

The forms of ITF are read as well: `{"#bigint": "3"}`, `{"#set": [...]}`, `{"tag": "Some", ...}`.
"""

from __future__ import annotations

import contextlib
import math
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from enum import Flag
from functools import reduce
from operator import or_

from quorate.language.ir import types
from quorate.language.ir.capacity import admits
from quorate.language.ir.dicts import is_ordered
from quorate.language.ir.unions import INFINITY, content, family, is_variant
from quorate.language.schema.recursive_records import require_capacity
from quorate.language.values.core import FrozenBag, FrozenMap, Text, Value
from quorate.language.values.enums import members_of
from quorate.language.values.frozen_dicts import CLASSES
from quorate.language.values.tuples import field_value
from quorate.language.values.universe import Universe
from quorate.traces.itf.values import Json, fail, integer, pairs, scalar, without_payload
from quorate.traces.trace import TraceError

from .persistent import LargeBag, record, settled
from .untyped import JsonPattern


@dataclass(frozen=True)
class ExactPattern:
    """The value itself."""

    value: Value

    def admits(self, value: Value) -> bool:
        """True if the value equals the logged one."""
        return bool(self.value == value)


@dataclass(frozen=True)
class FieldsPattern:
    """Patterns for some fields of a record or entries of a map, by name or key."""

    parts: tuple[tuple[Value, Pattern], ...]
    kind: type | None  # of a record

    def admits(self, value: Value) -> bool:
        """True if all logged fields match."""
        if self.kind is None:
            return all(part.admits(value[key]) for key, part in self.parts)
        if type(value) is not self.kind:
            return False
        return all(part.admits(field_value(value, name)) for name, part in self.parts)


@dataclass(frozen=True)
class SequenceEndPattern:
    """The length of a sequence, its last element, or both."""

    length: int | None
    last: Pattern | None

    def admits(self, value: Value) -> bool:
        """True if the logged length and last element match."""
        if self.length is not None and len(value) != self.length:
            return False
        return self.last is None or (len(value) > 0 and self.last.admits(value[-1]))


@dataclass(frozen=True)
class SubsetPattern:
    """Elements of a set or a bag: some that are there.

    `added`: the event has put them there; if they were there already, it would have.
    """

    elements: tuple[Pattern, ...]
    added: bool = False

    def admits(self, value: Value) -> bool:
        """True if the value matches the pattern."""
        if isinstance(value, FrozenBag | LargeBag) and len(self.elements) > 1:
            most = len(self.elements)
            return self.matches([one for one, n in value.items() for _ in range(min(n, most))])
        return all(
            one.value in value if isinstance(one, ExactPattern) else any(map(one.admits, value))
            for one in self.elements
        )

    def matches(self, copies: Sequence[Value]) -> bool:
        """True if each logged element can be matched with a copy of its own."""
        owners: dict[int, Pattern] = {}

        def seat(told: Pattern, tried: set[int]) -> bool:
            for place in sorted(range(len(copies)), key=owners.__contains__):  # free ones first
                if place not in tried and told.admits(copies[place]):
                    tried.add(place)
                    if place not in owners or seat(owners[place], tried):
                        owners[place] = told
                        return True
            return False

        return all(seat(one, set()) for one in self.elements)


@dataclass(frozen=True)
class OneOfPattern:
    """One of several."""

    patterns: tuple[Pattern, ...]

    def admits(self, value: Value) -> bool:
        """True if the value matches the pattern."""
        return any(one.admits(value) for one in self.patterns)


@dataclass(frozen=True)
class NotNonePattern:
    """A partly logged value inside an option."""

    inner: Pattern

    def admits(self, value: Value) -> bool:
        """True if the option has a value that matches."""
        return value is not None and self.inner.admits(value)


Pattern = (
    ExactPattern
    | FieldsPattern
    | SequenceEndPattern
    | SubsetPattern
    | OneOfPattern
    | NotNonePattern
    | JsonPattern
)


def hides_adds(told: Pattern) -> bool:
    """True where `adds` stands inside a pattern, at no place that a step could be watched at."""
    inner: Sequence[Pattern]
    match told:
        case SubsetPattern(inner) | OneOfPattern(inner):
            pass
        case FieldsPattern(parts):
            inner = [part for _, part in parts]
        case NotNonePattern(only) | SequenceEndPattern(_, only) if only is not None:
            inner = [only]
        case _:
            return False
    return any(
        (isinstance(one, SubsetPattern) and one.added) or hides_adds(one)
        for one in inner
        if not isinstance(one, ExactPattern)
    )


def addressed(message: Pattern, node: ExactPattern) -> Pattern:
    """Restrict a message pattern to those whose `to` can be this node."""
    match message:
        case ExactPattern(value) if value.to == node.value:
            return message
        case FieldsPattern(parts, kind) if dict(parts)["to"].admits(node.value):
            return FieldsPattern(tuple((dict(parts) | {"to": node}).items()), kind)
        case OneOfPattern(patterns):
            return OneOfPattern(tuple(addressed(one, node) for one in patterns))
    return OneOfPattern(())


def counted_from_zero(item: Json, names: Collection[str]) -> str:
    """Advice for a name such as `node0` where the first node is `node1`; else nothing."""
    stem = item.removesuffix("0") if isinstance(item, str) else item
    if stem == item or f"{stem}1" not in names or stem[-1:].isdigit():
        return ""
    return (
        f": the log counts nodes from 0, and the spec from 1 ({stem}1); "
        "add 1 to each in the log, or in the `read` of a log map (--map)"
    )


class PatternParser:
    """Parses JSON into patterns, directed by types. Raises TraceError with the position."""

    def __init__(self, universe: Universe) -> None:
        self.universe = universe
        self._nodes = {
            sort: {node.name: node for node in nodes} for sort, nodes in universe.nodes.items()
        }
        self._plain: dict[tuple[int, int | str], tuple[Pattern, types.Type]] = {}
        self._members: dict[str, dict[str, Value]] = {}
        self._numbers: dict[str, dict[int, Value]] = {}
        for name, members in universe.enums.items():
            values = {one.value: one for one in members if isinstance(one.value, str)}
            self._members[name] = values | members_of(members)
            every = members_of(members).values()
            self._numbers[name] = {one.value: one for one in every if type(one.value) is int}

    def read(self, item: Json, kind: types.Type, where: str) -> Pattern:
        """Parse an item as a pattern for this type."""
        if type(item) in (int, str):  # A log repeats the same few names and numbers.
            key = id(kind), item
            if key not in self._plain:
                self._plain[key] = self._read(item, kind, where), kind  # kept, so the id stays
            return self._plain[key][0]
        return self._read(item, kind, where)

    def _read(self, item: Json, kind: types.Type, where: str) -> Pattern:
        if isinstance(item, dict) and len(item) == 1 and isinstance(item.get("any_of"), list):
            return OneOfPattern(tuple(self.read(one, kind, where) for one in item["any_of"]))
        match kind:
            case types.DictType():
                return self._map(item, kind, where)
            case types.RecordType():
                return self._record(item, kind, where)
            case types.BoolType() | types.IntType():
                return ExactPattern(scalar(item, kind, where))
            case types.EnumType(name) if type(item) is int and item in self._numbers.get(name, ()):
                return ExactPattern(self._numbers[name][item])
            case types.EnumType("str", members) if isinstance(item, str) and admits(members, item):
                return ExactPattern(Text(item))
            case types.EnumType(name) if (flag := self._flag(item, name)) is not None:
                return ExactPattern(flag)
            case types.EnumType() | types.NodeType():
                names = self.names(kind)
                if not isinstance(item, str) or item not in names:
                    if hint := isinstance(kind, types.NodeType) and counted_from_zero(item, names):
                        raise TraceError(f"{where}: no node {item!r}{hint}")
                    raise fail(where, "one of " + ", ".join(names), item)
                return ExactPattern(names[item])
            case types.OptionType(inner):
                return self._option(item, inner, where)
            case types.UnionType(variants):
                return self._union(item, variants, where)
            case types.MapType():
                return self._map(item, kind, where)
        return self._collection(item, kind, where)

    def _flag(self, item: Json, name: str) -> Flag | None:
        """The combination that `"W|R"` or `["R", "W"]` stands for, if the type is a Flag."""
        cls = self.universe.enums.get(name)
        parts = item.split("|") if isinstance(item, str) else item
        if not (cls and issubclass(cls, Flag) and isinstance(parts, list)):
            return None
        if not all(isinstance(one, str) and one in cls.__members__ for one in parts):
            return None
        return reduce(or_, (cls[one] for one in parts), cls(0))

    def names(self, kind: types.EnumType | types.NodeType) -> dict[str, Value]:
        """The members of an enumeration or the nodes of a sort, by all their names."""
        if isinstance(kind, types.NodeType):
            return self._nodes[kind.sort.name]
        if types.is_string(kind):
            return {text: Text(text) for text in kind.members}
        return self._members[kind.name]

    def receiver(self, kind: types.Type) -> types.NodeType | None:
        """The type of the node that a message goes `to`: all kinds of it, if there are several."""
        match kind:
            case types.RecordType(fields=fields):
                to = dict(fields).get("to")
                return to if isinstance(to, types.NodeType) else None
            case types.UnionType(variants):
                found = {self.receiver(one) for one in variants}
                return found.pop() if len(found) == 1 else None
        return None

    def received(self, kind: types.Type, node: ExactPattern, told: Pattern | None) -> Pattern:
        """The pattern of a received message. Its destination defaults to the node."""
        match told, kind:
            case FieldsPattern(parts, record), _ if record is not None:
                names = [name for name, _ in parts]
                return told if "to" in names else FieldsPattern((*parts, ("to", node)), record)
            case None, types.UnionType(variants):
                return OneOfPattern(tuple(self.received(one, node, None) for one in variants))
            case None, types.RecordType(name):
                return FieldsPattern((("to", node),), self.universe.records[name])
            case OneOfPattern(patterns), _:
                return OneOfPattern(tuple(self.received(kind, node, one) for one in patterns))
        assert told is not None
        return told

    def _option(self, item: Json, inner: types.Type, where: str) -> Pattern:
        tagged = isinstance(item, dict) and set(item) == {"tag", "value"}
        if item is None or (tagged and item["tag"] in ("Nothing", "None")):
            return ExactPattern(None)
        if tagged and item["tag"] == "Some":
            item = item["value"]
            if isinstance(item, list) and len(item) == 1:  # as ITF has it
                (item,) = item
        told = self.read(item, inner, where)
        return told if isinstance(told, ExactPattern) else NotNonePattern(told)

    def _record(self, item: Json, kind: types.RecordType, where: str) -> Pattern:
        names = dict(kind.fields)
        if issubclass(self.universe.records.get(kind.name, object), tuple):
            item = item.get("#tup", item) if isinstance(item, dict) else item
            if isinstance(item, list) and len(item) == len(names):
                item = dict(zip(names, item, strict=True))
            elif types.is_tuple(kind):
                raise fail(where, f"an array of {len(names)}", item)
        if not names and without_payload(item):
            item = {}
        if not isinstance(item, dict) or not item.keys() <= names.keys():
            allowed = f"fields among {', '.join(names)}" if names else "no fields"
            raise fail(f"{where}, {kind.name}", f"an object with {allowed}", item)
        parts = {one: self.read(item[one], names[one], f"{where}.{one}") for one in item}
        python = self.universe.records[kind.name]
        exact = {n: one.value for n in names if isinstance(one := parts.get(n), ExactPattern)}
        if len(exact) == len(names):
            return ExactPattern(record(python, exact))
        return FieldsPattern(tuple(parts.items()), python)

    def _union(self, item: Json, variants: tuple[types.RecordType, ...], where: str) -> Pattern:
        if INFINITY in variants and item in (math.inf, "inf", "Infinity"):
            return self._record({}, INFINITY, where)
        if INFINITY in variants and isinstance(item, float) and item.is_integer():
            item = int(item)
        if isinstance(item, int | str):  # NOTE(mixed): a name is a node's if there is such a node.
            for plain in sorted(filter(is_variant, variants), key=lambda one: one.name == "Text"):
                if isinstance(item, int) == (plain.name in ("int", "bool")):
                    with contextlib.suppress(TraceError):
                        return self.read(item, content(plain), where)
        if isinstance(item, list):
            boxes: list[Pattern] = []
            for box in (one for one in variants if family(content(one))):
                with contextlib.suppress(TraceError):
                    boxes.append(self._record({"real": item}, box, where))
            if boxes:  # An array may be a tuple or a set.
                return boxes[0] if len(boxes) == 1 else OneOfPattern(tuple(boxes))
        fitting = variants
        if isinstance(item, dict) and set(item) == {"tag", "value"}:
            fitting = tuple(one for one in variants if one.name == item["tag"])
            item = item["value"]
        elif isinstance(item, dict):
            fitting = tuple(one for one in variants if set(item) == {n for n, _ in one.fields})
        if len(fitting) != 1:
            names = ", ".join(one.name for one in variants)
            raise fail(where, f'{{"tag": ..., "value": ...}} with one of {names}', item)
        return self._record(item, fitting[0], where)

    def _map(self, item: Json, kind: types.MapType | types.DictType, where: str) -> Pattern:
        if isinstance(item, list) and is_ordered(kind):
            item = {"#map": [one.get("#tup") if isinstance(one, dict) else one for one in item]}
        if isinstance(item, dict) and "#map" not in item:
            entries = [(self._key(key, kind.key), item[key]) for key in item]
        else:
            entries = pairs(item, where, "an object, or a map")
        parts: dict[Value, Pattern] = {}
        for key, value in entries:
            place = f"{where}[{key}]"
            told = self.read(key, kind.key, place)
            if not isinstance(told, ExactPattern):
                raise fail(place, "a whole key", key)
            parts[told.value] = self.read(value, kind.value, place)
        exact = {key: one.value for key, one in parts.items() if isinstance(one, ExactPattern)}
        if isinstance(kind, types.DictType):  # A key that is left out is absent.
            if len(exact) < len(parts):
                raise fail(where, "a dict with whole values", item)
            return ExactPattern(CLASSES[kind.name].of(exact))
        if len(exact) == len(parts) == types.cardinality(kind.key):
            return ExactPattern(settled(FrozenMap(exact)))
        return FieldsPattern(tuple(parts.items()), None)

    def _key(self, name: str, kind: types.Type) -> Json:
        """The key that the name in an object stands for."""
        is_unknown = isinstance(kind, types.EnumType) and name not in self.names(kind)
        if (isinstance(kind, types.IntType) or is_unknown) and name.removeprefix("-").isdecimal():
            return int(name)
        truths = {"true": True, "false": False} if isinstance(kind, types.BoolType) else {}
        return truths.get(name, name)

    def _collection(
        self, item: Json, kind: types.SetType | types.SeqType | types.BagType, where: str
    ) -> Pattern:
        require_capacity(kind)
        if isinstance(item, dict):
            part = self._part(item, kind, where)
            if part is not None:
                return part
            if isinstance(kind, types.BagType) and "#map" in item:
                item = list(_copies(pairs(item, where, "a bag"), kind, where))
            elif len(item) == 1:
                item = item.get("#set", item.get("#tup", item))
        elements = list(self._elements(item, kind.element, where))
        values = [one.value for one in elements if isinstance(one, ExactPattern)]
        if len(values) < len(elements):
            raise fail(where, 'complete elements; for a subset write {"includes": [...]}', item)
        if isinstance(kind, types.SeqType):
            return ExactPattern(settled(tuple(values)))
        bag = isinstance(kind, types.BagType)
        return ExactPattern(settled(FrozenBag(Counter(values)) if bag else frozenset(values)))

    def _part(
        self, item: dict[str, Json], kind: types.SetType | types.SeqType | types.BagType, where: str
    ) -> Pattern | None:
        """The pattern of a partly logged collection, or None if it is logged in full."""
        if isinstance(kind, types.SeqType) and item.keys() <= {"length", "last"}:
            length = integer(item["length"], f"{where}, length") if "length" in item else None
            last = None
            if "last" in item:
                last = self.read(item["last"], kind.element, f"{where}, last")
            return SequenceEndPattern(length, last)
        if not isinstance(kind, types.SeqType) and item.keys() in ({"includes"}, {"adds"}):
            ((key, elements),) = item.items()
            told = tuple(self._elements(elements, kind.element, where))
            return SubsetPattern(told, added=key == "adds")
        return None

    def _elements(self, items: Json, kind: types.Type, where: str) -> Iterator[Pattern]:
        if not isinstance(items, list):
            raise fail(where, "an array", items)
        for number, one in enumerate(items):
            yield self.read(one, kind, f"{where}, element {number}")


def _copies(counted: list[tuple[Json, Json]], kind: types.BagType, where: str) -> Iterator[Json]:
    """The elements of a bag, repeated by their logged counts."""
    for one, copies in counted:
        if not 1 <= integer(copies, where) <= kind.copies:
            raise fail(where, f"1 to {kind.copies} copies", copies)
        yield from [one] * integer(copies, where)
