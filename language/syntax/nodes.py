"""The forms of syntax that the compiler adds to Python's."""

from __future__ import annotations

import ast
from enum import Enum, auto

from .facts import SyntaxFact


class AddressMode(Enum):
    """The form in which an expression has to yield mutable objects. See `encoding.py`."""

    VALUE = auto()  # no address at any depth
    OUTER = auto()  # the object itself, which may hold addresses
    KEYS = auto()  # OUTER for a dict, else VALUE
    ADDRESS = auto()  # its address, if it is in the state
    ELEMENTS = auto()  # the addresses of the elements of a list or deque
    LIST = auto()  # the same, only of a list
    ENTRIES = auto()  # the addresses of the values of a dict


WANT = SyntaxFact[AddressMode]()
"""The demand on an expression, in a translation with addresses."""


def want_of(node: ast.expr) -> AddressMode:
    """The demand on an expression. A subscript that the front end has made passes addresses on."""
    inherits = isinstance(node, ast.Subscript) and want_of(node.value) is not AddressMode.VALUE
    return WANT.get(node) or (AddressMode.OUTER if inherits else AddressMode.VALUE)


class OneOfNamesExpr(ast.expr):
    """A string that has to be one of `names`."""

    _fields = ("value",)
    value: ast.expr
    names: tuple[str, ...]


class CallInTry(ast.Assign):
    """A call of a helper, with each `try` around it and its local, innermost first."""

    around: tuple[tuple[ast.Try, ast.Name], ...]


class ExceptionExit(ast.Return):
    """The end of a helper by an exception that a caller catches."""


class RecursionCutoff(ast.Raise):
    """The body of a call beyond the limit."""


class LoopLimitCheck(ast.Assert):
    """The check that a `while` is within its limit."""


Comprehending = ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp
