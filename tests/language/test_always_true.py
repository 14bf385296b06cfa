"""A claim whose result cannot be false is an error."""

import pytest

from quorate.language import Spec, action, invariant
from quorate.language.cpython.rules import is_always_true
from quorate.language.cpython.semantics import CPythonSemantics
from quorate.language.cpython_fallback import machine_of
from quorate.language.values.labels import Trapped


class Counter(Spec):
    count: int = 5

    @action
    def rest(self) -> None: ...

    @invariant
    def with_reason(self):
        return self.count < 2, "too large"


def test_a_claim_that_returns_its_truth_with_a_reason_has_no_value():
    semantics = CPythonSemantics(machine_of(Counter, {}, ()))
    (state,) = semantics.initial_states()
    with pytest.raises(Trapped, match="returns a tuple, which is always true"):
        semantics.holds("with_reason", state)


@pytest.mark.parametrize("result", [True, False, None, (), (1, 2), [False]])
def test_other_results_count_by_their_truth(result):
    assert not is_always_true(result)
