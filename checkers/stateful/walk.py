"""Random runs of a spec, judged as they go, and cut down to what matters.

They are drawn here, and not by Hypothesis: it needed twice as many runs for the same flaws of Raft,
Paxos and two-phase commit, and three to nine times as long. Test suites have it in `machine.py`.
"""

from __future__ import annotations

import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from .code import Valueless
from .stepper import BOUNDS, Finding, Observed, Stepper

Step = tuple[int, int]
"""The number of an action, and what it was given (`Stepper.given`)."""


@dataclass
class Walk:
    """A run: packed states and the steps between them, up to what it violates.

    `witnesses` are those it came by, with the length in states of the run up to there.
    """

    states: list[int]
    steps: list[Step] = field(default_factory=list)
    finding: Finding | None = None
    witnesses: dict[Finding, int] = field(default_factory=dict)
    observed: Observed = ()
    """The result for the last state. Most steps repeat it, and it need not be recorded again."""

    def until(self, length: int) -> Walk:
        """Its first states, and the steps between them."""
        return Walk(self.states[:length], self.steps[: length - 1])


class Walker:
    """Makes runs of up to `length` states."""

    def __init__(self, stepper: Stepper, length: int) -> None:
        self.stepper = stepper
        self.length = length
        self._actions = range(len(stepper.ir.actions))

    def run(self, chance: random.Random, begun: Walk | None = None) -> Walk:
        """A random run, or one that goes on with a run that has begun."""
        walk = begun or self.begin(chance.choice(self.stepper.initial))
        left_out = self._left_out(chance)
        while len(walk.states) < self.length:
            choice = self._choice(walk, chance, left_out)
            if choice is None:
                break
            self.take(walk, *choice)
        return walk

    def extend(self, walk: Walk, chance: random.Random, length: int) -> bool:
        """Take uniformly drawn steps up to `length` states. Return False if the run ends first."""
        allowed, sample, states = self.stepper.allowed, self.stepper.sample, walk.states
        try:
            for _ in range(len(states), length):
                if walk.finding is not None or not allowed(states[-1]):
                    return False
                step = sample(states[-1], chance.random)
                if step is None:
                    return False
                self.take(walk, step[0], step[1])
        except Valueless as valueless:
            walk.finding = Finding(BOUNDS, BOUNDS, valueless.of_step)
        return walk.finding is None

    def follow(self, initial: int, steps: Sequence[Step]) -> Walk:
        """The run of these steps, without those that are not possible when their turn comes."""
        walk = self.begin(initial)
        for action, given in steps:
            for target in self._successors(walk, action):
                if self.stepper.given(target) == given:
                    self.take(walk, action, target)
                    break
        return walk

    def begin(self, initial: int) -> Walk:
        """A run of an initial state alone."""
        walk = Walk([initial])
        try:
            walk.finding = next(self.stepper.at_start(initial), None)
            self._judge(walk, self.stepper.in_state(initial), 1)
        except Valueless:
            walk.finding = Finding(BOUNDS, BOUNDS)
        return walk

    def take(self, walk: Walk, action: int, target: int) -> None:
        """Make a run one step longer, to one of the `moves`, and judge the step and the state."""
        stepper = self.stepper
        before, state = walk.states[-1], stepper.arrive(target)
        try:
            if found := stepper.on_step(before, state):
                self._judge(walk, found, len(walk.states) + 1)
            walk.states.append(state)
            walk.steps.append((action, stepper.given(target)))
            if (found := stepper.in_state(state)) is not walk.observed:
                walk.observed = found
                self._judge(walk, found, len(walk.states))
        except Valueless:
            walk.finding = Finding(BOUNDS, BOUNDS)

    def moves(self, walk: Walk, action: int) -> list[int]:
        """Where an action can lead next, with notes: states other than the run's last.

        There are none where the run has ended: something is violated, or the constraint lets it go
        no further. Where the action fails, that is what is violated.
        """
        targets = self._successors(walk, action)
        return targets and [one for one in targets if self.stepper.moves(walk.states[-1], one)]

    def _successors(self, walk: Walk, action: int) -> list[int]:
        state = walk.states[-1]
        try:
            if walk.finding is not None or not self.stepper.allowed(state):
                return []
            return self.stepper.expand(state, action)
        except Valueless as valueless:
            walk.finding = Finding(BOUNDS, BOUNDS, valueless.of_step)
            return []

    def _judge(self, walk: Walk, found: Observed, length: int) -> None:
        for finding, is_witness in found:
            if is_witness:
                walk.witnesses.setdefault(finding, length)
            elif walk.finding is None:
                walk.finding = finding

    def _left_out(self, chance: random.Random) -> frozenset[int]:
        """The actions that this run does without where it can: from none to half of them.

        Runs that leave actions out find what runs of all actions hardly ever do, because some
        actions undo what others need (Groce et al., 'Swarm testing', ISSTA 2012).
        """
        share = chance.random() / 2
        return frozenset(action for action in self._actions if chance.random() < share)

    def _choice(
        self, walk: Walk, chance: random.Random, left_out: frozenset[int]
    ) -> tuple[int, int] | None:
        """A step: any action that is possible, then any of its parameters; None: there is none.

        Actions first, so that rare ones are not drowned by those with many parameters.
        """
        order = chance.sample(self._actions, len(self._actions))
        for action in sorted(order, key=left_out.__contains__):
            targets = self.moves(walk, action)
            if targets:
                return action, chance.choice(targets)
        return None


def shortened(walk: Walk, walker: Walker, fails: Callable[[Walk], bool]) -> Walk:
    """A run that still fails, and does not when any one of its steps is left out.

    Steps that are not possible any more go by themselves: who is not sent a message receives none.
    For most known flaws of the suite this leaves a run as short as the explorer's, in a few
    milliseconds (`quorate.benchmarks.random_runs`).
    """
    size = len(walk.steps) // 2
    while size:
        start, before = 0, len(walk.steps)
        while start < len(walk.steps):
            left = [*walk.steps[:start], *walk.steps[start + size :]]
            shorter = walker.follow(walk.states[0], left)
            if len(shorter.steps) < len(walk.steps) and fails(shorter):
                walk = shorter
            else:
                start += size
        if size > 1 or len(walk.steps) == before:
            size //= 2
    return walk
