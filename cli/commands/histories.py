"""`quorate histories`: checks that what clients saw is linearizable."""

from __future__ import annotations

import json as json_text
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Annotated, Any

import typer

from ...checkers.code.histories import Judgement
from ...checkers.code.histories.check import judge_history, model_of
from ...checkers.code.histories.history import ORDERS
from ...checkers.code.histories.limits import HistoryBudget
from ...checkers.code.histories.models import MODELS, SequentialModel
from ...checkers.result import Verdict
from ...support.errors import UsageError
from ...support.plurals import counted
from ...support.results import Status, gravest
from ...support.suggestions import unknown
from ...traces.display.fitting import Line
from ..terminal.detail import is_verbose
from ..terminal.options import (
    FlawOption,
    InstanceOption,
    JsonOption,
    MaxMemoryOption,
    SetOption,
    TimeLimitOption,
    output_option,
    text_option,
)
from ..terminal.outputs import JsonOutput, OutputTarget, stdout_is_ours
from ..terminal.screen import more, show, verdict, window
from ..terminal.status import guarded, say

EPILOG = (
    "Exit status: 0 linearizable, 1 not, 2 wrong input, 3 not decided. "
    "The limits hold for each file. The memory limit is at most 4G unless you give one."
)

_FILES = "JSON lines, EDN or Jepsen's log; - for stdin."
_MODEL = f"{', '.join(MODELS)}; or a spec, as path/to/file.py[:Class]."
_ORDER = "lines or time. Default: time, if every event has one and the lines are not in that order."
_STATUS = {
    Verdict.HOLDS: Status.HOLDS,
    Verdict.VIOLATED: Status.VIOLATED,
    Verdict.INCONCLUSIVE: Status.INCONCLUSIVE,
}


def _flag(name: str, text: str) -> Any:
    return typer.Option(name, help=text)


def _on_interrupt(json: str | None = None, **_: Any) -> None:
    JsonOutput(json).write({"verdict": "not decided", "limit": "interrupted", "histories": []})


@guarded(interrupted=_on_interrupt, doing="checking the histories")
def command(
    files: Annotated[list[str], typer.Argument(metavar="FILE...", help=_FILES)],
    model: Annotated[str, text_option("MODEL", _MODEL, "--model")],
    sequential: Annotated[bool, _flag("--sequential", "Check sequential consistency.")] = False,
    initial: Annotated[
        str | None, text_option("JSON", "First value of a register, key or counter.")
    ] = None,
    independent: Annotated[
        bool, _flag("--independent", "Each value is [key, value], as in Jepsen.")
    ] = False,
    order: Annotated[str | None, text_option("ORDER", _ORDER, "--order")] = None,
    drop_cut_line: Annotated[
        bool, _flag("--drop-cut-line", "Leave out a last line that is cut off.")
    ] = False,
    instance: InstanceOption = None,
    set_: SetOption = None,
    flaw: FlawOption = None,
    unlogged: Annotated[
        list[str] | None, text_option("ACTION", "Action of the spec that may happen unseen.")
    ] = None,
    time_limit: TimeLimitOption = None,
    max_memory: MaxMemoryOption = None,
    html: Annotated[
        str | None, output_option("Write a page with a bar for each operation.")
    ] = None,
    json: JsonOption = None,
) -> Status:
    """Check that the histories of a system's clients are linearizable."""
    data, page = JsonOutput(json), OutputTarget(html, "--html")
    _require_options(files, order, html, json)
    with stdout_is_ours():
        chosen = _model(model, _initial(initial), instance, set_, flaw, unlogged)
    quiet, statuses = data.on_stdout or page.on_stdout, list[Status]()
    documents, drawn = list[dict[str, Any]](), list[Any]()
    told: list[tuple[Status, list[Line]]] = []
    for file in files:
        try:
            found = judge_history(
                file,
                chosen,
                HistoryBudget(time_limit, max_memory, in_all=True),
                sequential=sequential,
                independent=independent,
                order=order,
                drop_cut_line=drop_cut_line,
            )
        except UsageError as error:
            say(f"error: {error}")
            statuses.append(Status.USAGE)
            documents.append({"file": file, "verdict": "error", "error": str(error)})
            continue
        statuses.append(_STATUS[found.verdict])
        documents.append(found.document())
        if page.wanted:
            from ...reports.histories import drawing

            drawn.append(drawing(found))
        told.append((statuses[-1], [_headline(found), *found.lines(window().width)]))
        del found  # before the next file is read
    if told and not quiet:
        show(_lines(told, documents, gravest(statuses)))
    if drawn:
        from ...reports.histories import render

        page.write_text(render(drawn))
    worst = statuses.index(gravest(statuses))
    data.write({"verdict": documents[worst]["verdict"], "histories": documents})
    return statuses[worst]


def _require_options(
    files: Sequence[str], order: str | None, html: str | None, json: str | None
) -> None:
    if order not in (None, *ORDERS):
        raise unknown("order", str(order), ORDERS)
    if html is not None and html == json:
        raise UsageError("--html and --json need different targets")
    for target in {html, json} - {None, "-"}:
        if Path(str(target)).resolve() in (Path(file).resolve() for file in files):
            raise UsageError(f"{target} is one of the histories, and would be overwritten")


def _initial(text: str | None) -> Any:
    try:
        return None if text in (None, "nil") else json_text.loads(str(text))
    except (ValueError, RecursionError):
        if str(text).lstrip().startswith(("[", "{", '"')):
            raise UsageError(
                f'--initial takes JSON, such as 0, "a" or [1, 2], not {text}'
            ) from None
        return text


def _model(
    name: str,
    initial: Any,
    instance: str | None,
    set_: list[str] | None,
    flaws: list[str] | None,
    unlogged: list[str] | None,
) -> SequentialModel:
    if name in MODELS:
        if instance or set_ or flaws or unlogged:
            raise UsageError(f"--instance, --set, --flaw and --unlogged are for specs, not {name}")
        return model_of(name, initial)
    from ..catalog.history_models import spec_model  # the language takes long to load

    return model_of(spec_model(name, instance, set_, flaws, unlogged or ()), initial)


def _headline(found: Judgement) -> Line:
    size = counted(len(found.history.operations), "operation")
    about = f"{found.history.name} ({found.model}, {size}, {found.seconds:.2f} s)"
    return verdict(found.word, _STATUS[found.verdict], about)


def _lines(
    told: Sequence[tuple[Status, list[Line]]], documents: Sequence[dict[str, Any]], status: Status
) -> Iterator[Line]:
    """One history in full. Of several, the counts, and the first that is wrong in full."""
    if len(documents) == 1:
        yield from told[0][1]
        return
    counts = Counter(one["verdict"].replace("error", "not read") for one in documents)
    yield verdict(", ".join(f"{n:,} {word}" for word, n in sorted(counts.items())), status)
    wrong = next((one for one in told if one[0] is Status.VIOLATED), None)
    for one in told:
        if is_verbose() or one is wrong or one[0] is not Status.VIOLATED:
            yield from one[1]
        else:
            yield one[1][0]
    if sum(one[0] is Status.VIOLATED for one in told) > 1:
        yield from more("the conflict in each history")
