"""The answer to the question whether code has the mistake of a counterexample."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum


class FlawEvidence(Enum):
    """The behaviour of the code at the first step at which the adapter tells the designs apart."""

    FLAWED = "flawed"
    CORRECT = "correct"
    NEITHER = "neither"
    LEFT_EARLIER = "left_earlier"
    NOT_SHOWN = "not_shown"


@dataclass(frozen=True)
class FlawFinding:
    """The evidence, with a `detail` that says in words where it was seen."""

    evidence: FlawEvidence
    detail: str

    @property
    def only_differs(self) -> bool:
        """True if the code has left the trace in a way that says nothing about the mistake."""
        return self.evidence in (FlawEvidence.NEITHER, FlawEvidence.LEFT_EARLIER)

    @property
    def is_decisive(self) -> bool:
        """True if the code was seen to have the mistake, or not to have it."""
        return self.evidence in (FlawEvidence.FLAWED, FlawEvidence.CORRECT)
