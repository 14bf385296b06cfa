"""The built-in models: what each operation does when it runs alone."""

from __future__ import annotations

import copy
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import Any, ClassVar

from ....support.errors import UsageError
from ....support.memory import without_collector
from . import queues, unique_writes
from .history import NEVER, Operation
from .kernel import ADD, ANY, APPEND, IS, IS_NOT, KEEP, SET
from .limits import HistoryBudget
from .unique_writes import Cell as Cell
from .unique_writes import ConflictingOps
from .values import FALSE, TRUE, frozen, named, shown, truth

Outcome = tuple[Any, Any]
"""A result, and the state after it."""

NOTHING = object()
"""The result of an operation whose answer says only that it has happened."""

_READS = ("read", "get", "r")
_WRITES = ("write", "put", "w")
SWAPS = ("cas", "compare-and-set", "compare_and_set")
_IDLE = ANY, None, KEEP, None


class BadOperation(ValueError):
    """An operation that a model does not have. `answer` is True if its answer is to blame."""

    def __init__(self, message: str, *, answer: bool = False) -> None:
        super().__init__(message)
        self.answer = answer


class SequentialModel:
    """An object that takes one operation at a time. Each key of a history is an object of its own.

    `outcomes` and `fits` are its meaning. `cells` and `quickly` are shortcuts that mean the same.
    """

    name = ""
    names: Sequence[str] = ()
    """The operations."""
    initial: Hashable = None
    cell_initial: Hashable = None
    failure = ""
    """The first error of the model itself. An order may have been missed there."""
    copies = False
    """True if every value that is observed is the argument of some operation."""

    def running(self, budget: HistoryBudget) -> AbstractContextManager[object]:
        """The context in which the other methods work."""
        return without_collector()

    def admitting(self, operations: Sequence[Operation]) -> AbstractContextManager[object]:
        """The context in which each of the operations is admitted."""
        return nullcontext()

    def admit(self, one: Operation) -> None:
        """Raise BadOperation unless this is an operation of the model."""
        if one.f not in self.names:
            allowed = ", ".join(self.names)
            raise BadOperation(f"{self.name} has no operation {named(one.f)} (allowed: {allowed})")

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        """The ways in which an operation may take effect."""
        raise NotImplementedError

    def fits(self, one: Operation, result: Any) -> bool:
        """True if the answer to an operation is this result."""
        return result is NOTHING or bool(result == one.result)

    def reads(self, one: Operation) -> bool:
        """True if an operation with this answer changes no state."""
        return one.f in _READS

    def identity(self, one: Operation) -> Hashable:
        """All of a call that `outcomes` looks at."""
        return one.f, one.key, one.value

    def answer(self, result: Any, /) -> Any:
        """A result as a value of the history."""
        return result

    def describe(self, state: Any) -> str:
        """A state, for people."""
        return shown(state)

    def remarks(self, operations: Sequence[Operation]) -> Iterable[str]:
        """Assumptions that may have caused a "no"."""
        return ()

    def parts(self, operations: Sequence[Operation]) -> Mapping[Any, Sequence[Operation]] | None:
        """The operations of each independent object; None if the history cannot be split."""
        found: dict[Any, list[Operation]] = defaultdict(list)
        for one in operations:
            found[one.key].append(one)
        return found

    def whole(self) -> SequentialModel:
        """The model of all keys together."""
        return _MultiKeyModel(self)

    def cells(self, operations: Sequence[Operation], budget: HistoryBudget) -> list[Cell] | None:
        """The operations as the kernel can take them by itself, from `cell_initial`; or None."""
        return None

    def quickly(
        self, operations: Sequence[Operation], cells: Sequence[Cell] | None, budget: HistoryBudget
    ) -> ConflictingOps | None:
        """The verdict of an algorithm for this model alone; None if there is none."""
        return None

    def starting(self, value: Any) -> SequentialModel:
        """The model with another initial value. Raises UsageError."""
        raise UsageError(f"{self.name} takes no initial value: only registers and counters do")


def _require_taken(one: Operation) -> None:
    if one.result is FALSE and one.value is not FALSE:
        problem = f"{named(one.f)} is answered false: if it did not happen, its type is fail"
        raise BadOperation(problem, answer=True)


def _require_plain_failure(one: Operation) -> None:
    """Some stores answer 0 for a failure and others for a success, so a guess could be wrong."""
    if one.result == 0 != one.value:
        problem = f"{named(one.f)} is answered 0: write false if it failed, and true if it did not"
        raise BadOperation(problem, answer=True)


class RegisterModel(SequentialModel):
    """One value. A compare-and-set that is answered `false` has found another than it expected."""

    copies = True
    _unwritten: ClassVar[tuple[Any, ...]] = ()
    """Answers that also stand for null."""

    def __init__(self, name: str, names: Sequence[str]) -> None:
        self.name, self.names = name, names

    def starting(self, value: Any) -> SequentialModel:
        """The model with another initial value."""
        other = copy.copy(self)
        other.initial = other.cell_initial = frozen(value)
        return other

    def admit(self, one: Operation) -> None:
        """Also check the shape of the value."""
        if one.f not in self.names:
            super().admit(one)
        if one.f in _READS:
            if type(one.value) is tuple and len(one.value) == 2 and one.value[1] is None:
                raise BadOperation("a read is given [key, null]: --independent reads such pairs")
            if one.value is not None and one.key is None and self._unwritten:
                advice = "give the key under `key`, or wrap the client with keyed=True"
                raise BadOperation(f"{one} has a value and no key: {advice}")
        elif one.f not in SWAPS:
            _require_taken(one)
        elif type(one.value) is not tuple or len(one.value) != 2:
            raise BadOperation(f"the value of {one.f} is [old, new], not {shown(one.value)}")
        else:
            _require_plain_failure(one)

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        """Exactly one."""
        if one.f in _READS:
            return [(state, state)]
        if one.f in _WRITES:
            return [(NOTHING, one.value)]
        return [(TRUE, one.value[1]) if self._is(state, one.value[0]) else (FALSE, state)]

    def _is(self, state: Any, seen: Any) -> bool:
        return bool(state == seen) or (state is None and seen in self._unwritten)

    def fits(self, one: Operation, result: Any) -> bool:
        """Any answer but `false` says that a compare-and-set has succeeded."""
        if one.f in SWAPS:
            return (one.result is FALSE) == (result is FALSE)
        return result is NOTHING or self._is(result, one.result)

    def cells(self, operations: Sequence[Operation], budget: HistoryBudget) -> list[Cell] | None:
        """A cell for every operation."""
        return [
            ((IS, one.result, KEEP, None) if one.answered != NEVER else _IDLE)
            if one.f in _READS
            else (ANY, None, SET if one.f in _WRITES else APPEND, one.value)
            if one.f not in SWAPS
            else (IS_NOT, one.value[0], KEEP, None)
            if one.result is FALSE
            else (IS, one.value[0], SET, one.value[1])
            for one in budget.each(operations)
        ]

    def quickly(
        self, operations: Sequence[Operation], cells: Sequence[Cell] | None, budget: HistoryBudget
    ) -> ConflictingOps | None:
        """The verdict, if the written values are distinct."""
        if cells is None:
            return None
        return unique_writes.register(operations, cells, self.initial, budget)


class KeyValueModel(RegisterModel):
    """A register for each key, with append and transactions. A missing key is null, "" or []."""

    _unwritten = ("", ())

    def admit(self, one: Operation) -> None:
        """Also check the steps of a transaction."""
        if one.f in ("put", "append") and one.result is not FALSE:  # most are
            return None
        if one.f != "txn":
            return None if one.f == "delete" else super().admit(one)
        form = "a list of [read, write or append, key, value]"
        for steps in (one.value, one.result) if one.answered != NEVER else (one.value,):
            if type(steps) is not tuple or not all(
                type(step) is tuple and len(step) == 3 and step[0] in (*_READS, *_WRITES, "append")
                for step in steps
            ):
                problem = f"a txn is {form}, not {shown(steps)}"
                raise BadOperation(problem, answer=steps is not one.value)
            if [step[:2] for step in steps] != [step[:2] for step in one.value]:
                raise BadOperation("the answer to a txn has the steps of its call", answer=True)
        return None

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        """Append joins texts, and otherwise adds an item to a list."""
        if one.f == "delete":
            return [(NOTHING, None)]
        if one.f != "append":
            return super().outcomes(state, one)
        if isinstance(one.value, str) and isinstance(state, str | None):
            return [(NOTHING, (state or "") + one.value)]
        items = () if state is None else state if isinstance(state, tuple) else (state,)
        return [(NOTHING, (*items, one.value))]

    def parts(self, operations: Sequence[Operation]) -> Mapping[Any, Sequence[Operation]] | None:
        """By key, unless there are transactions."""
        return None if any(one.f == "txn" for one in operations) else super().parts(operations)

    def cells(self, operations: Sequence[Operation], budget: HistoryBudget) -> list[Cell] | None:
        """Cells, unless they would confuse null with an empty value, or append to lists."""
        found = super().cells(operations, budget) or []
        kinds, appends = {type(self.initial)}, False
        for at, (test, expected, effect, value) in enumerate(budget.each(found)):
            if effect == APPEND and operations[at].f == "delete":
                found[at] = ANY, None, SET, None
                continue
            if value in self._unwritten or (effect == APPEND and value is None):
                return None
            if expected is None or expected in self._unwritten:
                if test != ANY:
                    found[at] = test, None, effect, value
            else:
                kinds.add(type(expected))
            kinds.add(type(value))
            appends = appends or effect == APPEND
        if self.initial in self._unwritten or (appends and kinds - {str, type(None)}):
            return None
        return found


class _MultiKeyModel(SequentialModel):
    """A state is the set of keys, with their states, that are not as they were at the start."""

    def __init__(self, each: SequentialModel) -> None:
        self._each, self.name, self.initial = each, each.name, frozenset()

    @property
    def failure(self) -> str:  # type: ignore[override]
        return self._each.failure

    def outcomes(self, state: Any, one: Operation) -> Iterator[Outcome]:
        each, states = self._each, dict(state)
        if one.f == "txn" and isinstance(each, KeyValueModel):
            results = []
            for step in self._steps(one, one.value):
                state_of_key = states.get(step.key, each.initial)
                ((result, states[step.key]),) = each.outcomes(state_of_key, step)
                results.append((step.f, step.key, step.value if result is NOTHING else result))
            yield tuple(results), self._packed(states)
            return
        for result, after in each.outcomes(states.get(one.key, each.initial), one):
            yield result, self._packed(states | {one.key: after})

    def _packed(self, states: Mapping[Any, Any]) -> Hashable:
        return frozenset(item for item in states.items() if item[1] != self._each.initial)

    def _steps(self, one: Operation, steps: Any) -> list[Operation]:
        return [Operation(one.process, f, key, value, 0, result=value) for f, key, value in steps]

    def fits(self, one: Operation, result: Any) -> bool:
        if one.f == "txn" and isinstance(self._each, KeyValueModel):
            pairs = zip(self._steps(one, one.result), result, strict=True)
            return all(self._each.fits(step, got[2]) for step, got in pairs if step.f in _READS)
        return self._each.fits(one, result)

    def answer(self, result: Any, /) -> Any:
        return self._each.answer(result)

    def reads(self, one: Operation) -> bool:
        return self._each.reads(one)

    def identity(self, one: Operation) -> Hashable:
        return one.key, self._each.identity(one)

    def describe(self, state: Any) -> str:
        found = sorted(f"{shown(key)}: {self._each.describe(one)}" for key, one in state)
        return f"{{{', '.join(found[:8])}{', …' if found[8:] else ''}}}"


class SetModel(SequentialModel):
    """A set. An add or remove that is answered `true` or `false` says if it has changed the set."""

    name, names, initial = "set", ("add", "remove", "contains", "read"), frozenset[Any]()
    cell_initial = FALSE

    def admit(self, one: Operation) -> None:
        """Also check the shape of the answer."""
        super().admit(one)
        if one.f == "read" and not isinstance(one.result, tuple | frozenset | None):
            raise BadOperation(f"read answers a list or set, not {shown(one.result)}", answer=True)
        if one.f == "contains" and one.answered != NEVER and one.result not in (TRUE, FALSE):
            problem = f"contains answers true or false, not {shown(one.result)}"
            raise BadOperation(problem, answer=True)

    def _tells(self, one: Operation) -> bool:
        return one.result in (TRUE, FALSE) and (one.f == "contains" or one.result != one.value)

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        """Exactly one."""
        if one.f in ("read", "contains"):
            return [(state if one.f == "read" else truth(one.value in state), state)]
        after = state | {one.value} if one.f == "add" else state - {one.value}
        return [(truth(len(after) != len(state)), after)]

    def fits(self, one: Operation, result: Any) -> bool:
        """The order of the elements of a read does not matter."""
        if one.f == "read":
            return bool(frozenset(one.result or ()) == result)
        return not self._tells(one) or one.result is result

    def reads(self, one: Operation) -> bool:
        """True for read and contains."""
        return one.f in ("read", "contains")

    def parts(self, operations: Sequence[Operation]) -> Mapping[Any, Sequence[Operation]] | None:
        """By key; and by element too, where the whole set is never read."""
        whole = {one.key for one in operations if one.f == "read" and one.answered != NEVER}
        found: dict[Any, list[Operation]] = {}
        for one in operations:
            found.setdefault((one.key, None if one.key in whole else one.value), []).append(one)
        return found

    def cells(self, operations: Sequence[Operation], budget: HistoryBudget) -> list[Cell] | None:
        """Cells for the presence of a single element."""
        found: list[Cell] = []
        for one in budget.each(operations):
            if self.reads(one) and one.answered == NEVER:
                found.append(_IDLE)
            elif one.f == "read" or one.value != operations[0].value:
                return None
            elif one.f == "contains":
                found.append((IS, one.result, KEEP, None))
            elif not self._tells(one):
                found.append((ANY, None, SET, truth(one.f == "add")))
            elif one.result is FALSE:
                found.append((IS, truth(one.f == "add"), KEEP, None))
            else:
                found.append((IS, truth(one.f != "add"), SET, truth(one.f == "add")))
        return found

    def quickly(
        self, operations: Sequence[Operation], cells: Sequence[Cell] | None, budget: HistoryBudget
    ) -> ConflictingOps | None:
        """The verdict, if distinct elements are only added and read."""
        plain = all(one.f in ("add", "read") and not self._tells(one) for one in operations)
        return unique_writes.growing_set(operations, budget) if plain else None


class QueueModel(SequentialModel):
    """First in, first out. A dequeue answers null if the queue is empty."""

    name, names, initial, copies = "queue", ("enqueue", "dequeue"), (), True

    def admit(self, one: Operation) -> None:
        """Null is no item."""
        super().admit(one)
        if one.f == "enqueue":
            _require_taken(one)
            if one.value is None:
                raise BadOperation("enqueue needs a value: null stands for an empty queue")

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        """Exactly one."""
        if one.f == "enqueue":
            return [(NOTHING, (*state, one.value))]
        return [(state[0] if state else None, state[1:])]

    def reads(self, one: Operation) -> bool:
        """True for a dequeue that has found nothing."""
        return one.f == "dequeue" and one.answered != NEVER and one.result is None

    def quickly(
        self, operations: Sequence[Operation], cells: Sequence[Cell] | None, budget: HistoryBudget
    ) -> ConflictingOps | None:
        """Always a verdict, though it takes a search of its own if items repeat."""
        if (conflict := unique_writes.queue(operations, budget)) is not None:
            return conflict
        items = [
            (ANY, None, SET, one.value) if one.f == "enqueue" else (IS, one.result, KEEP, None)
            for one in budget.each(operations)
        ]
        if conflict := unique_writes.unwritten(operations, items, None, budget):
            return conflict
        return ConflictingOps(() if queues.has_order(operations, budget) else operations)


class CounterModel(SequentialModel):
    """A whole number. Without a value, 1 is added."""

    name, names = "counter", ("add", "read", "add-and-get", "get-and-add")
    initial = cell_initial = 0

    def starting(self, value: Any) -> SequentialModel:
        """The model with another initial value."""
        if type(value) is not int:
            raise UsageError(f"a counter starts as a whole number, not as {shown(value)}")
        other = copy.copy(self)
        other.initial = other.cell_initial = value
        return other

    def admit(self, one: Operation) -> None:
        """Also check that the values are whole numbers."""
        super().admit(one)
        if one.f != "read" and not isinstance(one.value, int | None):
            raise BadOperation(f"{one.f} takes a whole number, not {shown(one.value)}")
        if one.f == "add":
            _require_taken(one)
            if isinstance(one.result, int) and one.result != self._amount(one):
                problem = "add answers its own value or null: add-and-get answers the new count"
                raise BadOperation(problem, answer=True)
        elif one.answered != NEVER and not isinstance(one.result, int):
            problem = f"{one.f} answers a whole number, not {shown(one.result)}"
            raise BadOperation(problem, answer=True)

    def _amount(self, one: Operation) -> int:
        return 0 if one.f == "read" else 1 if one.value is None else int(one.value)

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        """Exactly one."""
        after = state + self._amount(one)
        return [(NOTHING if one.f == "add" else state if one.f == "get-and-add" else after, after)]

    def cells(self, operations: Sequence[Operation], budget: HistoryBudget) -> list[Cell] | None:
        """Cells, if no count can exceed a machine word."""
        found: list[Cell] = []
        total = abs(self.initial)
        for one in budget.each(operations):
            amount = self._amount(one)
            effect = (ADD, amount) if amount else (KEEP, None)
            if one.f == "add" or one.answered == NEVER:
                found.append((ANY, None, *effect))
            else:
                found.append((IS, one.result - amount * (one.f == "add-and-get"), *effect))
            total += abs(amount)
            if total + abs(found[-1][1] or 0) >= NEVER:
                return None
        return found


class LockModel(SequentialModel):
    """A lock that anyone may release. An acquire that is answered `false` has found it held."""

    name, names = "lock", ("acquire", "release")
    initial = cell_initial = "free"

    def admit(self, one: Operation) -> None:
        """Also check the answer."""
        super().admit(one)
        (_require_taken if one.f == "release" else _require_plain_failure)(one)

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        """None for the release of a free lock."""
        if one.f == "acquire":
            return [(truth(state == "free"), "held")]
        return [(TRUE, "free")] if state == "held" else []

    def fits(self, one: Operation, result: Any) -> bool:
        """Any answer but `false` says that it has succeeded."""
        return one.f == "release" or (one.result is FALSE) == (result is FALSE)

    def describe(self, state: Any) -> str:
        """Free or held."""
        return str(state)

    def cells(self, operations: Sequence[Operation], budget: HistoryBudget) -> list[Cell] | None:
        """A cell for every operation."""
        return [
            (IS, "held", SET, "free")
            if one.f == "release"
            else (IS, "held", KEEP, None)
            if one.result is FALSE
            else (IS, "free", SET, "held")
            for one in budget.each(operations)
        ]


_PLAIN = ("read", "write", "get", "put")
MODELS: Mapping[str, SequentialModel] = {
    one.name: one
    for one in (
        RegisterModel("register", _PLAIN),
        RegisterModel("cas-register", (*_PLAIN, *SWAPS)),
        KeyValueModel("key-value", (*_PLAIN, "append", *SWAPS, "delete", "txn")),
        SetModel(),
        QueueModel(),
        CounterModel(),
        LockModel(),
    )
}
