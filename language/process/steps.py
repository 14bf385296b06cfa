"""Writes the code of one step: all that may run from a point until the next."""

from __future__ import annotations

import ast
from collections.abc import Callable
from typing import NamedTuple

from .loops import ADD_POINT, NO_POINT
from .nodes import Branch, Loop, Node, Run, Stop, reachable
from .source import Names, RefusedError, code, expression, rebuilt, standing_for

MOST_NODES = 3_000
"""Nodes in one step, at most. The code after a branch is written once for each way to it."""


class _Open(NamedTuple):
    """A `while` that is being written, and the nodes that a `break` out of it leads to."""

    head: Loop
    exits: list[Node]
    way: str


class Step:
    """Writes statements that all end in `return` or `raise`, or go round a loop.

    `arrive` gives the statements for reaching a point or the end, given the names used on the way.
    """

    def __init__(self, names: Names, arrive: Callable[[Node, frozenset[str]], list[ast.stmt]]):
        self._names, self._arrive = names, arrive
        self._open: list[_Open] = []
        self._size = 0

    def code(self, node: Node, used: frozenset[str] = frozenset()) -> list[ast.stmt]:
        """The statements from a node on."""
        out: list[ast.stmt] = []
        while True:
            self._size += 1
            if self._size > MOST_NODES:
                advice = "add a point that every way passes, or move branches into plain helpers"
                raise RefusedError(self._names.main.node, "a step has too many ways", advice)
            if jump := self._jump(node):
                return out + jump
            used |= mentioned(node)
            match node:
                case Branch():
                    return out + self._branch(node, used)
                case Loop() if around := _around(node):
                    return out + self._loop(node, used.union(*map(mentioned, around)))
                case Run():
                    out += self._run(node, used)
                    if not node.successors:
                        return out
                case Stop() | Node([]):
                    return out + self._arrive(node, used)
            (node,) = node.successors

    def _jump(self, node: Node) -> list[ast.stmt]:
        if not any(node in (one.head, one.head.after) for one in self._open):
            return []
        head, exits, way = self._open[-1]
        if node is head:
            return [ast.Continue()]
        exits += [node] * (node not in exits)
        return [*code(f"{way} = {exits.index(node)}"), ast.Break()]

    def _loop(self, head: Loop, used: frozenset[str]) -> list[ast.stmt]:
        loop = _Open(head, [], self._names.local((head, "exit"), "exit"))
        self._open.append(loop)
        body = self.code(head.successors[0], used)
        self._open.pop()
        out: list[ast.stmt] = code(f"{loop.way} = 0")
        out.append(standing_for(ast.While(ast.Constant(True), body, []), head.statement))
        for at, node in enumerate(loop.exits):
            rest, last = self.code(node, used), node is loop.exits[-1]
            out += rest if last else [ast.If(expression(f"{loop.way} == {at}"), rest, [])]
        return out

    def _branch(self, node: Branch, used: frozenset[str]) -> list[ast.stmt]:
        made = rebuilt(node.statement)
        arms = [self.code(one, used) for one in node.successors]
        for block in made.cases if isinstance(made, ast.Match) else [made]:
            block.body = arms.pop(0)
        return [made, *(arms[0] if arms else ())]

    def _run(self, node: Run, used: frozenset[str]) -> list[ast.stmt]:
        body: list[ast.stmt] = rebuilt(node.statements)
        clauses = []
        for one in node.handlers:
            clauses.append(
                ast.ExceptHandler(rebuilt(one.classes), one.name, self.code(one.body, used))
            )
            if one.classes is None:
                break
        return [ast.Try(body, clauses, [], [])] if clauses else body


def _around(head: Loop) -> list[Node]:
    """The nodes that may run before the head is reached again in one step; none if it is not."""
    found = list(reachable(head, lambda one: not isinstance(one, Stop) and one not in head.outer))
    if head not in found:
        return []
    if not any(isinstance(one, Stop) or one in head.outer or not one.successors for one in found):
        raise RefusedError(head.statement, NO_POINT, ADD_POINT)
    return found


def mentioned(node: Node) -> frozenset[str]:
    """The names that a node reads or assigns."""
    parts = [*getattr(node, "statements", ()), getattr(node, "statement", ast.Pass())]
    every = (
        one for part in parts[: -1 if isinstance(node, Loop) else None] for one in ast.walk(part)
    )
    found = (getattr(one, field, None) for one in every for field in ("id", "name", "rest"))
    return frozenset(filter(None, found))
