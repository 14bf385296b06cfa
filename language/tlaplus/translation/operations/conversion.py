"""Builds a value in the type of any shape, and tests if it fits."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from quorate.language.ir import types
from quorate.language.ir.nodes import Binder, Comprehension, Expr, Fold, Op

from ..building import loops
from ..building.builder import NO, YES, Undefined
from ..building.context import Context, has_cases, identity, unnarrowed
from ..building.literals import literal, tagged
from ..building.symbolic import (
    Computed,
    Concatenated,
    Interval,
    Known,
    Listed,
    Restricted,
    Symbolic,
    Tabulated,
    United,
    Updated,
)
from ..inference.encoding import covers, option_of, pair_of, type_of
from ..inference.lattice import may_overlap, signature_of
from ..inference.shapes import (
    NOTHING,
    Atoms,
    Extent,
    Integers,
    Mixed,
    Partials,
    Records,
    Sequences,
    Sets,
    Shape,
    Tables,
    admits,
    count,
    is_scalar,
    variants_of,
)
from . import clashes, sequences, sets
from .arithmetic import at_most, between
from .equality import equal
from .functions import applied, domain_of, fields_of, interval


class Converter(Context):
    """The context in which terms are translated."""

    def converted(self, value: Symbolic, shape: Shape) -> Expr:
        """See `Context`."""
        kind = type_of(shape)
        if shape is NOTHING:
            raise Undefined
        if isinstance(value, Known):
            if not admits(shape, value.value):
                raise Undefined
            return literal(self, shape, value.value)
        if isinstance(value, Computed):
            if type_of(value.shape) is kind:
                return value.expr
            if unnarrowed(value.expr).type is kind:
                return unnarrowed(value.expr)
        held: Expr | None = self.fact(("held", identity(value), id(kind)))
        if held is not None:
            return held
        if has_cases(value):
            return self.chained(kind, self.cases(value, lambda case: self.converted(case, shape)))
        candidates = [part for part in variants_of(shape) if may_overlap(part, value.shape)]
        if not candidates:
            raise Undefined
        if isinstance(shape, Mixed):
            return self._to_union(value, shape, candidates)
        if isinstance(value, Computed) and _only_bounds_differ(value.shape, shape):
            return self.coerced(value.expr, kind)
        if isinstance(shape, Sets):
            return self._to_set(value, shape)
        return self._to_function(value, shape)

    def _to_union(self, value: Symbolic, union: Mixed, variants: Sequence[Shape]) -> Expr:
        def as_first() -> Expr:
            return tagged(self, union, variants[0], self.converted(value, variants[0]))

        if len(variants) == 1:
            return as_first()
        as_other = partial(self._to_union, value, union, variants[1:])
        return self.select(type_of(union), self.fits(value, variants[0]), as_first, as_other)

    def _to_set(self, value: Symbolic, shape: Sets) -> Expr:
        kind = type_of(shape)
        assert isinstance(kind, types.SetType)
        match value:
            case Listed(_, elements):
                items = [self.converted(element, shape.element) for element in elements]
                wider = loops.with_capacity(kind, len(items))
                return self.coerced(self.apply(wider, Op.SET, *items), kind)
            case United(_, left, right):
                parts = [self.converted(part, shape) for part in (left, right)]
                wider = loops.with_capacity(kind, 2 * shape.size.high)
                return self.coerced(self.apply(wider, Op.UNION, *parts), kind)
            case Restricted(_, left, right) if _are_bits(shape, left, right):
                op = Op.INTERSECTION if value.is_intersection else Op.DIFFERENCE
                return self.apply(kind, op, *(self.converted(s, shape) for s in (left, right)))
        return loops.collect(
            self, kind, lambda: self.converted(sets.any_element(self, value), shape.element)
        )

    def _to_function(self, value: Symbolic, shape: Shape) -> Expr:
        kind = type_of(shape)
        if isinstance(value, Concatenated) and isinstance(shape, Sequences):
            parts = [self._to_part(part, shape) for part in (value.left, value.right)]
            return sequences.joined(self, kind, *parts)
        is_update = isinstance(value, Updated) and covers(shape, value.function.shape)
        if is_update and isinstance(value, Updated) and isinstance(kind, types.MapType):
            keys, results, _ = signature_of(shape)
            function = self.converted(value.function, shape)
            result = self.coerced(self.converted(value.value, results), kind.value)
            return self.apply(kind, Op.WITH, function, self.converted(value.key, keys), result)
        if isinstance(value, Concatenated):
            value = self.built(value)
        domain = self._domain(value)
        if isinstance(shape, Partials) and not shape.has_slots:
            return self._to_pairs(value, domain, shape)
        self.check(self._has_domain_for(value, domain, shape))
        if isinstance(shape, Records):
            fields = zip(map(self.known, shape.keys), shape.values, strict=True)
            return self.apply(kind, Op.RECORD, *(self._result(value, *field) for field in fields))
        if isinstance(shape, Sequences):
            return self._to_sequence(value, domain, shape)
        assert isinstance(shape, Tables | Partials)
        return self._to_map(value, domain, shape)

    def _domain(self, function: Symbolic) -> Symbolic:
        """The domain of a function, as a set that can be drawn from before it is built."""
        if isinstance(function, Tabulated):
            return function.domain
        if not isinstance(function, Updated):
            return domain_of(self, function)
        domain = self._domain(function.function)
        if function.old:
            return domain
        key = function.key
        if isinstance(domain, Known) and isinstance(key, Known):
            return self.known(domain.value | {key.value})
        return sets.united(self, domain, sets.listed(self, [key]))

    def _result(self, function: Symbolic, key: Symbolic, shape: Shape) -> Expr:
        """The converted value at a key that a function surely has."""
        if not isinstance(function, Tabulated):
            return self.converted(applied(self, function, key), shape)

        def run() -> Expr:
            self.assign(function.key, self.converted(key, sets.shape_of(function.domain).element))
            self.include(function.block)
            return self.converted(function.result, shape)

        return self.enclosed(run)

    def _to_part(self, sequence: Symbolic, whole: Sequences) -> Expr:
        most = min(whole.size.high, signature_of(sequence.shape).size.high)
        return self.converted(sequence, Sequences(whole.value, Extent(0, max(1, most))))

    def _to_sequence(self, value: Symbolic, domain: Symbolic, shape: Sequences) -> Expr:
        if isinstance(value.shape, Records):
            items = [self.converted(item, shape.value) for item in fields_of(self, value).values()]
            return self.apply(type_of(shape), Op.SEQ, *items)
        if not isinstance(domain, Known | Interval):
            domain = interval(self, self.known(1), sets.size_of(self, domain))
        return sequences.gathered(
            self, shape, lambda: self._result(value, sets.drawn(self, domain), shape.value)
        )

    def _to_map(self, value: Symbolic, domain: Symbolic, shape: Tables | Partials) -> Expr:
        local = self.local(type_of(shape.key))
        key = self.computed(local, shape.key)
        option = option_of(shape.value)

        def present() -> Expr:
            return self.coerced(self._result(value, key, shape.value), option)

        def slot() -> Expr:
            if isinstance(shape, Tables):
                return self._result(value, key, shape.value)
            is_possible = self.fits(key, sets.shape_of(domain).element)
            is_member = partial(sets.is_member, self, key, domain, may_fail=False)
            is_there = self.both(is_possible, is_member)
            return self.select(option, is_there, present, partial(self.constant, option, None))

        binder = Binder(local.name, local.type, loops.all_values(self, local.type))
        return Comprehension(type_of(shape), Fold.MAP, (binder,), self.enclosed(slot))

    def _to_pairs(self, value: Symbolic, domain: Symbolic, shape: Partials) -> Expr:
        def pair() -> Expr:
            key = sets.drawn(self, domain)
            parts = self.converted(key, shape.key), self._result(value, key, shape.value)
            return self.apply(pair_of(shape), Op.RECORD, *parts)

        return loops.collect(self, type_of(shape), pair)

    def clash(self, left: Symbolic, right: Symbolic) -> Expr:
        """See `Context`."""
        return clashes.clash(self, left, right)

    def fits(self, value: Symbolic, shape: Shape) -> Expr:
        """See `Context`."""
        if shape is NOTHING:
            return NO
        if isinstance(value, Known):
            return YES if admits(shape, value.value) else NO
        if covers(shape, value.shape):
            return YES
        if has_cases(value):
            return self.test_by_case(value, lambda case: self.fits(case, shape))
        candidates = [part for part in variants_of(shape) if may_overlap(part, value.shape)]
        return self.some(candidates, partial(self._fits_variant, value))

    def _fits_variant(self, value: Symbolic, shape: Shape) -> Expr:
        match shape:
            case Integers(extent):
                return between(self, self.known(extent.low), value, self.known(extent.high))
            case Atoms(members):
                assert isinstance(value.shape, Atoms)
                others = [atom for atom in value.shape.members if atom not in members]
                if len(others) == len(value.shape.members):
                    return NO
                tests = [
                    equal(self, value, self.known(atom)) for atom in min(others, members, key=len)
                ]
                is_listed = self.junction(Op.OR, tests)
                return self.negation(is_listed) if len(others) <= len(members) else is_listed
            case Sets(element, size):
                return self._has_elements_for(self.built(value), element, size)
            case _ if is_scalar(shape):
                return YES
        if not isinstance(value.shape, Records):
            value = self.built(value)
        domain = domain_of(self, value)
        has_domain = self._has_domain_for(value, domain, shape)
        return self.both(has_domain, partial(self._has_results_for, value, domain, shape))

    def _has_elements_for(self, members: Symbolic, element: Shape, size: Extent) -> Expr:
        if isinstance(members, Known):
            return self.fits(members, Sets(element, size))
        ours = sets.shape_of(members)
        tests = []
        if min(ours.size.high, count(element)) > size.high:
            tests.append(at_most(self, sets.size_of(self, members), self.known(size.high)))
        if element is NOTHING or not covers(element, ours.element):
            tests.append(sets.all_of(self, members, lambda item: self.fits(item, element)))
        return self.junction(Op.AND, tests)

    def _has_domain_for(self, function: Symbolic, domain: Symbolic, shape: Shape) -> Expr:
        key, _, size = signature_of(shape)
        tests = [self._has_elements_for(domain, key, size)]
        if isinstance(shape, Records | Tables):
            tests.append(equal(self, sets.size_of(self, domain), self.known(size.high)))
        elif isinstance(shape, Sequences):
            tests.append(sequences.has_indices(self, function))
        return self.junction(Op.AND, tests)

    def _has_results_for(self, function: Symbolic, domain: Symbolic, shape: Shape) -> Expr:
        def fits_at(key: Symbolic, result: Shape) -> Expr:
            return self.fits(applied(self, function, key), result)

        if isinstance(shape, Records):
            fields = list(zip(map(self.known, shape.keys), shape.values, strict=True))
            return self.every(fields, lambda field: fits_at(*field))
        return sets.all_of(self, domain, partial(fits_at, result=signature_of(shape).value))


def _only_bounds_differ(source: Shape, target: Shape) -> bool:
    """True if COERCE keeps the meaning of a value."""
    match source, target:
        case _ if NOTHING in (source, target):
            return False
        case (Integers(), Integers()) | (Atoms(), Atoms()):
            return True
        case (Sets(ours), Sets(theirs)) | (Sequences(ours), Sequences(theirs)):
            return _only_bounds_differ(ours, theirs)
        case Tables(key, ours), Tables(other, theirs):
            return type_of(key) is type_of(other) and _only_bounds_differ(ours, theirs)
    return type_of(source) is type_of(target)


def _are_bits(shape: Sets, *operands: Symbolic) -> bool:
    """True if an operation on sets is best done on their bits."""
    are_finite = not any(map(sets.is_space, operands))
    fit = all(covers(shape, operand.shape) for operand in operands)
    return sets.is_dense(shape) and are_finite and fit
