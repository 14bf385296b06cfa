"""Consensus: the problem of choosing a single value."""

from __future__ import annotations

from ...language import Node, Nodes, Set, Spec, action, empty, require


class ProposedValue(Node):
    """A value that may be proposed. Values are interchangeable."""


class Consensus(Spec):
    """At most one value is chosen, and the choice is final.

    Lamport, 'Paxos Made Simple' (2001), section 2.1; the module Consensus of tlaplus/Examples.
    There are no processes or messages: one step chooses. Consensus algorithms refine this spec.
    """

    values: Nodes[ProposedValue]

    chosen: Set[ProposedValue] = empty()  # the values that are chosen: none, or one

    @action
    def choose_value(self, value: ProposedValue) -> None:
        """A value becomes chosen, as long as none is."""
        require(not self.chosen)
        self.chosen.add(value)

    def choosable(self) -> Set[ProposedValue]:
        """All values: each counts as proposed."""
        return self.values

    def proposed(self, value: ProposedValue) -> bool:
        """Every value counts as proposed."""
        return True

    def is_chosen(self, value: ProposedValue) -> bool:
        """The value is chosen."""
        return value in self.chosen
