"""Values of unions such as `int | str`, and tuples of several shapes. See NOTE(mixed).

A use that needs one of the types checks at run time that the value has it.
"""

from __future__ import annotations

import ast
from collections.abc import Sequence

from ..base.diagnostics import Code
from ..evaluation.traps import OTHER_TYPE
from ..ir.nodes import Apply, Expr, Op
from ..ir.types import (
    BOOL,
    INT,
    DictType,
    EnumType,
    IntType,
    OptionType,
    RecordType,
    SeqType,
    Type,
    UnionType,
    is_string,
    is_tuple,
    strings,
)
from ..ir.unions import (
    BOOLS,
    INFINITY,
    INTS,
    NUMBERS,
    content,
    family,
    is_mixed,
    is_tagged,
    is_variant,
    variant_for,
)
from ..schema import union_annotations
from ..schema.annotations import AnnotationError
from . import construct, expressions
from .context import Body

TEXT = strings([])


def common(body: Body, kinds: Sequence[Type], node: ast.AST, *, items: bool = False) -> Type | None:
    """A type for the values of some types that have no `join`; None if they cannot mix."""
    tuples = [one for one in kinds if is_tuple(one) or (is_tagged(one) and one.spelled == "tuple")]
    try:
        if len(tuples) < len(kinds):
            if not items and any(family(getattr(one, "inner", one)) for one in kinds):
                return None
            unite = union_annotations.of_items if items else union_annotations.united
            return unite(body.shape.resolver, list(kinds))
        rows = [
            [one.element] * one.capacity
            if isinstance(one, SeqType)
            else [kind for _, kind in getattr(one, "fields", ())]
            for one in tuples
        ]
        every = [kind for row in rows for kind in row]
        if all(isinstance(one, IntType) for one in every):
            return None
        item = union_annotations.of_items(body.shape.resolver, every)
    except AnnotationError as error:
        body.fail(Code.TYPE, error.message, node, error.advice)
    return (
        SeqType(item, max(map(len, rows)), "tuple")
        if item and is_mixed(getattr(item, "inner", item))
        else None
    )


def prepared(body: Body, value: Expr, target: Type, node: ast.expr) -> Expr:
    """A value that is about to be converted, in a spec with mixed values."""
    from . import nested, untested

    if isinstance(value.type, SeqType) and is_mixed(getattr(target, "inner", target)):
        return value  # `wrapped` knows its class.
    nested.admit(body, value.type, target, node)
    if family(target) and variant_for(getattr(value.type, "inner", None), target):
        value = untested.present(body, value, node)
    return nested.taken(body, value, getattr(target, "inner", target))


def wrapped(body: Body, value: Expr, target: Type, node: ast.expr) -> Expr:
    """A plain value as a variant of the target, if that has one for it."""
    target = target.inner if isinstance(target, OptionType) else target
    if type(target) is not UnionType:
        return value
    if is_mixed(target):
        from .nested import entering

        value = entering(body, value, target, node)
    variant = variant_for(target, value.type)
    if variant is None or not is_variant(variant):
        return value
    inner = expressions.require_int(body, value, node) if variant == BOOLS else value
    inner = expressions.coerce(body, inner, variant.fields[0][1], node)
    made = Apply(variant, Op.RECORD, (inner,), span=value.span)
    return Apply(target, Op.COERCE, (made,), span=value.span)


def testable(body: Body, value: Expr, named: Sequence[RecordType], node: ast.expr) -> Expr:
    """A plain value in a union with the classes that it is tested for."""
    if (
        isinstance(value.type, RecordType | UnionType)
        or "mixed" not in body.shape.resolver.features
    ):
        return value
    kind = common(body, [value.type, *named, INT], node) or common(body, [value.type, TEXT], node)
    return wrapped(body, value, kind or value.type, node)


def unwrapped(value: Expr) -> Expr:
    """The plain value in a variant. Any other value stays as it is."""
    if not (isinstance(value.type, RecordType) and is_variant(value.type)):
        return value
    inner = Apply(value.type.fields[0][1], Op.FIELD, (value,), name="real", span=value.span)
    return (
        construct.comparison(Op.LT, construct.integer(0), inner) if value.type == BOOLS else inner
    )


def opened(value: Expr, variant: RecordType) -> tuple[Expr, Expr]:
    """The test that a union holds a variant, and its content then."""
    test = Apply(BOOL, Op.IS, (value,), name=variant.name, span=value.span)
    return test, unwrapped(Apply(variant, Op.NARROW, (value,), span=value.span))


def taken(value: Expr, like: Type = INT) -> Expr:
    """A mixed value for a use that needs one of its types. Any other value stays as it is."""
    variant = variant_for(value.type, like)
    return Apply(content(variant), Op.COERCE, (value,), span=value.span) if variant else value


def operands(left: Expr, right: Expr) -> tuple[Expr, Expr]:
    """The operands of an operator. A mixed one is a string beside a string, and else an int."""
    like = TEXT if is_string(left.type) or is_string(right.type) else INT
    return taken(left, like), taken(right, like)


def may_be_infinite(value: Expr) -> bool:
    """True for a `float`."""
    return value.type in (NUMBERS, INFINITY)


def added(body: Body, sign: ast.operator, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`+`, `-` or `*` with a `float`. A result that is `-inf` or `nan` is a trap."""
    from . import arithmetic, lowering

    block = lowering.Block(body, node)
    pair = [block.let(block.fitted(one, NUMBERS)) for one in (left, right)]
    (first, a), (second, b) = (opened(one, INTS) for one in pair)
    if isinstance(sign, ast.Sub):
        block.require(second, OTHER_TYPE)
    finite = construct.junction(Op.AND, [first, second])
    if isinstance(sign, ast.Mult):
        for known, factor in ((first, a), (second, b)):
            fine = [finite, construct.negation(known), lowering.calculated(Op.LT, 0, factor)]
            block.require(construct.junction(Op.OR, fine), OTHER_TYPE)
    return block.done(
        block.either(finite, arithmetic.binary(body, sign, a, b, node), Apply(INFINITY, Op.RECORD))
    )


def order(body: Body, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`<` or `<=` of two values of one union. Both must be of one plain type, or numbers."""
    from . import lowering, operators

    assert isinstance(left.type, UnionType)
    block, variants = lowering.Block(body, node), left.type.variants
    left, right = block.let(left), block.let(right)
    alike = []
    result: Expr = construct.truth(False)
    if left.type == NUMBERS:
        result = opened(left, INTS)[0] if op is Op.LT else opened(right, INFINITY)[0]
    for one in filter(is_variant, variants):
        if isinstance(content(one), EnumType | DictType) and not is_string(content(one)):
            continue
        (first, a), (second, b) = opened(left, one), opened(right, one)
        alike.append(construct.junction(Op.AND, [first, second]))
        result = construct.conditional(alike[-1], operators.ordered(body, op, a, b, node), result)
    if left.type != NUMBERS:
        block.require(construct.junction(Op.OR, alike), OTHER_TYPE)
    return block.done(result)
