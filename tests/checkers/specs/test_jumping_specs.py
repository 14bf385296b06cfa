"""The engines agree with CPython on generated control flow. `QUORATE_SPECS` sets the number."""

from __future__ import annotations

import os
import random

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.language import SpecErrors
from quorate.language.ir.text.printer import print_ir
from quorate.language.ir.verifier import verify
from quorate.language.symmetry.order_dependence import dependences
from quorate.language.values.labels import Trap
from quorate.tests.depth import by_depth
from quorate.tests.generated.jumps import SPEC, jumping_source
from quorate.tests.generated.sources import instance_of
from quorate.tests.language.ir.parser import parse_ir
from quorate.tests.reference_search import reference_search


def steps(semantics, state) -> list:
    """The steps from a state. Only CPython has the author's message of a trap."""
    return [
        (one.label, (end.kind, end.line) if isinstance(end := one.target, Trap) else end)
        for one in semantics.successors(state)
    ]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(int(os.environ.get("QUORATE_SPECS", by_depth(6, 60)))))
def test_every_step_is_pythons(seed: int) -> None:
    try:
        made = instance_of(jumping_source(random.Random(seed).randrange))
    except SpecErrors as errors:
        if "rounds are too many" in str(errors):
            return
        raise
    assert not verify(made.ir)
    assert parse_ir(print_ir(made.ir)) == made.ir
    reference = made.reference()
    evaluator = made.evaluator()
    found = reference_search(reference)
    for state in found.states:
        assert steps(evaluator, state) == steps(reference, state)
    result = explore(made, symmetry=bool(seed % 2), once=True)
    assert (result.verdict is Verdict.HOLDS) is (found.trap is None)
    if found.trap is None and not seed % 2:
        assert (result.distinct_states, result.generated_states) == (
            found.distinct,
            found.generated,
        )


@pytest.mark.parametrize(
    ("turn", "depends"),
    [
        ("if a in self.up: return False", False),
        ("if a == n: continue\n  for b in self.up:\n   if a != b: return False", False),
        ("assert a in self.up", False),
        ("if a in self.up: return a == n", True),
        ("if a in self.up: return False\n  if a == n: return True", True),
        ("if a == n: break\n  self.up.add(a)", True),
        ("if a == n: return False\n  assert a in self.up", True),
    ],
)
def test_only_a_pure_search_is_independent_of_the_order(turn: str, depends: bool) -> None:
    body = f"def f():\n for a in self.nodes:\n  {turn}\n return True\nrequire(f())\nacc=held=best=0"
    made = instance_of(SPEC.format("\n".join(" " * 8 + line for line in body.split("\n"))))
    assert bool(dependences(made.ir)) is depends
