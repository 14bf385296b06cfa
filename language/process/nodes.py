"""The control-flow graph of a process."""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from ..base.kinds import Kind, Span


@dataclass(eq=False)
class Node:
    """A node that does nothing. Without a successor, it is the end of the process."""

    successors: list[Node] = field(default_factory=list)

    def edges(self) -> list[Node]:
        """The nodes that may come next, after an exception too."""
        return self.successors


@dataclass(frozen=True)
class Handler:
    """An `except` clause. The `finally` blocks on the way to it are the beginning of its `body`."""

    classes: ast.expr | None
    name: str | None
    body: Node


@dataclass(eq=False)
class Run(Node):
    """Statements that neither wait nor jump. Without a successor, the last one raises."""

    statements: list[ast.stmt] = field(default_factory=list)
    handlers: tuple[Handler, ...] = ()

    def edges(self) -> list[Node]:
        """The next node and the handlers."""
        return [*self.successors, *(one.body for one in self.handlers)]


@dataclass(eq=False, kw_only=True)
class Branch(Node):
    """An `if` or a `match` with a successor for each block, and a last one for when none is run."""

    statement: ast.If | ast.Match


@dataclass(eq=False, kw_only=True)
class Loop(Node):
    """The head of a loop, inside the `outer` ones.

    `rounds` is a constant that bounds the number of its rounds, if one is known.
    """

    statement: ast.stmt
    outer: tuple[Node, ...]
    rounds: ast.expr | None


@dataclass(eq=False, kw_only=True)
class Stop(Node):
    """A point. `calls` are the places of the calls that lead to it, and then its own."""

    name: str
    helper: str = ""
    calls: tuple[Span, ...]
    until: ast.expr | None = None
    kind: Kind | None = None


def reachable(first: Node, passes: Callable[[Node], bool] = lambda _: True) -> Iterator[Node]:
    """The nodes that one or more edges lead to. Only those that pass are left again."""
    seen, todo = set[Node](), list(first.edges())
    while todo:
        if (node := todo.pop()) not in seen:
            seen.add(node)
            yield node
            todo += node.edges() if passes(node) else ()
