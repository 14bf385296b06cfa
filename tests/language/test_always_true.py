"""A claim or a condition that cannot be false is an error."""

import pytest

from quorate import api
from quorate.language import Spec, action, invariant
from quorate.language.base.diagnostics import SpecErrors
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


STEP = """
from quorate.language import Spec, action, invariant, require, within


class Gauge(Spec):
    is_high: bool = False

    def is_low(self) -> bool:
        return not self.is_high

    @action
    def rise(self) -> None:
        {}
        self.is_high = True

    @invariant
    def is_sane(self) -> bool:
        return self.is_high or self.is_low()
"""


@pytest.mark.filterwarnings("ignore::SyntaxWarning")
@pytest.mark.parametrize(
    ("wrong", "right"),
    [
        ('assert (True, "why")', 'assert True, "why"'),
        ('require((self.is_low(), "why"))', 'require(self.is_low(), "why")'),
        ("within(self.is_low)", "within(self.is_low())"),
        ("require(self.is_low)", "require(self.is_low())"),
    ],
)
def test_a_condition_that_is_a_tuple_or_a_method_is_refused(tmp_path, wrong, right):
    (tmp_path / "wrong_gauge.py").write_text(STEP.format(wrong))
    (tmp_path / "right_gauge.py").write_text(STEP.format(right))
    with pytest.raises(SpecErrors, match="is always true"):
        api.check(tmp_path / "wrong_gauge.py", engine="python")
    assert api.check(tmp_path / "right_gauge.py", engine="python")
