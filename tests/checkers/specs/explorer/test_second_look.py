"""A mistake in the analysis of the code is found, though it shows on the last levels only."""

from __future__ import annotations

from enum import Enum
from typing import Annotated

import pytest

from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore, symmetry_reduction
from quorate.language import (
    Node,
    Nodes,
    Set,
    Spec,
    action,
    always_possible,
    between,
    constraint,
    empty,
    instantiate,
    parameter,
    refines,
    require,
    step_witness,
    witness,
)
from quorate.tests.depth import quick_cases

LAST = 40


class Where(Enum):
    NOWHERE = "nowhere"
    ACTION = "action"
    SHARED = "shared"
    CONSTRAINT = "constraint"
    WITNESS = "witness"
    STEP_WITNESS = "step_witness"
    REFINEMENT = "refinement"


class Flag(Spec):
    up: bool = False

    @action
    def turn(self) -> None:
        self.up = not self.up


class Late(Spec):
    """Looks at the first node, in the place named, at the end of a long run."""

    nodes: Nodes = parameter(4)
    where: Where = parameter(Where.NOWHERE)
    time: Annotated[int, between(0, LAST)] = 0
    noise: Annotated[int, between(0, 50)] = 0
    marked: Set[Node] = empty()

    def odd(self, where: Where) -> bool:
        first: Node | None = None
        for n in self.nodes:
            if first is None:
                first = n
        return self.where is where and self.time > LAST - 3 and first in self.marked

    @action
    def go(self) -> None:
        require(self.time < LAST)
        self.time += 1

    @action
    def hum(self) -> None:
        require(self.noise < 50)
        self.noise += 1

    @action
    def mark(self, n: Node) -> None:
        require(self.time > LAST // 2)
        self.marked.add(n)

    @action
    def forget(self) -> None:
        require(self.odd(Where.ACTION) or self.odd(Where.SHARED))
        self.marked = empty()

    @action
    def forget_too(self) -> None:
        require(self.where is Where.SHARED and self.time > LAST - 3 and len(self.marked) > 0)
        require(not self.odd(Where.SHARED))
        self.marked = empty()

    @constraint
    def bounded(self) -> bool:
        return not self.odd(Where.CONSTRAINT)

    @witness
    def seen(self) -> bool:
        return self.odd(Where.WITNESS) or self.time == 0

    @step_witness
    def stepped(self, after: Late) -> bool:
        return self.odd(Where.STEP_WITNESS) or after.time == 1

    @always_possible(by=("go", "hum", "mark", "forget"))
    def ends(self) -> bool:
        return self.time == LAST or self.where is Where.CONSTRAINT

    @refines(Flag)
    def flag(self) -> Flag:
        return Flag(up=self.odd(Where.REFINEMENT))


@quick_cases("Where.ACTION")
@pytest.mark.parametrize("where", Where)
def test_a_late_mistake_is_found(where: Where, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(symmetry_reduction, "dependences", lambda *_, **__: [])
    late = instantiate(Late, {"where": where})
    if where is Where.NOWHERE:
        assert explore(late, symmetry=True, workers=2).verdict is Verdict.HOLDS
        return
    with pytest.raises(InternalDisagreement, match="not symmetric"):
        explore(late, symmetry=True, workers=2)
