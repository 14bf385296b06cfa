"""Incremental comparison of growing sequences."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.language.values.core import Value


def same(left: Sequence[Value], right: Sequence[Value], first: int, last: int) -> bool:
    """Compare two sequences over a half-open range of positions.

    Raises IndexError if one ends within the range before a difference is found.
    """
    if last <= first:
        return True
    if left is right and last <= len(left):
        return True
    equal = left[first:last] == right[first:last]
    if equal and last <= min(len(left), len(right)):
        return True
    if common(left, right, first) < min(last, len(left), len(right)):
        return False
    raise IndexError(last)


def common(left: Sequence[Value], right: Sequence[Value], start: int = 0) -> int:
    """The first position, from `start` on, at which they differ or one of them ends."""
    least = min(len(left), len(right))
    if left[start:least] == right[start:least]:
        return max(start, least)
    while left[start] == right[start]:
        start += 1
    return start


class CommonPrefixCache:
    """Caches the common prefix of the sequences of each pair of nodes, by index.

    Invariant: `length` of two nodes is the length of a known common prefix, until `cut` reports a
    change within it. The list is never replaced.
    """

    def __init__(self) -> None:
        self._sequences: Sequence[Sequence[Value]] = ()
        self.length: list[list[int]] = []

    def begin(self, sequences: Sequence[Sequence[Value]]) -> None:
        """Track new sequences, which the caller updates in place, and clear the cache."""
        self._sequences = sequences
        self.length[:] = [[0] * len(sequences) for _ in sequences]

    def agree(self, one: int, other: int, last: int) -> bool:
        """`same(sequences[one], sequences[other], 0, last)`."""
        known = self.length[one]
        left = self._sequences[one]
        right = self._sequences[other]
        length = known[other] = common(left, right, known[other])
        return length >= last or same(left, right, length, last)

    def cut(self, node: int, length: int) -> None:
        """The sequence of a node has kept its first `length` elements only."""
        self.length[node] = [min(agreed, length) for agreed in self.length[node]]
        for known in self.length:
            known[node] = min(known[node], length)


class UnchangedPrefixes:
    """Tracks the prefix of each node's sequence that the last step left unchanged.

    Invariant: for an unchanged node, that is the whole sequence.
    """

    def __init__(self) -> None:
        self._now: Sequence[Sequence[Value]] = ()
        self._before: Sequence[Sequence[Value]] = ()
        self._length: list[int] = []

    def begin(self, now: Sequence[Sequence[Value]], before: Sequence[Sequence[Value]]) -> None:
        """Track new sequences, which the caller updates in place. They start unchanged."""
        self._now = now
        self._before = before
        self._length = [len(one) for one in now]

    def note(self, node: int, length: int | None = None) -> None:
        """Record the length of the unchanged prefix; None if the node did not change."""
        self._length[node] = len(self._now[node]) if length is None else length

    def agree(self, node: int, last: int) -> bool:
        """`same(before[node], now[node], 0, last)`."""
        length = self._length[node]
        return last <= length or same(self._before[node], self._now[node], length, last)
