"""In a simulation, the rules derive the history that the built-in adapters keep by hand."""

from __future__ import annotations

from copy import deepcopy

import pytest

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.harness.sessions import InProcess
from quorate.harness.simulation import Faults, session_of, simulate


class Recorder:
    def __init__(self, variables):
        self.variables = variables
        self.states = []

    def begin(self, now, before, universe):
        self.now = now

    def judge(self, changes):
        self.states.append(deepcopy(self.now))


@pytest.mark.parametrize(
    ("name", "hidden"), [("raft", ["elected", "up"]), ("paxos-system", ["requested", "up"])]
)
def test_derived_variables_have_the_values_that_the_adapter_would_show(name, hidden):
    model = find(name)
    instance = build(model, {**model.instances[0].parameters, "max_crashes": 1}, ())
    adapter = model.adapter(next(iter(model.adapters)))

    class Hiding(session_of(adapter)):
        def project(self, wanted=None):
            return {
                key: value for key, value in super().project(wanted).items() if key not in hidden
            }

        def state(self):  # With this method, a simulation reads `project`, and not the shares.
            return super().state()

    def states_of(code):
        watch = Recorder(hidden)
        simulate(instance, code, seed=1, events=200, faults=Faults(crash=0.05), watch=watch)
        return watch.states

    kept = states_of(adapter)
    assert states_of(InProcess(Hiding)) == kept
    assert all(len({repr(state[variable]) for state in kept}) > 1 for variable in hidden)
