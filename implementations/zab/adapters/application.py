"""The application above each Zab server, and the state of both in the spec's variables."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from quorate.harness import sessions
from quorate.runtime.storage import StorageLog
from quorate.traces.trace import Setting

from ... import zab as core
from ..disk import last_zxid
from ..messages import Entry


class PrimaryRecord(NamedTuple):
    """A server at the time of its `Ready`."""

    server: str
    epoch: int
    initial: tuple[Entry, ...]
    delivered: tuple[core.Transaction, ...]


def options_of(session: sessions.CoreSession[Any]) -> core.ZabOptions:
    """The options that an instance of a spec asks for."""
    diff = session.parameters.get("diff", False)
    flaws = frozenset(map(core.ZabFlaw, session.flaws))
    return core.ZabOptions(session.names, diff=diff, flaws=flaws)


class BroadcastSession(sessions.CoreSession[sessions.FifoNetwork]):
    """Applications that broadcast numbers, and keep the deliveries through crashes."""

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """Nothing is delivered yet."""
        self.delivered: dict[str, tuple[core.Transaction, ...]] = {}
        super().__init__(parameters, flaws)
        self.common.update(broadcasts=(), primaries=(), rejected=False)

    def replica(self, name: str) -> core.ZabReplica:
        """The replica of a site."""
        found: core.ZabServer | core.ZabReplica = self.sites[name].core
        return found.replica if isinstance(found, core.ZabServer) else found

    def remains(self, name: str, log: StorageLog) -> tuple[Any, ...]:
        """The arguments from which a core recovers."""
        applied = last_zxid(self.delivered.setdefault(name, ()))
        return name, options_of(self), core.load(log), applied

    def broadcast(self, given: sessions.StepArguments) -> None:
        """Broadcast the next number. It counts even if the server crashes within the step."""
        name = given["server"].name
        value = str(len(self.common["broadcasts"]) + 1)
        memory = self.replica(name).memory
        known = len(memory)
        try:
            self.feed(name, core.Broadcast(value))
        finally:
            added = tuple(core.Transaction(one.zxid, value) for one in memory[known:])
            self.common["broadcasts"] += added

    def carry_out_one(self, site: sessions.NodeUnderTest, effect: Any) -> None:
        """Record the effects that are meant for the application."""
        name = site.name
        match effect:
            case core.Deliver(transaction):
                self.delivered[name] += (transaction,)
            case core.Ready(epoch):
                initial = tuple(self.replica(name).memory)
                delivered = self.delivered[name]
                self.common["primaries"] += (PrimaryRecord(name, epoch, initial, delivered),)
            case core.Rejected():
                self.common["rejected"] = True
            case _:
                super().carry_out_one(site, effect)

    def share(self, site: sessions.NodeUnderTest) -> Mapping[str, Any]:
        """A server that is down shows its disk, and the memory of a new replica."""
        replica = self.replica(site.name)
        live = replica if site.up else core.ZabReplica(site.name, replica.options)
        view = ("heard", "waiting", "promised", "best", "followers", "acked")
        return {
            "accepted_epoch": replica.disk.accepted_epoch,
            "current_epoch": replica.disk.current_epoch,
            "history": tuple(replica.disk.history),
            "delivered": self.delivered[site.name],
            **{name: getattr(live, name) for name in ("phase", "leader", "writes", "memory")},
            **{name: getattr(live.view, name) for name in view},
        }
