"""Calculates the ranges of locals in a loop that is too long to follow to its end.

What is only added to grows steadily: its range is extended by what the last pass added, times the
rounds that are left. A pass that begins with that range, and adds no more than was said, shows that
it holds all values.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Mapping

from ...ir.nodes import Local
from ...ir.types import IntType
from ...syntax.scopes import assigned_in
from ..core.context import CompileUnit, Meaning
from ..dispatch import hooks
from ..variables import widening

TRIES = 4
"""Retries with a higher growth rate, needed when one local is added to another."""


@hooks.extrapolate.register
def extrapolate(
    unit: CompileUnit,
    loop: ast.For,
    names: Mapping[str, Meaning],
    before: widening.Types,
    left: int,
) -> Callable[[widening.Types], bool]:
    """Extend the ranges of the locals that a loop only adds to.

    They are taken to grow by no more than `growth` in each of the rounds left.
    """
    assert unit.flow is not None
    flow = dict(unit.flow)
    followed = dict(unit.followed)
    growth = _growth(before, flow, _summed(loop, names))
    tries = TRIES

    def extend() -> None:
        assert unit.flow is not None
        for local, (down, up) in growth.items():
            kind = flow[local]
            assert isinstance(kind, IntType)
            unit.flow[local] = IntType(kind.low + left * down, kind.high + left * up)

    def still(entry: widening.Types) -> bool:
        """Allow for what a pass has added. False: too much, and back to where this began."""
        nonlocal tries
        if not tries:
            return True
        assert unit.flow is not None
        more = False
        for local, (down, up) in _growth(entry, unit.flow, set(growth)).items():
            least, most = growth[local]
            more |= down < least or up > most
            growth[local] = min(down, least), max(up, most)
        tries -= more
        if tries:
            extend()
        else:
            unit.flow = flow
            unit.followed = followed
        return tries > 0

    extend()
    return still


def _growth(
    before: widening.Types, after: widening.Types, among: set[str]
) -> dict[str, tuple[int, int]]:
    """By how much the ranges of some locals have grown, down and up, where they have."""
    found = {}
    for local in among:
        match before.get(local), after.get(local):
            case IntType(low, high), IntType(least, most) if (low, high) != (least, most):
                found[local] = least - low, most - high
    return found


def _summed(loop: ast.For, names: Mapping[str, Meaning]) -> set[str]:
    """The locals from before a loop that it stores to only by adding or subtracting something."""
    sums: dict[str, int] = {}
    for node in (inner for statement in loop.body for inner in ast.walk(statement)):
        match node:
            case ast.AugAssign(target=ast.Name(id=name), op=ast.Add() | ast.Sub()):
                sums[name] = sums.get(name, 0) + 1
            case ast.Assign(
                targets=[ast.Name(id=name)],
                value=ast.BinOp(left=ast.Name(id=read), op=ast.Add() | ast.Sub()),
            ) if name == read:
                sums[name] = sums.get(name, 0) + 1
    stored = assigned_in(loop.body)
    summed = (names.get(name) for name, count in sums.items() if count == stored.get(name))
    return {one.name for one in summed if isinstance(one, Local)}
