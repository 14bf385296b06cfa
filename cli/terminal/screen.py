"""Prints the result of a command: the verdict first, then what the window has room for."""

from __future__ import annotations

import contextlib
import os
import shlex
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby
from typing import IO, TYPE_CHECKING, Any, TypeVar

from rich.cells import cell_len
from rich.text import Text

from quorate.support.omissions import Cause, Omission, doubt_lines, limits_among
from quorate.support.omissions.lists import limits_by_cause, notices
from quorate.support.plurals import counted
from quorate.support.results import CommandResult, Status
from quorate.support.system import has_unix_shell, shell_word
from quorate.traces.display.fitting import Line, TextSizeLimit, all_wrapped, shortened
from quorate.traces.display.lines import has_colour, write_plainly

from .detail import is_quiet, is_verbose
from .outputs import JsonOutput
from .stages import end
from .status import tolerating_closed_output

if TYPE_CHECKING:
    from quorate.api.results import Result

ScreenSection = Line | Callable[[TextSizeLimit], Iterable[Line]]
"""A piece of a result. A function gets the room that the other pieces leave."""

E = TypeVar("E")

_USUAL = TextSizeLimit(100, 40)  # of a file or a pipe
_SMALLEST = TextSizeLimit(40, 20)
_LEAST_LINES = 8  # lines
_COLOURS = {Status.HOLDS: "green", Status.VIOLATED: "red", Status.INCONCLUSIVE: "yellow"}
_STYLES = {Cause.GUESSED: "bold yellow", Cause.NEVER_REACHED: "yellow", Cause.OUT_OF_TIME: "yellow"}


@dataclass(frozen=True)
class NotChecked:
    """The place for what a result has not checked: all of it under `-v`, and else a few notices.

    Every result gets one with all its omissions. Details have their own if they show some of those
    in other words.
    """

    omissions: Sequence[Omission] = ()

    def __call__(self, _room: TextSizeLimit | None = None) -> Iterator[Line]:
        """Yield the whole list."""
        rows = limits_by_cause(self.omissions, advice=True)
        for scope, own in groupby(rows, key=lambda row: row[0]):
            yield Text(f"not checked for {scope}" if scope else "not checked", style="bold")
            for _, cause, text in own:
                yield Text.assemble("  ", (f"[{cause}]", _STYLES.get(cause, "dim")), f" {text}")


class _Hint(Text):
    """The line that says what `-v` adds."""


def publish(
    result: CommandResult[E],
    output: JsonOutput,
    details: Callable[[E], Iterable[ScreenSection]],
    document: Callable[[E], dict[str, Any]],
    *,
    whole: bool = False,
) -> CommandResult[E]:
    """Render a result for the terminal and for `--json`, and return it."""
    if not output.on_stdout:
        present(result, details, whole=whole)
    output.write(document(result.evidence), result.omissions)
    return result


def show(
    result: Result[E],
    output: JsonOutput,
    details: Callable[[E], Iterable[ScreenSection]],
    *,
    whole: bool = False,
) -> Result[E]:
    """Render a function's result for the terminal and for `--json`, and return it."""
    if not output.on_stdout:
        present(result, details, whole=whole)
    output.write_result(result)
    return result


def present(
    result: CommandResult[E],
    details: Callable[[E], Iterable[ScreenSection]],
    file: IO[str] | None = None,
    *,
    whole: bool = False,
    closing: Iterable[Line] = (),
) -> None:
    """Print the verdict, the doubts, and the details; under `-q` one line, without details.

    Details that would scroll are shortened, except under `-v` or with `whole`. Doubts never are.
    The `closing` lines come last.
    """
    file = file or sys.stdout
    first = verdict(result.outcome, result.status, result.reason)
    shown = [doubt for doubt in result.doubts if is_verbose() or not doubt.accepted]
    if shown and result.status is Status.HOLDS:
        first.stylize("yellow", 0, len(result.outcome))
    doubts = [Text(line, "yellow") for line in doubt_lines(shown, advice=not is_quiet())]
    if not is_verbose() and result.status is Status.HOLDS:
        doubts += _accepted(result.doubts)
    if is_quiet():
        if doubts:
            first.remove_suffix(".")
        lines = [Text(" ").join(Text("; ").join([first, *doubts]).split("\n"))]
    else:
        parts = [*_with_limits(list(details(result.evidence)), result), *closing]
        if is_verbose() and (files := getattr(result, "tested_files", ())):
            parts.insert(0, f"files tested: {', '.join(files)}")
        advice = [Text(line, no_wrap=True) for line in result.advice.splitlines()]
        lines = _laid_out(
            [first, *doubts, *advice, *[Text()] * bool(advice)], parts, file, whole=whole
        )
    end()
    with tolerating_closed_output():
        if has_colour(file):
            from quorate.traces.display.render import console_for, print_lines

            print_lines(lines, console_for(file))
        else:
            write_plainly(lines, file)


def _accepted(doubts: Sequence[Omission]) -> Iterator[Text]:
    """One line for the doubts that a manifest accepts, since the pass rests on that."""
    if kinds := dict.fromkeys(doubt.kind.name.lower() for doubt in doubts if doubt.accepted):
        yield Text(f"{counted(len(kinds), 'accepted doubt')}: {', '.join(kinds)}", "dim")


def _with_limits(parts: list[ScreenSection], result: CommandResult[Any]) -> list[ScreenSection]:
    """The details with the lines on what was not checked, and with one hint at `-v`."""
    hints = [part for part in parts[-1:] if isinstance(part, _Hint)]
    parts = parts[: len(parts) - len(hints)]
    if not any(isinstance(part, NotChecked) for part in parts):
        parts.append(NotChecked(result.omissions))
    has_failed = result.status not in (Status.HOLDS, Status.INCONCLUSIVE)
    lines: list[ScreenSection] = []
    for part in parts:
        if not isinstance(part, NotChecked):
            lines.append(part)
        elif is_verbose():
            lines += part()
        else:
            lines += notices(part.omissions, has_failed=has_failed)
    if limits_among(result.omissions) and not (hints or has_failed or is_verbose()):
        subject = "a pass" if result.status is Status.HOLDS else "this result"
        hints.append(_Hint(f"-v lists what {subject} does not cover", style="dim"))
    return [*lines, *hints]


def _laid_out(
    head: list[Text], parts: list[ScreenSection], file: IO[str], *, whole: bool
) -> list[Text]:
    width, height, strict = window(file)
    head = all_wrapped(head, width)
    height = max(height - len(head) - 1, _LEAST_LINES)  # the prompt takes a line
    height = sys.maxsize if is_verbose() else height
    fixed = [all_wrapped([part], width) if isinstance(part, Line) else [] for part in parts]
    free = height - sum(map(len, fixed))
    lines = []
    for part, found in zip(parts, fixed, strict=True):
        if not isinstance(part, Line):
            found += all_wrapped(part(TextSizeLimit(width, max(free, _LEAST_LINES), strict)), width)
            free -= len(found)
        lines += found
    return head + (shortened(lines, height) if strict and not whole else lines)


def window(file: IO[str] | None = None) -> TextSizeLimit:
    """The size of the window: from COLUMNS and LINES, else from the terminal."""
    columns = lines = 0
    with contextlib.suppress(OSError, ValueError):
        columns, lines = os.get_terminal_size((file or sys.stdout).fileno())
    columns = _variable("COLUMNS") or columns
    lines = _variable("LINES") or lines
    width = columns or _USUAL.width
    height = lines or _USUAL.height
    # Nothing is cut out of a log: its reader cannot run the command again with -v.
    return TextSizeLimit(max(width, _SMALLEST.width), max(height, _SMALLEST.height), bool(lines))


def _variable(name: str) -> int:
    text = os.environ.get(name, "")
    return int(text) if text.isdecimal() and len(text) < 9 else 0


def verdict(word: str, status: Status, reason: str = "") -> Text:
    """The first line of a result, in the colour of an exit status."""
    style = f"bold {_COLOURS.get(status, 'magenta')}"
    first, newline, more = reason.partition("\n")
    continued = f": {first}" if first else ""
    return Text.assemble((word, style), continued, (newline + more, "bold yellow"))


def heading(text: str) -> Text:
    """The first line of a section, after an empty one."""
    return Text(f"\n{text}", style="bold")


def more(what: str) -> Iterator[Text]:
    """The line that says what `-v` adds; none under `-v`."""
    if not is_verbose():
        yield _Hint(f"-v shows {what}", style="dim")


def to_copy(label: str, command: str) -> Text:
    """A labelled command. One that is too long is continued as shells read it."""
    if not has_unix_shell():
        return Text(" ".join([label, *map(shell_word, shlex.split(command))]), no_wrap=True)
    width = window().width
    line = f"{label} {command}"
    if cell_len(line) <= width:
        return Text(line, no_wrap=True)
    words: list[str] = []
    for word in map(shlex.quote, shlex.split(command)):
        is_value = words and words[-1].startswith("--") and " " not in words[-1]
        words += [f"{words.pop()} {word}" if is_value and not word.startswith("--") else word]
    lines = [label]
    for word in words:
        if cell_len(f"{lines[-1]} {word} \\") > width:
            lines[-1:] = f"{lines[-1]} \\", " " * (len(label) - len(label.lstrip()) + 1)
        lines[-1] += f" {word}"
    return Text("\n".join(lines), no_wrap=True)
