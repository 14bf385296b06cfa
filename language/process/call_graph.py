"""Finds the functions that some code may call, in whichever file they are."""

from __future__ import annotations

import contextlib
import inspect
import sys
from collections.abc import Iterable, Iterator
from functools import cached_property
from types import FunctionType, ModuleType

from ..base.sources import is_library_module, names_in
from ..syntax.wrappers import is_helper
from .declaration import ProcessMethod

_MAKING = "__new__", "__init__", "__post_init__"


def plain_classes(spec: type) -> list[type]:
    """The author's classes that are no specs: all in the modules that those of a spec import."""
    modules = [sys.modules.get(one.__module__) for one in spec.__mro__]
    found = list[type]()
    for module in (one for one in modules if one and _is_own_module(one, spec)):
        for value in [*vars(module).values()]:
            kind = value if isinstance(value, type | FunctionType) else type(value)
            home = value if isinstance(value, ModuleType) else sys.modules.get(kind.__module__)
            modules += [home] * (home not in modules)
            found += [value] * (home is module and _is_plain_class(value))
    return found


def descendants(cls: type) -> list[type]:
    """The author's classes that derive from one, each before its bases."""
    direct: list[type] = type.__subclasses__(cls)
    found = (one for sub in direct for one in (*descendants(sub), sub))
    own = (one for one in dict.fromkeys(found) if not _is_standard(one.__module__))
    return sorted(own, key=lambda one: -len(one.__mro__))


def overriding(cls: type, name: str, spec: type) -> list[type]:
    """The classes that may stand for a declared one, if any has another method of some name."""
    below = descendants(cls)
    if getattr(cls, "_is_protocol", False):
        every = (one for one in plain_classes(spec) if not getattr(one, "_is_protocol", False))
        below = sorted((o for o in every if hasattr(o, name)), key=lambda o: -len(o.__mro__))
    methods = {id(inspect.getattr_static(one, name, None)) for one in (cls, *below)}
    return below if len(methods) > 1 else []


def reached(first: Iterable[object], spec: type) -> list[FunctionType]:
    """The author's functions among some members, and all that these name, directly or not.

    A name stands for each method that has it, since any object may be in the state. Python
    calls special methods without naming them.
    """
    classes = plain_classes(spec)
    members = (pair for one in classes for pair in vars(one).items())
    first = (*first, *(one for name, one in members if name[:2] == "__" and name not in _MAKING))
    todo = list(dict.fromkeys(found for one in first for found in _functions(one)))
    for function in todo:
        names = sorted(names_in(function.__code__))
        named = [function.__globals__.get(name) for name in names]
        for cell in function.__closure__ or ():
            with contextlib.suppress(ValueError):  # It is still empty.
                named.append(cell.cell_contents)
        modules = (one for one in named if isinstance(one, ModuleType))
        holders = [*spec.__mro__, *classes, *modules]
        named += [vars(one).get(name) for one in holders for name in names]
        others = (one for one in named if not isinstance(one, ProcessMethod))  # It runs by itself.
        todo += dict.fromkeys(f for one in others for f in _functions(one) if f not in todo)
    return todo


def _functions(value: object) -> Iterator[FunctionType]:
    """A function of the author's, or the methods of a class that is no spec."""
    for one in vars(value).values() if _is_plain_class(value) else [value]:
        match one:
            case ProcessMethod(function=inner) | staticmethod(__func__=inner):
                yield from _functions(inner)
            case classmethod(__func__=inner) | cached_property(func=inner):
                yield from _functions(inner)
            case property():
                yield from (*_functions(one.fget), *_functions(one.fset))
            case FunctionType():
                yield from [one] * is_helper(one)
                yield from _functions(getattr(one, "__wrapped__", None))


def _is_plain_class(value: object) -> bool:
    return inspect.isclass(value) and not any(map(_is_of_language, value.__mro__))


def _is_standard(module: str) -> bool:
    return module.partition(".")[0] in sys.stdlib_module_names


def _is_own_module(module: ModuleType, spec: type) -> bool:
    """False for Quorate and other libraries, whose classes count only where code names them."""
    package, _, inner = module.__name__.partition(".")
    if package == __package__.partition(".")[0]:
        return inner.startswith("tests.")
    has_spec = any(one.__module__.partition(".")[0] == package for one in spec.__mro__[:-1])
    return has_spec or not is_library_module(module.__name__)


def _is_of_language(cls: type) -> bool:
    return cls.__module__.startswith(f"{__package__.rpartition('.')[0]}.")
