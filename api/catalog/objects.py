"""Names the classes and objects that a caller gives in place of `file.py:Name`.

Settings, traces and workers refer to code by name. While a call runs, such a name leads back to
the very object, in forked workers too.
"""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from types import ModuleType

from quorate.language.base.sources import file_of_globals
from quorate.support.files import relative_path

IN_MEMORY = "<memory>"
"""The place of an object that no other process can import."""

_held: dict[str, object] = {}


@contextmanager
def holding_objects() -> Iterator[None]:
    """Forget the objects that get a name inside the block."""
    before = dict(_held)
    try:
        yield
    finally:
        _held.clear()
        _held.update(before)


def hold(value: object) -> str:
    """Give an object its name for the rest of this call, and return the name."""
    name = name_of(value)
    while _held.setdefault(name, value) is not value:
        name += "_"
    return name


def held(name: str) -> object | None:
    """The object that has been given this name, if there is one."""
    return _held.get(name)


def held_modules() -> list[ModuleType]:
    """The modules that define the objects of this call."""
    return [module_of(value) for value in _held.values()]


def name_of(value: object) -> str:
    """An object's `file.py:Name` if a command would find it there, else `<memory>:Name`."""
    module = module_of(value)
    own = getattr(value, "__name__", type(value).__name__)
    keys = [key for key, member in vars(module).items() if member is value]
    file = file_of_globals(vars(module))
    if keys and os.path.isfile(file):
        return f"{relative_path(file)}:{own if own in keys else keys[0]}"
    identifier = re.sub(r"\W", "", str(own))
    return f"{IN_MEMORY}:{identifier}"


def module_of(value: object) -> ModuleType:
    """The module that defines a class, a function, or the class of an object."""
    name = getattr(value, "__module__", None) or type(value).__module__
    return sys.modules.get(name) or ModuleType(name)
