"""A node of the sharded store. Messages may be lost, repeated and reordered."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from typing import Any, Self

from ...runtime.contract import (
    BaseCore,
    BusyError,
    CoreInterface,
    LocalError,
    NodeSetup,
    NotLeaderError,
    Persist,
    Received,
    RemoteError,
    Send,
    SetTimer,
    TimedOut,
    UnknownOutcomeError,
)
from .replica import ShardReplica
from .store_messages import (
    STORE_CODEC,
    ArcMessage,
    Done,
    Poll,
    Read,
    Record,
    Redirect,
    ShardMessage,
    Unknown,
    View,
    Write,
)

POLL = "poll"


class StoreNode(BaseCore[object]):
    """Follows the directory's views, and passes each event to the replica of its arc.

    A `Call` is answered with `Done`. No two open requests may have the same `request`.
    """

    interface = CoreInterface(
        messages=ArcMessage | View | Poll,
        receives=ArcMessage | View,
        requests=Read | Write,
        timers=int | str,
        journal=STORE_CODEC.journal,
    )

    def __init__(
        self,
        name: str,
        records: Iterable[Record] = (),
        *,
        directory: str = "directory",
        flaws: Iterable[str] = (),
    ) -> None:
        """Rebuild the node from its log. Its first event must be `Start`."""
        self.name, self._directory, self._flaws = name, directory, tuple(flaws)
        self.views: list[View] = []
        self.replicas: list[ShardReplica] = []
        self._started = False
        for record in records:
            if isinstance(record, View):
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
    def _open(cls, setup: NodeSetup, records: Sequence[Record]) -> tuple[Self, Sequence[object]]:
        directory = setup.get("directory", str, "directory")
        return cls(setup.name, records, directory=directory, flaws=setup.flaws), ()

    def _start(self) -> list[object]:
        if self._started:
            raise LocalError(f"{self.name} needs Start once, as its first event")
        self._started = True
        return [effect for one in self.replicas for effect in one.recover()] + self._poll()

    def _handle(self, event: object) -> list[object]:
        # Before it has resumed, a primary would take its last round for complete.
        if not self._started:
            raise LocalError(f"{self.name} needs Start once, as its first event")
        match event:
            case Read(_, key) | Write(_, key):
                if not self.views:
                    raise BusyError(f"{self.name} has no view of the ring yet")
                return self.replicas[self.views[-1].arc_of(key)].request(event)
            case Received(_, View() as view):
                return self._learn(view)
            case Received(sender, ShardMessage() as message):
                return self._receive(sender, message)
            case TimedOut(timer) if timer == POLL:
                return self._poll()
            case TimedOut(int(arc)) if arc in range(len(self.replicas)):
                return self.replicas[arc].send_open()
        raise LocalError(f"{self.name} cannot take {event!r}")

    def _awaits(self, request: Read | Write, effects: Sequence[object]) -> Hashable | None:
        return request.request

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        match effect:
            case Done(request):
                return request, effect
            case Redirect(request, primary):
                return request, NotLeaderError(primary)
            case Unknown(request):
                return request, UnknownOutcomeError("the key's holders have changed")
        return None

    def is_settled(self, version: int) -> bool:
        """True if the node knows this version of the ring, and waits for no other node."""
        return version < len(self.views) and not any(one.unanswered() for one in self.replicas)

    def _receive(self, sender: str, message: ShardMessage) -> list[object]:
        if not self.views:
            return []
        if message.arc not in range(len(self.replicas)):
            raise RemoteError(f"{sender} names arc {message.arc}, of {len(self.replicas)}")
        return self.replicas[message.arc].receive(sender, message)

    def _learn(self, view: View) -> list[object]:
        if view.ring.version != len(self.views):
            return []
        if view.objection() or (self.views and view.arcs != self.views[0].arcs):
            raise RemoteError(view.objection() or f"the store has {self.views[0].arcs} arcs")
        resumed = [effect for one in self._enter(view) for effect in one.resume()]
        return [Persist(view), *resumed, *self._poll()]

    def _enter(self, view: View) -> list[ShardReplica]:
        """Take the next view, and return the replicas for which it begins an epoch."""
        if not self.views:
            self.replicas = [
                ShardReplica(self.name, arc, view, self._flaws) for arc in range(view.arcs)
            ]
        self.views.append(view)
        return [one for one in self.replicas if one.enter(view)]

    def _poll(self) -> list[object]:
        return [Send(self._directory, Poll(len(self.views))), SetTimer(POLL)]
