"""`quorate histories`: checks that what clients saw is linearizable."""

from __future__ import annotations

import json as json_text
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Annotated, Any

import typer

from quorate.api.functions.histories import JudgedHistory, histories, history_page
from quorate.checkers.code.histories import HistoryResult
from quorate.checkers.code.histories.fields import USUAL_NAMES
from quorate.checkers.code.histories.isolation.levels import LEVELS
from quorate.checkers.code.histories.models import MODELS
from quorate.support.errors import UsageError
from quorate.support.omissions import INTERRUPTION
from quorate.support.outputs import forms
from quorate.support.results import CommandResult, Status
from quorate.traces.display.fitting import Line

from ..terminal import options
from ..terminal.detail import is_verbose
from ..terminal.outputs import JsonOutput, OutputTarget
from ..terminal.screen import more, present, verdict, window
from ..terminal.status import guarded

EPILOG = (
    "Exit status: 0 linearizable, 1 not, 2 wrong input, 3 not decided, or nothing was "
    "checked. The limits hold for each file. The memory limit is at most 4G unless you give one."
)

_FILES = "JSON, EDN, CSV or Jepsen's log, also in gzip or zstd; - for stdin."
_FIELD = f"Read a field in a role: {', '.join(USUAL_NAMES)}; or ignore. Repeatable."
_MODEL = f"{', '.join(MODELS)}; or a spec, as path/to/file.py[:Class]. Transactions need none."
_ISOLATION = f"Judge transactions at a level: {', '.join(LEVELS)}."
_SEQUENTIAL = "Check sequential consistency."
_INDEPENDENT = "Each value is [key, value], as in Jepsen."
_ONE_RUN = "The files are parts of one history."
_CUT = "Leave out a last line that is cut off."
_ORDER = "lines or time. Default: time, if the events have times."


def _on_interrupt(json: str | None = None, **_: Any) -> None:
    document = {"verdict": "not decided", "limit": "interrupted", "histories": []}
    JsonOutput(json).write(document, [INTERRUPTION])


@guarded(interrupted=_on_interrupt, doing="checking the histories")
def command(
    files: Annotated[list[str], typer.Argument(metavar="FILE...", help=_FILES)],
    model: Annotated[str | None, options.text_option("MODEL", _MODEL, "--model")] = None,
    isolation: Annotated[str | None, options.text_option("LEVEL", _ISOLATION)] = None,
    sequential: Annotated[bool, typer.Option("--sequential", help=_SEQUENTIAL)] = False,
    initial: Annotated[
        str | None, options.text_option("JSON", "First value of a register, key or counter.")
    ] = None,
    independent: Annotated[bool, typer.Option("--independent", help=_INDEPENDENT)] = False,
    order: Annotated[str | None, options.text_option("ORDER", _ORDER, "--order")] = None,
    field: Annotated[list[str] | None, options.text_option("ROLE=NAME", _FIELD)] = None,
    one_run: Annotated[bool, typer.Option("--one-run", help=_ONE_RUN)] = False,
    drop_cut_line: Annotated[bool, typer.Option("--drop-cut-line", help=_CUT)] = False,
    instance: options.InstanceOption = None,
    set_: options.SetOption = None,
    flaw: options.FlawOption = None,
    unlogged: Annotated[
        list[str] | None,
        options.text_option("ACTION", "Action of the spec that may happen unseen."),
    ] = None,
    time_limit: options.TimeLimitOption = None,
    max_memory: options.MaxMemoryOption = None,
    html: Annotated[
        str | None, options.output_option("Write a page with a bar for each operation.")
    ] = None,
    json: options.JsonOption = None,
) -> CommandResult[Sequence[JudgedHistory]]:
    """Check that what clients saw is linearizable, or that transactions are isolated."""
    _require_outputs(files, html, json)
    data = JsonOutput(json)
    page = OutputTarget(html, "--html", forms.PAGE)
    texts: list[list[str]] = []
    drawings: list[Any] = []

    def draw(found: HistoryResult) -> None:
        texts.append(list(found.lines(window().width)))
        if page.wanted:
            from quorate.reports.histories import drawing

            drawings.append((found.history.name, drawing(found)))

    result = histories(
        files,
        model,
        set_,
        isolation=isolation,
        sequential=sequential,
        initial=_initial(initial),
        independent=independent,
        order=order,
        fields=_fields(field or ()),
        one_run=one_run,
        drop_cut_line=drop_cut_line,
        instance=instance,
        flaws=flaw,
        unlogged=unlogged,
        time_limit=time_limit,
        max_memory=max_memory,
        whole_process=True,
        on_judged=draw,
    )
    if texts and not (data.on_stdout or page.on_stdout):
        present(result, lambda judged: _details(judged, texts))
    if drawings:
        page.write_text(history_page(drawings, result))
    data.write_result(result)
    return result


def _require_outputs(files: Sequence[str], html: str | None, json: str | None) -> None:
    if html is not None and html == json:
        raise UsageError("--html and --json need different targets")
    for target in {html, json} - {None, "-"}:
        if Path(str(target)).resolve() in (Path(file).resolve() for file in files):
            raise UsageError(f"{target} is one of the histories, and would be overwritten")


def _fields(given: Sequence[str]) -> dict[str, list[str]]:
    found: dict[str, list[str]] = {}
    for text in given:
        role, _, names = text.partition("=")
        if not names:
            raise UsageError(f"--field takes ROLE=NAME, such as key=k, not {text}")
        found.setdefault(role, []).extend(names.split(","))
    return found


def _initial(text: str | None) -> Any:
    try:
        return None if text in (None, "nil") else json_text.loads(str(text))
    except (ValueError, RecursionError):
        if str(text).lstrip().startswith(("[", "{", '"')):
            raise UsageError(
                f'--initial takes JSON, such as 0, "a" or [1, 2], not {text}'
            ) from None
        return text


def _details(judged: Sequence[JudgedHistory], texts: Sequence[list[str]]) -> Iterator[Line]:
    """The text of each history that was read, but of the wrong ones only the first."""
    read = [history for history in judged if not history.error]
    wrong = [history for history in read if history.status is Status.VIOLATED]
    for history, lines in zip(read, texts, strict=True):
        if len(judged) > 1:
            yield verdict(history.word, history.status, history.about)
        if is_verbose() or history.status is not Status.VIOLATED or history is wrong[0]:
            yield from lines
    if len(wrong) > 1:
        yield from more("the conflict in each history")
