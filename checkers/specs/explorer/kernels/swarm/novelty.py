"""Keeps the states that are new in some view, and chooses one to go on from."""

from __future__ import annotations

from numba import njit

from ..intrinsics import count_ones, load, lowest, peek, poke, signed, unsigned
from . import fields as f
from .basics import add, below, copy, hashed

_FRESH_EVERY = 16  # runs
_CANDIDATE_BITS = 9  # The rarest of 1 to 256 cells is taken.


@njit
def _leaf_hash(leaf, state):  # type: ignore[no-untyped-def]
    bits = load(state, peek(leaf, f.LEAF_WORD)) >> load(leaf, f.LEAF_SHIFT)
    bits &= load(leaf, f.LEAF_MASK)
    reading = peek(leaf, f.LEAF_READING)
    if reading == f.AS_SIZE:
        return unsigned(count_ones(bits)) * load(leaf, f.LEAF_SALT)
    if reading == f.AS_PRESENCE:
        bits = min(bits, unsigned(1))
    return unsigned(hashed(signed(bits) ^ peek(leaf, f.LEAF_SALT)))


@njit
def _set_digest(control, number, value):  # type: ignore[no-untyped-def]
    """Return the digest's bit if it changes."""
    code = hashed(signed(value) ^ hashed(number))
    before = peek(peek(control, f.DIGESTS), number)
    poke(peek(control, f.DIGESTS), number, code)
    return 0 if code == before else 1 << number


@njit
def _digest(control, variable, state):  # type: ignore[no-untyped-def]
    """Hash the set and the multiset of a variable's items. Return a mask of changed digests."""
    item = coarse = fine = unsigned(0)
    leaf = peek(variable, f.FIRST_LEAF)
    while leaf < peek(variable, f.END_LEAF):
        item += _leaf_hash(leaf, state)
        if peek(leaf, f.LEAF_ENDS_ITEM):
            code = hashed(signed(item))
            coarse |= unsigned(1 << (code & 63) | 1 << (code >> 6 & 63))
            fine += unsigned(code)
            item = unsigned(0)
        leaf += 8 * f.LEAF_SIZE
    number = peek(variable, f.DIGEST)
    return _set_digest(control, number, coarse) | _set_digest(control, number + 1, fine)


@njit
def renew_digests(control, before, state):  # type: ignore[no-untyped-def]
    """Bring the digests from one state to another, and return a mask of those that change."""
    changed = 0
    for number in range(peek(control, f.VARIABLE_COUNT)):
        variable = peek(control, f.VARIABLES) + 8 * f.VARIABLE_SIZE * number
        difference = 0
        for word in range(peek(variable, f.FIRST_WORD), peek(variable, f.END_WORD)):
            difference |= peek(before, word) ^ peek(state, word)
        if before == state or difference & peek(variable, f.WORD_MASK):
            changed |= _digest(control, variable, state)
    return changed


@njit
def _cell(control, view):  # type: ignore[no-untyped-def]
    """The cell of the current state in a view; 0 if it is new and the view is full."""
    key = 0
    rest = peek(view, f.VIEW_DIGESTS)
    while rest:
        key ^= peek(peek(control, f.DIGESTS), lowest(rest))
        rest &= rest - 1
    slot = key >> 8
    key |= 1
    while True:
        cell = view + 8 * (f.VIEW_HEAD + f.MOST_CELLS + f.CELL_SIZE * (slot & f.SLOTS - 1))
        if peek(cell, f.CELL_KEY) == key:
            return cell
        if peek(cell, f.CELL_KEY) == 0:
            break
        slot += 1
    if peek(view, f.VIEW_CELLS) == f.MOST_CELLS:
        return 0
    poke(cell, f.CELL_KEY, key)
    poke(view, f.VIEW_HEAD + peek(view, f.VIEW_CELLS), cell)
    add(view, f.VIEW_CELLS, 1)
    add(control, f.CELL_COUNT, 1)
    poke(control, f.LATEST, peek(control, f.RUNS))
    return cell


@njit
def _new_point(control):  # type: ignore[no-untyped-def]
    point = peek(control, f.POINTS_END)
    words = peek(control, f.WORDS)
    poke(point, f.POINT_LINK, peek(control, f.LAST_LINK))
    poke(point, f.POINT_DEPTH, peek(control, f.DEPTH))
    copy(peek(control, f.STATE), point + 8 * f.POINT_HEAD, words)
    add(control, f.POINTS_END, 8 * (f.POINT_HEAD + words))
    poke(control, f.LINKS_KEPT, peek(control, f.LINK_COUNT))
    return point


@njit
def visit(control, changed):  # type: ignore[no-untyped-def]
    """Count the current state in the views with a changed digest. A cell keeps its shortest run."""
    point = 0
    for number in range(peek(control, f.VIEW_COUNT)):
        view = peek(control, f.VIEWS) + 8 * f.VIEW_SIZE * number
        cell = _cell(control, view) if peek(view, f.VIEW_DIGESTS) & changed else 0
        if cell:
            add(cell, f.CELL_VISITS, 1)
            known = peek(cell, f.CELL_POINT)
            if known == 0 or peek(control, f.DEPTH) < peek(known, f.POINT_DEPTH):
                point = point or _new_point(control)
                poke(cell, f.CELL_POINT, point)


@njit
def rare_point(control):  # type: ignore[no-untyped-def]
    """Draw the restart point of a rarely visited cell; 0 to begin at an initial state."""
    if below(control, _FRESH_EVERY) == 0:
        return 0
    view = peek(control, f.VIEWS) + 8 * f.VIEW_SIZE * below(control, peek(control, f.VIEW_COUNT))
    if peek(view, f.VIEW_CELLS) == 0:
        return 0
    rarest = 0
    for _ in range(1 << below(control, _CANDIDATE_BITS)):
        cell = peek(view, f.VIEW_HEAD + below(control, peek(view, f.VIEW_CELLS)))
        if rarest == 0 or peek(cell, f.CELL_VISITS) < peek(rarest, f.CELL_VISITS):
            rarest = cell
    add(rarest, f.CELL_VISITS, 1)
    return peek(rarest, f.CELL_POINT)
