"""Temporal formulas in the IR: their text, their rules and their atoms."""

import pytest

from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.ir.text.printer import print_ir
from quorate.language.ir.verifier import verify
from quorate.language.ltl.runs import Run
from quorate.tests.language.ir.parser import parse_ir

SPEC = """(spec dial (variable x (int 0 2) (coerce :(int 0 2) 0))
  (assumed moves temporal (atom action () #true) (formula (eventually (is action 0 0))) #true)
  (property stays temporal
    (atom predicate ((n (int 0 2))) (eq self.x n)) (atom action () (lt after.x self.x))
    (formula (always (or (not predicate 0 2) (always (not action 1 0))))) #true))"""


def test_a_formula_is_printed_and_read_again():
    spec = parse_ir(SPEC)
    assert not verify(spec)
    assert parse_ir(print_ir(spec)) == spec


@pytest.mark.parametrize(
    ("literal", "problem"),
    [
        ("(not action 2 0)", "there is no atom 2"),
        ("(not action 0 0)", "atom 0 is no action"),
        ("(is action 1 0)", "steps that change nothing"),
    ],
)
def test_a_wrong_literal_is_named(literal, problem):
    (found,) = verify(parse_ir(SPEC.replace("(not action 1 0)", literal)))
    assert problem in str(found)


@pytest.mark.parametrize(("values", "is_refuted"), [((0, 2, 1), True), ((0, 1, 0, 2), False)])
def test_the_evaluator_gives_atoms_their_values(values, is_refuted):
    evaluator = IREvaluator(parse_ir(SPEC))
    run = Run([(x,) for x in values], None, evaluator.atom_holds)
    assert run.refutes(evaluator.formula_of("stays", ())) is is_refuted
