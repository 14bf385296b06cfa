"""The values that the parameters of a step take in a state."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator
from itertools import product
from typing import Any

from ..members import DeclarationError
from .declared import Declared, Ints, Listed, OneOf, Record, Strings
from .objects import Objects
from .probes import Needed, Probe, Split
from .rules import Rule
from .snapshots import Frozen, Snapshot, Thawing

FEW = 24
"""Values of a parameter, at most, that are tried without a look at the guards."""
MOST = 100_000
"""Values of a parameter, at most, that are tried if no guard narrows them down."""

Binding = tuple[Frozen, ...]
Range = tuple[float, float]
Partial = tuple[Frozen | Range, ...]
"""A binding in which a range stands for a parameter that is still open."""

Attempt = Callable[[Rule, Snapshot, Callable[[Thawing], list[Any]]], bool]
"""Runs a step on the arguments that a function makes, with all choices. True if it is disabled."""


class Arguments:
    """The bindings of one action. They include all for which it is enabled, or fails."""

    def __init__(self, rule: Rule, objects: Objects, attempt: Attempt) -> None:
        self._rule, self._objects, self._attempt = rule, objects, attempt
        self._kinds = list(rule.parameters.values())
        self._all: dict[int, list[Frozen]] = {}
        self.guessed: set[str] = set()
        """The parameters that have taken the strings which the spec names."""
        ranges: list[Iterable[Any]] = [
            self._every(at) if one.count <= FEW else [_range(one)]
            for at, one in enumerate(self._kinds)
        ]
        self._partial: list[Any] = list(product(*ranges))
        self.vary = any(one.count > FEW for one in self._kinds)
        """True if the bindings depend on the state."""

    def bindings(self, snapshot: Snapshot) -> list[Binding]:
        """The bindings to try. Raises DeclarationError if they are not finitely many."""
        if not self.vary:
            return self._partial
        found = (one for partial in self._partial for one in self._completed(partial, snapshot))
        value, rank = self._objects.value, self._objects.rank
        return sorted(dict.fromkeys(found), key=lambda row: [rank(value(f, snapshot)) for f in row])

    def binding_of(self, values: list[Any]) -> list[Binding]:
        """The binding with some immutable values, if they are of the types of the parameters."""
        fit = len(values) == len(self._kinds) and all(
            map(lambda k, v: k.has(v), self._kinds, values)
        )
        return [tuple(self._frozen(one, None) for one in values)] if fit else []

    def _every(self, at: int) -> list[Frozen]:
        if at not in self._all:
            kind, name = self._kinds[at], list(self._rule.parameters)[at]
            if _size(kind) > MOST:
                message = f"the parameter {name} of {self._rule.name} has too many values to try"
                advice = f"begin with `require({name} in ...)`, or give it a small type"
                raise DeclarationError(message, self._rule.owner, self._rule.name, advice)
            self.guessed.update([name] if kind.count > MOST else [])
            self._all[at] = [self._frozen(one, None) for one in kind.values()]
        return self._all[at]

    def _frozen(self, value: object, thawing: Thawing | None) -> Frozen:
        """An argument. An object of the state stays that object."""
        store = self._objects.store
        store.begin(thawing.live if thawing else self, thawing.places() if thawing else None)
        return store.variable(-1, value)

    def _completed(self, partial: Partial, snapshot: Snapshot) -> Iterator[Binding]:
        places = [at for at, one in enumerate(partial) if isinstance(one, tuple)]
        if not places:
            yield partial  # type: ignore[misc]
            return
        for at, options in self._narrowed(partial, places, snapshot):
            for one in options:
                yield from self._completed((*partial[:at], one, *partial[at + 1 :]), snapshot)

    def _narrowed(
        self, partial: Any, places: list[int], snapshot: Snapshot
    ) -> list[tuple[int, Iterable[Frozen | Range]]]:
        """Ways to bind one open parameter, or to narrow it, that together miss no binding."""
        for at in places:
            if partial[at][1] - partial[at][0] < FEW:
                return [(at, self._within(at, partial[at]))]
        met: dict[int, list[tuple[Thawing, list[Any]]]] = {at: [] for at in places}
        probes: dict[int, int] = {}

        def made(thawing: Thawing) -> list[Any]:
            found = [None if at in met else thawing.one(one) for at, one in enumerate(partial)]
            for at in places:
                met[at].append((thawing, []))
                found[at] = Probe(met[at][-1][1], _classes(self._kinds[at]), *partial[at])
                probes[id(found[at])] = at
            return found

        try:
            if self._attempt(self._rule, snapshot, made):
                return [(at, self._fitting(at, partial[at], met[at])) for at in places]
        except Split as split:
            low, high = partial[at := probes[id(split.probe)]]
            return [(at, [(low, split.at - 1), (split.at, high)])]
        except Needed:
            pass
        at = min(
            places, key=lambda at: min(partial[at][1] - partial[at][0], _size(self._kinds[at]))
        )
        return [(at, self._within(at, partial[at]))]

    def _within(self, at: int, span: Range) -> list[Frozen]:
        if span[1] - span[0] > MOST:
            return self._every(at)
        ints = filter(self._kinds[at].has, Ints(*span).values())
        return [self._frozen(one, None) for one in ints]

    def _fitting(self, at: int, span: Range, met: list[tuple[Thawing, list[Any]]]) -> list[Frozen]:
        has = self._kinds[at].has
        found = (
            self._frozen(one, thawing)
            for thawing, values in met
            for one in values
            if has(one) and (type(one) is not int or span[0] <= one <= span[1])
        )
        return list(dict.fromkeys(found))


def _range(kind: Declared) -> Range:
    return (kind.low, kind.high) if isinstance(kind, Ints) else (-math.inf, math.inf)


def _size(kind: Declared) -> float:
    """The number of values, if those of `str` are the strings that the spec names."""
    match kind:
        case Strings():
            return len(list(kind.values()))
        case OneOf(variants):
            return sum(map(_size, variants))
        case Record() if kind.count > MOST and kind.is_flat:
            return math.prod(map(_size, kind.fields.values()))
    return kind.count


def _classes(kind: Declared) -> list[type]:
    """The classes of the values of a type; none if they are not known."""
    match kind:
        case Ints():
            return [int]
        case Strings():
            return [str]
        case Listed(members):
            return list(dict.fromkeys(map(type, members)))
        case Record(cls=cls) if not issubclass(cls, dict):
            return [cls]
        case OneOf(variants):
            found = [_classes(one) for one in variants]
            return [cls for some in found for cls in some] if all(found) else []
    return []
