"""Draws a result for a notebook, with the templates and the stepper of the report."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from typing import TYPE_CHECKING, Any

from quorate.support.escaping import plain
from quorate.support.omissions import doubt_lines, limit_lines
from quorate.traces.formatting import step_text

if TYPE_CHECKING:
    from quorate.language.instance import Instance
    from quorate.reports.counterexample import CounterexampleView, ReplayLane
    from quorate.reports.summaries import NodeSummary
    from quorate.support.results import CommandResult
    from quorate.traces.trace import Trace

    from .catalog.model import Model
    from .running.causes import DivergenceCause

# A notebook keeps its outputs in its file, so their size is bounded.
MOST_FIGURES = 3
MOST_STEPS = 300
MOST_LINES = 200
LONGEST_LINE = 1000
LARGEST_PAGE = 500_000


@dataclass(frozen=True)
class Figure:
    """A piece of evidence as `lines` of text, and as a whole HTML `page` if it has one."""

    title: str
    lines: Sequence[str]
    page: str = ""


def result_html(result: CommandResult[Any], notes: Iterable[str], figures: Iterable[Figure]) -> str:
    """A fragment of HTML with a verdict, its doubts and notes, and its first figures."""
    from quorate.reports.html import template

    first = list(islice(figures, MOST_FIGURES + 1))
    remarks = [*doubt_lines(result.omissions), *notes, *limit_lines(result.omissions)]
    if len(first) > MOST_FIGURES:
        remarks.append(f"Only the first {MOST_FIGURES} findings are shown; `evidence` has all.")
    return template("result.html").render(
        outcome=plain(result.outcome),
        reason="\n".join(_shortened(result.reason.splitlines())),
        remarks=_shortened(remarks),
        figures=[_bounded(figure) for figure in first[:MOST_FIGURES]],
    )


def trace_figure(
    trace: Trace,
    model: Model,
    instance: Instance,
    lane: ReplayLane | None = None,
    cause: DivergenceCause | None = None,
) -> Figure:
    """A trace to step through. `lane` is the code's run along it, and `cause` has its lines."""
    from quorate.reports.counterexample import counterexample

    title = ": ".join(filter(None, (model.spec_name, trace.meta.property)))
    if len(trace) > MOST_STEPS:
        steps = enumerate(trace.labels, start=1)
        return Figure(title, [f"{number}. {step_text(label)}" for number, label in steps])
    shown = counterexample(trace, instance, {})
    shown = replace(shown, lanes=(lane,) if lane else (), command="")
    blamed = None
    if cause and cause.lines:
        breaks = {claim.name: claim.assumed for claim in cause.broken}
        blamed = {"lines": cause.lines, "breaks": breaks}
    return _stepper(title, shown, model, instance, blamed)


def node_figures(test: NodeSummary, model: Model, instance: Instance) -> Iterator[Figure]:
    """The first failure of free nodes to step through, and the words on all of them."""
    from quorate.reports.counterexample import run_of_nodes

    for first in test.failures[:1]:
        shown = run_of_nodes(first.trace, test.hosts, first.why)
        yield _stepper(f"{model.spec_name}: {first.name}", shown, model, instance, None)
    yield Figure(test.against, [*test.explanation(), test.claims_judged(brief=False)])


def _stepper(
    title: str, shown: CounterexampleView, model: Model, instance: Instance, blamed: object
) -> Figure:
    from quorate.reports.html import STEPPER, STYLES, inlined, template

    page = template("embedded.html").render(
        title=title,
        shown=shown,
        blamed=blamed,
        says={name: claim.text for name, claim in model.properties.items()},
        glossary=model.glossary(instance),
        style=inlined(STYLES),
        script=inlined((*STEPPER, "embedded.js")),
    )
    return Figure(title, list(_trace_lines(shown)), page)


def _trace_lines(shown: CounterexampleView) -> Iterator[str]:
    from quorate.reports.counterexample import parts_of

    for row in shown.steps:
        yield f"{row.number}. {row.text or 'initial state'}"
        for change in (part for cell in row.changes for part in parts_of(cell)):
            if change.elements:
                values = [f"-{old}" for old in change.left] + [f"+{new}" for new in change.right]
                yield f"     {change.field}: {', '.join(values) or 'empty'}"
            else:
                yield f"     {change.field}: {', '.join(change.right) or 'removed'}"
        yield from (f"     > {line}" for line in row.alias)
    if shown.trapped:
        yield shown.trapped
    if shown.loop is not None:
        yield f"back to state {shown.loop}, for ever"
    for lane in shown.lanes:
        if lane.parts is not None:
            yield f"the code diverges at step {lane.parts}: {lane.reason}"
        for difference in lane.differences:
            yield f"     {difference.field} in the design: {', '.join(difference.left)}"
            yield f"     {difference.field} in the code: {', '.join(difference.right)}"
        yield from lane.notes
        yield from lane.statements


def _bounded(figure: Figure) -> Figure:
    page = figure.page if len(figure.page) <= LARGEST_PAGE else ""
    return Figure(plain(figure.title), _shortened(figure.lines), page)


def _shortened(lines: Sequence[str]) -> list[str]:
    """The lines, without the middle of a long list and the end of a long line."""
    if len(lines) > MOST_LINES:
        half = MOST_LINES // 2
        lines = [*lines[:half], f"... {len(lines) - MOST_LINES:,} more lines", *lines[-half:]]
    return [
        plain(line if len(line) <= LONGEST_LINE else f"{line[:LONGEST_LINE]}…") for line in lines
    ]
