"""One chunk of the Google File System: Ghemawat, Gobioff and Leung (SOSP 2003).

The master gives each lease a new version, in a round: it logs the number, has the replicas record
it, logs that they have, and grants the lease. The primary then orders the appends.

Chunks are independent, so one stands for all. Heartbeats and the calls of clients take one step,
and a client's retry is another append. Left out: the namespace, overwrites, and snapshots.
`upkeep.py` adds extensions of leases, garbage collection, and servers that lose their files.
"""

from __future__ import annotations

from enum import Enum
from typing import Annotated

from ...language import (
    Map,
    Node,
    Nodes,
    Set,
    action,
    between,
    crash,
    deliver,
    durable,
    each,
    empty,
    invariant,
    leads_to,
    parameter,
    request,
    require,
    restart,
    step_property,
    step_witness,
    timeout,
    volatile,
    weak_fairness,
    within,
    witness,
)
from ..environment import BoundedNetwork, CrashRestart, Leases
from . import messages as m


class Stage(Enum):
    """The master's place in a round."""

    IDLE = "idle"
    ISSUING = "issuing"  # the backup logs the new number
    RAISING = "raising"  # the replicas record it
    COMMITTING = "committing"  # the backup logs that they have


class Gfs(BoundedNetwork[m.Message], CrashRestart[Node], Leases[Node]):
    """A master, the backup of its log, and chunkservers that all begin with an empty replica."""

    servers: Nodes
    max_version: int = parameter(2, at_least=1)
    max_requests: int = parameter(1, at_least=0)  # for leases; repairs do not count
    max_appends: int = parameter(1, at_least=1)

    # The master (2.6). Only the log survives its crash.
    master_up: bool = True
    log: m.Entry = m.Entry(1, 1)
    backup: m.Entry = m.Entry(1, 1)
    reported: Map[Node, m.Version] = each(1)  # 0: no replica is known
    stage: Stage = Stage.IDLE
    chosen: Node | None = None  # the primary of the round
    members: Set[Node] = empty()  # all its replicas

    # The chunkservers
    version: Map[Node, m.Version] = durable(each(1))
    data: Map[Node, m.Data] = durable(each(empty()))
    intact: Map[Node, bool] = durable(each(True))  # False once a checksum has failed
    secondaries: Map[Node, Set[Node]] = volatile(each(empty()))
    pending: Map[Node, m.Mutation | None] = volatile(each(None))
    awaited: Map[Node, Set[Node]] = volatile(each(empty()))  # have not confirmed `pending`

    # The clients
    requests: Annotated[int, between(0, "max_requests")] = 0
    appends: m.Record = 0
    acknowledged: Set[m.Mutation] = empty()
    read_stale: bool = False  # a read has missed an acknowledged record

    # Mutations (3.1, figure 2) and reads

    @request
    def append(self, primary: Node) -> None:
        """The primary appends a record at an offset of its choice, and forwards it. Section 3.3."""
        require(self.trusted[primary] > 0 and self.pending[primary] is None)
        within(self.appends < self.max_appends, "more appends")
        self.appends += 1
        self.pending[primary] = m.Mutation(len(self.data[primary]), self.appends)
        self.data[primary].append(self.appends)
        self.awaited[primary] = self.secondaries[primary]
        self.forward(primary)
        self.reply(primary)

    @deliver
    def write(self, message: m.Write) -> None:
        """A secondary writes at the primary's offset, padding up to it. Steps 5 and 6."""
        self.receive(message)
        server, offset = message.to, message.mutation.offset
        require(self.up[server])
        if self.has(server, message.version):
            self.put(server, offset, message.mutation.data)
            self.send(m.Written(server, message.sender, message.version, offset))

    @deliver
    def written(self, message: m.Written) -> None:
        """The primary replies to the client once all secondaries have confirmed. Step 7."""
        self.receive(message)
        primary, mutation = message.to, self.pending[message.to]
        require(self.up[primary])
        awaits = mutation is not None and mutation.offset == message.offset
        if awaits and self.has(primary, message.version):
            self.awaited[primary].discard(message.sender)
            self.reply(primary)

    @request
    def read(self, server: Node) -> None:
        """A client reads the chunk from a replica that the master names. Section 2.4."""
        require(server in self.locations() and self.up[server] and self.intact[server])
        self.read_stale = self.read_stale or not self.is_complete(server)

    # Leases and versions (3.1, 4.5), and re-replication (4.3)

    @request
    def assign(self, primary: Node, members: Set[Node]) -> None:
        """The master begins a round with the servers that it takes for alive, rightly or not."""
        self.begin_round(primary, members)
        within(self.requests < self.max_requests, "more requests for leases")
        self.requests += 1

    @action
    def re_replicate(self, primary: Node) -> None:
        """The master begins a round with all servers, since one lacks a current replica."""
        require(self.stage is Stage.IDLE and self.current() != self.servers)
        self.begin_round(primary, set(self.servers))

    @deliver
    def back_up(self, message: m.Entry) -> None:
        """The backup logs an entry. A late one lowers neither number. Section 5.1.3."""
        self.receive(message)
        old = self.backup
        self.backup = m.Entry(max(old.issued, message.issued), max(old.version, message.version))
        self.send(m.Logged(message))

    @deliver
    def logged(self, message: m.Logged) -> None:
        """The master acts on an entry only when it is on both disks. Section 2.6.3."""
        self.receive(message)
        require(self.master_up)
        if message.entry == self.log:
            if self.stage is Stage.ISSUING:
                self.stage = Stage.RAISING
                self.announce()
            elif self.stage is Stage.COMMITTING:
                self.grant()

    @deliver
    def new_version(self, message: m.NewVersion) -> None:
        """A current replica records the version. It then refuses older writes. Section 4.5."""
        self.receive(message)
        server = message.to
        require(self.up[server])
        if self.intact[server] and message.base <= self.version[server] < message.version:
            self.step_down(server)
            self.version[server] = message.version
            if message.leads:
                self.ask_lease(server)
        if self.has(server, message.version):
            self.send(m.HasVersion(server, message.version))
            for target in message.targets:
                self.send(m.Clone(target, message.version, self.data[server]))

    @deliver
    def clone(self, message: m.Clone) -> None:
        """A chunkserver replaces its replica by one of a higher version."""
        self.receive(message)
        server = message.to
        require(self.up[server])
        if self.version[server] < message.version:
            self.step_down(server)
            self.version[server] = message.version
            self.data[server] = message.data
            self.intact[server] = True
        if self.has(server, message.version):
            self.send(m.HasVersion(server, message.version))

    @deliver
    def has_version(self, message: m.HasVersion) -> None:
        """The master learns that a replica has recorded a version."""
        self.receive(message)
        require(self.master_up)
        self.note(message.sender, message.version)

    @deliver
    def become_primary(self, message: m.Grant) -> None:
        """A replica takes the lease, which it counts from when it recorded the version."""
        self.receive(message)
        require(self.up[message.to])
        if self.has(message.to, message.version):
            self.accept_lease(message.to)
            self.secondaries[message.to] = message.secondaries

    @action
    def heartbeat(self, server: Node) -> None:
        """A chunkserver reports its replica. Damage ends a round that needs it. Section 2.6.2."""
        require(self.master_up and self.up[server])
        if self.intact[server]:
            self.note(server, self.version[server])
        else:
            needed = server in self.current() or self.version[server] == self.log.issued
            if server in self.members and needed:
                self.end_round()
            self.reported[server] = 0

    @timeout
    def master_repeats(self) -> None:
        """The master asks again when nothing is in flight; `duplicating` has earlier repeats."""
        require(self.stage is not Stage.IDLE and not self.network)
        if self.stage is Stage.RAISING:
            self.announce()
        else:
            self.send(self.log)

    @timeout
    def primary_repeats(self, primary: Node) -> None:
        """A primary forwards a mutation again, while its lease lasts."""
        require(self.pending[primary] is not None and not self.network)
        require(self.trusted[primary] > 0)
        self.forward(primary)

    # Faults (5). They share `max_crashes` with the crashes of chunkservers.

    @crash
    def corrupt(self, server: Node) -> None:
        """A checksum fails. The version stays, so a late clone cannot revive it. Section 5.2."""
        require(self.up[server] and self.intact[server])
        self.count_fault()
        self.step_down(server)
        self.intact[server] = False
        self.data[server].clear()

    @crash
    def crash_master(self) -> None:
        """The master forgets locations, leases and its round."""
        require(self.master_up)
        self.count_fault()
        self.master_up = False
        self.end_round()
        for server in self.servers:
            self.reported[server] = 0
            self.promised[server] = 0

    @restart
    def restart_master(self, from_backup: bool) -> None:
        """A master starts from either log, and assumes that any server may have a fresh lease."""
        require(not self.master_up)
        self.master_up = True
        if from_backup:
            self.log = self.backup
        for server in self.servers:
            self.grant_lease(server)

    @crash
    def crash_node(self, node: Node) -> None:
        """A chunkserver crashes, and forgets its lease."""
        super().crash_node(node)
        self.drop_lease(node)

    def count_fault(self) -> None:
        """Use up one of the faults."""
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1

    # The master's rules

    def current(self) -> Set[Node]:
        """The replicas that are known not to be stale."""
        return {s for s in self.servers if self.reported[s] >= self.log.version}

    def locations(self) -> Set[Node]:
        """The replicas that clients are told of."""
        return self.current()

    def base(self) -> int:
        """The lowest version of a primary, which is the source of clones."""
        return self.log.version

    def begin_round(self, primary: Node, members: Set[Node]) -> None:
        """Log a number that was never used, once the last lease has expired."""
        require(primary in members and self.reported[primary] >= self.base())
        require(all(self.promised[s] == 0 for s in self.servers))
        within(self.log.issued < self.max_version, "more versions")
        self.stage, self.chosen, self.members = Stage.ISSUING, primary, members
        self.log = m.Entry(self.log.issued + 1, self.log.version)
        self.send(self.log)

    def announce(self) -> None:
        """Tell the current members the version. The primary copies its replica to the others."""
        for server in self.members:
            if server == self.chosen:
                targets = self.members - self.current() - {server}
                self.send(m.NewVersion(server, self.log.issued, self.base(), True, targets))
            elif server in self.current():
                self.send(m.NewVersion(server, self.log.issued, self.log.version, False, set()))

    def note(self, server: Node, version: int) -> None:
        """Record a replica's version, and commit the round once all members have the new one."""
        self.reported[server] = max(self.reported[server], version)
        raised = all(self.reported[s] == self.log.issued for s in self.members)
        if self.stage is Stage.RAISING and raised:
            self.commit()

    def commit(self) -> None:
        """Log the version, which makes all other replicas stale."""
        self.stage = Stage.COMMITTING
        self.log = m.Entry(self.log.issued, self.log.issued)
        self.send(self.log)

    def grant(self) -> None:
        """Grant the lease."""
        assert self.chosen is not None
        self.grant_lease(self.chosen)
        self.send(m.Grant(self.chosen, self.log.version, self.members - {self.chosen}))
        self.end_round()

    def end_round(self) -> None:
        """Forget the round."""
        self.stage = Stage.IDLE
        self.chosen = None
        self.members.clear()

    # The chunkserver's rules

    def has(self, server: Node, version: int) -> bool:
        """The server has an intact replica of exactly this version."""
        return self.intact[server] and self.version[server] == version

    def forward(self, primary: Node) -> None:
        """Send the pending mutation to the secondaries that have not confirmed it."""
        mutation = self.pending[primary]
        assert mutation is not None
        for server in self.awaited[primary]:
            self.send(m.Write(primary, server, self.version[primary], mutation))

    def put(self, server: Node, offset: int, record: int) -> None:
        """Write a record, and pad the replica up to it."""
        for _ in range(len(self.data[server]), offset + 1):
            self.data[server].append(m.PADDING)
        self.data[server][offset] = record

    def may_reply(self, primary: Node) -> bool:
        """All replicas have the pending mutation."""
        return not self.awaited[primary]

    def reply(self, primary: Node) -> None:
        """Acknowledge the pending mutation, if it is done."""
        mutation = self.pending[primary]
        assert mutation is not None
        if self.may_reply(primary):
            self.acknowledged.add(mutation)
            self.pending[primary] = None

    def step_down(self, server: Node) -> None:
        """Give up the lease. A pending append fails, and stays on the replicas that it reached."""
        self.drop_lease(server)
        self.lose_volatile(server)

    # Properties (2.7)

    def is_complete(self, server: Node) -> bool:
        """The replica has every acknowledged record at its offset."""
        data = self.data[server]
        return all(a.offset < len(data) and data[a.offset] == a.data for a in self.acknowledged)

    def is_good(self, server: Node) -> bool:
        """The replica is neither damaged nor stale."""
        return self.intact[server] and self.version[server] >= self.log.version

    # Lemmas. The promises are in invariants/gfs.py.

    @invariant
    def backup_suffices(self) -> bool:
        """The backup knows every version in use, and some server has its current one."""
        return (
            self.backup.version <= max(self.version[s] for s in self.servers) <= self.backup.issued
        )

    @step_property
    def versions_grow(self, after: Gfs) -> bool:
        """No replica returns to an earlier version."""
        return all(self.version[s] <= after.version[s] for s in self.servers)

    @witness
    def replicated(self) -> bool:
        """All servers have an acknowledged record."""
        return bool(self.acknowledged) and all(self.is_complete(s) for s in self.servers)

    @witness
    def padded(self) -> bool:
        """A failed append has left padding in a replica."""
        return any(m.PADDING in self.data[s] for s in self.servers)

    @step_witness
    def returns_stale(self, after: Gfs) -> bool:
        """A chunkserver restarts, and has missed a record."""
        return any(after.up[s] and not (self.up[s] or self.is_complete(s)) for s in self.servers)

    @step_witness
    def repaired(self, after: Gfs) -> bool:
        """A damaged replica gets its records back."""
        return any(not self.intact[s] and len(after.data[s]) > 0 for s in self.servers)

    @step_witness
    def restored(self, after: Gfs) -> bool:
        """The master starts from a backup that lacks its last entry."""
        return after.log.version < self.log.version

    # Progress

    messages_arrive = weak_fairness(deliver)
    master_works = weak_fairness(re_replicate, master_repeats)
    servers_report = weak_fairness(heartbeat, per="server")
    all_return = weak_fairness(restart)
    time_passes = weak_fairness("tick")

    def in_round(self) -> bool:
        """The master has begun a round."""
        return self.stage is not Stage.IDLE

    # Lemmas

    @leads_to(when=in_round, faults_stop=True)
    def rounds_end(self) -> bool:
        """No round waits for ever."""
        return not self.in_round()
