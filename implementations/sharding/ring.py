"""A hash ring of equal arcs, dealt out to the nodes.

An arc is a virtual node. Dealing arcs by load keeps the nodes even, which random tokens do not.
As the cluster grows all arcs are halved, which moves no key.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable
from dataclasses import dataclass, replace

CIRCLE = 2**64


@dataclass(frozen=True)
class RangeMove:
    """The positions from `start` up to, but without, `end` change their holders."""

    start: int
    end: int
    before: tuple[str, ...]
    after: tuple[str, ...]


@dataclass(frozen=True)
class Ring:
    """One version of the placement of keys. Make the first with `Ring.of`.

    1. The number of arcs is a power of two.
    2. Each arc has `copies` distinct holders, or all nodes if there are fewer.
    """

    arcs: tuple[tuple[str, ...], ...]
    copies: int
    virtual_nodes: int
    version: int = 0

    @classmethod
    def of(cls, nodes: Iterable[str], *, copies: int = 1, virtual_nodes: int = 200) -> Ring:
        """Place the nodes, whatever their order."""
        names = sorted(nodes)
        if isinstance(nodes, str) or not names:
            raise ValueError(f"nodes must be a collection of at least one name, not {nodes!r}")
        if copies < 1 or virtual_nodes < 2:
            raise ValueError(f"need copies >= 1, virtual_nodes >= 2: got {copies}, {virtual_nodes}")
        ring = cls(((names[0],),), copies, virtual_nodes)
        for name in names[1:]:
            ring = ring.join(name)
        return replace(ring, version=0)

    @staticmethod
    def position(key: str | bytes) -> int:
        """Hash a key to 64 bits, alike in every process."""
        data = key.encode(errors="surrogatepass") if isinstance(key, str) else key
        return int.from_bytes(hashlib.blake2b(data, digest_size=8).digest(), "big")

    def holders(self, key: str | bytes) -> tuple[str, ...]:
        """Return the distinct nodes that store a key. First places are uneven: see `primary`."""
        return self._at(self.position(key))

    def primary(self, key: str | bytes) -> str:
        """Return one holder of a key, so that each node is the primary of as many keys."""
        position = self.position(key)
        holders = self._at(position)
        # The choice is by key, not by arc, so it is even within each arc and outlasts its halving.
        return holders[position % len(holders)]

    def shares(self) -> dict[str, float]:
        """Return the fraction of all positions that each node stores."""
        return {node: len(held) / len(self.arcs) for node, held in _held(self.arcs).items()}

    def join(self, node: str) -> Ring:
        """Add a node. It takes arcs from the fullest nodes, and nothing else moves."""
        members = self.shares()
        if node in members:
            raise ValueError(f"{node!r} is in the ring already")
        size = len(members) + 1
        arcs = list(self.arcs)
        while 2 * len(arcs) <= size * self.virtual_nodes:
            arcs = [holders for holders in arcs for _ in range(2)]
        if size <= self.copies:
            return self._next((*holders, node) for holders in arcs)
        held = _held(arcs)
        for turn in range(len(arcs) * self.copies // size):
            donor = max(held, key=lambda name: len(held[name]))
            offered = held[donor]
            # Scattered picks vary the partners of a node, so that all can help when it leaves.
            pick = self.position(f"{node} {turn}") % len(offered)
            while node in arcs[offered[pick]]:  # Ends, as the donor has more arcs than the node.
                pick = (pick + 1) % len(offered)
            arc = offered.pop(pick)
            arcs[arc] = _replaced(arcs[arc], donor, node)
        return self._next(arcs)

    def leave(self, node: str) -> Ring:
        """Remove a node. Its arcs go to the emptiest nodes, and nothing else moves."""
        held = _held(self.arcs)
        arcs = list(self.arcs)
        if node not in held:
            raise ValueError(f"{node!r} is not in the ring")
        orphans = held.pop(node)
        if not held:
            raise ValueError(f"{node!r} is the last node")
        if len(held) < self.copies:
            return self._next(tuple(name for name in holders if name != node) for holders in arcs)
        # Neighbouring arcs often have the same holders, which would be passed over many times.
        for arc in sorted(orphans, key=lambda arc: self.position(f"{node} {arc}")):
            _, heir = min((len(held[name]), name) for name in held if name not in arcs[arc])
            held[heir].append(arc)
            arcs[arc] = _replaced(arcs[arc], node, heir)
        return self._next(arcs)

    def moves(self, other: Ring) -> list[RangeMove]:
        """List the ranges that have other holders in `other`, in ascending order."""
        width = CIRCLE // max(len(self.arcs), len(other.arcs))
        return [
            RangeMove(start, start + width, self._at(start), other._at(start))
            for start in range(0, CIRCLE, width)
            if set(self._at(start)) != set(other._at(start))
        ]

    def _at(self, position: int) -> tuple[str, ...]:
        return self.arcs[position * len(self.arcs) // CIRCLE]

    def _next(self, arcs: Iterable[tuple[str, ...]]) -> Ring:
        return replace(self, arcs=tuple(arcs), version=self.version + 1)


def _held(arcs: Iterable[tuple[str, ...]]) -> dict[str, list[int]]:
    held: dict[str, list[int]] = {}
    for arc, holders in enumerate(arcs):
        for node in holders:
            held.setdefault(node, []).append(arc)
    return held


def _replaced(holders: tuple[str, ...], old: str, new: str) -> tuple[str, ...]:
    return tuple(new if node == old else node for node in holders)
