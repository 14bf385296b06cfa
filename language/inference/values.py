"""Abstract values: all that an expression may evaluate to, as a list of alternatives.

An alternative is the class of a plain value, an `AbstractBox`, or a `KnownObject`. The empty
list means that nothing is known.
"""

from __future__ import annotations

import dataclasses
import types
import typing
from collections import Counter, abc, defaultdict, deque
from collections.abc import Iterable, Mapping
from contextvars import ContextVar
from enum import Enum, EnumMeta
from functools import lru_cache
from itertools import chain, islice
from typing import Any

from quorate.support.annotations import without_aliases

from ..base.caches import depends_on_globals
from ..collections.collections import Bag, Map, Seq, Set
from ..collections.frozen import EmptyCollection, UniformMap
from ..declare import records
from ..declare.declarations import InitialValue
from ..declare.dict_families import family_of
from ..declare.members import AnnotationError, node_class_of
from ..declare.plain_classes import admit_as_record
from ..values.core import Node
from ..values.tuples import field_hints, field_names, is_record_class

Values = list[Any]
NONE = type(None)
UNIONS = (typing.Union, types.UnionType)
DEEPEST = 6
SAMPLED = 1024
_PLAIN = (int, float, str, Enum, Node, NONE)
_CLASSES: dict[Any, type] = {
    **dict.fromkeys((Set, abc.Set), set),
    **dict.fromkeys((Seq, Bag, range, abc.Sequence, abc.Iterable, abc.Collection), list),
    **dict.fromkeys((Map, abc.Mapping, abc.MutableMapping), dict),
}


@dataclasses.dataclass(eq=False)
class KnownObject:
    """A function, class or module."""

    value: Any


@dataclasses.dataclass(eq=False)
class AttributeUsage:
    """The effects of the methods on one attribute of the spec."""

    changed: bool = False
    gains: int = 0  # alternatives that it has got, at any depth
    # The fields without element types that are read through it.
    fields: set[AttributeUsage] = dataclasses.field(default_factory=set)

    def is_changed(self) -> bool:
        """True if a method may change the attribute."""
        return self.changed or any(one.changed for one in self.fields)


@dataclasses.dataclass(eq=False)
class TypeSlot:
    """An attribute, or the elements, keys or values of a collection."""

    held: Values = dataclasses.field(default_factory=list)
    usage: AttributeUsage | None = None  # of the attribute that it is part of
    depth: int = 0
    declared: bool = False
    sought: Values = dataclasses.field(default_factory=list)  # the first thing looked up in it

    def add(self, values: Values, *, declared: bool = False) -> None:
        """Store values. An attribute takes copies, and keeps one box of each form."""
        if self.usage is None:
            self.held = union(self.held, values)
            return
        if (noted := stored_boxes.get()) is not None:
            noted += boxes(values)
        for given in values if self.depth < DEEPEST else ():
            named = isinstance(given, AbstractBox) and given.names
            for record in boxes(self.held) if named else ():
                record.set_fields((name, given.at(name)) for name in given.names)
            fixed = named and self._has_typed_values()
            one = box(given.cls, *entries([given]))[0] if fixed else given
            own = next((held for held in self.held if self._takes(held, one)), None)
            if own is None and (not self.declared or self._is_bare_for(one)):
                own = one
                if isinstance(one, AbstractBox):
                    slots = [TypeSlot([], self.usage, self.depth + 1) for _ in one.slots]
                    own = dataclasses.replace(one, slots=slots, usage=self.usage)
                self.held = [*self.held, own]
                self.usage.gains += isinstance(one, AbstractBox | type)
            if isinstance(own, AbstractBox):
                own.total |= one.total
                for slot, inner in zip(own.slots, one.slots, strict=True):
                    slot.add(inner.held, declared=declared)
        self.declared |= declared and bool(values)

    def _has_typed_values(self) -> bool:
        return any(one.is_dict and one.slots[1].declared for one in boxes(self.held))

    def _is_bare_for(self, new: Any) -> bool:
        named = isinstance(new, AbstractBox) and bool(new.names)
        return named and any(one.is_dict for one in boxes(self.held))

    def _takes(self, held: Any, new: Any) -> bool:
        if not (isinstance(held, AbstractBox) and isinstance(new, AbstractBox)):
            return held is new
        if held.tag != new.tag and not self.declared:
            return False
        alike = held.cls is new.cls or (self.declared and bool(held.slots))
        same_form = (held.row, held.names) == (new.row, new.names)
        return alike and same_form and len(held.slots) == len(new.slots)

    def seek(self, values: Values) -> None:
        """Note a look-up. It gives the type where nothing is stored."""
        inner = elements(boxes(values))
        if not self.sought and Any not in union(values, inner):
            self.sought = present(values)


@dataclasses.dataclass(eq=False)
class AbstractBox:
    """A collection, or a record, which has no slots because its class declares the fields."""

    cls: Any
    slots: list[TypeSlot]
    row: bool = False  # a tuple with a slot for each item
    tag: object = None  # the first item of such a tuple, if that is a known constant
    total: bool = False  # made by `each`
    library: bool = False  # declared as a `Set`, `Seq`, `Bag` or `Map`: loops run over a snapshot
    names: tuple[str, ...] = ()  # a dict's literal keys; their slots follow the first two
    usage: AttributeUsage | None = None
    lazy: bool = False  # an iterator or a view: it reads its source only when it is used

    @property
    def is_dict(self) -> bool:
        """True if the slots are keys and values."""
        return len(self.slots) >= 2 and not self.row

    def at(self, key: object = None) -> Values:
        """The values of a dict: those at a key if that is a string, else all."""
        pairs = zip(self.names, self.slots[2:], strict=True)
        own = (slot.held for name, slot in pairs if key == name or not isinstance(key, str))
        return union(self.slots[1].held, *own)

    def change(self, *contents: Values) -> None:
        """Note a change in place, and the values that it puts into the slots."""
        if self.cls in (tuple, frozenset):
            return
        if self.usage:
            self.usage.changed = True
        for slot, values in zip(self.slots, contents, strict=False):
            slot.add(values)

    def field(self, name: str) -> Values:
        """A field of a record."""
        hint = _field_hints(self.cls).get(name, object)
        if shared := self._bare_field(name):
            if self.usage and shared.usage:
                self.usage.fields.add(shared.usage)
            return shared.held
        slot = TypeSlot([], self.usage)
        gains = self.usage.gains if self.usage else 0
        slot.add(of_hint(hint, {}), declared=True)
        if self.usage:
            self.usage.gains = gains
        return slot.held

    def set_fields(self, given: Iterable[tuple[Any, Values]]) -> Values:
        """Note values of a record's fields, and return the record."""
        for name, values in given:
            if shared := self._bare_field(name):
                shared.add(values)
        return [self]

    def _bare_field(self, name: str) -> TypeSlot | None:
        hint = _field_hints(self.cls).get(name)
        known = bare_fields.get()
        if known is None or not is_bare(hint):
            return None
        if (self.cls, name) not in known:
            slot = known[self.cls, name] = TypeSlot([], AttributeUsage())
            slot.add(of_hint(hint, {}), declared=True)
            slot.add(of_value(records.default_of(self.cls, name)))
        return known[self.cls, name]

    def items(self) -> list[Values] | None:
        """The items of a tuple of fixed length."""
        if self.row:
            return [slot.held for slot in self.slots]
        return None if self.slots else [self.field(name) for name in field_names(self.cls)]


_FieldSlots = dict[tuple[type, str], TypeSlot]
bare_fields: ContextVar[_FieldSlots | None] = ContextVar("fields", default=None)
"""The fields without element types, in the spec at hand. All records of a class share them."""

stored_boxes: ContextVar[list[AbstractBox] | None] = ContextVar("stored", default=None)
"""The collections and records that the step at hand has put into the state, if that is asked."""


@depends_on_globals
@lru_cache(maxsize=256)
def _field_hints(cls: type) -> dict[str, Any]:
    try:
        hints = field_hints(cls)
    except Exception:  # noqa: BLE001 - the front end reports what an annotation raises
        return {}
    for name, hint in hints.items():
        if defaults_to_none(cls, name) and hint is not Any:
            hints[name] = typing.Optional[hint]  # noqa: UP045 - not every annotation has `|`
    return {name: hints.get(name, Any) for name in field_names(cls)} if is_record_class(cls) else {}


def defaults_to_none(cls: type, name: str) -> bool:
    """True for a field that is declared with `= None`."""
    return getattr(cls, "_field_defaults", {}).get(name, getattr(cls, name, ...)) is None


def union(*several: Values) -> Values:
    """All alternatives, each once."""
    return list(dict.fromkeys(chain(*several)))


def present(values: Values) -> Values:
    """The alternatives other than None."""
    return [one for one in values if one is not NONE]


def tagged(values: Values, tag: object, holds: bool = True) -> Values:
    """The alternatives for which a comparison of the first item with a tag may come out so."""
    others = [one for one in boxes(values) if one.tag is not None and (one.tag == tag) != holds]
    return [one for one in values if tag is None or one not in others]


def boxes(values: Values) -> list[AbstractBox]:
    """The alternatives that are collections or records."""
    return [one for one in values if isinstance(one, AbstractBox)]


def box(cls: Any, *contents: Values) -> Values:
    """A new collection or record."""
    return [AbstractBox(cls, [TypeSlot(one) for one in contents])]


def iterator(items: Values, cls: type = list, *, lazy: bool = True) -> Values:
    """A new iterator or view."""
    return [AbstractBox(cls, [TypeSlot(items)], lazy=lazy)]


def row(*items: Values, tag: object = None) -> Values:
    """A tuple of fixed length."""
    return [AbstractBox(tuple, [TypeSlot(one) for one in items], row=True, tag=tag)]


def keyed(fields: Mapping[str, Values]) -> Values:
    """A dict with literal keys."""
    names = tuple(sorted(fields))
    slots = [TypeSlot([str]), TypeSlot(), *(TypeSlot(fields[name]) for name in names)]
    return [AbstractBox(dict, slots, names=names)]


def total(values: Values) -> Values:
    """The result of `each`."""
    return [AbstractBox(dict, [TypeSlot(), TypeSlot(values)], total=True)]


def elements(values: Values) -> Values:
    """The values that a loop gets."""
    found: list[Values] = [[str]] if str in values else []
    known = (one.value for one in values if isinstance(one, KnownObject))
    found += [[cls] for cls in known if isinstance(cls, EnumMeta)]
    for one in boxes(values):
        items = one.items()
        found += [one.slots[0].held or one.slots[0].sought] if items is None else items
    return union(*found)


def item(values: Values, at: object, length: int | None = None) -> Values:
    """An item of a sequence that has this length, at a position if that is an int."""
    found = []
    for one in values:
        items = one.items() if isinstance(one, AbstractBox) else None
        if items is None or not isinstance(at, int):
            found.append(elements([one]))
        elif length in (None, len(items)) and -len(items) <= at < len(items):
            found.append(items[at])
    return union(*found)


def entries(values: Values) -> tuple[Values, Values]:
    """The keys and values of dicts, or of collections of pairs."""
    dicts = [one for one in boxes(values) if one.is_dict]
    pairs = elements([one for one in values if one not in dicts])
    keys = union(elements(dicts), item(pairs, 0))
    return keys, union(*(one.at() for one in dicts), item(pairs, 1))


def collection_class(hint: Any) -> type | None:
    """Python's class for the collections that an annotation stands for."""
    origin = typing.get_origin(hint) or hint
    if not isinstance(origin, type) or is_record_class(origin):
        return None
    cls = _CLASSES.get(origin, origin)
    return cls if issubclass(cls, list | set | frozenset | tuple | deque | dict) else None


def is_bare(hint: Any) -> bool:
    """True if a collection lacks its element type. `tuple` and `list[dict]` hold `Any`."""
    if args := typing.get_args(hint):
        return args != (dict,) and any(map(is_bare, args))
    return collection_class(hint) not in (None, tuple) and hint is not range


def of_hint(hint: Any, bound: Mapping[Any, Any]) -> Values:
    """The values of an annotation, given those of the type variables."""
    origin = typing.get_origin(hint)
    args = typing.get_args(hint)
    if isinstance(hint, typing.TypeVar):
        return of_hint(bound.get(hint, without_aliases(hint.__bound__ or object)), {})
    if isinstance(hint, typing.NewType):
        return of_hint(without_aliases(hint.__supertype__), bound)
    if origin is typing.Literal:
        return union(*map(of_value, args))
    inner = [of_hint(one, bound) for one in args if one is not ...]
    if origin in (*UNIONS, typing.Annotated):
        return union(*inner)
    if node := node_class_of(hint):
        return box(set, [node])
    if cls := collection_class(hint):
        if cls is tuple and ... not in args:
            return row(*inner) if origin else box(tuple, [Any])
        inner = [*(inner or [[]]), [int] if cls is Counter else []]
        slots = list(map(TypeSlot, inner[: 1 + issubclass(cls, dict)]))
        return [AbstractBox(cls, slots, library=(origin or hint) in (Set, Seq, Bag, Map))]
    if not isinstance(hint, type):
        return [NONE] if hint is None else []
    if hint is Any or issubclass(hint, _PLAIN):
        return [hint]
    return union(*map(box, records.family(hint)))


def of_value(value: Any, depth: int = 0) -> Values:
    """A constant or an initial value."""

    def inner(*parts: Any) -> Values:
        return union(*(of_value(one, depth + 1) for one in parts))

    if isinstance(value, _PLAIN):
        return [type(value)]
    if isinstance(value, EmptyCollection) or value is dataclasses.MISSING or depth > DEEPEST:
        return []
    match value:
        case InitialValue():
            return inner(value.value)
        case dataclasses.Field():
            return inner(records.field_default(value))
        case UniformMap():
            return total(inner(value.value))
        case _ if is_record_class(type(value)) or (depth and admit_as_record(type(value))):
            fields = ((name, inner(getattr(value, name))) for name in field_names(value))
            return AbstractBox(type(value), []).set_fields(fields)
        case dict() if type(value) is dict and set(map(type, value)) == {str}:
            return keyed({name: inner(one) for name, one in value.items()})
        case dict():
            return box(type(value), inner(*value), inner(*value.values(), *_defaults(value)))
        case tuple():
            tag = value[0] if value and isinstance(value[0], str | Enum) else None
            return row(*map(inner, value), tag=tag)
    cls = collection_class(type(value))
    return box(cls, inner(*islice(value, SAMPLED))) if cls else [KnownObject(value)]


def _defaults(value: dict[Any, Any]) -> Iterable[Any]:
    try:
        return family_of(value)[1:] if isinstance(value, defaultdict | Counter) else ()
    except AnnotationError:  # It is reported with the variable.
        return [0]
