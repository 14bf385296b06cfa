"""Durations, rates and probabilities as people write them. Inside, all times are in seconds."""

from __future__ import annotations

import re

from quorate.support.errors import UsageError, abridged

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
_PARTS = re.compile(rf"(?<=[^\W\d])(?<![0-9.][eE]) ?(?={_NUMBER})")
PER = r"(?:/|(?:per|an?|in|every) )"
"""A pattern for the word between a number of events and their time."""
_RATE = re.compile(rf"({_NUMBER}) *(%|times|) *(?:{PER} *(.*)|(Hz|FITs?))")
_COUNTS = {"once": "1", "twice": "2", "every": "1 every"}
_FREQUENCIES = {"Hz": 1.0, "FIT": 1e9 * 3600}  # the seconds in which the events are counted
_FRACTION = re.compile(r"([1-9])( ?/ ?)([2-9]|10) ?([^\W\d]+)")
_EXAMPLES = 'write a mean duration such as "2 min", or a rate such as "1 / 30 days"'
_EXTREME = 1e30


def duration(text: str, advice: str = 'write a duration such as "2 min"') -> float:
    """The seconds of `2 min`, `1 h 30 min` or `hour`. Raises UsageError."""
    text = " ".join(text.split())
    if len(text) < 100 and re.match(_NUMBER, text) and len(parts := _PARTS.split(text)) > 1:
        return sum(duration(one, advice) for one in parts)
    shown = repr(abridged(text, 60))
    found = _DURATION.fullmatch(text.strip()) if len(text) < 100 else None
    if found is None or not found[0]:
        raise UsageError(f"{shown} is not understood: {advice}")
    if not found[2]:
        raise UsageError(f"{shown} has no unit: {advice}")
    unit = found[2].lower() if len(found[2]) > 2 else found[2]  # `Ms` is no millisecond
    if unit not in _SECONDS:
        units = "ns, us, ms, s, min, h, days, weeks, months, years"
        raise UsageError(f"{shown} has the unknown unit {found[2]!r} (units: {units}): {advice}")
    return _sized(float(found[1] or 1) * _SECONDS[unit], shown)


def rate(text: str) -> float:
    """The events a second of `1 / 30 days`, `2% / year`, `50 Hz` or the mean duration `2 min`."""
    text = re.sub(r"^\w+", lambda word: _COUNTS.get(word[0], word[0]), " ".join(text.split()))
    found = _RATE.fullmatch(text) if len(text) < 100 else None
    if found is None:
        return 1 / duration(text, _EXAMPLES)
    events = float(found[1]) / (100 if found[2] == "%" else 1)
    seconds = _FREQUENCIES[found[4][:3]] if found[4] else duration(found[3], _EXAMPLES)
    _require_no_fraction(text)
    return _sized(events / seconds, repr(text)) if events else 0.0


def _require_no_fraction(text: str) -> None:
    """Raise UsageError for a rate that also reads as an everyday fraction of a unit."""
    if found := _FRACTION.fullmatch(text):
        above, slash, below, unit = found.groups()
        is_word = len(unit.removesuffix("s")) > 2 and unit not in ("min", "sec")
        is_plural = is_word and unit.endswith("s")
        if (slash == "/" and (int(below) <= 4 or not is_plural)) or (is_word and not is_plural):
            part = duration_text(int(above) / int(below) * duration(unit), 6)
            whole = duration_text(int(below) * duration(unit), 6)
            either = f'"{part}" for the duration, or "{above} per {whole}" for the rate'
            raise UsageError(f"{text!r} is ambiguous: write {either}")


def rate_text(events: float) -> str:
    """Events a second, as their mean duration and as a number in a unit of time."""
    if not events:
        return "never"
    units = ("second", "minute", "hour", "day")
    unit = next((one for one in units if events * _SECONDS[one] >= 0.9999999), "year")
    often = f"{float(f'{events * _SECONDS[unit]:.4g}'):g} per {unit}"
    return f"after {duration_text(1 / events, 4)} on average ({often})"


def is_time_word(word: str) -> bool:
    """True if a rate or a duration can begin with this word."""
    return word in _COUNTS or word.lower() in _SECONDS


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


def probability(given: object) -> float:
    """A number from 0 to 1, or a percentage. Raises UsageError."""
    value = given
    if isinstance(value, str) and re.fullmatch(r"[0-9]{1,9}(\.[0-9]{1,30})? ?%", value):
        value = float(value.rstrip("%")) / 100
    if isinstance(value, bool) or not isinstance(value, int | float):
        raise UsageError(f'{value!r} is not a probability: write 0.25 or "25%"')
    if not 0 <= value <= 1:
        hint = f': write "{value}%"' if value == given and 1 < value <= 100 else ""
        raise UsageError(f"a probability is from 0 to 1, not {given!r}{hint}")
    return float(value)
