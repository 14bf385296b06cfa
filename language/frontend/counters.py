"""A `Counter` as a multiset: operators, comparisons and `elements()`."""

from __future__ import annotations

import ast
from collections import Counter

from ..base.diagnostics import Code
from ..ir.nodes import Expr, Op, Stmt
from . import dict_reads, expressions, lowering, ordering, statements, streams
from .context import Body, Constant, SpecObject

COUNTS: dict[type, str] = {
    ast.Add: "A[_key] + B[_key]",
    ast.Sub: "A[_key] - B[_key]",
    ast.BitAnd: "min(A[_key], B[_key])",
    ast.BitOr: "max(A[_key], B[_key])",
}


def is_counter(value: Expr | None) -> bool:
    """True for a Counter."""
    return value is not None and getattr(value.type, "family", "") == "Counter"


def combined(body: Body, sign: ast.operator, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`+`, `-`, `&` or `|`, which keep only positive counts."""
    count = COUNTS[type(sign)]
    form = f"C({{_key: {count} for _key in {{*A, *B}} if {count} > 0}})"
    return _filled(body, form, left, right, node)


def summed(body: Body, start: Expr, source: ast.expr, node: ast.expr) -> Expr:
    """`sum(source, start)`. Each step drops negative counts, so the order matters."""
    from .library import folded

    block = lowering.Block(body, node)
    items = block.let(streams.listed(body, source))
    ordering.require_fixed(body, items, source)

    def step(total: Expr, item: Expr) -> Expr:
        if not is_counter(item):
            body.fail(Code.TYPE, "only a Counter can be added to a Counter", source)
        return combined(body, ast.Add(), total, item, node)

    return folded(block, items, start, step)


def signed(body: Body, value: Expr, node: ast.UnaryOp) -> Expr:
    """`+c` or `-c`."""
    count = "-A[_key]" if isinstance(node.op, ast.USub) else "A[_key]"
    return _filled(body, f"C({{_key: {count} for _key in A if {count} > 0}})", value, value, node)


def compared(body: Body, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`==`, `<=` or `<`. An absent key counts as 0."""
    same, within = (f"all(A[_key] {sign} B[_key] for _key in {{*A, *B}})" for sign in ("==", "<="))
    forms = {Op.EQ: same, Op.LE: within, Op.LT: f"{within} and not {same}"}
    return _filled(body, forms[op], left, right, node)


def _filled(body: Body, form: str, left: Expr, right: Expr, node: ast.expr) -> Expr:
    if dict_reads.is_blank(left.type) or dict_reads.is_blank(right.type):
        left, right = expressions.unify(body, left, right, node)
    block = lowering.Block(body, node)
    a, b = (lowering.named(body, block.let(one), node) for one in (left, right))
    body.names["_Counter_"] = Constant(Counter)
    maker = ast.copy_location(ast.Name("_Counter_", ast.Load()), node)
    return block.done(
        expressions.expression(body, dict_reads.written(form, node, A=a, B=b, C=maker))
    )


def augmented(body: Body, node: ast.AugAssign) -> list[Stmt]:
    """An operator with `=`, in place."""
    lines = (
        f"_new = {ast.unparse(ast.BinOp(ast.Name('D'), node.op, ast.Name('V')))}",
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
