"""Driving an implementation along walks, comparing states after every step."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

import numpy as np

from ...language.labels import Label
from ...traces.adapter import Adapter, Named
from ...traces.compare import Difference, state_differences
from ...traces.compared import Compared
from ...traces.run import Here, Run, Stopped
from ...traces.show import step_text
from ...traces.trace import Outcome, Setting
from ..errors import UsageError
from .ground import Ground
from .moves import Mask


@dataclass(frozen=True)
class Walk:
    """A planned run: its start and its moves.

    `tries` lists the move counts after which forbidden steps are also tried: all of
    `Ground.others`, or those with the indices `asked`.
    """

    start: int
    moves: Sequence[int]
    tries: frozenset[int] = frozenset()
    asked: frozenset[int] | None = None


@dataclass(frozen=True)
class Failure:
    """The failure of a walk after `taken` moves.

    It happened at the next move or at the forbidden step `Ground.others[beyond]`; with neither, at
    the start.
    """

    walk: Walk
    taken: int
    outcome: Outcome
    reason: str
    differences: tuple[Difference, ...] = ()
    beyond: int | None = None

    @classmethod
    def of(cls, walk: Walk, taken: int, stopped: Stopped, beyond: int | None = None) -> Failure:
        """The failure of a run that was stopped."""
        return cls(walk, taken, stopped.outcome, stopped.reason, stopped.differences, beyond)

    @property
    def move(self) -> int | None:
        """The move that failed."""
        if self.beyond is not None or self.taken >= len(self.walk.moves):
            return None
        return self.walk.moves[self.taken]


@dataclass
class Driven:
    """Accumulated results of walks: agreeing moves, failing moves and compared variables.

    `tried` has the states in which forbidden steps were tried. `refused` counts, per action, those
    that changed nothing; `excused` counts, per step, those that larger bounds allow.
    """

    covered: Mask
    failing: Mask
    failures: list[Failure] = field(default_factory=list)
    tried: set[int] = field(default_factory=set)
    steps: int = 0
    sessions: int = 0
    attempts: int = 0
    tears: int = 0
    refused: Counter[str] = field(default_factory=Counter)
    excused: Counter[str] = field(default_factory=Counter)
    compared: Compared = field(default_factory=Compared)

    def add(self, other: Driven) -> None:
        """Merge the results of other walks, which may include the same failures."""
        known = {failure.move for failure in self.failures if failure.move is not None}
        self.failures += [one for one in other.failures if one.move not in known]
        self.covered |= other.covered
        self.failing |= other.failing
        self.tried |= other.tried
        self.steps += other.steps
        self.sessions += other.sessions
        self.attempts += other.attempts
        self.tears += other.tears
        self.refused += other.refused
        self.excused += other.excused
        self.compared.add(other.compared)


@dataclass
class Drive:
    """Drives walks, one after another, in one thread. A walk ends before a move that has failed."""

    ground: Ground
    adapter: Adapter
    parameters: Mapping[str, Setting]
    flaws: tuple[str, ...]
    patience: float
    done: Driven
    calls: Here = field(default_factory=Here)
    given_up: bool = False
    """Set by another thread to stop the drive."""

    def __post_init__(self) -> None:
        """Nothing is under way."""
        self.under_way: tuple[Walk, int] = Walk(0, ()), 0
        self._unclosed = False

    def __call__(self, walks: Iterable[Walk]) -> None:
        """Drive them all."""
        for walk in walks:
            if self.given_up:
                break
            if not walk.moves or self._worth(walk):
                self._drive(walk)

    def _worth(self, walk: Walk) -> bool:
        """Return True if the walk covers something new before its first failing move."""
        moves = np.asarray(walk.moves)
        failing = np.flatnonzero(self.done.failing[moves])
        good = len(moves) if not len(failing) else int(failing[0])
        return not self.done.covered[moves[:good]].all() or any(t <= good for t in walk.tries)

    def _drive(self, walk: Walk) -> None:
        moves, done = self.ground.moves, self.done
        self.under_way = walk, 0
        try:
            run = self._started(walk.start)
        except Stopped as stopped:
            done.failures.append(Failure.of(Walk(walk.start, ()), 0, stopped))
            done.failing[moves.first[walk.start] : moves.first[walk.start + 1]] = True
            return
        before = self.ground.at(walk.start)
        self._try_others(run, walk, 0)
        for taken, move in enumerate(walk.moves):
            if self.given_up or done.failing[move]:
                break
            self.under_way = walk, taken
            after = self.ground.at(int(moves.target[move]))
            done.steps += 1
            try:
                run.step(self.ground.label(move), before, after)
                if not done.covered[move]:
                    done.tears += self._tear(run, int(moves.state[moves.source[move]]))
            except Stopped as stopped:
                done.failing[move] = True
                done.failures.append(Failure.of(walk, taken, stopped))
                break
            done.covered[move] = True
            before = after
            self._try_others(run, walk, taken + 1)
        self._close(run, walk)

    def _tear(self, run: Run, state: int) -> int:
        return run.tear(self.ground.labels(state), lambda: self.ground.crashed(state))

    def _close(self, run: Run, walk: Walk) -> None:
        """Close a session. The first failure to close is recorded as an adapter error."""
        problem = run.close()
        if problem and not self.given_up and not self._unclosed:
            self._unclosed = True
            stopped = Stopped(Outcome.ADAPTER_ERROR, problem)
            self.done.failures.append(Failure.of(walk, len(walk.moves), stopped))

    def _started(self, position: int) -> Run:
        """Start a new session. Copying one would hide state that sessions share by mistake."""
        compared = self.done.compared
        run = Run(
            self.adapter, self.ground.names, self.calls, self.patience, compared, self.ground.texts
        )
        try:
            run.start(self.parameters, self.flaws, self.ground.at(position))
        except Stopped:
            run.close()
            raise
        self.done.sessions += 1
        return run

    def _try_others(self, run: Run, walk: Walk, taken: int) -> None:
        """Try the forbidden steps on copies of the session."""
        if taken not in walk.tries:
            return
        if not run.forks:
            raise UsageError(
                "steps beyond the spec are tried on copies, and sessions of this adapter cannot be "
                "copied: give them a method `fork`"
            )
        state = self.ground.state_after(walk.start, walk.moves, taken)
        self.done.tried.add(state)
        allowed = set(self.ground.labels(state))
        for number, label in enumerate(self.ground.others):
            left_out = walk.asked is not None and number not in walk.asked
            if left_out or label in allowed or self.given_up:
                continue
            self.done.attempts += 1
            copied = run.fork()
            try:
                self._attempt(copied, number, state)
            except Stopped as stopped:
                self.done.failures.append(Failure.of(walk, taken, stopped, number))
            finally:
                self._close(copied, Walk(walk.start, walk.moves[:taken]))

    def _attempt(self, run: Run, number: int, state: int) -> None:
        """Try a forbidden step. Raises Stopped if the implementation takes it."""
        label, before = self.ground.others[number], self.ground.state(state)
        if run.attempt(label, before, lambda shown: self._is_allowed(state, label, shown)):
            self.done.refused[label.action] += 1

    def _is_allowed(self, state: int, label: Label, shown: Named) -> bool:
        """Return True if a similar step, or this one with larger bounds, gives the shown state."""

        def is_among(states: Iterable[Named]) -> bool:
            return any(not state_differences(one, shown) for one in states)

        if is_among(self.ground.like(state, label)):
            return True
        if is_among(self.ground.beyond_bounds(state, label)):
            self.done.excused[step_text(label)] += 1
            return True
        return False
