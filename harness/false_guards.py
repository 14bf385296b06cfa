"""Finds the guards that forbid a step, and tells those that wait for a message from the others.

A guard waits in some variables if it is false while they are empty, however it is written.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from functools import cached_property, lru_cache

from quorate.language.base.kinds import Kind
from quorate.language.guards import Guard, UnguardedSemantics
from quorate.language.instance import Instance
from quorate.language.observable import unguarded
from quorate.language.roles.table import Role, SpecRoles
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label
from quorate.support.omissions import Omission
from quorate.traces.formatting import is_record

from .assumptions import Assumptions
from .designs import state_like
from .in_flight import empty_values
from .lockstep.steps import BY_ENVIRONMENT

_KEPT = 1 << 14  # answers


class GuardTrials:
    """Tries steps of one instance with all their guards dropped, in any state.

    Questions about waiting need some `seen` states, an initial one first. They show what an empty
    variable looks like.
    """

    def __init__(self, instance: Instance, seen: Sequence[State] = ()) -> None:
        self._instance = instance
        self._seen = seen
        self.false = lru_cache(_KEPT)(self._false)
        """The guards that are false for a step in a state; None if they cannot be found."""

    @cached_property
    def _semantics(self) -> UnguardedSemantics | None:
        return unguarded(self._instance, lambda _: True)

    def _false(self, values: State, label: Label) -> tuple[Guard, ...] | None:
        semantics = self._semantics
        if semantics is None or label.action not in semantics.actions:  # A flaw may add one.
            return None
        if (state := state_like(semantics, values)) is None:
            return None
        steps = semantics.unguarded_steps(label.action, state, [label])
        same = [step for step in steps if step.label.parameters == label.parameters]
        told = [step for step in same if step.label.is_told_as(label)]
        if not same:
            return None
        fewest = min((step.dropped for step in told or same), key=len)
        return tuple(sorted(fewest, key=lambda guard: (guard.place.line, guard.text)))

    def waits(self, guard: Guard, state: State, label: Label, variables: Collection[str]) -> bool:
        """True if a guard of a step waits for something in these variables."""
        read = guard.reads.intersection(variables)
        if not read:
            return False
        false = self.false(self.emptied(state, read), label)
        return not guard.is_negation if false is None else guard in false

    def emptied(self, state: State, variables: Collection[str]) -> State:
        """A state with nothing in some variables."""
        values = zip(self.empty.items(), state, strict=True)
        return tuple(empty if name in variables else own for (name, empty), own in values)

    @cached_property
    def empty(self) -> dict[str, Value]:
        """The value of each variable while it holds no message."""
        names = (variable.name for variable in self._instance.ir.variables)
        return dict(zip(names, empty_values(self._seen), strict=True))

    def lacks_message(self, assumptions: Assumptions, state: State, label: Label) -> bool:
        """True if the spec refuses a step because something is not in the network."""
        return bool(self._awaited(assumptions.roles_in(self._instance), state, label))

    def unsent_doubts(self, assumptions: Assumptions, state: State, label: Label) -> list[Omission]:
        """The doubts about excusing a step that `lacks_message`, if only guesses say so."""
        roles = assumptions.roles_in(self._instance)
        awaited = self._awaited(roles, state, label)
        if roles.guesses(Role.NETWORK, awaited) != awaited:
            return []
        effect = f"the code did not have to refuse {label.action}, which waits for it"
        return [roles.doubt(Role.NETWORK, name, effect, self.empty) for name in awaited]

    def _awaited(self, roles: SpecRoles, state: State, label: Label) -> list[str]:
        if Role.NETWORK not in roles.declared and not self.may_deliver(label):
            return []
        network = roles.names(Role.NETWORK, self.empty)
        false = self.false(state, label) or ()
        read = {name for x in false if self.waits(x, state, label, network) for name in x.reads}
        return [name for name in network if name in read]

    def may_deliver(self, label: Label) -> bool:
        """True for a delivery, a step with a message, and any step of a module that has no kind."""
        has_no_kind = label.kind is Kind.INTERNAL and self._instance.spec is None
        return label.kind is Kind.DELIVER or has_no_kind or bool(compound_arguments(label))

    def is_assumed(self, assumptions: Assumptions, state: State, label: Label) -> bool:
        """True if the spec refuses a step for a reason that is not up to the code."""
        if label.kind in BY_ENVIRONMENT or assumptions.covers(label.action, label.kind):
            return True
        if all(entry.action != label.action for entry in assumptions.entries):
            return False
        false = self.false(state, label)
        return not false or any(assumptions.covers(label.action, label.kind, x.text) for x in false)


def compound_arguments(label: Label) -> list[Value]:
    """The arguments of a step that have the form of a message."""
    values = (value for _, value in label.parameters)
    return [value for value in values if is_record(value) or isinstance(value, tuple)]
