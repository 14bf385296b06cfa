"""Finds the names and attributes that Python statements assign to."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from functools import lru_cache

_BLOCKS = (ast.stmt, ast.match_case, ast.ExceptHandler)
_SCOPES = (ast.SetComp, ast.ListComp, ast.DictComp, ast.GeneratorExp, ast.Lambda)


@lru_cache(maxsize=1024)
def assigned_names(function: ast.FunctionDef) -> dict[str, int]:
    """The names a function stores to, with how often. Comprehensions have names of their own."""
    return _counted(function.body)


def assigned_in(nodes: Sequence[ast.stmt]) -> dict[str, int]:
    """The names that some statements store to, with their counts."""
    return _counted(nodes)


def _counted(nodes: Sequence[ast.AST]) -> dict[str, int]:
    counts: dict[str, int] = {}
    for name in (name for node in nodes for name in _all_stored(node)):
        counts[name] = counts.get(name, 0) + 1
    return counts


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
        for child in ast.iter_child_nodes(node):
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
