r"""Automata for the runs that refute a formula, by the tableau of Couvreur (1999).

A state is the set of formulas that the rest of a run owes. A transition may postpone some `<>F`,
and a run is accepted unless it postpones one of them for ever. Conjuncts of the form
`<>[]p \/ []<>q`, such as `WF` and `SF`, add no states: they are conditions on a run's loop.

A letter has one bit for each atom that is true of a step, or of the state before it.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from operator import or_
from typing import Any, NamedTuple

from ..base.graphs import depth_first
from .formulas import (
    FALSE,
    Formula,
    Operator,
    all_of,
    any_of,
    atoms_of,
    negation,
    operands,
    subformulas,
    with_atoms,
)

MOST_TRANSITIONS = 100_000
"""The transitions that the tableau may try for one formula, which take less than a second."""


class AutomatonTooLarge(Exception):
    """The tableau has tried more than `MOST_TRANSITIONS`."""


class Transition(NamedTuple):
    """A transition on some letter, with one bit for each condition of acceptance.

    A loop is accepted if each bit that it `requests` is one that it `grants`.
    """

    target: int
    requests: int
    grants: int


class _Branch(NamedTuple):
    """A way to satisfy some formulas: bits of atoms, and bits of formulas."""

    true: int = 0
    false: int = 0
    owed: int = 0
    postponed: int = 0


class _Condition(NamedTuple):
    r"""`<>[]lasting \/ []<>recurring`, where neither has a temporal operator."""

    lasting: Formula
    recurring: Formula


@dataclass(frozen=True)
class _Assumed:
    """An atom within an assumption. So a state tells what the goal owes from what that does."""

    atom: Any


class Automata:
    """The automata of a claim. Each accepts some of the `assumed` runs that refute it.

    Raises AutomatonTooLarge.
    """

    def __init__(self, claim: Formula, assumed: Formula) -> None:
        self.atoms = atoms_of(claim) | atoms_of(assumed)
        self.bits = {atom: 1 << number for number, atom in enumerate(self.atoms)}
        tableau = _Tableau(self.bits | {_Assumed(atom): bit for atom, bit in self.bits.items()})
        assumed = with_atoms(assumed, _Assumed)
        goals = operands(Operator.OR, negation(claim))
        self.refuting = [Automaton(tableau, goal, assumed) for goal in goals]
        self.assumed = Automaton(tableau, all_of(()), assumed)


class Automaton:
    """Accepts the runs that satisfy both `goal` and `assumed`. A state is a number.

    The goal `is_finite` if each run that satisfies it has a finite part which shows that.
    It has at most `size` states, and `width` conditions of acceptance.
    """

    def __init__(self, tableau: _Tableau, goal: Formula, assumed: Formula) -> None:
        self._bits = tableau.bits
        self._conditions: list[_Condition] = []
        self.start = 0
        for conjunct in (*operands(Operator.AND, goal), *operands(Operator.AND, assumed)):
            if condition := _condition_of(conjunct):
                self._conditions.append(condition)
            else:
                self.start |= tableau.bit_of(conjunct)
        self.is_finite = _is_finite(goal)
        self._has_endless_goal = any(map(_condition_of, operands(Operator.AND, goal)))
        self._branches = tableau.reachable(self.start)
        self.size = len(self._branches)
        self.width = len(self._conditions) + tableau.count
        self._of_goal = tableau.known_bits(subformulas(goal))
        self._transitions = cache(self._found)

    def has_met_goal(self, state: int) -> bool:
        """True if the goal holds in every run that has led to a state."""
        return not (self._has_endless_goal or state & self._of_goal)

    def transitions(self, state: int, letter: int) -> list[Transition]:
        """The transitions on a letter, without those that owe more than another."""
        return self._transitions(state, letter)

    def _found(self, state: int, letter: int) -> list[Transition]:
        requests = grants = 0
        for number, condition in enumerate(self._conditions):
            requests |= (not self._is_true(condition.lasting, letter)) << number
            grants |= self._is_true(condition.recurring, letter) << number
        possible = {
            (branch.owed, branch.postponed)
            for branch in self._branches[state]
            if not (branch.true & ~letter or branch.false & letter)
        }
        least: list[tuple[int, int]] = []
        for owed, postponed in sorted(possible):  # A subset is a smaller number.
            if all(other & ~owed or later & ~postponed for other, later in least):
                least.append((owed, postponed))
        shift = len(self._conditions)
        return [
            Transition(owed, requests | postponed << shift, grants | ~postponed << shift)
            for owed, postponed in least
        ]

    def _is_true(self, formula: Formula, letter: int) -> bool:
        if formula.is_literal:
            return bool(letter & self._bits[formula.atom]) is not formula.is_negated
        quantifier = all if formula.operator is Operator.AND else any
        return quantifier(self._is_true(part, letter) for part in formula.parts)


def _is_finite(goal: Formula) -> bool:
    return all(part.operator is not Operator.ALWAYS for part in subformulas(goal))


def has_finite_goal(claim: Formula) -> bool:
    """True if one of the automata that refute a claim `is_finite`."""
    return any(map(_is_finite, operands(Operator.OR, negation(claim))))


def _condition_of(formula: Formula) -> _Condition | None:
    lasting = []
    recurring = []
    for disjunct in operands(Operator.OR, formula):
        if not (disjunct.is_temporal and disjunct.parts[0].is_temporal):
            return None
        (inner,) = disjunct.parts[0].parts
        if any(part.is_temporal for part in subformulas(inner)):
            return None
        if disjunct.operator is Operator.ALWAYS:
            recurring.append(inner)
        else:
            lasting.append(inner)
    if len(lasting) > 1:
        return None
    return _Condition(lasting[0] if lasting else FALSE, any_of(recurring))


class _Tableau:
    """Takes formulas apart into what they demand now, and what they leave to the next state."""

    def __init__(self, bits: Mapping[Any, int]) -> None:
        self.bits = bits
        self._formulas: dict[Formula, int] = {}
        self._by_bit: dict[int, Formula] = {}
        self._implied: dict[int, int] = {}
        """For the bit of each `[]F`, those of the conjuncts of F."""
        self._of = cache(self._expanded)
        self._of_state = cache(self._expanded_state)
        self._tried = 0

    @property
    def count(self) -> int:
        """The number of formulas that have a bit."""
        return len(self._formulas)

    def bit_of(self, formula: Formula) -> int:
        """The bit that stands for a formula in a state."""
        if formula not in self._formulas:
            bit = self._formulas[formula] = 1 << len(self._formulas)
            self._by_bit[bit] = formula
            if formula.operator is Operator.ALWAYS:
                self._implied[bit] = sum(map(self.bit_of, operands(Operator.AND, *formula.parts)))
        return self._formulas[formula]

    def known_bits(self, formulas: Iterable[Formula]) -> int:
        """The bits of those formulas that some state may have."""
        return sum({self._formulas.get(formula, 0) for formula in formulas})

    def reachable(self, start: int) -> dict[int, list[_Branch]]:
        """The branches of each state that some letters lead to."""
        states = depth_first([start], lambda state: {one.owed for one in self._of_state(state)})
        return {state: self._of_state(state) for state in states}

    def _expanded_state(self, state: int) -> list[_Branch]:
        branches = self._product([self._of(self._by_bit[bit]) for bit in _bits_in(state)])
        owed = {branch.owed for branch in branches}
        smaller = {formulas: self._without_implied(formulas) for formulas in owed}
        return [it._replace(owed=smaller[it.owed]) for it in branches]

    def _without_implied(self, owed: int) -> int:
        """`[]F` demands F in the next state anyway."""
        implied = 0
        for bit in _bits_in(owed):
            implied |= self._implied.get(bit, 0)
        return owed & ~implied

    def _expanded(self, formula: Formula) -> list[_Branch]:
        if formula.is_literal:
            bit = self.bits[formula.atom]
            return [_Branch(false=bit) if formula.is_negated else _Branch(true=bit)]
        parts = [self._of(part) for part in formula.parts]
        if formula.operator is Operator.AND:
            return self._product(parts)
        if formula.operator is Operator.OR:
            return [branch for part in parts for branch in part]
        bit = self.bit_of(formula)
        if formula.operator is Operator.ALWAYS:
            return self._product([*parts, [_Branch(owed=bit)]])
        return [*parts[0], _Branch(owed=bit, postponed=bit)]

    def _product(self, factors: Sequence[list[_Branch]]) -> list[_Branch]:
        branches = [_Branch()]
        for factor in factors:
            self._tried += len(branches) * len(factor)
            if self._tried > MOST_TRANSITIONS:
                raise AutomatonTooLarge
            both = (_Branch(*map(or_, first, second)) for first in branches for second in factor)
            branches = list(dict.fromkeys(it for it in both if not it.true & it.false))
        return branches


def _bits_in(mask: int) -> Iterable[int]:
    while mask:
        lowest = mask & -mask
        yield lowest
        mask ^= lowest
