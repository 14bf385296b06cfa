"""The reference semantics, with the limits of engines that CPython does not have.

CPython computes `x * x % 7` for any x, and `range(n)` for any n. Engines stop at 64 bits and at
provisional room. They also have no floats for `2 ** -1`, and resolve no tie by the order of a set.
They keep a local TypedDict, which is a plain dict to CPython, within the bounds of its fields.
The evaluator finds these cases here; CPython decides all others.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from functools import cached_property
from typing import TypeVar

from ..evaluation.evaluator import Evaluator
from ..evaluation.traps import HIDDEN, LIMITS, may_overflow
from ..ir.capacity import JOINS, OutOfRoom, has_built_strings, has_room
from ..ir.nodes import Apply, Op, TrapKind
from ..ir.walk import find
from ..runtime.mutable import FrozenEntries
from ..semantics import Semantics
from ..values.core import State, Value
from ..values.labels import Label, Transition, Trap, Trapped
from .interpreter import Reference

R = TypeVar("R")
Outcome = TypeVar("Outcome", Transition, State | Trap)


class Limited:
    """A `Semantics` that traps where an intermediate result leaves 64 bits. Raises OutOfRoom."""

    def __init__(self, reference: Reference, evaluator: Evaluator) -> None:
        self._reference = reference
        self._evaluator = evaluator

    @property
    def unlimited(self) -> Semantics:
        """The plain reference."""
        return self._reference

    @cached_property
    def needed(self) -> Semantics:
        """The plain reference if the spec cannot reach a limit, else this semantics."""
        applied = list(find(self._evaluator.spec, Apply))
        checks = [one for one in applied if one.op is Op.COERCE]
        kinds = {id(one.type): one.type for one in checks}
        limited = any(may_overflow(one.args[0]) or one.label in LIMITS for one in checks)
        limited = limited or any(map(has_built_strings, kinds.values()))
        limited = limited or any(one.label.endswith(HIDDEN) for one in applied)
        limited = limited or bool(self._typed_dicts)
        return self if limited or any(map(has_room, kinds.values())) else self._reference

    @cached_property
    def _typed_dicts(self) -> tuple[str, ...]:
        """The prefixes of the subjects of traps in fields of TypedDicts."""
        records = self._evaluator.universe.records
        return tuple(f"{name}." for name, cls in records.items() if issubclass(cls, FrozenEntries))

    @cached_property
    def _unordered(self) -> set[int | None]:
        """The lines in which CPython's order of a set may hide a trap."""
        applied = find(self._evaluator.spec, Apply)
        return {one.span.line for one in applied if one.span and one.label.endswith(HIDDEN)}

    def _may_miss(self, trap: Trap | None) -> bool:
        return trap is not None and (self._in_typed_dict(trap) or trap.line in self._unordered)

    def _in_typed_dict(self, trap: Trap | None) -> bool:
        return (
            trap is not None
            and trap.kind is TrapKind.BOUND
            and trap.subject.startswith(self._typed_dicts)
        )

    @property
    def left_out(self) -> int:
        """The number of steps that ended at a bound of the model."""
        return self._reference.left_out

    def initial_states(self) -> Sequence[State | Trap]:
        """See `Semantics`."""
        return self._outcomes(lambda one: one.initial_states())

    def successors(self, state: State) -> Sequence[Transition]:
        """See `Semantics`."""
        return self._outcomes(lambda one: one.successors(state))

    def taken(self, state: State, label: Label) -> Sequence[Transition]:
        """See `Semantics`."""
        return self._outcomes(lambda one: one.taken(state, label))

    def cut(self, state: State) -> Sequence[Label]:
        """See `Semantics`."""
        return self._value(lambda one: one.cut(state))

    def holds(
        self,
        property_name: str,
        state: State,
        after: State | None = None,
        *,
        arguments: tuple[Value, ...] = (),
    ) -> bool:
        """See `Semantics`."""
        return self._value(lambda one: one.holds(property_name, state, after, arguments=arguments))

    def demands(
        self, property_name: str, state: State, *, arguments: tuple[Value, ...] = ()
    ) -> bool:
        """See `Semantics`."""
        return self._value(lambda one: one.demands(property_name, state, arguments=arguments))

    def settled(self, property_name: str, state: State) -> bool:
        """See `Semantics`."""
        return self._value(lambda one: one.settled(property_name, state))

    def allowed(self, state: State) -> bool:
        """See `Semantics`."""
        return self._value(lambda one: one.allowed(state))

    def abstract(self, refinement_name: str, state: State) -> State:
        """See `Semantics`."""
        return self._value(lambda one: one.abstract(refinement_name, state))

    def _evaluated(self, ask: Callable[[Semantics], R]) -> R:
        try:
            return ask(self._evaluator)
        except OutOfRoom as short:
            if short.room.key == JOINS:
                # If the string is stored, CPython asks for it alone, not for the full table.
                with contextlib.suppress(Trapped):
                    ask(self._reference)
            raise

    def _value(self, ask: Callable[[Semantics], R]) -> R:
        try:
            self._evaluated(ask)
        except Trapped as trapped:
            if trapped.trap.subject in LIMITS or self._in_typed_dict(trapped.trap):
                raise
        return ask(self._reference)

    def _outcomes(self, ask: Callable[[Semantics], Sequence[Outcome]]) -> Sequence[Outcome]:
        found = self._evaluated(ask)
        limited = any(trap and trap.subject in LIMITS for trap in map(_trap, found))
        if limited:
            return found
        own = ask(self._reference)
        missed = any(map(self._may_miss, map(_trap, found))) and _traps(own) < _traps(found)
        return found if missed else own


def _traps(outcomes: Sequence[Outcome]) -> int:
    return sum(_trap(one) is not None for one in outcomes)


def _trap(outcome: Transition | State | Trap) -> Trap | None:
    target = outcome.target if isinstance(outcome, Transition) else outcome
    return target if isinstance(target, Trap) else None
