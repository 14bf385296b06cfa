"""The decoders of collections, records and unions."""

from __future__ import annotations

import marshal
from collections import Counter, OrderedDict, deque
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cached_property, lru_cache, partial
from typing import Any

from quorate.support.suggestions import brief, suggestion

from ...collections.collections import Bag, Map, Seq, Set
from ...collections.frozen import EmptyCollection, FrozenSeq, FrozenSet, UniformMap
from ...cpython.declared_types import DeclaredCollection, DeclaredMap
from ...cpython.library import is_frozen
from ...cpython.views import object_view
from ...spellings import table
from ...spellings.ambiguities import Likeness, Reading, likeness
from ...values.core import FrozenBag, FrozenMap, Node, Text, Value, order_key
from ...values.frozen_dicts import OrderedItems
from ...values.reported import UNKNOWN, Unknown, has_unknown
from ...values.tuples import Row, assembled
from .live import Hidden, LiveMap, LiveSeq, LiveSet, PartialMap, PartialRecord, PartialSeq
from .protocol import WrongReport
from .scalars import (
    Decoder,
    IntDecoder,
    MemberDecoder,
    NodeDecoder,
    PayloadDecoder,
    UpperBound,
    VariableContext,
)

ORDERED = list, tuple, Seq, deque, EmptyCollection
UNORDERED = set, frozenset, Set
_JSON = str, int, float, list, dict, type(None)
_NAMED = NodeDecoder, MemberDecoder
_MOST_REMEMBERED = 4096


def _is_partial(objects: Iterable[object]) -> bool:
    return Hidden in map(type, objects)


class CachingDecoder(Decoder):
    """Remembers its results, so equal reports give one object, which is quick to compare."""

    is_own_object = False

    def __init__(self, context: VariableContext) -> None:
        super().__init__(context)
        self._values: dict[bytes, Value] = {}

    def begin(self) -> None:
        """See `Decoder`."""
        self._values.clear()
        self.objects.clear()

    def decode(self, report: Any) -> Value:
        """See `Decoder`."""
        try:
            key = marshal.dumps(report, 2)  # Later versions also write which objects are shared.
        except ValueError:
            return super().decode(report)
        value = self._values.get(key)
        if value is None:
            if len(self._values) > _MOST_REMEMBERED:
                self._values.clear()
            guesses = self.context.ambiguities.guesses
            value = super().decode(report)
            if self.context.ambiguities.guesses == guesses:  # A note may yet be taken back.
                self._values[key] = value
        return value

    def live(self, value: Value, *, private: bool) -> Any:
        """See `Decoder`."""
        if private:
            return super().live(value, private=True)
        if known := self.objects.get(id(value)):
            return known[1]
        if len(self.objects) > _MOST_REMEMBERED:
            self.objects.clear()
        unknowns = self.context.unknowns_made
        made = super().live(value, private=False)
        if self.context.unknowns_made == unknowns:  # Lists take an object as equal to itself.
            self.objects[id(value)] = value, made
        return made


class _CollectionDecoder(CachingDecoder):
    """Null is an empty collection, since that is how Go writes one."""

    def __init__(
        self, context: VariableContext, declared: DeclaredCollection, element: Decoder
    ) -> None:
        super().__init__(context)
        self.element = element
        self._cls = declared.cls
        self.bound = UpperBound(context, declared.most, declared.written_bound)

    def _elements(self, report: Any, spelled: Callable[[Any], Any]) -> list[Value]:
        items = report if isinstance(report, ORDERED) else spelled(report)
        if items is None:
            raise self.wrong(report)
        values: list[Value] = []
        try:
            values.extend(map(self.element.decode, items))
        except WrongReport as error:
            raise error.inside(f"[{len(values)}]") from None
        self.bound.cover(len(values))
        return values

    def _has_unknown(self, values: Iterable[Value]) -> bool:
        return self.context.may_have_unknown and any(map(has_unknown, values))

    def blank(self) -> Value:
        return self.decode(None)


class SequenceDecoder(_CollectionDecoder):
    """Sequences."""

    expected = "a list"

    def _decode(self, report: Any) -> Value:
        if type(report) is not list and table.is_unordered(report):
            if type(report) is not dict:  # Python's set has no order that could be meant.
                raise self.wrong(report)
            self.context.ambiguities.note(report, "as a sequence in this order")
        return FrozenSeq(self._elements(report, table.sequence))

    def _live(self, value: Value, *, private: bool) -> Any:
        if self.context.may_have_unknown or not self.element.is_own_object:
            value = [self.element.live(item, private=private) for item in value]
            if _is_partial(value):
                return PartialSeq(value)
        return LiveSeq(value) if self._cls is Seq else self._cls(value)


class SetDecoder(_CollectionDecoder):
    """Sets. One with an unknown element is unknown as a whole."""

    expected = "a set or a list"

    def __init__(
        self, context: VariableContext, declared: DeclaredCollection, element: Decoder
    ) -> None:
        super().__init__(context, declared, element)
        self._in_order = lru_cache(maxsize=64)(partial(sorted, key=order_key))
        self._decoded: set[Value] = set()

    def begin(self) -> None:
        """See `Decoder`."""
        super().begin()
        self._decoded.clear()

    def _decode(self, report: Any) -> Value:
        known: set[Value] = set()
        if isinstance(report, Set):  # A rule has added a few elements to a long history.
            known = report._items & self._decoded
            report = report._items - known
        values = self._elements(report, table.elements)
        if self._has_unknown(values):
            return UNKNOWN
        self._decoded.update(values)
        self.bound.cover(len(known) + len(values))
        return FrozenSet(known.union(values))

    def _live(self, value: Value, *, private: bool) -> Any:
        return LiveSet(value, self._in_order) if self._cls is Set else self._cls(value)

    def is_unchanged(self, private: Any, value: Value) -> bool:
        """See `Decoder`."""
        return type(private) is LiveSet and private._items == value


class BagDecoder(_CollectionDecoder):
    """Bags, from a list with repeats or from a map to the numbers of copies."""

    expected = "a list, or a map to numbers of copies"

    def _decode(self, report: Any) -> Value:
        pairs = pairs_of(report.frozen() if isinstance(report, Bag) else report)
        if pairs is None or table.elements(report) is not None:
            counts = dict(Counter(self._elements(report, table.elements)))
        else:
            counts = {}
            for name, copies in pairs:
                element = self.element.decode_key(name)
                self.context.ambiguities.put(counts, element, self._copies(report, copies))
        return UNKNOWN if self._has_unknown(counts) else FrozenBag(+Counter(counts))

    def _copies(self, report: Any, copies: Any) -> int:
        count = table.node_number(copies)
        if count is None or count < 0:
            raise self.wrong(report)
        return count

    def _live(self, value: Value, *, private: bool) -> Any:
        bag: Bag[Any] = Bag()
        bag._items = dict(value.items())
        return bag


def pairs_of(report: Any) -> table.Pairs | None:
    """The entries of a map, which may also be the library's; None for anything else."""
    is_library = type(report) is not dict and isinstance(report, Map)
    return list(report.items()) if is_library else table.entries(report)


class MapDecoder(CachingDecoder):
    """Maps and dicts. In a `Map`, a key that is left out has its initial value."""

    expected = "a map"

    def __init__(
        self,
        context: VariableContext,
        declared: DeclaredMap,
        key: Decoder,
        value: Decoder,
        initial: Any,
    ) -> None:
        """`initial` is the object that the place holds at first, if the spec gives one."""
        super().__init__(context)
        self.value = value
        self._key = key
        self._declared = declared
        self._initial = initial
        self._bound = UpperBound(context, declared.most, declared.written_bound)

    @cached_property
    def keys(self) -> list[Value]:
        """The keys that the type or the initial value names."""
        if self._declared.is_library or isinstance(self._key, NodeDecoder):
            return self._declared.keys
        return [self._key.decode(key) for key in self._initial or ()]

    @cached_property
    def _defaults(self) -> dict[Value, Value]:
        if not self._declared.is_library:
            return {}
        if not self._initial:
            return dict.fromkeys(self.keys, self.value.blank())
        return {key: self.value.decode(self._initial[key]) for key in self.keys}

    @cached_property
    def _default(self) -> Value:
        """The value of the keys beyond the instance."""
        values = set(self._defaults.values())
        return values.pop() if len(values) == 1 else UNKNOWN

    def _decode(self, report: Any) -> Value:
        given: dict[Value, Value] = {}
        has_typed_keys = self._key.has_variants and table.tagged(report, "#map") is not report
        key_of = self._key.decode if has_typed_keys else self._key.decode_key
        for name, item in self._pairs(report):
            try:
                self.context.ambiguities.put(given, key_of(name), self.value.decode(item))
            except WrongReport as error:
                raise error.inside(f"[{brief(str(name))}]") from None
        items = self._defaults | given
        if len(items) > len(self._defaults) and self._default is not UNKNOWN:
            items = {k: v for k, v in items.items() if k in self._defaults or v != self._default}
        self._bound.cover(len(items))
        if self._declared.is_library and len(items) > len(self._defaults):
            items = {key: items[key] for key in sorted(items, key=order_key)}
        return OrderedItems.of(items) if self._declared.cls is OrderedDict else FrozenMap(items)

    def _pairs(self, report: Any) -> Iterable[Any]:
        if (pairs := pairs_of(report)) is not None:
            return pairs
        if report is None or (isinstance(report, ORDERED) and not report):
            return ()
        if isinstance(report, UniformMap):
            return [(key, report.value) for key in self.keys]
        if self._declared.cls is OrderedDict and (pairs := table.ordered_entries(report)):
            return pairs
        if (pairs := table.listed_entries(report)) is None:
            raise self.wrong(report)
        return self._numbered(report, pairs) if pairs else ()

    def _numbered(self, report: Any, listed: table.Pairs) -> Iterable[Any]:
        """A list has a value for each node or each key of a `Map`. A dict's keys count from 1."""
        is_by_number = isinstance(self._key, IntDecoder)
        if is_by_number and not self._declared.is_library:
            if self._declared.key.has(0):
                self.context.ambiguities.note(report, "with keys from 1, but they may begin at 0")
            return listed
        if (is_by_number or isinstance(self._key, NodeDecoder)) and len(listed) == len(self.keys):
            return zip(self.keys, (item for _, item in listed), strict=True)
        raise self.wrong(report)

    def _live(self, value: Value, *, private: bool) -> Any:
        items = value.copy()
        is_partial = False
        may_be_partial = self.context.may_have_unknown or Unknown in map(type, items.values())
        if may_be_partial or not self.value.is_own_object:
            items = {key: self.value.live(item, private=private) for key, item in value.items()}
            is_partial = _is_partial(items.values())
        if self._declared.is_library:
            items = LiveMap(items)
            items.default = partial(self.value.live, self._default, private=private)
            items.keeps = private
        else:
            items = self._declared._dict(items, self._initial)
        return PartialMap(items) if is_partial else items

    def is_unchanged(self, private: Any, value: Value) -> bool:
        """See `Decoder`."""
        if type(private) is not LiveMap or type(value) is not FrozenMap:
            return False
        items = value.copy()
        return list(private) == list(items) and all(
            map(self.value.is_unchanged, private.values(), items.values())
        )

    def blank(self) -> Value:
        """The map without any reported key."""
        return self.decode(None)


class RecordDecoder(CachingDecoder):
    """Records and tuples: from a mapping, a list of all fields, or an object with the fields."""

    def __init__(
        self, context: VariableContext, cls: Any, fields: Callable[[], dict[Any, Decoder]]
    ) -> None:
        super().__init__(context)
        self.cls = cls
        self._fields = fields
        self.is_own_object = hasattr(cls, "__quorate_record__")

    @cached_property
    def fields(self) -> dict[Any, Decoder]:
        """The decoders by name or position. They are made late, since a class may recur."""
        return self._fields()

    @cached_property
    def expected(self) -> str:  # type: ignore[override]
        """See `Decoder`."""
        if self.cls is tuple:
            return f"a list of {len(self.fields)}"
        return f"{self.cls.__name__}({', '.join(self.fields)})"

    @cached_property
    def form(self) -> table.RecordForm:
        """The spellings of the class."""
        return table.RecordForm("" if self.cls is tuple else self.cls.__name__, self.fields)

    def _decode(self, report: Any) -> Value:
        readings = self._readings(report)
        return self.context.ambiguities.choose(report, readings, partial(self._made, report))

    def _made(self, report: Any, given: table.Fields) -> Value:
        values = {}
        for name, decoder in self.fields.items():
            try:
                values[name] = decoder.decode(given.get(name))
            except WrongReport as error:
                if name not in given:
                    raise self.wrong(report, f"it lacks the field {name!r}") from None
                raise error.inside(f"[{name}]" if self.cls is tuple else f".{name}") from None
        if issubclass(self.cls, dict):
            return FrozenMap({Text(name): value for name, value in values.items()})
        if issubclass(self.cls, tuple) or is_frozen(self.cls):
            return assembled(Row if self.cls is tuple else self.cls, values.values())
        return object_view(self.cls.__name__, values)

    def _readings(self, report: Any) -> list[table.Fields]:
        if type(report) is dict and (readings := self.form.readings(report)):
            return readings
        is_object = type(report).__module__ != "builtins" and not isinstance(report, Mapping | list)
        if is_object and all(hasattr(report, str(name)) for name in self.fields):
            return [{name: getattr(report, name) for name in self.fields}]
        is_library = isinstance(report, ORDERED) and table.row(report) is None
        if readings := self.form.readings(list(report) if is_library else report):
            return readings
        is_named = table.is_variant(report) and self.form.is_name(report["tag"])
        for name in self.form.split(report.get("value") if is_named else report)[1]:
            advice = suggestion(str(name), self.fields)
            raise self.wrong(report, advice or f"there is no field {name!r}")
        if is_object and not is_library and self.cls is not tuple:
            lacking = next(name for name in self.fields if not hasattr(report, str(name)))
            advice = f"it has no attribute {lacking!r}, so report a dict with the expected fields"
            raise self.wrong(report, advice)
        raise self.wrong(report)

    def _live(self, value: Value, *, private: bool) -> Any:
        is_partial = self.context.may_have_unknown and has_unknown(value)
        if self.is_own_object and not is_partial:
            return value
        given = self._readings(value)[0]
        fields = {n: decoder.live(given[n], private=private) for n, decoder in self.fields.items()}
        if is_partial:
            return PartialRecord(self.context.name, self.cls, fields)
        if issubclass(self.cls, dict):
            return fields
        if issubclass(self.cls, tuple):
            return assembled(self.cls, fields.values())
        made = object.__new__(self.cls)
        for name, item in fields.items():
            object.__setattr__(made, name, item)
        return made

    def _live_unknown(self, value: Unknown) -> Any:
        if value == UNKNOWN:
            return Hidden(self.context.name)
        fields = {
            name: decoder.live(Unknown(f"{value}.{name}"), private=True)
            for name, decoder in self.fields.items()
        }
        return PartialRecord(self.context.name, self.cls, fields)


class UnionDecoder(Decoder):
    """Unions and options. A variant is told by ITF's tag, by its class, or by its form."""

    def __init__(
        self, context: VariableContext, variants: Sequence[Decoder], *, is_optional: bool
    ) -> None:
        super().__init__(context)
        self.variants = variants
        self._is_optional = is_optional
        self._records = {v.cls.__name__: v for v in variants if isinstance(v, RecordDecoder)}
        self._records.pop("tuple", None)
        self.has_variants = len(variants) > max(len(self._records), 1)
        self.is_own_object = all(variant.is_own_object for variant in variants)

    @cached_property
    def expected(self) -> str:  # type: ignore[override]
        """See `Decoder`."""
        return " or ".join(variant.expected for variant in self.variants)

    def _decode(self, report: Any) -> Value:
        if not self._is_optional:
            return self._content(report)
        if table.is_none(report):
            return None
        if report == "" and type(self.variants[0]) in _NAMED:
            self._note_empty()
            return None
        return self.context.ambiguities.option(report, self._content, names=self._records)

    def _note_empty(self) -> None:
        """An empty string is surely None only in place of a name, and if it is no value itself."""
        ambiguities = self.context.ambiguities
        first = self.variants[0]
        if rivals := [reading.value for reading in self._readings("")]:
            ambiguities.first("", [None, *rivals])
        elif isinstance(first, MemberDecoder) and not first.names:
            ambiguities.note("", "as None, but may be a value that the spec lacks")

    def _content(self, report: Any) -> Value:
        if variant := self._named(report):
            return variant.decode(report)
        if not (found := self._readings(report)):
            return self._last_resort(report).decode(report)
        return self.context.ambiguities.take(report, found if type(report) in _JSON else found[:1])

    def decode_key(self, report: Any) -> Value:
        """See `Decoder`."""
        readings = table.keys(report)
        if len(readings) == 1 or len(self.variants) == 1:
            return super().decode_key(report)
        found = self.context.ambiguities.fitting(report, readings, self.decode)
        self.context.ambiguities.note_keys(report, [reading.value for reading in found])
        return self.context.ambiguities.keep(found[0])

    def _named(self, report: Any) -> Decoder | None:
        if len(self.variants) == 1:
            return self.variants[0]
        tag = str(report.get("tag")) if type(report) is dict else type(report).__name__
        return self._records.get(tag)

    def _readings(self, report: Any) -> list[Reading[Decoder]]:
        """The readings by the variants that fit, with the one to take first."""
        variants = [variant for variant in self.variants if _may_fit(variant, report)]
        found = self.context.ambiguities.fitting(
            report, variants, lambda variant: variant.decode(report), may_be_none=True
        )
        found = self._told_apart(report, found)
        if len(found) > 1:
            found.sort(key=lambda reading: likeness(report, reading.value) is Likeness.FOREIGN)
        return found

    def _last_resort(self, report: Any) -> Decoder:
        """A payload may be anything, and a number that is nothing else is a node's."""
        for variant in self.variants:
            if isinstance(variant, PayloadDecoder):
                return variant
        nodes = [variant for variant in self.variants if isinstance(variant, NodeDecoder)]
        if len(nodes) != 1 or table.integer(report) is None:
            raise self.wrong(report)
        return nodes[0]

    def _told_apart(self, report: Any, found: list[Reading[Decoder]]) -> list[Reading[Decoder]]:
        """The readings, with no choice left between records."""
        records = {x.candidate.form: x for x in found if isinstance(x.candidate, RecordDecoder)}
        if len(records) < 2:
            return found
        by_place = [x for form, x in records.items() if table.row(report) and form.unnamed(report)]
        if len(by_place) == 1:  # The others would take its first field for their name.
            return [*by_place, *(x for x in found if x is not by_place[0])]
        group = next(filter(None, table.variants(report, list(records))), [])
        if len(forms := {form for form, _ in group}) == 1:
            return [records[forms.pop()]]
        if others := [x for x in found if not isinstance(x.candidate, RecordDecoder)]:
            self.context.ambiguities.note(report, "as no record, but may be one")
            return others
        name = next(iter(records)).name or "..."
        raise self.wrong(report, f'name the variant: {{"tag": "{name}", "value": ...}}')

    def _live(self, value: Value, *, private: bool) -> Any:
        if isinstance(value, int | str | Node | None):
            return value
        variant = self._named(value)
        if variant is None:
            found = self._readings(value)
            variant = found[0].candidate if found else self._last_resort(value)
        return variant.live(value, private=private)

    def blank(self) -> Value:
        """None for an option."""
        return None if self._is_optional else UNKNOWN


def _may_fit(variant: Decoder, report: Any) -> bool:
    """In a union, a number is no node, and an unknown name is no further member."""
    if isinstance(variant, NodeDecoder) and table.integer(report) is not None:
        return False
    if isinstance(variant, MemberDecoder | NodeDecoder):
        return variant.member(report) is not UNKNOWN
    return True
