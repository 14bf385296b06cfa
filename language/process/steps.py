"""Writes the code of one step: all that may run from a point until the next.

Python has no `goto`. So a node that several ways lead to is written once, further down, and each
way leaves that node's number in a local. Any other node is written where its way arrives.
"""

from __future__ import annotations

import ast
from collections import Counter
from collections.abc import Callable, Collection
from dataclasses import dataclass
from functools import cached_property
from graphlib import TopologicalSorter
from typing import Any

from ..base.attributes import replaced
from .loops import ADD_POINT, NO_POINT
from .nodes import AwaitNode, BasicBlock, BranchNode, ExceptHandler, FlowNode, LoopHeader, reachable
from .source import ProcessScope, Untranslatable, code, expression, rebuilt, standing_for

Used = frozenset[str]

DEEPEST = 24
"""Nodes that are written one inside the other, at most: Python limits the nesting of blocks."""


@dataclass(eq=False)
class StepCodeWriter:
    """`arrive` gives the statements for reaching a point or the end, from the names used so far.

    `enter` gives those that come before any other node.
    """

    names: ProcessScope
    arrive: Callable[[FlowNode, Used], list[ast.stmt]]
    enter: Callable[[FlowNode], list[ast.stmt]]

    def __post_init__(self) -> None:
        self.next = self.names.local("next", "next_block")
        self._numbers: dict[FlowNode, int] = {}
        self.targets: set[FlowNode] = set()  # the nodes that come after a test of a number
        self._cycles: dict[FlowNode, set[FlowNode]] = {}

    def code(self, first: FlowNode) -> list[ast.stmt]:
        """The statements from a node on. Each way through them returns or raises."""
        body = _AcyclicRegion(self, first, None).code(Used())
        return [*code(f"{self.next} = 0" if self._numbers else ""), *body]

    def number(self, node: FlowNode) -> int:
        """The number of a node that is jumped to."""
        return self._numbers.setdefault(node, len(self._numbers) + 1)

    def cycle(self, head: FlowNode) -> set[FlowNode]:
        """The nodes of the rounds of a loop that pass no point; none for any other node."""
        if isinstance(head, LoopHeader) and head not in self._cycles:
            ahead = list(reachable(head, lambda one: not (_arrives(one) or one in head.outer)))
            inside = [one for one in ahead if not (_arrives(one) or one in head.outer)]
            found = self._cycles[head] = {one for one in inside if one is head}
            while more := {one for one in inside if not found.isdisjoint(one.edges())} - found:
                found |= more
            if found == set(ahead):
                raise Untranslatable(head.statement, NO_POINT, ADD_POINT)
        return self._cycles.get(head, set())


class _AcyclicRegion:
    """A step, or a round of the loop of a `head`. With each inner loop as a node, it is acyclic."""

    def __init__(self, step: StepCodeWriter, first: FlowNode, head: LoopHeader | None) -> None:
        self._step = step
        self._first = first
        self._head = head
        self._waiting: dict[FlowNode, Used] = {}  # the nodes that have been jumped to
        self._depth = 0
        self._tested = False

    def _is_outside(self, node: FlowNode) -> bool:
        head = self._head
        return head is not None and (node is head or node not in self._step.cycle(head))

    @cached_property
    def _edges(self) -> dict[FlowNode, list[FlowNode]]:
        found = dict[FlowNode, list[FlowNode]]()
        todo = [self._first]
        for node in todo:
            if not (node in found or _arrives(node) or self._is_outside(node)):
                cycle = self._step.cycle(node)
                found[node] = _exits(node, cycle) if cycle else node.edges()
                todo += found[node]
        return found

    @cached_property
    def _shared(self) -> Collection[FlowNode]:
        entries = Counter(one for edges in self._edges.values() for one in edges)
        return {one for one in self._edges if entries[one] > 1}

    def code(self, used: Used) -> list[ast.stmt]:
        """The first node, and then the shared ones, each after all that lead to it."""
        out = self._path(self._first, used)
        for node in reversed(list(TopologicalSorter(self._edges).static_order())):
            if node in self._waiting:
                used = self._waiting.pop(node)
                others = bool(self._waiting)
                self._tested |= others
                self._step.targets |= {node} if self._tested else set()
                body = self._from(node, used)
                test = expression(f"{self._step.next} == {self._step.number(node)}")
                out += [ast.If(test, body, [])] if others else body
        return out

    def _path(self, node: FlowNode, used: Used) -> list[ast.stmt]:
        """The statements for an edge to a node."""
        if _arrives(node):
            return self._step.arrive(node, used)
        if node is self._head:
            return [ast.Continue()]
        if not (node in self._shared or self._is_outside(node) or self._depth > DEEPEST):
            with replaced(self, "_depth", self._depth + 1):
                return self._from(node, used)
        jump = code(f"{self._step.next} = {self._step.number(node)}")
        if self._is_outside(node):
            return [*jump, ast.Break()]
        self._waiting[node] = used | self._waiting.get(node, used)
        return jump

    def _from(self, node: FlowNode, used: Used) -> list[ast.stmt]:
        return [*self._step.enter(node), *self._written(node, used | mentioned(node))]

    def _written(self, node: FlowNode, used: Used) -> list[ast.stmt]:
        if isinstance(node, LoopHeader) and (cycle := self._step.cycle(node)):
            return self._loop(node, cycle, used.union(*map(mentioned, cycle)))
        if isinstance(node, BranchNode):
            return _filled(rebuilt(node.statement), [self._path(one, used) for one in node.edges()])
        statements = rebuilt(node.statements) if isinstance(node, BasicBlock) else []
        rest = [self._path(one, used) for one in node.successors]
        if not isinstance(node, BasicBlock) or not node.handlers:
            return [*statements, *(rest[0] if rest else ())]
        clauses = [ast.ExceptHandler(rebuilt(one.classes), one.name, []) for one in node.handlers]
        arms = [[*rebuilt([*one.first]), *self._path(one.body, used)] for one in node.handlers]
        for clause, arm, one in zip(clauses, arms, node.handlers, strict=True):
            if self._outlives_clause(one, arm):
                clause.name = self._step.names.local((one.name, "caught"), f"{one.name}_caught")
                arm[:0] = code(f"{one.name} = {clause.name}")
        return _filled(ast.Try(statements, clauses, [], []), arms + rest)

    def _outlives_clause(self, handler: ExceptHandler, arm: list[ast.stmt]) -> bool:
        """True if an exception may be read after a jump out of its clause, which unbinds it."""
        if not handler.name or self._step.next not in mentioned(BasicBlock([], arm)):
            return False
        ahead = (handler.body, *reachable(handler.body, lambda one: not _arrives(one)))
        return any(handler.name in mentioned(one) for one in ahead)

    def _loop(self, head: LoopHeader, cycle: set[FlowNode], used: Used) -> list[ast.stmt]:
        step = self._step
        exits = self._edges[head]
        made: Any = ast.While(ast.Constant(True), [], [])
        if head.rounds and exits:  # A `for` has no `while_limit` in compiled code.
            turn = step.names.local((head, "turn"), "turn")
            every = step.names.constant("range", range)
            (made,) = code(f"for {turn} in {every}(ROUNDS + 1): pass", ROUNDS=rebuilt(head.rounds))
        made.body = _AcyclicRegion(step, head.successors[0], head).code(used)
        step.targets.update(exits)
        rest: list[ast.stmt] = []
        for node in reversed(exits):
            path = self._path(node, used)
            test = expression(f"{step.next} == {step.number(node)}")
            rest = _filled(ast.If(test, [], []), [path, rest]) if rest else path
        return [standing_for(made, head.statement), *rest]


def _arrives(node: FlowNode) -> bool:
    return isinstance(node, AwaitNode) or not (node.successors or isinstance(node, BasicBlock))


def _exits(head: FlowNode, cycle: set[FlowNode]) -> list[FlowNode]:
    """The nodes at which the step goes on after a loop."""
    ahead = reachable(head, cycle.__contains__)
    return [one for one in ahead if not (one in cycle or _arrives(one))]


def _filled(made: ast.If | ast.Match | ast.Try, arms: list[list[ast.stmt]]) -> list[ast.stmt]:
    """A statement with these blocks. A further arm is for when none of them is run."""
    blocks: list[Any] = getattr(made, "cases", None) or getattr(made, "handlers", None) or [made]
    for block, arm in zip(blocks, arms, strict=False):
        block.body = arm
    rest = arms[-1] if len(arms) > len(blocks) else []
    jump = ast.Return | ast.Continue | ast.Break
    if not rest or all(isinstance(one.body[-1], jump) for one in blocks):
        return [made, *rest]
    if isinstance(made, ast.Match):
        made.cases.append(ast.match_case(ast.MatchAs(), None, rest))
    else:
        made.orelse = rest
    return [made]


def mentioned(node: FlowNode) -> frozenset[str]:
    """The names that a node reads or assigns."""
    parts = [*getattr(node, "statements", ())]
    parts += [part for one in getattr(node, "handlers", ()) for part in one.first]
    if isinstance(node, BranchNode):
        parts.append(node.statement)
    every = (one for part in parts for one in ast.walk(part))
    found = (getattr(one, field, None) for one in every for field in ("id", "name", "rest"))
    return frozenset(filter(None, found))
