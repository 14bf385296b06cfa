"""Finds locals that alias a state variable's mutable collection under CPython.

Stores copy, and what is in sets and records is frozen; a local is a second name. Reading it after
the variable was changed in place would differ between CPython and compiled code, so that is
refused (`Code.ALIAS`), and this module says which locals it is about.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from functools import lru_cache

from ..collections import Seq, Set
from ..diagnostics import Code
from ..ir.nodes import Apply, Comprehension, Do, Expr, Local, Op, Var
from ..ir.types import BagType, DictType, MapType, OptionType, SeqType, SetType, Type
from .context import Body, Unit
from .scopes import assigned_names

_SAME = (Op.GET, Op.AT, Op.COERCE, Op.NARROW)
_ELEMENTS = (
    Op.SET, Op.SEQ, Op.UNION, Op.INTERSECTION, Op.DIFFERENCE, Op.CONCAT, Op.TAKE, Op.DROP,
)  # fmt: skip


def may_be_live(kind: Type) -> bool:
    """True if values of a type can be mutable collections. Fields of records are always frozen."""
    if isinstance(kind, OptionType):
        return may_be_live(kind.inner)
    return isinstance(kind, SetType | SeqType | BagType | MapType | DictType)


def variables_shared(unit: Unit, expr: Expr) -> frozenset[str]:
    """The variables whose live collections the value of an expression is, or has elements of."""
    if not may_be_live(expr.type):
        return frozenset()
    match expr:
        case Var():
            return frozenset() if expr.after else frozenset({expr.name})
        case Local():
            return unit.aliases.get(expr.name, frozenset())
        case Do():
            return variables_shared(unit, expr.result)
        case Comprehension():
            sources = (binder.source for binder in expr.binders)
            return _of_elements(unit, expr.body.type, expr.body, *sources)
        case Apply(_, op, args) if op in _SAME:
            return variables_shared(unit, args[0])
        case Apply(_, Op.IF, (_, then, orelse)):
            return variables_shared(unit, then) | variables_shared(unit, orelse)
        case Apply(DictType(value=inner), Op.WITH | Op.FIELD, args):
            return _of_elements(unit, inner, *args)
        case Apply(_, Op.EACH, (value,)):
            return variables_shared(unit, value)
        case Apply(kind, op, args) if op in _ELEMENTS:
            assert isinstance(kind, SetType | SeqType)
            return _of_elements(unit, kind.element, *args)
    return frozenset()


def _of_elements(unit: Unit, element: Type, *parts: Expr) -> frozenset[str]:
    if not may_be_live(element):
        return frozenset()
    return frozenset().union(*(variables_shared(unit, part) for part in parts))


def note_alias(unit: Unit, local: str, value: Expr) -> None:
    """Remember what a local that is set to `value` shares; it is up to date now."""
    unit.stale.pop(local, None)
    unit.aliases.pop(local, None)
    shared = variables_shared(unit, value)
    if shared:
        unit.aliases[local] = shared


def note_element(unit: Unit, local: str, kind: Type, source: Expr) -> None:
    """Record the aliases of a local that iterates over a collection."""
    unit.stale.pop(local, None)
    unit.aliases.pop(local, None)
    if may_be_live(kind):
        shared = variables_shared(unit, source)
        if shared:
            unit.aliases[local] = shared


def is_python_set(body: Body, node: ast.expr) -> bool:
    """True if the expression is a built-in set under CPython, with no fixed iteration order."""
    match node:
        case ast.Call(func=ast.Name(id="frozenset")):
            return True
    return _builtin(body, node, (ast.Set, ast.SetComp), frozenset())


def is_range(body: Body, node: ast.expr) -> bool:
    """True for `range(...)`, and for a local that is set to one."""
    stored = isinstance(node, ast.Name) and node.id in assigned_names(body.node)
    values = _stored_values(body.node, getattr(node, "id", "")) if stored else (node,)
    return any(isinstance(v, ast.Call) and getattr(v.func, "id", "") == "range" for v in values)


def require_hashable(body: Body, node: ast.expr) -> None:
    """Refuse an element of a display that is a set or list of Python's, which no set can hold."""
    if _builtin(body, node, (ast.Set, ast.SetComp, ast.List), frozenset()):
        advice = "write `Set(...)`, or `Seq(...)` of a list"
        message = "CPython cannot hold this in a set"
        body.fail(Code.TYPE, message, node, advice)


def is_copy(body: Body, node: ast.expr) -> bool:
    """True for an explicit copy of a collection, such as `Set(self.sent)`."""
    match node:
        case ast.Call(func=ast.Name() as function, args=[_]):
            found = body.global_value(function.id)
            return found is not None and found.value in (Set, Seq, set, frozenset)
    return False


def _builtin(
    body: Body, node: ast.expr, displays: tuple[type[ast.expr], ...], seen: frozenset[str]
) -> bool:
    match node:
        case ast.IfExp(body=then, orelse=orelse):
            return any(_builtin(body, arm, displays, seen) for arm in (then, orelse))
        case ast.BinOp(left=left, right=right):
            return all(_builtin(body, part, displays, seen) for part in (left, right))
        case ast.Call(func=ast.Name(id="set")):
            return True
        case ast.Name(id=name) if name not in seen:
            values = _stored_values(body.node, name)
            return any(_builtin(body, value, displays, seen | {name}) for value in values)
    return isinstance(node, displays)


@lru_cache(maxsize=4096)
def _stored_values(function: ast.FunctionDef, name: str) -> tuple[ast.expr, ...]:
    return tuple(_stores(function, name))


def _stores(function: ast.FunctionDef, name: str) -> Iterator[ast.expr]:
    for node in ast.walk(function):
        match node:
            case ast.Assign(targets=[ast.Name(id=target)], value=value) if target == name:
                yield value
            case ast.AnnAssign(target=ast.Name(id=target), value=ast.expr() as value):
                if target == name:
                    yield value
