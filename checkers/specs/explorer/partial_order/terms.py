"""Symbolic values. A term maps shapes to conditions, of which exactly one is true."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from itertools import product
from math import prod
from typing import NamedTuple

from quorate.language.ir import types
from quorate.language.ir.capacity import OutOfCapacity
from quorate.language.values.core import FrozenMap, Value
from quorate.language.values.domains import is_value, values_of
from quorate.language.values.universe import Universe

from .formulas import FALSE, NOTHING, TRUE, Formula, FormulaBuilder, ReadSet
from .places import INNER, MISSING, PRESENT, WINDOW, AccessPath, PathStep, Step, follow

MOST_CASES = 300
"""Alternatives of a term, at most. With more it is opaque."""


class ConstantTerm(NamedTuple):
    """A constant. `classes` tells apart what Python takes for equal, such as (1,) and (True,)."""

    value: Value
    classes: object


@dataclass(eq=False)
class OpaqueTerm:
    """Some value, of a type if that is known."""

    basis: ReadSet
    type: types.Type | None = None


@dataclass(eq=False)
class RecordTerm:
    """A record that a step has built."""

    type: types.RecordType
    parts: dict[Step, Term]


@dataclass(eq=False)
class UpdateTerm:
    """A collection with some keys, members, copies or items replaced."""

    base: AccessPath | ConstantTerm
    parts: dict[Step, Term] = field(default_factory=dict)


@dataclass(eq=False)
class QueueTerm:
    """`base[dropped:] + items`. The base, if any, has at least `dropped` items."""

    base: AccessPath | None
    dropped: int = 0
    items: tuple[Term, ...] = ()


Shape = ConstantTerm | AccessPath | OpaqueTerm | RecordTerm | UpdateTerm | QueueTerm
Term = dict[Shape, Formula]


def constant(value: Value) -> ConstantTerm:
    """The shape of a constant."""
    if isinstance(value, tuple):
        return ConstantTerm(value, (type(value), *map(constant, value)))
    if type(value) is frozenset:
        return ConstantTerm(value, frozenset(map(constant, value)))
    if isinstance(value, FrozenMap):
        return ConstantTerm(value, (type(value), frozenset(map(constant, value.items()))))
    return ConstantTerm(value, type(value))


def fixed(value: Value) -> Term:
    """The term of a constant."""
    return {constant(value): TRUE}


def arbitrary() -> Term:
    """A value that depends on nothing in the state: a choice, or the result after a trap."""
    return {OpaqueTerm(NOTHING): TRUE}


YES = constant(True)
NO = constant(False)
EMPTY = constant(frozenset())


def type_at(kind: types.Type | None, step: Step) -> types.Type | None:
    """The type of a part; None if there is no such part."""
    via, which = step
    match kind:
        case _ if via in (PathStep.IS, PathStep.MEMBER):
            return types.BOOL
        case types.RecordType() if via is PathStep.FIELD:
            return kind.field(which)
        case types.MapType():
            return kind.value
        case types.SeqType(element, capacity):
            if via is PathStep.SIZE:
                return types.IntType(0, int(capacity))
            return element if which < capacity else None
        case types.SetType(element, capacity):
            most = types.INT.high if capacity is None else int(capacity)
            return types.IntType(0, min(types.cardinality(element), most))
        case types.BagType():
            return types.IntType(0, kind.copies)
        case types.OptionType():
            return kind.inner
        case types.UnionType():
            return next((one for one in kind.variants if one.name == which), None)
    return None


class TermBuilder(FormulaBuilder):
    """Builds terms and takes them apart."""

    def __init__(self, universe: Universe) -> None:
        super().__init__()
        self.universe = universe
        self._domains: dict[types.Type, list[Value]] = {}
        self._parts: dict[tuple[Shape, Step], Term] = {}
        self._merges: dict[object, Term] = {}
        self._read: dict[AccessPath, Term] = {}

    def domain(self, kind: types.Type) -> list[Value]:
        """The values of a small type, in canonical order."""
        if kind not in self._domains:
            self._domains[kind] = list(values_of(kind, self.universe))
        return self._domains[kind]

    def merged(self, cases: Iterable[tuple[Formula, Term]]) -> Term:
        """One term for several, whose conditions exclude each other."""
        live = [case for case in cases if case[0] is not FALSE]
        if len(live) < 2 or all(term is live[0][1] for _, term in live):
            return live[0][1] if live else arbitrary()
        found: dict[Shape, list[Formula]] = {}
        for condition, term in live:
            self.spend(len(term))
            for shape, inner in term.items():
                if (both := self.both(condition, inner)) is not FALSE:
                    found.setdefault(shape, []).append(both)
        result = {shape: self.any(conditions) for shape, conditions in found.items()}
        self._gather(result)
        if len(result) < 2:
            return dict.fromkeys(result, TRUE) or arbitrary()
        if result.keys() == {YES, NO}:
            return self.boolean(result[YES])
        return result if len(result) <= MOST_CASES else self.opaque(None, result)

    def _gather(self, term: Term) -> None:
        """Join edits of one base, and opaque shapes of one type: loops would multiply them."""
        groups: dict[AccessPath | ConstantTerm | types.Type | None, list[Shape]] = {}
        for shape in term:
            if isinstance(shape, UpdateTerm):
                groups.setdefault(shape.base, [shape.base] * (shape.base in term)).append(shape)
            elif isinstance(shape, OpaqueTerm):
                groups.setdefault(shape.type, []).append(shape)
        for key, shapes in groups.items():
            if len(shapes) < 2:
                continue
            group = {shape: term.pop(shape) for shape in shapes}
            joint: Shape
            if isinstance(key, AccessPath | ConstantTerm):
                updates = (one for one in shapes if isinstance(one, UpdateTerm))
                steps = dict.fromkeys(step for one in updates for step in one.parts)
                joint = UpdateTerm(key, {step: self.part(group, step) for step in steps})
            else:
                joint = OpaqueTerm(self.basis(group), key)
            term[joint] = self.any(group.values())

    def either(self, condition: Formula, then: Term, orelse: Term) -> Term:
        """A conditional term."""
        key = condition, tuple(then.items()), tuple(orelse.items())
        if (found := self._merges.get(key)) is None:
            cases = (condition, then), (self.no(condition), orelse)
            found = self._merges[key] = self.merged(cases)
        return found

    def each(self, term: Term, change: Callable[[Shape], Term]) -> Term:
        """Apply a function to each alternative."""
        return self.merged([(condition, change(shape)) for shape, condition in term.items()])

    def boolean(self, formula: Formula) -> Term:
        """A formula as a term."""
        if formula in (TRUE, FALSE):
            return {YES if formula is TRUE else NO: TRUE}
        return {YES: formula, NO: self.no(formula)}

    def truth(self, term: Term) -> Formula:
        """A term as a formula."""
        if len(term) == 2 and YES in term and NO in term:
            return term[YES]
        return self.where(term, bool)

    def where(self, term: Term, test: Callable[[Value], bool]) -> Formula:
        """The condition under which a value passes a test."""
        found = []
        for shape, condition in self.listed(term).items():
            if not isinstance(shape, ConstantTerm):
                found.append(self.both(condition, self.unknown(self.basis({shape: TRUE}))))
            elif test(shape.value):
                found.append(condition)
        return self.any(found)

    def count(self, formulas: Sequence[Formula]) -> Term:
        """The number of true formulas."""
        sure = formulas.count(TRUE)
        cell = self.counter(tuple(one for one in formulas if one not in (TRUE, FALSE)))
        return {constant(sure + n): self.test(cell, 1 << n) for n in range(cell.size)}

    def basis(self, *terms: Term) -> ReadSet:
        """Everything that terms depend on."""
        self.spend(sum(map(len, terms)))
        return self.depending((c, self._basis(s)) for term in terms for s, c in term.items())

    def _basis(self, shape: Shape) -> ReadSet:
        match shape:
            case ConstantTerm():
                return NOTHING
            case AccessPath():
                return self.reading(shape.route)
            case OpaqueTerm():
                return shape.basis
            case RecordTerm():
                return self.basis(*shape.parts.values())
            case UpdateTerm():
                return self.basis({shape.base: TRUE}, *shape.parts.values())
            case QueueTerm():
                return self.basis({shape.base or EMPTY: TRUE}, *shape.items)

    def opaque(self, kind: types.Type | None, *terms: Term) -> Term:
        """Some function of terms."""
        return {OpaqueTerm(self.basis(*terms), kind): TRUE}

    def part(self, term: Term, step: Step) -> Term:
        """A part of a value; arbitrary where there is none."""
        found = [(condition, self.part_of(shape, step)) for shape, condition in term.items()]
        return self.merged(case for case in found if case[1])

    def part_of(self, shape: Shape, step: Step) -> Term:
        """A part of a shape; without alternatives where there is none."""
        self.spend(1)
        found = self._parts.get((shape, step))
        if found is None:
            found = self._parts[shape, step] = self._part_of(shape, step)
        return found

    def _part_of(self, shape: Shape, step: Step) -> Term:
        via, which = step
        if isinstance(shape, ConstantTerm):
            value = follow(shape.value, (step,), self.universe)
            return {} if value is MISSING else fixed(value)
        if via in (PathStep.CASE, PathStep.IS) and (applies := _applies(shape, which)) is not None:
            return fixed(applies) if via is PathStep.IS else {shape: TRUE} if applies else {}
        match shape:
            case OpaqueTerm():
                return {OpaqueTerm(shape.basis, type_at(shape.type, step)): TRUE}
            case RecordTerm():
                return shape.parts[step]
            case UpdateTerm():
                return shape.parts.get(step) or self.part_of(shape.base, step)
            case QueueTerm():
                return self._of_queue(shape, step)
        if via in (PathStep.MEMBER, PathStep.COPIES) and not self._admits(shape.type, which):
            return fixed(False if via is PathStep.MEMBER else 0)
        kind = type_at(shape.type, step)
        return {} if kind is None else {shape.at(step, kind): TRUE}

    def _admits(self, kind: types.Type, element: Value) -> bool:
        assert isinstance(kind, types.SetType | types.BagType)
        try:
            return is_value(element, kind.element, self.universe)
        except OutOfCapacity:
            return False

    def _of_queue(self, queue: QueueTerm, step: Step) -> Term:
        via, at = step
        base = queue.base or constant(())
        items = queue.items
        stored = self.part_of(base, (via, at + queue.dropped)) if via is PathStep.ITEM else {}
        cases = []
        for size, condition in self.listed(self.part_of(base, (PathStep.SIZE, None))).items():
            if not isinstance(size, ConstantTerm):
                return self.opaque(None, {queue: TRUE})
            # Sizes below `dropped` cannot occur. Counting them as empty keeps tests monotone.
            left = max(size.value - queue.dropped, 0)
            if via is PathStep.SIZE:
                cases.append((condition, fixed(left + len(items))))
            elif at < left + len(items):
                cases.append((condition, stored if at < left else items[at - left]))
        return self.merged(cases) if cases else {}

    def listed(self, term: Term) -> Term:
        """The same value with constants as alternatives, as far as they are few."""
        if all(type(shape) is ConstantTerm for shape in term):
            return term
        return self.each(term, self._listed)

    def _listed(self, shape: Shape) -> Term:
        match shape:
            case AccessPath():
                if shape not in self._read:
                    self._read[shape] = self._contents(shape)
                return self._read[shape]
            case RecordTerm(kind, parts):
                return self._built(shape, parts.values(), self.universe.maker(kind.name))
            case QueueTerm(None, _, items):
                return self._built(shape, items, lambda *values: values)
        return {shape: TRUE}

    def _built(self, shape: Shape, parts: Iterable[Term], make: Callable[..., Value]) -> Term:
        rows = self.combinations(parts)
        if rows is None:
            return {shape: TRUE}
        cases: list[tuple[Formula, Term]] = []
        for condition, shapes in rows:
            values = [one.value for one in shapes if isinstance(one, ConstantTerm)]
            known = len(values) == len(shapes)
            cases.append((condition, fixed(make(*values)) if known else {shape: TRUE}))
        return self.merged(cases)

    def combinations(self, terms: Iterable[Term]) -> list[tuple[Formula, list[Shape]]] | None:
        """The combinations of the alternatives of terms; None if there are too many."""
        options = [self.listed(term).items() for term in terms]
        if prod(map(len, options)) > MOST_CASES:
            return None
        rows = ((self.all(c for _, c in row), [s for s, _ in row]) for row in product(*options))
        return [row for row in rows if row[0] is not FALSE]

    def _contents(self, place: AccessPath) -> Term:
        kind = place.type
        whole: Term = {place: TRUE}
        if place.is_cell:
            cell = self.cell(place)
            return {one: self.test(cell, 1 << n) for n, one in enumerate(self._classes(place))}
        match kind:
            case types.OptionType():
                present = self.truth(self.part(whole, PRESENT))
                return self.either(present, self.listed(self.part(whole, INNER)), fixed(None))
            case types.RecordType(name, fields):
                parts = (self.part(whole, (PathStep.FIELD, one)) for one, _ in fields)
                return self._built(place, parts, self.universe.maker(name))
            case types.UnionType(variants) if types.cardinality(kind) <= MOST_CASES:
                tests = (self.truth(self.part(whole, (PathStep.IS, v.name))) for v in variants)
                cases = (self.listed(self.part(whole, (PathStep.CASE, v.name))) for v in variants)
                return self.merged(zip(tests, cases, strict=True))
        return whole

    def _classes(self, place: AccessPath) -> list[Shape]:
        kind = place.type
        if not (isinstance(kind, types.IntType) and place.windowed):
            return list(map(constant, self.domain(kind)))
        basis = self.reading(place.route)
        return [
            constant(n)
            if n in WINDOW
            else OpaqueTerm(
                basis, types.IntType(kind.low, n) if n < 0 else types.IntType(n, kind.high)
            )
            for n in place.classes
        ]


def _applies(
    shape: AccessPath | OpaqueTerm | RecordTerm | UpdateTerm | QueueTerm, case: str
) -> bool | None:
    """Tell from the type alone if a value is a variant, or for "" is not None."""
    if isinstance(shape, UpdateTerm | QueueTerm):
        return True
    kind = shape.type
    if kind is None or isinstance(kind, types.OptionType):
        return None
    if isinstance(kind, types.UnionType) and case:
        return False if kind.tag(case) is None else None
    return not case or (isinstance(kind, types.RecordType) and kind.name == case)
