"""Describes finished replays for a person."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial

from rich.text import Text

from ...harness.judgement import CodeGrade, ReplayVerdict
from ...harness.replay import ALL_AGREE, IMPLEMENTATION, PARTED, ReplayResult
from ...support.plurals import counted
from ...traces.display.changes import contrast
from ...traces.display.diagram import sketch
from ...traces.display.fitting import Line, clipped
from ...traces.display.printing import printed
from ...traces.formatting import step_text
from ...traces.trace import Outcome
from ..catalog.settings import assignments, chosen
from ..terminal.detail import is_quiet, is_verbose
from ..terminal.screen import Part, more, show, verdict, window
from ..terminal.status import Status
from .causes import cause_of
from .divergences import cause_lines, difference_lines
from .replay import Loaded

_STATUS = {
    CodeGrade.GOOD: Status.HOLDS,
    CodeGrade.BAD: Status.VIOLATED,
    CodeGrade.OPEN: Status.INCONCLUSIVE,
}
_COUNTED = {
    Status.VIOLATED: "did not",
    Status.INCONCLUSIVE: "inconclusive",
    Status.USAGE: "with an error",
}


@dataclass(frozen=True)
class Replayed:
    """A replay with its meaning for the code, if that was reached, and its exit status."""

    loaded: Loaded
    result: ReplayResult
    against: str | None
    reading: ReplayVerdict | None
    status: Status


class Replays:
    """Collects the text for `asked` traces. It keeps no instances, which are large."""

    def __init__(self, asked: int, *, fixed: bool) -> None:
        self._asked, self._good = asked, "passed" if fixed else "ended as recorded"
        self._told: list[tuple[Status, list[Part]]] = []

    def add(self, one: Replayed) -> None:
        """Describe a replay: in full if it is the only one, or the first that is wrong."""
        is_first = all(status is Status.HOLDS for status, _ in self._told)
        path = Text(str(one.loaded.path), no_wrap=True)
        parts: list[Part]
        if is_quiet():  # the details would run the code again
            parts = [_verdict(one)]
        elif self._asked == 1:
            parts = [*_one(one), *[path] * is_verbose(), *_steps(one)]
        elif is_verbose():
            parts = ["", path, *(Text("  ") + line for line in _one(one)), *_steps(one)]
        elif is_first and one.status is not Status.HOLDS:
            parts = [path, *(Text("  ") + line for line in _one(one))]
        else:
            parts = [path, Text("  ") + clipped(_verdict(one), window().width - 2)]
        self._told.append((one.status, parts))

    def show(self, status: Status) -> None:
        """Print the replays, the wrong ones first. Others were unusable, or not begun."""
        counts, left = Counter(one for one, _ in self._told), self._asked - len(self._told)
        told = [f"{counts[Status.HOLDS]:,} of {counted(self._asked, 'trace')} {self._good}"]
        told += [f"{counts[one]:,} {word}" for one, word in _COUNTED.items() if counts[one]]
        told += [f"{left:,} not replayed"] * bool(left)
        ordered = sorted(self._told, key=lambda one: one[0] is Status.HOLDS)
        parts = [part for _, some in ordered for part in some]
        if self._asked > 1:
            parts = [verdict(", ".join(told), status), *parts, *more("each in full")]
        if self._told:
            show(parts)


def _verdict(replayed: Replayed) -> Text:
    reading, result = replayed.reading, replayed.result
    if reading is not None:
        word, _, reason = reading.text.partition(": ")
        return verdict(word, _STATUS[reading.mark], reason)
    return verdict(_ended(replayed), replayed.status, result.reason)


def _ended(replayed: Replayed) -> str:
    """The outcome, with its side and its step."""
    result, word = replayed.result, replayed.result.outcome.words
    side = replayed.against if result.on == IMPLEMENTATION else "spec"
    step = f"step {result.step}" + (f", {step_text(result.label)}" if result.label else "")
    return f"{word} on {side} at {step}"


def _one(replayed: Replayed) -> Iterator[Line]:
    loaded, result, reading = replayed.loaded, replayed.result, replayed.reading
    meta, width = loaded.trace.meta, window().width - 2
    yield _verdict(replayed)
    is_told = reading is None or result.reason in reading.text or result.reason == ALL_AGREE
    reason = "" if is_told else result.reason
    if result.on == IMPLEMENTATION:
        details = [*difference_lines(reason, result.differences, brief=not is_verbose())]
        details += _cause(replayed)
    else:
        details = [*contrast(result.differences, "the trace", "the spec")]
    details += result.why_not.lines() if result.why_not else ()
    details += result.lifted.lines(loaded.trace) if result.lifted else ()
    yield from (f"  {line}" for line in details)
    for note in result.notes:
        yield f"  {note}" if is_verbose() else Text("  ") + clipped(note, 2 * width - 10)
    settings = assignments(chosen(loaded.model, meta.parameters))
    about = " ".join([meta.model, *settings, *(f"+{flaw}" for flaw in meta.flaws)])
    claim = f": {meta.property} ({meta.property_kind})" if meta.property else ""
    yield f"{about}{claim}, {counted(len(loaded.trace.labels), 'step')}"
    if reading is not None and meta.property:
        yield _ended(replayed)
    if result.outcome is not result.expected and result.expected is not Outcome.REPRODUCED:
        yield f"the trace expects: {result.expected.words}"
    if replayed.against is None and (names := ", ".join(loaded.model.adapters)):
        yield Text(f"no code has run; --against takes {names}", style="dim")


def _cause(replayed: Replayed) -> Iterator[str]:
    """The line at which the code leaves the trace, where that is a fault."""
    loaded, result, reading = replayed.loaded, replayed.result, replayed.reading
    parted = result.outcome in (*PARTED, Outcome.ADAPTER_ERROR) and result.lifted is None
    if parted and replayed.against and reading is not None and reading.mark is CodeGrade.BAD:
        about = loaded.model, replayed.against, loaded.instance
        yield from cause_lines(cause_of(*about, loaded.trace, loaded.trace.meta.flaws))


def _steps(replayed: Replayed) -> Iterator[Part]:
    """The trace, with what the spec printed as far as it followed."""
    loaded, last = replayed.loaded, replayed.result.step + 1
    if loaded.trace.labels or loaded.trace.meta.trap:
        output = {at: x for at, x in printed(loaded.trace, loaded.instance).items() if at <= last}
        yield Text("\nthe steps, with their changes in the trace", style="dim")
        yield partial(sketch, loaded.trace, printed=output)
