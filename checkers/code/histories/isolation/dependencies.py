"""Dependencies between transactions, and what a cycle of them is called."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from .levels import AnomalyKind, IsolationLevel, weakest_implying

WW = "ww"
WR = "wr"
RW = "rw"
REAL_TIME = "real time"
PROCESS = "process"
NOBODY = -1
"""The writer of a key's first value."""


class Dependency(NamedTuple):
    """A reason why the transaction `source` comes before `target`.

    1. `earlier` is what the source wrote to the key, or read from it; `later` is the target's.
    2. `witness` is the transaction whose read shows the order of two appends.
    3. `assumed` has two values of the key if this is true only where they came in that order.
    """

    source: int
    target: int
    kind: str
    key: Any = None
    earlier: Any = None
    later: Any = None
    witness: int | None = None
    assumed: tuple[Any, Any] | None = None


Cycle = Sequence[Dependency]


@dataclass(slots=True, eq=False)
class Version:
    """A transaction's last write to a key, or the first value; with what its readers read."""

    key: Any
    writer: int
    value: Any
    readers: dict[int, Any] = field(default_factory=dict)


@dataclass(slots=True)
class UnorderedVersions:
    """Versions of a key that come after `first`, in an order that no read shows."""

    first: Version
    rest: list[Version]
    witness: int | None = None


def kind_of(cycle: Cycle) -> AnomalyKind:
    """The anomaly that a cycle is, whether or not real time is part of it."""
    kinds = [one.kind for one in cycle]
    if RW not in kinds:
        return AnomalyKind.G1C if WR in kinds else AnomalyKind.G0
    if kinds.count(RW) == 1:
        return AnomalyKind.G_SINGLE
    in_a_row = any(kinds[at - 1] == kind == RW for at, kind in enumerate(kinds))
    return AnomalyKind.G2 if in_a_row else AnomalyKind.G_NONADJACENT


def level_of(cycle: Cycle) -> IsolationLevel:
    """The weakest level that forbids a cycle."""
    if any(one.kind == REAL_TIME for one in cycle):
        return IsolationLevel.STRICT_SERIALIZABLE
    if any(dependency.kind == PROCESS for dependency in cycle):
        sessions = IsolationLevel.STRONG_SESSION_SNAPSHOT_ISOLATION
        return weakest_implying(kind_of(cycle).level, sessions)
    return kind_of(cycle).level


def gravity(cycle: Cycle) -> tuple[IsolationLevel, int]:
    """A key that sorts the gravest cycles first."""
    return level_of(cycle), list(AnomalyKind).index(kind_of(cycle))


def shortened(cycle: Cycle, places: Mapping[Any, Mapping[Any, int]]) -> Cycle:
    """The same kind of cycle, without the transactions that only pass an order on.

    Who comes before one append also comes before those that have later `places` in its list.
    """
    kind = kind_of(cycle)
    path = list(cycle)
    at = 0
    while at < len(path) > 2:
        one = path[at - 1]
        other = path[at]
        joins = one.kind == other.kind and one.kind in (REAL_TIME, PROCESS)
        is_listed = one.key in places
        if is_listed and one.kind in (WW, RW) and other.kind == WW and one.key == other.key:
            order = places[one.key]
            joins = order.get(one.later, len(order)) <= order[other.earlier]
        # Two read-write dependencies in a row would be another anomaly.
        is_apart = one.kind != RW or path[(at + 1) % len(path)].kind != RW or kind is AnomalyKind.G2
        if joins and is_apart:
            path[at - 1] = one._replace(target=other.target, later=other.later)
            del path[at]
        else:
            at += 1
    return path


def simple(walk: Cycle) -> Cycle:
    """The gravest of the cycles that a closed walk is made of. None has a transaction twice.

    If the walk has no two read-write dependencies in a row, one of its cycles has none either.
    """
    cycles = []
    path = list[Dependency]()
    places = dict[int, int]()
    for one in walk:
        places[one.source] = len(path)
        path.append(one)
        if (start := places.get(one.target)) is not None:
            cycles.append(path[start:])
            for left in path[start:]:
                del places[left.source]
            del path[start:]
    return min(cycles, key=lambda cycle: (gravity(cycle), len(cycle)))
