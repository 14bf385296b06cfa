"""Compares terms of different readings of a module, and carries them from one to the other."""

from __future__ import annotations

import hashlib
import io
import itertools
import pickle
from collections.abc import Iterable, Iterator
from dataclasses import fields, is_dataclass
from typing import Any

from .order import ValueOrder
from .terms import Definition, Literal, Name, Variable

_INCIDENTAL = ("span", "library", "is_local", "is_recursive", "index")


def parts_of(root: object, opaque: Iterable[Definition] = ()) -> Iterator[object]:
    """All that some terms consist of, in a fixed order, with each definition that they reach.

    A definition or a bound name stands there once. Its later uses are its number. The `opaque`
    definitions are only named.
    """
    numbers: dict[object, int | str] = {definition: definition.name for definition in opaque}
    counter = itertools.count()
    waiting = [root]
    while waiting:
        part = waiting.pop()
        if isinstance(part, Definition | Name):
            if part in numbers:
                yield f"#{numbers[part]}"
                continue
            numbers[part] = next(counter)
        yield part
        if isinstance(part, Definition):
            waiting += [part.body, part.parameters]
        elif isinstance(part, tuple):
            waiting += part
        elif is_dataclass(part) and not isinstance(part, Literal | Name):
            waiting += [getattr(part, f.name) for f in fields(part) if f.name not in _INCIDENTAL]


def digest_of(root: object, opaque: Iterable[Definition] = ()) -> str:
    """A digest that layout, comments and the names of operators do not affect."""
    order = ValueOrder(())
    words: list[object] = []
    for part in parts_of(root, opaque):
        if isinstance(part, Literal):
            words.append(order.key(part.value))
        elif isinstance(part, frozenset | dict):
            words.append(order.key(part))
        elif isinstance(part, tuple):
            words.append([len(part)])
        else:
            words.append(type(part) if is_dataclass(part) else part)
    return hashlib.sha256(ascii(words).encode()).hexdigest()


def detached(root: object) -> bytes:
    """Some terms, with only the names of their variables."""

    class Pickler(pickle.Pickler):
        def persistent_id(self, obj: object) -> str | None:
            return obj.name if isinstance(obj, Variable) else None

    Pickler(data := io.BytesIO()).dump(root)
    return data.getvalue()


def attached(data: bytes, variables: Iterable[Variable]) -> Any:
    """The terms that were `detached`, over other variables. Raises KeyError for a missing one."""
    by_name = {variable.name: variable for variable in variables}

    class Unpickler(pickle.Unpickler):
        def persistent_load(self, pid: str) -> Variable:
            return by_name[pid]

    return Unpickler(io.BytesIO(data)).load()
