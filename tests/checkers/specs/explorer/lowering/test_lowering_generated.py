"""Compiled code and the IR evaluator agree on generated specs, in every layout."""

from __future__ import annotations

from dataclasses import replace

import pytest

from quorate.checkers.specs.explorer.jit.native import compile_quickly
from quorate.checkers.specs.explorer.states.layout import LayoutError
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.ir.nodes import SpecIR
from quorate.language.values.labels import Trap
from quorate.language.values.universe import Universe
from quorate.tests.checkers.specs.explorer.agreement import Agreement, narrow_layouts
from quorate.tests.checkers.specs.explorer.native_calls import Calls
from quorate.tests.depth import sample
from quorate.tests.generated.ir.specs import random_spec

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("start", sample(range(0, 50, 10), 1))
def test_compiled_specs_step_as_the_evaluator_says(start: int) -> None:
    left_out = 0
    for seed in range(start, start + 10):
        agreement = Agreement(random_spec(seed))
        assert agreement.check() >= 0
        left_out += agreement.left_out
    assert left_out > 0


@pytest.mark.parametrize(("small", "dense"), sample([(2, 0), (4, 2), (8, 3), (14, 6), (24, 10)], 1))
def test_wide_and_sparse_layouts_mean_the_same(small: int, dense: int) -> None:
    reached = 0
    with narrow_layouts(small, dense):
        for seed in range(100, 116):
            try:
                reached += Agreement(random_spec(seed)).check(limit=15)
            except LayoutError:
                continue  # A wide type cannot be a key, and its values cannot be counted.
    assert reached > 20


def test_optimised_code_means_the_same() -> None:
    for seed in sample(range(200, 212), 3):
        Agreement(random_spec(seed), optimise=2).check(limit=15)
    with narrow_layouts(10, 4):
        for seed in sample(range(212, 220), 2):
            Agreement(random_spec(seed), optimise=2).check(limit=15)


def steps_only(seed: int) -> SpecIR:
    """A generated spec without its claims, for tests that call none of them."""
    return replace(random_spec(seed), properties=(), refinements=())


@pytest.mark.parametrize("small", [64, 6])
def test_symmetry_agrees_with_all_renamings(small: int) -> None:
    compared = 0
    with narrow_layouts(small, 4):
        for seed in range(300, 320):
            try:
                compared += Agreement(steps_only(seed)).check_symmetry()
            except LayoutError:
                continue
    assert compared > 40


def test_an_abstract_spec_goes_on_behind_a_step_without_an_outcome() -> None:
    passed = 0
    for seed in range(400, 440):
        spec = steps_only(seed)
        universe = Universe.of(spec)
        evaluator = IREvaluator(spec, universe)
        native = compile_quickly(spec, universe=universe, once=True, abstract=True)
        expand = Calls(native).expand
        starts = evaluator.initial_states()
        waiting = list(dict.fromkeys(one for one in starts if not isinstance(one, Trap)))
        for state in waiting:
            targets = [step.target for step in evaluator.successors(state)]
            wanted = [target for target in targets if not isinstance(target, Trap)]
            assert expand(state) == wanted, (seed, state)
            passed += len(wanted) < len(targets)
            waiting += [one for one in dict.fromkeys(wanted) if one not in waiting][
                : 15 - len(waiting)
            ]
    assert passed > 20
