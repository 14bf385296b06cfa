"""Continues a stuck trace (deadlock, goal out of reach, lasso) on the spec without the flaw."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import replace

from quorate.language.ir.nodes import SpecIR
from quorate.language.semantics import Semantics
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition, Trap
from quorate.language.values.universe import Universe

from ..trace import Trace
from .lassos import judge_lasso


def can_continue(
    trace: Trace, semantics: Semantics, ir: SpecIR, *, max_states: int = 20_000
) -> Trace | None:
    """Extend a trace by a shortest path to a state in which its property holds; drop its claim.

    The path uses the actions that the property names, on `semantics`: the trace's spec with other
    flaws. Any step resolves a deadlock. Returns None if no path is found within the state limit.
    """
    start = _without_claim(trace, trace.states, trace.labels)
    if trace.meta.property_kind == "deadlock":
        return next(_extended(start, semantics.successors(trace.states[-1])), None)
    name = trace.meta.property
    by = next((one.by for one in ir.properties if one.name == name), ())
    seen = {trace.states[-1]}
    waiting = deque([start])
    while waiting and len(seen) < max_states:
        run = waiting.popleft()
        if semantics.holds(name, run.states[-1]):
            return run
        for longer in _extended(run, semantics.successors(run.states[-1])):
            if longer.labels[-1].action in by and longer.states[-1] not in seen:
                seen.add(longer.states[-1])
                waiting.append(longer)
    return None


def escape_path(trace: Trace, semantics: Semantics, ir: SpecIR, universe: Universe) -> Trace | None:
    """Extend a lasso by a step that the fairness of `ir` demands in its loop; drop its claim."""
    neglected = judge_lasso(trace, semantics, ir, universe).neglected
    if neglected is None or trace.loop is None:
        return None
    for at, label in list(enumerate(trace.labels))[trace.loop :]:
        if trace.states[at + 1] not in (t.target for t in semantics.taken(trace.states[at], label)):
            return None  # the loop itself is flawed, so code that follows it is, too
    at, label = neglected
    states = (*trace.states, *trace.states[trace.loop + 1 : at + 1])
    labels = (*trace.labels, *trace.labels[trace.loop : at])
    moving = (step for step in semantics.taken(states[-1], label) if step.target != states[-1])
    return next(_extended(_without_claim(trace, states, labels), moving), None)


def _extended(run: Trace, steps: Iterable[Transition]) -> Iterator[Trace]:
    """The run with each of some steps at its end, except for those that fail."""
    for step in steps:
        if not isinstance(step.target, Trap):
            yield replace(run, states=(*run.states, step.target), labels=(*run.labels, step.label))


def _without_claim(trace: Trace, states: tuple[State, ...], labels: tuple[Label, ...]) -> Trace:
    meta = replace(trace.meta, property="", property_kind="")
    return Trace(trace.variables, states, labels, meta)
