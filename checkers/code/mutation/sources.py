"""Mistakes in Python code: comparisons, conditions and updates that are wrong, one at a time."""

from __future__ import annotations

import ast
import copy
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from types import CodeType

from ....language.base.diagnostics import read_source
from ....language.ir.nodes import SourceSpan
from ....language.syntax.source import SourceFile
from ....support.files import lines_of
from ...specs.mutation.sites import MutationSite, place_of

_OTHER: dict[type[ast.cmpop], type[ast.cmpop]] = {
    ast.Lt: ast.LtE,
    ast.LtE: ast.Lt,
    ast.Gt: ast.GtE,
    ast.GtE: ast.Gt,
    ast.Eq: ast.NotEq,
    ast.NotEq: ast.Eq,
    ast.Is: ast.IsNot,
    ast.IsNot: ast.Is,
    ast.In: ast.NotIn,
    ast.NotIn: ast.In,
}
_SIGN = {
    ast.Lt: "<",
    ast.LtE: "<=",
    ast.Gt: ">",
    ast.GtE: ">=",
    ast.Eq: "==",
    ast.NotEq: "!=",
    ast.Is: "is",
    ast.IsNot: "is not",
    ast.In: "in",
    ast.NotIn: "not in",
}


@dataclass(frozen=True)
class SourceMutant:
    """A module with one mistake; `code` is ready to be run."""

    mistake: str
    place: MutationSite
    code: CodeType


@dataclass(frozen=True)
class _AstMutation:
    """A mutation of the node at index `number` in traversal order."""

    mistake: str
    number: int
    span: SourceSpan
    wrong: Callable[[ast.AST], None]


def source_mutants(path: str) -> Iterator[SourceMutant]:
    """All mistakes in the functions of a module, in the order of its lines."""
    text = read_source(path)
    tree, source = ast.parse(text, path), SourceFile(path, lines_of(text))
    found = [
        _AstMutation(mistake, number, source.span(piece), wrong)
        for number, node in enumerate(ast.walk(tree))
        for piece, mistake, wrong in _changes(node)
    ]
    for change in sorted(found, key=lambda one: (one.span.line, one.number)):
        mistaken = copy.deepcopy(tree)
        node = next(n for i, n in enumerate(ast.walk(mistaken)) if i == change.number)
        change.wrong(node)
        ast.fix_missing_locations(mistaken)
        code = compile(mistaken, path, "exec")
        yield SourceMutant(change.mistake, place_of(change.span), code)


_Wrong = Callable[[ast.AST], None]


def _changes(node: ast.AST) -> Iterator[tuple[ast.expr | ast.stmt, str, _Wrong]]:
    """Yield the mutations of a node: the affected piece, a description and the edit."""
    match node:
        case ast.FunctionDef(body=body) | ast.AsyncFunctionDef(body=body):
            for place, statement in enumerate(body):
                if _updates(statement):
                    yield statement, "an update is left out", _without(place)
        case ast.Compare() | ast.BoolOp() | ast.If():
            piece = node.test if isinstance(node, ast.If) else node
            for mistake, wrong in _of_conditions(node):
                yield piece, mistake, wrong


def _of_conditions(node: ast.AST) -> Iterator[tuple[str, _Wrong]]:
    match node:
        case ast.Compare(ops=[op]) if type(op) in _OTHER:
            other = _OTHER[type(op)]
            yield f"`{_SIGN[other]}`, not `{_SIGN[type(op)]}`", _with_op(other)
        case ast.BoolOp(op=ast.And()):
            yield "`or`, not `and`", _joined_by(ast.Or)
        case ast.BoolOp(op=ast.Or()):
            yield "`and`, not `or`", _joined_by(ast.And)
        case ast.If():
            yield "the condition is always taken for true", _decided(True)
            yield "the condition is never taken for true", _decided(False)


def _updates(statement: ast.stmt) -> bool:
    """Return True for a call, or a statement that changes non-local state."""
    match statement:
        case ast.Expr(value=ast.Call() | ast.Await()) | ast.AugAssign():
            return True
        case ast.Assign(targets=[ast.Attribute() | ast.Subscript()]):
            return True
    return False


def _with_op(other: type[ast.cmpop]) -> Callable[[ast.AST], None]:
    def wrong(node: ast.AST) -> None:
        assert isinstance(node, ast.Compare)
        node.ops = [other()]

    return wrong


def _joined_by(other: type[ast.boolop]) -> Callable[[ast.AST], None]:
    def wrong(node: ast.AST) -> None:
        assert isinstance(node, ast.BoolOp)
        node.op = other()

    return wrong


def _decided(always: bool) -> Callable[[ast.AST], None]:
    def wrong(node: ast.AST) -> None:
        assert isinstance(node, ast.If)
        node.test = ast.copy_location(ast.Constant(always), node.test)

    return wrong


def _without(place: int) -> Callable[[ast.AST], None]:
    def wrong(node: ast.AST) -> None:
        assert isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
        node.body[place] = ast.copy_location(ast.Pass(), node.body[place])

    return wrong
