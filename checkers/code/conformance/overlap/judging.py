"""Judges what overlapping steps have returned and left behind, by the spec under CPython."""

from __future__ import annotations

import heapq
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import count, islice
from typing import Any

from .....harness.lockstep.results import result_differences
from .....language.declare.processes import ALL_ENDED
from .....language.instance import Instance
from .....language.ir.nodes import Kind
from .....language.values.labels import Label, Trap
from .....support.errors import UsageError
from .....support.limits import LimitReached
from .....traces.differences import state_differences
from .....traces.formatting import show
from .....traces.partial_states import Named
from ...histories.deciding import Linearizer
from ...histories.history import Operation
from ...histories.limits import HistoryBudget
from ...histories.models import NOTHING, Outcome
from ...histories.specs import SpecModel
from .cases import OverlappingStep

REFUSED = object()
"""The result of a step that the code refuses or blocks, or that the spec forbids."""
_BEYOND = object()
"""The result of a step that leaves the spec's types, and the state after it: it fits anything."""
_MOST = 20_000  # states in which processes are followed
_NEAR = 100


@dataclass(eq=False)
class ObservedCall:
    """A step, or without a label a look at the state. Its times are positions in the history.

    A look `is_of_spec` if it shows a state of the spec's graph, which lies within the bounds.
    """

    label: Label | None
    began: int
    ended: int = 0
    result: Any = REFUSED
    is_of_spec: bool = False
    error: Exception | None = None
    """The adapter's exception, which counts as a refusal."""


class SpecOracle(SpecModel):
    """The spec as a model of the linearizability checker. Its operations are `ObservedCall`s."""

    def __init__(self, instance: Instance) -> None:
        assert instance.spec is not None
        super().__init__(instance.spec, instance.parameters, instance.flaws)
        self._strict, self._has_left, self._budget = True, False, HistoryBudget()
        self._steps: dict[Hashable, list[Outcome]] = {}
        self._arrivals: dict[Hashable, frozenset[Any]] = {}
        with self._machine.entered():
            self._first = self._machine.initial_states()
        self._successors: dict[Any, list[tuple[str, Any]]] = {}
        self._own = {name for table in instance.processes for name in table.actions}
        timeouts = {one.name for one in instance.ir.actions if one.kind is Kind.TIMEOUT}
        self._unseen = {*self._own, *timeouts, ALL_ENDED} & set(self.names)

    def explains(self, calls: Sequence[ObservedCall], *, strict: bool) -> bool:
        """True if the calls are linearizable. Raises UsageError if the spec cannot tell."""
        self._strict = strict
        operations = [
            Operation(at, "step", None, one, one.began, one.ended, one.ended, "ok", one)
            for at, one in enumerate(sorted(calls, key=lambda one: one.began))
        ]
        with self._machine.entered():
            try:
                return not Linearizer(self, self._budget).refute(operations)
            except LimitReached as error:
                raise UsageError(str(error)) from None

    def start_after(self, first: Named, steps: Sequence[OverlappingStep]) -> None:
        """Let all further histories begin at the end of a path of the spec."""
        looks = [(None, first), *((one.label, one.after) for one in steps)]
        with self._machine.entered():
            states = frozenset[Any](filter(self._is_state, self._first))
            for label, named in looks:
                key = states, label, tuple(named.values())
                if key not in self._arrivals:
                    calls = [ObservedCall(label, 0)] if label else []
                    look = ObservedCall(None, 0, 0, named, is_of_spec=True)
                    self._arrivals[key] = frozenset(self._ends(set(states), [*calls, look]))
                states = self._arrivals[key]
        self._closures[self.initial] = list(states)

    def returns(self, action: str) -> bool:
        """True if an action has a result."""
        return action not in self._silent

    def identity(self, one: Operation) -> Hashable:
        """The call itself."""
        return one.value  # type: ignore[no-any-return]

    def outcomes(self, state: Any, one: Operation) -> list[Outcome]:
        """The steps of the call's action; or the state itself, if it is as the call saw it."""
        return self._outcomes(state, one.value)

    def can_leave(self, orders: Iterable[Sequence[Label]]) -> bool:
        """True if the steps leave the spec's types in one of some orders."""
        with self._machine.entered():
            starts = {self.initial}
            ends = (self._ends(starts, [ObservedCall(label, 0) for label in one]) for one in orders)
            return any(_BEYOND in one for one in ends)

    def _ends(self, states: set[Any], calls: Sequence[ObservedCall]) -> set[Any]:
        for call in calls:
            states = {after for state in states for _, after in self._outcomes(state, call)}
        return states

    def _outcomes(self, state: Any, call: ObservedCall) -> list[Outcome]:
        starts = [state] if state is _BEYOND else self._closure(state)
        return [found for start in starts for found in self._after(start, call)]

    def _after(self, state: Any, call: ObservedCall) -> list[Outcome]:
        if state is _BEYOND:
            return [] if call.is_of_spec else [(_BEYOND, _BEYOND)]
        if (label := call.label) is None:
            return [(NOTHING, state)] if self._shows(state, call.result) else []
        key = state, label.action, label.parameters
        if key not in self._steps:
            arguments = self._machine.arguments(self._rules[label.action])
            bindings = arguments.binding_of([value for _, value in label.parameters])
            rule = self._telling[label.action]
            self._has_left = False
            found = [one for binding in bindings for one in self._taken(rule, state, binding)]
            found += [(_BEYOND, _BEYOND)] * self._has_left
            self._steps[key] = found or [(REFUSED, state)]
        return self._steps[key]

    def _is_state(self, target: Any) -> bool:
        # The code knows no `within`, so steps in another order may go beyond what was checked.
        self._has_left |= isinstance(target, Trap)
        return not isinstance(target, Trap)

    def _shows(self, state: Any, shown: Named) -> bool:
        machine = self._machine
        named = dict(zip(machine.program.names, machine.objects.state(state), strict=True))
        return not state_differences(named, shown)

    def fits(self, one: Operation, result: Any) -> bool:
        """True if the code has answered as the spec does."""
        theirs = one.result.result
        if result is _BEYOND:
            return True
        if result is REFUSED or theirs is REFUSED:
            return theirs is result or (result is REFUSED and not self._strict)
        if result is NOTHING or theirs == self.answer(result):  # a node may go by its name
            return True
        return not result_differences(result, theirs)

    def follows(self, seen: Sequence[Named], end: str) -> bool | None:
        """True if processes and time-outs can lead through the states that were seen.

        The `end` is `ended` if all processes have, `stuck` if none can go on, `idle` if they change
        nothing that is shown any more, or empty. None if
        there are too many states to tell.
        """
        with self._machine.entered():
            starts = self._closure(self.initial)
            numbers = count()
            queue = [(0, next(numbers), 0, state) for state in starts]
            known = {(0, state) for state in starts}
            while queue and len(known) < _MOST:
                rank, _, at, state = heapq.heappop(queue)
                nexts = [(rank + 1, at, after) for _, after in self._moves(state)]
                if self._shows(state, seen[at]):
                    if at == len(seen) - 1 and self._is_end(state, end, seen[at]):
                        return True
                    nexts += [(rank - 8, at + 1, state)] * (at < len(seen) - 1)
                for rank, *place in nexts:
                    if (*place,) not in known:
                        known.add((place[0], place[1]))
                        heapq.heappush(queue, (rank, next(numbers), place[0], place[1]))
        return None if queue else False

    def _moves(self, state: Any) -> list[tuple[str, Any]]:
        if state not in self._successors:
            rules = [rule for name, rule in self._rules.items() if name in self._unseen]
            steps = self._machine.steps(state, rules, lifted=self._unseen)
            fine = (one for one in steps if not isinstance(one.target, Trap))
            self._successors[state] = [(one.label.action, one.target) for one in fine]
        return self._successors[state]

    def _is_end(self, state: Any, end: str, shown: Named) -> bool:
        if end == "idle":
            near = [state]
            for one in islice(near, _NEAR):
                near += {to for action, to in self._moves(one) if action in self._own} - {*near}
            return all(self._shows(one, shown) for one in near)
        actions = {action for action, _ in self._moves(state)}
        return not end or (ALL_ENDED in actions if end == "ended" else not actions & self._own)


def told(calls: Sequence[ObservedCall], oracle: SpecOracle) -> Iterator[tuple[Label, str]]:
    """Each step with its result, if that says anything."""
    for one in calls:
        if one.label is not None and one.result is REFUSED:
            yield one.label, " is refused or blocked"
        elif one.label is not None:
            yield one.label, f" → {show(one.result)}" if oracle.returns(one.label.action) else ""
