"""The parts of a state that keep growing in a search, as a result has them."""

from __future__ import annotations

from typing import NamedTuple

LENGTH = "len({})"


class ValueStep(NamedTuple):
    """A template of a value's part or size, or with `each` of a collection of its parts.

    `owner` is the class of the value, and `field` the name or position of the part in it.
    """

    template: str
    owner: str
    field: str = ""
    each: bool = False


ValuePath = tuple[ValueStep, ...]


class GrowingPart(NamedTuple):
    """A size or a number in a variable that has kept growing, up to `largest` so far.

    `template` is a condition that keeps it below a number, and `below` the number to propose.
    """

    variable: str
    path: ValuePath
    template: str
    below: int
    largest: float

    @property
    def field(self) -> ValueStep | None:
        """The innermost field of a record on the path, if there is one."""
        fields = [step for step in self.path if "." in step.template and step.field]
        return fields[-1] if fields else None

    @property
    def name(self) -> str:
        """The field or else the variable, inside `len(...)` for a size."""
        name = self.field.field if self.field else self.variable
        return f"len({name})" if self.path[-1].template == LENGTH else name
