"""Normalises the results of cores and adapters: runs generators, copies mutable messages."""

from __future__ import annotations

from collections.abc import Coroutine, Iterable
from copy import deepcopy
from typing import Any, TypeVar

from quorate.support.errors import UsageError

from ..coroutines import never_ran

T = TypeVar("T")


def effects_of(returned: Any) -> tuple[Any, ...]:
    """Effects as a tuple: a generator is run, and a list that its owner reuses is copied."""
    if type(returned) is tuple:
        return returned
    if isinstance(returned, Iterable):
        return tuple(returned)
    if isinstance(returned, Coroutine):
        require_run(returned)
    raise UsageError(f"expected a sequence of effects, got {returned!r}")


def require_run(returned: object) -> None:
    """Raise UsageError for the result of a function whose body has not run."""
    if kind := never_ran(returned):
        name = getattr(returned, "__qualname__", "an action")
        raise UsageError(f"{name} is a {kind}, which sessions of sans-IO cores do not run")


def is_fixed(value: object) -> bool:
    """True for a value that Python hashes by its contents, which therefore do not change."""
    try:
        hash(value)
    except TypeError:
        return False
    return value is None or type(value).__hash__ is not object.__hash__


def detached(message: T) -> T:
    """A message that shares nothing mutable with its sender, as after a real network."""
    return message if is_fixed(message) or type(message) is object else deepcopy(message)
