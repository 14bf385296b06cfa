"""Finds a short clause that is true in all sampled states, and false in a given one.

Bind the variables in the given state. Each atom then gives one literal that is false there, and a
sample with a binding of its own needs one of those in which it differs. So a clause is a hitting
set of these differences. There are too many to list: a guess is tested on the truth tables, and the
sample that refutes it, chosen to differ as little as possible, is added (implicit hitting sets).

The binding may give different values to all variables. If a clause is false where two are equal,
then so is the clause with one variable for both, which is true wherever the first is.
"""

from __future__ import annotations

import heapq
import itertools
import math
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import cache

from quorate.language.values.core import State
from quorate.support.limits import Deadline

from .atoms import AtomGrammar, ClauseLiteral, Positions, Tier
from .clauses import CandidateClause, ClauseTemplate, atoms_over, clause_of, is_minimal
from .truth import TruthTable

MOST_BINDINGS = 2000
"""Bindings of the variables of a clause."""
_NEAREST = 100
"""Known samples with which the search for one clause begins."""


class ClauseSeparator:
    """Looks for clauses that hold in the tables, which are of one spec in several sizes."""

    def __init__(self, seen: Sequence[TruthTable]) -> None:
        self._seen = seen
        self._prefixes: dict[tuple[tuple[str, ...], Tier], _Prefix] = {}
        self._ranges = cache(self._choices_of_ranges)

    def forget(self) -> None:
        """Drop what is known of the samples, after some have left the tables."""
        for prefix in self._prefixes.values():
            prefix.rows.clear()
            prefix.in_vain.clear()

    def excluding(
        self,
        size: int,
        state: State,
        templates: Sequence[ClauseTemplate],
        banned: Collection[CandidateClause],
        deadline: Deadline,
    ) -> Iterator[CandidateClause]:
        """Clauses that are false in a state, by template and then the shortest first."""
        grammar = self._seen[size].grammar
        target = TruthTable(grammar, [state])
        rows: dict[_Prefix, list[int]] = {}
        for template in templates:
            shapes = itertools.product(
                range(1, template.literals + 1), range(template.variables + 1)
            )
            for literals, count in shapes:
                for variables in self._ranges(size, count, template.tier):
                    prefix = self._prefix(variables, template.tier)
                    if prefix not in rows:
                        rows[prefix] = prefix.rows_of(size, target)
                    for row in rows[prefix]:
                        yield from prefix.clauses(row, literals, banned, deadline)

    def _prefix(self, variables: tuple[str, ...], tier: Tier) -> _Prefix:
        if (variables, tier) not in self._prefixes:
            self._prefixes[variables, tier] = _Prefix(self._seen, variables, tier)
        return self._prefixes[variables, tier]

    def _choices_of_ranges(self, size: int, count: int, tier: Tier) -> list[tuple[str, ...]]:
        """The choices of ranges for some variables that can all have different values."""
        grammar = self._seen[size].grammar
        patterns = grammar.patterns[: grammar.patterns_up_to(tier)]
        used = {name for one in patterns if not one.of_variables for name in one.holes}
        lengths = {name: len(them) for name, them in grammar.values.items() if name in used}
        return [
            variables
            for variables in itertools.combinations_with_replacement(lengths, count)
            if all(times <= lengths[name] for name, times in Counter(variables).items())
            and math.prod(map(lengths.__getitem__, variables)) <= MOST_BINDINGS
        ]


class _Grounding:
    """The ground atoms of some atoms in one size, by binding and by atom, computed on demand."""

    def __init__(
        self, grammar: AtomGrammar, variables: tuple[str, ...], atoms: Sequence[ClauseLiteral]
    ) -> None:
        self._grammar = grammar
        self._atoms = atoms
        # Samples that are near a target mostly bind different values, as the target does.
        self.bindings = sorted(
            grammar.bindings(variables), key=lambda one: -len(set(zip(variables, one, strict=True)))
        )
        self.at = cache(self._at)
        self.of = cache(self._of)
        # Most atoms share their holes and variables with others, and differ by an offset.
        self._kinds: dict[tuple[tuple[str, ...], Positions], ClauseLiteral] = {}
        self._of_kind = [
            self._kinds.setdefault((grammar.patterns[one.pattern].holes, one.at), one)
            for one in atoms
        ]

    def _at(self, binding: Positions) -> list[int]:
        """The ground atom of each atom."""
        offsets = self._grammar.offsets
        within = {
            id(one): self._grammar.ground(one, binding) - offsets[one.pattern]
            for one in self._kinds.values()
        }
        pairs = zip(self._atoms, self._of_kind, strict=True)
        return [offsets[it.pattern] + within[id(of)] for it, of in pairs]

    def _of(self, atom: int) -> list[int]:
        """The ground atom for each binding."""
        literal = self._atoms[atom]
        return [self._grammar.ground(literal, one) for one in self.bindings]


class _Prefix:
    """The atoms over some variables. A row has a bit for each, in one state under one binding.

    `rows` are those of samples that have refuted a guess. `in_vain` has, for the row of a target,
    the number of literals that is not enough. A clause has at most one of the `compound` atoms,
    since several of them fit almost any samples by chance.
    """

    def __init__(self, seen: Sequence[TruthTable], variables: tuple[str, ...], tier: Tier) -> None:
        self.seen = seen
        self.variables = variables
        self.tier = tier
        self.atoms = atoms_over(seen[0].grammar, variables, tier)
        self.rows: list[int] = []
        self.in_vain: dict[int, int] = {}
        self._groundings = [_Grounding(truth.grammar, variables, self.atoms) for truth in seen]
        self._masks = [truth.masks(tier) for truth in seen]
        patterns = seen[0].grammar.patterns
        self._positive_only = _row(patterns[one.pattern].positive_only for one in self.atoms)
        self.compound = _row(patterns[one.pattern].is_compound for one in self.atoms)
        self._undefined = 0, 0  # the number of such patterns, and their atoms

    def rows_of(self, size: int, target: TruthTable) -> list[int]:
        """The rows of one state, for the bindings with increasing values in each range."""
        masks = target.masks(self.tier)
        grounding = self._groundings[size]
        choices = (
            itertools.combinations(range(len(target.grammar.values[name])), len(list(same)))
            for name, same in itertools.groupby(self.variables)
        )
        bindings = (sum(parts, ()) for parts in itertools.product(*choices))
        rows = (_row(map(masks.__getitem__, grounding.at(binding))) for binding in bindings)
        return list(dict.fromkeys(rows))

    def clauses(
        self, target: int, literals: int, banned: Collection[CandidateClause], deadline: Deadline
    ) -> Iterator[CandidateClause]:
        """Clauses that are false in a row. The next is asked for if one has an undefined atom."""
        while self.in_vain.get(target, 0) < literals:
            allowed = ((1 << len(self.atoms)) - 1) & ~(self._positive_only & target)
            search = _HittingSetSearch(self, target, banned, deadline)
            found = search.within(allowed & ~self._undefined_atoms(), literals)
            if found is None:
                self.in_vain[target] = literals
            else:
                yield found

    def _undefined_atoms(self) -> int:
        grammar = self.seen[0].grammar
        undefined = grammar.undefined
        if self._undefined[0] != len(undefined):
            parts = (grammar.parts_of(atom.pattern) for atom in self.atoms)
            self._undefined = len(undefined), _row(not undefined.isdisjoint(it) for it in parts)
        return self._undefined[1]

    def refuting(self, target: int, chosen: Sequence[int]) -> int | None:
        """The atoms in which a sample differs that agrees with the target on the chosen ones."""
        for truth, grounding, masks in zip(self.seen, self._groundings, self._masks, strict=True):
            columns = [(grounding.of(atom), target >> atom & 1) for atom in chosen]
            everywhere = truth.everywhere
            for place, binding in enumerate(grounding.bindings):
                states = everywhere
                for ground, is_true in columns:
                    true = states & masks[ground[place]]
                    states = true if is_true else states ^ true
                if states:
                    row = _nearest_row(
                        target, states, map(masks.__getitem__, grounding.at(binding))
                    )
                    self.rows.append(row)
                    return row ^ target
        return None


def _row(truths: Iterator[int]) -> int:
    """An integer with these bits, the lowest first."""
    return int(bytes(truths).translate(_DIGITS)[::-1] or b"0", 2)


_DIGITS = bytes.maketrans(b"\0\1", b"01")


def _nearest_row(target: int, states: int, masks: Iterator[int]) -> int:
    """The row of one of the states, such that none of the others differs in a proper subset."""
    found = []
    wanted = itertools.chain(bin(target)[:1:-1], itertools.repeat("0"))
    for mask, digit in zip(masks, wanted, strict=False):
        true = states & mask
        if true and (true == states or digit == "1"):
            states = true
            found.append(1)
        else:
            if true:
                states ^= true
            found.append(0)
    return _row(iter(found))


@dataclass
class _HittingSetSearch:
    prefix: _Prefix
    target: int
    banned: Collection[CandidateClause]
    deadline: Deadline

    def within(self, allowed: int, literals: int) -> CandidateClause | None:
        """A clause of some of the allowed atoms."""
        target = self.target
        known = [(row ^ target) & allowed for row in self.prefix.rows]
        self._differences = heapq.nsmallest(_NEAREST, known, key=int.bit_count)
        return self._extended((), list(self._differences), allowed, literals)

    def _extended(
        self, chosen: tuple[int, ...], missed: list[int], allowed: int, room: int
    ) -> CandidateClause | None:
        """Add atoms to the chosen ones, which hit all known differences but the `missed`."""
        self.deadline.check()
        if not missed:
            difference = self._refuting(chosen)
            if difference is None:
                return self._clause(chosen)
            missed.append(difference)
        if room == 1:
            return self._completed(chosen, missed, allowed)
        options = min([difference & allowed for difference in missed], key=int.bit_count)
        while options:
            bit = options & -options
            options ^= bit
            allowed ^= bit
            known = len(self._differences)
            rest = [difference for difference in missed if not difference & bit]
            others = allowed & ~self.prefix.compound if bit & self.prefix.compound else allowed
            if found := self._extended((*chosen, bit.bit_length() - 1), rest, others, room - 1):
                return found
            missed += self._differences[known:]
        return None

    def _completed(
        self, chosen: tuple[int, ...], missed: list[int], options: int
    ) -> CandidateClause | None:
        for difference in missed:
            options &= difference
            if not options:
                return None
        while options:
            bit = options & -options
            options ^= bit
            atoms = (*chosen, bit.bit_length() - 1)
            refuted = self._refuting(atoms)
            if refuted is not None:
                options &= refuted
            elif clause := self._clause(atoms):
                return clause
        return None

    def _refuting(self, chosen: tuple[int, ...]) -> int | None:
        difference = self.prefix.refuting(self.target, chosen)
        if difference is not None:
            self._differences.append(difference)
        return difference

    def _clause(self, chosen: tuple[int, ...]) -> CandidateClause | None:
        """The clause of some atoms, unless it is banned or only a longer form of one that is."""
        atoms = self.prefix.atoms
        literals = [atoms[at].negated if self.target >> at & 1 else atoms[at] for at in chosen]
        clause = clause_of(self.prefix.variables, literals)
        if self.banned and (clause in self.banned or not is_minimal(self.prefix.seen, clause)):
            return None
        return clause
