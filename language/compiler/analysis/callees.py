"""Finds the function of the author's that a call runs."""

from __future__ import annotations

import ast
import inspect
import types

from ...base.diagnostics import Code
from ...declare.records import own_method
from ...ir.nodes import Expr
from ...syntax.wrappers import is_helper
from ..core.builder import Builder, InlineTarget
from ..core.context import LoadTimeConstant, SpecReference
from ..core.typing_rules import is_object
from .effects import record_methods


class InlinedHelpers:
    """The copies of helpers in one round."""

    def __init__(self) -> None:
        self.copies = 0
        self.recursive = 0


def method_of(body: Builder, function: ast.expr) -> InlineTarget | None:
    """The method that `self.name` or `super().name` calls; None for anything else."""
    if not isinstance(function, ast.Attribute):
        return None
    name = function.attr
    match function.value:
        case ast.Call(func=ast.Name(id="super"), args=[]) if body.owner is not None:
            classes = body.shape.spec.__mro__
            later = classes[classes.index(body.owner) + 1 :]
            spec = next(m for m in body.names.values() if isinstance(m, SpecReference))
            return _find(body, later, name, spec, function)
        case ast.Name():
            found = body.meaning(function.value)
            if isinstance(found, SpecReference):
                return _find(body, body.shape.spec.__mro__, name, found, function)
    return None


def helper_of(body: Builder, function: ast.expr) -> InlineTarget | None:
    """The method or the function of the author's that a call inlines; None for anything else."""
    target = method_of(body, function)
    found = None if target else body.meaning(function)
    if isinstance(found, LoadTimeConstant) and is_helper(found.value):
        return InlineTarget(found.value, None, None)
    if target is None and found is None and isinstance(function, ast.Attribute):
        methods = record_methods(body, function.attr)
        name = getattr(body.expression(function.value).type, "name", "") if methods else ""
        if name in methods:
            return InlineTarget(methods[name], None, None, bound=True)
    return target


def _find(
    body: Builder, classes: tuple[type, ...], name: str, spec: SpecReference, node: ast.expr
) -> InlineTarget:
    for owner in classes:
        if name in owner.__dict__:
            function = owner.__dict__[name]
            if isinstance(function, staticmethod):
                return InlineTarget(function.__func__, owner, None)
            if isinstance(function, types.FunctionType) and function.__name__ != "<lambda>":
                return InlineTarget(function, owner, spec)
            advice = "write a method: `def name(self, ...)`"
            body.fail(Code.SUBSET, f"{name!r} is not a plain method", node, advice)
    message = f"{body.shape.spec.__name__} has no method {name!r}"
    body.fail(Code.NAME, message, node)


def generator_called(body: Builder, node: ast.expr) -> InlineTarget | None:
    """The generator function that an expression calls, if it calls one."""
    target = helper_of(body, node.func) if isinstance(node, ast.Call) else None
    return target if target and inspect.isgeneratorfunction(target.function) else None


def calls_value(body: Builder, node: ast.Call) -> bool:
    """True if the function of a call is a value, such as a record with `__call__`."""
    match node.func:
        case ast.Attribute(ast.Name(owner), name) if name in body.shape.variables:
            return isinstance(body.names.get(owner), SpecReference)
        case ast.Name():
            found = body.meaning(node.func)
            return isinstance(found, Expr) or is_object(getattr(found, "value", 0))
        case ast.Call(maker):
            cls = getattr(body.meaning(maker), "value", None)
            return isinstance(cls, type) and own_method(cls, "__call__") is not None
        case ast.Subscript(whole):
            return bool(record_methods(body, "__call__")) and not _is_generic(body, whole)
    return False


def _is_generic(body: Builder, node: ast.expr) -> bool:
    """True for a class, or for a table of functions."""
    value = getattr(body.meaning(node), "value", None)
    items = value.values() if isinstance(value, dict) else [value]
    return any(callable(one) and not is_object(one) for one in items)
