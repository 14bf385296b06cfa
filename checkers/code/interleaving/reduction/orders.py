"""Chooses the runs, so that every order of the threads is equivalent to one of them.

This is dynamic partial-order reduction with source sets and sleep sets (Abdulla, Aronis, Jonsson
and Sagonas, 2014). It has no bound on preemptions: the order that stands for a class may need more
of them than another in that class. So it shows nothing until it has ended.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from .races import HappensBefore, Race
from .steps import WHOLE, Identity, Step, ThreadPath

Blocked = Mapping[ThreadPath, Identity]
"""The threads that wait, each with a closed gate."""


@dataclass
class _State:
    """A state on the way of the current run, which has taken `step` in it."""

    step: Step
    ready: Sequence[ThreadPath]
    asleep: dict[ThreadPath, Step]
    """The threads whose next step would only lead to orders that were tried."""
    pending: dict[ThreadPath, list[ThreadPath]] = field(default_factory=dict)
    """The threads that are yet to go first here, each with the turns that reverse its race."""
    tried: set[ThreadPath] = field(default_factory=set)
    """The threads that have gone first here. Others fell asleep in an earlier state."""
    branches: int = 1

    def add(self, turns: list[ThreadPath]) -> None:
        """Plan a run that goes on with some turns."""
        self.pending[turns[0]] = turns
        self.branches += 1


class OrderSearch:
    """A depth-first search. Each run calls `choose` and `take` by turns, and then `finish`.

    A chosen thread may turn out to be blocked before it has done anything. That is no step.
    """

    def __init__(self) -> None:
        self.has_diverged = False
        """True if a run has not repeated the steps that it shares with the one before."""
        self._states: list[_State] = []
        self._begin(0, [], {})

    def _begin(self, shared: int, turns: list[ThreadPath], asleep: dict[ThreadPath, Step]) -> None:
        self._shared = shared
        self._turns = turns
        self._asleep = asleep
        self._position = 0
        self._order = HappensBefore()
        self._ready: Sequence[ThreadPath] = ()
        self._is_redundant = False

    @property
    def is_listening(self) -> bool:
        """False once the rest of this run can show nothing new."""
        return not (self._is_redundant or self.has_diverged)

    @property
    def estimated_runs(self) -> int:
        """The size of the search if it branched everywhere as it does along this run."""
        return math.prod(state.branches for state in self._states)

    def choose(self, ready: Sequence[ThreadPath], blocked: Blocked) -> ThreadPath:
        """The thread to run. If it does not matter, that is the first of those that are ready."""
        if not self.is_listening:
            return ready[0]
        self._ready = ready
        if self._position < self._shared:
            repeated = self._states[self._position].step.thread
            return repeated if repeated in ready else ready[0]
        awake = [thread for thread in ready if thread not in self._asleep]
        if not awake:
            self._reverse_waits(blocked)
            self._is_redundant = True
            return ready[0]
        return self._turns[0] if self._turns and self._turns[0] in awake else awake[0]

    def take(self, step: Step) -> None:
        """Note the step that the chosen thread has made."""
        if not self.is_listening:
            return
        if self._position < self._shared:
            self.has_diverged = step != self._states[self._position].step
        else:
            self._extend(step)
        self._order.append(step)
        self._position += 1

    def pass_time(self, blocked: Blocked) -> None:
        """Note that all threads wait, until the time-out of one."""
        self._reverse_waits(blocked)
        self._order.settle()

    def finish(self, blocked: Blocked, *, is_deadlock: bool) -> None:
        """End the run. Unless all threads wait, its last step has stopped the others."""
        self.has_diverged |= self._position < self._shared
        self._reverse_waits(blocked)
        if self.is_listening and not is_deadlock:
            last = self._position - 1
            self._reverse(Race(last, thread, [], {thread}) for thread in self._ready)

    def advance(self) -> bool:
        """Prepare the next run. Return False if none is needed."""
        while self._states and not self._states[-1].pending:
            self._states.pop()
        if not self._states:
            return False
        state = self._states[-1]
        state.asleep[state.step.thread] = state.step
        turns = state.pending.pop(next(iter(state.pending)))
        self._begin(len(self._states) - 1, turns, state.asleep)
        return True

    def _extend(self, step: Step) -> None:
        if self._position == len(self._states):
            self._states.append(_State(step, self._ready, self._asleep))
        else:
            self._states[-1].step = step
            self._states[-1].pending.pop(step.thread, None)
        self._states[-1].tried.add(step.thread)
        self._turns = self._turns[1:] if self._turns[:1] == [step.thread] else []
        self._asleep = {
            thread: delayed
            for thread, delayed in self._asleep.items()
            if not delayed.may_depend_on(step)
        }
        self._reverse(self._order.races(step))

    def _reverse_waits(self, blocked: Blocked) -> None:
        """Have each waiting thread get through its gate before that was closed."""
        if self.is_listening and self._position >= self._shared:
            for thread, gate in blocked.items():
                wanted = Step(thread, writes={(gate, WHOLE)}, awaits={gate})
                self._reverse(self._order.races(wanted, is_blocked=True))

    def _reverse(self, races: Iterable[Race]) -> None:
        for race in races:
            state = self._states[race.position]
            planned = {*state.tried, *state.pending}
            if not race.initials.isdisjoint(planned):
                continue
            turns = [*(step.thread for step in race.between), race.thread]
            if turns[0] not in state.asleep:
                state.add(turns)
                continue
            # A sleeping thread does not go first here, so no run would show the races of its step.
            for thread in state.ready:
                if thread not in planned and thread not in state.asleep:
                    state.add([thread])
