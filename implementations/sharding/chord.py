"""A Chord member's pointers, and the rules that repair them.

`chord_peer.ChordPeer` adds messages and timers.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from quorate.runtime.contract import LocalError, switch_to_flawed


@dataclass(frozen=True)
class ChordPointers:
    """A member's answer to a query."""

    successors: tuple[int, ...]
    predecessor: int


class ChordMember:
    """A node on a circle of `ids` identifiers. Call `found` or `join` first."""

    pointers: ChordPointers

    def __init__(self, me: int, ids: int, flaws: Iterable[str] = ()) -> None:
        """Create a node that is in no ring yet."""
        switch_to_flawed(self, frozenset(flaws))
        self.me = me
        self.ids = ids
        self.candidate: int | None = None

    def found(self, base: Iterable[int], length: int) -> None:
        """Start in the ideal ring of `base`, with `length` successors."""
        ring = sorted({*base, self.me})
        if not self._may_found(len(ring), length):
            raise LocalError(f"a base needs more than {length} nodes, not {len(ring)}")
        at = ring.index(self.me)
        steps = range(self.entries(length))
        successors = tuple(ring[(at + 1 + step) % len(ring)] for step in steps)
        self.pointers = ChordPointers(successors, ring[at - 1])

    def follows(self, via: int, answer: ChordPointers) -> bool:
        """True if this node lies between `via` and its first successor."""
        return self._inside(via, self.me, answer.successors[0])

    def join(self, via: int, answer: ChordPointers) -> None:
        """Join behind `via`."""
        if not self.follows(via, answer):
            raise LocalError(f"{via} does not precede {self.me}")
        self.pointers = ChordPointers(answer.successors, via)

    def to_query(self) -> int:
        """Return the node whose answer `stabilize` needs."""
        return self.pointers.successors[0] if self.candidate is None else self.candidate

    def stabilize(self, answer: ChordPointers | None) -> None:
        """Apply the answer of `to_query()`, or None if that node is dead."""
        asked = self.to_query()
        first_query = self.candidate is None
        self.candidate = None
        successors = self.pointers.successors
        if answer is not None:
            successors = (asked, *answer.successors[:-1])
            if first_query and self._inside(self.me, answer.predecessor, asked):
                self.candidate = answer.predecessor
        elif first_query:
            successors = (*successors[1:], (successors[-1] + 1) % self.ids)
        self.pointers = ChordPointers(successors, self.pointers.predecessor)

    def rectify(self, sender: int, *, predecessor_lives: bool) -> None:
        """Apply a notification from a node whose first successor this is."""
        if not predecessor_lives or self._inside(self.pointers.predecessor, sender, self.me):
            self.pointers = ChordPointers(self.pointers.successors, sender)

    def _inside(self, start: int, middle: int, end: int) -> bool:
        return 0 < (middle - start) % self.ids < ((end - start) % self.ids or self.ids)

    def _may_found(self, size: int, length: int) -> bool:
        return size > length

    def entries(self, length: int) -> int:
        """The size of a list: one more than the `length - 1` entries that may be dead at once."""
        return length
