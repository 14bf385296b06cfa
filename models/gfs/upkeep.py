"""The work that goes with heartbeats: longer leases, garbage, and servers without their files.

A server that has no file of the chunk has no version by which to refuse a late clone. So heartbeats
carry its incarnation, a round is addressed to the incarnations known at its start, and such a
server takes only a clone for its present one. This rule is ours, not the paper's.
"""

from __future__ import annotations

from ...language import (
    Map,
    Node,
    Set,
    action,
    crash,
    deliver,
    durable,
    each,
    invariant,
    parameter,
    part,
    require,
    step_property,
    step_witness,
    volatile,
)
from ..environment import BoundedNetwork, Incarnation, Incarnations
from .messages import Clone, Collect, Control, Extend, Extended, Extension, Logged, Version
from .spec import Gfs


class Upkeep(Gfs, Incarnations[Node]):
    """GFS with three options. Their messages have a network of their own."""

    extend_leases: bool = parameter(False)
    collect_stale: bool = parameter(False)
    file_loss: bool = parameter(False)

    control = part(BoundedNetwork[Control])

    # The master's memory
    heard: Map[Node, Incarnation] = each(0)
    extensible: Version = 0  # of the last lease that it has granted
    backed: Version = 0  # the backup is known to have this version

    # All messages of a round carry the same incarnations, so they stand here once.
    addressed: Map[Version, Map[Node, Incarnation]] = each(each(0))

    # The chunkservers
    stored: Map[Node, bool] = durable(each(True))  # there is a file, intact or not
    used: Map[Node, bool] = volatile(each(False))  # an append has succeeded since the last request
    extensions: Map[Node, Extension] = volatile(each(0))  # the number of that request

    @action
    def heartbeat(self, server: Node) -> None:
        """A heartbeat also asks for an extension, and shows the master garbage. Section 4.4."""
        super().heartbeat(server)
        self.heard[server] = self.incarnation[server]
        if self.trusted[server] > 0:
            self.ask_extension(server)
        if self.stored[server]:
            self.find_garbage(server)
        elif server in self.members and not self.is_addressed(server, self.log.issued):
            self.end_round()

    # Extensions (3.1)

    def ask_extension(self, primary: Node) -> None:
        """Ask while the chunk is being mutated. A repeated request counts from its first time."""
        if self.used[primary]:
            self.used[primary] = False
            self.extensions[primary] += 1
            self.ask_lease(primary)
        if self.requested[primary] > 0:
            self.control.send(Extend(primary, self.version[primary], self.extensions[primary]))

    @deliver
    def extend(self, message: Extend) -> None:
        """The master extends a running lease, unless a repair has to wait for its end."""
        self.control.receive(message)
        require(self.master_up)
        running = message.version == self.extensible and self.promised[message.sender] > 0
        if running and self.current() == self.servers:
            self.grant_lease(message.sender)
            self.control.send(Extended(message.sender, message.version, message.number))

    @deliver
    def extended(self, message: Extended) -> None:
        """A primary takes the answer to its latest request."""
        self.control.receive(message)
        primary = message.to
        require(self.up[primary])
        latest = self.has(primary, message.version) and message.number == self.extensions[primary]
        if latest and self.trusted[primary] > 0:
            super().accept_lease(primary)

    def accept_lease(self, node: Node) -> None:
        """A late copy of the grant does not answer a request for an extension."""
        if self.extensions[node] == 0:
            super().accept_lease(node)

    def grant(self) -> None:
        """Only the master that grants a lease extends it."""
        super().grant()
        self.extensible = self.log.version

    def reply(self, primary: Node) -> None:
        """Only success counts, so a lease with a dead secondary runs out."""
        super().reply(primary)
        if self.extend_leases and self.pending[primary] is None:
            self.used[primary] = True

    # Garbage (4.4, 4.5)

    def find_garbage(self, server: Node) -> None:
        """Have a stale replica deleted, once a master from the backup would call it stale too."""
        if self.collect_stale and self.current():
            if self.version[server] < self.backed:
                self.control.send(Collect(server, self.backed))
            elif self.version[server] < self.log.version:
                self.send(self.log)

    @deliver
    def logged(self, message: Logged) -> None:
        """The master notes the backup's version."""
        super().logged(message)
        if message.entry == self.log:
            self.backed = self.log.version

    @deliver
    def collect(self, message: Collect) -> None:
        """A chunkserver deletes its replica, unless a clone has replaced it meanwhile."""
        self.control.receive(message)
        require(self.up[message.to])
        if self.version[message.to] < message.version:
            self.delete(message.to)

    def delete(self, server: Node) -> None:
        """The file is gone. The server knows its version until it crashes."""
        self.step_down(server)
        self.stored[server] = False
        self.intact[server] = False
        self.data[server].clear()

    # Servers without a file

    def begin_round(self, primary: Node, members: Set[Node]) -> None:
        """Fix the incarnations of the round."""
        super().begin_round(primary, members)
        for server in members:
            self.addressed[self.log.issued][server] = self.heard[server]

    def is_addressed(self, server: Node, version: int) -> bool:
        """The round of this version began in the server's present life."""
        return self.is_current(server, self.addressed[version][server])

    def may_store(self, server: Node, version: int) -> bool:
        """The server cannot have had this version and forgotten it."""
        return self.stored[server] or self.is_addressed(server, version)

    @deliver
    def clone(self, message: Clone) -> None:
        """A chunkserver ignores a clone that may be older than the file that it has lost."""
        require(message in self.network)
        require(self.up[message.to])
        if self.may_store(message.to, message.version):
            super().clone(message)
            self.stored[message.to] = self.stored[message.to] or self.intact[message.to]
        else:
            self.receive(message)

    @crash
    def lose_files(self, server: Node) -> None:
        """A chunkserver crashes, and will come back under its name with an empty disk."""
        require(self.file_loss)
        self.delete(server)
        self.crash_node(server)

    @crash
    def crash_node(self, node: Node) -> None:
        """Without a file, a chunkserver forgets the version."""
        super().crash_node(node)
        if not self.stored[node]:
            self.version[node] = 0

    def recover(self, node: Node) -> None:
        """Each start is a new incarnation. The code draws a random number, which needs no disk."""
        self.reincarnate(node)

    @crash
    def crash_master(self) -> None:
        """The master forgets all that this layer adds."""
        super().crash_master()
        self.extensible = 0
        self.backed = 0
        for server in self.servers:
            self.heard[server] = 0

    # Lemmas. The promises are in invariants/gfs.py.

    @invariant
    def trust_is_promised(self) -> bool:
        """A primary's lease ends no later than the master thinks."""
        return not self.master_up or all(self.trusted[s] <= self.promised[s] for s in self.servers)

    @invariant
    def no_data_without_file(self) -> bool:
        """A deleted replica has no records, and is not served."""
        return all(self.stored[s] or not (self.data[s] or self.intact[s]) for s in self.servers)

    @invariant
    def backup_suffices(self) -> bool:
        """The backup knows every version in use. Only a loss leaves none with its current one."""
        highest = max(self.version[s] for s in self.servers)
        return highest <= self.backup.issued and (self.file_loss or self.backup.version <= highest)

    @step_property
    def versions_grow(self, after: Gfs) -> bool:
        """No replica returns to an earlier version, though a server may forget its own."""
        return all(not 0 < after.version[s] < self.version[s] for s in self.servers)

    @step_witness
    def prolonged(self, after: Upkeep) -> bool:
        """A primary gains time."""
        return any(0 < self.trusted[s] < after.trusted[s] for s in self.servers)

    @step_witness
    def collected(self, after: Upkeep) -> bool:
        """A stale replica is deleted."""
        return any(self.stored[s] and after.up[s] and not after.stored[s] for s in self.servers)

    @step_witness
    def refilled(self, after: Upkeep) -> bool:
        """A server that has forgotten the chunk gets a replica."""
        return any(self.version[s] == 0 and after.intact[s] for s in self.servers)
