"""The tables in which handlers are looked up. `build/`, `primitives/` and extensions fill them.

A handler of a call, an operator or a pattern may return None for what it does not take.
"""

from __future__ import annotations

import ast
from collections import Counter, OrderedDict, defaultdict
from collections.abc import Callable, Sequence
from enum import Flag
from typing import Any, NamedTuple

from ...collections.collections import Bag
from ...ir import types
from ...ir.nodes import Expr, Stmt
from ..core import construct, symbols
from ..core.alias_facts import Facts
from ..core.builder import Builder, Result
from ..core.context import LazyIterable, PatternMatch
from ..core.typing_rules import is_positional
from . import blocks
from .registry import HandlerTable

Function = Callable[[Builder, ast.Call, types.Type | None], Expr | None]
Method = Callable[[Builder, Expr, str, ast.Call], Expr | None]
Operator = Callable[[Builder, Any, Expr, Expr, ast.expr], Expr | None]
Sign = Callable[[Builder, Expr, ast.UnaryOp], Expr]
Pattern = Callable[[Builder, Any, Expr, ast.expr], PatternMatch | None]
Branch = Callable[[Builder, Any, Sequence[ast.stmt], Result], tuple[list[Stmt], bool]]
IteratorMaker = Callable[[blocks.PureBlock, ast.Call], LazyIterable]
Outcome = tuple[list[Stmt], Expr | None]
DictChange = Callable[[Builder, Expr, ast.expr, ast.Call], Outcome | None]


class MutatorResult(NamedTuple):
    """A collection after a change, the value of the call, and the facts of its new elements."""

    new: Expr
    result: Expr | None = None
    gains: Facts = frozenset()


class MutatingMethod(NamedTuple):
    """A method that changes a list or a set, and the numbers of arguments that it takes."""

    counts: range
    compute: Callable[[blocks.PureBlock, Expr, str, ast.Call], MutatorResult]
    of_deques: bool = False


EXPRESSIONS: HandlerTable[type, Callable[[Builder, Any, types.Type | None], Expr]] = HandlerTable()
"""By the class of the node. The last argument is the type that the context expects."""
STATEMENTS: HandlerTable[type, Callable[[Builder, Any], list[Stmt]]] = HandlerTable()
"""By the class of the node, for a statement that does not jump."""
BRANCHES: HandlerTable[type, Branch] = HandlerTable()
"""The same for one that may jump. It also translates the rest of its block, as `block` does."""
FUNCTIONS: HandlerTable[Any, Function] = HandlerTable()
"""Calls with a value, by the Python function. `signatures.py` has the decorators for it."""
PROCEDURES: HandlerTable[Any, Callable[[Builder, ast.Call], list[Stmt]]] = HandlerTable()
"""Calls as statements, by the Python function."""
ITERATORS: HandlerTable[Any, IteratorMaker] = HandlerTable()
"""Calls that return an iterator, by the Python function."""
METHODS: HandlerTable[tuple[type, str], Method] = HandlerTable()
"""Methods that change nothing, by the `python_class` of the receiver and their name."""
CHANGES: HandlerTable[tuple[type, str], MutatingMethod] = HandlerTable()
"""Methods that change a `list` or a `set`, in the same way."""
DICT_CHANGES: HandlerTable[tuple[type, str], DictChange] = HandlerTable()
"""Methods that change a dict, in the same way. They get the dict, and the syntax of its path."""
OPERATORS: HandlerTable[tuple[type, type], Operator] = HandlerTable()
"""Binary operators and `in`, by the `operand_class` of either operand and the class of the sign."""
SIGNS: HandlerTable[tuple[type, type], Sign] = HandlerTable()
"""Unary operators of what is no int, in the same way."""
PATTERNS: HandlerTable[type, Pattern] = HandlerTable()
"""By the class of the pattern. They get the subject and its syntax."""

_CLASSES: dict[type, type] = {
    types.IntType: int,
    types.SeqType: list,
    types.SetType: set,
    types.BagType: Bag,
    types.MapType: dict,
}
_FAMILIES: dict[str, type] = {one.__name__: one for one in (Counter, OrderedDict, defaultdict)}


def python_class(kind: types.Type) -> type:
    """The class under which the methods of a type are listed; `object` if it has none there."""
    if isinstance(kind, types.DictType):
        return _FAMILIES.get(kind.family, dict)
    if types.is_string(kind):
        return str
    return tuple if is_positional(kind) else _CLASSES.get(type(kind), object)


def operand_class(body: Builder, value: Expr) -> type:
    """The class under which the operators of a value are listed."""
    if construct.may_be_infinite(value):
        return float
    if symbols.is_flag(body, value):
        return Flag
    return int if isinstance(value.type, types.BoolType) else python_class(value.type)


def operate(body: Builder, sign: ast.AST, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    """Apply the first entry that takes two operands. As in Python, the left one is asked first."""
    classes = operand_class(body, left), operand_class(body, right)
    for cls in dict.fromkeys(classes[::-1] if classes[1] is float else classes):
        for handler in OPERATORS.members(cls, type(sign)):
            if (made := handler(body, sign, left, right, node)) is not None:
                return made
    return None


def changes_of(cls: type) -> list[str]:
    """The names of the methods that change a list or a set."""
    return sorted(name for owner, name in CHANGES if owner is cls)
