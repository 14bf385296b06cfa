"""Reads the time that CPython gets for its second opinion."""

from __future__ import annotations

import math
import os

from quorate.support.errors import UsageError
from quorate.support.suggestions import brief

SHORT_SEARCH = 5
"""The time of a short search, as a multiple of the budget."""

_WORDS: dict[object, float] = {"all": math.inf, "none": 0.0}


def confirm_seconds(given: float | str) -> float:
    """Convert a time, `all` or `none` to seconds. Raises UsageError."""
    if isinstance(given, int | float) and given >= 0:
        return float(given)
    text = str(given)
    if text in _WORDS:
        return _WORDS[text]
    try:
        seconds = float(text)
    except ValueError:
        seconds = math.nan
    if not 0 < seconds < math.inf:
        raise UsageError(f"{brief(text)!r} is not a number of seconds above 0, `all` or `none`")
    return seconds


def budget(given: float | None = None) -> float:
    """The seconds of a second opinion: as given, or as the environment says, or one."""
    if given is not None:
        return given
    try:
        return confirm_seconds(os.environ.get("QUORATE_CONFIRM") or "1")
    except UsageError as error:
        raise UsageError(f"QUORATE_CONFIRM: {error}") from None


def is_default(given: float | None) -> bool:
    """True if neither the caller nor the environment has set the time."""
    return given is None and not os.environ.get("QUORATE_CONFIRM")
