"""Distributes a level's states among workers.

A worker starts with a share of its own, in the order of discovery or of keys. Neighbouring
states share successors, so its filter catches many duplicates before they are looked up. An idle
worker steals from the end of the largest remaining share. All workers then finish together, and
most states are still expanded next to their neighbours.
"""

from __future__ import annotations

from numba import njit

from ..control import (
    CHUNK,
    CHUNK_BITS,
    CLAIMS,
    CLAIMS_CHUNKS,
    CLAIMS_END,
    CLAIMS_FIRST,
    CLAIMS_SIZE,
    CURSOR,
    DONE,
    LAST,
    WORKER,
    WORKERS,
)
from .barrier import line
from .intrinsics import acquire, exchange, peek, poke, release

_PARTS = 16  # into which a worker's states are cut at least, if they are enough
_MASK = (1 << CHUNK_BITS) - 1


@njit
def offer(ctl, keys, count):  # type: ignore[no-untyped-def]
    """Put keys up for expansion, by this worker first."""
    chunk = CHUNK
    if peek(ctl, WORKERS) > 1:
        chunk = max(1, min(CHUNK, count // _PARTS))
    mine = line(ctl, peek(ctl, WORKER), CLAIMS)
    poke(mine, CLAIMS_FIRST, keys)
    poke(mine, CLAIMS_END, keys + 8 * count)
    poke(mine, CLAIMS_SIZE, 8 * chunk)
    release(mine, CLAIMS_CHUNKS, (count + chunk - 1) // chunk)
    return DONE


@njit
def _chunks_left(ctl, worker):  # type: ignore[no-untyped-def]
    word = acquire(line(ctl, worker, CLAIMS), CLAIMS_CHUNKS)
    return (word & _MASK) - (word >> CHUNK_BITS)


@njit
def _take(ctl, worker, first):  # type: ignore[no-untyped-def]
    """Take the first or the last chunk of a worker's states: its number, or -1."""
    claims = line(ctl, worker, CLAIMS)
    while True:
        word = acquire(claims, CLAIMS_CHUNKS)
        low = word >> CHUNK_BITS
        high = word & _MASK
        if low == high:
            return -1
        rest = word + (1 << CHUNK_BITS) if first else word - 1
        if exchange(claims, CLAIMS_CHUNKS, word, rest):
            return low if first else high - 1


@njit
def _richest(ctl):  # type: ignore[no-untyped-def]
    """The worker with the most chunks left, or -1 if none has any."""
    richest = -1
    most = 0
    for worker in range(peek(ctl, WORKERS)):
        left = _chunks_left(ctl, worker)
        if left > most:
            richest = worker
            most = left
    return richest


@njit
def next_chunk(ctl):  # type: ignore[no-untyped-def]
    """Take a chunk in hand. False when all states of the level are taken."""
    worker = peek(ctl, WORKER)
    chunk = _take(ctl, worker, True)
    while chunk < 0:
        worker = _richest(ctl)
        if worker < 0:
            return False
        chunk = _take(ctl, worker, False)
    claims = line(ctl, worker, CLAIMS)
    cursor = peek(claims, CLAIMS_FIRST) + chunk * peek(claims, CLAIMS_SIZE)
    poke(ctl, CURSOR, cursor)
    poke(ctl, LAST, min(cursor + peek(claims, CLAIMS_SIZE), peek(claims, CLAIMS_END)))
    return True
