"""Expressions without what a simulation has no use for: bounds, and names for parts of them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from quorate.language.ir.nodes import Apply, Bind, Comprehension, Do, Expr, Local, Op
from quorate.language.ir.walk import find, locals_bound, locals_read, mapped


def plain(expr: Expr) -> Expr:
    """An expression of the same value, if no bound counts: without COERCE, helpers written out."""
    return _changed(expr, {})  # type: ignore[no-any-return]


def _changed(node: Any, values: Mapping[str, Expr]) -> Any:
    """The node with values for some locals."""
    match node:
        case Local(_, name):
            return values.get(name, node)
        case Apply(_, Op.COERCE, (inner,)):
            return _changed(inner, values)
        case Do(_, (Bind(name, _, value), *rest), result) if _is_short(value):
            inner = _changed(value, values)
            captured = locals_read(inner) & locals_bound(node)
            if not captured and name not in locals_bound(tuple(rest)):
                after = replace(node, body=tuple(rest)) if rest else result
                return _changed(after, {**values, name: inner})
    return mapped(node, lambda one: _changed(one, values))


def _is_short(value: Expr) -> bool:
    """True if the value is cheap to inline."""
    return not any(find(value, Comprehension))
