"""Renamings of nodes in the product: those of the edges, and the group of a component.

`liveness/quotient.py` explains the method.
"""

from __future__ import annotations

from numba import int64, njit

from ...control import NONE
from ..graph import fields as f
from ..graph.components import tally
from ..graph.edges import obligation_at
from ..intrinsics import call3, load_half, peek, poke, store_half
from . import fields as p
from .tables import interned, key_at


@njit
def number_same_names(g, unused, other):  # type: ignore[no-untyped-def]
    """Give the renaming that changes nothing the first number."""
    for node in range(peek(g, p.WIDTH)):
        poke(peek(g, p.KEY), node, node)
    return interned(g, peek(g, p.RENAMINGS))


@njit
def canonical(g, state, form):  # type: ignore[no-untyped-def]
    """Write the form in which a state is stored. Returns the number of the renaming to it."""
    key = peek(g, p.KEY)
    call3(peek(g, p.RENAMING), state, form, key)
    for node in range(peek(g, p.WIDTH)):
        poke(key, node, peek(key, node) + peek(peek(g, p.FIRSTS), node))
    return interned(g, peek(g, p.RENAMINGS))


@njit
def _image(g, orbits, number, names):  # type: ignore[no-untyped-def]
    """The number that an item of some orbits has when its nodes get the names at an address."""
    row = peek(orbits, number)
    if row == 0:
        return number
    code = 0
    for at in range(peek(row, p.ROW_COUNT)):
        code = code * peek(g, p.WIDTH) + peek(names, peek(row, p.ROW_NODES + at))
    return load_half(peek(row, p.ROW_TABLE), code)


@njit
def renamed(g, orbits, number, renaming):  # type: ignore[no-untyped-def]
    """The number of an item after a numbered renaming. `orbits` may be 0."""
    if orbits == 0 or renaming == p.SAME_NAMES:
        return number
    return _image(g, orbits, number, key_at(peek(g, p.RENAMINGS), renaming))


@njit
def renaming_at(g, position):  # type: ignore[no-untyped-def]
    """The number of the renaming on a stored edge."""
    if peek(g, p.WIDTH) == 0:
        return int64(p.SAME_NAMES)
    return load_half(peek(g, p.RENAMING_OF), position)


@njit
def _sift(g, names):  # type: ignore[no-untyped-def]
    """Add a renaming to the group of the component, and use it up (the filter of Sims).

    The slot (a, b) has the inverse of a renaming whose first change takes a to b. If the slot is
    taken, the product with it changes a no more. So the generators stay few.
    """
    width = peek(g, p.WIDTH)
    for node in range(width):
        image = peek(names, node)
        if image == node:
            continue
        slot = peek(g, p.SLOTS) + 8 * (1 + width) * (node * width + image)
        if peek(slot, width) != peek(g, f.STAMP):
            poke(slot, width, peek(g, f.STAMP))
            for other in range(width):
                poke(slot, peek(names, other), other)
            poke(peek(g, p.GENERATORS), peek(g, p.GENERATOR_COUNT), slot)
            poke(g, p.GENERATOR_COUNT, peek(g, p.GENERATOR_COUNT) + 1)
            return
        for other in range(node, width):
            poke(names, other, peek(slot, peek(names, other)))


@njit
def carry_names(g, node, position, target):  # type: ignore[no-untyped-def]
    """Take the names that a node's nodes have in its component along an edge inside that.

    The first edge to the target gives it its names. Any other closes a loop, which may rename.
    """
    width = peek(g, p.WIDTH)
    renamings = peek(g, p.RENAMINGS)
    own = key_at(renamings, load_half(peek(g, p.NAMES_OF), node))
    step = key_at(renamings, renaming_at(g, position))
    known = load_half(peek(g, p.NAMES_OF), target)
    key = peek(g, p.KEY)
    if known == 0:
        for at in range(width):
            poke(key, peek(step, at), peek(own, at))
        store_half(peek(g, p.NAMES_OF), target, interned(g, renamings))
    else:
        theirs = key_at(renamings, known)
        for at in range(width):
            poke(key, peek(theirs, peek(step, at)), peek(own, at))
        _sift(g, key)


@njit
def _inherit(obligation, image, size):  # type: ignore[no-untyped-def]
    """Count an obligation as taken, or as disabled somewhere, if its image is. True if so."""
    is_taken = peek(image, f.OBLIGATION_TAKEN) > peek(obligation, f.OBLIGATION_TAKEN)
    pauses = peek(image, f.OBLIGATION_ENABLED) < size == peek(obligation, f.OBLIGATION_ENABLED)
    if is_taken:
        poke(obligation, f.OBLIGATION_TAKEN, 1)
    if pauses:
        poke(obligation, f.OBLIGATION_ENABLED, 0)
    return is_taken or pauses


@njit
def share_in_orbits(g, obligations, size):  # type: ignore[no-untyped-def]
    """Let the tallied obligations share their tallies with their images under the group.

    Returns the list of them, with those images in it.
    """
    orbits = peek(g, p.OBLIGATION_ORBITS)
    each = obligation_at(g, int64(1)) - peek(g, f.OBLIGATIONS)
    is_settled = peek(g, p.GENERATOR_COUNT) == 0
    while not is_settled:
        is_settled = True
        obligation = obligations
        while obligation != 0:
            number = (obligation - peek(g, f.OBLIGATIONS)) // each
            for at in range(peek(g, p.GENERATOR_COUNT)):
                generator = peek(peek(g, p.GENERATORS), at)
                image = obligation_at(g, _image(g, orbits, number, generator))
                if peek(image, f.OBLIGATION_STAMP) != peek(g, f.STAMP):
                    obligations = tally(g, image, int64(NONE), int64(0), obligations)
                    poke(image, f.OBLIGATION_ENABLED, 0)
                    is_settled = False
                if _inherit(obligation, image, size):
                    is_settled = False
            obligation = peek(obligation, f.OBLIGATION_NEXT)
    return obligations
