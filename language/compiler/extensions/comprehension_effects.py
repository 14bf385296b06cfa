"""Rewrites a comprehension with effects, such as `[choose(s) for n in nodes]`, as a loop."""

from __future__ import annotations

import ast

from ...syntax.nodes import Comprehending
from ...syntax.templates import cloned, edited, located, store_to
from ..core.builder import Builder
from ..dispatch import hooks


@hooks.collecting_loop.register
def collected(body: Builder, written: Comprehending) -> tuple[list[ast.stmt], ast.expr]:
    """Statements that collect the elements, and an expression for the collection."""
    node = _renamed(body, written)
    name = body.new_name(written)
    result: ast.expr = name
    empty: ast.expr
    turn: list[ast.stmt]
    if isinstance(node, ast.DictComp):
        empty = ast.Dict([], [])
        key = node.key
        turn = []
        if not isinstance(key, ast.Name):  # An assignment would evaluate it after the value.
            key = body.new_name(key)
            turn.append(store_to(key, node.key, key))
        assert node.value is not None  # `{**x for ...}` has been spelled out
        turn.append(ast.Assign([ast.Subscript(name, key, ast.Store())], node.value))
        match node.generators:
            case [ast.comprehension(ast.Name(key.id), ast.Attribute(ast.Name("self"), attr), [])]:
                if attr in body.shape.parameters:  # It has every node, and so can be a Map.
                    entry = ast.Subscript(name, key, ast.Load())
                    result = ast.DictComp(key, entry, node.generators)
    else:
        unique = isinstance(node, ast.SetComp)
        empty = (
            ast.Call(ast.Name("set", ast.Load()), [], []) if unique else ast.List([], ast.Load())
        )
        method = ast.Attribute(name, "add" if unique else "append", ast.Load())
        turn = [ast.Expr(ast.Call(method, [node.elt], []))]
    return [store_to(name, empty, name), *_loops(node, turn, [])], located(result, written)


@hooks.discarding_loop.register
def discarded(body: Builder, written: ast.ListComp) -> ast.stmt:
    """The loop of a comprehension that is run only for the call in it."""
    node = _renamed(body, written)
    assert isinstance(node, ast.ListComp)
    return _loops(node, [ast.Expr(node.elt)], [])[0]


@hooks.searching_loop.register
def searched(
    body: Builder, written: ast.GeneratorExp, stop: bool
) -> tuple[list[ast.stmt], ast.expr]:
    """Like `collected` for `any`, which stops at True, and for `all`, which stops at False."""
    node = _renamed(body, written)
    name = body.new_name(written)
    assert isinstance(node, ast.GeneratorExp)
    test, done = (one if stop else ast.UnaryOp(ast.Not(), one) for one in (node.elt, name))
    turn = ast.If(test, [store_to(name, ast.Constant(stop), name), ast.Break()], [])
    loops = _loops(node, [turn], [ast.If(done, [ast.Break()], [])])
    return [store_to(name, ast.Constant(not stop), name), *loops], name


def _loops(node: Comprehending, turn: list[ast.stmt], between: list[ast.stmt]) -> list[ast.stmt]:
    """Nested loops around `turn`. `between` follows each inner loop."""
    for part in reversed(node.generators):
        for test in reversed(part.ifs):
            turn = [ast.If(test, turn, [])]
        turn = [located(ast.For(part.target, part.iter, turn, []), part.target), *between]
    return turn[:1]


def _renamed(body: Builder, written: Comprehending) -> Comprehending:
    """A copy with new names for its variables, since those of a loop are visible outside."""
    node = cloned(written)
    bound = [n for one in node.generators for n in ast.walk(one.target) if isinstance(n, ast.Name)]
    names = {one.id: body.new_name(edited(one), one.id).id for one in bound}
    for part in ast.walk(node):
        if isinstance(part, ast.Name):
            part.id = names.get(part.id, part.id)
        elif isinstance(part, ast.arg):
            part.arg = names.get(part.arg, part.arg)
    node.generators[0].iter = written.generators[0].iter
    return node
