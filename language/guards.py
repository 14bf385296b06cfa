"""The steps that a spec would take without some of its guards, in either language."""

from __future__ import annotations

from collections.abc import Callable, Collection
from enum import Enum
from typing import NamedTuple, Protocol

from quorate.support.omissions import SourceLine

from .machine import Machine
from .semantics import ObservableSemantics
from .values.core import State
from .values.labels import Label, Trap


class Relation(Enum):
    """The operator of a comparison.

    EQUAL is `=` in TLA+ and `==` in Python. MEMBER tests a membership or an identity. BELOW is `<`
    or `<=`, and INSTANCE a call of `isinstance` or `type`.
    """

    EQUAL = "equal"
    MEMBER = "member"
    BELOW = "below"
    INSTANCE = "instance"
    OTHER = "other"


class Operand(NamedTuple):
    """One side of a comparison."""

    variable: str = ""
    """The variable of which it is the value, an entry or the size, as in `len(log[node])`."""
    names: frozenset[str] = frozenset()
    """The fields, the locals and the functions that occur in it."""
    is_field: bool = False
    """True for a field of a record in TLA+, such as `m.term`. A quantifier may have bound `m`."""
    is_number: bool = False


class Comparison(NamedTuple):
    """A comparison in a guard."""

    relation: Relation
    left: Operand = Operand()
    right: Operand = Operand()


class Guard(NamedTuple):
    """One conjunct of the conditions of an action.

    It `reads` some variables. If it names none, it `is_drawn`, and these are the variables from
    which the action has drawn the values that it tests. It `is_negation` if it has the form
    `not ...` or `x not in ...`, other than a double negation or an inequality.
    The parser gives its `comparisons`, at any depth, and the `constants` that it names.
    The `text` only names the guard for the user.
    """

    action: str
    text: str
    place: SourceLine
    reads: frozenset[str]
    is_negation: bool
    is_drawn: bool = False
    comparisons: frozenset[Comparison] = frozenset()
    constants: frozenset[str] = frozenset()

    @property
    def name(self) -> str:
        """The guard as an adapter's `trusted` lists it."""
        return f"{self.action}: {self.text}"

    @property
    def is_fixed_limit(self) -> bool:
        """True if it only keeps variables below numbers, as `len(self.log) < 3` does."""
        return bool(self.comparisons) and all(
            relation is Relation.BELOW and left.variable and right.is_number
            for relation, left, right in self.comparisons
        )

    @property
    def is_upper_limit(self) -> bool:
        """False if it may also keep a variable from falling, as `0 < n <= MAX` does."""
        return all(
            not right.variable if relation is Relation.BELOW else not left.variable
            for relation, left, right in self.comparisons
        ) and not self.operands(Relation.EQUAL, Relation.MEMBER)

    def operands(self, *relations: Relation) -> list[Operand]:
        """Both sides of its comparisons with some operators."""
        chosen = (found for found in self.comparisons if found.relation in relations)
        return [side for found in chosen for side in (found.left, found.right)]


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

    def guard_texts(self, action: str) -> list[str]:
        """The texts that the guards of an action may have, and perhaps more; none if not known."""

    def unguarded_steps(
        self, action: str, state: State, known: Collection[Label]
    ) -> list[UnguardedStep]:
        """The steps of an action, allowed or not. Bounds still hold.

        Where a guard supplies the arguments, those of the `known` labels are tried as well. Where
        there is nothing to choose, their choices are.
        """
