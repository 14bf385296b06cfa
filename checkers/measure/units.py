"""Durations and rates as people write them. Inside, all times are in seconds."""

from __future__ import annotations

import re

from ...language.base.failures import UsageError, abridged

YEAR = 365.25 * 86400
_SECONDS = {
    name: seconds
    for names, seconds in (
        ("ns nanosecond", 1e-9),
        ("us µs μs microsecond", 1e-6),
        ("ms millisecond", 1e-3),
        ("s sec second", 1.0),
        ("min minute", 60.0),
        ("h hr hour", 3600.0),
        ("d day", 86400.0),
        ("w week", 7 * 86400.0),
        ("month", YEAR / 12),
        ("y yr year", YEAR),
    )
    for word in names.split()
    for name in (word, *([f"{word}s"] if len(word) > 2 or word in ("hr", "yr") else []))
}
_SHOWN = ("years", "days", "h", "min", "s", "ms", "µs", "ns")
_NUMBER = r"(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:[eE][+-]?[0-9]+)?"
_DURATION = re.compile(rf"({_NUMBER})? *([^\W\d]*)")
_RATE = re.compile(rf"({_NUMBER}) *(?:/|per ) *(.*)|({_NUMBER}) *Hz")
_EXAMPLES = 'write a mean duration such as "2 min", or a rate such as "1 / 30 days"'
_EXTREME = 1e30


def duration(text: str, advice: str = 'write a duration such as "2 min"') -> float:
    """The seconds of `2 min`, or of `hour`. Raises UsageError."""
    shown = repr(abridged(text, 60))
    found = _DURATION.fullmatch(text.strip()) if len(text) < 100 else None
    if found is None or not found[0]:
        raise UsageError(f"{shown} is not understood: {advice}")
    if not found[2]:
        raise UsageError(f"{shown} has no unit: {advice}")
    if found[2] not in _SECONDS:
        units = "ns, us, ms, s, min, h, days, weeks, months, years"
        raise UsageError(f"{shown} has the unknown unit {found[2]!r} (units: {units}): {advice}")
    return _sized(float(found[1] or 1) * _SECONDS[found[2]], shown)


def rate(text: str) -> float:
    """The events a second of `1 / 30 days`, `50 Hz` or the mean duration `2 min`."""
    found = _RATE.fullmatch(text.strip()) if len(text) < 100 else None
    if found is None:
        return 1 / duration(text, _EXAMPLES)
    events = float(found[1] or found[3])
    seconds = 1.0 if found[3] else duration(found[2], _EXAMPLES)
    return _sized(events / seconds, repr(text)) if events else 0.0


def _sized(number: float, shown: str) -> float:
    if not 1 / _EXTREME <= number <= _EXTREME:
        raise UsageError(f"{shown} is out of range: allowed are 1e-30 to 1e30 seconds")
    return number


def unit_of(seconds: float) -> tuple[str, float]:
    """The unit in which a duration reads best, and its seconds."""
    name = next((one for one in _SHOWN if seconds >= _SECONDS[one] * 0.9999999), "s")
    return name, _SECONDS[name]


def duration_text(seconds: float, digits: int = 3) -> str:
    """A duration in the unit that suits it."""
    name, size = unit_of(seconds)
    number = f"{float(f'{seconds / size:.{digits}g}'):.{max(digits, 6)}g}"
    return f"{number} {name.removesuffix('s') if number == '1' and len(name) > 3 else name}"
