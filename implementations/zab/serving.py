"""The key-value store on Zab."""

from __future__ import annotations

from dataclasses import astuple, replace
from typing import ClassVar

from quorate.runtime.node.config import ConfigError
from quorate.runtime.node.driver import Done
from quorate.runtime.node.key_value import TextKeyValue
from quorate.runtime.node.node import NodeRuntime
from quorate.runtime.node.rejoining import LogPosition, MajorityService, MemberProgress

from .disk import last_zxid
from .events import DURATIONS, Broadcast, Compact, Deliver, Restore, ZabTimer
from .messages import Snapshot, Transaction
from .replica import ZabPhase
from .served_events import ZabStepLogger
from .server import LogLost, Rejected, ZabServer


class _ServedZab(ZabServer):
    interface = replace(
        ZabServer.interface,
        durations={**DURATIONS, ZabTimer.ELECTION: (50, 100), ZabTimer.TICK: (100, 100)},
    )


class ZabStore(TextKeyValue, MajorityService):
    """Each batch of writes or reads is one transaction."""

    texts: ClassVar = {Transaction: "value", Snapshot: "state"}

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        if fixed := sorted({"applied", "members"} & node.options.keys()):
            raise ConfigError(f"the store needs its own value of {fixed[0]}")
        self.hosted = node.host(_ServedZab, flaws=self.flaws_of_core)
        self.hosted.on_effect = self._on_effect
        self.hosted.admits = self.admits
        self.replica = self.hosted.core.replica
        self.hosted.describe = ZabStepLogger(self.replica)

    @property
    def leader(self) -> str | None:
        """See `KeyValue`."""
        return self.replica.leader if self.replica.phase is ZabPhase.BROADCAST else None

    def propose_text(self, command: str, done: Done) -> None:
        """See `TextKeyValue`."""
        self.hosted.call(Broadcast(command), done)

    def progress(self, wanted: LogPosition | None) -> MemberProgress:
        """See `MajorityService`."""
        return MemberProgress(
            members=frozenset(self.node.founders),
            leader=self.leader,
            term=str(self.replica.disk.accepted_epoch),
            proposed=astuple(last_zxid(self.replica.memory)),
            held=astuple(min(last_zxid(self.replica.disk.history), self.replica.applied)),
        )

    def _on_effect(self, effect: object) -> None:
        match effect:
            case Deliver(transaction):
                if (state := self.apply_text(transaction.value)) is not None:
                    self.hosted.handle(Compact(Snapshot(transaction.zxid, state)))
            case Restore(snapshot):
                self.restore_text(snapshot.state)
            case Rejected(peer, reason):
                self.node.warn(f"closed the connection to {peer}: {reason[:100]}")
            case LogLost(peer):
                self.node.warn(f"{peer} knows of a later run of this node: its log was replaced")


service = ZabStore
