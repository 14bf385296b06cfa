"""Samadi's algorithm for global virtual time in Time Warp (1985)."""

from dataclasses import dataclass
from itertools import chain
from typing import Optional, Union

from quorate.language import (
    Node, Nodes, action, choose, deliver, each, flaw, invariant,
    parameter, require, step_property, timeout, within, witness,
)
from quorate.models.environment import UnorderedNetwork

INFINITY = 10**6


@dataclass(frozen=True)
class Event:
    src: Node
    dst: Node
    ts: int


@dataclass(frozen=True)
class Ack:
    event: Event
    marked: bool = False


@dataclass(frozen=True)
class Start:
    dst: Node


@dataclass(frozen=True)
class Report:
    src: Node
    minimum: int


Message = Union[Event, Ack, Start, Report]


class Samadi(UnorderedNetwork[Message]):
    """One round of the GVT computation, while the simulation goes on."""

    processors: Nodes
    max_events: int = parameter(2)
    unmarked_acks: bool = flaw("simultaneous reporting: an ack does not say that its sender has reported")

    pending: dict[Node, list[int]] = each([1])
    unacked: dict[Node, set[Event]] = each(set())
    marked_min: dict[Node, int] = each(INFINITY)
    find_mode: set[Node] = set()
    sent: set[Event] = set()
    reports: Optional[dict[Node, int]] = None
    gvt: int = 0

    @action
    def execute(self, p: Node) -> None:
        """Process the earliest event, which may schedule one elsewhere."""
        require(len(self.pending[p]) > 0)
        now = self.pending[p].pop(0)
        target = choose([None, *(n for n in self.processors if n != p)])
        if target is not None:
            event = Event(src=p, dst=target, ts=now + 1)
            require(event not in self.sent)
            within(len(self.sent) < self.max_events, "more events")
            self.sent.add(event)
            self.unacked[p].add(event)
            self.send(event)

    @timeout
    def start_round(self) -> None:
        require(self.reports is None)
        self.reports = {}
        for p in self.processors:
            self.send(Start(p))

    def local_minimum(self, p: Node) -> int:
        return min(chain(self.pending[p], (e.ts for e in self.unacked[p]), [self.marked_min[p]]))

    @deliver
    def handle(self, msg: Message) -> None:
        self.receive(msg)
        if isinstance(msg, Event):
            self.pending[msg.dst].append(msg.ts)
            self.pending[msg.dst].sort()
            self.send(Ack(msg, marked=msg.dst in self.find_mode and not self.unmarked_acks))
        elif isinstance(msg, Ack):
            p = msg.event.src
            self.unacked[p].remove(msg.event)
            if msg.marked:
                self.marked_min[p] = min(self.marked_min[p], msg.event.ts)
        elif isinstance(msg, Start):
            self.find_mode.add(msg.dst)
            self.send(Report(msg.dst, self.local_minimum(msg.dst)))
        elif isinstance(msg, Report):
            self.reports[msg.src] = msg.minimum
            if set(self.reports) == set(self.processors):
                self.gvt = min(self.reports.values())
        else:
            raise TypeError(f"unexpected message {msg!r}")

    @invariant
    def lower_bound(self) -> bool:
        """No event that is still to be processed lies before GVT."""
        stamps = [m.ts for m in self.network if isinstance(m, Event)]
        stamps += chain.from_iterable(self.pending.values())
        return self.gvt <= min(stamps, default=INFINITY)

    @step_property
    def monotonic(self, after) -> bool:
        return after.gvt >= self.gvt

    @witness
    def advances(self) -> bool:
        return 1 < self.gvt < INFINITY
