"""The symmetry analysis, checked against all renamings of random states."""

from __future__ import annotations

import importlib
from collections import Counter
from itertools import permutations
from pathlib import Path
from random import Random

import pytest

from quorate.checkers.errors import AsymmetricSpec
from quorate.checkers.specs.explorer.symmetry_reduction import SymmetryReduction
from quorate.language import instantiate
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.values.core import Node, State
from quorate.language.values.domains import values_of
from quorate.language.values.labels import Trap
from quorate.tests.generated.loops import loop_specs

from .agreement import renamed

SEEDS = range(60)
STATES = 10


def outcomes(evaluator: IREvaluator, state: State, names: dict[Node, Node]) -> object:
    """The next states, renamed; 'trap' where there is none; None where a watched loop objects."""
    found: Counter[State] = Counter()
    for step in evaluator.successors(state):
        if isinstance(step.target, Trap):
            return None if step.target.subject.startswith("the rounds of loop") else "trap"
        found[tuple(renamed(value, names) for value in step.target)] += 1
    return found


@pytest.mark.slow
def test_no_loop_is_taken_for_symmetric_that_is_not(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "generated_loops.py").write_text(loop_specs(SEEDS), encoding="utf-8")
    monkeypatch.syspath_prepend(str(tmp_path))
    module = importlib.import_module("generated_loops")
    seen: Counter[str] = Counter()
    loops = instantiate(module.Loops)
    ranges = [list(values_of(variable.type, loops.universe)) for variable in loops.ir.variables]
    for seed in SEEDS:
        instance = instantiate(getattr(module, f"Loop{seed}"))
        try:
            reduction = SymmetryReduction.of(instance.ir)
        except AsymmetricSpec:
            seen["refused"] += 1
            continue
        if reduction.ir.sorts[0].ordered:
            seen["open"] += 1
            continue
        seen["watched" if reduction.watched else "shown"] += 1
        evaluator = IREvaluator(reduction.ir, instance.universe)
        nodes = instance.universe.nodes["nodes"]
        same = dict(zip(nodes, nodes, strict=True))
        chance = Random(seed)
        for _ in range(STATES):
            state = tuple(map(chance.choice, ranges))
            for order in permutations(nodes):
                names = dict(zip(nodes, order, strict=True))
                image = tuple(renamed(value, names) for value in state)
                ours = outcomes(evaluator, state, names)
                theirs = outcomes(evaluator, image, same)
                assert None in (ours, theirs) or ours == theirs, (seed, state, names)
    assert min(seen[kind] for kind in ("refused", "open", "watched", "shown")) > 2, seen
