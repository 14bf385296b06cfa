"""Chandy-Lamport snapshots of banks that pass coins around."""
from __future__ import annotations

from dataclasses import dataclass

from quorate.language import (
    Node, Nodes, Spec, action, choose, deliver, each, flaw, invariant,
    parameter, request, require, within, witness,
)


@dataclass(frozen=True)
class Coins:
    amount: int


@dataclass(frozen=True)
class Marker:
    pass


class Snapshot(Spec):
    banks: Nodes
    max_transfers: int = parameter(2)
    non_fifo: bool = flaw("channels may reorder messages")

    balance: dict[Node, int] = each(1)
    wires: dict[tuple[Node, Node], list[Coins | Marker]] = {}
    recorded: dict[Node, int | None] = each(None)
    listening: dict[Node, set[Node]] = each(set())
    in_transit: int = 0
    transfers: int = 0

    def _post(self, src: Node, dst: Node, msg: Coins | Marker) -> None:
        self.wires.setdefault((src, dst), []).append(msg)

    def _record(self, bank: Node) -> None:
        self.recorded[bank] = self.balance[bank]
        for peer in self.banks - {bank}:
            self.listening[bank].add(peer)
            self._post(bank, peer, Marker())

    @request
    def transfer(self, src: Node, dst: Node, amount: int) -> None:
        require(1 <= amount <= self.balance[src])
        require(src != dst)
        within(self.transfers < self.max_transfers, "more transfers")
        self.transfers += 1
        self.balance[src] -= amount
        self._post(src, dst, Coins(amount))

    @action
    def initiate(self, bank: Node) -> None:
        require(self.recorded[bank] is None)
        self._record(bank)

    @deliver
    def arrive(self, src: Node, dst: Node) -> None:
        require((src, dst) in self.wires)
        wire = self.wires[src, dst]
        msg = wire.pop(choose(range(len(wire))) if self.non_fifo else 0)
        if not wire:
            del self.wires[src, dst]
        match msg:
            case Coins(amount):
                self.balance[dst] += amount
                if src in self.listening[dst]:
                    self.in_transit += amount
            case Marker():
                if self.recorded[dst] is None:
                    self._record(dst)
                self.listening[dst].remove(src)

    @witness
    def complete(self) -> bool:
        return None not in self.recorded.values() and not any(self.listening.values())

    @invariant
    def conserved(self) -> bool:
        if not self.complete():
            return True
        return sum(self.recorded.values()) + self.in_transit == len(self.banks)
