"""Continues a stuck trace (deadlock, goal out of reach, lasso) on the spec without the flaw."""

from __future__ import annotations

from collections import deque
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
    if trace.meta.property_kind == "deadlock":
        return _one_more(trace, semantics)
    name = trace.meta.property
    by = next((one.by for one in ir.properties if one.name == name), ())
    start = trace.states[-1]
    came: dict[State, tuple[State, Transition] | None] = {start: None}
    waiting = deque([start])
    while waiting and len(came) < max_states:
        state = waiting.popleft()
        if semantics.holds(name, state):
            return _longer(trace, came, state)
        for step in semantics.successors(state):
            target = step.target
            if step.label.action in by and not isinstance(target, Trap) and target not in came:
                came[target] = (state, step)
                waiting.append(target)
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
    for step in semantics.taken(states[-1], label):
        if not isinstance(step.target, Trap) and step.target != states[-1]:
            return _without_claim(trace, (*states, step.target), (*labels, step.label))
    return None


def _one_more(trace: Trace, semantics: Semantics) -> Trace | None:
    for step in semantics.successors(trace.states[-1]):
        if not isinstance(step.target, Trap):
            return _without_claim(trace, (*trace.states, step.target), (*trace.labels, step.label))
    return None


def _longer(trace: Trace, came: dict[State, tuple[State, Transition] | None], last: State) -> Trace:
    states = [last]
    labels = []
    while (step := came[states[-1]]) is not None:
        states.append(step[0])
        labels.append(step[1].label)
    return _without_claim(trace, (*trace.states, *states[-2::-1]), (*trace.labels, *labels[::-1]))


def _without_claim(trace: Trace, states: tuple[State, ...], labels: tuple[Label, ...]) -> Trace:
    meta = replace(trace.meta, property="", property_kind="")
    return Trace(trace.variables, states, labels, meta)
