"""Patterns: values that a log line gives in full or in part.

A whole value is written as the table of spellings has it. These forms give a part of one:

| type | as JSON |
| --- | --- |
| record, map | an object; fields and keys that are left out may be anything |
| set, bag | `{"includes": [...]}`: perhaps there are others; `{"adds": [...]}` |
| sequence | `{"length": 3, "last": ...}`: either or both |
| any | `{"any_of": [...]}`: one of these |

What an event `adds` to a set is there afterwards, and this event has put it there, whether it was
there before or not: a message that is sent once more.

Log the messages that an event sends with `adds`, so that a wrong one is caught at its sender. It
can be verified only for a variable or an entry of a map. Elsewhere, such as inside `any_of`, a
compiled class refuses it, and any other spec takes it for `includes`, with the doubt
`unverified_addition`. In a bag, each logged element needs a copy of its own. If the spec has a
built-in network that is a set, allow duplicates with `--set duplicating=true`.

A `dict` has no fixed keys, so a key that its object leaves out must be absent. A compiled spec
refuses these forms inside a whole `dict`, sequence, set or bag.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.language.ir import types
from quorate.language.ir.capacity import admits
from quorate.language.ir.unions import SEQUENCES, SETS, content, family
from quorate.language.spellings import table
from quorate.language.spellings.ambiguities import Reading
from quorate.language.values.core import FrozenBag, FrozenMap, Node, Text, Value
from quorate.language.values.frozen_dicts import CLASSES
from quorate.language.values.tuples import field_value
from quorate.language.values.universe import Universe
from quorate.traces.interchange.typed import Keyed, TypedReader
from quorate.traces.itf.values import Json, fail
from quorate.traces.plain_values import matching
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
        return matching(copies, self.elements, lambda copy, told: told.admits(copy)) is not None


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
    return any((isinstance(one, SubsetPattern) and one.added) or hides_adds(one) for one in inner)


def counted_from_zero(item: Json, names: Collection[str]) -> str:
    """Advice for a name such as `node0` where the first node is `node1`; else nothing."""
    stem = item.removesuffix("0") if isinstance(item, str) else item
    if stem == item or f"{stem}1" not in names or stem[-1:].isdigit():
        return ""
    return (
        f": the log counts nodes from 0, and the spec from 1 ({stem}1); "
        "add 1 to each in the log, or in the `read` of a log map (--map)"
    )


_PARTIAL = frozenset(
    {FieldsPattern, SequenceEndPattern, SubsetPattern, OneOfPattern, NotNonePattern}
)


def _pattern(value: Value) -> Pattern:
    """The pattern for a whole value. One for a part of a value stays as it is."""
    pattern: Pattern = value if type(value) in _PARTIAL else ExactPattern(value)
    return pattern


def _are_whole(values: Collection[Value]) -> bool:
    return _PARTIAL.isdisjoint(map(type, values))


class PatternParser(TypedReader):
    """Parses JSON into patterns, directed by types. Raises TraceError with the position.

    Within it, a value stands for itself, and only a part of one is a pattern.
    """

    def __init__(self, universe: Universe) -> None:
        super().__init__(universe)
        self._nodes = {
            sort: {node.name: node for node in nodes} for sort, nodes in universe.nodes.items()
        }
        self._plain: dict[tuple[int, int | str], tuple[Pattern, Value, types.Type]] = {}

    def read(self, item: Json, kind: types.Type, where: str) -> Pattern:
        """Parse an item as a pattern for this type."""
        if type(item) in (int, str) and (known := self._plain.get((id(kind), item))):
            return known[0]
        return _pattern(self.value(item, kind, where))

    def value(self, item: Json, kind: types.Type, where: str) -> Value:
        """See `TypedReader`."""
        if type(item) in (int, str):  # A log repeats the same few names and numbers.
            if known := self._plain.get((id(kind), item)):
                return known[1]
            guesses = self.ambiguities.guesses
            value = super().value(item, kind, where)
            if self.ambiguities.guesses == guesses:  # A note may yet be taken back.
                self._plain[id(kind), item] = _pattern(value), value, kind  # kept, so the id stays
            return value
        if isinstance(item, dict) and len(item) == 1 and isinstance(item.get("any_of"), list):
            return OneOfPattern(tuple(self.read(one, kind, where) for one in item["any_of"]))
        return self._readers[type(kind)](item, kind, where)

    def names(self, kind: types.NodeType) -> dict[str, Node]:
        """The nodes of a sort, by name."""
        return self._nodes[kind.sort.name]

    def _member(self, item: Json, kind: types.EnumType, where: str) -> Value:
        """A string is data, in which case counts. The IR does not tell `str` from a `Literal`."""
        if not types.is_string(kind):
            return super()._member(item, kind, where)
        if isinstance(item, str) and admits(kind.members, item):
            return Text(item)
        raise fail(where, "one of " + ", ".join(kind.members), item)

    def _node(self, item: Json, sort: types.NodeSort, where: str) -> Node:
        nodes = self.universe.nodes[sort.name]
        if (node := table.node(item, nodes)) is not None:
            return node
        names = self._nodes[sort.name]
        if hint := counted_from_zero(item, names):
            raise TraceError(f"{where}: no node {item!r}{hint}")
        or_number = ", or its number from 1" if table.are_of_one_set(nodes) else ""
        raise fail(where, f"one of {', '.join(names)}{or_number}", item)

    def _option(self, item: Json, inner: types.Type, where: str) -> Value:
        value = super()._option(item, inner, where)
        return NotNonePattern(value) if type(value) in _PARTIAL else value

    def _one_of(self, item: Json, found: Sequence[Reading[types.RecordType | None]]) -> Value:
        """An array may be a tuple or a set."""
        boxes = [
            reading
            for reading in found
            if reading.candidate and family(content(reading.candidate)) in (SEQUENCES, SETS)
        ]
        if not isinstance(item, list) or len(boxes) < 2:
            return None
        return OneOfPattern(tuple(_pattern(self.ambiguities.keep(box)) for box in boxes))

    def _element(self, item: Json, kind: types.Type, where: str) -> Value:
        value = self.value(item, kind, where)
        if type(value) in _PARTIAL:
            raise fail(where, 'a complete value; for a subset write {"includes": [...]}', item)
        return value

    def _key(self, name: Json, kind: types.Type, where: str, *, is_in_object: bool) -> Value:
        is_name = type(kind) is types.NodeType and type(name) is str
        if is_name and (known := self._plain.get((id(kind), name))):
            return known[1]
        return super()._key(name, kind, where, is_in_object=is_in_object)

    def _made_record(self, kind: types.RecordType, fields: dict[str, Value], where: str) -> Value:
        python = self.universe.records[kind.name]
        if len(fields) == len(kind.fields) and _are_whole(fields.values()):
            return record(python, fields)
        return FieldsPattern(tuple((name, _pattern(x)) for name, x in fields.items()), python)

    def _map(self, item: Json, kind: Keyed, where: str) -> Value:
        """Only an object may leave keys out. A shorter list would not say which they are."""
        is_listed = type(kind) is types.MapType and type(item) is not dict
        pairs = table.listed_entries(item) if is_listed else None
        if pairs is not None and len(pairs) != (count := types.cardinality(kind.key)):
            raise fail(where, f"an object, or an array of {count}", item)
        return super()._map(item, kind, where)

    def _made_map(self, kind: Keyed, entries: dict[Value, Value], where: str) -> Value:
        is_whole = _are_whole(entries.values())
        if isinstance(kind, types.DictType):  # A key that is left out is absent.
            if not is_whole:
                raise TraceError(f"{where}: expected a dict with whole values")
            return CLASSES[kind.name].of(entries)
        if is_whole and len(entries) == types.cardinality(kind.key):
            return settled(FrozenMap(entries))
        return FieldsPattern(tuple((key, _pattern(x)) for key, x in entries.items()), None)

    def _collection(self, item: Json, kind: types.Collection, where: str) -> Value:
        part = self._part(item, kind, where) if isinstance(item, dict) else None
        return part or super()._collection(item, kind, where)

    def _made_collection(self, kind: types.Collection, items: Collection[Value], where: str) -> Any:
        if isinstance(kind, types.SeqType):
            return settled(tuple(items))
        is_bag = isinstance(kind, types.BagType)
        return settled(FrozenBag(Counter(items)) if is_bag else frozenset(items))

    def _part(self, item: dict[str, Json], kind: types.Collection, where: str) -> Pattern | None:
        """The pattern of a partly logged collection, or None if it is logged in full."""
        if isinstance(kind, types.SeqType) and item and item.keys() <= {"length", "last"}:
            length = table.integer(item.get("length"))
            if length is None and "length" in item:
                raise fail(f"{where}, length", "an integer", item["length"])
            last = None
            if "last" in item:
                last = self.read(item["last"], kind.element, f"{where}, last")
            return SequenceEndPattern(length, last)
        if not isinstance(kind, types.SeqType) and item.keys() in ({"includes"}, {"adds"}):
            ((key, items),) = item.items()
            if (elements := table.elements(items)) is None:
                raise fail(where, "an array", items)
            told = (
                self.read(element, kind.element, f"{where}, element {number}")
                for number, element in enumerate(elements)
            )
            return SubsetPattern(tuple(told), added=key == "adds")
        return None
