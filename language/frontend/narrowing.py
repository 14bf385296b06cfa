"""Flow typing: narrows options and unions after a test."""

from __future__ import annotations

import ast
from enum import EnumMeta

from ..base.diagnostics import Code
from ..ir.types import BOOL, INT, NodeType, OptionType, RecordType, Type, UnionType
from ..ir.unions import INFINITY, is_mixed
from ..schema import union_annotations
from ..schema.annotations import AnnotationError
from ..values.tuples import is_record_class
from . import introspection, mixed
from .context import Body, Constant
from .expressions import expression, is_none, key_of, meaning

CONTRADICTION = RecordType("", ())
"""The type of a value for which every variant is excluded. It marks unreachable code."""


def contradictory(learnt: dict[str, Type]) -> bool:
    """True if the code that follows is unreachable."""
    return CONTRADICTION in learnt.values()


def learn(body: Body, test: ast.expr, outcome: bool) -> dict[str, Type]:
    """The narrowed types of names and paths, given that `test` evaluated to `outcome`."""
    match test:
        case ast.UnaryOp(op=ast.Not(), operand=operand):
            return learn(body, operand, not outcome)
        case ast.BoolOp(op=operator, values=values):
            if isinstance(operator, ast.And) is outcome:
                return _learn_each(body, values, outcome)
        case ast.Compare(left=left, ops=[ast.Is() | ast.Eq()], comparators=[right]):
            return _compared(body, left, right, outcome)
        case ast.Compare(left=left, ops=[ast.IsNot() | ast.NotEq()], comparators=[right]):
            return _compared(body, left, right, not outcome)
        case ast.Call(func=ast.Name(id="isinstance"), args=[subject, classes]):
            return _instance(body, subject, classes, outcome)
        case ast.Call(func=ast.Name(id="bool"), args=[operand]):
            return learn(body, operand, outcome)
        case _ if outcome:
            return _compared(body, test, ast.Constant(None), False)
    return {}


def _learn_each(body: Body, tests: list[ast.expr], outcome: bool) -> dict[str, Type]:
    learnt: dict[str, Type] = {}
    before = dict(body.narrowed)
    try:
        for test in tests:
            learnt.update(learn(body, test, outcome))
            if contradictory(learnt):
                break
            body.narrowed = {**body.narrowed, **learnt}
    finally:
        body.narrowed = before
    return learnt


def _compared(body: Body, left: ast.expr, right: ast.expr, equal: bool) -> dict[str, Type]:
    """`x is None` came out False, or `x == value` came out True for a value that is not None."""
    if key_of(left) is None and not isinstance(left, ast.Call | ast.Attribute):
        return {}
    if subject := introspection.subject_of(body, left):
        named = getattr(meaning(body, right), "value", None)
        exact = (
            isinstance(named, type) and is_record_class(named) and len(classes_of(body, right)) == 1
        )
        exact = exact and classes_of(body, right)[0].name == getattr(named, "__name__", "")
        return _instance(body, subject, right, equal) if exact else {}
    key = None if introspection.subject_of(body, right) else key_of(left)
    if key is None or not (equal or is_none(right)):
        return {}
    value = expression(body, left)
    kind = value.type
    if not isinstance(kind, OptionType):
        return {}
    if isinstance(right, ast.Constant) and right.value is None:
        return {} if equal else {key: CONTRADICTION if body.unit.is_blank(value) else kind.inner}
    if equal and not isinstance(expression(body, right).type, OptionType):
        return {key: kind.inner}
    return {}


def _instance(body: Body, subject: ast.expr, classes: ast.expr, outcome: bool) -> dict[str, Type]:
    from .introspection import is_instance

    key = key_of(subject)
    if key is None:
        return {}
    kind = expression(body, subject).type
    union = kind.inner if isinstance(kind, OptionType) else kind
    if (decided := is_instance(body, kind, classes)) is not None:
        if outcome and decided:
            return {key: union} if union is not kind else {}
        return {key: CONTRADICTION} if outcome or (decided and union is kind) else {}
    named = {variant.name for variant in classes_of(body, classes)}
    if isinstance(kind, RecordType) and (kind.name in named) is not outcome:
        return {key: CONTRADICTION}
    if not isinstance(union, UnionType):
        return {key: union} if outcome and isinstance(kind, OptionType) else {}
    kept = tuple(v for v in union.variants if (v.name in named) is outcome)
    if isinstance(kind, OptionType) and not outcome:
        return {}
    if not kept:
        return {key: CONTRADICTION}
    return {key: kept[0] if len(kept) == 1 else UnionType(kept)}


def classes_of(body: Body, node: ast.expr) -> list[RecordType]:
    """The records a class expression names: a class, a tuple of classes, or a union of them."""
    if isinstance(node, ast.Tuple):
        return [record for item in node.elts for record in classes_of(body, item)]
    if isinstance(node, ast.BinOp) and isinstance(node.op, ast.BitOr):
        return [*classes_of(body, node.left), *classes_of(body, node.right)]
    found = meaning(body, node)
    if isinstance(found, Constant):
        try:
            if plain := _plain_variants(body, found.value):
                return plain
            kind = body.shape.resolver.resolve(found.value)
        except AnnotationError as error:
            body.fail(Code.TYPE, error.message, node, error.advice)
        if isinstance(kind, RecordType):
            return [kind]
        if isinstance(kind, UnionType) and not is_mixed(kind):
            return list(kind.variants)
    body.fail(Code.TYPE, f"{ast.unparse(node)} is not a record of the spec", node)


def _plain_variants(body: Body, cls: object) -> list[RecordType]:
    """The variants whose values are instances of `int`, `str`, `float` or a class of nodes."""
    resolver = body.shape.resolver
    kinds: list[Type] = [
        NodeType(sort) for own, sort in resolver.sorts.items() if cls in own.__mro__[:-1]
    ]
    if cls is int:
        kinds = [INT, BOOL] if "bool" in resolver.records else [INT]
    elif cls is str:
        kinds = [mixed.TEXT]
    elif isinstance(cls, EnumMeta):
        kinds = [resolver.resolve(cls)]
    elif cls is float:
        union_annotations.numbers(resolver)
        kinds = [INFINITY]
    return [one for kind in kinds if (one := union_annotations.variant(resolver, kind))]
