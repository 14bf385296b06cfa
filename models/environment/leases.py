"""Leases between a grantor and holders whose clocks drift."""

from __future__ import annotations

from typing import Annotated, Generic

from ...language import Map, Set, Spec, action, assume, between, each, empty, parameter, require
from .nodes import N


class Leases(Spec, Generic[N]):
    """A grantor gives a node a lease for `lease` ticks. The node relies on `lease - drift` ticks.

    See Gray and Cheriton, 'Leases' (SOSP 1989). A tick is a step of the grantor's clock. A holder's
    clock misses at most `drift` of any `lease` ticks in a row. Fast clocks are not modelled: they
    only make a holder give up early. The state holds the remaining ticks, so time needs no bound.

    Call `ask_lease`, `grant_lease` and `accept_lease` in this order, in one step or in several. The
    grant that a node accepts must answer its latest request.
    """

    lease: int = parameter(2, at_least=1, at_most=15)
    drift: int = parameter(1, at_least=0)

    # left of the node's lease, by the grantor's clock
    promised: Map[N, Annotated[int, between(0, "lease")]] = each(0)
    # left of it by the node's own clock
    trusted: Map[N, Annotated[int, between(0, "lease")]] = each(0)
    # left of the lease that the node has asked for
    requested: Map[N, Annotated[int, between(0, "lease")]] = each(0)
    # the ages of the ticks that its clock has missed
    slips: Map[N, Set[Annotated[int, between(0, "lease")]]] = each(empty())

    @assume
    def lease_outlasts_drift(self) -> bool:
        """A lease must be longer than the drift: a holder trusts in their difference."""
        return self.lease > self.drift

    def trusted_ticks(self) -> int:
        """The length of a lease by its holder's clock."""
        return self.lease - self.drift

    def ask_lease(self, node: N) -> None:
        """A node asks for a lease. It counts from now, since the answer may take any time."""
        self.requested[node] = self.trusted_ticks()

    def grant_lease(self, node: N) -> None:
        """The grantor starts or extends a node's lease."""
        self.promised[node] = self.lease

    def accept_lease(self, node: N) -> None:
        """A node learns that its latest request was granted."""
        self.trusted[node] = max(self.trusted[node], self.requested[node])
        self.requested[node] = 0

    def drop_lease(self, node: N) -> None:
        """A node forgets its lease and its request, as in a crash. The promise stands."""
        self.trusted[node] = 0
        self.requested[node] = 0
        self.slips[node].clear()

    def counts_ticks(self, node: N) -> bool:
        """The node's clock matters: it has a lease, or has asked for one."""
        return self.trusted[node] > 0 or self.requested[node] > 0

    def ticked(self) -> None:
        """Advance the spec's own timers, by the grantor's clock. Does nothing by default."""

    @action
    def tick(self, slow: Set[N]) -> None:
        """Time passes on all clocks but the slow ones."""
        require(all(self.counts_ticks(n) and len(self.slips[n]) < self.drift for n in slow))
        for node in self.promised:
            self.promised[node] = max(self.promised[node] - 1, 0)
            self.slips[node] = {age + 1 for age in self.slips[node] if age + 1 < self.lease}
            if node in slow:
                self.slips[node].add(1)
            else:
                self.trusted[node] = max(self.trusted[node] - 1, 0)
                self.requested[node] = max(self.requested[node] - 1, 0)
            if not self.counts_ticks(node):
                self.slips[node].clear()
        self.ticked()
