"""The little that annotations mean under CPython.

They give the values of a parameter, the declared bounds, and the places that hold a collection of
the library. As in Python, they convert and refuse nothing else.
"""

from __future__ import annotations

import copy
import dataclasses
import math
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from enum import Enum
from functools import cached_property
from itertools import combinations, product
from typing import Any

from ..base.graphs import depth_first
from ..collections.collections import Bag, Map, Seq, Set
from ..collections.frozen import (
    EmptyCollection,
    FrozenSeq,
    FrozenSet,
    UniformMap,
    freeze,
    out_of_bound,
)
from ..values.core import FrozenBag, FrozenMap, Node
from ..values.tuples import assembled, is_row
from .library import (
    LIBRARY,
    BagVariableValue,
    MapVariableValue,
    NamedCollectionType,
    SeqVariableValue,
    SetVariableValue,
    held,
    in_order,
    is_frozen,
)

_SCALARS = int, str, float, bytes, Enum, Node, type(None)
_SETS = Set, set, frozenset
_COLLECTIONS = *LIBRARY, list, tuple, set, frozenset, deque, range


class StoreMode(Enum):
    """The way in which a value enters a place."""

    SHARED = "as the object that it is"
    COPIED = "into a collection of the library"
    FROZEN = "into a record, or as an element of a set of the library"


class DeclaredType:
    """An annotation that says nothing, and the base of the others."""

    count: float = math.inf
    """The number of its values."""
    is_library = False
    """True for a `Set`, `Seq`, `Map` or `Bag`."""
    written_bound: int | str | None = None
    """The upper bound of an int or of a size, as the annotation gives it."""

    def parts(self) -> Iterable[DeclaredType]:
        """Its variants, and the types of the places in it that can change."""
        return ()

    def variant(self, value: Any) -> DeclaredType:
        """The variant that a value belongs to."""
        return self

    def inner(self, key: Any) -> DeclaredType:
        """The type of the place with a key, index or name."""
        return next(iter(self.parts()), ANYTHING)

    def values(self) -> Iterable[Any]:
        """All values, if their `count` is finite."""
        return ()

    def has(self, value: Any) -> bool:
        """True if a value is of this type."""
        return True

    def stored(self, value: Any, subject: str, mode: StoreMode) -> Any:
        """The object that a place of this type holds for a value. Raises `Trapped` for a bound."""
        if isinstance(value, _SCALARS):
            return value
        if mode is StoreMode.FROZEN:
            return freeze(value)
        if isinstance(value, Set | FrozenSet):
            return Set(value)
        if isinstance(value, Seq | FrozenSeq):
            return Seq(value)
        if isinstance(value, Map | FrozenMap) or mode is StoreMode.COPIED:
            return copy.deepcopy(value.copy() if isinstance(value, FrozenMap) else value)
        return value


ANYTHING = DeclaredType()


@dataclasses.dataclass(eq=False)
class DeclaredEnum(DeclaredType):
    """Bools, members, nodes, None or the values of a `Literal`, which is `strict`: a bound."""

    members: Sequence[Any]
    strict: bool = False

    def __post_init__(self) -> None:
        self.count = len(self.members)

    def values(self) -> Iterable[Any]:
        """The members."""
        return self.members

    def has(self, value: Any) -> bool:
        """True for a member."""
        same = isinstance(value, bool)
        return any(member == value and isinstance(member, bool) is same for member in self.members)

    def stored(self, value: Any, subject: str, mode: StoreMode) -> Any:
        """The value itself."""
        if self.strict and value is not None and value not in self.members:
            out_of_bound(subject, value, f"one of {', '.join(map(repr, self.members))}")
        return value


@dataclasses.dataclass(eq=False)
class DeclaredStr(DeclaredType):
    """`str`. Where all values are needed, they are the strings that the spec names."""

    named: Callable[[], Iterable[str]]

    def values(self) -> Iterable[Any]:
        """The named strings."""
        return sorted(self.named())

    def has(self, value: Any) -> bool:
        """True for any string."""
        return isinstance(value, str)


@dataclasses.dataclass(eq=False)
class DeclaredInt(DeclaredType):
    """An int, with infinite bounds if none are declared."""

    low: float = -math.inf
    high: float = math.inf

    def __post_init__(self) -> None:
        self.count = max(self.high - self.low + 1, 0)

    def values(self) -> Iterable[Any]:
        """The ints between the bounds."""
        return range(int(self.low), int(self.high) + 1) if self.count else ()

    def has(self, value: Any) -> bool:
        """True for an int within the bounds."""
        return type(value) is int and self.low <= value <= self.high

    def stored(self, value: Any, subject: str, mode: StoreMode) -> Any:
        """The value itself."""
        if isinstance(value, int | float) and not self.low <= value <= self.high:
            out_of_bound(subject, value, f"{self.low} .. {self.high}")
        return value


@dataclasses.dataclass(eq=False)
class DeclaredUnion(DeclaredType):
    """A union."""

    variants: Sequence[DeclaredType]

    @cached_property
    def count(self) -> float:  # type: ignore[override]
        """The number of values of all variants."""
        return sum(variant.count for variant in self.variants)

    def values(self) -> Iterable[Any]:
        """The values of all variants."""
        return (value for variant in self.variants for value in variant.values())

    def has(self, value: Any) -> bool:
        """True for a value of some variant."""
        return any(variant.has(value) for variant in self.variants)

    def parts(self) -> Iterable[DeclaredType]:
        """The variants."""
        return self.variants

    def variant(self, value: Any) -> DeclaredType:
        """The only variant besides None, or that of the value's class."""
        others = self._others
        found = others[0] if len(others) == 1 else self._classes.get(type(value), ANYTHING)
        return found.variant(value)

    def stored(self, value: Any, subject: str, mode: StoreMode) -> Any:
        """The value as its variant stores it."""
        return None if value is None else self.variant(value).stored(value, subject, mode)

    @cached_property
    def _others(self) -> list[DeclaredType]:
        return [
            variant for variant in self.variants if getattr(variant, "members", None) != (None,)
        ]

    @cached_property
    def _classes(self) -> dict[type, DeclaredType]:
        return {
            variant.cls: variant for variant in self.variants if isinstance(variant, DeclaredRecord)
        }


class DeclaredRecord(DeclaredType):
    """A class with annotated fields, a `TypedDict`, or a tuple of fixed length."""

    def __init__(
        self, cls: Any, fields: Callable[[], dict[Any, DeclaredType]], *, made: bool
    ) -> None:
        self.cls = cls
        self._fields = fields
        self._made = made  # Its constructor takes its fields.
        self._counting = False
        self._open: set[int] = set()

    @cached_property
    def fields(self) -> dict[Any, DeclaredType]:
        """The declarations by name or position. They are read late, since a class may recur."""
        return self._fields()

    @cached_property
    def count(self) -> float:  # type: ignore[override]
        """The number of combinations of fields."""
        if self._counting or not self._made:
            return math.inf
        self._counting = True
        return math.prod(declared.count for declared in self.fields.values())

    def parts(self) -> Iterable[DeclaredType]:
        """The fields, unless they are frozen."""
        return () if hasattr(self.cls, "__quorate_record__") else self.fields.values()

    def inner(self, key: Any) -> DeclaredType:
        """The type of a field."""
        return self.fields.get(key, ANYTHING)

    @property
    def is_mutable(self) -> bool:
        """True if its objects can change, or have an identity."""
        return not (issubclass(self.cls, tuple) or is_frozen(self.cls))

    @property
    def is_flat(self) -> bool:
        """True if its constructor takes its fields, and none of them is a record or a union."""
        inner = (
            isinstance(declared, DeclaredRecord | DeclaredUnion)
            for declared in self.fields.values()
        )
        return self._made and not any(inner)

    def values(self) -> Iterator[Any]:
        """An object for each combination of fields."""
        return map(self.made, product(*(declared.values() for declared in self.fields.values())))

    def made(self, items: tuple[Any, ...]) -> Any:
        """An object with some fields."""
        if self.cls is tuple:
            return items
        return self.cls(**dict(zip(self.fields, items, strict=True)))

    def items(self, value: Any) -> dict[Any, Any] | None:
        """The fields of a value; None if it is of another class."""
        if self.cls is tuple:
            fits = isinstance(value, tuple | list | Seq) and len(value) == len(self.fields)
            return dict(enumerate(value)) if fits else None
        if issubclass(self.cls, dict):
            return dict(value) if isinstance(value, Mapping) else None
        if not isinstance(value, self.cls):
            return None
        return {name: getattr(value, name) for name in self.fields if hasattr(value, name)}

    def has(self, value: Any) -> bool:
        """True for an object of the class. The items of a tuple have to fit, too."""
        items = self.items(value)
        if items is None or self.cls is not tuple:
            return items is not None
        return all(self.fields[at].has(item) for at, item in items.items())

    def complete(self, record: Any) -> None:
        """Freeze the fields of a new `@record`."""
        own = vars(record)
        for name, declared, subject in self._named:
            own[name] = declared.stored(own[name], subject, StoreMode.FROZEN)

    @cached_property
    def _named(self) -> list[tuple[str, DeclaredType, str]]:
        return [
            (name, declared, f"{self.cls.__name__}.{name}")
            for name, declared in self.fields.items()
        ]

    def stored(self, value: Any, subject: str, mode: StoreMode) -> Any:
        """The value, with each field as its declaration stores it."""
        if id(value) in self._open or hasattr(type(value), "__quorate_record__"):
            return value
        if (items := self.items(value)) is None:
            return super().stored(value, subject, mode)
        self._open.add(id(value))
        try:
            found = {}
            for name, item in items.items():
                place = subject if self.cls is tuple else f"{self.cls.__name__}.{name}"
                found[name] = self.inner(name).stored(item, place, mode)
        finally:
            self._open.remove(id(value))
        changed = {name: item for name, item in found.items() if item is not items[name]}
        if mode is StoreMode.SHARED and not changed and not isinstance(value, LIBRARY):
            return value
        return self._with(value, found, changed, mode)

    def _with(
        self, value: Any, found: dict[Any, Any], changed: dict[Any, Any], mode: StoreMode
    ) -> Any:
        if self.cls is tuple or is_row(value):
            return assembled(self.cls, found.values())
        if isinstance(value, Mapping):
            if mode is StoreMode.SHARED and isinstance(value, dict):
                value.update(changed)
                return value
            return FrozenMap(found) if mode is StoreMode.FROZEN else found
        if mode is not StoreMode.SHARED and (changed or not is_frozen(type(value))):
            value = copy.deepcopy(value, {id(item): item for item in found.values()})
        elif is_frozen(type(value)) and changed:
            value = copy.copy(value)
        for name, item in changed.items():
            object.__setattr__(value, name, item)
        return value


@dataclasses.dataclass(eq=False)
class DeclaredCollection(DeclaredType):
    """A set, sequence or bag of some class, with at `most` so many distinct elements."""

    cls: Any
    element: DeclaredType
    most: int | None = None
    copies: int = 1

    def __post_init__(self) -> None:
        self.is_library = self.cls in (Set, Seq, Bag)

    def parts(self) -> Iterable[DeclaredType]:
        """The elements, unless they are frozen."""
        return () if self.cls is Bag or self.cls in _SETS else [self.element]

    @cached_property
    def count(self) -> float:  # type: ignore[override]
        """The number of subsets or sequences."""
        size = self.element.count
        most = self.most
        if size > 1000 or self.cls is Bag or (most is None and self.cls not in _SETS):
            return math.inf
        lengths = range(int(size if most is None else most) + 1)
        return sum(math.comb(int(size), n) if self.cls in _SETS else size**n for n in lengths)

    def values(self) -> Iterator[Any]:
        """All subsets or sequences."""
        items = list(self.element.values())
        is_set = self.cls in _SETS
        for length in range((len(items) if self.most is None else self.most) + 1):
            rows = combinations(items, length) if is_set else product(items, repeat=length)
            yield from map(self.cls, rows)

    def has(self, value: Any) -> bool:
        """True for a collection of such elements."""
        if not isinstance(value, _COLLECTIONS) or isinstance(value, UniformMap):
            return False
        return len(value) <= (self.most or len(value)) and all(map(self.element.has, value))  # type: ignore[arg-type]

    def admitted(self, item: Any, subject: str) -> Any:
        """A copy of an element."""
        hashed = self.cls is Bag or self.cls in _SETS
        return self.element.stored(item, subject, StoreMode.FROZEN if hashed else StoreMode.COPIED)

    def require_size(self, size: int, subject: str, copies: int = 1) -> None:
        """Raise `Trapped` for too many elements, or copies of one."""
        if self.most is not None and size > self.most:
            out_of_bound(subject, f"{size} elements", f"at most {self.most} elements")
        if copies > self.copies:
            out_of_bound(subject, f"{copies} copies", f"at most {self.copies} copies")

    def stored(self, value: Any, subject: str, mode: StoreMode) -> Any:
        """Python's collection itself in a place for Python's; otherwise a copy."""
        if mode is StoreMode.SHARED and not self.is_library and not isinstance(value, LIBRARY):
            return self._shared(value, subject)
        if not isinstance(value, Iterable) or isinstance(value, str):
            return value
        if self.cls is Bag:
            return self._bag(value, subject, mode)
        if mode is StoreMode.FROZEN:
            frozen = (self.element.stored(item, subject, mode) for item in value)
            made: Any = FrozenSet(frozen) if self.cls in _SETS else FrozenSeq(frozen)
        elif self.is_library:
            items = (set if self.cls is Set else list)(self.admitted(x, subject) for x in value)
            owner = NamedCollectionType(self, subject)
            made = held(SetVariableValue if self.cls is Set else SeqVariableValue, owner, items)
        else:
            made = self.cls(self.admitted(item, subject) for item in value)
            made = deque(made, value.maxlen) if type(made) is type(value) is deque else made
        self.require_size(len(made), subject)
        return made

    def _shared(self, value: Any, subject: str) -> Any:
        if isinstance(value, list | deque | tuple | set | frozenset):
            self.require_size(len(value), subject)
            # This is no use of the order of a set, so a trial is not told of it.
            items = frozenset(value) if isinstance(value, set | frozenset) else list(value)
            for at, item in enumerate(items):
                found = self.element.stored(item, subject, StoreMode.SHARED)
                if found is not item and isinstance(value, list | deque):
                    value[at] = found
        return value

    def _bag(self, value: Any, subject: str, mode: StoreMode) -> Any:
        value = value.frozen() if isinstance(value, Bag) else value
        counts: Counter[Any] = Counter()
        pairs = value.items() if isinstance(value, Mapping) else ((x, 1) for x in value)
        for item, copies in pairs:
            counts[self.admitted(item, subject)] += copies
        self.require_size(len(counts), subject, max(counts.values(), default=0))
        if mode is StoreMode.FROZEN:
            return FrozenBag({key: counts[key] for key in in_order(counts)})
        return held(BagVariableValue, NamedCollectionType(self, subject), dict(counts))


@dataclasses.dataclass(eq=False)
class DeclaredMap(DeclaredType):
    """A `Map`, or a dict of some class."""

    cls: Any
    key: DeclaredType
    value: DeclaredType
    most: int | None = None
    copied: Callable[[Any], Any] = copy.deepcopy
    """Makes the object of a key from the argument of `each`."""

    def __post_init__(self) -> None:
        self.is_library = self.cls is Map

    def parts(self) -> Iterable[DeclaredType]:
        """The values."""
        return [self.value]

    @cached_property
    def count(self) -> float:  # type: ignore[override]
        """The number of ways to give each key a value or, in a dict, none."""
        small = self.key.count <= 64
        return (self.value.count + (self.cls is not Map)) ** self.key.count if small else math.inf

    def values(self) -> Iterator[Any]:
        """All maps or dicts."""
        absent = [] if self.cls is Map else [self]
        for row in product([*absent, *self.value.values()], repeat=len(self.keys)):
            items = {k: v for k, v in zip(self.keys, row, strict=True) if v is not self}
            if self.most is None or len(items) <= self.most:
                yield FrozenMap(items) if self.cls is Map else items

    def has(self, value: Any) -> bool:
        """True for any mapping."""
        return isinstance(value, Mapping | Map)

    @cached_property
    def keys(self) -> list[Any]:
        """Every key, in the canonical order. Raises TypeError if they are too many."""
        if self.key.count > 2**16 and not isinstance(self.key, DeclaredStr):
            raise TypeError("it needs every key of its type, and they are too many")
        keys = (self.key.stored(item, "a key", StoreMode.FROZEN) for item in self.key.values())
        return in_order(keys)

    def admitted(self, item: Any, subject: str) -> Any:
        """A copy of a value."""
        return self.value.stored(item, f"{subject}[]", StoreMode.COPIED)

    def require_size(self, size: int, subject: str, copies: int = 1) -> None:
        """Raise `Trapped` for too many keys."""
        if self.most is not None and size > self.most:
            out_of_bound(subject, f"{size} keys", f"at most {self.most} keys")

    def stored(self, value: Any, subject: str, mode: StoreMode) -> Any:
        """Python's dict itself in a place for Python's; otherwise a copy."""
        inner = f"{subject}[]"
        if mode is StoreMode.SHARED and self.cls is not Map and isinstance(value, dict):
            self.require_size(len(value), subject)
            for key, item in list(value.items()):
                self.key.stored(key, f"a key of {subject}", mode)
                if (found := self.value.stored(item, inner, mode)) is not item:
                    value[key] = found
            return value
        if isinstance(value, UniformMap):
            # Each key gets an object of its own, which is otherwise as it was written.
            value = {key: self.copied(value.value) for key in self.keys}
            if mode is StoreMode.SHARED and self.cls is not Map:
                return self.stored(self._dict(value, None), subject, mode)
        if not isinstance(value, Mapping | Map | EmptyCollection):
            return value
        keys = self.keys if self.cls is Map else list(value)
        if self.cls is Map and (len(value) != len(keys) or not all(key in value for key in keys)):
            raise TypeError(f"{subject}: a map needs a value for each of {keys!r}")
        self.require_size(len(keys), subject)
        mode = StoreMode.FROZEN if mode is StoreMode.FROZEN else StoreMode.COPIED
        items = {key: self.value.stored(value[key], inner, mode) for key in keys}  # type: ignore[index]
        if mode is StoreMode.FROZEN:
            return freeze(OrderedDict(items)) if self.cls is OrderedDict else FrozenMap(items)
        if self.cls is Map:
            return held(MapVariableValue, NamedCollectionType(self, subject), items)
        return self._dict(items, value)

    def _dict(self, items: dict[Any, Any], like: object) -> dict[Any, Any]:
        """A dict of the class of another one, or else of the declared class."""
        if isinstance(like, defaultdict):
            return defaultdict(like.default_factory, items)
        cls = type(like) if isinstance(like, dict) else self.cls
        return defaultdict(self._zero, items) if cls is defaultdict else cls(items)

    @cached_property
    def _zero(self) -> Callable[[], Any]:
        match self.value:
            case DeclaredInt():
                return int
            case DeclaredEnum(members):
                return bool if members == (False, True) else type(None)
            case DeclaredCollection(cls) | DeclaredMap(cls) if cls is not Map:
                return cls  # type: ignore[no-any-return]
        return type(None)


def variants_of(kinds: Iterable[DeclaredType]) -> Iterator[DeclaredType]:
    """Some types, with its variants in the place of each union."""
    for kind in kinds:
        yield from variants_of(kind.variants) if isinstance(kind, DeclaredUnion) else [kind]


def holds_library(whole: DeclaredType) -> bool:
    """True if one of Python's own collections or objects has a place for one of the library's."""
    plain = (kind for kind in variants_of([whole]) if not kind.is_library)
    return any(kind.is_library for kind in depth_first(plain, lambda kind: kind.parts()))
