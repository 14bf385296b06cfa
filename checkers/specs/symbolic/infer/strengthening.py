"""Adds clauses to the goals until they are inductive together.

A step that breaks a goal, or a clause on which one rests, is ruled out by the simplest clause that
is true in the samples and false where the step starts. If the template has none, then every
inductive set of its clauses allows that state, and so the next one, which becomes a sample. That
drops clauses as in Houdini (Flanagan and Leino, 'Houdini, an Annotation Assistant for ESC/Java',
FME 2001). If it breaks a goal, no clauses of the template suffice.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field, replace

from quorate.language.values.core import State
from quorate.support.limits import Deadline, Limit
from quorate.support.plurals import counted

from .clauses import CandidateClause, ClauseTemplate, failing
from .filtering import (
    Goal,
    InductionCounterexample,
    InductiveClauseFilter,
    InductiveClauseSet,
    Obligation,
)
from .separating import ClauseSeparator
from .truth import TruthTable

LARGER_SHARE = 0.4
"""The share of the remaining time that each attempt after the first gets."""
_MOST_OVERRUNS = 2

_MOST_REFUTING = 8

_Supports = dict[Obligation, list[CandidateClause]]
"""The clauses on which each obligation has been proved in all sizes."""


@dataclass
class Strengthening:
    """A search over some sizes of a spec, each with its samples and its solver.

    - `follow` gives some states that runs reach from one, or None if a run breaks a goal.
    - `on_leaving_types` hears of a state of the IR that short clauses do not keep from that.
    - `reserve` gives further reachable states of the first size, for the attempt of a number. They
      are too many to search in, so they only test the clauses that are found.
    - `chosen` are the clauses so far, and `tried` all that were ever considered.
    - `exhausted` is the last template of the last attempt that has ended.
    - `overruns` counts the attempts that were given up for lack of time.
    """

    seen: Sequence[TruthTable]
    sizes: Sequence[InductiveClauseFilter]
    say: Callable[[str], None]
    follow: Callable[[State], Sequence[State] | None] = lambda state: [state]
    on_leaving_types: Callable[[State], None] = lambda _: None
    reserve: Callable[[int], TruthTable | None] = lambda _: None
    chosen: list[CandidateClause] = field(default_factory=list)
    tried: set[CandidateClause] = field(default_factory=set)
    exhausted: ClauseTemplate = field(default_factory=ClauseTemplate)
    overruns: int = 0

    def __post_init__(self) -> None:
        self._separator = ClauseSeparator(self.seen)
        self._samples = [truth.states for truth in self.seen]
        self._supports: _Supports = {}
        self._reserve: TruthTable | None = None
        self._initial: set[CandidateClause] = set()
        self._first: list[CandidateClause] | None = None  # those before a state was assumed

    def first_enough(
        self, attempts: Sequence[Sequence[ClauseTemplate]], deadline: Deadline
    ) -> InductiveClauseSet:
        """Make attempts with some templates each, until one succeeds. Raises LimitReached.

        A later one that uses up its share of the time is given up. If none succeeds, the result
        has the clauses that are kept as long as the goals are.
        """
        self._reserve = self.reserve(0)
        choice = self.attempt(attempts[0], deadline)
        self.exhausted = attempts[0][-1]
        for number, templates in enumerate(attempts[1:], 1):
            if not choice.open or self.overruns == _MOST_OVERRUNS:
                break
            self.say(f"trying {templates[-1]}")
            self._reserve = self.reserve(number)
            try:
                share = deadline.within(LARGER_SHARE * deadline.remaining)
                choice = self.attempt(templates, share)
            except Limit.TIME.reached():
                deadline.check()
                self.overruns += 1
                continue
            self.exhausted = templates[-1]
            if choice.open and choice.open.after is None:
                self.on_leaving_types(choice.open.before)
        return replace(choice, clauses=self._closest(choice.clauses)) if choice.open else choice

    def attempt(
        self,
        templates: Sequence[ClauseTemplate],
        deadline: Deadline,
        banned: Collection[CandidateClause] = (),
    ) -> InductiveClauseSet:
        """Look for clauses of the templates, of which earlier ones are preferred.

        The clauses of an open result need not be kept by the steps. Raises LimitReached.
        """
        self._begin(templates, banned)
        while failure := self._failure(self.chosen, self._supports, deadline):
            obligation, size, step = failure
            self.say(f"{counted(len(self.tried), 'candidate')}, {len(self.chosen)} chosen")
            grammar = self.seen[size].grammar
            before = grammar.state_of(step.before)
            clauses = self._separator.excluding(size, before, templates, banned, deadline)
            if clause := next(filter(self._is_defined, clauses), None):
                self._choose(clause)
                continue
            if self._first is None:
                self._first = list(self.chosen)
            if step.after is None or step.breaks_goal:
                return InductiveClauseSet(tuple(self.chosen), step)
            later = self.follow(grammar.state_of(step.after))
            if later is None:
                return InductiveClauseSet(tuple(self.chosen), step)
            self._learn(size, later)
            assert obligation not in self.chosen, "the solver and the evaluator differ on a clause"
        return InductiveClauseSet(self._fewest(deadline))

    def _closest(self, clauses: Sequence[CandidateClause]) -> tuple[CandidateClause, ...]:
        """The clauses among some that are kept as long as the goals are."""
        kept = list(clauses)
        supports: _Supports = {}
        while failure := self._failure(kept, supports, Deadline(), roots=kept):
            kept = [clause for clause in kept if clause != failure[0]]
        return tuple(kept)

    def _begin(
        self, templates: Sequence[ClauseTemplate], banned: Collection[CandidateClause]
    ) -> None:
        """Forget the states that only an earlier template had to allow."""
        for truth, count in zip(self.seen, self._samples, strict=True):
            truth.truncate(count)
        self._separator.forget()
        first = self.chosen if self._first is None else self._first
        tier_of = self.seen[0].grammar.tier_of
        self.chosen = [
            clause
            for clause in first
            if any(template.has(clause, tier_of(clause.literals)) for template in templates)
            and not (clause in banned or self._refuting(clause))
        ]
        self._first = None

    def _is_defined(self, clause: CandidateClause) -> bool:
        if all(size.is_defined(clause) for size in self.sizes):
            return True
        self.seen[0].grammar.undefined.update(*(size.grammar.undefined for size in self.sizes))
        return False

    def _choose(self, clause: CandidateClause) -> None:
        """Take a clause, unless it is false in a reachable state that no sample has shown."""
        assert clause not in self.chosen, "the solver and the evaluator differ on a clause"
        self.tried.add(clause)
        if states := self._refuting(clause):
            self._learn(0, states)
            return
        for number, size in enumerate(() if clause in self._initial else self.sizes):
            if (start := size.false_start(clause)) is not None:
                self._learn(number, [size.grammar.state_of(start)])
                return
        self._initial.add(clause)
        self.chosen.append(clause)

    def _refuting(self, clause: CandidateClause) -> list[State]:
        """Some states of the reserve in which a clause is false."""
        reserve = self._reserve
        if reserve is None:
            return []
        bindings = reserve.grammar.bindings(clause.variables)
        masks = (reserve.falsifying(clause.literals, binding) for binding in bindings)
        return [reserve.state(mask.bit_length() - 1) for mask in masks if mask][:_MOST_REFUTING]

    def _learn(self, size: int, states: Sequence[State]) -> None:
        self.seen[size].add(states)
        fails = failing(self.seen[size], self.chosen)
        self.chosen = [
            one for one, is_false in zip(self.chosen, fails, strict=True) if not is_false
        ]

    def _failure(
        self,
        clauses: Sequence[CandidateClause],
        supports: _Supports,
        deadline: Deadline,
        roots: Sequence[Obligation] = tuple(Goal),
    ) -> tuple[Obligation, int, InductionCounterexample] | None:
        """A step in some size that breaks one of the roots, or a clause on which those rest."""
        there = set(clauses)
        needed = list(roots)
        for obligation in needed:
            if obligation not in supports or not there.issuperset(supports[obligation]):
                support: list[CandidateClause] = []
                for number, size in enumerate(self.sizes):
                    found = size.escape(obligation, clauses, deadline)
                    if isinstance(found, InductionCounterexample):
                        return obligation, number, found
                    support += found
                supports[obligation] = list(dict.fromkeys(support))
            needed += [clause for clause in supports[obligation] if clause not in needed]
        return None

    def _fewest(self, deadline: Deadline) -> tuple[CandidateClause, ...]:
        """The clauses without those that the goals can do without, as far as there is time."""
        best = _needed(self._supports)
        with Limit.TIME.suppressed():
            for clause in sorted(best, key=self._weight, reverse=True):
                if clause in best:
                    best = self._without(clause, best, deadline)
        self.chosen = sorted(best, key=lambda clause: (self._weight(clause), clause.literals))
        return tuple(self.chosen)

    def _weight(self, clause: CandidateClause) -> tuple[int, ...]:
        return self.seen[0].grammar.tier_of(clause.literals), *clause.cost

    def _without(
        self, clause: CandidateClause, clauses: list[CandidateClause], deadline: Deadline
    ) -> list[CandidateClause]:
        """The clauses without one and those that need it, or all of them if a goal needs it."""
        supports = dict(self._supports)
        rest = [other for other in clauses if other != clause]
        while failure := self._failure(rest, supports, deadline):
            if failure[2].breaks_goal:
                return clauses
            rest = [other for other in rest if other != failure[0]]
        self._supports = supports
        return _needed(supports)


def _needed(supports: _Supports) -> list[CandidateClause]:
    """The clauses on which the goals rest."""
    found = list(dict.fromkeys(clause for goal in Goal for clause in supports[goal]))
    for clause in found:
        found += [other for other in supports[clause] if other not in found]
    return found
