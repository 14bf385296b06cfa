"""Gives solvers the translation of a spec, whose types are guesses that a proof has to keep."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.machine import MachineState
from quorate.language.translated import TranslatableInstance, TranslatedInstance
from quorate.language.values.core import State
from quorate.language.values.labels import Trap

from .bits import Bit
from .steps import any_trap
from .unrolling import TransitionUnrolling


def for_solvers(
    original: TranslatableInstance,
    properties: Sequence[str] | None,
    *,
    like: TranslatedInstance | None = None,
) -> TranslatedInstance:
    """A translation that no earlier search has influenced, with the types of `like` if given.

    Raises SpecErrors.
    """
    translator = original.translator(properties)
    return translator.for_solvers() if like is None else translator.restored(like.capacities)


def leaves_types(formulas: TransitionUnrolling) -> Bit:
    """The condition that the constraint or a step traps in the state `x`."""
    return any_trap((*formulas.endings, *formulas.constraint.traps))


def widen(compiled: TranslatedInstance, state: State) -> bool:
    """Make room for the steps out of a state that `leaves_types`. False if that cannot help."""
    before = compiled.decoded(state)
    ends = [end for _, end in compiled.machine.steps(before)]
    states = [end for end in ends if not isinstance(end, Trap)]
    return len(states) == len(ends) and make_room(compiled, [before, *states])


def make_room(compiled: TranslatedInstance, states: Sequence[MachineState]) -> bool:
    """Widen a translation that traps on these states. False if it stays as it is."""
    before = compiled.capacities
    try:
        compiled.widen(states)
    except SpecErrors:
        return False
    return compiled.capacities != before
