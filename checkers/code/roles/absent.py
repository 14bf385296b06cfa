"""Explains a divergence that may only be due to a module's unusual name for "no value"."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from quorate.language.instance import Instance
from quorate.language.roles.table import Role
from quorate.support.omissions import Omission
from quorate.traces.differences import FieldDiff


def unrecognised_none(
    instance: Instance, differences: Iterable[FieldDiff], *, is_start: bool
) -> Iterator[Omission]:
    """Yield a doubt for each string or model value in whose place the code has None.

    In a module that has a usual name too, a None after the start is rather a missing assignment.
    """
    roles = instance.roles
    if Role.NO_VALUE in roles.declared:
        return
    replaced = {text.strip('"') for x in differences if x.right == ("None",) for text in x.left}
    names = instance.candidates(Role.NO_VALUE)
    if roles.names(Role.NO_VALUE, names) and not is_start:
        return
    for name in sorted(replaced.intersection(names)):
        effect = "the code has None in its place"
        yield roles.unrecognised(Role.NO_VALUE, name, effect, instance.value_names())
