"""Shrinks a refutation to a few operations, and says why they have no order.

Simply leaving operations out would explain nothing: any read is wrong without its write. So the
others stay as optional ones, each within its own time. What is left has no order whichever of
them took effect.

Where the state depends on all of the past, as that of a lock or a counter does, many are left.
Then the past is taken as given, in one order that fits it, and only the end is shrunk.
"""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import islice, permutations
from operator import attrgetter
from typing import Any, NamedTuple

from quorate.support.limits import Limit
from quorate.support.shrinking import shrink

from .deciding import FailingPrefixSearch, Linearizer, NoLinearization
from .differences import Difference, OperationLabels, client, differences, has_steps, steps_or_whole
from .history import ASKING, NEVER, History, Operation, before
from .kernel import ADD, ANY, IS, SET
from .models import NOTHING, READS, SWAPS, CounterModel, LockModel
from .search import LinearizationSearch
from .values import EMPTY, FALSE, named, shown

_EFFORT = 20_000_000
"""Steps for shrinking, and a quarter of them for the reasons: a few seconds."""
_LISTED = 5
_LONG = 100
_SHORT = 44
"""Characters of an operation that a sentence repeats."""
_CALL = attrgetter("call")
_ANSWERED = attrgetter("answered")

Some = tuple[Operation, ...]


class Cause(NamedTuple):
    """An operation that rules out a part of an answer, or all of it.

    `undone` is the one that had allowed it, if by the lines alone it could come later.
    """

    operation: Operation
    words: str
    undone: Operation | None


class RightPrefixOrder:
    """One order of all before the first wrong answer, and the states that it passes through."""

    def __init__(self, judge: Linearizer, refuted: NoLinearization) -> None:
        """Raises LimitReached."""
        self._model = judge.model
        self._budget = judge.budget
        prefix = FailingPrefixSearch(judge, refuted.operations, refuted)
        prefix.narrow()
        self._every = before(refuted.operations, prefix.wrong + 1, judge.budget)
        self.last = last = next(one for one in self._every if one.answered == prefix.wrong)
        """The operation with that answer. It is in the order only if the others need it."""
        right = before(self._every, prefix.wrong, judge.budget)
        self.order = judge.order([x for x in right if x.call != last.call]) or judge.order(right)
        self.states = self._replay()
        """The state before each operation, and at the end."""
        meets = (last.call <= x.call or last.call < x.answered < NEVER for x in self.order)
        self.first = next((at for at, one in enumerate(meets) if one), len(self.order))
        """The place of the first operation that overlaps the last."""

    def later(self, cut: int) -> list[Operation]:
        """The operations from a place on, with the open ones that are not used up before it."""
        earlier = {one.call for one in self.order[:cut]}
        return [one for one in self._every if one.call not in earlier]

    def _replay(self) -> list[Any]:
        model = self._model
        layers = [dict[Any, Any]({self._model.initial: None})]
        for one in self.order:
            layers.append({})
            for state in layers[-2]:
                self._budget.spend(10 + sys.getsizeof(state) // 32)
                for result, after in model.outcomes(state, one):
                    if one.answered == NEVER or model.fits(one, result):
                        layers[-1].setdefault(after, state)
        states = [next(iter(layers[-1]))]
        for layer in layers[:0:-1]:
            states.append(layer[states[-1]])
        return states[::-1]

    def answers(self, state: Any) -> list[Any]:
        """The answers that the last operation can have in a state."""
        return [self._model.answer(one) for one, _ in self._model.outcomes(state, self.last)]

    def causes(self, cut: int) -> Iterator[Cause]:
        """The operations before a place since which the last one is wrong."""
        model = self._model
        last = self.last
        there = self.answers(self.states[cut])

        def contradicts(part: Difference | None, at: int) -> bool:
            if part:
                return all(map(part.holds, self.answers(self.states[at])))
            return not any(model.fits(last, x) for x, _ in model.outcomes(self.states[at], last))

        parts = differences(last, there[0]) if len(there) == 1 else []
        later = range(cut, len(self.states))
        lasting = (one for one in parts if all(contradicts(one, at) for at in later))
        for part in tuple(islice(lasting, 2)) or (None,):
            places = self._budget.each(range(cut - 1, -1, -1))
            if (at := next((at for at in places if not contradicts(part, at)), -1)) >= 0:
                cause = self.order[at]
                undone = next((self.order[at] for at in places if contradicts(part, at)), cause)
                seems_later = cause.call < undone.call or cause.answered < undone.answered
                yield Cause(cause, part.words if part else "", undone if seems_later else None)


class NonLinearizableExplainer:
    """Improves step by step, so that a limit leaves something true."""

    def __init__(
        self,
        judge: Linearizer,
        refuted: NoLinearization,
        everything: Sequence[Operation],
        *,
        has_ties: bool = False,
    ) -> None:
        """With `has_ties`, the positions of one process's operations may overlap."""
        self._exact = replace(judge, own_order=True) if has_ties else judge
        self._judge = judge
        self._refuted = refuted
        self.everything = everything
        conflict = None if refuted.is_revealed else refuted.conflict
        self._base = self._near = conflict.operations if conflict else refuted.operations
        self._closed = conflict is None or conflict.closed
        self._has_prefix = not (judge.sequential or judge.own_order)
        self._prefix: RightPrefixOrder | None = None
        self.core = tuple(one for one in self._base if one.answered != NEVER or not self._closed)
        """Operations that have no order."""
        self.earlier: Sequence[Operation] = ()
        """The operations that are taken as given before them, in their order."""
        self.causes: dict[Operation, Cause] = {}
        """Those of the earlier ones that rule out the last."""
        self.sources: dict[Operation, list[Operation]] = {}
        """The operations that have given them their values, each with the reads that saw one."""
        self.minimal = not self._closed
        self.alternatives: list[Any] = []
        """Answers to the last with which there would be an order."""
        self.dead_ends: list[Any] = []
        """All states in which the last is tried, if it fits none of them."""
        self.met: list[Any] = []
        """The states that it meets in one order of the others, if not all are known."""
        self.remarks = [conflict.reason] if conflict and not self._closed else []

    @property
    def last(self) -> Operation:
        """The operation of the core that is answered last."""
        return max((one for one in self.core if one.answered != NEVER), key=_ANSWERED)

    @property
    def listed(self) -> list[Operation]:
        """The core with its causes and sources, as the history has them."""
        calls = {one.call for one in (*self.core, *self.causes, *self.sources)}
        return [one for one in self.everything if one.call in calls]

    def work(self) -> None:
        """Shrink, and find the reasons. Raises LimitReached."""
        if not self._closed:
            self._add_failure()
            return
        budget = self._judge.budget
        deciding = 2 * budget.steps
        if self._has_prefix:
            with Limit.STEPS.suppressed(), budget.effort(_EFFORT // 10 + deciding):
                self._forget_the_past()
                self._shrink(_EFFORT // 100 + deciding // 4)
            if _is_long(self.core):
                with Limit.STEPS.suppressed(), budget.effort(_EFFORT + deciding):
                    self._take_the_past_as_given(_EFFORT // 40 + deciding // 4)
        if not self.minimal and not self.earlier:
            with Limit.STEPS.suppressed(), budget.effort(_EFFORT + deciding):
                self._shrink(max(_EFFORT // 40, deciding // 4))
        if not self._judge.sequential:
            self._add_sources()
            self._add_failure()
        if len(self._refuted.operations) <= 200_000:
            with Limit.STEPS.suppressed(), budget.effort(_EFFORT // 4 + deciding):
                self._add_alternatives()

    def _search(self, operations: Sequence[Operation], *, asking: bool) -> LinearizationSearch:
        judge = self._judge
        return judge.search(
            operations, None if asking else judge.model.cells(operations, judge.budget)
        )

    def _forget_the_past(self) -> None:
        """Shrink a long history within its end: all before a write that has happened is void.

        A counter has no writes, but an operation that tells the count does as well.
        """
        base = self._base
        judge = self._judge
        cells = judge.model.cells(base, judge.budget) if len(base) > _LONG else None
        if cells is None:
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

    def _shrunk(
        self, core: Some, has_order: Callable[[Some], bool], each: int, *guesses: Some
    ) -> tuple[Some, bool]:
        """Fewer operations without an order, and True if none of them can be spared."""
        budget = self._judge.budget
        unsure = False

        def tried(required: Some) -> Some | None:
            nonlocal core, unsure
            budget.spend(0)
            try:
                with budget.effort(each):
                    if has_order(required):
                        return None
            except Limit.STEPS.reached():
                unsure = True
                return None
            core = required
            unsure = False
            return required

        # Most often the last few answers suffice, and trying them first saves many searches.
        latest = sorted(core, key=_ANSWERED)
        ends = (tuple(latest[-size:]) for size in (2, 8, 32) if size < len(latest) // 2)
        with Limit.STEPS.suppressed():
            any(map(tried, (*guesses, *ends)))
            shrink(core, tried)
            return core, not unsure
        return core, False

    def _shrink(self, each: int) -> None:
        refuted = self._refuted
        guesses = list[Some]()
        has_order: Callable[[Some], bool] = self._has_order_if_open
        if not refuted.is_revealed:
            has_order = (refuted.search or self._search(self._base, asking=False)).run
        elif refuted.conflict and len(refuted.conflict.operations) < len(self.core):
            guesses.append(tuple(x for x in refuted.conflict.operations if x.answered != NEVER))
        self.core, self.minimal = self._shrunk(self.core, has_order, each, *guesses)
        # A write says the same as a read of its value, and needs no source beside it.
        for one in sorted(self.core, key=_ANSWERED)[-_LISTED:-1] if self.minimal else ():
            source = next(iter(self._sources([one], self._base).values()), None)
            if source and source.answered != NEVER and self._judge.model.reads(one):
                swapped = dict.fromkeys(source if other is one else other for other in self.core)
                if one in self.core and not has_order(tuple(swapped)):
                    self.core, self.minimal = self._shrunk(tuple(swapped), has_order, each)

    def _has_order_if_open(self, required: Some) -> bool:
        """Leave the other operations open, which allows more than to make them optional.

        In return, the required reads still reveal the order of the appends.
        """
        kept = set(required)
        model = self._judge.model
        self._judge.budget.spend(5 * len(self._base))
        return not self._judge.refute(
            [
                one if one in kept else Operation(one.process, one.f, one.key, one.value, one.call)
                for one in self._base
                if one in kept or not model.reads(one)
            ]
        )

    def _take_the_past_as_given(self, each: int) -> None:
        """Shrink only what overlaps the first wrong answer, from the state before it."""
        self._prefix = prefix = RightPrefixOrder(self._judge, self._refuted)
        ends = (at for at, one in enumerate(prefix.order) if one.call == prefix.last.call)
        for cut in (prefix.first, next(ends, len(prefix.order))):
            if not cut or not _is_long(self.core):
                continue
            later = prefix.later(cut)
            search = self._search(later, asking=True)
            search.begin_in(prefix.states[cut])
            answered = tuple(one for one in later if one.answered != NEVER)
            core, minimal = self._shrunk(answered, search.run, each, (prefix.last,))
            if len(core) < len(self.core):
                self.core = core
                self.minimal = minimal
                self.earlier = prefix.order[:cut]
                causes = prefix.causes(cut) if core == (prefix.last,) else ()
                self.causes = {one.operation: one for one in causes}

    def _sources(
        self, readers: Sequence[Operation], among: Sequence[Operation]
    ) -> dict[Operation, Operation]:
        """The latest write or append that each read shows: answered, else open, else failed."""
        model = self._judge.model
        if isinstance(model, CounterModel):  # An amount that equals a count is chance.
            return {}
        reads = [step for one in readers for step in steps_or_whole(one) if _observed(step)]
        found: dict[Operation, Operation] = {}
        for one in self._judge.budget.each(among) if reads else ():
            for step in steps_or_whole(one):
                for read in () if model.reads(step) else reads:
                    if read.call != one.call < read.answered and _gives(step, read):
                        found[read] = max(one, found.get(read, one), key=_certainty)
        return found

    def _add_sources(self) -> None:
        model = self._judge.model
        last = self.last
        known = {one.call for one in self.core}
        given = {one.call for one in self.earlier}
        sources = self._sources(self.core, [x for x in self.everything if x.call not in given])
        is_plain = not any(one.f in ("append", "txn") for one in self.everything)
        for read, one in sources.items():
            others = [other for other in (*self.core, *self.causes) if other.call != read.call]
            # A read after all others is wrong about their keys, whatever else it has seen.
            is_after = all(other.answered < read.call for other in others)
            if not is_plain and is_after and (others or one.f == "append"):
                keys = {step.key for other in others for step in steps_or_whole(other)}
                writes = (x for x in steps_or_whole(one) if x.f != "append" and _gives(x, read))
                if read.key not in keys or not any(writes):
                    continue
            if one.f == "append" and sum(_gives(x, read) for x in self.everything) > 1:
                continue  # Any of them may be the one.
            if one.outcome != "fail" and (one.call not in known or has_steps(one)):
                self.sources.setdefault(one, []).append(read)
        for value in _observed(last) if model.copies and is_plain and not self.earlier else ():
            source = sources.get(last)
            if source is None and value not in (model.initial, *EMPTY):
                itself = last.f in SWAPS and last.value[-1] == value
                nothing = "nothing else" if itself else "nothing"
                place = "" if last.key is None else f" to key {named(last.key)}"
                self.remarks.append(f"{nothing} had written {shown(value)}{place} by then")
            elif source is not None and source.outcome == "fail":
                self.sources[source] = []

    def _add_failure(self) -> None:
        """Add the operation whose failure ends the right prefix, if one does."""
        possible = {one.call for one in self._refuted.operations}
        end = max(one.answered for one in self._refuted.operations if one.answered != NEVER)
        failed = (x for x in self.everything if x.outcome == "fail" and x.call not in possible)
        if late := [one for one in failed if one.call < end < one.end]:
            self.sources.setdefault(max(late, key=attrgetter("end")), [])

    def _add_alternatives(self) -> None:
        """Find what the last operation could have answered, or in which states it was tried."""
        model = self._judge.model
        every = self._refuted.operations
        last = self.last
        whole = False
        states = []
        if not self._prefix and not (self._refuted.is_revealed and len(every) > _LONG):
            search = self._search(self._near, asking=True)
            with Limit.STEPS.suppressed(), self._judge.budget.effort(_EFFORT // 40):
                whole = not search.run() and self._near is every
            states = search.states_before(last)[::-1]
        results = [result for one in states[:200] for result, _ in model.outcomes(one, last)]
        answers = [model.answer(one) for one in results if not model.fits(last, one)]
        if model.copies and last.f in ASKING:
            near = [one for one in (*every[:-40:-1], *self.core) if one.key == last.key]
            seen = [one.result for one in near if one.f == last.f and one is not last]
            answers = [*answers, *seen] if whole else [*seen[:2], *answers, *seen]
        self._try(answers)
        if not self.alternatives and not whole and self._has_prefix:
            prefix = self._prefix or RightPrefixOrder(self._judge, self._refuted)
            there = prefix.states[prefix.first :] if prefix.last.call == last.call else []
            self._try([answer for state in there for answer in prefix.answers(state)])
            if not self.earlier and not any(
                model.fits(last, x) for state in there for x, _ in model.outcomes(state, last)
            ):
                self.met = there
        if whole and len(states) <= 200 and not any(model.fits(last, x) for x in results):
            self.dead_ends = states

    def _try(self, answers: Sequence[Any]) -> None:
        every = self._refuted.operations
        last = self.last
        # A failed compare-and-set or acquire is no news, and the state says more.
        told = last.f in SWAPS or isinstance(self._judge.model, LockModel)
        tries = [x for x in dict.fromkeys(answers) if not (x is NOTHING or (told and x is FALSE))]
        for answer in tries[: max(1, min(20, 100_000 // len(every)))]:
            changed = replace(last, result=answer)
            with Limit.STEPS.suppressed():
                if not self._exact.refute([changed if one is last else one for one in every]):
                    self.alternatives.append(answer)

    @property
    def state(self) -> Any:
        """The state after the earlier operations."""
        assert self._prefix is not None
        return self._prefix.states[len(self.earlier)]


class ConflictSentences:
    """The facts that an explainer has found, in words."""

    def __init__(self, told: NonLinearizableExplainer, judge: Linearizer, history: History) -> None:
        self._told = told
        self._model = judge.model
        self._history = history
        self._sequential = judge.sequential
        self._last = told.last
        self._listed = told.listed
        self._initial = getattr(judge.model, "each", judge.model).initial
        self._nearest = sorted(told.alternatives, key=lambda x: len(differences(self._last, x)))
        others = [replace(self._last, result=one) for one in self._nearest[:1]]
        self.labels = OperationLabels([*self._listed[-4 * _LISTED :], *others])
        self._names = Counter(map(self._name, self._listed[-4 * _LISTED :]))

    def __iter__(self) -> Iterator[str]:
        told = self._told
        yield from self._times()
        yield from self._clash()
        for source, reads in told.sources.items():
            if source.outcome == "fail":
                yield f"{self._who(source)} failed, so it did not happen"
            for read in reads:
                yield from self._sight(read, source)
        yield from self._misses()
        yield from told.remarks
        yield from self._past() if told.earlier else ()
        yield from self._alternatives()

    def _name(self, one: Operation) -> str:
        label = self.labels(one)
        return f"{label if len(label) <= _SHORT else named(one.f)} of {client(one)}"

    def _who(self, one: Operation) -> str:
        """An operation, with its lines unless the name alone tells it from the others."""
        one = next((x for x in self._listed if x.call == one.call), one)
        is_clear = self._names[self._name(one)] == 1 and len(self.labels(one)) <= _SHORT
        return self._name(one) + (
            "" if is_clear else f" ({self._history.where(one.call, one.end)})"
        )

    def _times(self) -> Iterator[str]:
        """The facts of time that force the order."""
        told = self._told
        every = sorted(
            {x.call: x for x in (*told.sources, *told.causes, *told.core)}.values(), key=_CALL
        )
        every = [one for one in every if one.outcome != "fail"][-_LISTED - 1 :]
        for one in every:
            earlier = [other for other in every if other.answered < one.call]
            if self._sequential:
                earlier = [other for other in earlier if other.process == one.process]
            if earlier:
                first = max(earlier, key=_CALL)
                yield f"{self._who(first)} was answered before {self._who(one)} was called"

    def _clash(self) -> Iterator[str]:
        """Two operations that have both used up the same thing."""
        every = sorted((*self._told.core, *self._told.causes), key=_CALL)
        if len(every) == 2 and all(one.answered != NEVER for one in every):
            one, other = every
            claim = self._model.claim(one)
            if claim and (claim, one.key) == (self._model.claim(other), other.key):
                if one.f == "acquire" and not self._may_be_released(one, other):
                    claim += ", with no release between them"
                yield f"{self._who(one)} and {self._who(other)} both {claim}"

    def _may_be_released(self, first: Operation, second: Operation) -> bool:
        """True if the times allow a release between two acquisitions."""
        end = max(first.answered, second.answered)
        releases = (step for step in self._steps_on(first.key) if step.f == "release")
        return any(first.call < release.answered and release.call < end for release in releases)

    def _sight(self, read: Operation, source: Operation) -> Iterator[str]:
        """The step of a transaction, or the append, that a read has seen."""
        for step in [x for x in steps_or_whole(source) if _gives(x, read)][-1:]:
            if step is not source or step.f == "append":
                writers = sum(_gives(x, read) for x in self._steps_on(read.key))
                is_forced = writers == 1 and read.result != self._initial
                shows = "shows" if is_forced else "has the same value as"
                seen = f"{self._who(read)} {shows} {self._step(step, source)}"
                yield seen + ", and so comes after it" * (is_forced and read.call != source.call)

    def _misses(self) -> Iterator[str]:
        """The steps of the others that a transaction has not seen, or a read its append."""
        for one, other in permutations(self._listed[-_LISTED:], 2):
            is_told = has_steps(one) or (other.f == "append" and not self._nearest)
            if not is_told or one.outcome != "ok" or other.outcome != "ok":
                continue
            reads = [step for step in steps_or_whole(one) if step.f in READS]
            missed = [step for step in steps_or_whole(other) if _all_miss(reads, step)]
            for step in missed[:1] if other.call < one.answered else ():
                grows = all(x.f in (*READS, "append") for x in self._steps_on(step.key))
                unseen = f"{self._who(one)} does not show {self._step(step, other)}"
                yield unseen + ", and so comes before it" * grows

    def _steps_on(self, key: Any) -> Iterator[Operation]:
        possible = (one for one in self._told.everything if one.outcome != "fail")
        return (step for one in possible for step in steps_or_whole(one) if step.key == key)

    def _step(self, step: Operation, whole: Operation) -> str:
        within = f"{self.labels(step)} in " if len(steps_or_whole(whole)) > 1 else ""
        return within + self._who(whole)

    def _past(self) -> Iterator[str]:
        told = self._told
        state = self._model.describe(self._told.state)
        there = "" if "…" in state else f" after which the state is {state}"
        yield f"the earlier operations have an order{there}, and no other order of them helps"
        for cause, words, undone in told.causes.values():
            part = words and f", which {words}"
            yield f"in that order, {self._who(cause)} rules out {self._who(self._last)}{part}"
            if undone:
                yield f"in that order, {self._who(undone)} comes before {self._who(cause)}"

    def _alternatives(self) -> Iterator[str]:
        last = self._last
        who = self._who(self._last)
        if self._nearest:
            texts = [self.labels.answer(last, one) for one in self._nearest]
            if not has_steps(last) and all(len(one) <= _SHORT // 2 for one in texts):
                yield f"{who} could have answered {_either(texts)}"
                return
            parts = [one.words for one in differences(last, self._nearest[0]) if one.words]
            more = f", and differs in {len(parts) - 3} more" if parts[3:] else ""
            said = f"; its answer {', '.join(parts[:3])}{more}" if parts else ""
            yield f"{who} could have answered {texts[0]}{said}"
        elif self._told.dead_ends:
            there = _either([self._model.describe(x) for x in self._told.dead_ends[: _LISTED + 1]])
            yield f"{who} is impossible where the state is {there}"
        elif (there := _either([*map(self._model.describe, self._told.met)])) and "…" not in there:
            yield f"in one order of the others, {who} is impossible, as the state is {there}"


def _is_long(core: Some) -> bool:
    """True for many operations, or three alike: one would have to count to see their conflict."""
    alike = Counter((one.f, one.key, one.value, one.result) for one in core)
    return len(core) > _LISTED or max(alike.values()) > 2


def _certainty(one: Operation) -> int:
    return {"ok": 2, "fail": 0}.get(one.outcome, 1) if one.result is not FALSE else 0


def _observed(one: Operation) -> tuple[Any, ...]:
    """The value that an operation has seen, if it names one."""
    if one.f in SWAPS and type(one.value) is tuple:
        return () if one.result is FALSE or one.value[:1] == (None,) else one.value[:1]
    asks = (one.value is None and one.f not in ("delete", "acquire", "release")) or one.f in ASKING
    return (one.result,) if asks and one.result not in EMPTY else ()


def _gives(write: Operation, read: Operation) -> bool:
    """True if a read has seen the value of a write, or ends in that of an append."""
    value = write.value[-1] if write.f in SWAPS and type(write.value) is tuple else write.value
    (seen,) = _observed(read)
    if write.key != read.key or write.f in READS or write.f == "delete":
        return False
    if write.f == "append" and isinstance(seen, str):
        return isinstance(value, str) and bool(value) and seen.endswith(value)
    if write.f == "append" and type(seen) is tuple:
        return seen[-1:] == (value,)
    return bool(value == seen)


def _all_miss(reads: Sequence[Operation], write: Operation) -> bool:
    """True if the key of a write is read, and none of those reads has its value."""
    of_key = [read for read in reads if read.key == write.key]
    has_written = write.f not in READS and not (write.f in SWAPS and write.result is FALSE)
    return has_written and bool(of_key) and all(_misses(read, write) for read in of_key)


def _misses(read: Operation, write: Operation) -> bool:
    """True if a read has not the value of a write, or not that of an append in it."""
    if write.f != "append":
        value = write.value[-1] if write.f in SWAPS and type(write.value) is tuple else write.value
        if value and type(value) is type(read.result) and isinstance(value, str | tuple):
            return bool(read.result[: len(value)] != value)  # Appends may have followed.
        return bool(read.result != value and (read.result or value))
    is_text = isinstance(read.result, str) and isinstance(write.value, str)
    return not ((is_text or type(read.result) is tuple) and write.value in read.result)


def _either(texts: Sequence[str]) -> str:
    found = sorted(dict.fromkeys(texts), key=lambda text: (len(text), text))
    return " or ".join(found[:_LISTED]) + (" or others" if found[_LISTED:] else "")
