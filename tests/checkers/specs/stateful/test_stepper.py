"""The compiled spec, step by step, is the spec: the same steps, labels and branches."""

from __future__ import annotations

from dataclasses import replace

import pytest

from quorate.checkers.specs.stateful.code import CompiledCodeTrapped
from quorate.checkers.specs.stateful.instrumentation import BranchArm, noted
from quorate.checkers.specs.stateful.projection import projection
from quorate.checkers.specs.stateful.stepper import CompiledStepper
from quorate.language import Instance, instantiate
from quorate.language.evaluation.evaluator import IREvaluator, _ChoiceBranch
from quorate.language.ir.nodes import If, SpecIR, Stmt
from quorate.language.ir.verifier import verify
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap
from quorate.models.atomic_commit.two_phase_system import TwoPhaseCommitSystem
from quorate.tests.generated.ir.specs import random_spec
from quorate.tests.language.feature_specs import SPECS, Ring
from quorate.tests.language.odd_specs import ODD_SPECS

STATES = 40
GENERATED = 25


@pytest.fixture(scope="module")
def instances() -> list[Instance]:
    written = [instantiate(spec, parameters) for spec, parameters in (*SPECS, *ODD_SPECS)]
    return [*written, *(Instance.from_ir(random_spec(seed)) for seed in range(GENERATED))]


class Watching(IREvaluator):
    """The evaluator, taking down the arms that it runs."""

    def __init__(self, spec: SpecIR, instance: Instance) -> None:
        super().__init__(spec, instance.universe)
        self.arms: set[BranchArm] = set()

    def _meet(self, stmt: Stmt, branch: _ChoiceBranch) -> None:
        if isinstance(stmt, If):
            holds = bool(self._value(stmt.condition, branch.frame))
            self.arms.add(BranchArm(stmt.condition.span or stmt.span, holds))


def compare(instance: Instance) -> int:
    """Hold both against each other in the first reachable states; how many steps there were."""
    stepper = CompiledStepper(instance, replace(instance.ir, properties=(), refinements=()))
    evaluator = IREvaluator(instance.ir, instance.universe)
    wanted_starts = evaluator.initial_states()
    if any(isinstance(one, Trap) for one in wanted_starts):
        with pytest.raises(CompiledCodeTrapped):
            assert stepper.initial
        return 0
    waiting = list(stepper.initial)
    seen = set[int]()
    steps = 0
    assert [stepper.unpack(one) for one in waiting] == wanted_starts
    while waiting and len(seen) < STATES:
        packed = waiting.pop(0)
        if packed in seen:
            continue
        seen.add(packed)
        state = stepper.unpack(packed)
        successors = evaluator.successors(state)
        for number, action in enumerate(instance.ir.actions):
            wanted = [one for one in successors if one.label.action == action.name]
            if any(isinstance(one.target, Trap) for one in wanted):
                with pytest.raises(CompiledCodeTrapped) as raised:
                    stepper.expand(packed, number)
                assert raised.value.of_step
                continue
            found: list[tuple[Label, State]] = []
            for target in stepper.expand(packed, number):
                label = stepper.label(number, target)
                waiting.append(stepper.arrive(target))
                found.append((label, stepper.unpack(waiting[-1])))
            assert found == [(replace(one.label, choices=()), one.target) for one in wanted]
            steps += len(found)
    return steps


@pytest.mark.slow
def test_its_steps_are_those_of_the_evaluator(instances: list[Instance]) -> None:
    assert sum(compare(instance) for instance in instances) > 1000


@pytest.mark.slow
def test_its_branches_are_those_that_the_evaluator_takes() -> None:
    for spec, parameters in ((Ring, {"members": 3}), (TwoPhaseCommitSystem, {"participants": 1})):
        instance = instantiate(spec, parameters)
        stepper = CompiledStepper(instance, replace(instance.ir, properties=(), refinements=()))
        watching = Watching(instance.ir, instance)
        waiting = list(stepper.initial)
        seen = set[int]()
        while waiting and len(seen) < STATES:
            packed = waiting.pop(0)
            if packed not in seen:
                seen.add(packed)
                watching.successors(stepper.unpack(packed))
                for number in range(len(instance.ir.actions)):
                    waiting += map(stepper.arrive, stepper.expand(packed, number))
        assert set(stepper.noted.branches) - set(stepper.branches_left()) == watching.arms
        assert watching.arms or spec is Ring


def test_a_spec_that_notes_its_steps_is_a_spec(instances: list[Instance]) -> None:
    for instance in instances:
        ir = noted(instance.ir).ir
        assert verify(replace(ir, refinements=(projection(instance.ir),))) == []
