"""Writes a value of the spec as a pattern, which the libraries match with the code's JSON."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from enum import Enum
from typing import Any

from quorate.language.roles.no_value import is_no_value
from quorate.language.values.core import FrozenBag, Node, Value, order_key
from quorate.language.values.enums import name_of
from quorate.language.values.tuples import field_names, has_fields


@dataclass(frozen=True)
class Patterns:
    """The patterns of one spec. As in a campaign, null stands for a name only in a module."""

    is_module: bool

    def of(self, value: Value) -> Any:
        """The usual spellings of a value: JSON, in which `#any` lists forms and `#set` elements."""
        match value:
            case Enum():
                own = [value.value] if isinstance(value.value, int | str) else []
                return either([name_of(value), name_of(value).lower(), *own])
            case Node() | str():
                name = value.name if isinstance(value, Node) else str(value)
                return either([name, None] if self.is_module and is_no_value(value) else [name])
            case frozenset():
                return {"#set": [self.of(element) for element in sorted(value, key=order_key)]}
            case Mapping():
                return either(list(self._of_map(value)))
            case _ if has_fields(value):
                fields = {name: self.of(getattr(value, name)) for name in field_names(value)}
                return either([fields, {"tag": type(value).__name__, "value": fields}])
            case tuple():
                return list(map(self.of, value)) or either([[], {"#map": []}])
        return value

    def _of_map(self, value: Mapping[Value, Value]) -> Iterator[Any]:
        keys = sorted(value, key=order_key)
        if all(isinstance(key, int | str | Node | Enum) for key in keys):
            yield {name_of(x) if isinstance(x, Node | Enum) else x: self.of(value[x]) for x in keys}
        else:
            yield {"#map": {"#set": [[self.of(key), self.of(value[key])] for key in keys]}}
        if isinstance(value, FrozenBag):
            yield {"#set": list(map(self.of, keys))}
        elif keys == list(range(len(keys))):
            yield [self.of(value[key]) for key in keys]


def either(forms: list[Any]) -> Any:
    """The pattern that any of some patterns satisfies."""
    different = [form for at, form in enumerate(forms) if form not in forms[:at]]
    return different[0] if len(different) == 1 else {"#any": different}
