"""Driving an implementation along walks, comparing states after every step."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import takewhile

import numpy as np

from quorate.harness.adapter import Adapter
from quorate.harness.lockstep.collisions import COLLISION, collides
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.harness.lockstep.results import SpecResults
from quorate.harness.lockstep.session_run import (
    SHORT_WAIT,
    InlineExecutor,
    ReasonParts,
    ReplayStopped,
    SessionRun,
    is_passive,
)
from quorate.language.values.labels import Label
from quorate.support.plurals import counted
from quorate.traces.differences import FieldDiff, state_differences
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import Named
from quorate.traces.trace import Outcome, Setting

from ..graph import SpecGraph
from ..moves import Mask


@dataclass(frozen=True)
class PlannedWalk:
    """A planned run: its start and its moves.

    `tries` lists the move counts after which forbidden steps are also tried: all of
    `SpecGraph.others`, or those with the indices `asked`. With `waits`, work that is pending after
    the last move gets time to run.
    """

    start: int
    moves: Sequence[int]
    tries: frozenset[int] = frozenset()
    asked: frozenset[int] | None = None
    waits: bool = True


@dataclass(frozen=True)
class WalkFailure:
    """The failure of a walk after `taken` moves.

    It happened at the next move or at the forbidden step `SpecGraph.others[beyond]`; with neither,
    at the start. A `late` one came of work that was still pending when the walk ended with that
    move.
    """

    walk: PlannedWalk
    taken: int
    outcome: Outcome
    reason: str
    differences: tuple[FieldDiff, ...] = ()
    beyond: int | None = None
    late: bool = False
    reason_parts: ReasonParts | None = None

    @classmethod
    def of(
        cls, walk: PlannedWalk, taken: int, stopped: ReplayStopped, beyond: int | None = None
    ) -> WalkFailure:
        """The failure of a run that was stopped."""
        return cls(
            walk,
            taken,
            outcome=stopped.outcome,
            reason=stopped.reason,
            differences=stopped.differences,
            beyond=beyond,
            reason_parts=stopped.reason_parts,
        )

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
    that changed nothing; `excused` counts, per step, those that larger bounds allow.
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
    compared: ComparedVariableCounts = field(default_factory=ComparedVariableCounts)

    @classmethod
    def empty(cls, moves: int) -> WalkResults:
        """The results before any walk, for a graph with so many moves."""
        return cls(np.zeros(moves, bool), np.zeros(moves, bool))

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
        self.compared.add(other.compared)


@dataclass
class CodeWalkDriver:
    """Drives walks, one after another, in one thread. A walk ends before a move that has failed."""

    spec: SpecGraph
    adapter: Adapter
    parameters: Mapping[str, Setting]
    flaws: tuple[str, ...]
    patience: float
    done: WalkResults
    calls: InlineExecutor = field(default_factory=InlineExecutor)
    spare: float = 0.0
    """Seconds left to wait for work that is pending at the end of a walk."""
    given_up: bool = False
    """Set by another thread to stop the drive."""
    is_first: bool = False
    """True if the adapter has had no session before."""

    def __post_init__(self) -> None:
        """Nothing is under way."""
        self._under_way: tuple[PlannedWalk, int, int | None] = PlannedWalk(0, ()), 0, None
        self._run: SessionRun | None = None
        self._unclosed = False
        self._seed = 0
        self._processes = self.spec.graph.instance.processes
        self._semantics = self.spec.graph.instance.reference()
        self._results = SpecResults.of(self._semantics, self.adapter)
        self._passive = is_passive(self.spec.graph.instance.ir)

    def __call__(self, walks: Iterable[PlannedWalk]) -> None:
        """Drive them all."""
        done = self.done
        for walk in walks:
            if self.given_up:
                break
            if not walk.moves or self._worth(walk):
                known = len(done.failures)
                self._drive(walk)
                done.failures[known:] = map(self._unless_collision, done.failures[known:])
        if self.is_first and done.sessions == 1 and not done.failures and self._has_drawn:
            lone = self._under_way[0]  # Only a later stage would meet what it has left.
            if not self._agrees(lone, seed=0) and self._collides(lone):
                no_step = PlannedWalk(lone.start, ())
                done.failures.append(WalkFailure(no_step, 0, Outcome.INCONCLUSIVE, COLLISION))

    @property
    def _has_drawn(self) -> bool:
        return self._run is not None and self._run.has_drawn

    def _unless_collision(self, failure: WalkFailure) -> WalkFailure:
        """Make a failure inconclusive if it needs what a session with the same seed has left."""
        if failure.outcome is Outcome.INCONCLUSIVE or not self._has_drawn:
            return failure
        moves = failure.walk.moves[: failure.taken + (failure.move is not None)]
        if not self._collides(PlannedWalk(failure.walk.start, moves, waits=failure.late)):
            return failure
        stopped = ReplayStopped(Outcome.INCONCLUSIVE, COLLISION)
        return WalkFailure.of(failure.walk, failure.taken, stopped, failure.beyond)

    def _collides(self, walk: PlannedWalk) -> bool:
        """True if a walk agrees with a new seed, but not with that seed again."""
        return collides(partial(self._agrees, walk))

    def _agrees(self, walk: PlannedWalk, seed: int) -> bool:
        """Drive a walk without adding to the results."""
        if self.given_up:
            return True
        done = self.done
        self.done = WalkResults.empty(self.spec.moves.number)
        self._seed = seed
        try:
            self._drive(walk)
            return not self.done.failures
        finally:
            self.done = done
            self._seed = 0

    def stuck(self) -> WalkFailure:
        """The failure of a drive whose current call does not return."""
        walk, taken, beyond = self._under_way
        if self._run is not None and (raised := self._run.background.raised()):
            return WalkFailure(walk, taken, Outcome.RAISED, raised, beyond=beyond)
        reason = f"{self.calls.doing} did not return within {counted(self.patience, 'second')}"
        parts = ReasonParts(reason, self._run.still_running() if self._run else "")
        return WalkFailure.of(walk, taken, ReplayStopped(Outcome.INCONCLUSIVE, parts), beyond)

    def _worth(self, walk: PlannedWalk) -> bool:
        """Return True if the walk covers something new before its first failing move."""
        failing = self.done.failing
        covered = self.done.covered
        good = list(takewhile(lambda move: not failing[move], walk.moves))
        return not all(covered[move] for move in good) or any(t <= len(good) for t in walk.tries)

    def _drive(self, walk: PlannedWalk) -> None:
        moves = self.spec.moves
        done = self.done
        self._under_way = walk, 0, None
        try:
            run = self._started(walk.start)
        except ReplayStopped as stopped:
            done.failures.append(WalkFailure.of(PlannedWalk(walk.start, ()), 0, stopped))
            done.failing[moves.first[walk.start] : moves.first[walk.start + 1]] = True
            return
        before = self.spec.at(walk.start)
        reached = 0
        forks = run.forks
        if forks:
            self._try_others(walk, 0, run)
        for taken, move in enumerate(walk.moves):
            if self.given_up or done.failing[move]:
                break
            self._under_way = (walk, taken, None)
            self._run = run
            after = self.spec.at(moves.target.item(move))
            done.steps += 1
            try:
                run.step(self.spec.label(move), before, after)
                if not done.covered[move]:
                    done.torn_steps += self._tear(run, move)
            except ReplayStopped as stopped:
                done.failing[move] = True
                done.failures.append(WalkFailure.of(walk, taken, stopped))
                break
            done.covered[move] = True
            before = after
            reached = taken + 1
            if forks:
                self._try_others(walk, reached, run)
        else:
            self._finish(run, walk, before)
        self._close(run, walk)
        # Only now: two sessions at once might need the same port or file.
        for taken in () if forks else range(reached + 1):
            self._try_others(walk, taken, None)

    def _finish(self, run: SessionRun, walk: PlannedWalk, last: Named) -> None:
        """Let pending work run on after a walk. A failure counts as one of its last move."""
        began = time.monotonic()
        taken = max(0, len(walk.moves) - 1)
        self._under_way = (walk, taken, None)
        self._run = run
        try:
            run.finish(last, self.spare if walk.waits else 0, passive=self._passive)
        except ReplayStopped as stopped:
            self.done.failures.append(replace(WalkFailure.of(walk, taken, stopped), late=True))
            self.done.failing[list(walk.moves[taken:])] = True
        # A long wait counts as a second or more: what never ends is not waited for again and again.
        spent = time.monotonic() - began
        self.spare = max(0, self.spare - (spent if spent < SHORT_WAIT else max(spent, 1)))

    def _tear(self, run: SessionRun, move: int) -> int:
        spec = self.spec
        state = spec.moves.state.item(spec.moves.source.item(move))
        return run.tear(spec.labels(state), lambda: spec.crashed(state, spec.label(move)))

    def _close(self, run: SessionRun, walk: PlannedWalk) -> None:
        """Close a session. The first failure to close is recorded as an adapter error.

        A task or thread that raises meanwhile counts against the last step.
        """
        known = run.has_raised
        problem = run.close()
        if run.has_raised and not known:
            walk, taken, beyond = self._under_way
            failure = WalkFailure(walk, taken, Outcome.RAISED, problem, beyond=beyond, late=True)
            self.done.failures.append(failure)
        elif problem and not self.given_up and not self._unclosed:
            self._unclosed = True
            stopped = ReplayStopped(Outcome.ADAPTER_ERROR, problem)
            self.done.failures.append(WalkFailure.of(walk, len(walk.moves), stopped))

    def _started(self, position: int) -> SessionRun:
        """Start a new session. Copying one would hide state that sessions share by mistake."""
        spec = self.spec
        self._run = run = SessionRun(
            adapter=self.adapter,
            variables=spec.names,
            calls=self.calls,
            patience=self.patience,
            compared=self.done.compared,
            texts=spec.texts,
            processes=self._processes,
            results=self._results,
            semantics=self._semantics,
        )
        run.seed = self._seed
        try:
            run.start(self.parameters, self.flaws, spec.at(position))
        except ReplayStopped:
            run.close()
            raise
        self.done.sessions += 1
        return run

    def _try_others(self, walk: PlannedWalk, taken: int, run: SessionRun | None) -> None:
        """Try the forbidden steps, each on a copy of a session, or else on a new one."""
        if taken not in walk.tries:
            return
        state = self.spec.state_after(walk.start, walk.moves, taken)
        self.done.tried.add(state)
        for number in self._forbidden(walk, state):
            self.done.attempts += 1
            self._under_way = (walk, taken, number)
            trial = None
            try:
                self._run = trial = self._started(walk.start) if run is None else run.fork()
                if run is None:
                    self._repeat(trial, walk, taken)
                is_ignored = self._attempt(trial, number, state)
                trial.finish(self.spec.state(state), 0, passive=self._passive and is_ignored)
            except ReplayStopped as stopped:
                self.done.failures.append(WalkFailure.of(walk, taken, stopped, number))
            finally:
                if trial is not None:
                    self._close(trial, PlannedWalk(walk.start, walk.moves[:taken]))

    def _forbidden(self, walk: PlannedWalk, state: int) -> Iterator[int]:
        """Yield the indices of the steps to try in a state."""
        allowed = set(self.spec.labels(state))
        for number, label in enumerate(self.spec.others):
            left_out = walk.asked is not None and number not in walk.asked
            if not (left_out or label in allowed or self.given_up) and self.spec.may_ask(
                state, label
            ):
                yield number

    def _repeat(self, run: SessionRun, walk: PlannedWalk, taken: int) -> None:
        """Take the first moves of a walk in a new session. They have agreed once before."""
        before = self.spec.at(walk.start)
        for move in walk.moves[:taken]:
            label = self.spec.label(move)
            after = self.spec.at(self.spec.moves.target[move])
            self.done.steps += 1
            try:
                run.step(label, before, after)
            except ReplayStopped as stopped:
                stopped.reason = f"on the way here again, at {step_text(label)}: {stopped.reason}"
                raise
            before = after

    def _attempt(self, run: SessionRun, number: int, state: int) -> bool:
        """Try a forbidden step; True if nothing changed. Raises ReplayStopped if it is taken."""
        label = self.spec.others[number]
        before = self.spec.state(state)
        is_ignored = run.attempt(label, before, lambda shown: self._is_allowed(state, label, shown))
        self.done.refused[label.action] += is_ignored
        return is_ignored

    def _is_allowed(self, state: int, label: Label, shown: Named) -> bool:
        """Return True if a similar step, or this one with larger bounds, gives the shown state."""

        def is_among(states: Iterable[Named]) -> bool:
            return any(not state_differences(state, shown) for state in states)

        if is_among(self.spec.like(state, label)):
            return True
        if is_among(self.spec.beyond_bounds(state, label)):
            self.done.excused[step_text(label)] += 1
            return True
        return False
