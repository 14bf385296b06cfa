"""Decides if the operations of one object have an order, and finds the longest prefix that has."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import dataclass, replace

from quorate.support.limits import Limit, LimitReached

from . import queues
from .appends import revealed
from .history import NEVER, Operation, before
from .limits import HistoryBudget
from .models import QueueModel, SequentialModel
from .search import LinearizationSearch
from .unique_writes import Cell, ConflictingOps, unwritten


@dataclass(frozen=True)
class NoLinearization:
    """Operations without an order, none of them failed, and what has shown it."""

    operations: Sequence[Operation]
    conflict: ConflictingOps | None = None
    search: LinearizationSearch | None = None
    is_revealed: bool = False
    """True if both rest on the order of appends that the reads reveal, and so on all reads."""


@dataclass(frozen=True)
class Linearizer:
    """A model with the limits, and the kind of order that is asked for."""

    model: SequentialModel
    budget: HistoryBudget
    sequential: bool = False
    own_order: bool = False
    """True if operations of one process keep their order although their positions overlap."""

    def refute(self, operations: Sequence[Operation]) -> NoLinearization | None:
        """None if the operations have an order. Raises LimitReached."""
        model = self.model
        budget = self.budget
        if simpler := revealed(model, operations, budget):
            refuted = replace(self, model=simpler).refute(operations)
            return refuted and replace(refuted, is_revealed=True)
        cells = model.cells(operations, budget)
        conflict = None if self.sequential else model.quickly(operations, cells, budget)
        if conflict is None and cells and not self.sequential:
            conflict = unwritten(operations, cells, model.cell_initial, budget)
        if conflict is not None and (conflict.operations or not self.own_order):
            return NoLinearization(operations, conflict) if conflict.operations else None
        search = self.search(operations, cells)
        if search.run():
            return None
        if model.failure:
            done = 0 if self.sequential else search.reached
            raise LimitReached(model.failure, Limit.METHOD, done)
        return NoLinearization(operations, search=search)

    def search(
        self, operations: Sequence[Operation], cells: Sequence[Cell] | None
    ) -> LinearizationSearch:
        """A search for this kind of order."""
        kind = {"sequential": self.sequential, "own_order": self.own_order}
        return LinearizationSearch(self.model, operations, cells, self.budget, **kind)

    def order(self, operations: Sequence[Operation]) -> Sequence[Operation]:
        """One order of linearizable operations. Raises LimitReached."""
        if isinstance(self.model, QueueModel):
            return queues.order(operations, self.budget) or ()
        model = revealed(self.model, operations, self.budget) or self.model
        search = replace(self, model=model).search(operations, model.cells(operations, self.budget))
        return search.order() if search.run() else ()


class FailingPrefixSearch:
    """Narrows down the first event after which some operations are not linearizable.

    The operations that are under way at that event count as open, even if they fail later. So a
    search of the whole tells only where to begin.
    """

    def __init__(
        self, judge: Linearizer, operations: Sequence[Operation], refuted: NoLinearization
    ) -> None:
        self._judge = judge
        self._operations = operations
        self.refuted = refuted
        self._ends = sorted(one.end for one in operations if one.outcome in ("ok", "fail"))
        last = max(one.answered for one in refuted.operations if one.answered != NEVER)
        known = {one.call for one in refuted.operations}
        failed = (one for one in operations if one.outcome == "fail" and one.call not in known)
        last = max(last, max((one.end for one in failed if one.call < last), default=0))
        self._low = 0
        self._high = bisect_left(self._ends, last)

    @property
    def right(self) -> int:
        """The events before this position are linearizable."""
        return self._ends[self._low]

    @property
    def wrong(self) -> int:
        """The events up to and with this position are not."""
        return self._ends[self._high]

    def narrow(self) -> None:
        """Go on until `right` is `wrong`. Raises LimitReached."""
        guess = self._guess()
        step = 1
        misses = 0
        while self._low < self._high:
            at = max(self._low, min(guess, self._high - 1))
            known = before(self._operations, self._ends[at] + 1, self._judge.budget)
            if refuted := self._judge.refute(known):
                self._high = at
                self.refuted = refuted
                misses = misses + 1
                guess = self._guess() if misses < 3 else (self._low + at) // 2
            else:
                self._low = at + 1
                guess = min(at + step, (self._low + self._high) // 2)
                step = 2 * step

    def _guess(self) -> int:
        search = self.refuted.search
        conflict = self.refuted.conflict
        if search is not None:
            self._low = max(self._low, bisect_left(self._ends, search.reached))
            return bisect_left(self._ends, search.stuck) - (search.stuck > search.reached)
        assert conflict is not None
        few = conflict.operations
        if (
            conflict.closed
            and not self.refuted.is_revealed
            and 2 * len(few) < len(self._operations)
        ):
            inner = FailingPrefixSearch(self._judge, few, NoLinearization(few, conflict))
            inner.narrow()
            return bisect_left(self._ends, inner.wrong) - 1
        last = max(one.answered for one in few if one.answered != NEVER)
        return bisect_left(self._ends, last) - 1
