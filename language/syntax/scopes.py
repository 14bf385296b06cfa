"""Finds the names and attributes that Python statements assign to."""

from __future__ import annotations

import ast
from collections import Counter
from collections.abc import Iterator, Sequence
from functools import lru_cache
from types import UnionType

_BLOCKS = (ast.stmt, ast.match_case, ast.ExceptHandler)
_SCOPES = (ast.SetComp, ast.ListComp, ast.DictComp, ast.GeneratorExp, ast.Lambda)


def children(node: ast.AST) -> list[ast.AST]:
    """Like `ast.iter_child_nodes`, but faster, and without `Load` and the other contexts."""
    found: list[ast.AST] = []
    for name in node._fields:
        part = getattr(node, name, None)
        if isinstance(part, list):
            found += [one for one in part if isinstance(one, ast.AST)]
        elif isinstance(part, ast.AST) and name != "ctx":
            found.append(part)
    return found


@lru_cache(maxsize=16384)
def nodes_in(node: ast.AST) -> Sequence[ast.AST]:
    """Like `ast.walk`, for syntax that no longer changes. Several analyses share one walk."""
    found = [node]
    for one in found:
        found += children(one)
    return found


@lru_cache(maxsize=1024)
def assigned_names(function: ast.FunctionDef) -> dict[str, int]:
    """The names a function stores to, with how often. Comprehensions have names of their own."""
    return assigned_in(function.body)


def assigned_in(nodes: Sequence[ast.stmt]) -> dict[str, int]:
    """The names that some statements store to, with their counts."""
    return dict(Counter(name for node in nodes for name in _all_stored(node)))


@lru_cache(maxsize=4096)
def _all_stored(node: ast.AST) -> tuple[str, ...]:
    return tuple(_stored(node))


def _stored(node: ast.AST) -> Iterator[str]:
    match node:
        case ast.Name(id=name, ctx=ast.Store()):
            yield name
        case ast.MatchAs(name=str() as name) | ast.MatchStar(name=str() as name):
            yield name
        case ast.FunctionDef(name=name):
            yield name
            return
    if not isinstance(node, _SCOPES):
        for child in children(node):
            yield from _stored(child)
    else:
        yield from (one.target.id for one in ast.walk(node) if isinstance(one, ast.NamedExpr))


@lru_cache(maxsize=4096)
def own_statements(node: ast.AST) -> tuple[ast.AST, ...]:
    """The statements in a function at any depth, without those of inner functions."""
    found: list[ast.AST] = []
    for child in ast.iter_child_nodes(node):
        if isinstance(child, _BLOCKS) and not isinstance(child, ast.FunctionDef):
            found += [child, *own_statements(child)]
    return tuple(found)


def tested_in(statement: ast.stmt) -> Iterator[str]:
    """The expressions that a statement may narrow, as text."""
    for node in ast.walk(statement):
        match node:
            case (
                ast.Compare(left=value, comparators=[ast.Constant(value=None)])
                | ast.Call(func=ast.Name(id="isinstance"), args=[value, _])
                | ast.UnaryOp(op=ast.Not(), operand=value)
            ):
                yield ast.unparse(value)
            case ast.BoolOp():
                yield from map(ast.unparse, node.values)


def attributes_changed(nodes: Sequence[ast.stmt]) -> set[str] | None:
    """The attributes that statements may store to or change; None where a helper may change any."""
    found: set[str] = set()
    for statement in nodes:
        changed = _changed_by(statement)
        if changed is None:
            return None
        found |= changed
    return found


@lru_cache(maxsize=4096)
def _changed_by(statement: ast.stmt) -> frozenset[str] | None:
    found: set[str] = set()
    for node in ast.walk(statement):
        match node:
            case ast.Expr(value=ast.Call(func=ast.Attribute(value=ast.Name() | ast.Call()))):
                return None
            case ast.Call(func=ast.Attribute(value=place)):
                found.update(attributes_in(place))
            case ast.Attribute(ctx=ast.Store()) | ast.Subscript(ctx=ast.Store()):
                found.update(attributes_in(node))
    return frozenset(found)


@lru_cache(maxsize=4096)
def attributes_in(node: ast.AST) -> tuple[str, ...]:
    """The attribute names in a piece of syntax, with repetitions."""
    return tuple(inner.attr for inner in ast.walk(node) if isinstance(inner, ast.Attribute))


@lru_cache(maxsize=256)
def parents_in(function: ast.FunctionDef) -> dict[ast.AST, ast.AST]:
    """The parent of each node of a function."""
    return {child: node for node in ast.walk(function) for child in ast.iter_child_nodes(node)}


@lru_cache(maxsize=8192)
def key_of(node: ast.expr) -> str | None:
    """A key for flow typing: names, attributes and subscripts of them; else None."""
    match node:
        case ast.Name():
            return node.id
        case ast.Attribute(value=inner):
            return ast.unparse(node) if key_of(inner) else None
        case ast.Subscript(value=inner, slice=ast.Name() | ast.Constant() | ast.Attribute()):
            return ast.unparse(node) if key_of(inner) else None
    return None


def is_none(node: ast.expr) -> bool:
    """True for the literal None."""
    return isinstance(node, ast.Constant) and node.value is None


def without_docstring(function: ast.FunctionDef) -> list[ast.stmt]:
    """The statements of a function."""
    match function.body:
        case [ast.Expr(value=ast.Constant(value=str())), *rest]:
            return rest
    return function.body


def names_in(target: ast.expr) -> list[str]:
    """The names that a target binds."""
    found = (n for n in ast.walk(target) if isinstance(n, ast.Name))
    return list(dict.fromkeys(n.id for n in found if isinstance(n.ctx, ast.Store)))


def always_fails(node: ast.AST) -> bool:
    """True for `raise` and `assert False`."""
    if isinstance(node, ast.Assert):
        return isinstance(node.test, ast.Constant) and not node.test.value
    return isinstance(node, ast.Raise)


@lru_cache(maxsize=8192)
def jumps(node: ast.AST, inside: bool = False) -> bool:
    """True if a statement may skip the ones after it. `inside` ignores jumps within a loop."""
    match node:
        case ast.Return():
            return True
        case ast.Break() | ast.Continue():
            return not inside
        case ast.For() | ast.While():
            left = any(jumps(one, True) for one in node.body)
            return left or any(jumps(one, inside) for one in node.orelse)
        case ast.If() | ast.Match() | ast.match_case() | ast.Try() | ast.ExceptHandler():
            return any(jumps(one, inside) for one in ast.iter_child_nodes(node))
    return always_fails(node) and not inside


@lru_cache(maxsize=1024)
def has_value(function: ast.FunctionDef) -> bool:
    """True if a function returns something other than None."""
    returns = (one for one in own_statements(function) if isinstance(one, ast.Return))
    return any(one.value is not None and not is_none(one.value) for one in returns)


def last_lines(nodes: Sequence[ast.stmt], leaves: UnionType | type) -> Iterator[int]:
    """The lines after which a loop makes no further round."""
    ending = False
    for node in reversed(nodes):
        skips = any(isinstance(one, ast.Continue) for one in ast.walk(node))
        ending = isinstance(node, leaves) or (ending and not skips)
        if ending:
            yield from range(node.lineno, (node.end_lineno or node.lineno) + 1)
        elif isinstance(node, ast.For | ast.While):
            yield from last_lines(node.body, ast.Return)
        elif isinstance(node, ast.If):
            yield from (*last_lines(node.body, leaves), *last_lines(node.orelse, leaves))
        elif isinstance(node, ast.Match):
            yield from (line for case in node.cases for line in last_lines(case.body, leaves))


@lru_cache(maxsize=4096)
def has_with(node: ast.FunctionDef) -> bool:
    """True if a function has a `with` of its own."""
    return any(isinstance(one, ast.With) for one in own_statements(node))
