"""Finds the method of a `System` for each action."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from types import FunctionType
from typing import Any

from quorate.language.base.kinds import Kind
from quorate.language.spellings.table import folded

DELIVER = "deliver"
Methods = Mapping[str, FunctionType]


def declared(adapter: type, kind: type) -> dict[str, Any]:
    """The attributes of a class that are of some type, in the order of their definition."""
    attributes = {name: x for base in reversed(adapter.__mro__) for name, x in vars(base).items()}
    return {name: value for name, value in attributes.items() if isinstance(value, kind)}


def own_methods(adapter: type, reserved: Collection[str]) -> Methods:
    """The methods of a class, but for those whose names are `reserved` by its base."""
    return {name: x for name, x in declared(adapter, FunctionType).items() if name not in reserved}


def method_key(name: str) -> str:
    """The same for an action and its method: `Inner!OnAck` and `inner_on_ack_`."""
    return folded(name.replace("!", "_"))


def method_name(methods: Methods, kinds: Mapping[str, Kind], action: str) -> str | None:
    """The method that takes one of the actions in `kinds`, if there is one."""
    if action in methods:
        return action
    free = (name for name in methods if name not in kinds and not name.startswith("_"))
    own = next((name for name in free if method_key(name) == method_key(action)), None)
    if own is None and kinds[action] is Kind.DELIVER and DELIVER in methods:
        return DELIVER
    return own
