"""Iterators that are kept, returned or passed on. Each becomes a list, if that means the same."""

from __future__ import annotations

import ast
import inspect
from itertools import takewhile

from ...base.diagnostics import Code
from ...ir.nodes import Expr, Local
from ...ir.types import Type
from ...ir.walk import find, state_read
from ...syntax import idioms, scopes
from ...syntax.scopes import assigned_in, parents_in
from ..analysis import aliases, effects
from ..analysis.effects import SpecAttribute, effects_of
from ..core.alias_facts import Root
from ..core.builder import Builder
from ..dispatch import hooks
from ..values import streams
from ..variables import revisions

_FOLDS = "all", "any", "frozenset", "list", "max", "min", "set", "sorted", "sum", "tuple"
_EXHAUSTING = frozenset, list, max, min, set, sorted, sum, tuple
_METHODS = "difference", "difference_update", "extend", "intersection", "union", "update"


def iterator(
    body: Builder, node: ast.expr, child: Builder, name: str, call: ast.Call
) -> Expr | None:
    """An iterator as a list, if the helper that takes it could not tell them apart."""
    if not body.is_lazy(node) or not _is_run_once(child.node, name):
        return None
    if streams.may_fail(body.stream(node)):
        # The list fails at once, so nothing may keep the helper from the element that fails.
        may_block = any(effect.root is None for effect in effects_of(body, call))
        if may_block or not _is_exhausted(child, name):
            return None
    items = body.listed(node)
    changed = {one.root for one in effects_of(body, call)} - {None}
    if not all(isinstance(root, SpecAttribute) for root in changed) or _updates_locals(child.node):
        return None
    read: set[Root] = set(state_read(items))
    for local in find(items, Local):
        read |= aliases.variables_shared(body.unit, local)
    return items if read.isdisjoint(effects.attributes_among(changed)) else None


def _is_exhausted(body: Builder, name: str) -> bool:
    """True if every call of a function reads the iterator of this name to its end."""
    parents = parents_in(body.node)
    if any(isinstance(node, ast.Assert | ast.Raise) for node in parents):
        return False  # That failure might come first.
    if inspect.isgeneratorfunction(body.function):
        return False
    (use,) = (node for node in parents if getattr(node, "id", "") == name)
    reader = _exhausting_reader(body, use)
    return reader is not None and _is_always_reached(body.node, reader)


def _exhausting_reader(body: Builder, node: ast.AST) -> ast.AST | None:
    """The loop or expression that takes all elements of an iterator, through any around it."""
    parents = parents_in(body.node)
    match user := parents[node]:
        case ast.comprehension() if user.iter is node:
            whole = parents[user]
            return _exhausting_reader(body, whole) if isinstance(whole, ast.GeneratorExp) else whole
        case ast.Call(args=[last] | [_, last]) if last is node:
            if any(body.is_call_of(user, lazy) for lazy in (enumerate, filter, map)):
                return _exhausting_reader(body, user)
            if len(user.args) == 1 and any(body.is_call_of(user, fold) for fold in _EXHAUSTING):
                return user
        case ast.For() if not any(isinstance(n, ast.Break | ast.Return) for n in ast.walk(user)):
            return user
        case ast.Starred():
            return user
    return None


def _is_always_reached(function: ast.FunctionDef, node: ast.AST) -> bool:
    """True if no branch or jump leads past a piece of a function, and no handler is around it."""
    parents = parents_in(function)
    while (parent := parents[node]) is not function:
        match parent:
            case ast.If(first) | ast.IfExp(first) | ast.BoolOp(_, [first, *_]) | ast.For(_, first):
                if first is not node:
                    return False
            case ast.Return() | ast.Assign() | ast.AnnAssign() | ast.AugAssign() | ast.Expr():
                pass
            case ast.Call() | ast.BinOp() | ast.UnaryOp() | ast.Compare(ops=[_]):
                pass
            case ast.Attribute() | ast.Subscript() | ast.List() | ast.Tuple() | ast.Set():
                pass
            case _:
                return False
        node = parent
    earlier = takewhile(lambda statement: statement is not node, function.body)
    return not any(map(scopes.jumps, earlier))


def is_undisturbed(body: Builder, node: ast.expr) -> bool:
    """True for a named iterator that is run once, before anything that it reads can change."""
    match store := parents_in(body.node).get(node):
        case ast.Assign([ast.Name(name) as target]) if _is_run_once(body.node, name, target):
            read = {one.id for one in ast.walk(node) if isinstance(one, ast.Name)}
        case _:
            return False
    if any(isinstance(one, ast.FunctionDef) for one in parents_in(body.node)):
        return False
    for later in idioms.following(body.node, store):
        value = later.value if isinstance(later, ast.Assign) else later
        used = any(getattr(one, "id", "") == name for one in ast.walk(value))
        if any(one.root for one in effects_of(body, value if used else later)):
            return False
        if _updates_locals(later) or not read.isdisjoint(assigned_in([later])):
            return False
        if used:
            return True
    return False


def _updates_locals(node: ast.AST) -> bool:
    """True if there is an `x += ...`, which may change a collection that has other names."""
    updates = (one for one in ast.walk(node) if isinstance(one, ast.AugAssign))
    return any(isinstance(one.target, ast.Name) for one in updates)


def _is_run_once(function: ast.FunctionDef, name: str, store: ast.AST | None = None) -> bool:
    """True if the only use of a name runs over its elements, at once and at most once."""
    parents = parents_in(function)
    uses = [one for one in parents if getattr(one, "id", "") == name and one is not store]
    return len(uses) == 1 and runs_once(parents, uses[0], function)


def runs_once(parents: dict[ast.AST, ast.AST], node: ast.AST, *scopes: ast.AST) -> bool:
    """True if the elements of an expression are read at once, and at most once in a scope."""
    match parents[node]:
        case ast.Call(ast.Name(fold), [_]) if fold in _FOLDS:
            pass
        case ast.Call(ast.Name("next"), [first, *_]) if streams.IS_ITERATOR.get(first):
            pass
        case ast.Call(ast.Name("enumerate" | "filter" | "map" | "zip")) as user:
            return runs_once(parents, user, *scopes)
        case ast.Starred() | ast.Assign([ast.Tuple()]):
            pass
        case ast.Call(ast.Attribute(owner, method)) if method in _METHODS:
            if getattr(owner, "id", "") == "self":
                return False
        case user if getattr(user, "iter", None) is not node:
            return False
    while (parent := parents[node]) not in scopes:
        first = getattr(parent, "generators", [getattr(parent, "iter", node)])[0]
        if first is not node or isinstance(parent, ast.While | ast.Lambda | ast.FunctionDef):
            return False
        node = parent
    return True


def as_value(body: Builder, node: ast.expr, _: Type | None) -> Expr:
    """Refuse an iterator as a value, unless a list in its place would mean the same."""
    if idioms.is_consumed_at_once(body.node, node) and not streams.may_fail(body.stream(node)):
        return body.listed(node)
    if body.iterators is not None and isinstance(parents_in(body.node).get(node), ast.Return):
        body.iterators.append(streams.may_fail(body.stream(node)))
        return body.listed(node)
    revisions.forward(body, node)
    if is_undisturbed(body, node) and not streams.may_fail(body.stream(node)):
        return body.listed(node)
    hooks.name_iterator(body, node)
    text = ast.unparse(node)
    advice = f"[{text[1:-1]}]" if isinstance(node, ast.GeneratorExp) else f"list({text})"
    message = "an iterator is used up as it is read, so it cannot be kept or passed on"
    body.fail(Code.SUBSET, message, node, f"make a list: `{advice}`")
