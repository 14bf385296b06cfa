"""Widths: the room that each int and collection of a state has, where that is less than its type.

A *site* is a variable, or the field of a record wherever that record is: `Entry.epoch`. A *path*
leads from a site to an int or a collection within it, and the empty path to what keeps its type.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace

from quorate.language.ir import types
from quorate.language.ir.nodes import SpecIR
from quorate.language.ir.types import IntType, RecordType, Type
from quorate.language.ir.walk import state_written
from quorate.language.values.core import State, Value
from quorate.language.values.tuples import field_value
from quorate.language.values.universe import Universe

from ..states.layout import DENSE_ANYWAY, DENSE_LIMIT, bits_for

Span = tuple[int, int]
"""The least and the greatest value of an int, or size of a collection."""

_FROM_ZERO = 16  # numbers that begin below this get room from zero on
_UNSEEN = 0, 2  # the numbers that are expected where none has been seen
_TIGHT = 16  # values of an int, or elements, that are not worth a look by themselves
_OPTION = "?"
_ITEM = "[]"


def site_of(path: str) -> str:
    """The site that a path begins at."""
    return path.partition("/")[0]


def is_nominal(kind: Type) -> bool:
    """True for a record that has one definition in a spec, unlike a tuple or a dict."""
    return isinstance(kind, RecordType) and kind.name not in types.STRUCTURAL


def inner_paths(kind: Type, path: str) -> list[tuple[Type, str]]:
    """The types directly within a type, with their paths. The keys of a map are not among them."""

    def then(step: str) -> str:
        return path and f"{path}/{step}"

    match kind:
        case types.OptionType():
            return [(kind.inner, then(_OPTION))]
        case types.SetType() | types.SeqType() | types.BagType():
            return [(kind.element, then(_ITEM))]
        case types.MapType():
            return [(kind.value, then(_ITEM))]
        case RecordType(name, fields):
            own = is_nominal(kind)
            return [(inner, f"{name}.{key}" if own else then(key)) for key, inner in fields]
        case types.UnionType(variants):
            return [(variant, "") for variant in variants]
    return []


def _measured(kind: Type, path: str) -> Iterator[tuple[Type, str]]:
    """The ints and collections in a type that have a path."""
    if path and isinstance(kind, IntType | types.Collection):
        yield kind, path
    for inner in inner_paths(kind, path):
        yield from _measured(*inner)


def _places(spec: SpecIR) -> dict[str, Type]:
    return {path: kind for one in spec.variables for kind, path in _measured(one.type, one.name)}


def has_slack(spec: SpecIR) -> bool:
    """True if some int or collection of a state may be far smaller than its type allows."""
    return any(_declared_room(kind) > _TIGHT for kind in _places(spec).values())


def _declared_room(kind: Type) -> int:
    """The values of an int, or the elements of a collection; 0 for a set with a bit for each."""
    if not isinstance(kind, types.Collection):
        return types.cardinality(kind)
    if kind.capacity is not None:
        return kind.capacity
    elements = types.cardinality(kind.element)
    return elements if elements > DENSE_LIMIT else 0


@dataclass(frozen=True)
class Widths:
    """The room by path. What has none here has that of its type."""

    spans: Mapping[str, Span] = field(default_factory=dict)

    @classmethod
    def of(cls, spec: SpecIR, universe: Universe, states: Iterable[State]) -> Widths:
        """Just enough room for some states."""
        seen = _ValueSpans(spec, universe, states).spans
        spans = {p: _roomy(kind, p, seen.get(p, _UNSEEN)) for p, kind in _places(spec).items()}
        # An int that no step changes needs no room to spare. With one value it is a constant.
        changed = frozenset().union(*(state_written(one.body) for one in spec.actions))
        fixed = {one.name for one in spec.variables if isinstance(one.type, IntType)} - changed
        return cls(spans | {name: span for name, span in seen.items() if name in fixed})

    @classmethod
    def least(cls, spec: SpecIR) -> Widths:
        """A bit for each int, and one element for each collection."""
        return cls({path: _roomy(kind, path, (0, 1)) for path, kind in _places(spec).items()})

    def covering(self, spec: SpecIR, universe: Universe, states: Iterable[State]) -> Widths:
        """These widths with room for more states."""
        spans = dict(self.spans)
        kinds = _places(spec)
        for path, (least, most) in _ValueSpans(spec, universe, states).spans.items():
            low, high = spans.get(path, (least, most))
            if least < low or most > high:
                lower, higher = _next(kinds[path], (low, high))
                low = min(least, lower) if least < low else low
                high = max(most, higher) if most > high else high
                spans[path] = _roomy(kinds[path], path, (low, high))
        return Widths(spans)

    def widened(self, spec: SpecIR, site: str) -> Widths:
        """More room throughout a site, for a value that no state shows."""
        spans = dict(self.spans)
        for path, kind in _places(spec).items():
            if site_of(path) == site and path in spans:
                spans[path] = _roomy(kind, path, _next(kind, spans[path]))
        return Widths(spans)

    def without(self, site: str) -> Widths:
        """These widths, but a site has the room of its type."""
        return Widths({path: one for path, one in self.spans.items() if site_of(path) != site})


DECLARED = Widths()
"""The widths in which all has the room of its type."""


def _next(kind: Type, span: Span) -> Span:
    """A step wider at both ends. Each step costs a compilation, so wide ints take long ones."""
    low, high = span
    more = max(1, (high - low) // 2, (high - low) ** 2 // 16 * isinstance(kind, IntType))
    return low - more, high + more


def _roomy(kind: Type, path: str, span: Span) -> Span:
    """The room for a span: an int gets all values that its bits can hold."""
    low, high = span
    if not isinstance(kind, IntType):
        return 0, max(1, high)
    low = max(kind.low, 0 if 0 <= low < _FROM_ZERO else low)
    if path == site_of(path) and "." not in path:
        high += 1  # a counter is often raised before a `within` looks at it
    spare = path.endswith(_OPTION)  # the code of None
    return low, low + (1 << bits_for(max(2, high - low + 1 + spare))) - 1 - spare


class NarrowTypes:
    """The types of a spec in some widths. The records in `kept` stay as they are."""

    def __init__(self, widths: Widths, kept: Collection[str]) -> None:
        self._spans = widths.spans
        self._kept = kept
        self._made: dict[tuple[int, str], tuple[Type, Type]] = {}
        self._paths: dict[int, str] = {}  # by the `id` of a narrow int or collection

    @property
    def sites(self) -> tuple[str, ...]:
        """The sites that are narrow in the types given so far."""
        return tuple(sorted(set(map(site_of, self._paths.values()))))

    def has_path(self, kind: Type) -> bool:
        """True for an int or a collection whose own room is that of a path."""
        return id(kind) in self._paths

    def site_in(self, kind: Type) -> str:
        """The site whose room a value of this type may lack; empty if there is none."""
        if self.has_path(kind):
            return site_of(self._paths[id(kind)])
        inner = () if is_nominal(kind) else inner_paths(kind, "")
        return next(filter(None, (self.site_in(one) for one, _ in inner)), "")

    def __call__(self, kind: Type, path: str = "") -> Type:
        """A type at a path. Each time it is the same object."""
        if (id(kind), path) not in self._made:
            self._made[id(kind), path] = self._narrowed(kind, path), kind
        return self._made[id(kind), path][0]

    def _narrowed(self, kind: Type, path: str) -> Type:
        if isinstance(kind, RecordType) and kind.name in self._kept:
            return kind
        inner = [self(*one) for one in inner_paths(kind, path)]
        low, high = self._spans.get(path, (types.INT.low, types.INT.high))
        narrow: Type
        match kind:
            case IntType() if path in self._spans and high - low < kind.high - kind.low:
                narrow = IntType(min(max(low, kind.low), kind.high), min(high, kind.high))
            case types.SetType() | types.SeqType() | types.BagType():
                narrow = replace(kind, element=inner[0])
                if path not in self._spans or high >= _declared_room(kind) or _is_few_bits(narrow):
                    return narrow
                narrow = replace(narrow, capacity=high)
            case types.OptionType():
                return types.OptionType(inner[0])
            case types.MapType():
                return types.MapType(kind.key, inner[0])
            case RecordType(_, fields):
                named = zip(fields, inner, strict=True)
                return replace(kind, fields=tuple((name, one) for (name, _), one in named))
            case types.UnionType():
                return types.UnionType(tuple(one for one in inner if isinstance(one, RecordType)))
            case _:
                return kind
        self._paths[id(narrow)] = path
        return narrow


def _is_few_bits(kind: Type) -> bool:
    """True for a set that is as large with any capacity."""
    return isinstance(kind, types.SetType) and types.cardinality(kind.element) <= DENSE_ANYWAY


class _ValueSpans:
    """The spans of the ints and collections in some states, by path."""

    def __init__(self, spec: SpecIR, universe: Universe, states: Iterable[State]) -> None:
        self.spans: dict[str, Span] = {}
        self._names = {made: name for name, made in universe.records.items()}
        for at, values in enumerate(zip(*states, strict=True)):
            for value in set(values):
                self._visit(spec.variables[at].type, spec.variables[at].name, value)

    def _visit(self, kind: Type, path: str, value: Value) -> None:
        if path and isinstance(kind, IntType | types.Collection):
            number = int(value) if isinstance(kind, IntType) else len(value)
            low, high = self.spans.get(path, (number, number))
            self.spans[path] = min(low, number), max(high, number)
        inner = inner_paths(kind, path)
        match kind:
            case types.OptionType() if value is not None:
                self._visit(*inner[0], value)
            case types.SetType() | types.SeqType() | types.BagType() | types.MapType():
                for item in value.values() if isinstance(kind, types.MapType) else value:
                    self._visit(*inner[0], item)
            case RecordType(_, fields):
                for (name, _), one in zip(fields, inner, strict=True):
                    self._visit(*one, field_value(value, name))
            case types.UnionType():
                self._visit(*inner[kind.tag(self._names[type(value)]) or 0], value)
