"""Zab's servers, with their own election and connections, as free nodes."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...harness.nodes.base import ClientRequest
from ...harness.nodes.cores import CoreNode
from ...runtime.contract import RemoteError
from .. import zab


class ZabNode(CoreNode[zab.ZabServer]):
    """A server whose application gets all transactions again after a restart."""

    def start(self) -> None:
        """See `FreeNode`."""
        self.delivered: list[zab.Transaction] = []
        self.open(zab.ZabServer, self.nodes, diff=self.parameters.get("diff", False))

    def request(self, request: ClientRequest) -> None:
        """Broadcast the number of the request."""
        self.call(zab.Broadcast(str(request.id)), request)

    def carry_out(self, effect: object) -> None:
        """Take a delivery. A server that accuses another of breaking the protocol panics."""
        if isinstance(effect, zab.Deliver):
            self.delivered.append(effect.transaction)
        elif isinstance(effect, zab.Rejected):
            raise RemoteError(effect.reason)

    def state(self) -> Mapping[str, Any]:
        """See `FreeNode`."""
        replica = self.core.replica
        return {
            "phase": replica.phase.value,
            "leader": replica.leader,
            "accepted_epoch": replica.disk.accepted_epoch,
            "current_epoch": replica.disk.current_epoch,
            "history": _plain(replica.disk.history),
            "memory": _plain(replica.memory),
            "delivered": _plain(self.delivered),
        }


def _plain(history: list[Any]) -> list[object]:
    return [{"zxid": vars(entry.zxid), "value": int(entry.value)} for entry in history]
