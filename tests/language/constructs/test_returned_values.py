"""An action may return a value. It is dropped, but its effects and failures count."""

from __future__ import annotations

from textwrap import indent

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.second_opinion.verdict import under_python
from quorate.checkers.specs.symbolic.bmc import search
from quorate.language import SpecErrors
from quorate.language.base.diagnostics import Code
from quorate.language.cpython_fallback import under_cpython
from quorate.tests.generated.plain_lists import assert_as_python, instance
from quorate.tests.generated.sources import instance_of, loaded

PICKING = """
from quorate.language import *
class Generated(Spec):
    nodes: Nodes = parameter()
    free: set[int] = {{1, 2}}
    asked: bool = False
    def pick(self):
        self.asked = True
        return next(x for x in self.free if x > 0)
    @action
    def ask(self):
        self.asked = not self.asked
{}
    @invariant
    def kept(self):
        return len(self.free) == 2
"""


@pytest.mark.slow
def test_a_returned_value_has_its_effects_and_failures() -> None:
    assert_as_python(
        [
            "return self.xs[i]",
            "return self.xs[i] * 0",
            "return 6 // i",
            "return self.xs.pop(i)",
            "return self.xs.pop() if i > 0 else None",
            "return i > 0 or self.xs[9]",
            "return self.xs.pop(), self.xs.pop(i)",
            "if i == 1:\n return 'early'\nself.xs[0] = i\nreturn 3",
            "for x in list(self.xs):\n if x == i:\n  return x\n self.xs[0] += 1",
            "try:\n return self.xs[i]\nexcept IndexError:\n return self.xs.pop()",
        ]
    )


@pytest.mark.slow
def test_engines_report_the_failure_of_a_returned_value() -> None:
    made = instance(["return 6 // i"])
    for result in (explore(made, once=True), search(made, max_depth=2)):
        assert result.verdict is Verdict.ERROR
        assert "division by zero" in result.violations[0].message


@pytest.mark.parametrize(
    "body",
    [
        "return next(x for x in self.free if x > 0)",
        "best = min(self.free, key=lambda x: 0)\nreturn best",
        "return self.pick()",
    ],
)
def test_a_tie_that_may_decide_only_the_value_is_left_to_cpython(body: str) -> None:
    source = PICKING.format(indent(body, " " * 8))
    with pytest.raises(SpecErrors) as refused:
        instance_of(source)
    assert [one.code for one in refused.value.diagnostics] == [Code.ORDER]
    with loaded(source) as spec:
        assert under_python(under_cpython(spec, {"nodes": 1})).verdict is Verdict.HOLDS


def test_an_action_without_a_value_keeps_its_check_for_a_tie() -> None:
    assert instance_of(PICKING.format("        self.pick()")).ir.actions
