"""Clauses say what the formulas say that they were made from."""

from __future__ import annotations

import pytest
import z3

from quorate.checkers.specs.symbolic.prove.clauses import MOST, clauses
from quorate.checkers.specs.symbolic.prove.fragment import obstacle

NODE = z3.DeclareSort("node")
BALLOT = z3.DeclareSort("ballot")
COLOUR, _ = z3.EnumSort("colour", ["red", "blue"])
X, Y = z3.Consts("x y", NODE)
B = z3.Const("b", BALLOT)
C = z3.Const("c", COLOUR)
P = z3.Function("p", NODE, z3.BoolSort())
Q = z3.Function("q", NODE, BALLOT, z3.BoolSort())
R = z3.Function("r", NODE, COLOUR, z3.BoolSort())
A = z3.Bool("a")

EVERY_P = z3.ForAll([X], P(X))
SOME_Q = z3.Exists([B], Q(X, B))


@pytest.mark.parametrize(
    ("formula", "count"),
    [
        (z3.And(A, z3.And(P(X), z3.Not(A))), 3),
        (z3.ForAll([X], z3.And(P(X), z3.ForAll([B], Q(X, B)))), 2),
        (z3.Or(A, z3.And(P(X), P(Y)), z3.And(P(Y), EVERY_P)), 4),
        # The same quantifier twice: for all x and y, not for all x.
        (z3.Or(EVERY_P, z3.ForAll([X], z3.Not(P(X)))), 1),
        (z3.ForAll([X], z3.Or(z3.Not(P(X)), SOME_Q)), 1),
        (z3.BoolVal(True), 0),
    ],
)
def test_clauses_say_the_same(formula: z3.BoolRef, count: int) -> None:
    found = clauses([formula])
    assert len(found) == count
    assert not any(z3.is_and(clause) for clause in found)
    solver = z3.Solver()
    solver.add(z3.And(found) != formula)
    assert solver.check() == z3.unsat


def test_an_or_of_many_ands_stays_short() -> None:
    bits = z3.Bools(" ".join(f"b{number}" for number in range(40)))
    formula = z3.Or([z3.And(bits[place], bits[place + 1]) for place in range(0, 40, 2)])
    found = clauses([formula])
    assert len(found) <= MOST
    solver = z3.Solver()
    solver.add(z3.And(found) != formula)
    assert solver.check() == z3.unsat


def test_a_circle_of_sorts_is_an_obstacle() -> None:
    later = z3.ForAll([X], SOME_Q)
    back = z3.ForAll([B], z3.Exists([X], Q(X, B)))
    assert obstacle(clauses([later])) == []
    circle = obstacle(clauses([later, back]))
    assert {step.words for step in circle} == {
        "for every x (node) there is some b (ballot)",
        "for every b (ballot) there is some x (node)",
    }


def test_what_depends_on_nothing_or_is_finite_is_no_obstacle() -> None:
    alone = z3.ForAll([X, B], z3.Or(Q(X, B), z3.Exists([Y], P(Y))))
    finite = [
        z3.ForAll([X], z3.Exists([C], R(X, C))),
        z3.ForAll([C], z3.Exists([X], R(X, C))),
    ]
    assert obstacle(clauses([alone, *finite])) == []
