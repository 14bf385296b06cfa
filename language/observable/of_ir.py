"""IR that has no class, with the roles of its variables. Its steps have no results."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import islice

from ..evaluation.evaluator import IREvaluator
from ..ir.bounds import without_bounds
from ..ir.nodes import Assign, For, If, Kind, Mutate, Require, SpecIR
from ..ir.walk import state_read, statements_of
from ..semantics import MOST_ARGUMENTS, SAFETY, ClaimValue, StepOutcome, VariableRoles
from ..values.core import State, Value
from ..values.domains import is_value, values_of
from ..values.labels import Label, Transition
from ..values.universe import Universe


class ObservableIR(IREvaluator):
    """See `ObservableSemantics`."""

    def __init__(self, spec: SpecIR, universe: Universe) -> None:
        super().__init__(spec, universe)
        self._unbounded = IREvaluator(without_bounds(spec), universe)
        self.variables = tuple(variable.name for variable in spec.variables)
        self.actions = {action.name: action.kind for action in spec.actions}
        self.safety = {claim.name: claim.kind for claim in spec.properties if claim.kind in SAFETY}
        self.roles = _roles(spec)
        self.node_sets = universe.nodes

    def argument_values(self, action: str) -> dict[str, list[Value]]:
        """See `ObservableSemantics`."""
        (found,) = (known for known in self.spec.actions if known.name == action)
        return {
            parameter.name: list(islice(values_of(parameter.type, self.universe), MOST_ARGUMENTS))
            for parameter in found.parameters
        }

    def returns(self, action: str) -> bool:
        """See `ObservableSemantics`."""
        return False

    def outcomes(self, state: State, label: Label) -> list[StepOutcome]:
        """See `ObservableSemantics`."""
        return [StepOutcome(x.label, x.target) for x in self._unbounded.taken(state, label)]

    def unbounded_steps(self, state: State, actions: Collection[str]) -> list[Transition]:
        """See `ObservableSemantics`."""
        known = (name for name in self.actions if name in actions)
        return [step for name in known for step in self._unbounded.steps_of(name, state)[0]]

    def combined(self, state: State, other: State, names: Collection[str]) -> State | None:
        """See `ObservableSemantics`."""
        return self.assigned(state, {name: other[self.variables.index(name)] for name in names})

    def claim_with(
        self, name: str, states: Sequence[State], values: Mapping[str, Value]
    ) -> ClaimValue:
        """See `ObservableSemantics`. All variables that the claim mentions count as read."""
        (claim,) = (claim for claim in self.spec.properties if claim.name == name)
        read = frozenset(state_read(claim.predicate))
        last = self.assigned(states[-1], {key: values[key] for key in read & values.keys()})
        if last is None:
            raise TypeError(f"{name} reads a value that its variable cannot hold")
        states = [*states[:-1], last]
        return ClaimValue(self.holds(name, *states), read)

    def assigned(self, state: State, values: Mapping[str, Value]) -> State | None:
        """See `ObservableSemantics`."""
        for name, value in values.items():
            if not is_value(value, self.spec.variable(name).type, self.universe):
                return None
        return tuple(values.get(name, old) for name, old in zip(self.variables, state, strict=True))


def _roles(spec: SpecIR) -> VariableRoles:
    predicates = tuple(claim.predicate for claim in spec.properties if claim.kind in SAFETY)
    claimed = frozenset(state_read(predicates))
    deliveries = (action.body for action in spec.actions if action.kind is Kind.DELIVER)
    guards = (x for body in deliveries for x in statements_of(body) if isinstance(x, Require))
    network = frozenset(state_read(tuple(guards)))
    return VariableRoles(claimed, claimed.difference(*_reads(spec)), network)


def _reads(spec: SpecIR) -> Iterator[frozenset[str]]:
    """The variables that each statement of a step reads, besides the one that it changes."""
    for action in spec.actions:
        for statement in statements_of(action.body):
            match statement:
                case Assign(place=place) | Mutate(place=place):
                    yield state_read(statement) - {place.var}
                case If(head) | For(head):
                    yield state_read(head)
                case _:
                    yield state_read(statement)
