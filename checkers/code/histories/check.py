"""Checks a history: splits it into independent objects, decides each, and explains a "no"."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from itertools import chain, islice
from operator import attrgetter
from os import PathLike
from typing import Any

from quorate.support.errors import UsageError
from quorate.support.limits import INTERRUPTED, Limit, LimitReached, Stop
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.support.results import stopping_doubts, stopping_reason

from ...result import Verdict
from .deciding import FailingPrefixSearch, Linearizer, NoLinearization
from .explaining import ConflictSentences, NonLinearizableExplainer
from .fields import Fields
from .history import NEVER, History, Operation, before, with_positions
from .initial import initial_hint
from .isolation.choice import TRANSACTIONS, TransactionModel, judge_transactions, level_for
from .limits import HistoryBudget
from .models import MODELS, BadOperation, SequentialModel, SetModel
from .reading import File, read_history
from .recorder import Recorder
from .result import HistoryResult
from .signatures import AMOUNT, COUNT, ClientAnswers, lookalikes, mixed_types
from .values import named, shown

Part = Sequence[Operation]
Source = History | File | Iterable[File] | Iterable[Mapping[str, Any]]

_FIRST_EFFORT = 2_000_000
"""Steps for each object in the first round, so that a hard one does not hide a wrong one."""
_PREFIX_EFFORT = 50_000_000
_TIE_EFFORT = 200_000_000
"""Steps for the order of processes at equal times, unless the user has given a time limit."""


def check_history(
    history: Source | Recorder,
    model: str | type | SequentialModel | None = None,
    *,
    isolation: str | None = None,
    sequential: bool = False,
    initial: Any = None,
    independent: bool = False,
    order: str | None = None,
    drop_cut_line: bool = False,
    fields: Fields | None = None,
    time_limit: float | None = None,
    max_memory: int | None = None,
) -> HistoryResult:
    """Decide if a history is linearizable or, with `sequential`, sequentially consistent.

    The history is a recorder, a file, a list of the files of one run, or a list of events. The
    model is the name of a built-in one, a spec class, or a `SpecModel`. `initial` is the first
    value of a register or counter. With `independent`, each value is a pair of key and value.
    `order` and `drop_cut_line` are the command's options, and `fields={"key": "k"}` is its
    `--field key=k`. The limits are seconds, and bytes beyond those that the process has
    already. A history that has checked nothing, as when no operation was answered, is not decided.
    Raises UsageError for a wrong history.

    Transactions need no model. `isolation` names their level, such as `"serializable"`, and the
    result then also has `anomalies` and `satisfied`.

    A register, a queue or a growing set takes O(n log n) time if no value is written twice and no
    two events have the same time. Most other histories need a search, which can be exponential in
    the number of overlapping and open operations. With `sequential`, only the order of each process
    counts. Keys then depend on each other, so the check can be much slower.
    """
    chosen = model_of(model, initial)
    source = history.events if isinstance(history, Recorder) else history
    budget = HistoryBudget(time_limit, max_memory)
    found = judge_history(
        source,
        chosen,
        budget,
        isolation=isolation,
        sequential=sequential,
        independent=independent,
        order=order,
        drop_cut_line=drop_cut_line,
        fields=fields,
    )
    if found and (doubts := stopping_doubts(found.omissions, is_gate=False)):
        return replace(found, verdict=Verdict.INCONCLUSIVE, reason=stopping_reason(doubts))
    return found


def model_of(model: str | type | SequentialModel | None, initial: Any = None) -> SequentialModel:
    """The model for a name or a class, or that of transactions. Raises UsageError, SpecErrors."""
    model = model or TRANSACTIONS[0]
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
    source: Source,
    model: SequentialModel,
    budget: HistoryBudget,
    *,
    isolation: str | None = None,
    sequential: bool = False,
    independent: bool = False,
    order: str | None = None,
    drop_cut_line: bool = False,
    fields: Fields | None = None,
) -> HistoryResult:
    """Read and check a history within one budget. Raises UsageError."""
    began = time.perf_counter()
    level = level_for(model, isolation, is_plain=not (sequential or independent))
    history = source if isinstance(source, History) else History("history")
    undecided = HistoryResult(history, model.name, Verdict.INCONCLUSIVE, sequential)

    def read(items: Iterator[Any]) -> None:
        first = list(islice(items, 1))
        if not first:
            raise UsageError("the history has no events")
        actions = None if model.name in (*MODELS, *TRANSACTIONS) else model.names
        options: dict[str, Any] = {"order": order, "fields": fields, "actions": actions}
        if isinstance(first[0], str | PathLike):
            read_history([*first, *items], history, budget, drop_cut_line=drop_cut_line, **options)
        else:
            history.fill(enumerate(chain(first, items), 1), budget, **options)

    def judge(model: SequentialModel) -> HistoryResult:
        check = _LinearizabilityCheck(undecided, model, budget)
        search = partial(check.run, independent=independent)
        by_graph = level is not None and judge_transactions(
            history, model, level, budget, is_asked=isolation is not None, search=search
        )
        return by_graph if isinstance(by_graph, HistoryResult) else search()

    with model.running(budget):
        try:
            if not isinstance(source, History):
                read(iter([source] if isinstance(source, str | PathLike) else source))
        except LimitReached as stop:
            found = replace(undecided, reason=f"{stop} while reading")
        else:
            found = judge(model)
        found = replace(found, configurations=budget.configurations)
        # A history that was not read is that of our own run, whose first values are known.
        if found.conflict and history.reading and not budget.is_over:
            with suppress(KeyboardInterrupt):
                found = replace(found, hint=initial_hint(found, model, budget, judge))
    return replace(found, seconds=time.perf_counter() - began)


class _LinearizabilityCheck:
    """One check. `found` is true at any time, and improves."""

    def __init__(self, found: HistoryResult, model: SequentialModel, budget: HistoryBudget) -> None:
        self.found = found
        self._model = model
        self._budget = budget
        self._operations: Part = found.history.operations

    def run(self, *, independent: bool) -> HistoryResult:
        try:
            self._admit(independent)
            self._doubt_one_caller()
            parts = self._model.parts(self._operations)
            judge_model = self._model.whole() if parts is None else self._model
            judge = Linearizer(judge_model, self._budget)
            every = [self._operations] if parts is None else list(parts.values())
            if self.found.sequential:
                self._sequential(judge, every)
            else:
                (self._with_ties if self.found.history.listed else self._linear)(judge, every)
            if self.found:
                self._doubt_emptiness(judge_model)
        except LimitReached as stop:
            self._note(reason=Stop.of(stop))
        except KeyboardInterrupt:
            if self.found.verdict is not Verdict.VIOLATED:
                raise
            self._note(reason=INTERRUPTED)
        for doubt in self._model.doubts():
            self._doubt(doubt)
        return self.found

    def _note(self, **facts: Any) -> None:
        self.found = replace(self.found, **facts)

    def _take(self, operations: list[Operation]) -> None:
        self._operations = operations
        self._note(history=replace(self.found.history, operations=operations))

    def _each(self, step: Callable[[Operation], None]) -> None:
        """Take a step for each operation. A BadOperation becomes a UsageError with its line."""
        for one in self._budget.each(self._operations):
            try:
                step(one)
            except BadOperation as error:
                at = one.end if error.answer and one.end != NEVER else one.call
                raise self.found.history.error_at(at, str(error)) from None

    def _admit(self, independent: bool) -> None:
        model = self._model
        uncompared = dict[str, Operation]()
        if independent:
            self._take([replace(one) for one in self._budget.each(self._operations)])
            self._each(_unpair)
        answers = self._client_answers()
        reading = self.found.history.reading

        def admit_unusual(one: Operation) -> None:
            if answers.is_taken_for_done(one):
                uncompared.setdefault(one.f, one)
                one = replace(one, result=None)
            model.admit(one)

        if reading and "return" in reading.fields and "result" not in reading.fields:
            self._each(self._require_one_value)
        with model.admitting(self._operations):
            self._each(admit_unusual if answers.unusual else model.admit)
        self._note(unread=next(model.unread(self._budget.each(self._operations)), None))
        for one in uncompared.values():
            subject = f"the answer {shown(one.result)} of {named(one.f)}"
            where = self.found.history.where(one.end)
            self._doubt(OmissionKind.UNCOMPARED_ANSWER.of(f"{subject} in {where}"))
        keys = dict.fromkeys(map(attrgetter("key"), self._operations))
        for number, text in islice(lookalikes(keys), 1):
            self._doubt(OmissionKind.MIXED_TYPES.of(f"the keys {number} and {shown(text)}"))

    def _client_answers(self) -> ClientAnswers:
        """Read 0 and 1 as false and true where they can mean nothing else, and say so."""
        model = self._model
        history = self.found.history
        answers = ClientAnswers(self._operations, model.signatures, history.responses)
        if model.copies:
            answers.allow_old_values(self._operations, model.initial)
        if answers.bits:
            if reading := history.reading:
                remark = f"0 and 1 of {' and '.join(answers.bits)} as false and true"
                reading = replace(reading, remarks=[*reading.remarks, remark])
                self._note(history=replace(history, reading=reading))
            self._take(list(map(answers.with_truth, self._budget.each(self._operations))))
        return answers

    def _require_one_value(self, one: Operation) -> None:
        """A whole operation without a result has one field for its argument and its answer."""
        if self._model.signatures.get(one.f) == (AMOUNT, COUNT):
            advice = "--field value=NAME and --field result=NAME name their fields"
            raise BadOperation(f"{one.f} has an amount and answers a count: {advice}")

    def _first_refuted(
        self, judge: Linearizer, parts: Sequence[Part]
    ) -> tuple[Part, NoLinearization] | None:
        """Decide the parts, with more effort in each round. Raises LimitReached."""
        reached = {at: part[0].call for at, part in enumerate(parts) if part}
        waiting = list(reached)
        effort = _FIRST_EFFORT
        stopped = None
        while waiting:
            todo = waiting
            waiting = []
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
        try:
            with self._budget.effort(_PREFIX_EFFORT + 3 * self._budget.steps):
                while first is not None:
                    part = first[0]
                    prefix = FailingPrefixSearch(judge, *first)
                    prefix.narrow()
                    # Another object may have gone wrong earlier.
                    cut = (self._cut(one, prefix.wrong) for one in parts if one is not part)
                    parts = [one for one in cut if one]
                    first = self._first_refuted(judge, parts)
            self._note(right=prefix.right)
        except LimitReached as stop:
            alone = len(parts) == 1 and parts[0] is part
            self._note(reason=Stop.of(stop), right=prefix.right if alone else None)
        self._note(wrong=prefix.wrong)
        self._explain(judge, prefix.refuted, part)

    def _holds_as_listed(self, judge: Linearizer, parts: Sequence[Part]) -> bool | None:
        """True if it is linearizable with equal times in the order of their lines; None if hard."""
        if listed := self.found.history.listed:
            parts = [with_positions(one, listed, self._budget) for one in parts]
        with suppress(LimitReached), self._budget.effort(_PREFIX_EFFORT + 100 * len(listed)):
            return self._first_refuted(judge, parts) is None
        return None

    def _with_ties(self, judge: Linearizer, parts: Sequence[Part]) -> None:
        """Decide a history with equal times.

        The order of the lines demands too much, and the positions demand too little, since they
        let operations of one process overlap. Both are quick, and mostly one of them decides.
        """
        history = self.found.history
        if as_listed := self._holds_as_listed(judge, parts):
            self._note(verdict=Verdict.HOLDS, right=len(history.lines))
            return
        ties = list(_own_overlaps(self._operations))
        try:
            self._linear(judge, parts)
        finally:
            if not self.found and any(one.answered < (self.found.right or 0) for _, one in ties):
                self._note(right=None)
        if self.found and ties:
            self._in_own_order(replace(judge, own_order=True), parts, ties)
        if self.found and as_listed is False and not history.by_time:
            self._doubt(OmissionKind.EQUAL_TIMES.of())

    def _in_own_order(
        self, judge: Linearizer, parts: Sequence[Part], ties: Sequence[tuple[Operation, Operation]]
    ) -> None:
        """Search with the order of each process, which also binds objects to each other."""
        part_of = {one: at for at, part in enumerate(parts) for one in part}
        try:
            with self._budget.effort(math.inf if self._budget.has_deadline else _TIE_EFFORT):
                first = self._first_refuted(
                    judge, [one for one in parts if any(_own_overlaps(one))]
                )
                if first is None and any(part_of[one] != part_of[other] for one, other in ties):
                    judge = replace(judge, model=self._model.whole())
                    first = self._first_refuted(judge, [self._operations])
        except LimitReached:
            self._note(verdict=Verdict.INCONCLUSIVE, right=None)
            self._doubt(OmissionKind.OWN_ORDER.of())
            raise
        if first:
            self._note(verdict=Verdict.VIOLATED, right=None)
            self._explain(judge, first[1], first[0])
            self._note(why=["the operations of each process keep their order", *self.found.why])

    def _doubt_one_caller(self) -> None:
        """A model that is told the caller may judge wrongly if each file has named its own 0."""
        every = self._operations
        identity = self._model.identity
        is_one = self.found.history.files and len({one.process for one in every}) == 1
        if is_one and any(identity(one) != identity(replace(one, process=None)) for one in every):
            self._doubt(OmissionKind.SHARED_PROCESS.of(named(every[0].process)))

    def _doubt_emptiness(self, model: SequentialModel) -> None:
        """A pass says little if each answer is one that the initial state would give."""
        answered = [operation for operation in self._operations if operation.outcome == "ok"]
        for operation in self._budget.each(answered):
            outcomes = model.outcomes(model.initial, operation)
            if not any(model.fits(operation, result) for result, _ in outcomes):
                return
        has_values = any((x.value, x.result) != (None, None) for x in self._operations)
        if answered and self._model.copies and not has_values:
            self._doubt(OmissionKind.NO_VALUES.of())
        elif answered:  # The result has a doubt for a history without answers.
            self._doubt(Variant.NO_EFFECT_SEEN.of())

    def _doubt(self, doubt: Omission) -> None:
        history = self.found.history
        self._note(history=replace(history, omissions=[*history.omissions, doubt]))

    def _cut(self, part: Part, position: int) -> Part:
        """The part before a position, with the operations that have failed by then."""
        failed = [one for one in part if one.outcome == "fail" and one.end < position]
        return sorted([*before(part, position, self._budget), *failed], key=attrgetter("call"))

    def _sequential(self, judge: Linearizer, parts: Sequence[Part]) -> None:
        """Sequential consistency of each object is necessary, but not enough for the whole."""
        self.found.history.require_processes("sequential consistency")
        if self._holds_as_listed(judge, parts):
            self._note(verdict=Verdict.HOLDS)
            return
        judge = replace(judge, sequential=True)
        first = None
        if len(parts) > 1:
            with suppress(LimitReached), self._budget.effort(_PREFIX_EFFORT):
                first = self._first_refuted(judge, parts)
            judge = judge if first else replace(judge, model=self._model.whole())
        first = first or self._first_refuted(judge, [self._operations])
        self._note(verdict=Verdict.VIOLATED if first else Verdict.HOLDS)
        if first:
            self._explain(judge, first[1], first[0])

    def _explain(self, judge: Linearizer, refuted: NoLinearization, part: Part) -> None:
        has_ties = not judge.sequential and any(_own_overlaps(part))
        told = NonLinearizableExplainer(judge, refuted, part, has_ties=has_ties)
        try:
            told.work()
        finally:
            sentences = ConflictSentences(told, judge, self.found.history)
            calls = {one.call for one in told.listed}
            self._note(
                conflict=[one for one in self._operations if one.call in calls],
                minimal=told.minimal,
                why=[*sentences, *self._model.remarks(self._operations)],
                earlier=told.earlier,
                labels=sentences.labels,
            )
        history = self.found.history
        for one in self.found.conflict:
            try:
                self._model.require_type(one)
            except BadOperation as error:
                raise history.error_at(one.end, str(error)) from None
        if self._model.copies or isinstance(self._model, SetModel):
            is_table = bool(history.reading and "CSV" in history.reading.form)
            given = self.found.conflict, self._operations, self._model.initial
            for words in islice(mixed_types(*given, is_table=is_table), 1):
                self._doubt(OmissionKind.MIXED_TYPES.of(words))


def _own_overlaps(operations: Part) -> Iterator[tuple[Operation, Operation]]:
    """The operations that follow each other in a process, and whose positions overlap."""
    last: dict[Any, Operation] = {}
    for one in operations:
        if one.process in last and last[one.process].answered > one.call:
            yield last[one.process], one
        if one.answered != NEVER:
            last[one.process] = one


def _unpair(one: Operation) -> None:
    """Move the key out of the values, as Jepsen's independent keys have it."""
    for value in (one.value, one.result) if one.answered != NEVER else (one.value,):
        if type(value) is not tuple or len(value) != 2 or value[0] != one.value[0]:
            problem = f"with --independent, a value is [key, value], not {shown(value)}"
            raise BadOperation(problem, answer=value is not one.value)
    one.key, one.value = one.value
    one.result = one.result and one.result[1]
