"""Draws a trace as a sequence diagram in text, with as many details as a window has room for."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from functools import partial
from itertools import pairwise

from rich.cells import cell_len
from rich.text import Text

from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.support.plurals import counted

from ..claims.explanation import Explanation
from ..formatting import move_text, place_text, record_name, show, show_briefly
from ..participants.actors import OF_THE_NETWORK
from ..participants.events import (
    OPAQUE,
    DiagramEvent,
    Participants,
    events_of,
    lanes,
    message_of,
    message_text,
)
from ..trace import Trace
from .changes import BAD, FAINT, STEP, change_texts, changes_of, field_text, why_lines
from .contrasts import marked_first
from .fitting import TextSizeLimit, all_wrapped, clipped, first_that_fits, wrapped

MOST_STEPS = 200
"""Steps that are all printed. Of a longer trace, the start, the end and the loop's start are."""
_AROUND = 25  # steps

_MARKS = {Kind.CRASH: "✗", Kind.RESTART: "○", Kind.TIMEOUT: "◷"}
_ANYWHERE = "out of a state that need not be reachable"
_FORBIDDEN = "the spec does not allow this step here"

Notes = Callable[[int], list[Text]]
"""The texts that go with the step of a number."""


class DetailLevel(Enum):
    """FULL: a step has all its words. TERSE: none that an arrow shows. CLIPPED: it has one line."""

    FULL = auto()
    TERSE = auto()
    CLIPPED = auto()


def gaps_of(trace: Trace, around: int, least: int) -> dict[int, range]:
    """The runs of more than `least` steps that are left out, each by its last step."""
    marks = sorted({0, trace.loop or 0, len(trace.labels)})
    between = (range(mark + around + 1, other - around + 1) for mark, other in pairwise(marks))
    return {gap[-1]: gap for gap in between if len(gap) > least}


def usual_gaps(trace: Trace) -> dict[int, range]:
    """The gaps in a trace that is too long even for a log."""
    return {} if len(trace.labels) <= MOST_STEPS else gaps_of(trace, _AROUND, _AROUND)


def left_out(gap: range, more: str = "") -> Text:
    """The line in place of some steps."""
    return Text(f"...  {counted(len(gap), 'step')} left out{more}", style=FAINT)


def for_ever(trace: Trace) -> Iterator[Text]:
    """The last line of a lasso."""
    if trace.stops:
        yield Text("     nothing more happens, for ever", style=BAD)
    elif trace.loop is not None:
        yield Text(f"     back to step {trace.loop + 1}, and around again for ever", style=BAD)


def failure(trace: Trace) -> tuple[Label, str] | None:
    """The step after the last state, which fails or is forbidden, with the reason."""
    meta = trace.meta
    if meta.trap is not None:
        return meta.trap.label, meta.trap.trap.message
    return None if meta.forbidden is None else (meta.forbidden, _FORBIDDEN)


@dataclass
class SequenceDiagram:
    """A row for each step, at most `width` wide. Lifelines that take over half of it are left out.

    With `fails`, the last step is marked although the trace claims nothing.
    """

    trace: Trace
    width: int
    participants: Participants | None = None
    fails: bool = False

    def __post_init__(self) -> None:
        trace = self.trace
        last = failure(self.trace)
        self._events = events_of(trace, self.participants, forbidden=True)
        self._labels: list[Label] = [*trace.labels, *(last[:1] if last else ())]
        self._centres: dict[str, int] = {}
        self._head = ""
        for name in lanes(self._events):
            size = max(8, cell_len(name) + 2)
            self._centres[name] = cell_len(self._head) + (size - 1) // 2
            self._head += name.center(size - cell_len(name) + len(name))
        if cell_len(self._head) > self.width // 2:
            self._centres = {}
            self._head = ""

    def lines(
        self,
        gaps: Mapping[int, range],
        notes: Notes = lambda _: [],
        form: DetailLevel = DetailLevel.FULL,
    ) -> Iterator[Text]:
        """The lifelines' names, and the steps outside the gaps."""
        trace = self.trace
        down = set[str]()
        if self._head:
            yield Text(f"     {self._head.rstrip()}", style="bold")
        skipped = {step for gap in gaps.values() for step in gap}
        space = self.width - cell_len(self._lifelines(down)) - 5
        shown = (n for n in range(1, len(self._events) + 1) if n not in skipped)
        text_space = space if form is DetailLevel.FULL else 0
        texts = {number: self._text(number, text_space) for number in shown}
        column = max((n for n in map(cell_len, texts.values()) if n < space // 2), default=0) + 2
        for number, event in enumerate(self._events, start=1):
            if number - 1 == trace.loop:
                yield Text(f"     {'= the loop ='.center(len(self._head), '=')}", style=BAD)
            row = self._lifelines(down, event) if number in texts else ""
            down |= {event.target} if event.kind is Kind.CRASH else set()
            # A crash may include the restart: a process that takes a step is up.
            down -= set() if event.kind in (Kind.CRASH, *OF_THE_NETWORK) else {event.target}
            if number in gaps:
                yield left_out(gaps[number])
            elif number in texts:
                style = self._style(number)
                text = Text(texts[number], style)
                told = [*self._place(number), *notes(number)]
                first, *rest = _cell(text, told, column, space)
                if rest and form is DetailLevel.CLIPPED:
                    whole = Text("  ").join([text, Text("; ").join(told)])
                    first = clipped(whole.split("\n")[0], space)
                    rest = []
                lifelines = row, style.replace(STEP, "")
                yield Text.assemble((f"{number:>3}  ", FAINT), lifelines, first)
                yield from (Text(f"     {self._lifelines(down)}") + line for line in rest)
        yield from for_ever(trace)

    def _place(self, number: int) -> list[Text]:
        place = place_text(self._labels[number - 1])
        return [Text(place, FAINT)] if place else []

    def _style(self, number: int) -> str:
        trace = self.trace
        ends = (trace.claim or self.fails) and number == len(self._events) and trace.loop is None
        return BAD if ends or trace.repeats(number) else STEP

    def _text(self, number: int, space: int) -> str:
        """A step's text. If room is short, it does not repeat what the arrow shows."""
        event = self._events[number - 1]
        label = self._labels[number - 1]
        if self._head and event.source and OPAQUE in dict(label.parameters):
            return message_text(label, event)
        message = message_of(label)
        alone = len(label.parameters) == 1 and not label.choices
        if cell_len(event.text) <= space or not (self._head and alone and event.source and message):
            return event.text
        told = message_text(label, event)
        name = record_name(message)
        if name and name.lower() in label.action.replace("_", "") and told != name:
            return label.action + told.removeprefix(name)
        return f"{label.action}({told})"

    def _lifelines(self, down: Collection[str], event: DiagramEvent | None = None) -> str:
        """One line of the lifelines, with the mark of an event or the arrow of a message."""
        if not self._head:
            return ""
        cells = [" "] * (cell_len(self._head) + 1)
        for name, column in self._centres.items():
            cells[column] = "┆" if name in down else "│"
        if event is not None and event.source is None:
            cells[self._centres[event.target]] = _MARKS.get(event.kind, "●")
        elif event is not None and event.source is not None:
            source = self._centres[event.source]
            target = self._centres[event.target]
            for column in range(min(source, target) + 1, max(source, target)):
                cells[column] = "─"
            if event.kind is Kind.DROP:
                cells[(source + target) // 2] = "✗"
            else:
                cells[source], cells[target] = "├▶" if source < target else "┤◀"
        return "".join(cells)


def _cell(step: Text, notes: Sequence[Text], column: int, space: int) -> list[Text]:
    """The lines of a step's text and its notes, which stand beside it if they fit."""
    joined = Text("; ").join(notes)
    start = max(column, step.cell_len + 2)
    if notes and start + joined.cell_len <= space and "\n" not in joined.plain:
        return [Text.assemble(step, " " * (start - step.cell_len), joined)]
    rows: list[Text] = []
    for note in notes:
        if rows and rows[-1].cell_len + 2 + note.cell_len <= space:
            rows[-1] += Text("; ") + note
        else:
            rows.append(Text("  ") + note)
    return [*wrapped(step, space), *all_wrapped(rows, space)]


def steps_heading(trace: Trace) -> str:
    """The line above a run that code has taken. It says whose values follow, and what overlaps."""
    overlap = trace.meta.overlap
    if trace.meta.keys is not None:
        return f"here is the run of key {trace.meta.keys.failing} alone, in the spec:"
    if overlap is None or overlap.fault or not overlap.lanes[1:]:
        return "the steps, and what each changes in the spec"
    last = min(overlap.start + sum(map(len, overlap.lanes)), len(trace.labels))
    others = ", ".join(map(str, range(overlap.start + 1, last)))
    which = f"steps {others} and {last} overlap" if others else f"step {last} overlaps another"
    return f"here is the same run in the spec (in the code, {which}):"


def sketch(
    trace: Trace,
    window: TextSizeLimit,
    *,
    focus: Collection[str] = (),
    printed: Mapping[int, list[str]] | None = None,
    fails: bool = False,
    why: Explanation | None = None,
    said: bool = False,
) -> list[Text]:
    """A trace within a window: `why` it fails, its steps, their changes, and `focus` at its end.

    Where room is short, the messages that arrows show are left out first, then the last values.
    Then each step is cut to one line, and at last steps go. No other change is hidden in silence.
    If `why` has been `said`, it only marks and orders the changes.
    """
    diagram = SequenceDiagram(trace, window.width, fails=fails)
    ended = failure(trace)
    last = len(trace.labels)
    carried = _carried(trace)

    def notes(form: DetailLevel, number: int) -> list[Text]:
        found = [Text(move_text(move))] if (move := trace.move(number)) else []
        found += [Text(f"> {line}") for line in (printed or {}).get(number, ())]
        if ended is not None and number > last:
            return [*found, Text(ended[1], style=BAD)] if form is not DetailLevel.CLIPPED else found
        for change in marked_first(changes_of(trace, number), why):
            sent = carried.get(re.split(r"[\[.]", change.field)[0], ())
            is_mail = change.elements and all(
                x.startswith(sent) for x in change.left + change.right
            )
            if form is DetailLevel.FULL or not is_mail or (why and why.marks(change.field)):
                found += [field_text(change.field, why) + text for text in change_texts(change)]
        return found

    def drawn(
        form: DetailLevel, shown: Collection[str], gaps: Mapping[int, range]
    ) -> Iterator[Text]:
        if why is not None and not said:
            yield from _reasons(why, window, form)
            if last:
                yield Text()
        yield from (Text(f"     > {line}") for line in (printed or {}).get(0, ()))
        if trace.meta.property_kind == "inductive":
            yield from _state(trace, 0, _ANYWHERE, trace.variables, window.width)
            yield Text()
        yield from diagram.lines(gaps, partial(notes, form), form)
        if ended and form is DetailLevel.CLIPPED:
            yield Text(f"     {ended[1]}", style=BAD)
        if shown:
            if last or ended:
                yield Text()
            where = f"after step {last}" if last else "at the start"
            yield from _state(trace, last, where, shown, window.width)

    def forms() -> Iterator[Iterator[Text]]:
        if last <= window.height:
            yield from (drawn(form, focus, {}) for form in (DetailLevel.FULL, DetailLevel.TERSE))
        if not window.strict:
            form = DetailLevel.TERSE if last <= window.height else DetailLevel.CLIPPED
            yield drawn(form, focus, usual_gaps(trace))
            return
        if last <= window.height:
            if last:
                yield drawn(DetailLevel.TERSE, (), {})
            yield drawn(DetailLevel.CLIPPED, focus, {})
        for around in range(min(last, window.height) // 2, 0, -1):
            yield drawn(DetailLevel.CLIPPED, focus, gaps_of(trace, around, 1))

    return first_that_fits(forms(), window)


def _reasons(why: Explanation, window: TextSizeLimit, form: DetailLevel) -> Iterator[Text]:
    """The values that make a claim false. Where room is short, they take a third of the lines."""
    if not (window.strict and form is DetailLevel.CLIPPED):
        return why_lines(why)
    return (clipped(line, window.width) for line in why_lines(why, max(window.height // 3, 2)))


def _carried(trace: Trace) -> dict[str, tuple[str, ...]]:
    """For each variable, how the messages begin that it carries, such as "Vote(".

    It holds such a message before its first delivery. One that only records messages does not.
    """
    first: dict[str, tuple[int, str]] = {}
    for at, message in enumerate(map(message_of, trace.labels)):
        if message is not None and record_name(message) not in first:
            first[record_name(message)] = at, show(message)
    return {
        name: tuple(
            f"{kind}(" for kind, (at, text) in first.items() if text in show(trace.shown(at)[name])
        )
        for name in trace.variables
    }


def _state(
    trace: Trace, index: int, heading: str, names: Collection[str], width: int
) -> Iterator[Text]:
    """Some variables of a state, each on at most three lines."""
    yield Text(heading, style="bold")
    values = {name: value for name, value in trace.shown(index).items() if name in names}
    size = max(map(len, values), default=0)
    for name, value in values.items():
        text = show(value) if len(show(value)) + size + 4 <= width else show_briefly(value)
        lines = list(wrapped(f"  {name:<{size}}  {text}", width))
        yield from lines[:2]
        yield from [clipped(Text(" ").join(lines[2:]), width)] if lines[2:] else ()
