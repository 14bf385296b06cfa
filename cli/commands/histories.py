"""`quorate histories`: checks that what clients saw is linearizable."""

from __future__ import annotations

import json as json_text
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, Any

import typer

from ...checkers.code.histories import HistoryResult
from ...checkers.code.histories.check import judge_history, model_of
from ...checkers.code.histories.fields import USUAL_NAMES, mapped_names
from ...checkers.code.histories.history import ORDERS
from ...checkers.code.histories.isolation.choice import TRANSACTIONS, level_for
from ...checkers.code.histories.isolation.levels import LEVELS
from ...checkers.code.histories.limits import HistoryBudget
from ...checkers.code.histories.models import MODELS, SequentialModel
from ...support.errors import UsageError
from ...support.omissions import INTERRUPTION, Omission, OmissionKind, within
from ...support.results import CommandResult, Status, gravest
from ...support.suggestions import unknown
from ...traces.display.fitting import Line
from ..terminal import options
from ..terminal.detail import is_verbose
from ..terminal.observer import say, stdout_is_ours
from ..terminal.outputs import JsonOutput, OutputTarget
from ..terminal.screen import more, present, verdict, window
from ..terminal.status import guarded

EPILOG = (
    "Exit status: 0 linearizable, 1 not, 2 wrong input, 3 not decided. "
    "The limits hold for each file. The memory limit is at most 4G unless you give one."
)

_FILES = "JSON, EDN, CSV or Jepsen's log, also in gzip; - for stdin."
_FIELD = f"Read a field in a role: {', '.join(USUAL_NAMES)}; or ignore. Repeatable."
_MODEL = f"{', '.join(MODELS)}; or a spec, as path/to/file.py[:Class]. Transactions need none."
_ISOLATION = f"Judge transactions at a level: {', '.join(LEVELS)}."
_CUT = "Leave out a last line that is cut off."
_ORDER = "lines or time. Default: time, if the events have times."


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


def _flag(name: str, text: str) -> Any:
    return typer.Option(name, help=text)


def _on_interrupt(json: str | None = None, **_: Any) -> None:
    document = {"verdict": "not decided", "limit": "interrupted", "histories": []}
    JsonOutput(json).write(document, [INTERRUPTION])


@guarded(interrupted=_on_interrupt, doing="checking the histories")
def command(
    files: Annotated[list[str], typer.Argument(metavar="FILE...", help=_FILES)],
    model: Annotated[str | None, options.text_option("MODEL", _MODEL, "--model")] = None,
    isolation: Annotated[str | None, options.text_option("LEVEL", _ISOLATION)] = None,
    sequential: Annotated[bool, _flag("--sequential", "Check sequential consistency.")] = False,
    initial: Annotated[
        str | None, options.text_option("JSON", "First value of a register, key or counter.")
    ] = None,
    independent: Annotated[
        bool, _flag("--independent", "Each value is [key, value], as in Jepsen.")
    ] = False,
    order: Annotated[str | None, options.text_option("ORDER", _ORDER, "--order")] = None,
    field: Annotated[list[str] | None, options.text_option("ROLE=NAME", _FIELD)] = None,
    one_run: Annotated[bool, _flag("--one-run", "The files are parts of one history.")] = False,
    drop_cut_line: Annotated[bool, _flag("--drop-cut-line", _CUT)] = False,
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
    data, page = JsonOutput(json), OutputTarget(html, "--html")
    _require_options(files, order, html, json)
    fields = _fields(field or ())
    with stdout_is_ours():
        chosen = _model(model or TRANSACTIONS[0], _initial(initial), instance, set_, flaw, unlogged)
    level_for(chosen, isolation, is_plain=not (sequential or independent))
    judged, drawn = list[JudgedHistory](), list[Any]()
    for run in [files] if one_run else [[one] for one in files]:
        try:
            found = judge_history(
                run,
                chosen,
                HistoryBudget(time_limit, max_memory, in_all=True),
                isolation=isolation,
                sequential=sequential,
                independent=independent,
                order=order,
                drop_cut_line=drop_cut_line,
                fields=fields,
            )
        except UsageError as error:
            say(f"error: {error}")
            judged.append(_unread(" + ".join(run), error))
            continue
        if page.wanted:
            from ...reports.histories import drawing

            drawn.append(drawing(found))
        judged.append(_kept(found))
        del found  # before the next file is read
    result = _result(judged)
    if any(one.about for one in judged) and not (data.on_stdout or page.on_stdout):
        present(result, _details)
    if drawn:
        from ...reports.histories import render

        page.write_text(render(drawn, omissions=result.omissions))
    word = next(one.word for one in judged if one.status is result.status)
    data.write({"verdict": word, "histories": [one.document for one in judged]}, result.omissions)
    return result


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


def _fields(given: Sequence[str]) -> dict[str, list[str]]:
    found: dict[str, list[str]] = {}
    for one in given:
        role, _, names = one.partition("=")
        if not names:
            raise UsageError(f"--field takes ROLE=NAME, such as key=k, not {one}")
        found.setdefault(role, []).extend(names.split(","))
    return mapped_names(found)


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
    if name in MODELS or name in TRANSACTIONS:
        if instance or set_ or flaws or unlogged:
            raise UsageError(f"--instance, --set, --flaw and --unlogged are for specs, not {name}")
        return model_of(name, initial)
    from ...api.catalog.history_models import spec_model  # the language takes long to load

    return model_of(spec_model(name, instance, set_, flaws, unlogged or ()), initial)


def _unread(name: str, error: UsageError) -> JudgedHistory:
    return JudgedHistory(name, {"file": name, "verdict": "error", "error": str(error)})


def _kept(found: HistoryResult) -> JudgedHistory:
    name, status, lines = found.history.name, found.verdict.status, [*found.lines(window().width)]
    about = f"{name} ({found.covered})"
    processes = frozenset(one.process for one in found.history.operations)
    return JudgedHistory(
        name, found.document(), found.word, status, about, found.omissions, lines, processes
    )


def _result(judged: Sequence[JudgedHistory]) -> CommandResult[Sequence[JudgedHistory]]:
    """The verdict of one history, or the counts of several."""
    covered = "; ".join(one.about for one in judged if one.about)
    if len(judged) == 1:
        (one,) = judged
        return CommandResult(one.status, one.word, one.about, judged, covered, one.omissions)
    counts = Counter(one.word if one.about else "not read" for one in judged)
    outcome = ", ".join(f"{n:,} {word}" for word, n in sorted(counts.items()))
    omissions = tuple(each for one in judged for each in within(one.name, one.omissions))
    every = [one.processes for one in judged]
    if all(every) and len(frozenset().union(*every)) == sum(map(len, every)):
        omissions += (OmissionKind.SEPARATE_FILES.of(),)
    status = gravest([one.status for one in judged])
    return CommandResult(status, outcome, "", judged, covered, omissions)


def _details(judged: Sequence[JudgedHistory]) -> Iterator[Line]:
    """Each history in full, but of the wrong ones only the first."""
    wrong = [one for one in judged if one.status is Status.VIOLATED]
    for one in (one for one in judged if one.about):
        yield from [verdict(one.word, one.status, one.about)] * (len(judged) > 1)
        if is_verbose() or one.status is not Status.VIOLATED or one is wrong[0]:
            yield from one.lines
    yield from more("the conflict in each history") if wrong[1:] else ()
