"""A replica of a Chubby cell: the leader of a Raft cluster runs the master on Raft's log."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any, Self

from quorate.runtime import contract

from .. import raft
from .clock import advanced
from .database import CODEC, LockDatabase, LockSession
from .master import LockDelayTimer, LockMaster
from .messages import Answer, Request
from .options import LockOptions

_RAFT = raft.RaftOptions(
    reads=raft.ReadMode.READ_INDEX, pre_vote=True, check_quorum=True, conflict_hints=True
)


def _check(payload: raft.Command | raft.Snapshot) -> None:
    try:
        CODEC.decode(payload.data)
    except contract.DamagedRecordError as error:
        raise contract.RemoteError(f"it holds no change of the cell: {error}") from None


@dataclass
class _DeferredReplies:
    """Messages that wait until the log is applied up to `index`, and a majority has `confirmed`."""

    sends: list[object]
    index: int
    confirmed: bool = False


class LockReplica(contract.BaseCore[object]):
    """Drive it like a Raft server: with `RaftJournal`, and `RaftTimer` beside a master's timers.

    1. A leader becomes master once it has applied all entries of earlier terms.
    2. The master runs ahead of the log. Its messages wait until its changes so far are committed.
    3. They also wait until a majority has confirmed the leader after the request. So every later
       master starts after that request, and its extension of the lease covers the client's trust.
    """

    interface = contract.CoreInterface(
        messages=raft.Message | Request | Answer,
        receives=raft.Message | Request,
        timers=raft.RaftTimer | LockSession | LockDelayTimer,
        clock=True,
        journal=raft.RaftJournal,
    )

    def __init__(
        self, server: raft.RaftCore, options: LockOptions, now: int, snapshot_every: int
    ) -> None:
        """Use `recover`, which also applies the stored state."""
        self.raft = server
        self.options = options
        self.now = now
        server.check_payloads(_check)
        self.database = LockDatabase(keep=options.max_locks)
        """The committed state."""
        self.master: LockMaster | None = None
        self._snapshot_every = snapshot_every
        self._term: int | None = None
        """The term in which it leads."""
        self._reads = 0
        self._replies: dict[int, _DeferredReplies] = {}

    @classmethod
    def recover(
        cls,
        name: str,
        cell: Iterable[str],
        records: Iterable[raft.Record],
        options: LockOptions,
        *,
        now: int = 0,
        snapshot_every: int = 1000,
        election_timeout: int = 100,
    ) -> tuple[Self, list[object]]:
        """Start or restart a replica. Return the core and the effects to carry out first."""
        if snapshot_every < 1:
            raise ValueError(f"snapshot_every={snapshot_every}: allowed is 1 or more")
        timed = replace(_RAFT, election_timeout=election_timeout)
        server, effects = raft.RaftCore.recover(name, cell, records, timed, now=now)
        replica = cls(server, options, now, snapshot_every)
        return replica, replica._follow(effects)

    def duration(self, timer: contract.SetTimer[Any]) -> tuple[int, int]:
        """Raft's times for its timers."""
        if isinstance(timer.timer, raft.RaftTimer):
            return self.raft.duration(timer)
        return super().duration(timer)

    def report(self) -> dict[str, Any]:
        """Raft's role and progress, and the committed sessions and locks."""
        return self.raft.report() | self.database.report()

    @classmethod
    def _open(
        cls, setup: contract.NodeSetup, records: Sequence[raft.Record]
    ) -> tuple[Self, Sequence[object]]:
        return cls.recover(
            setup.name,
            setup.nodes,
            records,
            setup.fill(LockOptions),
            now=setup.now,
            snapshot_every=setup.get("snapshot_every", int, 1000),
            election_timeout=setup.get("election_timeout", int, 100),
        )

    def _handle(self, event: object) -> list[object]:
        match event:
            case contract.Clock(now):
                self.now = advanced(self.now, now)
                return self._tell_raft(event) + self._tell_master(event)
            case contract.Received(_, message) if isinstance(message, Request):
                return self._tell_master(event)
            case contract.TimedOut(LockSession() | LockDelayTimer()):
                return self._tell_master(event)
            case contract.Received() | contract.TimedOut():
                return self._tell_raft(event)
        raise contract.LocalError(f"a replica cannot handle {event!r}")

    def _tell_master(self, event: object) -> list[object]:
        """Other replicas stay silent: a client without an answer asks all."""
        effects: list[object] = []
        sends: list[object] = []
        for effect in self.master.handle(event) if self.master else ():
            if isinstance(effect, contract.Persist):
                effects += self._tell_raft(raft.ClientRequest(CODEC.encode(effect.record)))
            else:
                (sends if isinstance(effect, contract.Send) else effects).append(effect)
        return effects + self._confirm(sends) if sends else effects

    def _confirm(self, sends: list[object]) -> list[object]:
        self._reads += 1
        self._replies[self._reads] = _DeferredReplies(sends, self.raft.last_index)
        return self._tell_raft(raft.ReadRequest(self._reads))

    def _tell_raft(self, event: raft.Event) -> list[object]:
        return self._follow(self.raft.handle(event))

    def _follow(self, caused: Iterable[raft.Effect]) -> list[object]:
        """Act on the effects of Raft that are for its application, and pass on the others."""
        effects: list[object] = []
        for effect in caused:
            match effect:
                case raft.Apply(_, command):
                    self.database.apply(CODEC.decode(command.data))
                case raft.Restore(snapshot):
                    self.database = LockDatabase([CODEC.decode(snapshot.data)], self.database.keep)
                case raft.ReadReady(number):
                    self._replies[number].confirmed = True
                case raft.Accepted() | raft.ReadFailed():
                    pass
                case _:
                    effects.append(effect)
        return effects + self._change_role() + self._reply() + self._compact()

    def _change_role(self) -> list[object]:
        term = self.raft.current_term if self.raft.role is raft.RaftRole.LEADER else None
        if term == self._term:
            return []
        timers = self.master.deadlines if self.master else {}
        self._term = term
        self.master = None
        self._replies = {}
        return [*map(contract.CancelTimer, timers), *(() if term is None else self._confirm([]))]

    def _reply(self) -> list[object]:
        effects: list[object] = []
        for number, replies in list(self._replies.items()):
            if not replies.confirmed or replies.index > self.raft.last_applied:
                break
            effects += self._replies.pop(number).sends
            if self.master is None:  # the first confirmation of this term
                self.master = LockMaster(self.options, [self.database.snapshot()], now=self.now)
                effects += self.master.take_over()
        return effects

    def _compact(self) -> list[object]:
        applied = self.raft.last_applied
        snapshot = self.raft.snapshot
        if applied - (snapshot.last_index if snapshot else 0) < self._snapshot_every:
            return []
        return self._tell_raft(raft.Compact(applied, CODEC.encode(self.database.snapshot())))
