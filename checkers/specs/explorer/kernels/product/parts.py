"""Finds the parts of the product that an accepted and fair run can repeat for ever.

A component that requests what it never grants is searched again without those transitions. One that
never takes a strong obligation is searched again without the states that enable it. Its nodes
become QUEUED while the search goes on. That is safe, since they reach nothing on the stack.
"""

from __future__ import annotations

from numba import njit

from ..graph import fields as f
from ..graph.components import tally
from ..graph.edges import obligation_at
from ..graph.states import stopped
from ..graph.tarjan import close, current, enter, follow, leave, member, rank_of, set_rank
from ..intrinsics import load_half, peek, poke, store_half
from . import fields as p
from .labelling import tag_of
from .nodes import (
    arrival_of,
    edge_at,
    edge_range,
    may_repeat,
    meet,
    state_in,
    target_of,
    transitions,
)
from .renamings import carry_names, renamed, share_in_orbits
from .tables import interned, key_at

_UNFAIR = 0
_FAIR = 1
_PARTLY = 2


@njit
def _descends(g, node, cursor):  # type: ignore[no-untyped-def]
    """Follow the edges of a node from a cursor on. True if that enters another node."""
    first, last = edge_range(g, node)
    for at in range(first + cursor, last):
        edge = edge_at(g, at)
        transition, end, size = transitions(g, node, edge)
        while transition < end:
            target = target_of(g, arrival_of(g, node, at), transition)
            is_open = rank_of(g, target) < p.FAIR and may_repeat(g, node, edge, transition)
            if is_open and follow(g, node, target, at - first):
                return True
            transition += size
    return False


@njit
def _total(g, node, position):  # type: ignore[no-untyped-def]
    """Add the transitions along an edge that stay in the component to TOTALS. 1 if there are any.

    The masks have the bits that some request, that some grant, and that all request.
    """
    words = peek(g, p.MASK_WORDS)
    totals = peek(g, p.TOTALS)
    found = 0
    edge = edge_at(g, position)
    transition, end, size = transitions(g, node, edge)
    while transition < end:
        target = target_of(g, arrival_of(g, node, position), transition)
        if f.OPEN <= rank_of(g, target) < p.FAIR and may_repeat(g, node, edge, transition):
            found = 1
            if peek(g, p.OBLIGATION_ORBITS) != 0:
                carry_names(g, node, position, target)
            for word in range(2 * words):
                poke(totals, word, peek(totals, word) | peek(transition, 1 + word))
            for word in range(words):
                at = 2 * words + word
                poke(totals, at, peek(totals, at) & peek(transition, 1 + word))
        transition += size
    return found


@njit
def _forget_names(g, start):  # type: ignore[no-untyped-def]
    """Give only the first node of a component its names.

    Any other was entered from one below it on the stack, so it has got names when its turn comes.
    """
    poke(g, p.GENERATOR_COUNT, 0)
    for position in range(start, peek(g, f.HEIGHT)):
        names = p.SAME_NAMES if position == start else 0
        store_half(peek(g, p.NAMES_OF), member(g, position), names)


@njit
def _obligation(g, node, edge):  # type: ignore[no-untyped-def]
    """The number of an edge's obligation, under the names of the component that is judged, or 0."""
    number = tag_of(g, edge) >> p.OBLIGATION_SHIFT
    orbits = peek(g, p.OBLIGATION_ORBITS)
    if orbits == 0:
        return number
    return renamed(g, orbits, number, load_half(peek(g, p.NAMES_OF), node))


@njit
def _judged(g, start):  # type: ignore[no-untyped-def]
    """The verdict on the component at a position. TOTALS then begins with its ungranted bits."""
    words = peek(g, p.MASK_WORDS)
    totals = peek(g, p.TOTALS)
    for word in range(3 * words):
        poke(totals, word, 0 if word < 2 * words else -1)
    poke(g, f.STAMP, peek(g, f.STAMP) + 1)
    size = peek(g, f.HEIGHT) - start
    obligations = moves = 0
    if peek(g, p.OBLIGATION_ORBITS) != 0:
        _forget_names(g, start)
    for position in range(start, start + size):
        node = member(g, position)
        first, last = edge_range(g, node)
        for at in range(first, last):
            edge = edge_at(g, at)
            taken = _total(g, node, at) if size > 1 or edge & f.HALF == state_in(g, node) else 0
            moves |= taken
            obligation = _obligation(g, node, edge)
            if obligation != 0:
                obligations = tally(g, obligation_at(g, obligation), node, taken, obligations)
    for word in range(words):
        poke(totals, word, peek(totals, word) & ~peek(totals, words + word))
    if moves == 0 or meet(totals, totals + 16 * words, words):
        return _UNFAIR
    verdict = _PARTLY if meet(totals, totals, words) else _FAIR
    obligations = share_in_orbits(g, obligations, size)
    while obligations != 0:
        if peek(obligations, f.OBLIGATION_TAKEN) == 0:
            if peek(obligations, f.OBLIGATION_ENABLED) == size:
                return _UNFAIR
            if peek(peek(obligations, f.OBLIGATION_ROLE), f.ROLE_STRONG) != 0:
                verdict = _PARTLY
        obligations = peek(obligations, f.OBLIGATION_NEXT)
    return verdict


@njit
def _is_avoided(g, node):  # type: ignore[no-untyped-def]
    """True if a node enables a strong obligation that the component judged last never takes."""
    first, last = edge_range(g, node)
    for at in range(first, last):
        number = _obligation(g, node, edge_at(g, at))
        obligation = obligation_at(g, number)
        is_owed = number != 0 and peek(obligation, f.OBLIGATION_TAKEN) == 0
        if is_owed and peek(peek(obligation, f.OBLIGATION_ROLE), f.ROLE_STRONG) != 0:
            return True
    return False


@njit
def _requeue(g, start):  # type: ignore[no-untyped-def]
    """Have the rest of the component that was judged last searched again."""
    bans = peek(g, p.BANS)
    earlier = key_at(bans, load_half(peek(g, p.BAN_OF), member(g, start)))
    for word in range(peek(g, p.MASK_WORDS)):
        poke(peek(g, p.KEY), word, peek(earlier, word) | peek(peek(g, p.TOTALS), word))
    ban = interned(g, bans)
    for position in range(start, peek(g, f.HEIGHT)):
        node = member(g, position)
        store_half(peek(g, p.BAN_OF), node, ban)
        set_rank(g, node, f.CLOSED if _is_avoided(g, node) else f.QUEUED)


@njit
def _complete(g, start):  # type: ignore[no-untyped-def]
    """Take the component at a position off the stack, and return the verdict on it."""
    verdict = _judged(g, start)
    if verdict == _PARTLY:
        _requeue(g, start)
    elif verdict == _FAIR:
        for position in range(start, peek(g, f.HEIGHT)):
            set_rank(g, member(g, position), p.FAIR + peek(g, p.FAIR_PARTS))
        poke(g, p.FAIR_PARTS, peek(g, p.FAIR_PARTS) + 1)
    else:
        close(g, start)
    poke(g, f.HEIGHT, start)
    return verdict


@njit
def fair_parts(g, one_is_enough, unused):  # type: ignore[no-untyped-def]
    """Give the nodes of each fair part its rank. Returns the number of such parts."""
    # Late nodes first: their successors are closed, so the stacks stay low.
    position = peek(g, p.NODE_COUNT)
    is_requeued = False
    while not stopped(g) and (one_is_enough == 0 or peek(g, p.FAIR_PARTS) == 0):
        if peek(g, f.DEPTH) > 0:
            node, cursor = current(g)
            if not _descends(g, node, cursor):
                start = leave(g)
                if start >= 0 and _complete(g, start) == _PARTLY:
                    is_requeued = True
        elif position > 0:
            position -= 1
            node = peek(peek(g, p.NODES), position) & f.HALF
            if rank_of(g, node) == f.QUEUED:
                enter(g, node)
        elif is_requeued:
            position = peek(g, p.NODE_COUNT)
            is_requeued = False
        else:
            break
    return peek(g, p.FAIR_PARTS)
