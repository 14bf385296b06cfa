"""A machine as a `Semantics`, for everything that follows traces."""

from __future__ import annotations

import contextlib
import io
from collections.abc import Callable, Container, Iterator, Sequence
from contextlib import AbstractContextManager
from typing import Any

from ..base.kinds import TrapKind
from ..declare.formulas import ClassAtom
from ..ltl.formulas import Formula, with_atoms
from ..machine import Image, MachineStep, PrunedStep
from ..values.core import State, Value
from ..values.labels import Label, Transition, Trap, Trapped
from .abstraction import RefinementTracker
from .machine import AliasedState, SpecMachine
from .snapshots import Snapshot


class CPythonSemantics:
    """See `Semantics`. A state that no run has reached has no steps: `restored` finds the run.

    Each call runs inside `guard`. In the `lifted` actions, `within` does nothing.
    """

    inspector = None

    def __init__(
        self,
        machine: SpecMachine,
        guard: Callable[[], AbstractContextManager[None]] = contextlib.nullcontext,
        lifted: Container[str] = (),
    ) -> None:
        self.machine = machine
        self.guard = guard
        self._lifted = lifted

    def unbounded(self) -> CPythonSemantics:
        """See `OutlineSemantics`."""
        return CPythonSemantics(self.machine, self.guard, self.machine.rules.actions)

    @contextlib.contextmanager
    def _entered(self) -> Iterator[None]:
        with self.guard(), self.machine.entered():
            yield

    def _snapshot(self, state: State) -> Snapshot:
        if not isinstance(state, AliasedState):
            raise Trapped(Trap(TrapKind.NARROW, "the state", "no run of the spec leads here"))
        if state.machine is self.machine:
            return state.snapshot
        return self.machine.objects.adopted(state.snapshot)

    def _outcome(self, end: Snapshot | Trap) -> State | Trap:
        return end if isinstance(end, Trap) else AliasedState.of(self.machine, end)

    def _transitions(self, steps: list[MachineStep]) -> list[Transition]:
        return [Transition(one.label, self._outcome(one.target)) for one in steps]

    def initial_states(self) -> list[State | Trap]:
        """See `Semantics`."""
        with self._entered():
            return [self._outcome(one) for one in self.machine.initial_states()]

    def successors(self, state: State) -> list[Transition]:
        """See `Semantics`."""
        if not isinstance(state, AliasedState):
            return []
        with self._entered():
            return self._transitions(self.machine.steps(self._snapshot(state), lifted=self._lifted))

    def steps_of(self, action_name: str, state: State) -> tuple[list[Transition], bool]:
        """The transitions of one action, and True if some step of it ends at a bound."""
        rules = [self.machine.rules.actions[action_name]]
        cuts = list[PrunedStep]()
        with self._entered():
            steps = self.machine.steps(self._snapshot(state), rules, cuts, self._lifted)
            return self._transitions(steps), bool(cuts)

    def taken(self, state: State, label: Label) -> list[Transition]:
        """See `Semantics`."""
        if not isinstance(state, AliasedState):
            return []
        with self._entered():
            return self._transitions(self.machine.labelled(self._snapshot(state), label))

    def bindings(self, action_name: str, state: State) -> list[tuple[Value, ...]]:
        """The values of an action's parameters for which it may be enabled."""
        machine = self.machine
        with self._entered():
            snapshot = self._snapshot(state)
            every = machine.arguments(machine.rules.actions[action_name]).bindings(snapshot)
            return [tuple(machine.objects.value(one, snapshot) for one in row) for row in every]

    def cut(self, state: State) -> list[Label]:
        """See `Semantics`."""
        return list(dict.fromkeys(one.label for one in self._cuts(state)))

    def cut_choices(self, state: State) -> list[Label]:
        """The same, once for each way through their choices that ends there."""
        every = ((one.label, one.choices) for one in self._cuts(state))
        return [Label(one.action, one.kind, one.parameters, made) for one, made in every]

    def _cuts(self, state: State) -> list[PrunedStep]:
        cuts: list[PrunedStep] = []
        with self._entered():
            self.machine.steps(self._snapshot(state), cuts=cuts)
        return cuts

    def holds(
        self,
        property_name: str,
        state: State,
        after: State | None = None,
        *,
        arguments: tuple[Value, ...] = (),
    ) -> bool:
        """See `Semantics`."""
        states = [state] if after is None else [state, after]
        return self._is_true(self.machine.rules.claims[property_name].function, states, arguments)

    def demands(
        self, property_name: str, state: State, *, arguments: tuple[Value, ...] = ()
    ) -> bool:
        """See `Semantics`."""
        return self._is_true(self.machine.rules.claims[property_name].when, [state], arguments)

    def settled(self, property_name: str, state: State) -> bool:
        """See `Semantics`."""
        return self._is_true(self.machine.rules.claims[property_name].once, [state], ())

    def formula_of(self, property_name: str, arguments: tuple[Value, ...]) -> Formula:
        """See `TemporalSemantics`."""
        claim = self.machine.rules.claims[property_name]
        assert claim.temporal is not None
        formula = claim.temporal.formulas[claim.cases.index(arguments)]
        atom_of = claim.temporal.predicate_of
        return with_atoms(formula, lambda number: atom_of(number)[0])

    def assumed_formulas(self) -> dict[str, Formula]:
        """A class assumes fairness only."""
        return {}

    def atom_holds(self, atom: ClassAtom, state: State, after: State | None) -> bool:
        """See `TemporalSemantics`."""
        return self._is_true(atom, [state] if after is None else [state, after], ())

    def atom_text(self, atom: ClassAtom) -> str:
        """See `TemporalSemantics`."""
        return f"`{atom}`"

    def allowed(self, state: State) -> bool:
        """See `Semantics`."""
        constraints = self.machine.rules.constraints.values()
        return all(self._is_true(one, [state], ()) for one in constraints)

    def value_of(self, function: Callable[[Any], object], state: State) -> object:
        """The result of a function of the spec in a state. Raises `Trapped`."""
        with self._entered():
            return self.machine.value_of(function, self._snapshot(state))

    def _is_true(self, function: Any, states: Sequence[State], arguments: Sequence[Value]) -> bool:
        with self._entered():
            return self.machine.is_true(function, list(map(self._snapshot, states)), arguments)

    def abstract(self, refinement_name: str, state: State) -> AliasedState:
        """See `Semantics`."""
        with self._entered():
            return AliasedState.of(*self.machine.abstract(refinement_name, self._snapshot(state)))

    def refines(self, refinement_name: str, states: Sequence[State]) -> list[bool | Trap]:
        """For each state of a run, True if the abstract spec can follow the step to it."""
        abstraction = RefinementTracker(self.machine, refinement_name)
        found = list[bool | Trap]()
        image: Image | None = None
        with self._entered():
            for state in states:
                try:
                    image = abstraction.after(image, snapshot := self._snapshot(state))
                    found.append(bool(image))
                    image = image or abstraction.assumed(snapshot)
                except Trapped as trapped:
                    return found + [trapped.trap] * (len(states) - len(found))
        return found

    def printed(self, state: State, label: Label | None) -> str:
        """The output of `print` in a step from a state or, without a label, in the start."""
        heard = self.machine.output = io.StringIO()
        said: dict[MachineStep, str] = {}
        try:
            with self._entered():
                self.machine.on_end = lambda step: said.setdefault(step, heard.getvalue())
                if label is None:
                    self.machine.initial_states()
                    found = (one for one in said if self._outcome(one.target) == state)
                else:
                    self.taken(state, label)
                    found = (one for one in said if one.label.is_told_as(label))
                return next(map(said.__getitem__, found), "")
        finally:
            self.machine.output = self.machine.on_end = None

    def restored(
        self, states: Sequence[State], labels: Sequence[Label], loop: int | None
    ) -> list[State]:
        """The states of a trace as those of a run, as far as the spec has that run."""
        runs = [[one] for one in dict.fromkeys(self.initial_states()) if one == states[0]]
        for label, wanted in zip(labels, states[1:], strict=True):
            longer = {}
            for run in reversed(runs):
                loop_start = None if loop is None or len(run) <= loop else run[loop]
                for step in self.taken(run[-1], label):
                    if step.label.is_told_as(label) and step.target == wanted:
                        longer[step.target, loop_start] = [*run, step.target]
            if not longer:
                break
            runs = list(longer.values())[::-1]
        whole = (run for run in runs if loop is not None and len(run) == len(states))
        closed = (run for run in whole if run[loop or 0] == run[-1])
        found: list[Any] = next(closed, runs[0] if runs else [])
        return [*found, *states[len(found) :]]
