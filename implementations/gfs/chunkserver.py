"""The chunkserver: replicas, and the order of appends while it is a primary."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Self

from quorate.runtime.contract import (
    BaseCore,
    CancelTimer,
    Clock,
    CoreInterface,
    LocalError,
    NodeSetup,
    Persist,
    Received,
    RemoteError,
    Send,
    SetTimer,
    TimedOut,
    switch_to_flawed,
)

from .chunk_log import ChunkLog
from .events import PULSE, Damaged, Opened, SendData
from .messages import (
    Clone,
    Collect,
    Extend,
    Extended,
    Fetch,
    Fetched,
    Grant,
    HasVersion,
    Heartbeat,
    Message,
    Mutation,
    NewVersion,
    Push,
    Pushed,
    Replica,
    ToChunkserver,
    Write,
    Written,
)
from .options import GfsOptions


@dataclass
class PrimaryLease:
    """A primary's volatile state for one version of a chunk.

    Invariants: 1. `until` counts from before the master's grant. 2. `pending` is the mutation of
    the first request in `queue`, whose keys are (client, request).
    """

    until: int = 0
    granted: bool = False
    secondaries: tuple[str, ...] = ()
    queue: dict[tuple[str, str], bytes] = field(default_factory=dict)
    pending: Mutation | None = None
    awaited: set[str] = field(default_factory=set)
    used: bool = False  # an append has succeeded since the last request for an extension
    extensions: int = 0  # the number of that request
    asked_until: int | None = None  # the end that it asks for, until it is granted


class Chunkserver(BaseCore[object]):
    """A chunkserver's core. The data stays on disk; it needs `Clock` before every event."""

    interface = CoreInterface(
        messages=Message,
        receives=ToChunkserver,
        requests=Opened | Damaged,
        timers=str,
        clock=True,
        journal=ChunkLog,
    )

    def __init__(self, options: GfsOptions, replicas: Iterable[Replica], now: int) -> None:
        """Start with the replicas on the disk. Carry out `start()` next.

        The incarnation is `now`, until `Opened` gives one that does not depend on the clock.
        """
        switch_to_flawed(self, options.flaws)
        self.options = options
        self.now = now
        self.replicas = {one.handle: one for one in replicas}
        self.leases: dict[str, PrimaryLease] = {}
        self.incarnation = now
        self.collected: dict[str, int] = {}  # the versions of the replicas that this run deleted

    def start(self) -> list[object]:
        """The effects that send a heartbeat and schedule the next."""
        messages = Heartbeat(tuple(self.replicas.values()), self.incarnation), *self._extensions()
        return [*(Send(self.options.master, one) for one in messages), SetTimer(PULSE)]

    def report(self) -> dict[str, Any]:
        """The numbers of its replicas and leases."""
        return {"replicas": len(self.replicas), "leases": sum(map(self.is_primary, self.leases))}

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Replica]) -> tuple[Self, Sequence[object]]:
        server = cls(setup.fill(GfsOptions), records, setup.now)
        server.incarnation = setup.nonce
        return server, ()

    def _start(self) -> Sequence[object]:
        return self.start()

    def _handle(self, event: object) -> list[object]:
        match event:
            case Clock(now) if now >= self.now:
                self.now = now
                return []
            case Opened(incarnation):
                self.incarnation = incarnation
                return []
            case Received(sender, message):
                return self._receive(sender, message)
            case TimedOut(timer) if timer == PULSE:
                return self.start()
            case TimedOut(str(handle)) if handle in self.leases:
                return self._forward(handle) if self.is_primary(handle) else []
            case Damaged(handle) if handle in self.replicas:
                return self._change(Replica(handle, self.replicas[handle].version), event)
        raise LocalError(f"a chunkserver cannot handle {event!r}")

    def is_primary(self, handle: str) -> bool:
        """True while the server trusts in a lease of the chunk."""
        lease = self.leases.get(handle)
        return lease is not None and lease.granted and self.now < lease.until

    def _receive(self, sender: str, message: object) -> list[object]:
        match message:
            case NewVersion():
                return self._new_version(message)
            case Clone():
                return self._clone(message)
            case Collect():
                return self._collect(message)
            case Grant() | Extended():
                self._accept(message)
            case Push(request, handle, data) if 0 < len(data) <= self.options.chunk_size:
                if self.is_primary(handle):
                    self.leases[handle].queue.setdefault((sender, request), data)
                    return self._advance(handle)
            case Write(version, Mutation(handle, offset) as mutation) if self._fits(mutation):
                if self._has(handle, version):
                    return [self._apply(mutation), Send(sender, Written(handle, version, offset))]
            case Written():
                return self._written(sender, message)
            case Fetch(request, handle, version, offset, size) if min(offset, size) >= 0:
                replica = self.replica(handle)
                if replica.intact and replica.version >= version:
                    return [SendData(sender, Fetched(request), handle, offset, size)]
            case _:
                raise RemoteError(f"{sender} sent a chunkserver {message!r:.200}")
        return []

    # Leases (3.1)

    def _trusted_ticks(self) -> int:
        return self.options.lease - self.options.drift

    def _accept(self, message: Grant | Extended) -> None:
        if not self._has(message.handle, message.version):
            return
        lease = self.leases.setdefault(message.handle, PrimaryLease())
        if isinstance(message, Grant):
            lease.granted = True
            lease.secondaries = message.secondaries
        elif self.is_primary(message.handle) and message.number == lease.extensions:
            lease.until = lease.asked_until or lease.until
            lease.asked_until = None

    def _extensions(self) -> list[Extend]:
        """The requests for the leases in use. A repeated one counts from its first time."""
        requests = []
        for handle in filter(self.is_primary, self.leases):
            lease = self.leases[handle]
            if lease.used:
                lease.used = False
                lease.extensions = lease.extensions + 1
                lease.asked_until = self.now + self._trusted_ticks()
            if lease.asked_until is not None:
                requests.append(Extend(handle, self.replicas[handle].version, lease.extensions))
        return requests

    # Versions (4.5), clones (4.3) and garbage (4.4)

    def replica(self, handle: str) -> Replica:
        """The server's replica of a chunk; not intact if it has none."""
        return self.replicas.get(handle) or Replica(handle, self.collected.get(handle, 0))

    def _has(self, handle: str, version: int) -> bool:
        replica = self.replica(handle)
        return replica.intact and replica.version == version

    def _change(self, replica: Replica, record: object) -> list[object]:
        """Replace a replica, which ends its lease. The clients of open appends try again."""
        self.replicas[replica.handle] = replica
        self.leases.pop(replica.handle, None)
        return [Persist(record), CancelTimer(replica.handle)]

    def _may_store(self, handle: str, incarnation: int) -> bool:
        """False for a message that may be older than a replica that the server has lost.

        Without a file there is no version to compare with. But a round that names this incarnation
        began after all rounds that an earlier one took part in.
        """
        return handle in self.replicas or incarnation == self.incarnation

    def _collect(self, message: Collect) -> list[object]:
        old = self.replicas.get(message.handle)
        if old is None or old.version >= message.version:
            return []
        effects = self._change(old, message)
        self.collected[old.handle] = self.replicas.pop(old.handle).version
        return effects

    def _new_version(self, message: NewVersion) -> list[object]:
        handle = message.handle
        version = message.version
        old = self.replica(handle)
        answer = HasVersion(handle, version)
        effects: list[object] = []
        creates = message.base == 0 and self._may_store(handle, message.incarnation)
        if message.base <= old.version < version and (old.intact or creates):
            record = answer if old.intact else Clone(handle, version)
            effects += self._change(replace(old, version=version, intact=True), record)
            # A repeated message must not start the count again: the grant may be older than it.
            if message.leads:
                self.leases[handle] = PrimaryLease(self.now + self._trusted_ticks())
        if self._has(handle, version):
            effects.append(Send(self.options.master, answer))
            for to in message.targets:
                clone = Clone(handle, version, incarnation=dict(message.incarnations).get(to, 0))
                effects.append(SendData(to, clone, handle, 0, old.length))
        return effects

    def _clone(self, message: Clone) -> list[object]:
        handle = message.handle
        version = message.version
        effects: list[object] = []
        if self.replica(handle).version < version and self._may_store(handle, message.incarnation):
            effects += self._change(Replica(handle, version, len(message.data), True), message)
        if self._has(handle, version):
            effects.append(Send(self.options.master, HasVersion(handle, version)))
        return effects

    # Appends (3.1, 3.3)

    def _fits(self, mutation: Mutation) -> bool:
        return 0 <= mutation.offset <= self.options.chunk_size - len(mutation.data)

    def _apply(self, mutation: Mutation) -> object:
        old = self.replicas[mutation.handle]
        length = max(old.length, mutation.offset + len(mutation.data))
        self.replicas[mutation.handle] = replace(old, length=length)
        return Persist(mutation)

    def _forward(self, handle: str) -> list[object]:
        lease = self.leases[handle]
        if lease.pending is None:
            return []
        write = Write(self.replicas[handle].version, lease.pending)
        return [*(Send(server, write) for server in sorted(lease.awaited)), SetTimer(handle)]

    def _written(self, sender: str, message: Written) -> list[object]:
        lease = self.leases.get(message.handle)
        if not (lease and lease.pending and self._has(message.handle, message.version)):
            return []
        if lease.pending.offset == message.offset:
            lease.awaited.discard(sender)
        return self._advance(message.handle)

    def _may_reply(self, lease: PrimaryLease) -> bool:
        return not lease.awaited

    def _advance(self, handle: str) -> list[object]:
        """Serve the queue in order, until a mutation has to wait for secondaries."""
        lease = self.leases[handle]
        effects: list[object] = []
        while lease.queue and (lease.pending or self.is_primary(handle)):
            (client, request), data = next(iter(lease.queue.items()))
            mutation = Mutation(handle, self.replicas[handle].length, data)
            if lease.pending is None and self._fits(mutation):
                lease.pending = mutation
                lease.awaited = set(lease.secondaries)
                effects += [self._apply(mutation), *self._forward(handle)]
            if lease.pending and not self._may_reply(lease):
                break
            offset = lease.pending.offset if lease.pending else None
            effects += [Send(client, Pushed(request, handle, offset)), CancelTimer(handle)]
            lease.used |= self.options.extend_leases and offset is not None
            lease.pending = None
            del lease.queue[client, request]
        return effects
