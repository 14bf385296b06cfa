"""Options and unions that are used without a visible test: they are checked at run time."""

from __future__ import annotations

import ast
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import NoReturn

from ...base.diagnostics import Code
from ...ir import types
from ...ir.capacity import parts
from ...ir.nodes import UNTESTED, Apply, Const, Expr, Local, Op, Stmt
from ...ir.walk import find
from ...schema.tables import SpecFeature
from ...syntax import scopes
from ...syntax.templates import edited
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.typing_rules import fits, join, without_none
from . import eager_operands


def _label(body: Builder, node: ast.expr, complaint: str) -> str:
    return UNTESTED + complaint.format(body.quoted(node))


def present(body: Builder, value: Expr, node: ast.expr, complaint: str = "{} is None") -> Expr:
    """A value for a use in which None raises."""
    if not isinstance(value.type, types.OptionType) or _is_bare_none(body, value):
        return value
    if getattr(value.type.inner, "family", "") == "defaultdict":  # Reading it changes it.
        refuse(body, node)
    label = _label(body, node, complaint)
    return Apply(value.type.inner, Op.NARROW, (value,), label=label, span=body.span(node))


def _is_bare_none(body: Builder, value: Expr) -> bool:
    untyped = isinstance(value, Const) and value.type == types.OptionType(types.BOOL)
    return untyped or body.unit.is_blank(value)


def operand(body: Builder, node: ast.expr) -> Expr:
    """Translate an expression for a use in which None raises."""
    return present(body, body.expression(node), node)


def iterable(body: Builder, node: ast.expr) -> Expr:
    """Like `operand`, for a loop or a view. The keys of a map are known without reading it."""
    value = body.expression(node)
    if isinstance(value.type, types.OptionType) and isinstance(value.type.inner, types.MapType):
        refuse(body, node)
    return present(body, value, node)


def refuse(body: Builder, node: ast.expr) -> NoReturn:
    """Refuse a use that cannot be checked at run time."""
    advice = f"write `assert {ast.unparse(node)} is not None` first"
    if scopes.key_of(node) is None:
        advice = f"write `found = {ast.unparse(node)}` and `assert found is not None` first"
    body.fail(Code.NONE, "this may be None here", node, advice)


def checked_path(body: Builder, path: ast.expr) -> list[Stmt]:
    """Check that an object to change is not None, nor inside of None, and narrow its path."""
    key = scopes.key_of(path)
    if not isinstance(path, ast.Name | ast.Attribute | ast.Subscript):
        return []
    if isinstance(path, ast.Name) and not isinstance(body.names.get(path.id), Expr):
        return []
    out = [] if isinstance(path, ast.Name) else checked_path(body, path.value)
    if key is None or not _has_option(body, path):
        return out
    names = dict(body.unit.names)
    value = body.expression(path if type(path.ctx) is ast.Load else edited(path, ctx=ast.Load()))
    if (checked := present(body, value, path)) is value:
        body.unit.names = names
        return out
    body.narrowed = {**body.narrowed, key: checked.type}
    return [*out, *eager_operands.evaluated(body, [checked])]


def with_named_keys(body: Builder, path: ast.expr, *, needed: bool = False) -> ast.expr:
    """A path with a name for each computed key on the way to an option, so it can be narrowed."""
    if not isinstance(path, ast.Attribute | ast.Subscript) or scopes.key_of(path):
        return path
    if not _has_option(body, path) or isinstance(getattr(path, "slice", None), ast.Slice):
        return path
    if isinstance(path.ctx, ast.Load):
        needed = needed or isinstance(body.peek(path).type, types.OptionType)
    if (outer := with_named_keys(body, path.value, needed=needed)) is not path.value:
        path = edited(path, value=outer)
    if needed and isinstance(path, ast.Subscript) and scopes.key_of(path) is None:
        return edited(path, slice=symbols.named(body, body.expression(path.slice), path.slice))
    return path


def before_effects(body: Builder, path: ast.expr, method: str = "") -> list[Stmt]:
    """Evaluate a container, or look up its method, before operands that may end the step."""
    if not isinstance(body.meaning(path), Expr | None):
        return []
    value = body.peek(edited(path, ctx=ast.Load()))
    value = present(body, value, path) if method else value
    for one in value.type.variants if method and isinstance(value.type, types.UnionType) else ():
        if not hasattr(symbols.class_of(body, one), method):
            advice = "compute the arguments on a line of their own"
            body.fail(Code.NONE, f"{one.name} has no method {method!r}", path, advice)
    if not any(one.label.startswith(UNTESTED) for one in find(value, Apply)):
        return []
    read = body.expression(edited(path, ctx=ast.Load()))
    return eager_operands.evaluated(body, [present(body, read, path) if method else read])


def _has_option(body: Builder, path: ast.expr) -> bool:
    """True if the variable or local at the root of a path has an optional part."""
    name = ""
    while isinstance(path, ast.Attribute | ast.Subscript):
        name = getattr(path, "attr", "")
        path = path.value
    found = body.names.get(getattr(path, "id", ""))
    if isinstance(found, Expr):
        kind = body.unit.type_of(found.name, found.type) if type(found) is Local else found.type
    elif name in body.shape.variables:
        kind = body.shape.variables[name].type
    else:
        return False
    return _has_optional_part(kind)


@types.per_object
def _has_optional_part(kind: types.Type) -> bool:
    return any(isinstance(one, types.OptionType) for one in parts(kind))


def by_variant(
    body: Builder,
    value: Expr,
    able: Sequence[types.RecordType],
    use: Callable[[Expr], Expr],
    node: ast.expr,
    member: str,
) -> Expr:
    """Apply `use` to the variant that a union holds. Those that are not `able` trap."""
    assert isinstance(value.type, types.UnionType)
    span = body.span(node)
    arms = [use(Apply(one, Op.NARROW, (value,), span=span)) for one in able]
    if len(able) < len(value.type.variants):
        kind = without_none(arms[0].type)
        label = _label(body, node, f"{{}} has no {member!r}")
        nothing = construct.none(types.OptionType(kind))
        arms.append(Apply(kind, Op.NARROW, (nothing,), label=label, span=span))
    result = arms.pop()
    for variant, arm in zip(able, arms, strict=False):
        test = Apply(types.BOOL, Op.IS, (value,), name=variant.name, span=span)
        result = construct.conditional(test, *body.unify(arm, result, node), span)
    return eager_operands.after(body, [value], result) if isinstance(result, Const) else result


def _without_none(source: types.Type, target: types.Type) -> types.Type:
    """The source type, optional only where the target is."""
    match source, target:
        case types.OptionType(a), types.OptionType(b):
            return types.OptionType(_without_none(a, b))
        case types.OptionType(a), _:
            return _without_none(a, target)
        case _, types.OptionType(b):
            return _without_none(source, b)
        case (types.SetType(a) | types.SeqType(a)) as whole, types.SetType(b) | types.SeqType(b):
            return replace(whole, element=_without_none(a, b))
        case types.DictType() as one, types.DictType() as other if (
            one.family == other.family and one.default == other.default
        ):
            if may_fit(one.key, other.key) and may_fit(one.value, other.value):
                return target
        case types.RecordType(_, own) as row, types.RecordType(_, wanted) if types.is_tuple(row):
            if len(own) == len(wanted):
                pairs = zip(own, wanted, strict=True)
                fields = tuple((name, _without_none(a, b)) for (name, a), (_, b) in pairs)
                return replace(row, fields=fields)
    return source


def may_fit(source: types.Type, target: types.Type) -> bool:
    """True if the values without a None in them fit the target."""
    return fits(_without_none(source, target), target)


def exceeds_hint(value: Expr, hint: types.Type) -> bool:
    """True if a value fits a hint but for None, or for records of other classes."""
    if isinstance(value, Const):
        return False
    return may_fit(value.type, hint) or join(value.type, hint) is not None


def stored(body: Builder, value: Expr, target: types.Type, node: ast.expr, place: str) -> Expr:
    """A value for a place whose type excludes None. That is checked like a bound."""
    if isinstance(value, Const) or fits(value.type, target) or not may_fit(value.type, target):
        return value
    if not isinstance(target, types.OptionType):
        value = present(body, value, node, f"{place} cannot take None from {{}}")
    if fits(value.type, target) or _is_bare_none(body, value):
        return value
    body.shape.resolver.features.add(SpecFeature.DICTS)  # That pass converts part by part.
    return Apply(target, Op.COERCE, (value,), label=place, span=body.span(node))


NONE_OPERAND = "an operand of {} is None"
