"""Shrinks a refutation to a few operations, and says why they have no order.

Simply leaving operations out would explain nothing: any read is wrong without its write. So the
others stay as optional ones, each within its own time. What is left has no order whichever of
them took effect.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from operator import attrgetter
from typing import Any

from ....support.limits import Limit
from ....support.shrinking import shrink
from .deciding import Linearizer, NoLinearization
from .history import ASKING, NEVER, Operation
from .kernel import ADD, ANY, IS, SET
from .models import NOTHING, SWAPS, CounterModel, LockModel
from .search import LinearizationSearch
from .values import FALSE, named, shown

_EFFORT = 20_000_000
"""Steps for shrinking, and a quarter of them for the reasons: a few seconds."""
_LISTED = 5
_LONG = 100

Some = tuple[Operation, ...]


class NonLinearizableExplainer:
    """Improves step by step, so that a limit leaves something true."""

    def __init__(
        self, judge: Linearizer, refuted: NoLinearization, everything: Sequence[Operation]
    ) -> None:
        self._judge, self._refuted, self._everything = judge, refuted, everything
        self._base = refuted.conflict.operations if refuted.conflict else refuted.operations
        self._near = self._base
        self._closed = refuted.conflict is None or refuted.conflict.closed
        self.core = tuple(one for one in self._base if one.answered != NEVER or not self._closed)
        """Operations that have no order."""
        self.sources: list[Operation] = []
        """The operations that have given them their values."""
        self.minimal = not self._closed
        self.reasons = [refuted.conflict.reason] if refuted.conflict and not self._closed else []

    def work(self) -> None:
        """Shrink, and find the reasons. Raises LimitReached."""
        budget = self._judge.budget
        if self._closed:
            with Limit.STEPS.suppressed(), budget.effort(_EFFORT + 2 * budget.steps):
                self._forget_the_past()
                self._shrink()
        last = max((one for one in self.core if one.answered != NEVER), key=attrgetter("answered"))
        if self._closed and not self._judge.sequential:
            self._add_sources(last)
        self.reasons[:0] = self._orders()
        if self._closed and len(self._refuted.operations) <= 200_000:
            with Limit.STEPS.suppressed(), budget.effort(_EFFORT // 4):
                self._add_alternatives(last)

    def _search(self, operations: Sequence[Operation], *, asking: bool) -> LinearizationSearch:
        model, budget, sequential = self._judge.model, self._judge.budget, self._judge.sequential
        cells = None if asking else model.cells(operations, budget)
        return LinearizationSearch(model, operations, cells, budget, sequential=sequential)

    def _forget_the_past(self) -> None:
        """Shrink a long history within its end: all before a write that has happened is void.

        A counter has no writes, but an operation that tells the count does as well.
        """
        base, judge = self._base, self._judge
        cells = judge.model.cells(base, judge.budget) if len(base) > _LONG else None
        if cells is None or judge.sequential:
            return
        cell_of = dict(zip(base, cells, strict=True))
        if any(cell[2] == ADD for cell in cells):
            counts = {x: cell[1] + (cell[3] or 0) for x, cell in cell_of.items() if cell[0] == IS}
            blind = {x: (ANY, None, SET, count) for x, count in counts.items()}
        else:
            blind = {x: cell for x, cell in cell_of.items() if cell[::2] == (ANY, SET)}
        writes = [one for one in blind if one.answered != NEVER]
        for write in (writes[-(1 << n)] for n in range(min(len(writes).bit_length(), 10))):
            window = [one for one in base if one.answered > write.call]
            later = tuple(x for x in window if write.answered < x.call and x.answered != NEVER)
            cells = [(blind if one is write else cell_of)[one] for one in window]
            search = LinearizationSearch(judge.model, window, cells, judge.budget)

            def tried(
                some: Some, search: LinearizationSearch = search, write: Operation = write
            ) -> Some | None:
                if search.run((write, *some)):
                    return None
                self.core = write, *some
                return some

            if tried(later):
                self._near = window
                shrink(later, tried)
                return

    def _shrink(self) -> None:
        budget = self._judge.budget
        search = self._refuted.search or self._search(self._base, asking=False)
        each, unsure = max(_EFFORT // 40, budget.steps // 2), False

        def tried(required: Some) -> Some | None:
            nonlocal unsure
            budget.spend(0)
            try:
                with budget.effort(each):
                    if search.run(required):
                        return None
            except Limit.STEPS.reached():
                unsure = True
                return None
            self.core, unsure = required, False
            return required

        # Most often the last few answers suffice, and trying them first saves many searches.
        latest = sorted(self.core, key=attrgetter("answered"))
        for size in (2, 8, 32):
            if size < len(latest) // 2 and tried(tuple(latest[-size:])):
                break
        shrink(self.core, tried)
        # A write says the same as a read of its value, and needs no source beside it.
        for one in sorted(self.core, key=attrgetter("answered"))[-_LISTED:-1]:
            source = next(iter(self._sources([one], self._base).values()), None)
            if source and source.answered != NEVER and self._judge.model.reads(one):
                swapped = dict.fromkeys(source if other is one else other for other in self.core)
                if one in self.core and tried(tuple(swapped)):
                    shrink(self.core, tried)
        self.minimal = not unsure

    def _sources(
        self, readers: Sequence[Operation], among: Sequence[Operation]
    ) -> dict[Any, Operation]:
        """The latest write of each value that was observed: answered, else open, else failed."""
        if isinstance(self._judge.model, CounterModel):  # An amount that equals a count is chance.
            return {}
        wanted = {value: one for one in readers for value in _observed(one)}
        found: dict[Any, Operation] = {}
        for one in self._judge.budget.each(among) if wanted else ():
            value = one.value[-1] if one.f in SWAPS and type(one.value) is tuple else one.value
            reader = wanted.get(value)
            if reader is None or not reader.call != one.call < reader.answered:
                continue
            if one.key == reader.key and not self._judge.model.reads(one):
                found[value] = max(one, found.get(value, one), key=_certainty)
        return found

    def _add_sources(self, last: Operation) -> None:
        model, known = self._judge.model, {one.call for one in self.core}
        sources = self._sources(self.core, self._everything)
        for one in sources.values():
            if one.call not in known and one.outcome != "fail":
                self.sources.append(one)
        if not model.copies or any(one.f in ("append", "txn") for one in self._everything):
            return
        for value in _observed(last):
            source = sources.get(value)
            if source is None and value not in (model.initial, None, "", ()):
                itself = last.f in SWAPS and last.value[-1] == value
                self.reasons.append(f"nothing{' else' * itself} had written {shown(value)} by then")
            elif source is not None and source.outcome == "fail":
                self.sources.append(source)
                self.reasons.append(f"{_who(source)} failed, so it did not happen")

    def _orders(self) -> Iterator[str]:
        """The facts of time that force the order."""
        every = sorted((*self.core, *self.sources), key=attrgetter("call"))[-_LISTED - 1 :]
        for one in every:
            earlier = [other for other in every if other.answered < one.call]
            if self._judge.sequential:
                earlier = [other for other in earlier if other.process == one.process]
            if earlier:
                first = max(earlier, key=attrgetter("call"))
                yield f"{_who(first)} was answered before {_who(one)} was called"

    def _add_alternatives(self, last: Operation) -> None:
        """Say what the last operation could have answered, or in which states it was tried."""
        model, every = self._judge.model, self._refuted.operations
        search, whole = self._search(self._near, asking=True), False
        with Limit.STEPS.suppressed(), self._judge.budget.effort(_EFFORT // 40):
            whole = not search.run() and self._near is every
        states = search.states_before(last)[::-1]
        results = [result for one in states[:200] for result, _ in model.outcomes(one, last)]
        answers = [model.answer(one) for one in results if not model.fits(last, one)]
        if model.copies and last.f in ASKING:
            near = [one for one in (*every[:-40:-1], *self.core) if one.key == last.key]
            seen = [one.result for one in near if one.f == last.f and one is not last]
            answers = [*answers, *seen] if whole else [*seen[:2], *answers, *seen]
        # A failed compare-and-set or acquire is no news, and the state says more.
        told = last.f in SWAPS or isinstance(model, LockModel)
        tries = [x for x in dict.fromkeys(answers) if not (x is NOTHING or (told and x is FALSE))]
        right = []
        for answer in tries[: max(1, min(20, 100_000 // len(every)))]:
            changed = replace(last, result=answer)
            with Limit.STEPS.suppressed():
                if not self._judge.refute([changed if one is last else one for one in every]):
                    right.append(shown(answer))
        if right:
            self.reasons.append(f"{_who(last)} could have answered {_either(right)}")
        elif whole and 0 < len(states) <= 200 and not any(model.fits(last, x) for x in results):
            there = _either([model.describe(one) for one in states[: _LISTED + 1]])
            self.reasons.append(f"{_who(last)} is impossible where the state is {there}")


def _certainty(one: Operation) -> int:
    return {"ok": 2, "fail": 0}.get(one.outcome, 1) if one.result is not FALSE else 0


def _observed(one: Operation) -> tuple[Any, ...]:
    """The value that an operation has seen, if it names one."""
    if one.f in SWAPS and type(one.value) is tuple:
        return () if one.result is FALSE or one.value[:1] == (None,) else one.value[:1]
    asks = one.value is None or one.f in ASKING
    return (one.result,) if asks and one.result not in (None, "", ()) else ()


def _who(one: Operation) -> str:
    return f"{one} of process {named(one.process)}"


def _either(texts: Sequence[str]) -> str:
    found = sorted(dict.fromkeys(texts), key=lambda text: (len(text), text))
    return " or ".join(found[:_LISTED]) + (" or others" if found[_LISTED:] else "")
