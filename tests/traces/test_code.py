"""A trace as Python takes the same steps, and ends where the trace does."""

from __future__ import annotations

from typing import Any

import pytest

from quorate.api.catalog.registry import find
from quorate.benchmarks.agreement import instance_of
from quorate.checkers.specs.explorer import explore
from quorate.harness.conformance import walk
from quorate.language import Instance, UsageError, choose, choosing, instantiate
from quorate.language.schema.shape import flaws_of
from quorate.language.values.labels import Trap
from quorate.tests.language.feature_specs import SPECS
from quorate.tests.traces.support import VOTE, disagreement
from quorate.traces import TraceMeta
from quorate.traces.display.code import as_code

STEPS = 12


@pytest.mark.slow
def test_runs_of_all_kinds_of_specs_end_in_the_same_state() -> None:
    """Messages, choices, several starts, bags, sequences, options."""
    for spec, parameters in SPECS:
        flaws = tuple(name for name in flaws_of(spec) if name in parameters)
        given = {name: value for name, value in parameters.items() if name not in flaws}
        instance = instantiate(spec, given, flaws)
        if any(isinstance(one, Trap) for one in instance.evaluator().initial_states()):
            continue
        trace = walk(
            instance.evaluator(), instance.ir, TraceMeta(instance.name), steps=STEPS, seed=3
        )
        names: dict[str, Any] = {}
        exec(as_code(trace, instance), names)
        assert names["spec"]._state() == trace.states[-1]


@pytest.mark.slow
def test_it_ends_in_what_the_trace_claims() -> None:
    model = find("lock-service")
    instance, properties = instance_of(model, model.instance("K02-token-given-twice"))
    (violation,) = explore(instance, properties=properties).violations
    assert violation.trace is not None
    code = as_code(violation.trace, instance)
    assert "token_not_persisted=True" in code
    assert code.splitlines()[-1] == "# TokensAreGivenOnce is violated in the last state"
    exec(code, {})


def test_a_spec_without_a_class_cannot_be_called() -> None:
    with pytest.raises(ValueError, match="no class"):
        as_code(disagreement(), Instance.from_ir(VOTE))


def test_by_hand_choices_are_given_in_order() -> None:
    assert choose([1, 2]) == 1
    with choosing(2, 1):
        assert (choose([1, 2]), choose([1, 2])) == (2, 1)
        with pytest.raises(UsageError, match="nothing more"):
            choose([1])
    with choosing(3), pytest.raises(UsageError, match="choosing 3"):
        choose([1])
