"""A search for queues whose items repeat, which never has to guess what a queue holds.

Items leave in the order in which they came. So an order is built from pairs of an enqueue and its
dequeue, and from dequeues that find nothing between them. Enqueues and dequeues each have a front:
the earliest answer among those that are left. A pair may be next if its enqueue was called before
both fronts, and its dequeue before that of the dequeues. The queue may be found empty if all
dequeues so far were called before the front of the enqueues.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import accumulate
from operator import attrgetter
from typing import Any, NamedTuple

from quorate.support.limits import LimitReached

from .history import NEVER, Operation
from .limits import HistoryBudget

Pair = tuple[Operation | None, Operation]
"""A dequeue behind the enqueue of its item, if it finds one."""

_COST = 100
"""The time of a configuration, in steps of the kernel."""
_URGENCY = attrgetter("answered", "call")


class _PendingQueueOps(NamedTuple):
    """The enqueues or dequeues that are left: those before the front, and all from `later` on."""

    ready: tuple[Operation, ...] = ()
    later: int = 0

    @property
    def front(self) -> int:
        return self.ready[0].answered if self.ready else NEVER

    def without(self, taken: Operation | None, every: Sequence[Operation]) -> _PendingQueueOps:
        ready = [one for one in self.ready if one is not taken]
        later = self.later
        front = ready[0].answered if ready else NEVER
        while later < len(every) and every[later].call < front:
            ready.append(every[later])
            front = min(front, every[later].answered)
            later = later + 1
        return _PendingQueueOps(tuple(sorted(ready, key=_URGENCY)), later)


def has_order(operations: Sequence[Operation], budget: HistoryBudget) -> bool:
    """True if some operations, none of them failed, are linearizable. Raises LimitReached."""
    return _pairs(operations, budget) is not None


def order(operations: Sequence[Operation], budget: HistoryBudget) -> list[Operation] | None:
    """An order of such operations, in which each dequeue comes as early as it can; or None."""
    if (pairs := _pairs(operations, budget)) is None:
        return None
    puts = [put for put, _ in pairs if put]
    left = {one for one in operations if one.f == "enqueue" and one.answered != NEVER} - {*puts}
    puts += sorted(left, key=_URGENCY)
    fronts = [*accumulate((one.answered for one in reversed(puts)), min, initial=NEVER)][::-1]
    found = []
    done = 0
    needed = 0
    for put, take in pairs:
        needed += put is not None
        while done < needed or fronts[done] < take.call:
            found.append(puts[done])
            done += 1
        found.append(take)
    return found + puts[done:]


def _pairs(operations: Sequence[Operation], budget: HistoryBudget) -> list[Pair] | None:
    puts = [one for one in budget.each(operations) if one.f == "enqueue"]
    takes = [one for one in budget.each(operations) if one.f != "enqueue"]
    first = _PendingQueueOps().without(None, puts), _PendingQueueOps().without(None, takes), -1
    todo = [(first, 0, list[Pair]())]
    seen = {first}
    reached = 0
    path = list[Pair]()
    try:
        while todo:
            (coming, going, latest), depth, pair = todo.pop()
            path[depth:] = pair
            if (reached := max(reached, going.front)) == NEVER:
                return path
            budget.configurations += 1
            for put, take in reversed([*_next(coming, going, latest)]):
                budget.spend(_COST)
                left = coming.without(put, puts), going.without(take, takes)
                if (after := (*left, max(latest, take.call))) not in seen:
                    seen.add(after)
                    todo.append((after, len(path), [(put, take)]))
    except LimitReached as stop:
        stop.done = reached
        raise
    return None


def _next(coming: _PendingQueueOps, going: _PendingQueueOps, latest: int) -> Iterator[Pair]:
    """The pairs worth trying, the likeliest first. `latest` is the last call of a used dequeue."""
    answered = [one for one in going.ready if one.answered != NEVER]
    for take in answered:
        if take.result is None and max(latest, take.call) < coming.front:
            yield None, take  # That rules out nothing.
            return
    puts: dict[Any, Operation] = {}  # Of equal ones, that which is answered first will do.
    for put in coming.ready:
        if put.call < going.front:
            puts.setdefault(put.value, put)
    calls: dict[Any, int] = {}  # So among dequeues, unless its call keeps the queue from emptying.
    for take in answered:
        if take.result in puts and max(take.call, coming.front - 1) < calls.get(take.result, NEVER):
            calls[take.result] = take.call
            yield puts[take.result], take
    for take in going.ready[len(answered) :][:1]:  # An open one takes any item.
        yield from ((put, take) for put in puts.values() if put.answered != NEVER)
