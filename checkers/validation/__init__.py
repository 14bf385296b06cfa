"""From code to spec: the log of a running implementation is the log of a run of the spec, or not.

`read_log` reads lines, `validate` looks for the run. `docs/validation.md` has the format of a log.
"""

from __future__ import annotations

from .log import Event, read_log
from .moves import Limits
from .order import Order
from .reasons import Reason, shown_state
from .validator import Validation, Verdict, validate

__all__ = [
    "Event",
    "Limits",
    "Order",
    "Reason",
    "Validation",
    "Verdict",
    "read_log",
    "shown_state",
    "validate",
]
