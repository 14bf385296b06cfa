"""A `Counter` as a multiset: `+`, `-` and `elements()`."""

from __future__ import annotations

import ast
from collections import Counter

from ..ir.nodes import Expr, Stmt
from . import dict_reads, expressions, lowering, statements, streams
from .context import Body, Constant, SpecObject


def is_counter(value: Expr | None) -> bool:
    """True for a Counter."""
    return value is not None and getattr(value.type, "family", "") == "Counter"


def combined(body: Body, sign: ast.operator, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`left + right` or `left - right`, which keep only positive counts."""
    block = lowering.Block(body, node)
    a, b = (lowering.named(body, block.let(one), node) for one in (left, right))
    body.names["_Counter_"] = Constant(Counter)
    maker = ast.copy_location(ast.Name("_Counter_", ast.Load()), node)
    count = f"A[_key] {'+' if isinstance(sign, ast.Add) else '-'} B[_key]"
    form = f"C({{_key: {count} for _key in {{*A, *B}} if {count} > 0}})"
    return block.done(
        expressions.expression(body, dict_reads.written(form, node, A=a, B=b, C=maker))
    )


def augmented(body: Body, node: ast.AugAssign) -> list[Stmt]:
    """`+=` or `-=`, in place."""
    lines = (
        f"_new = D {'+' if isinstance(node.op, ast.Add) else '-'} V",
        "D.clear()",
        "D.update(_new)",
    )
    first, *calls = (dict_reads.written(line, node, D=node.target, V=node.value) for line in lines)
    return statements.block(
        body, [first, *(ast.copy_location(ast.Expr(one), node) for one in calls)], None
    )[0]


def is_elements(body: Body, node: ast.expr) -> bool:
    """True for a call of `elements()` of a Counter."""
    match node:
        case ast.Call(ast.Attribute(whole, "elements"), [], []):
            named = isinstance(expressions.meaning(body, whole), SpecObject | Constant)
            return not named and is_counter(expressions.expression(body, whole))
    return False


def elements(block: lowering.Block, node: ast.Call) -> streams.Stream:
    """Each key as often as it is counted."""
    assert isinstance(node.func, ast.Attribute)
    form = "(_key for _key in D for _copy in range(D[_key]))"
    return streams.stream(block.body, dict_reads.written(form, node, D=node.func.value))
