"""Lists the states that the spec allows after each line of a saved run, for code that chooses.

A run is planned through certain states, but the code may begin in another one, or take another
outcome of a step. So a line can have `outcomes`, of which the first is the planned one. Each has

- `from`: the numbers of the previous line's outcomes that lead to it,
- `differs`: the patterns of the variables in which it differs from the planned state,
- `result`, if the action returns one, and at the start the `state` to offer to the glue.

A line without `outcomes` leads only from the planned state to the next. A library keeps all
outcomes that fit what the glue shows, and the run fails if none does. The run ends early, without
a failure, if the next line leads nowhere from one of those that fit: the spec may forbid the step
there, or the file may leave that state out. A line that has `more` lists only some of its outcomes,
so a state that fits none of them ends the run too.

If the glue is told the spec's states in a step, the line has those of the planned run. Its list
`told` has the keys that replace them, for each outcome of the previous line.

Code with background work may go on by itself after any line, so the states to which that work leads
are outcomes too. For a step of that work, the line only lets time pass. While the state stays the
same, it is repeated with each of its `further` seconds.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Iterator
from functools import cache
from typing import Any

from quorate.checkers.code.conformance.runner.cases import LabelFollower
from quorate.harness.designs import state_like
from quorate.harness.programs.channel import encode
from quorate.harness.programs.values import json_values
from quorate.language.instance import Instance
from quorate.language.instance_bounds import InstanceBounds
from quorate.language.observable import observable, unguarded
from quorate.language.semantics import is_untyped
from quorate.language.values.core import State
from quorate.language.values.labels import Label, call_of

from .patterns import Patterns, either

# The file is committed, so these keep it small. Beyond them, runs of choosing code end earlier.
_MOST_OUTCOMES = 32
_MOST_LATER = 8  # states to which background work leads from one outcome
_MOST_CHARACTERS = 3000  # of a line's outcomes, up to which unplanned states are followed

_Outcomes = dict[tuple[State, str], dict[str, Any]]
"""The outcomes of a line, by their state and the text of their result."""


class RunOutcomes:
    """Gives the keys of the lines of an instance's runs, in their order."""

    def __init__(self, instance: Instance, background: Collection[str] = ()) -> None:
        self._background = background
        self._unguarded = (
            unguarded(instance, InstanceBounds(instance).limits) if background else None
        )
        self._has_more = False  # That work can lead to states that the line does not list.
        self.values = json_values(instance.reference(), plain=True)
        self._patterns = Patterns(is_untyped(instance.reference()))
        self._names = [variable.name for variable in instance.ir.variables]
        self._paths = LabelFollower(instance)
        self._semantics = observable(instance)
        self._states: list[State] = []  # those of the previous line's outcomes
        self._successors = cache(self._paths.successors)
        self._is_cut = cache(self._may_pass_bound)
        self._differs = cache(self.changes)

    def written(self, state: State) -> dict[str, Any]:
        """A state as the glue gets it."""
        return dict(zip(self._names, map(self.values.written, state), strict=True))

    def changes(self, before: State | None, after: State) -> dict[str, Any]:
        """The patterns of the variables that differ from a state, or of all."""
        changed = (at for at in range(len(after)) if before is None or before[at] != after[at])
        return {self._names[at]: self._patterns.of(after[at]) for at in changed}

    def at_start(self, planned: State) -> dict[str, Any]:
        """The keys of the line `begin`."""
        self._has_more = False
        starts = {state: state for state in (planned, *self._paths.starts())}
        for first in list(starts)[:_MOST_OUTCOMES]:
            starts |= {state: first for state in self._later(first) if state not in starts}
        self._states = list(starts)[:_MOST_OUTCOMES]
        if len(starts) == 1 and not self._has_more:
            return {}
        outcomes = [
            {"from": [0], "state": self.written(starts[x]), "differs": self.changes(planned, x)}
            for x in self._states
        ]
        return {"outcomes": outcomes, "more": self._has_more or len(starts) > _MOST_OUTCOMES}

    def told(self, label: Label, before: State, after: State) -> dict[str, Any]:
        """The keys with which the glue learns what a step chooses."""
        choices = list(map(self.values.written, label.choices))
        return {"choices": choices, "before": self.written(before), "after": self.written(after)}

    def of_step(self, label: Label, planned: State, *, is_told: bool) -> dict[str, Any]:
        """The keys of the line that takes a step."""
        self._has_more = False
        own = list(self._after(0, label, planned).items())
        own.sort(key=lambda item: item[0][0] != planned)
        outcomes = dict(own[:_MOST_OUTCOMES])
        told: list[dict[str, Any]] = [{}]
        for source, before in enumerate(self._states[1:], 1):
            merged = _merged(outcomes, self._after(source, label, planned))
            steps = self._steps(before, label) if is_told else []
            its_own = self.told(steps[0][0], before, steps[0][1]) if steps else {}
            if len(encode([*merged.values(), *told, its_own])) > _MOST_CHARACTERS:
                break
            outcomes = merged
            told.append(its_own)
        self._states = [state for state, _ in outcomes]
        first, *others = outcomes.values()
        if not (others or self._has_more) and first["from"] == [0]:
            return {"result": first["result"]} if "result" in first else {}
        keys = {"outcomes": [first, *others], "more": self._has_more or len(own) > _MOST_OUTCOMES}
        return {**keys, "told": told} if any(told) else keys

    def _steps(self, before: State, label: Label) -> list[tuple[Label, State]]:
        """The steps that make the same call, whatever they choose."""
        return [x for x in self._successors(before) if call_of(x[0]) == call_of(label)]

    def _after(self, source: int, label: Label, planned: State) -> _Outcomes:
        """The outcomes of a step from one outcome of the previous line."""
        outcomes = {}
        for target, result in self._targets(self._states[source], label):
            for state in self._later(target):
                outcome = {"from": [source], "differs": self._differs(planned, state), **result}
                outcomes[state, encode(result)] = outcome
        return outcomes

    def _later(self, state: State) -> list[State]:
        """A state, and the nearest of those to which background work leads from it."""
        found: dict[State, None] = {}
        waiting = deque([state])
        while waiting and len(found) < _MOST_LATER:
            known = waiting.popleft()
            if self._background and known not in found:
                steps = self._successors(known)
                waiting += (to for label, to in steps if label.action in self._background)
                self._has_more |= self._is_cut(known)
            found[known] = None
        self._has_more |= any(other not in found for other in waiting)
        return list(found)

    def _may_pass_bound(self, state: State) -> bool:
        """True if only a bound forbids some of that work, since the code knows no bounds."""
        semantics = self._unguarded
        if semantics is None or (own := state_like(semantics, state)) is None:
            return True
        steps = [x for name in self._background for x in semantics.unguarded_steps(name, own, ())]
        is_cut = len(list(semantics.unbounded_steps(own, self._background))) > len(steps)
        return is_cut or any(step.dropped for step in steps)

    def _targets(self, before: State, label: Label) -> Iterator[tuple[State, dict[str, Any]]]:
        """Each state to which a call can lead, with the key for its results if it has any."""
        is_own = label.action in self._background
        if is_own:
            yield before, {}
        for target in dict.fromkeys(state for _, state in self._steps(before, label)):
            if is_own or not self._semantics.returns(label.action):
                yield target, {}
                continue
            every = self._semantics.outcomes(before, label)
            results = [self._patterns.of(x.result) for x in every if x.target == target]
            yield target, {"result": either(results)}


def _merged(known: _Outcomes, further: _Outcomes) -> _Outcomes:
    merged = dict(known)
    for key, outcome in further.items():
        earlier = known[key]["from"] if key in known else []
        merged[key] = {**outcome, "from": [*earlier, *outcome["from"]]}
    return merged
