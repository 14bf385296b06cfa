"""A trace as a Mermaid `sequenceDiagram`, for issues, pull requests and step summaries."""

from __future__ import annotations

import re

from quorate.language.ir.nodes import Kind
from quorate.support.plurals import counted

from ..participants.actors import ANY_STEP
from ..participants.events import SYSTEM, DiagramEvent, Participants, events_of, lanes
from ..trace import Trace

LIMIT = 60
"""Arrows and notes that a reader, and GitHub, can take in."""

_SAFE = re.compile(r"[^\w .,=()\[\]:+*/'!?|-]", re.ASCII)
_END = re.compile(r"\bend\b", re.IGNORECASE)
_RED = "rgb(255, 214, 214)"


def mermaid(trace: Trace, *, participants: Participants | None = None, limit: int = LIMIT) -> str:
    """Write the diagram. Beyond `limit` steps, a note replaces the middle.

    The last step, or the loop of a lasso, is in a red box with the trace's claim.
    """
    found = events_of(trace, participants)
    names = lanes(found) or [trace.meta.roles.get(ANY_STEP, SYSTEM)]
    keys = {name: f"p{position}" for position, name in enumerate(names)}
    across = f"{keys[names[0]]},{keys[names[-1]]}" if len(names) > 1 else keys[names[0]]
    lines = ["sequenceDiagram"]
    lines += [f"    participant {keys[name]} as {escape(name)}" for name in names]
    steps = [_line(event, number, keys) for number, event in enumerate(found, start=1)]
    if trace.loop is None:
        last = steps[-1:]
        steps = steps[:-1]
    else:
        around = _at_most(max(limit // 2, limit - 4 - trace.loop), steps[trace.loop :], across)
        around = around or [f"    Note over {across}: nothing more happens"]
        last = ["    loop for ever", *(f"    {line}" for line in around), "    end"]
        steps = steps[: trace.loop]
    lines += _at_most(max(2, limit - 1 - len(last)), steps, across)
    if not trace.claim:
        return "\n".join([*lines, *last]) + "\n"
    lines.append(f"    rect {_RED}")
    lines += [f"    {line}" for line in last]
    lines.append(f"        Note over {across}: {escape(trace.claim)}")
    lines.append("    end")
    return "\n".join(lines) + "\n"


def _at_most(space: int, steps: list[str], across: str) -> list[str]:
    """The steps, with a note for those in the middle that have no room."""
    if len(steps) <= space:
        return steps
    first = space // 2
    rest = space - space // 2
    note = f"    Note over {across}: {counted(len(steps) - space, 'step')} left out"
    return [*steps[:first], note, *steps[len(steps) - rest :]]


def _line(event: DiagramEvent, number: int, keys: dict[str, str]) -> str:
    text = escape(f"{number}. {event.text}")
    target = keys[event.target]
    if event.source is None:
        return f"    Note over {target}: {text}"
    arrow = "-x" if event.kind is Kind.DROP else "->>"
    return f"    {keys[event.source]}{arrow}{target}: {text}"


def escape(text: str) -> str:
    """Replace Mermaid's special characters with character codes."""
    flat = " ".join(text.split())
    coded = _SAFE.sub(lambda match: f"#{ord(match[0])};", flat)
    return _END.sub(lambda match: f"#{ord(match[0][0])};{match[0][1:]}", coded)
