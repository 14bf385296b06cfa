"""Converts the records of a chain between its levels. See NOTE(chains)."""

from __future__ import annotations

import ast

from ...ir.nodes import Apply, Const, Expr, Op
from ...ir.types import BOOL, OptionType, RecordType, SeqType, Type, class_name
from ...schema.recursive_records import is_end
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import without_none
from ..dispatch import blocks, hooks


@hooks.outermost_level.register
def outermost(body: Builder, value: Expr, node: ast.expr) -> Expr:
    """A chain in its outermost type. Any other value is returned as it is."""
    whole = body.shape.resolver.record_types.get(class_name(without_none(value.type)))
    return value if whole is None else converted(body, value, whole, node)


@hooks.at_level.register
def converted(body: Builder, value: Expr, target: Type, node: ast.expr) -> Expr:
    """A chain at the level of a target. Any other value is returned as it is."""
    old = without_none(value.type)
    new = without_none(target)
    if not (isinstance(old, RecordType) and isinstance(new, RecordType)):
        return value
    if old.name == new.name or class_name(old) != class_name(new):
        return value
    return _moved(body, value, new, node)


def _moved(body: Builder, value: Expr, target: Type, node: ast.expr) -> Expr:
    block = blocks.PureBlock(body, node)
    old = value.type
    if is_end(without_none(old)) or (isinstance(value, Const) and value.value is None):
        return construct.none(OptionType(target))
    if isinstance(old, OptionType):
        value = block.let(value)
        some = _moved(body, Apply(old.inner, Op.NARROW, (value,)), target, node)
        some = Apply(OptionType(target), Op.COERCE, (some,))
        absent = Apply(BOOL, Op.IS_NONE, (value,))
        none = construct.none(OptionType(target))
        return block.done(construct.conditional(absent, none, some, block.span))
    if isinstance(target, SeqType):  # A list that is too long asks for more room.
        items = (construct.truth(False),) * (target.capacity + 1)
        many = Apply(SeqType(BOOL, len(items)), Op.SEQ, items)
        return Apply(target, Op.COERCE, (many,), span=block.span)
    assert isinstance(old, RecordType)
    assert isinstance(target, RecordType)
    value = block.let(value)
    args = []
    for (name, kind), (_, wanted) in zip(old.fields, target.fields, strict=True):
        field: Expr = Apply(kind, Op.FIELD, (value,), name=name)
        args.append(field if kind == wanted else _moved(body, field, without_none(wanted), node))
    return block.done(Apply(target, Op.RECORD, tuple(args), span=block.span))
