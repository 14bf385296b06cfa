"""Tests claims of progress: goes on from a part of a random run, with fair steps.

A fair step meets the enabled obligation that was met least recently. Half of the runs also take
other steps, since a loop may need them. A fair loop that refutes the claim is a violation. A run
that is only long shows nothing, and is counted.
"""

from __future__ import annotations

import itertools
import random
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from enum import Enum, auto
from functools import cache

from quorate.language.instance import Instance
from quorate.language.ir.nodes import Property, PropertyKind
from quorate.language.progress import FairnessObligation, assumed_fairness, cases, obligations_met
from quorate.language.values.core import Value
from quorate.language.values.labels import Label, Trapped
from quorate.support.limits import Deadline
from quorate.support.plurals import counted

from ...result import Violation
from .code import CompiledCodeTrapped
from .findings import FailureShrinker
from .walk import RandomWalk, RandomWalker, shortened

# Fair runs look at FREE states, and at one more for every SHARE random steps: they are slower.
FREE = 2000
SHARE = 20

LONGEST_LOOP = 200


class _FairRunEnd(Enum):
    """The end of a fair run without a violation."""

    MET = auto()
    UNMET = auto()
    CUT = auto()
    IDLE = auto()  # the claim did not wait, or the run does not satisfy its assumptions


@dataclass(frozen=True)
class _StateChange:
    """A step that changes the state. `target` has its notes, `state` has none."""

    action: int
    target: int
    state: int
    obligations: frozenset[int]
    is_fault: bool


@dataclass(frozen=True)
class _PredicateValues:
    """The predicates of a claim in a state. `trapped`: one of them has no value."""

    goal: bool = True
    when: bool = False
    settled: bool = False
    trapped: bool = False


class LivenessFuzzer:
    """Tests the claims in turn, each time for random arguments and for `steps` fair steps."""

    def __init__(
        self,
        instance: Instance,
        claims: Sequence[Property],
        walker: RandomWalker,
        engine: str,
        seed: int,
        steps: int,
    ) -> None:
        own = walker.stepper.ir
        ir = replace(own, properties=(*own.properties, *claims))
        self._findings = FailureShrinker(instance, ir, walker, engine=engine)
        self._claims = [_LivenessClaim(instance, item, walker) for item in claims]
        self._turns = itertools.cycle(self._claims)
        self._walker = walker
        self._chance = random.Random(seed)  # its own, so that claims do not change the random runs
        self._steps = steps
        self._spent = 0

    def is_due(self, drawn: int) -> bool:
        """True if the `drawn` random steps so far pay for another fair run."""
        return bool(self._claims) and self._spent <= FREE * len(self._claims) + drawn // SHARE

    def go_on(self, walk: RandomWalk, drawn: int, deadline: Deadline) -> Violation | None:
        """Continue a run without a finding, if that `is_due`."""
        if not self.is_due(drawn):
            return None
        claim = next(self._turns)
        case = _BoundLivenessClaim(claim, self._chance.choice(claim.cases).arguments)
        walk = case.prefix(walk, self._chance)
        end = case.extend(walk, self._chance, self._steps, deadline)
        self._spent += max(len(walk.states), case.truth.cache_info().currsize)
        if end is not None:
            claim.ends[end] += 1
            return None
        if walk.finding is not None:
            return self._findings.violated(walk, walk.finding)
        walk = shortened(walk, self._walker, lambda other: case.refuted(other) is not None)
        loop = case.refuted(walk)
        assert loop is not None
        return self._findings.lasso(walk, loop, claim.item)

    def unmet(self) -> dict[str, str]:
        """The claims that some run did not meet in time, each with a sentence that says so."""
        names = (claim.item.name for claim in self._claims if claim.ends[_FairRunEnd.UNMET])
        return {n: f"{n} was not met within {counted(self._steps, 'fair step')}" for n in names}

    def remarks(self) -> Iterator[tuple[str, str]]:
        """Say of each claim how its runs ended."""
        words = {
            _FairRunEnd.MET: "met",
            _FairRunEnd.UNMET: f"not met within {counted(self._steps, 'fair step')}",
            _FairRunEnd.CUT: "stopped by a bound or the time limit",
            _FairRunEnd.IDLE: "not awaited, or its assumptions not satisfied,",
        }
        for claim in self._claims:
            ends = claim.ends
            told = [f"{words[end]} in {counted(ends[end], 'run')}" for end in words if ends[end]]
            yield claim.item.name, "; ".join(told) or "no run was continued for it"


class _LivenessClaim:
    """A claim with the obligations of its steps. Obligations are numbered as they turn up."""

    def __init__(self, instance: Instance, item: Property, walker: RandomWalker) -> None:
        self.item = item
        self.walker = walker
        self.evaluator = instance.evaluator()
        self.cases = cases(item, instance.universe)
        self.ends: Counter[_FairRunEnd] = Counter()
        self.strong: set[int] = set()
        self._fairness = assumed_fairness(instance.ir, item)
        self._numbers: dict[FairnessObligation, int] = {}
        self._of_step = cache(lambda *step: self._obligations(walker.stepper.label(*step)))

    def _obligations(self, label: Label) -> frozenset[int]:
        numbers = self._numbers
        met = obligations_met(self._fairness, label)
        found = {numbers.setdefault(one, len(numbers)): one for one in met}
        self.strong.update(number for number, one in found.items() if one.fairness.strong)
        return frozenset(found)

    def moves(self, state: int) -> list[_StateChange] | None:
        """The steps out of a state; None outside the constraint. Raises CompiledCodeTrapped."""
        stepper = self.walker.stepper
        if not stepper.allowed(state):
            return None
        return [
            _StateChange(
                number,
                target,
                stepper.plain(target),
                self._of_step(number, stepper.given(target)),
                action.kind.is_fault,
            )
            for number, action in enumerate(stepper.ir.actions)
            for target in stepper.expand(state, number)
            if stepper.moves(state, target)
        ]

    def cut(self, state: int) -> frozenset[int]:
        """The obligations with a step that ends at a bound. They count as enabled."""
        labels = self.evaluator.cut(self.walker.stepper.unpack(state))
        return frozenset().union(*map(self._obligations, labels))


class _BoundLivenessClaim:
    """A claim with its arguments, for one run. It remembers what it has seen of each state."""

    def __init__(self, claim: _LivenessClaim, arguments: tuple[Value, ...]) -> None:
        self._claim = claim
        self._item = claim.item
        self._arguments = arguments
        self._lasting = claim.item.kind is PropertyKind.EVENTUALLY_ALWAYS
        self.truth = cache(self._truth)
        self._moves = cache(claim.moves)
        self._cut = cache(claim.cut)
        self._enabled = cache(lambda state: _obligations_of(self._moves(state) or ()))
        self._taken = cache(self._between)

    def _truth(self, state: int) -> _PredicateValues:
        evaluator = self._claim.evaluator
        name = self._item.name
        values = self._claim.walker.stepper.unpack(state)
        try:
            return _PredicateValues(
                evaluator.holds(name, values, arguments=self._arguments),
                evaluator.demands(name, values, arguments=self._arguments),
                self._item.once is None or evaluator.settled(name, values),
            )
        except Trapped:
            return _PredicateValues(trapped=True)

    def _waiting(self, states: Sequence[int]) -> Iterator[bool]:
        """Yield for each state of a run if the goal is still owed there."""
        waits = first_only = self._item.kind is PropertyKind.EVENTUALLY
        for truth in map(self.truth, states):
            waits = (waits or (truth.when and not first_only)) and not truth.goal
            yield waits

    # --- Going on ---

    def prefix(self, walk: RandomWalk, chance: random.Random) -> RandomWalk:
        """A part of a run at whose end the claim waits, if there is one."""
        states = walk.states[: chance.randint(1, len(walk.states))]
        for length, state in enumerate(states, 1):
            if self.truth(state).trapped:
                return walk.until(length)
        waiting = [length for length, waits in enumerate(self._waiting(states), 1) if waits]
        settled = [length for length in waiting if self.truth(states[length - 1]).settled]
        return walk.until((settled or waiting or [len(states)])[-1])

    def extend(
        self, walk: RandomWalk, chance: random.Random, steps: int, deadline: Deadline
    ) -> _FairRunEnd | None:
        """Take up to so many fair steps. None means that the run has a finding, or is a lasso."""
        begun = len(walk.states)
        others = chance.choice((0, 0.5))
        *_, waits = self._waiting(walk.states)
        met_at: dict[int, int] = {}
        try:
            while walk.finding is None:
                state = walk.states[-1]
                if (truth := self.truth(state)).trapped:
                    raise CompiledCodeTrapped(of_step=False)
                if not self._lasting and (truth.goal or not waits):
                    return _FairRunEnd.MET if waits or self._item.when is None else _FairRunEnd.IDLE
                if self._loop(walk.states) is not None:
                    break
                if not steps or deadline.is_over:
                    return _FairRunEnd.CUT if steps else self._after(walk.states[begun:])
                moves, is_fair = self._options(state, met_at, chance, others)
                if not moves:
                    return self._at_rest(state)
                move = chance.choice(moves)
                met_at.update(dict.fromkeys(move.obligations, len(walk.states)))
                self._claim.walker.take(walk, move.action, move.target)
                steps -= is_fair
        except CompiledCodeTrapped as trapped:
            walk.end_at(trapped)
        return None

    def _options(
        self, state: int, met_at: dict[int, int], chance: random.Random, others: float
    ) -> tuple[list[_StateChange], bool]:
        """The steps to draw from, and True if they are those of the obligation whose turn it is."""
        fault_free = self._item.faults_stop
        moves = [one for one in self._moves(state) or () if not (fault_free and one.is_fault)]
        if moves and chance.random() < others:
            move = chance.choice(moves)
            if self.truth(move.state).settled or not self.truth(state).settled:
                return [move], False
        due = sorted(self._enabled(state))
        turn = min(due, key=lambda one: (met_at.get(one, 0), chance.random()), default=None)
        return [one for one in self._moves(state) or () if turn in one.obligations], True

    def _after(self, states: Sequence[int]) -> _FairRunEnd:
        """Judge a run that took all its fair steps, by its second half."""
        late = [self.truth(state) for state in states[len(states) // 2 :]]
        if not all(one.settled for one in late):
            return _FairRunEnd.IDLE
        return _FairRunEnd.MET if all(one.goal for one in late) else _FairRunEnd.UNMET

    def _at_rest(self, state: int) -> _FairRunEnd:
        if self._moves(state) is None or self._cut(state):
            return _FairRunEnd.CUT
        return self._after([state])

    # --- Lassos ---

    def refuted(self, walk: RandomWalk) -> int | None:
        """The start of a fair loop at the end of any run, with which it refutes the claim."""
        *_, waits = self._waiting(walk.states)
        if walk.finding is not None or any(self.truth(one).trapped for one in walk.states):
            return None
        try:
            return self._loop(walk.states) if waits or self._lasting else None
        except CompiledCodeTrapped:
            return None

    def _loop(self, states: Sequence[int]) -> int | None:
        """The start of the shortest such loop, given that the claim waits at the end."""
        last = len(states) - 1
        if self._moves(states[last]) is None:
            return None
        taken: set[int] = set()
        inside: set[int] = set()
        judged = None
        for at in range(last, states.index(states[last], max(0, last - LONGEST_LOOP)) - 1, -1):
            truth = self.truth(states[at])
            met = self._taken(states[at], states[at + 1]) if at < last else frozenset()
            if met is None or not truth.settled or (truth.goal and not self._lasting):
                return None
            taken |= met
            inside.add(states[at])
            if states[at] == states[last] and judged != (judged := (len(inside), len(taken))):
                fails = not all(self.truth(one).goal for one in inside)
                if fails and self._is_fair(inside, taken):
                    return at
        return None

    def _between(self, state: int, after: int) -> frozenset[int] | None:
        """The obligations that a step meets; None if it is a fault, and faults have to stop."""
        moves = [one for one in self._moves(state) or () if one.state == after]
        if self._item.faults_stop and moves and all(one.is_fault for one in moves):
            return None
        return _obligations_of(moves)

    def _is_fair(self, states: set[int], taken: set[int]) -> bool:
        def met(enabled: list[frozenset[int]]) -> bool:
            weak = frozenset.intersection(*enabled)
            strong = frozenset.union(*enabled)
            return weak | (strong & self._claim.strong) <= taken

        # Most loops are unfair without the steps that a bound cuts, which take long to find.
        may_be_fair = met([self._enabled(one) for one in states])
        return may_be_fair and met([self._enabled(one) | self._cut(one) for one in states])


def _obligations_of(moves: Sequence[_StateChange]) -> frozenset[int]:
    return frozenset().union(*(move.obligations for move in moves))
