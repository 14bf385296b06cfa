"""The binary operators of ints, sets, lists, tuples and dicts."""

from __future__ import annotations

import ast

from ...ir.nodes import Apply, Expr, Op
from ...ir.types import DictType, MapType, SeqType, SetType
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import is_positional, join
from ..dispatch import blocks
from ..dispatch.tables import OPERATORS
from ..values import arithmetic, dict_making, ranges, tuples

ARITHMETIC: dict[type, Op] = {
    ast.Add: Op.ADD,
    ast.Sub: Op.SUB,
    ast.Mult: Op.MUL,
    ast.FloorDiv: Op.FLOORDIV,
    ast.Mod: Op.MOD,
}
SET_OPERATORS: dict[type, Op] = {
    ast.BitOr: Op.UNION,
    ast.BitAnd: Op.INTERSECTION,
    ast.Sub: Op.DIFFERENCE,
}


@OPERATORS.entry(*((int, sign) for sign in ARITHMETIC))
def _ints(body: Builder, sign: ast.AST, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    if not (arithmetic.is_number(left) and arithmetic.is_number(right)):
        return None
    operands = [body.require_int(one, node) for one in (left, right)]
    return construct.arithmetic(ARITHMETIC[type(sign)], operands, body.span(node))


@OPERATORS.entry(*((set, sign) for sign in SET_OPERATORS))
def _sets(body: Builder, sign: ast.AST, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    if not (isinstance(left.type, SetType) and isinstance(right.type, SetType)):
        return None
    left, right = body.unify(left, right, node)
    kind = left.type
    op = SET_OPERATORS[type(sign)]
    assert isinstance(kind, SetType)
    if op is Op.UNION and kind.capacity is not None:
        kind = SetType(kind.element, 2 * kind.capacity)
    return ranges.sized(body, Apply(kind, op, (left, right), span=body.span(node)))


@OPERATORS.entry((set, ast.BitXor))
def _exclusive(body: Builder, _: ast.AST, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    if not (isinstance(left.type, SetType) and isinstance(right.type, SetType)):
        return None
    block = blocks.PureBlock(body, node)
    left = block.let(left)
    right = block.let(right)
    ours = body.binary(ast.Sub(), left, right, node)
    theirs = body.binary(ast.Sub(), right, left, node)
    return block.done(body.binary(ast.BitOr(), ours, theirs, node))


@OPERATORS.entry((list, ast.Add))
def _lists(body: Builder, _: ast.AST, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    if not (isinstance(left.type, SeqType) and isinstance(right.type, SeqType)):
        return None
    if (element := getattr(join(left.type, right.type), "element", None)) is None:
        return None
    kinds = SeqType(element, left.type.capacity), SeqType(element, right.type.capacity)
    args = body.coerce(left, kinds[0], node), body.coerce(right, kinds[1], node)
    total = SeqType(element, kinds[0].capacity + kinds[1].capacity)
    return Apply(total, Op.CONCAT, args, span=body.span(node))


@OPERATORS.entry((tuple, ast.Add))
def _tuples(body: Builder, _: ast.AST, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    if not (is_positional(left.type) and is_positional(right.type)):
        return None
    return tuples.joined(left, right, body.span(node))


@OPERATORS.entry((dict, ast.BitOr))
def _dicts(body: Builder, _: ast.AST, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    if not isinstance(left.type, DictType | MapType):
        return None
    return dict_making.merged(body, left, right, node)
