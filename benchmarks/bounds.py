"""Explores one spec without bounds, and with those that `quorate check` proposes for it."""

from __future__ import annotations

import sys
import time
from typing import Annotated

from quorate.checkers.specs.explorer import explore
from quorate.language import (
    Map,
    Node,
    Nodes,
    Spec,
    action,
    at_most,
    between,
    each,
    empty,
    instantiate,
    invariant,
    require,
)

Amount = Annotated[int, between(1, 6)]
Serial = Annotated[int, between(0, 5)]


class UnboundedBank(Spec):
    """Accounts make six payments, which arrive in any order."""

    nodes: Nodes
    balance: Map[Node, int] = each(2)
    network: set[tuple[Node, int, int]] = empty()
    log: list[int] = empty()
    sent: int = 0

    @action
    def send(self, payer: Node, payee: Node, amount: int) -> None:
        """An account pays part of its balance."""
        require(payer != payee and self.sent < 6 and 0 < amount <= self.balance[payer])
        self.balance[payer] -= amount
        self.network.add((payee, amount, self.sent))
        self.sent += 1

    @action
    def receive(self, payment: tuple[Node, int, int]) -> None:
        """A payment arrives."""
        require(payment in self.network)
        self.network.remove(payment)
        self.balance[payment[0]] += payment[1]
        self.log.append(payment[1])

    @invariant
    def conserved(self) -> bool:
        """No money is made or lost."""
        travelling = sum(amount for _, amount, _ in self.network)
        return sum(self.balance[n] for n in self.nodes) + travelling == 2 * len(self.nodes)


class BoundedBank(UnboundedBank):
    """The same states, with bounds."""

    balance: Map[Node, Annotated[int, between(0, 6)]] = each(2)
    network: Annotated[set[tuple[Node, Amount, Serial]], at_most(6)] = empty()
    log: Annotated[list[Amount], at_most(6)] = empty()
    sent: Annotated[int, between(0, 6)] = 0

    @action
    def receive(self, payment: tuple[Node, Amount, Serial]) -> None:
        """A payment arrives."""
        super().receive(payment)


def main() -> None:
    """Print a line for each of the two."""
    for spec in (UnboundedBank, BoundedBank):
        begun = time.perf_counter()
        result = explore(instantiate(spec, {"nodes": 3}), workers=1)
        sys.stdout.write(
            f"{spec.__name__}: {result.verdict.value}, {result.distinct_states:,} states, "
            f"search {result.seconds:.2f} s, in all {time.perf_counter() - begun:.2f} s, "
            f"{result.resources.engine_bytes / 2**20:.0f} MiB\n"
        )


if __name__ == "__main__":
    main()
