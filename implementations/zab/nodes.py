"""Zab as free nodes: whole servers, bare replicas under a leader oracle, or the election alone."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar

from quorate.harness.nodes.base import ClientRequest
from quorate.harness.nodes.cores import CoreNode
from quorate.runtime.contract import RemoteError, SetTimer

from .. import zab
from .election import Look, Vote, ZabElection
from .messages import CEpoch, Zxid


class _SlowReplica(zab.ZabReplica):
    def duration(self, timer: SetTimer[Any]) -> tuple[int, int]:
        """A write takes about as long as a message."""
        return 1, 15


class ZabNode(CoreNode[Any]):
    """A server whose application gets all transactions again after a restart."""

    kind: ClassVar[type] = zab.ZabServer

    def start(self) -> None:
        """See `FreeNode`."""
        self.delivered: list[zab.Transaction] = []
        self.open(self.kind, self.nodes, diff=self.parameters.get("diff", False))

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
        replica = getattr(self.core, "replica", self.core)
        return {
            "phase": replica.phase.value,
            "leader": replica.leader,
            "accepted_epoch": replica.disk.accepted_epoch,
            "current_epoch": replica.disk.current_epoch,
            "history": _plain(replica.disk.history),
            "memory": _plain(replica.memory),
            "delivered": _plain(self.delivered),
        }


class OracleNode(ZabNode):
    """A replica whose leader is named by the requests `join`, which promise no progress.

    An election that chooses well hides mistakes in discovery. Each message carries the number of
    its connection; CEPOCH opens one, and None closes it.
    """

    kind = _SlowReplica
    options: ClassVar = {
        "requests": ["join", "broadcast", "step_down"],
        "connections": True,
        "timeout": 150,
        "skip": ["delivers_again"],
    }

    def start(self) -> None:
        """See `FreeNode`."""
        self.links: dict[str, int] = {}
        super().start()

    def request(self, request: ClientRequest) -> None:
        """See `FreeNode`."""
        if request.action == "broadcast":
            super().request(request)
        elif request.action == "step_down":
            self.call(zab.StepDown())
        elif request.arguments["leader"] != self.name:
            self._leave_leader()
            self.call(zab.Elected(request.arguments["leader"]))

    def carry_out(self, effect: object) -> None:
        """Open and close connections."""
        if isinstance(effect, zab.Connect):
            self.links[effect.peer] = self.random.getrandbits(48)
        elif isinstance(effect, zab.Close):
            self.send(effect.peer, None)
            del self.links[effect.peer]
        super().carry_out(effect)

    def send(self, to: str, message: object) -> None:
        """See `CoreNode`."""
        super().send(to, (self.links[to], message))

    def receive(self, sender: str, message: Any) -> None:
        """A server that is asked to lead does so."""
        link, content = message
        if isinstance(content, CEpoch):
            self._leave_leader()
            self.disconnected(sender)
            self.links[sender] = link
            self.call(zab.Elected(self.name))
            self.feed(zab.Connected(sender))
            self.set_timer("step down", self.random.randint(100, 600))
        if self.links.get(sender) != link:
            if content is not None:
                super().send(sender, (link, None))
        elif content is None:
            self.disconnected(sender)
        else:
            super().receive(sender, content)

    def _leave_leader(self) -> None:
        if self.core.leader in self.links:
            self.send(self.core.leader, None)
            self.disconnected(self.core.leader)

    def disconnected(self, peer: str) -> None:
        """See `CoreNode`."""
        if self.links.pop(peer, None) is not None:
            self.feed(zab.Disconnected(peer))

    def timeout(self, timer: str) -> None:
        """A leader gives up after a while."""
        self.call(zab.StepDown())


class ElectionNode(CoreNode[ZabElection]):
    """A server of `zab-election`. Its first request gives it a history, which it keeps."""

    def start(self) -> None:
        """See `FreeNode`."""
        self.open(ZabElection, self.nodes)

    def request(self, request: ClientRequest) -> None:
        """See `FreeNode`."""
        if own := self.core.own:
            self.call(Look(own.epoch, own.zxid))
        else:
            self.call(Look(request.arguments["epoch"], Zxid(0, request.arguments["zxid"])))

    def state(self) -> Mapping[str, Any]:
        """See `FreeNode`."""
        core = self.core
        return {"own": _vote(core.own), "vote": _vote(core.vote), "elected": core.elected}


def _vote(vote: Vote | None) -> object:
    return vote and {"epoch": vote.epoch, "zxid": vote.zxid.counter, "leader": vote.leader}


def _plain(history: list[Any]) -> list[object]:
    return [{"zxid": vars(entry.zxid), "value": int(entry.value)} for entry in history]
