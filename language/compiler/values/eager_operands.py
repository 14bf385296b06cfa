"""Operands that Python evaluates though their value may not be needed: they can still fail."""

from __future__ import annotations

import ast
from collections.abc import Iterable

from ...evaluation.traps import INFINITE, OTHER_TYPE, may_be_unbound
from ...ir.dicts import is_needed
from ...ir.nodes import Apply, Bind, Do, Expr, Op, Stmt
from ...ir.unions import variant_for
from ...ir.walk import find, locals_bound
from ..core.builder import Builder

_FAILING = Op.AT, Op.CHECK, Op.FLOORDIV, Op.MOD


class ChecksKeptFromFolding:
    """The checks of one round that have to survive constant folding."""

    def __init__(self) -> None:
        # The expressions with assertions in their helpers.
        self.claiming: dict[ast.AST, Expr] = {}
        # The locals that may have no value, each with a read.
        self.late: dict[str, ast.Name] = {}
        self.late_reads = 0
        self.assertions = 0


def evaluated(body: Builder, operands: Iterable[Expr]) -> list[Stmt]:
    """Statements that evaluate the operands with an index, a division or a type check in them."""
    failing = (one for one in operands if any(map(_may_fail, find(one, Apply))))
    return [Bind(body.unit.fresh("operand"), one.type, one, one.span) for one in failing]


def _may_fail(part: Apply) -> bool:
    return part.op in _FAILING or is_needed(part) or may_be_unbound(part) or _checks_type(part)


def _checks_type(part: Apply) -> bool:
    """True where a mixed value, or one that may be infinite, is used as one plain type."""
    return part.op is Op.COERCE and (
        part.label in (INFINITE, OTHER_TYPE)
        or variant_for(part.args[0].type, part.type) is not None
    )


def keeping_claims(body: Builder, node: ast.expr, value: Expr) -> Expr:
    """Put back operands with assertions that were folded away, as in `isinstance(f(x), A)`."""
    known = body.unit[ChecksKeptFromFolding].claiming
    kept = locals_bound(value)
    operands = [known.pop(one) for one in _strict(node) if one in known]
    lost = [
        one
        for one in operands
        if not locals_bound(one) <= kept
        or (body.unit[ChecksKeptFromFolding].late and _unbound(one) - _unbound(value))
    ]
    known[node] = after(body, lost, value)
    return known[node]


def _unbound(value: Expr) -> set[str]:
    return {one.label for one in find(value, Apply) if may_be_unbound(one)}


def _strict(node: ast.expr) -> list[ast.AST]:
    """The operands that Python evaluates in any case."""
    match node:
        case ast.Call():
            receiver = getattr(node.func, "value", node.func)
            return [receiver, *node.args, *(keyword.value for keyword in node.keywords)]
        case ast.Compare():
            return [node.left, node.comparators[0]]
        case ast.Attribute() | ast.Subscript() | ast.BinOp() | ast.UnaryOp():
            return list(ast.iter_child_nodes(node))
    return [part.iter for part in getattr(node, "generators", ())[:1]]


def after(body: Builder, operands: Iterable[Expr], result: Expr) -> Expr:
    """An expression that first evaluates operands which it would skip."""
    first = evaluated(body, operands)
    return Do(result.type, tuple(first), result, result.span) if first else result
