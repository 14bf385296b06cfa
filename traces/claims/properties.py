"""Evaluates every property of a spec at each state of a trace."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from quorate.language.ir.nodes import Property, PropertyKind, Refinement, SpecIR, TrapKind
from quorate.language.outline import judges_start
from quorate.language.progress import cases
from quorate.language.semantics import Semantics
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Trap, Trapped
from quorate.language.values.universe import Universe

from ..formatting import call_text
from ..trace import Trace
from .verification import fits


@dataclass(frozen=True)
class PropertyOnTrace:
    """A property along a trace; of a claim of progress, its goal for some arguments.

    `values[i]` is about state `i`; of a property of steps, or a refinement, about the step that
    leads there. None: it has no value there, as a property of steps in the first state.
    """

    name: str
    kind: str
    values: tuple[bool | None, ...]


def property_values(
    trace: Trace, semantics: Semantics, ir: SpecIR, universe: Universe
) -> tuple[PropertyOnTrace, ...]:
    """All properties of the spec along a trace, whose steps are those of the spec."""
    states = trace.states
    found = []
    for item in ir.properties:
        for arguments, _, _ in cases(item, universe):
            values = _of_property(item, arguments, semantics, states)
            found.append(PropertyOnTrace(call_text(item.name, arguments), item.kind.value, values))
    for refinement in ir.refinements:
        steps = _of_refinement(refinement, semantics, universe, states)
        values = tuple(one if isinstance(one, bool) else None for one in steps)
        found.append(PropertyOnTrace(refinement.name, "refinement", values))
    return tuple(found)


def _of_refinement(
    refinement: Refinement, semantics: Semantics, universe: Universe, states: Sequence[State]
) -> Iterator[bool | Trap]:
    from quorate.language.cpython.semantics import CPythonSemantics

    if isinstance(semantics, CPythonSemantics):
        yield from semantics.refines(refinement.name, states)
        return
    for before, state in zip([None, *states], states, strict=False):
        try:
            yield fits(refinement, semantics, universe, before, state)
        except Trapped as trapped:
            yield trapped.trap


def _of_property(
    item: Property, arguments: tuple[Value, ...], semantics: Semantics, states: Sequence[State]
) -> tuple[bool | None, ...]:
    if item.kind is PropertyKind.TEMPORAL:  # Only a whole run gives it a value.
        return (None,) * len(states)
    values: list[bool | None] = []
    for index, state in enumerate(states):
        try:
            if not item.kind.of_steps or (index == 0 and judges_start(item)):
                values.append(semantics.holds(item.name, state, arguments=arguments))
            elif index:
                values.append(semantics.holds(item.name, states[index - 1], state))
            else:
                values.append(None)
        except Trapped as trapped:
            values.append(False if trapped.trap.kind is TrapKind.ASSERT else None)
    return tuple(values)
