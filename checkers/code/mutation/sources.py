"""Mistakes in Python code: comparisons, conditions and updates that are wrong, one at a time."""

from __future__ import annotations

import ast
import copy
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import islice
from types import CodeType

from quorate.language.base.diagnostics import read_source
from quorate.language.syntax.source import SourceFile
from quorate.support.files import lines_of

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


def source_mutants(path: str) -> Iterator[SourceMutant]:
    """All mistakes in the functions of a module, in the order of its lines."""
    text = read_source(path)
    tree = ast.parse(text, path)
    source = SourceFile(path, lines_of(text))
    found = [
        (source.span(piece), number, mistake, wrong)
        for number, node in enumerate(ast.walk(tree))
        for piece, mistake, wrong in _changes(node)
    ]
    for span, number, mistake, wrong in sorted(found, key=lambda one: (one[0].line, one[1])):
        mistaken = copy.deepcopy(tree)
        wrong(next(islice(ast.walk(mistaken), number, None)))
        ast.fix_missing_locations(mistaken)
        yield SourceMutant(mistake, place_of(span), compile(mistaken, path, "exec"))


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
            yield f"`{_SIGN[other]}`, not `{_SIGN[type(op)]}`", _with("ops", [other()])
        case ast.BoolOp(op=ast.And()):
            yield "`or`, not `and`", _with("op", ast.Or())
        case ast.BoolOp(op=ast.Or()):
            yield "`and`, not `or`", _with("op", ast.And())
        case ast.If(test=test):
            always, never = (ast.copy_location(ast.Constant(one), test) for one in (True, False))
            yield "the condition is always taken for true", _with("test", always)
            yield "the condition is never taken for true", _with("test", never)


def _updates(statement: ast.stmt) -> bool:
    """Return True for a call, or a statement that changes non-local state."""
    match statement:
        case ast.Expr(value=ast.Call() | ast.Await()) | ast.AugAssign():
            return True
        case ast.Assign(targets=[ast.Attribute() | ast.Subscript()]):
            return True
    return False


def _with(field: str, value: object) -> _Wrong:
    return lambda node: setattr(node, field, value)


def _without(place: int) -> Callable[[ast.AST], None]:
    def wrong(node: ast.AST) -> None:
        assert isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
        node.body[place] = ast.copy_location(ast.Pass(), node.body[place])

    return wrong
