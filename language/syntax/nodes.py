"""The forms of syntax that the compiler adds to Python's."""

from __future__ import annotations

import ast
from enum import Enum, auto
from typing import Any, TypedDict, Unpack
from weakref import WeakKeyDictionary

from ..ir.nodes import Expr, Local, Span
from ..ir.types import Type


class Want(Enum):
    """The form in which an expression has to yield mutable objects. See `encoding.py`."""

    VALUE = auto()  # no address at any depth
    OUTER = auto()  # the object itself, which may hold addresses
    KEYS = auto()  # OUTER for a dict, else VALUE
    ADDRESS = auto()  # its address, if it is in the state
    ELEMENTS = auto()  # the addresses of the elements of a list or deque
    LIST = auto()  # the same, only of a list
    ENTRIES = auto()  # the addresses of the values of a dict


def want_of(node: ast.expr) -> Want:
    """The demand on an expression. A subscript that the front end has made passes addresses on."""
    inherits = isinstance(node, ast.Subscript) and want_of(node.value) is not Want.VALUE
    return notes(node).get("want", Want.OUTER if inherits else Want.VALUE)


class KnownName(ast.expr):
    """A string that has to be one of `names`."""

    _fields = ("value",)
    value: ast.expr
    names: tuple[str, ...]


class Attempt(ast.Assign):
    """A call of a helper, with each `try` around it and its local, innermost first."""

    around: tuple[tuple[ast.Try, ast.Name], ...]


class Abandon(ast.Return):
    """The end of a helper by an exception that a caller catches."""


class TooDeep(ast.Raise):
    """The body of a call beyond the limit."""


class Limit(ast.Assert):
    """The check that a `while` is within its limit."""


Comprehending = ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp


class Notes(TypedDict, total=False):
    """All that rewrites note about a node. The copies that `templates.py` makes keep them."""

    want: Want  # of an expression, in a translation with addresses
    builtin: object  # the built-in function that a name in a template means
    present: bool  # the key of a subscript is known to be there
    heap: bool  # a call of a method stands for one of `heapq`
    is_built: bool  # a string literal is not one that the author wrote
    is_iterator: bool  # an expression that is translated as a list is an iterator
    is_yield: bool  # a loop or a call stands for `yield from`
    written: ast.expr  # the author's syntax of a call of a record's method
    shown: dict[str, Type]  # the narrowings that hold if this one of two paths is taken
    text: str  # the source of an `assert` or `raise` before it was rewritten
    late: str  # a target gives this name its first None, which stands for no value
    own: bool  # a subscript only picks a position for `revisions.by_position`
    linked: bool  # a target becomes a plain second name
    # Of a function.
    code_name: str  # the name of its code, if it was a lambda
    managers: list[Any]  # the context managers that were written out in it
    changed: set[str]  # the names through which it changes an object
    varying: set[str]  # those of them that stand for several objects in turn
    # Of `with`, `try` and `except`.
    objection: str  # why the managers could not be written out
    entry: list[ast.AST]  # the code of a manager that runs before its `yield`
    classes: tuple[type, ...]  # the exceptions that a handler catches
    # Of a loop.
    indexed: ast.expr  # the collection whose keys or indexes it runs over
    since: int  # the number of changes when those were taken
    excused: set[Span]  # the changes of the collection that it allows for
    by_name: bool  # it is written out for each name in a display
    # Of the statements that follow an object while it moves.
    splits: bool  # the rest of the block is translated in both arms of this branch
    settled: bool  # the object that it stores is read back already
    rereads: bool  # it reads a stored object back
    followed: set[str]  # the names for which it has been given a branch
    kept: dict[str, Any]  # the facts that these locals get back
    freed: tuple[Local, Expr]  # the local that now owns the object of a path
    among: set[str]  # the locals from before that removal


_NO_NOTES = Notes()
_NOTES: WeakKeyDictionary[ast.AST, Notes] = WeakKeyDictionary()


def notes(node: ast.AST | None) -> Notes:
    """The notes on a node. Change them with `add_notes`."""
    return _NO_NOTES if node is None else _NOTES.get(node, _NO_NOTES)


def add_notes(node: ast.AST, **more: Unpack[Notes]) -> None:
    """Add to the notes on a node."""
    _NOTES[node] = notes(node) | more
