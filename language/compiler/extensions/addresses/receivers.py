"""Statements with addresses, and calls of a method on a record that may be None or of a union."""

from __future__ import annotations

import ast
import inspect
from collections.abc import Callable

from quorate.language.ir.nodes import Apply, Expr, Op, Stmt
from quorate.language.ir.types import BOOL, UnionType
from quorate.language.syntax.templates import edited, located, root_of

from ...analysis.effects import effects_of, own_effects, record_methods
from ...core import symbols
from ...core.builder import Builder
from ...core.typing_rules import without_none
from ...dispatch import hooks
from ...values import eager_operands, none_checks
from . import encoding, relocation


@hooks.addressed_statement.register
def prepared(
    body: Builder, node: ast.stmt, out: list[Stmt], emit: Callable[[ast.stmt], None]
) -> ast.stmt:
    """The rest of a statement, once its second names and its receiver have been dealt with."""
    out += relocation.before(body, node)
    return _resolved(body, encoding.linked(body, relocation.thinning(body, node), emit), out)


def _resolved(body: Builder, node: ast.stmt, out: list[Stmt]) -> ast.stmt:
    """A statement with a call for each class of its receiver. `out` gets the check for None."""
    call = node.value if isinstance(node, ast.Expr | ast.Assign) else None
    if not (isinstance(call, ast.Call) and isinstance(method := call.func, ast.Attribute)):
        return node
    receiver = method.value
    known = record_methods(body, method.attr)
    if not (known and own_effects(body, call)):
        return node
    if not (symbols.position(body, receiver) or symbols.constant_named(body, root_of(receiver))):
        return node
    if any(effects_of(body, one) for one in (receiver, *call.args, *call.keywords)):
        return node
    kind = body.peek(receiver).type
    plain = without_none(kind)
    variants = plain.variants if isinstance(plain, UnionType) else (plain,)
    if variants == (kind,) or any(getattr(one, "name", "") not in known for one in variants):
        return node
    value = none_checks.present(body, body.expression(receiver), receiver)
    out += eager_operands.evaluated(body, [value])

    def called(on: Expr) -> ast.stmt:
        func = edited(method, value=symbols.named(body, on, receiver))
        return edited(node, value=edited(call, func=func))

    if not isinstance(plain, UnionType):
        return called(value)
    classes = body.shape.resolver.records
    concrete = [one for one in plain.variants if not inspect.isabstract(classes[one.name])]
    if not concrete:
        return node
    *arms, made = (called(Apply(one, Op.NARROW, (value,))) for one in concrete)
    for variant, arm in zip(concrete, arms, strict=False):
        test = symbols.named(body, Apply(BOOL, Op.IS, (value,), name=variant.name), receiver)
        made = located(ast.If(test, [arm], [made]), node)
    return made
