"""Refinement mappings: a method that returns the abstract spec in the state it maps to."""

from __future__ import annotations

import ast
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from ...base.diagnostics import Code
from ...ir.nodes import Bind, Binder, Do, Expr, Local, Property, Refinement, SpecIR, Stmt, Var
from ...ir.walk import locals_bound, rewritten, state_read
from ...schema.shape import SpecSchema, parameter_attributes
from ...syntax.scopes import without_docstring
from ..core.builder import Builder
from ..core.context import LoadTimeConstant, SpecReference

Mapping = Callable[[SpecSchema], tuple[Expr, ...]]


def refinement_mapping(body: Builder, abstract: type) -> tuple[dict[str, Any], Mapping]:
    """The abstract spec's parameters, and a function from its shape to its variables' values."""
    *statements, last = without_docstring(body.node)
    match last:
        case ast.Return(value=ast.Call(args=[], keywords=keywords) as call):
            if body.is_call_of(call, abstract):
                given = {k.arg: k.value for k in keywords if k.arg}
                if len(given) < len(keywords):
                    message = "a mapping names each variable, without `**`"
                    body.fail(Code.SUBSET, message, call, "write them out")
                _require_one_return(body, statements, abstract.__name__)
                leading, _ = body.block(statements, None)
                return _parameters(body, abstract, given), _values(body, call, given, leading)
    name = abstract.__name__
    advice = f"end with `return {name}(parameter=..., variable=...)`"
    body.fail(Code.SUBSET, f"this does not return a {name}", body.node, advice)


def _require_one_return(body: Builder, statements: list[ast.stmt], name: str) -> None:
    for node in (inner for stmt in statements for inner in ast.walk(stmt)):
        if isinstance(node, ast.Return):
            message = f"the mapping to {name} has one return, at its end"
            advice = f"write `return {name}(variable=this if condition else that)` there"
            body.fail(Code.SUBSET, message, node, advice)


def _parameters(body: Builder, abstract: Any, given: dict[str, ast.expr]) -> dict[str, Any]:
    names = (one.name for one in parameter_attributes(abstract))
    return {name: _known(body, given[name]) for name in names if name in given}


def _known(body: Builder, node: ast.expr) -> Any:
    """The value of a parameter of the abstract spec: a parameter of this one, or a constant."""
    match node:
        case ast.Constant(value=value):
            return value
        case ast.Attribute(value=ast.Name(id=name), attr=attribute):
            owner = body.names.get(name)
            if isinstance(owner, SpecReference) and attribute in body.shape.parameters:
                return body.shape.parameters[attribute]
    found = body.meaning(node)
    if isinstance(found, LoadTimeConstant):
        return found.value
    body.fail(Code.SUBSET, "a parameter of the abstract spec must be known beforehand", node)


def _values(
    body: Builder, call: ast.Call, given: dict[str, ast.expr], leading: list[Stmt]
) -> Mapping:
    def mapping(shape: SpecSchema) -> tuple[Expr, ...]:
        unknown = set(given) - set(shape.variables) - set(shape.parameters)
        if unknown:
            known = ", ".join([*shape.parameters, *shape.variables])
            message = f"{shape.spec.__name__} has no {min(unknown)!r}"
            body.fail(Code.NAME, message, call, f"it has: {known}")
        values = []
        for name, variable in shape.variables.items():
            if name in given:
                node = given[name]
                value = body.expression_stored(node, variable.type)
                value = body.coerce(value, variable.type, node, name)
            elif variable.unset:
                body.fail(Code.CALL, f"{name} has no initial value", call, f"add `{name}=...`")
            else:
                value = body.plain_value(variable.initial, variable.type, call)
            values.append(Do(value.type, tuple(leading), value) if leading else value)
        return tuple(values)

    return mapping


def with_abstract_claims(spec: SpecIR) -> SpecIR:
    """Move the claims of the abstract specs into a spec, as `temporal.refined_claims` has them."""
    fairness = tuple(one.name for one in spec.fairness)
    claims = [
        replace(_mapped(claim, one), fairness=fairness)
        for one in (spec.refinements if fairness else ())
        for claim in one.abstract.properties
    ]
    bare = (replace(one, abstract=replace(one.abstract, properties=())) for one in spec.refinements)
    return replace(spec, properties=(*spec.properties, *claims), refinements=tuple(bare))


def _mapped(claim: Property, refinement: Refinement) -> Property:
    """A claim about the state that a refinement maps to."""
    taken = {*locals_bound(claim), *(one.name for one in claim.parameters)}
    prefix = "mapped_"
    while any(name.startswith(prefix) for name in taken):
        prefix += "_"

    def bind(at: int, name: str, value: Expr) -> Bind:
        own = rewritten(
            value, Local | Bind | Binder, lambda one: replace(one, name=f"{prefix}{at}_{one.name}")
        )
        return Bind(prefix + name, value.type, own)

    def through(expr: Expr) -> Expr:
        pairs = enumerate(zip(refinement.abstract.variables, refinement.mapping, strict=True))
        read = state_read(expr)
        values = tuple(bind(at, one.name, value) for at, (one, value) in pairs if one.name in read)
        result = rewritten(expr, Var, lambda one: Local(one.type, prefix + one.name))
        return Do(expr.type, values, result, expr.span) if values else expr

    return replace(
        claim,
        name=f"{refinement.name}.{claim.name}",
        predicate=through(claim.predicate),
        when=claim.when and through(claim.when),
        once=claim.once and through(claim.once),
        ranking=(),
    )
