"""Checks values against annotations, and converts them to plain data and back.

Supported are `str`, `int`, `bool`, `bytes`, None, enumerations, tuples, frozensets, dataclasses
and unions. Every event and message passes through here, so each annotation is compiled to Python
functions once. Only annotations go into their source, never data.
"""

from __future__ import annotations

from base64 import b64decode
from collections.abc import Callable, Iterable, Mapping, Sequence
from collections.abc import Set as AbstractSet
from dataclasses import fields, is_dataclass
from enum import Enum
from functools import cache
from reprlib import Repr
from types import NoneType, UnionType
from typing import Any, Union, get_args, get_origin, get_type_hints

_ANY = {
    str: "isinstance({0}, str)",
    int: "(type({0}) is int and {0}.bit_length() < 13_000)",  # Python prints 4,300 digits at most.
    bool: "type({0}) is bool",
    bytes: "type({0}) is bytes",
    NoneType: "{0} is None",
}
_PORTABLE = _ANY | {
    str: "(isinstance({0}, str) and ({0}.isascii() or is_unicode({0})))",
    int: "(type({0}) is int and {0}.bit_length() <= 256)",
}


class _ShortRepr(Repr):
    def repr_int(self, x: int, level: int) -> str:
        return "a huge number" if x.bit_length() > 256 else super().repr_int(x, level)


def brief(value: object) -> str:
    """Any value in a few words, for the message of an error."""
    shortened = _ShortRepr()
    shortened.maxother = 100
    return shortened.repr(value)


def alternatives(kind: Any) -> tuple[Any, ...]:
    """The members of a union, or the annotation alone."""
    if hasattr(kind, "__value__") and not get_origin(kind):  # a `type` statement
        return alternatives(kind.__value__)
    if get_origin(kind) not in (Union, UnionType):
        return (kind,)
    return tuple(dict.fromkeys(one for member in get_args(kind) for one in alternatives(member)))


@cache
def checker(kind: Any, *, portable: bool = False) -> Callable[[Any], bool]:
    """A test for values of exactly a type. Raises TypeError for an unsupported annotation.

    `portable` also rules out integers of more than 256 bits, and text that UTF-8 cannot hold.
    """
    return _CheckerCompiler(_PORTABLE if portable else _ANY).compile(kind)


@cache
def writer(kind: Any) -> Callable[[Any], Any]:
    """A function from checked values to nested lists of text, numbers, bytes and None.

    A dataclass is the list of its fields; in a union, after its name.
    """
    return _EncoderCompiler().compile(kind)


@cache
def reader(kind: Any) -> Callable[[Any], Any]:
    """The inverse of `writer`, which also takes bytes in base64. Raises ValueError."""
    build = _DecoderCompiler().compile(kind)
    check = checker(kind)

    def read(data: Any) -> Any:
        try:
            value = build(data)
        except Exception as error:  # A dataclass may run code of its own on the unchecked fields.
            raise ValueError(f"not the form of {_name(kind)}: {error!r:.200}") from error
        return value if check(value) else conform(value, kind)

    return read


def conform(value: Any, kind: Any, *, portable: bool = False, loose: bool = False) -> Any:
    """The value with exactly a type: a list becomes a tuple, for example. Raises ValueError.

    If `loose`, an enumeration may be given by a member's value, and a dataclass as a mapping.
    """
    if checker(kind, portable=portable)(value):
        return value

    def inner(part: Any, of: Any, where: str) -> Any:
        try:
            return conform(part, of, portable=portable, loose=loose)
        except ValueError as error:
            raise ValueError(f"{where}: {error}") from None

    for one in alternatives(kind):
        if is_dataclass(one) and isinstance(one, type):
            given = value if loose and isinstance(value, Mapping) else None
            if isinstance(value, one):
                given = {name: getattr(value, name) for name in hints(one)}
            if given is not None:
                return _built(one, given, inner)
        elif (container := get_origin(one)) and isinstance(value, list | tuple | AbstractSet):
            kinds = _fixed(one) or get_args(one)[:1] * len(value)
            if len(kinds) == len(value):
                pairs = enumerate(zip(value, kinds, strict=True))
                return container(inner(part, of, f"item {at}") for at, (part, of) in pairs)
        elif (leaf := _leaf(value, one, loose)) is not value:
            return conform(leaf, one, portable=portable)
    if type(value) in alternatives(kind):
        raise ValueError("the number is too large" if type(value) is int else "invalid Unicode")
    raise ValueError(f"expected {_name(kind)}, got {brief(value)}")


def hints(kind: Any) -> Mapping[str, Any]:
    """The annotations of the fields that a dataclass is made from."""
    return _hints(kind)  # to mypy, a generic class is not a key of a cache


@cache
def _hints(kind: Any) -> Mapping[str, Any]:
    known = get_type_hints(kind)
    return {one.name: known[one.name] for one in fields(kind) if one.init}


def _built(kind: type, given: Mapping[str, Any], inner: Callable[[Any, Any, str], Any]) -> Any:
    known = hints(kind)
    if unknown := [name for name in given if name not in known]:
        raise ValueError(f"{kind.__name__} has no field {brief(unknown[0])}, only {list(known)}")
    parts = {name: inner(given[name], known[name], f"{kind.__name__}.{name}") for name in given}
    try:
        return kind(**parts)
    except TypeError as error:
        raise ValueError(str(error)) from error


def _leaf(value: Any, kind: Any, loose: bool) -> Any:
    if kind is bytes and isinstance(value, bytes | bytearray | memoryview):
        return bytes(value)
    if kind is int and isinstance(value, int) and not isinstance(value, bool):
        return int(value)
    if loose and _is_enum(kind):
        return next((member for member in kind if member.value == value), value)
    return value


def _name(kind: Any) -> str:
    if len(members := alternatives(kind)) > 1:
        return " | ".join(map(_name, members))
    (kind,) = members
    if _is_enum(kind):
        return f"{kind.__name__} ({', '.join(str(member.value) for member in kind)})"
    return "None" if kind is NoneType else str(kind) if get_origin(kind) else kind.__name__


def _is_enum(kind: Any) -> bool:
    return isinstance(kind, type) and issubclass(kind, Enum)


def _fixed(kind: Any) -> tuple[Any, ...]:
    """The items of a tuple of fixed length; empty for other containers."""
    return get_args(kind) if get_origin(kind) is tuple and ... not in get_args(kind) else ()


def _is_unicode(text: str) -> bool:
    return text.encode(errors="replace").decode() == text


def _items(data: Any) -> Sequence[Any]:
    if not isinstance(data, list | tuple):
        raise TypeError(f"expected a list, got {brief(data)}")
    return data


class _SchemaCompiler:
    """Writes a function for each compound annotation. Subclasses give the function's lines."""

    def __init__(self) -> None:
        self._scope: dict[str, Any] = {"is_unicode": _is_unicode, "items": _items, "b64": b64decode}
        self._functions: dict[Any, str] = {}

    def compile(self, kind: Any) -> Callable[[Any], Any]:
        function: Callable[[Any], Any] = eval(f"lambda x: {self.on(kind, 'x')}", self._scope)
        return function

    def on(self, kind: Any, x: str) -> str:
        """The expression for a value `x` of a type."""
        if len(members := alternatives(kind)) == 1:
            kind = members[0]
        if kind in _ANY or _is_enum(kind):
            return self.leaf(kind, x)
        if kind not in self._functions:
            name = self._functions[kind] = f"f{len(self._functions)}"
            exec("\n    ".join([f"def {name}(x):", *self._body(kind)]), self._scope)
        return f"{self._functions[kind]}({x})"

    def constant(self, value: object) -> str:
        self._scope[name := f"c{len(self._scope)}"] = value
        return name

    def _body(self, kind: Any) -> Iterable[str]:
        if len(members := alternatives(kind)) > 1:
            return self.union(members)
        if is_dataclass(kind):
            return self.record(kind)
        if _fixed(kind):
            return self.row(_fixed(kind))
        if get_origin(kind) in (tuple, frozenset) and get_args(kind):
            return self.collection(get_origin(kind).__name__, get_args(kind)[0])
        raise TypeError(
            f"cannot check or encode {kind}: use str, int, bool, bytes, None, an Enum, a tuple, "
            "a frozenset, a dataclass or a union"
        )

    leaf: Callable[..., str]
    union: Callable[..., Iterable[str]]
    record: Callable[..., Iterable[str]]
    row: Callable[..., Iterable[str]]
    collection: Callable[..., Iterable[str]]


class _CheckerCompiler(_SchemaCompiler):
    def __init__(self, leaves: Mapping[type, str]) -> None:
        super().__init__()
        self._leaves = leaves

    def leaf(self, kind: Any, x: str) -> str:
        return (self._leaves.get(kind) or f"type({{0}}) is {self.constant(kind)}").format(x)

    def union(self, members: Sequence[Any]) -> Iterable[str]:
        for one in filter(is_dataclass, members):
            yield f"if type(x) is {self.constant(one)}: return {self.on(one, 'x')}"
        others = [self.on(one, "x") for one in members if not is_dataclass(one)]
        yield f"return {' or '.join(others) or False}"

    def record(self, kind: Any) -> Iterable[str]:
        parts = (self.on(of, f"x.{name}") for name, of in hints(kind).items())
        yield " and ".join([f"return type(x) is {self.constant(kind)}", *parts])

    def row(self, kinds: Sequence[Any]) -> Iterable[str]:
        parts = (self.on(of, f"x[{at}]") for at, of in enumerate(kinds))
        yield " and ".join([f"return type(x) is tuple and len(x) == {len(kinds)}", *parts])

    def collection(self, container: str, item: Any) -> Iterable[str]:
        yield f"if type(x) is not {container}: return False"
        yield "for y in x:"
        yield f"    if not {self.on(item, 'y')}: return False"
        yield "return True"


def _tagged(members: Sequence[Any]) -> tuple[dict[str, Any], Any]:
    """A union's dataclasses by name, and its other member that needs converting, if it has one."""
    named = {_name(one): one for one in members if is_dataclass(one)}
    others = [one for one in members if one not in (str, int, bool, NoneType, *named.values())]
    if others and len(set(members) - {NoneType}) > 1:
        raise TypeError(f"cannot tell {_name(others[0])} from the other members of a union")
    return named, others[0] if others else None


class _EncoderCompiler(_SchemaCompiler):
    def leaf(self, kind: Any, x: str) -> str:
        return f"{x}.name" if _is_enum(kind) else x

    def union(self, members: Sequence[Any]) -> Iterable[str]:
        named, other = _tagged(members)
        for name, one in named.items():
            parts = ", ".join([repr(name), *self._fields(one)])
            yield f"if type(x) is {self.constant(one)}: return [{parts}]"
        yield f"return None if x is None else {self.on(other, 'x')}" if other else "return x"

    def record(self, kind: Any) -> Iterable[str]:
        yield f"return [{', '.join(self._fields(kind))}]"

    def row(self, kinds: Sequence[Any]) -> Iterable[str]:
        yield f"return [{', '.join(self.on(of, f'x[{at}]') for at, of in enumerate(kinds))}]"

    def collection(self, container: str, item: Any) -> Iterable[str]:
        items = f"[{self.on(item, 'y')} for y in x]"
        yield f"return {items}" if container == "tuple" else f"return sorted({items}, key=repr)"

    def _fields(self, kind: Any) -> list[str]:
        return [self.on(of, f"x.{name}") for name, of in hints(kind).items()]


class _DecoderCompiler(_SchemaCompiler):
    def leaf(self, kind: Any, x: str) -> str:
        if kind is bytes:
            return f"(b64({x}, validate=True) if type({x}) is str else {x})"
        return f"{self.constant(kind)}[{x}]" if _is_enum(kind) else x

    def union(self, members: Sequence[Any]) -> Iterable[str]:
        named, other = _tagged(members)
        if other:
            yield f"return None if x is None else {self.on(other, 'x')}"
            return
        yield "if type(x) is not list and type(x) is not tuple: return x"
        for name, one in named.items():
            yield f"if x[0] == {name!r}:"
            yield from (f"    {line}" for line in self.record(one, "_, "))
        yield "raise KeyError(x[0])"

    def record(self, kind: Any, tag: str = "") -> Iterable[str]:
        known = hints(kind)
        by_name = any(one.kw_only for one in fields(kind))
        parts = (f"{name}=" * by_name + self.on(of, f"_{name}") for name, of in known.items())
        yield f"[{tag}{', '.join(f'_{name}' for name in known)}] = {'x' if tag else 'items(x)'}"
        yield f"return {self.constant(kind)}({', '.join(parts)})"

    def row(self, kinds: Sequence[Any]) -> Iterable[str]:
        yield f"[{', '.join(f'y{at}' for at in range(len(kinds)))}] = items(x)"
        yield f"return ({', '.join(self.on(of, f'y{at}') for at, of in enumerate(kinds))},)"

    def collection(self, container: str, item: Any) -> Iterable[str]:
        yield f"return {container}([{self.on(item, 'y')} for y in items(x)])"
