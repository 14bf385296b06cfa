"""The control-flow graph of a process."""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from ..base.graphs import depth_first
from ..base.kinds import Kind, SourceSpan


@dataclass(eq=False)
class FlowNode:
    """A node that does nothing. Without a successor, it is the end of the process."""

    successors: list[FlowNode] = field(default_factory=list)

    def edges(self) -> list[FlowNode]:
        """The nodes that may come next, after an exception too."""
        return self.successors


@dataclass(frozen=True)
class ExceptHandler:
    """An `except` clause. The `finally` blocks on the way to it are the beginning of its `body`.

    `first` runs in the clause itself, where its `name` is still bound.
    """

    classes: ast.expr | None
    name: str | None
    body: FlowNode
    first: tuple[ast.stmt, ...] = ()


@dataclass(eq=False)
class BasicBlock(FlowNode):
    """Statements that neither wait nor jump. Without a successor, the last one raises."""

    statements: list[ast.stmt] = field(default_factory=list)
    handlers: tuple[ExceptHandler, ...] = ()

    def edges(self) -> list[FlowNode]:
        """The next node and the handlers."""
        return [*self.successors, *(one.body for one in self.handlers)]


@dataclass(eq=False)
class ClassTest(BasicBlock):
    """Statements that only look at an object. A process needs no step for these alone."""


@dataclass(eq=False, kw_only=True)
class FunctionEntry(BasicBlock):
    """The beginning of a call. Its statements only make some of the function's `locals` None."""

    locals: frozenset[str]


@dataclass(eq=False, kw_only=True)
class BranchNode(FlowNode):
    """An `if` or a `match` with a successor for each block, and a last one for when none is run."""

    statement: ast.If | ast.Match


@dataclass(eq=False, kw_only=True)
class LoopHeader(FlowNode):
    """The head of a loop, inside the `outer` ones.

    `rounds` is a constant that bounds the number of its rounds, if one is known.
    """

    statement: ast.stmt
    outer: tuple[FlowNode, ...]
    rounds: ast.expr | None


class NotedElements(NamedTuple):
    """The local `keys` has the `elements` as they were when a `loop` began.

    Their `collection` lies in the `variables`. `is_edited` is True if the loop may change a local
    that has it.
    """

    keys: str
    elements: ast.expr
    loop: ast.For
    variables: frozenset[str]
    is_edited: bool
    collection: ast.expr


@dataclass(eq=False, kw_only=True)
class LoopEntry(FlowNode):
    """The way into a loop, after it has noted the elements of its collections."""

    noted: list[NotedElements]


@dataclass(eq=False, kw_only=True)
class LoopRound(FlowNode):
    """The beginning of each round of a loop that has noted elements, before its test."""

    noted: list[NotedElements]


@dataclass(eq=False, kw_only=True)
class AwaitNode(FlowNode):
    """A point. `calls` are the places of the calls that lead to it, and then its own."""

    name: str
    helper: str = ""
    calls: tuple[SourceSpan, ...]
    until: ast.expr | None = None
    kind: Kind | None = None


def reachable(
    first: FlowNode, passes: Callable[[FlowNode], bool] = lambda _: True
) -> Iterator[FlowNode]:
    """The nodes that one or more edges lead to. Only those that pass are left again."""
    return depth_first(first.edges(), lambda node: node.edges() if passes(node) else ())
