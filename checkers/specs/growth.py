"""Finds the variables that keep growing in a search, and a condition that would stop them.

It reads plain values, so it serves any engine that can show a few states of each depth.
"""

from __future__ import annotations

import dataclasses
import math
from collections.abc import Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from enum import Enum

_Step = tuple[str, str]
"""From a value to its parts: a template of the part or of the parts, and the owner of a field."""

_Place = tuple[str, tuple[_Step, ...], str]
"""A variable, the way into it, and a template of the measure there."""

_DEEPEST = 8  # parts within parts; plain objects may contain themselves
_ELEMENTS, _VALUES = ("{}", ""), ("{}.values()", "")


def is_deep_enough(depth: int, states: int) -> bool:
    """True if a search has come far enough to tell growth from its start."""
    return depth >= (3 if states > 100_000 else 6)


def growth_note(names: Iterable[str], limits: Mapping[str, str] | None = None) -> str:
    """Format a note on variables that may grow for ever. `limits` are from `growing_variables`."""
    condition = " and ".join(dict.fromkeys((limits or {}).values())) or "..."
    return (
        f"still growing: {', '.join(sorted(names))}; if nothing stops that, the search cannot end: "
        f"add a limit such as `within({condition})` to the steps, or as a @constraint"
    )


def growing_variables(thirds: Sequence[Iterable[Mapping[str, object]]]) -> dict[str, str]:
    """The variables that reached new sizes in both later thirds of a search, each with a limit.

    `thirds` has a sample of the states up to a third, two thirds and all of the depth, as values
    by variable. A limit is a condition such as `len(self.log) < 3`. A field of a record that grows
    is listed too, as `Record.field`.
    """
    first, second, last = map(_sizes, thirds)
    found: dict[str, str] = {}
    for place, size in sorted(last.items(), key=lambda item: (len(item[0][1]), item[0])):
        if first.get(place, 0) < second.get(place, 0) < size:
            variable, steps, _ = place
            fields = [owner + part.format("") for part, owner in steps if owner.isidentifier()]
            for name in (variable, *fields[-1:]):
                found.setdefault(name, _limit(place))
    return found


def _sizes(states: Iterable[Mapping[str, object]]) -> dict[_Place, float]:
    """The greatest length or magnitude at each place."""
    sizes: dict[_Place, float] = {}
    for state in states:
        for variable, value in state.items():
            for steps, measure, size in _measures(value, ()):
                place = variable, steps, measure
                sizes[place] = max(size, sizes.get(place, 0))
    return sizes


def _measures(
    value: object, steps: tuple[_Step, ...]
) -> Iterator[tuple[tuple[_Step, ...], str, float]]:
    if isinstance(value, bool | Enum) or len(steps) > _DEEPEST:
        return
    if type(value) is int or (type(value) is float and math.isfinite(value)):
        yield steps, "abs({})" if value < 0 else "{}", abs(value)
    elif isinstance(value, Mapping | Sequence | AbstractSet) and not hasattr(value, "_fields"):
        yield steps, "len({})", len(value)
    for step, part in _parts(value):
        yield from _measures(part, (*steps, step))


def _parts(value: object) -> Iterator[tuple[_Step, object]]:
    fields = getattr(value, "_fields", None)
    if dataclasses.is_dataclass(value):
        fields = [field.name for field in dataclasses.fields(value)]
    if fields is not None:
        yield from (((f"{{}}.{n}", type(value).__name__), getattr(value, n, None)) for n in fields)
    elif isinstance(value, Mapping):
        yield from ((_ELEMENTS, key) for key in value)
        yield from ((_VALUES, item) for item in value.values())
    elif type(value) is tuple and len({type(item) for item in value}) > 1:
        yield from (((f"{{}}[{at}]", "[]"), item) for at, item in enumerate(value))
    elif isinstance(value, Sequence | AbstractSet):
        yield from ((_ELEMENTS, item) for item in value if not isinstance(value, str | bytes))
    elif not callable(value):
        owner = type(value).__name__
        yield from (((f"{{}}.{n}", owner), v) for n, v in getattr(value, "__dict__", {}).items())


def _limit(place: _Place) -> str:
    variable, steps, measure = place
    value, loops = f"self.{variable}", ""
    names = iter("xyzuvwabc")
    for part, owner in steps:
        value = part.format(value)
        if not owner:
            name = next(names)
            value, loops = name, f"{loops} for {name} in {value}"
    condition = f"{measure.format(value)} < 3"
    return f"all({condition}{loops})" if loops else condition
