"""Checks the options of a search."""

from __future__ import annotations

import math
from collections.abc import Sequence

from quorate.harness.event_loop.schedule import (
    CANCEL,
    DEATHS,
    FAULTS,
    LOST_ANSWER,
    PARTITION,
    ZEROS,
    crashing_functions,
)
from quorate.support.errors import UsageError


def require_options(faults: Sequence[str], **numbers: float | None) -> None:
    """Raise UsageError for a wrong fault, or a number that is not above 0."""
    for name, value in numbers.items():
        if value is not None and not (isinstance(value, int | float) and 0 < value < math.inf):
            raise UsageError(f"{name} is {value!r}; it has to be a number above 0")
    for fault in faults:
        kind, equals, function = str(fault).partition("=")
        if kind not in FAULTS:
            raise UsageError(f"unknown fault {kind!r}; allowed: {', '.join(FAULTS)}")
        if equals and kind not in (CANCEL, PARTITION, LOST_ANSWER, *DEATHS):
            raise UsageError(f"the fault {kind} takes no function")
        if (equals or kind in DEATHS) and not all(map(str.isidentifier, function.split("."))):
            plain = ", or a plain one" if kind in (LOST_ANSWER, *DEATHS) else ""
            raise UsageError(
                f"write {kind}=FUNCTION, with an async function that runs as a task{plain}"
            )
    if ZEROS in faults and not crashing_functions(faults):
        raise UsageError(f"the fault {ZEROS} needs a loss of power: add crash=FUNCTION")
