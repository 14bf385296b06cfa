"""Statements that change a dict in place: `del`, `|=` and the calls of its methods."""

from __future__ import annotations

import ast
from collections import Counter, OrderedDict
from typing import cast

from ...base.diagnostics import Code
from ...ir import dicts
from ...ir.nodes import Expr, Stmt
from ...ir.types import DictType, MapType
from ...syntax.templates import written
from ..analysis.effects import CHANGING, effects_of, position_of
from ..checks import sharing
from ..core import symbols
from ..core.alias_facts import RESIZES, AliasTable
from ..core.builder import Builder
from ..core.typing_rules import COUNTER_OPERATORS, VIEWS, is_blank_dict, is_counter
from ..dispatch import hooks
from ..dispatch.tables import DICT_CHANGES, Outcome, python_class
from ..values import eager_operands, none_checks, streams
from ..values.dict_reads import as_dict

_CHANGING = CHANGING & {*dir(Counter), *dir(OrderedDict)}


def peek(body: Builder, node: ast.expr, *, optional: bool = False) -> Expr | None:
    """A path that leads to a dict or a map; None for anything else. It uses up no names.

    With `optional`, the path may also hold None, on which the caller's use has to trap.
    """
    if not isinstance(node, ast.Name | ast.Attribute | ast.Subscript):
        return None
    if not isinstance(body.meaning(node), Expr | None):
        return None
    found = body.peek(node)
    if optional:
        found = none_checks.present(body, found, node)
    return found if isinstance(found.type, DictType | MapType) else None


def statement(body: Builder, node: ast.stmt) -> list[Stmt] | None:
    """Translate a statement that changes a dict. Returns None for any other statement."""
    match node:
        case ast.Delete([ast.Subscript(receiver, key)]) if whole := peek(body, receiver):
            kind = partial_type(body, whole, receiver)
            template = "D.pop(K, 0)" if kind.family == "Counter" else "D.pop(K)"
            return _called(body, whole, written(template, node, D=receiver, K=key))
        case ast.Expr(ast.Call(ast.Attribute(receiver, name)) as call) if name in _CHANGING:
            whole = peek(body, receiver)
            return None if whole is None else _called(body, whole, call)
        case ast.AugAssign(target, sign, value) if (
            type(sign) in COUNTER_OPERATORS
            and not isinstance(value, ast.Constant)
            and is_counter(peek(body, target))
        ):
            return hooks.augment_counter(body, node)
        case ast.AugAssign(target, ast.BitOr(), value) if whole := peek(body, target):
            if getattr(whole.type, "family", "") != "Counter":
                call = written("D.update(V)", node, D=target, V=value)
                return _called(body, whole, call)
        case ast.Assign([ast.Name()], ast.Call(ast.Attribute(receiver, name), []) as view):
            root = position_of(receiver).root
            changing = body.effects or any(one.root == root for one in effects_of(body, body.node))
            if name in VIEWS and changing and peek(body, receiver, optional=True):
                advice = f"write `{'set' if name == 'keys' else 'list'}({ast.unparse(view)})`"
                body.fail(Code.ALIAS, "a view follows later changes of its dict", view, advice)
    return None


def partial_type(body: Builder, whole: Expr, node: ast.expr) -> DictType:
    """The type of a dict that is about to lose keys."""
    if isinstance(whole.type, MapType) and symbols.in_state(body, node):
        advice = "declare it as `dict[..., ...]`, or store None"
        body.fail(Code.TYPE, "a Map has every key: none can be removed", node, advice)
    return dicts.type_of(as_dict(body, whole, node))


def outcome(body: Builder, whole: Expr, node: ast.Call) -> Outcome | None:
    """The statements and the value of a method that changes a dict; None if it has no such."""
    method = cast(ast.Attribute, node.func)
    handler = next(DICT_CHANGES.members(python_class(whole.type), method.attr), None)
    return handler(body, whole, method.value, node) if handler else None


def updated(
    body: Builder, whole: Expr, receiver: ast.expr, other: Expr, node: ast.Call, sign: str = ""
) -> Outcome:
    """Store the items of another dict; with a sign, add or subtract their values."""
    out = eager_operands.evaluated(body, [body.expression(receiver)])
    if is_blank_dict(other.type):
        return out, None
    for given in node.args:
        streams.require_apart(body, given, other, whole)
    local = body.bind_local("other", other, out, node)
    if symbols.in_state(body, receiver):  # The state takes copies.
        body.unit[AliasTable].facts[local.name] = frozenset()
    template = f"for _key, _value in O.items(): D[_key] {sign}= _value"
    loop = written(template, node, D=receiver, O=symbols.named(body, local, node))
    doubling = list(body.unit[sharing.CopyingAssignments].doubling)
    out += body.block([loop], None)[0]
    if symbols.in_state(body, receiver):  # One store of all items stands for those of the loop.
        body.unit[sharing.CopyingAssignments].doubling = doubling
        at = (*symbols.position(body, receiver), RESIZES)
        sharing.note_store(body, at, whole.type, other, node)
    return out, None


def _called(body: Builder, whole: Expr, node: ast.Call) -> list[Stmt]:
    if done := outcome(body, whole, node):
        return done[0]
    return eager_operands.evaluated(body, [body.expression(node)])  # It is refused there.


def valued(body: Builder, node: ast.Call) -> tuple[list[Stmt], Expr] | None:
    """Translate `d.pop(...)` or `d.popitem()` for its value. Returns None for any other call."""
    match node.func:
        case ast.Attribute(receiver, "pop" | "popitem") if whole := peek(body, receiver):
            if done := outcome(body, whole, node):
                return done[0], cast(Expr, done[1])
            body.expression(node)  # It is refused there.
    return None
