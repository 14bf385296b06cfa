"""Mistakes in Python code: comparisons, conditions and updates that are wrong, one at a time."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from dataclasses import dataclass
from types import CodeType

from quorate.language.base.diagnostics import read_source
from quorate.language.syntax.source import SourceFile
from quorate.support.files import lines_of

from ...specs.mutation.sites import MutationSite, place_of

_COMPARISONS: dict[type[ast.cmpop], tuple[str, type[ast.cmpop]]] = {
    ast.Lt: ("<", ast.LtE),
    ast.LtE: ("<=", ast.Lt),
    ast.Gt: (">", ast.GtE),
    ast.GtE: (">=", ast.Gt),
    ast.Eq: ("==", ast.NotEq),
    ast.NotEq: ("!=", ast.Eq),
    ast.Is: ("is", ast.IsNot),
    ast.IsNot: ("is not", ast.Is),
    ast.In: ("in", ast.NotIn),
    ast.NotIn: ("not in", ast.In),
}
"""The sign of each comparison, and the one that a mutant has in its place."""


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
    found = [(node, *change) for node in ast.walk(tree) for change in _changes(node)]
    for node, piece, mistake, field, wrong in sorted(found, key=lambda x: source.span(x[1]).line):
        right = getattr(node, field)
        setattr(node, field, wrong)
        code = compile(tree, path, "exec")
        setattr(node, field, right)
        yield SourceMutant(mistake, place_of(source.span(piece)), code)


def _changes(node: ast.AST) -> Iterator[tuple[ast.expr | ast.stmt, str, str, object]]:
    """Yield the mutations of a node: the affected piece, a description, a field and its value."""
    match node:
        case ast.FunctionDef(body=body) | ast.AsyncFunctionDef(body=body):
            for statement in filter(_updates, body):
                nothing = ast.copy_location(ast.Pass(), statement)
                without = [nothing if one is statement else one for one in body]
                yield statement, "an update is left out", "body", without
        case ast.Compare(ops=[op]):
            sign, other = _COMPARISONS[type(op)]
            yield node, f"`{_COMPARISONS[other][0]}`, not `{sign}`", "ops", [other()]
        case ast.BoolOp(op=ast.And()):
            yield node, "`or`, not `and`", "op", ast.Or()
        case ast.BoolOp(op=ast.Or()):
            yield node, "`and`, not `or`", "op", ast.And()
        case ast.If(test=test):
            always, never = (ast.copy_location(ast.Constant(one), test) for one in (True, False))
            yield test, "the condition is always taken for true", "test", always
            yield test, "the condition is never taken for true", "test", never


def _updates(statement: ast.stmt) -> bool:
    """Return True for a call, or a statement that changes non-local state."""
    match statement:
        case ast.Expr(value=ast.Call() | ast.Await()) | ast.AugAssign():
            return True
        case ast.Assign(targets=[ast.Attribute() | ast.Subscript()]):
            return True
    return False
