"""Statements that change a dict in place: `del`, `pop`, `setdefault`, `update`, `clear`, `|=`."""

from __future__ import annotations

import ast

from ..base.diagnostics import Code
from ..ir import dicts
from ..ir.nodes import Expr, Stmt
from ..ir.types import DictType, MapType
from . import (
    aliases,
    counters,
    dict_making,
    eager,
    edits,
    iteration,
    links,
    lowering,
    ordered_dicts,
    sharing,
    statements,
    streams,
    tuples,
)
from .context import Body
from .dict_reads import VIEWS, as_dict, is_blank, key_for, of_family, written
from .effects import effects_of, position_of
from .expressions import expression, label_of, meaning
from .inlining import bind_local


def peek(body: Body, node: ast.expr) -> Expr | None:
    """A path that leads to a dict or a map; None for anything else. It uses up no names."""
    if not isinstance(node, ast.Name | ast.Attribute | ast.Subscript):
        return None
    if not isinstance(meaning(body, node), Expr | None):
        return None
    found = iteration.peek(body, node)
    return found if isinstance(found.type, DictType | MapType) else None


def statement(body: Body, node: ast.stmt) -> list[Stmt] | None:
    """Translate a statement that changes a dict. Returns None for any other statement."""
    match node:
        case ast.Delete([ast.Subscript(receiver, key)]) if whole := peek(body, receiver):
            kind = _partial(body, whole, receiver)
            template = "D.pop(K, 0)" if kind.family == "Counter" else "D.pop(K)"
            return _pop(body, whole, receiver, written(template, node, D=receiver, K=key))[0]
        case ast.Expr(ast.Call(ast.Attribute(receiver, name)) as call) if name in _METHODS:
            whole = peek(body, receiver)
            return None if whole is None else _method(body, whole, receiver, name, call)
        case ast.AugAssign(target, sign, value) if (
            type(sign) in counters.COUNTS
            and not isinstance(value, ast.Constant)
            and counters.is_counter(peek(body, target))
        ):
            return counters.augmented(body, node)
        case ast.AugAssign(target, ast.BitOr(), value) if whole := peek(body, target):
            if getattr(whole.type, "family", "") != "Counter":
                call = written("D.update(V)", node, D=target, V=value)
                return _update(body, whole, call.func.value, "update", call)
        case ast.Assign([ast.Name()], ast.Call(ast.Attribute(receiver, name), []) as view):
            changing = body.effects or position_of(receiver).root in _changed(body)
            if name in VIEWS and changing and peek(body, receiver):
                advice = f"write `{'set' if name == 'keys' else 'list'}({ast.unparse(view)})`"
                body.fail(Code.ALIAS, "a view follows later changes of its dict", view, advice)
    return None


_METHODS = ("pop", "popitem", "setdefault", "update", "subtract", "clear", "move_to_end")


def _changed(body: Body) -> set[str]:
    return {one.root for one in effects_of(body, body.node)}


def valued(body: Body, node: ast.Call) -> tuple[list[Stmt], Expr] | None:
    """Translate `d.pop(...)` for its value. Returns None for any other call."""
    match node.func:
        case ast.Attribute(receiver, "pop") if whole := peek(body, receiver):
            return _pop(body, whole, receiver, node)
        case ast.Attribute(receiver, "popitem") if whole := peek(body, receiver):
            if dicts.is_ordered(whole.type):
                return _pop_item(body, whole, receiver, node)
            expression(body, node)  # It is refused there.
    return None


def _method(body: Body, whole: Expr, receiver: ast.expr, name: str, node: ast.Call) -> list[Stmt]:
    counter = getattr(whole.type, "family", "") == "Counter"
    if name == "update" or (name == "subtract" and counter):
        return _update(body, whole, receiver, name, node)
    match name, node.args, node.keywords:
        case "pop", _, _:
            return _pop(body, whole, receiver, node)[0]
        case "popitem", _, _ if dicts.is_ordered(whole.type):
            return _pop_item(body, whole, receiver, node)[0]
        case "move_to_end", _, _ if dicts.is_ordered(whole.type):
            moved = ordered_dicts.moved(body, expression(body, receiver), node)
            return edits.store(body, receiver, moved, node, gains=frozenset())
        case "clear", [], []:
            return edits.store(body, receiver, dicts.empty(_partial(body, whole, receiver)), node)
        case "setdefault", [key] | [key, _], []:
            value = node.args[1] if node.args[1:] else written("None", node)
            assert isinstance(whole.type, DictType | MapType)
            first = eager.evaluated(body, [dict_making.value_for(body, value, whole.type.value)])
            store = written("if K not in D: D[K] = V", node, D=receiver, K=key, V=value)
            return [*first, *statements.statement(body, store)]
    return eager.evaluated(body, [expression(body, node)])  # It is refused there.


def _partial(body: Body, whole: Expr, node: ast.expr) -> DictType:
    """The type of a dict that is about to lose keys."""
    if isinstance(whole.type, MapType) and edits.in_state(body, node):
        advice = "declare it as `dict[..., ...]`, or store None"
        body.fail(Code.TYPE, "a Map has every key: none can be removed", node, advice)
    return dicts.type_of(as_dict(body, whole, node))


def _pop(body: Body, whole: Expr, receiver: ast.expr, node: ast.Call) -> tuple[list[Stmt], Expr]:
    kind = _partial(body, whole, receiver)
    if len(node.args) not in (1, 2) or node.keywords:
        body.fail(Code.CALL, "pop() of a dict takes a key, and perhaps a default", node)
    entry = written("D[K]", node, D=receiver, K=node.args[0])
    defaults = [dict_making.value_for(body, one, kind.value) for one in node.args[1:]]
    if node.args[1:]:
        read = written("D.get(K, V)", node, D=receiver, K=node.args[0], V=node.args[1])
        value = expression(body, read)
    else:
        whole = expression(body, receiver)
        plain = (
            whole if dicts.is_ordered(kind) else of_family(as_dict(body, whole, receiver), "dict")
        )
        key = key_for(body, kind, node.args[0])
        value = dicts.item(plain, key, label_of(body, whole), body.span(node))
    out: list[Stmt] = []
    taken = bind_local(body, "taken", value, out, node)
    out += edits.store(body, entry, dicts.absent(kind.value), node)
    if all(aliases.is_new(body.unit, one) for one in defaults):
        aliases.note_taken(body.unit, taken, whole)
        body.unit.stale.pop(taken.name, None)
    return out, taken


def _pop_item(
    body: Body, whole: Expr, receiver: ast.expr, node: ast.Call
) -> tuple[list[Stmt], Expr]:
    first: list[Stmt] = []
    key = bind_local(
        body, "key", ordered_dicts.end(body, expression(body, receiver), node), first, node
    )
    call = written("D.pop(K)", node, D=receiver, K=lowering.named(body, key, node))
    out, value = _pop(body, whole, receiver, call)
    return [*first, *out], tuples.make([key, value])


def _update(body: Body, whole: Expr, receiver: ast.expr, name: str, node: ast.Call) -> list[Stmt]:
    if getattr(whole.type, "family", "") == "Counter":
        other, sign = dict_making.counted(body, node, None), "+" if name == "update" else "-"
    elif dicts.is_ordered(whole.type):
        other, sign = ordered_dicts.made(body, node, dicts.blank(dicts.ORDERED)), ""
    else:
        other, sign = dict_making.from_arguments(body, node, whole.type), ""
    out = eager.evaluated(body, [expression(body, receiver)])
    if is_blank(other.type):
        return out
    for given in node.args:
        streams.require_apart(body, given, other, whole)
    local = bind_local(body, "other", other, out, node)
    if edits.in_state(body, receiver):  # The state takes copies.
        body.unit.aliases[local.name] = frozenset()
    template = f"for _key, _value in O.items(): D[_key] {sign}= _value"
    loop = written(template, node, D=receiver, O=lowering.named(body, local, node))
    out += statements.block(body, [loop], None)[0]
    if edits.in_state(body, receiver):
        at = (*links.position(body, receiver), aliases.RESIZES)
        sharing.note_store(body, at, whole.type, other, node)
    return out
