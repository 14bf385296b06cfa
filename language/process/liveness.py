"""Finds the locals that a process may still read after each point."""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterable, Iterator

from ..base.attributes import replaced
from .nodes import AwaitNode, BasicBlock, BranchNode, FlowNode, reachable
from .source import (
    COMPREHENSIONS,
    SCOPES,
    ProcessScope,
    Untranslatable,
    binding_field,
    bound_in,
    name_of,
)
from .unassigned import track_assignments

Known = frozenset[str]
_ByNode = dict[FlowNode, set[str]]


class _LiveLocalsScan:
    """Follows some syntax in the order in which it runs, with the names that are surely assigned.

    `reads` are the others that it may read. Where the end is not reached, every name is known.
    """

    def __init__(self, every: Known) -> None:
        self.every = every
        self.reads = set[str]()
        self._breaks: list[Known] = []

    def block(self, nodes: Iterable[ast.AST | None], known: Known = frozenset()) -> Known:
        for node in nodes:
            known = known if node is None else self._one(node, known)
        return known

    def _one(self, node: ast.AST, known: Known) -> Known:
        match node:
            case ast.Name(name, ast.Store()):
                return known | {name}
            case ast.Name(name):
                self.reads |= {name} & self.every - known
            case ast.Assign(targets, value):
                return self.block([value, *targets], known)
            case ast.AnnAssign(target, _, value) | ast.NamedExpr(target, value):
                return self.block([value, target], known) if value else known
            case ast.AugAssign(target, _, value):
                return self.block([ast.Name(name_of(target), ast.Load()), target, value], known)
            case ast.If(test, then, orelse) | ast.IfExp(test, then, orelse):
                known = self._one(test, known)
                arms = (one if isinstance(one, list) else [one] for one in (then, orelse))
                return self.every.intersection(*(self.block(one, known) for one in arms))
            case ast.BoolOp(_, [first, *rest]) | ast.Assert(first, rest):
                known = self._one(first, known)
                self.block(rest if isinstance(rest, list) else [rest], known)
            case ast.Compare(left, _, [first, *rest]):
                known = self.block([left, first], known)
                self.block(rest, known)
            case ast.Break() | ast.Continue() | ast.Raise() | ast.Return():
                self.block(ast.iter_child_nodes(node), known)
                self._breaks += [known] * isinstance(node, ast.Break)
                return self.every
            case _:
                return self._compound(node, known)
        return known

    def _compound(self, node: ast.AST, known: Known) -> Known:
        match node:
            case ast.For(first, head) | ast.While(first as head):
                breaks: list[Known] = []
                with replaced(self, "_breaks", breaks):
                    known = self._one(head, known)
                    self.block([first, *node.body], known)
                endless = isinstance(node, ast.While) and getattr(head, "value", None) is True
                ends = self.every if endless else self.block(node.orelse, known)
                return ends.intersection(*breaks)
            case ast.Try() | ast.TryStar():
                ends = self.block([*node.body, *node.orelse], known)
                ends = ends.intersection(*(self._one(one, known) for one in node.handlers))
                return ends | self.block(node.finalbody, known)
            case ast.With(items, body):  # The manager may swallow an exception.
                known = self.block(items, known)
                self.block(body, known)
                return known
            case ast.Match(subject, cases):
                known = self._one(subject, known)
                last = cases[-1]
                catches_all = isinstance(last.pattern, ast.MatchAs) and not last.pattern.pattern
                ends = self.every if catches_all and not last.guard else known
                return ends.intersection(*(self._one(one, known) for one in cases))
        if isinstance(node, COMPREHENSIONS):
            loops = [part for one in node.generators for part in (one.iter, one.target, *one.ifs)]
            results = (one for one in ast.iter_child_nodes(node) if isinstance(one, ast.expr))
            self.block([*loops, *results], known)
            return known
        known |= {getattr(node, field)} if (field := binding_field(node)) else set()
        if isinstance(node, SCOPES):
            parts = list(ast.iter_child_nodes(node))
            shared = bound_in(node)
            own = {one.arg for one in ast.walk(parts[0]) if isinstance(one, ast.arg)}
            self.block(parts[:1], known)
            self.block(parts[1:], known | own.union(*map(bound_in, parts)) - shared)
            return known
        return self.block(ast.iter_child_nodes(node), known)


def _edges(node: FlowNode, every: Known) -> tuple[set[str], list[tuple[FlowNode, Known]]]:
    """The locals that a node reads, and its successors, each with those assigned on the way."""
    flow = _LiveLocalsScan(every)
    none = Known()
    assigned = [none] * len(node.edges())
    match node:
        case BasicBlock(successors, statements, handlers):
            assigned = [flow.block(statements)] * len(successors)
            assigned += [flow.block([o.classes, *o.first], Known([o.name or ""])) for o in handlers]
        case BranchNode(statement=ast.If(test)):
            assigned = [flow.block([test])] * 2
        case BranchNode(statement=ast.Match(subject, cases)):
            known = flow.block([subject])
            assigned = [*(flow.block([one], known) for one in cases), known]
        case AwaitNode(until=until):
            flow.block([until])
    return flow.reads, list(zip(node.edges(), assigned, strict=False))


def _settled(
    found: dict[FlowNode, set[str]], gains: Callable[[], Iterator[tuple[FlowNode, set[str]]]]
) -> None:
    size = -1
    while size != (size := sum(map(len, found.values()))):
        for node, more in gains():
            found[node] |= more


def live_locals(entry: FlowNode, names: ProcessScope, given: Known) -> dict[FlowNode, set[str]]:
    """The live locals that surely have a value at each node, besides those that are `given`.

    Raises Untranslatable for a local that cannot be kept at a point.
    """
    live, unset = _solved(entry, Known(names.locals - given))
    stops = [one for one in live if isinstance(one, AwaitNode)]
    unfit = dict(_unfit(list(live)))
    for stop in stops:
        for name in sorted(live[stop] & unfit.keys()):
            message = f"{name} is {unfit[name]}, which cannot be kept across this point"
            advice = "keep the plain values that you need of it"
            raise Untranslatable(stop.calls[-1], message, advice)
    if unsure := {name for one in stops for name in live[one] & unset[one]}:
        for name in sorted(unsure):
            track_assignments(live, name, names)
        live, unset = _solved(entry, Known(names.locals - given))
    for stop in stops:
        for name in sorted(live[stop] & unset[stop]):
            message = f"{name} may have no value at this point, and is read later"
            raise Untranslatable(stop.calls[-1], message, f"assign it first: `{name} = None`")
    return {node: live[node] - unset[node] for node in live}


def _solved(entry: FlowNode, every: Known) -> tuple[_ByNode, _ByNode]:
    """The locals that may still be read at each node, and those that may have no value there."""
    nodes = [entry, *reachable(entry)]
    effects = {node: _edges(node, every) for node in nodes}
    edges = [(node, *edge) for node in nodes for edge in effects[node][1]]
    live = {node: effects[node][0] for node in nodes}
    _settled(live, lambda: ((node, live[to] - assigned) for node, to, assigned in edges[::-1]))
    unset = {node: set(every if node is entry else ()) for node in nodes}
    _settled(unset, lambda: ((to, unset[node] - assigned) for node, to, assigned in edges))
    return live, unset


def _unfit(nodes: list[FlowNode]) -> Iterator[tuple[str, str]]:
    """The locals whose values are no state, each with what it holds."""
    for run in (one for one in nodes if isinstance(one, BasicBlock)):
        yield from ((one.name, "an exception") for one in run.handlers if one.name)
        for node in (part for one in run.statements for part in ast.walk(one)):
            match node:
                case ast.FunctionDef(name) | ast.Assign([ast.Name(name)], ast.Lambda()):
                    yield name, "a function"
                case ast.Assign([ast.Name(name)], ast.GeneratorExp()):
                    yield name, "a generator"
