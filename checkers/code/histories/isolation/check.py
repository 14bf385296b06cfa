"""Decides every level of isolation for a history, and finds the anomalies."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import islice
from operator import attrgetter
from typing import Any

from quorate.checkers.result import Verdict
from quorate.support.limits import LimitReached
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.support.plurals import counted

from ..history import Operation
from ..limits import HistoryBudget
from ..signatures import lookalikes
from ..values import named, shown
from .anomalies import Anomaly, of_cycles, of_read
from .cycles import CycleSearch
from .dependencies import shortened
from .inference import InferredDependencies
from .levels import AnomalyKind, IsolationLevel, reported_with
from .result import IsolationResult
from .searches import confirmed_order
from .transactions import Transactions
from .version_orders import OrderOfVersions

_UNCOMMITTED = IsolationLevel.READ_UNCOMMITTED
_COMMITTED = IsolationLevel.READ_COMMITTED
_REPEATABLE = IsolationLevel.REPEATABLE_READ
_SERIALIZABLE = IsolationLevel.SERIALIZABLE
_EFFORT = 1_000_000
_EFFORT_EACH = 20
_KEYS = 3


class IsolationCheck:
    """One check. It narrows the gap between the levels known to hold and those known not to."""

    def __init__(
        self, operations: Sequence[Operation], initial: Any, budget: HistoryBudget
    ) -> None:
        self._operations = operations
        self._initial = initial
        self._budget = budget
        self._satisfied: set[IsolationLevel] = set()
        self._anomalies: list[Anomaly] = []
        self._is_shortest = True
        self._unknown: dict[IsolationLevel, str] = {}
        self._unseen: list[Omission] = []
        self._doubts: list[Omission] = []

    def result(self, asked: IsolationResult) -> IsolationResult:
        """Decide, and fill in a result that has the level. Raises NoDependencyGraph."""
        reason = ""
        try:
            self._decide(asked.level)
        except LimitReached as stop:
            reason = str(stop)
        found = sorted(self._anomalies, key=lambda x: (x.level, list(AnomalyKind).index(x.kind)))
        forbidden = [one for one in found if asked.level.implies(one.level)]
        verdict = Verdict.VIOLATED if forbidden else Verdict.HOLDS
        if not forbidden and asked.level not in self._satisfied:
            verdict = Verdict.INCONCLUSIVE
            reason = reason or self._unknown[asked.level]
        conflict = {one for anomaly in forbidden for one in anomaly.transactions}
        why = [one.sentence for one in forbidden if one.sentence]
        why += [fact for anomaly in forbidden for cycle in anomaly.cycles for fact in cycle.facts]
        levels = reported_with(asked.level)
        return replace(
            asked,
            history=replace(asked.history, omissions=[*asked.history.omissions, *self._doubts]),
            verdict=verdict,
            reason=reason,
            conflict=sorted(conflict, key=attrgetter("call")),
            minimal=self._is_shortest,
            why=why,
            anomalies=forbidden,
            allowed=[anomaly for anomaly in found if not asked.level.implies(anomaly.level)],
            satisfied=[level.option for level in levels if level in self._satisfied],
            violated=[level.option for level in levels if self._is_violated(level)],
            unseen=self._unseen if verdict is Verdict.HOLDS else (),
        )

    def _is_violated(self, level: IsolationLevel) -> bool:
        return any(level.implies(anomaly.level) for anomaly in self._anomalies)

    def _satisfy(self, level: IsolationLevel) -> None:
        self._satisfied.update(filter(level.implies, IsolationLevel))

    def _decide(self, asked: IsolationLevel) -> None:
        transactions = Transactions(self._operations, self._initial, self._budget)
        graph = InferredDependencies(transactions, self._budget, dirty=False)
        self._unseen = list(_unseen(graph))
        self._doubts = [*map(OmissionKind.MIXED_TYPES.of, islice(_mixed_types(graph), 1))]
        # A transaction that seems to have committed may only have been read too early.
        is_unsure = any(one.outcome != "ok" for one in transactions.operations)
        weakest = _COMMITTED if is_unsure else _UNCOMMITTED
        self._add(_wrong_reads(graph), weakest)
        refuted = self._search_orders(graph, asked)
        if IsolationLevel.STRICT_SERIALIZABLE in self._satisfied:
            return
        self._add(self._cycles(graph), weakest)
        if asked.is_session_level:
            cycles = self._cycles(graph, sessions=True)
            self._add([cycle for cycle in cycles if not self._is_violated(cycle.level)], weakest)
        for level, found in reversed(refuted.items()):
            if not self._is_violated(level):
                proof = (shortened(cycle, {}) for cycle in found.cycles)
                self._anomalies.append(of_cycles(proof, transactions))
        if not self._is_violated(_COMMITTED):
            self._satisfy(_COMMITTED)
            return
        is_plainly_ordered = all(one.kind.level > _UNCOMMITTED for one in self._anomalies)
        if is_unsure and not is_plainly_ordered:
            dirty = InferredDependencies(transactions, self._budget, dirty=True)
            certain = [x for x in (*_wrong_reads(dirty), *self._cycles(dirty)) if x.level < weakest]
            names = {one.name for one in certain}
            self._anomalies = [*certain, *(x for x in self._anomalies if x.name not in names)]
        if transactions.retried and (graph.ambiguous or not is_plainly_ordered):
            self._unknown[_UNCOMMITTED] = "a failed transaction wrote the same value as another one"
        elif not self._is_violated(_UNCOMMITTED):
            self._satisfy(_UNCOMMITTED)

    def _add(self, anomalies: Sequence[Anomaly], weakest: IsolationLevel) -> None:
        self._anomalies += [replace(one, level=max(one.level, weakest)) for one in anomalies]

    def _search_orders(
        self, graph: InferredDependencies, asked: IsolationLevel
    ) -> dict[IsolationLevel, OrderOfVersions]:
        """Search from the strongest level down to one that holds. Return the refuted ones."""
        refuted = {}
        effort = _EFFORT + _EFFORT_EACH * len(self._operations)
        for level in reversed(reported_with(asked)):
            needs_search = level > _COMMITTED and level is not _REPEATABLE
            if not needs_search or level in self._satisfied or self._is_violated(level):
                continue
            found = confirmed_order(graph, level, effort, self._budget)
            if found.exists:
                self._satisfy(level)
            elif found.exists is None:
                same = _REPEATABLE if level is _SERIALIZABLE else level
                self._unknown[level] = self._unknown[same] = (
                    f"no read shows the order of the writes to {_keys(found.hard)}, "
                    "and there are too many orders to try"
                )
            else:
                refuted[level] = found
        return refuted

    def _cycles(self, graph: InferredDependencies, *, sessions: bool = False) -> list[Anomaly]:
        search = CycleSearch(graph, self._budget, sessions=sessions)
        acyclic = IsolationLevel.STRONG_SESSION_SERIALIZABLE if sessions else _SERIALIZABLE
        cycles = search.cycles(is_serializable=acyclic in self._satisfied)
        self._is_shortest = self._is_shortest and search.is_complete
        return [of_cycles([cycle], graph.transactions) for cycle in cycles]


def _wrong_reads(graph: InferredDependencies) -> list[Anomaly]:
    among = graph.transactions
    counts = graph.counts
    return [of_read(kind, read, counts[kind], among) for kind, read in graph.wrong.items()]


def _unseen(graph: InferredDependencies) -> Iterator[Omission]:
    if not graph.has_seen_writes:
        yield Variant.NO_WRITE_READ.of()
    if graph.hidden:
        writes = counted(graph.hidden.total(), "write")
        yield OmissionKind.UNSEEN_VERSIONS.of(f"{writes} to {_keys(graph.hidden)}")


def _mixed_types(graph: InferredDependencies) -> Iterator[str]:
    """Words for the keys, or the garbage, that may only have been recorded in another type."""
    among = graph.transactions
    for number, text in lookalikes({step[1]: None for steps in among.steps for step in steps}):
        yield f"the keys {number} and {shown(text)}"
    if (read := graph.wrong.get(AnomalyKind.GARBAGE)) and read.key in among.keys:
        for number, text in lookalikes([read.values[-1], *among.keys[read.key].writer]):
            yield f"{number} and {shown(text)}"


def _keys(counts: Counter[Any]) -> str:
    """The keys with the highest counts."""
    names = ", ".join(named(key) for key, _ in counts.most_common(_KEYS))
    more = f" and {len(counts) - _KEYS:,} more" * (len(counts) > _KEYS)
    return f"{'key' if len(counts) == 1 else 'keys'} {names}{more}"
