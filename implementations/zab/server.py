"""A complete server: a replica with its election, its connections and its time-outs."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Self

from quorate.runtime.contract import (
    BaseCore,
    CoreInterface,
    LocalError,
    NodeSetup,
    Received,
    RemoteError,
    Send,
    SetTimer,
    TimedOut,
)

from . import events as e
from .disk import CODEC, Record, StartRecord, last_zxid
from .election import Leading, Look, Notification, ZabElection
from .events import Effects, ZabTimer
from .link import End, Frame, Outdated, ReliableLink
from .messages import ZERO, Zxid
from .options import ZabOptions
from .replica import ZabReplica


@dataclass(frozen=True)
class Rejected:
    """Effect: a peer has broken the protocol, and its connection is closed. Tell the operator."""

    peer: str
    reason: str


@dataclass(frozen=True)
class LogLost:
    """Effect: a peer knows of a later run than this server's log does. Tell the operator.

    The server joins again and gets the history. Until then, its earlier promises are void.
    """

    peer: str


class ZabServer(BaseCore[object]):
    """Takes `Broadcast`, `Compact`, `Received` and `TimedOut`, over an unreliable network.

    Invariant: there is a link for each peer of the replica, and the election has a vote exactly
    while the replica has no leader.
    """

    interface = CoreInterface(
        messages=Frame | Outdated | Notification | Leading,
        requests=e.Broadcast | e.Compact,
        timers=ZabTimer,
        durations=e.DURATIONS,
        journal=CODEC.journal,
    )

    def __init__(self, replica: ZabReplica) -> None:
        """Use `recover`."""
        self.replica = replica
        self.election = ZabElection(replica.name, replica.options)
        self._links: dict[str, ReliableLink] = {}
        self._connections = 0
        self._latest: dict[str, End] = {}
        """The last connection that each peer has opened."""
        self._alone = 0
        """The ticks that this leader has spent without a quorum."""

    @classmethod
    def recover(
        cls, name: str, options: ZabOptions, records: Iterable[Record] = (), applied: Zxid = ZERO
    ) -> tuple[Self, Effects]:
        """A server and its first effects. Deliveries continue after the zxid `applied`."""
        server = cls(ZabReplica(name, options, records, applied))
        disk = server.replica.disk
        started = disk.write(StartRecord(disk.starts + 1))
        return server, [started, SetTimer(ZabTimer.TICK), *server._look()]

    def report(self) -> dict[str, Any]:
        """Role, leader, epoch and progress."""
        return self.replica.report()

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Record]) -> tuple[Self, Sequence[object]]:
        options = setup.fill(ZabOptions, members=setup.nodes)
        return cls.recover(setup.name, options, records, setup.get("applied", Zxid, ZERO))

    def _handle(self, event: object) -> Effects:
        match event:
            case e.Broadcast() | e.Compact() | TimedOut(ZabTimer.DISK):
                return self._replicate(event)
            case TimedOut(ZabTimer.TICK):
                return self._tick()
            case TimedOut(ZabTimer.ELECTION) | Received(_, Notification() | Leading()):
                return self._elect(event)
            case Received(sender, Frame() as frame) if sender != self.replica.name:
                self.replica.options.require_member(sender, RemoteError)
                return self._accept(sender, frame) + self._receive(sender, frame)
            case Received(sender, Outdated(latest)):
                self.replica.options.require_member(sender, RemoteError)
                return self._pass(sender, latest)
        error = RemoteError if isinstance(event, Received) else LocalError
        raise error(f"{self.replica.name} refuses {event}")

    def _awaits(self, request: object, effects: Sequence[object]) -> Hashable | None:
        return self.replica._awaits(request, effects)

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        return self.replica._answers(effect)

    def _outcomes(self, keys: Collection[Hashable]) -> Iterable[tuple[Hashable, object]]:
        return self.replica._outcomes(keys)

    def _look(self) -> Effects:
        self._alone = 0
        return self._elect(Look(self.replica.disk.current_epoch, last_zxid(self.replica.memory)))

    def _elect(self, event: object) -> Effects:
        effects: Effects = []
        for effect in self.election.handle(event):
            effects += self._replicate(effect) if isinstance(effect, e.Elected) else [effect]
        return effects

    def _replicate(self, event: object) -> Effects:
        effects: Effects = []
        for effect in self.replica.handle(event):
            match effect:
                case e.Connect(peer):
                    self._link(peer, None)
                case e.Close(peer):
                    del self._links[peer]
                case Send(to, message):
                    effects.append(Send(to, self._links[to].send(message)))
                case _:
                    effects.append(effect)
        if self.replica.leader is None and self.election.vote is None:
            effects += self._look()
        return effects

    def _link(self, peer: str, there: End | None) -> None:
        self._connections += 1
        self._links[peer] = ReliableLink((self.replica.disk.starts, self._connections), there)

    def _close(self, peer: str) -> Effects:
        return self._replicate(e.Disconnected(peer)) if self._links.pop(peer, None) else []

    def _accept(self, peer: str, frame: Frame) -> Effects:
        """Let a follower's new connection replace its old one."""
        if frame.target is not None or not self.replica.leads:
            return []
        if frame.source <= (latest := self._latest.get(peer, (0, 0))):
            # Either a late frame, or the peer has lost its log and counts from 1 again.
            unsure = frame.source < latest and peer not in self._links
            return [Send(peer, Outdated(latest))] if unsure else []
        effects = self._close(peer)
        self._latest[peer] = frame.source
        self._link(peer, frame.source)
        return effects + self._replicate(e.Connected(peer))

    def _pass(self, leader: str, latest: End) -> Effects:
        """Count on from a connection that this server has opened and forgotten, if it is one."""
        disk = self.replica.disk
        if latest <= (disk.starts, self._connections):
            return []
        return [disk.write(StartRecord(latest[0] + 1)), LogLost(leader), *self._close(leader)]

    def _receive(self, peer: str, frame: Frame) -> Effects:
        effects: Effects = []
        for message in self._links[peer].receive(frame) if peer in self._links else ():
            try:
                effects += self._replicate(Received(peer, message))
            except RemoteError as error:
                effects += [Rejected(peer, str(error)), *self._close(peer)]
            if peer not in self._links:
                break
        return effects

    def _lags(self) -> bool:
        """True for a follower whose disk is far behind. By rejoining it catches up in one write.

        With more than `max_outstanding` unsaved proposals, a quorum has gone on without it.
        """
        options = self.replica.options
        most = self.replica.options.max_outstanding
        return most is not None and self.replica.unsaved > most * options.patience

    def _tick(self) -> Effects:
        replica = self.replica
        options = self.replica.options
        effects: Effects = [SetTimer(ZabTimer.TICK)]
        for peer, link in list(self._links.items()):
            ends = link.silence >= options.patience or self._lags()
            effects += self._close(peer) if ends else [Send(peer, link.tick())]
        if replica.leads:
            self._alone = 0 if options.is_quorum(replica.view.acked) else self._alone + 1
            if self._alone > options.patience or replica.view.outranked:
                effects += self._replicate(e.StepDown())
        return effects
