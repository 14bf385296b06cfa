"""The master: files, chunk versions, leases, placement and re-replication."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum
from typing import Any, Self

from quorate.runtime.contract import (
    BaseCore,
    CancelTimer,
    Clock,
    CoreInterface,
    LocalError,
    NodeSetup,
    Received,
    RemoteError,
    Send,
    SetTimer,
    TimedOut,
    switch_to_flawed,
)

from .events import PULSE, Assign, LetExpire
from .messages import (
    Collect,
    Entry,
    Extend,
    Extended,
    Grant,
    HasVersion,
    Heartbeat,
    Locate,
    Located,
    Logged,
    Message,
    NewVersion,
    Replica,
    ToMaster,
)
from .operation_log import CODEC, OperationLog, handle_of
from .options import GfsOptions


class LeaseStage(Enum):
    """The master's place in the round that leads to a lease."""

    IDLE = "idle"
    ISSUING = "issuing"
    RAISING = "raising"
    COMMITTING = "committing"


@dataclass
class ChunkState:
    """The master's volatile knowledge of a chunk.

    Invariants: 1. Only a round has `members`, and `primary` is one of them. 2. No round begins
    before `expires`. 3. After a restart `primary` is empty: the lease may be anybody's.
    """

    handle: str
    expires: int = 0
    primary: str = ""
    stage: LeaseStage = LeaseStage.IDLE
    members: frozenset[str] = frozenset()
    reported: dict[str, int] = field(default_factory=dict)
    addressed: dict[str, int] = field(default_factory=dict)  # the last round's incarnations
    extensible: int = 0  # the version whose lease may be extended
    backed: int = 0  # a version that the backup is known to have


class GfsMaster(BaseCore[object]):
    """The master's core. Only one may run at a time; it needs `Clock` before every event."""

    interface = CoreInterface(
        messages=Message,
        receives=ToMaster,
        requests=Assign | LetExpire,
        timers=str,
        clock=True,
        journal=CODEC.journal,
    )

    def __init__(self, options: GfsOptions, records: Iterable[Entry], now: int) -> None:
        """Start from the log, or from a copy of the backup's. Carry out `start()` next."""
        switch_to_flawed(self, options.flaws)
        self.options = options
        self.now = now
        self.log = OperationLog(records)
        self.chunks = {one: ChunkState(one, now + options.lease) for one in self.log.entries}
        self.incarnations: dict[str, int] = {}
        self._heard: dict[str, int] = {}
        self._load: dict[str, int] = {}
        self._last: dict[str, int] = {}
        for entry in self.log.entries.values():
            self._last[entry.path] = max(entry.index, self._last.get(entry.path, 0))

    def start(self) -> list[object]:
        """The effects that start the periodic repairs."""
        return [SetTimer(PULSE)]

    def report(self) -> dict[str, Any]:
        """The numbers of files and chunks, and the live chunkservers."""
        alive = sorted(self._alive())
        return {"files": len(self._last), "chunks": len(self.chunks), "alive": alive}

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Entry]) -> tuple[Self, Sequence[object]]:
        return cls(setup.fill(GfsOptions), records, setup.now), ()

    def _start(self) -> Sequence[object]:
        return self.start()

    def _handle(self, event: object) -> list[object]:
        match event:
            case Clock(now) if now >= self.now:
                self.now = now
                return []
            case Received(sender, message):
                return self._receive(sender, message)
            case TimedOut(timer) if timer == PULSE:
                return [*self._repair(), SetTimer(PULSE)]
            case TimedOut(str(handle)) if handle in self.chunks and self.chunks[handle].members:
                return self._ask(self.chunks[handle])
            case LetExpire(handle) if handle in self.chunks:
                self.chunks[handle].extensible = 0
                return []
            case Assign(handle, primary, members) if handle in self.chunks:
                if objection := self._objection(self.chunks[handle], primary, members):
                    raise LocalError(objection)
                return self._begin_round(self.chunks[handle], primary, members)
        raise LocalError(f"the master cannot handle {event!r}")

    def _receive(self, sender: str, message: object) -> list[object]:
        match message:
            case Locate() if message.index >= 0:
                answer = self._find_primary if message.appending else self._find_replicas
                return answer(sender, message)
            case Logged(entry):
                return self._logged(entry)
            case HasVersion(handle, version):
                return self._note(sender, Replica(handle, version, intact=True))
            case Heartbeat(replicas, incarnation):
                self.incarnations[sender] = incarnation
                return self._heartbeat(sender, replicas) + self._collect(sender, replicas)
            case Extend(handle) if handle in self.chunks:
                return self._extend(self.chunks[handle], sender, message)
        raise RemoteError(f"{sender} sent the master {message!r}")

    # Clients (2.4). They ask again if there is no answer yet.

    def _find_replicas(self, client: str, asked: Locate) -> list[object]:
        handle = handle_of(asked.path, asked.index)
        chunk = self.chunks.get(handle)
        version = self._readable(chunk) if chunk else 0
        servers = tuple(sorted(self._holders(chunk, version))) if chunk else ()
        return [Send(client, Located(asked.request, asked.index, handle, version, servers))]

    def _find_primary(self, client: str, asked: Locate) -> list[object]:
        last = self._last.get(asked.path, -1)
        if asked.index > last + 1:
            raise RemoteError(f"{asked.path} has {last + 1} chunks: {asked.index} cannot be next")
        index = self._last[asked.path] = max(asked.index, last)
        handle = handle_of(asked.path, index)
        if handle not in self.chunks:
            self.chunks[handle] = ChunkState(handle)
            return self.log.write(Entry(asked.path, index)) + self._place(self.chunks[handle])
        chunk = self.chunks[handle]
        if chunk.primary and self.now < chunk.expires:
            version = self._entry(chunk).version
            return [Send(client, Located(asked.request, index, handle, version, (chunk.primary,)))]
        return [] if chunk.members else self._place(chunk)

    # Versions (4.5)

    def _entry(self, chunk: ChunkState) -> Entry:
        return self.log.entries[chunk.handle]

    def _holders(self, chunk: ChunkState, version: int) -> set[str]:
        return {server for server, has in chunk.reported.items() if has >= version}

    def current(self, chunk: ChunkState) -> set[str]:
        """The servers whose replicas are known not to be stale."""
        return self._holders(chunk, self._entry(chunk).version)

    def _readable(self, chunk: ChunkState) -> int:
        """The lowest version that a client may read."""
        return self._entry(chunk).version

    def _base(self, chunk: ChunkState) -> int:
        """The lowest version of a primary, which is the source of clones."""
        return self._entry(chunk).version

    # Placement and re-replication (4.3)

    def _heartbeat(self, server: str, replicas: tuple[Replica, ...]) -> list[object]:
        """Note a server's replicas. One that it no longer lists counts as damaged."""
        self._heard[server] = self.now
        self._load[server] = len(replicas)
        effects = [effect for one in replicas for effect in self._note(server, one)]
        listed = {one.handle for one in replicas}
        for chunk in (one for one in self.chunks.values() if one.handle not in listed):
            if server in chunk.reported:
                effects += self._note(server, Replica(chunk.handle))
            if server in chunk.members and chunk.addressed[server] != self.incarnations[server]:
                effects += self._end_round(chunk)  # the server would refuse its replica
        return effects

    def _collect(self, server: str, replicas: tuple[Replica, ...]) -> list[object]:
        """Have stale replicas deleted, once a master from the backup would call them stale too."""
        effects: list[object] = []
        for replica in replicas if self.options.collect_stale else ():
            chunk = self.chunks.get(replica.handle)
            if chunk is None or len(self.current(chunk)) < self.options.min_replicas:
                continue
            if replica.version < chunk.backed:
                effects.append(Send(server, Collect(chunk.handle, chunk.backed)))
            elif replica.version < self._entry(chunk).version:
                effects.append(Send(self.options.backup, self._entry(chunk)))
        return effects

    def _alive(self) -> set[str]:
        return {s for s, at in self._heard.items() if self.now - at < self.options.dead_after}

    def _repair(self) -> list[object]:
        """Replace dead members of rounds, and clone the chunks that have too few replicas."""
        alive = self._alive()
        goal = min(self.options.replicas, len(alive))
        effects: list[object] = []
        for chunk in self.chunks.values():
            lacking = not chunk.members and len(self.current(chunk) & alive) < goal
            if lacking or chunk.members - alive:
                effects += self._place(chunk)
        return effects

    def _place(self, chunk: ChunkState) -> list[object]:
        """Begin a round if possible, with the current replicas and then the emptiest servers."""
        holders = self._holders(chunk, self._base(chunk))
        ranked = sorted(self._alive(), key=lambda s: (s not in holders, self._load[s], s))
        members = frozenset(ranked[: self.options.replicas])
        if not members or self._objection(chunk, ranked[0], members):
            return []
        for server in members - holders:
            self._load[server] += 1
        return self._begin_round(chunk, ranked[0], members)

    # The round

    def _objection(self, chunk: ChunkState, primary: str, members: frozenset[str]) -> str:
        if self.now < chunk.expires:
            return f"a lease may last until {chunk.expires}"
        if primary not in members or chunk.reported.get(primary, 0) < self._base(chunk):
            return f"{primary} is not a member with a current replica"
        if len(members) < self.options.min_replicas:
            return f"a lease needs {self.options.min_replicas} replicas"
        return ""

    def _begin_round(
        self, chunk: ChunkState, primary: str, members: frozenset[str]
    ) -> list[object]:
        chunk.stage = LeaseStage.ISSUING
        chunk.primary = primary
        chunk.members = members
        chunk.addressed = {server: self.incarnations.get(server, 0) for server in members}
        entry = self._entry(chunk)
        return self.log.write(replace(entry, issued=entry.issued + 1)) + self._ask(chunk)

    def _ask(self, chunk: ChunkState) -> list[object]:
        """Send the requests of the round's stage, for the first time or again."""
        entry = self._entry(chunk)
        handle = chunk.handle
        if chunk.stage is not LeaseStage.RAISING:
            return [Send(self.options.backup, entry), SetTimer(handle)]
        others = chunk.members - {chunk.primary}
        current = self.current(chunk)
        targets = tuple(sorted(others - current))
        lives = tuple((server, chunk.addressed[server]) for server in targets)
        lead = NewVersion(handle, entry.issued, self._base(chunk), True, targets, 0, lives)
        follow = NewVersion(handle, entry.issued, entry.version, False)
        asked = {chunk.primary: lead} | dict.fromkeys(sorted(others & current), follow)
        sends = [Send(s, replace(one, incarnation=chunk.addressed[s])) for s, one in asked.items()]
        return [*sends, SetTimer(handle)]

    def _logged(self, entry: Entry) -> list[object]:
        chunk = self.chunks.get(handle_of(entry.path, entry.index))
        if chunk is None or entry != self._entry(chunk):
            return []
        chunk.backed = entry.version
        if chunk.stage is LeaseStage.ISSUING:
            chunk.stage = LeaseStage.RAISING
            return self._ask(chunk)
        return self._grant(chunk) if chunk.stage is LeaseStage.COMMITTING else []

    def _note(self, server: str, replica: Replica) -> list[object]:
        chunk = self.chunks.get(replica.handle)
        if chunk is None:
            return []
        issued = self._entry(chunk).issued
        if not replica.intact:
            needed = server in self.current(chunk) or replica.version == issued
            chunk.reported.pop(server, None)
            return self._end_round(chunk) if needed and server in chunk.members else []
        chunk.reported[server] = max(chunk.reported.get(server, 0), replica.version)
        raised = all(chunk.reported.get(one) == issued for one in chunk.members)
        return self._commit(chunk) if chunk.stage is LeaseStage.RAISING and raised else []

    def _commit(self, chunk: ChunkState) -> list[object]:
        chunk.stage = LeaseStage.COMMITTING
        entry = self._entry(chunk)
        return self.log.write(replace(entry, version=entry.issued)) + self._ask(chunk)

    def _grant(self, chunk: ChunkState) -> list[object]:
        chunk.expires = self.now + self.options.lease
        secondaries = tuple(sorted(chunk.members - {chunk.primary}))
        grant = Grant(chunk.handle, self._entry(chunk).version, secondaries)
        chunk.extensible = grant.version
        return [Send(chunk.primary, grant), *self._end_round(chunk)]

    def _extend(self, chunk: ChunkState, primary: str, asked: Extend) -> list[object]:
        """Extend a running lease, unless a repair has to wait for its end."""
        running = asked.version == chunk.extensible and self.now < chunk.expires
        if not running or len(self.current(chunk)) < self.options.replicas:
            return []
        chunk.expires = self.now + self.options.lease
        return [Send(primary, Extended(chunk.handle, asked.version, asked.number))]

    def _end_round(self, chunk: ChunkState) -> list[object]:
        chunk.stage = LeaseStage.IDLE
        chunk.members = frozenset()
        return [CancelTimer(chunk.handle)]
