"""Puts one object in the place of another within the objects that hold it.

A tuple cannot be changed, so its own holder gets a new one. Sets, and the local variables of
functions that have begun, keep what they have.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Callable, Collection, Container, Iterator, Mapping
from contextlib import suppress
from functools import partial
from types import CellType, FunctionType, MemberDescriptorType
from typing import Any

from ..installation import Owner, file_owner
from .searching import referrers

HEAP_TYPE = 1 << 9
"""The flag of a class whose attributes can be set."""

_SEARCHES = 5
"""One more than the depth of nested tuples. Without a bound, a wrapper of `gc.get_referrers` would
keep the search going, since the tuple of its arguments is a new holder each time."""

Place = tuple[Any, Callable[[Any], object]]
"""A value, and a way to put another in its place."""


def holders_of(objects: Collection[Any], spared: Container[int]) -> dict[int, Any]:
    """By their `id`, what holds some objects, and what holds each tuple among that."""
    holders: dict[int, Any] = {}
    wanted = objects
    for _ in range(_SEARCHES):
        found = referrers(wanted) if wanted else []
        new = [one for one in found if not (one is wanted or id(one) in spared)]
        wanted = [one for one in new if _is_tuple(one) and id(one) not in holders]
        holders.update(zip(map(id, new), new, strict=True))
        del found, new  # The next search would find them.
    holders.pop(id(holders), None)
    return holders


def with_replacements(value: Any, new: Mapping[int, Any], holders: Container[int]) -> Any:
    """The `new` object for the `id` of a value, or a copy of a tuple that leads to such objects."""
    if id(value) in holders and _is_tuple(value):
        items = [with_replacements(item, new, holders) for item in value]
        return tuple.__new__(type(value), items)
    return new.get(id(value), value)


def places_in(holder: Any) -> Iterator[Place]:
    """The places in which an object refers to others."""
    kind = type(holder)
    yield from _items(holder)
    if issubclass(kind, defaultdict):
        yield holder.default_factory, partial(setattr, holder, "default_factory")
    if kind in (CellType, FunctionType):
        name = "cell_contents" if kind is CellType else "__defaults__"
        yield getattr(holder, name), partial(setattr, holder, name)
    elif kind is staticmethod:
        yield holder.__func__, holder.__init__
    elif kind is partial:
        yield holder.func, lambda function: _set_call(holder, function, holder.args)
        if not _is_ours(holder.func):  # A stand-in is given the real function in this way.
            yield holder.args, lambda arguments: _set_call(holder, holder.func, arguments)
    elif kind.__flags__ & HEAP_TYPE and not isinstance(holder, type):
        yield from _attributes(holder)


def _items(holder: Any) -> Iterator[Place]:
    """The items of a container, past the methods of a subclass."""
    base: Any = next((x for x in (dict, list, deque) if issubclass(type(holder), x)), None)
    if base is not None:
        pairs = dict.items(holder) if base is dict else enumerate(base.__iter__(holder))
        for key, value in [*pairs]:
            yield value, partial(base.__setitem__, holder, key)


def _attributes(holder: Any) -> Iterator[Place]:
    kind = type(holder)
    if kind.__dictoffset__:
        yield from _items(object.__getattribute__(holder, "__dict__"))
    slots = (
        member
        for base in kind.__mro__
        if "__slots__" in vars(base)
        for member in vars(base).values()
    )
    for slot in (slot for slot in slots if type(slot) is MemberDescriptorType):
        with suppress(AttributeError):
            yield slot.__get__(holder), partial(slot.__set__, holder)


def _set_call(holder: Any, function: Any, arguments: tuple[Any, ...]) -> None:
    holder.__setstate__((function, arguments, holder.keywords, vars(holder)))


def _is_tuple(value: Any) -> bool:
    """True for a plain tuple or a named one, which has nothing but its items."""
    kind = type(value)
    is_named = issubclass(kind, tuple) and hasattr(kind, "_make") and not kind.__dictoffset__
    return kind is tuple or is_named


def _is_ours(function: Any) -> bool:
    is_plain = type(function) is FunctionType
    return is_plain and file_owner(function.__code__.co_filename) is Owner.QUORATE
