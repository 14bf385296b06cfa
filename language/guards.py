"""The steps that a spec would take without some of its guards, in either language."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import NamedTuple, Protocol

from quorate.support.omissions import SourceLine

from .machine import Machine
from .semantics import ObservableSemantics
from .values.core import State
from .values.labels import Label, Trap


class Guard(NamedTuple):
    """One conjunct of the conditions of an action.

    It `reads` some variables. If it names none, it `is_drawn`, and these are the variables from
    which the action has drawn the values that it tests. It `is_negation` if it has the form
    `not ...` or `x not in ...`, other than a double negation or an inequality.
    """

    action: str
    text: str
    place: SourceLine
    reads: frozenset[str]
    is_negation: bool
    is_drawn: bool = False


class UnguardedStep(NamedTuple):
    """A step, and the guards that are false on its way. The spec allows it if there are none."""

    label: Label
    target: State | Trap
    dropped: frozenset[Guard] = frozenset()


DropRule = Callable[[Guard], bool]
"""True for a guard that is to be dropped. It must always give the same answer for a guard."""


class UnguardedSemantics(ObservableSemantics, Protocol):
    """A spec that can also go on where a guard is false, if its `DropRule` says so."""

    @property
    def machine(self) -> Machine:
        """The machine. Many questions are answered faster within its `entered`."""

    def unguarded_steps(
        self, action: str, state: State, known: Collection[Label]
    ) -> list[UnguardedStep]:
        """The steps of an action, allowed or not. Bounds still hold.

        Where a guard supplies the arguments, those of the `known` labels are tried as well. Where
        there is nothing to choose, their choices are.
        """
