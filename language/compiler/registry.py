"""Tables and hooks, with which handlers register themselves. Both import extensions on demand."""

from __future__ import annotations

import importlib
from collections.abc import Callable, Hashable, Iterator
from functools import cache
from importlib.util import find_spec
from typing import Generic, ParamSpec, TypeVar

from . import extensions

K = TypeVar("K", bound=Hashable)
V = TypeVar("V")
P = ParamSpec("P")
R = TypeVar("R")

_CLAIMANTS = {key: name for name, keys in extensions.CLAIMS.items() for key in keys.split()}


class MissingExtension(Exception):
    """A spec uses a construct whose extension is not there."""


@cache
def load(extension: str) -> bool:
    """Import an extension. False if there is none of that name."""
    name = f"{extensions.__name__}.{extension}"
    return find_spec(name) is not None and bool(importlib.import_module(name))


def claimant(key: object) -> str | None:
    """The extension that claims a function, a class, or a pair of a class and a method's name."""
    owner = key[0] if type(key) is tuple and key else getattr(key, "__objclass__", key)
    if isinstance(bound := getattr(owner, "__self__", None), type):
        owner = bound
    module = str(getattr(owner, "__module__", "")).lstrip("_")
    name = str(getattr(owner, "__qualname__", "")).partition(".")[0]
    return _CLAIMANTS.get(f"{module}.{name}") or _CLAIMANTS.get(module)


class Table(Generic[K, V]):
    """Handlers by key. A key has one handler, so the order of registration means nothing."""

    def __init__(self) -> None:
        self._entries: dict[K, V] = {}

    def add(self, key: K, handler: V) -> None:
        """Make an entry."""
        if self._entries.setdefault(key, handler) is not handler:
            raise ValueError(f"{key!r} has a handler already")

    def entry(self, *keys: K) -> Callable[[V], V]:
        """Decorate the handler of some keys."""

        def register(handler: V) -> V:
            for key in keys:
                self.add(key, handler)
            return handler

        return register

    def get(self, key: K) -> V | None:
        """The handler of a key, if the core or an extension has one."""
        try:
            found = self._entries.get(key)
        except TypeError:  # A spec may call any object, also one without a hash.
            return None
        if found is None and (extension := claimant(key)) and load(extension):
            return self._entries.get(key)
        return found

    def inherited(self: Table[type, V], cls: type) -> V | None:
        """The handler of a class, or else of its nearest base."""
        return self._entries.get(cls) or next(filter(None, map(self.get, cls.__mro__)), None)

    def __iter__(self) -> Iterator[K]:
        return iter(self._entries)


class Hook(Generic[P, R]):
    """A function that the core declares and calls, and an extension implements."""

    def __init__(
        self,
        extension: str,
        default: Callable[P, R],
        when: Callable[..., object] | None,
        optional: bool,
    ) -> None:
        self.extension, self._default, self._optional = extension, default, optional
        self._when, self._tested = when, when.__code__.co_argcount if when else 0
        self.implementation: Callable[P, R] | None = None

    def register(self, implementation: Callable[P, R]) -> Callable[P, R]:
        """Decorate the implementation."""
        self.implementation = implementation
        return implementation

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> R:
        if self._when is None or self._when(*args[: self._tested]):
            if load(self.extension) and self.implementation:
                return self.implementation(*args, **kwargs)
            if not self._optional:
                raise MissingExtension(self.extension)
        return self._default(*args, **kwargs)


def hook(
    extension: str, *, when: Callable[..., object] | None = None, optional: bool = False
) -> Callable[[Callable[P, R]], Hook[P, R]]:
    """Declare a hook. `when` tests its first arguments: is the construct in use?

    If not, the body of the declaration runs, and nothing is imported. It also runs in place of an
    `optional` extension that is missing; for any other, the spec is refused.
    """
    return lambda default: Hook(extension, default, when, optional)
