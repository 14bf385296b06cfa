"""From code to spec: the log of a running implementation is the log of a run of the spec, or not.

`read_log` reads lines, `validate` looks for the run. `docs/validation.md` has the format of a log.

The run also has to keep the spec's invariants and action properties, since a real system exceeds
the sizes that `check` has searched. One matching run that keeps them all makes the log valid. The
result is inconclusive if a limit ends the search for it, or if a claim cannot be evaluated.
Witnesses, refinements of a class and claims of progress are not checked.
"""

from __future__ import annotations

from .files import log_lines
from .log import LogEvent, read_events, read_log, survey
from .moves import ValidationLimits
from .order import EventOrder
from .reasons import EventMismatch, shown_state
from .validator import Validation, Verdict, validate

__all__ = [
    "LogEvent",
    "ValidationLimits",
    "EventOrder",
    "EventMismatch",
    "Validation",
    "Verdict",
    "log_lines",
    "read_events",
    "read_log",
    "shown_state",
    "survey",
    "validate",
]
