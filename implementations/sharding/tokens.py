"""The classic placement: tokens on a circle, as in Dynamo's section 6.2, strategy 2."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Mapping

from quorate.runtime.contract import switch_to_flawed

from .ring import CIRCLE, Ring


class TokenPlacement:
    """Makes rings that depend only on their members. They are less even than those of `Ring.of`."""

    def __init__(
        self, owners: Mapping[int, str], *, arcs: int, copies: int = 1, flaws: Iterable[str] = ()
    ) -> None:
        """`owners` maps positions, such as `Ring.position("a 17")`, to nodes."""
        switch_to_flawed(self, flaws)
        if copies < 1 or arcs < 1 or arcs.bit_count() > 1:
            raise ValueError(f"need copies >= 1 and a power of two of arcs: got {copies}, {arcs}")
        if not all(0 <= position < CIRCLE for position in owners):
            raise ValueError("positions must be from 0 to 2**64 - 1")
        self._positions = sorted(owners)
        self._owners = [owners[position] for position in self._positions]
        self._arcs = arcs
        self._copies = copies

    @classmethod
    def hashed(
        cls, nodes: Iterable[str], *, arcs: int, copies: int = 1, flaws: Iterable[str] = ()
    ) -> TokenPlacement:
        """Give each node 64 tokens at the hashes of its name, whatever the other nodes are."""
        owners = {Ring.position(f"{node} {at}"): node for node in nodes for at in range(64)}
        return cls(owners, arcs=arcs, copies=copies, flaws=flaws)

    def ring(self, members: Iterable[str], version: int = 0) -> Ring:
        """Give each arc to the first distinct members with tokens from its start on."""
        names = frozenset(members)
        if not names or names.difference(self._owners):
            raise ValueError(f"need at least one member, each with a token: got {sorted(names)}")
        firsts = (bisect_left(self._positions, at) for at in range(0, CIRCLE, CIRCLE // self._arcs))
        arcs = tuple(self._holders(first, names) for first in firsts)
        return Ring(arcs, self._copies, len(self._owners) // len(set(self._owners)), version)

    def _clockwise(self, first: int, members: frozenset[str]) -> list[str]:
        return [node for node in self._owners[first:] + self._owners[:first] if node in members]

    def _holders(self, first: int, members: frozenset[str]) -> tuple[str, ...]:
        return tuple(dict.fromkeys(self._clockwise(first, members)))[: self._copies]
