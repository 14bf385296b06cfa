"""The immutable forms of collections, as records and sets hold them, and `freeze`."""

from __future__ import annotations

import dataclasses
import functools
import math
from collections import OrderedDict, deque
from collections.abc import Iterable, Iterator
from typing import Any, ClassVar, NoReturn, Self, SupportsIndex, TypeVar, cast

from ..base.kinds import TrapKind
from ..values.core import FrozenMap, Node, PlusInfinity, Text, Value, order_key
from ..values.frozen_dicts import OrderedItems
from ..values.labels import Trap, Trapped
from ..values.mutable_records import TWINS
from ..values.tuples import assembled, is_row, rebuilt

T = TypeVar("T")

_ATOMS = frozenset({int, bool, type(None), Node, Text})


class FrozenSet(frozenset[T]):
    """A frozenset that is iterated in the canonical order, and so are those computed from it."""

    __slots__ = ()

    def __iter__(self) -> Iterator[T]:
        return iter(sorted(super().__iter__(), key=order_key))

    def __contains__(self, item: object) -> bool:
        return super().__contains__(freeze(item))

    def _again(self, result: Any) -> Any:
        # A live set as the other operand answers for itself.
        return result if result is NotImplemented else FrozenSet(result)

    def __or__(self, other: Any) -> Any:
        return self._again(super().__or__(other))

    def __and__(self, other: Any) -> Any:
        return self._again(super().__and__(other))

    def __sub__(self, other: Any) -> Any:
        return self._again(super().__sub__(other))

    def __xor__(self, other: Any) -> Any:
        return self._again(super().__xor__(other))

    __rxor__ = __xor__
    __ror__ = __or__
    __rand__ = __and__

    def __rsub__(self, other: Any) -> Any:
        return self._again(frozenset(other) - frozenset(self))


class FrozenSeq(tuple[T, ...]):
    """A tuple that is equal to a list of the same elements, and joins with one.

    `subject` names the field it is in, for the trap of an index that is not there.
    """

    subject = "sequence"
    mutable: ClassVar[Any]
    """`Seq`, which is built on this class."""

    def __getitem__(self, index: SupportsIndex | slice) -> Any:
        if isinstance(index, slice):
            return FrozenSeq(super().__getitem__(index))
        if not -len(self) <= index.__index__() < len(self):
            raise IndexError(f"{self.subject} has {len(self)} elements: there is no index {index}")
        return super().__getitem__(index)

    def __add__(self, other: Iterable[Any]) -> Any:
        return FrozenSeq((*self, *(freeze(item) for item in other)))

    def __radd__(self, other: Iterable[Any]) -> Any:
        if isinstance(other, tuple):
            return FrozenSeq(other) + self
        return FrozenSeq.mutable(self).__radd__(other)  # `local += field` has to stay mutable

    def __mul__(self, times: SupportsIndex) -> Any:
        return FrozenSeq(tuple(self) * times)

    __rmul__ = __mul__

    def __lt__(self, other: Iterable[Any]) -> bool:
        return tuple(self) < tuple(other)

    def __le__(self, other: Iterable[Any]) -> bool:
        return tuple(self) <= tuple(other)

    def __gt__(self, other: Iterable[Any]) -> bool:
        return tuple(self) > tuple(other)

    def __ge__(self, other: Iterable[Any]) -> bool:
        return tuple(self) >= tuple(other)

    def copy(self) -> FrozenSeq[T]:
        """The same elements."""
        return self

    def __eq__(self, other: object) -> bool:
        return super().__eq__(tuple(other) if isinstance(other, list) else other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    __hash__ = tuple.__hash__


class MutableCollection:
    """Base of the live collections."""

    __slots__ = ()

    _container: ClassVar[type]

    @classmethod
    def at(cls, place: Any, items: Any) -> Self:
        """A collection of some items, once they are checked against the type of a place."""
        made = object.__new__(cls)
        value = place.checked(items.frozen() if isinstance(items, MutableCollection) else items)
        object.__setattr__(made, "_items", cls._container(value))
        return made

    @property
    def _subject(self) -> str:
        """The name of the variable that holds it, if one does."""
        return getattr(getattr(self, "home", None), "subject", "")

    def frozen(self) -> Value:
        """The immutable value this collection holds now."""
        raise TypeError(f"{type(self).__name__} has no frozen form")


class EmptyCollection:
    """The empty set, bag or sequence: which one follows from where it is stored."""

    def __eq__(self, other: object) -> bool:
        return isinstance(other, EmptyCollection) or (hasattr(other, "__len__") and len(other) == 0)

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
class UniformMap:
    """A map with the same value at every key, before the keys are known."""

    value: Any

    def __eq__(self, other: object) -> bool:
        if isinstance(other, UniformMap):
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


def freeze(value: Any) -> Value:
    """The frozen form of a live value; a frozen value is its own."""
    if type(value) in _ATOMS:
        return value
    match value:
        case MutableCollection():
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
        case _ if twin := TWINS.get(type(value)):
            return rebuilt(twin, value, freeze)
        case list() | tuple() | deque():
            return FrozenSeq(freeze(item) for item in value)
        case OrderedDict():
            return OrderedItems.of({freeze(key): freeze(item) for key, item in value.items()})
        case dict():
            return FrozenMap({key: freeze(item) for key, item in value.items()})
    return value
