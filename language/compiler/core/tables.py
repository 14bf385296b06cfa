"""The tables in which handlers are looked up. `build/`, `primitives/` and extensions fill them.

A handler of a call may return None for arguments that it does not take: the call is then refused.
"""

from __future__ import annotations

import ast
from collections import Counter, OrderedDict, defaultdict
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from ...ir.nodes import Expr, Stmt
from ...ir.types import BagType, DictType, IntType, MapType, SeqType, SetType, Type, is_string
from ...runtime.collections import Bag
from ..analysis.alias_facts import Facts
from ..registry import Table
from ..values import blocks
from .builder import Builder, Result
from .context import Stream
from .typing_rules import is_positional

Function = Callable[[Builder, ast.Call, Type | None], Expr | None]
Method = Callable[[Builder, Expr, str, ast.Call], Expr | None]
Branch = Callable[[Builder, Any, Sequence[ast.stmt], Result], tuple[list[Stmt], bool]]
DictChange = Callable[[Builder, Expr, ast.expr, ast.Call], tuple[list[Stmt], Expr | None] | None]


class Changed(NamedTuple):
    """A collection after a change, the value of the call, and the facts of its new elements."""

    new: Expr
    result: Expr | None = None
    gains: Facts = frozenset()


class InPlace(NamedTuple):
    """A method that changes a list or a set, and the numbers of arguments that it takes."""

    counts: range
    compute: Callable[[blocks.Block, Expr, str, ast.Call], Changed]
    of_deques: bool = False


EXPRESSIONS: Table[type, Callable[[Builder, Any, Type | None], Expr]] = Table()
"""By the class of the node. The last argument is the type that the context expects."""
STATEMENTS: Table[type, Callable[[Builder, Any], list[Stmt]]] = Table()
"""By the class of the node, for a statement that does not jump."""
BRANCHES: Table[type, Branch] = Table()
"""The same for one that may jump. It also translates the rest of its block, as `block` does."""
FUNCTIONS: Table[Any, Function] = Table()
"""Calls with a value, by the Python function. `signatures.py` has the decorators for it."""
PROCEDURES: Table[Any, Callable[[Builder, ast.Call], list[Stmt]]] = Table()
"""Calls as statements, by the Python function."""
ITERATORS: Table[Any, Callable[[blocks.Block, ast.Call], Stream]] = Table()
"""Calls that return an iterator, by the Python function."""
METHODS: Table[tuple[type, str], Method] = Table()
"""Methods that change nothing, by the `python_class` of the receiver and their name."""
CHANGES: Table[tuple[type, str], InPlace] = Table()
"""Methods that change a `list` or a `set`, in the same way."""
DICT_CHANGES: Table[str, DictChange] = Table()
"""Methods that change a dict, by name. They get the dict, and the syntax of its path."""

_CLASSES: dict[type, type] = {
    IntType: int,
    SeqType: list,
    SetType: set,
    BagType: Bag,
    MapType: dict,
}
_FAMILIES: dict[str, type] = {one.__name__: one for one in (Counter, OrderedDict, defaultdict)}


def python_class(kind: Type) -> type:
    """The class under which the methods of a type are listed; `object` if it has none there."""
    if isinstance(kind, DictType):
        return _FAMILIES.get(kind.family, dict)
    return (
        str
        if is_string(kind)
        else tuple
        if is_positional(kind)
        else _CLASSES.get(type(kind), object)
    )


def method_for(cls: type, name: str) -> Method | None:
    """The handler of a method of a class or of its bases."""
    return next(filter(None, (METHODS.get((one, name)) for one in cls.__mro__)), None)


def changes_of(cls: type) -> list[str]:
    """The names of the methods that change a list or a set."""
    return sorted(name for owner, name in CHANGES if owner is cls)
