"""The values that the parameters of a step take in a state."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator
from enum import Enum, auto
from functools import cached_property
from itertools import chain, count, islice, product
from typing import Any, NamedTuple

from quorate.support.annotations import signature_of

from ..declare.computed import parts_of
from ..declare.members import DeclarationError
from .declared_types import (
    ANYTHING,
    DeclaredCollection,
    DeclaredInt,
    DeclaredRecord,
    DeclaredStr,
    DeclaredType,
    DeclaredUnion,
    variants_of,
)
from .guards import GuardError, guarded_values, late_values, mutating_names
from .objects import StateRestorer
from .probes import ParameterProbe, ProbeRangeSplit, ProbeValueNeeded
from .rules import ActionRule
from .snapshots import FrozenObject, Snapshot, SnapshotReader

FEW = 24
"""Values of a parameter, at most, that are tried without a look at the guards."""
MOST = 100_000
"""Values of a parameter, at most, that are tried if no guard narrows them down."""

_INTS = 5000  # values of an int, at most, that are tried in place of reading a guard

Binding = tuple[FrozenObject, ...]


class ArgProbeOutcome(Enum):
    """The end of a step for all values of its parameters that it does not name."""

    DISABLED = auto()
    FAILS = auto()
    OPEN = auto()


Attempt = Callable[[ActionRule, Snapshot, Callable[[SnapshotReader], list[Any]]], ArgProbeOutcome]
"""Runs a step on the arguments that a function makes."""


class _FreeParameter(NamedTuple):
    """A parameter without a value yet. If it may be an int, `span` is its range."""

    kind: DeclaredType
    span: tuple[float, float] | None

    @property
    def size(self) -> float:
        """The number of its values, if those of `str` are the strings that the spec names."""
        return self.span[1] - self.span[0] + 1 if self.span else _size(self.kind)

    def admitted(self, value: Any) -> Iterator[Any]:
        """The value of the parameter that is equal to a given one, if there is one."""
        if isinstance(self.kind, DeclaredInt) and isinstance(value, int | float) and value % 1 == 0:
            value = int(value)
        is_int = type(value) is int
        inside = self.span is None or not is_int or self.span[0] <= value <= self.span[1]
        if inside and self.kind.has(value):
            yield value


Partial = tuple[FrozenObject | _FreeParameter, ...]
Options = list[tuple[int, Iterable[FrozenObject | _FreeParameter]]]
"""Ways to bind an open parameter, or to narrow it, that together miss no binding."""


class ArgumentEnumerator:
    """The bindings of one action. They include all for which it is enabled, or fails."""

    def __init__(self, rule: ActionRule, objects: StateRestorer, attempt: Attempt) -> None:
        self._rule = rule
        self._objects = objects
        self._attempt = attempt
        self._names = list(rule.parameters)
        self._all: dict[DeclaredType, list[FrozenObject]] = {}
        self._ranks: dict[FrozenObject, tuple[object, ...]] = {}
        self.guessed: set[str] = set()
        """The parameters that have taken the strings which the spec names."""
        self.narrowed: set[str] = set()
        """The parameters that a step uses ahead of the guard which has given their values."""
        self.late: set[str] = set()
        """The parameters without bounds that have taken the values of a late guard."""
        self._partial: list[Any] = list(product(*map(self._first, rule.parameters.values())))
        self.vary = any(isinstance(one, _FreeParameter) for row in self._partial for one in row)
        """True if the bindings depend on the state."""

    def _first(self, kind: DeclaredType) -> list[FrozenObject | _FreeParameter]:
        """The values of the small variants of a type, its ints, and the rest."""
        found: list[FrozenObject | _FreeParameter] = []
        large = []
        for one in variants_of([kind]):
            if one.count <= FEW and not (isinstance(one, DeclaredRecord) and one.is_mutable):
                found += self._every(one)
            elif isinstance(one, DeclaredInt):
                found.append(_FreeParameter(one, (one.low, one.high)))
            elif one is ANYTHING:
                found.append(_FreeParameter(one, (-math.inf, math.inf)))
            else:
                large.append(one)
        if large:
            rest = large[0] if len(large) == 1 else DeclaredUnion(large)
            found.append(_FreeParameter(rest, None))
        return found

    def bindings(self, snapshot: Snapshot) -> list[Binding]:
        """The bindings to try. Raises DeclarationError if they are not finitely many."""
        if not self.vary:
            return self._partial
        found = (one for partial in self._partial for one in self._completed(partial, snapshot))
        rows = list(dict.fromkeys(found))
        return sorted(rows, key=lambda row: [self._rank(one, snapshot) for one in row])

    def _rank(self, argument: FrozenObject, snapshot: Snapshot) -> tuple[object, ...]:
        if argument.linked or argument not in self._ranks:
            self._ranks[argument] = self._objects.rank(self._objects.value(argument, snapshot))
        return self._ranks[argument]

    def binding_of(self, values: list[Any]) -> list[Binding]:
        """The binding with some immutable values, if they are of the types of the parameters."""
        kinds = self._rule.parameters.values()
        pairs = zip(kinds, values, strict=True)
        fit = len(values) == len(kinds) and all(kind.has(value) for kind, value in pairs)
        return [tuple(self._frozen(one, None) for one in values)] if fit else []

    def _every(self, kind: DeclaredType) -> list[FrozenObject]:
        if kind not in self._all:
            self._all[kind] = [self._frozen(one, None) for one in kind.values()]
        return self._all[kind]

    def _frozen(self, value: object, thawing: SnapshotReader | None) -> FrozenObject:
        """An argument. An object of the state stays that object."""
        store = self._objects.store
        store.begin(thawing.live if thawing else self, thawing.places() if thawing else None)
        return store.variable(-1, value)

    def _completed(self, partial: Partial, snapshot: Snapshot) -> Iterator[Binding]:
        left = {at: one for at, one in enumerate(partial) if isinstance(one, _FreeParameter)}
        if not left:
            yield partial  # type: ignore[misc]
            return
        short = [at for at, one in left.items() if one.span and one.size <= FEW]
        branches = self._exhausted(short[0], left[short[0]], snapshot) if short else None
        branches = branches or self._probed(partial, left, snapshot)
        branches = branches or self._late(partial, left, snapshot)
        branches = branches or self._read(partial, left, snapshot)
        at = min(left, key=lambda at: left[at].size)
        for place, options in branches or self._exhausted(at, left[at], snapshot):
            for one in options:
                yield from self._completed((*partial[:place], one, *partial[place + 1 :]), snapshot)

    def _probed(self, partial: Any, left: dict[int, _FreeParameter], snapshot: Snapshot) -> Options:
        """The values that the step compares its probes with; none if it does more with them."""
        met: dict[int, list[tuple[SnapshotReader, list[Any]]]] = {at: [] for at in left}
        probes: dict[int, int] = {}

        def made(thawing: SnapshotReader) -> list[Any]:
            found = [None if at in left else thawing.one(one) for at, one in enumerate(partial)]
            for at in left:
                met[at].append((thawing, []))
                found[at] = ParameterProbe(met[at][-1][1], left[at].span)
                probes[id(found[at])] = at
            return found

        try:
            known = self._objects.trials.has_copy(self._rule.function)
            end = self._attempt(self._rule, snapshot, made) if known else ArgProbeOutcome.OPEN
            if end is not ArgProbeOutcome.OPEN:
                found = {at: self._fitting(left[at], met[at]) for at in left}
                more = end is ArgProbeOutcome.FAILS
                return [
                    (at, own + (self._others(at, left[at], own) if more else []))
                    for at, own in found.items()
                ]
        except ProbeRangeSplit as split:
            kind, span = left[at := probes[id(split.probe)]]
            assert span is not None
            halves = (span[0], split.at - 1), (split.at, span[1])
            return [(at, [_FreeParameter(kind, half) for half in halves])]
        except ProbeValueNeeded:
            pass
        return []

    def _known(self, partial: Any, snapshot: Snapshot) -> tuple[dict[str, Any], SnapshotReader]:
        """The spec and the parameters that have a value, by name, and the reader that made them."""
        live, thawing = self._objects.live(snapshot)
        known = {next(iter(signature_of(self._rule.function).parameters)): live}
        for name, value in zip(self._names, partial, strict=True):
            if not isinstance(value, _FreeParameter):
                known[name] = thawing.one(value)
        return known, thawing

    def _late(self, partial: Any, left: dict[int, _FreeParameter], snapshot: Snapshot) -> Options:
        """The values that a late guard gives a parameter without bounds; none without one."""
        empty: Options = []
        for at, free in left.items():
            if free.size < math.inf:
                continue
            name = self._names[at]
            known, thawing = self._known(partial, snapshot)
            is_int = isinstance(free.kind, DeclaredInt)
            found = late_values(self._rule.function, name, known, is_int=is_int)
            if found is not None:
                self.late.add(name)
                if values := self._fitting(free, [(thawing, found)]):
                    return [(at, values)]
                empty = [(at, [])]  # The step may still fail for the values of another parameter.
        return empty

    def _read(self, partial: Any, left: dict[int, _FreeParameter], snapshot: Snapshot) -> Options:
        """The values that the text of a guard gives a parameter; none if there is no such guard."""
        known, thawing = self._known(partial, snapshot)
        # Code ahead of the guard may fail for one int, so all are tried if that can be done.
        for at in (at for at, one in left.items() if not (one.span and one.size <= _INTS)):
            try:
                found = guarded_values(self._rule.function, self._names[at], known, self._changing)
            except GuardError:
                return [(at, self._others(at, left[at], []))]
            if found is not None:
                self.narrowed.add(self._names[at])
                return [(at, self._fitting(left[at], [(thawing, found)]))]
        return []

    @cached_property
    def _changing(self) -> frozenset[str]:
        return mutating_names(self._objects.reach.functions)

    def _others(
        self, at: int, open_: _FreeParameter, named: list[FrozenObject]
    ) -> list[FrozenObject]:
        """One value besides the named ones, to stand for all on which the step fails."""
        kind = DeclaredInt(*open_.span) if open_.span else open_.kind
        some = (self._frozen(one, None) for one in islice(_samples(kind), len(named) + 1))
        found = [one for one in some if one not in named][:1]
        if not found and open_.size > len(named):
            raise self._too_many(self._names[at])
        return found

    def _too_many(self, name: str) -> DeclarationError:
        message = f"the parameter {name} of {self._rule.name} has too many values to try"
        advice = f"begin with `require({name} in ...)`, or give it a small type"
        return DeclarationError(message, self._rule.owner, self._rule.name, advice)

    def _fitting(
        self, open_: _FreeParameter, met: list[tuple[SnapshotReader, list[Any]]]
    ) -> list[FrozenObject]:
        pairs = ((one, reader) for reader, seen in met for v in seen for one in open_.admitted(v))
        return list(dict.fromkeys(self._frozen(one, reader) for one, reader in pairs))

    def _exhausted(self, at: int, open_: _FreeParameter, snapshot: Snapshot) -> Options:
        """All values of a parameter."""
        name = self._names[at]
        if open_.size > MOST:
            raise self._too_many(name)
        if open_.span:
            return [(at, [self._frozen(one, None) for one in DeclaredInt(*open_.span).values()])]
        found = self._every(open_.kind)
        if open_.kind.count > MOST:  # Some strings were built, and are in the state.
            self.guessed.add(name)
            for place in range(len(snapshot)):
                self._objects.read.add(place)
            texts = (one for one in parts_of(self._objects.state(snapshot)) if isinstance(one, str))
            found = found + [self._frozen(one, None) for one in texts if open_.kind.has(one)]
        return [(at, found)]


def _samples(kind: DeclaredType) -> Iterator[Any]:
    """Values of a type that may have endlessly many; none of a class that cannot be made."""
    match kind:
        case DeclaredInt(low, high):
            first = int(max(low, min(high, 0)))
            steps = (first + sign * n for n in count() for sign in ((1, -1) if n else (1,)))
            yield from islice(filter(kind.has, steps), int(min(kind.count, MOST)))
        case DeclaredStr():
            yield from chain(kind.values(), map(str, count()))
        case DeclaredUnion(variants):
            yield from chain.from_iterable(map(_samples, variants))
        case DeclaredRecord() if kind.is_flat:
            rows = product(*(list(islice(_samples(one), FEW)) for one in kind.fields.values()))
            yield from map(kind.made, rows)
        case DeclaredCollection():
            yield kind.cls()
        case _:
            yield from kind.values()


def _size(kind: DeclaredType) -> float:
    match kind:
        case DeclaredStr():
            return len(list(kind.values()))
        case DeclaredUnion(variants):
            return sum(map(_size, variants))
        case DeclaredRecord() if kind.count > MOST and kind.is_flat:
            return math.prod(map(_size, kind.fields.values()))
    return kind.count
