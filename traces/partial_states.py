"""States that an adapter sees only in part."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from quorate.language.values.core import Value

Named = Mapping[str, Value]
"""A state as variable -> value."""


class _IgnoreSentinel:
    """The type of `IGNORE`."""

    def __repr__(self) -> str:
        return "IGNORE"

    def __reduce__(self) -> str:
        return "IGNORE"  # stays a singleton when pickled or copied


IGNORE = _IgnoreSentinel()
"""Stands for what the adapter cannot see: a whole variable, a value in a dict, or a field.

A part that is hidden in every state is the doubt `hidden_state`, which stops `quorate ci`.
"""


@dataclass(frozen=True)
class AnyOf:
    """Stands for a value that the adapter knows only to be one of these."""

    values: tuple[Value, ...]


def any_of(*values: Value) -> AnyOf:
    """Stands for a value of which the adapter knows only that it is one of `values`."""
    if not values:
        raise ValueError("any_of needs at least one value")
    return AnyOf(values)
