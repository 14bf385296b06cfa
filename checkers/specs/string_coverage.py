"""Says which values of parameters a search did not try, above all those of type `str`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from quorate.language.declare.strings import named_strings
from quorate.language.instance import Instance
from quorate.language.ir.analysis.guard_values import candidates_of, drawing_keys
from quorate.language.ir.capacity import parts
from quorate.language.ir.dicts import unencoded
from quorate.language.ir.types import is_string
from quorate.language.machine import Machine
from quorate.language.outline import SpecOutline
from quorate.support.annotations import annotations_of
from quorate.support.omissions import Omission, OmissionKind

_LISTED = 6
"""Strings that a note lists, at most."""


def untried_in(instance: Instance) -> Iterator[Omission]:
    """The values and orders that a search of an instance has left out, compiled or not."""
    if isinstance(instance.ir, SpecOutline):
        return untried_by(instance.ir.semantics.machine)
    return untried_strings(instance)


def untried_by(machine: Machine) -> Iterator[Omission]:
    """The values, orders and identities that the plain engine has left out so far."""
    return iter(machine.omissions())


def untried_strings(instance: Instance) -> Iterator[Omission]:
    """A doubt for each such parameter whose values no guard gives, and the late guards."""
    if (shape := instance.shape) is None:
        return
    if shape.guarded_late:
        yield OmissionKind.LATE_GUARD.of(", ".join(sorted(shape.guarded_late)))
    hints = {one.name: annotations_of(one.function) for one in shape.methods}
    free = [
        f"{action.name}({parameter.name})"
        for action in instance.ir.actions
        for depth, parameter in enumerate(action.parameters)
        if any(map(is_string, parts(parameter.type)))
        # The IR does not tell `str` from a `Literal`.
        and re.search(r"\bstr\b", str(hints.get(action.name, {}).get(parameter.name)))
        and candidates_of(drawing_keys(unencoded(action), [parameter]), depth) is None
    ]
    if free:
        names = sorted(named_strings(shape.spec))
        more = f" and {len(names) - _LISTED} more" if len(names) > _LISTED else ""
        listed = ", ".join(map(repr, names[:_LISTED]))
        untried = f"strings other than {listed}{more} were not tried"
        yield from (OmissionKind.UNTRIED_VALUE.of(place, untried) for place in free)
