"""`int | str`: numbers with markers among them.

NOTE(mixed): to engines it is a union of two records. Their classes are `int` and `Text`, and their
only field is `real`, which for an int is the int itself. So the values need no wrapper.
"""

from __future__ import annotations

import ast

from ..ir.nodes import Apply, Expr, Op
from ..ir.types import IntType, OptionType, RecordType, Type, UnionType, is_string
from . import expressions
from .context import Body


def is_variant(kind: Type) -> bool:
    """True for the record that stands for the ints, or for the strings."""
    return isinstance(kind, RecordType) and kind.spelled == "plain"


def wrapped(body: Body, value: Expr, target: Type, node: ast.expr) -> Expr:
    """An int or a string as a variant of the target, if that is `int | str`."""
    target = target.inner if isinstance(target, OptionType) else target
    if not (isinstance(target, UnionType) and is_variant(target.variants[0])):
        return value
    if not (isinstance(value.type, IntType) or is_string(value.type)):
        return value
    texts, numbers = target.variants
    variant = texts if is_string(value.type) else numbers
    inner = expressions.coerce(body, value, variant.fields[0][1], node)
    made = Apply(variant, Op.RECORD, (inner,), span=value.span)
    return Apply(target, Op.COERCE, (made,), span=value.span)


def unwrapped(value: Expr) -> Expr:
    """The int or the string in a variant. Any other value stays as it is."""
    if isinstance(value.type, RecordType) and is_variant(value.type):
        return Apply(value.type.fields[0][1], Op.FIELD, (value,), name="real", span=value.span)
    return value
