"""Chooses the states in which a compiled spec is compared with its machine."""

from __future__ import annotations

import random
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from quorate.language.machine import MachineState
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.traces.differences import state_differences
from quorate.traces.formatting import show_briefly
from quorate.traces.trace import Trace

from ...result import SecondOpinion, ShortestRun
from .compiled import MemoizedEvaluator, Numbers

_BY_LEVELS = 0.8  # of the time; random runs get the rest
_LONGEST_RUN = 200


class StatePair(NamedTuple):
    """A state of both sides, and the way there."""

    snapshot: MachineState
    state: Numbers
    before: StatePair | None = None
    label: Label | None = None


class SemanticsMismatch(Exception):
    """The two sides differ. The argument says how."""


class CrossCheckUnavailable(Exception):
    """The machine cannot be asked. The argument says why."""


class CrossCheck(ABC):
    """Visits states by levels, at random or along runs. A subclass compares the sides in each."""

    def __init__(self, compiled: MemoizedEvaluator) -> None:
        self._compiled = compiled
        self._states: set[Numbers] = set()
        self._depth = self._runs = 0
        self._whole = self._failed = False

    @abstractmethod
    def _opinion(self, work: Callable[[], object]) -> SecondOpinion:
        """Do some comparing, and sum up."""

    @abstractmethod
    def _starts(self) -> list[StatePair]:
        """Compare the initial states. Return those inside the constraint."""

    @abstractmethod
    def _expand(self, visit: StatePair, only: str = "", *, new: bool = False) -> list[StatePair]:
        """Compare the steps out of a state. Return those inside the constraint, or the new ones."""

    def _starts_of(self, wanted: Sequence[State]) -> list[StatePair]:
        """Initial states, at least those with which some runs of the compiled spec begin."""
        return self._starts()

    def _has_failed(self) -> bool:
        return self._failed

    def searched(self, seconds: float | Callable[[], float]) -> SecondOpinion:
        """Compare level by level for some processor time. When it runs short, take random runs.

        A function gives a time that may be shortened meanwhile.
        """
        allowed = seconds if callable(seconds) else lambda: seconds
        return self._opinion(partial(self._search, time.thread_time(), allowed))

    def continued(self, trace: Trace, seconds: float) -> SecondOpinion:
        """Compare along the run of a trace, and then level by level from its end."""
        end = time.thread_time() + max(seconds, 1)

        def work() -> None:
            after = self._follow(trace, end)
            self._search(time.thread_time(), lambda: seconds, after)

        return replace(self._opinion(work), whole=False)

    def walked(self, steps: int) -> SecondOpinion:
        """Compare along random runs, for a number of steps."""
        left = iter(range(steps, 0, -1))
        return self._opinion(lambda: self._wander(self._starts(), lambda: bool(next(left, 0))))

    def followed(self, traces: Iterable[Trace], seconds: float) -> SecondOpinion:
        """Compare along the runs of some traces of the compiled spec, for some processor time."""
        end = time.thread_time() + seconds
        return self._opinion(lambda: list(map(partial(self._follow, end=end), traces)))

    def retraced(self, runs: Sequence[ShortestRun], seconds: float) -> SecondOpinion:
        """Compare the actions that some runs take, for some processor time."""
        end = time.thread_time() + seconds
        done: list[ShortestRun] = []

        def work() -> None:
            starts = self._starts_of([run.states[0] for run in runs])
            after: dict[tuple[MachineState, str], list[StatePair]] = {}
            for run in runs:
                visits = starts
                for state, action in zip(run.states, run.actions, strict=True):
                    if time.thread_time() > end:
                        return
                    numbers = self._compiled.numbered(state)
                    here = {
                        (pair.snapshot, action): pair for pair in visits if pair.state == numbers
                    }
                    after |= {
                        k: self._expand(pair, action) for k, pair in here.items() if k not in after
                    }
                    visits = [pair for key in here for pair in after[key]]
                done.append(run)

        return replace(self._opinion(work), shortest_runs=len(done))

    def _search(
        self, begun: float, seconds: Callable[[], float], given: list[StatePair] | None = None
    ) -> None:
        level = starts = self._starts() if given is None else given
        while not self._has_failed():
            if not level:
                self._whole = True
                return
            following: list[StatePair] = []
            for visit in level:
                if time.thread_time() - begun > _BY_LEVELS * seconds():
                    self._wander_for(starts, lambda: (1 - _BY_LEVELS) * seconds())
                    return
                following += self._expand(visit, new=True)
            level = following
            self._depth += 1

    def _wander_for(self, starts: list[StatePair], seconds: Callable[[], float]) -> None:
        begun = time.thread_time()
        self._wander(starts, lambda: time.thread_time() - begun < seconds())

    def _wander(self, starts: list[StatePair], goes_on: Callable[[], bool]) -> None:
        """Take random runs. Each action that is enabled is as likely as any other."""
        chance = random.Random(0)
        options: list[list[StatePair]] = []
        length = 0
        while starts and goes_on():
            if not options or length == _LONGEST_RUN:
                options = [starts]
                length = 0
                self._runs += 1
            visit = chance.choice(chance.choice(options))
            by_action: dict[str, list[StatePair]] = {}
            for pair in self._expand(visit):
                if pair.label is not None and pair.snapshot != visit.snapshot:
                    by_action.setdefault(pair.label.action, []).append(pair)
            options = list(by_action.values())
            length += 1

    def _follow(self, trace: Trace, end: float) -> list[StatePair]:
        """Return the states one step after a trace. A lasso is followed twice around its loop."""
        again = trace.states[(trace.loop or 0) + 1 :] * trace.is_lasso
        visits = self._starts_of(trace.states[:1])
        for state in map(self._compiled.numbered, trace.states + again):
            if time.thread_time() > end:
                raise CrossCheckUnavailable("there was no time for all of the counterexample")
            here = {pair.snapshot: pair for pair in visits if pair.state == state}
            visits = [pair for visit in here.values() for pair in self._expand(visit)]
        return visits


def difference_between(
    names: Sequence[str], own: list[State], theirs: list[State], interpreter: str
) -> str:
    """Describe how the next states under an interpreter differ from those of compiled code."""
    ours = next((state for state in own if state not in theirs), None)
    other = next((state for state in theirs if state not in own), None)
    if ours is None or other is None:
        side = interpreter if other is None else "compiled code"
        return f"there is a next state that only {side} has"
    named = (dict(zip(names, state, strict=True)) for state in (ours, other))
    for found in state_differences(*named):
        left, right = (", ".join(side) or "nothing" for side in (found.left, found.right))
        verb = "has" if found.elements else "is"
        return f"{found.field} {verb} {left} under {interpreter} and {right} when compiled"
    return f"the state is {show_briefly(ours)} under {interpreter}, and another when compiled"
