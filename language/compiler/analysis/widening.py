"""Repeats the translation of a loop body until the types of its locals cover every iteration.

While values are followed (`Unit.follow`), each pass is a round. In a long loop, what is only added
to grows steadily, and the rest can be calculated: its range is extended by what the last pass
added, times the rounds that are left. A pass that begins with that range, and adds no more than was
said, shows that it holds all values.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping

from ...base.diagnostics import Code
from ...ir.nodes import Local
from ...ir.types import IntType, Type
from ...syntax.scopes import assigned_in
from ..core.alias_facts import Aliases, is_link
from ..core.builder import Builder
from ..core.context import Meaning, Unit

SHORT = 32
"""Rounds of a loop that is followed to its end."""

STEADY = 8
"""Passes through a longer one before its growth is taken to be steady."""

TRIES = 4
"""Retries with a higher growth rate, needed when one local is added to another."""

MOST_PASSES = 10_000
"""Passes through all loops of one action, at most."""

Types = dict[str, Type]


def passes(body: Builder, loop: ast.For, most: int, names: Mapping[str, Meaning]) -> Iterator[None]:
    """One for each pass; `most` are the rounds, `names` what was known before the loop.

    A second pass is needed unless the first leaves nothing behind that the next round would meet.
    """
    unit = body.unit
    steady: _Steady | None = None
    before: Types | None = None
    done = 0
    outer = set(unit.names)  # locals of the loop itself are bound anew in each pass
    entry = _carried(body, names, outer)
    shared: object = None
    while done < 2 or (done < most and (unit.flow != before or _shared(unit, outer) != shared)):
        shared = _shared(unit, outer) if done else None
        if unit.passes == MOST_PASSES:
            message = f"a local may grow in each of {most:,} rounds, too many to follow"
            advice = "bound it, as in `t = min(t + 1, 99)`, or use sum(...) or len(...)"
            body.fail(Code.RANGE, message, loop, advice)
        if done == STEADY and most > SHORT and steady is None and before and unit.flow:
            steady = _Steady(unit, before, _summed(loop, names), most - done)
        before = None if unit.flow is None else dict(unit.flow)
        yield
        if done == 0 and unit.flow is None and _carried(body, names, outer) == entry:
            return
        done += 1
        unit.passes += unit.flow is not None
        if steady is not None and before is not None and not steady.still(before):
            done = STEADY


def _shared(unit: Unit, outer: set[str]) -> object:
    """The roots and orders of outer locals. In `c = b; b = a`, they move one name a pass."""
    known = unit[Aliases]
    roots = {
        (local, fact)
        for local, facts in known.facts.items()
        if local in outer
        for fact in facts
        if not is_link(fact)
    }
    return roots, _of(known.orders, outer), {token: at for token, at in known.places.items() if at}


def _carried(body: Builder, names: Mapping[str, Meaning], outer: set[str]) -> object:
    """A snapshot of the facts that one pass hands to the next: types, names, shared collections."""
    unit = body.unit
    known = unit[Aliases]
    shared = [_of(one, outer) for one in (known.facts, known.orders, known.stale)]
    return len(unit.grown), dict(names), shared, dict(known.places), dict(body.narrowed)


def _of(known: Mapping[str, object], some: set[str]) -> dict[str, object]:
    return {local: facts for local, facts in known.items() if local in some}


class _Steady:
    """Locals that are taken to grow by no more than `growth` in each of the rounds left."""

    def __init__(self, unit: Unit, before: Types, summed: set[str], left: int) -> None:
        assert unit.flow is not None
        self.unit = unit
        self.left = left
        self.flow, self.followed = dict(unit.flow), dict(unit.followed)
        self.growth = _growth(before, self.flow, summed)
        self.tries = TRIES
        self._extend()

    def _extend(self) -> None:
        assert self.unit.flow is not None
        for local, (down, up) in self.growth.items():
            kind = self.flow[local]
            assert isinstance(kind, IntType)
            extended = IntType(kind.low + self.left * down, kind.high + self.left * up)
            self.unit.flow[local] = extended

    def still(self, before: Types) -> bool:
        """Allow for what a pass has added. False: too much, and back to where this began."""
        if not self.tries:
            return True
        assert self.unit.flow is not None
        more = False
        for local, (down, up) in _growth(before, self.unit.flow, set(self.growth)).items():
            least, most = self.growth[local]
            more |= down < least or up > most
            self.growth[local] = min(down, least), max(up, most)
        self.tries -= more
        if self.tries:
            self._extend()
        else:
            self.unit.flow, self.unit.followed = self.flow, self.followed
        return self.tries > 0


def _growth(before: Types, after: Types, among: set[str]) -> dict[str, tuple[int, int]]:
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
    return {
        found.name
        for name, found in names.items()
        if isinstance(found, Local) and name in sums and sums[name] == stored[name]
    }
