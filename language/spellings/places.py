"""The declared types of a place in a value, which say what else a matching item could mean."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from enum import Enum
from functools import cache, cached_property, partial
from itertools import repeat
from typing import TYPE_CHECKING, Any

from ..collections.collections import Bag
from ..cpython.declared_types import (
    ANYTHING,
    DeclaredCollection,
    DeclaredEnum,
    DeclaredInt,
    DeclaredMap,
    DeclaredRecord,
    DeclaredStr,
    DeclaredType,
    DeclaredUnion,
    variants_of,
)
from ..values.core import FrozenBag, Node, Value
from ..values.tuples import field_names, has_fields, is_record_class, is_row
from . import table
from .ambiguities import Likeness, are_same, likeness, shown

if TYPE_CHECKING:
    from ..cpython.program import SpecProgram

_DEEPEST = 4
"""The levels of an item that can rule a type out. Its readings multiply with each."""
_PART_WORDS = {"includes", "adds", "length", "last"}
"""The keys with which a log gives a part of a collection."""
_FIELD_NAMES = DeclaredUnion(())  # They are as they are, and have no other readings.
SCALARS = int, str, float, Enum, Node, type(None)
"""The classes of values without parts."""


class Place:
    """A variable, an argument, a result, or a part of one.

    If no type is declared, it may hold any of the `classes`: the spec's own, and those of JSON.
    """

    def __init__(
        self, kinds: Iterable[DeclaredType], classes: Callable[[], Sequence[DeclaredType]] = tuple
    ) -> None:
        self._declared = list(dict.fromkeys(variants_of(kinds)))
        self._classes = classes
        self.is_undeclared = ANYTHING in self._declared
        self._by_class: dict[type, tuple[list[DeclaredType], list[DeclaredType]]] = {}
        self._inner: dict[tuple[DeclaredType, ...], Place] = {}
        self._members: dict[DeclaredEnum, table.Members | None] = {}

    @classmethod
    def within(cls, program: SpecProgram) -> Place:
        """The place of a whole spec, from which `of` makes the others."""
        return cls((), cache(partial(_classes_of, program)))

    def of(self, *kinds: DeclaredType) -> Place:
        """A place of the same spec that may hold a value of any of some types."""
        if kinds not in self._inner:
            self._inner[kinds] = Place(kinds, self._classes)
        return self._inner[kinds]

    @cached_property
    def _variants(self) -> list[DeclaredType]:
        others = variants_of(self._classes()) if self.is_undeclared else ()
        return list(dict.fromkeys([*self._declared, *others]))

    def _split(self, value: Value) -> tuple[list[DeclaredType], list[DeclaredType]]:
        """The variants that hold values of this one's class, and the others."""
        if type(value) not in self._by_class:
            own = [kind for kind in self._variants if _holds(kind, value)]
            others = [kind for kind in self._variants if kind not in own and kind is not ANYTHING]
            if isinstance(value, tuple):  # A named tuple is equal to the plain one.
                others = [kind for kind in others if not _holds(kind, ())]
            if not own or (self.is_undeclared and not _is_record(value)):
                own.append(ANYTHING)
            self._by_class[type(value)] = own, others
        return self._by_class[type(value)]

    # --- The parts of a value that is in this place ---

    def of_part(self, value: Value, key: Any = None) -> Place:
        """The place of a field, an element, or the value of a key."""
        if not self._declared:
            return self
        return self.of(*(_part_type(kind, key) for kind in self._split(value)[0]))

    def of_elements(self, value: Sequence[Value]) -> Iterable[Place]:
        """The places of the elements of a sequence or a tuple, in order."""
        if self._declared and any(type(kind) is DeclaredRecord for kind in self._split(value)[0]):
            return (self.of_part(value, index) for index in range(len(value)))
        return repeat(self.of_part(value))

    def of_keys(self, value: Value) -> Place:
        """The place of the keys of a map, or of the elements of a bag."""
        if not self._declared:
            return self
        return self.of(*map(_key_type, self._split(value)[0]))

    def has_dict(self, value: Value) -> bool:
        """True for a mapping whose keys may be absent, unlike those of a `Map` or a `TypedDict`."""
        if not self._declared or not isinstance(value, Mapping):
            return False
        return not any(map(_has_fixed_keys, self._split(value)[0]))

    # --- Other readings ---

    def rival(self, item: Any, value: Value) -> str:
        """Another reading of an item that is as literal as a value that it matches, or else ""."""
        if table.tagged(item, "any_of") is not item:  # Each option has had its own rivals.
            return ""
        if not self._declared or value is None or isinstance(value, float):
            return ""  # None has only exact spellings, and no annotation tells a float apart.
        for kind in self._split(value)[1]:
            for distance, reading in self._readings(item, kind, _DEEPEST):
                if distance <= _distance(item, value) and not are_same(reading, value):
                    return _described(reading)
        return ""

    def may_hold(self, item: Any, depth: int = _DEEPEST) -> bool:
        """False if an item is surely no value of this place, nor a log's pattern for one."""
        if self.is_undeclared or depth == 0 or table.tagged(item, "any_of") is not item:
            return bool(self._declared)
        return any(
            next(self._readings(content, kind, depth), None)
            for content in (item, *(x for x in table.contents(item) if x is not item))
            for kind in self._declared
        )

    def _readings(
        self, item: Any, kind: DeclaredType, depth: int
    ) -> Iterator[tuple[Likeness, Value | DeclaredType]]:
        """The values of a type for an item. The type itself stands for one that has parts."""
        match kind:
            case DeclaredInt() if (number := table.integer(item)) is not None:
                yield Likeness.EXACT, number
            case DeclaredStr() if isinstance(item, str):
                yield Likeness.TEXT, item
            case DeclaredEnum():
                yield from self._member_readings(item, kind)
            case DeclaredRecord() if item is not None:
                fields = _fields_of(kind)
                name = "" if kind.cls is tuple else kind.cls.__name__
                for distance, given in _record_readings(item, name, tuple(fields)):
                    if self._may_fill(((fields[key], x) for key, x in given.items()), depth):
                        yield distance, kind
            case DeclaredCollection() if (items := table.elements(item)) is not None:
                if self._may_fill(zip(repeat(kind.element), items), depth):
                    yield Likeness.USUAL, kind
            case DeclaredCollection(cls) if isinstance(item, Mapping):
                if cls is Bag or (item and item.keys() <= _PART_WORDS):
                    yield Likeness.USUAL, kind
            case DeclaredMap():
                is_object = table.entries(item) is not None
                forms = table.entries, table.ordered_entries, table.listed_entries
                if any(self._may_be_entries(form(item), kind, depth) for form in forms):
                    yield Likeness.USUAL if is_object else Likeness.FOREIGN, kind

    def _member_readings(self, item: Any, kind: DeclaredEnum) -> Iterator[tuple[Likeness, Value]]:
        if kind not in self._members:
            plain = [member for member in kind.members if not isinstance(member, Node | None)]
            self._members[kind] = table.Members(plain) if plain else None
        members = self._members[kind]
        for member in members.readings(item) if members else ():
            yield likeness(item, member), member
        for member in kind.members:
            if member is None and table.is_none(item):
                yield Likeness.EXACT, None
            elif isinstance(member, Node) and table.is_model_value(item, member.name):
                yield likeness(item, member), member
            elif isinstance(member, Node) and type(item) in (int, str):  # as an alias
                yield Likeness.FOREIGN, member

    def _may_fill(self, parts: Iterable[tuple[DeclaredType, Any]], depth: int) -> bool:
        return all(self.of(kind).may_hold(part, depth - 1) for kind, part in parts)

    def _may_be_entries(self, pairs: table.Pairs | None, kind: DeclaredMap, depth: int) -> bool:
        if pairs is None:
            return False
        keys = self.of(kind.key)
        has_keys = all(any(keys.may_hold(x, depth - 1) for x in table.keys(k)) for k, _ in pairs)
        return has_keys and self._may_fill(((kind.value, part) for _, part in pairs), depth)


def _classes_of(program: SpecProgram) -> list[DeclaredType]:
    known = program.reach.by_name().values()
    own = [cls for cls in known if issubclass(cls, Enum) or is_record_class(cls)]
    return [program.hints.read(cls) for cls in (None, int, bool, str, list, Node, *own)]


def _fields_of(kind: DeclaredRecord) -> Mapping[Any, DeclaredType]:
    try:
        return kind.fields
    except ValueError:  # The class is for another spec, whose parameters its bounds name.
        return dict.fromkeys(field_names(kind.cls), ANYTHING)


def _is_record(value: Value) -> bool:
    return hasattr(value, "_asdict") if is_row(value) else has_fields(value)


def _holds(kind: DeclaredType, value: Value) -> bool:
    """True if a type is that of the values of one class. A list is any kind of collection."""
    is_collection = isinstance(value, tuple | frozenset | FrozenBag) and not _is_record(value)
    match kind:
        case DeclaredInt():
            return type(value) is int
        case DeclaredStr():
            return isinstance(value, str) and not isinstance(value, Enum)
        case DeclaredEnum(members):
            return set(map(type, members)) == {type(value)}
        case DeclaredRecord() if kind.cls is tuple:
            return is_collection
        case DeclaredRecord() if not issubclass(kind.cls, dict):
            return bool(kind.cls.__name__ == type(value).__name__)
        case DeclaredRecord() | DeclaredMap():
            return isinstance(value, Mapping) and not is_collection
    return is_collection and isinstance(kind, DeclaredCollection)


def _has_fixed_keys(kind: DeclaredType) -> bool:
    return isinstance(kind, DeclaredRecord) or (isinstance(kind, DeclaredMap) and kind.is_library)


def _part_type(kind: DeclaredType, key: Any) -> DeclaredType:
    if isinstance(kind, DeclaredRecord):
        return _fields_of(kind).get(key, ANYTHING)
    return kind.element if isinstance(kind, DeclaredCollection) else kind.inner(key)


def _key_type(kind: DeclaredType) -> DeclaredType:
    if isinstance(kind, DeclaredRecord):
        return _FIELD_NAMES
    return kind.key if isinstance(kind, DeclaredMap) else _part_type(kind, None)


def _record_readings(
    item: Any, name: str, fields: tuple[Any, ...]
) -> Iterator[tuple[Likeness, table.Fields]]:
    """A variant is exact, and a record without its name is usual only with all of its fields."""
    form = table.record_form(name, fields)
    if table.tagged(item, "#map") is not item:
        item = {str(key): part for key, part in table.entries(item) or ()}
    for given in [] if isinstance(item, str) else form.named(item):
        yield Likeness.EXACT if table.is_variant(item) else Likeness.USUAL, given
    for given in form.unnamed(item):
        is_whole_object = isinstance(item, Mapping) and item.keys() and len(item) == len(fields)
        yield Likeness.USUAL if is_whole_object or not name else Likeness.FOREIGN, given


def _distance(item: Any, value: Value) -> Likeness:
    if isinstance(value, SCALARS) or not _is_record(value):
        return likeness(item, value)
    readings = _record_readings(item, type(value).__name__, field_names(value))
    return min((distance for distance, _ in readings), default=Likeness.FOREIGN)


def _described(reading: Value | DeclaredType) -> str:
    if isinstance(reading, DeclaredRecord | DeclaredCollection | DeclaredMap):
        return f"of type {reading.cls.__name__}"
    return shown(reading)


NOWHERE = Place(())
"""The place of a value whose spec has no types, as in TLA+. It knows no other readings."""
