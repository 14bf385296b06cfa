"""The arguments and answers that an operation of a model can have."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple

from .history import NEVER, Operation
from .values import FALSE, TRUE, named, shown

_DONE = (None, TRUE, "ok", "OK")


class BadOperation(ValueError):
    """An operation that a model does not have. `answer` is True if its answer is to blame."""

    def __init__(self, message: str, *, answer: bool = False) -> None:
        super().__init__(message)
        self.answer = answer


class Allowed(NamedTuple):
    """Some values, in words and as a test of an operation. No test allows any value."""

    words: str
    test: Callable[[Operation], bool] | None = None


def is_acknowledged(one: Operation) -> bool:
    """True if an answer says only that the operation has happened. Jepsen repeats the call."""
    return bool(one.result == one.value or one.result in _DONE)


def _is_set(value: Any) -> bool:
    if type(value) is tuple:
        return len(frozenset(value)) == len(value)
    return isinstance(value, frozenset | None)


# Arguments.
NO_VALUE = Allowed("nothing")
"""A value that is given all the same is not read, which is a doubt."""
ITEM = Allowed("an item, since null stands for an empty queue", lambda x: x.value is not None)
PAIR = Allowed("[old, new]", lambda x: type(x.value) is tuple and len(x.value) == 2)
AMOUNT = Allowed("a whole number or null", lambda x: isinstance(x.value, int | None))

# Answers.
ANY_VALUE = Allowed("any value")
DONE = Allowed('null, true, "ok" or the value of the call', is_acknowledged)
DONE_OR_FALSE = Allowed(f"false, {DONE.words}", lambda x: is_acknowledged(x) or x.result is FALSE)
ADDED = Allowed(
    f"{DONE.words}; add-and-get answers the new count",
    lambda x: is_acknowledged(x) or (x.value is None and x.result == 1),
)
TRUTH = Allowed("true or false", lambda x: x.result in (TRUE, FALSE))
COUNT = Allowed("a whole number", lambda x: isinstance(x.result, int))
ELEMENTS = Allowed("a list or set that has each element once", lambda x: _is_set(x.result))


class Signature(NamedTuple):
    """The arguments and answers of an operation. The model judges each answer that is allowed."""

    takes: Allowed
    answers: Allowed

    def require(self, one: Operation) -> None:
        """Raise BadOperation for another argument or answer."""
        takes, answers = self
        if takes.test and not takes.test(one):
            problem = f"the value of {named(one.f)} is {takes.words}, not {shown(one.value)}"
            raise BadOperation(problem)
        if answers.test and one.answered != NEVER and not answers.test(one):
            raise answers_otherwise(one, answers.words + _advice(one, answers))


def answers_otherwise(one: Operation, allowed: str) -> BadOperation:
    """The error for an answer that an operation cannot have."""
    problem = f"{named(one.f)} is answered {shown(one.result)}"
    return BadOperation(f"{problem} (allowed: {allowed})", answer=True)


def _advice(one: Operation, answers: Allowed) -> str:
    if answers in (DONE, ADDED) and one.result is FALSE:
        return "; if it did not happen, its type is fail"
    if answers is DONE_OR_FALSE:
        return "; write false if it changed nothing, and true if it did"
    return "; a spec as the model can judge other answers" if answers is DONE else ""
