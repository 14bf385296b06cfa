"""Expressions that read a dict or a map: `d[k]`, `in`, `get`, the views, `==`."""

from __future__ import annotations

import ast
from dataclasses import replace
from typing import Any

from ...base.diagnostics import Code
from ...ir import dicts, types
from ...ir.nodes import Apply, Const, Do, Expr, Local, Op, Stmt, Var
from ...ir.walk import inner_types
from ...schema.dict_annotations import unbounded_dict
from ...schema.tables import SpecFeature
from ...syntax import scopes
from ...syntax.facts import SyntaxFact
from ...syntax.templates import written
from ..analysis import narrowing
from ..checks import class_uses
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.typing_rules import describe, is_blank_dict, join, with_none
from ..dispatch import blocks
from . import eager_operands

PRESENT = SyntaxFact[bool]()
"""The key of a subscript is known to be there."""


def as_dict(body: Builder, whole: Expr, node: ast.expr) -> Expr:
    """A dict as it is, and a map as the dict that has every key."""
    body.shape.resolver.features.add(SpecFeature.DICTS)
    if isinstance(whole.type, types.MapType):
        kind = dicts.dict_of(whole.type.key, whole.type.value)
        return Apply(kind, Op.COERCE, (whole,), span=whole.span)
    if not isinstance(whole.type, types.DictType):
        body.fail(Code.TYPE, f"a dict is needed, this is {describe(whole.type)}", node)
    return whole


def key_for(body: Builder, kind: types.DictType | types.MapType, node: ast.expr) -> Expr:
    """Translate a key to look up. It may be None or out of bounds, and is absent then."""
    if scopes.is_none(node):
        return construct.none(with_none(kind.key))
    hint = None if is_blank_dict(kind) else kind.key
    key = narrowing.narrowed(body, node, body.translate(node, hint))
    if isinstance(key.type, types.DictType):
        advice = "write `tuple(...)` of a list, or `frozenset(...)` of a set"
        body.fail(Code.TYPE, "a list, set or dict cannot be a key", node, advice)
    if isinstance(kind, types.DictType):
        class_uses.hashed(body, key, node)
    if hint is not None and join(key.type, hint) is None:
        if isinstance(key.type, types.SeqType) and types.is_tuple(hint):
            items = inner_types(hint)
            if all(isinstance(one, types.IntType) for one in (*items, key.type.element)):
                return _of_length(body, key, len(items), node)
        return body.settled(key, hint, node)
    return key


def _of_length(body: Builder, key: Expr, length: int, node: ast.expr) -> Expr:
    """A sequence as a tuple of fixed length; None if it has another."""
    block = blocks.PureBlock(body, node)
    items = "".join(f"K[{at}], " for at in range(length))
    name = symbols.named(body, block.let(key), node)
    form = written(f"({items}) if len(K) == {length} else None", node, K=name)
    return block.done(body.expression(form))


def item(body: Builder, whole: Expr, node: ast.Subscript) -> Expr:
    """`d[k]`."""
    kind = dicts.type_of(whole)
    if is_blank_dict(kind) and kind.family in ("dict", dicts.ORDERED):
        name = ast.unparse(node.value)
        advice = f"say its type where it is first set: `{name}: dict[Node, int] = {{}}`"
        body.fail(Code.TYPE, f"nothing is stored in {name} before it is read", node, advice)
    key = key_for(body, kind, node.slice)
    if PRESENT.get(node):
        return dicts.known(whole, key)
    if kind.family == "defaultdict" and isinstance(whole, Local) and whole.name in body.unit.types:
        body.unit.store(whole.name, widened(body, kind, key.type, kind.value, node))  # It inserts.
    return dicts.item(whole, key, symbols.label_for(body, whole, node.value), body.span(node))


def contains(body: Builder, whole: Expr, node: ast.expr) -> Expr:
    """`k in d`."""
    assert isinstance(whole.type, types.DictType | types.MapType)
    key = key_for(body, whole.type, node)
    if isinstance(whole.type, types.MapType) and types.is_subtype(key.type, whole.type.key):
        return eager_operands.after(body, [key, whole], construct.truth(True))
    return dicts.has(as_dict(body, whole, node), key, body.span(node))


def keys_of(body: Builder, whole: Expr) -> Expr:
    """The keys of a dict or a map."""
    if isinstance(whole.type, types.MapType):
        return construct.domain(whole.type.key)
    return dicts.keys(whole)


def unordered(whole: Expr) -> Expr:
    """An OrderedDict as a plain dict. Other values stay as they are."""
    return of_family(whole, "dict") if dicts.is_ordered(whole.type) else whole


def value_at(whole: Expr, key: Expr) -> Expr:
    """The value of a dict or a map at one of its keys."""
    if isinstance(whole.type, types.MapType):
        return Apply(whole.type.value, Op.GET, (whole, key))
    return dicts.known(whole, key)


def held(body: Builder, value: Expr, out: list[Stmt], node: ast.expr) -> Expr:
    """A value that is evaluated once, now."""
    if isinstance(value, Const | Local | Var):
        return value
    return body.bind_local("operand", value, out, node)


def after(first: list[Stmt], result: Expr) -> Expr:
    """An expression with some pure statements before it."""
    return Do(result.type, tuple(first), result, result.span) if first else result


def comparable(body: Builder, left: Expr, right: Expr, node: ast.expr) -> tuple[Expr, Expr]:
    """The operands of `==`, with dicts of any family as plain ones."""
    class_uses.refuse_counters(body, left, right, node)
    if all(dicts.is_ordered(getattr(one.type, "inner", one.type)) for one in (left, right)):
        return left, right
    return of_family(left, "dict"), of_family(right, "dict")


def of_family(whole: Expr, family: str, default: Any = None) -> Expr:
    """A dict with the same items in another family. Other values stay as they are."""
    kind = whole.type
    if not isinstance(kind, types.DictType) or (kind.family, kind.default) == (family, default):
        return whole
    other = dicts.dict_of(kind.key, kind.value, kind.capacity, family, default)
    return Apply(other, Op.COERCE, (whole,), span=whole.span)


def widened(
    body: Builder, kind: types.DictType, key: types.Type, value: types.Type, node: ast.expr
) -> types.DictType:
    """The type of a dict outside the state that has room for one more item."""
    more = unbounded_dict(body.shape.resolver, key, value)
    found = join(kind, replace(more, family=kind.family, default=kind.default))
    if not isinstance(found, types.DictType):
        message = f"{describe(kind)} cannot hold {describe(key)}: {describe(value)}"
        advice = "values of several types belong in a dataclass or a TypedDict"
        if isinstance(kind.value, types.OptionType) or isinstance(value, types.OptionType):
            advice = "say its type where it is first set: `d: dict[Node, int | None] = {}`"
        body.fail(Code.TYPE, message, node, advice)
    more = unbounded_dict(body.shape.resolver, found.key, found.value)
    return dicts.dict_of(more.key, more.value, more.capacity, kind.family, kind.default)
