"""Serializable snapshot isolation (Cahill, Roehm and Fekete, SIGMOD 2008).

Dangerous structures are looked for at commit. Time counts commits.
"""

from dataclasses import dataclass, field
from itertools import permutations
from typing import Literal, Optional

from quorate.language import Node, Nodes, Spec, each, flaw, invariant, parameter, request, require, within, witness


class Txn(Node): ...


class Key(Node): ...


@dataclass
class Context:
    status: Literal["new", "running", "committed", "aborted"] = "new"
    snapshot: int = 0
    commit_ts: Optional[int] = None
    reads: dict[Key, int] = field(default_factory=dict)
    writes: set[Key] = field(default_factory=set)

    @property
    def size(self) -> int:
        return len(self.reads) + len(self.writes)

    def misses(self, other: "Context") -> bool:
        """Whether the other's writes are invisible in this snapshot."""
        return other.commit_ts is None or other.commit_ts > self.snapshot


class SSI(Spec):
    txns: Nodes[Txn]
    keys: Nodes[Key]
    max_ops: int = parameter(3)
    plain_si: bool = flaw("first-committer-wins is the only check, which allows write skew")

    ctx: dict[Txn, Context] = each(Context())
    versions: dict[Key, list[int]] = each([0])
    clock: int = 0

    def committed(self) -> dict[Txn, Context]:
        return {t: c for t, c in self.ctx.items() if c.status == "committed"}

    def antidependency(self, reader: Txn, writer: Txn) -> bool:
        r, w = self.ctx[reader], self.ctx[writer]
        return reader != writer and r.misses(w) and w.misses(r) and bool(r.reads.keys() & w.writes)

    @request
    def begin(self, txn: Txn) -> None:
        require(self.ctx[txn].status == "new")
        self.ctx[txn] = Context(status="running", snapshot=self.clock)

    @request
    def read(self, txn: Txn, key: Key) -> None:
        c = self.ctx[txn]
        require(c.status == "running" and key not in c.reads and key not in c.writes)
        within(c.size < self.max_ops, "longer transactions")
        c.reads[key] = next(ts for ts in reversed(self.versions[key]) if ts <= c.snapshot)

    @request
    def write(self, txn: Txn, key: Key) -> None:
        c = self.ctx[txn]
        require(c.status == "running" and key not in c.writes)
        within(c.size < self.max_ops, "longer transactions")
        c.writes.add(key)

    @request
    def commit(self, txn: Txn) -> None:
        c = self.ctx[txn]
        require(c.status == "running" and c.size > 0)
        group = {txn, *self.committed()}

        def is_pivot(t: Txn) -> bool:
            return any(self.antidependency(u, t) for u in group) and any(self.antidependency(t, u) for u in group)

        overwritten = any(self.versions[k][-1] > c.snapshot for k in c.writes)
        if overwritten or (not self.plain_si and any(map(is_pivot, group))):
            self.ctx[txn] = Context(status="aborted")
            return
        self.clock += 1
        c.status, c.commit_ts = "committed", self.clock
        for key in c.writes:
            self.versions[key].append(self.clock)

    def explains(self, order) -> bool:
        store = {}
        for txn in order:
            c = self.ctx[txn]
            if any(store.get(key, 0) != ts for key, ts in c.reads.items()):
                return False
            store.update({key: c.commit_ts for key in c.writes})
        return True

    @invariant
    def serializable(self) -> bool:
        """Some serial order gives every committed transaction what it read."""
        return any(self.explains(order) for order in permutations(self.committed()))

    @witness
    def commits_despite_conflict(self) -> bool:
        return any(self.antidependency(a, b) for a, b in permutations(self.committed(), 2))
