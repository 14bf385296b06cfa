"""Filters: of the successors of a state, those that this worker has not found a moment ago.

The filter is a direct-mapped cache of recent successors. It only saves work: a miss is looked up in
the visited set.

A narrow filter holds hashes, of which none is zero, so an empty one has seen nothing. Any other
holds states, and zero is a state: `prepare` sees to it that it has not been seen either.
"""

from __future__ import annotations

from numba import int64, njit, uint64

from ..control import FEW_WORDS
from .hashing import mix
from .intrinsics import copy_halves, differing, load, poke, signed, store

_FACTOR = 0x9E3779B97F4A7C15
_NEXT = 0xD6E8FEB86659FD92  # even, so that all factors are odd


@njit
def prepare(filter_):  # type: ignore[no-untyped-def]
    """At the first place, that of the state of zeros, put one that belongs elsewhere."""
    store(filter_, 0, uint64(1))


@njit
def _place(state, words, bits):  # type: ignore[no-untyped-def]
    """The place of a state. Unlike in a good hash, the products do not wait for each other."""
    total = uint64(0)
    factor = uint64(_FACTOR)
    for i in range(words):
        total += load(state, i) * factor
        factor += uint64(_NEXT)
    return signed(total >> uint64(64 - bits))


@njit
def sift_narrow(filter_, bits, raw, count, state, hashes, fill):  # type: ignore[no-untyped-def]
    """Append the hashes of the successors that the filter has not seen; returns the new fill.

    Without branches: whether a successor is fresh is as good as random to the processor.
    """
    itself = load(state, 0)
    for k in range(count):
        target = load(raw, k)
        hashed = mix(target)
        line = signed(hashed >> uint64(64 - bits))
        seen = load(filter_, line)
        store(filter_, line, hashed)
        store(hashes, fill, hashed)
        fill += int64(seen != hashed) & int64(target != itself)
    return fill


@njit
def _sift_words(filter_, bits, raw, count, state, words, held):  # type: ignore[no-untyped-def]
    kept = 0
    for k in range(count):
        target = raw + 8 * words * k
        seen = filter_ + 8 * words * _place(target, words, bits)
        unlike_seen = unlike_state = uint64(0)
        for i in range(words):
            word = load(target, i)
            unlike_seen |= word ^ load(seen, i)
            unlike_state |= word ^ load(state, i)
            store(seen, i, word)
        poke(held, kept, target)
        kept += int64(unlike_seen != uint64(0)) & int64(unlike_state != uint64(0))
    return kept


@njit
def _sift_lines(filter_, bits, raw, count, state, words, held):  # type: ignore[no-untyped-def]
    size = 8 * (words + -words % 8)
    kept = 0
    for k in range(count):
        target = raw + 8 * words * k
        seen = filter_ + size * _place(target, words, bits)
        unlike_seen = unlike_state = 0
        for at in range(0, size, 64):
            inside = (1 << min(2 * words - (at >> 2), 16)) - 1
            unlike_seen |= differing(target + at, seen + at) & inside
            unlike_state |= differing(target + at, state + at) & inside
            copy_halves(target + at, seen + at)
        poke(held, kept, target)
        kept += int64(unlike_seen != 0) & int64(unlike_state != 0)
    return kept


@njit
def sift(filter_, bits, raw, count, state, words, held):  # type: ignore[no-untyped-def]
    """List the successors that a filter of whole states has not seen; returns how many.

    It is specialised for some widths, so that its loops unroll.
    """
    if words == 1:
        return _sift_words(filter_, bits, raw, count, state, 1, held)
    if words == 2:
        return _sift_words(filter_, bits, raw, count, state, 2, held)
    if words == 3:
        return _sift_words(filter_, bits, raw, count, state, 3, held)
    if words == FEW_WORDS:
        return _sift_words(filter_, bits, raw, count, state, FEW_WORDS, held)
    if words == 5:
        return _sift_lines(filter_, bits, raw, count, state, 5, held)
    if words == 6:
        return _sift_lines(filter_, bits, raw, count, state, 6, held)
    return _sift_lines(filter_, bits, raw, count, state, words, held)
