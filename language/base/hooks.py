"""Functions that an extension of the compiler implements. A call imports it, if it is needed."""

from __future__ import annotations

import importlib
from collections.abc import Callable
from functools import cache
from importlib.util import find_spec
from typing import Generic, ParamSpec, TypeVar

from .origin import LANGUAGE_PACKAGE

P = ParamSpec("P")

R = TypeVar("R")


class MissingExtension(Exception):
    """A spec uses a construct whose extension is not there."""


@cache
def load(extension: str) -> bool:
    """Import an extension. False if there is none of that name."""
    name = f"{LANGUAGE_PACKAGE}.compiler.extensions"
    for part in extension.split("."):
        if find_spec(name := f"{name}.{part}") is None:
            return False
    return bool(importlib.import_module(name))


class ExtensionHook(Generic[P, R]):
    """A function that the core declares and calls, and an extension implements."""

    def __init__(
        self,
        extension: str,
        default: Callable[P, R],
        when: Callable[..., object] | None,
        optional: bool,
    ) -> None:
        self.extension = extension
        self._default = default
        self._optional = optional
        self._when = when
        self._tested = when.__code__.co_argcount if when else 0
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
) -> Callable[[Callable[P, R]], ExtensionHook[P, R]]:
    """Declare a hook. `when` tests its first arguments: is the construct in use?

    If not, the body of the declaration runs, and nothing is imported. It also runs in place of an
    `optional` extension that is missing; for any other, the spec is refused.
    """
    return lambda default: ExtensionHook(extension, default, when, optional)
