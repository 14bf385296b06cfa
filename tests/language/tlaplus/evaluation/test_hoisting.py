r"""Long loops of `\E` that are skipped, since a conjunct is false for all their values."""

from dataclasses import replace

import pytest

from quorate.language.tlaplus.evaluation.errors import EvaluationError
from quorate.language.tlaplus.evaluation.evaluator import Evaluator

DEFINITIONS = r"""
Send(from, range) == x = from /\ range[1] > 0 /\ x' = range[2] /\ UNCHANGED y
Late(n) == n > 0 /\ LET next == n + 1 IN x' = next /\ y' = y
Either(A) == \E n \in 1..50 : A /\ n = 7 /\ y' = n
"""
ENDLESS = r"\E b, e \in 1..99999 : "  # The evaluator would give this loop up as too large.


@pytest.fixture(scope="module")
def module(module_with):
    return module_with(DEFINITIONS)


def targets(module, text):
    return [after for _, after in Evaluator(module).steps(module.term_of(text))((1, 2))]


def allows(module, text, after):
    return Evaluator(module).predicate(module.term_of(text))((1, 2), after)


def test_a_false_first_guard_skips_the_loop(module):
    assert targets(module, ENDLESS + "Send(0, <<b, e>>)") == []


def test_any_false_conjunct_skips_the_loop_in_a_given_step(module):
    assert not allows(module, ENDLESS + "Late(b + e)", (3, 3))
    assert not allows(module, ENDLESS + r"\E k \in {b} : Late(k + e)", (3, 3))


def test_a_true_guard_changes_nothing(module):
    found = targets(module, r"\E e \in 1..40 : Send(1, <<1, e>>)")
    assert found == [(e, 2) for e in range(1, 41)]
    assert allows(module, r"\E n \in 1..40 : Late(n)", (41, 2))
    assert targets(module, "Either(x' = 5)") == [(5, 7)]


@pytest.mark.parametrize("body", [r"1 \div (9 - n) = 1 /\ x = 0", r"1 \div (x - 1) = 1 /\ n = 0"])
def test_no_failure_of_an_action_is_hidden(module, body):
    with pytest.raises(EvaluationError):
        targets(module, rf"\E n \in 1..40 : {body} /\ UNCHANGED <<x, y>>")


def test_no_assertion_is_hidden_in_a_given_step(module):
    with pytest.raises(EvaluationError):
        allows(module, r"""\E n \in 1..40 : Assert(n < 9, "large") /\ y' = y""", (1, 3))


def test_a_guard_that_fails_only_out_of_turn_is_ignored(module):
    assert not allows(module, r"\E n \in 1..40 : n = 0 /\ y' = 1 \div (x - 1)", (1, 2))


def test_a_conjunct_that_prints_is_evaluated_once_for_each_value(module):
    lines = []
    term = module.term_of(r"\E n \in 1..40 : PrintT(x) /\ x' = n /\ y' = y")
    list(Evaluator(replace(module, output=lines.append)).steps(term)((1, 2)))
    assert lines == ["1"] * 40
