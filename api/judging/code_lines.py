"""Finds the functions of an implementation that each step of a counterexample calls."""

from __future__ import annotations

from types import ModuleType

from quorate.checkers.code.interleaving import Interleaving
from quorate.checkers.code.places.locating import entered
from quorate.language.base.sources import source_files
from quorate.language.instance import Instance
from quorate.support.files import from_here
from quorate.support.omissions import SourceLine
from quorate.traces.participants.events import infer_event
from quorate.traces.trace import Trace

from ..catalog.model import Model
from ..observer import running_user_code
from ..running.causes import DivergenceCause, locator_of

_MOST = 12
"""Maximum functions per step, to keep reports readable."""

StepLines = tuple[tuple[SourceLine, ...], ...]
"""Lines of code for each step of a trace."""


def code_lines(model: Model, implementation: str, instance: Instance, trace: Trace) -> StepLines:
    """List the functions called in each step, in order. Empty if the code cannot be loaded."""
    locator = locator_of(model, implementation, instance, trace.meta.flaws)
    with running_user_code():
        steps = locator.traced(trace).visits if locator else ()
    return lines_in(DivergenceCause(steps=tuple(map(entered, steps))))


def lines_in(cause: DivergenceCause) -> StepLines:
    """The functions of each step, as places."""
    return tuple(
        tuple(SourceLine(line.file, line.line) for line in step[:_MOST]) for step in cause.steps
    )


def raced_lines(race: Interleaving, trace: Trace, adapter: ModuleType) -> StepLines:
    """List for each step the lines at which its client ran, while the steps overlapped.

    Those of the module `adapter` count only if there are no others.
    """
    timeline = race.failure.rows if race.failure else ()
    rows = [row for row in timeline if row.who]
    adapters = source_files(adapter)
    rows = [row for row in rows if row.file not in adapters] or rows
    start = trace.meta.overlap.start if trace.meta.overlap else 0
    found: list[tuple[SourceLine, ...]] = [()] * start
    for label in trace.labels[start:]:
        own = [row for row in rows if infer_event(label).target in row.who] or rows
        lines = dict.fromkeys(SourceLine(from_here(row.file), row.line, row.text) for row in own)
        found.append(tuple(lines)[-_MOST:])
    return tuple(found)
