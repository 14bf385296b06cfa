"""A fairness is compiled even if one of its branches leaves a variable open."""

import pytest

from quorate import api
from quorate.checkers.result import Verdict

COUNTER = r"""---- MODULE Counter ----
EXTENDS Naturals
VARIABLES x, y
Up == x < 3 /\ x' = x + 1 /\ y' = 1 - y
Fair == IF x + y = ODD THEN x' = x + 1 ELSE Up
Spec == x = 0 /\ y = 0 /\ [][Up]_<<x, y>> /\ WF_SUBSCRIPT(Fair)
Ends == <>(x = 3)
====
"""


@pytest.mark.parametrize(
    ("odd", "subscript", "is_compiled"), [(1, "x", True), (1, "<<x, y>>", True), (0, "x", False)]
)
def test_the_evaluator_takes_over_only_if_that_branch_is_reached(
    tmp_path, monkeypatch, odd, subscript, is_compiled
):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    text = COUNTER.replace("ODD", str(odd)).replace("SUBSCRIPT", subscript)
    (tmp_path / "Counter.tla").write_text(text)
    (tmp_path / "Counter.cfg").write_text("SPECIFICATION Spec PROPERTY Ends CHECK_DEADLOCK FALSE")
    result = api.check("Counter.tla", workers=1).evidence.result
    assert result.verdict is Verdict.HOLDS
    assert bool(result.compilation.refusal) is not is_compiled
