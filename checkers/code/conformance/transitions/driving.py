"""Turns the walks of a plan into runs, and notes the moves that they cover or fail."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from copy import copy
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import takewhile, zip_longest

import numpy as np

from quorate.harness.lockstep.collisions import COLLISION, collides
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.harness.lockstep.runner import Runner, RunPhase
from quorate.harness.lockstep.session_run import SessionRun
from quorate.harness.lockstep.steps import AllowedStep, ForbiddenStep, Step
from quorate.harness.lockstep.stops import ReplayStopped
from quorate.language.values.labels import Label
from quorate.traces.differences import state_differences
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import Named
from quorate.traces.trace import Outcome

from ..graph import SpecGraph
from ..moves import Mask
from ..reach import Reach
from ..sightings import Sighting, Sightings

_COLLIDED = ReplayStopped(Outcome.INCONCLUSIVE, COLLISION)


@dataclass(frozen=True)
class PlannedWalk:
    """A planned run: its start and its moves.

    `tries` lists the move counts after which forbidden steps are also tried: all of
    `SpecGraph.others`, or those with the indices `asked`. With `waits`, work that is pending after
    the last move gets time to run. A walk that `is_repeat` is wanted for the order of its moves.
    One that `goes_on` is continued wherever the code's own choices lead.
    """

    start: int
    moves: Sequence[int]
    tries: frozenset[int] = frozenset()
    asked: frozenset[int] | None = None
    waits: bool = True
    is_repeat: bool = False
    goes_on: bool = False


@dataclass(frozen=True)
class WalkFailure:
    """The failure of a walk after `taken` moves.

    It happened at the next move or at the forbidden step `SpecGraph.others[beyond]`; with neither,
    at the start. A `late` one came of work that was still pending when the walk ended with that
    move.
    """

    walk: PlannedWalk
    taken: int
    stopped: ReplayStopped
    beyond: int | None = None
    late: bool = False

    @property
    def short_walk(self) -> PlannedWalk:
        """The walk without what would have followed the failure."""
        moves = self.walk.moves[: self.taken + (self.move is not None)]
        return PlannedWalk(self.walk.start, moves, waits=self.late)

    @property
    def move(self) -> int | None:
        """The move that failed."""
        if self.beyond is not None or self.taken >= len(self.walk.moves):
            return None
        return self.walk.moves[self.taken]


@dataclass
class WalkResults:
    """Accumulated results of walks: agreeing moves, failing moves and compared variables.

    `tried` has the states in which forbidden steps were tried. `refused` counts, per action, those
    that changed nothing; `excused` counts, per step, those that larger bounds allow. A timer was
    pending after the `timed` moves, and `timers` has the shortest walk to each kind of timer.
    The code `has_chosen` if it has left a planned walk for another run of the spec.
    """

    covered: Mask
    failing: Mask
    failures: list[WalkFailure] = field(default_factory=list)
    tried: set[int] = field(default_factory=set)
    steps: int = 0
    sessions: int = 0
    attempts: int = 0
    torn_steps: int = 0
    refused: Counter[str] = field(default_factory=Counter)
    excused: Counter[str] = field(default_factory=Counter)
    unguarded: set[str] = field(default_factory=set)  # the false guards of the excused steps
    compared: ComparedVariableCounts = field(default_factory=ComparedVariableCounts)
    timers: dict[str, PlannedWalk] = field(default_factory=dict)
    sightings: Sightings = field(default_factory=Sightings)
    reach: Reach = field(default_factory=Reach)
    has_chosen: bool = False

    def __post_init__(self) -> None:
        """No timer has been seen."""
        self.timed: Mask = np.zeros_like(self.covered)

    @classmethod
    def empty(cls, moves: int) -> WalkResults:
        """The results before any walk, for a graph with so many moves."""
        return cls(np.zeros(moves, bool), np.zeros(moves, bool))

    @property
    def outcomes(self) -> set[Outcome]:
        """The outcomes of the failures."""
        return {failure.stopped.outcome for failure in self.failures}

    def add(self, other: WalkResults) -> None:
        """Merge the results of other walks, which may include the same failures."""
        known = {failure.move for failure in self.failures if failure.move is not None}
        self.failures += [failure for failure in other.failures if failure.move not in known]
        self.covered |= other.covered
        self.failing |= other.failing
        self.tried |= other.tried
        self.steps += other.steps
        self.sessions += other.sessions
        self.attempts += other.attempts
        self.torn_steps += other.torn_steps
        self.refused += other.refused
        self.excused += other.excused
        self.unguarded |= other.unguarded
        self.compared.add(other.compared)
        self.timed |= other.timed
        for timer, walk in other.timers.items():
            self.note_timer(timer, walk, len(walk.moves))
        self.sightings.add(other.sightings)
        self.reach.add(other.reach)

    def note_timer(self, timer: str, walk: PlannedWalk, taken: int) -> None:
        """Note a timer that is pending after so many moves of a walk."""
        if timer not in self.timers or taken < len(self.timers[timer].moves):
            self.timers[timer] = PlannedWalk(walk.start, walk.moves[:taken])


@dataclass
class CodeWalkDriver:
    """Proposes walks to a runner. A walk ends before a move that has failed."""

    spec: SpecGraph
    runner: Runner
    done: WalkResults
    is_first: bool = False
    """True if the adapter has had no session before."""

    def __post_init__(self) -> None:
        """Nothing is under way."""
        self._under_way: tuple[PlannedWalk, int, int | None] = PlannedWalk(0, ()), 0, None
        self._has_failed_to_close = False

    def __call__(self, walks: Iterable[PlannedWalk]) -> None:
        """Drive them all."""
        done = self.done
        earlier = done.covered.copy()  # What a walk adds must not depend on its worker.
        for planned in walks:
            if self.runner.given_up:
                break
            good = list(takewhile(lambda move: not done.failing[move], planned.moves))
            has_tries = any(taken <= len(good) for taken in planned.tries)
            is_new = planned.is_repeat or not all(earlier[move] for move in good)
            if has_tries or is_new or not planned.moves:
                known = len(done.failures)
                self._drive(replace(planned, moves=good))
                done.failures[known:] = map(self._unless_collision, done.failures[known:])
        is_lone = self.is_first and self.runner.sessions == 1
        if is_lone and not done.failures and self.runner.session.has_drawn:
            lone = self._under_way[0]  # Only a later stage would meet what it has left.
            if not self._agrees(lone, seed=0) and collides(partial(self._agrees, lone)):
                no_step = PlannedWalk(lone.start, ())
                done.failures.append(WalkFailure(no_step, 0, _COLLIDED))

    def _unless_collision(self, failure: WalkFailure) -> WalkFailure:
        """Make a failure inconclusive if it needs what a session with the same seed has left."""
        if failure.stopped.outcome is Outcome.INCONCLUSIVE or not self.runner.session.has_drawn:
            return failure
        if not collides(partial(self._agrees, failure.short_walk)):
            return failure
        return replace(failure, stopped=_COLLIDED, late=False)

    def _agrees(self, walk: PlannedWalk, seed: int) -> bool:
        """Take a walk without adding to the coverage or the counts."""
        steps = map(self._step, walk.moves)
        start = self.spec.at(walk.start)
        runner = self.runner
        with runner.uncounted():
            return runner.given_up or not runner.take(start, steps, seed=seed, waits=walk.waits)

    def _drive(self, walk: PlannedWalk) -> None:
        self._under_way = walk, 0, None
        postponed: list[int] = []
        steps = self._steps(walk, postponed)
        for stop in self.runner.take(self.spec.at(walk.start), steps, waits=walk.waits):
            self.note(*stop)
        for taken in postponed:  # Two sessions at once might need the same port or file.
            self._try_others(walk, taken, None)

    def _steps(self, walk: PlannedWalk, postponed: list[int]) -> Iterator[Step]:
        """Yield the steps of a walk. Its tries are `postponed` if the session has no `fork`."""
        session = self.runner.session
        for taken in range(len(walk.moves) + 1):
            self._note_timers(walk, taken, session)
            if taken in walk.tries and session.forks:
                self._try_others(walk, taken, session)
            elif taken in walk.tries:
                postponed.append(taken)
            if taken < len(walk.moves):
                self._under_way = walk, taken, None
                yield self._step(walk.moves[taken])
                self._note_agreed(walk, taken + 1, session)
        self._under_way = walk, max(0, len(walk.moves) - 1), None

    def _note_timers(self, walk: PlannedWalk, taken: int, session: SessionRun) -> None:
        for timer in session.timers:
            self.done.note_timer(timer, walk, taken)

    def _note_agreed(
        self, walk: PlannedWalk, taken: int, session: SessionRun, *, is_sure: bool = True
    ) -> None:
        """Note the last of so many moves. No case may begin where the code's state is not sure."""
        move = walk.moves[taken - 1]
        self.done.covered[move] = True
        self.done.timed[move] |= bool(session.timers)
        if is_sure:
            sighting = Sighting(taken, walk.moves, session.path)
            self.done.sightings.note(self.spec.label(move).action, sighting)

    def _step(self, move: int) -> AllowedStep:
        """The step of a move. Crashes between its effects are tried until it is covered."""
        spec = self.spec
        source = spec.moves.state.item(spec.moves.source.item(move))
        after = spec.at(spec.moves.target.item(move))
        torn_from = None if self.done.covered[move] else spec.values(source)
        return AllowedStep(spec.label(move), spec.state(source), after, torn_from)

    def note(self, phase: RunPhase, stopped: ReplayStopped) -> None:
        """Add a failure of the run that is under way. Pending work counts for its last step."""
        walk, taken, beyond = self._under_way
        if phase is RunPhase.CLOSE:
            if self._has_failed_to_close:
                return
            self._has_failed_to_close = True
            failure = WalkFailure(walk, len(walk.moves), stopped)
        elif phase is RunPhase.START and beyond is None:
            first = self.spec.moves.first
            self.done.failing[first[walk.start] : first[walk.start + 1]] = True
            failure = WalkFailure(PlannedWalk(walk.start, ()), 0, stopped)
        else:
            failure = WalkFailure(walk, taken, stopped, beyond)
        is_late = phase is RunPhase.PENDING
        self.done.failures.append(replace(failure, stopped=copy(stopped), late=is_late))
        if failure.move is not None:
            self.done.failing[failure.move] = True

    def _try_others(self, walk: PlannedWalk, taken: int, session: SessionRun | None) -> None:
        """Try the forbidden steps, each on a copy of a session, or else on a new one."""
        spec = self.spec
        state = spec.state_after(walk.start, walk.moves, taken)
        self.done.tried.add(state)
        way = walk.moves[:taken] if session is None else ()
        for number in self._forbidden(walk, state):
            self.done.attempts += 1
            self._under_way = walk, taken, number
            label = spec.others[number]
            is_allowed = partial(self._is_allowed, state, label)
            last = ForbiddenStep(label, spec.state(state), is_allowed, self.done.refused)
            steps: list[AllowedStep | ForbiddenStep] = [*self._way(way), last]
            left = iter(steps)
            for phase, stopped in self.runner.take(spec.at(walk.start), left, fork_of=session):
                if phase is RunPhase.STEP and (untaken := len(list(left))):
                    step = step_text(steps[-1 - untaken].label)
                    stopped.reason = f"on the way here again, at {step}: {stopped.reason}"
                self.note(phase, stopped)

    def _way(self, moves: Sequence[int]) -> Iterator[AllowedStep]:
        steps = list(map(self._step, moves))
        for step, following in zip_longest(steps, steps[1:]):
            is_passed = bool(following) and following.label.action in self.runner.setup.background
            yield step._replace(is_passed=is_passed)

    def _forbidden(self, walk: PlannedWalk, state: int) -> Iterator[int]:
        """Yield the indices of the steps to try in a state."""
        allowed = set(self.spec.labels(state))
        for number, label in enumerate(self.spec.others):
            is_asked = label not in allowed and (walk.asked is None or number in walk.asked)
            if is_asked and not self.runner.given_up and self.spec.may_ask(state, label):
                yield number

    def _is_allowed(self, state: int, label: Label, shown: Named) -> bool:
        """Return True if a similar step, or this one with larger bounds, gives the shown state."""

        def is_among(states: Iterable[Named]) -> bool:
            return any(not state_differences(state, shown) for state in states)

        background = self.spec.after_steps_of(self.runner.setup.background, state)
        if is_among(self.spec.like(state, label)) or is_among(background):
            return True
        if is_among(self.spec.beyond_bounds(state, label)):
            self.done.excused[step_text(label)] += 1
            self.done.unguarded.update(self.spec.false_guards(state, label))
            return True
        return False
