"""Compares the result of a step with the value that the spec's action returns."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum
from functools import lru_cache
from typing import TYPE_CHECKING

from quorate.language.semantics import Semantics, is_untyped
from quorate.language.values.core import Node, Value
from quorate.language.values.labels import Label, Trap
from quorate.traces.differences import FieldDiff, differences, state_differences
from quorate.traces.formatting import show
from quorate.traces.partial_states import Named
from quorate.traces.trace import Setting

from ..adapter import AnyAdapter, Control
from .external import ExternalAdapter, ExternalResult
from .result_record import ResultRecord, ReturningRun

if TYPE_CHECKING:
    from quorate.language.cpython.machine import SpecMachine
    from quorate.language.cpython.snapshots import Snapshot
    from quorate.language.machine import MachineStep

_KEPT = 1 << 16  # steps whose results are kept in memory


def returns_on_purpose(adapter: AnyAdapter) -> bool:
    """True if an adapter must return the results of steps. Others may return by accident."""
    return adapter.control is Control.SCHEDULED or isinstance(adapter, ExternalAdapter)


class SpecResults:
    """The results of a spec's steps. Compiled code has none, so CPython follows each run.

    A run is in one of some snapshots: its values need not show all that Python's objects hold.
    `returning` are the actions that have a result. With `are_binding`, a wrong one ends a run.
    """

    def __init__(
        self, machine: SpecMachine, returning: frozenset[str], *, are_binding: bool = True
    ) -> None:
        self._machine = machine
        self.returning = returning
        self.are_binding = are_binding
        self._steps = lru_cache(_KEPT)(machine.with_results)
        with machine.entered():
            self._starts = machine.initial_states()

    @classmethod
    def of(cls, semantics: Semantics | None, adapter: AnyAdapter) -> SpecResults | None:
        """None unless some action returns a value."""
        if is_untyped(semantics):
            return None
        machine: SpecMachine | None = getattr(semantics, "machine", None)
        actions = machine.rules.actions.values() if machine else ()
        returning = frozenset(action.name for action in actions if not action.is_silent)
        if not (machine and returning):
            return None
        return cls(machine, returning, are_binding=returns_on_purpose(adapter))

    def start(self, initial: Named) -> list[Snapshot]:
        """The snapshots of an initial state."""
        return [start for start in self._starts if self._shows(start, initial)]  # type: ignore[misc]

    def step(
        self, snapshots: Iterable[Snapshot], label: Label, after: Named, result: object
    ) -> tuple[list[Snapshot], tuple[FieldDiff, ...]]:
        """The snapshots after a step, and the differences of the code's result from the spec's."""
        steps: Sequence[tuple[MachineStep, Value]]
        steps = [step for snapshot in snapshots for step in self._steps(snapshot, label)]
        steps = [step for step in steps if self._shows(step[0].target, after)]
        ends = dict.fromkeys(step.target for step, _ in steps if not isinstance(step.target, Trap))
        wanted = [value for _, value in steps if label.action in self.returning]
        found = (result_differences(expected, result) for expected in wanted)
        return list(ends), min(found, key=len, default=())

    def _shows(self, snapshot: Snapshot | Trap, state: Named) -> bool:
        if isinstance(snapshot, Trap):
            return False
        own = zip(self._machine.program.names, self._machine.objects.state(snapshot), strict=True)
        return not state_differences({name: value for name, value in own if name in state}, state)


@dataclass(frozen=True)
class ResultTrail:
    """The run that a session has followed so far, with the spec's snapshots at its end.

    It never changes, so the forks of a session share it.
    """

    results: SpecResults
    parameters: Mapping[str, Setting]
    snapshots: Sequence[Snapshot]
    state: Named
    label: Label | None = None
    earlier: ResultTrail | None = field(default=None, repr=False, compare=False)
    length: int = 0
    differences: tuple[FieldDiff, ...] = ()
    """Those of the last step's result from the spec's."""

    def after(
        self, label: Label, state: Named, result: object, record: ResultRecord
    ) -> ResultTrail:
        """The trail after a step. Unless results are binding, its result goes into the record."""
        results = self.results
        snapshots, found = results.step(self.snapshots, label, state, result)
        length = self.length + 1
        trail = ResultTrail(results, self.parameters, snapshots, state, label, self, length, found)
        if label.action in results.returning and not results.are_binding:
            record.note(label.action, result, found, length, trail._run)
        return trail

    def _run(self) -> ReturningRun:
        trails = [self]
        while trails[-1].earlier is not None:
            trails.append(trails[-1].earlier)
        trails.reverse()
        states = tuple(tuple(trail.state.values()) for trail in trails)
        labels = tuple(trail.label for trail in trails if trail.label is not None)
        return ReturningRun(self.parameters, states, labels)


def result_differences(expected: Value, result: object) -> tuple[FieldDiff, ...]:
    """The differences between two results. A node or a member may go by its name."""
    if isinstance(result, ExternalResult):
        if result.stands_for(expected):
            return ()
        return (FieldDiff("result", (show(expected),), (repr(result),)),)
    try:
        if not any(differences(_by_name(expected), result, "")):
            return ()
        return tuple(differences(expected, result, "result"))
    except (TypeError, ValueError):  # It is no value of a spec, and may refuse to be compared.
        return (FieldDiff("result", (show(expected),), (repr(result),)),)


def _by_name(value: Value) -> Value:
    if isinstance(value, Node | Enum):
        return value.name
    if isinstance(value, tuple | frozenset):
        return (tuple if isinstance(value, tuple) else frozenset)(map(_by_name, value))
    return value
