"""A second opinion: the explorer searches instances of other sizes than the one at hand.

A proof for any number speaks of all of them. That the spec was understood as it is meant in every
size shows here: where the explorer breaks what was proved, one of the two is wrong.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.result import CheckResult, OtherSizeCheck, Verdict, Violation
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.ir.nodes import TrapKind
from quorate.language.values.labels import Trap
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, Limit
from quorate.support.plurals import counted

from ...assertions import TRAP_KINDS
from ..crosscheck import SECONDS, STATES, explore_within
from .generalizing import Build

# Sizes that are tried: the smallest and a larger one even on a slow machine.
LEAST = 2
MOST = 6


class CrossCheckCrashed(Exception):
    """A run in another size ends in an exception."""

    def __init__(self, violations: tuple[Violation, ...]) -> None:
        super().__init__()
        self.violations = violations


def second_opinion(
    build: Build, sizes: Mapping[str, int], names: Sequence[str], deadline: Deadline
) -> tuple[OtherSizeCheck, ...]:
    """Explore instances of other sizes: the invariants of these `names` are proved to hold there.

    Raises InternalDisagreement where one does not, CrossCheckCrashed, and KeyboardInterrupt.
    """
    found: list[OtherSizeCheck] = []
    own = Deadline(SECONDS)
    for other in _others(build, sizes):
        try:
            budget = own.check() if len(found) >= LEAST else SECONDS / LEAST
            seconds = [left for left in (budget, deadline.check()) if left is not None]
            instance = build(other)
        except Limit.TIME.reached():
            break
        except (UsageError, SpecErrors):
            continue
        result = explore_within(instance, names, min(seconds), STATES)
        found.append(_told(instance, other, result))
        if len(found) == MOST:
            break
    return tuple(found)


def _told(instance: Instance, sizes: Mapping[str, int], result: CheckResult) -> OtherSizeCheck:
    """Summarise a search. Raises CrossCheckCrashed, and InternalDisagreement against the proof."""
    if raised := exceptions(instance, result):
        raise CrossCheckCrashed(raised)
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
    return OtherSizeCheck(dict(sizes), result.distinct_states or 0, "" if whole else result.reason)


def exceptions(instance: Instance, result: CheckResult) -> tuple[Violation, ...]:
    """The runs of a search that end in an exception. Their messages name the instance's sizes."""
    sizes = (f"{name}={n}" for name, n in instance.parameters.items() if type(n) is int)
    where = ", ".join(sizes)
    raised = (one for one in result.violations if _is_exception(instance, one))
    return tuple(replace(one, message=f"with {where}, {one.message}") for one in raised)


def _is_exception(instance: Instance, found: Violation) -> bool:
    """True for a trap, unless a value leaves its declared bound: that may suit one size only."""
    if found.kind not in TRAP_KINDS:
        return False
    ending = found.trace and found.trace.meta.trap
    starts = instance.evaluator().initial_states() if found.trace is None else ()
    traps = [ending.trap] if ending else [one for one in starts if isinstance(one, Trap)]
    return not any(trap.kind is TrapKind.BOUND for trap in traps)


def _others(build: Build, sizes: Mapping[str, int]) -> Iterator[Mapping[str, int]]:
    """Sizes to try beside the one at hand: the smallest, the next larger ones, the others."""
    least = {name: _smallest(build, sizes, name) for name in sizes}
    between = itertools.product(*(range(least[name], size + 3) for name, size in sizes.items()))
    ascending = sorted(between, key=lambda chosen: (sum(chosen), chosen))
    tried: list[Mapping[str, int]] = [dict(sizes)]
    for other in itertools.chain(
        [least],
        ({**sizes, name: size + 1} for name, size in sizes.items()),
        ({**sizes, name: size} for name, size in least.items()),
        (dict(zip(sizes, chosen, strict=True)) for chosen in ascending),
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


def shown(others: Sequence[OtherSizeCheck]) -> Iterator[str]:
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


def _sizes(one: OtherSizeCheck) -> str:
    return ", ".join(f"{name}={value}" for name, value in one.parameters.items())
