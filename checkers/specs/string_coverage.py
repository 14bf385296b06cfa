"""Says which strings a check tried for the parameters of type `str`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...language.declare.strings import named_strings
from ...language.instance import Instance
from ...language.ir.analysis.guard_values import candidates_of
from ...language.ir.capacity import parts
from ...language.ir.types import is_string
from ...support.omissions import Omission, OmissionKind

_LISTED = 6
"""Strings that a note lists, at most."""


def untried_strings(instance: Instance) -> Iterator[Omission]:
    """A doubt for each such parameter whose values no guard gives."""
    if (shape := instance.shape) is None:
        return
    hints = {one.name: one.function.__annotations__ for one in shape.methods}
    free = [
        f"{action.name}({parameter.name})"
        for action in instance.ir.actions
        for depth, parameter in enumerate(action.parameters)
        if any(map(is_string, parts(parameter.type)))
        # The IR does not tell `str` from a `Literal`.
        and re.search(r"\bstr\b", str(hints.get(action.name, {}).get(parameter.name)))
        and candidates_of(action, depth) is None
    ]
    if free:
        names = sorted(named_strings(shape.spec))
        more = f" and {len(names) - _LISTED} more" if len(names) > _LISTED else ""
        listed = ", ".join(map(repr, names[:_LISTED]))
        untried = f"strings other than {listed}{more} were not tried"
        yield from (OmissionKind.UNTRIED_VALUE.of(place, untried) for place in free)
