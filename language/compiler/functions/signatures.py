"""Decorators that enter a built-in function into the table, with the arguments that it takes."""

from __future__ import annotations

import ast
from collections import defaultdict
from collections.abc import Callable
from typing import Any

from ...base.diagnostics import Code
from ...ir.nodes import Expr
from ...ir.types import IntType, Type
from ..core.builder import Builder
from ..core.typing_rules import describe
from ..dispatch.tables import FUNCTIONS, Function
from ..values import arguments, none_checks

Primitive = Callable[..., Expr]
"""Takes the builder, the call, and the value of each argument."""

_OVERLOADS: dict[Any, dict[tuple[type, ...], Primitive]] = defaultdict(dict)


def without_keywords(*functions: Any) -> Callable[[Function], Function]:
    """Enter functions that take no keywords. The handler translates the arguments itself."""

    def register(handler: Function) -> Function:
        @FUNCTIONS.entry(*functions)
        def checked(body: Builder, node: ast.Call, expected: Type | None) -> Expr | None:
            arguments.refuse_keywords(body, node)
            return handler(body, node, expected)

        return handler

    return register


def primitive(function: Any, *types: type) -> Callable[[Primitive], Primitive]:
    """Enter a function for arguments of some classes of IR types. A bool passes for an int.

    A function may have several such entries, for other types or another number of arguments.
    """

    def register(handler: Primitive) -> Primitive:
        if not _OVERLOADS[function]:
            without_keywords(function)(_overloaded)
        _OVERLOADS[function][types] = handler
        return handler

    return register


def _overloaded(body: Builder, node: ast.Call, _: Type | None) -> Expr:
    overloads = _OVERLOADS[body.called(node)]
    fitting = [types for types in overloads if len(types) == len(node.args)]
    values = []
    for at, given in enumerate(arguments.exactly(body, node, len((fitting or [*overloads])[0]))):
        value = none_checks.operand(body, given)
        wanted = tuple(types[at] for types in fitting)
        if not isinstance(value.type, wanted):
            if IntType not in wanted:
                message = f"{ast.unparse(node.func)}() does not take {describe(value.type)}"
                body.fail(Code.TYPE, message, given)
            value = body.require_int(value, given)
        fitting = [types for types in fitting if isinstance(value.type, types[at])]
        values.append(value)
    return overloads[fitting[0]](body, node, *values)
