"""`@start`: its parameters are choices, and it sets the variables that have no initial value."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from ...base.diagnostics import Code
from ...ir.capacity import is_open
from ...ir.nodes import Assign, Binder, Choose, For, If, Parameter, Path, Stmt, Var
from ...ir.types import cardinality
from ...ir.walk import parts_of
from ..core import construct
from ..core.builder import Builder
from ..core.context import SkipStatement

MOST = 2**16
"""Values of one parameter, at most."""


def choices(body: Builder, parameters: Sequence[Parameter]) -> list[Stmt]:
    """A choice among all values for each parameter."""
    out: list[Stmt] = []
    for one, node in zip(parameters, body.node.args.args[1:], strict=True):
        if is_open(one.type) or cardinality(one.type) > MOST:
            message = f"{node.arg!r} has too many values to start from each"
            advice = f"leave it out and write `{node.arg} = choose(range(3))`, say"
            body.fail(Code.SIZE, message, node, advice)
        span = body.span(node)
        out.append(Choose(Binder(one.name, one.type, construct.domain(one.type, span)), span))
    return out


def require_set(body: Builder, statements: Sequence[Stmt]) -> None:
    """Refuse a variable without an initial value that may be read before it is set."""
    variables = body.shape.variables
    unset = frozenset(name for name, variable in variables.items() if variable.unset)
    if not unset or body.sink.all():
        return
    for name in sorted(_left(body, statements, unset)):
        message = f"the variable {name} has no initial value, and @start does not always set it"
        advice = (
            f"write `self.{name} = ...` there, outside loops; a parameter is `= parameter(...)`"
        )
        span = body.sources.attribute(variables[name].owner, name)
        body.sink.error(Code.DECLARATION, message, span, advice)


def _left(body: Builder, statements: Iterable[Stmt], unset: frozenset[str]) -> frozenset[str]:
    """The variables that may still have no value after some statements."""
    for statement in statements:
        match statement:
            case Assign(Path(name, ()), value):
                _refuse_reads(body, value, unset)
                unset -= {name}
            case If(test, then, orelse):
                _refuse_reads(body, test, unset)
                unset = _left(body, then, unset) | _left(body, orelse, unset)
            case For(binder, inner):
                _refuse_reads(body, binder, unset)
                _left(body, inner, unset)
            case _:
                _refuse_reads(body, statement, unset)
    return unset


def _refuse_reads(body: Builder, root: object, unset: frozenset[str]) -> None:
    for part in parts_of(root):
        match part:
            case Var(name=name) | Path(var=name) if name in unset:
                advice = f"write `self.{name} = ...` first, or give it an initial value"
                span = part.span or body.span(body.node)
                body.sink.error(Code.NAME, f"{name!r} may have no value here", span, advice)
                raise SkipStatement
