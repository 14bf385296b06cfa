"""Rewrites loops: one with a point into a `while`, one without into a loop that nothing leaves."""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator

from .awaits import assignment, waits
from .source import (
    SCOPES,
    Names,
    RefusedError,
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
            raise RefusedError(loop, NO_POINT, ADD_POINT)


def without_jumps(node: ast.For | ast.While, names: Names, result: str) -> list[ast.stmt]:
    """A loop without a point that notes how it ends, and then the statements that act on it."""
    way = names.local((origin(node), "way"), "way")
    loop = rebuilt(node)
    later = [ast.If(expression(f"{way} == 1"), loop.orelse, [])] if loop.orelse else []
    loop.orelse = code(f"{way} = 1") if loop.orelse else []
    leaving = [one for part in loop.body for one in jumps(part, in_loop=True, nested=True)]
    for one in (one for one in leaving if isinstance(one, ast.Raise)):
        raise RefusedError(one, "a bare `raise` inside a loop", "move it below the loop")

    def rewritten(block: list[ast.stmt]) -> Iterator[ast.stmt]:
        for one in block:
            inner_loop = isinstance(one, ast.For | ast.While) and jumps(one, in_loop=True)
            if isinstance(one, ast.Return):
                value = one.value or ast.Constant(None)
                yield standing_for(assignment(result, value) if result else ast.Expr(value), one)
                yield from (*code(f"{way} = 2"), ast.Break())
                continue
            parts = [one, *getattr(one, "handlers", ()), *getattr(one, "cases", ())]
            for part in () if isinstance(one, SCOPES) else parts:
                for field in {"body", "orelse", "finalbody"} & vars(part).keys():
                    setattr(part, field, list(rewritten(getattr(part, field))))
            yield one
            if inner_loop:
                yield ast.If(expression(f"{way} == 2"), [ast.Break()], [])

    loop.body = list(rewritten(loop.body))
    first = code(f"{way} = 0")
    if leaving:
        first += code(f"{result} = None" if result else "")
        later.append(
            ast.If(expression(f"{way} == 2"), [ast.Return(expression(result or "None"))], [])
        )
    return [*first, loop, *later]


def as_while(
    node: ast.For | ast.While, names: Names, is_stable: Callable[[ast.expr], bool], rests: set[str]
) -> tuple[list[ast.stmt], ast.expr, list[ast.stmt]]:
    """The statements before a loop, its test, and the statements that begin each round.

    A `for` counts through a `range`, or else keeps what is left in a local, which joins `rests`.
    """
    if isinstance(node, ast.While):
        return [], node.test, []
    if waits(node.target):
        raise RefusedError(node.target, "`await` cannot stand in the target of a loop")
    word = next(filter(None, map(name_of, ast.walk(node.target))), "").strip("_") or "round"

    def local(role: str) -> str:
        return names.local((origin(node), role), f"{word}_{role}")

    def taken(value: str) -> ast.stmt:
        return ast.Assign([node.target], expression(value), lineno=0)

    match node.iter:
        case ast.Call(called, [*given], []) if names.value(called) is range and 0 < len(given) < 4:
            step = ast.unparse(given[2]) if given[2:] else "1"
            plain = not any(isinstance(one, ast.Starred) for one in given)
            if plain and step.removeprefix("-").isdigit() and int(step):
                low, high = given[:2] if given[1:] else (ast.Constant(0), given[0])
                first = [assignment(at := local("next"), low)]
                if not is_stable(high):
                    first.append(assignment(local("end"), high))
                    high = expression(local("end"))
                test = expression(f"{at} {'<' if int(step) > 0 else '>'} HIGH", HIGH=high)
                return first, test, [taken(at), *code(f"{at} = {at} + {step}")]
    _require_snapshot(node)
    rests.add(rest := local("left"))
    first = [assignment(rest, standing_for(expression("[*ALL]", ALL=node.iter), node.iter))]
    item = local("item")
    return first, expression(rest), [*code(f"{item} = {rest}[0]; {rest} = {rest}[1:]"), taken(item)]


_LAZY = {"map", "filter", "iter", "count", "cycle", "repeat", "takewhile", "dropwhile", "groupby"}
_WRAPPERS = {"enumerate", "zip", "reversed", "chain", "islice", "pairwise", "zip_longest"}


def sources(node: ast.expr) -> Iterator[ast.expr]:
    """The expressions whose objects a loop reads while it runs."""
    match node:
        case ast.Call(ast.Attribute(inner, "items" | "keys" | "values"), []):
            yield inner
        case ast.Call(ast.Name(name) | ast.Attribute(attr=name), given) if name in _WRAPPERS:
            yield from (found for one in given for found in sources(one))
        case ast.IfExp(_, first, second):
            yield from (*sources(first), *sources(second))
        case _:
            yield node


def _require_snapshot(node: ast.For) -> None:
    """Refuse a loop whose elements cannot be listed before its first round."""
    advice = f"loop over `list({ast.unparse(node.iter)})`, or write a `while`"
    for source in sources(node.iter):
        called = getattr(source, "func", None)
        if (
            isinstance(source, ast.GeneratorExp)
            or getattr(called, "attr", name_of(called)) in _LAZY
        ):
            raise RefusedError(source, "an iterator cannot be kept across a point", advice)
        for one in (one for part in node.body for one in ast.walk(part)):
            match one:
                case (
                    ast.Call(ast.Attribute(changed))
                    | ast.AugAssign(changed)
                    | ast.Subscript(changed, _, ast.Store() | ast.Del())
                ) if name_of(changed) and name_of(changed) == name_of(source):
                    if getattr(getattr(one, "func", None), "attr", "") not in ("get", "index"):
                        raise RefusedError(one, "the loop may change what it runs over", advice)
