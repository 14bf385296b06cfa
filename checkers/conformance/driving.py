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
    """A run to be driven: where it begins, and its moves.

    `tries` says after how many moves to ask, too, for the steps that the spec does not have there:
    for all in `Ground.others`, or for those whose numbers are `asked`.
    """

    start: int
    moves: Sequence[int]
    tries: frozenset[int] = frozenset()
    asked: frozenset[int] | None = None


@dataclass(frozen=True)
class Failure:
    """What ended a run after `taken` moves of a walk: the next one or, with `beyond`, a step that
    the spec does not have there, by its number in `Ground.others`. With neither, the start.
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
    """What came of some walks: the moves that were made with the same result, and the others; and
    what of the states was compared.

    `tried` are the states where steps beyond the spec were asked for; of these, `refused` counts by
    action those that left everything as it was, `excused` by step those that were taken as the spec
    takes them where its bounds are further away.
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
        """Take over what came of other walks. Several may have met the same failure."""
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
    """Set from outside, to have it end."""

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
        """Whether there is something new in the part of a walk that does not fail."""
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
        """End a session; that it cannot be ended is a failure of the adapter, once."""
        problem = run.close()
        if problem and not self.given_up and not self._unclosed:
            self._unclosed = True
            stopped = Stopped(Outcome.ADAPTER_ERROR, problem)
            self.done.failures.append(Failure.of(walk, len(walk.moves), stopped))

    def _started(self, position: int) -> Run:
        """A session in an initial state. It is no copy: starts may share state by mistake."""
        compared = self.done.compared
        run = Run(self.adapter, self.ground.names, self.calls, self.patience, compared)
        try:
            run.start(self.parameters, self.flaws, self.ground.at(position))
        except Stopped:
            run.close()
            raise
        self.done.sessions += 1
        return run

    def _try_others(self, run: Run, walk: Walk, taken: int) -> None:
        """Have copies take the steps that the spec does not have here."""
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
        """Stopped where the implementation does something that the spec does not allow."""
        label, before = self.ground.others[number], self.ground.state(state)
        if run.attempt(label, before, lambda shown: self._is_allowed(state, label, shown)):
            self.done.refused[label.action] += 1

    def _is_allowed(self, state: int, label: Label, shown: Named) -> bool:
        """Whether the spec has a step to what is shown: another one of the kind, or this one where
        its bounds are further away.
        """

        def is_among(states: Iterable[Named]) -> bool:
            return any(not state_differences(one, shown) for one in states)

        if is_among(self.ground.like(state, label)):
            return True
        if is_among(self.ground.beyond_bounds(state, label)):
            self.done.excused[step_text(label)] += 1
            return True
        return False
