"""The real coroutines confirm the translations of specs that are known to be right."""

import pytest

from quorate.checkers.specs.second_opinion.coroutines import CoroutineCrossCheck
from quorate.language.cpython_fallback import under_cpython
from quorate.tests.depth import when_deep
from quorate.tests.language.process import everyday, specs, test_states


@pytest.mark.slow
@pytest.mark.parametrize(
    "spec",
    [
        test_states.Aborts,
        test_states.Crashes,
        test_states.TwoStores,
        test_states.Watches,
        specs.Messages,
        *when_deep(specs.Failures, specs.Searches, specs.Loops, specs.Moments, specs.Overriding),
        *when_deep(specs.Expressions, specs.Pairs, everyday.OutboxProcess, everyday.SagaProcess),
    ],
)
def test_right_translations_are_confirmed(spec):
    machine = under_cpython(spec, {}).ir.semantics.machine
    opinion = CoroutineCrossCheck(machine).searched(float("inf"))
    assert (opinion.difference, opinion.whole, opinion.states > 3) == ("", True, True)
