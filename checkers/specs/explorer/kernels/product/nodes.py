"""The nodes of the product, and breadth-first searches among them. Its edges are not stored."""

from __future__ import annotations

from numba import njit

from ...control import NONE
from ..graph import fields as f
from ..graph.states import stopped
from ..graph.tarjan import grow, rank_of, set_rank
from ..intrinsics import load_half, peek, poke, store_half
from . import fields as p
from .labelling import tag_of
from .renamings import renamed, renaming_at
from .tables import key_at


@njit
def state_in(g, node):  # type: ignore[no-untyped-def]
    """The graph's state in a node."""
    return node & ((1 << peek(g, p.STATE_BITS)) - 1)


@njit
def _placement_in(g, node):  # type: ignore[no-untyped-def]
    """The number of the placement in a node."""
    return (node & ((1 << peek(g, p.SHIFT)) - 1)) >> peek(g, p.STATE_BITS)


@njit
def _placed(g, state, placement, renaming):  # type: ignore[no-untyped-def]
    """A node without the automaton's state, for a placement as it was before a renaming."""
    return state | renamed(g, peek(g, p.PLACEMENTS), placement, renaming) << peek(g, p.STATE_BITS)


@njit
def edge_range(g, node):  # type: ignore[no-untyped-def]
    """The positions of the first edge of a node's state, and behind its last."""
    state = state_in(g, node)
    return peek(peek(g, p.OFFSETS), state), peek(peek(g, p.OFFSETS), state + 1)


@njit
def edge_at(g, position):  # type: ignore[no-untyped-def]
    """A stored edge."""
    return peek(peek(g, p.EDGES), position)


@njit
def _index(g, node, label):  # type: ignore[no-untyped-def]
    """The position in TRANSITIONS of those from a node on a label."""
    row = (node >> peek(g, p.SHIFT)) * peek(g, p.CLASS_COUNT)
    labels = _placement_in(g, node) * peek(g, p.LABEL_COUNT)
    return row + load_half(peek(g, p.CLASS_OF), labels + label)


@njit
def transitions(g, node, edge):  # type: ignore[no-untyped-def]
    """The addresses of the first transition along an edge and of their end, and the size of one."""
    size = 8 * (1 + 2 * peek(g, p.MASK_WORDS))
    if edge & f.HALF == f.NOWHERE:
        return 0, 0, size
    known = peek(peek(g, p.TRANSITIONS), _index(g, node, edge >> p.LABEL_SHIFT))
    return known + 8, known + 8 + size * peek(known, 0), size


@njit
def arrival_of(g, node, position):  # type: ignore[no-untyped-def]
    """The node behind a stored edge, without the automaton's state."""
    state = edge_at(g, position) & f.HALF
    if peek(g, p.PLACEMENTS) == 0:
        return state
    return _placed(g, state, _placement_in(g, node), renaming_at(g, position))


@njit
def target_of(g, arrival, transition):  # type: ignore[no-untyped-def]
    """The node behind an edge and a transition."""
    return (peek(transition, 0) << peek(g, p.SHIFT)) | arrival


@njit
def meet(first, second, words):  # type: ignore[no-untyped-def]
    """True if two masks share a bit."""
    shared = 0
    for word in range(words):
        shared |= peek(first, word) & peek(second, word)
    return shared != 0


@njit
def may_repeat(g, node, edge, transition):  # type: ignore[no-untyped-def]
    """True if a loop may take a transition from a node."""
    if tag_of(g, edge) & p.FAULT != 0:
        return False
    ban = load_half(peek(g, p.BAN_OF), node)
    return ban == 0 or not meet(key_at(peek(g, p.BANS), ban), transition + 8, peek(g, p.MASK_WORDS))


@njit
def _reach(g, node, before):  # type: ignore[no-untyped-def]
    """Add a node to NODES, if it is new."""
    if rank_of(g, node) == f.FRESH:
        set_rank(g, node, f.QUEUED)
        poke(peek(g, p.NODES), peek(g, p.NODE_COUNT), ((before + 1) << 32) | node)
        poke(g, p.NODE_COUNT, peek(g, p.NODE_COUNT) + 1)


@njit
def _spread(g, node, edge, arrival):  # type: ignore[no-untyped-def]
    """Reach the nodes behind an edge. Returns their count, or NONE if transitions are MISSING."""
    index = _index(g, node, edge >> p.LABEL_SHIFT)
    if edge & f.HALF != f.NOWHERE and peek(peek(g, p.TRANSITIONS), index) == 0:
        poke(g, p.MISSING, index)
        return NONE
    count = 0
    transition, end, size = transitions(g, node, edge)
    while transition < end:
        _reach(g, target_of(g, arrival, transition), peek(g, p.SCAN))
        transition += size
        count += 1
    return count


@njit
def _reach_starts(g):  # type: ignore[no-untyped-def]
    """Add the initial nodes."""
    for first in range(peek(g, p.FIRST_PLACEMENT_COUNT)):
        placement = peek(peek(g, p.FIRST_PLACEMENTS), first)
        for at in range(peek(g, p.START_COUNT)):
            state = load_half(peek(g, p.STARTS), at)
            if state != f.NOWHERE:
                renaming = load_half(peek(g, p.START_RENAMINGS), at)
                _reach(g, _placed(g, state, placement, renaming), NONE)


@njit
def spread_nodes(g, most, unused):  # type: ignore[no-untyped-def]
    """Expand up to so many further nodes. Returns 1 if it cannot go on without MISSING."""
    if peek(g, p.NODE_COUNT) == 0:
        _reach_starts(g)
    for _ in range(most):
        scan = peek(g, p.SCAN)
        if scan == peek(g, p.NODE_COUNT):
            break
        node = peek(peek(g, p.NODES), scan) & f.HALF
        label = state_in(g, node) - peek(g, f.STATES)
        if label >= 0:
            here = node & ((1 << peek(g, p.SHIFT)) - 1)
            count = _spread(g, node, state_in(g, node) | (label << p.LABEL_SHIFT), here)
            if count < 0:
                return 1
            set_rank(g, node, p.CUT if count > 0 else f.CLOSED)
            poke(g, p.IS_CUT, peek(g, p.IS_CUT) | count)
        else:
            first, last = edge_range(g, node)
            for position in range(first, last):
                if _spread(g, node, edge_at(g, position), arrival_of(g, node, position)) < 0:
                    return 1
        poke(g, p.SCAN, scan + 1)
    return 0


@njit
def _visit(g, node):  # type: ignore[no-untyped-def]
    """Add a node to the queue in FRAMES, unless it has been seen."""
    if load_half(peek(g, p.SEEN), node) != peek(g, f.STAMP) & f.HALF:
        store_half(peek(g, p.SEEN), node, peek(g, f.STAMP))
        poke(peek(g, f.FRAMES), grow(g, f.DEPTH, f.MOST_DEPTH), node)


@njit
def nearest_cut(g, least, unused):  # type: ignore[no-untyped-def]
    """The position of the first item of NODES that a step has led beyond a bound, or NONE.

    Its state of the automaton has at least some number.
    """
    for position in range(peek(g, p.NODE_COUNT)):
        item = peek(peek(g, p.NODES), position)
        is_beyond = item >> 32 != 0 and state_in(g, item) >= peek(g, f.STATES)
        if is_beyond and (item & f.HALF) >> peek(g, p.SHIFT) >= least:
            return position
    return NONE


@njit
def nearest_fair(g, unused, other):  # type: ignore[no-untyped-def]
    """The position of the first item of NODES that lies in a fair part, or NONE."""
    for position in range(peek(g, p.NODE_COUNT)):
        if p.FAIR <= rank_of(g, peek(peek(g, p.NODES), position) & f.HALF) < p.CUT:
            return position
    return NONE


@njit
def nearest_goal(g, unused, other):  # type: ignore[no-untyped-def]
    """Like `nearest_fair`, for one that has met the goal, and leads to a fair part or a cut."""
    poke(g, f.STAMP, peek(g, f.STAMP) + 1)
    poke(g, f.DEPTH, 0)
    scan = 0
    for position in range(peek(g, p.NODE_COUNT)):
        node = peek(peek(g, p.NODES), position) & f.HALF
        if peek(peek(g, p.HAS_MET_GOAL), node >> peek(g, p.SHIFT)) != 0:
            _visit(g, node)
        while scan < peek(g, f.DEPTH) and not stopped(g):
            node = peek(peek(g, f.FRAMES), scan)
            scan += 1
            if p.FAIR <= rank_of(g, node) <= p.CUT:
                return position
            if state_in(g, node) >= peek(g, f.STATES):
                continue
            first, last = edge_range(g, node)
            for at in range(first, last):
                transition, end, size = transitions(g, node, edge_at(g, at))
                while transition < end:
                    _visit(g, target_of(g, arrival_of(g, node, at), transition))
                    transition += size
    return NONE
