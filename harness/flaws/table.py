"""The finding for what a replay has shown in the flawed design, and a walk in the correct one."""

from __future__ import annotations

from enum import Enum, auto

from ..flaw_findings import FlawEvidence


class InReplay(Enum):
    """The code's answer to the flawed trace, at the step that counts."""

    FLAWED = auto()
    """It does what only the flawed design does."""
    AS_TOLD = auto()
    """The same, after a hidden difference. The adapter may have taken that from the spec."""
    UNCHANGED = auto()
    """It has kept the flawed design's values, but a timer may yet change them."""
    CORRECT = auto()
    """It leaves the trace in a way that the correct design explains."""
    REFUSED = auto()
    """It refuses the trace's outcome of a step that the correct design has too."""
    AFTER_HIDDEN_STEP = auto()
    """It leaves the trace, but has taken a step that only the flaw allows, with a hidden effect."""
    HIDDEN = auto()
    """No step tells the designs apart in what the adapter shows."""
    OTHER_RESULT = auto()
    """It leaves the trace only by a result, where the designs have the same state."""
    NEITHER = auto()
    """It does a third thing."""
    EARLIER = auto()
    """It leaves the trace where the designs agree."""


class InWalk(Enum):
    """The code's answer to the correct design's run along that trace."""

    MISSES = auto()
    """It does not follow that design through the step that counts."""
    RELAPSES = auto()
    """It does what the flawed design does later."""
    DIFFERS = auto()
    """It differs later, in a way that could hide the mistake."""
    PASSES = auto()
    EARLY_RESULT = auto()
    """It passes, with a result that the flawed design lacks. A later step could undo that."""
    LAST_RESULT = auto()
    """It passes, with such a result in the last step."""


_FLAWED = FlawEvidence.FLAWED
_CORRECT = FlawEvidence.CORRECT
_NEITHER = FlawEvidence.NEITHER
_EARLIER = FlawEvidence.LEFT_EARLIER
_HIDDEN = FlawEvidence.NOT_SHOWN

WITHOUT_WALK = {InReplay.FLAWED: _FLAWED, InReplay.NEITHER: _NEITHER, InReplay.EARLIER: _EARLIER}
"""The readings that no walk could change."""

# fmt: off
_ROWS = {
    #                            MISSES    RELAPSES DIFFERS   PASSES    EARLY_    LAST_RESULT
    InReplay.AS_TOLD:           (_FLAWED,  _FLAWED, _HIDDEN,  _HIDDEN,  _HIDDEN,  _CORRECT),
    InReplay.UNCHANGED:         (_FLAWED,  _FLAWED, _NEITHER, _CORRECT, _CORRECT, _CORRECT),
    InReplay.CORRECT:           (_NEITHER, _FLAWED, _NEITHER, _CORRECT, _CORRECT, _CORRECT),
    InReplay.REFUSED:           (_EARLIER, _FLAWED, _NEITHER, _CORRECT, _CORRECT, _CORRECT),
    InReplay.AFTER_HIDDEN_STEP: (_HIDDEN,  _FLAWED, _HIDDEN,  _HIDDEN,  _HIDDEN,  _CORRECT),
    InReplay.HIDDEN:            (_HIDDEN,  _FLAWED, _HIDDEN,  _HIDDEN,  _HIDDEN,  _CORRECT),
    InReplay.OTHER_RESULT:      (_EARLIER, _FLAWED, _EARLIER, _EARLIER, _HIDDEN,  _CORRECT),
}
# fmt: on


def evidence_of(replay: InReplay, walk: InWalk) -> FlawEvidence:
    """The entry of the table."""
    return WITHOUT_WALK.get(replay) or _ROWS[replay][list(InWalk).index(walk)]
