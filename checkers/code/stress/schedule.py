"""The faults of a run, drawn from a seed."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import count
from random import Random
from typing import ClassVar

from ....harness.simulation import NO_FAULTS, Faults

CLIENTS = "clients"
"""One end of the links between clients and nodes."""
OF_MESSAGES = ("loss", "slow", "duplicate")

Link = tuple[str, str]
"""One direction: from, to."""

_GAP = 1.0  # seconds without a fault that `packed` leaves


@dataclass(frozen=True, kw_only=True)
class ProcessFaultRates(Faults):
    """The simulator's faults, and those that need processes. Rates are for each second."""

    RATES: ClassVar[tuple[str, ...]] = (*Faults.RATES, "outage", "pause", "delay", "reset")

    outage: float = 0.0
    """All nodes crash at once."""
    pause: float = 0.0
    """A node's processes are stopped, and go on after a while."""
    delay: float = 0.0
    """All that a node sends and gets is late, for a while."""
    reset: float = 0.0
    """A node's connections are reset."""


USUAL: Mapping[str, float] = {
    "crash": 0.2,
    "outage": 0.04,
    "torn": 0.5,
    "pause": 0.1,
    "partition": 0.2,
    "one_way": 0.08,
    "delay": 0.08,
    "reset": 0.08,
    "loss": 0.02,
    "slow": 0.05,
    "duplicate": 0.02,
}
"""The rate or chance of each fault that is named without one."""


def only(rates: Mapping[str, float]) -> ProcessFaultRates:
    """These faults and no others. Raises ValueError."""
    return ProcessFaultRates(**{**vars(NO_FAULTS), **rates})


@dataclass(frozen=True)
class ScheduledFault:
    """One fault. `number` is its place in the seed's schedule, and times are seconds."""

    number: int
    kind: str
    at: float
    lasts: float
    nodes: tuple[str, ...] = ()
    links: tuple[Link, ...] = ()
    amount: float = 0.0
    """The seconds of a delay, or the chance for each message."""
    torn: bool = False

    def __str__(self) -> str:
        nodes = " ".join(self.nodes)
        if self.kind in ("partition", "one_way"):
            others = " ".join(sorted({end for link in self.links for end in link} - {*self.nodes}))
            sign = (
                "|" if self.kind == "partition" else "↛" if self.links[0][0] in self.nodes else "↚"
            )
            return f"{self.kind} {nodes} {sign} {others}"
        if self.kind in OF_MESSAGES:
            return f"{self.kind} of {self.amount * 100:g}% of the messages"
        more = f" by {self.amount * 1000:.0f} ms" if self.amount else " (torn)" * self.torn
        return f"{self.kind} {nodes}{more}"


def draw(
    faults: ProcessFaultRates, nodes: Sequence[str], lasts: float, seed: int
) -> Iterator[ScheduledFault]:
    """The faults in the order of their times, without end. A longer run only adds to them.

    Times between faults and their durations, of mean `lasts`, are exponential. A crash or pause
    of a node that is down or paused is left out, so that nodes fail independently.
    """
    random, numbers = Random(seed), count(1)
    for kind in OF_MESSAGES:
        if chance := getattr(faults, kind):
            yield ScheduledFault(next(numbers), kind, 0.0, math.inf, amount=chance)
    rates = {kind: getattr(faults, kind) for kind in faults.RATES}
    if len(nodes) < 2:
        rates.update(partition=0, one_way=0)
    at, back = 0.0, dict.fromkeys(nodes, 0.0)
    while total := sum(rates.values()):
        at += random.expovariate(total)
        kind = random.choices([*rates], [*rates.values()])[0]
        fault = _aimed(ScheduledFault(0, kind, at, random.expovariate(1 / lasts)), nodes, random)
        if kind in ("crash", "outage", "pause"):
            if kind != "outage" and back[fault.nodes[0]] > at:
                continue
            back.update({one: max(back[one], at + fault.lasts) for one in fault.nodes})
        torn = kind == "crash" and random.random() < faults.torn
        yield replace(fault, number=next(numbers), torn=torn)


def _aimed(fault: ScheduledFault, nodes: Sequence[str], random: Random) -> ScheduledFault:
    """The fault with the nodes and links that it strikes."""
    if fault.kind == "outage":
        return replace(fault, nodes=tuple(nodes))
    splits = fault.kind in ("partition", "one_way")
    side = tuple(sorted(random.sample(nodes, random.randint(1, len(nodes) // 2) if splits else 1)))
    others = [one for one in nodes if one not in side]
    if fault.kind == "delay":
        others.append(CLIENTS)
        fault = replace(fault, amount=round(10 ** random.uniform(-2, -0.5), 3))
    elif not splits:
        return replace(fault, nodes=side, lasts=0.0 if fault.kind == "reset" else fault.lasts)
    elif len(others) > 1 and random.random() < 0.25:  # one node still reaches both sides
        others.remove(random.choice(others))
    out = tuple((one, other) for one in side for other in others)
    back = tuple((other, one) for one, other in out)
    links = random.choice((out, back)) if fault.kind == "one_way" else out + back
    return replace(fault, nodes=side, links=links)


def packed(faults: Iterable[ScheduledFault]) -> tuple[list[ScheduledFault], float]:
    """The faults without long waits between them, and the time at which the last one ends."""
    moved, end, saved = [], 0.0, 0.0
    for fault in faults:
        saved += max(0.0, fault.at - saved - end - _GAP)
        moved.append(replace(fault, at=fault.at - saved))
        if fault.lasts < math.inf:
            end = max(end, moved[-1].at + fault.lasts)
    return moved, end
