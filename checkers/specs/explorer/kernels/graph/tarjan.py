"""The stacks of Tarjan's algorithm for strongly connected components, with one rank a state.

A state's position on the stack serves as its depth-first number. A frame has that position in its
lower half, and in the upper half a cursor among the state's edges.
"""

from __future__ import annotations

from numba import njit

from ..intrinsics import load_half, peek, poke, store_half
from . import fields as f


@njit
def rank_of(g, number):  # type: ignore[no-untyped-def]
    """The rank of a state."""
    return load_half(peek(g, f.RANKS), number)


@njit
def set_rank(g, number, rank):  # type: ignore[no-untyped-def]
    """Set the rank of a state."""
    store_half(peek(g, f.RANKS), number, rank)


@njit
def member(g, position):  # type: ignore[no-untyped-def]
    """The state at a position of the stack."""
    return load_half(peek(g, f.STACK), position)


@njit
def grow(g, count, most):  # type: ignore[no-untyped-def]
    """Add 1 to a count, keep its maximum, and return the old value."""
    before = peek(g, count)
    poke(g, count, before + 1)
    poke(g, most, max(peek(g, most), before + 1))
    return before


@njit
def enter(g, number):  # type: ignore[no-untyped-def]
    """Begin the visit of a state."""
    position = grow(g, f.HEIGHT, f.MOST_HEIGHT)
    store_half(peek(g, f.STACK), position, number)
    set_rank(g, number, f.OPEN + position)
    poke(peek(g, f.FRAMES), grow(g, f.DEPTH, f.MOST_DEPTH), position)


@njit
def current(g):  # type: ignore[no-untyped-def]
    """The state that is being visited, and its cursor."""
    frame = peek(g, f.FRAMES) + 8 * (peek(g, f.DEPTH) - 1)
    return member(g, peek(frame, 0) & f.HALF), (peek(frame, 0) >> 32) & f.HALF


@njit
def follow(g, number, target, cursor):  # type: ignore[no-untyped-def]
    """Follow an edge. True if that enters the target; the source then resumes at the cursor."""
    rank = rank_of(g, target)
    if rank >= f.OPEN:
        set_rank(g, number, min(rank, rank_of(g, number)))
        return False
    frame = peek(g, f.FRAMES) + 8 * (peek(g, f.DEPTH) - 1)
    poke(frame, 0, (peek(frame, 0) & f.HALF) | (cursor << 32))
    enter(g, target)
    return True


@njit
def leave(g):  # type: ignore[no-untyped-def]
    """End the visit of a state. Returns the position of the component that it completes, or -1."""
    depth = peek(g, f.DEPTH) - 1
    poke(g, f.DEPTH, depth)
    position = peek(peek(g, f.FRAMES), depth) & f.HALF
    rank = rank_of(g, member(g, position))
    if rank == f.OPEN + position:
        return position
    parent, _ = current(g)
    set_rank(g, parent, min(rank, rank_of(g, parent)))
    return -1


@njit
def close(g, start):  # type: ignore[no-untyped-def]
    """Take the component at a position off the stack."""
    for position in range(start, peek(g, f.HEIGHT)):
        set_rank(g, member(g, position), f.CLOSED)
    poke(g, f.HEIGHT, start)
