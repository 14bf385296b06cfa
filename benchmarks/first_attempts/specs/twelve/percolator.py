"""Percolator (OSDI 2010). Every transaction reads and writes both rows."""
from dataclasses import dataclass, field
from typing import Dict, List, Optional, Tuple

from quorate.language import *

KEYS = ["bob", "joe"]
PRIMARY = KEYS[0]


@dataclass
class Row:
    lock: Optional[int] = None
    writes: List[Tuple[int, int]] = field(default_factory=list)  # commit, start

    def visible(self, ts):
        return max((w for w in self.writes if w[0] < ts), default=(0, 0))[1]

    def commit(self, start, ts):
        self.writes.append((ts, start))
        self.lock = None


@dataclass
class Txn:
    start: int = 0
    reads: Dict[str, int] = field(default_factory=dict)
    locked: int = 0
    done: bool = False


class Percolator(Spec):
    clients: Nodes
    blind_commit: bool = flaw("commit does not check that the primary lock is still there")
    oracle: int = 0
    rows: Dict[str, Row] = {k: Row() for k in KEYS}
    txns: Dict[Node, Txn] = each(Txn())

    def timestamp(self):
        self.oracle += 1
        return self.oracle

    @request
    def begin(self, c: Node):
        require(not self.txns[c].start)
        self.txns[c].start = self.timestamp()

    @action
    def get(self, c: Node):
        t = self.txns[c]
        require(t.start and len(t.reads) < len(KEYS))
        key = KEYS[len(t.reads)]
        row = self.rows[key]
        require(row.lock is None or row.lock > t.start)
        t.reads[key] = row.visible(t.start)

    @action
    def prewrite(self, c: Node):
        t = self.txns[c]
        require(not t.done and t.locked < len(KEYS) == len(t.reads))
        row = self.rows[KEYS[t.locked]]
        if row.lock or any(ts >= t.start for ts, _ in row.writes):
            t.done = True
        else:
            row.lock = t.start
            t.locked += 1

    @action
    def commit(self, c: Node):
        t = self.txns[c]
        require(not t.done and t.locked == len(KEYS))
        t.done = True
        if self.blind_commit or self.rows[PRIMARY].lock == t.start:
            self.rows[PRIMARY].commit(t.start, self.timestamp())

    @timeout
    def resolve(self):
        row, primary = self.rows[choose(KEYS)], self.rows[PRIMARY]
        require(row.lock is not None)
        for ts, start in primary.writes:
            if start == row.lock:
                row.commit(start, ts)
                break
        else:
            if primary.lock == row.lock:
                primary.lock = None
            row.lock = None

    @invariant
    def no_fractured_read(self):
        return all(len(set(t.reads.values())) <= 1 for t in self.txns.values())

    @witness
    def all_commit(self):
        return all(len(r.writes) == len(self.clients) for r in self.rows.values())
