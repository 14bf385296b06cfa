"""Short ways inside a fair part of the product, of which a loop is made.

Under symmetry, the obligation that a walk looks for has another number after each renaming. So the
breadth-first search is among pairs of a node and that number.
"""

from __future__ import annotations

from numba import int64, njit

from ...control import NONE
from ..graph import fields as f
from ..graph.edges import obligation_at
from ..graph.states import stopped
from ..graph.tarjan import rank_of
from ..intrinsics import peek, poke, store_half
from . import fields as p
from .labelling import tag_of
from .nodes import arrival_of, edge_at, edge_range, may_repeat, meet, target_of, transitions
from .renamings import renamed, renaming_at
from .tables import interned, key_at


@njit
def _enables(g, node, obligation):  # type: ignore[no-untyped-def]
    """True if a node's state enables an obligation."""
    first, last = edge_range(g, node)
    for at in range(first, last):
        if tag_of(g, edge_at(g, at)) >> p.OBLIGATION_SHIFT == obligation:
            return True
    return False


@njit
def _is_wanted(g, edge, transition, target, obligation, later):  # type: ignore[no-untyped-def]
    """True for a step that the walk looks for. At the target, the obligation is the `later` one."""
    words = peek(g, p.MASK_WORDS)
    if obligation == 0:
        grants = meet(peek(g, p.WANTED_GRANTS), transition + 8 * (1 + words), words)
        return grants or target == peek(g, p.WANTED_NODE)
    if tag_of(g, edge) >> p.OBLIGATION_SHIFT == obligation:
        return True
    role = peek(obligation_at(g, obligation), f.OBLIGATION_ROLE)
    return peek(role, f.ROLE_STRONG) == 0 and not _enables(g, target, later)


@njit
def _queue(g, node, obligation, before):  # type: ignore[no-untyped-def]
    """Add a pair to WALK, unless that has it."""
    walk = peek(g, p.WALK)
    known = peek(walk, p.TABLE_COUNT)
    poke(peek(g, p.KEY), 0, node | obligation << 32)
    if interned(g, walk) > known:
        store_half(peek(g, p.BEFORE), known + 1, before)


@njit
def route(g, start, unused):  # type: ignore[no-untyped-def]
    """The number in WALK of the nearest node of a fair part that has a wanted step in it."""
    walk = peek(g, p.WALK)
    _queue(g, start, peek(g, p.WANTED_OBLIGATION), int64(0))
    scan = 1
    while scan <= peek(walk, p.TABLE_COUNT) and not stopped(g):
        node = peek(key_at(walk, scan), 0) & f.HALF
        obligation = peek(key_at(walk, scan), 0) >> 32
        first, last = edge_range(g, node)
        for at in range(first, last):
            edge = edge_at(g, at)
            later = renamed(g, peek(g, p.OBLIGATION_ORBITS), obligation, renaming_at(g, at))
            transition, end, size = transitions(g, node, edge)
            while transition < end:
                target = target_of(g, arrival_of(g, node, at), transition)
                is_inside = rank_of(g, target) == rank_of(g, start)
                if is_inside and may_repeat(g, node, edge, transition):
                    if _is_wanted(g, edge, transition, target, obligation, later):
                        return scan
                    _queue(g, target, later, scan)
                transition += size
        scan += 1
    return NONE
