"""The values of TLA+. Each has one representation, so Python's `==` and `hash` apply.

| value | representation |
| --- | --- |
| integer, string | `int`, `str` |
| `TRUE`, `FALSE` | `Boolean`, since Python's `True` equals 1 |
| model value | `ModelValue` |
| finite set | `frozenset` |
| function with the domain `1..n`, the empty one included | `tuple` |
| any other function, records included | `Function` |
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, ClassVar, final

Value = Any
State = tuple[Value, ...]
"""The values of the variables, in the order of their declarations."""


class Boolean:
    """The class of `TRUE` and `FALSE`."""

    __slots__ = ()

    def __bool__(self) -> bool:
        return self is TRUE

    def __repr__(self) -> str:
        return "TRUE" if self is TRUE else "FALSE"

    def __reduce__(self) -> str:
        return repr(self)


TRUE = Boolean()
FALSE = Boolean()


@final
class ModelValue:
    """A value that equals only itself. There is one object for each name.

    As under TLC, a name such as `p_1` has the `type_letter` p. Without one, that is empty.
    """

    __slots__ = ("name", "type_letter")
    name: str
    type_letter: str
    _known: ClassVar[dict[str, ModelValue]] = {}

    def __new__(cls, name: str) -> ModelValue:
        """The model value of a name."""
        value = super().__new__(cls)
        value.name = name
        value.type_letter = type_letter_of(name)
        return cls._known.setdefault(name, value)

    def __repr__(self) -> str:
        return self.name

    def __reduce__(self) -> tuple[Any, ...]:
        return ModelValue, (self.name,)


def type_letter_of(name: str) -> str:
    """The `type_letter` that a model value of a name has."""
    return name[0] if name[1:2] == "_" and name[2:] else ""


def is_untyped(value: Value) -> bool:
    """True for a model value that can be compared with anything."""
    return type(value) is ModelValue and not value.type_letter


class Function(dict[Value, Value]):
    """A function that is no sequence. It is never changed once it is in use."""

    __slots__ = ("_hash",)
    _hash: int

    def __hash__(self) -> int:  # type: ignore[override]
        try:
            return self._hash
        except AttributeError:
            self._hash = hash(frozenset(self.items()))
            return self._hash

    def __reduce__(self) -> tuple[Any, ...]:
        return Function, (dict(self),)  # The hash is another in each process.


def function_of(pairs: Mapping[Value, Value] | Iterable[tuple[Value, Value]]) -> Value:
    """The function with some pairs of argument and result."""
    function = Function(pairs)
    if function and 1 not in function:
        return function
    indices = range(1, len(function) + 1)
    if all(index in function for index in indices):
        return tuple(function[index] for index in indices)
    return function


def pairs_of(function: Value) -> Iterable[tuple[Value, Value]]:
    """The arguments of a function, each with its result."""
    return enumerate(function, 1) if type(function) is tuple else function.items()


def nested_values(values: Iterable[Value]) -> Iterator[Value]:
    """Yield some values, and all that occur within them."""
    for value in values:
        yield value
        if type(value) in (frozenset, tuple, Function):
            yield from nested_values(value)
        if type(value) is Function:
            yield from nested_values(value.values())
