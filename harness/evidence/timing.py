"""Tells how a `System` deals with time, from what its steps have done so far."""

from __future__ import annotations

from quorate.language.ir.nodes import SpecIR

from ..adapter import AutomaticAdapter, LayeredAdapter, background_actions, has_own_clock
from ..assumptions import listed_as_automatic, played_actions
from .record import OF_NETWORK, REBOOTS, Fact, current_record


def automatic_actions(adapter: object, ir: SpecIR) -> tuple[str, ...]:
    """Those of the background, and of `automatic` or, without that, those that a timer takes."""
    background = background_actions(adapter)
    if isinstance(adapter, AutomaticAdapter):
        return tuple(dict.fromkeys((*listed_as_automatic(adapter), *background)))
    others = _actions(Fact.ADVANCED) | _actions(Fact.USED_CALLS)
    automatic = (_actions(Fact.FIRED) - others).union(background)
    return tuple(action.name for action in ir.actions if action.name in automatic)


def timed_actions() -> set[str]:
    """The actions that have fired a timer, ended a call by its time limit or moved the clock."""
    return _actions(Fact.FIRED) | _actions(Fact.TIMED_OUT) | _actions(Fact.ADVANCED)


def leaves_time_to_code(adapter: object, ir: SpecIR) -> bool:
    """True if the code's timers are known to be meant to fire as they are.

    Any other adapter may keep a clock for the spec, or call a timer's handler in its place.
    An action that has not been taken yet may be the one that moves that clock.
    """
    if has_own_clock(adapter) or isinstance(adapter, AutomaticAdapter):
        return True
    if not isinstance(adapter, LayeredAdapter) or played_actions(adapter):
        return False
    own = {action.name for action in ir.actions if action.kind not in (*REBOOTS, *OF_NETWORK)}
    own.difference_update(background_actions(adapter))
    return not _actions(Fact.ADVANCED) and all(map(_was_taken, own))


def _was_taken(action: str) -> bool:
    record = current_record()
    return record is not None and record.table.total(Fact.STEPS, action) > 0


def _actions(fact: Fact) -> set[str]:
    record = current_record()
    return {action for (action,) in record.table.notes(fact)} if record else set()
