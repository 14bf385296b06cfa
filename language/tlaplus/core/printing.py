"""Writes values in the syntax of TLA+."""

from __future__ import annotations

from ...values.tla import ESCAPES, FIELD_NAME
from .order import ValueOrder
from .values import Function, Value


def shown(value: Value, order: ValueOrder) -> str:
    """A value as an expression, on one line."""
    kind = type(value)
    if kind is str:
        return f'"{value.translate(ESCAPES)}"'
    if kind is tuple:
        return "<<" + ", ".join([shown(item, order) for item in value]) + ">>"
    if kind is frozenset:
        return "{" + ", ".join([shown(item, order) for item in order.sorted(value)]) + "}"
    if kind is not Function:
        return repr(value)
    keys = order.sorted(value)
    if all(type(key) is str and FIELD_NAME.fullmatch(key) for key in keys):
        return "[" + ", ".join([f"{key} |-> {shown(value[key], order)}" for key in keys]) + "]"
    pairs = [f"{shown(key, order)} :> {shown(value[key], order)}" for key in keys]
    return "(" + " @@ ".join(pairs) + ")"
