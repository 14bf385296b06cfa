"""The values of a TLA+ module as traces and adapters see them. Each `repr` is in TLA+ syntax.

| TLA+ | value |
| --- | --- |
| Boolean, integer | `bool`, `int` |
| string | `TlaString`, a `str` |
| model value | `ModelNode`, a `Node` |
| set | `TlaSet`, a `frozenset` |
| function on `1..n`, the empty one included | `TlaSequence`, a `tuple` |
| function on names | `TlaRecord`, a mapping whose keys are attributes too |
| any other function | `TlaFunction`, a mapping |
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable, Iterator
from enum import Enum
from typing import Any, Self

from ..base.kinds import NodeSort
from .core import FrozenMap, Node, Text, Value, order_key, singular

FIELD_NAME = re.compile(r"[0-9_]*[A-Za-z][A-Za-z0-9_]*")
ESCAPES = str.maketrans(
    {"\\": r"\\", '"': r"\"", "\n": r"\n", "\t": r"\t", "\r": r"\r", "\f": r"\f"}
)


class TlaValue:
    """A value that is written in TLA+ syntax."""

    __slots__ = ()

    def __repr__(self) -> str:
        return tla_text(self)


class TlaString(TlaValue, Text):
    """A string."""

    __slots__ = ()


class DeclaredString(TlaString):
    """A string of a module whose manifest lists the names for "no value"."""

    is_no_value = False


class ModelNode(TlaValue, Node):
    """A model value. Its sort is the constant that is a set with it, if there is one."""

    __slots__ = "_name", "is_no_value"

    def __init__(
        self,
        name: str,
        sort: NodeSort | None = None,
        index: int = 0,
        is_no_value: bool | None = None,
    ) -> None:
        super().__init__(sort or NodeSort("", 0), index)
        self._name = name
        self.is_no_value = is_no_value

    @property
    def name(self) -> str:
        """The name in the configuration."""
        return self._name

    @property
    def is_member(self) -> bool:
        """False for a value that stands alone, such as `Nil`."""
        return bool(self.sort.name)

    def sort_key(self) -> tuple[Any, ...]:
        """The `order_key` of the value."""
        return 1, "ModelNode", self.sort.name, self.index, self._name

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Node):
            return NotImplemented
        return isinstance(other, ModelNode) and self._name == other._name

    def __hash__(self) -> int:
        return hash(self._name)

    def __reduce__(self) -> tuple[Any, ...]:
        return ModelNode, (self._name, self.sort, self.index, self.is_no_value)


class PlainMember(ModelNode):
    """A string or a number as a free node, which equals that `value`.

    A number is named after its set, as `server2` is.
    """

    __slots__ = ("value",)

    def __init__(self, value: int | str, sort: NodeSort, index: int) -> None:
        is_text = isinstance(value, str)
        name = str(value) if is_text else f"{singular(sort.name).lower()}{value}"
        super().__init__(name, sort, index)
        self.value = TlaString(value) if is_text else value

    def __eq__(self, other: object) -> bool:
        if isinstance(other, PlainMember):
            return self.value == other.value and self.sort.name == other.sort.name
        return isinstance(other, int | str) and type(other) is not bool and self.value == other

    def __hash__(self) -> int:
        return hash(self.value)

    def __reduce__(self) -> tuple[Any, ...]:
        return PlainMember, (self.value, self.sort, self.index)


def with_role(value: TlaString | Node, no_value: Collection[str] | None) -> Value:
    """A name that carries its manifest's `no_value` to every comparison, if there is such a key."""
    if no_value is None:
        return value
    if isinstance(value, Node):
        return ModelNode(value.name, value.sort, value.index, value.name in no_value)
    text = DeclaredString(value)
    text.is_no_value = value in no_value
    return text


class TlaSet(TlaValue, frozenset[Any]):
    """A set. It is iterated in the same order in every process."""

    __slots__ = ()

    def __iter__(self) -> Iterator[Any]:
        return iter(sorted(super().__iter__(), key=order_key))


class TlaSequence(TlaValue, tuple[Any, ...]):
    """A sequence. Python counts its elements from 0."""

    __slots__ = ()


class TlaFunction(TlaValue, FrozenMap[Any, Any]):
    """A function that is no sequence."""

    __slots__ = ()


class TlaRecord(TlaFunction):
    """A record. A field that is named like a method of mappings is read as `record["keys"]`."""

    __slots__ = ()

    def __getattr__(self, name: str) -> Any:
        if name not in FrozenMap.__slots__ and name in self._items:
            return self._items[name]
        raise AttributeError(f"the record has no field {name!r}")


class TlaValues(tuple[Any, ...]):
    """A state, or the parameters of a label. The class says how a `bool` in it is written."""

    __slots__ = ()


class TlaVariable(str):
    """The name of a module's variable. Wherever states are compared, True is not 1 under it."""

    __slots__ = ()


class NodeParameter(str):
    """The name of an action's parameter in which some strings or numbers are `nodes`.

    They come from the named `sets`, of which the `derived` ones are known by what the spec does.
    """

    nodes: frozenset[Value]
    sets: tuple[str, ...] = ()
    derived: tuple[str, ...] = ()

    def __new__(cls, name: str, nodes: frozenset[Value] = frozenset()) -> Self:
        """A name with its nodes."""
        parameter = super().__new__(cls, name)
        parameter.nodes = nodes
        return parameter


def nodes_of(parameter: str) -> frozenset[Value]:
    """The strings and numbers that are nodes if a parameter has them."""
    return parameter.nodes if isinstance(parameter, NodeParameter) else frozenset()


class WrittenBoolean(Enum):
    """A `bool` for display. It has the spelling of TLA+, and equals no number."""

    FALSE = False
    TRUE = True

    def __repr__(self) -> str:
        return self.name


def for_reading(value: Value) -> Value:
    """A value whose parts are shown in TLA+ syntax even if they are taken out of it."""
    match value:
        case bool():
            return WrittenBoolean(value)
        case TlaSet() | TlaSequence():
            return type(value)(map(for_reading, value))
        case TlaFunction():
            return type(value)((for_reading(key), for_reading(value[key])) for key in value)
    return value


def entries_of(function: TlaFunction | TlaSequence) -> TlaFunction:
    """A function as a mapping, even if it is a sequence."""
    return function if isinstance(function, TlaFunction) else TlaFunction(enumerate(function, 1))


def entry_name(name: str, function: Value, key: Value) -> str:
    """The expression for an entry of a function, such as `log[2]` or `message.term`."""
    return f"{name}.{key}" if isinstance(function, TlaRecord) else f"{name}[{tla_text(key)}]"


def tla_function(pairs: Iterable[tuple[Value, Value]]) -> TlaFunction | TlaSequence:
    """The function with some pairs of argument and result."""
    results = dict(pairs)
    indices = range(1, len(results) + 1)
    if all(type(key) is int and key in indices for key in results):
        return TlaSequence(results[index] for index in indices)
    if all(isinstance(key, str) and FIELD_NAME.fullmatch(key) for key in results):
        return TlaRecord(results)
    return TlaFunction(results)


def tla_text(value: Value, part: Callable[[Value], str] | None = None) -> str:
    """A value in TLA+ syntax. `part` writes the values within it."""
    part = part or tla_text
    match value:
        case bool():
            return "TRUE" if value else "FALSE"
        case str():
            return f'"{value.translate(ESCAPES)}"'
        case Node():
            return value.name
        case TlaSet():
            return "{" + ", ".join(map(part, value)) + "}"
        case TlaSequence():
            return "<<" + ", ".join(map(part, value)) + ">>"
        case TlaRecord():
            return "[" + ", ".join(f"{name} |-> {part(value[name])}" for name in value) + "]"
        case TlaFunction():
            return "(" + " @@ ".join(f"{tla_text(k)} :> {part(value[k])}" for k in value) + ")"
    return repr(value)
