"""Follows the order of a dict's keys: of a variable that keeps them, or of a function's own dict.

A local dict gets a hidden list, to which each store first appends its key. That needs a dict which
has no second name and loses no key.
"""

from __future__ import annotations

import ast
import sys
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence

from ...ir import dicts
from ...ir.capacity import has_built_strings, parts
from ...ir.nodes import Apply, Assign, Bind, Binder, Const, Expr, For, Key, Local, Op, Var
from ...ir.types import EnumType, NodeType, SeqType
from ...ir.walk import bare, find
from ...schema.shape import SpecSchema
from ...symmetry.order_dependence import symmetric_sorts
from ...syntax.scopes import own_statements, parents_in
from ...syntax.templates import edited, located, written
from ...values.domains import values_of
from ..analysis import effects, ordering
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.context import OrderedKeys
from ..core.typing_rules import is_blank
from ..dispatch import blocks, hooks
from ..values import key_orders
from ..variables import revisions

_METHODS = ("get", "keys", "values", "items", "most_common", "total", "elements")
_READERS = ("len", "list", "tuple", "set", "sorted", "min", "max", "iter", "enumerate", "reversed")


@hooks.has_key_order.register
def is_known(body: Builder, name: str, node: ast.expr, root: object) -> bool:
    """True if the order of a dict that a unit runs over can be known."""
    if name in body.shape.variables:
        return _starts_in_order(body, name)
    seen = _stores(body, node.id) if isinstance(node, ast.Name) else _first(body, node)
    return bool(seen) and not _takes_nodes(root)


@hooks.rekeying.register
def rekeying(
    shape: SpecSchema, name: str, units: Sequence[object], listings: set[OrderedKeys]
) -> Assign | None:
    """A store that may add a key to a variable, or remove one."""
    for root in units:
        for store in find(root, Assign):
            if store.place.var == name and not _keeps_keys(shape, store, root, listings):
                return store
    return None


@hooks.ordered_keys.register
def ordered_keys(body: Builder, whole: Expr, node: ast.expr) -> Expr | None:
    """The keys of a dict in order. None if that is unknown, or comes from a set."""
    if not isinstance(whole, Var):
        return _inserted_keys(body, node)
    name = whole.name
    key = dicts.type_of(whole).key
    listed = body.shape.universe.key_orders[name] = list(body.shape.variables[name].initial)
    items = tuple(body.plain_value(one, key, node) for one in listed)
    body.unit[key_orders.DictOrderUses].listings.add(OrderedKeys(name, items))
    return Apply(SeqType(key, len(items)), Op.SEQ, items, label=f"the keys of {name}")


def _inserted_keys(body: Builder, node: ast.expr) -> Expr | None:
    log = _log(body, node) if isinstance(node, ast.Name) else _first(body, node)
    if log is None:
        return None
    inserted = body.expression(log)
    if ordering.is_loose(body.unit, inserted) or is_blank(inserted.type):
        return None
    block = blocks.PureBlock(body, node)
    both = body.expression(node), inserted
    whole, named = (symbols.named(body, block.let(one), node) for one in both)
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
    maker = _maker(body, node)
    form = "[_key for _key in S]"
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
    parents = parents_in(body.node)
    defaults = False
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


def _takes_nodes(root: object) -> bool:
    """True if a unit loops over interchangeable nodes. Keeping that order would cost symmetry."""
    whole = (
        loop.binder for loop in find(root, For) if construct.is_node_domain(loop.binder.source)
    )
    return any(symmetric_sorts(one.type) for one in whole)


def _starts_in_order(body: Builder, name: str) -> bool:
    """True if a variable is declared with a dict whose keys come from no set."""
    variable = body.shape.variables[name]
    if variable.unset or getattr(variable.type, "family", "") != "dict":
        return False
    if type(variable.initial) is not dict or not variable.initial:
        return False
    key = getattr(variable.type, "key", variable.type)
    if any(isinstance(one, NodeType) for one in parts(key)):
        return False
    found = body.sources.class_body(variable.owner)
    module = sys.modules.get(variable.owner.__module__)
    scope = {**body.function.__globals__, **getattr(module, "__dict__", {}), **vars(variable.owner)}
    for statement in reversed(found[0].body) if found else ():
        match statement:
            case ast.AnnAssign(ast.Name(own), value=value) | ast.Assign([ast.Name(own)], value):
                if own == name:
                    return _is_ordered(value, scope)
    return False


def _is_ordered(node: ast.expr | None, scope: dict[str, object]) -> bool:
    match node:
        case ast.Dict(keys):
            return all(keys)
        case ast.List(items) | ast.Tuple(items):
            return not any(isinstance(one, ast.Starred) for one in items)
        case ast.DictComp(generators=generators):
            return all(_is_ordered(one.iter, scope) for one in generators)
        case ast.Constant() | ast.Call(ast.Name("range")):
            return True
        case ast.Call(ast.Name("dict" | "zip" | "enumerate" | "durable"), args, keywords):
            return all(_is_ordered(one, scope) for one in args) and all(k.arg for k in keywords)
        case ast.Call(ast.Attribute(ast.Name("dict"), "fromkeys"), [source, *_]):
            return _is_ordered(source, scope)
        case ast.Name(name):
            return isinstance(scope.get(name), list | tuple | range | str | dict | type)
    return False


def _keeps_keys(shape: SpecSchema, store: Assign, root: object, listings: set[OrderedKeys]) -> bool:
    """True if a store to a plain dict neither adds nor removes a key."""
    variable = shape.variables[store.place.var]
    steps = store.place.steps
    if len(steps) != 1 or not isinstance(steps[0], Key) or dicts.is_absent(store.value):
        return len(steps) > 1
    whole = Var(variable.type, variable.name)
    key = bare(steps[0].key)
    if isinstance(key, Const) and isinstance(key.type, EnumType):
        return shape.universe.member(key.type.name, str(key.value)) in variable.initial
    if isinstance(key, Const):
        return key.value in variable.initial
    for kind in (key.type, dicts.type_of(whole).key):
        few = dicts.has_slots(kind) and not has_built_strings(kind)
        if few and all(one in variable.initial for one in values_of(kind, shape.universe)):
            return True
    old = store.value  # as in `d[key] += 1`
    while isinstance(old, Apply) and old.args and not dicts.is_item(old):
        old = old.args[0]
    if isinstance(old, Apply) and tuple(map(bare, old.args)) == (whole, key):
        return True
    if not isinstance(key, Local) or any(one.name == key.name for one in find(root, Bind)):
        return False
    sources = [one.source for one in find(root, Binder) if one.name == key.name]
    listed = (one for one in sources if isinstance(one, Apply) and one.op is Op.SEQ)
    ordered = [one for one in listed if OrderedKeys(whole.name, one.args) in listings]
    return bool(sources) and all(dicts.owner_of(one) == whole or one in ordered for one in sources)
