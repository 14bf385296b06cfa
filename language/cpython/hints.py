"""Reads annotations into `DeclaredType`, for one instance of a spec."""

from __future__ import annotations

import ast
import dataclasses
import sys
import types
import typing
from collections import Counter, OrderedDict, abc, defaultdict, deque
from collections.abc import Callable, Mapping
from enum import Enum
from typing import Any

from quorate.support.annotations import annotations_of, without_aliases

from ..collections.collections import Bag, Map, Nodes, Seq, Set
from ..declare.binding import integers_of
from ..declare.declarations import IntBounds, SizeBound
from ..declare.members import evaluated, member_class, type_variables
from ..declare.records import options_of
from ..declare.strings import named_strings
from ..values.core import Node
from ..values.enums import members_of
from ..values.tuples import as_dataclass, field_names, is_record_class
from .declared_types import (
    ANYTHING,
    DeclaredCollection,
    DeclaredEnum,
    DeclaredInt,
    DeclaredMap,
    DeclaredRecord,
    DeclaredStr,
    DeclaredType,
    DeclaredUnion,
)

_MANY: dict[Any, type] = {
    **{cls: cls for cls in (Set, Seq, Bag, set, frozenset, list, deque, tuple)},
    abc.Set: set,
    abc.MutableSet: set,
    abc.Sequence: list,
    abc.MutableSequence: list,
}
_KEYED: dict[Any, type] = {
    **{cls: cls for cls in (Map, dict, OrderedDict, defaultdict, Counter)},
    abc.Mapping: dict,
    abc.MutableMapping: dict,
}
_OF_BOUNDS = (
    ast.Expression, ast.Constant, ast.Name, ast.Attribute, ast.Call, ast.Load, ast.UnaryOp,
    ast.BinOp, ast.operator, ast.unaryop,
)  # fmt: skip

Variables = Mapping[Any, Any]
"""The arguments of type variables."""


class AnnotationReader:
    """The annotations of a spec whose parameters have values. `copied` copies an initial value."""

    def __init__(
        self, spec: type, parameters: Mapping[str, Any], copied: Callable[[Any], Any]
    ) -> None:
        self._copied = copied
        self._parameters = parameters
        self._variables = type_variables(spec)
        self._records: dict[Any, DeclaredRecord] = {}
        self._strings = DeclaredStr(lambda: named_strings(spec))
        every = (node for one in parameters.values() if isinstance(one, Nodes) for node in one)
        self.nodes: list[Node] = list(dict.fromkeys(every))

    def read(self, annotation: Any, owner: type | None = None) -> DeclaredType:
        """The meaning of an annotation in the body of a class. Raises ValueError for a bound."""
        return self._read(annotation, self._variables.get(owner or object, {}))

    def _read(self, hint: Any, known: Variables) -> DeclaredType:
        origin = typing.get_origin(hint) or hint
        arguments = typing.get_args(hint)
        if isinstance(hint, typing.TypeVar):
            return self._read(known.get(hint, without_aliases(hint.__bound__ or Any)), {})
        if isinstance(hint, typing.NewType):
            return self._read(without_aliases(hint.__supertype__), known)
        if origin is typing.Annotated:
            return self._bounded(self._read(arguments[0], known), arguments[1:])
        if origin in (typing.Union, types.UnionType):
            return DeclaredUnion([self._read(one, known) for one in arguments])
        if origin is typing.Literal:
            return DeclaredEnum(arguments, strict=True)
        if origin is tuple and arguments and ... not in arguments:
            items = {at: self._read(one, known) for at, one in enumerate(arguments)}
            return DeclaredRecord(tuple, lambda: items, made=True)
        if hint is None or hint is type(None):
            return DeclaredEnum((None,))
        if not isinstance(origin, type):
            return ANYTHING
        inner = [*(self._read(one, known) for one in arguments[:2]), ANYTHING, ANYTHING]
        if origin in _MANY:
            return DeclaredCollection(_MANY[origin], inner[0])
        if origin in _KEYED:
            return DeclaredMap(_KEYED[origin], inner[0], inner[1], copied=self._copied)
        if issubclass(origin, Nodes):
            return DeclaredCollection(Set, self._read(member_class(hint), {}))
        given = (known.get(t, t) if isinstance(t, typing.TypeVar) else t for t in arguments)
        return self._of_class(origin, tuple(given))

    def _of_class(self, cls: type, arguments: tuple[Any, ...]) -> DeclaredType:
        if cls is bool:
            return DeclaredEnum((False, True))
        if cls is int:
            return DeclaredInt()
        if cls is str:
            return self._strings
        if issubclass(cls, Enum):
            return DeclaredEnum(tuple(members_of(cls).values()))
        if issubclass(cls, Node):
            exact = [node for node in self.nodes if type(node) is cls]
            return DeclaredEnum(exact or [node for node in self.nodes if isinstance(node, cls)])
        if cls.__module__.partition(".")[0] in sys.stdlib_module_names:
            return ANYTHING
        family = [self.record(one, arguments) for one in _family(cls)]
        return family[0] if len(family) == 1 else DeclaredUnion(family)

    def record(self, cls: Any, arguments: tuple[Any, ...] = ()) -> DeclaredRecord:
        """The fields of a class."""
        key = (cls, repr(arguments)) if arguments else cls
        if key not in self._records:
            known = dict(zip(getattr(cls, "__parameters__", ()), arguments, strict=False))
            made = is_record_class(cls) and getattr(options_of(cls), "init", True)
            self._records[key] = DeclaredRecord(cls, lambda: self._fields(cls, known), made=made)
        return self._records[key]

    def _fields(self, cls: Any, known: Variables) -> dict[Any, DeclaredType]:
        written = {
            name: _evaluated(hint, owner)
            for owner in reversed(cls.__mro__)
            for name, hint in annotations_of(as_dataclass(owner)).items()
        }
        names = getattr(cls, "_fields", written)
        if dataclasses.is_dataclass(as_dataclass(cls)):
            names = field_names(cls)
        return {name: self._read(written.get(name, Any), known) for name in names}

    def _bounded(self, base: DeclaredType, extras: tuple[Any, ...]) -> DeclaredType:
        for one in extras:
            if isinstance(one, IntBounds) and isinstance(base, DeclaredInt):
                base = DeclaredInt(self._integer(one.low), self._integer(one.high))
                base.written_bound = one.high
                if not base.count:
                    raise ValueError(f"between({base.low}, {base.high}) is empty")
            elif isinstance(one, SizeBound) and isinstance(base, DeclaredCollection | DeclaredMap):
                most = None if one.count is None else self._integer(one.count)
                base = dataclasses.replace(base, most=most)
                base.written_bound = one.count
                if isinstance(base, DeclaredCollection):
                    base.copies = self._integer(one.copies)
            elif isinstance(one, IntBounds | SizeBound):
                word = "between" if isinstance(one, IntBounds) else "at_most"
                raise ValueError(f"{word}(...) does not apply to this type")
        return base

    def _integer(self, bound: object) -> int:
        """The value of a bound: an int, or arithmetic on parameters."""
        value = bound
        if isinstance(bound, str):
            try:
                tree = ast.parse(bound.strip(), mode="eval")
                if all(isinstance(one, _OF_BOUNDS) for one in ast.walk(tree)):
                    scope = {"__builtins__": {"len": len}, **self._parameters}
                    value = eval(compile(tree, "<bound>", "eval"), scope)
            except (SyntaxError, NameError, AttributeError, TypeError, ArithmeticError):
                pass
        if type(value) is not int:
            known = ", ".join(integers_of(self._parameters)) or "none"
            raise ValueError(f"the bound {bound!r} is not an int (int parameters: {known})")
        return value


def _evaluated(hint: Any, owner: type) -> Any:
    try:
        return evaluated(hint, dict(vars(sys.modules[owner.__module__])), vars(owner))
    except Exception:  # noqa: BLE001 - Python would not evaluate it at all
        return Any


def _family(cls: type) -> list[type]:
    """A class and those that derive from it, without a base that has no objects of its own."""
    subclasses: list[type] = type.__subclasses__(cls)
    below = [
        one
        for derived in subclasses
        # `slots=True` leaves a discarded class of the same name behind.
        if getattr(sys.modules.get(derived.__module__), derived.__name__, derived) is derived
        and not hasattr(derived, "__quorate_original__")
        for one in _family(derived)
    ]
    own = is_record_class(cls) or "__init__" in vars(cls) or not below
    return list(dict.fromkeys([cls, *below] if own else below))
