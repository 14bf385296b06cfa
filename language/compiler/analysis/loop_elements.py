"""Loops in which each round has an object of its own.

`for job in self.running: job.left -= 1; self.done.append(job)` puts objects in two places, but
a round changes none that an earlier round has stored. This exempts such changes from `sharing.py`.
"""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Iterator
from dataclasses import dataclass, field

from ...ir.nodes import Expr, Local
from ...ir.walk import bare
from ...syntax.templates import root_of
from ..core.alias_facts import CopiedObjects, Position
from ..core.builder import Builder
from ..core.context import CompileUnit
from ..core.ir_paths import path_of
from . import aliases


@dataclass
class LoopElement:
    """An open loop that gives `name` each element of a collection at `positions` once."""

    body: Builder
    name: str
    positions: list[Position]
    barred: set[CopiedObjects]  # the tokens that may stand for the element of a later round
    earlier: set[CopiedObjects] = field(default_factory=set)  # the tokens of earlier rounds
    now: set[CopiedObjects] = field(default_factory=set)  # those of this round
    spoilt: bool = False  # an old object may have been put into the collection
    active: bool = False  # the change at hand is one of the element

    def note_store(self, token: CopiedObjects, at: Position, value: Expr | None) -> None:
        """Record that a position gets the objects of a token, from a value if that is known."""
        (self.now if value and self.has(value) else self.barred).add(token)
        self.note_gain(at)

    def note_gain(self, at: Position) -> None:
        """Record that a position gets objects that are not new."""
        self.spoilt |= any(one[: len(at)] == at[: len(one)] for one in self.positions)

    def apart(self) -> set[CopiedObjects]:
        """The tokens that the change at hand does not concern."""
        return self.earlier - self.now - self.barred if self.active and not self.spoilt else set()

    def has(self, value: Expr) -> bool:
        """True for the element of this round, or a part of it."""
        unit = self.body.unit
        own = self.body.names.get(self.name)
        paths = [isinstance(one, Expr) and aliases.path_of(unit, one) for one in (own, value)]
        if not (isinstance(own, Local) and paths[0] and paths[1]):
            return False
        whole, part = (_steps(one) for one in paths if one)
        return part[: len(whole)] == whole


def _steps(path: Expr) -> list[object]:
    root, steps = path_of(path)
    return [one.name if isinstance(one, Local) else one for one in map(bare, (root, *steps))]


@contextlib.contextmanager
def each_round(unit: CompileUnit, turn: LoopElement | None) -> Iterator[None]:
    """Translate one pass through the body of a loop."""
    around = unit[EnclosingLoopElements]
    depth = len(around)
    if turn:
        turn.earlier = turn.earlier | turn.now
        turn.now = set()
        around.append(turn)
    try:
        yield
    finally:
        del around[depth:]


@contextlib.contextmanager
def changing(body: Builder, path: ast.expr) -> Iterator[None]:
    """Translate a change of a path."""
    around = body.unit[EnclosingLoopElements]
    named = body.names.get(getattr(root_of(path), "id", "")) if around else None
    own = [t for t in around if isinstance(named, Expr) and not t.active and t.has(named)]
    for turn in own:
        turn.active = True
    try:
        yield
    finally:
        for turn in own:
            turn.active = False


class EnclosingLoopElements(list[LoopElement]):
    """The elements of the loops around the statement at hand."""
