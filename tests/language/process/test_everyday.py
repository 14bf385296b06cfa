"""A process behaves as the same spec with a program counter, in fewer lines."""

import inspect

import pytest

from quorate.language import instantiate
from quorate.language.declare.processes import ALL_ENDED
from quorate.tests.language.process import everyday


def steps(spec, shared):
    """The labelled steps, between states that are numbered in the order they are found."""
    instance = instantiate(spec)
    semantics = instance.evaluator()
    names = [one.name for one in instance.ir.variables]
    states = list(semantics.initial_states())
    found = []
    for state in states:
        assert all(semantics.holds(one.name, state) for one in instance.ir.properties)
        for step in sorted(semantics.successors(state), key=lambda one: str(one.label)):
            if step.label.action != ALL_ENDED:
                states += [step.target] * (step.target not in states)
                shown = [step.target[names.index(name)] for name in shared]
                found.append((states.index(state), step.label, states.index(step.target), shown))
    return found


def lines(spec):
    return len([line for line in inspect.getsource(spec).splitlines() if line.strip()])


@pytest.mark.parametrize("name", ["Outbox", "Saga", "Locking"])
def test_a_process_takes_the_same_steps_in_fewer_lines(name):
    base, process, counter = (getattr(everyday, name + end) for end in ("", "Process", "Counter"))
    shared = [one for one in inspect.get_annotations(base) if one not in ("clients", "orders")]
    found = steps(process, shared)
    assert len(found) > 30
    assert found == steps(counter, shared)
    assert lines(process) < 0.75 * lines(counter)
