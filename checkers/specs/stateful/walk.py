"""Draws, checks and shrinks random runs of a spec.

The engines do not draw with Hypothesis: it needed twice the runs and three to nine times as long
for the same flaws of Raft, Paxos and two-phase commit. `machine.py` offers it for test suites.
"""

from __future__ import annotations

import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from quorate.support.shrinking import shrink

from .code import CompiledCodeTrapped
from .stepper import BOUNDS, CompiledStepper, Observed, PropertyHit

Step = tuple[int, int]
"""An action's number and its packed arguments (`CompiledStepper.given`)."""


@dataclass
class RandomWalk:
    """A run of packed states and steps, ending at its first violation.

    `witnesses` maps each reached witness to the run's length in states at that point.
    """

    states: list[int]
    steps: list[Step] = field(default_factory=list)
    finding: PropertyHit | None = None
    witnesses: dict[PropertyHit, int] = field(default_factory=dict)
    observed: Observed = ()
    """The result for the last state. Most steps repeat it, and it need not be recorded again."""
    trap: int = 0
    """The number of the trap, if the finding is one."""

    def end_at(self, trapped: CompiledCodeTrapped) -> None:
        """Make a trap the run's finding."""
        self.finding = PropertyHit(BOUNDS, BOUNDS, trapped.of_step)
        self.trap = trapped.number

    def until(self, length: int) -> RandomWalk:
        """Its first states, and the steps between them."""
        return RandomWalk(self.states[:length], self.steps[: length - 1])


class RandomWalker:
    """Makes runs of up to `length` states."""

    def __init__(self, stepper: CompiledStepper, length: int) -> None:
        self.stepper = stepper
        self.length = length
        self._actions = range(len(stepper.ir.actions))

    def run(self, chance: random.Random, begun: RandomWalk | None = None) -> RandomWalk:
        """A random run, or one that goes on with a run that has begun."""
        walk = begun or self.begin(chance.choice(self.stepper.initial))
        left_out = self._left_out(chance)
        while len(walk.states) < self.length:
            choice = self._choice(walk, chance, left_out)
            if choice is None:
                break
            self.take(walk, *choice)
        return walk

    def extend(self, walk: RandomWalk, chance: random.Random, length: int) -> bool:
        """Take uniformly drawn steps up to `length` states. Return False if the run ends first."""
        allowed = self.stepper.allowed
        sample = self.stepper.sample
        states = walk.states
        try:
            for _ in range(len(states), length):
                if walk.finding is not None or not allowed(states[-1]):
                    return False
                step = sample(states[-1], chance.random)
                if step is None:
                    return False
                self.take(walk, step[0], step[1])
        except CompiledCodeTrapped as trapped:
            walk.end_at(trapped)
        return walk.finding is None

    def follow(self, initial: int, steps: Sequence[Step]) -> RandomWalk:
        """Replay steps from an initial state, skipping those that are disabled."""
        walk = self.begin(initial)
        for action, given in steps:
            for target in self._successors(walk, action):
                if self.stepper.given(target) == given:
                    self.take(walk, action, target)
                    break
        return walk

    def begin(self, initial: int) -> RandomWalk:
        """A run of an initial state alone."""
        walk = RandomWalk([initial])
        try:
            walk.finding = next(self.stepper.at_start(initial), None)
            self._judge(walk, self.stepper.in_state(initial), 1)
        except CompiledCodeTrapped as trapped:
            walk.end_at(trapped)
        return walk

    def take(self, walk: RandomWalk, action: int, target: int) -> None:
        """Make a run one step longer, to one of the `moves`, and judge the step and the state."""
        stepper = self.stepper
        before = walk.states[-1]
        state = stepper.arrive(target)
        try:
            if found := stepper.on_step(before, state):
                self._judge(walk, found, len(walk.states) + 1)
            walk.states.append(state)
            walk.steps.append((action, stepper.given(target)))
            if (found := stepper.in_state(state)) is not walk.observed:
                walk.observed = found
                self._judge(walk, found, len(walk.states))
        except CompiledCodeTrapped as trapped:
            walk.end_at(trapped)

    def moves(self, walk: RandomWalk, action: int) -> list[int]:
        """Return an action's successors, with notes, excluding the current state.

        There are none after a violation or outside the constraint. A trap in the action becomes the
        run's finding.
        """
        targets = self._successors(walk, action)
        return targets and [one for one in targets if self.stepper.moves(walk.states[-1], one)]

    def _successors(self, walk: RandomWalk, action: int) -> list[int]:
        state = walk.states[-1]
        try:
            if walk.finding is not None or not self.stepper.allowed(state):
                return []
            return self.stepper.expand(state, action)
        except CompiledCodeTrapped as trapped:
            walk.end_at(trapped)
            return []

    def _judge(self, walk: RandomWalk, found: Observed, length: int) -> None:
        for finding, is_witness in found:
            if is_witness:
                walk.witnesses.setdefault(finding, length)
            elif walk.finding is None:
                walk.finding = finding

    def _left_out(self, chance: random.Random) -> frozenset[int]:
        """Choose actions for this run to avoid, each with a probability of up to one half.

        Some actions undo the progress of others, so omitting them exposes more bugs (Groce et al.,
        'Swarm testing', ISSTA 2012).
        """
        share = chance.random() / 2
        return frozenset(action for action in self._actions if chance.random() < share)

    def _choice(
        self, walk: RandomWalk, chance: random.Random, left_out: frozenset[int]
    ) -> tuple[int, int] | None:
        """Draw an enabled action, then its arguments; None if no action is enabled.

        Drawing the action first keeps actions with many arguments from dominating.
        """
        order = chance.sample(self._actions, len(self._actions))
        for action in sorted(order, key=left_out.__contains__):
            targets = self.moves(walk, action)
            if targets:
                return action, chance.choice(targets)
        return None


def shortened(
    walk: RandomWalk, walker: RandomWalker, fails: Callable[[RandomWalk], bool]
) -> RandomWalk:
    """Shrink a failing run until no single step can be deleted.

    Steps that a deletion disables are dropped too, such as receiving a message that is no longer
    sent. For most known flaws the result is as short as the explorer's, and takes a few
    milliseconds (`quorate.benchmarks.random_runs`).
    """

    def tried(steps: tuple[Step, ...]) -> tuple[Step, ...] | None:
        nonlocal walk
        shorter = walker.follow(walk.states[0], steps)
        if not fails(shorter):
            return None
        walk = shorter
        return tuple(walk.steps)

    shrink(tuple(walk.steps), tried)
    return walk
