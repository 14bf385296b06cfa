"""Puts a solver's "holds" to the explorer, which shares no encoding with it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.translated import TranslatedInstance
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted
from quorate.support.watchdog import allowing_interrupts

from ...errors import InternalDisagreement
from ...result import INTERRUPTED, CheckResult, PropertyVerdict, Verdict
from ..assertions import TRAP_KINDS

SECONDS = 3.0
STATES = 50_000
"""The explorer's budget for one answer of a solver."""

_TOO_WIDE = "a choice has too many values to list"
_OF_ALL_STATES = (PropertyVerdict.HOLDS, PropertyVerdict.UNREACHED)


def explore_within(
    instance: Instance, names: Sequence[str], seconds: float, states: int, *, deadlock: bool = False
) -> CheckResult:
    """Explore within a budget. Raises KeyboardInterrupt, and SpecErrors if it is too large."""
    from ..explorer import explore_compiled

    with allowing_interrupts():
        found = explore_compiled(
            instance,
            workers=1,
            properties=names,
            deadlock=deadlock,
            max_states=states,
            time_limit=seconds,
            once=True,
        )
    if isinstance(instance, TranslatedInstance):
        machine = instance.machine
        idle = (name for name in found.never_taken() if name in machine.rules.actions)
        search = replace(found.search, switched_off=tuple(filter(machine.is_switched_off, idle)))
        found = replace(found, search=search)
    return found.ended()


def cross_checked(instance: Instance, result: CheckResult, deadline: Deadline) -> CheckResult:
    """Search for a run against what a result says about all states.

    A run that ends in an exception becomes the verdict. Raises InternalDisagreement for another.
    """
    claimed = [name for name, answer in result.properties.items() if answer in _OF_ALL_STATES]
    if not claimed and result.verdict is not Verdict.HOLDS:
        return result
    if isinstance(instance, TranslatedInstance) and instance.has_wide_choice:
        doubt = OmissionKind.UNCONFIRMED.of("not confirmed by a search", _TOO_WIDE)
        return result.omitting(replace(doubt, own_remedy="check an instance with smaller ranges"))
    names = [item.name for item in instance.ir.properties if item.name in claimed]
    left = SECONDS if deadline.seconds is None else deadline.remaining
    try:
        seconds = min(SECONDS, max(left, 0.1))
        is_deadlock_free = instance.is_translation and "deadlock" in claimed
        found = explore_within(instance, names, seconds, STATES, deadlock=is_deadlock_free)
    except SpecErrors as errors:
        why = errors.diagnostics[0].message
        return result.omitting(OmissionKind.UNCONFIRMED.of("not confirmed by the explorer", why))
    except KeyboardInterrupt:
        return _withdrawn(result).stopped(INTERRUPTED)
    runs = [one for one in found.violations if one.kind != "sometimes"]
    if any(one.kind in TRAP_KINDS for one in runs):
        broken = {one.property: PropertyVerdict.VIOLATED for one in runs if one.kind != "bounds"}
        result = _withdrawn(result)
        return replace(
            result,
            verdict=found.verdict,
            reason=found.reason,
            properties={**result.properties, **broken},
            violations=(*result.violations, *runs),
        )
    if wrong := [*(one.property for one in runs), *found.claims.witnesses]:
        raise InternalDisagreement(
            f"{result.engine} finds no run that decides {', '.join(wrong)} of {instance.name}, and"
            " the explorer does: do not trust the solver (without --engine, the run is shown)"
        )
    whole = "" if found.verdict is Verdict.INCONCLUSIVE else "all "
    line = f"the explorer agrees on {whole}{counted(found.distinct_states or 0, 'state')}"
    result = result.omitting(*OmissionKind.UNTAKEN_ACTION.each(found.never_taken()))
    return replace(result, assumptions=(*result.assumptions, line))


def _withdrawn(result: CheckResult) -> CheckResult:
    """The result without its claims about all states."""
    properties = {
        name: PropertyVerdict.INCONCLUSIVE if answer in _OF_ALL_STATES else answer
        for name, answer in result.properties.items()
    }
    runs = tuple(one for one in result.violations if one.kind != "sometimes")
    return replace(result, properties=properties, violations=runs)
