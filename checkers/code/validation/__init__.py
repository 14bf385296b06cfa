"""From code to spec: the log of a running implementation is the log of a run of the spec, or not.

`read_log` reads lines, `validate` looks for the run. `docs/validation.md` has the format of a log.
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
