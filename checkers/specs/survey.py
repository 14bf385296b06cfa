"""Surveys a spec with random runs of its plain engine: its values, their growth, its actions."""

from __future__ import annotations

import random
from collections import Counter, defaultdict
from collections.abc import Callable, Container, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from itertools import islice
from operator import methodcaller
from typing import NamedTuple

from quorate.language.base.kinds import PropertyKind
from quorate.language.machine import Machine, MachineState
from quorate.language.values.labels import Trap
from quorate.support.limits import Deadline

from ..explanation import UnboundedPart
from ..growing_parts import LENGTH
from .growth import Place, ValueSurvey

Sizes = Mapping[Place, float]
_Step = tuple[str, MachineState]  # an action and the next state

_STARTS = 200
_STEPS = 40  # of one run
_WEIGHTS = 1, 5, 50  # Each run has favourite actions, since even odds would keep all queues short.
_COMPARED = 3  # successors
_FEWEST_RUNS = 20
_MOST_RUNS = 300
_ENDLESS = 70  # increases of a part that grows for ever: more than there can be nodes
_NAMED = 3  # variables, and fields

PATIENCE = 4
"""Runs in a row that fail to raise a part, after which it has stalled."""


@dataclass
class SizeRecord:
    """The greatest size of a part, the state that had it first, and its increases by action."""

    size: float = 0
    state: MachineState | None = None
    increases: Counter[str] = field(default_factory=Counter)
    idle_runs: int = 0

    @property
    def is_open(self) -> bool:
        """True while further runs may tell whether the part is bounded."""
        return self.idle_runs < 2 * PATIENCE and self.increases.total() < _ENDLESS


class _Prefix(NamedTuple):
    """The last state of a run, and the greatest size of each part on the way."""

    end: MachineState
    peaks: Sizes

    def thrift(self, *further: Sizes) -> float:
        """A score that falls as the run, and any further states, make parts larger."""
        return -sum(size * size for size in _peaks(self.peaks, *further).values())


class RandomSurvey(ValueSurvey):
    """Runs that keep some parts within `caps`. Use it in `Machine.entered`. Raises Trapped."""

    def __init__(self, machine: Machine, caps: Sizes | None = None) -> None:
        super().__init__(lambda *_: ())
        self._machine = machine
        self._chance = random.Random(0)
        self._known: dict[tuple[str, int], tuple[object, Sizes]] = {}
        self._caps = caps or {}
        self._after: dict[str, MachineState] = {}
        self.states: set[MachineState] = set()
        self.has_failed = False
        self.taken: set[str] = set()
        self.records: dict[Place, SizeRecord] = defaultdict(SizeRecord)
        self.largest: Sizes = {}
        self._starts = list(self._allowed(islice(machine.initial_states(), _STARTS)))

    def _allowed(self, states: Iterable[MachineState | Trap]) -> Iterator[MachineState]:
        caps = self._caps.items()
        for state in states:
            self.has_failed |= isinstance(state, Trap)
            if isinstance(state, Trap) or not self._machine.allowed(state):
                continue
            if all(self._sizes(state).get(place, 0) <= cap for place, cap in caps):
                yield state

    def _run(
        self, state: MachineState, limit: Deadline, score: Callable[[Sizes], float] | None = None
    ) -> Iterator[_Step]:
        """Yield the steps of a run. Of a few possible ones, it takes that with the best score."""
        weights = {action: self._chance.choice(_WEIGHTS) for action in self._machine.rules.actions}
        for _ in range(_STEPS):
            order = sorted(weights, key=lambda action: self._chance.expovariate(weights[action]))
            order.sort(key=self.taken.__contains__)  # No chance for a new action is missed.
            few = islice(self._steps(state, order), _COMPARED if score else 1)
            step = max(few, key=lambda it: score(self._sizes(it[1])) if score else 0, default=None)
            if step is None or limit.is_over:
                return
            yield step
            action, state = step
            self._after[action] = state

    def _steps(self, state: MachineState, order: list[str]) -> Iterator[_Step]:
        machine = self._machine
        for action in order:
            ends = [end for _, end in machine.steps(state, [machine.rules.actions[action]])]
            self._chance.shuffle(ends)
            if ends:
                self.taken.add(action)
            for end in self._allowed(ends):
                if end != state and machine.is_true(machine.action_constraint, [state, end]):
                    yield action, end

    def _sizes(self, state: MachineState) -> Sizes:
        self.states.add(state)
        found: dict[Place, float] = {}
        for name, value in zip(self._machine.variables, self._machine.shown(state), strict=True):
            if (name, id(value)) not in self._known:  # The entry keeps the value, and so its id.
                self._known[name, id(value)] = value, self.greatest(name, value)
            found |= self._known[name, id(value)][1]
        return found

    def takes(self, actions: set[str], asked: Container[str] | None, deadline: Deadline) -> bool:
        """True if runs take some actions before the deadline, and break no `asked` invariant."""
        machine = self._machine
        claims = [it for it in machine.rules.claims.values() if it.kind is PropertyKind.ALWAYS]
        claims = [claim for claim in claims if asked is None or claim.name in asked]
        while self._starts and not self.has_failed:
            start = self._chance.choice([self._chance.choice(self._starts), *self._after.values()])
            last = [start, *(state for _, state in self._run(start, deadline))][-1]
            self.has_failed |= not all(machine.is_true(it.function, [last]) for it in claims)
            if deadline.is_over or actions <= self.taken:
                break
        return actions <= self.taken and not self.has_failed

    def raise_parts(self, deadline: Deadline, aims: Container[Place] | None = None) -> None:
        """Go on from the state in which a part is largest, until all `records` are decided."""
        records = self.records
        for number in range(_MOST_RUNS):
            undecided = [
                it for it in records if records[it].is_open and (aims is None or it in aims)
            ]
            if deadline.is_over or not self._starts or (number > _FEWEST_RUNS and not undecided):
                return
            aim = self._chance.choice([None, *undecided])
            record = records[aim] if aim else SizeRecord()
            record.idle_runs += 1
            start = record.state
            if start is None or record.idle_runs > PATIENCE:  # It may be a dead end.
                start = self._chance.choice(self._starts)
            before = self._sizes(start)
            size_at_aim = methodcaller("get", aim, 0) if aim else None
            for action, state in self._run(start, deadline, size_at_aim):
                sizes = self._sizes(state)
                for place, size in sizes.items():
                    if size > max(before.get(place, 0), records[place].size):
                        increases = records[place].increases + Counter([action])
                        records[place] = SizeRecord(size, state, increases)
                before = sizes

    def unbounded(self, left_out: Container[str]) -> Iterator[UnboundedPart]:
        """The parts that have been raised too often for any small bound."""
        for place, record in sorted(self.records.items(), key=lambda it: len(it[0][1])):
            if record.increases.total() >= _ENDLESS:
                actions = tuple(record.increases)
                yield UnboundedPart(name_of(place), record.size, actions, is_in(place, left_out))

    def needed(self, deadline: Deadline) -> dict[Place, float]:
        """Small sizes of all parts, within which some run has taken each action.

        Half of the runs go far, to find the actions. The others keep the parts small.
        """
        least: dict[str, _Prefix] = {}
        initial = _peaks(*map(self._sizes, self._starts))
        while self._starts and not deadline.is_over:
            fresh = _Prefix(self._chance.choice(self._starts), initial)
            run = self._chance.choice([fresh, *least.values()])
            is_frugal = self._chance.random() < 0.5
            for action, state in self._run(run.end, deadline, run.thrift if is_frugal else None):
                run = _Prefix(state, _peaks(run.peaks, self._sizes(state)))
                least[action] = max(least.get(action, run), run, key=_Prefix.thrift)
                if is_frugal and run.thrift() < min(map(_Prefix.thrift, least.values())):
                    break
        self.largest = _peaks(*(sizes for _, sizes in self._known.values()))
        return _peaks(initial, *(run.peaks for run in least.values()))

    def widest(self, left_out: Container[str]) -> dict[str, int]:
        """The variables, and then the fields, that have had the most different values."""
        kept = (place for place in self.values if not is_in(place, left_out))
        ranked = sorted(kept, key=lambda place: -len(self.values[place]))
        variables = [place for place in ranked if not place[1]][:_NAMED]
        fields = [place for place in ranked if place[1] and place[1][-1].field]
        counts = {name_of(it): len(self.values[it]) for it in (*variables, *fields[:_NAMED])}
        return {name: count for name, count in counts.items() if count > 1}


def _peaks(*samples: Sizes) -> dict[Place, float]:
    peaks: dict[Place, float] = {}
    for sizes in samples:
        peaks |= {place: size for place, size in sizes.items() if size > peaks.get(place, -1)}
    return peaks


def is_in(place: Place, names: Container[str]) -> bool:
    """True for a part of what has one of some names, which may have the form `Record.field`."""
    variable, path = place
    wholes = (name_of((variable, path[:end])) for end in range(len(path) + 1))
    return any(it in names for it in (*wholes, *(f"{step.owner}.{step.field}" for step in path)))


def name_of(place: Place) -> str:
    """A name such as `log[*].term`, or `the size of log[*]`."""
    name, path = place
    for step in path:
        name += "[*]" if step.each else f".{step.field}" if step.field else ""
    return f"the size of {name}" if path and path[-1].template == LENGTH else name
