"""What an engine answers: a verdict, what it rests on, and what it does not say."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from enum import Enum
from typing import Self

from ..traces.trace import Trace


class Verdict(Enum):
    """The answer of a run.

    HOLDS: all that was asked, as far as `covered` says: it may be nothing. VIOLATED: a finding,
    most with a trace. INCONCLUSIVE: a limit was reached, `reason` says which, or random runs found
    nothing. ERROR: the spec left one of its bounds.
    """

    HOLDS = "holds"
    VIOLATED = "violated"
    INCONCLUSIVE = "inconclusive"
    ERROR = "error"


class PropertyVerdict(Enum):
    """The answer about one property; REACHED and UNREACHED are for witnesses."""

    HOLDS = "holds"
    VIOLATED = "violated"
    REACHED = "reached"
    UNREACHED = "unreached"
    INCONCLUSIVE = "inconclusive"


@dataclass(frozen=True)
class Violation:
    """A finding about a property.

    `kind` is `always`, `step`, `refinement`, `always_possible`, `deadlock`, `bounds` (a value
    outside its bound, an expression without a value) or `sometimes` (a witness that no reachable
    state is: the only kind without a trace, but for a start that fails). What is not proved, and
    no violation either, is of the kind `inductive`: see `CheckResult.unproved`.
    """

    property: str
    kind: str
    trace: Trace | None
    message: str


@dataclass(frozen=True)
class Query:
    """A question to a solver: what for, its answer (`sat`, `unsat`, `unknown`), and how long."""

    purpose: str
    answer: str
    seconds: float


@dataclass(frozen=True)
class Obligation:
    """A part of a proof: that a conjunct of a property is true at the start, or kept by an action.

    `action` is empty for the start, `place` the conjunct's `file:line`, `conjunct` its text.
    `answer` is `proved`, `failed` or `unknown`.
    """

    property: str
    conjunct: str
    place: str
    action: str
    answer: str


@dataclass(frozen=True)
class OtherSize:
    """An instance that was explored because a proof speaks of it too.

    `cut` says why not all of its states were looked at; it is empty where they were.
    """

    parameters: Mapping[str, int]
    distinct_states: int
    cut: str = ""


INTERRUPTED = "interrupted"
"""The reason of a run that somebody stopped."""


@dataclass(frozen=True)
class Reach:
    """How far an engine got that draws runs, and does not look at every state.

    `states` are abstract ones, in which numbers of things stand for the things; `latest` is the run
    that found the last of them. `branches` are the arms of conditions in actions; `missed` names
    those that no step took. `warnings` says what of all this is poor.
    """

    runs: int
    steps: int
    states: int
    latest: int
    branches: int
    missed: tuple[str, ...]
    warnings: tuple[str, ...] = ()


WITNESSES_REACHED = "a run to each witness was found"
"""What it means, of an engine that draws runs, that something holds."""

NOT_ASKED_FOR = "properties not asked for: "
"""How the note begins that names what an engine was not told to look at."""

EVERY_STATE = "every reachable state was checked"
"""What it means, of an engine that visits states, that something holds."""

NOTHING_CLAIMED = "nothing was claimed"
"""How `covered` begins where no property was judged."""

NO_START = "there is no initial state"
"""The reason of a run that had nothing to begin with: anything holds of no state."""

BEYOND_CONSTRAINT = "what follows states outside the constraint"
"""The note about a state constraint that cut a search, or may have."""


@dataclass(frozen=True)
class CheckResult:
    """The outcome of a run.

    1. `distinct_states`, `generated_states` and `depth` are counted as TLC does; None where the
       engine counts no states. `levels` has the distinct states of each depth, the first being 1.
    2. `seconds` is the search alone; `engine_bytes` is what the engine's own data took at its
       peak, `peak_memory_bytes` the whole process.
    3. `properties` has every property that was asked for; where the search stopped at a finding,
       those not yet decided are inconclusive.
    4. `witnesses` has the length in states of a shortest run to each witness that was reached.
    5. `covered` says what a verdict of holds rests on. `queries` are those to a solver, in order.
    6. `events` are those that were simulated, where the engine does that.
    7. `obligations` are what a proof consists of; `unproved` has a step for each property whose
       proof failed, out of a state that need not be reachable (a counterexample to induction).
       `assumptions` says what a proof takes for granted, and how it was found; `any_value` names
       the parameters of whose values it speaks, all of them, and `other_sizes` has instances with
       other values that were explored, and break nothing.
    8. `reach` is there where runs were drawn.
    9. `unreduced` says why nodes were not taken for interchangeable, though symmetry was asked for.
    10. `left_out` counts the steps beyond bounds of the model (`within`), by what lies there, where
        an engine counts them.
    """

    engine: str
    verdict: Verdict
    reason: str
    depth: int
    seconds: float
    peak_memory_bytes: int
    properties: Mapping[str, PropertyVerdict]
    violations: tuple[Violation, ...]
    distinct_states: int | None = None
    generated_states: int | None = None
    levels: tuple[int, ...] = ()
    engine_bytes: int = 0
    coverage: Mapping[str, int] = field(default_factory=dict)
    not_checked: tuple[str, ...] = ()
    witnesses: Mapping[str, int] = field(default_factory=dict)
    witness_traces: Mapping[str, Trace] = field(default_factory=dict)
    covered: str = EVERY_STATE
    assumptions: tuple[str, ...] = ()
    any_value: tuple[str, ...] = ()
    queries: tuple[Query, ...] = ()
    events: int | None = None
    obligations: tuple[Obligation, ...] = ()
    unproved: tuple[Violation, ...] = ()
    reach: Reach | None = None
    other_sizes: tuple[OtherSize, ...] = ()
    unreduced: tuple[str, ...] = ()
    left_out: Mapping[str, int] = field(default_factory=dict)

    def ended(self) -> Self:
        """The same; raises KeyboardInterrupt where somebody stopped the run."""
        if self.reason.startswith(INTERRUPTED):
            raise KeyboardInterrupt
        return self


def of_random_runs(answers: Iterable[PropertyVerdict], reason: str) -> tuple[Verdict, str]:
    """The verdict of random runs that violate nothing, and its reason.

    A witness that was reached is a fact, so it holds if all `answers` are that. Anything else may
    be violated in a run that nobody took: the answer is INCONCLUSIVE for `reason`.
    """
    found = tuple(answers)
    if found and all(answer is PropertyVerdict.REACHED for answer in found):
        return Verdict.HOLDS, ""
    if not found and reason != NO_START:
        reason = f"{reason}; {NOTHING_CLAIMED}"
    return Verdict.INCONCLUSIVE, reason
