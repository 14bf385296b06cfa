"""The result of a search through schedules, and the file that keeps a failure."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Self

from quorate.harness.event_loop.schedule import ZEROS, Schedule, crashing_functions, duration
from quorate.harness.event_loop.scheduler import AbortKind, AbortReason
from quorate.support.errors import UsageError
from quorate.support.files import read_text
from quorate.support.limits import Cause, Limit, Reason, Stop, kind_of
from quorate.support.omissions import (
    Omission,
    OmissionKind,
    Variant,
    doubt_lines,
    limit_lines,
    merged,
    sentences,
)
from quorate.support.outputs import forms, write_output
from quorate.support.passwords import without_passwords
from quorate.support.plurals import counted
from quorate.support.results import Status, StrVerdictEnum, stopping_doubts
from quorate.traces.display.statements import statement_lines
from quorate.traces.statements import StatementEvent, StatementRow, statements_json

from .coverage import ThreadCoverage
from .running import ScheduledRun
from .timeline import table_lines

FORMAT = "quorate-schedule"
VERSION = 1
_FAILING = OmissionKind.UNREPEATED_FAILURE, OmissionKind.UNSTARTED_TASK
_HINDERING = (
    *_FAILING,
    OmissionKind.TIMED_OUT_RUNS,
    OmissionKind.CUT_RUNS,
    OmissionKind.ESCAPED_RUNS,
    Variant.CANCELLED_RUNS,
    OmissionKind.STOPPED,
    OmissionKind.BLOCKED_CALL,
)


class InterleavingVerdict(StrVerdictEnum):
    """The verdict of a search. A sample of schedules never shows that a program is right."""

    FAILED = "failed", Status.VIOLATED
    NOTHING_FOUND = "nothing found", Status.HOLDS
    SHOWED_NOTHING = "showed nothing", Status.INCONCLUSIVE
    INTERRUPTED = "interrupted", Status.INCONCLUSIVE
    NOT_SCHEDULED = "not scheduled", Status.INCONCLUSIVE


def _string_hash() -> int:
    return hash(FORMAT) % (1 << 32)


@dataclass(frozen=True)
class SavedSchedule:
    """A failing schedule with all that its repetition needs.

    `patience` is the number of turns after which the run is suspected never to end. `hash_seed` is
    PYTHONHASHSEED, which orders sets of strings; empty if it was not set.
    """

    schedule: Schedule
    patience: int
    hash_seed: str = field(default_factory=lambda: os.environ.get("PYTHONHASHSEED", ""))
    string_hash: int | None = field(default_factory=_string_hash)
    """The hash of a fixed string. It tells random seeds apart, and a seed that was set too late."""

    @property
    def has_our_hashes(self) -> bool:
        """True if this process orders sets of strings as the one that found the failure did."""
        if self.hash_seed != os.environ.get("PYTHONHASHSEED", ""):
            return False
        if self.string_hash is None:
            return self.hash_seed.isdigit()
        return self.string_hash == _string_hash()

    def document(self) -> dict[str, Any]:
        """The JSON object."""
        about: dict[str, Any] = {"format": FORMAT, "version": VERSION, "hash_seed": self.hash_seed}
        if self.string_hash is not None:
            about["string_hash"] = self.string_hash
        return {**about, "patience": self.patience, "schedule": self.schedule.document()}

    @classmethod
    def of(cls, found: Any) -> Self:
        """The inverse of `document`. Raises ValueError."""
        if not isinstance(found, dict) or found.get("format") != FORMAT:
            raise ValueError(f'it has no "format": "{FORMAT}"')
        if found.get("version") != VERSION:
            raise ValueError(f"its version is {found.get('version')!r}; known is {VERSION}")
        patience = found.get("patience")
        seed = found.get("hash_seed")
        if type(patience) is not int or patience < 1 or type(seed) is not str:
            raise ValueError("`patience` must be a number of turns, and `hash_seed` a string")
        return cls(
            Schedule.read(found.get("schedule")),
            patience=patience,
            hash_seed=seed,
            string_hash=found.get("string_hash"),
        )

    @classmethod
    def read(cls, path: Path) -> Self:
        """Read a file. Raises UsageError."""
        try:
            return cls.of(json.loads(read_text(path)))
        except OSError as error:
            raise UsageError(f"cannot read {path}: {error.strerror}") from None
        except (ValueError, RecursionError) as error:
            raise UsageError(f"{path}: is not a saved schedule: {error}") from None


def _reason(omission: Omission) -> Reason:
    if omission.cause is Cause.OUT_OF_TIME:
        return Stop(str(omission), kind_of(omission.subjects[0]) or Limit.TIME)
    return Reason(str(omission), omission.cause)


@dataclass(frozen=True)
class Interleaving:
    """The result of `interleave`. It is true if nothing was found, and no doubt stops it.

    1. `failure` has run twice alike, in new processes, and `saved` repeats it.
    2. `obstacle` kept the program from being searched, at all or in some runs.
    3. `schedules` counts the runs, and `different` their different orders of events.
    4. `faults` counts the injected faults by kind. `omissions` are what the search left out.
    5. `coverage` tells how far the orders of the threads were all tried.
    """

    failure: ScheduledRun | None = None
    saved: SavedSchedule | None = None
    obstacle: AbortReason | None = None
    schedules: int = 0
    different: int = 0
    seconds: float = 0.0
    max_delay: float = 0.0
    faults: Mapping[str, int] = field(default_factory=dict)
    omissions: tuple[Omission, ...] = ()
    coverage: ThreadCoverage | None = None
    first: ScheduledRun | None = None
    """The run without delays, or that of a saved schedule."""
    trivial: int = 0
    """The runs among the `schedules` in which the program has found nothing to interleave."""

    def __bool__(self) -> bool:
        is_stopped = self.was_interrupted or stopping_doubts(self.omissions, is_gate=False)
        return self.verdict is InterleavingVerdict.NOTHING_FOUND and not is_stopped

    @property
    def was_interrupted(self) -> bool:
        """True if an interrupt has ended the search."""
        return Limit.INTERRUPT in map(kind_of, self.hindrances)

    @property
    def verdict(self) -> InterleavingVerdict:
        """`failed`, `nothing found` or `not scheduled`."""
        if self.failure:
            return InterleavingVerdict.FAILED
        if self.obstacle:
            return InterleavingVerdict.NOT_SCHEDULED
        return InterleavingVerdict.NOTHING_FOUND

    @property
    def notes(self) -> tuple[str, ...]:
        """The omissions in words."""
        return sentences(self.omissions)

    @property
    def hindrances(self) -> tuple[str, ...]:
        """The reasons why a failure may have been seen, but not reported."""
        hindering = merged(x for x in self.omissions if x.variant in _HINDERING)
        found = tuple(map(_reason, hindering))
        if self.obstacle is None:
            return found
        is_late = self.obstacle.kind is AbortKind.OUT_OF_TIME
        return Stop(self.obstacle.text) if is_late else self.obstacle.text, *found

    @property
    def is_doubtful(self) -> bool:
        """True if nothing was searched, a failure did not repeat, or a fault's task never ran."""
        return bool(self.obstacle) or any(omission.kind in _FAILING for omission in self.omissions)

    @property
    def ending(self) -> AbortReason | None:
        """The failure or the obstacle."""
        return self.failure.ending if self.failure else self.obstacle

    @property
    def reason(self) -> str:
        """The reason for the verdict, in one line."""
        if self.ending is not None:
            return self.ending.text
        if self.different == 1 < self.schedules:
            return f"the same schedule in all {self.schedules:,} runs, {self.seconds:.1f} s"
        different = counted(self.different, "different schedule")
        return f"{different} in {counted(self.schedules, 'run')}, {self.seconds:.1f} s"

    @property
    def advice(self) -> str:
        """The sentence for a failure that needs a loss of power; else empty."""
        if self.failure is None or not self.failure.schedule.loses_power:
            return ""
        names = crashing_functions(self.failure.schedule.faults)
        kills = ", ".join(f"kill={name}" for name in names)
        text = "this run needs a loss of power; if only the process can die, write"
        replaced = f"crash= and {ZEROS}" if ZEROS in self.failure.schedule.faults else "crash="
        return f"{text} {kills} instead of {replaced}" if names else ""

    def details(self) -> Iterator[str]:
        """The rest of a message, or the tasks that wait."""
        ending = self.ending
        details = ending.details if ending else ()
        prefix = "" if ending and ending.kind is AbortKind.RAISED else "waiting: "
        yield from (f"  {prefix}{detail}" for detail in details[:13])
        if details[13:]:
            yield f"  and {len(details) - 13:,} more"

    def course(self, width: int = 100, *, whole: bool = False) -> Iterator[str]:
        """The delays of the failure, and its table."""
        if self.failure is not None and not self.failure.told:
            yield "the failure needs no delay and no fault"
        yield from self.timeline(width, whole=whole)
        if self.statements:
            yield ""
            yield from statement_lines(self.statements, width, whole=whole)

    @property
    def statements(self) -> tuple[StatementRow, ...]:
        """The statements that the failing run has sent to its servers."""
        return self.failure.statements if self.failure else ()

    @property
    def needs_lines(self) -> bool:
        """False if the statements tell all that the table of lines would."""
        actors = {row.actor for row in self.statements if not row.is_main}
        has_event = any(row.event is not StatementEvent.ANSWERED for row in self.statements)
        has_other_waits = self.failure is not None and self.failure.has_other_waits
        return has_other_waits or not (len(actors) > 1 or has_event)

    def timeline(
        self, width: int = sys.maxsize, *, said: str = "", whole: bool = False
    ) -> Iterator[str]:
        """The delays and faults of the failure that have not been `said`, and its lines."""
        if (failure := self.failure) is not None:
            told = [line for line in failure.told if line not in said]
            if told:
                yield "the failure needs only this"
            yield from (f"  {line}" for line in told[:20])
            if told[20:]:
                yield f"  and {len(told) - 20:,} more"
            if self.advice:
                yield self.advice
            if failure.rows and (whole or self.needs_lines):
                yield from ("", *table_lines(failure.rows, width))

    def lines(self, width: int = 100, *, whole: bool = False) -> Iterator[str]:
        """The result as text, after the verdict, its reason and the doubts."""
        yield from self.details()
        yield from self.course(width, whole=whole)
        is_clean = self.verdict is InterleavingVerdict.NOTHING_FOUND
        if self.failure is not None and self.schedules:
            yield f"\nfound in run {self.schedules:,}, shrunk and run twice; {self.seconds:.1f} s"
        elif is_clean and self.max_delay:
            faults = ", ".join(f"{kind} {count:,} times" for kind, count in self.faults.items())
            yield f"delays of up to {duration(self.max_delay)} a run; {faults or 'no faults'}"
        if is_clean and self.coverage is not None:
            yield str(self.coverage)

    def save(self, path: Path, program: str) -> str:
        """Write the failing schedule to a file. Return the reason if that fails."""
        assert self.saved is not None
        reason = without_passwords(self.reason)
        about = {"program": program, "failure": reason, **self.saved.document()}
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            write_output(path, json.dumps(about, indent=2) + "\n", forms.SCHEDULE)
        except OSError as error:
            return f"the schedule was not saved in {path.parent}: {error.strerror}"
        return ""

    def __str__(self) -> str:
        doubts = doubt_lines(self.omissions)
        limits = limit_lines(self.omissions)
        return "\n".join((f"{self.verdict}: {self.reason}", *doubts, *self.lines(), *limits))

    def document(self) -> dict[str, Any]:
        """The JSON object.

        `"preemptions": 2` says that every order of the threads with up to two preemptions was
        tried, or one that differs only in work on unrelated data. `complete` needs `--lines`, a
        `--library` for each that ran beside another thread, and no sampled times or random values.
        `shared_process` says that runs shared a process, where a global or a cache can hide a race.
        `statements` has the first and the last 500 rows of `traces/statements.py`.
        """
        failure = self.failure
        ending = self.ending
        return {
            "verdict": self.verdict.value,
            "reason": self.reason,
            "kind": ending and ending.kind.value,
            "details": list(ending.details) if ending else [],
            "decisions": list(failure.told) if failure else [],
            "advice": self.advice,
            "table": [row._asdict() for row in failure.rows] if failure else [],
            "statements": statements_json(self.statements),
            "schedules": self.schedules,
            "different_schedules": self.different,
            "seconds": self.seconds,
            "max_delay": self.max_delay,
            "faults": dict(self.faults),
            "preemptions": self.coverage and self.coverage.preemptions,
            "complete": bool(self.coverage and self.coverage.is_complete),
            "shared_process": bool(self.coverage and self.coverage.shares_process),
            "notes": list(self.notes),
        }
