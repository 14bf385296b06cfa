"""Finds the functions that some code may call, in whichever file they are."""

from __future__ import annotations

import contextlib
import inspect
from collections.abc import Iterable, Iterator
from types import CodeType, FunctionType, ModuleType

from ..syntax.wrappers import is_helper
from .declaration import ProcessMethod


def names_in(code: CodeType) -> set[str]:
    """The globals and attributes that some code names, in inner functions too."""
    inner = (one for one in code.co_consts if isinstance(one, CodeType))
    return set(code.co_names).union(*map(names_in, inner))


def reached(first: Iterable[object], spec: type) -> list[FunctionType]:
    """The author's functions among some members, and all that these name, directly or not."""
    todo = list(dict.fromkeys(found for one in first for found in _functions(one)))
    for function in todo:
        names = sorted(names_in(function.__code__))
        named = [function.__globals__.get(name) for name in names]
        for cell in function.__closure__ or ():
            with contextlib.suppress(ValueError):  # It is still empty.
                named.append(cell.cell_contents)
        holders = [*spec.__mro__, *(one for one in named if isinstance(one, ModuleType))]
        named += [vars(one).get(name) for one in holders for name in names]
        others = (one for one in named if not isinstance(one, ProcessMethod))  # It runs by itself.
        todo += dict.fromkeys(f for one in others for f in _functions(one) if f not in todo)
    return todo


def _functions(value: object) -> Iterator[FunctionType]:
    """A function of the author's, or the methods of a class that is no spec."""
    is_plain_class = inspect.isclass(value) and not any(map(_is_of_language, value.__mro__))
    for one in vars(value).values() if is_plain_class else [value]:
        match one:
            case (
                ProcessMethod(function=inner) | property(fget=inner) | staticmethod(__func__=inner)
            ):
                yield from _functions(inner)
            case FunctionType() if is_helper(one):
                yield one


def _is_of_language(cls: type) -> bool:
    return cls.__module__.startswith(f"{__package__.rpartition('.')[0]}.")
