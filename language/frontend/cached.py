"""Functions under `functools.cache`. They are inlined where the cache cannot be noticed."""

from __future__ import annotations

import ast
from typing import Any

from ..diagnostics import Code
from ..ir.nodes import Expr
from ..ir.walk import inner_types
from . import aliases, iteration
from .context import Body
from .effects import own_effects
from .inlining import Target, inline_value


def call(body: Body, function: Any, node: ast.Call) -> Expr:
    """Inline the function inside a cache."""
    name = function.__name__
    advice = f"remove the decorator of {name}: helpers are compiled, and need no cache"
    if own_effects(body, node):
        body.fail(Code.EFFECT, f"a cache would skip the effects of {name}()", node, advice)
    made = inline_value(body, Target(function, None, None), node)
    given = [*node.args, *(one.value for one in node.keywords)]
    for value in (made, *(iteration.peek(body, one) for one in given)):
        fixed = aliases.is_value(body.unit, value) and not any(
            map(aliases.holds_live, inner_types(value.type))
        )
        if aliases.holds_live(value.type) and not fixed:
            body.fail(Code.ALIAS, "a cache cannot keep a value that may change", node, advice)
    return made
