"""Writes the values of a spec as the JSON that nodes get in a request."""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum
from typing import Any

from ...values.core import Node, Value, order_key
from ...values.enums import name_of
from ...values.tuples import Row, field_names, has_fields, is_row


def as_argument(value: Value) -> Any:
    """A frozen value as JSON: plain numbers, names and null, and ITF's forms for collections."""
    match value:
        case Node() | Enum():
            return name_of(value)
        case str():
            return str(value)
        case frozenset():
            return {"#set": [as_argument(item) for item in sorted(value, key=order_key)]}
        case Mapping():
            keys = sorted(value, key=order_key)
            return {"#map": [[as_argument(key), as_argument(value[key])] for key in keys]}
        case Row():
            return {"#tup": [as_argument(item) for item in value]}
        case _ if is_row(value) or has_fields(value):
            return {name: as_argument(getattr(value, name)) for name in field_names(value)}
        case tuple():
            return [as_argument(item) for item in value]
    return value
