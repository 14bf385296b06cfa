"""Evaluates the fairness of formulas about steps, only where a claim of progress asks for it."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Sequence
from functools import cache

from quorate.language.machine import FairnessRule, Machine, MachineState
from quorate.language.values.labels import Label, Trap, Trapped

Obligation = tuple[FairnessRule, Hashable]
"""One formula of weak or strong fairness."""
_Case = tuple[FairnessRule, int]


def obligations_of(label: Label, rules: Iterable[FairnessRule]) -> frozenset[Obligation]:
    """The obligations about actions that a step meets, provided that it changes the state."""
    given = dict(label.parameters)
    whole = (label.action, label.parameters)
    return frozenset(
        (rule, whole if rule.per is None else tuple(map(given.get, rule.per)))
        for rule in rules
        if label.action in rule.actions
    )


def neglected(
    enabled: Iterable[frozenset[Obligation]], met: frozenset[Obligation]
) -> frozenset[Obligation]:
    """The obligations that a loop neglects, from those of each state and those that it meets."""
    due = [here - met for here in set(enabled)]
    return due[0].intersection(*due) | {it for here in due for it in here if it[0].strong}


class ClaimRaised(Exception):
    """The claim or fairness `name` has no value in a state, or on a step from it.

    `beyond` has that step, if the trace is to show it.
    """

    def __init__(
        self, name: str, state: int, trap: Trap, *beyond: tuple[Label, MachineState]
    ) -> None:
        self.name = name
        self.state = state
        self.trap = trap
        self.beyond = beyond


class StepFairness:
    """The obligations of formulas in numbered states. Methods raise `ClaimRaised`."""

    def __init__(self, machine: Machine, states: Sequence[MachineState]) -> None:
        self._machine = machine
        self._states = states
        self._obligations = [
            (rule, number)
            for rule in machine.rules.fairness.values()
            for number in range(len(rule.formula.cases) if rule.formula else 0)
        ]
        self._shared: dict[frozenset[_Case], frozenset[_Case]] = {}
        self.enabled = cache(self._enabled)
        self.forbids_stuttering = cache(self._forbids_stuttering)

    def _forbids_stuttering(self, at: int) -> bool:
        return any(self._each_enabled(at))

    def _enabled(self, at: int) -> frozenset[_Case]:
        found = frozenset(self._each_enabled(at))
        return self._shared.setdefault(found, found)

    def _each_enabled(self, at: int) -> Iterator[_Case]:
        return (owed for owed in self._obligations if self._is_true(*owed, at, None))

    def met(self, at: int, after: MachineState, known: frozenset[Obligation]) -> list[Obligation]:
        """The obligations that a step meets, other than those that are `known` to be met."""
        return [owed for owed in self.enabled(at) - known if self._is_true(*owed, at, after)]

    def _is_true(self, rule: FairnessRule, case: int, at: int, after: MachineState | None) -> bool:
        formula = rule.formula
        assert formula is not None
        predicate = formula.enabled if after is None else formula.taken
        states = [self._states[at]] if after is None else [self._states[at], after]
        try:
            return self._machine.is_true(predicate, states, formula.cases[case])
        except Trapped as trapped:
            raise ClaimRaised(rule.name, at, trapped.trap) from None
