"""The answer to the question whether code has the mistake of a counterexample."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import Enum
from typing import TYPE_CHECKING

from quorate.language.values.labels import Label
from quorate.traces.differences import FieldDiff
from quorate.traces.partial_states import Named

if TYPE_CHECKING:  # Every command loads this module, and few need the rules.
    from .lockstep.derived import ShownStep


class FlawEvidence(Enum):
    """The behaviour of the code where the adapter tells the designs apart.

    Its value is the `evidence` in the JSON of a replay.

    - FLAWED: the code does what the flaw does, so it has the mistake.
    - CORRECT: it does what the correct design does, and passes the rest of the trace.
    - NEITHER: it does a third thing.
    - LEFT_EARLIER: it has left the trace before that step.
    - NOT_SHOWN: the adapter shows no such step, or has taken it without the code.
    - ASSUMED: the trace says nothing about the code, as when the flaw acts only in actions that the
      adapter `plays`, or the trace needs a step that breaks a `trusted` guard.
    """

    FLAWED = "flawed"
    CORRECT = "correct"
    NEITHER = "neither"
    LEFT_EARLIER = "left_earlier"
    NOT_SHOWN = "not_shown"
    ASSUMED = "assumed"


@dataclass(frozen=True)
class LaterDivergence:
    """The step at which code leaves the correct design, after it did right where the flaw acts.

    `shown` is the code's state after that step. The `differences` are from the correct design.
    `earlier` has the code's states before that step.
    """

    step: int
    label: Label
    shown: Named
    differences: tuple[FieldDiff, ...]
    earlier: tuple[ShownStep, ...] = field(default=(), repr=False, compare=False)


@dataclass(frozen=True)
class FlawFinding:
    """The evidence, with a `detail` that says in words where it was seen.

    `way_out` is the step by which the code has gone on where the flawed design is stuck.
    """

    evidence: FlawEvidence
    detail: str
    later: LaterDivergence | None = None
    way_out: Label | None = None

    @property
    def only_differs(self) -> bool:
        """True if the code has left the trace in a way that says nothing about the mistake."""
        return self.evidence in (FlawEvidence.NEITHER, FlawEvidence.LEFT_EARLIER)

    @property
    def is_decisive(self) -> bool:
        """True if the code was seen to have the mistake, or not to have it."""
        return self.evidence in (FlawEvidence.FLAWED, FlawEvidence.CORRECT)
