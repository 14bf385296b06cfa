"""Takes each `await` out of its expression, and keeps Python's order of evaluation."""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from ..base.failures import UndeclaredClass
from .source import (
    COMPREHENSIONS,
    ProcessScope,
    Untranslatable,
    bound_in,
    code,
    expression,
    name_of,
    origin,
    rebuilt,
    standing_for,
    within,
)

_APART = "await it in a statement of its own, and keep the result in a local"


def waits(*nodes: ast.AST | None) -> bool:
    """True if some syntax has a place at which a coroutine may stop."""
    parts = (one for node in nodes if node is not None for one in within(node))
    stops = ast.Await | ast.AsyncFor | ast.AsyncWith | ast.Yield | ast.YieldFrom
    return any(isinstance(one, stops) or getattr(one, "is_async", 0) for one in parts)


def assignment(name: str, value: ast.expr) -> ast.stmt:
    """`name = value`."""
    return code(f"{name} = VALUE", VALUE=value)[0]


def has_effects(node: ast.expr) -> bool:
    """True for an expression that must not be evaluated twice."""
    return any(isinstance(one, ast.Call | ast.NamedExpr) for one in ast.walk(node))


def limit(test: str, names: ProcessScope, at: ast.AST, **parts: ast.expr) -> ast.stmt:
    """A statement that ends a step if a test finds an object of an undeclared class."""
    raised = names.constant("UndeclaredClass", UndeclaredClass)
    made: Any = code(f"if {test}: raise {raised}", **parts)[0]
    standing_for(made.test, at)
    standing_for(made.body[0], at)
    return standing_for(made, at)  # type: ignore[no-any-return]


@dataclass(eq=False)
class AwaitHoister:
    """Rewrites statements until an `await` is a whole statement, or all that a name is assigned.

    `is_stable` is true of expressions that give the same object before and after any point, and
    `is_method` of attributes whose function depends on nothing but their object.
    """

    names: ProcessScope
    is_stable: Callable[[ast.expr], bool]
    is_method: Callable[[ast.Attribute], bool]

    def __post_init__(self) -> None:
        self._assigned: set[str] = set()

    def statement(self, node: ast.stmt) -> list[ast.stmt]:
        """Statements that do the same as a simple one."""
        node = rebuilt(node)
        out = list[ast.stmt]()
        self._assigned = {
            n for one in within(node) if type(one) is ast.NamedExpr for n in bound_in(one)
        }
        match node:
            case ast.AugAssign(target, operator, value) if not waits(target):
                for holder, field in _operands(target):
                    holder[field] = self._kept(holder[field], out)
                old = self._temporary(target, "old")
                read = rebuilt(target)
                read.ctx = ast.Load()
                out.append(assignment(old, read))
                value = self._value(value, out)
                update = ast.AugAssign(ast.Name(old, ast.Store()), operator, value)
                store = ast.Assign([target], expression(old), lineno=0)
                return [*out, standing_for(update, node), standing_for(store, node)]
            case ast.Expr(ast.Await(call)) | ast.Assign([ast.Name()], ast.Await(call)):
                self._operands(call, out)
            case ast.Expr() | ast.Assign() | ast.AnnAssign() | ast.Assert() | ast.Raise():
                field = {ast.Assert: "test", ast.Raise: "exc"}.get(type(node), "value")
                setattr(node, field, self._value(getattr(node, field), out))
                if waits(node):
                    raise Untranslatable(node, "`await` cannot stand in this part", _APART)
            case _:
                raise Untranslatable(node, "`await` cannot stand in this statement", _APART)
        return [*out, node]

    def test(self, node: ast.expr) -> tuple[list[ast.stmt], ast.expr]:
        """The statements to run first, and an expression without `await`."""
        *first, last = self.statement(ast.Assert(node))
        assert isinstance(last, ast.Assert)
        return first, last.test

    def _temporary(self, node: ast.AST, role: str) -> str:
        """A local for the value of some syntax, named after it."""
        parts = (getattr(one, "attr", "") or name_of(one) for one in within(node))
        word = next(filter(None, parts), "").strip("_")
        return self.names.local((origin(node), type(node), role), f"{word}_{role}".lstrip("_"))

    def _kept(self, node: ast.expr, out: list[ast.stmt]) -> ast.expr:
        """An expression for the value that another one has now."""
        match node:
            case ast.Starred(inner):
                node.value = self._kept(standing_for(expression("[*ALL]", ALL=inner), node), out)
                return node
            case ast.Slice():
                for holder, field in _operands(node):
                    holder[field] = self._kept(holder[field], out)
                return node
            case ast.Name(name) if name not in self._assigned:
                return node
        if not isinstance(node, ast.Name) and self.is_stable(node):
            return node
        name = self._temporary(node, "value")
        out.append(assignment(name, node))
        return standing_for(expression(name), node)

    def _value(self, node: ast.expr, out: list[ast.stmt]) -> ast.expr:
        if not waits(node):
            return node
        if not isinstance(node, ast.Await | ast.BoolOp | ast.IfExp):
            late = node.comparators[1:] if isinstance(node, ast.Compare) else ()
            if isinstance(node, (*COMPREHENSIONS, ast.JoinedStr)) or waits(*late):
                advice = "write a `for` loop" if isinstance(node, COMPREHENSIONS) else _APART
                raise Untranslatable(node, "`await` cannot stand in this expression", advice)
            self._operands(node, out)
            return node
        name = self._temporary(node, "value")
        match node:
            case ast.Await(call):
                self._operands(call, out)
                out.append(standing_for(assignment(name, node), node))
            case ast.BoolOp(operator, [first, *rest]):
                joined = ast.BoolOp(operator, rest)
                later = rest[0] if len(rest) == 1 else standing_for(joined, rest[0])
                out.append(assignment(name, self._value(first, out)))
                test = expression(name if isinstance(operator, ast.And) else f"not {name}")
                out.append(ast.If(test, [assignment(name, later)], []))
            case ast.IfExp(test, then, orelse):
                out.append(ast.If(test, [assignment(name, then)], [assignment(name, orelse)]))
        return standing_for(expression(name), node)

    def _operands(self, node: ast.expr, out: list[ast.stmt]) -> None:
        """Evaluate the operands of an expression, up to the last one with an `await`."""
        places = list(_operands(node))
        if isinstance(called := getattr(node, "func", None), ast.Attribute):
            places[0] = places[0] if self.is_method(called) else (vars(node), "func")
        last = max((at for at, (one, key) in enumerate(places) if waits(one[key])), default=-1)
        for at, (holder, field) in enumerate(places[: last + 1]):
            holder[field] = self._value(holder[field], out)
            if at < last and holder[field] in _unpacked(node):
                copy = expression("{**ALL}", ALL=holder[field])
                holder[field] = standing_for(copy, holder[field])
            if at < last:
                holder[field] = self._kept(holder[field], out)


def _unpacked(node: ast.expr) -> list[ast.expr]:
    """The operands with `**`. Their entries are copied as soon as they are evaluated."""
    if isinstance(node, ast.Dict):
        return [value for key, value in zip(node.keys, node.values, strict=True) if key is None]
    return [one.value for one in getattr(node, "keywords", ()) if one.arg is None]


def _operands(node: ast.AST) -> Iterator[tuple[Any, Any]]:
    """The containers and keys of the parts of an expression, in the order of their evaluation."""
    match node:
        case ast.Dict(keys, values):
            pairs = ((one, at) for at in range(len(keys)) for one in (keys, values))
            yield from ((one, at) for one, at in pairs if one[at] is not None)
            return
        case ast.NamedExpr():
            yield vars(node), "value"
            return
    for field, part in ast.iter_fields(node):
        if field == "func" and isinstance(part, ast.Attribute):
            yield vars(part), "value"  # A bound method is no value for the state.
        elif field == "args" and [*map(type, part)] == [ast.Starred]:
            yield vars(part[0]), "value"  # CPython unpacks a lone one only in the call.
            continue
        elif isinstance(part, ast.expr):
            yield vars(node), field
        for at, one in enumerate(part if isinstance(part, list) else ()):
            if isinstance(one, ast.keyword):
                yield vars(one), "value"
            elif isinstance(one, ast.expr):
                yield part, at
