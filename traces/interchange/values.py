"""Decodes values from other tools, guided by the types of the spec.

| type | what is read, besides what Quorate writes |
| --- | --- |
| int | a number |
| enumeration | the member's name in any case, a model value, or a variant without payload |
| node | its name or its number from 1; any other name, which then is one node's throughout |
| ordered node | a number, alone or in a name: from 1, from 0, or any if all nodes occur |
| option | null, a model value such as `None` or `NoOne`, or the value without anything around it |
| record | an object, with or without a field that has the record's name; a tuple of its fields |
| union | a variant, its name alone, a tuple that begins with it, or a record that only one can be |
| set, sequence | an array, `#set` or `#tup`; a sequence also as a function from 1 on |
| map, bag | `#map`, an object whose keys are values as TLC prints them, or an array: keys from 1 |

Keys missing from a partial map get None or an empty collection.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any

from quorate.language.ir import types
from quorate.language.ir.capacity import exceeds
from quorate.language.ir.nodes import SpecIR
from quorate.language.schema.recursive_records import require_capacity
from quorate.language.tla_export.vocabulary import TlaNotation
from quorate.language.values.core import FrozenBag, FrozenMap, Node, Value, order_key
from quorate.language.values.domains import values_of
from quorate.language.values.frozen_dicts import CLASSES
from quorate.language.values.tuples import Row
from quorate.language.values.universe import Universe
from quorate.support.plurals import counted

from ..formatting import show
from ..itf.values import Json, fail, integer, pairs, scalar, without_payload
from ..trace import TraceError
from .text import parsed

_NOTHING = {
    *("no", "not", "none", "noone", "nobody", "nothing", "noval", "novalue", "nil", "null"),
    *("undefined", "bottom", "default"),
}
"""Prefixes of names that mean "no value": `None`, `NoVal`, `NO_LEADER`, `NotAnRM`."""

_OPTIONS = ("None", "Nothing")
"""Tags of the empty option in Quint and Quorate. They take precedence over other names."""

_WORDS = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+|[0-9]+")
_OF_SORT = re.compile(r"_OF_[A-Z_][A-Z0-9_]*$")  # the end of Apalache's model values


class ForeignValueReader:
    """Reads the values of one trace. Names of nodes mean the same in all of it."""

    def __init__(self, ir: SpecIR, universe: Universe) -> None:
        self._universe = universe
        self._words = TlaNotation(ir)
        self.renamed: dict[str, dict[str, Node]] = {sort.name: {} for sort in ir.sorts}
        """Names of another tool, by sort, and the nodes that they stand for."""
        self._ir = ir
        self._collecting = False  # names of nodes, whatever their order

    def order_nodes(self, states: Iterable[Mapping[str, Json]]) -> None:
        """Match the names of ordered nodes before decoding; this needs all names at once."""
        ordered = [sort.name for sort in self._ir.sorts if sort.ordered]
        if not ordered:
            return
        scout = ForeignValueReader(self._ir, self._universe)
        scout._collecting = True
        for state in states:
            for variable in self._ir.variables:
                if (name := self.variable(variable.name, state)) is not None:
                    with contextlib.suppress(TraceError):  # raised when the state is read
                        scout.value(state[name], variable.type, "")
        for sort in ordered:
            self.renamed[sort] = _by_number(scout.renamed[sort], self._universe.nodes[sort])

    def variable(self, name: str, given: Collection[str]) -> str | None:
        """Find a variable's key in a state: its exported name, or a variant of the spec's name."""
        exported = self._words.variables
        if all(one in given for one in exported.values()):
            return exported[name]
        return qualified(name, given)

    def value(self, item: Json, kind: types.Type, where: str) -> Value:
        """The value of a type that an item stands for; raises TraceError."""
        match kind:
            case types.BoolType() | types.IntType():
                return scalar(item, kind, where)
            case types.EnumType():
                return self._member(item, kind, where)
            case types.NodeType(sort):
                return self._node(item, sort, where)
            case types.OptionType(inner):
                return self._option(item, inner, where)
            case types.DictType("ordered_dict", ((_, held),)) if isinstance(item, list):
                return CLASSES[kind.name](self.value(item, held, where))
            case types.DictType() if not (
                isinstance(item, dict) and "held" in item
            ):  # not an export's
                entries = self._entries(item, kind.key, kind.value, where)
                return CLASSES[kind.name].of(_few(entries, kind.capacity, where))
            case types.RecordType("tuple", fields):
                parts = _tuple(item)
                if parts is None or len(parts) != len(fields):
                    raise fail(where, f"a tuple of {len(fields)}", item)
                return Row(*(self.value(parts[at], of, where) for at, (_, of) in enumerate(fields)))
            case types.RecordType():
                return self._variant(item, (kind,), where)
            case types.UnionType(variants):
                return self._variant(item, variants, where)
            case types.SetType(element, capacity) | types.SeqType(element, capacity):
                require_capacity(kind)
                items = _items(item, where, sequence=isinstance(kind, types.SeqType))
                values = [self.value(one, element, where) for one in items]
                made = frozenset(values) if isinstance(kind, types.SetType) else tuple(values)
                return _few(made, capacity, where)
            case types.MapType(key, value):
                return self._map(item, key, value, where)
            case types.BagType(element, copies, capacity):
                if isinstance(item, dict) and set(item) == {"#set"}:
                    item = {"#map": [[one, 1] for one in _items(item, where)]}
                counts = self._entries(item, element, types.IntType(0, copies), where)
                there = {one: count for one, count in counts.items() if count}
                return FrozenBag(_few(there, capacity, where))
        raise AssertionError(f"no type: {kind}")

    # --- Names ---

    def _member(self, item: Json, kind: types.EnumType, where: str) -> Value:
        if isinstance(item, dict) and without_payload(item.get("value")):
            item = item.get("tag")
        written = {self._words.text(member): member for member in kind.members}
        found = self._matching_name(item, written) or self._matching_name(item, kind.members)
        if found is None:
            raise fail(where, "one of " + ", ".join(kind.members), item)
        return self._universe.member(kind.name, written.get(found, found))

    def _matching_name(self, item: Json, names: Iterable[str]) -> str | None:
        """The name that a string or a model value stands for."""
        if not isinstance(item, str):
            return None
        return matching_name(item, names) or matching_name(_OF_SORT.sub("", item), names)

    def _node(self, item: Json, sort: types.NodeSort, where: str) -> Node:
        nodes = self._universe.nodes[sort.name]
        if not isinstance(item, str):
            item = str(integer(item, where))
        known = self.renamed[sort.name]
        if item in known:
            return known[item]
        free = {node.name: node for node in nodes if node not in known.values()}
        number = re.search(r"[0-9]+", item)
        alike = [node for node in free.values() if number and node.index + 1 == int(number[0])]
        if item in free:
            known[item] = free[item]
        elif sort.ordered and not self._collecting and not (alike and item.isdigit()):
            raise fail(where, f"one of {', '.join(node.name for node in nodes)}", item)
        elif alike or free:
            known[item] = [*alike, *free.values()][0]
        else:
            raise TraceError(
                f"{where}: {item!r} is one more of {sort.name} than the {sort.size} of the "
                f"instance; --set {sort.name}=N gives it more"
            )
        return known[item]

    @contextlib.contextmanager
    def _attempt(self) -> Iterator[None]:
        """Forget the names that a reading has given to nodes if it turns out to be wrong."""
        before = [(known, len(known)) for known in self.renamed.values()]
        try:
            yield
        except TraceError:
            for known, size in before:
                while len(known) > size:
                    known.popitem()
            raise

    def _option(self, item: Json, inner: types.Type, where: str) -> Value:
        if item is None:
            return None
        if isinstance(item, dict) and set(item) == {"tag", "value"}:
            return self._optional(item["tag"], item["value"], inner, where)
        if _is_nothing(item) and not self._is_name(item, inner):
            return None
        return self.value(item, inner, where)

    def _optional(self, tag: Json, inside: Json, inner: types.Type, where: str) -> Value:
        """Decode an option, written as a variant or as its bare content."""
        is_nothing = _is_nothing(tag) and (tag in _OPTIONS or not self._is_name(tag, inner))
        if is_nothing and without_payload(inside):
            return None
        if tag != "Some" and isinstance(inner, types.EnumType | types.RecordType | types.UnionType):
            try:
                with self._attempt():
                    return self.value({"tag": tag, "value": inside}, inner, where)
            except TraceError:
                pass  # an option of another name, then
        if tag != "Some" and without_payload(inside):
            return None
        try:
            with self._attempt():
                return self.value(inside, inner, where)
        except TraceError:
            if not isinstance(inside, list) or len(inside) != 1:
                raise
            return self.value(inside[0], inner, where)

    def _is_name(self, item: Json, kind: types.Type) -> bool:
        """Return True if a null-like name denotes a real value, such as a vote `No` or a `NoOp`."""
        match kind:
            case types.EnumType(_, members):
                names = set(members)
            case types.NodeType(sort):
                names = {node.name for node in self._universe.nodes[sort.name]}
            case types.RecordType(name):
                names = {name}
            case types.UnionType(variants):
                names = {variant.name for variant in variants}
            case _:
                return False
        is_alike = item not in _OPTIONS and self._matching_name(item, names) is not None
        return item in names or is_alike

    # --- Records ---

    def _variant(self, item: Json, variants: tuple[types.RecordType, ...], where: str) -> Value:
        """A record of one of these types, by its name or, where it has none, by its fields."""
        by_name = {variant.name: variant for variant in variants}
        if isinstance(item, dict) and set(item) == {"tag", "value"}:
            tag = self._matching_name(item["tag"], by_name)
            if tag is not None:
                return self._inside(item["value"], by_name[tag], f"{where}, {tag}")
        name = self._matching_name(item, by_name)
        if name is not None:
            return self._inside([], by_name[name], f"{where}, {name}")
        parts = _tuple(item)
        if parts is not None:
            first = self._matching_name(parts[0], by_name) if parts else None
            if first is not None and len(parts) == len(by_name[first].fields) + 1:
                return self._inside(parts[1:], by_name[first], f"{where}, {first}")
            if len(variants) == 1:
                return self._inside(parts, variants[0], where)
        if not isinstance(item, dict):
            raise fail(where, f"a record: {', '.join(by_name)}", item)
        if len(variants) == 1 and not variants[0].fields and without_payload(item):
            return self._fields({}, variants[0], where)
        return self._fields(item, self._recognised(item, variants, where), where)

    def _recognised(
        self, item: Mapping[str, Json], variants: tuple[types.RecordType, ...], where: str
    ) -> types.RecordType:
        """Identify a record's type by the name stored beside its fields."""
        found = []
        for variant in variants:
            fields = {self._written(name, variant, item) for name, _ in variant.fields}
            fields |= {name for name, _ in variant.fields if name in item}
            others = [value for name, value in item.items() if name not in fields]
            if all(self._matching_name(value, [variant.name]) for value in others):
                found.append((len(others), variant))
        named = [variant for count, variant in found if count] or [one for _, one in found]
        if len(named) > 1:
            named = [one for one in named if self._has_fields(item, one)]
        if len(named) != 1:
            names = ", ".join(variant.name for variant in variants)
            raise fail(where, f"a record that says which it is: {names}", item)
        return named[0]

    def _inside(self, item: Json, kind: types.RecordType, where: str) -> Value:
        """The payload of a variant: fields by name or in order, or the value of the only one."""
        names = [name for name, _ in kind.fields]
        if not names and without_payload(item):
            return self._fields({}, kind, where)
        if isinstance(item, dict) and self._has_fields(item, kind):
            return self._fields(item, kind, where)
        parts = _tuple(item)
        if len(names) == 1:
            try:
                with self._attempt():
                    return self._fields({names[0]: item}, kind, where)
            except TraceError:
                if parts is None or len(parts) != 1:
                    raise
        if parts is None or len(parts) != len(names):
            allowed = f"the fields {', '.join(names)}" if names else "no fields"
            raise fail(f"{where}, {kind.name}", allowed, item)
        return self._fields(dict(zip(names, parts, strict=True)), kind, where)

    def _has_fields(self, item: Mapping[str, Json], kind: types.RecordType) -> bool:
        return all(self._written(name, kind, item) for name, _ in kind.fields)

    def _written(self, name: str, kind: types.RecordType, item: Mapping[str, Json]) -> str | None:
        """Find a field's key in an object; None if it is absent."""
        exported = self._words.field(kind, name)
        others = {other for other, _ in kind.fields} - {name}
        return exported if exported in item else matching_name(name, item.keys() - others)

    def _fields(self, item: Mapping[str, Json], kind: types.RecordType, where: str) -> Value:
        values = {}
        for name, inner in kind.fields:
            written = self._written(name, kind, item)
            if written is None:
                raise fail(where, f"{kind.name} with the field {name}", item)
            values[name] = self.value(item[written], inner, f"{where}.{name}")
        return self._universe.maker(kind.name)(*values.values())

    # --- Functions ---

    def _map(self, item: Json, key: types.Type, value: types.Type, where: str) -> Value:
        entries = self._entries(item, key, value, where)
        missing = [one for one in values_of(key, self._universe) if one not in entries]
        if missing:
            try:
                entries |= dict.fromkeys(missing, self._nothing(value))
            except TypeError:
                raise TraceError(f"{where}: no value for {show(missing[0])}") from None
        return _map(entries)

    def _nothing(self, kind: types.Type) -> Value:
        """Return the default for a key missing from a partial map, or raise TypeError."""
        match kind:
            case types.OptionType():
                return None
            case types.SetType():
                return frozenset()
            case types.SeqType():
                return ()
            case types.BagType():
                return FrozenBag(())
            case types.MapType(key, value):
                return _map(dict.fromkeys(values_of(key, self._universe), self._nothing(value)))
        raise TypeError(kind)

    def _entries(
        self, item: Json, key: types.Type, value: types.Type, where: str
    ) -> dict[Value, Value]:
        """A function, whichever way it is written; raises TraceError where a key occurs twice."""
        if isinstance(item, dict) and set(item) == {"#map"}:
            written = pairs(item, where, "a map")
        elif isinstance(item, dict):
            plainly = isinstance(key, types.EnumType | types.NodeType)
            written = [(name if plainly else parsed(name), one) for name, one in item.items()]
        elif isinstance(item, list):
            written = list(enumerate(item, start=1))
        else:
            raise fail(where, "a map", item)
        entries: dict[Value, Value] = {}
        for name, one in written:
            found = self.value(name, key, f"{where}, key")
            if found in entries:
                raise TraceError(f"{where}: {show(found)} occurs twice")
            entries[found] = self.value(one, value, f"{where}[{show(found)}]")
        return entries


def plain(name: str) -> str:
    """A name without the conventions of a language: `tm_state`, `tmState` and `TM_STATE`."""
    return name.replace("_", "").replace("-", "").lower()


def matching_name(name: str, names: Iterable[str]) -> str | None:
    """Find the matching name: exactly, or uniquely when case and underscores are ignored."""
    alike = [one for one in names if plain(one) == plain(name)]
    if name in alike:
        return name
    return alike[0] if len(alike) == 1 else None


def qualified(name: str, names: Iterable[str]) -> str | None:
    """Find the name of Quint that ends in this one, such as `main::A::n` for `a_n` or `n`.

    Of several, it is the one with the fewest modules before that end.
    """
    found: dict[tuple[int, bool], list[str]] = {}
    for one in names:
        parts = one.split("::")
        for at in range(len(parts)):
            if plain("".join(parts[at:])) == plain(name):
                found.setdefault((at, parts[-1] != name), []).append(one)
    alike = found[min(found)] if found else []
    return alike[0] if len(alike) == 1 else None


def _by_number(names: Collection[str], nodes: Sequence[Node]) -> dict[str, Node]:
    """Map numbered names to ordered nodes; empty if the numbering is ambiguous."""
    numbered = {}
    for name in names:
        if numbers := re.findall(r"(?:^-)?[0-9]{1,30}", _OF_SORT.sub("", name)):
            numbered[int(numbers[-1])] = name
    if len(numbered) != len(names):
        return {}
    for order in (range(1, len(nodes) + 1), range(len(nodes)), sorted(numbered)):
        if len(order) == len(nodes) and all(number in order for number in numbered):
            return {name: nodes[order.index(number)] for number, name in numbered.items()}
    return {}


def _is_nothing(item: Json) -> bool:
    """Return True if a name means "no value"."""
    if not isinstance(item, str):
        return False
    words = _WORDS.findall(_OF_SORT.sub("", item))
    return bool(words) and words[0].lower() in _NOTHING and not words[-1].isdigit()


def _map(entries: Mapping[Value, Value]) -> Value:
    return FrozenMap(sorted(entries.items(), key=lambda entry: order_key(entry[0])))


def _tuple(item: Json) -> list[Json] | None:
    """The parts of a tuple: an array, or `#tup`."""
    if isinstance(item, dict) and set(item) == {"#tup"}:
        item = item["#tup"]
    return item if isinstance(item, list) else None


def _items(item: Json, where: str, *, sequence: bool = False) -> list[Json]:
    """The elements of a collection."""
    if sequence and isinstance(item, dict) and set(item) == {"#map"}:
        entries = {integer(key, where): one for key, one in pairs(item, where, "a map")}
        if sorted(entries) != list(range(1, len(entries) + 1)):
            raise fail(where, "a sequence, which is a function from 1 on", item)
        return [entries[place] for place in sorted(entries)]
    if isinstance(item, dict) and len(item) == 1:
        item = next((item[tag] for tag in ("#set", "#tup") if tag in item), item)
    if not isinstance(item, list):
        raise fail(where, "an array, a #set or a #tup", item)
    return item


def _few(values: Collection[Value], capacity: int | None, where: str) -> Any:
    """The values, if there are not too many; raises TraceError."""
    if capacity is not None and exceeds(len(values), capacity, where):
        raise TraceError(f"{where}: at most {counted(capacity, 'element')}, found {len(values)}")
    return values
