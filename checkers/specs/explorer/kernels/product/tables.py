"""Tables that number keys of some words."""

from __future__ import annotations

from numba import njit

from ..graph import fields as f
from ..hashing import hash_words
from ..intrinsics import load_half, peek, poke, signed, store_half
from ..visited import copy, same
from . import fields as p


@njit
def key_at(table, number):  # type: ignore[no-untyped-def]
    """The address of a key in a table."""
    return peek(table, p.TABLE_ENTRIES) + 8 * ((1 + peek(table, p.TABLE_WORDS)) * number + 1)


@njit
def interned(g, table):  # type: ignore[no-untyped-def]
    """The number of the KEY in a table, which gets it if it is new."""
    key = peek(g, p.KEY)
    words = peek(table, p.TABLE_WORDS)
    chains = peek(table, p.TABLE_CHAINS)
    chain = signed(hash_words(key, words)) & peek(table, p.TABLE_CHAIN_MASK)
    number = load_half(chains, chain)
    while number != 0:
        if same(key, key_at(table, number), words):
            return number
        number = peek(key_at(table, number), -1)
    number = peek(table, p.TABLE_COUNT) + 1
    if number >= peek(table, p.TABLE_LIMIT):
        poke(g, f.STOP, f.NO_MEMORY)
        return 0
    poke(table, p.TABLE_COUNT, number)
    copy(key, key_at(table, number), words)
    poke(key_at(table, number), -1, load_half(chains, chain))
    store_half(chains, chain, number)
    return number
