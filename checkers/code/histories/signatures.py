"""The arguments and answers that an operation of a model can have."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any, NamedTuple

from .history import ASKING, NEVER, Operation
from .values import FALSE, TRUE, HashableMap, named, shown, truth

SWAPS = ("cas", "compare-and-set", "compare_and_set")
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
    has_bits: bool = False
    """True if 0 and 1 may stand for false and true."""
    means_done: Callable[[Any], bool] | None = None
    """The test for another number, or a recorded response, that is taken for "done"."""


def is_acknowledged(one: Operation) -> bool:
    """True if an answer says only that the operation has happened. Jepsen repeats the call."""
    return bool(one.result == one.value or one.result in _DONE)


def _is_set(value: Any) -> bool:
    if type(value) is tuple:
        return len(frozenset(value)) == len(value)
    return isinstance(value, frozenset | None)


def _shows_no_failure(answer: Any) -> bool:
    parts = [x for _, x in answer.pairs] if isinstance(answer, HashableMap) else answer
    return answer != 0 and not (isinstance(parts, list | tuple) and FALSE in parts)


# Arguments.
NO_VALUE = Allowed("nothing")
"""A value that is given all the same is not read, which is a doubt."""
ITEM = Allowed("an item, since null stands for an empty queue", lambda x: x.value is not None)
PAIR = Allowed("[old, new]", lambda x: type(x.value) is tuple and len(x.value) == 2)
AMOUNT = Allowed("a whole number or null", lambda x: isinstance(x.value, int | None))

# Answers.
ANY_VALUE = Allowed("any value")
DONE = Allowed(
    'null, true, "ok" or the value of the call', is_acknowledged, means_done=lambda _: True
)
DONE_OR_FALSE = DONE._replace(
    words=f"false, {DONE.words}",
    test=lambda x: is_acknowledged(x) or x.result is FALSE,
    has_bits=True,
)
SUCCESS = DONE_OR_FALSE._replace(means_done=_shows_no_failure)
"""That of an operation whose effect depends on its answer."""
ADDED = Allowed(
    f"{DONE.words}; add-and-get answers the new count",
    lambda x: is_acknowledged(x) or (x.value is None and x.result == 1),
    means_done=lambda answer: not isinstance(answer, int),
)
TRUTH = Allowed("true or false", lambda x: x.result in (TRUE, FALSE), has_bits=True)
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
    if answers in (DONE_OR_FALSE, SUCCESS):
        return "; write false if it changed nothing, and true if it did"
    advice = (
        "; write null if it happened, and the type fail if it did not, or use a spec as the model"
    )
    return advice if answers is DONE else ""


class ClientAnswers:
    """The numbers and response objects that real clients return where a model has true or null.

    0 and 1 may be read as false and true, as for Redis. A revision number or a recorded response
    can count as "done", with a doubt that it was not compared. If a store's deletes always answer
    true or 1, record null, since true says that the key was there.
    """

    def __init__(
        self,
        operations: Sequence[Operation],
        signatures: Mapping[str, Signature],
        responses: Collection[str],
    ) -> None:
        """`responses` names the operations of which a recorder has kept a response."""
        self._answers = {f: x for f, (_, x) in signatures.items() if x.has_bits or x.means_done}
        self._responses = responses
        self._zeros = set[Any]()
        numbers: dict[str, set[Any]] = {}
        self.unusual = {one.f for one in operations if self._is_unusual(one)}
        """The operations that have an answer which their signature does not list."""
        # If add(2) is answered 1, then the 1 that answers remove(1) is not its call again.
        is_telling = any(self._answers[f].means_done for f in self.unusual)
        telling = self._answers.keys() if is_telling else self.unusual
        for one in operations if self.unusual else ():
            if one.f in telling and isinstance(one.result, int | float):
                numbers.setdefault(one.f, set()).add(one.result)
        self.bits = sorted(
            f
            for f, seen in numbers.items()
            if self._answers[f].has_bits
            and seen <= {0, 1}
            and (1 in seen or not self._answers[f].means_done)  # 0 alone may be a status
        )
        """The operations whose 0 and 1 are false and true."""

    def _is_unusual(self, one: Operation) -> bool:
        if one.result is None or (answers := self._answers.get(one.f)) is None:
            return False
        return not (answers.test and answers.test(one))

    def allow_old_values(self, operations: Sequence[Operation], initial: Any) -> None:
        """Leave 0 as it is where a key may hold 0: a delete or a swap may answer the old value."""
        for one in operations if self.bits else ():
            if 0 in (initial, *(one.value if type(one.value) is tuple else (one.value,))):
                self._zeros.add(one.key)

    def with_truth(self, one: Operation) -> Operation:
        """An operation with false or true for its 0 or 1."""
        is_bit = one.result == 1 or (one.result == 0 and one.key not in self._zeros)
        return replace(one, result=truth(one.result == 1)) if is_bit and one.f in self.bits else one

    def is_taken_for_done(self, one: Operation) -> bool:
        """True for an answer that is allowed, though no model compares it."""
        if not self._is_unusual(one) or one.result is FALSE:
            return False
        means_done = self._answers[one.f].means_done
        is_given = isinstance(one.result, int | float) or one.f in self._responses
        return is_given and means_done is not None and means_done(one.result)


def lookalikes(values: Collection[Any]) -> Iterator[tuple[Any, str]]:
    """Each number among the values, with a text among them that spells it."""
    numbers = {one: one for one in values if isinstance(one, int | float)}
    for text in (one for one in values if isinstance(one, str)) if numbers else ():
        with suppress(ValueError):
            if (number := numbers.get(int(text) if text.isdigit() else float(text))) is not None:
                yield number, text


def mixed_types(
    conflict: Sequence[Operation], operations: Sequence[Operation], initial: Any, *, is_table: bool
) -> Iterator[str]:
    """Words for the values of a conflict that may only have been recorded in another type."""
    is_set = isinstance(initial, frozenset)
    reads = [one.result or () if is_set else (one.result,) for one in conflict if one.f in ASKING]
    seen = dict.fromkeys(x for one in reads for x in one if x not in (None, "", (), initial))
    written: dict[Any, None] = {}
    for one in (one for one in operations if one.f not in ASKING and one.value is not None):
        is_item = one.f == "append" and not isinstance(one.value, str)
        if is_item and is_table and any(type(x) is not tuple for x in seen):
            yield f"CSV makes a number of {shown(one.value)}, which append adds to a list"
        if one.f == "txn":
            return
        written[(one.value,) if is_item else one.value[1] if one.f in SWAPS else one.value] = None
    for number, text in lookalikes(written | seen):
        if number in seen or text in seen:
            yield f"{shown(number)} and {shown(text)}"
    kinds = set(map(type, written))
    for value in (x for x in seen if kinds and type(x) not in kinds):
        example = shown(next(iter(written)))
        yield f"{shown(value)} was read, but values such as {example} are written"
