"""Renders traces for the terminal: each step's participants and changes."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import IO

from rich.console import Console, ConsoleOptions, RenderableType
from rich.segment import Segment
from rich.text import Text

from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.support.escaping import plain
from quorate.support.plurals import counted

from ..claims.explanation import Explanation
from ..formatting import move_text, place_text, show, show_briefly, step_text
from ..participants.events import Participants
from ..trace import Trace
from .changes import BAD, FAINT, OLD, STEP, change_texts, changes_of, field_text, why_lines
from .contrasts import marked_first
from .diagram import SequenceDiagram, failure, for_ever, left_out, usual_gaps
from .lines import has_colour, in_encoding

_UNLIMITED = 1000  # columns


class _PipeAwareConsole(Console):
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
    colour = has_colour(file)
    return _PipeAwareConsole(
        file=file,
        color_system="auto" if colour else None,
        force_terminal=colour,
        highlight=False,
        markup=False,
        emoji=False,
        soft_wrap=True,
    )


def render(trace: Trace, console: Console) -> None:
    """Print a trace: header, steps, diagram, claim."""
    print_lines(trace_lines(trace), console)


def trace_lines(
    trace: Trace,
    width: int = _UNLIMITED,
    *,
    participants: Participants | None = None,
    full: bool = False,
    printed: Mapping[int, list[str]] | None = None,
    why: Explanation | None = None,
) -> Iterator[Text]:
    """The lines that `render` prints, with a diagram of at most this width, and `why` it fails.

    `full` shows every step and variable. `printed` has the spec's own output by step.
    """
    yield from _header(trace)
    yield from why_lines(why) if why else ()
    yield from _steps(trace, full, printed or {}, why)
    yield from _diagram(trace, width, participants, full)


def print_lines(lines: Iterable[Text], console: Console) -> None:
    """Print lines as they are, or in ASCII where the console is not Unicode."""
    for line in lines:
        console.print(in_encoding(line, console.encoding), soft_wrap=True)


def diagram_text(trace: Trace) -> str:
    """Draw a trace as a plain-text sequence diagram."""
    return plain_text(_diagram(trace, _UNLIMITED, None, False))


def plain_text(lines: Iterable[Text]) -> str:
    """Join lines without their styles and control codes."""
    return "".join(plain(one).rstrip() + "\n" for line in lines for one in line.plain.split("\n"))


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
    length = counted(len(trace.labels), "step")
    yield Text(f"{length}; {trace.claim}", style=BAD) if trace.claim else Text(length)
    if meta.note:
        yield Text(meta.note)


def _steps(
    trace: Trace, full: bool, printed: Mapping[int, list[str]], why: Explanation | None
) -> Iterator[Text]:
    def output(step: int) -> Iterator[Text]:
        return (Text(f"     > {line}") for line in printed.get(step, ()))

    yield Text("")
    anywhere = trace.meta.property_kind == "inductive"
    yield Text("a state" if anywhere else "initial state", style=STEP)
    yield from output(0)
    width = max((len(name) for name in trace.variables), default=0)
    for name, value in trace.shown(0).items():
        yield Text(f"  {name:<{width}}  {show(value)}")
    gaps = {} if full else usual_gaps(trace)
    skipped = {step for gap in gaps.values() for step in gap}
    for index, label in enumerate(trace.labels, start=1):
        if index in gaps:
            yield left_out(gaps[index], f"; the trace file has them. After step {index}:")
            for name, value in trace.shown(index).items():
                yield Text(f"       {name:<{width}}  {show_briefly(value)}")
        if index in skipped:
            continue
        if index - 1 == trace.loop:
            yield Text("the loop", style=BAD)
        yield Text.assemble((f"{index:>3}  ", FAINT), (step_text(label), STEP), _about(label))
        yield from _move(trace, index)
        yield from output(index)
        yield from _changes(trace, index, full, why)
    if ended := failure(trace):
        place = f"  {place_text(ended[0])}".rstrip(), FAINT
        yield Text.assemble((f"{len(trace):>3}  ", FAINT), (step_text(ended[0]), BAD), place)
        yield from _move(trace, len(trace))
        yield from output(len(trace))
        yield Text(f"     {ended[1]}", style=BAD)
    yield from for_ever(trace)


def _about(label: Label) -> Text:
    kind = "" if label.kind is Kind.INTERNAL else f"  {label.kind.value}"
    return Text(f"{kind}  {place_text(label)}".rstrip(), style=FAINT)


def _move(trace: Trace, index: int) -> Iterator[Text]:
    if move := trace.move(index):
        yield Text(f"     {move_text(move)}")


def _changes(trace: Trace, index: int, full: bool, why: Explanation | None) -> Iterator[Text]:
    before = trace.shown(index - 1)
    after = trace.shown(index)
    found = marked_first(changes_of(trace, index), why)
    width = max((len(one.field) for one in found), default=0)
    for one in found:
        for position, text in enumerate(change_texts(one)):
            field = field_text("" if position else one.field, why, width)
            yield Text.assemble("       ", field, " ", text)
    if not found and trace.move(index) is None:
        yield Text("       nothing changed", style=FAINT)
    if full:
        for name, value in after.items():
            if before[name] == value:
                yield Text(f"       {name} = {show(value)}", style=FAINT)


def _diagram(
    trace: Trace, width: int, participants: Participants | None, full: bool
) -> Iterator[Text]:
    if trace.labels or failure(trace):
        gaps = {} if full else usual_gaps(trace)
        yield Text("")
        yield from SequenceDiagram(trace, width, participants).lines(gaps)
