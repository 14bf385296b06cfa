"""The bounds of a model: guards that leave steps out to keep the instance small (`within`)."""

from __future__ import annotations

from collections.abc import Iterator

from .nodes import Require, SpecIR, Stmt
from .walk import statements_of


def bounds(spec: SpecIR) -> tuple[str, ...]:
    """The descriptions of a spec's bounds in order of first use: actions, then the start."""
    bodies = (*(action.body for action in spec.actions), spec.start)
    return tuple(dict.fromkeys(one for body in bodies for one in bounds_of(body)))


def bounds_of(body: tuple[Stmt, ...]) -> Iterator[str]:
    """The description of each bound in some statements."""
    return (
        stmt.beyond for stmt in statements_of(body) if isinstance(stmt, Require) and stmt.beyond
    )
