"""The runs that tell bounded parts from growing ones."""

import pytest

from quorate.checkers.specs.boundedness import plain_engine_of, unbounded
from quorate.checkers.specs.growth import growing_parts
from quorate.language.cpython_fallback import under_cpython
from quorate.support.limits import Deadline, LimitReached
from quorate.tests.generated.sources import loaded

CLOCK = growing_parts([[{"clock": n} for n in range(end)] for end in (3, 5, 7)])
WIDE = """
from quorate.language import *
class Generated(Spec):
    clock: int = 0
    @{role}
    def jump(self):
        self.clock += choose(range(100))
    @action
    def tick(self):
        self.clock += 1
"""


class AfterTenSteps(Deadline):
    def __init__(self):
        super().__init__()
        self.steps = []

    def check(self):
        if len(self.steps) >= 10:
            raise LimitReached


@pytest.mark.parametrize("role", ["action", "start"])
def test_the_runs_end_within_a_state_and_leave_the_machine_usable(role):
    deadline = AfterTenSteps()
    with loaded(WIDE.format(role=role)) as spec:
        instance = under_cpython(spec, {})
        machine = plain_engine_of(instance)
        machine.on_end = deadline.steps.append
        assert unbounded(CLOCK, machine, deadline) == CLOCK
        assert len(deadline.steps) == 10
        semantics = instance.reference()
        starts = semantics.initial_states()
        assert len({step.target for start in starts for step in semantics.successors(start)}) == 100


STOPPING = """
from quorate.language import *
class Generated(Spec):
    clock: int = 0
    @action
    def tick(self):
        require(self.clock != {last})
        self.clock += 1
"""


@pytest.mark.parametrize(("last", "is_bounded"), [(9, True), (4, True), (-1, False)])
def test_a_part_is_bounded_if_the_runs_cannot_make_it_grow(last, is_bounded):
    with loaded(STOPPING.format(last=last)) as spec:
        machine = plain_engine_of(under_cpython(spec, {}))
        assert unbounded(CLOCK, machine, Deadline()) == (() if is_bounded else CLOCK)
