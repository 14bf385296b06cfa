"""Constants as expressions of the IR."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.language.ir.nodes import Expr, Op

from ...core.values import TRUE, Value, function_of, pairs_of
from ..inference.encoding import member_name, option_of, pair_of, type_of, variant_of
from ..inference.shapes import (
    BY_NAME,
    Atoms,
    Booleans,
    Integers,
    Mixed,
    Nodes,
    Partials,
    Records,
    Sequences,
    Sets,
    Shape,
    Tables,
    admits,
    values_in,
)
from .builder import Builder


def literal(code: Builder, shape: Shape, value: Value) -> Expr:
    """A value in the type of a shape that admits it."""
    kind = type_of(shape)
    match shape:
        case Booleans():
            return code.constant(kind, value is TRUE)
        case Atoms():
            return code.constant(kind, member_name(value))
        case Nodes(members):
            return code.constant(kind, members.index(value))
        case Sets(element):
            elements = (literal(code, element, item) for item in BY_NAME.sorted(value))
            return code.apply(kind, Op.SET, *elements)
        case Sequences(element):
            return code.apply(kind, Op.SEQ, *(literal(code, element, item) for item in value))
        case Records(keys, shapes):
            fields = zip(shapes, map(dict(pairs_of(value)).get, keys), strict=True)
            return code.apply(kind, Op.RECORD, *(literal(code, *field) for field in fields))
        case Tables() | Partials():
            given = dict(pairs_of(value))
            pairs = [
                (literal(code, shape.key, key), literal(code, shape.value, given[key]))
                for key in BY_NAME.sorted(given)
            ]
            return function_with(code, shape, pairs)
        case Mixed(variants):
            variant = next(variant for variant in variants if admits(variant, value))
            return tagged(code, shape, variant, literal(code, variant, value))
    return code.constant(kind, value)


def function_with(
    code: Builder, shape: Tables | Partials, pairs: Sequence[tuple[Expr, Expr]]
) -> Expr:
    """The function of some arguments and results, which are converted already."""
    kind = type_of(shape)
    if isinstance(shape, Tables):
        usual = pairs[0][1]
    elif shape.has_slots:
        usual = code.constant(option_of(shape.value), None)
        pairs = [(key, code.coerced(value, usual.type)) for key, value in pairs]
    else:
        entries = (code.apply(pair_of(shape), Op.RECORD, *pair) for pair in pairs)
        return code.apply(kind, Op.SET, *entries)
    function = code.apply(kind, Op.EACH, usual)
    for key, value in pairs:
        if value is not usual:
            function = code.apply(kind, Op.WITH, function, key, value)
    return function


def tagged(code: Builder, union: Mixed, variant: Shape, value: Expr) -> Expr:
    """A value of a variant as one of its union."""
    if not isinstance(variant, Records):
        value = code.apply(variant_of(variant), Op.RECORD, value)
    return code.coerced(value, type_of(union))


def any_value(shape: Shape) -> Value:
    """A small value of a shape that has one."""
    match shape:
        case Integers(extent):
            return extent.low
        case Sets():
            return frozenset()
        case Sequences() | Partials():
            return ()
        case Records(keys, shapes):
            return function_of(zip(keys, map(any_value, shapes), strict=True))
        case Tables(key, value):
            return function_of(dict.fromkeys(values_in(key), any_value(value)))
        case Mixed(variants):
            return any_value(variants[0])
    return values_in(shape)[0]
