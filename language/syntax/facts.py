"""Facts about nodes of syntax. Each analysis declares its own kinds, and only it knows them."""

from __future__ import annotations

import ast
from collections.abc import Callable
from typing import Any, Generic, TypeVar
from weakref import WeakKeyDictionary

T = TypeVar("T")

_NOTES: WeakKeyDictionary[ast.AST, dict[SyntaxFact[Any], Any]] = WeakKeyDictionary()


class SyntaxFact(Generic[T]):
    """One kind of fact. The copies that `templates.py` makes of a node have its facts."""

    def get(self, node: ast.AST | None) -> T | None:
        """The fact about a node, if there is one."""
        found = None if node is None else _NOTES.get(node)
        return None if found is None else found.get(self)

    def set(self, node: ast.AST, value: T) -> None:
        """Record the fact about a node."""
        _NOTES.setdefault(node, {})[self] = value


def inherit(copy: ast.AST, node: ast.AST, change: Callable[[Any], Any] = lambda one: one) -> None:
    """Give the copy of a node its facts."""
    if found := _NOTES.get(node):
        _NOTES[copy] = {note: change(value) for note, value in found.items()}
