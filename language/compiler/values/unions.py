"""Values of unions such as `int | str`, and tuples of several shapes. See NOTE(mixed).

A use that needs one of the types checks at run time that the value has it.
"""

from __future__ import annotations

import ast
from collections.abc import Sequence
from dataclasses import replace

from ...ir import types
from ...ir.nodes import Apply, Const, Expr, Op
from ...ir.unions import BOOLS, is_mixed, is_variant, variant_for
from ...schema.tables import SpecFeature
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import is_blank, join, with_none, without_none
from ..dispatch import hooks


def wrapped(body: Builder, value: Expr, target: types.Type, node: ast.expr) -> Expr:
    """A plain value as a variant of the target, if that has one for it."""
    target = without_none(target)
    if type(target) is not types.UnionType:
        return value
    if is_mixed(target):
        value = hooks.enter_mixed(body, value, target, node)
    variant = variant_for(target, value.type)
    if variant is None or not is_variant(variant):
        return value
    inner = body.require_int(value, node) if variant == BOOLS else value
    inner = body.coerce(inner, variant.fields[0][1], node)
    made = Apply(variant, Op.RECORD, (inner,), span=value.span)
    return Apply(target, Op.COERCE, (made,), span=value.span)


def testable(body: Builder, value: Expr, named: Sequence[types.RecordType], node: ast.expr) -> Expr:
    """A plain value in a union with the classes that it is tested for."""
    mixing = SpecFeature.MIXED in body.shape.resolver.features
    if not mixing or isinstance(value.type, types.RecordType | types.UnionType):
        return value
    kind = hooks.mixed_type(body, [value.type, *named, types.INT], node)
    kind = kind or hooks.mixed_type(body, [value.type, construct.TEXT], node)
    return wrapped(body, value, kind or value.type, node)


def operands(left: Expr, right: Expr) -> tuple[Expr, Expr]:
    """The operands of an operator. A mixed one is a string beside a string, and else an int."""
    like = (
        construct.TEXT if types.is_string(left.type) or types.is_string(right.type) else types.INT
    )
    return construct.plain_part(left, like), construct.plain_part(right, like)


def opened_option(body: Builder, subject: Expr, node: ast.AST) -> tuple[list[Expr], Expr]:
    """For a pattern on the inside of an option: the test that there is a value, and the value."""
    if not isinstance(subject.type, types.OptionType):
        return [], subject
    span = body.span(node)
    absent = Apply(types.BOOL, Op.IS_NONE, (subject,), span=span)
    inner = Apply(subject.type.inner, Op.NARROW, (subject,), span=span)
    return [construct.negation(absent)], inner


def with_typed_none(parts: list[Expr]) -> list[Expr]:
    """The parts of a display. One that holds only None takes its type from the others."""
    bare = {
        at: part
        for at, part in enumerate(parts)
        if isinstance(part, Apply) and part.op in (Op.SEQ, Op.SET) and part.args
        if all(isinstance(one, Const) and one.value is None for one in part.args)
    }
    others = (one.type for at, one in enumerate(parts) if at not in bare and not is_blank(one.type))
    if (element := getattr(next(others, None), "element", None)) is None:
        return parts
    kind = with_none(element)
    typed = list(parts)
    for at, part in bare.items():
        assert isinstance(part.type, types.SeqType | types.SetType)
        if join(part.type.element, kind) is None:
            args = tuple(construct.none(kind, one.span) for one in part.args)
            typed[at] = replace(part, type=replace(part.type, element=kind), args=args)
    return typed
