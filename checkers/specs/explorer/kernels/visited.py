"""The table of keys, and the arenas that list them in order.

The table is an open-addressing one of buckets, each a cache line of eight entries, filled from its
start. An entry is the hash of a key, which determines it. All workers add to the table, each entry
by one atomic operation, and the key goes to the arena of the worker that added it.
"""

from __future__ import annotations

from typing import Any

from numba import njit

from ..control import (
    AHEAD,
    ARENA,
    BUCKETS,
    COUNT,
    DONE,
    FILL,
    HASHES,
    LIMIT,
    PENDING,
    TABLE,
    TABLE_FULL,
    WORKERS,
)
from .hashing import mix, unmix
from .intrinsics import (
    exchange,
    high_product,
    known_and_free,
    load,
    lowest,
    peek,
    poke,
    prefetch,
    signed,
    store,
)

_KNOWN = -1


@njit
def same(a, b, words):  # type: ignore[no-untyped-def]
    """Compare two multi-word states for equality."""
    for i in range(words):  # noqa: SIM110 - a kernel has no generators
        if load(a, i) != load(b, i):
            return False
    return True


@njit
def copy(source, target, words):  # type: ignore[no-untyped-def]
    """Copy words."""
    for i in range(words):
        store(target, i, load(source, i))


@njit
def _free_slot(table, buckets, hashed):  # type: ignore[no-untyped-def]
    """The slot that a hash goes to, or _KNOWN."""
    bucket = high_product(hashed, buckets)
    found = known_and_free(table, bucket, hashed)
    while found == 0:
        bucket = bucket + 1 if bucket + 1 < buckets else 0
        found = known_and_free(table, bucket, hashed)
    return _KNOWN if found & 255 != 0 else 8 * bucket + lowest(found >> 8)


def _make_insert(shared: bool) -> Any:
    """`insert`, for one worker or for several."""

    @njit
    def add(ctl):  # type: ignore[no-untyped-def]
        hashes = peek(ctl, HASHES)
        arena = peek(ctl, ARENA)
        table = peek(ctl, TABLE)
        buckets = peek(ctl, BUCKETS)
        count = peek(ctl, COUNT)
        limit = peek(ctl, LIMIT)
        k = peek(ctl, PENDING)
        fill = peek(ctl, FILL)
        for ahead in range(k, min(fill, k + AHEAD)):
            prefetch(table, 8 * high_product(load(hashes, ahead), buckets))
        while k < fill:
            prefetch(table, 8 * high_product(load(hashes, k + AHEAD), buckets))
            hashed = load(hashes, k)
            slot = _free_slot(table, buckets, hashed)
            if slot != _KNOWN:
                if count >= limit:
                    break
                if not shared:
                    store(table, slot, hashed)
                elif not exchange(table, slot, 0, signed(hashed)):
                    continue  # another worker was faster: look again
                store(arena, count, unmix(hashed))
                count += 1
            k += 1
        poke(ctl, COUNT, count)
        poke(ctl, PENDING, k if k < fill else 0)
        poke(ctl, FILL, fill if k < fill else 0)
        return TABLE_FULL if k < fill else DONE

    return add


_alone = _make_insert(False)
_shared = _make_insert(True)


@njit
def insert(ctl):  # type: ignore[no-untyped-def]
    """Add the keys of the batch that are new, which empties it. DONE or TABLE_FULL."""
    return _shared(ctl) if peek(ctl, WORKERS) > 1 else _alone(ctl)


@njit
def enter_again(ctl):  # type: ignore[no-untyped-def]
    """Enter the keys of this worker's arena into a new table."""
    arena = peek(ctl, ARENA)
    count = peek(ctl, COUNT)
    table = peek(ctl, TABLE)
    buckets = peek(ctl, BUCKETS)
    shared = peek(ctl, WORKERS) > 1
    k = 0
    while k < count:
        prefetch(table, 8 * high_product(mix(load(arena, min(k + AHEAD, count - 1))), buckets))
        hashed = mix(load(arena, k))
        slot = _free_slot(table, buckets, hashed)
        if not shared:
            store(table, slot, hashed)
        elif not exchange(table, slot, 0, signed(hashed)):
            continue
        k += 1
    return DONE
