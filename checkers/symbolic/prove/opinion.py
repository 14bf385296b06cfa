"""A second opinion: the explorer searches instances of other sizes than the one at hand.

A proof for any number speaks of all of them. That the spec was understood as it is meant in every
size shows here: where the explorer breaks what was proved, one of the two is wrong.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Mapping, Sequence

from ....language.counting import counted
from ....language.diagnostics import SpecErrors
from ....language.failures import UsageError
from ....language.instance import Instance
from ...errors import InternalDisagreement
from ...explorer import explore
from ...result import CheckResult, OtherSize, Verdict
from ..interrupts import at_once
from ..queries import Clock, OutOfTime
from .lifting import Build

SECONDS = 3.0
"""For all sizes together."""
STATES = 50_000
"""States of an instance that are looked at."""
LEAST, MOST = 2, 6
"""Sizes that are tried: the smallest and a larger one even on a slow machine."""


def second_opinion(
    build: Build, sizes: Mapping[str, int], names: Sequence[str], clock: Clock
) -> tuple[OtherSize, ...]:
    """Explore instances of other sizes: the invariants of these `names` are proved to hold there.

    Raises InternalDisagreement where one does not, and KeyboardInterrupt.
    """
    found: list[OtherSize] = []
    own = Clock(SECONDS)
    for other in _others(build, sizes):
        try:
            budget = own.left() if len(found) >= LEAST else SECONDS / LEAST
            seconds = [left for left in (budget, clock.left()) if left is not None]
            instance = build(other)
        except OutOfTime:
            break
        except (UsageError, SpecErrors):
            continue
        with at_once():
            result = explore(
                instance,
                properties=names,
                max_states=STATES,
                time_limit=min(seconds),
                once=True,
            ).ended()
        found.append(_told(instance, other, result))
        if len(found) == MOST:
            break
    return tuple(found)


def _told(instance: Instance, sizes: Mapping[str, int], result: CheckResult) -> OtherSize:
    """Summarise a search. Raises InternalDisagreement if it contradicts the proof."""
    broken = [violation for violation in result.violations if violation.kind != "bounds"]
    if broken:
        names = ", ".join(dict.fromkeys(violation.property for violation in broken))
        where = ", ".join(f"{name}={value}" for name, value in sizes.items())
        options = " ".join(f"--set {name}={value}" for name, value in sizes.items())
        raise InternalDisagreement(
            f"{names} of {instance.name} is proved for any number, and the explorer breaks it with"
            f" {where}: do not trust the proof ({options} without --engine shows the run)"
        )
    whole = result.verdict is Verdict.HOLDS
    return OtherSize(dict(sizes), result.distinct_states or 0, "" if whole else result.reason)


def _others(build: Build, sizes: Mapping[str, int]) -> Iterator[Mapping[str, int]]:
    """Sizes to try beside the one at hand: the smallest, the next larger ones, the others."""
    least = {name: _smallest(build, sizes, name) for name in sizes}
    between = itertools.product(*(range(least[name], size + 3) for name, size in sizes.items()))
    tried: list[Mapping[str, int]] = [dict(sizes)]
    for other in itertools.chain(
        [least],
        ({**sizes, name: size + 1} for name, size in sizes.items()),
        ({**sizes, name: size} for name, size in least.items()),
        (
            dict(zip(sizes, chosen, strict=True))
            for chosen in sorted(between, key=lambda chosen: (sum(chosen), chosen))
        ),
    ):
        if other not in tried:
            tried.append(other)
            yield other


def _smallest(build: Build, sizes: Mapping[str, int], name: str) -> int:
    """The smallest value of a parameter that the spec allows beside the other sizes."""
    for size in range(sizes[name]):
        try:
            build({name: size})
        except (UsageError, SpecErrors):
            continue
        return size
    return sizes[name]


def shown(others: Sequence[OtherSize]) -> Iterator[str]:
    """The sizes that were looked at, for the report."""
    if not others:
        yield "no other size was explored: the spec allows none, or there was no time"
    whole = [_sizes(one) for one in others if not one.cut]
    if whole:
        yield f"other sizes explored, and nothing is broken: {'; '.join(whole)}"
    for one in others:
        if one.cut:
            states = counted(one.distinct_states, "state")
            yield f"nothing is broken in {states} with {_sizes(one)}, and there are more: {one.cut}"


def _sizes(one: OtherSize) -> str:
    return ", ".join(f"{name}={value}" for name, value in one.parameters.items())
