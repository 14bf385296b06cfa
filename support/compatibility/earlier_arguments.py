"""Lets a public dataclass keep the constructor arguments and the fields of earlier releases."""

from __future__ import annotations

import dataclasses
import functools
import inspect
from collections.abc import Callable
from typing import Any, Generic, TypeVar, cast

Class = TypeVar("Class", bound=type[Any])
Value = TypeVar("Value")

WITH_MOVED_FIELDS = True
"""Quorate's own mypy takes this for false, and so refuses the old names in our source."""


class MovedField(Generic[Value]):
    """A read-only attribute for a field that has moved into a part, given as `part.field`."""

    def __init__(self, path: str) -> None:
        self.part, self.field = path.split(".")

    def __get__(self, owner: object, kind: type | None = None) -> Value:
        found = self if owner is None else getattr(getattr(owner, self.part), self.field)
        return cast("Value", found)


def earlier_arguments(
    convert: Callable[[dict[str, Any]], None] | None = None, order: str = "", /, **renamed: str
) -> Callable[[Class], Class]:
    """Decorate a dataclass whose fields have changed in name, type or place.

    `renamed` gives today's field for each earlier keyword. An earlier keyword takes precedence,
    since `dataclasses.replace` passes today's as well. `convert` then gets all arguments by name,
    positional ones included, and changes those that have an earlier type.

    The argument for a `MovedField` goes into its part, which is a dataclass with a default factory.
    `order` names the positional arguments, if they are no longer the fields.
    A dataclass that extends the class takes the same arguments, and then its own.
    """
    accepting = functools.partial(_wrap_constructor, convert=convert, renamed=renamed)

    def decorate(cls: Class) -> Class:
        accepting(cls, order)
        _extend_to_subclasses(cls, order, accepting)
        return cls

    return decorate


def _extend_to_subclasses(
    base: Any, order: str, accepting: Callable[[type[Any], str], None]
) -> None:
    """Wrap a subclass's constructor at its first use, since `dataclass` has no hook."""

    def new(cls: Any, /, *_: Any, **__: Any) -> object:
        for owner in filter(_has_written_constructor, cls.__mro__[: cls.__mro__.index(base)]):
            own = [name for name in owner.__match_args__ if name not in base.__dataclass_fields__]
            accepting(owner, order and " ".join(dict.fromkeys(order.split() + own)))
        return object.__new__(cls)

    def prepare(cls: Any, /, **keywords: Any) -> None:
        super(base, cls).__init_subclass__(**keywords)
        if cls.__new__ is object.__new__:
            cls.__new__ = staticmethod(new)

    base.__init_subclass__ = classmethod(prepare)


def _wrap_constructor(
    cls: type[Any],
    order: str,
    convert: Callable[[dict[str, Any]], None] | None,
    renamed: dict[str, str],
) -> None:
    """Let one class take the earlier arguments."""
    initialize = cls.__init__
    members = (member for base in cls.__mro__ for member in vars(base).items())
    moved = {name: member for name, member in members if isinstance(member, MovedField)}
    for name in moved.keys() & cls.__dataclass_fields__.keys():  # A subclass has it again.
        del moved[name]

    @functools.wraps(initialize)
    def accept(self: object, *positional: Any, **keywords: Any) -> None:
        for old in renamed.keys() & keywords.keys():
            keywords[renamed[old]] = keywords.pop(old)
        arguments = dict(zip(cls.__match_args__, positional, strict=False)) | keywords
        if len(arguments) < len(positional) + len(keywords):
            raise TypeError(f"{cls.__name__}() got too many arguments, or one of them twice")
        if convert is not None:
            convert(arguments)
        for old in moved.keys() & arguments.keys():
            name = moved[old].part
            part = arguments.get(name) or cls.__dataclass_fields__[name].default_factory()
            change = {moved[old].field: arguments.pop(old)}
            arguments[name] = dataclasses.replace(part, **change)
        initialize(self, **arguments)

    def unpickle(self: object, state: dict[str, Any]) -> None:
        if moved.keys() & state.keys():
            accept(self, **state)
        else:
            vars(self).update(state)

    if moved:
        cls.__setstate__ = unpickle
    if order:
        cls.__match_args__ = tuple(order.split())  # type: ignore[misc]
    cls.__init__ = accept


def _has_written_constructor(cls: Any) -> bool:
    """True if a class has the constructor that `dataclass` writes, and it is not yet wrapped."""
    initialize = vars(cls).get("__init__")
    if not inspect.isfunction(initialize) or hasattr(initialize, "__wrapped__"):
        return False
    fields = {field.name for field in dataclasses.fields(cls) if field.init}
    parameters = initialize.__code__.co_varnames
    return "__match_args__" in vars(cls) and fields.issubset(parameters)


def convert_texts(arguments: dict[str, Any], name: str, make: Callable[[str], object]) -> None:
    """Replace the strings in a list or tuple among the arguments by what `make` makes of them."""
    items = arguments.get(name, ())
    if any(isinstance(item, str) for item in items):
        arguments[name] = type(items)(
            make(item) if isinstance(item, str) else item for item in items
        )
