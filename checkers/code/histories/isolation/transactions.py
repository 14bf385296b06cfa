"""Operations as transactions, and the writer of each value."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ..history import Operation
from ..limits import HistoryBudget
from ..models import MODELS, READS, STEP_NAMES, BadOperation
from ..values import EMPTY, named, shown

_IN_FULL = {"r": "read", "w": "write"}

Step = tuple[str, Any, Any]
"""A read, write or append, its key, and the value that it read or wrote."""


class NoDependencyGraph(ValueError):
    """The reason why the event at a position cannot be part of a dependency graph."""

    def __init__(self, at: int, message: str) -> None:
        super().__init__(message)
        self.at = at


@dataclass(slots=True)
class KeyWrites:
    """The transaction that wrote each value of a key, and the values of each transaction."""

    is_list: bool
    writer: dict[Any, int] = field(default_factory=dict)
    values: dict[int, list[Any]] = field(default_factory=dict)


class Transactions:
    """The transactions, which are known by their number in the order of their answers.

    `steps` has only the writes of a transaction that was not answered `ok`.
    """

    def __init__(
        self, operations: Sequence[Operation], initial: Any, budget: HistoryBudget
    ) -> None:
        """Raises NoDependencyGraph, LimitReached."""
        self.operations = sorted(operations, key=lambda one: (one.answered, one.outcome == "fail"))
        self.steps: list[Sequence[Step]] = []
        self.keys: dict[Any, KeyWrites] = {}
        self.unwritten = EMPTY if initial is None else (initial,)
        """The values that a read may give for a register that nobody has written."""
        self.retried: dict[tuple[Any, Any], list[int]] = {}
        """The failed transactions that wrote a key and value which another one wrote too."""
        for number, one in enumerate(budget.each(self.operations)):
            self.steps.append(steps := _steps(one))
            for f, key, value in steps:
                if f not in READS:
                    self._note_write(number, f == "append", key, value)
        self.has_lists = any(one.is_list for one in self.keys.values())

    def reads(self, number: int, key: Any) -> list[Any]:
        """The answers to a transaction's reads of a key."""
        return [value for f, other, value in self.steps[number] if f in READS and other == key]

    def as_recorded(self, number: int, key: Any, read: Any) -> Any:
        """A read as the history has it, which may spell an empty value in another way."""
        if read not in EMPTY:
            return read
        return next((value for value in self.reads(number, key) if value in EMPTY), read)

    def _note_write(self, number: int, is_list: bool, key: Any, value: Any) -> None:
        one = self.operations[number]
        writes = self.keys.get(key)
        if writes is None:
            writes = self.keys[key] = KeyWrites(is_list)
        if writes.is_list != is_list:
            raise NoDependencyGraph(one.call, f"key {shown(key)} has both appends and writes")
        if is_list and () not in self.unwritten and type(self.unwritten[0]) is tuple:
            raise NoDependencyGraph(one.call, "lists begin empty, and take no initial value")
        if not is_list and value is None:
            raise NoDependencyGraph(
                one.call, f"a write of null looks like no write to {shown(key)}"
            )
        if not is_list and value in self.unwritten:
            problem = f"a write of {shown(value)} looks like the first value of key {shown(key)}"
            raise NoDependencyGraph(one.call, problem)
        if value not in writes.writer:
            writes.writer[value] = number
        elif one.outcome == "fail":  # Those come last.
            self.retried.setdefault((key, value), []).append(number)
        else:
            problem = f"key {shown(key)} gets the value {shown(value)} twice, so a read of it"
            at = max(one.call, self.operations[writes.writer[value]].call)
            raise NoDependencyGraph(at, f"{problem} does not tell who wrote it")
        writes.values.setdefault(number, []).append(value)


def _steps(one: Operation) -> Sequence[Step]:
    """The steps of an operation. A read, write or append alone is a transaction of one step."""
    if one.f != "txn" and one.f not in STEP_NAMES:
        raise NoDependencyGraph(one.call, f"{named(one.f)} is no read, write or append")
    try:
        MODELS["key-value"].admit(replace(one, f=_IN_FULL[one.f]) if one.f in _IN_FULL else one)
    except BadOperation as error:
        raise NoDependencyGraph(one.end if error.answer else one.call, str(error)) from None
    called = one.value if one.f == "txn" else [(one.f, one.key, one.value)]
    if one.outcome != "ok":
        return [step for step in called if step[0] not in READS]
    answers = one.result if one.f == "txn" else [(one.f, one.key, one.result)]
    return [x if x[0] in READS else call for call, x in zip(called, answers, strict=True)]
