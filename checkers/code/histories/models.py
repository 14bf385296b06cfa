"""The built-in models: what each operation does when it runs alone."""

from __future__ import annotations

import copy
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import Any, ClassVar

from quorate.support.errors import UsageError
from quorate.support.memory import without_collector
from quorate.support.omissions import Omission

from . import queues, unique_writes
from .history import NEVER, Operation, are_steps
from .kernel import ADD, ANY, APPEND, IS, IS_NOT, KEEP, SET
from .limits import HistoryBudget
from .signatures import (
    ADDED,
    AMOUNT,
    ANY_VALUE,
    COUNT,
    DONE,
    DONE_OR_FALSE,
    ELEMENTS,
    ITEM,
    NO_VALUE,
    PAIR,
    SUCCESS,
    TRUTH,
    Allowed,
    Signature,
    answers_otherwise,
    is_acknowledged,
)
from .signatures import SWAPS as SWAPS
from .signatures import BadOperation as BadOperation
from .unique_writes import Cell as Cell
from .unique_writes import ConflictingOps
from .values import FALSE, TRUE, frozen, named, shown, truth

Outcome = tuple[Any, Any]
"""A result, and the state after it."""

NOTHING = object()
"""The result of an operation whose answer says only that it has happened."""

READS = ("read", "get", "r")
_WRITES = ("write", "put", "w")
STEP_NAMES = frozenset({*READS, *_WRITES, "append"})
_IDLE = ANY, None, KEEP, None


class SequentialModel:
    """An object that takes one operation at a time. Each key of a history is an object of its own.

    `outcomes` and `fits` are its meaning. `cells` and `quickly` are shortcuts that mean the same.
    """

    name = ""
    signatures: Mapping[str, Signature] = {}
    """The arguments and answers of each operation."""
    initial: Hashable = None
    cell_initial: Hashable = None
    failure = ""
    """The first error of the model itself. An order may have been missed there."""
    copies = False
    """True if every value that is observed is the argument of some operation."""

    @property
    def names(self) -> Sequence[str]:
        """The operations."""
        return tuple(self.signatures)

    def running(self, budget: HistoryBudget) -> AbstractContextManager[object]:
        """The context in which the other methods work."""
        return without_collector()

    def admitting(self, operations: Sequence[Operation]) -> AbstractContextManager[object]:
        """The context in which each of the operations is admitted."""
        return nullcontext()

    def admit(self, one: Operation) -> None:
        """Raise BadOperation unless the model has this operation, argument and answer."""
        if (signature := self.signatures.get(one.f)) is None:
            allowed = ", ".join(self.names)
            raise BadOperation(f"{self.name} has no operation {named(one.f)} (allowed: {allowed})")
        signature.require(one)

    def require_type(self, one: Operation) -> None:
        """Raise BadOperation if an answer in a conflict is of a type that no order can give."""

    def unread(self, operations: Iterable[Operation]) -> Iterator[tuple[str, Operation]]:
        """The fields of calls that the model does not read, though they may name an object."""
        bare = {f: one.answers for f, one in self.signatures.items() if one.takes is NO_VALUE}
        for one in operations:
            if one.value is not None and one.f in bare and one.value != one.key:
                # Knossos copies the answer of a read into its call.
                is_copy = one.value == one.result or one.answered == NEVER
                if not is_copy or bare[one.f] in (DONE, DONE_OR_FALSE, SUCCESS):
                    yield "value", one

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        """The ways in which an operation may take effect."""
        raise NotImplementedError

    def fits(self, one: Operation, result: Any) -> bool:
        """True if the answer to an operation is this result."""
        return result is NOTHING or bool(result == one.result)

    def reads(self, one: Operation) -> bool:
        """True if an operation with this answer changes no state."""
        return one.f in READS

    def identity(self, one: Operation) -> Hashable:
        """All of a call that `outcomes` looks at."""
        return one.f, one.key, one.value

    def answer(self, result: Any, /) -> Any:
        """A result as a value of the history."""
        return result

    def describe(self, state: Any) -> str:
        """A state, for people."""
        return shown(state)

    def claim(self, one: Operation) -> str:
        """Words for what an answered operation has used up, so that no other can; or none."""
        return ""

    def doubts(self) -> Iterable[Omission]:
        """The guesses that reading the history's values has needed."""
        return ()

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
        return MultiKeyModel(self)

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


class RegisterModel(SequentialModel):
    """One value. A compare-and-set that is answered `false` has found another than it expected."""

    copies = True
    _unwritten: ClassVar[tuple[Any, ...]] = ()
    """Answers that also stand for null."""

    def __init__(self, name: str, signatures: Mapping[str, Signature]) -> None:
        self.name = name
        self.signatures = signatures

    def starting(self, value: Any) -> SequentialModel:
        """The model with another initial value."""
        other = copy.copy(self)
        other.initial = other.cell_initial = frozen(value)
        return other

    def admit(self, one: Operation) -> None:
        """Also refuse a key in the place of a value."""
        SequentialModel.admit(self, one)
        if one.value is not None and (one.f in READS or one.f == "delete"):
            if type(one.value) is tuple and len(one.value) == 2 and one.value[1] is None:
                problem = f"a {one.f} is given [key, null]: --independent reads such pairs"
                raise BadOperation(problem)
            if one.key is None and self._unwritten:
                advice = "give the key under `key`, or wrap the client with keyed=True"
                raise BadOperation(f"{one} has a value and no key: {advice}")

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        """Exactly one."""
        if one.f in READS:
            return [(state, state)]
        if one.f in _WRITES:
            return [(NOTHING, one.value)]
        return [(TRUE, one.value[1]) if self._is(state, one.value[0]) else (FALSE, state)]

    def claim(self, one: Operation) -> str:
        """The old value of a compare-and-set, or a key that is deleted."""
        if one.f in SWAPS and one.result is not FALSE:
            return f"succeeded from {shown(one.value[0])}"
        return "found the key" if one.f == "delete" and one.result is TRUE else ""

    def _is(self, state: Any, seen: Any) -> bool:
        return bool(state == seen) or (state is None and seen in self._unwritten)

    def fits(self, one: Operation, result: Any) -> bool:
        """Each answer but `false` says that a compare-and-set has succeeded."""
        if one.f in SWAPS:
            return (one.result is FALSE) == (result is FALSE)
        return result is NOTHING or self._is(result, one.result)

    def cells(self, operations: Sequence[Operation], budget: HistoryBudget) -> list[Cell] | None:
        """A cell for every operation."""
        return [
            ((IS, one.result, KEEP, None) if one.answered != NEVER else _IDLE)
            if one.f in READS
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
    """A register for each key, with append and transactions. A missing key is null, "" or [].

    A delete that is answered `true` or `false` says if the key was there.
    """

    _unwritten = ("", ())

    def admit(self, one: Operation) -> None:
        """Also compare the answer to a transaction with its call."""
        RegisterModel.admit(self, one)
        if one.f != "txn" or one.answered == NEVER:
            return
        if [step[:2] for step in one.result] != [step[:2] for step in one.value]:
            raise BadOperation("the answer to a txn has the steps of its call", answer=True)
        if any(x != y and x[0] not in READS for x, y in zip(one.value, one.result, strict=True)):
            for step in steps(one):
                if step.f not in READS and not is_acknowledged(step):
                    raise answers_otherwise(step, DONE.words)

    def unread(self, operations: Iterable[Operation]) -> Iterator[tuple[str, Operation]]:
        """Also the key of a transaction whose steps have others."""
        given = [one for one in operations if one.value is not None]
        yield from super().unread(given)
        for one in given:
            if one.f == "txn" and one.key is not None and any(x[1] != one.key for x in one.value):
                yield "key", one

    def fits(self, one: Operation, result: Any) -> bool:
        """A delete may leave open whether the key was there."""
        if one.f == "delete":
            return not _tells(one) or one.result is result
        return super().fits(one, result)

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        """Append joins texts, and otherwise adds an item to a list."""
        if one.f == "delete":
            return [(truth(state is not None), None)]
        if one.f != "append":
            return super().outcomes(state, one)
        if isinstance(one.value, str) and isinstance(state, str | None):
            return [(NOTHING, (state or "") + one.value)]
        items = () if state is None else state if isinstance(state, tuple) else (state,)
        return [(NOTHING, (*items, one.value))]

    def parts(self, operations: Sequence[Operation]) -> Mapping[Any, Sequence[Operation]] | None:
        """By key, unless there are transactions."""
        return None if any(one.f == "txn" for one in operations) else super().parts(operations)

    def plain_cells(self, operations: Sequence[Operation], budget: HistoryBudget) -> list[Cell]:
        """A cell for every operation, with its values as they are."""
        cells = zip(operations, super().cells(operations, budget) or (), strict=True)
        return [_deletion(one) if one.f == "delete" else cell for one, cell in cells]

    def cells(self, operations: Sequence[Operation], budget: HistoryBudget) -> list[Cell] | None:
        """Cells, unless they would confuse null with an empty value, or append to lists."""
        found = self.plain_cells(operations, budget)
        kinds = {type(self.initial)}
        appends = False
        for at, (test, expected, effect, value) in enumerate(budget.each(found)):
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


def _tells(one: Operation) -> bool:
    """True if an answer says whether the operation has changed something."""
    return one.result in (TRUE, FALSE) and (one.f == "contains" or one.result != one.value)


def _deletion(one: Operation) -> Cell:
    if not _tells(one):
        return ANY, None, SET, None
    return (IS_NOT, None, SET, None) if one.result is TRUE else (IS, None, KEEP, None)


def steps(one: Operation) -> Sequence[Operation]:
    """The steps of a transaction, as operations at its time; any other operation alone."""
    if one.f != "txn":
        return (one,)
    time = one.call, one.end, one.answered, one.outcome
    answers = [None] * len(one.value) if one.answered == NEVER else [x[2] for x in one.result]
    return [
        Operation(one.process, f, key, None if f in READS else value, *time, answer)
        for (f, key, value), answer in zip(one.value, answers, strict=True)
    ]


class MultiKeyModel(SequentialModel):
    """A state is the set of keys, with their states, that are not as they were at the start."""

    def __init__(self, each: SequentialModel) -> None:
        self.each = each
        self.name = each.name
        self.initial = frozenset()

    @property
    def failure(self) -> str:  # type: ignore[override]
        """That of the model of one key."""
        return self.each.failure

    def outcomes(self, state: Any, one: Operation) -> Iterator[Outcome]:
        """Those of the key, or of each step of a transaction in turn."""
        each = self.each
        states = dict(state)
        if one.f == "txn" and isinstance(each, KeyValueModel):
            results = []
            for step in steps(one):
                if not (found := [*each.outcomes(states.get(step.key, each.initial), step)]):
                    return
                result, states[step.key] = found[0]
                results.append((step.f, step.key, step.value if result is NOTHING else result))
            yield tuple(results), self._packed(states)
            return
        for result, after in each.outcomes(states.get(one.key, each.initial), one):
            yield result, self._packed(states | {one.key: after})

    def _packed(self, states: Mapping[Any, Any]) -> Hashable:
        return frozenset(item for item in states.items() if item[1] != self.each.initial)

    def fits(self, one: Operation, result: Any) -> bool:
        """Of a transaction, only the reads count."""
        if one.f == "txn" and isinstance(self.each, KeyValueModel):
            pairs = zip(steps(one), result, strict=True)
            return all(self.each.fits(step, got[2]) for step, got in pairs if step.f in READS)
        return self.each.fits(one, result)

    def answer(self, result: Any, /) -> Any:
        """As for one key."""
        return self.each.answer(result)

    def reads(self, one: Operation) -> bool:
        """As for one key."""
        return self.each.reads(one)

    def claim(self, one: Operation) -> str:
        """As for one key."""
        return self.each.claim(one)

    def identity(self, one: Operation) -> Hashable:
        """The key always counts."""
        return one.key, self.each.identity(one)

    def describe(self, state: Any) -> str:
        """The first keys, with their states."""
        found = sorted(f"{shown(key)}: {self.each.describe(one)}" for key, one in state)
        return f"{{{', '.join(found[:8])}{', …' if found[8:] else ''}}}"


class SetModel(SequentialModel):
    """A set. An add or remove that is answered `true` or `false` says if it has changed the set."""

    name = "set"
    initial = frozenset[Any]()
    cell_initial = FALSE
    signatures: Mapping[str, Signature] = {
        "add": Signature(ANY_VALUE, DONE_OR_FALSE),
        "remove": Signature(ANY_VALUE, DONE_OR_FALSE),
        "contains": Signature(ANY_VALUE, TRUTH),
        "read": Signature(NO_VALUE, ELEMENTS),
    }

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
        return not _tells(one) or one.result is result

    def reads(self, one: Operation) -> bool:
        """True for read and contains."""
        return one.f in ("read", "contains")

    def claim(self, one: Operation) -> str:
        """A change of the set."""
        if self.reads(one) or not _tells(one) or one.result is FALSE:
            return ""
        return f"found {shown(one.value)} {'missing' if one.f == 'add' else 'in the set'}"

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
            elif not _tells(one):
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
        plain = all(one.f in ("add", "read") and not _tells(one) for one in operations)
        return unique_writes.growing_set(operations, budget) if plain else None


class QueueModel(SequentialModel):
    """First in, first out. A dequeue answers null if the queue is empty."""

    name = "queue"
    initial = ()
    copies = True
    signatures: Mapping[str, Signature] = {
        "enqueue": Signature(ITEM, DONE),
        "dequeue": Signature(NO_VALUE, ANY_VALUE),
    }

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        """Exactly one."""
        if one.f == "enqueue":
            return [(NOTHING, (*state, one.value))]
        return [(state[0] if state else None, state[1:])]

    def reads(self, one: Operation) -> bool:
        """True for a dequeue that has found nothing."""
        return one.f == "dequeue" and one.answered != NEVER and one.result is None

    def claim(self, one: Operation) -> str:
        """The item of a dequeue."""
        return f"took {shown(one.result)}" if one.f == "dequeue" and not self.reads(one) else ""

    def describe(self, state: Any) -> str:
        """The oldest items."""
        return shown(state[:5]) + (f" with {len(state) - 5:,} more behind" if state[5:] else "")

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

    name = "counter"
    signatures: Mapping[str, Signature] = {
        "add": Signature(AMOUNT, ADDED),
        "read": Signature(NO_VALUE, COUNT),
        "add-and-get": Signature(AMOUNT, COUNT),
        "get-and-add": Signature(AMOUNT, COUNT),
    }
    initial = cell_initial = 0

    def starting(self, value: Any) -> SequentialModel:
        """The model with another initial value."""
        if type(value) is not int:
            raise UsageError(f"a counter starts as a whole number, not as {shown(value)}")
        other = copy.copy(self)
        other.initial = other.cell_initial = value
        return other

    def claim(self, one: Operation) -> str:
        """The count that an addition has found."""
        if one.f == "add" or not (amount := self.amount(one)):
            return ""
        return f"counted on from {one.result - amount * (one.f == 'add-and-get')}"

    @staticmethod
    def amount(one: Operation) -> int:
        """The number that an operation adds."""
        return 0 if one.f == "read" else 1 if one.value is None else int(one.value)

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        """Exactly one."""
        after = state + self.amount(one)
        return [(NOTHING if one.f == "add" else state if one.f == "get-and-add" else after, after)]

    def cells(self, operations: Sequence[Operation], budget: HistoryBudget) -> list[Cell] | None:
        """Cells, if no count can exceed a machine word."""
        found: list[Cell] = []
        total = abs(self.initial)
        for one in budget.each(operations):
            amount = self.amount(one)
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

    name = "lock"
    signatures: Mapping[str, Signature] = {
        "acquire": Signature(NO_VALUE, SUCCESS),
        "release": Signature(NO_VALUE, DONE),
    }
    initial = cell_initial = "free"

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        """None for the release of a free lock."""
        if one.f == "acquire":
            return [(truth(state == "free"), "held")]
        return [(TRUE, "free")] if state == "held" else []

    def fits(self, one: Operation, result: Any) -> bool:
        """Each answer but `false` says that it has succeeded."""
        return one.f == "release" or (one.result is FALSE) == (result is FALSE)

    def describe(self, state: Any) -> str:
        """Free or held."""
        return str(state)

    def claim(self, one: Operation) -> str:
        """The lock, or the right to release it."""
        if one.f == "release":
            return "released the lock"
        return "" if one.result is FALSE else "acquired the lock"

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


_STEPS = "a list of [read, write or append, key, value]"
_READ = Signature(NO_VALUE, ANY_VALUE)
_WRITE = Signature(ANY_VALUE, DONE)
_PLAIN = {"read": _READ, "write": _WRITE, "get": _READ, "put": _WRITE}
_SWAPPING = dict.fromkeys(SWAPS, Signature(PAIR, SUCCESS))
_KEYED = {
    "delete": Signature(NO_VALUE, DONE_OR_FALSE),
    "txn": Signature(
        Allowed(_STEPS, lambda one: are_steps(one.value, STEP_NAMES)),
        Allowed(_STEPS, lambda one: are_steps(one.result, STEP_NAMES)),
    ),
}
MODELS: Mapping[str, SequentialModel] = {
    one.name: one
    for one in (
        RegisterModel("register", _PLAIN),
        RegisterModel("cas-register", _PLAIN | _SWAPPING),
        KeyValueModel("key-value", _PLAIN | {"append": _WRITE} | _SWAPPING | _KEYED),
        SetModel(),
        QueueModel(),
        CounterModel(),
        LockModel(),
    )
}
