"""Labels: which step was taken. One typed object for spec, replay, log and diagram."""

from __future__ import annotations

from dataclasses import dataclass, field

from quorate.support.omissions import SourceLine

from ..base.diagnostics import Diagnostic
from ..base.kinds import Kind, TrapKind
from .core import State, Value


@dataclass(frozen=True)
class Label:
    """One step: the name of its action, its arguments, and what each of its `choose` calls gave.

    `place` is the definition of the action, if traces are to point at it.
    """

    action: str
    kind: Kind
    parameters: tuple[tuple[str, Value], ...] = ()
    choices: tuple[Value, ...] = ()
    place: SourceLine | None = field(default=None, compare=False, repr=False)

    def is_told_as(self, told: Label) -> bool:
        """True if the label `told`, from a trace, can denote this step.

        It may lack choices: the spec may have chosen less when the trace was written. The next
        state then says which step it is.
        """
        left = iter(self.choices)
        ours = (self.action, self.kind, self.parameters)
        same = ours == (told.action, told.kind, told.parameters)
        return same and all(choice in left for choice in told.choices)

    def __str__(self) -> str:
        values = [f"{value!r}" for _, value in self.parameters]
        values += [f"chose {value!r}" for value in self.choices]
        return f"{self.action}({', '.join(values)})"


@dataclass(frozen=True)
class Trap:
    """A step that has no next state, because an expression has no value or leaves its bound.

    `subject` is the variable, field or expression concerned; `message` a sentence for the user.
    `place` is known only where Python has run into the trap: files do not store it. The same
    goes for `detail`, the text of Python's exception, and for the `diagnostic` with the columns.
    `is_overflow` marks a set that has outgrown its capacity in compiled code.
    """

    kind: TrapKind
    subject: str
    message: str
    line: int | None = None
    place: SourceLine | None = field(default=None, compare=False, repr=False)
    detail: str = field(default="", compare=False, repr=False)
    diagnostic: Diagnostic | None = field(default=None, compare=False, repr=False)
    is_overflow: bool = field(default=False, compare=False, repr=False)


@dataclass(frozen=True)
class Transition:
    """A step out of a state: its label, and the next state or the trap it ran into."""

    label: Label
    target: State | Trap


class Trapped(Exception):
    """An expression without a value: an outcome of the spec, and no error of this program."""

    def __init__(self, trap: Trap) -> None:
        super().__init__(trap.message)
        self.trap = trap


def call_of(label: Label) -> object:
    """The part of a label that the code is told: its action and its parameters."""
    return label.action, label.parameters
