"""A name that holds collections of different types: `items = sorted(items)`.

A local of the IR has one type. At the top level of a function no earlier value can come back, so
the name gets a new local there. `queue = self.a if c else self.b` becomes a branch with the rest of
the function in each arm. A name that is never read gets a new local anywhere.
"""

from __future__ import annotations

import ast

from ...ir.nodes import Expr, Local
from ...ir.types import SeqType, SetType
from ...syntax import idioms
from ...syntax.scopes import parents_in
from ...syntax.templates import edited, located
from ..analysis import aliases
from ..core import symbols
from ..core.builder import Builder
from ..core.context import Meaning, Retranslate
from ..core.typing_rules import join
from .empty_collections import ElementTypes


class RetypedLocals(list[tuple[str, Meaning]]):
    """The names of a function that were taken from their locals, each with its earlier meaning."""


def _is_top_level(body: Builder, target: ast.expr) -> bool:
    return any(target in getattr(node, "targets", ()) for node in body.node.body)


def release(body: Builder, target: ast.Name, value: Expr) -> None:
    """Take a name from its local if that cannot hold a value. `block` gives it back at its end."""
    found = body.names.get(target.id)
    if not isinstance(found, Local):
        return
    old = body.unit.type_of(found.name, found.type)
    if join(old, value.type) is not None:
        return
    are_collections = aliases.may_be_live(old) and aliases.may_be_live(value.type)
    if (are_collections and _is_top_level(body, target)) or _is_discarded(body, target):
        body.states[RetypedLocals].append((target.id, body.names.pop(target.id)))


def _is_discarded(body: Builder, target: ast.Name) -> bool:
    """True for a name that the function assigns and never reads, such as `_`."""
    is_assigned = False
    for node in ast.walk(body.node):
        match node:
            case ast.Name(target.id, ast.Store()):
                is_assigned = True
            case ast.Name(target.id) | ast.AugAssign(ast.Name(target.id)) | ast.Nonlocal():
                return False
    return is_assigned


def as_source(body: Builder, target: ast.Name, value: Expr) -> Expr:
    """A set as a list, for a name that also gets a list and is only looped over."""
    if not isinstance(value.type, SetType | SeqType):
        return value
    unit = body.unit
    name = target.id
    found = body.names.get(target.id)
    if name in body.interim:  # the result of a conditional expression with effects
        match parents_in(body.node).get(body.interim[name]):
            case ast.Assign([ast.Name(name)]):
                pass
            case _:
                return value
    key = body.site, name
    if key in unit[ElementTypes] and isinstance(value.type, SetType):
        return body.listed(symbols.named(body, value, target))
    old = unit.types.get(found.name) if isinstance(found, Local) else None
    mixed = {type(old), type(value.type)} == {SetType, SeqType}
    if mixed and key not in unit[ElementTypes] and idioms.is_only_iterated(body.node, name):
        unit[ElementTypes][key] = value.type
        raise Retranslate
    return value


def branched(body: Builder, node: ast.stmt) -> ast.If | None:
    """An assignment of one of two collections without a common type, as a branch."""
    match node:
        case ast.Assign([ast.Name() as target], ast.IfExp(test, then, orelse)):
            named = all(_is_variable(body, arm) for arm in (then, orelse))
            if named and _is_top_level(body, target):
                one, other = (body.peek(arm).type for arm in (then, orelse))
                if aliases.may_be_live(one) and join(one, other) is None:
                    first, second = (edited(node, value=arm) for arm in (then, orelse))
                    return located(ast.If(test, [first], [second]), node)
    return None


def _is_variable(body: Builder, node: ast.expr) -> bool:
    return isinstance(node, ast.Attribute) and len(symbols.position(body, node)) == 1
