"""Sorting keys, and dividing keys and states into parts."""

from __future__ import annotations

from numba import int64, njit, uint64

from ...control import DIGIT, DONE
from ..hashing import hash_pair, hash_words
from ..intrinsics import (
    high_product,
    load,
    load_half,
    lowest,
    peek,
    poke,
    signed,
    store,
    store_half,
    unsigned,
)
from ..visited import copy

_MASK = (1 << DIGIT) - 1


@njit
def _digit(key, shift):  # type: ignore[no-untyped-def]
    return signed(key >> unsigned(shift)) & _MASK


@njit
def _count(keys, count, shift, places):  # type: ignore[no-untyped-def]
    for digit in range(_MASK + 1):
        poke(places, digit, 0)
    for k in range(count):
        digit = _digit(load(keys, k), shift)
        poke(places, digit, peek(places, digit) + 1)


@njit
def sort(keys, count, spare, places):  # type: ignore[no-untyped-def]
    """A radix sort on the bits in which keys differ. Returns `keys` or `spare`: where they are.

    `places` has a word for each value of each digit of a key, and of one more.
    """
    varying = 0
    for k in range(count):
        varying |= signed(load(keys, k) ^ load(keys, 0))
    if varying != 0:
        _count(keys, count, lowest(varying), places)
    while varying != 0:
        shift = lowest(varying)
        varying &= ~(_MASK << shift)
        following = lowest(varying) if varying != 0 else 0
        later = places + (8 << DIGIT)
        total = 0
        for digit in range(_MASK + 1):
            size = peek(places, digit)
            poke(places, digit, total)
            poke(later, digit, 0)
            total += size
        for k in range(count):
            key = load(keys, k)
            place = peek(places, _digit(key, shift))
            poke(places, _digit(key, shift), place + 1)
            store(spare, place, key)
            poke(later, _digit(key, following), peek(later, _digit(key, following)) + 1)
        keys, spare, places = spare, keys, later
    return keys


@njit
def spread(keys, count, bounds, parts, places, target):  # type: ignore[no-untyped-def]
    """Copy each key to the next place of its part, or only count if `target` is 0.

    Part i has the keys from `bounds[i]` on, and `bounds[0]` is 0.
    """
    for k in range(count):
        key = load(keys, k)
        part = 0
        size = parts
        while size > 1:
            half = size >> 1
            part += half * int64(load(bounds, part + half) <= key)
            size -= half
        place = peek(places, part)
        poke(places, part, place + 1)
        if target != 0:
            store(target, place, key)
    return DONE


@njit
def route(states, count, words, visible, parts, places, target):  # type: ignore[no-untyped-def]
    """`spread` for states. The hash of their first `visible` words says their part."""
    for k in range(count):
        state = states + 8 * words * k
        part = high_product(hash_words(state, visible), parts)
        place = peek(places, part)
        poke(places, part, place + 1)
        if target != 0:
            copy(state, target + 8 * words * place, words)
    return DONE


@njit
def join(left, right, count, table, joined):  # type: ignore[no-untyped-def]
    """Number the distinct pairs of two arrays of halves. Returns how many there are.

    `joined` gets the number of each pair. `table` has `2 * count` halves.
    """
    slots = 2 * count
    distinct = 0
    for k in range(count):
        store(table, k, uint64(0))
    for k in range(count):
        a = load_half(left, k)
        b = load_half(right, k)
        slot = high_product(hash_pair(unsigned(a << 32 | b)), slots)
        other = load_half(table, slot) - 1
        while other >= 0 and (load_half(left, other) != a or load_half(right, other) != b):
            slot = slot + 1 if slot + 1 < slots else 0
            other = load_half(table, slot) - 1
        if other < 0:
            store_half(table, slot, k + 1)
            store_half(joined, k, distinct)
            distinct += 1
        else:
            store_half(joined, k, load_half(joined, other))
    return distinct
