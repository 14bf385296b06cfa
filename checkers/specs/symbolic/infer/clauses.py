"""Candidate invariants: the shortest clauses that hold in all sampled states.

A candidate is a disjunction of literals, universally quantified over a few variables. Only minimal
clauses are kept, since a clause implies every longer one that contains it.
"""

from __future__ import annotations

import functools
import itertools
import operator
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from quorate.support.limits import Deadline

from .patterns import InvariantGrammar
from .truth import ClauseLiteral, TruthTable

MOST_IN_CLAUSE = 6
"""The most variables, and the most literals, that a clause may be given."""


@dataclass(frozen=True)
class CandidateClause:
    """For all values of the variables, some literal is true. Variables are given by their range.

    The literals are in order, so that clauses that are the same are equal.
    """

    variables: tuple[str, ...]
    literals: tuple[ClauseLiteral, ...]

    @property
    def cost(self) -> tuple[int, int]:
        """Literals and variables: of clauses that do the same, the one with the least is best."""
        return len(self.literals), len(self.variables)


@dataclass(frozen=True)
class ClauseTemplate:
    """The shape of candidates: the maximum number of `variables` and `literals` in a clause."""

    variables: int = 3
    literals: int = 3

    def larger(self, *, quantified: bool) -> ClauseTemplate:
        """The next larger shape. More variables are of use only if some can be `quantified`."""
        usual = ClauseTemplate()
        if self.variables < usual.variables or self.literals < usual.literals:
            variables = max(self.variables, usual.variables)
            return ClauseTemplate(variables, max(self.literals, usual.literals))
        if quantified and self.variables <= self.literals:
            return ClauseTemplate(self.variables + 1, self.literals)
        return ClauseTemplate(self.variables, self.literals + 1)

    def __str__(self) -> str:
        return f"--variables {self.variables} --literals {self.literals}"


def candidates(
    seen: Sequence[TruthTable], template: ClauseTemplate, deadline: Deadline
) -> list[CandidateClause]:
    """The minimal clauses that are true in all states.

    `seen` are states of instances of different sizes. The simplest clauses come first. Raises
    LimitReached.
    """
    found: dict[CandidateClause, None] = {}
    ranges = list(seen[0].grammar.ranges)
    # What needs fewer variables is among what can be said with more.
    number = template.variables if ranges else 0
    for variables in itertools.combinations_with_replacement(ranges, number):
        everywhere = (1 << sum(truth.size(variables) for truth in seen)) - 1
        sizes = range(1, template.literals + 1)
        for chosen in _covering(_falses(seen, variables, deadline), everywhere, sizes, deadline):
            found[_named(variables, chosen)] = None
    return sorted(found, key=lambda clause: (clause.cost, clause.literals))


def weaker(
    truth: TruthTable,
    clauses: Iterable[CandidateClause],
    template: ClauseTemplate,
    deadline: Deadline,
) -> list[CandidateClause]:
    """Extend refuted clauses with literals until they hold in all states.

    So a clause that says too much makes room for what it had kept out of the candidates. Raises
    LimitReached.
    """
    found: dict[CandidateClause, None] = {}
    falses: dict[tuple[str, ...], dict[ClauseLiteral, int]] = {}
    ranges = list(truth.grammar.ranges)
    for clause in clauses:
        sizes = range(1, template.literals - len(clause.literals) + 1)
        free = template.variables - len(clause.variables)
        for more in itertools.combinations_with_replacement(ranges, free if sizes else 0):
            variables = (*clause.variables, *more)
            if variables not in falses:
                falses[variables] = _falses((truth,), variables, deadline)
            known = falses[variables]
            # `known` has `a == b` in one order only, and a clause may have it in the other.
            masks = (_false_mask(truth, literal, variables) for literal in clause.literals)
            false = functools.reduce(operator.and_, masks)
            others = {one: at for one, at in known.items() if one.negated not in clause.literals}
            for chosen in _covering(others, false, sizes, deadline):
                found[_named(variables, (*clause.literals, *chosen))] = None
    return list(found)


def failing(truth: TruthTable, clauses: Sequence[CandidateClause]) -> list[bool]:
    """The clauses that are false in at least one of the states."""
    falses: dict[tuple[tuple[str, ...], ClauseLiteral], int] = {}
    found = []
    for clause in clauses:
        together = -1
        for literal in clause.literals:
            key = clause.variables, literal
            if key not in falses:
                falses[key] = _false_mask(truth, literal, clause.variables)
            together &= falses[key]
        found.append(together != 0)
    return found


def _false_mask(truth: TruthTable, literal: ClauseLiteral, variables: tuple[str, ...]) -> int:
    """The bit mask where one literal is false."""
    whole = (1 << truth.size(variables)) - 1
    true = truth.over(literal, variables)
    return whole ^ true if literal.positive else true


def _atoms(grammar: InvariantGrammar, variables: tuple[str, ...]) -> Iterator[ClauseLiteral]:
    """The patterns, their holes filled with the variables in every way that says something."""
    for number, pattern in enumerate(grammar.patterns):
        places = [[p for p, one in enumerate(variables) if one == hole] for hole in pattern.holes]
        for at in itertools.product(*places):
            of_itself = pattern.of_variables and at[0] == at[1]
            if not of_itself and not (pattern.symmetric and at[0] > at[1]):
                yield ClauseLiteral(number, at, True)


def _falses(
    seen: Sequence[TruthTable], variables: tuple[str, ...], deadline: Deadline
) -> dict[ClauseLiteral, int]:
    """The bit mask where each literal is false. Quorum literals are never negated."""
    whole = (1 << sum(truth.size(variables) for truth in seen)) - 1
    grammar = seen[0].grammar
    found = {}
    for atom in _atoms(grammar, variables):
        deadline.check()
        true = 0
        for truth in seen:
            true = true << truth.size(variables) | truth.over(atom, variables)
        found[atom] = whole ^ true
        if not grammar.patterns[atom.pattern].of_quorum:
            found[atom.negated] = true
    return found


def _covering(
    falses: Mapping[ClauseLiteral, int], false: int, sizes: Iterable[int], deadline: Deadline
) -> Iterator[tuple[ClauseLiteral, ...]]:
    """Minimal choices of literals of which one is true wherever `false` has a bit."""
    known = [(literal, false & other) for literal, other in falses.items()]
    known = [(literal, other) for literal, other in known if other != false]  # else of no use
    opposite = {literal.negated: place for place, (literal, _) in enumerate(known)}
    opposites = [opposite.get(literal) for literal, _ in known]
    found: set[tuple[int, ...]] = set()
    covers = _CoverSearch([other for _, other in known])

    def extend(chosen: tuple[int, ...], false: int, missing: int) -> Iterator[tuple[int, ...]]:
        deadline.check()
        first = chosen[-1] + 1 if chosen else 0
        for place in range(first, len(known)) if missing > 1 else covers.alone(false, first):
            if opposites[place] in chosen:
                continue  # one or the other is true of anything
            if missing == 1:
                yield (*chosen, place)
            elif both := false & known[place][1]:
                yield from extend((*chosen, place), both, missing - 1)

    for size in sizes:
        fresh = [chosen for chosen in extend((), false, size) if not _has_less(chosen, found)]
        found.update(fresh)
        for chosen in fresh:
            yield tuple(known[place][0] for place in chosen)


class _CoverSearch:
    """Finds single literals that are true at given bits. `falses` has where each is false.

    The masks are long, so few are tried: a bit that refutes one literal rules out all the others
    that are false there.
    """

    def __init__(self, falses: Sequence[int]) -> None:
        self._falses = falses
        size = max(map(int.bit_length, falses), default=0) // 8 + 1
        self._bytes = [false.to_bytes(size, "little") for false in falses]
        self._false_at: dict[int, int] = {}

    def alone(self, wanted: int, first: int) -> Iterator[int]:
        """The places, from `first` on, of the literals that are true at all wanted bits."""
        left = (1 << len(self._falses)) - (1 << first)
        while left:
            place = (left & -left).bit_length() - 1
            if both := wanted & self._falses[place]:
                left &= ~self._refuted_by(both.bit_length() - 1)
            else:
                left ^= 1 << place
                yield place

    def _refuted_by(self, bit: int) -> int:
        """The places of the literals that are false at a bit, as a mask."""
        if bit not in self._false_at:
            byte, shift = divmod(bit, 8)
            digits = (false[byte] >> shift & 1 for false in self._bytes)
            self._false_at[bit] = sum(digit << place for place, digit in enumerate(digits))
        return self._false_at[bit]


def _has_less(chosen: tuple[int, ...], found: set[tuple[int, ...]]) -> bool:
    """True if a proper subset of the choice has already been found."""
    subsets = (itertools.combinations(chosen, size) for size in range(1, len(chosen)))
    return any(not found.isdisjoint(some) for some in subsets)


def _named(variables: tuple[str, ...], literals: Sequence[ClauseLiteral]) -> CandidateClause:
    """A clause with the variables that it uses, numbered in one way of all that say the same."""
    used = sorted({place for literal in literals for place in literal.at})
    options = []
    for order in itertools.permutations(used):
        ranges = tuple(variables[place] for place in order)
        if ranges == tuple(sorted(ranges)):
            new = {place: number for number, place in enumerate(order)}
            moved = sorted(
                (one.pattern, tuple(new[place] for place in one.at), one.positive)
                for one in literals
            )
            options.append((ranges, moved))
    ranges, moved = min(options)
    return CandidateClause(ranges, tuple(ClauseLiteral(*one) for one in moved))
