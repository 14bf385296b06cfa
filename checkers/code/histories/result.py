"""The verdict about a history, as a value, as text and as JSON."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

from quorate.support.escaping import plain
from quorate.support.omissions import (
    Omission,
    OmissionKind,
    Variant,
    as_limits,
    doubt_lines,
    limit_lines,
)
from quorate.support.plurals import counted

from ...result import Verdict
from .differences import OperationLabels, client
from .history import NEVER, History, Operation
from .values import named, thawed

_ROWS = 20
_FAULTS = 3
_MISREAD = (
    OmissionKind.UNCERTAIN_ORDER,
    OmissionKind.UNREAD_FIELD,
    OmissionKind.MIXED_TYPES,
    OmissionKind.UNCOMPARED_ANSWER,
    OmissionKind.SHARED_PROCESS,
)


@dataclass(frozen=True)
class HistoryResult:
    """The answer about one history. It is true only if the verdict is HOLDS; `str` explains it."""

    history: History = field(repr=False)
    model: str
    verdict: Verdict
    sequential: bool = False
    reason: str = ""
    """The limit that has stopped the search, or the explanation."""
    right: int | None = None
    """The number of events in the longest prefix that is known to be linearizable."""
    wrong: int | None = None
    """The position of the last event of a prefix that is known not to be linearizable.

    It equals `right`, unless a limit stopped the search for the shortest such prefix.
    """
    conflict: Sequence[Operation] = field(default=(), repr=False)
    """Operations that have no order, with the writes whose values they saw."""
    minimal: bool = False
    """True if the conflict needs each of its operations, apart from those writes."""
    why: Sequence[str] = ()
    configurations: int = 0
    seconds: float = 0.0
    earlier: Sequence[Operation] = field(default=(), repr=False)
    """The operations that are taken as given, in their order, if the conflict rests on its past."""
    labels: OperationLabels = field(default=OperationLabels(), repr=False, compare=False)
    unread: tuple[str, Operation] | None = field(default=None, repr=False)
    """A field of a call that the model does not read, with the first such call."""
    hint: str = field(default="", kw_only=True)
    """A sentence that names the first value which would explain the reads, if one was found."""

    def __bool__(self) -> bool:
        return self.verdict is Verdict.HOLDS

    def __str__(self) -> str:
        lines = [*doubt_lines(self.omissions), *self.lines(), *limit_lines(self.omissions)]
        return plain("\n".join([self.headline, *lines]))

    @property
    def word(self) -> str:
        """`linearizable`, `not linearizable` or `not decided`; or the like for `sequential`."""
        claim = "sequentially consistent" if self.sequential else "linearizable"
        words = {Verdict.HOLDS: claim, Verdict.VIOLATED: f"not {claim}"}
        return words.get(self.verdict, "not decided")

    @property
    def covered(self) -> str:
        """The model and the size of the history."""
        size = counted(len(self.history.operations), "operation")
        return f"{self.model}, {size}, {self.seconds:.2f} s"

    @property
    def headline(self) -> str:
        """The name of the history, the verdict and the size."""
        return f"{self.history.name}: {self.word} ({self.covered})"

    @property
    def omissions(self) -> tuple[Omission, ...]:
        """The omissions. An argument that was not read could turn either verdict."""
        if self.unread is None:
            return self._omissions()
        name, one = self.unread
        subject = f"the {name} of {named(one.f)}, as in {self.history.where(one.call)}"
        return OmissionKind.UNREAD_ARGUMENT.of(subject), *self._omissions()

    @property
    def is_vacuous(self) -> bool:
        """True for a pass in which each answer would also be right in the initial state."""
        kinds = Variant.NO_EFFECT_SEEN, OmissionKind.NO_VALUES
        return any(omission.variant in kinds for omission in self.history.omissions)

    def _omissions(self) -> tuple[Omission, ...]:
        """Of the history's own doubts, only those of its reading could undo a violation."""
        found = list(dict.fromkeys([*self.history.omissions, *self._shared_processes()]))
        if self.verdict is Verdict.VIOLATED:
            order = [one for one in found if one.kind in _MISREAD]
            return *order, *as_limits(one for one in found if one not in order)
        if not self:
            return *found, OmissionKind.STOPPED.of(self.reason)
        is_answered = any(one.outcome == "ok" for one in self.history.operations)
        return *found, *[OmissionKind.NO_ANSWER.of()] * (not is_answered)

    @property
    def _rests_on_processes(self) -> bool:
        return self.sequential

    def _shared_processes(self) -> Iterator[Omission]:
        """A doubt if only the name of their process orders two files' operations in a conflict."""
        last = dict[Any, Operation]()
        file_of = self.history.file_of
        for one in self.conflict:
            other = last.get(one.process, one)
            last[one.process] = one
            is_bound = self._rests_on_processes or one.process in self.history.tied_across_files
            if is_bound and file_of(other.call) != file_of(one.call):
                yield OmissionKind.SHARED_PROCESS.of(named(one.process))

    @property
    def caption(self) -> str:
        """The words above the operations of the conflict."""
        size = len(self.conflict)
        those = "this operation" if size == 1 else f"these {size:,} operations"
        given = ", given the earlier ones" if self.earlier else ""
        return f"{those} cannot be ordered{given}{'' if self.minimal else ' (fewer may be enough)'}"

    def summary(self) -> Iterator[str]:
        """The way in which the file was read, and the prefix that is right."""
        if self.history.reading and self.history.reading.is_news:
            yield str(self.history.reading)
        if self.hint:
            yield self.hint
        if self.verdict is Verdict.INCONCLUSIVE:
            searched = f", after {counted(self.configurations, 'configuration')} of the search"
            yield self.reason + (searched if self.configurations else "")
        elif self.reason:
            yield f"the explanation is not complete: {self.reason}"
        if self.right is not None and self.right < len(self.history.lines):
            answers = sum(one.answered < self.right for one in self.history.operations)
            first = f"the {counted(self.right, 'event')} before {self.history.where(self.right)}"
            longest = "the longest linearizable prefix is"
            known = "known to be linearizable:"
            prefix = longest if self.right == self.wrong else known
            yield f"{prefix} {first}, with {counted(answers, 'answered operation')}"

    def lines(self, width: int = 100) -> Iterator[str]:
        """The text below the headline and the doubts."""
        yield from (f"  {line}" for line in self.summary())
        if not self.conflict:
            return
        last = f"; the last {_ROWS} are shown" if len(self.conflict) > _ROWS else ""
        yield f"  {self.caption}{last}"
        yield ""
        yield from self._bars(self.conflict[-_ROWS:], width)
        yield ""
        yield from (f"  {line}" for line in self.why)

    def told(self, one: Operation) -> str:
        """An operation with all its steps, and its outcome unless that is `ok`."""
        return self.labels(one) + {"ok": "", "fail": ", failed"}.get(one.outcome, ", open")

    def _bars(self, operations: Sequence[Operation], width: int) -> Iterator[str]:
        """A row for each operation and the latest faults. Events are evenly spaced."""
        ends = {one: one.end if one.outcome in ("ok", "fail") else NEVER for one in operations}
        places = {one.call for one in operations} | set(ends.values()) - {NEVER}
        faults = [one for one in self.history.faults if one[0] < max(places)]
        # Where there is no room for all, the beginning of a fault says more than its end.
        faults = sorted(sorted(faults, key=lambda x: not x[1].startswith("end-"))[-_FAULTS:])
        places |= {at for at, _ in faults}
        step = max(1, min(5, width // 3 // len(places)))
        column = {at: step * number for number, at in enumerate(sorted(places))}
        size = step * len(column)
        place = self.history.where
        rows = [(at, "nemesis", " " * column[at] + "↯", place(at), x) for at, x in faults]
        for one, end in ends.items():
            start = column[one.call]
            where = place(one.call)
            bar = "├" + "┄" * (size - start)
            if end != NEVER:
                bar = "├" + "─" * (column[end] - start - 1) + "┤"
                where = place(one.call, end)
            rows.append((one.call, client(one), " " * start + bar, where, self.told(one)))
        who, bars, wheres = (max(len(str(row[at])) for row in rows) for at in (1, 2, 3))
        for _, name, bar, where, text in sorted(rows):
            yield f"    {name:<{who}}  {bar:<{bars}}  {where:<{wheres}}  {text}"

    def document(self) -> dict[str, Any]:
        """JSON data. Lines are those of the file."""
        lines = self.history.lines

        def line(at: int | None) -> int | None:
            return lines[at] if at is not None and at < len(lines) else None

        return {
            "file": self.history.name,
            "model": self.model,
            "verdict": self.word,
            "limit": self.reason or None,
            "operations": len(self.history.operations),
            "order": "time" if self.history.by_time else "lines",
            "reading": self.history.reading and asdict(self.history.reading),
            "right_events": self.right,
            "right_before_line": line(self.right),
            "wrong_with_line": line(self.wrong),
            "conflict": [
                {name: thawed(getattr(one, name)) for name in ("process", "f", "key", "value")}
                | {"type": one.outcome, "result": thawed(one.result), "node": thawed(one.node)}
                | {"call_line": line(one.call), "end_line": line(one.end)}
                | {"file": self.history.file_of(one.call)}
                for one in self.conflict
            ],
            "minimal": self.minimal,
            "earlier_call_lines": [line(one.call) for one in self.earlier],
            "why": list(self.why),
            "hint": self.hint or None,
            "notes": self.history.notes,
            "configurations": self.configurations,
            "seconds": round(self.seconds, 3),
        }
