"""Finds the parameters of a class that switch a fault on."""

from __future__ import annotations

import ast
import inspect
import textwrap
from collections.abc import Iterator
from contextlib import suppress

from ..base.kinds import Kind
from ..declare.declarations import ParameterDeclaration, mark_of
from .library import library_switches


def fault_switches(spec: type | None) -> dict[str, Kind | None]:
    """The library's switches, and the parameters that a loss or a duplication needs to be true."""
    found: dict[str, Kind | None] = {}
    if spec is None:
        return found
    members = [member for owner in spec.__mro__ for member in vars(owner).items()]
    parameters = {name for name, member in members if isinstance(member, ParameterDeclaration)}
    for step, member in members:
        kind = getattr(mark_of(member), "kind", None)
        if kind in (Kind.DROP, Kind.DUPLICATE):
            found |= {name: kind for name in _needed_by(spec, step) if name in parameters}
    return found | library_switches(spec)


def loss_switches(spec: type | None) -> list[str]:
    """Those that let a message be lost."""
    return [name for name, kind in fault_switches(spec).items() if kind is Kind.DROP]


def _needed_by(spec: type, step: str) -> list[str]:
    """The members whose truth a step asks for, also through the methods among them."""
    names = [step]
    for name in names:
        for function in _definitions(spec, name):
            wanted = (x for condition in _conditions(function) for x in _true_members(condition))
            names += [other for other in wanted if other not in names]
    return names


def _definitions(spec: type, name: str) -> Iterator[ast.FunctionDef]:
    for owner in spec.__mro__:
        member = vars(owner).get(name)
        function = member.fget if isinstance(member, property) else member
        if inspect.isfunction(function):
            with suppress(OSError, SyntaxError):
                statements = ast.parse(textwrap.dedent(inspect.getsource(function))).body
                yield from (node for node in statements if isinstance(node, ast.FunctionDef))


def _conditions(function: ast.FunctionDef) -> Iterator[ast.expr]:
    """The guards of a method, its result, its calls of others, and an `if` around all it does."""
    match function.body:
        case [ast.If(test, _, [])] | [ast.Expr(ast.Constant()), ast.If(test, _, [])]:
            yield test
    for statement in function.body:
        match statement:
            case ast.Expr(ast.Call(ast.Name("require") | ast.Attribute(_, "require"), [test, *_])):
                yield test
            case ast.Return(ast.expr() as test) | ast.Expr(test):
                yield test
            case ast.If(ast.UnaryOp(ast.Not(), test), [ast.Return(None)]):
                yield test


def _true_members(condition: ast.expr) -> Iterator[str]:
    match condition:
        case ast.Attribute(ast.Name(), name):
            yield name
        case ast.Call(function):
            yield from _true_members(function)
        case ast.BoolOp(_, operands):
            yield from (name for operand in operands for name in _true_members(operand))
