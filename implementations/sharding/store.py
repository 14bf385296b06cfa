"""A node of the sharded store. Messages may be lost, repeated and reordered."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from typing import Any, Self

from quorate.runtime import contract

from . import store_messages
from .replica import ShardReplica

POLL = "poll"


class StoreNode(contract.BaseCore[object]):
    """Follows the directory's views, and passes each event to the replica of its arc.

    A `Call` is answered with `Done`. No two open requests may have the same `request`.
    """

    interface = contract.CoreInterface(
        messages=store_messages.ArcMessage | store_messages.View | store_messages.Poll,
        receives=store_messages.ArcMessage | store_messages.View,
        requests=store_messages.Read | store_messages.Write,
        timers=int | str,
        journal=store_messages.STORE_CODEC.journal,
    )

    def __init__(
        self,
        name: str,
        records: Iterable[store_messages.Record] = (),
        *,
        directory: str = "directory",
        flaws: Iterable[str] = (),
    ) -> None:
        """Rebuild the node from its log. Its first event must be `Start`."""
        self.name = name
        self._directory = directory
        self._flaws = tuple(flaws)
        self.views: list[store_messages.View] = []
        self.replicas: list[ShardReplica] = []
        self._started = False
        for record in records:
            if isinstance(record, store_messages.View):
                self._enter(record)
            else:
                self.replicas[record.arc].copy.apply(record)

    def report(self) -> dict[str, Any]:
        """The version of its ring, and its share of the arcs."""
        return {
            "version": len(self.views) - 1,
            "settled": self.is_settled(0),
            "primary_of": sum(one.owns for one in self.replicas),
            "keys": sum(len(one.copy.data) for one in self.replicas),
        }

    @classmethod
    def _open(
        cls, setup: contract.NodeSetup, records: Sequence[store_messages.Record]
    ) -> tuple[Self, Sequence[object]]:
        directory = setup.get("directory", str, "directory")
        return cls(setup.name, records, directory=directory, flaws=setup.flaws), ()

    def _start(self) -> list[object]:
        if self._started:
            raise contract.LocalError(f"{self.name} needs Start once, as its first event")
        self._started = True
        return [effect for one in self.replicas for effect in one.recover()] + self._poll()

    def _handle(self, event: object) -> list[object]:
        # Before it has resumed, a primary would take its last round for complete.
        if not self._started:
            raise contract.LocalError(f"{self.name} needs Start once, as its first event")
        match event:
            case store_messages.Read(_, key) | store_messages.Write(_, key):
                if not self.views:
                    raise contract.BusyError(f"{self.name} has no view of the ring yet")
                return self.replicas[self.views[-1].arc_of(key)].request(event)
            case contract.Received(_, store_messages.View() as view):
                return self._learn(view)
            case contract.Received(sender, store_messages.ShardMessage() as message):
                return self._receive(sender, message)
            case contract.TimedOut(timer) if timer == POLL:
                return self._poll()
            case contract.TimedOut(int(arc)) if arc in range(len(self.replicas)):
                return self.replicas[arc].send_open()
        raise contract.LocalError(f"{self.name} cannot take {event!r}")

    def _awaits(
        self, request: store_messages.Read | store_messages.Write, effects: Sequence[object]
    ) -> Hashable | None:
        return request.request

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        match effect:
            case store_messages.Done(request):
                return request, effect
            case store_messages.Redirect(request, primary):
                return request, contract.NotLeaderError(primary)
            case store_messages.Unknown(request):
                return request, contract.UnknownOutcomeError("the key's holders have changed")
        return None

    def is_settled(self, version: int) -> bool:
        """True if the node knows this version of the ring, and waits for no other node."""
        return version < len(self.views) and not any(one.unanswered() for one in self.replicas)

    def _receive(self, sender: str, message: store_messages.ShardMessage) -> list[object]:
        if not self.views:
            return []
        if message.arc not in range(len(self.replicas)):
            raise contract.RemoteError(f"{sender} names arc {message.arc}, of {len(self.replicas)}")
        return self.replicas[message.arc].receive(sender, message)

    def _learn(self, view: store_messages.View) -> list[object]:
        if view.ring.version != len(self.views):
            return []
        if view.objection() or (self.views and view.arcs != self.views[0].arcs):
            raise contract.RemoteError(
                view.objection() or f"the store has {self.views[0].arcs} arcs"
            )
        resumed = [effect for one in self._enter(view) for effect in one.resume()]
        return [contract.Persist(view), *resumed, *self._poll()]

    def _enter(self, view: store_messages.View) -> list[ShardReplica]:
        """Take the next view, and return the replicas for which it begins an epoch."""
        if not self.views:
            self.replicas = [
                ShardReplica(self.name, arc, view, self._flaws) for arc in range(view.arcs)
            ]
        self.views.append(view)
        return [one for one in self.replicas if one.enter(view)]

    def _poll(self) -> list[object]:
        return [
            contract.Send(self._directory, store_messages.Poll(len(self.views))),
            contract.SetTimer(POLL),
        ]
