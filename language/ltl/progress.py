"""The simple forms of progress as formulas."""

from __future__ import annotations

from typing import Any

from ..base.kinds import PropertyKind
from .formulas import Formula, Operator, always, any_of, eventually


def progress_formula(kind: PropertyKind, goal: Any, when: Any = None) -> Formula:
    """The formula of a claim whose conditions are these atoms."""
    is_met = Formula(Operator.PREDICATE, atom=goal)
    if kind is PropertyKind.EVENTUALLY_ALWAYS:
        return eventually(always(is_met))
    if kind is PropertyKind.EVENTUALLY:
        return eventually(is_met)
    excuses = [] if when is None else [Formula(Operator.PREDICATE, atom=when, is_negated=True)]
    return always(any_of([*excuses, eventually(is_met)]))
