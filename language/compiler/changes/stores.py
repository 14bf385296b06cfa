"""Writes the result of a change in place back to its variable or local."""

from __future__ import annotations

import ast
from dataclasses import replace

from ...base.diagnostics import Code
from ...ir import dicts
from ...ir.nodes import Apply, Expr, Local, Op, Path, Stmt
from ...ir.types import DictType, MapType, RecordType, SeqType, Type, is_mutable
from ...syntax.scopes import attributes_in
from ...syntax.templates import edited, root_of
from ..analysis import aliases, narrowing, ordering
from ..analysis.loop_elements import EnclosingLoopElements
from ..checks import sharing
from ..core import symbols
from ..core.alias_facts import RESIZES, UNKNOWN, AliasTable, Facts, LocalRoot, Position
from ..core.builder import Builder
from ..core.typing_rules import describe, join
from ..dispatch import blocks
from ..values import dict_making, fields, slices
from . import path_aliases, places
from .places import assign, place


def loaded(node: ast.expr) -> ast.expr:
    """A target as an expression that reads it."""
    return edited(node, ctx=ast.Load())


def read(body: Builder, node: ast.expr) -> Expr:
    """The present value of a target."""
    return body.expression(loaded(node))


def store(
    body: Builder, target: ast.expr, value: Expr, node: ast.expr, gains: Facts | None = None
) -> list[Stmt]:
    """Write back the value that a change in place leaves at a path.

    `gains` are the facts of the objects that the change puts in; by default, those of the value.
    """
    unit = body.unit
    if symbols.in_state(body, target):
        unit[AliasTable].gains = aliases.elements_of(unit, value) if gains is None else gains
        try:
            return store_in_state(body, target, value, node)
        finally:
            unit[AliasTable].gains = None
    root = root_of(target)
    if not isinstance(root, ast.Name) or not isinstance(body.names.get(root.id), Expr):
        body.expression(root)
        advice = "keep it in a local or a state variable"
        body.fail(Code.EFFECT, "only state variables and locals can be changed", target, advice)
    at = symbols.position(body, target)
    at = unit[AliasTable].writing if unit[AliasTable].writing[:1] == at[:1] else (*at, RESIZES)
    local = path_aliases.require_own(body, root, max(0, len(at) - 2))
    if gains is None:
        gains = aliases.facts_of(unit, value) - aliases.itself(local.name)
    elif LocalRoot(local.name) in gains:  # One of its own parts may now be there twice.
        gains |= {UNKNOWN}
    block = blocks.PureBlock(body, node)
    while isinstance(target, ast.Subscript | ast.Attribute):
        ordering.require_fixed(body, value, node)
        value = _with_part(block, target, value)
        target = target.value
    return [*block.out, _rebound(block, local, value, at, gains)]


def _rebound(
    block: blocks.PureBlock, local: Local, value: Expr, at: Position, gains: Facts
) -> Stmt:
    body = block.body
    unit = block.body.unit
    old = unit.type_of(local.name, local.type)
    if isinstance(value.type, SeqType) and value.type.capacity > getattr(old, "capacity", 0):
        capacity = blocks.capacity_for(body, value.type.capacity)
        value = block.fitted(value, replace(value.type, capacity=capacity))
        unit.endless = True
    unit[AliasTable].changes.append((at, (*body.site, block.span)))
    aliases.note_change(unit, at, block.span)
    for turn in unit[EnclosingLoopElements] if aliases.roots_in(gains) else ():
        turn.note_gain(at[:1])
    sharing.check_change(body, at, block.node)
    kept = dict(unit[AliasTable].facts)
    before = unit[AliasTable].facts.get(local.name, frozenset())
    orders = dict(unit[AliasTable].orders)
    made = body.store_local(local.name, value, block.node)
    if unit.flow is not None:  # The change may be one of two, under a test.
        unit.flow[local.name] = join(old, unit.flow[local.name]) or unit.flow[local.name]
    gained = aliases.together(unit, [before, aliases.as_element(gains)])
    unit[AliasTable].facts = {**kept, local.name: gained}
    unit[AliasTable].orders = orders
    ordering.note_local(unit, local.name, value)
    changed = {local.name, *unit[AliasTable].stale}
    for name, found in body.names.items():
        if isinstance(found, Local) and found.name in changed:
            known = body.narrowed.get(name)
            narrowing.forget(body, name)
            body.narrowed |= {name: known} if known else {}
    return made


def _with_part(block: blocks.PureBlock, target: ast.Subscript | ast.Attribute, part: Expr) -> Expr:
    """The container of a path, with another value at its last step."""
    body = block.body
    whole = read(body, target.value)
    kind: Type = whole.type
    match target, kind:
        case ast.Subscript(slice=index), SeqType() if not isinstance(index, ast.Slice):
            places.require_mutable(body, whole, target.value)
            ordering.require_fixed(body, whole, target.value)
            at = body.int_expression(index)
            return slices.with_item(block, block.let(whole), at, part)
        case ast.Subscript(slice=index), _ if isinstance(kind, DictType) or dicts.is_absent(part):
            return dict_making.with_entry(body, whole, index, part)
        case ast.Subscript(slice=index), MapType(key, value):
            kind = replace(kind, value=join(value, part.type) or value)
            at = body.expression(index, key)
            args = block.fitted(whole, kind), at, block.fitted(part, kind.value)
            return Apply(kind, Op.WITH, args, span=block.span)
        case _, RecordType() if is_mutable(kind):
            return fields.replaced(body, block.let(whole), target, part)
    advice = "records and tuples are values: build another one"
    body.fail(Code.EFFECT, f"a part of {describe(kind)} cannot be changed", target, advice)


def assign_place(body: Builder, target: ast.expr, where: Path, value: Expr, node: ast.expr) -> Stmt:
    """Store a value to a place in the state, and narrow the target to it."""
    made = assign(body, where, value, node)
    # A key that reads the variable too may name another entry now.
    if attributes_in(target).count(where.var) == 1:
        narrowing.note_stored(body, target, where.type, value)
    return made


def store_in_state(body: Builder, target: ast.expr, value: Expr, node: ast.expr) -> list[Stmt]:
    """Store a translated value to a variable, or a part of one."""
    return [assign_place(body, target, place(body, target), value, node)]
