"""Records that contain themselves."""

from __future__ import annotations

import random
from typing import Any

import pytest

from quorate.language import SpecErrors
from quorate.language.ir.capacity import CapacityLimitReached, OutOfCapacity
from quorate.language.ir.verifier import verify
from quorate.tests.depth import by_depth
from quorate.tests.generated.chains import step
from quorate.tests.generated.sources import instance_of

from ..declare.test_inference import require_agreement
from ..test_agreement import comparable, reachable

SOURCE = """from __future__ import annotations
from dataclasses import dataclass, replace
from quorate.language import *
@dataclass(frozen=True)
class Block:
 odd: bool
 parent: Block | None = None
 def height(self): return 1 + self.parent.height() if self.parent else 1
ROOT = Block(False)
class Generated(Spec):
 nodes: Nodes
 tip = Block(True, ROOT)
 seen = set([ROOT])
"""
STEPS = (
    "require(self.tip.height() < 4); self.tip = Block(b, self.tip)",
    "self.tip = self.tip.parent",
    "self.tip = Block(b, self.tip.parent if b else None)",
    "self.tip = replace(self.tip, parent=ROOT) if b else replace(self.tip, odd=b)",
    "self.seen = {self.tip.parent or ROOT, ROOT}",
    "require((self.tip.parent in self.seen) == b)",
    "require(self.tip.parent == ROOT if b else self.tip.parent.parent is None)",
    "match self.tip:\n   case Block(_, Block(True) as p): self.tip = p",
    "p = self.tip\n  while p.parent is not None: p = p.parent\n  self.tip = p",
)


def instance(*steps: str, source: str = SOURCE) -> Any:
    methods = (f" @action\n def s{at}(self, b: bool):\n  {one}\n" for at, one in enumerate(steps))
    return instance_of(source + "".join(methods))


def test_steps_on_chains_are_those_of_cpython() -> None:
    made = instance(*STEPS)
    assert not verify(made.ir)
    ours = made.evaluator()
    theirs = made.reference()
    for state in reachable(made, 14):
        assert comparable([*ours.successors(state)]) == comparable([*theirs.successors(state)])


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(20, 60)))
def test_generated_steps_on_chains_are_those_of_cpython(seed: int) -> None:
    made = instance(step(random.Random(seed).randrange))
    while True:
        try:
            return require_agreement(made)
        except OutOfCapacity as short:
            made.grow(short)


@pytest.mark.slow
@pytest.mark.parametrize("semantics", ["evaluator", "reference"])
def test_a_chain_gets_room_up_to_the_limit(semantics: str) -> None:
    made = instance("require(b); self.tip = Block(b, self.tip)")
    (state,) = made.evaluator().initial_states()
    while True:
        try:
            state = next(iter(getattr(made, semantics)().successors(state))).target
        except OutOfCapacity as short:
            try:
                made.grow(short)
            except CapacityLimitReached:
                break
    assert state[0].height() == 32


def test_a_tree_is_refused() -> None:
    with pytest.raises(SpecErrors, match="contains itself"):
        instance(STEPS[1], source=SOURCE.replace("odd: bool", "odd: Block | None"))
