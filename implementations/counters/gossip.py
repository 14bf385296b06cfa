"""Grow-only and PN counters as values, and a replica that stores and gossips one."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Self

from quorate.runtime.contract import (
    BaseCore,
    CoreInterface,
    Discard,
    JsonCodec,
    LocalError,
    NodeSetup,
    Persist,
    Received,
    Send,
    SetTimer,
    TimedOut,
    switch_to_flawed,
)
from quorate.runtime.contract import Start as Start


@dataclass(frozen=True)
class GCounter:
    """A grow-only counter: (identity, count) pairs, sorted, with positive counts."""

    entries: tuple[tuple[str, int], ...] = ()

    @property
    def value(self) -> int:
        """The sum of all entries."""
        return sum(count for _, count in self.entries)

    def add(self, identity: str, amount: int = 1) -> GCounter:
        """Raise an entry. Only the owner of the identity may do so."""
        if amount < 0:
            raise LocalError(f"a grow-only counter cannot add {amount}")
        return self.merge(GCounter(((identity, dict(self.entries).get(identity, 0) + amount),)))

    def merge(self, other: GCounter) -> GCounter:
        """The least upper bound."""
        counts = dict(self.entries)
        counts.update({key: count for key, count in other.entries if count > counts.get(key, 0)})
        return GCounter(tuple(sorted(counts.items())))


@dataclass(frozen=True)
class PNCounter:
    """Increments and decrements in two grow-only counters. It is also the gossip message."""

    p: GCounter = GCounter()
    n: GCounter = GCounter()

    @property
    def value(self) -> int:
        """Increments less decrements."""
        return self.p.value - self.n.value

    def add(self, identity: str, amount: int = 1) -> PNCounter:
        """Add an amount of either sign."""
        up = max(amount, 0)
        down = max(-amount, 0)
        return PNCounter(self.p.add(identity, up), self.n.add(identity, down))

    def merge(self, other: PNCounter) -> PNCounter:
        """The least upper bound."""
        return PNCounter(self.p.merge(other.p), self.n.merge(other.n))


@dataclass(frozen=True)
class Add:
    """Event: add an amount of either sign. It is durable once the effects are carried out."""

    amount: int = 1


@dataclass(frozen=True)
class CounterRecord:
    """Record: a replica's state. Records alternate between two slots, and replace each other."""

    slot: int
    identity: str
    counter: PNCounter


CODEC = JsonCodec({"snapshot": CounterRecord}, key=lambda record: str(record.slot))
Effects = tuple[Send[PNCounter] | Persist[CounterRecord] | Discard | SetTimer[str], ...]


class CounterReplica(BaseCore[object]):
    """Keeps `counter`, and sends it to each peer on a timer with the peer's name."""

    interface = CoreInterface(messages=PNCounter, requests=Add, timers=str, journal=CODEC.journal)

    def __init__(
        self,
        name: str,
        peers: Iterable[str],
        nonce: str,
        records: Iterable[CounterRecord] = (),
        flaws: Iterable[str] = (),
    ) -> None:
        """Recover from the log. If that is empty, `nonce` makes the identity: use a fresh UUID.

        Never start from an older copy of the log: start empty instead.
        """
        switch_to_flawed(self, flaws)
        self.peers = tuple(peer for peer in peers if peer != name)
        *_, last = CounterRecord(0, self._identity(name, nonce), PNCounter()), *records
        self._slot = last.slot
        self.identity = last.identity
        self.counter = last.counter

    def report(self) -> dict[str, Any]:
        """The value as far as this replica knows it."""
        return {"value": self.counter.value, "identity": self.identity}

    @classmethod
    def _open(
        cls, setup: NodeSetup, records: Sequence[CounterRecord]
    ) -> tuple[Self, Sequence[object]]:
        return cls(setup.name, setup.nodes, f"{setup.nonce:x}", records, setup.flaws), ()

    def _start(self) -> Effects:
        return tuple(SetTimer(peer) for peer in self.peers)

    def _handle(self, event: Add | TimedOut[str] | Received[PNCounter]) -> Effects:
        match event:
            case Add(amount):
                return self._store(self.counter.add(self.identity, amount))
            case TimedOut(peer) if peer in self.peers:
                return Send(peer, self.counter), SetTimer(peer)
            case Received(_, other):
                return self._store(self._merged(other))
        raise LocalError(f"no timer is set for {event!r}")

    def _result(self, request: object, effects: Sequence[object]) -> object:
        return self.counter.value

    def _identity(self, name: str, nonce: str) -> str:
        return f"{name}/{nonce}"

    def _merged(self, other: PNCounter) -> PNCounter:
        return self.counter.merge(other)

    def _store(self, counter: PNCounter) -> Effects:
        if counter == self.counter:
            return ()
        old = self._slot
        self._slot = 1 - self._slot
        self.counter = counter
        return Persist(CounterRecord(self._slot, self.identity, counter)), Discard((str(old),))
