"""The protocol of everything that can say what a spec does: one meaning, several engines."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from .values.core import State, Value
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
