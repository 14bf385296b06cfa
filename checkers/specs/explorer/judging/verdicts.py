"""The verdicts of a check, as they become known."""

from __future__ import annotations

from dataclasses import dataclass, field

from quorate.checkers.result import PropertyVerdict, Violation
from quorate.traces.trace import Trace


@dataclass
class PropertyVerdicts:
    """The verdict of each property that has one, with its evidence."""

    properties: dict[str, PropertyVerdict] = field(default_factory=dict)
    violations: list[Violation] = field(default_factory=list)
    witness_lengths: dict[str, int] = field(default_factory=dict)
    witness_traces: dict[str, Trace] = field(default_factory=dict)
    open: dict[str, str] = field(default_factory=dict)  # why a property was not decided
    empty: dict[str, str] = field(default_factory=dict)  # claims that hold, but never apply
    fair_runs: dict[str, bool] = field(default_factory=dict)
    unrefuted: list[str] = field(default_factory=list)
    unconfirmed: list[Violation] = field(default_factory=list)

    def violated(self, trace: Trace) -> None:
        """Record that a trace violates its property."""
        meta = trace.meta
        self.properties[meta.property] = PropertyVerdict.VIOLATED
        self.add(Violation(meta.property, meta.property_kind, trace, trace.claim))

    def add(self, violation: Violation) -> None:
        """Two findings may show the same in renamed states: that is one violation."""
        known = {(one.property, one.message) for one in self.violations}
        if (violation.property, violation.message) not in known:
            self.violations.append(violation)

    def holds_if(self, name: str, complete: bool) -> None:
        """Record that no violation was found, which decides only if the search was complete."""
        verdict = PropertyVerdict.HOLDS if complete else PropertyVerdict.INCONCLUSIVE
        self.properties[name] = verdict
