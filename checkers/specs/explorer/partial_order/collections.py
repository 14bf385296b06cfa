"""Operations on symbolic collections, and equality. None of them traps."""

from __future__ import annotations

import operator
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial

from quorate.language.ir import types
from quorate.language.values.core import Value, order_key

from .formulas import FALSE, TRUE, Formula
from .places import SIZE, AccessPath, PathStep, Step
from .terms import (
    EMPTY,
    ConstantTerm,
    OpaqueTerm,
    QueueTerm,
    Shape,
    Term,
    TermBuilder,
    UpdateTerm,
    fixed,
)

MOST_ELEMENTS = 400
"""Possible elements of a set, or keys of a map, that are looked at one by one, at most."""

FEW = 16
"""The same for the items of a sequence, and for counting the members of a stored set."""

Elements = list[tuple[Formula, Term]]


class CollectionTermBuilder(TermBuilder):
    """Sets, bags, maps and sequences as terms."""

    def computed(self, function: Callable[..., Value], *terms: Term) -> Term:
        """A total function of values."""
        rows = self.combinations(terms)
        if rows is None:
            return self.opaque(None, *terms)
        return self.merged((condition, self._result(function, row)) for condition, row in rows)

    def _result(self, function: Callable[..., Value], shapes: list[Shape]) -> Term:
        values = [shape.value for shape in shapes if isinstance(shape, ConstantTerm)]
        if len(values) == len(shapes):
            return fixed(function(*values))
        if function is operator.eq and ordered(*shapes) is not None:
            return fixed(False)
        return self.opaque(None, *({shape: TRUE} for shape in shapes))

    def look_up(self, whole: Term, via: PathStep, key: Term, kind: types.Type | None) -> Term:
        """The part of a collection at a key that depends on the state."""

        def at(shape: Shape) -> Term:
            if isinstance(shape, ConstantTerm):
                return self.part(whole, (via, shape.value))
            return self.opaque(kind, whole, {shape: TRUE})

        return self.each(self.listed(key), at)

    def stored(
        self, whole: Term, via: PathStep, key: Term, new: Term, when: Formula = TRUE
    ) -> Term:
        """A collection with the part at a key replaced, under a condition."""
        keys = self.listed(key)
        known = {k: c for k, c in keys.items() if type(k) is ConstantTerm}
        steps = {(via, k.value): self.both(when, c) for k, c in known.items()}
        vague = self.both(when, self.any(c for k, c in keys.items() if type(k) is not ConstantTerm))

        def blurred(shape: Shape) -> Term:
            return self.opaque(None, {shape: TRUE}, key, new, self.boolean(when))

        def edited(shape: Shape) -> Term:
            old = UpdateTerm(shape) if isinstance(shape, AccessPath | ConstantTerm) else shape
            if not isinstance(old, UpdateTerm):
                return blurred(shape)
            parts = dict(old.parts)
            for step, condition in steps.items():
                if before := self.part_of(old, step):
                    parts[step] = self.either(condition, new, before)
            result: Term = {UpdateTerm(old.base, parts): TRUE}
            return result if vague is FALSE else self.either(vague, blurred(shape), result)

        return self.each(whole, edited)

    def set_of(self, elements: Elements) -> Term:
        """The set of the elements whose conditions are true."""
        return self.with_members({EMPTY: TRUE}, elements, True)

    def with_members(self, whole: Term, elements: Elements, member: bool) -> Term:
        """A set with elements put in, or taken out."""
        for condition, element in elements:
            whole = self.stored(whole, PathStep.MEMBER, element, fixed(member), condition)
        return whole

    def elements(self, whole: Term, kind: types.Type) -> tuple[Elements, Formula]:
        """The possible elements in order, and the condition under which that list is no good."""
        known: Term = {}
        candidates: dict[Value, None] = {}
        for shape, condition in whole.items():
            found = (
                self._positions(shape) if isinstance(kind, types.SeqType) else self._members(shape)
            )
            if found is not None:
                known[shape] = condition
                candidates |= dict.fromkeys(found)
        vague = self.any(c for shape, c in whole.items() if shape not in known) if known else TRUE
        listed: Elements = []
        for one in sorted(candidates, key=order_key):
            if isinstance(kind, types.SeqType):
                there = self.where(self.part(known, SIZE), partial(operator.lt, one))
                listed.append((there, self.part(known, (PathStep.ITEM, one))))
            else:
                via = PathStep.MEMBER if isinstance(kind, types.SetType) else PathStep.COPIES
                listed.append((self.truth(self.part(known, (via, one))), fixed(one)))
        return [one for one in listed if one[0] is not FALSE], vague

    def _positions(self, shape: Shape) -> list[Value] | None:
        sizes = self.listed(self.part_of(shape, SIZE))
        known = [size.value for size in sizes if isinstance(size, ConstantTerm)]
        few = len(known) == len(sizes) <= FEW + 1
        return list(range(max(known))) if few else None

    def _members(self, shape: Shape) -> list[Value] | None:
        match shape:
            case ConstantTerm(value) if len(value) <= MOST_ELEMENTS:
                return list(value)
            case AccessPath(_, types.SetType(element) | types.BagType(element)):
                return self.domain(element) if types.cardinality(element) <= MOST_ELEMENTS else None
            case UpdateTerm(base, parts) if (found := self._members(base)) is not None:
                return [*found, *(element for _, element in parts)]
        return None

    def over(
        self, whole: Term, kind: types.Type, use: Callable[[Elements], Term], *others: Term
    ) -> Term:
        """A function of a collection's elements and of `others`."""
        elements, vague = self.elements(whole, kind)
        if vague is FALSE:
            return use(elements)
        return self.either(vague, self.opaque(None, whole, *others), use(elements))

    def contains(self, whole: Term, kind: types.Type, element: Term) -> Formula:
        """Membership in a set, bag or sequence."""
        if not isinstance(kind, types.SeqType):
            via = PathStep.MEMBER if isinstance(kind, types.SetType) else PathStep.COPIES
            return self.truth(self.look_up(whole, via, element, None))

        def among(items: Elements) -> Term:
            tests = (self.both(c, self.equal(item, element, kind.element)) for c, item in items)
            return self.boolean(self.any(tests))

        return self.truth(self.over(whole, kind, among, element))

    def subset(self, one: Term, other: Term, kind: types.Type) -> Formula:
        """Inclusion of sets."""

        def inside(elements: Elements) -> Term:
            tests = (self.any((self.no(c), self.contains(other, kind, e))) for c, e in elements)
            return self.boolean(self.all(tests))

        return self.truth(self.over(one, kind, inside, other))

    def size(self, whole: Term, kind: types.Type) -> Term:
        """The number of elements."""
        if isinstance(kind, types.SeqType):
            return self.part(whole, SIZE)
        if isinstance(kind, types.BagType):
            return self.opaque(None, whole)
        return self.each(whole, lambda shape: self._set_size(shape, kind))

    def _set_size(self, shape: Shape, kind: types.Type) -> Term:
        base, parts = (shape.base, shape.parts) if isinstance(shape, UpdateTerm) else (shape, {})
        members = self._members(base)
        if not isinstance(base, AccessPath) or (members is not None and len(members) <= FEW):
            return self.over({shape: TRUE}, kind, lambda found: self.count([c for c, _ in found]))
        pairs = [(self.truth(self.part_of(base, s)), self.truth(new)) for s, new in parts.items()]
        more = self.count([self.both(new, self.no(old)) for old, new in pairs])
        removed = self.count([self.both(old, self.no(new)) for old, new in pairs])
        return self.computed(lambda n, a, b: n + a - b, self.part_of(base, SIZE), more, removed)

    def resequenced(self, whole: Term, change: Callable[[tuple[Term, ...]], Term]) -> Term:
        """A function of the items of a sequence, for each length; empty if there are too many."""
        cases = []
        for shape, condition in whole.items():
            positions = self._positions(shape)
            if positions is None:
                return {}
            items = tuple(self.part({shape: TRUE}, (PathStep.ITEM, at)) for at in positions)
            for size, inner in self.listed(self.part_of(shape, SIZE)).items():
                assert isinstance(size, ConstantTerm)
                cases.append((self.both(condition, inner), change(items[: size.value])))
        return self.merged(cases)

    def appended(self, whole: Term, items: tuple[Term, ...]) -> Term:
        """A sequence with items added at its end."""

        def longer(shape: Shape) -> Term:
            queue = QueueTerm(shape) if isinstance(shape, AccessPath) else shape
            if isinstance(queue, QueueTerm):
                return {replace(queue, items=queue.items + items): TRUE}
            found = self.resequenced({shape: TRUE}, lambda old: sequence(old + items))
            return found or self.opaque(None, {shape: TRUE}, *items)

        return self.each(whole, longer)

    def sliced(self, whole: Term, start: int, stop: int | None) -> Term:
        """`whole[start:stop]`."""

        def cut(shape: Shape) -> Term:
            plain = self.resequenced({shape: TRUE}, lambda items: sequence(items[start:stop]))
            plain = plain or self.opaque(None, {shape: TRUE})
            queue = QueueTerm(shape) if isinstance(shape, AccessPath) else shape
            if not (isinstance(queue, QueueTerm) and queue.base and start >= 0 and stop is None):
                return plain
            dropped = queue.dropped + start
            enough = self.where(self.part_of(queue.base, SIZE), lambda size: size >= dropped)
            return self.either(enough, {replace(queue, dropped=dropped): TRUE}, plain)

        return self.each(whole, cut)

    def equal(self, one: Term, other: Term, kind: types.Type) -> Formula:
        """Equality, part by part."""

        def at(step: Step, inner: types.Type) -> Formula:
            return self.equal(self.part(one, step), self.part(other, step), inner)

        def are(name: str) -> Iterator[Formula]:
            return (self.truth(self.part(term, (PathStep.IS, name))) for term in (one, other))

        def case(name: str, inner: types.Type) -> Formula:
            both = self.all(are(name))
            return both if both is FALSE else self.both(both, at((PathStep.CASE, name), inner))

        match kind:
            case types.MapType(key, value):
                if types.cardinality(key) > MOST_ELEMENTS:
                    return self.truth(self.opaque(types.BOOL, one, other))
                return self.all(at((PathStep.KEY, k), value) for k in self.domain(key))
            case _ if all(isinstance(shape, ConstantTerm) for shape in (*one, *other)):
                pass
            case types.RecordType(_, fields):
                return self.all(at((PathStep.FIELD, name), inner) for name, inner in fields)
            case types.UnionType(variants):
                return self.any(case(variant.name, variant) for variant in variants)
            case types.OptionType(inner):
                return self.any((self.no(self.any(are(""))), case("", inner)))
            case types.SetType():
                return self.both(self.subset(one, other, kind), self.subset(other, one, kind))
            case types.SeqType(element):
                (ours, vague), (theirs, unclear) = (self.elements(t, kind) for t in (one, other))
                if vague is FALSE and unclear is FALSE:
                    items = [
                        self.any((self.no(there), self.equal(a, b, element)))
                        for (there, a), (_, b) in zip(ours, theirs, strict=False)
                    ]
                    return self.all((at(SIZE, types.IntType(0, kind.capacity)), *items))
        return self.truth(self.computed(operator.eq, one, other))


def sequence(items: tuple[Term, ...]) -> Term:
    """The sequence of some items."""
    return {QueueTerm(None, 0, items): TRUE}


def ordered(one: Shape, other: Shape) -> bool | None:
    """True if an int is surely below another, False if it is surely above."""
    ranges = []
    for shape in (one, other):
        match shape:
            case ConstantTerm(int(number)):
                ranges.append((number, number))
            case OpaqueTerm(_, types.IntType(low, high)):
                ranges.append((low, high))
            case _:
                return None
    (low, high), (least, most) = ranges
    return True if high < least else False if low > most else None
