"""Draws runs of a spec that get deep, and keeps those that show something new."""

from __future__ import annotations

import heapq
import random
import warnings
from collections import Counter
from collections.abc import Collection, Hashable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import cycle, islice
from typing import Any, NamedTuple

from quorate.support.limits import NO_DEADLINE, Deadline
from quorate.traces.spec_run import SpecRun

from .aiming import Pattern, PatternSearch
from .steppers import Move, NativeStepper, SpecFailed, Stepper

_WEIGHTS = 9, 3, 27, 0.01
"""The weights that a plan can give an action. The last one all but leaves it out."""
_BOUNDED = 6  # An action with a bound is so much rarer, or its uses would be spent at the start.
LONG = 100
"""The steps of a run whose bounds are high, and are to be reached."""
_RESUMED = 0.6  # the share of walks that go on from a rare step of an earlier one
_STALE = 10  # plans in a row that show nothing new, after which the rest are left out
_WORK = 100_000_000  # words of successors after which the rest are left out too: some seconds
_MOVE = 200  # the cost of a successor apart from its words
_LEVELS = 3, 14  # repetitions of an effect that a history tells apart, in short and in long runs
_HISTORY = 0.01  # the worth of a new history for a kind of step, where a new kind is worth 1
_READS = 0.1, 0.75  # the share of a piling run's steps that change nothing; after a new effect
_PILING_WORK = 2_000_000, 30_000_000  # the `_WORK` of such runs: interpreted, and compiled
_LATE = 4  # places of a kind of step from which such a run may go on
_STRICT = 0.5  # the share of its walks that put the actions in a nearly fixed order
_STEEP = 1e12  # the ratio of the highest weight to the lowest in those
_FAULTY = 0.02, 0.25  # the share of faults: early in such a run, and once there may be a pile


class RunPlan(NamedTuple):
    """The weight of each action, the share of steps that are held back, and a seed for the rest.

    A step that is held back is overtaken by others: its message is stale when it arrives.
    """

    weights: tuple[float, ...]
    delayed: float
    seed: str


def drawn_plans(actions: int, count: int, seed: int) -> list[RunPlan]:
    """Have Hypothesis draw the plans of so many runs.

    It draws only booleans: other values are mixed with constants from all modules that are loaded,
    which it also writes to a folder.
    """
    from hypothesis import HealthCheck, Phase, Verbosity, given, settings, strategies
    from hypothesis import seed as seeded
    from hypothesis.errors import HypothesisDeprecationWarning

    plans: list[RunPlan] = []

    def number(bits: int) -> strategies.SearchStrategy[int]:
        digits = strategies.tuples(*[strategies.booleans()] * bits)
        return digits.map(lambda row: sum(digit << at for at, digit in enumerate(row)))

    @seeded(seed)
    @settings(
        max_examples=count,
        database=None,
        deadline=None,
        derandomize=False,
        phases=[Phase.generate],
        suppress_health_check=list(HealthCheck),
        verbosity=Verbosity.quiet,
        backend="hypothesis",
    )
    @given(strategies.tuples(*[number(2)] * actions), number(2), number(16))
    def note(weights: tuple[int, ...], delayed: int, rest: int) -> None:
        favoured = tuple(_WEIGHTS[weight] for weight in weights)
        plans.append(RunPlan(favoured, delayed / 8, f"{seed} {len(plans)} {rest}"))

    with warnings.catch_warnings():  # of another thread that uses `random` meanwhile
        warnings.simplefilter("ignore", HypothesisDeprecationWarning)
        note()
    return plans


class _Step(NamedTuple):
    """A step in the states of a stepper.

    Steps of one `kind` have the same action, take the same branches and change the same variables.
    An effect is an action with the variables that it changes. `history` has a bit for each effect
    so far, and for each of its next few times.
    """

    move: Move
    after: Any
    kind: int
    history: int
    effect: int


@dataclass
class _Walk:
    start: Any
    steps: list[_Step] = field(default_factory=list)

    @property
    def last(self) -> Any:
        return self.steps[-1].after if self.steps else self.start


@dataclass
class _KindCoverage:
    """The coverage of a kind of step: by all walks that were drawn, and by those that were kept.

    `places` are the walks, each with a length, that first showed it after some history.
    """

    drawn: int = 0
    drawn_history: int = 0
    places: list[tuple[_Walk, int]] = field(default_factory=list)
    kept: int = 0
    kept_history: int = 0


class RunDrawer:
    """Draws runs of about `length` steps. `failing` ends just before the spec fails, if it does."""

    def __init__(self, stepper: Stepper, length: int, deadline: Deadline = NO_DEADLINE) -> None:
        self.failing: SpecRun | None = None
        self._stepper = stepper
        self._length = length
        self._deadline = deadline
        self._effects: dict[Hashable, int] = {}
        self._numbers: dict[tuple[int, int], int] = {}
        self._kinds: list[_KindCoverage] = []
        self._patterns: set[Pattern] = set()
        self._stale = self._work = 0
        self._levels = _LEVELS[length >= LONG]
        self._most_work = _WORK
        self._history = _HISTORY

    def runs(
        self, plans: Sequence[RunPlan], candidates: int = 1, *, aims: bool = False
    ) -> list[SpecRun]:
        """Take some walks with each plan, and keep one for each plan that was used, the best first.

        If it `aims`, those of a search for further patterns of branches compete with them.
        Raises LimitReached, OutOfCapacity.
        """
        try:
            starts = self._stepper.starts()
        except SpecFailed:
            self.failing = SpecRun(())
            starts = ()
        walks: list[_Walk] = []
        for plan in plans if starts else ():
            if self._work >= self._most_work:
                return list(map(self._run, islice(self._best(walks), max(len(plans) // 2, 1))))
            if self._stale >= _STALE:
                break
            self._deadline.check()
            self._stale += 1
            chance = random.Random(plan.seed)
            for _ in range(candidates):
                walks.append(self._resumed(chance) or _Walk(chance.choice(starts)))
                self._extend(walks[-1], plan, chance)
        wanted = len(walks) // candidates
        walks += self._aimed(plans) if aims and walks else ()
        return list(map(self._run, islice(self._best(walks), wanted)))

    def _aimed(self, plans: Sequence[RunPlan]) -> Iterator[_Walk]:
        """Short walks to the patterns of branches that no random walk has had."""
        stepper = self._stepper
        if not isinstance(stepper, NativeStepper):
            return
        search = PatternSearch(stepper, self._patterns.copy(), random.Random(plans[0].seed))
        for start, moves in search.ways(len(plans), self._deadline):
            walk = _Walk(start)
            with suppress(SpecFailed):
                for move in moves:
                    self._take(walk, move)
                yield walk

    def _run(self, walk: _Walk) -> SpecRun:
        states = walk.start, *(step.after for step in walk.steps)
        labels = map(self._stepper.label, states, (step.move for step in walk.steps))
        return SpecRun(tuple(map(self._stepper.values, states)), tuple(labels))

    # -- choosing among walks ----------------------------------------------------------------------

    def _best(self, walks: list[_Walk]) -> Iterator[_Walk]:
        """Yield the walk that adds most, again and again. Gains only fall, so few are renewed."""
        queue = sorted((-self._gain(walk), at) for at, walk in enumerate(walks))
        while queue:
            _, at = heapq.heappop(queue)
            entry = -self._gain(walks[at]), at
            if queue and entry > queue[0]:
                heapq.heappush(queue, entry)
                continue
            for step in walks[at].steps:
                self._kinds[step.kind].kept += 1
                self._kinds[step.kind].kept_history |= step.history
            yield walks[at]

    def _gain(self, walk: _Walk) -> float:
        gain = 0.0
        for number, history in {step.kind: step.history for step in walk.steps}.items():
            kind = self._kinds[number]
            unseen = history & ~kind.kept_history
            gain += 1 / (1 + kind.kept) ** 2 + self._history * unseen.bit_count()
        return gain

    # -- walking -----------------------------------------------------------------------------------

    def _resumed(self, chance: random.Random) -> _Walk | None:
        """An earlier walk up to a step of a rare kind, with or without that step."""
        if not self._kinds or chance.random() >= _RESUMED:
            return None
        (kind,) = chance.choices(self._kinds, [1 / kind.drawn for kind in self._kinds])
        walk, length = self._place(kind, chance)
        return _Walk(walk.start, walk.steps[: length - chance.randrange(2)])

    def _place(self, kind: _KindCoverage, chance: random.Random) -> tuple[_Walk, int]:
        return chance.choice(kind.places)

    def _extend(self, walk: _Walk, plan: RunPlan, chance: random.Random) -> None:
        held: dict[Hashable, int] = {}
        length = max(self._length, min(len(walk.steps) + self._length // 2, 2 * self._length))
        try:
            while len(walk.steps) < length and self._work < self._most_work:
                if (move := self._move(walk, plan, chance, held)) is None:
                    break
                self._take(walk, move)
        except SpecFailed:
            if self.failing is None or len(walk.steps) < len(self.failing.labels):
                self.failing = self._run(walk)

    def _take(self, walk: _Walk, move: Move) -> None:
        state = walk.last
        after = self._stepper.arrive(state, move)
        changed, branches = self._stepper.effect(state, move)
        effect = self._effects.setdefault((move.action, changed), len(self._effects))
        number = self._numbers.setdefault((effect, branches), len(self._numbers))
        if number == len(self._kinds):
            self._kinds.append(_KindCoverage())
            self._patterns.add((move.action, branches))
        kind = self._kinds[number]
        history = walk.steps[-1].history if walk.steps else 0
        first = 1 << (effect * self._levels)
        history |= (history << 1 | first) & ((first << self._levels) - first)  # its next bit
        walk.steps.append(_Step(move, after, number, history, effect))
        kind.drawn += 1
        if history & ~kind.drawn_history:
            kind.drawn_history |= history
            self._stale = 0
            kind.places.append((walk, len(walk.steps)))

    def _move(
        self, walk: _Walk, plan: RunPlan, chance: random.Random, held: dict[Hashable, int]
    ) -> Move | None:
        """Draw an enabled action by weight, then its arguments. Steps are `held` until a time."""
        self._deadline.check()
        now = len(walk.steps)
        state = walk.last
        waiting: list[Move] = []
        for action in self._order(plan, chance):
            moves = self._moves(state, action)
            for move in moves:
                if move[:2] not in held:
                    is_held = chance.random() < plan.delayed
                    held[move[:2]] = now + chance.randrange(self._length // 2) if is_held else 0
            if ready := [move for move in moves if held[move[:2]] <= now]:
                move = chance.choice(ready)
                del held[move[:2]]
                return move
            waiting += moves
        return min(waiting, key=lambda move: held[move[:2]], default=None)

    def _order(self, plan: RunPlan, chance: random.Random) -> list[int]:
        """The actions in a random order, in which those of high weight tend to come first."""
        stepper = self._stepper
        rarity = _BOUNDED if self._length < LONG else 1
        # This instance may have actions that the one of the plan has switched off.
        weights = islice(cycle(plan.weights or _WEIGHTS), len(stepper.actions))
        times = [
            chance.expovariate(weight / rarity if action in stepper.bounded else weight)
            for action, weight in enumerate(weights)
        ]
        return sorted(range(len(times)), key=times.__getitem__)

    def _moves(self, state: Any, action: int) -> list[Move]:
        stepper = self._stepper
        before = stepper.tried
        moves = stepper.moves(state, action)
        self._work += max(len(moves), stepper.tried - before) * (stepper.words + _MOVE)
        return moves


class PilingDrawer(RunDrawer):
    """Draws runs that pile up more than `threshold` things, such as records or clients.

    They prefer steps that change the state, with arguments that are new. The actions in `faults`
    come late, since a page or a snapshot is often read only after a crash.
    """

    def __init__(
        self,
        stepper: Stepper,
        length: int,
        deadline: Deadline,
        threshold: int,
        faults: Collection[str],
    ) -> None:
        super().__init__(stepper, length, deadline)
        self._threshold = threshold
        self._history = 1  # The height of a pile counts as much as a new kind of step.
        self._levels = threshold + 2
        self._most_work = _PILING_WORK[isinstance(stepper, NativeStepper)]
        self._faults = [at for at, name in enumerate(stepper.actions) if name in faults]
        self._taken: Counter[Hashable] = Counter()  # the steps of this walk
        self._counts: Counter[int] = Counter()  # its effects
        self._times = 0  # that it has had the effect of its last change
        self._calm = 0  # its steps before faults become likely

    def _place(self, kind: _KindCoverage, chance: random.Random) -> tuple[_Walk, int]:
        """A late place, since each has set a record, and walks are to climb on from there."""
        return chance.choice(kind.places[-_LATE:])

    def _extend(self, walk: _Walk, plan: RunPlan, chance: random.Random) -> None:
        self._taken = Counter(step.move[:2] for step in walk.steps)
        self._counts = Counter(step.effect for step in walk.steps)
        self._times = 1 if walk.steps else 0  # A walk is resumed at a rare step.
        self._calm = chance.randrange(self._length * 3 // 4)
        if chance.random() < _STRICT:  # One step that clears the pile would spoil the walk.
            ranks = chance.sample(range(len(self._stepper.actions)), len(self._stepper.actions))
            plan = plan._replace(weights=tuple(_STEEP ** (rank / len(ranks)) for rank in ranks))
        super()._extend(walk, plan, chance)

    def _take(self, walk: _Walk, move: Move) -> None:
        before = walk.last
        super()._take(walk, move)
        self._taken[move[:2]] += 1
        if walk.last != before:
            self._counts[walk.steps[-1].effect] += 1
            self._times = self._counts[walk.steps[-1].effect]

    def _move(
        self, walk: _Walk, plan: RunPlan, chance: random.Random, held: dict[Hashable, int]
    ) -> Move | None:
        self._deadline.check()
        if chance.random() < _READS[self._times == 1]:
            actions = chance.sample(range(len(self._stepper.actions)), len(self._stepper.actions))
            if move := self._least_taken(walk.last, actions, chance, changes=False):
                return move
        others = [action for action in self._order(plan, chance) if action not in self._faults]
        faults = chance.sample(self._faults, len(self._faults))
        is_ripe = len(walk.steps) >= self._calm or self._times > self._threshold
        actions = faults + others if chance.random() < _FAULTY[is_ripe] else others + faults
        return self._least_taken(walk.last, actions, chance, changes=True)

    def _least_taken(
        self, state: Any, actions: Sequence[int], chance: random.Random, *, changes: bool
    ) -> Move | None:
        """A step of the first action that can change the state, or that can leave it as it is."""
        for action in actions:
            moves = self._moves(state, action)
            moves = [move for move in moves if self._stepper.changes(state, move) == changes]
            if moves:
                least = min(self._taken[move[:2]] for move in moves)
                return chance.choice([move for move in moves if self._taken[move[:2]] == least])
        return None
