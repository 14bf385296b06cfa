"""Breadth-first searches for one case: the way into a loop, and the legs of the loop.

An item of the queue has twice the number of a state in its lower half, plus 1 if the case is
waiting. Its upper half is the position of the item before it, plus 1. Successors come in the
spec's order, so a way does not depend on how the states are numbered.
"""

from __future__ import annotations

from numba import njit

from ...control import NONE
from ..intrinsics import peek, poke
from . import fields as f
from .edges import edges_of, following, obligation_at
from .states import asking, marks_of, number_of, stopped, waiting
from .survey import mark
from .tarjan import grow


@njit
def _append(g, number, waits, before):  # type: ignore[no-untyped-def]
    """Add an item to the queue, and return its position."""
    position = grow(g, f.DEPTH, f.MOST_DEPTH)
    poke(peek(g, f.FRAMES), position, ((before + 1) << 32) | (2 * number + waits))
    mark(g, number, f.SEEN | (f.SEEN << waits))
    return position


@njit
def _reach(g, number, waited, before):  # type: ignore[no-untyped-def]
    """Queue a state, unless it has been seen or the case can never wait again."""
    marks = marks_of(g, number)
    waits = 1 if (waiting(g, marks) if waited != 0 else asking(g, marks)) != 0 else 0
    over = waits == 0 and peek(g, f.FROM_START) & peek(g, f.CASES) != 0
    if not over and marks & (f.SEEN << waits) == 0:
        _append(g, number, waits, before)


@njit
def _forget(g):  # type: ignore[no-untyped-def]
    """Remove the marks of the search. The items stay readable."""
    for position in range(peek(g, f.DEPTH)):
        number = (peek(peek(g, f.FRAMES), position) & f.HALF) >> 1
        poke(peek(g, f.MARKS), number, marks_of(g, number) & ~(3 * f.SEEN))
    poke(g, f.DEPTH, 0)


@njit
def find_prefix(g, starts, count):  # type: ignore[no-untyped-def]
    """Find a shortest run from these states that waits in a FAIR state or, with TO_CUT, at a cut.

    Returns the position of its last item, or NONE.
    """
    case = peek(g, f.CASES)
    for k in range(count):
        state = starts + 8 * peek(g, f.WORDS) * k
        number = number_of(g, state)
        if number != f.NOWHERE:
            _reach(g, number, 0, NONE)
    found = NONE
    position = 0
    while found < 0 and position < peek(g, f.DEPTH) and not stopped(g):
        item = peek(peek(g, f.FRAMES), position) & f.HALF
        edges = edges_of(g, item >> 1)
        goal = peek(edges, f.LIST_CUT) if peek(g, f.TO_CUT) else marks_of(g, item >> 1) >> f.FAIR
        if item & 1 != 0 and goal & case != 0:
            found = position
        for k in range(peek(edges, f.LIST_COUNT)):
            target = peek(edges, f.LIST_EDGES + k) & f.HALF
            if target != f.NOWHERE:
                _reach(g, target, item & 1, position)
        position += 1
    _forget(g)
    return found


@njit
def _owed(g, edge):  # type: ignore[no-untyped-def]
    """The address of an edge's obligation if it has the current STAMP, else 0."""
    obligation = obligation_at(g, edge >> f.OBLIGATION_SHIFT)
    return obligation if peek(obligation, f.OBLIGATION_STAMP) == peek(g, f.STAMP) else 0


@njit
def _relieves(g, number, edges):  # type: ignore[no-untyped-def]
    """True if a state disables an owed weak obligation, or fails the goal where that is owed."""
    enabled = 0
    for k in range(peek(edges, f.LIST_COUNT)):
        obligation = _owed(g, peek(edges, f.LIST_EDGES + k))
        if obligation != 0 and peek(obligation, f.OBLIGATION_LAST) != number:
            poke(obligation, f.OBLIGATION_LAST, number)
            enabled += 1 - peek(peek(obligation, f.OBLIGATION_ROLE), f.ROLE_STRONG)
    unmet = peek(g, f.OWED_UNMET) != 0 and marks_of(g, number) & peek(g, f.CASES) != 0
    return unmet or enabled < peek(g, f.OWED_WEAK)


@njit
def leg(g, start, home):  # type: ignore[no-untyped-def]
    """Find a short way INSIDE that settles something owed or reaches `home`. See `find_prefix`."""
    found = NONE
    position = _append(g, start, 0, NONE)
    while found < 0 and position < peek(g, f.DEPTH) and not stopped(g):
        number = (peek(peek(g, f.FRAMES), position) & f.HALF) >> 1
        edges = edges_of(g, number)
        if _relieves(g, number, edges):
            found = position
            break
        for k in range(peek(edges, f.LIST_COUNT)):
            edge = peek(edges, f.LIST_EDGES + k)
            target = edge & f.HALF
            if following(g, peek(g, f.CASES), edge) == 0 or marks_of(g, target) & f.INSIDE == 0:
                continue
            if target == home or _owed(g, edge) != 0:
                found = _append(g, target, 0, position)
                break
            if marks_of(g, target) & f.SEEN == 0:
                _append(g, target, 0, position)
        position += 1
    _forget(g)
    return found
