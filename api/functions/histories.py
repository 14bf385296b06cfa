"""The function behind `quorate histories`."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import chain, islice
from typing import Any

from quorate.checkers.code.histories import HistoryResult, Recorder
from quorate.checkers.code.histories.check import Source, judge_history, model_of
from quorate.checkers.code.histories.fields import Fields, mapped_names
from quorate.checkers.code.histories.history import NEVER, ORDERS, History, Operation
from quorate.checkers.code.histories.isolation.choice import TRANSACTIONS, level_for
from quorate.checkers.code.histories.limits import HistoryBudget
from quorate.checkers.code.histories.models import MODELS, SequentialModel
from quorate.support.errors import UsageError
from quorate.support.omissions import Omission, OmissionKind, within
from quorate.support.results import CommandResult, Status, gravest
from quorate.support.suggestions import unknown

from .. import arguments
from ..accepted_doubts import Acceptances
from ..arguments import Parameters, SpecLike
from ..calls import api_function
from ..figures import Figure
from ..observer import doing, notify, running_user_code
from ..progress import ProgressCallback
from ..results import Result

HistoryLike = Source | Recorder | Iterable[Operation]
"""A file or several, a recorder, or a list of events or of operations."""


@dataclass(frozen=True)
class JudgedHistory:
    """The part of a judgement that is kept for the output: a history may fill the memory."""

    name: str
    document: dict[str, Any]
    word: str = "error"
    status: Status = Status.USAGE
    about: str = ""
    omissions: tuple[Omission, ...] = ()
    lines: Sequence[str] = ()
    processes: frozenset[Any] = frozenset()
    found: HistoryResult | None = field(default=None, repr=False)
    """The whole judgement, if this is the only history."""
    error: str = ""
    """The reason why the file could not be judged."""


class JudgedHistories(Result[Sequence[JudgedHistory]]):
    """The result of `histories`."""

    _undecided = "not decided"

    def _document(self) -> dict[str, Any]:
        status = gravest([history.status for history in self.evidence])
        word = next(history.word for history in self.evidence if history.status is status)
        return {"verdict": word, "histories": [history.document for history in self.evidence]}

    def _figures(self) -> Iterator[Figure]:
        from quorate.reports.histories import drawing

        first = self.evidence[0]
        if first.found is not None:
            page = history_page([(first.found.history.name, drawing(first.found))], self)
            yield Figure(first.name, list(first.found.lines()), page)
            return
        lines = [
            f"{judged.name}: {judged.word}: {judged.error or judged.about}"
            for judged in self.evidence
        ]
        yield Figure("Histories", lines)


@api_function
def histories(
    history: HistoryLike,
    model: SpecLike | SequentialModel | None = None,
    parameters: Parameters | None = None,
    *,
    isolation: str | None = None,
    sequential: bool = False,
    initial: object = None,
    independent: bool = False,
    order: str | None = None,
    fields: Fields | None = None,
    one_run: bool = False,
    drop_cut_line: bool = False,
    instance: str | None = None,
    flaws: Iterable[str] | None = None,
    unlogged: Iterable[str] | None = None,
    time_limit: float | None = None,
    max_memory: int | None = None,
    whole_process: bool = False,
    on_judged: Callable[[HistoryResult], object] | None = None,
    progress: ProgressCallback | None = None,
) -> Result[Sequence[JudgedHistory]]:
    """Check that histories are linearizable or isolated, as `quorate histories` does.

    The history is a file, a list of files, a recorder, or a list of events or of operations. A
    file that cannot be judged makes the status `Status.USAGE`, and the others are still judged.
    `max_memory` is in bytes beyond those in use, or with `whole_process` includes them.
    `on_judged` gets the whole judgement of each file: of several, the result keeps only summaries.
    """
    arguments.require_whole(max_memory=max_memory)
    arguments.require_seconds(time_limit=time_limit)
    if order not in (None, *ORDERS):
        raise unknown("order", str(order), ORDERS)
    if not isinstance(fields, Mapping | None):
        raise arguments.refusal("fields", fields, 'names by role, such as {"key": "k"}')
    fields = mapped_names(fields)
    with running_user_code():
        named, acceptances = _model(
            model or TRANSACTIONS[0],
            instance=instance,
            assignments=arguments.assignments_of(parameters),
            flaws=arguments.names_of("flaws", flaws),
            unlogged=arguments.names_of("unlogged", unlogged),
        )
        chosen = model_of(named, initial)
    level_for(chosen, isolation, is_plain=not (sequential or independent))
    runs = _runs(history, one_run=one_run)

    def judged(files: str | None, source: Source) -> JudgedHistory:
        budget = HistoryBudget(time_limit, max_memory, in_all=whole_process)
        try:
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
        except UsageError as error:
            if files is None:
                raise
            notify(f"error: {error}")
            document = {"file": files, "verdict": "error", "error": str(error)}
            return JudgedHistory(files, document, error=str(error))
        if on_judged is not None:
            on_judged(found)
        return _summary(found, is_alone=len(runs) == 1)

    with doing("checking the histories"):
        verdict = _verdict([judged(files, source) for files, source in runs])
        return JudgedHistories.of(verdict, acceptances)


def history_page(drawings: Iterable[tuple[str, dict[str, Any]]], result: Result[Any]) -> str:
    """The HTML page of a result, given the name and the drawing of each history."""
    from quorate.reports.histories import render, under_result

    shown = [
        under_result(drawn, name, result) if result.is_stopped_by_doubts else drawn
        for name, drawn in drawings
    ]
    return render(shown, omissions=result.omissions)


def _model(
    model: SpecLike | SequentialModel,
    *,
    instance: str | None,
    assignments: Sequence[str],
    flaws: Sequence[str],
    unlogged: Sequence[str],
) -> tuple[SequentialModel | str, Acceptances]:
    if not isinstance(model, SequentialModel):
        model = arguments.model_name(model)
        if model not in (*MODELS, *TRANSACTIONS):
            from ..catalog.history_models import spec_model  # the language takes long to load

            found, spec, settings = spec_model(model, instance, assignments, flaws, unlogged)
            return found, Acceptances.of_check(spec, settings)
    if instance or assignments or flaws or unlogged:
        name = model if isinstance(model, str) else "a model object"
        raise UsageError(f"--instance, --set, --flaw and --unlogged are for specs, not {name}")
    if not isinstance(model, str):
        from quorate.checkers.code.histories.specs import SpecModel

        if isinstance(model, SpecModel):
            return model, Acceptances(arguments.model_of(model.spec))
    return model, Acceptances()


def _runs(history: HistoryLike, *, one_run: bool) -> list[tuple[str | None, Source]]:
    """The histories to judge, each after the names of its files if it has any."""
    if isinstance(history, History):
        return [(None, history)]
    if isinstance(history, Recorder):
        return [(None, history.events)]
    if isinstance(history, str | os.PathLike):
        history = [history]
    if not isinstance(history, Iterable) or isinstance(history, Mapping):
        raise arguments.refusal("history", history, "files, a Recorder, events or operations")
    rest = iter(history)
    first = list(islice(rest, 1))
    items: Iterable[Any] = chain(first, rest)
    match first:
        case [Operation()]:
            return [(None, _events_of(items))]
        case [str() | os.PathLike()]:
            files = [_file_name(item) for item in items]
            return [(" + ".join(files), files)] if one_run else [(file, [file]) for file in files]
    return [(None, items)]


def _file_name(file: object) -> str:
    if not isinstance(file, str | os.PathLike):
        raise arguments.refusal("an item among the files", file, "a path")
    return os.fsdecode(file)


def _events_of(operations: Iterable[object]) -> list[dict[str, Any]]:
    """The calls and ends of operations, by position. Those at one position overlap."""
    calls = []
    ends = []
    for operation in operations:
        if not isinstance(operation, Operation):
            raise arguments.refusal("an item among the operations", operation, "an Operation")
        is_open = operation.outcome == "open"
        if is_open != (operation.end == NEVER) or operation.end < operation.call:
            raise UsageError(f"{operation} needs an outcome and an end after its call, or neither")
        event = {"process": operation.process, "f": operation.f, "key": operation.key}
        calls.append((operation.call, event | {"type": "invoke", "value": operation.value}))
        if not is_open:
            value = operation.result if operation.outcome == "ok" else operation.value
            ends.append((operation.end, event | {"type": operation.outcome, "value": value}))
    return [event for _, event in sorted(calls + ends, key=lambda placed: placed[0])]


def _summary(found: HistoryResult, *, is_alone: bool) -> JudgedHistory:
    return JudgedHistory(
        name=found.history.name,
        document=found.document(),
        word=found.word,
        status=found.verdict.status,
        about=f"{found.history.name} ({found.covered})",
        omissions=found.omissions,
        lines=list(found.lines()),
        processes=frozenset(operation.process for operation in found.history.operations),
        found=found if is_alone else None,
    )


def _verdict(judged: Sequence[JudgedHistory]) -> CommandResult[Sequence[JudgedHistory]]:
    """The verdict of one history, or the counts of several."""
    if len(judged) == 1:
        outcome = judged[0].word
        reason = judged[0].about
        omissions = judged[0].omissions
    else:
        counts = Counter("not read" if history.error else history.word for history in judged)
        outcome = ", ".join(f"{count:,} {word}" for word, count in sorted(counts.items()))
        reason = ""
        omissions = tuple(_omissions(judged))
    return CommandResult(
        status=gravest([history.status for history in judged]),
        outcome=outcome,
        reason=reason,
        evidence=judged,
        covered="; ".join(history.about for history in judged if not history.error),
        omissions=omissions,
    )


def _omissions(judged: Sequence[JudgedHistory]) -> Iterable[Omission]:
    """The omissions of several files, and a doubt if they may be parts of one history."""
    for history in judged:
        yield from within(history.name, history.omissions)
    processes = [history.processes for history in judged]
    are_disjoint = len(frozenset().union(*processes)) == sum(map(len, processes))
    if all(processes) and are_disjoint:
        yield OmissionKind.SEPARATE_FILES.of()
