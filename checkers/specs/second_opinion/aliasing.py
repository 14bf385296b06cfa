"""Compiled code departs from Python in two ways: it copies what it stores, and converts it.

`may_differ` says by the types alone if a spec could notice. `cause_of` finds the store that did.
"""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from types import FrameType
from typing import TYPE_CHECKING, Any

from ....language.declare.computed import parts_of
from ....language.declare.members import assigned
from ....language.instance import Instance
from ....language.ir import types
from ....language.ir.unions import is_mixed
from ....language.schema.shape import computed_attributes
from ....language.values.labels import Label
from ....support.files import from_here

if TYPE_CHECKING:  # A check that holds may never need the plain engine.
    from ....language.cpython.machine import SpecMachine
    from ....language.cpython.snapshots import Snapshot


def may_differ(instance: Instance) -> list[str]:
    """The variables in which a store may share a mutable object, or change its class.

    That takes a place for one of Python's own collections or mutable records: inside a variable,
    or a variable itself that some code assigns, or that is an abstract spec's.
    """
    if instance.shape is None:
        return []
    kinds = {one.name: one.type for one in instance.ir.variables}
    found = {name for name, kind in kinds.items() if any(map(_is_object, _inner(kind)))}
    if whole := {name for name, kind in kinds.items() if _is_object(kind)} - found:
        from ....language.cpython.reachable_code import ReachableCode

        reach = ReachableCode(instance.shape.spec, ())
        stored = {name for code in reach.codes() for name in assigned(code)}
        starts = [one.initial for one in instance.shape.variables.values()]
        counts = Counter(id(part) for part in parts_of(starts))
        stored |= {name for name in whole if counts[id(instance.shape.variables[name].initial)] > 1}
        stored |= {one.name for one in computed_attributes(instance.shape.spec)}
        found |= whole if {"setattr", "__dict__", "vars"} & reach.names else whole & stored
    abstract = (
        f"{one.abstract.name}.{variable.name}"
        for one in instance.ir.refinements
        for variable in one.abstract.variables
        if _is_object(variable.type) or any(map(_is_object, _inner(variable.type)))
    )
    return [*(name for name in kinds if name in found), *abstract]


def _is_object(kind: types.Type) -> bool:
    """True for a type whose values may be, or hold, a collection or mutable record of Python's."""
    match kind:
        case types.OptionType(inner):
            return _is_object(inner)
        case types.UnionType(variants):
            return is_mixed(kind) or any(map(_is_object, variants))
        case types.DictType():
            return True
        case types.RecordType(name, fields, spelled):
            python = spelled or name == "tuple"
            mutable = spelled in ("mutable", "TypedDict")
            return mutable or bool(python and any(_is_object(f) for _, f in fields))
        case types.SetType(spelled=spelled) | types.SeqType(spelled=spelled):
            return bool(spelled)
    return False


def _inner(kind: types.Type) -> Iterator[types.Type]:
    """The types of the places inside a value that can be shared. Keys and set elements cannot."""
    match kind:
        case types.OptionType(inner):
            yield from _inner(inner)
        case types.UnionType(variants):
            yield from (part for one in variants for part in _inner(one))
        case types.DictType(value=inner):
            yield inner
        case types.SeqType(inner, spelled=spelled) if spelled:
            yield inner
        case types.RecordType(_, fields) if _is_object(kind):
            yield from (one for _, one in fields)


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
    objects, found = machine.objects, list[str]()
    known, last = len(objects.shared(before)), ""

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
