"""`functools.cache` and `cached_property`. Both are inlined where the cache cannot be noticed."""

from __future__ import annotations

import ast
from typing import Any

from quorate.language.base.diagnostics import Code
from quorate.language.declare.computed import CachedProperty
from quorate.language.ir.capacity import parts
from quorate.language.ir.nodes import Expr
from quorate.language.ir.walk import inner_types

from ...analysis import aliases
from ...analysis.effects import own_effects
from ...core.alias_facts import SAME, UNKNOWN
from ...core.builder import Builder, InlineTarget
from ...core.context import SpecReference
from ...dispatch import hooks
from ...functions.inlining import child_body, value_of_call


@hooks.cached_attribute.register
def attribute(body: Builder, node: ast.Attribute) -> Expr:
    """Inline a `cached_property`. It cannot read the state, and its value cannot be changed."""
    owner = next(one for one in body.shape.spec.__mro__ if node.attr in vars(one))
    parameters = SpecReference(after=False, state=False)
    target = InlineTarget(vars(owner)[node.attr].fget, owner, parameters)
    called = ast.copy_location(ast.Call(node, [], []), node)
    made = value_of_call(body, child_body(body, target, called), target, called)
    if not aliases.holds_live(made.type):
        return made
    if any(getattr(one, "family", "") == "defaultdict" for one in parts(made.type)):
        message = "reading a defaultdict changes it, so it cannot be cached"
        body.fail(Code.ALIAS, message, node, "return `dict(...)`, and read it with `.get`")
    return aliases.marked(body, made, node, aliases.facts_of(body.unit, made) | {UNKNOWN, SAME})


@hooks.refuse_cached_state.register
def refuse_state(body: Builder, node: ast.Attribute) -> None:
    """Refuse a read of a variable if it is inside a `cached_property`."""
    for name in (function.__name__ for function in body.calls):
        if isinstance(body.shape.constant(name), CachedProperty):
            message = f"{name} is cached, so it would miss changes of {node.attr}"
            body.fail(Code.EFFECT, message, node, f"write `@property` above {name}")


@hooks.cached_call.register
def call(body: Builder, function: Any, node: ast.Call) -> Expr:
    """Inline the function inside a cache."""
    name = function.__name__
    advice = f"remove the decorator of {name}: helpers are compiled, and need no cache"
    if own_effects(body, node):
        body.fail(Code.EFFECT, f"a cache would skip the effects of {name}()", node, advice)
    made = body.inline_value(InlineTarget(function, None, None), node)
    given = [*node.args, *(one.value for one in node.keywords)]
    for value in (made, *(body.peek(one) for one in given)):
        flat = not any(map(aliases.holds_live, inner_types(value.type)))
        fixed = flat and aliases.is_value(body.unit, value)
        if aliases.holds_live(value.type) and not fixed:
            body.fail(Code.ALIAS, "a cache cannot keep a value that may change", node, advice)
    return made
