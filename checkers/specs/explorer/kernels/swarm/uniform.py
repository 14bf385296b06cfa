"""Takes random runs in which each enabled alternative is equally likely, as TLC does."""

from __future__ import annotations

from numba import njit

from ..intrinsics import call2, peek, poke
from . import fields as f
from .basics import add, below, copy
from .walking import expand_by, judge


@njit
def _arrive(control, depth, state):  # type: ignore[no-untyped-def]
    """Make a state the last of the run."""
    words = peek(control, f.WORDS)
    entry = peek(control, f.RUN) + 8 * (1 + words) * depth
    poke(entry, 0, peek(control, f.ALTERNATIVE))
    copy(state, entry + 8, words)
    poke(control, f.STATE, entry + 8)
    poke(control, f.DEPTH, depth)
    poke(control, f.STEPS_LEFT, peek(control, f.MAX_DEPTH) - depth)
    poke(control, f.LONGEST, max(peek(control, f.LONGEST), depth))
    add(control, f.RUNS, depth == peek(control, f.MAX_DEPTH))


@njit
def _draw_action(control, tried):  # type: ignore[no-untyped-def]
    """Draw an alternative that has not been tried. Set its case, and return its action."""
    table = peek(control, f.ALTERNATIVES)
    drawn = tried + below(control, peek(control, f.ALTERNATIVE_COUNT) - tried)
    alternative = peek(table, drawn)
    poke(table, drawn, peek(table, tried))
    poke(table, tried, alternative)
    poke(control, f.ALTERNATIVE, alternative)
    state = peek(control, f.STATE)
    others = peek(state, peek(control, f.CASE_WORD)) & ~peek(control, f.CASE_MASK)
    case = alternative // f.CASES << peek(control, f.CASE_SHIFT)
    poke(state, peek(control, f.CASE_WORD), others | case)
    return alternative % f.CASES


@njit
def _draw_successor(control, count):  # type: ignore[no-untyped-def]
    """Judge all successors. Return an answer, and one inside the constraint, or 0."""
    constraint = peek(control, f.CONSTRAINT)
    chosen = inside = 0
    for index in range(count):
        successor = peek(control, f.SUCCESSORS) + 8 * peek(control, f.WORDS) * index
        if not constraint or call2(constraint, successor, control + 8 * f.TRAP):
            inside += 1
            if below(control, inside) == 0:
                chosen = successor
        poke(control, f.NEXT, successor)
        if judge(control) != f.GOES_ON:
            return f.HIT, 0
    return f.GOES_ON, chosen


@njit
def _step(control):  # type: ignore[no-untyped-def]
    for tried in range(peek(control, f.ALTERNATIVE_COUNT)):
        action = _draw_action(control, tried)
        count = expand_by(control, action)
        if peek(control, f.TRAP):
            return f.STEP_TRAPS
        if count < 0:
            return f.NEEDS_BUFFER
        answer, successor = _draw_successor(control, count)
        if answer != f.GOES_ON:
            return answer
        add(peek(control, f.TAKEN), action, count)
        if successor:
            _arrive(control, peek(control, f.DEPTH) + 1, successor)
            return f.GOES_ON
    if peek(control, f.SEEKS_DEADLOCK):
        return f.HIT
    poke(control, f.STEPS_LEFT, 0)
    add(control, f.RUNS, 1)
    return f.GOES_ON


@njit
def simulate(control, turns):  # type: ignore[no-untyped-def]
    """Take up to so many steps, of which the beginning of a run counts as one. Return an answer.

    RUNS counts those that have ended, and MAX_RUNS those that are still to begin.
    """
    poke(control, f.TRAP, 0)
    for _ in range(turns):
        if peek(control, f.IS_STOPPED):
            break
        if peek(control, f.STEPS_LEFT):
            answer = _step(control)
            if answer != f.GOES_ON:
                return answer
        elif peek(control, f.MAX_RUNS):
            add(control, f.MAX_RUNS, -1)
            index = below(control, peek(control, f.INITIAL_COUNT))
            _arrive(control, 0, peek(control, f.INITIAL) + 8 * peek(control, f.WORDS) * index)
    return f.GOES_ON
