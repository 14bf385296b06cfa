"""Evaluates every property of a spec at each state of a trace."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from ...language.ir.nodes import Property, SpecIR, TrapKind
from ...language.progress import cases
from ...language.semantics import Semantics
from ...language.values.core import State, Universe, Value
from ...language.values.labels import Trapped
from ..trace import Trace
from .lassos import case_text
from .verification import fits


@dataclass(frozen=True)
class Truth:
    """A property along a trace; of a claim of progress, its goal for some arguments.

    `values[i]` is about state `i`; of a property of steps, or a refinement, about the step that
    leads there. None: it has no value there, as a property of steps in the first state.
    """

    name: str
    kind: str
    values: tuple[bool | None, ...]


def truths(trace: Trace, semantics: Semantics, ir: SpecIR, universe: Universe) -> tuple[Truth, ...]:
    """All properties of the spec along a trace, whose steps are those of the spec."""
    states = trace.states
    found = []
    for item in ir.properties:
        for arguments, _, _ in cases(item, universe):
            values_of = _of_property(item, arguments, semantics, states)
            found.append(Truth(case_text(item.name, arguments), item.kind.value, values_of))
    for refinement in ir.refinements:
        values: list[bool | None] = []
        for index, state in enumerate(states):
            before = states[index - 1] if index else None
            try:
                fit = fits(refinement, semantics, universe, before, state)
                values.append(fit if isinstance(fit, bool) else None)
            except Trapped:
                values.append(None)
        found.append(Truth(refinement.name, "refinement", tuple(values)))
    return tuple(found)


def _of_property(
    item: Property, arguments: tuple[Value, ...], semantics: Semantics, states: Sequence[State]
) -> tuple[bool | None, ...]:
    values: list[bool | None] = []
    for index, state in enumerate(states):
        try:
            if not item.kind.of_steps:
                values.append(semantics.holds(item.name, state, arguments=arguments))
            elif index:
                values.append(semantics.holds(item.name, states[index - 1], state))
            else:
                values.append(None)
        except Trapped as trapped:
            values.append(False if trapped.trap.kind is TrapKind.ASSERT else None)
    return tuple(values)
