"""A schedule: the delays and faults by which a run departs from the plain order."""

from __future__ import annotations

import math
import time
from collections.abc import Iterable
from dataclasses import asdict, dataclass, field
from typing import Any, Self

LATE = "late"
STALL = "stall"
SWITCH = "switch"
FAULTS = "cancel", "reset", "partition", "crash", "kill", "loss", "lost-answer", "zeros"
CANCEL, RESET, PARTITION, CRASH, KILL, LOSS, LOST_ANSWER, ZEROS = FAULTS
DEATHS = CRASH, KILL
"""The faults by which a host dies. Only in a crash does its disk FORGET anything."""
FORGET = "forget"
DISK_LOSSES = FORGET, ZEROS
"""The ways to lose an unsynced change. With ZEROS, a file keeps the size that a write gave it."""
RULES = 5
"""The version of the rules for a run. Points are numbered, so a schedule keeps its own rules.

In version 1, native calls and the callbacks of futures are no points, and any call wakes a loop.
A host does not die at commits to SQLite, and loses only what its own call has changed.
Up to version 2, a request to PostgreSQL in autocommit has a separate commit only if it also reads,
and the last statement of a pipeline has none. A crash or a reset just before that commit rolls the
statement back.
Up to version 3, the jobs that a host has in pools outlive it, unless an adapter has declared it.
Up to version 4, the job of a declared host outlives it until its wait ends.
"""


@dataclass(frozen=True)
class ScheduleDecision:
    """One delay or fault.

    1. `at` names an event, or a turn of the loop by the last event before it. An event is named by
       its task or connection and a count, so the name survives changes elsewhere in the run.
    2. A LATE event completes `seconds` and then `turns` later. In a STALL the loop loses `seconds`.
    3. A fault strikes `target`. A partition or a crash lasts `seconds`.
    4. At a point of a thread, LATE holds that thread up, and a SWITCH lets `target` run.
    """

    at: str
    kind: str
    seconds: float = 0.0
    turns: int = 0
    target: str = ""
    kept: int = 0
    """The bytes that are left of an unsynced change which a crash makes the disk FORGET."""


@dataclass(frozen=True)
class Schedule:
    """All that decides a run. Without decisions, everything completes as early as it can.

    `seed` is for `random`. `wall` and `monotonic` are the clocks at the start; a `wall` of 0 is
    the real time. `faults` are those that were asked for, as `KIND` or `KIND=FUNCTION`; they say
    which tasks are hosts. With `lines`, every line of the program is a point at which threads can
    change, and the lines of `libraries` count as the program's. If it is `stepwise`, threads take
    turns by switches instead of delays. With `fresh_values`, each run draws other random values.
    """

    decisions: tuple[ScheduleDecision, ...] = ()
    seed: int = 0
    faults: tuple[str, ...] = ()
    wall: int = field(default_factory=lambda: math.ceil(time.time()))
    monotonic: int = field(default_factory=lambda: math.ceil(time.monotonic()))
    lines: bool = False
    stepwise: bool = False
    libraries: tuple[str, ...] = ()
    rules: int = RULES
    fresh_values: bool = False

    @classmethod
    def fixed(cls, seed: int = 0) -> Self:
        """A schedule that is alike on every machine. Only the date is real, like a database's."""
        return cls(seed=seed, wall=0, monotonic=100_000_000)

    @property
    def delay(self) -> float:
        """The seconds of all decisions together."""
        return sum(decision.seconds for decision in self.decisions)

    @property
    def size(self) -> int:
        """The number of decisions. A crash counts as one with its first loss."""
        return len(self.decisions) - self.loses_power

    @property
    def loses_power(self) -> bool:
        """True if a crash loses an unsynced change, as no killed process does."""
        return any(decision.kind in DISK_LOSSES for decision in self.decisions)

    def document(self) -> dict[str, Any]:
        """The schedule as JSON."""
        decisions = [
            {k: v for k, v in asdict(decision).items() if v} for decision in self.decisions
        ]
        fields = {k: v for k, v in asdict(self).items() if v is not False}
        fields["libraries"] = list(self.libraries)
        return {**fields, "faults": list(self.faults), "decisions": decisions}

    @classmethod
    def read(cls, document: Any) -> Self:
        """The inverse of `document`. Raises ValueError."""
        try:
            decisions = tuple(ScheduleDecision(**entry) for entry in document["decisions"])
            fields = {"rules": 1, **document, "decisions": decisions}
            fields["faults"] = tuple(document["faults"])
            fields["libraries"] = tuple(document.get("libraries", ()))
            made = cls(**fields)
        except (KeyError, TypeError) as error:
            raise ValueError(f"a field is missing or unknown ({error})") from None
        texts = [
            *made.faults,
            *made.libraries,
            *(text for decision in decisions for text in (decision.at, decision.target)),
        ]
        whole = [made.seed, made.wall, made.monotonic, *(decision.turns for decision in decisions)]
        whole += [decision.kept for decision in decisions]
        if not all(type(text) is str for text in texts):
            raise ValueError("`at`, `target`, `libraries` and `faults` must be strings")
        if type(made.rules) is not int or not 1 <= made.rules <= RULES:
            raise ValueError(f"its `rules` are {made.rules!r}; known are 1 to {RULES}")
        if not all(type(number) is int and 0 <= number < 1 << 63 for number in whole):
            raise ValueError("`seed`, the clocks, `turns` and `kept` must be whole numbers from 0")
        if not (type(made.lines) is type(made.stepwise) is bool):
            raise ValueError("`lines` and `stepwise` must be true or false")
        if type(made.fresh_values) is not bool:
            raise ValueError("`fresh_values` must be true or false")
        for decision in decisions:
            if decision.kind not in (LATE, STALL, SWITCH, FORGET, *FAULTS):
                raise ValueError(f"unknown kind of decision {decision.kind!r}")
            if type(decision.seconds) not in (int, float) or not 0 <= decision.seconds < 1e9:
                raise ValueError(f"{decision.seconds!r} is not a number of seconds")
        return made


def mortal_functions(faults: Iterable[str]) -> list[str]:
    """The names of the functions whose hosts can die."""
    return [name for kind, _, name in (fault.partition("=") for fault in faults) if kind in DEATHS]


def crashing_functions(faults: Iterable[str]) -> list[str]:
    """The names of the functions whose hosts can lose their power."""
    return [name for kind, _, name in (fault.partition("=") for fault in faults) if kind == CRASH]


def duration(seconds: float) -> str:
    """A time for people."""
    if seconds > 10 * 86_400:
        return f"{seconds / 86_400:,.0f} days"
    return f"{seconds * 1000:.3g} ms" if seconds < 0.9995 else f"{float(f'{seconds:.4g}'):,g} s"
