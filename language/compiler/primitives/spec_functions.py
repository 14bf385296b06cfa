"""The functions of the spec language: `require`, `within`, `each`, `empty`, `is_quorum`."""

from __future__ import annotations

import ast
from enum import Enum

from ...base.diagnostics import Code
from ...declare import declarations
from ...ir.nodes import Apply, BoundLevel, Expr, Op, Require, Stmt
from ...ir.types import BOOL, DictType, MapType, Type
from ...schema.tables import SpecFeature
from ..analysis import aliases
from ..analysis.narrowing import learn
from ..core import construct
from ..core.alias_facts import FROZEN
from ..core.builder import Builder
from ..core.typing_rules import describe, join
from ..dispatch import hooks
from ..dispatch.tables import PROCEDURES
from ..functions.signatures import without_keywords
from ..values import arguments, dict_making, initial


@without_keywords(declarations.empty)
def _nothing(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    return aliases.marked(body, initial.empty_like(body, node, expected), node, frozenset({FROZEN}))


@without_keywords(declarations.each)
def _each(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    (argument,) = arguments.exactly(body, node, 1)
    if not isinstance(expected, DictType | MapType):
        body.fail(Code.TYPE, "each(...) is the value of a map", node)
    value = body.expression_hinted(argument, expected.value)
    if isinstance(expected, DictType):
        return dict_making.each(body, value, expected, node)
    return Apply(MapType(expected.key, value.type), Op.EACH, (value,), span=body.span(node))


@without_keywords(declarations.is_quorum)
def _is_quorum(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    subset, nodes = (body.source_of(argument) for argument in arguments.exactly(body, node, 2))
    if join(subset.type, nodes.type) is None:
        message = f"{describe(subset.type)} is not part of {describe(nodes.type)}"
        body.fail(Code.TYPE, message, node)
    if SpecFeature.MIXED in body.shape.resolver.features:
        subset, nodes = body.unify(subset, nodes, node)
    return Apply(BOOL, Op.QUORUM, (subset, nodes), span=body.span(node))


@without_keywords(declarations.require, declarations.within, declarations.choose)
def _statement_only(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    name = ast.unparse(node.func)
    form = "x = choose(...)" if name.endswith("choose") else f"{name}(...)"
    advice = f"write `{form}` as a line of its own"
    body.fail(Code.EFFECT, f"{name}() cannot be part of an expression", node, advice)


@PROCEDURES.entry(declarations.require)
def _require(body: Builder, node: ast.Call) -> list[Stmt]:
    count = len(node.args) + len(node.keywords)
    if not node.args or count > 2 or any(one.arg != "reason" for one in node.keywords):
        body.fail(Code.CALL, "require() takes a condition, and perhaps a reason", node)
    return [*(hooks.evaluate_reason(body, node) if count == 2 else ()), *_guard(body, node, "")]


@PROCEDURES.entry(declarations.within)
def _within(body: Builder, node: ast.Call) -> list[Stmt]:
    match node.args:
        case [limit] if not node.keywords:
            beyond = f"beyond {ast.unparse(limit)}".replace("self.", "")
        case [limit, ast.Constant(value=str(beyond))] if beyond and not node.keywords:
            pass
        case _:
            advice = 'write `within(self.crashes < self.max_crashes, "more crashes")`'
            message = "within() takes a condition, and a text that says what lies beyond it"
            body.fail(Code.CALL, message, node, advice)
    return _guard(body, node, *_described(body, beyond, limit))


def _described(body: Builder, beyond: str, limit: ast.expr) -> tuple[str, BoundLevel]:
    """The description of a bound in the IR, including the parameters that it depends on."""
    read = [inner.attr for inner in ast.walk(limit) if isinstance(inner, ast.Attribute)]
    given = {name: body.shape.parameters.get(name) for name in read}
    shown = {n: v.name if isinstance(v, Enum) else v for n, v in given.items()}
    values = {n: f"{n}={str(v).lower()}" for n, v in shown.items() if isinstance(v, int | str)}
    told = f"{beyond} ({', '.join(values.values())})" if values else beyond
    numbers = {name: value for name, value in shown.items() if type(value) is int}
    others = (name if name in numbers else text for name, text in values.items())
    level = BoundLevel((beyond, *others), tuple(numbers.values()))
    return " ".join(told.replace('"', "'").split()), level


def _guard(
    body: Builder, node: ast.Call, beyond: str, level: BoundLevel | None = None
) -> list[Stmt]:
    if not body.guards:
        body.fail(Code.EFFECT, f"{ast.unparse(node.func)}() belongs in an action", node)
    test = body.condition(node.args[0])
    body.narrowed = {**body.narrowed, **learn(body, node.args[0], True)}
    if construct.is_true(test):
        return []
    return [Require(test, body.span(node.args[0]), beyond, level)]
