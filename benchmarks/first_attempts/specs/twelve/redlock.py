"""Redlock, with delayed restarts. Clocks are assumed to be good."""
from collections import Counter
from enum import Enum, auto

from quorate.language import (
    Node, Nodes, Spec, action, crash, each, flaw, invariant,
    request, require, restart, timeout, witness,
)


class Phase(Enum):
    IDLE = auto()
    TRYING = auto()
    HOLDING = auto()


class Redlock(Spec):
    masters: Nodes
    clients: Nodes
    instant_restart: bool = flaw("a master rejoins before one TTL has passed")

    key: dict[Node, Node] = {}  # master -> client
    phase: dict[Node, Phase] = {}  # by client
    grants: set[tuple[Node, Node]] = set()
    down: dict[Node, set[Node]] = {}  # master -> attempts older than its crash

    @property
    def majority(self) -> int:
        return len(self.masters) // 2 + 1

    def phase_of(self, client: Node) -> Phase:
        return self.phase.get(client, Phase.IDLE)

    @request
    def begin(self, client: Node) -> None:
        require(client in self.clients)
        require(self.phase_of(client) is Phase.IDLE)
        self.phase[client] = Phase.TRYING

    @action
    def set_nx(self, client: Node, master: Node) -> None:
        require(client in self.clients and master in self.masters)
        require(self.phase_of(client) is Phase.TRYING and master not in self.down)
        if self.key.setdefault(master, client) == client:
            self.grants.add((client, master))

    @action
    def enter(self, client: Node) -> None:
        require(self.phase_of(client) is Phase.TRYING)
        tally = Counter(c for c, _ in self.grants)
        require(tally[client] >= self.majority)
        self.phase[client] = Phase.HOLDING

    @timeout
    def validity_ends(self, client: Node) -> None:
        require(client in self.phase)
        del self.phase[client]
        self.grants = {(c, m) for c, m in self.grants if c != client}
        self.key = {m: c for m, c in self.key.items() if c != client}
        for older in self.down.values():
            older.discard(client)

    @crash
    def power_off(self, master: Node) -> None:
        require(master in self.masters and master not in self.down)
        self.key.pop(master, None)
        self.down[master] = set(self.phase)

    @restart
    def power_on(self, master: Node) -> None:
        require(master in self.down)
        require(self.instant_restart or not self.down[master])
        del self.down[master]

    @invariant
    def mutex(self) -> bool:
        return sum(p is Phase.HOLDING for p in self.phase.values()) <= 1

    @witness
    def locked(self) -> bool:
        return Phase.HOLDING in self.phase.values()
