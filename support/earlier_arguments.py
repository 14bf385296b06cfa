"""Lets a public dataclass accept the constructor arguments of earlier releases."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any, TypeVar

Class = TypeVar("Class", bound=type[Any])


def earlier_arguments(
    convert: Callable[[dict[str, Any]], None] | None = None, /, **renamed: str
) -> Callable[[Class], Class]:
    """Decorate a dataclass whose fields have changed in name or type.

    `renamed` gives today's field for each earlier keyword. An earlier keyword takes precedence,
    since `dataclasses.replace` passes today's as well. `convert` then gets all arguments by name,
    positional ones included, and changes those that have an earlier type.
    """

    def decorate(cls: Class) -> Class:
        initialize = cls.__init__

        @functools.wraps(initialize)
        def accept(self: object, *positional: Any, **keywords: Any) -> None:
            for old in renamed.keys() & keywords.keys():
                keywords[renamed[old]] = keywords.pop(old)
            arguments = dict(zip(cls.__match_args__, positional, strict=False)) | keywords
            if len(arguments) < len(positional) + len(keywords):
                raise TypeError(f"{cls.__name__}() got too many arguments, or one of them twice")
            if convert is not None:
                convert(arguments)
            initialize(self, **arguments)

        cls.__init__ = accept
        return cls

    return decorate


def convert_texts(arguments: dict[str, Any], name: str, make: Callable[[str], object]) -> None:
    """Replace the strings in a list or tuple among the arguments by what `make` makes of them."""
    items = arguments.get(name, ())
    if any(isinstance(item, str) for item in items):
        arguments[name] = type(items)(
            make(item) if isinstance(item, str) else item for item in items
        )
