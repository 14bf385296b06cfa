"""Values that know which parts of a state they rest on, and the operations that keep that exact."""

from __future__ import annotations

import ast
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Iterable, Iterator
from enum import Enum, auto
from typing import Any, NamedTuple

from quorate.language.collections.collections import Bag, Map, Seq, Set
from quorate.language.collections.frozen import FrozenSeq
from quorate.language.values.core import FrozenMap, Node, Value


class Access(Enum):
    """A step into a value: to a field, to a key or index, or the fact that an element is there."""

    FIELD = auto()
    KEY = auto()
    HAS = auto()
    LACKS = auto()


class StatePart(NamedTuple):
    """A variable of the state with the index `state`, or the part of it that `path` leads to."""

    state: int
    variable: str
    path: tuple[tuple[Access, Value], ...] = ()


class BoundValue(NamedTuple):
    """The value that a loop's variable has in an iteration that decides the result."""

    name: str
    value: object


Reasons = tuple[StatePart | BoundValue, ...]


class TracedValue(NamedTuple):
    """A value with the reasons for it.

    1. Given `reasons`, it is the value at `place`, if it has one, and has the elements `parts`.
    2. It has no further elements given `rest` too. Of a count, `rest` makes it exact.
    3. Given `least` instead of `rest`, a count is at least this large.
    """

    value: Any
    reasons: Reasons = ()
    place: StatePart | None = None
    parts: tuple[TracedValue, ...] | None = None
    rest: Reasons = ()
    least: Reasons | None = None

    def given(self, reasons: Iterable[StatePart | BoundValue]) -> TracedValue:
        """The same, with more reasons."""
        return self._replace(reasons=(*reasons, *self.reasons))

    def inner(self, value: Any, access: Access, key: Value) -> TracedValue:
        """A part of a value that has a place."""
        assert self.place is not None
        place = self.place._replace(path=(*self.place.path, (access, key)))
        return TracedValue(value, self.reasons, place)

    @property
    def exact(self) -> Reasons:
        """The reasons for the whole value."""
        inner = (one for part in self.parts or () for one in places(part.exact))
        return *self.reasons, *self.rest, *filter(None, [self.place]), *inner

    @property
    def lower_bound(self) -> Reasons:
        """The reasons for which a count is not smaller."""
        return self.exact if self.least is None else (*self.reasons, *self.least)


def places(reasons: Iterable[StatePart | BoundValue]) -> Reasons:
    """The reasons without the values of loops' variables, each once."""
    return tuple(dict.fromkeys(one for one in reasons if isinstance(one, StatePart)))


def covering(witnesses: Iterable[Reasons]) -> Reasons:
    """The reasons of the first of some witnesses, and of each that is about a further node."""
    found: list[StatePart | BoundValue] = []
    seen: set[object] = set()
    for number, reasons in enumerate(witnesses):
        bound = (one.value for one in reasons if isinstance(one, BoundValue))
        nodes = {one for one in bound if isinstance(one, Node)}
        if not number or nodes - seen:
            found += reasons
            seen |= nodes
    return tuple(found)


def is_mapping(value: object) -> bool:
    """True for a mapping in which a key's value depends on no other key."""
    plain = type(value) in (dict, defaultdict, Counter, OrderedDict)
    return plain or isinstance(value, Map | FrozenMap)


def is_sequence(value: object) -> bool:
    """True for a sequence of Python or of the language."""
    return type(value) in (list, tuple, deque) or isinstance(value, Seq | FrozenSeq)


def is_set(value: object) -> bool:
    """True for a set or a bag of Python or of the language."""
    return type(value) is set or isinstance(value, frozenset | Set | Bag)


def count(of: TracedValue, size: int, counted: Iterable[TracedValue]) -> TracedValue:
    """The number of some elements of a collection. Each of them is a reason that it is so large."""
    least = tuple(one for part in counted for one in part.exact)
    return TracedValue(size, of.reasons, rest=places(of.exact), least=least)


def length(of: TracedValue) -> TracedValue:
    """`len` of a collection that has a place or parts."""
    if of.parts is not None:
        return count(of, len(of.value), of.parts)
    nodes = sorted(filter(lambda one: isinstance(one, Node), of.value), key=repr)
    named = tuple(BoundValue("", one) for one in nodes)
    return count(of, len(of.value), [of.given(named)])


def truth(of: TracedValue) -> Reasons:
    """The reasons for which a value is true, or false."""
    if of.parts and isinstance(of.value, list | set):
        return *of.reasons, *covering(part.exact for part in of.parts)
    return of.lower_bound if of.least else of.exact


def compared(left: TracedValue, operator: ast.cmpop, right: TracedValue) -> Iterator[Reasons]:
    """Yield the reasons of each side. A count that may grow with the same result needs fewer."""
    sides = (left, right, ast.GtE | ast.Lt), (right, left, ast.LtE | ast.Gt)
    for one, other, stays in sides:
        grows = one.least is not None and isinstance(other.value, int | float)
        if grows and isinstance(operator, stays) and one.value == other.value:
            yield one.lower_bound
        else:
            yield one.lower_bound if grows and one.value > other.value else one.exact
