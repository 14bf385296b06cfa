"""MongoDB's logless reconfiguration (Schultz et al., OPODIS 2021)."""
import itertools
from typing import NamedTuple

from quorate.language import (
    Node, Nodes, Spec, action, choose, each, flaw, invariant,
    parameter, request, require, timeout, within, witness,
)


class Config(NamedTuple):
    term: int
    version: int
    members: frozenset[Node]

    @property
    def stamp(self):
        return self.term, self.version


def quorums(members):
    return [frozenset(q) for q in itertools.combinations(members, len(members) // 2 + 1)]


class Reconfig(Spec):
    servers: Nodes
    max_term: int = parameter(2)
    max_version: int = parameter(3)
    uncommitted: bool = flaw("a reconfig does not wait for the last one to commit")

    term: dict[Node, int] = each(0)
    primaries: set[Node] = set()
    installed: dict[Node, Config | None] = each(None)

    def config(self, s):
        return self.installed[s] or Config(0, 1, frozenset(self.servers))

    def committed(self, p):
        cfg = self.config(p)

        def agrees(s):
            return self.config(s).stamp == cfg.stamp and self.term[s] == self.term[p]

        return any(all(map(agrees, q)) for q in quorums(cfg.members))

    @timeout
    def elect(self, s: Node) -> None:
        cfg, t = self.config(s), self.term[s] + 1
        voters = choose(quorums(cfg.members))
        require(s in voters)
        require(all(self.term[v] < t and self.config(v).stamp <= cfg.stamp for v in voters))
        within(t <= self.max_term, "more terms")
        self.term.update({v: t for v in voters})
        self.primaries = (self.primaries - voters) | {s}
        self.installed[s] = cfg._replace(term=t)

    @request
    def reconfig(self, p: Node, other: Node) -> None:
        require(p in self.primaries and other != p)
        require(self.uncommitted or self.committed(p))
        _, version, members = self.config(p)
        within(version < self.max_version, "more configs")
        self.installed[p] = Config(self.term[p], version + 1, members ^ {other})

    @action
    def send_config(self, a: Node, b: Node) -> None:
        require(b not in self.primaries and self.config(a).stamp > self.config(b).stamp)
        self.installed[b] = self.config(a)

    @action
    def send_term(self, a: Node, b: Node) -> None:
        require(self.term[a] > self.term[b])
        self.term[b] = self.term[a]
        self.primaries.discard(b)

    @invariant
    def one_primary_per_term(self) -> bool:
        terms = [self.term[p] for p in self.primaries]
        return len(terms) == len(set(terms))

    @witness
    def shrunk(self) -> bool:
        return any(self.config(p).members == {p} for p in self.primaries)
