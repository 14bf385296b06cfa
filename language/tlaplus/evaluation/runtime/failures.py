"""Failures of operations. They get their place later, from the traceback."""

from __future__ import annotations

from ...core.order import ValueOrder
from ...core.printing import shown
from ...core.values import ModelValue, Value

_LONGEST_VALUE = 300


class Failure(Exception):
    """An operation has no result. The template has a `{}` for each of the values."""

    def __init__(self, template: str, *values: Value) -> None:
        self.template = template
        self.values = values

    def message(self, order: ValueOrder) -> str:
        """The text, in which long values are cut."""
        texts = [shown(value, order) for value in self.values]
        return self.template.format(*map(_cut, texts))


class FailedAssertion(Failure):
    """The condition of an `Assert` is false."""


class TooLarge(Failure):
    """A finite set exceeds a limit."""


class UnreadableInput(Failure):
    """A file or a variable of the environment is missing, or has the wrong form."""


class Unsupported(Failure):
    """An operator is reached that has no value here."""


def expected(kind: str, value: Value) -> Failure:
    """The failure for a value of the wrong kind."""
    template = f"expected {kind}, but the value is {{}}"
    if isinstance(value, ModelValue) and value.name.upper() in ("TRUE", "FALSE"):
        template += f", a model value; for the Boolean, write {value.name.upper()}"
    return Failure(template, value)


def _cut(text: str) -> str:
    return text if len(text) <= _LONGEST_VALUE else f"{text[:_LONGEST_VALUE]} ..."
