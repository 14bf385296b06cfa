"""Drives the cores along the spec: one chunk, whose records are single bytes."""

from __future__ import annotations

import pickle
from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import cached_property
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.harness.sessions.networks import StepArguments
from quorate.models.gfs.spec import Gfs
from quorate.runtime.contract import Clock, Received, RecordCodec, Send, TimedOut
from quorate.runtime.storage import StorageLog

from . import CODEC, Assign, Chunkserver, Damaged, GfsClient, GfsMaster, GfsOptions, handle_of
from .chunkserver import PrimaryLease
from .events import PULSE, SendData
from .messages import (
    Clone,
    Collect,
    Entry,
    Fetch,
    Fetched,
    HasVersion,
    Heartbeat,
    Locate,
    Located,
    Mutation,
    Push,
    Pushed,
    Replica,
)
from .operation_log import GfsLogBackup

PATH = "file"
HANDLE = handle_of(PATH, 0)


class _RecordCodec(RecordCodec[Any]):
    """The operation log in its real format; a chunkserver's records never leave this process."""

    def to_entry(self, record: Any) -> tuple[str, bytes]:
        return CODEC.to_entry(record) if isinstance(record, Entry) else ("", pickle.dumps(record))

    def from_entry(self, key: str, entry: bytes) -> Any:
        return CODEC.from_entry(key, entry) if key else pickle.loads(entry)


RECORDS = _RecordCodec()


def disk_after(records: Iterable[Any]) -> tuple[list[Replica], dict[str, bytes]]:
    """The replicas that a chunkserver's records leave, and the bytes of the intact ones."""
    versions: dict[str, int] = {}
    held: dict[str, bytes] = {}
    for record in records:
        match record:
            case Clone(handle, version, data):
                versions[handle] = version
                held[handle] = data
            case HasVersion(handle, version):
                versions[handle] = version
            case Mutation(handle, offset, data):
                old = held[handle].ljust(offset, b"\0")
                held[handle] = old[:offset] + data + old[offset + len(data) :]
            case Damaged(handle):
                held.pop(handle, None)
            case Collect(handle):
                held.pop(handle, None)
                versions.pop(handle, None)
    return [Replica(h, v, len(held.get(h, b"")), h in held) for h, v in versions.items()], held


def filled(effect: SendData, held: Mapping[str, bytes]) -> Send[Any]:
    """The message with its bytes from such a disk."""
    data = held[effect.handle][effect.offset :][: effect.size]
    return Send(effect.to, replace(effect.message, data=data))


def _disk(log: StorageLog) -> tuple[list[Replica], dict[str, bytes]]:
    return disk_after((Clone(HANDLE, 1), *RECORDS.load(log)))


class GfsSession(sessions.CoreSession[sessions.UnorderedNetwork]):
    """The spec chooses the members of rounds and makes the clients' calls."""

    vocabulary = sessions.Vocabulary(
        spec=Gfs,
        others=("master", "backup", "client"),
        persist=RECORDS.persist,
        number=ord,
        wire=dict.fromkeys((Heartbeat, Located, Pushed, Fetched)),
        actions={
            "append": lambda self, given: self.append(given["primary"].name),
            "read": lambda self, given: self.read(given["server"].name),
            "assign": lambda self, given: self.assign(given),
            "re_replicate": lambda self, given: self.assign(given),
            "heartbeat": lambda self, given: self.heartbeat(given["server"].name),
            "master_repeats": lambda self, _: self.run_out("master", HANDLE),
            "primary_repeats": lambda self, given: self.run_out(given["primary"].name, HANDLE),
            "corrupt": Damaged(HANDLE),
            "tick": lambda self, given: self.pass_time(one.name for one in given["slow"]),
        },
    )
    requests = appends = 0
    read_stale = False

    @cached_property
    def options(self) -> GfsOptions:
        """The spec's lease, which it grants to any number of replicas."""
        lease = self.parameters["lease"]
        drift = self.parameters["drift"]
        return GfsOptions(lease=lease, drift=drift, min_replicas=1, flaws=frozenset(self.flaws))

    def create(self, name: str) -> Any:
        """The first master has waited out a lease, and has heard from all servers."""
        if name != "master":
            return super().create(name)
        master = GfsMaster(self.options, [Entry(PATH, 0, 1, 1)], -self.options.lease)
        master.handle(Clock(0))
        for server in self.names:
            master.handle(Received(server, HasVersion(HANDLE, 1)))
        return master

    def recover(self, name: str, log: StorageLog) -> tuple[Any, tuple[Any, ...]]:
        """A core from its records, which follow those of an empty chunk of version 1."""
        now = self.clocks.shows(name)
        if name in self.names:
            return Chunkserver(self.options, _disk(log)[0], now), ()
        if name == "client":
            return GfsClient(self.options), ()
        entries = (Entry(PATH, 0, 1, 1), *CODEC.load(log))
        core = GfsMaster(self.options, entries, now) if name == "master" else GfsLogBackup(entries)
        return core, ()

    def crash(self, name: str) -> None:
        """A site that is down shows what is on its disk."""
        super().crash(name)
        self.sites[name].core = self.recover(name, self.sites[name].log)[0]

    def restart(self, name: str) -> None:
        """The master may start from a copy of the backup's log."""
        if self.given.get("from_backup"):
            self.sites[name].log = self.sites["backup"].log.copy()
        super().restart(name)

    def carry_out_one(self, site: sessions.NodeUnderTest, effect: Any) -> None:
        """Read the data of a message from the site's records."""
        if isinstance(effect, SendData):
            effect = filled(effect, _disk(site.log)[1])
        super().carry_out_one(site, effect)

    def pass_time(self, slow: Iterable[str]) -> None:
        """All clocks tick but the slow ones."""
        self.clocks.tick(*slow)
        for name in ("master", *self.names):
            if self.sites[name].up:
                self.feed(name, Clock(self.clocks.shows(name)))

    def assign(self, given: StepArguments) -> None:
        """Begin a round with the given members, or with all servers."""
        members = [one.name for one in given["members"]] if "members" in given else self.names
        self.feed("master", Assign(HANDLE, given["primary"].name, frozenset(members)))
        self.requests += "members" in given

    def heartbeat(self, server: str) -> None:
        """A heartbeat is sent and arrives."""
        self.feed(server, TimedOut(PULSE))
        self.pass_on(server, "master", Heartbeat)

    def append(self, primary: str) -> None:
        """Push the next byte, under its number. A server without a lease has to ignore it."""
        if self.appends == 255:
            raise StepRefused("all bytes are used")
        push = Push(str(self.appends + 1), HANDLE, bytes([self.appends + 1]))
        if self.sites[primary].core.is_primary(HANDLE):
            self.appends += 1
        self.feed(primary, Received("client", push))

    def read(self, server: str) -> None:
        """Ask the master, read from one of its servers, and look for the acknowledged records."""
        request = f"read {len(self.chronicle)}"
        self.feed("master", Received("client", Locate(request, PATH, 0)))
        located = self.sites["master"].sent(Located)[-1]
        if server not in located.servers:
            raise StepRefused(f"the master does not name {server}")
        self.feed(server, Received("client", Fetch(request, HANDLE, located.version, 0, 255)))
        answers = self.sites[server].sent(Fetched, request=request)
        if not answers:
            raise StepRefused(f"{server} does not serve the chunk")
        data = answers[0].data
        self.read_stale |= any(not data.startswith(m.data, m.offset) for m in self.acknowledged())

    def acknowledged(self) -> list[Mutation]:
        """The appends that primaries have confirmed to the client."""
        replies = (one for name in self.names for one in self.sites[name].sent(Pushed))
        return [
            Mutation(HANDLE, one.offset, bytes([int(one.request)]))
            for one in replies
            if one.offset is not None
        ]

    def share(self, site: sessions.NodeUnderTest) -> Mapping[str, Any]:
        """A chunkserver's replica and lease."""
        replica = site.core.replica(HANDLE)
        lease = site.core.leases.get(HANDLE, PrimaryLease())
        left = max(lease.until - site.core.now, 0)
        return {
            "version": replica.version,
            "intact": replica.intact,
            "data": _disk(site.log)[1].get(HANDLE, b""),
            "trusted": left if site.core.is_primary(HANDLE) else 0,
            "requested": 0 if lease.granted else left,
            "secondaries": lease.secondaries,
            "pending": lease.pending,
            "awaited": lease.awaited,
        }

    def state(self) -> Mapping[str, Any]:
        """All variables but `slips`, which no clock knows of itself."""
        master = self.sites["master"].core
        chunk = master.chunks[HANDLE]
        left = max(chunk.expires - master.now, 0) if self.sites["master"].up else 0
        return {
            **super().state(),
            "log": master.log.entries[HANDLE],
            "backup": self.sites["backup"].core.entries[HANDLE],
            "reported": self.each(lambda site: chunk.reported.get(site.name, 0)),
            "promised": self.each(lambda site: left if chunk.primary in ("", site.name) else 0),
            "stage": chunk.stage,
            "chosen": chunk.primary if chunk.members else None,
            "members": chunk.members,
            "requests": self.requests,
            "appends": self.appends,
            "acknowledged": self.acknowledged(),
            "read_stale": self.read_stale,
        }


class DriftFreeSession(GfsSession):
    """For simulations, whose random choice of slow clocks would exceed the drift."""

    def pass_time(self, slow: Iterable[str]) -> None:
        """All clocks tick."""
        super().pass_time(())


adapter = sessions.InProcess(
    GfsSession, simulated=DriftFreeSession, assumed=("tick", "re_replicate")
)
