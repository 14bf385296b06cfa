"""Reads and makes the masks and tables of `kernels/product/`."""

from __future__ import annotations

import ctypes

from ..kernels.product import fields as p
from ..threads.memory import affordable
from .stored_graph import LivenessGraph, words_at

_LEAST_CHAINS = 1 << 10


def halves_at(address: int, count: int) -> ctypes.Array[ctypes.c_uint32]:
    """A view of memory."""
    return (ctypes.c_uint32 * count).from_address(address)


def words_for(bits: int) -> int:
    """The number of words in a mask."""
    return max(1, -(-bits // 64))


def split(mask: int, words: int) -> list[int]:
    """The words of a mask, the lowest first."""
    return [mask >> 64 * word & (1 << 64) - 1 for word in range(words)]


def mask_at(address: int, words: int) -> int:
    """The mask in some words of memory."""
    return int.from_bytes(ctypes.string_at(address, 8 * words), "little")


class KeyTable:
    """A table in which the kernels number keys of some words. A field points at it.

    It is quickest with up to the `expected` keys, by default a few for each state.
    """

    def __init__(
        self, graph: LivenessGraph, field: int, words: int, most: int, expected: int = 0
    ) -> None:
        self._entry = 8 * (1 + words)
        limit = affordable(most + 2, self._entry)
        chains = max(_LEAST_CHAINS, 1 << min(most, expected or graph.states // 4).bit_length())
        head = [0] * p.TABLE_FIELDS
        head[p.TABLE_WORDS] = words
        head[p.TABLE_LIMIT] = limit
        head[p.TABLE_ENTRIES] = graph.region((field, "entries"), self._entry * limit)
        head[p.TABLE_CHAINS] = graph.region((field, "chains"), 4 * chains)
        head[p.TABLE_CHAIN_MASK] = chains - 1
        graph.put(field, head)
        self._head = words_at(graph[field], p.TABLE_FIELDS)

    @property
    def end(self) -> int:
        """The number behind the last key."""
        return int(self._head[p.TABLE_COUNT]) + 1

    @property
    def size(self) -> int:
        """The bytes in use."""
        return (self._entry + 4) * self.end

    def _address(self, number: int) -> int:
        return int(self._head[p.TABLE_ENTRIES]) + self._entry * number + 8

    def __getitem__(self, number: int) -> int:
        """A key, whose first word is the lowest."""
        return mask_at(self._address(number), self._head[p.TABLE_WORDS])

    def words(self, number: int) -> tuple[int, ...]:
        """The words of a key."""
        return tuple(words_at(self._address(number), self._head[p.TABLE_WORDS]))
