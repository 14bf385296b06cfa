"""Compiled code departs from Python in two ways: it copies what it stores, and converts it.

The compiler lists the stores for which that may matter, and `store_that_ran` says if an engine has
met one. `cause_of` finds the store behind a difference.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from types import FrameType
from typing import TYPE_CHECKING, Any

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.kinds import TrapKind
from quorate.language.evaluation.traps import unsafe_store
from quorate.language.instance import Instance
from quorate.language.values.labels import Label
from quorate.support.errors import UsageError
from quorate.support.files import from_here

from ...result import CheckResult, Verdict

if TYPE_CHECKING:  # A check that holds may never need the plain engine.
    from quorate.language.cpython.machine import SpecMachine
    from quorate.language.cpython.snapshots import Snapshot


def may_differ(instance: Instance) -> list[str]:
    """The variables with a store that may share a mutable object, or change its class."""
    unsafe = instance.shape.unsafe if instance.shape else ()
    names = dict.fromkeys(one.variable for one in unsafe)
    own = [one.name for one in instance.ir.variables if one.name in names]
    return list(dict.fromkeys([*own, *names]))


def store_that_ran(instance: Instance, result: CheckResult) -> str:
    """The unsafe store that has ended a check of a watched instance; empty if none has.

    The stores of an abstract spec are not watched: they count if its refinement was checked.
    """
    for violation in result.violations:
        trap = violation.trap()
        if trap is not None and (store := unsafe_store(trap)):
            return store
    unsafe = instance.shape.unsafe if instance.shape else ()
    return next((str(one) for one in unsafe if one.refinement in result.properties), "")


def result_and_store(
    instance: Instance, search: Callable[[Instance], CheckResult]
) -> tuple[CheckResult, str]:
    """An engine's result, and the unsafe store that has ended its search, if one has."""
    if not may_differ(instance):
        return search(instance), ""
    watched = instance.watched()
    result = search(watched)
    instance.take_capacities(watched.capacities)
    return result, store_that_ran(watched, result)


def proof_and_store(
    instance: Instance, prove: Callable[[Instance], CheckResult]
) -> tuple[CheckResult, str]:
    """The prover's result, and an unsafe store unless it also proves that none runs in any size."""
    result = prove(instance)  # It finds the stores that this size rules out, too.
    own = [one for one in (instance.shape.unsafe if instance.shape else ()) if not one.refinement]
    if not own or result.verdict is not Verdict.HOLDS:
        return result, ""
    with suppress(UsageError, SpecErrors):
        if prove(instance.watched(TrapKind.ASSERT)).ended().verdict is Verdict.HOLDS:
            return result, ""
    return result, str(own[0])


def cause_of(
    machine: SpecMachine, instance: Instance, path: Sequence[tuple[Snapshot, Label | None]]
) -> str:
    """Name the store that made Python's objects differ from copies, on the way to a difference."""
    counts = [len(machine.objects.shared(snapshot)) for snapshot, _ in path]
    for at in reversed(range(len(path) if counts and counts[-1] else 0)):
        snapshot, label = path[at]
        if at and counts[at - 1] >= counts[at]:
            continue
        known = machine.objects.shared(path[at - 1][0]) if at else []
        pairs = machine.objects.shared(snapshot)
        first, second = next((one for one in pairs if one not in known), pairs[0])
        places = f"two places of {first}" if first == second else f"{first} and {second}"
        where = "the start" if label is None else _store(machine, path[at - 1][0], label)
        return f"{where} leaves one object in {places}"
    if instance.shape and instance.shape.converted:
        return f"compiled code changes the class of what it stores: {min(instance.shape.converted)}"
    return ""


def _store(machine: SpecMachine, before: Snapshot, label: Label) -> str:
    """The line of a step after which one more object is shared."""
    objects = machine.objects
    found = list[str]()
    known = len(objects.shared(before))
    last = ""

    def watch(frame: FrameType, event: str, _: Any) -> Any:
        nonlocal last
        if frame.f_code.co_filename not in machine.files:
            return None
        if last and not found and len(objects.shared(objects.under_way())) > known:
            found.append(last)
        last = "" if event == "return" else f"{frame.f_code.co_filename}:{frame.f_lineno}"
        return watch

    outer = sys.gettrace()
    sys.settrace(watch)
    try:
        machine.labelled(before, label)
    finally:
        sys.settrace(outer)
    return f"{from_here(found[0])} in {label.action}" if found else label.action
