"""Known mistakes in noticing a restored node, and in taking it back."""

from __future__ import annotations

from ...language import Node, flaw
from .spec import RestoredNode


class FlawedRestoredNode(RestoredNode):
    """Nodes that take part although they have forgotten."""

    no_marks: bool = flaw("B01: an older copy of a folder passes for the folder")
    mark_without_run: bool = flaw("B02: a mark is only a count, which new writes can reach")
    marks_in_memory: bool = flaw("B03: a peer forgets the marks when it stops")
    bar_in_memory: bool = flaw("B04: a node forgets that it was told when it stops")
    rejoins_at_once: bool = flaw("B05: a node rejoins before all others have the leader's log")

    def has_mark_of(self, peer: Node) -> bool:
        """B01 compares nothing, and B02 ignores the run."""
        if self.mark_without_run:
            return self.heard_writes[peer] <= self.writes()
        return self.no_marks or super().has_mark_of(peer)

    def lose_memory(self, node: Node) -> None:
        """B03 and B04 keep too little in the folder."""
        super().lose_memory(node)
        if self.marks_in_memory:
            self.heard_writes[node] = 0
        if self.bar_in_memory and node == self.copied:
            self.is_barred = False

    def is_dispensable(self, node: Node) -> bool:
        """B05 does not wait."""
        return self.rejoins_at_once or super().is_dispensable(node)
