"""Values of a spec as ITF JSON, directed by their types in both directions.

| type | written |
| --- | --- |
| int | `{"#bigint": "3"}`; a plain number is accepted on reading |
| enumeration, node | a string: the member's name, the node's name |
| option | `{"tag": "Nothing", "value": []}`, `{"tag": "Some", "value": [x]}` |
| record | an object; `[]` where it has no fields |
| union | `{"tag": "Prepared", "value": {the record}}` |
| set, sequence | `{"#set": [...]}` sorted, `[...]` |
| map, bag | `{"#map": [[key, value], ...]}` sorted by key; a bag's values are its copies |

NOTE(apalache): Apalache refuses records without fields, so there are none in what is written.

NOTE(itf-py): the package itf-py turns tags into Python class names and the keys of a variant's
payload into field names. So it cannot read a tag `None` (a keyword) nor a payload that is a bare
`{"#bigint": ...}`; hence `Nothing`, and the list around the value of `Some`. It takes any object
with exactly the keys `tag` and `value` for a variant: a record with these two fields is written as
a union of one. It writes a variant without fields with the payload null, and one with the single
field `value` without the object around it: both are accepted.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from enum import Enum
from keyword import iskeyword
from typing import Any

from quorate.language.cpython.views import ObjectView, object_view
from quorate.language.ir import types
from quorate.language.ir.capacity import admits, exceeds
from quorate.language.outline import OBJECT
from quorate.language.schema.recursive_records import require_capacity
from quorate.language.spellings.table import without_payload
from quorate.language.values.core import FrozenBag, FrozenMap, Node, Text, Value, order_key
from quorate.language.values.enums import members_of, name_of
from quorate.language.values.frozen_dicts import CLASSES, OrderedItems
from quorate.language.values.tuples import Row, assembled, field_names, field_value, is_row
from quorate.language.values.universe import Universe
from quorate.support.plurals import counted

from ..formatting import show
from ..trace import TraceError

Json = Any
"""A value that `json` can read and write."""

_INTEGER = re.compile(r"-?[0-9]{1,40}")
FLOAT = re.compile(r"-?(inf|[0-9]+(\.[0-9]+)?(e[-+][0-9]+)?)")
_SHOWN = 60


def found(item: Json) -> str:
    """Describe an item briefly for an error message."""
    text = "null" if item is None else f"{item!r}"
    return text if len(text) <= _SHOWN else text[: _SHOWN - 3] + "..."


def fail(where: str, allowed: str, item: Json) -> TraceError:
    """Build the error for an item that is not allowed at this position."""
    return TraceError(f"{where}: expected {allowed}, found {found(item)}")


def payload(item: Json, tag: str, where: str, allowed: str) -> list[Json]:
    """The list behind a tag such as `#set`, which must be the object's only key."""
    if not isinstance(item, dict) or set(item) != {tag}:
        raise fail(where, allowed, item)
    return array_at(item[tag], f"{where}, {tag}")


def array_at(item: Json, where: str) -> list[Json]:
    """An array; raises TraceError."""
    if not isinstance(item, list):
        raise fail(where, "an array", item)
    return item


def pairs(item: Json, where: str, allowed: str) -> list[tuple[Json, Json]]:
    """The pairs of a `#map`."""
    entries = payload(item, "#map", where, allowed)
    result = []
    for position, entry in enumerate(entries):
        if not isinstance(entry, list) or len(entry) != 2:
            raise fail(f"{where}, entry {position}", "[key, value]", entry)
        result.append((entry[0], entry[1]))
    return result


def integer(item: Json, where: str) -> int:
    """An integer, as `#bigint` or as a plain number."""
    if isinstance(item, int) and not isinstance(item, bool):
        return item
    if isinstance(item, dict) and set(item) == {"#bigint"}:
        digits = item["#bigint"]
        if isinstance(digits, str) and _INTEGER.fullmatch(digits):
            return int(digits)
    raise fail(where, 'an integer such as {"#bigint": "3"}', item)


def scalar(item: Json, kind: types.BoolType | types.IntType, where: str) -> int:
    """A truth value, or an integer within the bounds of its type."""
    if isinstance(kind, types.BoolType):
        if not isinstance(item, bool):
            raise fail(where, "true or false", item)
        return item
    number = integer(item, where)
    if not kind.low <= number <= kind.high:
        raise fail(where, f"an integer from {kind.low} to {kind.high}", item)
    return number


class ValueCodec:
    """Encodes and decodes the values of one universe."""

    def __init__(self, universe: Universe) -> None:
        self._universe = universe
        self._record_names = {kind: name for name, kind in universe.records.items()}
        self._enum_names = {kind: name for name, kind in universe.enums.items()}
        self._nodes = {
            sort: {node.name: node for node in nodes} for sort, nodes in universe.nodes.items()
        }

    # -- typed, for variables and parameters ------------------------------------------------

    def encode(self, value: Value, kind: types.Type) -> Json:
        """The JSON of a value of a type."""
        if kind is OBJECT:
            return self.describe(value)
        match kind:
            case types.BoolType():
                return bool(value)
            case types.IntType():
                return {"#bigint": str(value)}
            case types.EnumType("str"):
                return str(value)
            case types.RecordType("tuple", fields):
                return {"#tup": [self.encode(value[at], of) for at, (_, of) in enumerate(fields)]}
            case types.EnumType() | types.NodeType():
                return name_of(value)
            case types.DictType("ordered_dict", ((_, held),)):
                return self.encode(value.held, held)
            case types.DictType():
                return self.encode(value, types.MapType(kind.key, kind.value))
            case types.OptionType(inner):
                if value is None:
                    return {"tag": "Nothing", "value": []}
                return {"tag": "Some", "value": [self.encode(value, inner)]}
            case types.RecordType(name, fields):
                item = {field: self.encode(field_value(value, field), of) for field, of in fields}
                if set(item) == {"tag", "value"}:
                    return {"tag": name, "value": item}
                return item or []  # NOTE(apalache)
            case types.UnionType(variants):
                name = self._record_names.get(type(value), type(value).__name__)
                variant = next(one for one in variants if one.name == name)
                item = {f: self.encode(field_value(value, f), of) for f, of in variant.fields}
                return {"tag": name, "value": item or []}
            case types.SetType(element):
                return {"#set": [self.encode(one, element) for one in sorted(value, key=order_key)]}
            case types.SeqType(element):
                return [self.encode(one, element) for one in value]
            case types.MapType(key, of):
                rows = ((one, value[one]) for one in sorted(value, key=order_key))
                return {"#map": [[self.encode(k, key), self.encode(v, of)] for k, v in rows]}
            case types.BagType(element, copies):
                return self.encode(value, types.MapType(element, types.IntType(1, copies)))

    def decode(self, item: Json, kind: types.Type, where: str) -> Value:
        """The value that an item stands for; raises TraceError where it is not of the type."""
        if kind is OBJECT:
            return self.recognise(item, where)
        match kind:
            case types.BoolType() | types.IntType():
                return scalar(item, kind, where)
            case types.EnumType() | types.NodeType():
                return self._named(item, kind, where)
            case types.OptionType(inner):
                return self._option(item, inner, where)
            case types.DictType("ordered_dict", ((_, held),)):
                entries = self.decode(item, held, where)
                _distinct([key for key, _ in entries], where)
                return CLASSES[kind.name](entries)
            case types.DictType() | types.MapType():
                return self._map(item, kind, where)
            case types.RecordType("tuple", fields):
                items = payload(item, "#tup", where, "a tuple")
                if len(items) != len(fields):
                    raise fail(where, f"a tuple of {len(fields)}", item)
                parts = (self.decode(items[at], of, where) for at, (_, of) in enumerate(fields))
                return Row(*parts)
            case types.RecordType():
                return self._record(item, kind, where)
            case types.UnionType(variants):
                names = tuple(variant.name for variant in variants)
                tag, inside = _variant(item, names, where)
                return self._fields(inside, variants[names.index(tag)], f"{where}, {tag}")
            case types.SetType() | types.SeqType():
                return self._elements(item, kind, where)
            case types.BagType():
                return self._bag(item, kind, where)

    def _named(self, item: Json, kind: types.EnumType | types.NodeType, where: str) -> Value:
        names: Mapping[str, Value]
        if isinstance(kind, types.EnumType):
            if isinstance(item, str) and types.is_string(kind) and admits(kind.members, item):
                return Text(item)
            names = {member: self._universe.member(kind.name, member) for member in kind.members}
        else:
            names = self._nodes[kind.sort.name]
        return pick(names, item, where)

    def _option(self, item: Json, inner: types.Type, where: str) -> Value:
        tag, inside = _variant(item, ("Nothing", "Some", "None"), where)
        if tag != "Some":
            if not without_payload(inside):
                raise fail(f"{where}, {tag}", "no payload, written []", inside)
            return None
        if not isinstance(inside, list) or len(inside) != 1:
            raise fail(f"{where}, Some", "an array of one element", inside)
        return self.decode(inside[0], inner, where)

    def _record(self, item: Json, kind: types.RecordType, where: str) -> Value:
        if {name for name, _ in kind.fields} == {"tag", "value"}:
            _, item = _variant(item, (kind.name,), where)
        return self._fields(item, kind, where)

    def _fields(self, item: Json, kind: types.RecordType, where: str) -> Value:
        names = [name for name, _ in kind.fields]
        if names == ["value"]:
            item = self._unwrapped(item, kind.fields[0][1], where)
        if not names and without_payload(item):
            item = {}
        if not isinstance(item, dict) or set(item) != set(names):
            allowed = f"the fields {', '.join(names)}" if names else "no fields"
            raise fail(f"{where}, record {kind.name}", allowed, item)
        values = {name: self.decode(item[name], of, f"{where}.{name}") for name, of in kind.fields}
        return self._universe.maker(kind.name)(*values.values())

    def _unwrapped(self, item: Json, of: types.Type, where: str) -> Json:
        """The object of a record with the single field `value`, which may be its value alone.

        Both readings never succeed at once: types are finite, so the nesting is fixed.
        """
        if not isinstance(item, dict) or set(item) != {"value"}:
            return {"value": item}
        try:
            self.decode(item["value"], of, where)
        except TraceError:
            return {"value": item}
        return item

    def _elements(self, item: Json, kind: types.SetType | types.SeqType, where: str) -> Value:
        require_capacity(kind)
        if isinstance(kind, types.SetType):
            items = payload(item, "#set", where, 'a set, {"#set": [...]}')
        elif isinstance(item, list):
            items = item
        else:
            items = payload(item, "#tup", where, "a sequence, [...]")
        values = [
            self.decode(one, kind.element, f"{where}, element {position}")
            for position, one in enumerate(few(items, kind.capacity, where))
        ]
        if isinstance(kind, types.SeqType):
            return tuple(values)
        return frozenset(_distinct(values, where))

    def _map(self, item: Json, kind: types.MapType | types.DictType, where: str) -> Value:
        entries = []
        for key, value in pairs(item, where, 'a map, {"#map": [[key, value], ...]}'):
            decoded = self.decode(key, kind.key, f"{where}, key")
            entries.append((decoded, self.decode(value, kind.value, f"{where}[{show(decoded)}]")))
        _distinct([key for key, _ in entries], where)
        if isinstance(kind, types.DictType):
            if exceeds(len(entries), kind.capacity):
                raise TraceError(f"{where}: at most {kind.capacity} keys, found {len(entries)}")
            return CLASSES[kind.name].of(dict(entries))
        if len(entries) != (count := types.cardinality(kind.key)):
            raise TraceError(f"{where}: a value for each of {count} keys, found {len(entries)}")
        return FrozenMap(sorted(entries, key=lambda entry: order_key(entry[0])))

    def _bag(self, item: Json, kind: types.BagType, where: str) -> Value:
        entries = []
        for element, copies in pairs(item, where, 'a bag, {"#map": [[element, copies], ...]}'):
            decoded = self.decode(element, kind.element, f"{where}, element")
            count = integer(copies, f"{where}[{show(decoded)}]")
            if not 1 <= count <= kind.copies:
                allowed = f"1 to {kind.copies} copies"
                raise fail(f"{where}[{show(decoded)}]", allowed, copies)
            entries.append((decoded, count))
        _distinct([element for element, _ in entries], where)
        if kind.capacity is not None and len(entries) > kind.capacity:
            raise _too_many(where, kind.capacity, len(entries))
        return FrozenBag(sorted(entries, key=lambda entry: order_key(entry[0])))

    # -- self-describing, for choices, whose types depend on the path through the action ----

    def describe(self, value: Value) -> Json:
        """Encode a value as self-describing JSON."""
        match value:
            case None | bool():
                return value
            case Enum():  # before int: a member of an IntEnum is one
                return {"enum": self._enum_names[type(value)], "member": name_of(value)}
            case int():
                return {"#bigint": str(value)}
            case Node():
                return {"node": value.name, "sort": value.sort.name}
            case frozenset():
                return {"#set": [self.describe(one) for one in sorted(value, key=order_key)]}
            case str():
                return {"str": str(value)}
            case float() if type(value) is float:
                return {"float": repr(value)}
            case OrderedItems() if self._universe.of_python:
                return {"ordered": [[self.describe(one) for one in pair] for pair in value.items()]}
            case Row():
                return {"#tup": [self.describe(one) for one in value]}
            case tuple() if not is_row(value):
                return [self.describe(one) for one in value]
            case FrozenMap():
                entries = [
                    [self.describe(key), self.describe(value[key])]
                    for key in sorted(value, key=order_key)
                ]
                return {"bag": entries} if isinstance(value, FrozenBag) else {"#map": entries}
        fields = {field: self.describe(getattr(value, field)) for field in field_names(value)}
        if isinstance(value, ObjectView):
            return {"object": type(value).__name__, "fields": fields}
        name = self._record_names[type(value)]
        return {"record": name, "fields": fields}

    def recognise(self, item: Json, where: str) -> Value:
        """The value that `describe` wrote; raises TraceError."""
        if item is None or isinstance(item, bool):
            return item
        if isinstance(item, list):
            return tuple(self.recognise(one, where) for one in item)
        if not isinstance(item, dict):
            raise fail(where, "a value", item)
        match sorted(item):
            case ["#bigint"]:
                return integer(item, where)
            case ["node", "sort"]:
                return pick(pick(self._nodes, item["sort"], where), item["node"], where)
            case ["enum", "member"]:
                python = pick(self._universe.enums, item["enum"], where)
                return pick({**python.__members__, **members_of(python)}, item["member"], where)
            case ["str"] if isinstance(item["str"], str):
                return Text(item["str"])
            case ["#tup"]:
                items = payload(item, "#tup", where, "a tuple")
                return Row(*(self.recognise(one, where) for one in items))
            case ["#set"]:
                items = payload(item, "#set", where, "a set")
                return frozenset(self.recognise(one, where) for one in items)
            case ["#map"]:
                return FrozenMap(self._recognised_pairs(item, where))
            case ["bag"]:
                return FrozenBag(self._recognised_pairs({"#map": item["bag"]}, where))
            case ["fields", "record"]:
                return self._recognised_record(item, where)
        return self._of_python(item, where)

    def _of_python(self, item: dict[str, Json], where: str) -> Value:
        """A value that only a spec under CPython has."""
        match item:
            case {"float": str(text)} if FLOAT.fullmatch(text):
                return float(text)
            case {"ordered": entries}:
                return OrderedItems.of(dict(self._recognised_pairs({"#map": entries}, where)))
            case {"object": str(name), "fields": dict(fields)}:
                if all(one.isidentifier() and not iskeyword(one) for one in (name, *fields)):
                    values = {key: self.recognise(one, where) for key, one in fields.items()}
                    return object_view(name, values)
        raise fail(where, "a value", item)

    def _recognised_pairs(self, item: Json, where: str) -> list[tuple[Value, Value]]:
        entries = pairs(item, where, "a map")
        return [(self.recognise(key, where), self.recognise(one, where)) for key, one in entries]

    def _recognised_record(self, item: Json, where: str) -> Value:
        classes = {name: cls for name, cls in self._universe.records.items() if cls is not Row}
        python = pick(classes, item["record"], where)
        fields = item["fields"]
        if not isinstance(fields, dict) or set(fields) != set(field_names(python)):
            raise fail(f"{where}, fields", ", ".join(field_names(python)), fields)
        values = {name: self.recognise(fields[name], where) for name in field_names(python)}
        return assembled(python, values.values()) if self._universe.of_python else python(**values)


def few(values: Collection[Value], capacity: int | None, where: str) -> Any:
    """The values, if there are not too many; raises TraceError."""
    if capacity is not None and exceeds(len(values), capacity, where):
        raise _too_many(where, capacity, len(values))
    return values


def _too_many(where: str, capacity: int, count: int) -> TraceError:
    return TraceError(f"{where}: at most {counted(capacity, 'element')}, found {count}")


def _distinct(values: list[Value], where: str) -> list[Value]:
    seen: set[Value] = set()
    for value in values:
        if value in seen:
            raise TraceError(f"{where}: {show(value)} occurs twice")
        seen.add(value)
    return values


def _variant(item: Json, tags: tuple[str, ...], where: str) -> tuple[str, Json]:
    if not isinstance(item, dict) or set(item) != {"tag", "value"}:
        raise fail(where, '{"tag": ..., "value": ...}', item)
    return pick({tag: tag for tag in tags}, item["tag"], f"{where}, tag"), item["value"]


def pick(table: Mapping[str, Any], name: Json, where: str) -> Any:
    """The entry of a table that an item names; raises TraceError."""
    if not isinstance(name, str) or name not in table:
        raise fail(where, "one of " + ", ".join(table), name)
    return table[name]
