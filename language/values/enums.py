"""The values of enumerations and their names. Those of a `Flag` are all its combinations."""

from __future__ import annotations

from enum import Enum, Flag
from functools import lru_cache
from typing import Any

MOST_FLAGS = 8
"""Single members of a `Flag`, at most."""


def name_of(value: Any) -> str:
    """The name of a member, a node or a string. Python has none for the empty `Flag`."""
    name: str | None = value.name
    if name is None:
        name = str(value.value or "empty")
        while name in type(value).__members__:
            name += "_"
    return name


@lru_cache(maxsize=256)
def members_of(cls: type[Enum]) -> dict[str, Any]:
    """The values by name, in canonical order. The position of a combination is its bit mask."""
    if not issubclass(cls, Flag) or not cls.__members__:  # `Flag` itself has not even a zero
        return {one.name: one for one in cls}
    numbers = [0]
    for bit in sorted(one.value for one in cls):
        numbers += [bit | one for one in numbers]
    return {name_of(one): one for one in map(cls, numbers)}


def flag_objection(cls: type[Flag]) -> str:
    """The reason why a `Flag` cannot be a type; empty if it can."""
    if len(cls) > MOST_FLAGS:
        return f"has more than {MOST_FLAGS} members"
    if any(one.value & ~sum(bit.value for bit in cls) for one in cls.__members__.values()):
        return "has a bit without a member of its own"
    for name in ("__or__", "__and__", "__xor__", "__contains__"):
        if getattr(cls, name) is not getattr(Flag, name):
            return f"defines {name}"
    return ""
