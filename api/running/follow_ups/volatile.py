"""Names the `volatile` variables that no crash or restart resets.

`lose_volatile(node)` resets only maps over nodes, so a set of nodes survives it. A pass would then
rest on state that its author takes to be lost.
"""

from __future__ import annotations

from dataclasses import replace

from quorate.checkers.result import CheckResult
from quorate.language.base.kinds import Durability, Kind
from quorate.language.instance import Instance
from quorate.language.ir.walk import state_written
from quorate.language.outline import SpecOutline, class_machine_of
from quorate.support.omissions import OmissionKind

_ADVICE = (
    "that is right only for state whose owner does not crash in this instance; "
    "`lose_volatile(node)` resets dicts over nodes, and your crash or recovery must reset the rest"
)


def with_kept_volatile(result: CheckResult, instance: Instance) -> CheckResult:
    """The result with a limit for such variables, if it has crashes and no counterexample."""
    ir = instance.ir
    volatile = [each.name for each in ir.variables if each.durability is Durability.VOLATILE]
    is_refuted = any(violation.trace for violation in result.violations)
    if is_refuted or result.interrupted or not (volatile and _has_crashes(result, instance)):
        return result
    faults = [action for action in ir.actions if action.kind in (Kind.CRASH, Kind.RESTART)]
    if isinstance(ir, SpecOutline):
        from quorate.language.resets import seen_reset  # Compiled specs need no machine.

        names = [action.name for action in faults]
        with ir.semantics.guard():
            reset = seen_reset(class_machine_of(ir), names, set(volatile))
    else:
        reset = {name for action in faults for name in state_written(action.body)}
    kept = ", ".join(f"`{name}`" for name in volatile if name not in reset)
    if not kept:
        return result
    limit = OmissionKind.KEPT_VOLATILE.of(kept, _ADVICE)
    return replace(result, omissions=(*result.omissions, limit))


def _has_crashes(result: CheckResult, instance: Instance) -> bool:
    crashes = [action.name for action in instance.ir.actions if action.kind is Kind.CRASH]
    if result.coverage:
        return any(map(result.coverage.get, crashes))
    return bool(crashes) and instance.parameters.get("max_crashes") != 0  # A solver counts no step.
