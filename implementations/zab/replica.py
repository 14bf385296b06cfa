"""The three phases of Zab at one server, over connections and with a leader oracle."""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from enum import Enum
from typing import Any, Self

from quorate.runtime.contract import (
    BaseCore,
    CancelTimer,
    CoreInterface,
    LocalError,
    NodeSetup,
    NotLeaderError,
    Received,
    RemoteError,
    Send,
    SetTimer,
    TimedOut,
    UnknownOutcomeError,
    switch_to_flawed,
)

from . import events as e
from . import messages as m
from .disk import (
    CODEC,
    AcceptedEpoch,
    CurrentEpoch,
    DurableState,
    Record,
    Write,
    apply,
    compact,
    count_up_to,
    last_zxid,
    split,
)
from .events import Effects, ZabTimer
from .options import ZabOptions


class ZabPhase(Enum):
    """The place of a replica in an iteration of the protocol."""

    ELECTION = "election"
    DISCOVERY = "discovery"
    PROMISED = "promised"
    SYNCHRONIZATION = "synchronization"
    BROADCAST = "broadcast"


@dataclass
class LeaderView:
    """A leader's knowledge of its followers. It counts itself in `heard`, `promised`, `acked`."""

    heard: dict[str, int] = field(default_factory=dict)
    """The epochs in CEPOCH messages that are not yet answered."""
    asked: set[str] = field(default_factory=set)
    """The followers that owe an ACK-E."""
    waiting: dict[str, m.Zxid] = field(default_factory=dict)
    """The last zxids of the followers that wait for NEWLEADER."""
    promised: set[str] = field(default_factory=set)
    best: m.AckEpoch | None = None
    """The fresh promise with the latest history, until discovery ends."""
    followers: set[str] = field(default_factory=set)
    """The followers that were sent NEWLEADER."""
    acked: dict[str, m.Zxid] = field(default_factory=dict)
    outranked: bool = False
    """A server has promised a later epoch, and cannot follow until there is a new one."""

    def has(self, peer: str) -> bool:
        """True once the peer has sent CEPOCH on its connection."""
        return any(peer in one for one in (self.heard, self.asked, self.waiting, self.followers))

    def forget(self, peer: str) -> None:
        """Forget a follower. Its promise stays valid."""
        self.heard.pop(peer, None)
        self.asked.discard(peer)
        self.waiting.pop(peer, None)
        self.followers.discard(peer)
        self.acked.pop(peer, None)


class ZabReplica(BaseCore[object]):
    """A leader or follower. Step numbers are those of Junqueira, Reed, Serafini (2011).

    The driver supplies the election and ordered connections, and closes a connection on a
    RemoteError; `ZabServer` does all of that.

    Invariants: 1. `memory` is the disk's history after all `writes`. 2. The disk timer runs exactly
    while a write waits. 3. A follower's only peer is its leader.

    A `Call` of `Broadcast` is answered with `Deliver`.
    """

    interface = CoreInterface(
        messages=m.Message,
        requests=e.Broadcast | e.Compact | e.Elected | e.Connected | e.Disconnected | e.StepDown,
        timers=ZabTimer,
        durations=e.DURATIONS,
        journal=CODEC.journal,
    )

    def __init__(
        self,
        name: str,
        options: ZabOptions,
        records: Iterable[Record] = (),
        applied: m.Zxid = m.ZERO,
    ) -> None:
        """Recover from the records of a log. Deliveries continue after the zxid `applied`."""
        switch_to_flawed(self, options.flaws)
        options.require_member(name)
        self.name = name
        self.options = options
        self.applied = applied
        self.disk = DurableState(records)
        self._reset()

    def _reset(self) -> None:
        self.phase = ZabPhase.ELECTION
        self.leader: str | None = None
        self.peers: set[str] = set()
        self.writes: deque[Write] = deque()
        self.memory = list(self.disk.history)
        self.view = LeaderView()

    @property
    def leads(self) -> bool:
        """True for a prospective or an established leader."""
        return self.leader == self.name

    @property
    def is_primary(self) -> bool:
        """True if the replica accepts `Broadcast`, given that it `has_room`."""
        return self.leads and self.phase is ZabPhase.BROADCAST

    @property
    def unsaved(self) -> int:
        """The number of proposals that wait for the disk in phase 3."""
        saved = max(last_zxid(self.disk.history), m.Zxid(self.disk.current_epoch, 0))
        last = max(last_zxid(self.memory), saved)
        return last.counter - saved.counter if self.phase is ZabPhase.BROADCAST else 0

    @property
    def has_room(self) -> bool:
        """False while `max_outstanding` proposals wait for a quorum, or for the disk."""
        most = self.options.max_outstanding
        uncommitted = len(self.memory) - count_up_to(self.memory, self.applied)
        return most is None or max(uncommitted, self.unsaved) < most

    def report(self) -> dict[str, Any]:
        """Role, leader, epoch and progress."""
        role = "looking" if self.leader is None else "leader" if self.leads else "follower"
        return {
            "role": role,
            "leader": self.leader,
            "phase": self.phase.value,
            "epoch": self.disk.current_epoch,
            "delivered": [self.applied.epoch, self.applied.counter],
        }

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Record]) -> tuple[Self, Sequence[object]]:
        options = setup.fill(ZabOptions, members=setup.nodes)
        return cls(setup.name, options, records, setup.get("applied", m.Zxid, m.ZERO)), ()

    def _handle(self, event: object) -> Effects:
        running = bool(self.writes) and not isinstance(event, TimedOut)
        effects = self._dispatch(event)
        if running != bool(self.writes):
            effects.append(CancelTimer(ZabTimer.DISK) if running else SetTimer(ZabTimer.DISK))
        return effects

    def _awaits(self, request: object, effects: Sequence[object]) -> Hashable | None:
        return last_zxid(self.memory) if isinstance(request, e.Broadcast) else None

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        return (effect.transaction.zxid, effect) if isinstance(effect, e.Deliver) else None

    def _outcomes(self, keys: Collection[Hashable]) -> Iterable[tuple[Hashable, object]]:
        if not self.is_primary:
            yield from ((key, UnknownOutcomeError("the primary has stepped down")) for key in keys)

    def _dispatch(self, event: object) -> Effects:
        match event:
            case Received(sender, message) if sender in self.peers:
                return self._lead(sender, message) if self.leads else self._follow(sender, message)
            case TimedOut(ZabTimer.DISK) if self.writes:
                write = self.writes.popleft()
                effects = self.disk.save(write)
                return effects if isinstance(write, m.Snapshot) else effects + self._saved(write)
            case e.Compact(snapshot):
                return self._compact(snapshot)
            case e.Broadcast(value):
                if not self.is_primary:
                    raise NotLeaderError(None if self.leads else self.leader)
                return self._broadcast(value)
            case e.Elected(leader) if self.leader is None:
                return self._begin(leader)
            case e.Connected(peer) if self.leads and peer not in {self.name, *self.peers}:
                self.options.require_member(peer)
                self.peers.add(peer)
                return []
            case e.Disconnected(peer) if peer in self.peers:
                self.peers.remove(peer)
                self.view.forget(peer)
                return [] if self.leads else self._look()
            case e.StepDown() if self.leads:
                return self._look()
        raise LocalError(f"{self.name} ({self.phase.value}, leader {self.leader}) refuses {event}")

    def _begin(self, leader: str) -> Effects:
        self.options.require_member(leader)
        self.leader = leader
        self.phase = ZabPhase.DISCOVERY
        if self.leads:
            return self._hear(self.name, self.disk.accepted_epoch)
        self.peers.add(leader)
        return [e.Connect(leader), Send(leader, m.CEpoch(self.disk.accepted_epoch))]

    def _look(self) -> Effects:
        """Return to the election. Waiting writes were never acknowledged, so they can go."""
        effects: Effects = [e.Close(peer) for peer in sorted(self.peers)]
        self._reset()
        return effects

    # A follower

    def _follow(self, leader: str, message: object) -> Effects:
        synced = self.phase in (ZabPhase.SYNCHRONIZATION, ZabPhase.BROADCAST)
        match message, self.phase:
            case m.NewEpoch(epoch), ZabPhase.DISCOVERY:
                if epoch < self.disk.accepted_epoch:
                    return self._look()
                promise, effects = self._promise(epoch)
                return [*effects, Send(leader, promise)]
            case m.NewLeader(epoch, change), ZabPhase.PROMISED if epoch == self.disk.accepted_epoch:
                return self._accept_leader(epoch, change)
            case m.CommitLeader(zxid), ZabPhase.SYNCHRONIZATION:
                self.phase = ZabPhase.BROADCAST
                return self._deliver(zxid)
            case m.Propose(transaction), _ if synced and self._is_new(transaction.zxid):
                self._accept(transaction)
                return []
            case m.Commit(zxid), _ if synced and self._knows(zxid):
                return self._deliver(zxid) if self.phase is ZabPhase.BROADCAST else []
        raise RemoteError(f"{self.name} ({self.phase.value}) does not expect {message}")

    def _accept_leader(self, epoch: int, change: m.Change) -> Effects:
        """Queue the history, then the epoch, which vouches for it in elections (f.2.1)."""
        self.phase = ZabPhase.SYNCHRONIZATION
        self._change(change)
        self.writes.append(CurrentEpoch(epoch))
        return []

    def _acknowledge(self, write: Write) -> Effects:
        if isinstance(write, m.Change):
            return []
        kind = m.AckLeader if isinstance(write, CurrentEpoch) else m.Ack
        return self._tell(self.peers, kind(last_zxid(self.disk.history)))

    def _is_new(self, zxid: m.Zxid) -> bool:
        return zxid.epoch == self.disk.accepted_epoch and zxid > last_zxid(self.memory)

    def _knows(self, zxid: m.Zxid) -> bool:
        count = count_up_to(self.memory, zxid)
        return count > 0 and self.memory[count - 1].zxid == zxid

    # A leader

    def _lead(self, sender: str, message: object) -> Effects:
        view = self.view
        last = last_zxid(self.memory)
        match message:
            case m.CEpoch(epoch) if not view.has(sender):
                return self._hear(sender, epoch)
            case m.AckEpoch() if sender in view.asked:
                view.asked.remove(sender)
                view.waiting[sender] = message.zxid
                return [*self._count_promise(sender, message), *self._propose_leader()]
            case m.AckLeader(zxid) if sender in view.followers.difference(view.acked):
                return self._count_follower(sender, zxid)
            case m.Ack(zxid) if sender in view.acked and view.acked[sender] < zxid <= last:
                return self._count_ack(sender, zxid)
        raise RemoteError(f"{self.name} does not expect {message} from {sender}")

    def _hear(self, sender: str, epoch: int) -> Effects:
        """Choose the new epoch once a quorum has sent CEPOCH, and announce it (l.1.1)."""
        view = self.view
        view.heard[sender] = epoch
        effects: Effects = []
        if self.phase is ZabPhase.DISCOVERY:
            if not self.options.is_quorum(view.heard):
                return []
            view.best, effects = self._promise(max(view.heard.values()) + 1)
            effects += self._count_promise(self.name, view.best)
        view.outranked |= epoch > self.disk.accepted_epoch
        view.asked |= self.peers.intersection(view.heard)
        effects += self._tell(view.heard, m.NewEpoch(self.disk.accepted_epoch))
        view.heard.clear()
        return effects

    def _count_promise(self, sender: str, promise: m.AckEpoch) -> Effects:
        """Select the latest history once a quorum has promised (l.1.2)."""
        view = self.view
        if view.best is None or not promise.fresh:
            return []
        view.promised.add(sender)
        if self._is_later(promise, view.best):
            if self.options.diff:
                return self._look()
            view.best = promise
        if self.options.is_quorum(view.promised):
            if view.best.zxid != last_zxid(self.memory):
                self._change(m.Change(m.ZERO, view.best.history, view.best.snapshot))
            self.writes.append(CurrentEpoch(self.disk.accepted_epoch))
            self.phase = ZabPhase.SYNCHRONIZATION
            view.best = None
            view.promised.clear()
        return []

    def _is_later(self, one: m.AckEpoch, other: m.AckEpoch) -> bool:
        return (one.current_epoch, one.zxid) > (other.current_epoch, other.zxid)

    def _propose_leader(self) -> Effects:
        """Send NEWLEADER to those that wait, once the leader has saved its epoch (l.2.1)."""
        view = self.view
        epoch = self.disk.current_epoch
        if self.name not in view.acked:
            return []
        waiting = sorted(view.waiting.items())
        view.followers.update(view.waiting)
        view.waiting.clear()
        return [Send(peer, m.NewLeader(epoch, self._difference(zxid))) for peer, zxid in waiting]

    def _difference(self, zxid: m.Zxid) -> m.Change:
        if not self.options.diff:
            return m.Change(m.ZERO, *split(self.memory))
        count = count_up_to(self.memory, zxid)
        common = self.memory[count - 1].zxid if count else m.ZERO
        return m.Change(None if common == zxid else common, *split(self.memory[count:]))

    def _count_follower(self, sender: str, zxid: m.Zxid) -> Effects:
        """Become the primary with a quorum of ACK-LD (l.2.2), or admit a latecomer (l.3.4)."""
        if self.is_primary:
            return [Send(sender, m.CommitLeader(self.applied)), *self._count_ack(sender, zxid)]
        self.view.acked[sender] = zxid
        if not self.options.is_quorum(self.view.acked):
            return []
        self.phase = ZabPhase.BROADCAST
        last = last_zxid(self.memory)
        commits = self._tell(self.view.acked, m.CommitLeader(last))
        return [*self._deliver(last), e.Ready(self.disk.current_epoch), *commits]

    def _broadcast(self, value: str) -> Effects:
        if not self.has_room:
            raise e.BusyError(f"{self.name} is at max_outstanding={self.options.max_outstanding}")
        last = max(last_zxid(self.memory), m.Zxid(self.disk.current_epoch, 0))
        transaction = m.Transaction(m.Zxid(last.epoch, last.counter + 1), value)
        self._accept(transaction)
        return self._tell(self._audience(), m.Propose(transaction))

    def _count_ack(self, sender: str, zxid: m.Zxid) -> Effects:
        """Commit up to the last zxid that a majority has saved (l.3.2)."""
        acked = self.view.acked
        acked[sender] = zxid
        if not self.options.is_quorum(acked):
            return []
        chosen = sorted(acked.values(), reverse=True)[len(self.options.members) // 2]
        commits: Effects = []
        for one in self._undelivered(chosen):
            commits += self._tell(self._audience(), m.Commit(one.zxid))
        return self._deliver(chosen) + commits

    def _audience(self) -> Iterable[str]:
        return self.view.followers

    # Both

    def _promise(self, epoch: int) -> tuple[m.AckEpoch, Effects]:
        fresh = epoch > self.disk.accepted_epoch
        self.phase = ZabPhase.PROMISED
        history = split(() if self.options.diff else self.memory)
        promise = m.AckEpoch(fresh, self.disk.current_epoch, last_zxid(self.memory), *history)
        return promise, [self.disk.write(AcceptedEpoch(epoch))] if fresh else []

    def _change(self, change: m.Change) -> None:
        apply(self.memory, change)
        self.writes.append(change)

    def _accept(self, transaction: m.Transaction) -> None:
        self.memory.append(transaction)
        self.writes.append(transaction)

    def _compact(self, snapshot: m.Snapshot) -> Effects:
        """Queue a snapshot behind its transactions, so that it never adds to the saved history."""
        if snapshot.zxid > self.applied:
            raise LocalError(f"{self.name} has delivered {self.applied}, not {snapshot.zxid}")
        if self._knows(snapshot.zxid):
            compact(self.memory, snapshot)
            self.writes.append(snapshot)
        return []

    def _saved(self, write: Write) -> Effects:
        if not self.leads:
            return self._acknowledge(write)
        last = last_zxid(self.disk.history)
        if isinstance(write, CurrentEpoch):
            return [*self._count_follower(self.name, last), *self._propose_leader()]
        return self._count_ack(self.name, last) if isinstance(write, m.Transaction) else []

    def _undelivered(self, zxid: m.Zxid) -> list[m.Entry]:
        return self.memory[count_up_to(self.memory, self.applied) : count_up_to(self.memory, zxid)]

    def _deliver(self, zxid: m.Zxid) -> Effects:
        due = self._undelivered(zxid)
        self.applied = max(self.applied, last_zxid(due))
        return [e.Restore(one) if isinstance(one, m.Snapshot) else e.Deliver(one) for one in due]

    def _tell(self, servers: Iterable[str], message: m.Message) -> Effects:
        return [Send(peer, message) for peer in sorted(self.peers.intersection(servers))]
