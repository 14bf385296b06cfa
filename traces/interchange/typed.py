"""Reads JSON by a type of the IR and the table of spellings, for logs and for imported traces."""

from __future__ import annotations

import contextlib
from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from functools import partial
from typing import Any

from quorate.language.ir import types
from quorate.language.ir.capacity import admits
from quorate.language.ir.dicts import is_ordered
from quorate.language.ir.unions import INFINITY, content, family, is_variant
from quorate.language.schema.recursive_records import require_capacity
from quorate.language.spellings import table
from quorate.language.spellings.ambiguities import Ambiguities, Likeness, Reading, likeness
from quorate.language.values.core import Node, Text, Value
from quorate.language.values.universe import Universe
from quorate.support.suggestions import brief

from ..itf.values import Json, fail, scalar
from ..trace import TraceError

_SCALARS = types.BoolType, types.IntType, types.EnumType, types.NodeType
Keyed = types.MapType | types.DictType


def _first_only(payloads: Sequence[Json]) -> Sequence[Json]:
    """A list around a scalar is no part of it."""
    return payloads[:1]


def _integer(item: Json, kind: types.IntType, where: str) -> int:
    number = table.integer(item)
    if number is None:
        raise fail(where, "an integer", item)
    return scalar(number, kind, where)


@types.per_object
def _special_variants(kind: types.UnionType) -> list[types.RecordType]:
    return [variant for variant in kind.variants if is_variant(variant) or variant == INFINITY]


class TypedReader(ABC):
    """Takes items apart. A subclass puts the values together, and decides about missing parts.

    Methods raise TraceError, which begins with `where`.
    """

    def __init__(self, universe: Universe, *bindings: dict[Any, Any]) -> None:
        self.universe = universe
        self.ambiguities = Ambiguities(TraceError, *bindings)
        self._members = types.per_object(self._new_members)
        self._form = types.per_object(self._new_form)
        self._readers: dict[type, Callable[[Json, Any, str], Value]] = {
            types.BoolType: scalar,
            types.IntType: _integer,
            types.EnumType: self._member,
            types.NodeType: lambda item, kind, where: self._node(item, kind.sort, where),
            types.OptionType: lambda item, kind, where: self._option(item, kind.inner, where),
            types.RecordType: self._record,
            types.UnionType: self._union,
            types.MapType: self._map,
            types.DictType: self._map,
            types.SetType: self._collection,
            types.SeqType: self._collection,
            types.BagType: self._collection,
        }

    def value(self, item: Json, kind: types.Type, where: str) -> Value:
        """The value of a type that an item stands for."""
        return self._readers[type(kind)](item, kind, where)

    # --- The parts that a subclass provides ---

    @abstractmethod
    def _node(self, item: Json, sort: types.NodeSort, where: str) -> Node:
        """The node for an item."""

    @abstractmethod
    def _made_record(self, kind: types.RecordType, fields: dict[str, Value], where: str) -> Value:
        """A record of some or all of its fields."""

    @abstractmethod
    def _made_map(self, kind: Keyed, entries: dict[Value, Value], where: str) -> Value:
        """A map of some or all of its entries."""

    @abstractmethod
    def _made_collection(self, kind: types.Collection, items: Collection[Value], where: str) -> Any:
        """A set or a sequence of a list, or a bag of a `Counter`."""

    def _element(self, item: Json, kind: types.Type, where: str) -> Value:
        """A key, or an element of a collection."""
        return self.value(item, kind, where)

    def _preferred(self, readings: Sequence[Any]) -> Sequence[Any]:
        """The readings of a member, a payload or a key, with the one to take first."""
        return readings

    def _aliases(self, kind: types.EnumType) -> Mapping[str, Value]:
        """Other names of members."""
        return {}

    def _exported(self, kind: types.RecordType) -> Mapping[str, str] | None:
        """Other names of fields."""
        return None

    def _repeated(self, key: Value, earlier: Value, value: Value, where: str) -> None:
        """Take note of a key that occurs again. Its last value counts."""
        self.ambiguities.put({key: earlier}, key, value, where)

    # --- Names and options ---

    def _new_members(self, kind: types.EnumType) -> table.Members:
        members = [self.universe.member(kind.name, name) for name in kind.members]
        return table.Members(members, self._aliases(kind))

    def _member(self, item: Json, kind: types.EnumType, where: str) -> Value:
        if readings := self._members(kind).readings(item):
            return self.ambiguities.first(item, self._preferred(readings), where)
        if types.is_string(kind) and isinstance(item, str) and admits(kind.members, item):
            return Text(item)
        raise fail(where, "one of " + ", ".join(kind.members), item)

    def _option(self, item: Json, inner: types.Type, where: str) -> Value:
        if table.is_none(item):
            return None
        is_scalar = isinstance(inner, _SCALARS)
        records = inner.variants if isinstance(inner, types.UnionType) else [inner]
        names = [] if is_scalar else [x.name for x in records if isinstance(x, types.RecordType)]
        preferred = _first_only if is_scalar else self._preferred
        return self.ambiguities.option(
            item, lambda content: self.value(content, inner, where), where, preferred, names
        )

    # --- Records ---

    def _new_form(self, kind: types.RecordType) -> table.RecordForm:
        names = [name for name, _ in kind.fields]
        if types.is_tuple(kind):
            return table.RecordForm("", names)
        return table.RecordForm(kind.name, names, self._exported(kind))

    def _record(self, item: Json, kind: types.RecordType, where: str) -> Value:
        form = self._form(kind)
        if readings := form.readings(item):
            read = partial(self._fields, kind=kind, where=where)
            return self.ambiguities.choose(item, self._preferred(readings), read, where)
        if not form.name:
            raise fail(where, f"an array of {len(form.fields)}", item)
        allowed = f"fields among {', '.join(form.fields)}" if form.fields else "no fields"
        raise fail(f"{where}, {kind.name}", f"an object with {allowed}", item)

    def _fields(self, given: table.Fields, kind: types.RecordType, where: str) -> Value:
        fields = {
            name: self.value(given[name], inner, f"{where}.{name}")
            for name, inner in kind.fields
            if name in given
        }
        return self._made_record(kind, fields, where)

    def _union(self, item: Json, kind: types.UnionType, where: str) -> Value:
        special = _special_variants(kind)
        if not special:
            return self._variant(item, kind.variants, where)
        if INFINITY in special and table.is_infinity(item):
            return self._fields({}, INFINITY, where)
        plain = list(filter(is_variant, special))
        if plain and not (table.is_variant(item) or table.tagged(item, "real") is not item):
            with contextlib.suppress(TraceError):
                return self._mixed(item, kind, plain, where)
        try:
            return self._variant(item, kind.variants, where)
        except TraceError:
            if plain:
                with contextlib.suppress(TraceError):
                    return self._mixed(item, kind, plain, where)
            raise

    def _mixed(
        self, item: Json, kind: types.UnionType, plain: list[types.RecordType], where: str
    ) -> Value:
        """Read an item as one of the plain variants of a union, or as a record. See NOTE(mixed)."""
        records = [variant for variant in kind.variants if not is_variant(variant)]

        def read(variant: types.RecordType | None) -> Value:
            if variant is None:
                return self._variant(item, records, where)
            if family(content(variant)):
                return self._fields({"real": item}, variant, where)
            return self.value(item, content(variant), where)

        # An exact name is no string. Trying it as one would make a type of strings grow.
        named = [variant for variant in plain if not types.is_string(content(variant))]
        if isinstance(item, str) and named:
            with contextlib.suppress(TraceError):
                for reading in self.ambiguities.fitting(item, named, read, where):
                    if likeness(item, reading.value) is Likeness.EXACT:
                        return self.ambiguities.keep(reading)
        # A list is a collection before it is a record, and an object is a record before a map.
        options: list[types.RecordType | None] = [*plain]
        if records:
            options.insert(0 if isinstance(item, dict) else len(options), None)
        found = self.ambiguities.fitting(item, options, read, where)
        found.sort(key=lambda reading: likeness(item, reading.value))
        return self._one_of(item, found) or self.ambiguities.take(item, found, where)

    def _one_of(self, item: Json, found: Sequence[Reading[types.RecordType | None]]) -> Value:
        """Something that stands for several readings at once, if the subclass has that."""
        return None

    def _variant(self, item: Json, variants: Sequence[types.RecordType], where: str) -> Value:
        kinds = {self._form(variant): variant for variant in variants}

        def read(reading: tuple[table.RecordForm, table.Fields]) -> Value:
            return self._fields(reading[1], kinds[reading[0]], where)

        errors = []
        for group in filter(None, table.variants(item, list(kinds))):
            try:
                found = self.ambiguities.fitting(item, group, read, where)
            except TraceError as error:
                errors.append(error)
                continue
            if len({reading.candidate[0] for reading in found}) == 1:
                return self.ambiguities.take(item, self._preferred(found), where)
            errors.clear()
            break
        names = ", ".join(variant.name for variant in variants)
        unknown = fail(where, f'{{"tag": ..., "value": ...}} with one of {names}', item)
        raise errors[0] if errors else unknown

    # --- Collections ---

    def _map(self, item: Json, kind: Keyed, where: str) -> Value:
        read = partial(self._map_of, item, kind, where)
        if is_ordered(kind) and (pairs := table.ordered_entries(item)) is not None:
            return read(pairs)
        if (pairs := table.entries(item)) is not None:
            return read(pairs)
        pairs = table.listed_entries(item)
        if pairs is None or (pairs and isinstance(kind.key, types.EnumType)):
            raise fail(where, "an object, or a map", item)
        readings = table.numberings(pairs) if isinstance(kind.key, types.IntType) else [pairs]
        return self.ambiguities.choose(item, readings, read, where)

    def _map_of(self, item: Json, kind: Keyed, where: str, pairs: table.Pairs) -> Value:
        return self._made_map(kind, self._entries(item, pairs, kind.key, kind.value, where), where)

    def _entries(
        self, item: Json, pairs: table.Pairs, keys: types.Type, values: types.Type, where: str
    ) -> dict[Value, Value]:
        is_object = isinstance(item, dict) and "#map" not in item
        entries: dict[Value, Value] = {}
        for name, part in pairs:
            place = f"{where}[{brief(str(name))}]"
            key = self._key(name, keys, place, is_in_object=is_object)
            value = self.value(part, values, place)
            if key in entries:
                self._repeated(key, entries[key], value, where)
            entries[key] = value
        return entries

    def _key(self, name: Json, kind: types.Type, where: str, *, is_in_object: bool) -> Value:
        readings = table.keys(name)
        if len(readings) == 1 or types.is_string(kind):
            return self._element(name, kind, where)
        if isinstance(kind, types.IntType | types.BoolType):
            return self._element(readings[1], kind, where)
        if is_in_object and not isinstance(kind, _SCALARS):
            readings = self._preferred(readings)
        read = partial(self._element, kind=kind, where=where)
        found = self.ambiguities.fitting(name, readings, read, where)
        if is_in_object and isinstance(kind, types.UnionType):
            self.ambiguities.note_keys(name, [reading.value for reading in found], where)
        return self.ambiguities.keep(found[0])

    def _collection(self, item: Json, kind: types.Collection, where: str) -> Value:
        require_capacity(kind)
        is_sequence = isinstance(kind, types.SeqType)
        items: Collection[Json] | None = item
        if type(item) is not list:
            items = table.sequence(item) if is_sequence else table.elements(item)
        if isinstance(kind, types.BagType) and items is None:
            return self._counted(item, table.entries(item), kind, where)
        if items is None:
            raise fail(where, "an array", item)
        if is_sequence and items is not item and table.is_unordered(item):
            self.ambiguities.note(item, "as a sequence in this order", where)
        values = [
            self._element(part, kind.element, f"{where}, element {number}")
            for number, part in enumerate(items)
        ]
        is_bag = isinstance(kind, types.BagType)
        return self._made_collection(kind, Counter(values) if is_bag else values, where)

    def _counted(
        self, item: Json, pairs: table.Pairs | None, kind: types.BagType, where: str
    ) -> Value:
        """A bag of its elements and their numbers of copies."""
        if pairs is None:
            raise fail(where, "an array, or a map to numbers of copies", item)
        counts: Counter[Value] = Counter()
        for pair in pairs:
            counts.update(
                self._entries(item, [pair], kind.element, types.IntType(0, kind.copies), where)
            )
        return self._made_collection(kind, +counts, where)
