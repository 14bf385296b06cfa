"""The names for "no value", and the record of what the code's values have stood for.

TLA+ has no None, so a module has `Nil` or `NoLeader`. But `NoQuorum` may be an answer of its own,
and code that shows None for it has given none.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from quorate.support.omissions import Omission, OmissionKind

from ..values.core import Node
from ..values.tla import tla_text
from .table import Role, SpecRoles
from .words import NONE


def is_no_value(value: str | Node) -> bool:
    """True if None stands for a string or a model value."""
    declared = _declaration(value)
    return Role.NO_VALUE.is_suggested_by(_name(value)) if declared is None else declared


def _declaration(value: str | Node) -> bool | None:
    return getattr(value, "is_no_value", None)


def _name(value: str | Node) -> str:
    return value.name if isinstance(value, Node) else str(value)


@dataclass
class NameReadings:
    """The strings and model values of a module for which code has shown something of its own."""

    values: dict[tuple[str, str], set[str]] = field(default_factory=dict)
    """The spec's values, by their variable and the code's value. All are given as text."""
    absent: dict[str, bool] = field(default_factory=dict)
    """The names for which None has stood, each true if that was a guess."""

    def note(self, variable: str, item: object, value: str | Node) -> None:
        """Note that an item has stood for a value in a variable."""
        self.values.setdefault((variable, repr(item)), set()).add(tla_text(value))
        if item is None:
            name = _name(value)
            self.absent[name] = _declaration(value) is None and not NONE.fullmatch(name)

    def add(self, other: NameReadings) -> None:
        """Merge another record into this one."""
        self.absent |= other.absent
        for key, values in other.values.items():
            self.values.setdefault(key, set()).update(values)

    def doubts(self) -> Iterator[Omission]:
        """A doubt for each item that has stood for two values of a variable, and for each guess."""
        ambiguous: dict[str, str] = {}
        for (variable, item), values in sorted(self.values.items()):
            if len(values) > 1:
                names = " and ".join(f"`{value}`" for value in sorted(values))
                ambiguous.setdefault(f"the code's {item} was read as {names}", variable)
        for text, variable in ambiguous.items():
            doubt = OmissionKind.AMBIGUOUS_VALUE.of(f"{variable}: {text}")
            remedy = "let the code or `project` give a value of its own for each"
            yield replace(doubt, own_remedy=remedy)
        for name in sorted(filter(self.absent.get, self.absent)):
            effect = "the code has None in its place"
            yield SpecRoles().doubt(Role.NO_VALUE, name, effect, sorted(self.absent))
