"""The bounds of a model: guards that leave steps out to keep the instance small (`within`)."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator

from .nodes import Action, Require, SpecIR, Stmt
from .walk import find, rewritten, statements_of


def bounds(spec: SpecIR) -> tuple[str, ...]:
    """The descriptions of a spec's bounds in order of first use: actions, then the start."""
    bodies = (*(action.body for action in spec.actions), spec.start)
    return tuple(dict.fromkeys(one for body in bodies for one in bounds_of(body)))


def bounds_of(body: tuple[Stmt, ...]) -> Iterator[str]:
    """The description of each bound in some statements."""
    return (
        stmt.beyond for stmt in statements_of(body) if isinstance(stmt, Require) and stmt.beyond
    )


def highest_bounds(specs: Iterable[SpecIR]) -> dict[str, str]:
    """Map the description of each bound to that of its highest level in some instances."""
    families: dict[tuple[str, ...], dict[str, tuple[int, ...]]] = {}
    for spec in specs:
        for guard in find((spec.actions, spec.start), Require):
            if guard.level is not None:
                families.setdefault(guard.level.family, {})[guard.beyond] = guard.level.numbers
    return {
        text: max(levels, key=levels.__getitem__) for levels in families.values() for text in levels
    }


def without_bounds(spec: SpecIR, chosen: Callable[[Action], bool] = lambda _: True) -> SpecIR:
    """The steps of a spec, without its claims, if the chosen actions had no bounds."""
    actions = tuple(
        rewritten(one, Require, lambda guard: () if guard.beyond else guard) if chosen(one) else one
        for one in spec.actions
    )
    return spec.with_only(actions)
