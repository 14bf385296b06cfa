"""Checks a history: splits it into independent objects, decides each, and explains a "no"."""

from __future__ import annotations

import math
import time
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from operator import attrgetter
from os import PathLike
from typing import Any

from ....support.errors import UsageError
from ....support.limits import Limit, LimitReached
from ...result import Verdict
from .deciding import FailingPrefixSearch, Linearizer, NoLinearization
from .explaining import NonLinearizableExplainer
from .history import NEVER, History, Operation, before
from .isolation.choice import TRANSACTIONS, TransactionModel, judge_transactions, level_for
from .limits import HistoryBudget
from .models import MODELS, BadOperation, SequentialModel
from .reading import read_history
from .recorder import Recorder
from .result import HistoryResult
from .values import shown

Part = Sequence[Operation]

_FIRST_EFFORT = 2_000_000
"""Steps for each object in the first round, so that a hard one does not hide a wrong one."""
_PREFIX_EFFORT = 50_000_000


def check_history(
    history: History | Recorder | str | PathLike[str] | Iterable[Mapping[str, Any]],
    model: str | type | SequentialModel | None = None,
    *,
    isolation: str | None = None,
    sequential: bool = False,
    initial: Any = None,
    independent: bool = False,
    order: str | None = None,
    drop_cut_line: bool = False,
    time_limit: float | None = None,
    max_memory: int | None = None,
) -> HistoryResult:
    """Decide if a history is linearizable or, with `sequential`, sequentially consistent.

    The history is a recorder, a file, or events with Jepsen's keys. The model is the name of a
    built-in one, a spec class, or a `SpecModel`. `initial` is the first value of a register or
    counter. With `independent`, each value is a pair of key and value. `order` and `drop_cut_line`
    are the command's options. The limits are seconds, and bytes beyond those that the process has
    already. Raises UsageError for a wrong history.

    Transactions need no model. `isolation` names their level, such as `"serializable"`, and the
    result then also has `anomalies` and `satisfied`.
    """
    chosen = model_of(model or TRANSACTIONS[0], initial)
    source = history.events if isinstance(history, Recorder) else history
    budget = HistoryBudget(time_limit, max_memory)
    return judge_history(
        source,
        chosen,
        budget,
        isolation=isolation,
        sequential=sequential,
        independent=independent,
        order=order,
        drop_cut_line=drop_cut_line,
    )


def model_of(model: str | type | SequentialModel, initial: Any = None) -> SequentialModel:
    """The model for a name or a spec class. Raises UsageError, SpecErrors."""
    if isinstance(model, type):
        from .specs import SpecModel  # the language takes long to load

        model = SpecModel(model)
    if not isinstance(model, SequentialModel):
        if model in TRANSACTIONS:
            model = TransactionModel()
        elif model in MODELS:
            model = MODELS[model]
        else:
            allowed = ", ".join([*MODELS, *TRANSACTIONS])
            raise UsageError(f"unknown model {model!r} (allowed: {allowed}, a spec class)")
    return model if initial is None else model.starting(initial)


def judge_history(
    source: History | str | PathLike[str] | Iterable[Mapping[str, Any]],
    model: SequentialModel,
    budget: HistoryBudget,
    *,
    isolation: str | None = None,
    sequential: bool = False,
    independent: bool = False,
    order: str | None = None,
    drop_cut_line: bool = False,
) -> HistoryResult:
    """Read and check a history within one budget. Raises UsageError."""
    began = time.perf_counter()
    level = level_for(model, isolation, is_plain=not (sequential or independent))
    history = source if isinstance(source, History) else History("history")
    found = HistoryResult(history, model.name, Verdict.INCONCLUSIVE, sequential)
    with model.running(budget):
        try:
            if isinstance(source, str | PathLike):
                read_history(source, history, budget, order=order, drop_cut_line=drop_cut_line)
            elif not isinstance(source, History):
                history.fill(enumerate(source, 1), budget, order)
                if not history.lines:
                    raise UsageError("the history has no events")
        except LimitReached as stop:
            found = replace(found, reason=f"{stop} while reading")
        else:
            by_graph = level is not None and judge_transactions(
                history, model, level, budget, is_asked=isolation is not None
            )
            if isinstance(by_graph, HistoryResult):
                found = by_graph
            else:
                found = _LinearizabilityCheck(found, model, budget).run(independent=independent)
    return replace(found, configurations=budget.configurations, seconds=time.perf_counter() - began)


class _LinearizabilityCheck:
    """One check. `found` is true at any time, and improves."""

    def __init__(self, found: HistoryResult, model: SequentialModel, budget: HistoryBudget) -> None:
        self.found, self._model, self._budget = found, model, budget
        self._operations: Part = found.history.operations

    def run(self, *, independent: bool) -> HistoryResult:
        try:
            self._admit(independent)
            parts = self._model.parts(self._operations)
            judge = Linearizer(self._model.whole() if parts is None else self._model, self._budget)
            every = [self._operations] if parts is None else list(parts.values())
            (self._sequential if self.found.sequential else self._linear)(judge, every)
        except LimitReached as stop:
            self._note(reason=str(stop))
        except KeyboardInterrupt:
            if self.found.verdict is not Verdict.VIOLATED:
                raise
            self._note(reason="interrupted")
        return self.found

    def _note(self, **facts: Any) -> None:
        self.found = replace(self.found, **facts)

    def _admit(self, independent: bool) -> None:
        history, admit = self.found.history, self._model.admit
        if independent:
            self._operations = [replace(one) for one in self._budget.each(self._operations)]
            self._note(history=replace(history, operations=self._operations))
        with self._model.admitting(self._operations):
            for one in self._budget.each(self._operations):
                try:
                    if independent:
                        _unpair(one)
                    admit(one)
                except BadOperation as error:
                    at = one.end if error.answer and one.end != NEVER else one.call
                    raise history.error(history.lines[at], str(error)) from None
        self._note(unread=next(self._model.unread(self._budget.each(self._operations)), None))

    def _first_refuted(
        self, judge: Linearizer, parts: Sequence[Part]
    ) -> tuple[Part, NoLinearization] | None:
        """Decide the parts, with more effort in each round. Raises LimitReached."""
        reached = {at: part[0].call for at, part in enumerate(parts) if part}
        waiting, effort, stopped = list(reached), _FIRST_EFFORT, None
        while waiting:
            todo, waiting = waiting, []
            for at in todo:
                try:
                    self._budget.check()
                    alone = at == todo[-1] and not waiting
                    with self._budget.effort(math.inf if alone else effort + 50 * len(parts[at])):
                        refuted = judge.refute([one for one in parts[at] if one.outcome != "fail"])
                except LimitReached as stop:
                    reached[at] = max(reached[at], stop.done)
                    if stop.limit is Limit.STEPS:
                        waiting.append(at)
                    else:
                        stopped = stop.with_traceback(None)  # which would hold the search's memory
                    if self._budget.is_over:
                        stop.done = min(reached.values())
                        raise
                    continue
                if refuted:
                    return parts[at], refuted
                del reached[at]
            effort *= 8
        if stopped is not None:
            stopped.done = min(reached.values())
            raise stopped
        return None

    def _linear(self, judge: Linearizer, parts: Sequence[Part]) -> None:
        try:
            first = self._first_refuted(judge, parts)
        except LimitReached as stop:
            self._note(right=stop.done)
            raise
        if first is None:
            self._note(verdict=Verdict.HOLDS, right=len(self.found.history.lines))
            return
        self._note(verdict=Verdict.VIOLATED)
        prefix, part = FailingPrefixSearch(judge, *first), first[0]
        try:
            with self._budget.effort(_PREFIX_EFFORT + 3 * self._budget.steps):
                while True:
                    prefix.narrow()
                    # Another object may have gone wrong earlier.
                    cut = (self._cut(one, prefix.wrong) for one in parts if one is not part)
                    parts = [one for one in cut if one]
                    if (first := self._first_refuted(judge, parts)) is None:
                        break
                    prefix, part = FailingPrefixSearch(judge, *first), first[0]
            self._note(right=prefix.right)
        except LimitReached as stop:
            alone = len(parts) == 1 and parts[0] is part
            self._note(reason=str(stop), right=prefix.right if alone else None)
        self._note(wrong=prefix.wrong)
        self._explain(judge, prefix.refuted, part)

    def _cut(self, part: Part, position: int) -> Part:
        """The part before a position, with the operations that have failed by then."""
        failed = [one for one in part if one.outcome == "fail" and one.end < position]
        return sorted([*before(part, position, self._budget), *failed], key=attrgetter("call"))

    def _sequential(self, judge: Linearizer, parts: Sequence[Part]) -> None:
        """Sequential consistency of each object is necessary, but not enough for the whole."""
        if not _overlaps_itself(self._operations):
            with suppress(LimitReached), self._budget.effort(_PREFIX_EFFORT):
                if self._first_refuted(judge, parts) is None:
                    self._note(verdict=Verdict.HOLDS)
                    return
        judge, first = replace(judge, sequential=True), None
        if len(parts) > 1:
            with suppress(LimitReached), self._budget.effort(_PREFIX_EFFORT):
                first = self._first_refuted(judge, parts)
            judge = judge if first else replace(judge, model=self._model.whole())
        first = first or self._first_refuted(judge, [self._operations])
        self._note(verdict=Verdict.VIOLATED if first else Verdict.HOLDS)
        if first:
            self._explain(judge, first[1], first[0])

    def _explain(self, judge: Linearizer, refuted: NoLinearization, part: Part) -> None:
        told = NonLinearizableExplainer(judge, refuted, part)
        try:
            told.work()
        finally:
            calls = {one.call for one in (*told.core, *told.sources)}
            self._note(
                conflict=[one for one in self._operations if one.call in calls],
                minimal=told.minimal,
                why=[*told.reasons, *self._model.remarks(self._operations)],
            )
        history = self.found.history
        for one in self.found.conflict:
            try:
                self._model.require_type(one)
            except BadOperation as error:
                raise history.error(history.lines[one.end], str(error)) from None


def _overlaps_itself(operations: Part) -> bool:
    """True if equal times let two operations of one process overlap."""
    last: dict[Any, int] = {}
    for one in operations:
        if last.get(one.process, -1) > one.call:
            return True
        if one.answered != NEVER:
            last[one.process] = one.answered
    return False


def _unpair(one: Operation) -> None:
    """Move the key out of the values, as Jepsen's independent keys have it."""
    for value in (one.value, one.result) if one.answered != NEVER else (one.value,):
        if type(value) is not tuple or len(value) != 2 or value[0] != one.value[0]:
            problem = f"with --independent, a value is [key, value], not {shown(value)}"
            raise BadOperation(problem, answer=value is not one.value)
    one.key, one.value = one.value
    one.result = one.result and one.result[1]
