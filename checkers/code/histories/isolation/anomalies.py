"""Anomalies as people read them: their transactions, and a sentence for each fact."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from ..history import Operation
from ..values import named, shown
from .dependencies import PROCESS, REAL_TIME, WR, WW, Cycle, Dependency, gravity, kind_of, level_of
from .inference import WrongRead
from .levels import AnomalyKind, IsolationLevel, weakest_implying
from .transactions import Transactions

_ITEMS = 4
_MOST_CYCLES = 50


@dataclass(frozen=True)
class CycleEdge:
    """A dependency. Its ends are places among the transactions of an anomaly."""

    source: int
    target: int
    kind: str
    sentence: str


@dataclass(frozen=True)
class AnomalyCycle:
    """A cycle, which is there if the writes had the `assumed` orders."""

    edges: Sequence[CycleEdge]
    assumed: Sequence[str] = ()
    last_named: int = 0
    """The last place among the anomaly's transactions that its sentences name."""

    @property
    def condition(self) -> str:
        """The orders as the words above the cycle."""
        return f"If {', and '.join(self.assumed)}:"

    @property
    def facts(self) -> list[str]:
        """The sentences, each with the condition, so that it is true when it stands alone."""
        lead = f"{self.condition} " if self.assumed else ""
        return [lead + edge.sentence for edge in self.edges]


@dataclass(frozen=True)
class Anomaly:
    """One example of a kind of anomaly. `level` is the weakest level that forbids it.

    Sentences call the transactions T1, T2 and so on. There is either a `sentence` or some cycles:
    several if no read shows the order of some writes, and each order gives one of them.
    """

    kind: AnomalyKind
    level: IsolationLevel
    transactions: Sequence[Operation]
    sentence: str = ""
    cycles: Sequence[AnomalyCycle] = ()
    count: int = 1
    """The number of such reads, or of the cycles, of which only the first are kept."""

    @property
    def name(self) -> str:
        """Its name, as in `G-single`, `G-single-process` or `G-single-realtime`."""
        if self.level.is_session_level:
            return f"{self.kind.label}-process"
        return self.kind.label + "-realtime" * (self.level is IsolationLevel.STRICT_SERIALIZABLE)

    @property
    def meaning(self) -> str:
        """Its name in plain words."""
        if self.level.is_session_level:
            return f"{self.kind.meaning}, where the order of each process counts too"
        in_time = self.level is IsolationLevel.STRICT_SERIALIZABLE
        if not in_time and self.level > self.kind.level:
            return f"{self.kind.meaning}, or else a read of a failed transaction (G1a)"
        return self.kind.meaning + ", where the order in real time counts too" * in_time

    def cases(self, shown_cycles: int) -> str:
        """The words above several cycles."""
        some = f"these {self.count} cycles"
        if self.count > shown_cycles:
            some = f"{self.count:,} cycles, of which the first {shown_cycles} follow"
        return f"No read shows the order of some writes, but every order gives one of {some}."


def of_read(kind: AnomalyKind, read: WrongRead, count: int, among: Transactions) -> Anomaly:
    """The anomaly of a wrong read."""
    numbers = list(dict.fromkeys(read.transactions))
    names = {f"T{at}": f"T{numbers.index(one) + 1}" for at, one in enumerate(read.transactions)}
    answer = among.as_recorded(numbers[0], read.key, read.values[0])
    values = (excerpt(value, read.at) for value in (answer, *read.values[1:]))
    sentence = read.text.format(*values, key=named(read.key), **names)
    return Anomaly(
        kind, kind.level, [among.operations[one] for one in numbers], sentence, (), count
    )


def of_cycles(cycles: Iterable[Cycle], among: Transactions) -> Anomaly:
    """The anomaly of cycles of which one must be there. It is named after the mildest."""
    every = sorted(cycles, key=len)
    mildest = max(every, key=lambda cycle: (gravity(cycle), -len(cycle)))
    kept = [mildest, *(one for one in every if one is not mildest)][:_MOST_CYCLES]
    kept = [_from_first_call(cycle, among) for cycle in kept]
    numbers: list[int] = []
    for cycle in kept:
        numbers += [one.source for one in cycle]
        numbers += [one.witness for one in cycle if one.witness is not None]
    places = {number: at for at, number in enumerate(dict.fromkeys(numbers))}
    told = [
        AnomalyCycle(
            [
                CycleEdge(
                    places[one.source], places[one.target], one.kind, _said(one, places, among)
                )
                for one in cycle
            ],
            list(dict.fromkeys(_assumed(one) for one in cycle if one.assumed)),
            max(places[x] for one in cycle for x in (one.source, one.witness) if x is not None),
        )
        for cycle in kept
    ]
    operations = [among.operations[number] for number in places]
    level = weakest_implying(*map(level_of, every))
    return Anomaly(kind_of(mildest), level, operations, "", told, len(every))


def _from_first_call(cycle: Cycle, among: Transactions) -> Cycle:
    first = min(range(len(cycle)), key=lambda at: among.operations[cycle[at].source].call)
    return [*cycle[first:], *cycle[:first]]


def _assumed(one: Dependency) -> str:
    assert one.assumed is not None
    return f"key {named(one.key)} got {shown(one.assumed[0])} before {shown(one.assumed[1])}"


def _said(edge: Dependency, places: dict[int, int], among: Transactions) -> str:
    source = f"T{places[edge.source] + 1}"
    target = f"T{places[edge.target] + 1}"
    if edge.kind == REAL_TIME:
        return f"{source} was answered before {target} was called"
    if edge.kind == PROCESS:
        process = named(among.operations[edge.source].process)
        return f"process {process} ran {source} before {target}"
    key = f"key {named(edge.key)}"
    is_list = among.keys[edge.key].is_list
    wrote = "appended" if is_list else "wrote"
    earlier = f"the {shown(edge.earlier)} that {source} {wrote}"
    later = f"the {shown(edge.later)} that {target} {wrote}"
    if edge.kind == WR:
        return f"{target} read {key} as {excerpt(edge.later)}, and so saw {earlier}"
    if edge.kind != WW:
        answer = excerpt(among.as_recorded(edge.source, edge.key, edge.earlier))
        is_evident = is_list or edge.assumed or edge.earlier in among.unwritten
        proof = "" if is_evident else f" after it had read {answer} too"
        return f"{source} read {key} as {answer}, and so missed {later}{proof}"
    if edge.witness is None:
        return f"{key} got {later} after {earlier}"
    lists = [read for read in among.reads(edge.witness, edge.key) if read and edge.earlier in read]
    reader = f"T{places[edge.witness] + 1} read {key}"
    for read in lists:
        if edge.later in read[(at := read.index(edge.earlier)) :]:
            return f"{reader} as {excerpt(read, at)}, which has {earlier} before {later}"
    read = max((read for read in lists if edge.later not in read), key=len)
    return f"{reader} as {excerpt(read)}, which has {earlier}, but lacks {later}"


def excerpt(value: Any, at: int = -1) -> str:
    """A value; of a long list, only the items around a place."""
    if type(value) is not tuple or len(value) <= _ITEMS + 2:
        return shown(value, 120)
    start = len(value) - _ITEMS if at < 0 else max(0, min(at - 1, len(value) - _ITEMS))
    items = [shown(one) for one in value[start : start + _ITEMS]]
    return f"[{', '.join([*['…'] * (start > 0), *items, *['…'] * (start + _ITEMS < len(value))])}]"
