"""Always-possible properties: clears UNMET in the states from which the goal can be reached.

The states of a component reach the same goals. A visit ends as soon as all goals are in reach, so
most states are expanded by a few actions only, and look up one successor.
"""

from __future__ import annotations

from numba import njit

from ...control import LEAVE_OUT
from ..findings import compare
from ..intrinsics import call2, call5, peek, poke
from ..visited import same
from . import fields as f
from .states import asking, marks_of, number_of, state_of, stopped, waiting
from .tarjan import close, current, enter, follow, leave, member, rank_of


@njit
def _expand(g, state, action):  # type: ignore[no-untyped-def]
    """Write the successors by one action to RAW, and return their number."""
    function = peek(peek(g, f.ACTIONS), action)
    limit = peek(g, f.RAW_LIMIT) + LEAVE_OUT
    return call5(function, state, peek(g, f.RAW), limit, peek(g, f.COVERAGE), g + 8 * f.TRAP)


@njit
def _form(g, place):  # type: ignore[no-untyped-def]
    """The address of a successor in canonical form."""
    after = peek(g, f.RAW) + 8 * peek(g, f.WORDS) * place
    if peek(g, f.CANONICAL) == 0:
        return after
    call2(peek(g, f.CANONICAL), after, peek(g, f.FORMS))
    return peek(g, f.FORMS)


@njit
def _ascends(g, state):  # type: ignore[no-untyped-def]
    """True if a step leads to a greater state."""
    action = 0
    while peek(peek(g, f.ACTIONS), action) != 0:
        for k in range(_expand(g, state, action)):
            if compare(_form(g, k), state, peek(g, f.WORDS)) > 0:
                return True
        action += 1
    return False


@njit
def climbs(g, start, end):  # type: ignore[no-untyped-def]
    """1 if each state of a range that misses a goal has a step to a greater packed state.

    If that is so everywhere, such steps end in the goal, and no state has to be looked up.
    """
    for number in range(end - 1, start - 1, -1):
        misses = waiting(g, marks_of(g, number)) != 0
        if stopped(g) or (misses and not _ascends(g, state_of(g, number))):
            return 0
    return 1


@njit
def _inherit(g, number, target):  # type: ignore[no-untyped-def]
    """A state reaches all that its target does. Returns the cases that remain."""
    marks = marks_of(g, number) & (marks_of(g, target) | ~peek(g, f.CASES))
    poke(peek(g, f.MARKS), number, marks)
    return waiting(g, marks)


@njit
def _descend(g, number, cursor, bits):  # type: ignore[no-untyped-def]
    """Follow a state's edges from a cursor on. True if another state was entered.

    A cursor has an action in its lower `bits`, and above them a position among its successors.
    """
    words = peek(g, f.WORDS)
    state = state_of(g, number)
    action = cursor & ((1 << bits) - 1)
    start = cursor >> bits
    while peek(peek(g, f.ACTIONS), action) != 0:
        count = _expand(g, state, action)
        if count < 0 or count << bits > f.HALF:
            poke(g, f.STOP, f.NO_MEMORY)
        for k in range(start, count):
            form = _form(g, k)
            target = f.NOWHERE if same(form, state, words) else number_of(g, form)
            if target == f.NOWHERE:
                continue
            if _inherit(g, number, target) == 0:
                return False
            if follow(g, number, target, ((k + 1) << bits) | action):
                return True
        action += 1
        start = 0
    return False


@njit
def reach(g, bits, unused):  # type: ignore[no-untyped-def]
    """Decide the cases in every state that asks for them. `bits` hold the number of an action."""
    # Late states first: their successors are mostly decided.
    root = peek(g, f.STATES)
    while not stopped(g):
        if peek(g, f.DEPTH) == 0:
            if root == 0:
                break
            root -= 1
            if asking(g, marks_of(g, root)) == 0 or rank_of(g, root) != f.FRESH:
                continue
            enter(g, root)
        number, cursor = current(g)
        if waiting(g, marks_of(g, number)) != 0 and _descend(g, number, cursor, bits):
            continue
        poke(g, f.VISITS, peek(g, f.VISITS) + 1)
        start = leave(g)
        if peek(g, f.DEPTH) > 0:
            _inherit(g, current(g)[0], number)
        if start >= 0:
            for position in range(start + 1, peek(g, f.HEIGHT)):
                _inherit(g, member(g, position), number)
            close(g, start)
    return 0
