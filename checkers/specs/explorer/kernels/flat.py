"""Flat states: a state of a few words is stored whole, as a row, and its key is the row's number.

A bucket of the table then has sixteen entries, filled from its start. An entry has the number of a
row and, in the bits that this leaves, a tag from the state's hash. A match is confirmed on the row.
Successors stay where `expand` wrote them until they make a batch, while their buckets arrive.
"""

from __future__ import annotations

from numba import njit

from .. import control as c
from .hashing import hash_words
from .intrinsics import (
    acquire_half,
    exchange_half,
    high_product,
    increment,
    load,
    load_half,
    lowest,
    peek,
    poke,
    prefetch,
    prefetch_shared,
    signed,
    store,
    store_half,
    tagged_and_free,
)
from .visited import copy, same

_SLOTS = 16
_TAGGED = (1 << _SLOTS) - 1
_KNOWN = -1


@njit
def _tag(hashed, tags):  # type: ignore[no-untyped-def]
    """The tag of a hash; never zero."""
    tag = signed(hashed) & tags
    return tag if tag != 0 else tags


@njit
def line_up(ctl, states, count):  # type: ignore[no-untyped-def]
    """Put consecutive states behind those of the batch, and ask for their buckets."""
    words = peek(ctl, c.WORDS)
    first = peek(ctl, c.FILL)
    table = peek(ctl, c.TABLE)
    buckets = peek(ctl, c.BUCKETS)
    listed = peek(ctl, c.HELD_LIST)
    hashes = peek(ctl, c.HASHES)
    for k in range(first, first + count):
        hashed = hash_words(states, words)
        prefetch(table, 8 * high_product(hashed, buckets))
        store(hashes, k, hashed)
        poke(listed, k, states)
        states += 8 * words
    poke(ctl, c.FILL, first + count)


@njit
def _announce(ctl):  # type: ignore[no-untyped-def]
    """Ask for the rows that the states of the batch will be compared with."""
    words = peek(ctl, c.WORDS)
    rows = peek(ctl, c.ROWS)
    tags = peek(ctl, c.ROW_TAGS)
    table = peek(ctl, c.TABLE)
    buckets = peek(ctl, c.BUCKETS)
    hashes = peek(ctl, c.HASHES)
    for k in range(peek(ctl, c.PENDING), peek(ctl, c.FILL)):
        bucket = high_product(load(hashes, k), buckets)
        found = tagged_and_free(table, bucket, tags, _tag(load(hashes, k), tags))
        row = load_half(table, _SLOTS * bucket + lowest(found | 1 << _SLOTS - 1)) & ~tags
        prefetch_shared(rows, words * row)
        prefetch_shared(rows, words * row + words - 1)


@njit
def _free_slot(table, buckets, tags, rows, words, state, hashed):  # type: ignore[no-untyped-def]
    """The slot that a state goes to, or _KNOWN."""
    bucket = high_product(hashed, buckets)
    while True:
        found = tagged_and_free(table, bucket, tags, _tag(hashed, tags))
        while found & _TAGGED != 0:
            row = acquire_half(table, _SLOTS * bucket + lowest(found)) & ~tags
            if same(state, rows + 8 * words * row, words):
                return _KNOWN
            found &= found - 1
        if found != 0:
            return _SLOTS * bucket + lowest(found >> _SLOTS)
        bucket = bucket + 1 if bucket + 1 < buckets else 0


@njit
def _claim(table, slot, entry, shared):  # type: ignore[no-untyped-def]
    """Fill a free slot. False if another worker was faster."""
    if shared:
        return exchange_half(table, slot, 0, entry)
    store_half(table, slot, entry)
    return True


@njit
def insert_rows(ctl):  # type: ignore[no-untyped-def]
    """Add the states of the batch that are new, which empties it. DONE or TABLE_FULL."""
    _announce(ctl)
    words = peek(ctl, c.WORDS)
    rows = peek(ctl, c.ROWS)
    tags = peek(ctl, c.ROW_TAGS)
    table = peek(ctl, c.TABLE)
    buckets = peek(ctl, c.BUCKETS)
    hashes = peek(ctl, c.HASHES)
    listed = peek(ctl, c.HELD_LIST)
    arena = peek(ctl, c.ARENA)
    shared = peek(ctl, c.WORKERS) > 1
    count = peek(ctl, c.COUNT)
    limit = peek(ctl, c.LIMIT)
    row = peek(ctl, c.NEXT_ROW)
    k = peek(ctl, c.PENDING)
    fill = peek(ctl, c.FILL)
    while k < fill:
        state = peek(listed, k)
        hashed = load(hashes, k)
        slot = _free_slot(table, buckets, tags, rows, words, state, hashed)
        if slot != _KNOWN:
            if count >= limit:
                break
            if row & (c.ROW_BLOCK - 1) == 0:
                # The first row of a block stays empty, so that a lost race keeps the block.
                row = c.ROW_BLOCK * increment(peek(ctl, c.ROW_BLOCKS)) + 1
            copy(state, rows + 8 * words * row, words)
            if not _claim(table, slot, _tag(hashed, tags) | row, shared):
                continue
            poke(arena, count, row)
            count += 1
            row += 1
        k += 1
    poke(ctl, c.COUNT, count)
    poke(ctl, c.NEXT_ROW, row)
    if k < fill:
        poke(ctl, c.PENDING, k)
        return c.TABLE_FULL
    poke(ctl, c.PENDING, 0)
    poke(ctl, c.FILL, 0)
    poke(ctl, c.RAW, peek(ctl, c.RAW_START))
    return c.DONE


@njit
def enter_rows(ctl):  # type: ignore[no-untyped-def]
    """Enter the rows of this worker's arena into a new table."""
    words = peek(ctl, c.WORDS)
    rows = peek(ctl, c.ROWS)
    tags = peek(ctl, c.ROW_TAGS)
    table = peek(ctl, c.TABLE)
    buckets = peek(ctl, c.BUCKETS)
    shared = peek(ctl, c.WORKERS) > 1
    arena = peek(ctl, c.ARENA)
    count = peek(ctl, c.COUNT)
    for k in range(count):
        soon = rows + 8 * words * peek(arena, min(k + c.AHEAD, count - 1))
        prefetch(table, 8 * high_product(hash_words(soon, words), buckets))
        hashed = hash_words(rows + 8 * words * peek(arena, k), words)
        bucket = high_product(hashed, buckets)
        entry = _tag(hashed, tags) | peek(arena, k)
        while True:
            free = tagged_and_free(table, bucket, tags, 0) >> _SLOTS
            if free == 0:
                bucket = bucket + 1 if bucket + 1 < buckets else 0
            elif _claim(table, _SLOTS * bucket + lowest(free), entry, shared):
                break
    return c.DONE


@njit
def copy_rows(rows, words, keys, count, states):  # type: ignore[no-untyped-def]
    """Write the states of keys."""
    for k in range(count):
        copy(rows + 8 * words * peek(keys, k), states + 8 * words * k, words)
    return c.DONE
