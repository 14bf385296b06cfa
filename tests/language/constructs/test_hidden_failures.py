"""An exception is found though an order or a false guard could hide it, and is named well."""

from __future__ import annotations

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.symbolic.bmc import search
from quorate.language.ir.text.printer import print_ir
from quorate.language.ir.verifier import verify
from quorate.tests.generated.plain_lists import first_steps, instance
from quorate.tests.language.ir.parser import parse_ir

SEARCHES = [
    "t = any(6 // (x - i) for x in S)",
    "t = all(self.xs[x % 4 + i] < 0 for x in S)",
    "d = {1: 1, 8: 1, i: 0}; t = any(d[x] for x in S)",
    "t = any(max(self.xs[x % 4 + i:]) >= 0 for x in S)",
    "t = any(6 // (y - i) for x in S for y in [x, 3])",
    "t = any(6 // (x + y - i) for y in [0, 2] for x in S)",
    "t = -6 in (6 // (x - i) for x in S)",
    "for x in S:\n if 6 // (x - i): return",
    "for x in S:\n y = x - i\n require(6 // y > 0)\n self.xs[0] = 1",
]


def failing(body: str) -> dict[str, str]:
    """The message of the trap for each argument that has one."""
    made = instance([body])
    assert not verify(made.ir)
    reference = made.reference()
    assert first_steps(reference) == first_steps(made.evaluator())
    steps = made.evaluator().successors(reference.initial_states()[0])
    return {str(one.label): one.target.message for one in steps if hasattr(one.target, "message")}


@pytest.mark.slow
@pytest.mark.parametrize("body", SEARCHES)
def test_a_search_over_a_set_fails_if_it_does_in_some_order(body: str) -> None:
    orders = [
        set(failing(body.replace("S", one))) for one in ("[1, 2, 8]", "[2, 8, 1]", "[8, 1, 2]")
    ]
    assert set(failing(body.replace("S", "self.ss"))) == set().union(*orders) != orders[0]


@pytest.mark.slow
def test_engines_report_a_failure_that_the_reference_does_not_meet() -> None:
    made = instance(["require(any(6 // (x - 2) for x in self.ss))"])
    for result in (explore(made, once=True), search(made, max_depth=2)):
        assert result.verdict is Verdict.ERROR
        assert "order of a set" in result.violations[0].message


def test_a_disabled_action_stays_only_if_it_can_fail_first() -> None:
    assert len(failing("t = self.xs[i]; require(False)")) == 1
    assert len(failing("self.ss.remove(i); require(len(self.nodes) > 5)")) == 5
    assert not instance(["require(self.xs); t = self.xs[0]; require(False)"]).ir.actions


@pytest.mark.slow
@pytest.mark.parametrize("whole", ["self.rows.pop()", "sorted(self.xs)", "[{1: 2}][0]"])
def test_a_trap_names_the_authors_expression(whole: str) -> None:
    (message,) = set(failing(f"t = {whole}[i]").values())
    assert message.startswith(f"`{whole}` has no")


def test_the_family_of_a_dict_survives_printing() -> None:
    bodies = "t = len(collections.Counter(self.xs))", "d = defaultdict(set); d[i].add(1)"
    ir = instance(bodies).ir
    assert parse_ir(print_ir(ir)) == ir
