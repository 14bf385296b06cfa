"""Rewrites `getattr(self, name)` and `setattr(self, name, value)` into a branch per variable."""

from __future__ import annotations

import ast
import re
from functools import lru_cache

from ...evaluation.traps import NO_METHOD
from ...ir.nodes import Expr, Op
from ...ir.types import Type
from ...syntax import dispatch, rewrites
from ...syntax.dispatch import is_pure
from ...syntax.forms import keep_text
from ...syntax.nodes import OneOfNamesExpr
from ...syntax.templates import cloned, edited
from ..core import construct
from ..core.builder import Builder
from ..dispatch import blocks
from ..dispatch.tables import EXPRESSIONS

_BLANK = OneOfNamesExpr.__new__(OneOfNamesExpr)


@lru_cache(maxsize=256)
@rewrites.with_variables_named.register
def branched(
    function: ast.FunctionDef, variables: tuple[str, ...], strings: frozenset[str]
) -> ast.FunctionDef:
    """A method of a spec without computed names. `strings` are those that the program names."""
    brancher = _GetattrRewriter(variables, strings)
    made: ast.FunctionDef = brancher.visit(cloned(function))
    return ast.fix_missing_locations(made) if brancher.changed else function


def _pattern(text: ast.expr) -> str:
    """A regular expression for the values of a string."""
    match text:
        case ast.Constant(str(part)):
            return re.escape(part)
        case ast.JoinedStr(parts):
            return "".join(map(_pattern, parts))
        case ast.BinOp(left, ast.Add(), right):
            return _pattern(left) + _pattern(right)
    return ".*"


class _GetattrRewriter(ast.NodeTransformer):
    def __init__(self, variables: tuple[str, ...], strings: frozenset[str]) -> None:
        self.variables = variables
        self.strings = strings
        self.changed = False

    def _cases(self, node: ast.Call, ctx: ast.expr_context) -> list[tuple[ast.expr, ast.expr]]:
        """A test and a variable for each possible name. Every test traps on any other name."""
        spec, text = node.args[:2]
        pattern = _pattern(text)
        names = tuple(
            one
            for one in self.variables
            if (one in self.strings if pattern == ".*" else re.fullmatch(pattern, one))
        )
        cases: list[tuple[ast.expr, ast.expr]] = []
        for name in names if is_pure(text) else ():
            key = edited(_BLANK, value=cloned(text), names=names)
            self.changed = True
            test = ast.Compare(key, [ast.Eq()], [ast.Constant(name)])
            cases.append((test, ast.copy_location(ast.Attribute(spec, name, ctx), node)))
        return cases * 2 if len(cases) == 1 else cases  # The last test is never evaluated.

    def generic_visit(self, node: ast.AST) -> ast.AST:
        keep_text(node)
        return super().generic_visit(node)

    def _named_first(self, node: ast.stmt, value: ast.expr) -> list[ast.stmt]:
        """The store of a name with effects in a local, if a statement evaluates it first."""
        match value:
            case ast.Call(ast.Name("getattr" | "setattr"), [ast.Name("self"), text, *_]):
                if not is_pure(text) and _pattern(text) == ".*":
                    name = f"_name_{node.lineno}_{node.col_offset}"
                    value.args[1] = ast.Name(name, ast.Load())
                    store = ast.Assign([ast.Name(name, ast.Store())], self.visit(text))
                    return [ast.copy_location(store, node)]
        return []

    def visit_Assign(self, node: ast.Assign) -> list[ast.AST]:
        return [*self._named_first(node, node.value), self.generic_visit(node)]

    def visit_Expr(self, node: ast.Expr) -> list[ast.stmt]:
        return [*self._named_first(node, node.value), self._stored(node)]

    def visit_Call(self, node: ast.Call) -> ast.expr:
        self.generic_visit(node)
        match node:
            case ast.Call(ast.Name("getattr"), [ast.Name("self"), _], []):
                if cases := self._cases(node, ast.Load()):
                    made = cases.pop()[1]
                    for test, variable in cases:
                        made = ast.copy_location(ast.IfExp(test, variable, made), node)
                    return made
        return node

    def _stored(self, node: ast.Expr) -> ast.stmt:
        self.generic_visit(node)
        match node.value:
            case ast.Call(ast.Name("setattr"), [ast.Name("self"), _, value], []) as call:
                if cases := self._cases(call, ast.Store()):
                    made: ast.stmt = ast.Assign([cases.pop()[1]], value)
                    for test, variable in cases:
                        store = ast.Assign([variable], cloned(value))
                        made = ast.copy_location(ast.If(test, [store], [made]), node)
                    return made
        return node


@lru_cache(maxsize=256)
@rewrites.with_methods_named.register
def by_name(function: ast.FunctionDef, helpers: tuple[str, ...]) -> ast.FunctionDef:
    """A method in which `getattr(self, f"on_{kind}")` picks among the helpers that begin so."""
    found = []

    class Picker(ast.NodeTransformer):
        def visit_Call(self, node: ast.Call) -> ast.expr:
            self.generic_visit(node)
            match node:
                case ast.Call(
                    ast.Name("getattr"),
                    [
                        ast.Name("self") as spec,
                        (
                            ast.JoinedStr([ast.Constant(str(start)), *_])
                            | ast.BinOp(ast.Constant(str(start)), ast.Add())
                        ) as text,
                    ],
                    [],
                ):
                    others = (one for one in helpers if one != function.name)
                    names = tuple(one for one in others if one.startswith(start))
                    if names and is_pure(text):
                        key = edited(_BLANK, value=text, names=names)
                        table = ast.Dict(
                            [ast.Constant(one) for one in names],
                            [ast.Attribute(spec, one, ast.Load()) for one in names],
                        )
                        found.append(ast.copy_location(ast.Subscript(table, key, ast.Load()), node))
                        return found[-1]
            return node

    made: ast.FunctionDef = ast.fix_missing_locations(Picker().visit(cloned(function)))
    dispatch.rewrite(made)
    return made if found else function


@EXPRESSIONS.entry(OneOfNamesExpr)
def known_name(body: Builder, node: OneOfNamesExpr, _: Type | None) -> Expr:
    """The name of a method for `getattr`."""
    block = blocks.PureBlock(body, node)
    text = block.let(body.expression(node.value))
    tests = [block.equal(text, body.constant(one, node)) for one in node.names]
    block.require(construct.junction(Op.OR, tests), NO_METHOD)
    return block.done(text)
