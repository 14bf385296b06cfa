"""Decides in O(n log n) where no value is written twice, so that each read names its write.

Each function takes operations in the order of their calls, none of them failed. It returns None if
it does not apply to them.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from itertools import accumulate, groupby
from operator import attrgetter, itemgetter
from typing import Any, NamedTuple

from .history import NEVER, Operation
from .kernel import ANY, APPEND, IS, IS_NOT, KEEP, SET
from .limits import HistoryBudget
from .values import shown

Cell = tuple[int, Any, int, Any]
"""An operation on one value: a test with the value that it expects, an effect with its operand."""

_CALL = attrgetter("call")
_ANSWERED = attrgetter("answered")


class ConflictingOps(NamedTuple):
    """The operations that have no order, whatever the others do; none if there is an order.

    They are `closed` if they include all that their answers rest on.
    """

    operations: Sequence[Operation] = ()
    reason: str = ""
    closed: bool = True


def _conflict(
    *operations: Operation | None, reason: str = "", closed: bool = True
) -> ConflictingOps:
    found = {one for one in operations if one is not None and one.call >= 0}
    return ConflictingOps(sorted(found, key=_CALL), reason, closed)


def unwritten(
    operations: Sequence[Operation], cells: Sequence[Cell], initial: Any, budget: HistoryBudget
) -> ConflictingOps | None:
    """An operation that sees a value before any write of it, if there is one. Values may repeat."""
    written = {initial: -1}
    for one, (_, _, effect, value) in zip(budget.each(operations), cells, strict=True):
        if effect == SET:
            written.setdefault(value, one.call)
        elif effect != KEEP:
            return None
    for one, (test, expected, _, _) in zip(budget.each(operations), cells, strict=True):
        if test == IS and written.get(expected, NEVER) > one.answered:
            return ConflictingOps([one])
    return None


def register(
    operations: Sequence[Operation], cells: Sequence[Cell], initial: Any, budget: HistoryBudget
) -> ConflictingOps | None:
    """Reads, writes and compare-and-set, by the zones of Gibbons and Korach.

    A write, its reads, the compare-and-set that replaces its value, the reads of that, and so on,
    are adjacent in any order: a block. The blocks can be ordered unless two of them each have an
    operation that is answered before one of the other is called.
    """
    found = _UniqueWriteChecker(initial, budget)
    writer = found.writer
    first = found.first
    last = found.last
    for one, (test, expected, effect, value) in zip(budget.each(operations), cells, strict=True):
        if test == IS_NOT or effect == APPEND:
            return None
        if effect != KEEP:
            if writer.setdefault(value, one) is not one:
                return None
            if test != ANY:
                found.swaps[one] = expected, value
        elif one.answered != NEVER:
            last[expected] = one
            if one.answered < first.setdefault(expected, one).answered:
                first[expected] = one
    wrong = found.unwritten() or found.link() or found.blocks()
    return found.with_sources(wrong) if wrong else ConflictingOps()


class _UniqueWriteChecker:
    """The operations by value. The steps of the check return operations that contradict, if any."""

    def __init__(self, initial: Any, budget: HistoryBudget) -> None:
        self._budget = budget
        self.writer = {initial: Operation(None, "", None, initial, -2, -1, -1)}
        self.swaps: dict[Operation, tuple[Any, Any]] = {}
        """The old and the new value of each compare-and-set."""
        self.first: dict[Any, Operation] = {}
        """The read of each value that is answered first."""
        self.last: dict[Any, Operation] = {}
        """The read of each value that is called last."""
        self._next: dict[Any, Operation] = {}
        self._proof: dict[Operation, Operation] = {}

    def unwritten(self) -> Sequence[Operation]:
        """A read of a value that nobody writes."""
        return [one for value, one in self.first.items() if value not in self.writer][:1]

    def link(self) -> Sequence[Operation]:
        """Find each compare-and-set that has happened, with the answer that proves it."""
        for one, (_, value) in self._budget.each([*self.swaps.items()]):
            proof = one if one.answered != NEVER else self.first.get(value)
            while proof is not None and one in self.swaps and one not in self._proof:
                self._proof[one] = proof
                old = self.swaps[one][0]
                if self._next.setdefault(old, one) is not one:
                    return one, self._next[old]
                one = self.writer.get(old, one)
        return ()

    def blocks(self) -> Sequence[Operation]:
        """Check each block, and then the pairs of blocks."""
        zones = []
        first = self.first
        last = self.last
        for value in self._budget.each([*self.writer]):
            early = late = self.writer[value]
            if early in self.swaps:
                continue
            while True:
                if read := first.get(value):
                    if read.answered < late.call:
                        return read, late
                    early = read if read.answered < early.answered else early
                    late = last[value] if last[value].call > late.call else late
                if (swap := self._next.pop(value, None)) is None:
                    break
                if swap.answered < late.call:
                    return swap, late
                early = min(early, swap, key=_ANSWERED)
                late = max(late, swap, key=_CALL)
                value = self.swaps[swap][1]
            zones.append((early, late))
        if self._next:  # No write leads to these.
            return [min(self._next.values(), key=_CALL)]
        zones.sort(key=lambda zone: zone[0].answered)
        starts = [early.answered for early, _ in self._budget.each(zones)]
        ends = list(accumulate([late.call for _, late in self._budget.each(zones)], max))
        for at, (early, late) in enumerate(self._budget.each(zones)):
            if at and ends[at - 1] > early.answered:
                other = bisect_right(ends, early.answered, 0, at)
                if starts[other] < late.call:
                    return *zones[other], early, late
        return ()

    def with_sources(self, wrong: Sequence[Operation]) -> ConflictingOps:
        """Add the proofs of some operations, and all writes that their values come from."""
        few = {*wrong, *(self._proof[one] for one in wrong if one in self._proof)}
        needs = {x: v for reads in (self.first, self.last) for v, x in reads.items() if x in few}
        needs |= {one: old for one, (old, _) in self.swaps.items()}
        found: set[Operation] = set()
        for one in few:
            while one not in found:
                found.add(one)
                one = self.writer.get(needs[one], one) if one in needs else one
        return _conflict(*found)


def queue(operations: Sequence[Operation], budget: HistoryBudget) -> ConflictingOps | None:
    """A queue, by the four violations of Henzinger, Sezgin and Vafeiadis.

    An item comes from nowhere, comes twice, overtakes another, or is there while the queue is
    found empty. Open dequeues take the items that are left over, oldest first, which hurts least.
    """
    put: dict[Any, Operation] = {}
    taken: dict[Any, Operation] = {}
    empty = list[Operation]()
    opened = list[Operation]()
    twice: Sequence[Operation] = ()
    for one in budget.each(operations):
        if one.f == "enqueue":
            if put.setdefault(one.value, one) is not one:
                return None
        elif one.answered == NEVER or one.result is None:
            (opened if one.answered == NEVER else empty).append(one)
        elif taken.setdefault(one.result, one) is not one:
            twice = twice or (taken[one.result], one)
    if twice:
        return _conflict(put.get(twice[0].result), *twice)
    for item, one in budget.each([*taken.items()]):
        if item not in put or one.answered < put[item].call:
            return _conflict(put.get(item), one)
    stays = sorted((one for one in put.values() if one.answered != NEVER), key=_ANSWERED)
    left = [one for one in budget.each(stays) if one.value not in taken]
    leaves = taken | {one.value: by for one, by in zip(left, opened, strict=False)}
    # An item is certainly in the queue from the answer to its enqueue to the call of its dequeue.
    starts = [one.answered for one in stays]
    until = (leaves[one.value].call if one.value in leaves else NEVER for one in budget.each(stays))
    ends = list(accumulate(until, max))

    def conflict(items: Sequence[Operation], *more: Operation) -> ConflictingOps:
        # An open dequeue could take any of the items, were it not for their own dequeues.
        found = [*items, *(taken.get(one.value) for one in items), *more, *opened]
        if rest := [one.answered for one in items if one.value not in taken]:
            found += [one for one in left[: len(opened)] if one.answered < max(rest)]
        return _conflict(*found)

    for item, one in budget.each([*taken.items()]):
        ahead = bisect_left(starts, put[item].call)
        if ahead and ends[ahead - 1] > one.answered:
            return conflict([stays[bisect_right(ends, one.answered)], put[item]])
    gaps = [at for at, end in enumerate(ends) if at + 1 == len(ends) or starts[at + 1] > end]
    for one in budget.each(empty):
        at = bisect_left(starts, one.call) - 1
        if at >= 0 and ends[gaps[bisect_left(gaps, at)]] > one.answered:
            cover = [bisect_left(ends, ends[at])]
            while ends[cover[-1]] < one.answered:
                cover.append(bisect_left(ends, ends[bisect_left(starts, ends[cover[-1]]) - 1]))
            return conflict([stays[at] for at in cover], one)
    return ConflictingOps()


def growing_set(operations: Sequence[Operation], budget: HistoryBudget) -> ConflictingOps | None:
    """Adds, and reads of the whole set.

    Each read has all elements of the next smaller one. That fixes the order of groups: the adds
    that a read is the first to show, then the reads of that size, and so on.
    """
    added = {one.value: one for one in budget.each(operations) if one.f == "add"}
    reads = []
    for one in budget.each(operations):
        if one.f == "read" and one.answered != NEVER:
            budget.check()
            reads.append((len(frozenset(one.result or ())), one))
        elif one.f != "read" and added.get(one.value) is not one:
            return None
    # Each operation with its group, and for an add the read that shows it first.
    groups: list[tuple[Operation, int, Operation | None]] = []
    known = frozenset[Any]()
    earlier = None
    for size, one in sorted(reads, key=itemgetter(0)):
        budget.check()
        elements = frozenset(one.result or ())
        new = sorted(elements - known, key=lambda x: added[x].call if x in added else -1)
        if new and new[0] not in added:
            return _conflict(one, reason=f"nothing had added {shown(new[0])} by then", closed=False)
        if not known <= elements:
            reason = f"one read lacks {shown(min(known - elements, key=shown))}"
            reason += f", the other {shown(new[0])}"
            return _conflict(earlier, one, reason=reason, closed=False)
        groups += [(added[x], 2 * size, one) for x in new]
        groups.append((one, 2 * size + 1, None))
        known = elements
        earlier = one
    groups += [(one, NEVER, None) for x, one in added.items() if x not in known]
    late = None
    proof = None
    for _, members in groupby(budget.each(groups), itemgetter(1)):
        group = list(members)
        one = min((member[0] for member in group), key=_ANSWERED)
        if late is not None and one.answered < late.call:
            return _set_conflict(one, late, proof)
        newest = max(group, key=lambda member: member[0].call)
        if late is None or newest[0].call > late.call:
            late, _, proof = newest
    return ConflictingOps()


def _set_conflict(early: Operation, late: Operation, proof: Operation | None) -> ConflictingOps:
    """`late` must take effect first, though it was called after the answer to `early`."""
    read = proof or late  # It has the element of `late`, and lacks one of `early`.
    if early.f == "add":
        reason = f"the read lacks {shown(early.value)}"
        reason += f", but has {shown(late.value)}, which was added later" if proof else ""
    elif proof:
        return _conflict(early, late, reason=f"the read has {shown(late.value)}", closed=False)
    else:
        lost = min(frozenset(early.result) - frozenset(late.result or ()), key=shown)
        reason = f"the later read lacks {shown(lost)}"
    return _conflict(early, late, read, reason=reason, closed=False)
