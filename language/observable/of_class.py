"""A spec class under CPython, with the results of its steps and the roles of its variables."""

from __future__ import annotations

import math
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import cached_property
from itertools import islice
from typing import Any

from ..base.attributes import replaced
from ..base.kinds import Kind
from ..collections.collections import Nodes
from ..collections.frozen import freeze
from ..cpython.declared_types import DeclaredInt, DeclaredStr, DeclaredType, StoreMode
from ..cpython.machine import AliasedState, SpecMachine
from ..cpython.semantics import CPythonSemantics
from ..cpython.snapshots import UnstorableError
from ..machine import MachineStep
from ..semantics import MOST_ARGUMENTS, ClaimValue, StepOutcome, VariableRoles
from ..values.core import Node, State, Value
from ..values.labels import Label, Transition, Trap, Trapped
from .foreign_values import thawed
from .reads import ReadAnalysis


class ObservableClass(CPythonSemantics):
    """See `ObservableSemantics`. `claims` names the safety properties that count."""

    def __init__(self, machine: SpecMachine, claims: Collection[str]) -> None:
        super().__init__(machine)
        self._rules = machine.rules.actions
        self.variables = machine.program.names
        self.actions = {name: rule.kind for name, rule in self._rules.items()}
        self.safety = {name: machine.rules.claims[name].kind for name in claims}
        self._returning = {name for name, rule in self._rules.items() if not rule.is_silent}

    @cached_property
    def roles(self) -> VariableRoles:
        """See `ObservableSemantics`."""
        analysis = ReadAnalysis(self.machine.program)
        claimed: set[str] = set()
        for name, kind in self.safety.items():
            claim = self.machine.rules.claims[name].function
            claimed |= analysis.of(claim, specs=2 if kind.of_steps else 1).variables
        by_steps: set[str] = set()
        network: set[str] = set()
        for rule in self._rules.values():
            reads = analysis.of(rule.function, specs=1)
            by_steps |= reads.variables
            if rule.kind is Kind.DELIVER:
                network |= reads.in_guards
        return VariableRoles(frozenset(claimed), frozenset(claimed - by_steps), frozenset(network))

    @cached_property
    def node_sets(self) -> dict[str, list[Node]]:
        """See `ObservableSemantics`."""
        parameters = self.machine.program.parameters.items()
        return {name: sorted(nodes) for name, nodes in parameters if isinstance(nodes, Nodes)}

    def argument_values(self, action: str) -> dict[str, list[Value]]:
        """See `ObservableSemantics`."""
        with self._entered():
            return {
                name: [freeze(value) for value in islice(_some_values(declared), MOST_ARGUMENTS)]
                for name, declared in self._rules[action].parameters.items()
            }

    def returns(self, action: str) -> bool:
        """See `ObservableSemantics`."""
        return action in self._returning

    def outcomes(self, state: State, label: Label) -> list[StepOutcome]:
        """See `ObservableSemantics`."""
        machine = self.machine
        rule = self._rules[label.action]
        ends: list[tuple[MachineStep, Value]] = []
        with self._entered(), machine.unbounded():
            snapshot = self._snapshot(state)
            values = [value for _, value in label.parameters]
            bindings = machine.arguments(rule).binding_of(values)
            with replaced(machine, "on_end", lambda step: ends.append((step, machine.result()))):
                steps = [step for row in bindings for step in machine.taken(rule, snapshot, row)]
            ends += [(step, None) for step in steps if isinstance(step.target, Trap)]
            return [StepOutcome(step.label, self._outcome(step.target), x) for step, x in ends]

    def unbounded_steps(self, state: State, actions: Collection[str]) -> list[Transition]:
        """See `ObservableSemantics`."""
        rules = [rule for name, rule in self._rules.items() if name in actions]
        with self._entered():
            steps = self.machine.steps(self._snapshot(state), rules, lifted=actions)
            return self._transitions(steps)

    def combined(self, state: State, other: State, names: Collection[str]) -> State | None:
        """See `ObservableSemantics`. Variables that share an object get copies of it."""
        with self._entered():
            ours = self._snapshot(state)
            theirs = self._snapshot(other)
            if self.machine.objects.is_linked(ours) or self.machine.objects.is_linked(theirs):
                return self.assigned(state, {n: other[self.variables.index(n)] for n in names})
            every = zip(self.machine.program.variables, ours, theirs, strict=True)
            snapshot = tuple(new if name in names else old for name, old, new in every)
            return AliasedState.of(self.machine, snapshot)

    def claim_with(
        self, name: str, states: Sequence[State], values: Mapping[str, Value]
    ) -> ClaimValue:
        """See `ObservableSemantics`."""
        objects = self.machine.objects
        frozen = dict(zip(self.variables, states[-1], strict=True))

        def value_of(variable: str, own: Any) -> Any:
            if variable not in values:
                return own
            declared = self.machine.program.variables[variable].declared
            if thawed(frozen[variable], declared, own) != own:
                raise TypeError(f"{variable} has objects that its value does not give back")
            return thawed(values[variable], declared, own)

        with self._entered():
            made = [objects.live(self._snapshot(state)) for state in states]
            last, reader = made[-1]
            reader.read = lambda at, _, own: value_of(self.variables[at], own)
            if reader.values:  # Variables that share an object are all made at once.
                attributes = objects.complete(last)
                attributes.update({key: value_of(key, attributes[key]) for key in values})
            holds = bool(self.machine.rules.claims[name].function(*(live for live, _ in made)))
        read = (self.variables[at] for _, reader in made for at in reader.values)
        return ClaimValue(holds, frozenset(read))

    def assigned(self, state: State, values: Mapping[str, Value]) -> State | None:
        """See `ObservableSemantics`."""
        objects = self.machine.objects
        with self._entered():
            live, _ = objects.live(self._snapshot(state))
            attributes = objects.complete(live)
            try:
                for name, value in values.items():
                    declared = self.machine.program.variables[name].declared
                    if not declared.has(value):
                        return None
                    attributes[name] = declared.stored(value, name, StoreMode.COPIED)
                return AliasedState.of(self.machine, objects.snapshot(live))
            except (Trapped, TypeError, UnstorableError):
                return None


def _some_values(declared: DeclaredType) -> Iterable[Value]:
    """The values of a type, if those are few enough to make, and small ones of an unbounded int."""
    if isinstance(declared, DeclaredInt) and declared.count == math.inf:
        return filter(declared.has, range(10))
    if isinstance(declared, DeclaredInt | DeclaredStr) or declared.count <= MOST_ARGUMENTS**2:
        return declared.values()
    return ()
