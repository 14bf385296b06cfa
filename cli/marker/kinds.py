"""Tells async tests from others, and names the place in a report for what a search has found."""

from __future__ import annotations

import inspect

import pytest

NOTES = "quorate_notes"
"""The attribute of a report with the limits that pytest's summary names."""
FINDING = "quorate_finding"
"""The attribute of a report with the kind of finding, the reason, and the number of runs."""


def is_async(item: pytest.Item) -> bool:
    """True for an `async def`, whatever has wrapped it."""
    if not isinstance(item, pytest.Function):
        return False
    function = getattr(getattr(item.obj, "hypothesis", None), "inner_test", item.obj)
    return any(map(inspect.iscoroutinefunction, (function, inspect.unwrap(function))))
