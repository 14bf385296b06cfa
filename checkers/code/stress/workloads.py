"""The built-in workloads. No value is written twice, so that each read names its write.

A client may give numbers and truth values as text. In `lin-kv`, `read` returns a number, or null
for an absent key, and the first read of a run must give null. `write`, `broadcast` and `add` return
`false` if they have not happened. So does `cas`, whose success is `true`, 1, `OK`, or an object or
list with `true` and no `false`. If a `write` or `cas` answers 0, its outcome is unknown, since some
stores mean that as success.

`txn(steps)` runs its steps in one transaction, and returns them with the reads filled in. A missing
key is null or an empty list. After a conflict it returns `false` or raises `Aborted`, and must not
try again.
"""

from __future__ import annotations

import reprlib
from bisect import bisect
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import accumulate, count
from random import Random
from typing import Any

from quorate.support.plurals import counted

from ..histories.history import NEVER, Operation
from ..histories.values import shown
from .calls import Calls, ClientCall, Refused, Workload, WrongAnswer

Last = Mapping[str, Sequence[Operation]]
TransactionStep = tuple[str, int, Any]
"""`r`, `w` or `append`, the key, and the value. That of a read is None until it is answered."""


class _WritingWorkload(Workload):
    """Clients change a store that must be empty at the start."""

    _odd_answer = ""

    def _acknowledged(self, call: ClientCall, result: Any) -> Any:
        """Raise Refused for `false`, and note an answer that may have been meant as one."""
        if (result := _normalized(result)) is False:
            raise Refused("answered false")
        fields = result if isinstance(result, dict) and call.f != "cas" else {}
        if fields.get("error") or any(one is False for one in fields.values()):
            self._odd_answer = f"{call.f} counted as done, but was answered {reprlib.repr(result)}"
        return result

    def last(self) -> Iterable[ClientCall]:
        """One read."""
        return [ClientCall("read")]

    def suspicion(self, operations: Sequence[Operation]) -> str:
        """A refusal that was taken for a success, or data of an earlier run."""
        first = min(_reads(operations), key=lambda one: one.answered, default=None)
        if first and any(
            self.wrong([one for one in operations if one.f != "read" or one is first])
        ):
            return "the very first read is wrong, so the nodes may have data of an earlier run"
        return self._odd_answer and f"one {self._odd_answer}"


class RegisterWorkload(_WritingWorkload):
    """Reads, writes and, if the client has it, compare-and-set.

    Clients fight over a few keys that move round a ring. So a store's size stays flat, and yet a
    write that it loses is not overwritten before somebody looks.
    """

    model = "cas-register"
    needs = ("read", "write")
    KEYS = 32
    BUSY = 2
    CALLS_PER_KEY = 40

    def __init__(self) -> None:
        self._numbers = count(1)
        self._seen: dict[int, Any] = {}
        self._first = ClientCall("read", 0)
        self._has_read = False

    def first(self) -> Iterable[ClientCall]:
        """Wait until the store serves."""
        return [self._first]

    def calls(self, client: int, random: Random) -> Calls:
        """Every other client only reads: a write would drive it away from a deposed leader.

        Some reads are of a key that has been left alone for a while.
        """
        for number in self._numbers:
            key = (number // self.CALLS_PER_KEY + random.randrange(self.BUSY)) % self.KEYS
            seen = self._seen.setdefault(key, None)
            dice = random.random()
            if dice < 0.2 or client % 2:
                call = ClientCall("read", key if dice > 0.1 else random.choice([*self._seen]))
            elif dice < 0.5 and "cas" in self.has and type(seen) is int:
                call = ClientCall("cas", key, (seen, number))
            else:
                call = ClientCall("write", key, number)
            yield call
            if call.outcome == "ok":
                self._seen[call.key] = call.result if call.f == "read" else number

    def answer(self, call: ClientCall, result: Any) -> Any:
        """Take `false` for a failure, and an answer that is in doubt for no success."""
        result = _normalized(result)
        if call.f == "read":
            return self._value(call, result)
        self._acknowledged(call, result)
        parts = [*result.values()] if isinstance(result, dict) else result
        parts = parts if isinstance(parts, list | tuple) else ()
        if call.f == "cas" and any(x is False for x in parts):
            raise ValueError(f"the result must be true or false alone, not {result}")
        if result == 0:
            raise ValueError("answered 0, which some stores mean as success and others as failure")
        if call.f == "cas" and not (result in (True, "OK", "ok") or any(x is True for x in parts)):
            raise WrongAnswer("true or false")
        return call.value

    def _value(self, call: ClientCall, result: Any) -> Any:
        """Once a client has read numbers, any other text is data that the store has damaged."""
        if call is self._first and result is not None:
            raise WrongAnswer("null, as the key has never been written")
        if _is_number(result):
            self._has_read = True
        elif result is not None and not (self._has_read and isinstance(result, str)):
            raise WrongAnswer("a number, or null for a missing key")
        return result

    def last(self) -> Iterable[ClientCall]:
        """Read every key that was used."""
        return [ClientCall("read", key) for key in sorted(self._seen)]

    def untested(self, operations: Sequence[Operation]) -> str:
        """Reads of missing keys say nothing about what becomes of a write."""
        has_seen = any(one.result is not None for one in _reads(operations))
        return "" if has_seen else "no read has returned a value"

    def lost(self, operations: Sequence[Operation], last: Last) -> Sequence[Operation] | None:
        """Writes that began after those had been answered whose values the last reads saw."""
        reads: dict[Any, list[Operation]] = {}
        for read in (one for some in last.values() for one in some):
            reads.setdefault(read.key, []).append(read)
        if len(reads) < len(self._seen):
            return None
        writes = [one for one in operations if one.f != "read"]
        ended = {(one.key, _written(one)): one.answered for one in writes}

        def is_older(read: Operation, write: Operation) -> bool:
            end = -1 if read.result is None else ended.get((read.key, read.result), NEVER)
            return end < write.call and write.answered < read.call

        return [one for one in writes if all(is_older(read, one) for read in reads[one.key])]


def _normalized(result: Any) -> Any:
    """A result, with the number or truth value that a store has given as text."""
    text = result.decode(errors="surrogateescape") if isinstance(result, bytes) else result
    if not isinstance(text, str):
        return text
    word = text.strip().lower()
    if word.removeprefix("-").isdecimal():
        return int(word)
    return {"false": False, "true": True}.get(word, text)


def _is_number(result: Any) -> bool:
    return type(result) in (int, float)


def _written(one: Operation) -> Any:
    return one.value[1] if one.f == "cas" else one.value


class EchoWorkload(Workload):
    """Each node answers with what it is sent."""

    needs = ("echo",)

    def calls(self, client: int, random: Random) -> Calls:
        """Texts that differ."""
        for number in count():
            yield ClientCall("echo", value=f"Please echo {client}.{number}")

    def answer(self, call: ClientCall, result: Any) -> Any:
        """Any text."""
        if not isinstance(result, str | bytes):
            raise WrongAnswer("a text")
        return result.decode(errors="surrogateescape") if isinstance(result, bytes) else result

    def wrong(self, operations: Sequence[Operation]) -> Iterator[str]:
        """Answers that differ from the call."""
        for one in operations:
            if one.outcome == "ok" and one.result != one.value:
                yield f"echo({shown(one.value)}) was answered {shown(one.result)}"


class BroadcastWorkload(_WritingWorkload):
    """Every acknowledged message reaches every node in the end, and no other than those sent."""

    needs = ("broadcast", "read")

    def __init__(self) -> None:
        self._numbers = count(1)

    def calls(self, client: int, random: Random) -> Calls:
        """Reads get rarer as their answers get longer."""
        for number in self._numbers:
            reads = random.random() < min(0.3, 20 / number)
            yield ClientCall("read") if reads else ClientCall("broadcast", value=number)

    def answer(self, call: ClientCall, result: Any) -> Any:
        """A node without messages may answer null."""
        if call.f != "read":
            return self._acknowledged(call, result)
        if isinstance(result, list | tuple | set | frozenset | None):
            messages = [*map(_normalized, result or ())]
            if all(map(_is_number, messages)):
                return messages
        raise WrongAnswer("a list of numbers")

    def wrong(self, operations: Sequence[Operation]) -> Iterator[str]:
        """Messages that are read before anybody sends them."""
        sent = {x.value: x.call for x in operations if x.f == "broadcast" and x.outcome != "fail"}
        for one in _reads(operations):
            if not isinstance(one.result, tuple):
                yield f"a read was answered {shown(one.result)}, which is no list"
            elif early := [x for x in one.result if sent.get(x, NEVER) > one.answered]:
                yield f"a read has the message {shown(early[0])}, which had not been broadcast"

    def unsettled(self, operations: Sequence[Operation], last: Last) -> Iterator[str]:
        """Messages that a node lacks."""
        for node, reads in last.items():
            if lacks := self.lost(operations, {node: reads}):
                size = counted(len(lacks), "acknowledged message")
                yield f"{node} lacks {size}, such as {lacks[0].value}"

    def lost(self, operations: Sequence[Operation], last: Last) -> Sequence[Operation] | None:
        """Messages that all nodes lack."""
        reads = [one for some in last.values() for one in some if isinstance(one.result, tuple)]
        if not reads:
            return None
        seen = {x for one in reads for x in one.result}
        asked = min(one.call for one in reads)
        sent = (one for one in operations if one.f == "broadcast" and one.answered < asked)
        return [one for one in sent if one.value not in seen]


class CounterWorkload(_WritingWorkload):
    """A counter that only grows. In the end each node has the sum of what was added."""

    needs = ("add", "read")

    def calls(self, client: int, random: Random) -> Calls:
        """Additions of 1 to 5, and reads."""
        while True:
            reads = random.random() < 0.3
            yield ClientCall("read") if reads else ClientCall("add", value=random.randint(1, 5))

    def answer(self, call: ClientCall, result: Any) -> Any:
        """A counter may be missing until something is added."""
        if call.f != "read":
            return self._acknowledged(call, result)
        if not _is_number(value := _normalized(0 if result is None else result)):
            raise WrongAnswer("a number")
        return value

    def wrong(self, operations: Sequence[Operation]) -> Iterator[str]:
        """Answers that are no numbers, or more than all that anybody has tried to add."""
        adds = [one for one in operations if one.f == "add" and one.outcome != "fail"]
        calls = [one.call for one in adds]
        sums = [0, *accumulate(one.value for one in adds)]
        for one in _reads(operations):
            most = sums[bisect(calls, one.answered)]
            if type(one.result) not in (int, float):
                yield f"a read was answered {shown(one.result)}, which is no number"
            elif not 0 <= one.result <= most:
                yield f"a read was answered {one.result}, but 0 to {most} had been added"

    def unsettled(self, operations: Sequence[Operation], last: Last) -> Iterator[str]:
        """Values that no choice of the additions with unknown outcome explains."""
        adds = [one for one in operations if one.f == "add" and one.outcome != "fail"]
        for node, read in ((node, one) for node, reads in last.items() for one in reads):
            sure = sum(one.value for one in adds if one.answered < read.call)
            unknown = [one.value for one in adds if one.answered > read.call]
            possible = 1  # bit n: some of them add up to n
            for amount in unknown:
                possible |= possible << amount
            more = read.result - sure if type(read.result) in (int, float) else -1
            if not (0 <= more <= sum(unknown) and more == int(more) and possible >> int(more) & 1):
                known = f"{sure} was acknowledged, and {sum(unknown)} more may have been added"
                yield f"{node} counts {shown(read.result)}, but {known}"


def _reads(operations: Sequence[Operation]) -> Iterator[Operation]:
    return (one for one in operations if one.f == "read" and one.outcome == "ok")


class TransactionWorkload(_WritingWorkload):
    """Clients fight over a few keys. One that has had its share of writes makes way for a new one.

    No value is written twice, so that each read names the writes that it has seen.
    """

    isolation = "strict-serializable"
    needs = ("txn",)
    WRITE = "w"
    BUSY = 4
    WRITES_PER_KEY = 16
    MOST_STEPS = 4
    KEYS_PER_LAST_READ = 8

    def __init__(self) -> None:
        self._numbers = count(1)
        self._busy = [*range(self.BUSY)]
        self._writes = Counter[int]()
        self._first = _reading([0])

    def first(self) -> Iterable[ClientCall]:
        """Wait until the store serves."""
        return [self._first]

    def calls(self, client: int, random: Random) -> Calls:
        """Half of the steps are reads. A transaction is never repeated."""
        while True:
            size = random.randint(1, self.MOST_STEPS)
            yield ClientCall("txn", value=[self._step(random) for _ in range(size)])

    def _step(self, random: Random) -> TransactionStep:
        key = self._busy[at := random.randrange(self.BUSY)]
        if random.random() < 0.5:
            return "r", key, None
        self._writes[key] += 1
        if self._writes[key] == self.WRITES_PER_KEY:
            self._busy[at] = max(self._busy) + 1
        return self.WRITE, key, next(self._numbers)

    def answer(self, call: ClientCall, result: Any) -> Any:
        """The steps of the call, with what the reads have seen; or `false` for an abort."""
        self._acknowledged(call, result)
        try:
            steps = [(f, key, value) for f, key, value in result]
        except (TypeError, ValueError):
            steps = []
        if [(f, key, None if f == "r" else value) for f, key, value in steps] != call.value:
            raise WrongAnswer("the steps of the transaction, with the reads filled in")
        steps = [(f, key, self._seen(value) if f == "r" else value) for f, key, value in steps]
        if call is self._first and steps[0][2] not in (None, []):
            raise WrongAnswer("null, as the key has never been written")
        return steps

    def _seen(self, value: Any) -> Any:
        if value is not None and not _is_number(value := _normalized(value)):
            raise WrongAnswer("a number or null for each read")
        return value

    def last(self) -> Iterable[ClientCall]:
        """Read every key that was written."""
        keys = sorted(self._writes) or [0]
        size = self.KEYS_PER_LAST_READ
        return [_reading(keys[at : at + size]) for at in range(0, len(keys), size)]

    def untested(self, operations: Sequence[Operation]) -> str:
        """A store that aborts all that writes has nothing to isolate."""
        if not any(value for _, value in _steps(operations, "r")):
            return "no read has returned a value"
        writes = sum(1 for _ in _steps(operations, self.WRITE))
        return f"only {counted(writes, 'write')} committed" if writes < self.WRITES_PER_KEY else ""


class ListAppendWorkload(TransactionWorkload):
    """Each key has a list, so a read also shows the order of the writes before it."""

    WRITE = "append"

    def _seen(self, value: Any) -> Any:
        if isinstance(value, list | tuple | None):
            items = [*map(_normalized, value or ())]
            if all(map(_is_number, items)):
                return items
        raise WrongAnswer("a list of numbers or null for each read")

    def lost(self, operations: Sequence[Operation], last: Last) -> Sequence[Operation] | None:
        """Transactions that had committed before the last reads, with an append that all lack."""
        reads = [one for some in last.values() for one in some]
        seen = {(key, x) for key, values in _steps(reads, "r") for x in values}
        asked = min(one.call for one in reads)
        earlier = (one for one in operations if one.answered < asked)
        return [one for one in earlier if not seen.issuperset(_steps([one], self.WRITE))]


def _reading(keys: Iterable[int]) -> ClientCall:
    return ClientCall("txn", value=[("r", key, None) for key in keys])


def _steps(operations: Iterable[Operation], kind: str) -> Iterator[tuple[int, Any]]:
    """The keys and values in the steps of a kind, of those transactions that have committed."""
    steps = (step for one in operations if one.outcome == "ok" for step in one.result)
    return ((key, value) for f, key, value in steps if f == kind)


WORKLOADS: dict[str, type[Workload]] = {
    "lin-kv": RegisterWorkload,
    "echo": EchoWorkload,
    "broadcast": BroadcastWorkload,
    "g-counter": CounterWorkload,
    "txn-list-append": ListAppendWorkload,
    "txn-rw-register": TransactionWorkload,
}
