"""Confirms an order that a search has found, by running the transactions. It knows no graph."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from ..limits import HistoryBudget
from ..models import READS
from ..values import EMPTY
from .levels import IsolationLevel
from .transactions import Transactions


def replays(
    events: Sequence[int], among: Transactions, level: IsolationLevel, budget: HistoryBudget
) -> bool:
    """True if a database of a level gives every answer when it starts and commits in this order."""
    store: dict[Any, Any] = {}
    running: dict[int, dict[Any, Any]] = {}
    locked: set[Any] = set()
    committed: set[int] = set()
    latest_call: dict[Any, int] = {}
    latest_of_all = -1
    for event in budget.each(events):
        number, part = divmod(event, level.events_each)
        operation = among.operations[number]
        process = operation.process
        if part == 0:
            writes = _run(number, among, store)
            if writes is None or operation.outcome == "fail" or not locked.isdisjoint(writes):
                return False
            running[number] = writes
            locked.update(writes)
            latest_call[process] = max(latest_call.get(process, -1), operation.call)
            latest_of_all = max(latest_of_all, operation.call)
        if part == level.events_each - 1:
            is_overtaken = operation.outcome == "ok" and latest_call[process] > operation.call
            if level.orders_processes and is_overtaken:
                return False
            if level is IsolationLevel.STRICT_SERIALIZABLE and operation.answered < latest_of_all:
                return False
            locked.difference_update(running[number])
            store.update(running.pop(number))
            committed.add(number)
    numbered = enumerate(among.operations)
    return all(number in committed for number, operation in numbered if operation.outcome == "ok")


def _run(number: int, among: Transactions, store: dict[Any, Any]) -> dict[Any, Any] | None:
    """The new values that a transaction gives its keys; None if a read has another answer."""
    writes: dict[Any, Any] = {}
    for f, key, value in among.steps[number]:
        current = writes.get(key, store.get(key))
        if f == "append":
            writes[key] = _Appended(current, value)
        elif f not in READS:
            writes[key] = value
        elif current is None:
            if value not in among.unwritten and not (among.has_lists and value in EMPTY):
                return None
        elif value != (current.items() if isinstance(current, _Appended) else current):
            return None
    return writes


@dataclass(slots=True)
class _Appended:
    """A linked list, so that an append copies nothing."""

    before: _Appended | None
    last: Any

    def items(self) -> tuple[Any, ...]:
        found = []
        link: _Appended | None = self
        while link is not None:
            found.append(link.last)
            link = link.before
        return tuple(reversed(found))
