"""Segments: ascending keys, packed as their differences. This is also their format in files.

    the number of keys                      a word
    the first key of each block             a word each
    where each block begins in the segment  a half each
    the blocks
    a word of zeros

A block has BLOCK keys; the last one repeats its last key. It begins with four bits for each key,
which give the bytes of its difference to the key before. Those bytes follow, the lowest first.
"""

from __future__ import annotations

from numba import int64, njit, uint64

from ...control import BLOCK, DONE, PADDING
from ..intrinsics import (
    leading_zeros,
    load,
    load_half,
    load_unaligned,
    matches,
    peek,
    poke,
    signed,
    store,
    store_half,
    store_unaligned,
    unsigned,
)

_LENGTHS = BLOCK // 16  # words at the start of a block


@njit
def _blocks(count):  # type: ignore[no-untyped-def]
    return (count + BLOCK - 1) // BLOCK


@njit
def pack(keys, count, segment):  # type: ignore[no-untyped-def]
    """Write a segment. Returns its bytes."""
    blocks = _blocks(count)
    poke(segment, 0, count)
    offsets = segment + 8 + 8 * blocks
    at = offsets + 4 * blocks
    for block in range(blocks):
        before = load(keys, BLOCK * block)
        store(segment, 1 + block, before)
        store_half(offsets, block, at - segment)
        head = at
        at += 8 * _LENGTHS
        for word in range(_LENGTHS):
            lengths = 0
            for k in range(16):
                key = load(keys, min(BLOCK * block + 16 * word + k, count - 1))
                length = (71 - leading_zeros(key - before)) >> 3
                store_unaligned(at, key - before)
                lengths |= length << 4 * k
                at += length
                before = key
            store_unaligned(head + 8 * word, unsigned(lengths))
    store_unaligned(at, uint64(0))
    return at + 8 - segment


@njit
def _unpack_block(segment, block, keys):  # type: ignore[no-untyped-def]
    head = segment + load_half(segment + 8 + 8 * _blocks(peek(segment, 0)), block)
    at = head + 8 * _LENGTHS
    key = load(segment, 1 + block)
    for word in range(_LENGTHS):
        lengths = signed(load_unaligned(head + 8 * word))
        for k in range(16):
            length = lengths >> 4 * k & 15
            # In two steps, because a shift by 64 bits has no meaning.
            beyond = -1 << 4 * length << 4 * length
            key += load_unaligned(at) & unsigned(~beyond)
            store(keys, 16 * word + k, key)
            at += length


@njit
def unpack(segment, keys):  # type: ignore[no-untyped-def]
    """Write the keys of a segment. Returns how many they are."""
    for block in range(_blocks(peek(segment, 0))):
        _unpack_block(segment, block, keys + 8 * BLOCK * block)
    return peek(segment, 0)


@njit
def seek(keys, start, end, key):  # type: ignore[no-untyped-def]
    """The first position from `start` on whose key is not below a key, or `end`. Near is fast."""
    step = 1
    while start + step <= end and load(keys, start + step - 1) < key:
        start += step
        step *= 2
    size = min(step - 1, end - start)
    while size > 0:
        half = size >> 1
        below = load(keys, start + half) < key
        start += (half + 1) * int64(below)
        size = size - half - 1 if below else half
    return start


@njit
def prepare(keys, count, marks):  # type: ignore[no-untyped-def]
    """Remove repeats from sorted keys, and make them ready for `mark`. Returns how many remain."""
    kept = 0
    before = ~uint64(0)  # no key is that great
    for k in range(count):
        key = load(keys, k)
        store(keys, kept, key)
        kept += int64(key != before)
        before = key
    for k in range(PADDING):
        store(keys, kept + k, ~uint64(0))
    for line in range(kept // 8 + 2):
        poke(marks, line, 0)
    return kept


@njit
def mark(keys, count, marks, segment, block_keys):  # type: ignore[no-untyped-def]
    """Mark the keys that a segment has: a word of `marks` stands for a cache line of keys.

    Only blocks in whose range a key lies are unpacked, into `block_keys`.
    """
    blocks = _blocks(peek(segment, 0))
    block = line = 0
    while block < blocks:
        at = seek(keys, 8 * line, count, load(segment, 1 + block))
        if at == count:
            break
        block = seek(segment + 8, block + 1, blocks, load(keys, at) + uint64(1)) - 1
        _unpack_block(segment, block, block_keys)
        line = at >> 3
        for k in range(BLOCK):
            key = load(block_keys, k)
            if load(keys, 8 * line + 7) < key:
                line += 1
                if load(keys, 8 * line + 7) < key:
                    line = seek(keys, 8 * line + 8, count, key) >> 3
            found = matches(keys, line, key)
            if found != 0:
                poke(marks, line, peek(marks, line) | found)
        block += 1
    return DONE


@njit
def sweep(keys, count, marks):  # type: ignore[no-untyped-def]
    """Remove the marked keys. Returns how many remain."""
    kept = 0
    for k in range(count):
        store(keys, kept, load(keys, k))
        kept += ~peek(marks, k >> 3) >> (k & 7) & 1
    return kept
