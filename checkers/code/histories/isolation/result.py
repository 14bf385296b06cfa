"""The verdict about the isolation of transactions, as a value, as text and as JSON."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.checkers.result import Verdict
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted

from ..differences import client
from ..history import Operation
from ..result import HistoryResult
from ..values import thawed
from .anomalies import Anomaly, AnomalyCycle
from .levels import IsolationLevel, reported_with

_CYCLES = 4


@dataclass(frozen=True)
class IsolationResult(HistoryResult):
    """The answer about transactions. `model` is empty unless one was asked for, and no level."""

    level: IsolationLevel = IsolationLevel.STRICT_SERIALIZABLE
    anomalies: Sequence[Anomaly] = ()
    """One example of each kind that the level forbids."""
    allowed: Sequence[Anomaly] = ()
    """The same for the kinds that only another level forbids."""
    satisfied: Sequence[str] = ()
    violated: Sequence[str] = ()
    """The names of levels. One that is in neither list is not decided."""
    unseen: Sequence[Omission] = ()

    @property
    def word(self) -> str:
        """`serializable`, `not serializable`, `satisfies read committed` and so on."""
        if self.model or self.verdict is Verdict.INCONCLUSIVE:
            return super().word
        if self.level >= IsolationLevel.SERIALIZABLE:
            return str(self.level) if self else f"not {self.level}"
        return f"{'satisfies' if self else 'violates'} {self.level}"

    @property
    def covered(self) -> str:
        """The anomalies, and the size of the history."""
        size = counted(len(self.history.operations), "transaction")
        names = [one.name for one in self.anomalies]
        facts = ", ".join(filter(None, [self.model, size, f"{self.seconds:.2f} s"]))
        return f"{', '.join(names)}; {facts}" if names else facts

    @property
    def omissions(self) -> tuple[Omission, ...]:
        """Also what the reads did not show."""
        found = super().omissions
        if any(one.kind is OmissionKind.NO_ANSWER for one in found):
            return found
        return *found, *self.unseen

    @property
    def _rests_on_processes(self) -> bool:
        return any(anomaly.level.is_session_level for anomaly in self.anomalies)

    @property
    def caption(self) -> str:
        """The words above the transactions of the anomalies."""
        return f"the {counted(len(self.conflict), 'transaction')} of the anomalies"

    def summary(self) -> Iterator[str]:
        """Also the other levels."""
        yield from super().summary()
        unknown = [
            x.option
            for x in reported_with(self.level)
            if x.option not in (*self.satisfied, *self.violated)
        ]
        if not self.satisfied and not self.violated:
            return
        yield f"satisfies: {_levels(self.satisfied) or 'no level'}"
        if self.violated:
            stronger = f" ({', '.join(one.name for one in self.allowed)})" if self else ""
            yield f"violates: {_levels(self.violated)}{stronger}"
        if unknown:
            yield f"not decided: {_levels(unknown)}"

    def lines(self, width: int = 100) -> Iterator[str]:
        """The text below the headline and the doubts."""
        yield from (f"  {line}" for line in self.summary())
        for anomaly in self.anomalies:
            yield from ("", f"  {self.title(anomaly)}")
            cycles = anomaly.cycles[:_CYCLES]
            last = max((cycle.last_named for cycle in cycles), default=len(anomaly.transactions))
            for at, one in enumerate(anomaly.transactions[: last + 1]):
                text = f"{self.origin(one)}: {self.told(one)}"
                yield from _wrapped(f"    {f'T{at + 1}':<4}", " " * 8, text, width)
            if anomaly.sentence:
                yield from ("", *_wrapped("    ", "    ", anomaly.sentence, width))
            if len(anomaly.cycles) > 1:
                yield from ("", *_wrapped("    ", "    ", anomaly.cases(_CYCLES), width))
            for cycle in cycles:
                yield from ("", *_drawn(cycle, width))

    def title(self, anomaly: Anomaly) -> str:
        """The name of an anomaly, with its meaning."""
        often = f" (the first of {anomaly.count:,})" * (anomaly.count > 1 and not anomaly.cycles)
        may_shrink = not self.minimal and any(len(one.edges) > 2 for one in anomaly.cycles)
        longer = " (a shorter one may exist)" * may_shrink
        return f"{anomaly.name}: {anomaly.meaning}{often}{longer}"

    def origin(self, one: Operation) -> str:
        """The process, the node and the lines of a transaction."""
        return f"{client(one)}, {self.history.where(one.call, one.end)}"

    def document(self) -> dict[str, Any]:
        """Also the levels and the anomalies."""
        return super().document() | {
            "model": self.model or None,
            "isolation": self.level.option,
            "satisfied": list(self.satisfied),
            "violated": list(self.violated),
            "anomalies": [self._anomaly(one) for one in self.anomalies],
            "allowed_anomalies": [self._anomaly(one) for one in self.allowed],
        }

    def _anomaly(self, anomaly: Anomaly) -> dict[str, Any]:
        lines = self.history.lines
        return {
            "name": anomaly.name,
            "weakest_violated": anomaly.level.option,
            "count": anomaly.count,
            "transactions": [
                {"name": f"T{at + 1}", "process": thawed(one.process), "node": thawed(one.node)}
                | {"type": one.outcome, "call_line": lines[one.call]}
                | {"file": self.history.file_of(one.call)}
                | {"value": thawed(one.result if one.outcome == "ok" else one.value)}
                for at, one in enumerate(anomaly.transactions)
            ],
            "why": anomaly.sentence or None,
            "cycles": [
                {
                    "assumed": list(cycle.assumed),
                    "edges": [
                        {"from": f"T{one.source + 1}", "to": f"T{one.target + 1}"}
                        | {"kind": one.kind, "why": one.sentence}
                        for one in cycle.edges
                    ],
                }
                for cycle in anomaly.cycles
            ],
        }


def _levels(options: Sequence[str]) -> str:
    return ", ".join(one.replace("-", " ") for one in options)


def _wrapped(first: str, other: str, text: str, width: int) -> list[str]:
    return textwrap.wrap(
        text,
        max(width, 40),
        initial_indent=first,
        subsequent_indent=other,
        break_long_words=False,
        break_on_hyphens=False,
    )


def _drawn(cycle: AnomalyCycle, width: int) -> Iterator[str]:
    """The cycle as a loop, with a sentence beside each arrow."""
    if cycle.assumed:
        yield from _wrapped("    ", "    ", cycle.condition, width)
    size = max(len(edge.kind) for edge in cycle.edges)
    for edge in cycle.edges:
        is_first = edge is cycle.edges[0]
        is_last = edge is cycle.edges[-1]
        yield f"    {'┌─▶' if is_first else '│  '} T{edge.source + 1}"
        first, other = ("└───┘", "     ") if is_last else ("│   ▼", "│    ")
        lead = f"    {first}  {edge.kind:<{size}}  "
        yield from _wrapped(lead, f"    {other}".ljust(len(lead)), edge.sentence, width)
