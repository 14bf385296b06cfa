"""Between plain values and the live collections of a running spec.

`adopt` is the gateway of every store into a state variable: it copies (stores are by value),
checks the declared bounds, and returns a live value. `freeze` goes the other way.
"""

from __future__ import annotations

import dataclasses
import functools
import math
from collections import OrderedDict, deque
from collections.abc import Iterator, Mapping
from enum import Enum
from typing import Any, NamedTuple, NoReturn, cast

from ..ir.capacity import admits, exceeds
from ..ir.dicts import is_ordered
from ..ir.nodes import TrapKind
from ..ir.types import (
    INT,
    BagType,
    BoolType,
    DictType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    has_live_items,
)
from ..ir.unions import INFINITY, UNCHECKED, content, family, is_mixed
from ..schema.recursive_records import is_instance, require_room
from ..values.boxes import family_of
from ..values.core import (
    FrozenBag,
    FrozenMap,
    Node,
    PlusInfinity,
    Text,
    Universe,
    Value,
    order_key,
    variant_name,
)
from ..values.domains import values_of
from ..values.enums import name_of
from ..values.frozen_dicts import OrderedItems
from ..values.labels import Trap, Trapped
from ..values.tuples import Row, assembled, is_record_class, is_row, rebuilt
from .frozen import FrozenSeq, FrozenSet

_IMMUTABLE = (IntType, BoolType, EnumType, NodeType, RecordType, UnionType)


class Destination(NamedTuple):
    """The target of a store: its declared type, its name in messages, and the instance's world."""

    type: Type
    subject: str
    universe: Universe

    def of(self, inner: Type, subject: str | None = None) -> Destination:
        """A place inside this one."""
        return Destination(inner, subject or self.subject, self.universe)


class Live:
    """Base of the live collections."""

    __slots__ = ()

    def frozen(self) -> Value:
        """The immutable value this collection holds now."""
        raise TypeError(f"{type(self).__name__} has no frozen form")


class Empty:
    """The empty set, bag or sequence: which one follows from where it is stored."""

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Empty) or (hasattr(other, "__len__") and len(other) == 0)

    def __hash__(self) -> int:
        return 0

    def __iter__(self) -> Iterator[Any]:
        return iter(())

    def __len__(self) -> int:
        return 0

    def __or__(self, other: Any) -> Any:
        return freeze(other)

    def __and__(self, other: Any) -> Any:
        return FrozenSet()

    __ror__ = __rsub__ = __add__ = __radd__ = __or__
    __rand__ = __sub__ = __and__

    def __le__(self, other: Any) -> bool:
        return True

    def __lt__(self, other: Any) -> bool:
        return len(other) > 0

    def __ge__(self, other: Any) -> bool:
        return len(other) == 0

    def __gt__(self, other: Any) -> bool:
        return False

    def __repr__(self) -> str:
        return "empty()"


@dataclasses.dataclass(frozen=True)
class Each:
    """A map with the same value at every key, before the keys are known."""

    value: Any

    def __eq__(self, other: object) -> bool:
        if isinstance(other, Each):
            return bool(self.value == other.value)
        values = getattr(other, "values", None)
        return callable(values) and all(value == self.value for value in values())


def trap(
    kind: TrapKind, subject: str, message: str, error: type[Exception] | None = None
) -> NoReturn:
    """Raise `Trapped`. A `try` in the spec can catch it as `error`."""
    raised = Trapped if error is None else _catchable(cast(Any, error))
    raise raised(Trap(kind, subject, message)) from (error(message) if error else None)


@functools.cache
def _catchable(error: Any) -> type[Trapped]:
    return type(Trapped.__name__, (Trapped, error), {"__str__": lambda one: one.trap.message})


def out_of_bound(subject: str, value: object, allowed: str) -> NoReturn:
    """Raise the trap of a value outside its declared bound."""
    trap(TrapKind.BOUND, subject, f"{subject} would be {value!r}; it is declared as {allowed}")


def adopt(value: Any, place: Destination) -> Any:
    """A live copy of `value` for `place`.

    Raises `Trapped` (BOUND) where the value is outside the declared bounds, TypeError where it is
    not of the type at all.
    """
    if type(place.type) is DictType:
        from .live_dicts import Dict, Ordered

        return (Ordered if is_ordered(place.type) else Dict)(place, value)
    if isinstance(place.type, _IMMUTABLE):
        value = check(value, place)
        if type(value) is Row and isinstance(place.type, RecordType) and has_live_items(place.type):
            pairs = zip(value, place.type.fields, strict=True)
            return Row(*(adopt(item, place.of(inner)) for item, (_, inner) in pairs))
        if not hasattr(type(value), "__quorate_original__"):
            return value
        from .mutable import thawed

        return thawed(value, place)
    from .collections import Bag, Map, Seq, Set

    match place.type:
        case OptionType(inner):
            return None if value is None else adopt(value, place.of(inner))
        case SetType():
            return Set.at(place, value)
        case SeqType():
            return Seq.at(place, value)
        case BagType():
            return Bag.at(place, value)
        case MapType():
            return Map.at(place, value)


def check(value: Any, place: Destination) -> Value:
    """The frozen form of `value`, within the bounds of `place`; raises as `adopt` does."""
    match place.type:
        case BoolType():
            if isinstance(value, bool):
                return value
        case IntType(low, high):
            if isinstance(value, int) and not isinstance(value, bool):
                if not low <= value <= high:
                    bare = place.type == INT
                    out_of_bound(
                        place.subject, value, "int (64 bits)" if bare else f"{low} .. {high}"
                    )
                return value
        case EnumType("str", members):
            if isinstance(value, str):
                if not admits(members, value):
                    out_of_bound(place.subject, value, f"one of {', '.join(map(repr, members))}")
                return Text(value)
        case EnumType(name, members):
            if (
                isinstance(value, Enum)
                and name_of(value) in members
                and type(value).__name__ == name
            ):
                return value
        case NodeType(sort):
            if isinstance(value, Node) and value.sort.name == sort.name:
                return value
        case OptionType(inner):
            return None if value is None else check(value, place.of(inner))
        case DictType():
            from .live_dicts import checked

            return checked(value, place)
        case RecordType(spelled="TypedDict"):
            from .mutable import checked_entries

            return checked_entries(value, place)
        case RecordType("tuple", fields):
            if isinstance(value := freeze(value), tuple):
                if len(value) != len(fields):
                    out_of_bound(place.subject, value, f"a tuple of {len(fields)}")
                pairs = zip(value, fields, strict=True)
                return Row(*(check(item, place.of(inner)) for item, (_, inner) in pairs))
        case RecordType() | UnionType():
            return _check_record(value, place)
        case _:
            return _check_collection(value, place)
    raise TypeError(f"{place.subject}: {value!r} is not a value of its declared type")


def _check_record(value: Any, place: Destination) -> Value:
    kind = place.type
    unchecked = UNCHECKED in place.universe.records and is_mixed(kind)
    if unchecked and not is_record_class(type(value)):
        return freeze(value)
    variants = kind.variants if isinstance(kind, UnionType) else (kind,)
    for variant in variants:
        assert isinstance(variant, RecordType)
        if (
            variant.spelled == "plain"
            and family(content(variant)) == family_of(freeze(value)) != ""
        ):
            return place.universe.records[variant.name](check(value, place.of(content(variant))))
        if variant.spelled == "plain" and variant.name == _plain_class(value):
            return check(value, place.of(content(variant)))
        if variant.name == INFINITY.name and value == math.inf:
            return PlusInfinity()
        if is_instance(value, variant) and is_record_class(type(value)):
            fields, same = [], True
            for field, inner in variant.fields:
                given = getattr(value, field)
                checked = check(given, place.of(inner, f"{variant.name}.{field}"))
                if isinstance(checked, FrozenSeq):
                    checked.subject = field
                fields.append(checked)
                same &= checked is given  # Only the type tells what `empty()` or `(1, 2)` is.
            if variant.spelled == "mutable":
                return assembled(place.universe.records[variant.name], fields)
            return value if same else assembled(type(value), fields)
    if unchecked:
        return freeze(value)
    if isinstance(value, bool | Enum) and isinstance(value, int | str):  # NOTE(mixed)
        return _check_record(value.value if isinstance(value, Enum) else int(value), place)
    raise TypeError(f"{place.subject}: {value!r} is not a value of its declared type")


def _plain_class(value: object) -> str:
    return (
        Text.__name__
        if isinstance(value, str) and not isinstance(value, Enum)
        else variant_name(value)
    )


def _check_collection(value: Any, place: Destination) -> Value:
    require_room(place.type)
    match place.type:
        case SetType(element, capacity):
            items = FrozenSet(check(item, place.of(element)) for item in value)
            check_size(len(items), capacity, place.subject, "elements")
            return items
        case SeqType(element, capacity):
            sequence = FrozenSeq(check(item, place.of(element)) for item in value)
            check_size(len(sequence), capacity, place.subject, "elements")
            return sequence
        case BagType():
            return _check_bag(value, place, place.type)
        case MapType():
            return _check_map(value, place, place.type)
    raise TypeError(f"{place.subject}: {value!r} is not a collection")


def check_size(size: int, capacity: int | None, subject: str, what: str) -> None:
    """Raise the trap of a collection that outgrew its capacity."""
    if exceeds(size, capacity, subject):
        out_of_bound(subject, f"{size} {what}", f"at most {capacity} {what}")


def _check_bag(value: Any, place: Destination, kind: BagType) -> FrozenBag[Any]:
    counts: dict[Any, int] = {}
    pairs = value.items() if isinstance(value, Mapping) else ((item, 1) for item in value)
    for item, copies in pairs:
        key = check(item, place.of(kind.element))
        counts[key] = counts.get(key, 0) + copies
        check_size(counts[key], kind.copies, place.subject, "copies")
    check_size(len(counts), kind.capacity, place.subject, "distinct elements")
    return FrozenBag({key: counts[key] for key in sorted(counts, key=order_key)})


def _check_map(value: Any, place: Destination, kind: MapType) -> FrozenMap[Any, Any]:
    keys = list(values_of(kind.key, place.universe))
    if isinstance(value, Each):
        single = check(value.value, place.of(kind.value))
        return FrozenMap(dict.fromkeys(keys, single))
    if not isinstance(value, Mapping) or set(value) != set(keys):
        raise TypeError(f"{place.subject}: a map needs a value for each of {keys!r}")
    return FrozenMap({key: check(value[key], place.of(kind.value)) for key in keys})


def freeze(value: Any) -> Value:
    """The frozen form of a live value; a frozen value is its own."""
    match value:
        case Live():
            return value.frozen()
        case FrozenSet() | FrozenSeq():
            return value
        case set() | frozenset() | range():
            return FrozenSet(freeze(item) for item in value)
        case str() if type(value) is str:
            return Text(value)
        case float(math.inf):
            return PlusInfinity()
        case tuple() if is_row(value):
            return assembled(type(value), map(freeze, value))
        case _ if twin := vars(type(value)).get("__quorate_twin__"):
            return rebuilt(twin, value, freeze)
        case list() | tuple() | deque():
            return FrozenSeq(freeze(item) for item in value)
        case OrderedDict():
            return OrderedItems.of({freeze(key): freeze(item) for key, item in value.items()})
        case dict():
            return FrozenMap({key: freeze(item) for key, item in value.items()})
    return value
