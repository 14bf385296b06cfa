"""HBase log splitting, and HBASE-2312.

The master declares a paused region server dead, lists its logs and takes
their HDFS leases. The server wakes, rolls to a new log and goes on writing.
The fix renames the log directory first, so that the roll fails.
"""

from dataclasses import dataclass, field
from typing import Dict, List, Optional, Set

from quorate.language import (
    Node, Nodes, Spec, action, each, flaw, invariant, parameter, request,
    require, timeout, within, witness,
)


@dataclass
class Wal:
    edits: List[int] = field(default_factory=list)
    writable: bool = True


@dataclass
class RegionServer:
    serving: bool = False
    memstore: Set[int] = field(default_factory=set)
    wals: List[Wal] = field(default_factory=list)
    dir_renamed: bool = False

    @property
    def current(self) -> Wal:
        return self.wals[-1]

    def abort(self) -> None:
        self.serving = False
        self.memstore.clear()


@dataclass
class Split:
    server: Node
    todo: Optional[List[int]] = None


class HBase(Spec):
    servers: Nodes
    max_edits: int = parameter(3)
    max_wals: int = parameter(2)
    no_rename: bool = flaw("the master lists the logs without renaming their directory")

    rs: Dict[Node, RegionServer] = each(RegionServer())
    assigned: Optional[Node] = None
    split: Optional[Split] = None
    hfiles: Set[int] = set()
    acked: int = 0

    @action
    def assign(self, server: Node) -> None:
        require(self.assigned is None and self.split is None)
        require(not self.rs[server].wals)
        self.rs[server] = RegionServer(serving=True, wals=[Wal()])
        self.assigned = server

    @request
    def put(self, server: Node) -> None:
        rs = self.rs[server]
        require(rs.serving)
        if not rs.current.writable:
            rs.abort()
            return
        within(self.acked < self.max_edits, "more edits")
        rs.current.edits.append(self.acked)
        rs.memstore.add(self.acked)
        self.acked += 1

    @action
    def roll(self, server: Node) -> None:
        rs = self.rs[server]
        require(rs.serving)
        within(len(rs.wals) < self.max_wals, "more logs")
        if rs.dir_renamed:
            rs.abort()
        else:
            rs.current.writable = False
            rs.wals.append(Wal())

    @action
    def flush(self, server: Node) -> None:
        rs = self.rs[server]
        require(rs.serving and rs.memstore)
        self.hfiles |= rs.memstore
        rs.memstore = set()

    @timeout
    def session_expires(self, server: Node) -> None:
        require(self.assigned == server)
        self.assigned = None
        self.split = Split(server)
        self.rs[server].dir_renamed = not self.no_rename

    @action
    def work_on_split(self) -> None:
        require(self.split is not None)
        job = self.split
        wals = self.rs[job.server].wals
        if job.todo is None:
            job.todo = list(range(len(wals)))
        elif job.todo:
            wal = wals[job.todo.pop(0)]
            wal.writable = False
            self.hfiles.update(wal.edits)
        else:
            self.split = None

    @invariant
    def durable(self) -> bool:
        """The region's server can read every acknowledged edit."""
        if self.assigned is None:
            return True
        return self.hfiles | self.rs[self.assigned].memstore == set(range(self.acked))

    @witness
    def writes_after_failover(self) -> bool:
        return sum(any(w.edits for w in rs.wals) for rs in self.rs.values()) >= 2
