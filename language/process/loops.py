"""Rewrites loops: one with a point into a `while`, one without into a loop that nothing leaves."""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Iterator
from typing import NamedTuple

from .awaits import assignment, waits
from .source import (
    SCOPES,
    ProcessScope,
    Untranslatable,
    code,
    expression,
    name_of,
    origin,
    rebuilt,
    standing_for,
    within,
)

NO_POINT = "this loop never reaches a point, so its step would not end"
ADD_POINT = "put `await point()` into it, or wait with `await point(until=lambda: ...)`"


def jumps(node: ast.AST, *, in_loop: bool = False, nested: bool = False) -> list[ast.stmt]:
    """The jumps out of a statement that the graph has to follow.

    An exception finds its handler by itself, so a `raise` counts only if it is the whole statement,
    or if it needs an exception that was caught outside.
    """
    match node:
        case ast.Return():
            return [node]
        case ast.Raise(raised):
            return [] if nested and raised else [node]
        case ast.Break() | ast.Continue():
            return [] if in_loop else [node]
    found: list[ast.stmt] = []
    for child in () if isinstance(node, (*SCOPES, ast.expr)) else ast.iter_child_nodes(node):
        inside = isinstance(node, ast.For | ast.While) and child in node.body
        found += jumps(child, in_loop=in_loop or inside, nested=True)
    handled = isinstance(node, ast.ExceptHandler)
    return [one for one in found if not (handled and isinstance(one, ast.Raise))]


def require_end(node: ast.stmt) -> None:
    """Refuse a `while True` that nothing can leave."""
    for loop in (one for one in within(node) if isinstance(one, ast.While)):
        leaving = ast.Break | ast.Return | ast.Raise | ast.Assert | ast.Call | ast.Subscript
        endless = isinstance(loop.test, ast.Constant) and loop.test.value
        if endless and not any(isinstance(one, leaving) for one in within(loop)):
            raise Untranslatable(loop, NO_POINT, ADD_POINT)


def returning(node: ast.Return, names: ProcessScope, result: str) -> ast.stmt:
    """The statement that evaluates the value of a `return`, into the local `result` if any."""
    value = node.value or ast.Constant(None)
    if not (result or isinstance(value, ast.Constant | ast.Call | ast.Await)):
        result = names.local((origin(node), "unused"), "unused")  # A bare value is not compiled.
    return standing_for(assignment(result, value) if result else ast.Expr(value), node)


def without_jumps(node: ast.For | ast.While, names: ProcessScope, result: str) -> list[ast.stmt]:
    """A loop without a point that notes how it ends, and then the statements that act on it."""
    outcome = names.local((origin(node), "way"), "way")
    loop = rebuilt(node)
    later = [ast.If(expression(f"{outcome} == 1"), loop.orelse, [])] if loop.orelse else []
    loop.orelse = code(f"{outcome} = 1") if loop.orelse else []
    leaving = [one for part in loop.body for one in jumps(part, in_loop=True, nested=True)]
    for one in (one for one in leaving if isinstance(one, ast.Raise)):
        raise Untranslatable(one, "a bare `raise` inside a loop", "move it below the loop")

    def rewritten(block: list[ast.stmt]) -> Iterator[ast.stmt]:
        for one in block:
            inner_loop = isinstance(one, ast.For | ast.While) and jumps(one, in_loop=True)
            if isinstance(one, ast.Return):
                yield returning(one, names, result)
                yield from (*code(f"{outcome} = 2"), ast.Break())
                continue
            parts = [one, *getattr(one, "handlers", ()), *getattr(one, "cases", ())]
            for part in () if isinstance(one, SCOPES) else parts:
                for field in {"body", "orelse", "finalbody"} & vars(part).keys():
                    setattr(part, field, list(rewritten(getattr(part, field))))
            yield one
            if inner_loop:
                yield ast.If(expression(f"{outcome} == 2"), [ast.Break()], [])

    loop.body = list(rewritten(loop.body))
    first = code(f"{outcome} = 0")
    if leaving:
        first += code(f"{result} = None" if result else "")
        returned = ast.Return(expression(result or "None"))
        later.append(ast.If(expression(f"{outcome} == 2"), [returned], []))
    return [*first, loop, *later]


class LoweredLoop(NamedTuple):
    """A loop as the statements before it, a test, and the statements that begin each round."""

    first: list[ast.stmt]
    test: ast.expr
    taking: list[ast.stmt]
    rounds: ast.expr | None = None  # a constant that bounds their number
    rest: str = ""  # the local with the elements that are left


def as_while(
    node: ast.For | ast.While, names: ProcessScope, is_stable: Callable[[ast.expr], bool]
) -> LoweredLoop:
    """Make a loop's progress a value: a `for` counts through a `range`, or keeps what is left."""
    if isinstance(node, ast.While):
        return LoweredLoop([], node.test, [])
    if waits(node.target):
        raise Untranslatable(node.target, "`await` cannot stand in the target of a loop")
    word = next(filter(None, map(name_of, ast.walk(node.target))), "").strip("_") or "round"
    roles = "next", "end", "left", "item"
    at, end, rest, item = (names.local((origin(node), one), f"{word}_{one}") for one in roles)
    target = ast.Assign([node.target], expression(item), lineno=0)
    if counted := _range(node.iter, names):
        low, high, step = counted
        length = expression(f"{names.constant('abs', abs)}(A - B)", A=high, B=low)
        rounds = length if is_stable(low) and is_stable(high) else None
        first = [assignment(at, low)]
        if not is_stable(high):
            first, high = [*first, assignment(end, high)], expression(end)
        test = expression(f"{at} {'<' if step > 0 else '>'} HIGH", HIGH=high)
        taking = [*code(f"{item} = {at}; {at} = {at} + {step}"), target]
        return LoweredLoop(first, test, taking, rounds)
    first = [assignment(rest, standing_for(expression("[*ALL]", ALL=node.iter), node.iter))]
    taking = [*code(f"{item} = {rest}[0]; {rest} = {rest}[1:]"), target]
    return LoweredLoop(first, expression(rest), taking, rest=rest)


def _range(node: ast.expr, names: ProcessScope) -> tuple[ast.expr, ast.expr, int] | None:
    """The ends and the step of a `range` whose step is a literal."""
    match node:
        case ast.Call(called, [_, *_] as given, []) if names.value(called) is range:
            step = ", ".join(map(ast.unparse, given[2:])) or "1"
            if re.fullmatch(r"-?[1-9]\d*", step) and ast.Starred not in map(type, given):
                low, high = given[:2] if given[1:] else (ast.Constant(0), given[0])
                return low, high, int(step)
    return None
