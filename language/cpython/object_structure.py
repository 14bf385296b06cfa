"""Tells what an object consists of, and whether it can change."""

from __future__ import annotations

import datetime
import decimal
import fractions
import logging
import pathlib
import re
import threading
import types
import typing
import uuid
from enum import Enum
from functools import cached_property, lru_cache
from typing import Any

from quorate.support.annotations import annotations_of

from ..collections.collections import Bag, Map, Nodes, Seq, Set
from ..collections.frozen import EmptyCollection, FrozenSeq, FrozenSet
from ..values.core import FrozenMap, Node, Text
from .library import is_frozen

_SHARED_INTS = range(-5, 257)  # CPython has one object for each
ATOMS = (
    int, str, bytes, type(None), Enum, Node, Nodes, range, type, types.ModuleType, EmptyCollection,
    FrozenSet, FrozenSeq, FrozenMap, re.Pattern, logging.Logger, logging.LoggerAdapter,
    pathlib.PurePath, uuid.UUID, fractions.Fraction, types.GenericAlias, types.MethodDescriptorType,
    types.UnionType, typing.TypeVar, getattr(typing, "TypeAliasType", type),
)  # fmt: skip
"""Classes whose objects are the same if they are equal."""
BY_TEXT = float, complex, decimal.Decimal, datetime.date, datetime.time, datetime.timedelta
"""Classes whose equal objects can be told apart, such as 0.0 and -0.0."""
ACCESSORS = "__getattribute__", "__setattr__", "__delattr__"
"""The methods of a class by which the use of an instance can be noticed."""
LANGUAGE = __package__.rpartition(".")[0]
_SCALARS = int, str, bytes, float
_PLAIN = {int, str, Text, type(None)}
_IMMUTABLE_TYPE = 1 << 8  # the flag of classes that are written in C
LOCK = type(threading.Lock())
REENTRANT = type(threading.RLock())
LOCKS = LOCK, REENTRANT


@lru_cache(maxsize=4096)
def kind_of(cls: type) -> Any:
    """The treatment of a class: a tuple of classes, `Set`, or its nearest base written in C."""
    if issubclass(cls, ATOMS) or hasattr(cls, "__quorate_record__"):
        return ATOMS
    if issubclass(cls, BY_TEXT):
        return BY_TEXT
    if issubclass(cls, Set | Seq | Map | Bag):
        return Set
    return next(one for one in cls.__mro__ if one.__flags__ & _IMMUTABLE_TYPE or one is LOCK)


@lru_cache(maxsize=4096)
def open_base(cls: type) -> Any:
    """The immutable base of a class whose objects can take attributes; `object` for a dataclass."""
    ours = cls.__module__.startswith(LANGUAGE) or issubclass(cls, Enum | Node)
    if ours or not cls.__dictoffset__ or "__dataclass_params__" in vars(cls):
        return None
    if is_frozen(cls):
        return None if hasattr(cls, "__quorate_record__") else object
    bases = *_SCALARS, *BY_TEXT, datetime.datetime, tuple, frozenset
    return next((one for one in cls.__mro__[1:] if one in bases), None)


@lru_cache(maxsize=4096)
def is_value(cls: type) -> bool:
    """True for a class whose objects have no identity, though their parts may."""
    if any(isinstance(one, cached_property) for base in cls.__mro__ for one in vars(base).values()):
        return False
    return is_frozen(cls) or cls in (types.MethodType, types.BuiltinFunctionType)


def are_equal_values(one: Any, other: Any) -> bool:
    """True for equal immutable values, which Python may keep as one object or as two."""
    cls = one.__class__
    if cls is not other.__class__ or isinstance(one, bool | Enum):
        return False
    if cls is int and one in _SHARED_INTS:
        return False
    if not (isinstance(one, (int, str, bytes, tuple, frozenset, *BY_TEXT)) or is_value(cls)):
        return False
    try:
        return one is other or bool(one == other)
    except Exception:  # noqa: BLE001 - the author's `__eq__`, which the step itself does not call
        return True


@lru_cache(maxsize=4096)
def is_plain(cls: Any) -> bool:
    """True for a built-in collection, and for a class whose objects are just their `__dict__`."""
    if cls in (list, dict, set, tuple, frozenset):
        return True
    if kind_of(cls) is not object or open_base(cls) or slots_of(cls):
        return False
    scope = next((vars(one)["__dict__"] for one in cls.__mro__ if "__dict__" in vars(one)), None)
    is_direct = cls.__getattribute__ is object.__getattribute__
    return is_direct and isinstance(scope, types.GetSetDescriptorType)


@lru_cache(maxsize=4096)
def can_be_watched(cls: Any) -> bool:
    """True for a class that has no code for the access to attributes, nor for an annotated one."""
    own = {name: one for base in cls.__mro__[-2::-1] for name, one in vars(base).items()}
    fields = (own.get(name) for base in cls.__mro__ for name in annotations_of(base))
    computes = any(hasattr(type(one), "__get__") for one in fields)
    return not computes and own.keys().isdisjoint({*ACCESSORS, "__getattr__"})


def is_written_in_python(value: Any) -> bool:
    """True for an object that consists of its attributes."""
    return kind_of(value.__class__) is object


def spelling(value: Any) -> object:
    """A key that tells equal immutable values apart, such as True and 1."""
    cls = type(value)
    if cls in _PLAIN or isinstance(value, Enum | Node):
        return None
    if isinstance(value, _SCALARS):
        base: Any = next(one for one in _SCALARS if isinstance(value, one))
        return cls, base.__repr__(value)
    if isinstance(value, frozenset):
        return frozenset((one, how) for one in frozenset.__iter__(value) if (how := spelling(one)))
    parts = vars(value).values() if is_frozen(cls) and hasattr(value, "__dict__") else ()
    parts = value.values() if isinstance(value, FrozenMap) else parts
    found = tuple(map(spelling, value if isinstance(value, tuple) else parts))
    return found if any(found) else None


def can_change(value: Any) -> bool:
    """False for an object that snapshots take as it is."""
    return kind_of(value.__class__) not in (ATOMS, BY_TEXT)


def dict_of(value: object) -> Any:
    """The `__dict__` of an object, past any hook; None without one."""
    try:
        return object.__getattribute__(value, "__dict__") if type(value).__dictoffset__ else None
    except AttributeError:  # A class written in C need not show it.
        return None


def attributes_of(value: Any) -> dict[str, Any]:
    """The attributes of an object, those in slots included."""
    own = dict_of(value) or {}
    if slots := slots_of(value.__class__):
        own = {name: getattr(value, name) for name in slots if hasattr(value, name)} | own
    return own


@lru_cache(maxsize=4096)
def slots_of(cls: type) -> tuple[str, ...]:
    """The names of the slots of a class and its bases."""
    own = (one for one in cls.__mro__ if not one.__flags__ & _IMMUTABLE_TYPE)
    members = (item for one in own for item in vars(one).items())
    return tuple(name for name, one in members if isinstance(one, types.MemberDescriptorType))
