"""The evidence of checks, conformance tests and replays, without values of the user's classes.

A summary can pass from one process to another, or into the cache. Its traces are files.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, Self

from quorate.checkers.result import CheckResult, Violation
from quorate.support.omissions import Omission, OmissionKind, limits_among
from quorate.support.plurals import counted
from quorate.support.results import Status, VerdictEnum
from quorate.traces.itf.untyped import as_trace
from quorate.traces.statements import StatementRow
from quorate.traces.trace import Outcome, Setting, Trace

if TYPE_CHECKING:
    from quorate.checkers.code.conformance import Conformance, ConformanceVerdict
    from quorate.checkers.code.interleaving import Interleaving
    from quorate.checkers.code.nodes.results import FailureKind, NodeResult
    from quorate.harness.adapter import Control
    from quorate.harness.flaw_findings import FlawEvidence
    from quorate.traces.claims.explanation import Explanation
    from quorate.traces.itf.document import ItfDocument


@dataclass(frozen=True)
class RunInputs:
    """The model and settings of a run, and the command that repeats it."""

    model: str
    instance: str | None = None
    parameters: Mapping[str, Setting] = field(default_factory=dict)
    flaws: tuple[str, ...] = ()
    workers: int = 1
    command: str | None = None


@dataclass(frozen=True)
class ViolationSummary:
    """A violation with the `length` in states, the `loop` and the file of its trace.

    `why` are the lines about the values that make the claim false. `alias` has, for each state,
    the fields of a module's `ALIAS` that change there.
    """

    property: str
    kind: str
    length: int | None
    loop: int | None
    trace: str | None
    message: str
    why: tuple[str, ...] = ()
    alias: tuple[tuple[str, ...], ...] = ()

    @classmethod
    def of(cls, violation: Violation, saved: Mapping[str, Path], why: tuple[str, ...] = ()) -> Self:
        """Summarise a violation; `saved` has the files of traces by property."""
        trace = violation.trace
        path = saved.get(violation.property)
        length, loop = (None, None) if trace is None else (len(trace), trace.loop)
        file = None if path is None else str(path)
        return cls(
            property=violation.property,
            kind=violation.kind,
            length=length,
            loop=loop,
            trace=file,
            message=violation.message,
            why=why,
        )


@dataclass(frozen=True)
class CheckSummary:
    """A check. `omissions` are those of the engine's `result` and those of the settings."""

    inputs: RunInputs
    result: CheckResult
    omissions: tuple[Omission, ...]
    violations: tuple[ViolationSummary, ...] = ()
    unproved: tuple[ViolationSummary, ...] = ()

    @classmethod
    def unanswered(cls, inputs: RunInputs, engine: str, reason: str) -> Self:
        """A check that ended without a verdict."""
        result = CheckResult.unanswered(engine, reason)
        return cls(inputs, result, (OmissionKind.STOPPED.of("everything", reason),))

    def saved_in(self, traces: Mapping[str, Path]) -> Self:
        """Return the summary with other files for its counterexamples, or with none."""
        files = {name: str(path) for name, path in traces.items()}
        moved = (
            replace(violation, trace=files.get(violation.property)) for violation in self.violations
        )
        return replace(self, violations=tuple(moved))


@dataclass(frozen=True)
class DivergenceSummary:
    """`count` divergences of one kind, with the first of them and the file of its trace."""

    action: str | None
    outcome: Outcome
    beyond: bool
    fields: tuple[str, ...]
    count: int
    step: str | None
    reason: str
    diff: tuple[str, ...]
    length: int
    trace: str | None
    replay: str | None
    happened: str
    """The reason, without the work that was still running."""


@dataclass(frozen=True)
class ConformanceSummary:
    """A conformance test. Its verdict and divergences are here, and no longer in `result`."""

    inputs: RunInputs
    against: str
    verdict: ConformanceVerdict
    result: Conformance
    omissions: tuple[Omission, ...]
    divergences: int
    groups: tuple[DivergenceSummary, ...]
    about_the_spec: tuple[str, ...]
    seconds: float = 0.0
    """The time of the whole campaign."""
    race: Interleaving | None = None
    """The search that has found a divergence inside steps, if that has a timeline."""


@dataclass(frozen=True)
class ReplaySummary:
    """The replay of one trace. See `ReplayResult`; `lifted` is the run of a refining spec."""

    trace: str
    model: str
    parameters: Mapping[str, Setting]
    flaws: tuple[str, ...]
    property: str | None
    length: int
    loop: int | None
    against: str | None
    outcome: Outcome
    expected: Outcome
    as_expected: bool
    on: str
    step: int
    label: str | None
    reason: str
    steps: int
    diff: tuple[str, ...]
    why_not: tuple[str, ...]
    control: Control | None
    notes: tuple[str, ...]
    lifted: Mapping[str, Any] | None
    omissions: tuple[Omission, ...]
    evidence: FlawEvidence | None = None
    statements: tuple[StatementRow, ...] = ()


class NodeVerdict(VerdictEnum):
    """The verdict on free nodes."""

    PASSED = "passed", Status.HOLDS
    VIOLATED = "violated", Status.VIOLATED
    INCONCLUSIVE = "inconclusive", Status.INCONCLUSIVE


@dataclass(frozen=True)
class NodeFailureSummary:
    """A failed run of free nodes. `why` has the values that its claim reads, if it breaks one.

    The `document` is saved at `path`, and the command `replay` repeats it.
    """

    kind: FailureKind
    name: str
    headline: str
    details: tuple[str, ...]
    why: Explanation | None
    found_in_run: int
    steered_by: str
    repeats: bool
    document: ItfDocument = field(repr=False)
    path: Path | None = None
    replay: str | None = None

    @property
    def trace(self) -> Trace:
        """The events and the states, for display."""
        return as_trace(self.document)


@dataclass(frozen=True)
class NodeSummary:
    """A campaign or a replay on free nodes. Its failures are here, and no longer in `result`."""

    inputs: RunInputs
    against: str
    hosts: tuple[str, ...]
    verdict: NodeVerdict
    reason: str
    tried: str
    result: NodeResult
    failures: tuple[NodeFailureSummary, ...]
    omissions: tuple[Omission, ...]
    sizes: tuple[int, ...] = ()
    """The sizes of all clusters that have run. `hosts` are those of one of them."""
    claim_texts: Mapping[str, str] = field(default_factory=dict)
    """The sentences that explain the claims that were judged."""

    @property
    def seconds(self) -> float:
        """The time of the whole test."""
        return self.result.seconds

    def claims_judged(self, *, brief: bool) -> str:
        """The line that names the claims which were judged, or counts them."""
        names = self.result.coverage.judged
        told = counted(len(names), "claim") if brief else ", ".join(names)
        return f"judged: {told or 'no claim'}"

    @property
    def remarks(self) -> tuple[str, ...]:
        """The lines on what was judged, and on the limits."""
        return self.claims_judged(brief=False), self.not_checked

    @property
    def brief_remarks(self) -> tuple[str, ...]:
        """Like `remarks`, with the number of the claims in place of their names."""
        return self.claims_judged(brief=True), self.not_checked

    @property
    def not_checked(self) -> str:
        """The line on the limits."""
        return f"not checked: {'; '.join(map(str, limits_among(self.omissions)))}"

    @property
    def happened(self) -> list[str]:
        """The kinds of events and faults with their numbers, the most frequent first."""
        return [f"{count:,} {what}" for what, count in self.result.happened.most_common()]

    def explanation(self) -> Iterator[str]:
        """The details and values of the first failure, and a line for each other."""
        for first in self.failures[:1]:
            yield from first.details
            yield from first.why.lines() if first.why else ()
        for other in self.failures[1:]:
            yield f"also: {other.headline}"


def counted_nodes(sizes: tuple[int, ...]) -> str:
    """The sizes of some clusters, such as "2 to 5 nodes"."""
    largest = counted(max(sizes, default=0), "node")
    return f"{min(sizes)} to {largest}" if len(sizes) > 1 else largest


class FlawVerdict(VerdictEnum):
    """The verdict on code that was tried on a counterexample.

    MISTAKEN code has the mistake, and code that DIFFERS leaves a run that the correct spec allows.
    DOUBTED code is not cleared, but that is only a doubt.
    """

    CORRECT = "correct", Status.HOLDS
    DOUBTED = "doubted", Status.HOLDS
    MISTAKEN = "mistaken", Status.VIOLATED
    DIFFERS = "differs", Status.VIOLATED
    INCONCLUSIVE = "inconclusive", Status.INCONCLUSIVE


@dataclass(frozen=True)
class ReplayPair:
    """A counterexample replayed on code with its flaws switched on, and without."""

    command: str
    seconds: float
    with_flaws: ReplaySummary
    without_flaws: ReplaySummary
    fails_without_flaws: bool

    @property
    def omissions(self) -> tuple[Omission, ...]:
        """The doubts of both replays."""
        return tuple(dict.fromkeys((*self.without_flaws.omissions, *self.with_flaws.omissions)))
