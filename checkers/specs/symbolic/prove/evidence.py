"""That a proof is about something: the instance at hand is a model of what it assumes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from quorate.checkers.result import EVERY_STATE, CheckResult, Verdict, Violation
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Const, Property, PropertyKind, Require
from quorate.language.ir.types import BOOL
from quorate.support.plurals import counted
from quorate.support.watchdog import allowing_interrupts

from ...explorer import explore_compiled

STATES = 1_000_000
"""States of an instance that are looked at."""


@dataclass(frozen=True)
class VacuityCheck:
    """The result of exploring the instance to `depth`. `empty` lists signs of a vacuous proof."""

    depth: int = 0
    violations: tuple[Violation, ...] = ()
    witnesses: Mapping[str, int] = field(default_factory=dict)
    lines: tuple[str, ...] = ()
    empty: tuple[str, ...] = ()
    complete: bool = False


def explored(
    instance: Instance, properties: Sequence[str], time_limit: float | None
) -> CheckResult:
    """Explore an instance. Raises KeyboardInterrupt."""
    with allowing_interrupts():
        result = explore_compiled(
            instance, workers=1, properties=properties, max_states=STATES, time_limit=time_limit
        )
    return result.ended()


def evidence(
    instance: Instance, items: tuple[Property, ...], time_limit: float | None
) -> VacuityCheck:
    """Explore the instance: the conjuncts hold, every action is taken, witnesses are reached.

    Its node sets are finite and its quorums the majorities, two of which always share a node; its
    integers are ordered: so it is a model of the axioms.
    """
    kinds = (PropertyKind.SOMETIMES, PropertyKind.SOMETIMES_STEP)
    seen = [item.name for item in instance.ir.properties if item.kind in kinds]
    result = explored(instance, [*(item.name for item in items), *seen], time_limit)
    broken = tuple(v for v in result.violations if v.kind != "sometimes")
    shown = ", ".join(f"{name}={value}" for name, value in instance.parameters.items())
    off = {one.name for one in instance.ir.actions if Require(Const(BOOL, False)) in one.body}
    idle = [name for name, times in result.search.coverage.items() if not times and name not in off]
    states = counted(result.distinct_states or 0, "state")
    lines = [f"the axioms are true of {shown or 'this instance'}, of which the search saw {states}"]
    for name, length in result.claims.witnesses.items():
        lines.append(f"{name} is reached there in {counted(length - 1, 'step')}")
    empty = []
    if idle and not broken:
        names = ", ".join(idle)
        if not result.depth:
            empty.append("there is no initial state: the proof is vacuous")
        elif result.verdict is Verdict.INCONCLUSIVE:
            empty.append(
                f"{names}: not among the steps of {result.distinct_states:,} states with {shown},"
                " so the proof may be vacuous: try a smaller size"
            )
        else:
            empty.append(f"with {shown}, there is never a {names}: the proof may be vacuous")
    complete = result.covered == EVERY_STATE
    witnesses = dict(result.claims.witnesses)
    return VacuityCheck(result.depth, broken, witnesses, tuple(lines), tuple(empty), complete)
