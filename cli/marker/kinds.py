"""The kinds of tests: by their function, and by what a search has found in them."""

from __future__ import annotations

import inspect

import pytest

FINDING = "quorate_finding"
"""The attribute of a report with one of the `KINDS`, the reason, and the number of runs."""
RACE, SHORT_DELAYS, UNDELAYED, UNSCHEDULED, NOTHING = KINDS = (
    "races",
    "tests that assume short delays",
    "tests that fail without any delay",
    "tests that could not be scheduled",
    "tests in which nothing was found",
)


def is_async(item: pytest.Item) -> bool:
    """True for an `async def`, whatever has wrapped it."""
    if not isinstance(item, pytest.Function):
        return False
    function = getattr(getattr(item.obj, "hypothesis", None), "inner_test", item.obj)
    return any(map(inspect.iscoroutinefunction, (function, inspect.unwrap(function))))
