"""Names the `volatile` variables that no crash or restart resets.

`lose_volatile(node)` resets only maps over nodes, so a set of nodes survives it. A pass would then
rest on state that its author takes to be lost.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from quorate.checkers.result import CheckResult
from quorate.language import SpecErrors
from quorate.language.base.kinds import Durability, Kind
from quorate.language.instance import Instance
from quorate.language.ir.nodes import (
    Action,
    Apply,
    Assign,
    Bind,
    Binder,
    Change,
    Const,
    Expr,
    For,
    Mutate,
    Op,
    Require,
    Stmt,
)
from quorate.language.ir.types import IntType
from quorate.language.ir.walk import locals_read, parts_of, reads_names, state_read, state_written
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
    if is_refuted or result.interrupted or not volatile:
        return result
    faults = [
        action
        for action in ir.actions
        if action.kind in (Kind.CRASH, Kind.RESTART) and _may_happen(action, result)
    ]
    if not any(action.kind is Kind.CRASH for action in faults):
        return result
    if instance.compiled:
        reset = {name for action in faults for name in _always_reset(action)}
        written = {name for action in faults for name in state_written(action.body)}
        reset |= _sampled_resets(instance, faults, written.intersection(volatile) - reset)
    elif result.stopped_by:  # The limit may have ended a step that never returns.
        return result
    else:
        reset = _sampled_resets(instance, faults, set(volatile))
    kept = ", ".join(f"`{name}`" for name in volatile if name not in reset)
    return result.omitting(OmissionKind.KEPT_VOLATILE.of(kept, _ADVICE)) if kept else result


def _always_reset(action: Action) -> Iterator[str]:
    """The variables that each step of an action overwrites, or takes something out of."""
    for statement in _unconditional(action.body):
        match statement:
            case Mutate(change=Change.DISCARD | Change.CLEAR, place=place):
                yield place.var
            case Assign(place=place, value=value) if place.var not in _sources(value, action):
                yield place.var


def _unconditional(body: tuple[Stmt, ...]) -> Iterator[Stmt]:
    """The statements of a body, and those of its loops over constants."""
    for statement in body:
        if isinstance(statement, For) and not reads_names(statement.binder):
            yield from _unconditional(statement.body)
        else:
            yield statement


def _sources(value: Expr, action: Action) -> frozenset[str]:
    """The variables that a value is made of, directly or through the locals of its action."""
    definitions = [part for part in parts_of(action.body) if isinstance(part, Bind | Binder)]
    used: tuple[object, ...] = (value,)
    names: frozenset[str] = frozenset()
    while new := locals_read(used) - names:
        names |= new
        used += tuple(definition for definition in definitions if definition.name in new)
    return state_read(used)


def _sampled_resets(instance: Instance, faults: list[Action], wanted: set[str]) -> set[str]:
    """The variables that faults reset in a sample of states, which CPython has to run."""
    if not wanted or instance.arguments is None:
        return set()
    # Most compiled specs need no machine.
    from quorate.language.cpython_fallback import uncompiled
    from quorate.language.resets import seen_reset

    with suppress(SpecErrors):
        outline = uncompiled(instance).ir if instance.compiled else instance.ir
        assert isinstance(outline, SpecOutline)
        with outline.semantics.guard():
            return seen_reset(class_machine_of(outline), [fault.name for fault in faults], wanted)
    return set()


def _may_happen(action: Action, result: CheckResult) -> bool:
    """True if it was taken or, where steps were skipped or not counted, its guards may hold."""
    search = result.search
    if action.name in search.coverage and not (result.cut_short or search.skipped_steps):
        return bool(search.coverage[action.name])
    guards = (statement for statement in action.body if isinstance(statement, Require))
    return not any(_is_never_true(guard.condition) for guard in guards)


def _is_never_true(condition: Expr) -> bool:
    """True if constants and ranges show it, as for a budget of no crashes."""
    match condition:
        case Apply(op=Op.LT, args=(left, Const(value=int(limit)))):
            return isinstance(left.type, IntType) and left.type.low >= limit
    return isinstance(condition, Const) and not condition.value
