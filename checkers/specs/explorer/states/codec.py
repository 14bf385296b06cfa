"""Packing states of frozen values into words, and back: the layouts, read from Python."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from quorate.language.ir import types
from quorate.language.ir.nodes import Variable
from quorate.language.values.boxes import BoxedCollection
from quorate.language.values.core import FrozenBag, FrozenMap, State, Value, order_key
from quorate.language.values.domains import values_of
from quorate.language.values.enums import name_of
from quorate.language.values.tuples import field_value
from quorate.language.values.universe import Universe

from .layout import (
    TAG,
    VALUE,
    WORD,
    ArrayLayout,
    BitLayout,
    FieldPosition,
    NullableLayout,
    StateLayout,
    StructLayout,
    ValueLayout,
)

_KEPT = 1 << 14  # decoded values


class StateCodec:
    """Packs and unpacks states; the values are those of the universe."""

    def __init__(
        self, variables: Sequence[Variable], layout: StateLayout, universe: Universe
    ) -> None:
        self.layout = layout
        self.universe = universe
        self._parts = [layout.parts[variable.name] for variable in variables]
        self._values = ValuePacker(universe)

    def pack(self, state: State) -> tuple[int, ...]:
        """The words of a state, unsigned. Values have to fit their types."""
        words = [0] * self.layout.words
        for part, value in zip(self._parts, state, strict=True):
            self._values.put(words, part, value)
        return tuple(words)

    def unpack(self, words: Sequence[int]) -> State:
        """The state of packed words."""
        plain = [int(word) & (2**WORD - 1) for word in words]
        return tuple(self._values.get(plain, part) for part in self._parts)

    def value(self, words: Sequence[int], variable: str) -> Value:
        """The value of one variable in packed words, which are unsigned."""
        return self._values.get(words, self.layout.parts[variable])


class ValuePacker:
    """Encodes values by layout: small ones to a bit field, wide ones to a list of words."""

    def __init__(self, universe: Universe) -> None:
        self._universe = universe
        self._names = {made: name for name, made in universe.records.items()}
        self._domains: dict[types.Type, list[Value]] = {}
        self._ranks: dict[types.Type, dict[Value, int]] = {}
        self._known: dict[tuple[int, ...], tuple[Value, ValueLayout]] = {}
        """Values by the `id` of their layout, which is kept alive here, and their words."""

    def domain(self, kind: types.Type) -> list[Value]:
        """All values of a small type, in canonical order."""
        if kind not in self._domains:
            self._domains[kind] = list(values_of(kind, self._universe))
        return self._domains[kind]

    def _rank(self, kind: types.Type) -> dict[Value, int]:
        if kind not in self._ranks:
            self._ranks[kind] = {value: i for i, value in enumerate(self.domain(kind))}
        return self._ranks[kind]

    # To words

    def listed(self, layout: ValueLayout, values: Iterable[Value]) -> list[int]:
        """The words of values, one after the other; a small value has a word of its own."""
        if layout.small:
            return [self.code(layout, value) for value in values]
        return [word for value in values for word in self._words(layout, value)]

    def put(self, words: list[int], part: FieldPosition, value: Value) -> None:
        """Write a value where a part is; those bits are zero."""
        layout = part.layout
        if layout.small:
            words[part.word] |= self.code(layout, value) << part.shift
            return
        for index, word in enumerate(self._words(layout, value)):
            words[part.word + index] |= word

    def code(self, layout: ValueLayout, value: Value) -> int:
        """The bit field of a value of a small type."""
        match layout.kind:
            case types.IntType(low):
                return int(value) - int(low)
            case types.EnumType(_, members):
                return members.index(name_of(value))
            case types.NodeType():
                return int(value.index)
            case types.BoolType():
                return int(value)
        if isinstance(layout, NullableLayout):
            return 0 if value is None else 1 + self.code(layout.inner, value)
        return self._words(layout, value)[0]

    def _words(self, layout: ValueLayout, value: Value) -> list[int]:
        words = [0] * layout.size
        match layout:
            case BitLayout(kind=types.SetType(element)):
                ranks = self._rank(element)
                mask = sum(1 << ranks[member] for member in value)
                return [mask >> (WORD * i) & (2**WORD - 1) for i in range(layout.size)]
            case StructLayout():
                for part, item in self._filled(layout, value):
                    self.put(words, part, item)
            case ArrayLayout(header=header):
                items = self._items(layout, value)
                if header is not None:
                    words[0] |= len(items) << header.shift
                for index, item in enumerate(items):
                    self.put(words, layout.position(index), item)
        return words

    def _filled(self, layout: StructLayout, value: Value) -> list[tuple[FieldPosition, Value]]:
        """The parts that a value has, with their values."""
        parts = layout.parts
        is_entry = isinstance(value, tuple) and not isinstance(value, BoxedCollection)
        match layout.kind:
            case types.RecordType(_, fields) if is_entry:
                # An entry of a sparse bag: the element and its copies.
                return [(parts[name], item) for (name, _), item in zip(fields, value, strict=True)]
            case types.RecordType(_, fields):
                return [(parts[name], field_value(value, name)) for name, _ in fields]
            case types.OptionType():
                return [] if value is None else [(parts[TAG], True), (parts[VALUE], value)]
            case types.UnionType() as union:
                name = self._names[type(value)]
                return [(parts[TAG], union.tag(name)), (parts[name], value)]
        raise AssertionError(layout)

    def _items(self, layout: ArrayLayout, value: Value) -> list[Value]:
        match layout.kind:
            case types.SeqType():
                return list(value)
            case types.MapType(key, _):
                return [value[item] for item in self.domain(key)]
            case types.SetType():
                return sorted(value, key=order_key)
            case types.BagType(element) if layout.header is None:
                return [value.get(item, 0) for item in self.domain(element)]
        return sorted(value.items(), key=lambda entry: order_key(entry[0]))

    # From words

    def get(self, words: Sequence[int], part: FieldPosition) -> Value:
        """The value where a part is."""
        layout = part.layout
        if layout.small:
            return self.value(layout, words[part.word] >> part.shift & (2**layout.width - 1))
        return self._wide(layout, words[part.word : part.word + layout.words])

    def value(self, layout: ValueLayout, code: int) -> Value:
        """The value of a bit field."""
        match layout.kind:
            case types.IntType(low):
                return code + low
            case types.EnumType(name, members):
                return self._universe.member(name, members[code])
            case types.NodeType(sort):
                return self._universe.nodes[sort.name][code]
            case types.BoolType():
                return bool(code)
        if isinstance(layout, NullableLayout):
            return None if code == 0 else self.value(layout.inner, code - 1)
        return self._wide(layout, [code])

    def of_words(self, layout: ValueLayout, words: Sequence[int]) -> Value:
        """The value of some words, as `listed` gives them."""
        return self.value(layout, words[0]) if layout.small else self._wide(layout, words)

    def _wide(self, layout: ValueLayout, words: Sequence[int]) -> Value:
        """The value of words. States share most of their parts, so those are decoded once."""
        if (known := self._known.get(key := (id(layout), *words))) is None:
            if len(self._known) >= _KEPT:
                self._known.clear()
            known = self._known[key] = self._decoded(layout, words), layout
        return known[0]

    def _decoded(self, layout: ValueLayout, words: Sequence[int]) -> Value:
        match layout:
            case BitLayout(kind=types.SetType(element)):
                mask = sum(word << (WORD * index) for index, word in enumerate(words))
                domain = self.domain(element)
                return frozenset(domain[i] for i in range(layout.count) if mask >> i & 1)
            case StructLayout():
                return self._struct(layout, words)
            case ArrayLayout(header=header):
                count = layout.count if header is None else self.get(words, header)
                items = [self.get(words, layout.position(index)) for index in range(count)]
                return self._collected(layout, items)
        raise AssertionError(layout)

    def _struct(self, layout: StructLayout, words: Sequence[int]) -> Value:
        parts = layout.parts
        match layout.kind:
            case types.RecordType(name, fields):
                values = [self.get(words, parts[field]) for field, _ in fields]
                return self._universe.maker(name)(*values) if name else tuple(values)
            case types.OptionType():
                return self.get(words, parts[VALUE]) if self.get(words, parts[TAG]) else None
            case types.UnionType(variants):
                return self.get(words, parts[variants[self.get(words, parts[TAG])].name])
        raise AssertionError(layout)

    def _collected(self, layout: ArrayLayout, items: list[Value]) -> Value:
        match layout.kind:
            case types.SeqType():
                return tuple(items)
            case types.MapType(key, _):
                return FrozenMap(zip(self.domain(key), items, strict=True))
            case types.SetType():
                return frozenset(items)
            case types.BagType(element) if layout.header is None:
                counts = zip(self.domain(element), items, strict=True)
                return FrozenBag((key, count) for key, count in counts if count)
        return FrozenBag(items)
