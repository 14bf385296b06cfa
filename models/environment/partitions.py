"""Partitions: nodes that no message reaches."""

from __future__ import annotations

from typing import Generic

from ...language import Set, Spec, empty, heal, parameter, partition, require
from .nodes import N


class Partitions(Spec, Generic[N]):
    """A node may be cut off from all others, and come back. Messages to it wait or are lost.

    `partitions` enables this. A spec checks `connected(receiver)` before a delivery. Isolated nodes
    cannot talk to each other either; to model two working sides, store the side of each node.
    """

    partitions: bool = parameter(False)  # a node may be cut off

    isolated: Set[N] = empty()  # the nodes that are cut off

    def connected(self, node: N) -> bool:
        """Messages can reach the node."""
        return node not in self.isolated

    @partition
    def isolate(self, node: N) -> None:
        """A node is cut off from the others."""
        require(self.partitions)
        require(node not in self.isolated)
        self.isolated.add(node)

    @heal
    def reconnect(self, node: N) -> None:
        """An isolated node is reconnected."""
        require(self.partitions)
        require(node in self.isolated)
        self.isolated.discard(node)
