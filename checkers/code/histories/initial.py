"""Finds a first value that would explain the reads of a violation, by judging again with it."""

from __future__ import annotations

import shlex
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from itertools import islice, takewhile
from operator import attrgetter
from typing import Any

from quorate.support.errors import UsageError
from quorate.support.limits import LimitReached

from ...result import Verdict
from .differences import steps_or_whole
from .history import NEVER, Operation
from .isolation.levels import AnomalyKind
from .isolation.result import IsolationResult
from .limits import HistoryBudget
from .models import READS, SWAPS, CounterModel, RegisterModel, SequentialModel
from .result import HistoryResult
from .values import FALSE, shown

_TRIES = 8
_FIRST_READS = 50
_EFFORT = 10_000_000
_STEPS_EACH = 100
"""The cost of judging an operation again, so that a long history gets fewer tries."""


def initial_hint(
    found: HistoryResult,
    model: SequentialModel,
    budget: HistoryBudget,
    judge: Callable[[SequentialModel], HistoryResult],
) -> str:
    """A sentence that names `--initial` if that mends a violation, or a part of it; or none."""
    if isinstance(model, CounterModel):
        candidates: Iterator[Any] = _first_counts(found)
    elif isinstance(model, RegisterModel):
        candidates = _first_values(found, model.initial)
    else:
        return ""
    hint = ""
    cost = _STEPS_EACH * len(found.history.operations)
    with budget.effort(_EFFORT + cost + 2 * budget.steps):
        for value in islice(dict.fromkeys(x for x in candidates if x != model.initial), _TRIES):
            with suppress(UsageError, LimitReached):
                budget.spend(cost)
                other = judge(model.starting(value))
                if other:
                    return f"{_option(value)}, the verdict is: {other.word}"
                if not hint and model.copies and _explains_more(other, found):
                    rest = "a violation remains" if other.conflict else "the rest is not decided"
                    hint = f"{_option(value)}, more of the reads are explained, but {rest}"
    return hint


def _option(value: Any) -> str:
    if value is None:
        return "without --initial"
    return f"with --initial {shlex.quote(shown(value, sys.maxsize))}"


def _explains_more(other: HistoryResult, found: HistoryResult) -> bool:
    if isinstance(other, IsolationResult) and isinstance(found, IsolationResult):
        has_judged_reads = other.verdict is Verdict.VIOLATED or bool(other.satisfied)
        return has_judged_reads and _garbage(other) < _garbage(found)
    return found.wrong is not None and (other.right or 0) > found.wrong


def _garbage(found: IsolationResult) -> int:
    return sum(anomaly.count for anomaly in found.anomalies if anomaly.kind is AnomalyKind.GARBAGE)


def _first_values(found: HistoryResult, initial: Any) -> Iterator[Any]:
    """The values of the conflict's keys that none wrote, or that were seen before any write."""
    keys: dict[Any, list[Operation]] = {
        step.key: [] for operation in found.conflict for step in steps_or_whole(operation)
    }
    for operation in found.history.operations:
        for step in steps_or_whole(operation) if operation.outcome != "fail" else ():
            if step.key in keys and not (step.f in SWAPS and step.result is FALSE):
                keys[step.key].append(step)
    unwritten = Counter[Any]()
    early = Counter[Any]()
    for steps in keys.values():
        appended = {step.value for step in steps if step.f == "append"}
        writes = [step for step in steps if step.f not in (*READS, "append")]
        written = {step.value[1] if step.f in SWAPS else step.value for step in writes}
        first_write = min((step.answered for step in writes), default=NEVER)
        reads = (step for step in steps if step.f in (*READS, *SWAPS) and step.answered != NEVER)
        for read in islice(reads, _FIRST_READS):
            value = read.value[0] if read.f in SWAPS else read.result
            if appended:
                value = _without_appends(value, appended)
                if value is None and isinstance(found, IsolationResult):
                    continue  # Lists begin empty there, whatever the registers do.
            if value not in written:
                unwritten[value] += 1
            elif found.sequential or read.call < first_write:
                early[value] += 1
    # If only the first value explains a read, another is worth trying only for more such reads.
    likely = unwritten if initial in unwritten else unwritten + early
    return (value for value, count in likely.most_common() if count > unwritten[initial])


def _without_appends(read: Any, appended: set[Any]) -> Any:
    """The start of a text or list that no append accounts for; None if it is empty."""
    if type(read) is tuple:
        return tuple(takewhile(lambda item: item not in appended, read)) or None
    if isinstance(read, str):
        starts = [read.find(text) for text in appended if isinstance(text, str) and text]
        return read[: min((start for start in starts if start >= 0), default=len(read))] or None
    return read


def _first_counts(found: HistoryResult) -> Iterator[int]:
    """The counts from which the first answer that tells a count can be reached."""
    key = found.conflict[-1].key
    every = [x for x in found.history.operations if x.key == key and x.outcome != "fail"]
    first = min((x for x in every if x.f != "add"), key=attrgetter("answered"))
    counts = [first.result]
    for operation in every:
        amount = CounterModel.amount(operation)
        if operation.answered < first.call or (operation is first and first.f == "add-and-get"):
            counts = [count - amount for count in counts]
        elif operation is not first and operation.call < first.answered and len(counts) <= _TRIES:
            counts = list(dict.fromkeys([*counts, *(count - amount for count in counts)]))
    return iter(counts)
