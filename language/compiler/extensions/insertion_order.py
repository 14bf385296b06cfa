"""Follows the order in which a function inserts keys into a dict of its own.

A named dict gets a hidden list, to which each store first appends its key. That needs a dict which
has no second name and loses no key.
"""

from __future__ import annotations

import ast
from collections import Counter, defaultdict
from collections.abc import Mapping

from ...ir.nodes import Expr
from ...syntax.scopes import own_statements, parents_in
from ...syntax.templates import edited, located, written
from ..analysis import effects, ordering
from ..core import hooks, meanings
from ..core.builder import Builder
from ..core.typing_rules import is_blank
from ..values import blocks
from ..variables import revisions

_METHODS = ("get", "keys", "values", "items", "most_common", "total", "elements")
_READERS = ("len", "list", "tuple", "set", "sorted", "min", "max", "iter", "enumerate", "reversed")


@hooks.sees_insertions.register
def is_followed(body: Builder, node: ast.expr) -> bool:
    """True if all insertions into a dict can be seen."""
    return bool(_stores(body, node.id) if isinstance(node, ast.Name) else _first(body, node))


@hooks.inserted_keys.register
def keys(body: Builder, node: ast.expr) -> Expr | None:
    """The keys of a dict in order. None if that is unknown, or comes from a set."""
    log = _log(body, node) if isinstance(node, ast.Name) else _first(body, node)
    if log is None:
        return None
    inserted = body.expression(log)
    if ordering.is_loose(body.unit, inserted) or is_blank(inserted.type):
        return None
    block = blocks.Block(body, node)
    whole, named = (
        meanings.named(body, block.let(one), node) for one in (body.expression(node), inserted)
    )
    # The value of a store may read the dict when its key is logged, but not yet there.
    form = "[_key for _at, _key in enumerate(L) if _key not in L[:_at] and _key in D]"
    return block.done(body.expression(written(form, node, L=named, D=whole)))


def _log(body: Builder, node: ast.Name) -> ast.expr | None:
    log = edited(node, id=f"_keys_of_{node.id}_")
    if any(getattr(one, "id", "") == log.id for one in parents_in(body.node)):
        return log
    changes: dict[ast.AST, ast.AST] = {}
    for statement, (form, value) in _stores(body, node.id).items():
        first = written(form, statement, L=log, V=value)
        first = first if isinstance(first, ast.stmt) else ast.Expr(first)
        block = [first, edited(statement)]
        uses = sum(getattr(one, "id", "") == node.id for one in ast.walk(statement))
        if isinstance(first, ast.Assign) and uses > 1:  # The new dict is made from the old one.
            held = edited(log, id=f"_new{log.id}")
            block[0] = written(form, statement, L=held, V=value)
            block.append(written("L = [*V]", statement, L=log, V=held))
        both = ast.If(ast.Constant(True), block, [])
        changes[statement] = located(both, statement)
    if changes:
        revisions.restart(body, changes)
    return None


def _maker(body: Builder, node: ast.expr) -> object:
    """The global that an expression calls."""
    match node:
        case ast.Call(ast.Name(name) | ast.Attribute(ast.Name(name)) as function, _, []):
            if name not in body.names and (found := body.global_value(name)):
                member = getattr(function, "attr", "")
                return getattr(found.value, member, None) if member else found.value
    return None


def _first(body: Builder, node: ast.expr) -> ast.expr | None:
    """The list of the keys with which an expression makes a dict."""
    maker, form = _maker(body, node), "[_key for _key in S]"
    match node:
        case _ if effects.effects_of(body, node):
            return None
        case ast.Dict(given) if all(given):
            return located(ast.List(list(filter(None, given)), ast.Load()), node)
        case ast.DictComp(key, _, generators):
            return located(ast.ListComp(key, generators), node)
        case ast.Call(args=args) if maker in (dict, Counter, defaultdict, dict.fromkeys):
            if len(args) == (maker is defaultdict):
                return located(ast.List([], ast.Load()), node)
            if maker is dict and _maker(body, args[0]) in (zip, enumerate):
                form = "[_key for _key, _value in S]"
            elif maker in (dict, defaultdict):
                return None
            made: ast.expr = written(form, node, S=args[0])
            return made
    return None


def _stores(body: Builder, name: str) -> dict[ast.stmt, tuple[str, ast.expr]]:
    """For each statement that inserts keys, a template that logs them. Empty if some are unseen."""
    found: dict[ast.stmt, tuple[str, ast.expr]] = {}
    parents, defaults = parents_in(body.node), False
    uses = {one for one in parents if name in (getattr(one, f, "") for f in ("id", "arg", "name"))}
    logged: set[ast.AST] = set()
    for statement in own_statements(body.node):
        match statement:
            case ast.Assign([use], value) | ast.AnnAssign(use, _, ast.expr() as value) if (
                use in uses
            ):
                if (first := _first(body, value)) is None:
                    return {}
                found[statement] = "L = V", first
                defaults |= _maker(body, value) is defaultdict
                logged.add(use)
            case ast.Assign([place]) | ast.AugAssign(place) | ast.Expr(place):
                if (entry := _entry(place)) and entry[0] in uses:
                    use, key = entry
                    if _is_unsteady(body, statement, key):
                        return {}
                    found[statement] = "L.append(V)", key
                    logged.add(use)
    made = any(form == "L = V" for form, _ in found.values())
    unseen = any(not _only_reads(use, parents, defaults) for use in uses - logged)
    return found if made and not unseen else {}


def _is_unsteady(body: Builder, statement: ast.stmt, key: ast.expr) -> bool:
    """True if a statement may end without the key that it would have at its start."""
    if isinstance(statement, ast.Expr) and not isinstance(statement.value, ast.Call):
        return True
    if any(isinstance(one, ast.Try | ast.With) for one in own_statements(body.node)):
        return True
    early = [key, statement.value] if isinstance(statement, ast.Assign) else [key]
    return any(effects.effects_of(body, one) for one in early)


def _entry(place: ast.expr) -> tuple[ast.expr, ast.expr] | None:
    """The `d` and `k` of an expression that begins with `d[k]` or `d.setdefault(k, ...)`."""
    match place:
        case ast.Subscript(ast.Name() as whole, key) | ast.Call(
            ast.Attribute(ast.Name() as whole, "setdefault"), [key, *_]
        ):
            return whole, key
        case ast.Subscript(inner) | ast.Attribute(inner) | ast.Call(inner):
            return _entry(inner)
    return None


def _only_reads(use: ast.AST, parents: Mapping[ast.AST, ast.AST], defaults: bool) -> bool:
    if not isinstance(use, ast.Name) or not isinstance(use.ctx, ast.Load):
        return False
    match parents[use]:
        case ast.Subscript(ctx=ast.Load()):
            return not defaults
        case ast.Attribute(attr=method):
            return method in _METHODS
        case ast.Call(ast.Name(function)):
            return function in _READERS
        case ast.IfExp(test):
            return test is use
    return isinstance(
        parents[use], ast.Starred | ast.Compare | ast.If | ast.For | ast.comprehension | ast.UnaryOp
    )
