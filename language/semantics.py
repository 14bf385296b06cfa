"""The protocol of everything that can say what a spec does: one meaning, several engines."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from typing import Any, NamedTuple, Protocol, runtime_checkable

from .base.kinds import Kind, PropertyKind
from .inspection import SourceInspector
from .ltl.formulas import Formula
from .machine import Machine
from .values.core import Node, State, Value
from .values.labels import Label, Transition, Trap


class Semantics(Protocol):
    """A spec with its parameters fixed, as a transition system over frozen values.

    The IR evaluator and the plain engine implement it, and so does the reference, which holds the
    one against the other.
    """

    def initial_states(self) -> Sequence[State | Trap]:
        """The initial states, in the order of the choices of `start`; duplicates are kept."""

    def successors(self, state: State) -> Sequence[Transition]:
        """Every enabled transition out of a state, self-loops and duplicates included.

        Actions in order of definition, bindings of the parameters in canonical order (the first
        parameter outermost), choices in canonical order.
        """

    def taken(self, state: State, label: Label) -> Sequence[Transition]:
        """The successors with the label's action and parameters."""

    def cut(self, state: State) -> Sequence[Label]:
        """The actions with parameters, without choices, that end at a `within` in a state."""

    def holds(
        self,
        property_name: str,
        state: State,
        after: State | None = None,
        *,
        arguments: tuple[Value, ...] = (),
    ) -> bool:
        """The predicate of a property; `after` is the later state, for step properties only.

        `arguments` are the values of the parameters of a claim of progress.
        Raises `Trapped` where the predicate has no value, KeyError where no property has the name.
        """

    def demands(
        self, property_name: str, state: State, *, arguments: tuple[Value, ...] = ()
    ) -> bool:
        """The `when` of a property; True without one. Raises `Trapped`."""

    def settled(self, property_name: str, state: State) -> bool:
        """The `once` of a claim of progress; True without one. Raises `Trapped`."""

    def allowed(self, state: State) -> bool:
        """The state constraint; True where the spec has none. Raises `Trapped`."""

    def abstract(self, refinement_name: str, state: State) -> State:
        """The state of the abstract spec that a refinement maps a state to. Raises `Trapped`."""


class OutlineSemantics(Semantics, Protocol):
    """The meaning of a spec that has no IR: CPython on a class, or the evaluator on a module."""

    guard: Callable[[], AbstractContextManager[None]]
    """The context in which the author's code runs."""

    @property
    def machine(self) -> Machine:
        """The spec as the plain engine searches it."""

    @property
    def inspector(self) -> SourceInspector | None:
        """The means to look into claims and actions, unless they are Python's functions."""

    def unbounded(self) -> OutlineSemantics:
        """The semantics in which no step is cut."""

    def steps_of(self, action_name: str, state: State) -> tuple[list[Transition], bool]:
        """The transitions of one action, and True if some step of it ends at a bound."""

    def bindings(self, action_name: str, state: State) -> list[tuple[Value, ...]]:
        """The values of an action's parameters for which it may be enabled."""

    def cut_choices(self, state: State) -> list[Label]:
        """The steps of `cut`, once for each way through their choices that ends at a bound."""

    def printed(self, state: State, label: Label | None) -> str:
        """The output of a step from a state or, without a label, of the start."""

    def restored(
        self, states: Sequence[State], labels: Sequence[Label], loop: int | None
    ) -> list[State]:
        """The states of a stored trace, with all that their values do not show."""


@runtime_checkable
class FairnessSemantics(Protocol):
    """Fairness of a formula about steps, which labels cannot tell. Methods raise `Trapped`."""

    def has_formula(self, fairness_name: str) -> bool:
        """False for a fairness that names actions."""

    def fairness_enabled(self, fairness_name: str, state: State) -> list[tuple[Value, ...]]:
        """The cases of a fairness whose formula some step from a state satisfies."""

    def fairness_taken(
        self, fairness_name: str, state: State, after: State
    ) -> list[tuple[Value, ...]]:
        """The cases of a fairness whose formula this step satisfies."""


@runtime_checkable
class TemporalSemantics(Protocol):
    """The claims that are any formula of temporal logic, and the like in the spec itself."""

    def formula_of(self, property_name: str, arguments: tuple[Value, ...]) -> Formula:
        """The formula of one case of a claim."""

    def assumed_formulas(self) -> Mapping[str, Formula]:
        """The formulas that the runs of the spec satisfy beside its fairness, by their names."""

    def atom_holds(self, atom: Any, state: State, after: State | None) -> bool:
        """The truth of an atom in a state, or on a step. Raises `Trapped`."""

    def atom_text(self, atom: Any) -> str:
        """An atom in the words of the spec."""


@runtime_checkable
class WideSemantics(Protocol):
    """A semantics whose choices may be too wide to list. None means that it cannot tell."""

    def is_initial(self, state: State) -> bool | None:
        """True for an initial state."""

    def was_stuck(self, state: State) -> bool:
        """True if a state has no step under the random draws of version 0.3."""

    def has_unlisted_step(self, state: State, label: Label, after: State) -> bool | None:
        """True for a step that `taken` lacks only because its action has too many."""


def is_untyped(semantics: Semantics | None) -> bool:
    """True for a spec without classes, whose values code shows as plain data."""
    return bool(getattr(semantics, "is_untyped", False))


MOST_ARGUMENTS = 256
"""The number of values, at most, that `argument_values` gives for a parameter."""
SAFETY = PropertyKind.ALWAYS, PropertyKind.STEP
"""The kinds of property that one state or one step can violate."""
WITNESSES = PropertyKind.SOMETIMES, PropertyKind.SOMETIMES_STEP
"""The kinds of property that one state or one step can fulfil."""


@dataclass(frozen=True)
class VariableRoles:
    """The parts that variables play in a spec.

    A safety property reads the `claimed` variables. The `history` variables are those of them that
    only record what has happened: no step reads them, except to extend them. The guards of
    deliveries read the `network`.
    """

    claimed: frozenset[str]
    history: frozenset[str]
    network: frozenset[str]


class StepOutcome(NamedTuple):
    """A step with its next state or trap, and the value that its action returns."""

    label: Label
    target: State | Trap
    result: Value = None


class ClaimValue(NamedTuple):
    """The truth of a claim, with the variables that were `read` to find it."""

    holds: bool
    read: frozenset[str]


class ObservableSemantics(Semantics, Protocol):
    """A `Semantics` with all that is needed to compare it with observed code.

    Code knows no `within`, so `outcomes` and `unbounded_steps` ignore those bounds.
    """

    @property
    def variables(self) -> Sequence[str]:
        """The names of the variables, in the order of a state's values."""

    @property
    def actions(self) -> Mapping[str, Kind]:
        """The kind of each action."""

    @property
    def safety(self) -> Mapping[str, PropertyKind]:
        """The invariants and the step properties."""

    @property
    def roles(self) -> VariableRoles:
        """The parts that the variables play."""

    @property
    def node_sets(self) -> Mapping[str, Sequence[Node]]:
        """The members of each parameter that is a set of nodes."""

    def argument_values(self, action: str) -> Mapping[str, Sequence[Value]]:
        """Values for each parameter of an action: all, or some of a large type, or else none."""

    def returns(self, action: str) -> bool:
        """True if an action has a result."""

    def outcomes(self, state: State, label: Label) -> Sequence[StepOutcome]:
        """The steps with the label's action and parameters, whatever they choose."""

    def unbounded_steps(self, state: State, actions: Collection[str]) -> Sequence[Transition]:
        """The steps of some actions."""

    def combined(self, state: State, other: State, names: Collection[str]) -> State | None:
        """A state with some variables of another; None if those cannot be taken apart."""

    def claim_with(
        self, name: str, states: Sequence[State], values: Mapping[str, Value]
    ) -> ClaimValue:
        """A claim on one state or two, with other values in the last, whatever their bounds.

        Raises TypeError if it reads a value of another type, and whatever the claim raises.
        """

    def assigned(self, state: State, values: Mapping[str, Value]) -> State | None:
        """A state with new values in some variables; None if their types do not allow those."""
