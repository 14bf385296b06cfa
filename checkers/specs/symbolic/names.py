"""Names of unknowns, of which no two meet.

A name is a root and the way from there to a part. What a spec names (variables, parameters,
fields, records) comes after a point, what formulas add comes after an exclamation mark: no
identifier of Python contains either. A field called `present` is not whether there is a value.
"""

from __future__ import annotations


def named(name: str, identifier: str) -> str:
    """A part that has a name in the spec."""
    return f"{name}.{identifier}"


def added(name: str, what: str) -> str:
    """Something that no spec has a name for."""
    return f"{name}!{what}"


def numbered(name: str, position: int) -> str:
    """A part that has a position among others."""
    return f"{name}[{position}]"
