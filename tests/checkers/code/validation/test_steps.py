"""Translated steps are those of the evaluator, whether collections are shared or not."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

import pytest

from quorate.checkers.code.validation import persistent
from quorate.checkers.code.validation.steps import CompiledActions
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.ir.nodes import SpecIR
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition, Trap
from quorate.language.values.universe import Universe
from quorate.tests.depth import by_depth
from quorate.tests.generated.ir.specs import random_spec

SEEDS = by_depth(25, 80)
STATES = 15


def reached(evaluator: IREvaluator) -> Iterator[tuple[State, list[Transition]]]:
    """Some reachable states with their successors."""
    todo = [state for state in evaluator.initial_states() if isinstance(state, tuple)]
    seen: set[State] = set()
    while todo and len(seen) < STATES:
        state = todo.pop()
        if state not in seen:
            seen.add(state)
            steps = evaluator.successors(state)
            yield state, steps
            todo += [step.target for step in steps if isinstance(step.target, tuple)]


def plain_state(state: State) -> State:
    """A state as every engine speaks it."""
    return tuple(map(persistent.plain, state))


def outcome(step: Transition) -> tuple[Label, object]:
    """A step with its target in plain form; of a trap, its kind."""
    label = step.label
    target = step.target
    named = tuple((name, persistent.plain(value)) for name, value in label.parameters)
    told = replace(label, parameters=named, choices=plain_state(label.choices))
    return told, target.kind if isinstance(target, Trap) else plain_state(target)


def agree(ir: SpecIR) -> int:
    """Compare all steps out of some states; how many there were."""
    universe = Universe.of(ir)
    evaluator = IREvaluator(ir, universe)
    steps = CompiledActions(ir, universe)
    count = 0
    for state, expected in reached(evaluator):
        here = tuple(map(persistent.shared, state))
        assert steps.plain(here) == state
        found = [
            step
            for action in ir.actions
            for binding in evaluator.bindings(action.name, state)
            for step in steps.taken(here, action.name, tuple(map(persistent.shared, binding)))
        ]
        assert list(map(outcome, found)) == list(map(outcome, expected))
        for step in found:
            if isinstance(step.target, tuple):  # the same state, in the same form
                same = tuple(map(persistent.shared, plain_state(step.target)))
                assert (step.target, hash(step.target)) == (same, hash(same))
        count += len(found)
    return count


@pytest.mark.slow
@pytest.mark.parametrize("many", [64, 1], ids=["as they are", "all collections shared"])
def test_generated_specs_take_the_same_steps(many: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(persistent, "MANY", many)
    assert sum(agree(random_spec(seed)) for seed in range(SEEDS)) > 25 * SEEDS
