"""The IR's strict operators and in-place changes on terms, with the conditions of their traps."""

from __future__ import annotations

import operator
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import partial

from quorate.language.evaluation.expressions import ExpressionEvaluator, OutOfBoundError
from quorate.language.ir.capacity import OutOfCapacity
from quorate.language.ir.nodes import Apply, Change, Op
from quorate.language.ir.types import (
    BagType,
    IntType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    cardinality,
    is_subtype,
    is_tuple,
)
from quorate.language.values.core import FrozenMap
from quorate.language.values.labels import Trapped
from quorate.language.values.universe import Universe

from .collections import MOST_ELEMENTS, CollectionTermBuilder, Elements, ordered, sequence
from .formulas import FALSE, TRUE, Formula
from .places import INNER, PRESENT, SIZE, AccessPath, PathStep
from .terms import (
    ConstantTerm,
    OpaqueTerm,
    QueueTerm,
    RecordTerm,
    Shape,
    Term,
    UpdateTerm,
    constant,
    fixed,
)


class OperatorTermBuilder(CollectionTermBuilder):
    """Applies operators in a run of one body.

    `here` has the conditions of the enclosing branches, and `guards` the guards passed so far.
    The run traps if one of `traps` is true. If all guards are true, it does so unless all of `safe`
    are.
    """

    def __init__(self, universe: Universe) -> None:
        super().__init__(universe)
        self.concrete = ExpressionEvaluator(universe)
        self.here: list[Formula] = []
        self.guards: list[Formula] = []
        self.traps: list[Formula] = []
        self.safe: list[Formula] = []

    @contextmanager
    def under(self, *conditions: Formula) -> Iterator[None]:
        """Enter a branch. Conditions added to `here` inside it end with it."""
        depth = len(self.here)
        self.here += conditions
        yield
        del self.here[depth:]

    def trap(self, condition: Formula) -> None:
        """Note that the run traps here under a condition."""
        if condition is FALSE:
            return
        met = self.all((*self.here, condition))
        reached = self.tightened(self.all((*self.guards, met)))
        if reached is not FALSE:
            self.traps.append(reached)
            self.safe.append(self.no(met))

    def applied(self, expr: Apply, args: list[Term]) -> Term:
        """The value of an operator that evaluates all its operands."""
        kind = expr.args[0].type if args else expr.type
        match expr.op:
            case Op.NOT:
                return self.boolean(self.no(self.truth(args[0])))
            case Op.CHECK:
                self.trap(self.no(self.truth(args[0])))
                return fixed(True)
            case Op.EQ:
                return self.boolean(self.equal(args[0], args[1], kind))
            case Op.FIELD:
                return self.part(args[0], (PathStep.FIELD, expr.name))
            case Op.IS:
                return self.part(args[0], (PathStep.IS, expr.name))
            case Op.IS_NONE:
                return self.boolean(self.no(self.truth(self.part(args[0], PRESENT))))
            case Op.NARROW:
                name = "" if isinstance(kind, OptionType) else getattr(expr.type, "name", "")
                self.trap(self.no(self.truth(self.part(args[0], (PathStep.IS, name)))))
                return self.part(args[0], (PathStep.CASE, name))
            case Op.COERCE:
                return self.coerced(args[0], kind, expr.type)
            case Op.RECORD:
                assert isinstance(expr.type, RecordType)
                steps = ((PathStep.FIELD, name) for name, _ in expr.type.fields)
                return {RecordTerm(expr.type, dict(zip(steps, args, strict=True))): TRUE}
            case Op.FLOORDIV | Op.MOD:
                self.trap(self.where(args[1], operator.not_))
        return self._of_collections(expr, kind, args) or self._tabulated(expr, args)

    def _of_collections(self, expr: Apply, kind: Type, args: list[Term]) -> Term | None:
        match expr.op, args:
            case Op.DOMAIN, _:
                assert isinstance(kind, SetType)
                if cardinality(kind.element) > MOST_ELEMENTS:
                    return self.opaque(kind)
                return fixed(frozenset(self.domain(kind.element)))
            case Op.SET, _:
                return self.set_of([(TRUE, arg) for arg in args])
            case Op.UNION | Op.DIFFERENCE, [one, other]:
                change = partial(self.with_members, one, member=expr.op is Op.UNION)
                return self.over(other, kind, change, one)
            case Op.INTERSECTION, [one, other]:
                return self.over(one, kind, partial(self._common, other, kind), other)
            case Op.SUBSET, [one, other]:
                return self.boolean(self.subset(one, other, kind))
            case Op.QUORUM, [one, other]:
                sizes = self.size(one, kind), self.size(other, expr.args[1].type)
                return self.computed(lambda part, whole: 2 * part > whole, *sizes)
            case Op.CONTAINS, [whole, element]:
                return self.boolean(self.contains(whole, kind, element))
            case Op.SIZE, [whole]:
                return self.size(whole, kind)
            case Op.EACH, [value]:
                assert isinstance(expr.type, MapType)
                return self.table(expr.type, [value] * cardinality(expr.type.key))
            case Op.GET | Op.COUNT, [whole, key]:
                via = PathStep.KEY if expr.op is Op.GET else PathStep.COPIES
                return self.look_up(whole, via, key, expr.type)
            case Op.WITH, [whole, key, value]:
                return self.stored(whole, PathStep.KEY, key, value)
            case Op.SEQ, _:
                return sequence(tuple(args))
            case Op.AT, [whole, index]:
                return self.look_up(whole, PathStep.ITEM, self.position(whole, index), expr.type)
            case Op.TAKE | Op.DROP, [whole, count]:
                return self.each(self.listed(count), partial(self._cut, expr, whole))
            case Op.CONCAT, [one, other]:
                joined = self.resequenced(other, partial(self.appended, one))
                return joined or self.opaque(expr.type, *args)
        return None

    def _common(self, other: Term, kind: Type, elements: Elements) -> Term:
        return self.set_of([(self.both(c, self.contains(other, kind, e)), e) for c, e in elements])

    def _cut(self, expr: Apply, whole: Term, count: Shape) -> Term:
        if not isinstance(count, ConstantTerm):
            return self.opaque(expr.type, whole, {count: TRUE})
        if expr.op is Op.TAKE:
            return self.sliced(whole, 0, count.value)
        return self.sliced(whole, count.value, None)

    def table(self, kind: MapType, values: list[Term]) -> Term:
        """The map with these values, in the order of the keys."""
        steps = [(PathStep.KEY, key) for key in self.domain(kind.key)]
        return {UpdateTerm(constant(FrozenMap()), dict(zip(steps, values, strict=True))): TRUE}

    def position(self, whole: Term, index: Term) -> Term:
        """An index counted from the front. Traps if the sequence has no such item."""
        size = self.part(whole, SIZE)
        self.trap(self.no(self.truth(self.computed(lambda i, n: -n <= i < n, index, size))))

        def from_front(shape: Shape) -> Term:
            if isinstance(shape, ConstantTerm) and shape.value >= 0:
                return {shape: TRUE}
            return self.computed(lambda i, n: max(i + n, 0), {shape: TRUE}, size)

        return self.each(self.listed(index), from_front)

    def _tabulated(self, expr: Apply, args: list[Term]) -> Term:
        """Ask the evaluator about each combination of operands."""
        rows = self.combinations(args)
        if rows is None:
            return self.opaque(expr.type, *args)
        cases = [(condition, self._row(expr, shapes)) for condition, shapes in rows]
        return self.merged(case for case in cases if case[1])

    def _row(self, expr: Apply, shapes: list[Shape]) -> Term:
        values = [shape.value for shape in shapes if isinstance(shape, ConstantTerm)]
        known = len(values) == len(shapes)
        if known and not (expr.op is Op.RANGE and values[1] - values[0] > MOST_ELEMENTS):
            try:
                return fixed(self.concrete.result(expr, values))
            except Trapped:  # a division, whose trap is noted already
                return {}
        if expr.op in (Op.LT, Op.LE) and (answer := ordered(*shapes)) is not None:
            return fixed(answer)
        return self.opaque(expr.type, *({shape: TRUE} for shape in shapes))

    def coerced(self, term: Term, source: Type, target: Type) -> Term:
        """A value in another type. Traps if it does not fit."""
        if is_subtype(source, target) or (isinstance(source, RecordType) and not is_tuple(source)):
            untyped = (s for s in term if isinstance(s, OpaqueTerm) and s.type is None)
            typed: dict[Shape, Shape] = {s: OpaqueTerm(s.basis, source) for s in untyped}
            return {typed.get(shape, shape): condition for shape, condition in term.items()}
        if isinstance(target, OptionType):
            if not isinstance(source, OptionType):
                return self.coerced(term, source, target.inner)
            present = self.truth(self.part(term, PRESENT))
            with self.under(present):
                inner = self.coerced(self.part(term, INNER), source.inner, target.inner)
            return self.either(present, inner, fixed(None))
        cases = []
        composite = isinstance(target, SeqType | RecordType)
        for shape, condition in (term if composite else self.listed(term)).items():
            with self.under(condition):
                cases.append((condition, self._fitted(shape, source, target)))
        return self.merged(case for case in cases if case[1])

    def _fitted(self, shape: Shape, source: Type, target: Type) -> Term:
        term = {shape: TRUE}
        match shape, source, target:
            case ConstantTerm(value), _, _:
                try:
                    return fixed(self.concrete.coerced(value, source, target))
                except (OutOfBoundError, OutOfCapacity):
                    self.trap(TRUE)
                    return {}
            case AccessPath(_, own) | OpaqueTerm(_, own), _, _ if own and is_subtype(own, target):
                return term
            case _, RecordType(), RecordType() as row:
                parts = {}
                for (name, old), (_, new) in zip(source.fields, row.fields, strict=True):
                    step = PathStep.FIELD, name
                    parts[step] = self.coerced(self.part(term, step), old, new)
                return {RecordTerm(row, parts): TRUE}
            case QueueTerm(base) as queue, SeqType(old), SeqType(new) if _holds(base, new):
                items = tuple(self.coerced(item, old, new) for item in queue.items)
                return self._bounded({replace(queue, items=items): TRUE}, target)
            case _, SetType(old) | SeqType(old), SetType(new) | SeqType(new):
                if is_subtype(old, new):
                    return self._bounded(term, target)
                elements, vague = self.elements(term, source)
                if vague is FALSE and isinstance(target, SetType):
                    fitting = []
                    for condition, element in elements:
                        with self.under(condition):
                            fitting.append((condition, self.coerced(element, old, new)))
                    return self._bounded(self.set_of(fitting), target)
        self.trap(self.unknown(self.basis(term)))
        return self.opaque(target, term)

    def _bounded(self, term: Term, kind: Type) -> Term:
        if (capacity := _capacity(kind)) is not None:
            self.trap(self.where(self.size(term, kind), lambda size: size > capacity))
        return term

    def changed(self, change: Change, kind: Type, old: Term, args: list[Term]) -> Term:
        """A collection after a change in place, other than CLEAR."""
        if change is Change.APPEND:
            return self._bounded(self.appended(old, (args[0],)), kind)
        if change in (Change.POP_FIRST, Change.POP_LAST):
            self.trap(self.where(self.part(old, SIZE), operator.not_))
            first = change is Change.POP_FIRST
            return self.sliced(old, 1, None) if first else self.sliced(old, 0, -1)
        if change is Change.UNITE:
            united = self.over(args[0], kind, partial(self.with_members, old, member=True), old)
            return self._bounded(united, kind)
        if change is Change.REMOVE:
            self.trap(self.no(self.contains(old, kind, args[0])))
        if isinstance(kind, BagType):
            return self._changed_bag(kind, old, args[0], 1 if change is Change.ADD else -1)
        if change is Change.ADD and (capacity := _capacity(kind)) is not None:
            # In the words of the usual guard, so that the two cancel.
            fits = self.where(self.size(old, kind), lambda size: size < capacity)
            self.trap(self.no(self.any((self.contains(old, kind, args[0]), fits))))
        return self.stored(old, PathStep.MEMBER, args[0], fixed(change is Change.ADD))

    def _changed_bag(self, kind: BagType, old: Term, element: Term, more: int) -> Term:
        copies = self.look_up(old, PathStep.COPIES, element, IntType(0, kind.copies))
        if more > 0:
            self.trap(self.where(copies, lambda count: count >= kind.copies))
            if _capacity(kind) is not None:
                self.trap(self.unknown(self.basis(old, element)))
        new = self.computed(lambda count: min(max(count + more, 0), kind.copies), copies)
        return self.stored(old, PathStep.COPIES, element, new)


def _holds(base: AccessPath | None, element: Type) -> bool:
    """True if all items of a stored sequence are of a type."""
    return not base or (isinstance(base.type, SeqType) and is_subtype(base.type.element, element))


def _capacity(kind: Type) -> int | None:
    """The capacity of a collection, if it can be exceeded."""
    assert isinstance(kind, SeqType | SetType | BagType)
    if isinstance(kind, SeqType) or (kind.capacity or 0) < cardinality(kind.element):
        return kind.capacity
    return None
