"""Operations on functions, whichever way they are encoded: records and sequences too."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from quorate.language.ir.nodes import Expr, Op
from quorate.language.ir.types import BOOL

from ...core.values import Value, pairs_of
from ...core.warnings import SpecWarning
from ..building import loops
from ..building.builder import NO, YES, Undefined
from ..building.context import Context, identity
from ..building.symbolic import (
    Computed,
    Conditional,
    Domain,
    Fields,
    Interval,
    Known,
    Symbolic,
    Updated,
)
from ..inference.encoding import option_of, type_of
from ..inference.lattice import join, signature_of
from ..inference.shapes import (
    Extent,
    Integers,
    Kind,
    Nodes,
    Partials,
    Records,
    Sequences,
    Shape,
    Tables,
    is_sequence,
    kind_of,
    partials_of,
    sets_of,
    values_in,
)
from .arithmetic import between, number, plus
from .equality import equal


def interval(code: Context, low: Symbolic, high: Symbolic) -> Symbolic:
    """`low .. high`."""
    first = number(code, low)[1]
    last = number(code, high)[1]
    if first.low > last.high:
        return code.known(frozenset())
    extent = first.joined(last)._replace(low=first.low, high=last.high)
    if extent.sure is not None:
        least, most = (min(max(end, first.low), last.high) for end in extent.sure)
        extent = extent._replace(sure=(least, most))
    size = Extent(0, last.high - first.low + 1)
    return Interval(sets_of(Integers(extent), size), low, high)


def length(code: Context, sequence: Symbolic) -> Symbolic:
    """The length of a value that `is_sequence`."""
    size = signature_of(sequence.shape).size
    if not isinstance(sequence.shape, Sequences):
        return code.known(size.high)
    shape = Integers(size)
    whole = code.held(sequence, sequence.shape)
    return code.computed(code.apply(type_of(shape), Op.SIZE, whole), shape)


def domain_of(code: Context, function: Symbolic) -> Symbolic:
    """`DOMAIN function`."""

    def of_variant(function: Symbolic) -> Symbolic:
        match function.shape:
            case _ if isinstance(function, Known):
                return code.known(frozenset(key for key, _ in pairs_of(function.value)))
            case Records(keys):
                return code.known(frozenset(keys))
            case Tables(key):
                return code.known(frozenset(values_in(key)))
            case Partials(key, _, size):
                return Domain(sets_of(key, size), function)
        return interval(code, code.known(1), length(code, function))

    return code.by_variant(function, Kind.FUNCTION, of_variant)


def has_key(code: Context, function: Symbolic, key: Symbolic) -> Expr:
    """The condition that a value is in the domain of a function."""

    def of_case(function: Symbolic) -> Expr:
        shape = function.shape
        if kind_of(shape) is not Kind.FUNCTION:
            raise Undefined
        if isinstance(shape, Records | Tables):
            return code.fits(key, signature_of(shape).key)
        if isinstance(function, Known) and isinstance(key, Known):
            return YES if key.value in function.value else NO
        if isinstance(function, Updated):
            is_new = NO if function.old else equal(code, key, function.key)
            return code.junction(Op.OR, [is_new, has_key(code, function.function, key)])
        if isinstance(shape, Partials):
            return _entry(code, function, key)[0]
        return code.test_by_case(key, partial(is_index, code, length(code, function)))

    if isinstance(function.shape, Records | Tables):
        return of_case(function)
    fact = "has", identity(function), identity(key)
    return code.decided(code.once(fact, lambda: code.kept(code.test_by_case(function, of_case))))


def is_index(code: Context, size: Symbolic, key: Symbolic) -> Expr:
    """The condition that a value, which has no cases, is between 1 and a size."""
    return between(code, code.known(1), key, size) if isinstance(key.shape, Integers) else NO


def applied(code: Context, function: Symbolic, key: Symbolic) -> Symbolic:
    """`function[key]`."""

    def write() -> Symbolic:
        # Only a large function is worth a copy of the conditional for each use.
        is_small = isinstance(function, Conditional) and not isinstance(function.shape, Partials)
        whole = code.built(function) if is_small else function
        return code.by_case(whole, lambda case: _applied(code, case, key))

    if isinstance(key, Known) and isinstance(function, Computed):
        return code.refined(write())  # More may be known about its variant than the last time.
    return code.refined(code.once(("at", identity(function), identity(key)), write))


def _applied(code: Context, function: Symbolic, key: Symbolic) -> Symbolic:
    if isinstance(function, Updated):
        other = partial(applied, code, function.function, key)
        return code.branch(equal(code, key, function.key), lambda: function.value, other)
    code.check(has_key(code, function, key))
    shape = function.shape
    if isinstance(key, Known) and (isinstance(function, Known) or isinstance(shape, Records)):
        return field_of(code, function, key.value)
    match shape:
        case Records(names):
            tests = [code.kept(equal(code, key, code.known(name))) for name in names]
            fields = [partial(field_of, code, function, name) for name in names]
            return code.merged(code.arms(zip(tests, fields, strict=True)))
        case Tables(domain, result):
            operands = code.held(function, shape), code.held(key, domain)
            return code.computed(code.apply(type_of(result), Op.GET, *operands), result)
        case Sequences(result):
            operands = code.held(function, shape), position(code, key)
            return code.computed(code.apply(type_of(result), Op.AT, *operands), result)
    return _entry(code, function, key)[1]


def position(code: Context, index: Symbolic) -> Expr:
    """An index as the IR counts it, from zero."""
    return number(code, plus(code, index, -1))[0]


def field_of(code: Context, record: Symbolic, name: Value) -> Symbolic:
    """A field that a record or a constant function surely has."""
    if isinstance(record, Known):
        return code.known(record.value[name - 1 if type(record.value) is tuple else name])
    if isinstance(record, Fields):
        return record.fields[name]
    assert isinstance(record.shape, Records)
    index = record.shape.keys.index(name)
    return _part(code, code.held(record, record.shape), index, record.shape.values[index])


def fields_of(code: Context, record: Symbolic) -> dict[Value, Symbolic]:
    """All fields of a record."""
    assert isinstance(record.shape, Records)
    return {name: field_of(code, record, name) for name in record.shape.keys}


def _part(code: Context, record: Expr, index: int, shape: Shape) -> Symbolic:
    return code.computed(code.apply(type_of(shape), Op.FIELD, record, name=f"_{index}"), shape)


def _entry(code: Context, function: Symbolic, key: Symbolic) -> tuple[Expr, Symbolic]:
    """The condition that a partial function has a key, and its value if it has."""
    shape = function.shape
    assert isinstance(shape, Partials)
    option = option_of(shape.value)
    missing = code.constant(option, None)
    whole = code.held(function, shape)

    def look_up() -> Expr:
        wanted = code.held(key, shape.key)
        if shape.has_slots:
            return code.apply(option, Op.GET, whole, wanted)
        found = code.local(option)

        def compare() -> None:
            pair = code.choose(whole)
            argument = code.apply(type_of(shape.key), Op.FIELD, pair, name="_0")
            code.require(code.apply(BOOL, Op.EQ, argument, wanted))
            result = code.apply(option.inner, Op.FIELD, pair, name="_1")
            code.assign(found, code.coerced(result, option))

        code.assign(found, missing)
        loops.repeat(code, compare)
        return found

    def write() -> tuple[Expr, Symbolic]:
        slot = code.kept(code.select(option, code.fits(key, shape.key), look_up, lambda: missing))
        is_missing = YES if slot is missing else code.apply(BOOL, Op.IS_NONE, slot)
        value = code.computed(code.apply(option.inner, Op.NARROW, slot), shape.value)
        return code.negation(is_missing), value

    return code.once(("entry", identity(function), identity(key)), write)


def drawn_key(code: Context, function: Symbolic) -> Symbolic:
    """Choose an argument of a partial function."""
    shape = function.shape
    assert isinstance(shape, Partials)
    whole = code.built(function)
    key: Symbolic
    if shape.has_slots:
        key = code.computed(code.choose(loops.all_values(code, type_of(shape.key))), shape.key)
        is_there, value = _entry(code, whole, key)
        code.require(is_there)
    else:
        pair = code.choose(code.held(whole, shape))
        key = _part(code, pair, 0, shape.key)
        value = _part(code, pair, 1, shape.value)
    code.block.facts["has", identity(function), identity(key)] = YES
    code.block.facts["at", identity(function), identity(key)] = value
    return key


def changed(
    code: Context,
    function: Symbolic,
    key: Symbolic,
    change: Callable[[Symbolic], Symbolic],
    warning: SpecWarning | None = None,
) -> Symbolic:
    """`[function EXCEPT ![key] = change(@)]`."""

    def inside(function: Symbolic) -> Symbolic:
        shape = function.shape
        old = applied(code, function, key)
        new = change(old)
        if isinstance(shape, Records) and isinstance(key, Known):
            return code.record(fields_of(code, function) | {key.value: new})
        domain, result, size = signature_of(shape)
        result = join(result, new.shape)
        if isinstance(shape, Partials):
            return Updated(Partials(domain, result, size), function, key, new, old)
        shape = Sequences(result, size) if isinstance(shape, Sequences) else Tables(domain, result)
        return Updated(shape, function, key, new, old)

    def of_variant(function: Symbolic) -> Symbolic:
        is_there = code.warn_unless(has_key(code, function, key), warning)
        return code.branch(is_there, partial(inside, function), lambda: function)

    return code.by_variant(function, Kind.FUNCTION, of_variant)


def extended(code: Context, function: Symbolic, key: Symbolic, value: Symbolic) -> Symbolic:
    """A function, which is no union, with a key that it lacks."""
    shape = function.shape
    is_record = isinstance(shape, Records) and not (shape.keys and is_sequence(shape))
    if (
        is_record
        and isinstance(key, Known)
        and type(key.value) is str
        and not isinstance(key.shape, Nodes)
    ):
        return code.record(fields_of(code, function) | {key.value: value})
    domain, result, size = signature_of(shape)
    size = size.plus(Extent.exactly(0, 1))
    shape = partials_of(join(domain, key.shape), join(result, value.shape), size)
    return Updated(shape, function, key, value, None)
