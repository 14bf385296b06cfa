"""The live form of a `dict`, `defaultdict` or `Counter` in a state variable."""

from __future__ import annotations

from collections import Counter, OrderedDict, defaultdict
from collections.abc import Iterable, Iterator, Mapping, MutableMapping
from typing import Any, Self

from ..ir.nodes import TrapKind
from ..ir.types import BoolType, DictType, IntType, OptionType, SeqType, SetType
from ..values.core import Value, order_key
from ..values.domains import values_of
from ..values.frozen_dicts import CLASSES, FrozenDict
from .collections import Set
from .conversion import Destination, Each, Empty, Live, adopt, check, check_size, freeze, trap


def checked(value: Any, place: Destination) -> FrozenDict:
    """`adopt.check` for a dict."""
    kind = place.type
    assert isinstance(kind, DictType)
    if isinstance(value, Each):
        value = dict.fromkeys(values_of(kind.key, place.universe), value.value)
    elif isinstance(value, Empty):
        value = {}
    if not hasattr(value, "items"):
        raise TypeError(f"{place.subject}: {value!r} is not a dict")
    keys, values = _places(place)
    items = {check(key, keys): check(item, values) for key, item in value.items()}
    check_size(len(items), kind.capacity, place.subject, "keys")
    return CLASSES[kind.name].of(items)


def _places(place: Destination) -> tuple[Destination, Destination]:
    assert isinstance(place.type, DictType)
    keys = place.of(place.type.key, f"a key of {place.subject}")
    return keys, place.of(place.type.value, f"{place.subject}[]")


def _advice(kind: DictType, subject: str) -> str:
    guard = "test with `in`, or use `.get(key)`"
    if "[" in subject or kind.capacity is not None:
        return guard
    value = _FIRST.get(type(kind.value), "...")
    return f"to start with every key, write `= each({value})`; else {guard}"


_FIRST = {OptionType: "None", IntType: "0", BoolType: "False", SetType: "set()", SeqType: "[]"}


class Dict(Live, MutableMapping[Any, Any]):
    """A dict that stores by value, keeps to its bounds, and has its keys in canonical order."""

    __slots__ = ("_items", "_place")
    _items: dict[Any, Any]
    _place: Destination

    def __init__(self, place: Destination, items: Any) -> None:
        self._place = place
        inner = _places(place)[1]
        self._items = {key: adopt(item, inner) for key, item in checked(items, place).items()}

    @property
    def _type(self) -> DictType:
        assert isinstance(self._place.type, DictType)
        return self._place.type

    def frozen(self) -> Value:
        return CLASSES[self._type.name].of({k: freeze(v) for k, v in self._items.items()})

    def __getitem__(self, key: Any) -> Any:
        if key not in self and self._type.family == "Counter":
            return 0
        if key not in self and self._type.family == "defaultdict":
            self[key] = self._type.default
        return self._items[self._present(key)]

    def _present(self, key: Any) -> Value:
        if key not in self:
            subject = self._place.subject
            message = f"{subject} has no key {key!r} (KeyError); {_advice(self._type, subject)}"
            trap(TrapKind.MISSING, subject, message, KeyError)
        return freeze(key)

    def __setitem__(self, key: Any, value: Any) -> None:
        keys, values = _places(self._place)
        value, key = adopt(value, values), check(key, keys)
        size = len(self._items) + (key not in self._items)
        check_size(size, self._type.capacity, self._place.subject, "keys")
        self._items[key] = value

    def __delitem__(self, key: Any) -> None:
        if key in self or self._type.family != "Counter":
            self.pop(key)

    def __contains__(self, key: object) -> bool:
        return freeze(key) in self._items

    def __iter__(self) -> Iterator[Any]:
        declared = self._place.universe.key_orders.get(self._place.subject)
        if declared and self._items.keys() == set(declared):
            return iter(sorted(self._items, key=declared.index))
        return iter(sorted(self._items, key=order_key))

    def __reversed__(self) -> Iterator[Any]:
        return iter(list(self)[::-1])

    def __len__(self) -> int:
        return len(self._items)

    def keys(self) -> Any:
        """The keys, as a set."""
        ordered = self._place.subject in self._place.universe.key_orders
        return dict.fromkeys(self).keys() if ordered else Set(self._items)

    def items(self) -> Any:
        """The keys with their values."""
        return dict(self).items()

    def get(self, key: Any, default: Any = None) -> Any:
        """The value of a key, or the default. Nothing is stored."""
        return self._items.get(freeze(key), default)

    def pop(self, key: Any, *default: Any) -> Any:
        """Remove a key and return its value. Without a default, an absent key is a trap."""
        return self._items.pop(freeze(key) if default else self._present(key), *default)

    def setdefault(self, key: Any, default: Any = None) -> Any:
        """Store the default if the key is absent, and return the stored value."""
        if key not in self:
            self[key] = default
        return self[key]

    def update(self, other: Any = (), /, **named: Any) -> None:
        """Store the items of a dict or some pairs. A Counter adds them up."""
        if self._type.family == "Counter":
            self._count(Counter(other, **named), 1)
        else:
            super().update(dict(other, **named))

    def subtract(self, other: Iterable[Any] = (), /, **named: int) -> None:
        """Count elements down."""
        self._count(Counter(other, **named), -1)

    def _count(self, counts: Mapping[Any, int], sign: int) -> None:
        for key, count in counts.items():
            self[key] += sign * count

    def most_common(self, count: int | None = None) -> list[tuple[Any, int]]:
        """The keys with their counts, the highest first."""
        return Counter(self).most_common(count)

    def elements(self) -> Iterator[Any]:
        """Each key as often as it is counted."""
        return Counter(self).elements()

    def __add__(self, other: Any) -> Counter[Any]:
        return Counter(self) + Counter(other)

    __radd__ = __add__

    def __sub__(self, other: Any) -> Counter[Any]:
        return Counter(self) - Counter(other)

    def __rsub__(self, other: Any) -> Counter[Any]:
        return Counter(other) - Counter(self)

    def __iadd__(self, other: Any) -> Self:
        self._items = dict(checked(self + other, self._place))
        return self

    def __isub__(self, other: Any) -> Self:
        self._items = dict(checked(self - other, self._place))
        return self

    def __and__(self, other: Any) -> Counter[Any]:
        return Counter(self) & Counter(other)

    __rand__ = __and__

    def __iand__(self, other: Any) -> Self:
        self._items = dict(checked(self & other, self._place))
        return self

    def __pos__(self) -> Counter[Any]:
        return +Counter(self)

    def __neg__(self) -> Counter[Any]:
        return -Counter(self)

    def __le__(self, other: Any) -> bool:
        return Counter(self) <= Counter(other)

    def __lt__(self, other: Any) -> bool:
        return Counter(self) < Counter(other)

    def __ge__(self, other: Any) -> bool:
        return Counter(self) >= Counter(other)

    def __gt__(self, other: Any) -> bool:
        return Counter(self) > Counter(other)

    def total(self) -> int:
        """The sum of the counts."""
        return sum(self._items.values())

    def copy(self) -> dict[Any, Any]:
        """A shallow copy that is Python's own."""
        kind, inner = self._type, _places(self._place)[1]
        if kind.family == "defaultdict":
            return defaultdict(lambda: adopt(kind.default, inner), self)
        return Counter(self) if kind.family == "Counter" else dict(self)

    def __or__(self, other: Any) -> dict[Any, Any]:
        return self.copy() | (Counter(other) if self._type.family == "Counter" else dict(other))

    def __ior__(self, other: Any) -> Self:
        if self._type.family == "Counter":
            self._items = dict(checked(self | other, self._place))
        else:
            self.update(other)
        return self

    def __ror__(self, other: Any) -> dict[Any, Any]:
        return self | other if self._type.family == "Counter" else {**other, **self}

    def __eq__(self, other: object) -> bool:
        if isinstance(other, Dict):
            return self.copy() == other.copy()
        return self.copy() == other

    def __hash__(self) -> int:
        return hash(self.frozen())

    def __repr__(self) -> str:
        return repr(dict(self))


class Ordered(Dict):
    """An OrderedDict: the order of its keys is part of the state."""

    __slots__ = ()

    def __iter__(self) -> Iterator[Any]:
        return iter(list(self._items))

    def keys(self) -> Any:
        """The keys, in order."""
        return self.copy().keys()

    def values(self) -> Any:
        """The values, in order."""
        return self.copy().values()

    def copy(self) -> dict[Any, Any]:
        """A shallow copy that is Python's own."""
        return OrderedDict(self._items)

    def clear(self) -> None:
        """Remove all keys."""
        self._items.clear()

    def move_to_end(self, key: Any, last: bool = True) -> None:
        """Make a key the last, or the first."""
        items = OrderedDict(self._items)
        items.move_to_end(check(self._present(key), _places(self._place)[0]), last)
        self._items = dict(items)

    def popitem(self, last: bool = True) -> tuple[Any, Any]:
        """Remove the last item, or the first, and return it."""
        if not self:
            subject = self._place.subject
            trap(TrapKind.MISSING, subject, f"{subject} is empty (KeyError)", KeyError)
        key = list(self)[-1 if last else 0]
        return key, self.pop(key)
