"""Finds effects in Python syntax: changes, choices, guards and `:=`, also inside helpers.

The search runs before types are known. An effect that it misses is refused when it is translated
as a value.
"""

from __future__ import annotations

import ast
import bisect
import contextlib
import inspect
from collections.abc import Iterable, Iterator
from enum import Enum, auto
from functools import lru_cache
from types import FunctionType
from typing import Any, NamedTuple

from ...declare import declarations
from ...syntax import imports, scopes, wrappers
from ...syntax.forms import HEAP_FUNCTIONS
from ...syntax.imports import UnassignedLocal
from ...syntax.source import SourceError
from ...syntax.wrappers import is_wrapper
from ..core.builder import Builder

CHANGING = frozenset({
    "add", "append", "appendleft", "clear", "difference_update", "discard", "extend", "extendleft",
    "insert", "intersection_update", "pop", "popitem", "popleft", "remove", "reverse", "rotate",
    "move_to_end", "setdefault", "sort", "subtract", "symmetric_difference_update", "update",
})  # fmt: skip
"""Methods that change a collection in place."""
_CHANGING_FIRST = bisect.insort_left, bisect.insort_right, *HEAP_FUNCTIONS
_ACTING = (ast.Call, ast.NamedExpr)
_PATHS = (ast.Attribute, ast.Subscript)
_STEERING = declarations.choose, declarations.require, declarations.within


class SpecAttribute(NamedTuple):
    """A variable, or another attribute of the spec."""

    name: str


class UnknownWriteTarget(Enum):
    """The root of an effect whose place is not known."""

    ANYWHERE = auto()


ANYWHERE = UnknownWriteTarget.ANYWHERE


class WriteEffect(NamedTuple):
    """The replacement of an object, `depth` subscripts or fields below `root`.

    A string is the name of a local. A choice or a guard has no root.
    """

    root: str | SpecAttribute | UnknownWriteTarget | None
    depth: int = 0


GUARD = WriteEffect(None)
CHOICE = WriteEffect(None, 1)


def attributes_among(roots: Iterable[object]) -> set[str]:
    """The names of those roots of effects that belong to the spec."""
    return {root.name for root in roots if isinstance(root, SpecAttribute)}


def effects_of(body: Builder, node: ast.AST) -> set[WriteEffect]:
    """The effects of an expression and its operands."""
    return {effect for part in _candidates(node) for effect in own_effects(body, part)}


def own_effects(body: Builder, node: ast.AST) -> frozenset[WriteEffect]:
    """The effects of an expression, without those of its operands."""
    return _own(body, body.function, body.node, node)


def position_of(node: ast.expr) -> WriteEffect:
    """The root of a path such as `self.inbox[n]`, and the number of steps from it."""
    match node:
        case ast.Name():
            return WriteEffect(node.id)
        case ast.Attribute(value=ast.Name(id="self")):
            return WriteEffect(SpecAttribute(node.attr))
        case (
            ast.Attribute(value=inner)
            | ast.Subscript(value=inner)
            | ast.Call(func=ast.Attribute(value=inner, attr="get" | "setdefault"))
        ):
            root, depth = position_of(inner)
            return WriteEffect(root, depth + 1)
    return WriteEffect(ANYWHERE)


@lru_cache(maxsize=16384)
def _candidates(node: ast.AST) -> tuple[ast.AST, ...]:
    return tuple(
        part
        for part in scopes.nodes_in(node)
        if isinstance(part, _ACTING)
        or (isinstance(part, _PATHS) and type(part.ctx) is not ast.Load)
    )


def _own(
    body: Builder, function: Any, within: ast.FunctionDef, node: ast.AST
) -> frozenset[WriteEffect]:
    if not isinstance(node, ast.Call):
        target = node.target if isinstance(node, ast.NamedExpr) else node
        stored = isinstance(getattr(target, "ctx", None), ast.Store | ast.Del)
        return frozenset([position_of(target)] if stored and isinstance(target, ast.expr) else [])
    # The wrappers that one decorator makes have the same syntax, but call different functions.
    key = (function if is_wrapper(function) else body.shape.spec), node
    known = body.sources.effects
    pending = body.sources.pending
    if key not in known:
        count = len(known)
        known[key] = frozenset()
        pending[key] = False
        try:
            known[key] = frozenset(_of_call(body, function, within, node))
        finally:
            recursive = pending.pop(key)
        if recursive and not any(pending.values()):  # Calls in the cycle saw only a part of it.
            for partial in list(known)[count + 1 :]:
                del known[partial]
    elif key in pending:
        pending[key] = True
    return known[key]


def _of_call(
    body: Builder, function: Any, within: ast.FunctionDef, node: ast.Call
) -> Iterator[WriteEffect]:
    called = [wrappers.uncached(imports.global_named(function, node.func))]
    match node.func:
        case ast.Attribute(attr="lose_volatile"):
            yield WriteEffect(ANYWHERE)
            return
        case ast.Attribute(value=receiver, attr=name):
            root, depth = position_of(receiver)
            if name in CHANGING and root != "self":
                yield WriteEffect(root, depth + 1)
            for method in record_methods(body, name).values():
                with contextlib.suppress(SourceError):
                    source, _ = body.sources.function(method)
                    for own in _of_helper(body, method, source, source):
                        # Its `self` is the receiver, not the spec.
                        inside = isinstance(own.root, SpecAttribute)
                        yield WriteEffect(ANYWHERE, own.depth + 1) if inside else own
            scope = within
            if root in function.__code__.co_freevars and hasattr(function, "enclosing"):
                scope = function.enclosing.node
            builtin = name in CHANGING and root != "self" and _is_private(scope, root)
            if depth == 0 and not isinstance(root, SpecAttribute) and not builtin:
                called += [vars(one)[name] for one in body.shape.spec.__mro__ if name in vars(one)]
        case ast.Name(id=name) if called[0] is None or called[0] is UnassignedLocal:
            while not any(inner.name == name for inner in _nested(within)):
                if (outer := getattr(function, "enclosing", None)) is None:
                    break
                function = outer.function
                within = outer.node
            for inner in _nested(within):
                if inner.name == name:
                    yield from _of_helper(body, function, within, inner)
    for one in (getattr(one, "__func__", one) for one in called):
        if any(one is steering for steering in _STEERING):
            yield CHOICE if one is declarations.choose else GUARD
        elif any(one is changing for changing in _CHANGING_FIRST) and node.args:
            root, depth = position_of(node.args[0])
            yield WriteEffect(root, depth + 1)
        elif wrappers.is_helper(one):
            try:
                source, _ = body.sources.function(one)
            except SourceError:
                continue
            yield from _of_helper(body, one, source, source)


def is_property(body: Builder, node: ast.AST) -> bool:
    """True for an attribute that is a property of the spec or of some record."""
    classes = body.shape.spec, *body.shape.resolver.records.values()
    name = getattr(node, "attr", "")
    return any(isinstance(getattr(cls, name, None), property) for cls in classes)


def record_methods(body: Builder, name: str) -> dict[str, FunctionType]:
    """The author's methods of one name, by the record that has them."""
    resolver = body.shape.resolver
    having = (one for one in resolver.record_types if hasattr(resolver.records[one], name))
    found = {one: inspect.getattr_static(resolver.records[one], name) for one in having}
    return {record: method for record, method in found.items() if wrappers.is_helper(method)}


@lru_cache(maxsize=1024)
def _nested(function: ast.FunctionDef) -> tuple[ast.FunctionDef, ...]:
    return tuple(n for n in scopes.nodes_in(function) if isinstance(n, ast.FunctionDef))[1:]


def _of_helper(
    body: Builder, function: Any, within: ast.FunctionDef, helper: ast.FunctionDef
) -> Iterator[WriteEffect]:
    """The effects of a helper that its caller can observe."""
    for part in (part for statement in helper.body for part in _candidates(statement)):
        for effect in _own(body, function, within, part):
            if not isinstance(effect.root, str):
                yield effect
            elif effect.depth and not _is_private(helper, effect.root):
                # The name may stand for the spec, whose attributes are the variables.
                yield WriteEffect(ANYWHERE, 0 if isinstance(part, ast.Attribute) else 1)


@lru_cache(maxsize=1024)
def _is_private(function: ast.FunctionDef, name: object) -> bool:
    """True if a local only ever holds collections that the function itself creates."""
    values = []
    for node in scopes.nodes_in(function):
        match node:
            case ast.Assign(targets=[target]) | ast.AnnAssign(target=target) if node.value:
                if name in (getattr(one, "id", "") for one in getattr(target, "elts", [target])):
                    values.append(node.value)
    return bool(values) and all(position_of(value).root == ANYWHERE for value in values)


def is_changed(body: Builder, target: ast.expr, within: ast.AST) -> bool:
    """True if some code may make a change through a name of a target."""
    names = set(scopes.names_in(target))
    if any(effect.root in names and effect.depth for effect in effects_of(body, within)):
        return True
    calls = (one for one in ast.walk(within) if isinstance(one, ast.Call))
    changing = (c for c in calls if any(one.root == ANYWHERE for one in own_effects(body, c)))
    return any(getattr(part, "id", "") in names for call in changing for part in ast.walk(call))
