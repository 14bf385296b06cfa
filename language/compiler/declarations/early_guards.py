"""Repeats a late guard early in its step, where engines look for a parameter's values."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from types import FunctionType

from ...base.diagnostics import Code
from ...declare.late_guards import LateGuard, late_guard
from ...declare.members import DeclaredMethod
from ...ir import types
from ...ir.analysis.definedness import KnownFacts, defined
from ...ir.analysis.guarded_parameters import drawn_from
from ...ir.analysis.hidden_traps import HiddenTrapError, with_traps_ahead
from ...ir.capacity import is_open
from ...ir.nodes import Action, Require, Stmt
from ...schema.shape import SpecSchema
from ...syntax.facts import SyntaxFact
from ...syntax.scopes import without_docstring
from ...syntax.source import SourceCache, SourceError
from ...syntax.templates import located, parsed_at
from ..core.builder import Builder
from ..dispatch.tables import STATEMENTS

_GUARD = SyntaxFact[LateGuard]()


class _EarlyGuard(ast.Expr):
    """The place at which a late guard is repeated."""


def needed(
    shape: SpecSchema, sources: SourceCache, method: DeclaredMethod, action: Action
) -> Iterator[LateGuard]:
    """The late guards of the parameters for which the engines would find no values."""

    def read(function: FunctionType) -> list[ast.stmt]:
        try:
            return list(without_docstring(sources.function(function)[0]))
        except SourceError:
            return []

    for depth, parameter in enumerate(action.parameters):
        if is_open(parameter.type) and drawn_from(action, depth) is None:
            name = sources.function(method.function)[0].args.args[depth + 1].arg
            is_int = parameter.type == types.INT
            guard = late_guard(shape.spec, method.function, name, read, is_int=is_int)
            if guard and not guard.follows_assertion:  # An early guard would hide its failure.
                yield guard


def inserted(body: Builder, nodes: Sequence[ast.stmt], late: Sequence[LateGuard]) -> list[ast.stmt]:
    """The statements of a step with its early guards."""
    made = list(nodes)
    # A revision of the function puts its own statements in front.
    added = len(nodes) - len(without_docstring(body.sources.function(body.function)[0]))
    for guard in reversed(late):
        argument = next(node for node in body.node.args.args if node.arg == guard.parameter)
        statement = located(_EarlyGuard(ast.Constant(None)), argument)
        _GUARD.set(statement, guard)
        made.insert(added + guard.leading, statement)
    return made


def keeping_traps(body: Builder, action: Action, late: Sequence[LateGuard]) -> Action:
    """The action with the failures that its early guards would hide in front of them."""
    names = {guard.parameter for guard in late}
    for depth, argument in enumerate(body.node.args.args[1:]):
        if argument.arg not in names:
            continue
        positions = [
            position
            for position, statement in enumerate(action.body)
            if isinstance(statement, Require) and statement.span == body.span(argument)
        ]
        if not positions:  # An earlier guard is never true.
            continue
        try:
            action = with_traps_ahead(action, depth, positions[-1])
        except HiddenTrapError:
            body.fail(Code.SIZE, "the code ahead of the guard may fail for any value", argument)
    return action


@STATEMENTS.entry(_EarlyGuard)
def _early_guard(body: Builder, node: _EarlyGuard) -> list[Stmt]:
    def entries(written: ast.expr, text: str) -> str:
        is_list = isinstance(body.peek(parsed_at(ast.unparse(written), node)).type, types.SeqType)
        return text if is_list else f"{text}.values()"

    guard = _GUARD.get(node)
    assert guard is not None
    test = ast.unparse(guard.test)
    if guard.selects_entry:
        test = f"{guard.parameter} in {{{guard.collection(entries)[1:-1]}}}"
    condition = body.condition(parsed_at(test, node))
    if not defined(condition, KnownFacts()):
        body.fail(Code.SIZE, "this guard may fail without the statements before it", node)
    return [Require(condition, body.span(node))]
