"""Attributes: the variables and parameters of the spec, and the fields of records."""

from __future__ import annotations

import ast
from enum import Enum

from ...base.diagnostics import Code
from ...declare.computed import CachedProperty
from ...ir import types
from ...ir.nodes import Apply, Expr, Op, Var
from ...ir.unions import is_mixed
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.context import LoadTimeConstant, SpecReference
from ..core.typing_rules import describe, is_table, join
from ..dispatch import hooks
from ..dispatch.tables import EXPRESSIONS
from ..functions.inlining import property_value
from ..values import eager_operands, members, none_checks


@EXPRESSIONS.entry(ast.Attribute)
def attribute(body: Builder, node: ast.Attribute, _: types.Type | None) -> Expr:
    """Translate `x.name`."""
    if node.attr == "__name__" and (name := hooks.class_name(body, node)):
        return name
    base = body.meaning(node.value)
    if isinstance(base, LoadTimeConstant) and hasattr(base.value, node.attr):
        return body.constant(body.member(base.value, node), node)
    if isinstance(base, SpecReference):
        return _spec_attribute(body, base, node)
    if isinstance(base, LoadTimeConstant) and not isinstance(base.value, Enum):
        owner = getattr(base.value, "__name__", base.value)
        body.fail(Code.NAME, f"{owner} has no attribute {node.attr!r}", node)
    return field_of(body, none_checks.operand(body, node.value), node)


def _spec_attribute(body: Builder, base: SpecReference, node: ast.Attribute) -> Expr:
    shape = body.shape
    name = node.attr
    if name in shape.variables and not base.state:
        hooks.refuse_cached_state(body, node)
        advice = "for a condition on states, write an @invariant or a @constraint"
        body.fail(Code.EFFECT, f"an assumption cannot read the variable {name!r}", node, advice)
    if name in shape.variables:
        return Var(shape.variables[name].type, name, base.after, body.span(node))
    if name in shape.parameters:
        value = body.constant(shape.parameters[name], node)
        return construct.opaque(value) if name in shape.unfolded else value
    plain = shape.constant(name)
    # A class attribute that is no variable. A sentinel is refused with advice.
    if isinstance(plain, bool | int | str | Enum) or is_table(plain) or type(plain) is object:
        return body.constant(plain, node)
    if isinstance(plain, CachedProperty):
        return hooks.cached_attribute(body, node)
    if isinstance(plain, property):
        return property_value(body, base, node)
    if callable(plain):
        advice = f"call it: `{ast.unparse(node)}(...)`; pick among methods with `if` or `match`"
        body.fail(Code.SUBSET, f"the method {name!r} cannot be kept as a value", node, advice)
    known = ", ".join([*shape.variables, *shape.parameters])
    message = f"{shape.spec.__name__} has no variable or parameter {name!r}"
    body.fail(Code.NAME, message, node, f"it has: {known}")


def field_of(body: Builder, base: Expr, node: ast.Attribute) -> Expr:
    """A field of a record, or one that every variant of a union has."""
    span = body.span(node)
    if isinstance(base.type, types.OptionType):
        advice = "guard it: `if x is not None`"
        body.fail(Code.NONE, f"this may be None: it has no field {node.attr!r}", node.value, advice)
    if is_mixed(base.type):
        enums = [one for one in base.type.variants if _members_have(body, one, node.attr)]
        able = [one for one in base.type.variants if one.field(node.attr) or one in enums]
        if enums or (able and node.attr in ("name", "value")):
            return hooks.by_mixed_variant(
                body, base, able, lambda one: field_of(body, one, node), node
            )
    if node.attr == "maxlen" and getattr(base.type, "spelled", "") == "deque":
        most = hooks.deque_limit(body, node.value) or None
        limit = body.constant(most, node, types.OptionType(types.IntType(0, 0)))
        return eager_operands.after(body, [base], limit)
    if type(base.type) is types.RecordType and base.type.spelled != "TypedDict":
        kind = base.type.field(node.attr)
        if kind is not None:
            return Apply(kind, Op.FIELD, (base,), name=node.attr, span=span)
    own = isinstance(base.type, types.EnumType) and node.attr not in ("name", "value")
    if own and _members_have(body, base.type, node.attr):
        return hooks.member_attribute(body, base, node)
    if (found := members.use(body, base, node)) is not None:
        return found
    if isinstance(base.type, types.NodeType) and node.attr in ("index", "name"):
        return hooks.apply_to_scalars(body, node, lambda one: getattr(one, node.attr), base)
    if isinstance(base.type, types.UnionType):
        return _union_field(body, base, base.type, node)
    if isinstance(base.type, types.EnumType) and not own and not types.is_string(base.type):
        return hooks.member_attribute(body, base, node)
    body.fail(Code.TYPE, f"{describe(base.type)} has no field {node.attr!r}", node)


def _members_have(body: Builder, kind: types.Type, name: str) -> bool:
    """True for an enumeration whose members all store an attribute."""
    every = getattr(symbols.class_of(body, kind), "__members__", {}).values()
    return bool(every) and all(name in ("name", "value", *vars(one)) for one in every)


def _union_field(body: Builder, base: Expr, union: types.UnionType, node: ast.Attribute) -> Expr:
    with_field = (one for one in union.variants if one.field(node.attr))
    able = [one for one in with_field if one.spelled not in ("plain", "TypedDict")]
    able += [one for one in union.variants if members.defined(body, one, node.attr) is not None]
    partial = not all(one.field(node.attr) for one in union.variants)
    if partial and members.only_in(body, union, able, node.attr):
        return none_checks.by_variant(
            body, base, able, lambda one: field_of(body, one, node), node.value, node.attr
        )
    common: types.Type | None = None
    for variant in union.variants:
        kind = variant.field(node.attr)
        if kind is None:
            message = f"{variant.name} has no field {node.attr!r}"
            advice = "test for the variants first: match, or isinstance"
            body.fail(Code.NONE, message, node, advice)
        common = kind if common is None else join(common, kind)
        if common is None:
            body.fail(Code.TYPE, f"the fields {node.attr!r} have no common type", node)
    assert common is not None
    span = body.span(node)
    result: Expr | None = None
    for variant in reversed(union.variants):
        record = Apply(variant, Op.NARROW, (base,), span=span)
        kind = dict(variant.fields)[node.attr]
        value: Expr = Apply(kind, Op.FIELD, (record,), name=node.attr, span=span)
        value = body.coerce(value, common, node)
        test = Apply(types.BOOL, Op.IS, (base,), name=variant.name, span=span)
        result = value if result is None else construct.conditional(test, value, result, span)
    assert result is not None
    return result
