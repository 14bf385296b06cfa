"""The faults of a run, drawn from a seed."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import count, cycle
from random import Random
from typing import ClassVar

from quorate.harness.simulation import NO_FAULTS, Faults

CLIENTS = "clients"
"""One end of the links between clients and nodes."""
OF_MESSAGES = ("loss", "slow", "duplicate")
OF_MEMBERS = ("members", "foreign_leader")
OF_OPERATORS = ("wrong_address", "old_folder", "empty_folder", *OF_MEMBERS)
"""The faults of `operator.py`. They are on only where they are named."""

Link = tuple[str, str]
"""One direction: from, to."""

_AIMABLE = ("partition", "one_way", "crash", "outage", "pause", "delay", "reset")
_AT_THE_NODE = 0.7  # the share of aimed faults that strike the node which has logged the event
_STARTING = 2.0  # seconds for the process of an operator to start and find its peers
_GAP = 1.0  # seconds without a fault that `packed` leaves


@dataclass(frozen=True, kw_only=True)
class ProcessFaultRates(Faults):
    """The simulator's faults, and those that need processes. Rates are for each second.

    A rate is for the whole cluster. `loss`, `slow` and `duplicate` are instead shares of the
    datagrams or of Maelstrom's messages, and `torn` is a share of the crashes. A partition leaves
    the clients' links alone, and sometimes one node still reaches both sides.
    """

    RATES: ClassVar[tuple[str, ...]] = (
        *Faults.RATES,
        "outage",
        "pause",
        "delay",
        "reset",
        "aimed",
        *OF_OPERATORS,
        "steered",
    )

    outage: float = 0.0
    """All nodes crash at once."""
    pause: float = 0.0
    """A node's processes are stopped, and go on after a while."""
    delay: float = 0.0
    """All that a node sends and gets is late, for a while."""
    reset: float = 0.0
    """A node's connections are reset."""
    aimed: float = 0.0
    """A further fault of one of these kinds waits for an event in the nodes' logs."""
    wrong_address: float = 0.0
    """A node of another cluster with the same names dials this one, and is named as a member."""
    old_folder: float = 0.0
    """A node runs with its folder from an earlier cluster, for a while."""
    empty_folder: float = 0.0
    """A node runs with an empty folder, for a while."""
    members: float = 0.0
    """A new node is added, and removed after a while."""
    foreign_leader: float = 0.0
    """The leader of another cluster is told to add a node of this one."""
    steered: float = 0.0
    """The nodes are led along a trace of a model."""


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
    "aimed": 0.4,
    **dict.fromkeys(OF_OPERATORS, 0.05),
    "old_folder": 0.15,
    "steered": 1.0,
}
"""The rate or chance of each fault that is named without one."""


def only(rates: Mapping[str, float]) -> ProcessFaultRates:
    """These faults and no others. Raises ValueError."""
    return ProcessFaultRates(**{**vars(NO_FAULTS), **rates})


@dataclass(frozen=True)
class ScheduledFault:
    """One fault. `number` is its place in the seed's schedule, and times are seconds.

    Aimed faults have numbers of their own, and wait from `at` on for an event.
    """

    number: int
    kind: str
    at: float
    lasts: float
    nodes: tuple[str, ...] = ()
    links: tuple[Link, ...] = ()
    amount: float = 0.0
    """The seconds of a delay, or the chance for each message."""
    torn: bool = False
    origin: str = ""
    """For an aimed fault, the node that logs the event. If another does, all nodes move along."""
    event: str = ""
    """The kind of that event. The run chooses it, unless the fault is repeated."""
    spares: int = 0
    """The pieces of data that the node may send between the event and the fault."""
    guide: str = ""
    """For a steered fault, the name of its trace. It waits for its turn, and `lasts` is a guess."""
    seed: int = 0
    """Decides the choices of steering."""

    @property
    def label(self) -> str:
        """The fault as `--only` names it."""
        return f"{self.number}@{self.event}" if self.origin else str(self.number)

    def __str__(self) -> str:
        return self._effect() + (f" after {self.event} at {self.origin}" if self.event else "")

    def _effect(self) -> str:
        if self.guide:
            return f"{self.kind} along {self.guide}"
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
    random = Random(seed)
    numbers = count(1)
    for kind in OF_MESSAGES:
        if chance := getattr(faults, kind):
            yield ScheduledFault(next(numbers), kind, 0.0, math.inf, amount=chance)
    rates = {kind: getattr(faults, kind) for kind in faults.RATES if kind != "aimed"}
    if len(nodes) < 2:
        rates.update(partition=0, one_way=0)
    at = 0.0
    back = dict.fromkeys(nodes, 0.0)
    while total := sum(rates.values()):
        at += random.expovariate(total)
        kind = random.choices([*rates], [*rates.values()])[0]
        fault = _placed(ScheduledFault(0, kind, at, random.expovariate(1 / lasts)), nodes, random)
        if kind in ("crash", "outage", "pause"):
            if kind != "outage" and back[fault.nodes[0]] > at:
                continue
            back.update({one: max(back[one], at + fault.lasts) for one in fault.nodes})
        torn = kind == "crash" and random.random() < faults.torn
        yield replace(fault, number=next(numbers), torn=torn)


def draw_aimed(
    faults: ProcessFaultRates, nodes: Sequence[str], lasts: float, seed: int
) -> Iterator[ScheduledFault]:
    """The aimed faults, which leave those of `draw` as they are.

    Their kinds are as frequent as those of the others, or as usual if there are none.
    """
    random = Random(f"aimed {seed}")
    numbers = count(1)
    at = 0.0
    kinds = [one for one in _AIMABLE if len(nodes) > 1 or one not in ("partition", "one_way")]
    weights = [getattr(faults, one) for one in kinds]
    weights = weights if any(weights) else [USUAL[one] for one in kinds]
    while faults.aimed:
        at += random.expovariate(faults.aimed)
        kind = random.choices(kinds, weights)[0]
        seconds = random.expovariate(1 / lasts)
        fault = _placed(ScheduledFault(next(numbers), kind, at, seconds), nodes, random)
        peers = [one for one in nodes if one not in fault.nodes]
        origin = random.choice(peers if peers and random.random() > _AT_THE_NODE else fault.nodes)
        yield replace(fault, origin=origin, spares=random.randrange(len(nodes)))


def with_guides(
    faults: Iterable[ScheduledFault], durations: Mapping[str, float], seed: int
) -> Iterator[ScheduledFault]:
    """Give each steered fault a trace. All have had their turn before one comes again."""
    random = Random(f"steered {seed}")
    names = cycle(random.sample(sorted(durations), len(durations)))
    for fault in faults:
        if fault.kind == "steered" and durations:
            name = next(names)
            yield replace(fault, guide=name, lasts=durations[name], seed=random.getrandbits(31))
        else:
            yield fault


def moved_to(fault: ScheduledFault, origin: str, nodes: Sequence[str]) -> ScheduledFault:
    """An aimed fault whose event another node has logged: all nodes move round by as much."""
    shift = nodes.index(origin) - nodes.index(fault.origin)
    new = {CLIENTS: CLIENTS} | {
        one: nodes[(at + shift) % len(nodes)] for at, one in enumerate(nodes)
    }
    struck = tuple(sorted(new[one] for one in fault.nodes))
    links = tuple((new[source], new[sink]) for source, sink in fault.links)
    return replace(fault, origin=origin, nodes=struck, links=links)


def _placed(fault: ScheduledFault, nodes: Sequence[str], random: Random) -> ScheduledFault:
    """The fault with the nodes and links that it strikes."""
    if fault.kind in ("outage", "steered"):
        return replace(fault, nodes=tuple(nodes))
    if fault.kind in OF_OPERATORS:
        fault = replace(fault, lasts=fault.lasts + _STARTING)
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
    moved = []
    end = 0.0
    saved = 0.0
    for fault in sorted(faults, key=lambda one: one.at):
        saved += max(0.0, fault.at - saved - end - _GAP)
        moved.append(replace(fault, at=fault.at - saved))
        if fault.origin or fault.guide:  # It may have to wait for all before it.
            end = max(end, moved[-1].at) + fault.lasts
        elif fault.lasts < math.inf:
            end = max(end, moved[-1].at + fault.lasts)
    return moved, end
