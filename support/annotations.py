"""Reads the annotations of users' code alike on every version of Python.

Since 3.14 an annotation is evaluated when it is first read, and may name what does not exist by
then. Since 3.12 there are `type` statements and lists of type parameters. The functions here turn
these into their older spellings.
"""

from __future__ import annotations

import inspect
import sys
import types
import typing
from collections.abc import Callable, Mapping
from importlib import import_module
from typing import Any

_Read = typing.TypeVar("_Read")

_AS_TEXT = import_module("annotationlib").Format.STRING if sys.version_info >= (3, 14) else None


def annotations_of(thing: Any) -> dict[str, Any]:
    """The own annotations of a class or function; as strings if one cannot be evaluated."""
    return _read(inspect.get_annotations, thing, "format")


def signature_of(function: Any, *, follow_wrapped: bool = True) -> inspect.Signature:
    """`inspect.signature`, with the annotations as strings if one cannot be evaluated."""
    return _read(inspect.signature, function, "annotation_format", follow_wrapped=follow_wrapped)


def _read(reader: Callable[..., _Read], thing: Any, keyword: str, **options: Any) -> _Read:
    try:
        return reader(thing, **options)
    except Exception:
        if _AS_TEXT is None:
            raise
    return reader(thing, **options, **{keyword: _AS_TEXT})


def type_parameters(thing: Any, owner: type | None = None) -> dict[str, Any]:
    """The names such as `T` of `def f[T]` or `class C[T]` that a function or class can see.

    `owner` is the class in which it stands, for one that its qualified name does not lead to.
    """
    around = []
    scope = getattr(thing, "__globals__", {})
    for name in getattr(thing, "__qualname__", "").split(".")[:-1]:
        around.append(found := scope.get(name))
        scope = getattr(found, "__dict__", {})
    lists = (getattr(one, "__type_params__", ()) for one in (*around, owner, thing))
    return {one.__name__: one for found in lists if isinstance(found, tuple) for one in found}


def hint_in(annotation: Any, scope: dict[str, Any], inner: Mapping[str, Any]) -> Any:
    """An annotation with its names in quotes looked up."""
    written = types.SimpleNamespace(__annotations__={"it": annotation})
    return typing.get_type_hints(written, scope, dict(inner), include_extras=True)["it"]


def is_alias(value: object) -> bool:
    """True for what a `type` statement defines, or `TypeAliasType` of typing_extensions."""
    return type(value).__name__ == "TypeAliasType"


def without_aliases(hint: Any, within: tuple[Any, ...] = ()) -> Any:
    """A type with each alias replaced by what it stands for. One stays where it contains itself."""
    origin = typing.get_origin(hint) or hint
    written = typing.get_args(hint)
    arguments = tuple(without_aliases(one, within) for one in written)
    if is_alias(origin) and origin not in within:
        return without_aliases(_applied(origin, arguments), (*within, origin))
    if all(new is old for new, old in zip(arguments, written, strict=True)):
        return hint
    generic: Any = typing.Union if origin is types.UnionType else origin
    return generic[arguments if arguments[1:] else arguments[0]]


def _applied(alias: Any, arguments: tuple[Any, ...]) -> Any:
    """The value of an alias, with the arguments in place of its type parameters."""
    own = type_parameters(alias)
    scope = getattr(sys.modules.get(alias.__module__), "__dict__", {})
    value = hint_in(alias.__value__, scope, own)
    given = dict(zip(own.values(), arguments, strict=False))
    if isinstance(value, typing.TypeVar):
        return given.get(value, value)
    free = value.__parameters__ if given and typing.get_origin(value) else ()
    return value[tuple(given.get(one, one) for one in free)] if free else value
