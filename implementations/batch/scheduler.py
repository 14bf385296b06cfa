"""A master with a log, a timer and retransmission. Messages may be lost, repeated and reordered.

The master gets the environment that the spec assumes: each report reaches it once, and a worker
counts as lost only after the driver has fenced it.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Self

from quorate.runtime import contract

from . import messages
from .core import BatchMaster
from .lineage import StageGraph

Record = messages.Joined | messages.Assign | messages.Lost | messages.Outcome
CODEC = contract.JsonCodec[Record](
    {
        "joined": messages.Joined,
        "assign": messages.Assign,
        "lost": messages.Lost,
        "finished": messages.Finished,
        "fetch failed": messages.FetchFailed,
        "committed": messages.Committed,
    }
)
TICK = "tick"


@dataclass(frozen=True)
class WaitTimes:
    """Waiting times in ticks of the timer. Safety depends on none of them."""

    straggler: int = 4
    """An attempt that has run this long may get a backup. MapReduce 3.6."""
    silence: int = 120
    """A worker that leaves this many pings in a row unanswered is fenced. MapReduce 3.3."""
    deadline: int = 2400
    """A worker that takes longer over one order is fenced, even if it answers pings."""

    def __post_init__(self) -> None:
        if min(self.straggler, self.silence, self.deadline) < 1:
            raise contract.LocalError(f"waiting times start at one tick: {self}")


@dataclass
class _PendingOrder:
    order: messages.Order
    age: int = 0
    failure: messages.FetchFailed | None = None
    """The order's outcome, held back until its source is fenced."""


class BatchScheduler(contract.BaseCore[object]):
    """Keeps each worker that has joined busy with one attempt. `Assign` places further ones.

    Invariants: 1. Replaying the log rebuilds `master`, the workers and the numbered orders.
    2. Each attempt in progress has exactly one pending order.
    """

    interface = contract.CoreInterface(
        messages=messages.Message,
        requests=messages.Joined | messages.Assign | messages.Lost,
        timers=str,
        journal=CODEC.journal,
    )

    def __init__(
        self,
        lineage: StageGraph,
        records: Iterable[Record] = (),
        patience: WaitTimes | None = None,
        flaws: Iterable[str] = (),
    ) -> None:
        """Recover from `records`. The driver then carries out the effects of `start`."""
        self.master = BatchMaster(lineage, flaws)
        self.patience = patience or WaitTimes()
        self.workers: dict[str, int] = {}
        """The number of ticks since each worker's last sign of life."""
        self._pending: dict[messages.Attempt, _PendingOrder] = {}
        self._orders = 0
        for record in records:
            try:
                self._apply(record)
            except contract.ProtocolError as error:
                raise contract.DamagedRecordError(f"the log is not of this job: {error}") from error

    def start(self) -> list[object]:
        """The first effects. The first tick resumes all that a crash has interrupted."""
        return [contract.SetTimer(TICK)]

    def report(self) -> dict[str, Any]:
        """The progress of the job, and the workers."""
        return self.master.report() | {"workers": sorted(self.workers)}

    @classmethod
    def _open(
        cls, setup: contract.NodeSetup, records: Sequence[Record]
    ) -> tuple[Self, Sequence[object]]:
        return cls(setup.fill(StageGraph), records, setup.fill(WaitTimes), setup.flaws), ()

    def _start(self) -> Sequence[object]:
        return self.start()

    def _handle(self, event: object) -> list[object]:
        match event:
            case messages.Joined() | messages.Assign():
                effects = self._apply(event)
            case messages.Lost():
                effects = self._lose(event)
            case contract.TimedOut():
                effects = [] if self.master.done else self._tick()
            case contract.Received(sender, messages.Report(number, body)) if (
                sender == body.attempt.worker
            ):
                effects = self._take(number, body)
            case contract.Received(sender, messages.Alive()):
                if sender in self.workers:
                    self.workers[sender] = 0
                return []
            case contract.Received():
                raise contract.RemoteError(f"not a worker's report of its own attempt: {event}")
            case _:
                raise contract.LocalError(f"not an event of the scheduler: {event}")
        return effects + self._schedule()

    def _apply(self, record: Record) -> list[object]:
        """Make a durable change."""
        match record:
            case messages.Joined(worker):
                if worker in self.workers or worker in self.master.lost:
                    raise contract.LocalError(f"the name {worker} is taken")
                self.workers[worker] = 0
                return [contract.Persist(record)]
            case messages.Assign() | messages.Lost():
                sends = self.master.handle(record)
            case _:
                sends = self.master.handle(contract.Received(record.attempt.worker, record))
        running = self.master.in_progress
        lost = self.master.lost
        self._pending = {key: one for key, one in self._pending.items() if key in running}
        self.workers = {name: ticks for name, ticks in self.workers.items() if name not in lost}
        return [
            contract.Persist(record),
            *(contract.Send(one.to, self._number(one.message)) for one in sends),
        ]

    def _number(self, body: messages.Run | messages.Commit) -> messages.Order:
        # An attempt's name is no protection against old copies: a later backup may reuse it.
        self._orders += 1
        order = messages.Order(self._orders, body)
        self._pending[body.attempt] = _PendingOrder(order)
        return order

    def _take(self, number: int, outcome: messages.Outcome) -> list[object]:
        pending = self._pending.get(outcome.attempt)
        if pending and pending.order.number != number:
            return []
        if isinstance(outcome, messages.FetchFailed) and outcome.source not in self.master.lost:
            if pending:
                pending.failure = outcome
            return [messages.Fence(outcome.source)]  # it may be merely out of the reader's reach
        return self._apply(outcome) if pending else []

    def _lose(self, event: messages.Lost) -> list[object]:
        failures = (one.failure for one in self._pending.values())
        held: list[Record] = [one for one in failures if one and one.source == event.worker]
        # A failed fetch tells the master of the loss, too.
        return [effect for record in held or [event] for effect in self._apply(record)]

    def _tick(self) -> list[object]:
        effects: list[object] = [contract.SetTimer(TICK)]
        for worker in self.workers:
            self.workers[worker] += 1
            silent = self.workers[worker] > self.patience.silence
            effects.append(
                messages.Fence(worker) if silent else contract.Send(worker, messages.Ping())
            )
        for attempt, one in self._pending.items():
            one.age += 1
            late = one.age > self.patience.deadline
            effects.append(
                messages.Fence(attempt.worker) if late else contract.Send(attempt.worker, one.order)
            )
        return effects

    def _schedule(self) -> list[object]:
        busy = {attempt.worker for attempt in self._pending}
        stragglers = {
            attempt.task
            for attempt, one in self._pending.items()
            if one.age >= self.patience.straggler and attempt.task not in self.master.authorised
        }
        effects: list[object] = []
        for worker in [one for one in self.workers if one not in busy]:
            assign = self.master.suggest(worker, stragglers)
            if assign is None:
                break
            effects += self._apply(assign)
        return effects
