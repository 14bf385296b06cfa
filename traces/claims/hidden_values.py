"""Placeholders for hidden values, used when properties are evaluated on projected states."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import fields, is_dataclass, replace
from typing import Any

from quorate.language.values.core import FrozenBag, Node, Value
from quorate.language.values.frozen_dicts import FrozenDict

from ..partial_states import IGNORE, AnyOf


class HiddenValueError(Exception):
    """A property reads a value that the adapter hides."""


class _HiddenValue:
    """A hidden value. Using it raises HiddenValueError."""

    def _refuse(self, *_: object) -> Any:
        raise HiddenValueError

    __eq__ = __ne__ = __lt__ = __le__ = __gt__ = __ge__ = __bool__ = __hash__ = _refuse
    __len__ = __iter__ = __contains__ = __getitem__ = __getattr__ = _refuse
    __neg__ = __mul__ = __rmul__ = __mod__ = __floordiv__ = __rand__ = __ror__ = _refuse
    __add__ = __radd__ = __sub__ = __rsub__ = __and__ = __or__ = __index__ = _refuse


UNSEEN: Any = _HiddenValue()


def require_visible(value: Any) -> Any:
    """The value, for tests of identity or class, which `UNSEEN` cannot intercept."""
    if value is UNSEEN:
        raise HiddenValueError
    return value


def with_placeholders(value: Value) -> Any:
    """A projected value to be judged, with `UNSEEN` where a sentinel stands.

    Maps of nodes become lists, by the index of the node; other maps, dicts; sequences may be lists.
    The dicts of a spec keep their class.
    """
    if value is IGNORE or isinstance(value, AnyOf):
        return UNSEEN
    if isinstance(value, FrozenDict):
        return value.of({key: with_placeholders(one) for key, one in value.items()})
    if isinstance(value, Mapping) and not isinstance(value, FrozenBag):
        first = next(iter(value), None)
        if isinstance(first, Node):
            listed = [UNSEEN] * first.sort.size
            for node, one in value.items():
                listed[node.index] = with_placeholders(one)
            return listed
        return {key: with_placeholders(one) for key, one in value.items()}
    if is_dataclass(value) and not isinstance(value, type):
        hidden = [one.name for one in fields(value) if getattr(value, one.name) is IGNORE]
        return replace(value, **dict.fromkeys(hidden, UNSEEN)) if hidden else value
    return value
