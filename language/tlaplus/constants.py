"""The constants of a module as parameters: numbers, truth values, sizes of sets, and texts."""

from __future__ import annotations

import itertools
import re
from collections.abc import Callable, Container, Sequence

from quorate.support.errors import UsageError

from ..base.kinds import Verbatim
from .core.order import ValueOrder
from .core.printing import shown
from .core.values import Boolean, ModelValue, Value

Setting = bool | int | str

MOST_MODEL_VALUES = 1000


def is_node_set(value: Value) -> bool:
    """True for a set of model values that is not empty."""
    return type(value) is frozenset and {type(member) for member in value} == {ModelValue}


def is_string_set(value: Value) -> bool:
    """True for a set of strings that is not empty."""
    return type(value) is frozenset and {type(member) for member in value} == {str}


def setting_of(value: Value, order: ValueOrder) -> Setting:
    """A value of a configuration as a parameter."""
    if type(value) is int:
        return value
    if type(value) is Boolean:
        return bool(value)
    return len(value) if is_node_set(value) else Verbatim(shown(value, order))


def parsed_setting(given: Setting) -> Setting:
    """The parameter for a value of a command line, a manifest or a trace."""
    if not isinstance(given, str):
        return given
    text = given.strip()
    if re.fullmatch(r"[+-]?[0-9]{1,18}", text):
        return int(text)
    return {"true": True, "false": False}.get(text.lower(), Verbatim(text))


def resized(
    constant: str,
    members: Sequence[str],
    size: int,
    taken: Container[str],
    written: Callable[[str], str] = str,
) -> str:
    """A set with the first of some names, or with further ones. Raises UsageError."""
    if not 0 <= size <= MOST_MODEL_VALUES:
        allowed = f"a set of model values has 0 to {MOST_MODEL_VALUES:,} members"
        raise UsageError(f"{constant}={size}: {allowed}")
    numbered = re.fullmatch(r"(.*?)([0-9]{1,9})", members[-1])
    prefix = numbered[1] if numbered else f"{members[-1]}_"
    numbers = itertools.count(int(numbered[2]) + 1 if numbered else len(members) + 1)
    further = (name for number in numbers if (name := f"{prefix}{number}") not in taken)
    names = itertools.islice(itertools.chain(members, further), size)
    return "{" + ", ".join(map(written, names)) + "}"
