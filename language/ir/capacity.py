"""Provisional capacities, for collections that were declared without a bound.

The IR is finite, so `list[Job]` is translated with room for a few jobs. Outgrowing it says nothing
about the spec. The reference and the evaluator therefore raise `OutOfCapacity` where a declared
bound would trap. Compiled code and solvers cannot tell the two apart, but each trap that they find
is confirmed by the reference. `language/retries.py` then translates again with a larger capacity.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextvars import ContextVar
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Any, Generic, Self, TypeVar

from quorate.support.limits import Limit, LimitReached

from . import types
from .walk import inner_types

FIRST = 4
"""Elements that a collection has room for at first."""

MOST = 1024
"""Elements that a collection gets room for, at most."""

MOST_STEPPED = 2**20
"""The same for what is never laid out in memory: ranges, and collections in a log's validation."""

MOST_CELLS = 2**14
"""Scalars in a variable whose capacity can grow, at most. Compiled code has copies on its stack."""

LONGEST_CHAIN = 32
"""Levels of a record that contains itself, at most."""

RANGE = "the range"
"""The key of the capacity of ranges."""

MOST_STRINGS = 256
"""Strings that a spec may store without naming them, at most."""


T = TypeVar("T")


@dataclass(frozen=True)
class FactKey(Generic[T]):
    """A key with a subject. Its class says what a translation has learnt about that."""

    subject: T


class Chain(FactKey[str]):
    """The depth of a record that contains itself."""


class NodeOrder(FactKey[str]):
    """The spec compares the nodes of a sort."""


class KeyOrder(FactKey[str]):
    """The spec needs the order of the keys of a dict."""


class Stored(FactKey[str]):
    """The spec stores a string that it does not name."""


class UnionPayloads(FactKey[frozenset[tuple[str, ...]]]):
    """Mixed values hold these collections: see `schema/payloads.py`."""


class StringFact(Enum):
    """The keys of facts about all strings of a spec."""

    BUILT = auto()  # the spec builds strings
    JOINED = auto()  # `+` gives a string that is no part of a known one
    SURVEYED = auto()  # a survey has used up its steps, so another would find no more


Key = str | FactKey[Any] | StringFact
"""The name of some collections that grow together, or a fact. A known fact has the size 1."""


class Capacity(int):
    """A provisional capacity, or the provisional upper end of an `IntType`.

    It is equal to the plain number, so a cache must not hand out one type for an equal one.
    Collections with the same `key` grow together: equal annotations stay equal types.
    """

    key: Key

    def __new__(cls, size: int, key: Key) -> Self:
        """A capacity of `size` elements."""
        capacity = super().__new__(cls, size)
        capacity.key = key
        return capacity

    def __reduce__(self) -> tuple[Any, ...]:
        return Capacity, (int(self), self.key)


class OutOfCapacity(BaseException):
    """`subject` needs more than its provisional capacity.

    Not an `Exception`: it passes through the handlers that blame a failure on a spec or an adapter.
    """

    so_far: object = None
    """An engine's inconclusive result, in case the capacity cannot grow."""

    def __init__(self, capacity: Capacity, needed: int, subject: str = "") -> None:
        super().__init__(capacity, needed, subject)
        self.capacity = capacity
        self.needed = needed
        self.subject = subject

    def __str__(self) -> str:
        if isinstance(self.capacity.key, Stored):
            text = self.capacity.key.subject
            return f"the spec builds a further string, {text[:40]!r}{'...' * (len(text) > 40)}"
        if self.capacity.key is StringFact.JOINED:
            return "a `+` gives a new string that is not stored, which needs a table of all sums"
        return f"{self.subject or 'a collection'} grows to {self.needed:,} elements"


class CapacityLimitReached(LimitReached):
    """More room is needed than can be given: the answer is inconclusive."""

    def __init__(self, short: OutOfCapacity, why: str = "") -> None:
        super().__init__(limit=Limit.CAPACITY)
        self.args = (short, why)
        self.so_far = short.so_far

    def __str__(self) -> str:
        advice = "there is no room for more: limit it with `within(...)` or a @constraint"
        return f"{self.args[0]}; {self.args[1] or advice}"


@dataclass(frozen=True)
class CapacityTable:
    """The capacities of one translation, by key; `least` is that of all other keys."""

    sizes: Mapping[Key, int] = field(default_factory=dict)
    least: int = FIRST
    used: set[Key] = field(default_factory=set, compare=False)
    # Strings that one expression builds. They are learnt together, which saves translations.
    related: set[frozenset[str]] = field(default_factory=set, compare=False)
    # The sorts whose nodes may get into a union, and those with a variant in a compared union.
    mixed_sorts: set[str] = field(default_factory=set, compare=False)
    compared_sorts: set[str] = field(default_factory=set, compare=False)

    def learn_node_orders(self) -> None:
        """Order the nodes that a comparison of two mixed values may meet."""
        for name in sorted(self.mixed_sorts & self.compared_sorts):
            self.learn(NodeOrder(name))

    @property
    def stored(self) -> set[str]:
        """The strings that were learnt."""
        return {key.subject for key in self.sizes if isinstance(key, Stored)}

    def with_related(self, texts: set[str]) -> set[str]:
        """Some strings, and the others that the same expressions build."""
        return texts.union(*(group for group in self.related if group & texts))

    def learn(self, fact: Key) -> None:
        """Raise OutOfCapacity unless a fact is known."""
        if fact not in self.sizes:
            raise OutOfCapacity(Capacity(0, fact), 1)

    def of(self, key: Key) -> Capacity:
        """The capacity for a key."""
        self.used.add(key)
        return Capacity(max(self.least, self.sizes.get(key, 0)), key)

    def grown(self, short: OutOfCapacity, *, followed: bool = False) -> CapacityTable:
        """The table with more for the key that ran out. Raises CapacityLimitReached."""
        key = short.capacity.key
        if isinstance(key, Stored):
            text = key.subject
            if len(self.stored) >= MOST_STRINGS or len(text) > MOST or key in self.sizes:
                raise CapacityLimitReached(short)
            texts = self.with_related({text})
            learnt: dict[Key, int] = {Stored(one): 1 for one in sorted(texts)}
            return CapacityTable({**self.sizes, **learnt}, self.least)
        now = self.of(key)
        most = MOST_STEPPED if followed or key == RANGE else MOST
        most = LONGEST_CHAIN if isinstance(key, Chain) else most
        if now >= most or short.needed > most:
            raise CapacityLimitReached(short)
        # Spare capacity costs memory in every state, and each attempt costs a compilation.
        size = max(short.needed, now * (2 if now < 64 else 4))
        return CapacityTable({**self.sizes, key: min(most, size)}, self.least)


UNLIMITED = CapacityTable(least=types.INT_MAX)
"""The capacities of a spec that only CPython runs."""


class KnownStrings(tuple[str, ...]):
    """The members of `str` so far, in a spec that builds strings."""

    __slots__ = ()


class AnyStrings(tuple[str, ...]):
    """The named members of `str` in a spec that only CPython runs, which may store any other."""

    __slots__ = ()


surveyed: ContextVar[set[str] | None] = ContextVar("surveyed", default=None)
"""Collects the new strings of `language/string_survey.py`, during which `str` admits any."""


def admits(members: tuple[str, ...], text: str) -> bool:
    """True if a string is of a type. Raises OutOfCapacity if the type must grow for it."""
    if isinstance(members, KnownStrings) and text not in members:
        if (found := surveyed.get()) is not None:
            found.add(str(text))
            return True
        raise OutOfCapacity(Capacity(0, Stored(text)), 1)
    return text in members or isinstance(members, AnyStrings)


def has_built_strings(kind: types.Type) -> bool:
    """True if a type has a `str` in it that may grow."""
    return any(isinstance(getattr(part, "members", ()), KnownStrings) for part in parts(kind))


def exceeds(size: int, capacity: int | None, subject: str = "") -> bool:
    """True if a size exceeds a declared capacity. Raises OutOfCapacity beyond a provisional one."""
    if capacity is None or size <= capacity:
        return False
    if isinstance(capacity, Capacity):
        raise OutOfCapacity(capacity, size, subject)
    return True


@types.per_object
def parts(kind: types.Type) -> tuple[types.Type, ...]:
    """A type and all types within it."""
    return kind, *(part for inner in inner_types(kind) for part in parts(inner))


def capacity_of(kind: types.Type) -> Capacity | None:
    """The provisional capacity of the type itself, if it has one."""
    limit = kind.high if isinstance(kind, types.IntType) else getattr(kind, "capacity", None)
    return limit if isinstance(limit, Capacity) else None


def is_open(kind: types.Type) -> bool:
    """True if a type has a part without declared bounds. Its values must never be enumerated."""
    return any(
        part == types.INT or capacity_of(part) is not None or _is_loose(part)
        for part in parts(kind)
    )


def _is_loose(kind: types.Type) -> bool:
    """True for a dict whose encoding has values that are none of the dict."""
    return isinstance(kind, types.DictType) and kind.capacity is not None


def is_growable(kind: types.Type) -> bool:
    """True if any part of a type has provisional capacity."""
    return any(capacity_of(part) is not None for part in parts(kind))


def is_wide(kind: types.Type) -> bool:
    """True for a bare `int`, and for most results of arithmetic on one."""
    return isinstance(kind, types.IntType) and kind.high - kind.low > 2**32


def cells(kind: types.Type) -> int:
    """An estimate of the scalars in the largest value of a type."""
    match kind:
        case types.OptionType(inner):
            return cells(inner)
        case types.SetType() | types.SeqType() | types.BagType():
            return (kind.capacity or 1) * cells(kind.element)
        case types.MapType(key, value):
            return types.cardinality(key) * cells(value)
        case types.RecordType(_, fields):
            return sum(cells(inner) for _, inner in fields)
        case types.UnionType(variants):
            return max(map(cells, variants))
    return 1
