"""Random numbers and small helpers. `control` is the address of the words of `fields.py`."""

from __future__ import annotations

from numba import njit

from ..hashing import hash_pair, mix
from ..intrinsics import high_product, peek, poke, signed, unsigned
from . import fields as f


@njit
def hashed(number):  # type: ignore[no-untyped-def]
    """A hash of an int64."""
    return signed(hash_pair(mix(unsigned(number))))


@njit
def add(address, index, amount):  # type: ignore[no-untyped-def]
    """Add to a word."""
    poke(address, index, peek(address, index) + amount)


@njit
def below(control, limit):  # type: ignore[no-untyped-def]
    """Draw a number from 0 up to, but without, a limit."""
    add(control, f.RANDOM, 1)
    return high_product(unsigned(hashed(peek(control, f.RANDOM))), limit)


@njit
def copy(source, target, words):  # type: ignore[no-untyped-def]
    """Copy words."""
    for word in range(words):
        poke(target, word, peek(source, word))


@njit
def are_equal(first, second, words):  # type: ignore[no-untyped-def]
    """True if the words at two addresses are the same."""
    word = 0
    while word < words and peek(first, word) == peek(second, word):
        word += 1
    return word == words
