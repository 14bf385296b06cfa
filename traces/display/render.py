"""Renders traces for the terminal: each step's participants and changes."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterator, Mapping
from io import StringIO
from itertools import pairwise
from typing import IO

from rich.console import Console, ConsoleOptions, RenderableType
from rich.segment import Segment
from rich.text import Text

from ...language.base.escaping import plain
from ...language.base.plurals import counted
from ...language.ir.nodes import Kind
from ...language.values.tuples import Row
from ..formatting import move_text, show, show_briefly, step_text
from ..replaying.compare import Difference, state_differences
from ..trace import Trace
from .events import Event, Participants, events_of, lanes

OLD, NEW, STEP, FAINT, BAD = "red", "green", "bold cyan", "dim", "bold red"

MOST_STEPS = 200
"""Steps that are all printed. Of a longer trace, the start, the end and the loop's start are."""
_AROUND = 25  # steps


class _Console(Console):
    """A console that raises on a broken pipe, where rich would exit."""

    def on_broken_pipe(self) -> None:
        raise  # called where the error is handled: it goes on

    def render(
        self, renderable: RenderableType, options: ConsoleOptions | None = None
    ) -> Iterator[Segment]:
        """Pieces of text with their style; of users' text, nothing but text."""
        for text, style, control in super().render(renderable, options):
            yield Segment(text if control else plain(text), style, control)


def console_for(file: IO[str]) -> Console:
    """A console that writes no control codes unless to a terminal, and none with NO_COLOR."""
    colour = file.isatty() and not os.environ.get("NO_COLOR")
    return _Console(
        file=file,
        color_system="auto" if colour else None,
        force_terminal=colour,
        highlight=False,
        markup=False,
        emoji=False,
        soft_wrap=True,
    )


def render(
    trace: Trace,
    console: Console,
    *,
    participants: Participants | None = None,
    full: bool = False,
    printed: Mapping[int, list[str]] | None = None,
) -> None:
    """Print a trace: header, steps, diagram, claim. `full` shows every step and variable.

    `printed` has the spec's own output by step.
    """
    unicode = (console.encoding or "").lower().startswith("utf")
    for line in (
        *_header(trace),
        *_steps(trace, full, printed or {}),
        *_diagram(trace, participants, full),
    ):
        if not unicode:
            line = _ascii(line)
        console.print(line, soft_wrap=True)


def render_text(
    trace: Trace, *, participants: Participants | None = None, full: bool = False
) -> str:
    """The trace as plain text."""
    return _text(lambda console: render(trace, console, participants=participants, full=full))


def diagram_text(trace: Trace) -> str:
    """Draw a trace as a plain-text sequence diagram."""
    return _text(lambda console: console.print(*_diagram(trace, None, False), sep="\n"))


def _text(draw: Callable[[Console], None]) -> str:
    out = StringIO()
    draw(_Console(file=out, color_system=None, force_terminal=False, markup=False, width=1000))
    return "".join(line.rstrip() + "\n" for line in out.getvalue().splitlines())


def _header(trace: Trace) -> Iterator[Text]:
    meta = trace.meta
    title = Text(meta.model or "trace", style="bold")
    if meta.instance:
        title.append(f" {meta.instance}", style="bold")
    settings = [f"{name}={value}" for name, value in meta.parameters.items()]
    if settings:
        title.append(f" ({', '.join(settings)})")
    if meta.flaws:
        title.append(f" with flaw {', '.join(meta.flaws)}", style=OLD)
    yield title
    length = "1 state" if len(trace) == 1 else f"{counted(len(trace), 'state')}"
    if trace.claim:
        yield Text(f"{length}; {trace.claim}", style=BAD)
    else:
        yield Text(length)
    if meta.note:
        yield Text(meta.note)


# -- steps ----------------------------------------------------------------------------------------


def _steps(trace: Trace, full: bool, printed: Mapping[int, list[str]]) -> Iterator[Text]:
    def output(step: int) -> Iterator[Text]:
        return (Text(f"     > {line}") for line in printed.get(step, ()))

    yield Text("")
    anywhere = trace.meta.property_kind == "inductive"
    yield Text("a state" if anywhere else "initial state", style=STEP)
    yield from output(0)
    width = max((len(name) for name in trace.variables), default=0)
    for name, value in trace.named(0).items():
        yield Text(f"  {name:<{width}}  {show(value)}")
    gaps = {} if full else _gaps(trace)
    skipped = {step for gap in gaps.values() for step in gap}
    for index, label in enumerate(trace.labels, start=1):
        if index in gaps:
            yield _left_out(gaps[index], f"; the trace file has them. After step {index}:")
            for name, value in trace.named(index).items():
                yield Text(f"       {name:<{width}}  {show_briefly(value)}")
        if index in skipped:
            continue
        if index - 1 == trace.loop:
            yield Text("the loop", style=BAD)
        yield Text.assemble((f"{index:>3}  ", FAINT), (step_text(label), STEP), _kind(label.kind))
        yield from _move(trace, index)
        yield from output(index)
        yield from _changes(trace, index, full)
    if trace.meta.trap is not None:
        step = step_text(trace.meta.trap.label)
        yield Text.assemble((f"{len(trace):>3}  ", FAINT), (step, BAD))
        yield from _move(trace, len(trace))
        yield from output(len(trace))
        yield Text(f"     {trace.meta.trap.trap.message}", style=BAD)
    if trace.meta.forbidden is not None:
        step = step_text(trace.meta.forbidden)
        yield Text.assemble((f"{len(trace):>3}  ", FAINT), (step, BAD))
        yield Text("     the spec does not allow this step here", style=BAD)
    yield from _for_ever(trace)


def _gaps(trace: Trace) -> dict[int, range]:
    """The runs of steps that are left out, each by its last step."""
    steps = len(trace.labels)
    if steps <= MOST_STEPS:
        return {}
    marks = sorted({0, trace.loop or 0, steps})
    between = (range(one + _AROUND + 1, other - _AROUND + 1) for one, other in pairwise(marks))
    return {gap[-1]: gap for gap in between if len(gap) > _AROUND}


def _left_out(gap: range, more: str = "") -> Text:
    return Text(f"...  {counted(len(gap), 'step')} left out{more}", style=FAINT)


def _for_ever(trace: Trace) -> Iterator[Text]:
    if trace.stops:
        yield Text("     nothing more happens, for ever", style=BAD)
    elif trace.loop is not None:
        yield Text(f"     back to state {trace.loop}, and around again for ever", style=BAD)


def _kind(kind: Kind) -> Text:
    return Text("" if kind is Kind.INTERNAL else f"  {kind.value}", style=FAINT)


def _move(trace: Trace, index: int) -> Iterator[Text]:
    if move := trace.move(index):
        yield Text(f"     {move_text(move)}")


def _changes(trace: Trace, index: int, full: bool) -> Iterator[Text]:
    before, after = trace.named(index - 1), trace.named(index)
    found = state_differences(before, after)
    move = trace.move(index)
    if move is not None:  # The line about the move has told its own counter and locals.
        key = move.arguments[0] if len(move.arguments) == 1 else Row(move.arguments)
        entry = f"[{show(key)}]" if move.arguments else ""
        own = "|".join(re.escape(name + entry) for name in move.process.variables)
        found = tuple(one for one in found if not re.match(rf"({own})(?!\w)", one.field))
    width = max((len(one.field) for one in found), default=0)
    for one in found:
        yield _change(one, width)
    if not found and move is None:
        yield Text("       nothing changed", style=FAINT)
    if full:
        for name, value in after.items():
            if before[name] == value:
                yield Text(f"       {name} = {show(value)}", style=FAINT)


def _change(found: Difference, width: int) -> Text:
    line = Text(f"       {found.field:<{width}}  ")
    if not found.elements and found.left and found.right:
        line.append(found.left[0], style=OLD)
        line.append(" → ")
        line.append(found.right[0], style=NEW)
        return line
    parts = [(f"- {one}", OLD) for one in found.left] + [(f"+ {one}", NEW) for one in found.right]
    for position, (text, style) in enumerate(parts):
        line.append("\n" + " " * (width + 9) if position else "")
        line.append(text, style=style)
    return line


# -- the diagram ----------------------------------------------------------------------------------


def _diagram(trace: Trace, participants: Participants | None, full: bool) -> Iterator[Text]:
    found = events_of(trace, participants)
    if not found:
        return
    gaps = {} if full else _gaps(trace)
    skipped = {step for gap in gaps.values() for step in gap}
    names = lanes(found)
    width = max(8, *(len(name) + 2 for name in names))
    yield Text("")
    yield Text("     " + "".join(name.center(width) for name in names).rstrip(), style="bold")
    down: set[str] = set()
    for number, event in enumerate(found, start=1):
        failing = bool(trace.claim) and number == len(found) and trace.loop is None
        style = BAD if failing or trace.repeats(number) else ""
        if number - 1 == trace.loop:
            yield Text(f"     {'= the loop ='.center(width * len(names), '=')}", style=BAD)
        if number in gaps:
            yield _left_out(gaps[number])
        elif number not in skipped:
            row = _row(event, names, width, down)
            yield Text.assemble((f"{number:>3}  ", FAINT), (row, style), "  ", (event.text, style))
        if event.kind is Kind.CRASH:
            down.add(event.target)
        elif event.kind is Kind.RESTART:
            down.discard(event.target)
    yield from _for_ever(trace)


def _row(event: Event, names: list[str], width: int, down: set[str]) -> str:
    """One line of the life lines, with the mark of an event or the arrow of a message."""
    cells = [" "] * (width * len(names))
    centre = {name: position * width + (width - 1) // 2 for position, name in enumerate(names)}
    for name, column in centre.items():
        cells[column] = "┆" if name in down else "│"
    target = centre[event.target]
    if event.source is None:
        cells[target] = _MARKS.get(event.kind, "●")
        return "".join(cells)
    source = centre[event.source]
    for column in range(min(source, target) + 1, max(source, target)):
        cells[column] = "─"
    if event.kind is Kind.DROP:
        cells[(source + target) // 2] = "✗"
        return "".join(cells)
    cells[source] = "├" if source < target else "┤"
    cells[target] = "▶" if source < target else "◀"
    return "".join(cells)


_MARKS = {Kind.CRASH: "✗", Kind.RESTART: "○", Kind.TIMEOUT: "◷"}
_ASCII = str.maketrans(
    {
        **dict.fromkeys("│├┤", "|"),
        "┆": ":",
        "─": "-",
        "▶": ">",
        "◀": "<",
        "●": "*",
        "○": "o",
        "◷": "t",
        "✗": "x",
        "→": "->",
    }
)


def _ascii(line: Text) -> Text:
    """The line for a terminal that is not Unicode; arrows grow, so styles are given up."""
    return Text(line.plain.translate(_ASCII).encode("ascii", "replace").decode("ascii"))
