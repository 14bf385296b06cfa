"""Leases: the margin for drift is enough, and no smaller one is."""

import pytest

from quorate.language import (
    Node,
    Nodes,
    Set,
    action,
    empty,
    instantiate,
    invariant,
    parameter,
    require,
)
from quorate.models.environment import Leases
from quorate.tests.reference_search import reference_search


class Renewing(Leases):
    """Nodes renew their leases; requests and answers take any time."""

    nodes: Nodes
    excess: int = parameter(0)
    answered: Set[Node] = empty()

    def trusted_ticks(self) -> int:
        return super().trusted_ticks() + self.excess

    @action
    def ask(self, node: Node) -> None:
        self.answered.discard(node)
        self.ask_lease(node)

    @action
    def grant(self, node: Node) -> None:
        self.answered.add(node)
        self.grant_lease(node)

    @action
    def accept(self, node: Node) -> None:
        require(node in self.answered)
        self.accept_lease(node)

    @action
    def forget(self, node: Node) -> None:
        self.drop_lease(node)

    @invariant
    def contained(self) -> bool:
        return all(self.promised[n] > 0 for n in self.nodes if self.trusted[n] > 0)


@pytest.mark.slow
@pytest.mark.parametrize(("lease", "drift"), [(2, 1), (4, 2)])
@pytest.mark.parametrize("excess", [0, 1])
def test_trust_ends_in_time_but_would_not_with_one_tick_more(lease, drift, excess):
    instance = instantiate(Renewing, {"nodes": 1, "lease": lease, "drift": drift, "excess": excess})
    found = reference_search(instance.evaluator(), instance.ir.properties)
    assert ("contained" in found.violated) == bool(excess)
