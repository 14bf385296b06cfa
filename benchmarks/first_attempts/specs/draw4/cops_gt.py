"""COPS-GT (Lloyd et al., SOSP 2011): causal replication and get transactions.

Alice writes in one datacenter. Eve reads all the keys in another.
"""

from __future__ import annotations

from dataclasses import dataclass

from quorate.language import Node, Nodes, action, deliver, each, flaw, invariant
from quorate.language import parameter, request, require, within, witness
from quorate.models.environment import UnorderedNetwork


class Key(Node):
    pass


@dataclass(frozen=True)
class Version:
    stamp: int = 0
    deps: frozenset[tuple[Key, int]] = frozenset()


@dataclass(frozen=True)
class PutAfter:
    key: Key
    version: Version


@dataclass(frozen=True)
class Get:
    key: Key
    stamp: int | None = None  # None asks for the latest


@dataclass(frozen=True)
class Got:
    key: Key
    version: Version


class Cops(UnorderedNetwork[PutAfter | Get | Got]):
    keys: Nodes[Key]
    max_puts: int = parameter(4)
    refetch_latest: bool = flaw("the second round reads the latest version, not the one needed")

    context: dict[Key, int] = {}
    store: dict[Key, list[Version]] = each([Version()])
    results: dict[Key, Version] = {}
    waiting: set[Key] = set()
    rounds: int = 0
    returned: bool = False

    @request
    def put(self, key: Key) -> None:
        stamp = max(self.context.values(), default=0) + 1
        within(stamp <= self.max_puts, "more puts")
        self.send(PutAfter(key, Version(stamp, frozenset(self.context.items()))))
        self.context[key] = stamp

    @request
    def get_trans(self) -> None:
        require(self.rounds == 0)
        self.rounds = 1
        self.waiting = set(self.keys)
        for key in self.keys:
            self.send(Get(key))

    @deliver
    def serve(self, message: PutAfter | Get) -> None:
        self.receive(message)
        match message:
            case PutAfter(key, version):
                require(all(self.store[k][-1].stamp >= n for k, n in version.deps))
                self.store[key].append(version)
            case Get(key, None):
                self.send(Got(key, self.store[key][-1]))
            case Get(key, stamp):
                self.send(Got(key, next(v for v in self.store[key] if v.stamp == stamp)))

    @deliver
    def collect(self, message: Got) -> None:
        self.receive(message)
        self.results[message.key] = message.version
        self.waiting.discard(message.key)

    def outdated(self) -> dict[Key, int]:
        ccv = {key: version.stamp for key, version in self.results.items()}
        for version in self.results.values():
            for key, stamp in version.deps:
                ccv[key] = max(ccv[key], stamp)
        return {key: n for key, n in ccv.items() if n > self.results[key].stamp}

    @action
    def end_round(self) -> None:
        require(self.rounds > 0 and not self.waiting and not self.returned)
        if self.rounds == 1 and (stale := self.outdated()):
            self.rounds = 2
            self.waiting = set(stale)
            for key, stamp in stale.items():
                self.send(Get(key, None if self.refetch_latest else stamp))
        else:
            self.returned = True

    @invariant
    def causal_snapshot(self) -> bool:
        """No returned value depends on something newer than another returned value."""
        return not (self.returned and self.outdated())

    @witness
    def two_rounds(self) -> bool:
        return self.returned and self.rounds == 2
