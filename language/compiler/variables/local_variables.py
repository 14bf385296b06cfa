"""Stores to locals, whose types grow to hold all their values."""

from __future__ import annotations

import ast
from collections.abc import Sequence

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Bind, Expr, Local, Op, Stmt
from ...ir.types import OptionType, Type, is_tuple
from ...syntax import scopes
from ...syntax.scopes import assigned_in
from ..analysis import aliases, narrowing
from ..analysis.aliases import note_alias
from ..core import symbols
from ..core.builder import Builder
from ..core.context import SpecReference
from ..core.typing_rules import describe, has_blank, is_address
from ..dispatch import hooks
from ..values import unions
from . import optionals, retyping, revisions
from .empty_collections import typed


def assign_local(body: Builder, target: ast.Name, value: Expr, annotated: Type | None) -> Stmt:
    """Store a value to a name, which gets a local if it has none."""
    retyping.release(body, target, value)
    value = retyping.as_source(body, target, value)
    found = body.names.get(target.id)
    if isinstance(found, SpecReference):
        body.fail(Code.SUBSET, f"{target.id!r} stands for the spec", target)
    if not (isinstance(found, Local) and found.name in body.unit.types):
        found = Local(value.type, body.unit.fresh(target.id))
        body.names[target.id] = found
        if target.id[-1].isdigit():  # The compiler may have made the name up.
            body.unit.stems[found.name] = body.quoted(body.interim.get(target.id, target))[1:-1]
        if annotated is not None:
            body.unit.hint(found.name, annotated)
    narrowing.forget(body, target.id)
    bind = store_local(body, found.name, value, target)
    narrowing.note_stored(body, target, body.unit.type_of(found.name, value.type), value)
    return bind


def store_local(body: Builder, name: str, value: Expr, node: ast.expr) -> Stmt:
    """Bind a local; its type grows to hold the value."""
    unit = body.unit
    value = hooks.kept_as_address(body, name, value, node)
    revisions.note_store(body, name, value, node)
    value = typed(body, name, optionals.typed(body, name, value, node), node)
    if is_tuple(value.type) and name in unit.types:
        value = unions.wrapped(body, value, unit.types[name], node)
    kind = unit.store(name, value.type)
    if kind is None and is_tuple(value.type) and name in unit.types and name not in unit.hints:
        old = unit.types[name]
        unit.types[name] = hooks.mixed_type(body, [old, value.type], node) or old
        unit.grown.append(name)
        kind = unit.store(name, value.type)
    if kind is None:
        known = unit.types.get(name, value.type)
        written = getattr(node, "id", body.shown(name))
        message = f"{written} was {describe(known)} before; this is {describe(value.type)}"
        advice = "use another name"
        if written in body.interim:
            message = f"this is either {describe(known)} or {describe(value.type)}"
            advice = "write an `if` statement"
        elif any(
            isinstance(one, ast.For) and written in scopes.names_in(one.target)
            for one in ast.walk(body.node)
        ):
            advice = "write a loop for each type, each with a name of its own"
        elif isinstance(known, OptionType) or isinstance(value.type, OptionType):
            advice = "say its type where it is first set: `x: Node | None = None`"
        body.fail(Code.TYPE, message, node, advice)
    unit.defined.add(name)
    note_alias(unit, name, value)
    return Bind(name, kind, body.coerce(value, kind, node, body.shown(name)), body.span(node))


def rebindable(body: Builder, names: Sequence[str], nodes: Sequence[ast.stmt]) -> list[Stmt]:
    """Bind locals for the names of a loop or a case that are stored to as well."""
    stored = assigned_in(nodes)
    out: list[Stmt] = []
    for name in names:
        found = body.names[name]
        shares = isinstance(found, Apply) and aliases.variables_shared(body.unit, found)
        addressed = isinstance(found, Expr) and aliases.routes_in(body.unit, found.type)
        if isinstance(found, Expr) and is_address(found.type) and name not in stored:
            found = hooks.objects_at(body, found, symbols.named(body, found, nodes[0]))
        if (shares or addressed or name in stored) and isinstance(found, Expr):
            body.names[name] = bind_local(body, name, found, out, nodes[0])
    return out


def bind_local(body: Builder, name: str, expr: Expr, out: list[Stmt], node: ast.AST) -> Local:
    """Bind a fresh local to a value."""
    unit = body.unit
    local = unit.fresh(name)
    if has_blank(expr.type):
        expr = typed(body, local, expr, node)
    kind = unit.store(local, expr.type) or expr.type
    unit.defined.add(local)
    note_alias(unit, local, expr)
    if kind != expr.type:
        expr = Apply(kind, Op.COERCE, (expr,), span=expr.span)
    out.append(Bind(local, kind, expr, body.span(node) if body.file else None))
    return Local(kind, local)
