"""Expressions that make a dict: displays, comprehensions, `|` and the constructors."""

from __future__ import annotations

import ast
import math
from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Any

from ...base.diagnostics import Code
from ...collections.frozen import EmptyCollection, UniformMap
from ...declare.computed import are_alike
from ...declare.dict_families import family_of
from ...evaluation.traps import TIE
from ...ir import dicts
from ...ir.analysis.commutativity import is_key_of
from ...ir.capacity import exceeds, has_built_strings, is_open, parts
from ...ir.nodes import Apply, Bind, Binder, Expr, Local, Op, Stmt
from ...ir.types import INT, DictType, IntType, MapType, OptionType, Type, cardinality, is_subtype
from ...ir.unions import variant_for
from ...ir.walk import locals_read
from ...schema import union_annotations
from ...schema.dict_annotations import unbounded_dict
from ...schema.tables import SpecFeature
from ...syntax import scopes
from ...syntax.templates import written
from ..analysis import aliases, narrowing, ordering
from ..core import construct
from ..core.alias_facts import AliasTable
from ..core.builder import Builder
from ..core.typing_rules import (
    BLANK_LIST,
    BLANK_SET,
    COLLECTIONS,
    LARGEST,
    describe,
    is_blank_dict,
    with_none,
    without_none,
)
from ..dispatch import blocks, hooks
from . import dict_reads, none_checks, unions
from .dict_reads import after, as_dict, held, key_for, of_family


def wanted_type(expected: Type | None) -> DictType | None:
    """The dict that a context expects, if it says what is in it."""
    kind = expected and without_none(expected)
    if isinstance(kind, MapType):
        return dicts.dict_of(kind.key, kind.value)
    return kind if isinstance(kind, DictType) and not is_blank_dict(kind) else None


def empty_dict(body: Builder, expected: Type | None) -> Expr:
    """An empty dict, of the expected keys and values if there are any."""
    body.shape.resolver.features.add(SpecFeature.DICTS)
    hint = wanted_type(expected)
    if hint is None:
        return dicts.empty(dicts.blank())
    return dicts.empty(unbounded_dict(body.shape.resolver, hint.key, hint.value))


def with_item(body: Builder, whole: Expr, key: Expr, value: Expr, node: ast.expr) -> Expr:
    """A dict outside the state with one key set, in a type that holds it."""
    value = unions.wrapped(body, value, dicts.type_of(whole).value, node)
    kind = dict_reads.widened(body, dicts.type_of(whole), key.type, value.type, node)
    whole = body.coerce(whole, kind, node)
    value = body.coerce(value, kind.value, node)
    return dicts.stored(whole, key, value, body.span(node))


def with_entry(body: Builder, whole: Expr, index: ast.expr, value: Expr) -> Expr:
    """A local dict after `d[index] = value`. Its ints are wide, as they often count."""
    whole = as_dict(body, whole, index)
    key = key_for(body, dicts.type_of(whole), index)
    if dicts.is_absent(value):
        return dicts.stored(whole, key, value, body.span(index))
    if isinstance(value.type, IntType) and not is_subtype(value.type, dicts.type_of(whole).value):
        value = body.coerce(value, INT, index)
    return with_item(body, whole, key, value, index)


def display(body: Builder, node: ast.Dict, expected: Type | None) -> Expr:
    """`{k: v, **other}`."""
    if not isinstance(made := hooks.with_known_keys(body, node, expected), ast.Dict):
        return made
    node = made
    result = empty_dict(body, expected)
    hint = wanted_type(expected)
    inner = None if hint is None else hint.value
    if inner is None and any(map(scopes.is_none, node.values)):
        pairs = zip(node.keys, node.values, strict=True)
        some = next((v for k, v in pairs if k and not scopes.is_none(v)), None)
        inner = None if some is None else with_none(body.expression(some).type)
    for position, (key, value) in enumerate(zip(node.keys, node.values, strict=True)):
        if key is None:
            other = as_dict(body, none_checks.iterable(body, value), value)
            other = dicts.copy(of_family(other, "dict"))
            result = merged(body, result, other, value) if position else other
        else:
            kind = dicts.type_of(result)
            at = key_for(body, kind, key)
            wanted = inner or (None if is_blank_dict(kind) else kind.value)
            result = with_item(body, result, at, value_for(body, value, wanted), value)
    return result


def value_for(body: Builder, node: ast.expr, hint: Type | None) -> Expr:
    """Translate a value for a dict outside the state, whose type may still grow."""
    if scopes.is_none(node):
        return body.expression_hinted(node, hint and with_none(hint))
    return narrowing.narrowed(body, node, body.translate(node, hint))


def gathered(
    body: Builder, start: Expr, binders: Sequence[Binder], key: Expr, value: Expr | None,
    node: ast.expr,
) -> Expr:  # fmt: skip
    """A dict with an item stored for each binding. Without a value, the keys are counted."""
    block = blocks.PureBlock(body, node)
    span = block.span
    stored = value.type if value else INT
    kind = dict_reads.widened(body, dicts.type_of(start), key.type, stored, node)
    result = Local(kind, body.unit.fresh("items"))
    if value is None:
        count = dicts.item(result, key, "", span)
        value = construct.arithmetic(Op.ADD, [count, construct.integer(1)], span)
    gains = aliases.repeated(body.unit, value)
    body.unit[AliasTable].facts[result.name] = aliases.elements_of(body.unit, start) | gains
    value = body.coerce(value, kind.value, node)
    block.out.append(Bind(result.name, kind, body.coerce(start, kind, node), span))
    block.loop(binders, Bind(result.name, kind, dicts.stored(result, key, value, span), span))
    return dicts.copy(block.done(result))


def comprehended(
    body: Builder, binders: Sequence[Binder], key: Expr, node: ast.DictComp, expected: Type | None
) -> Expr:
    """A dict comprehension that may leave keys out. Its names are bound."""
    hint = wanted_type(expected)
    assert node.value is not None  # `{**x for ...}` has been spelled out
    value = value_for(body, node.value, None if hint is None else hint.value)
    block = blocks.PureBlock(body, node)
    loose = (one for one in binders if ordering.is_loose(body.unit, one.source))
    varies = locals_read(value) & {one.name for one in binders}
    if varies and not all(is_key_of(key, Local(one.type, one.name)) for one in loose):
        # The last value of a key wins, and a set has no last element.
        item = construct.tuple_display([key, value])
        sizes = (construct.size(block.gathered(binders, one)) for one in (item, key))
        block.require(construct.calculated(Op.LE, *sizes), f"{TIE}dict")
    return block.done(gathered(body, empty_dict(body, expected), binders, key, value, node))


def merged(body: Builder, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`left | right`."""
    first: list[Stmt] = []
    left, right = (held(body, as_dict(body, one, node), first, node) for one in (left, right))
    families = dicts.type_of(left).family, dicts.type_of(right).family
    if dicts.ORDERED in families or "Counter" in families or families[1] == "defaultdict":
        message = f"`|` of a {families[0]} and a {families[1]} is outside the language"
        body.fail(Code.SUBSET, message, node, "write `{**a, **b}`, or a comprehension")
    if is_blank_dict(right.type):
        return after(first, dicts.copy(left))
    key = Local(dicts.type_of(right).key, body.unit.fresh("key"))
    binder = Binder(key.name, key.type, dicts.keys(right))
    return after(first, gathered(body, left, [binder], key, dicts.known(right, key), node))


def each(body: Builder, value: Expr, kind: DictType, node: ast.expr) -> Expr:
    """`each(value)`: a dict with every key."""
    if dicts.is_ordered(kind):
        advice = "write `OrderedDict()`, and fill it in `@start`"
        body.fail(Code.ORDER, "these keys have no order", node, advice)
    if is_open(kind.key) or has_built_strings(kind.key) or cardinality(kind.key) > LARGEST:
        advice = "name the keys: `{key: ... for key in range(3)}`"
        message = f"each(...) needs every key, and {describe(kind.key)} has too many values"
        body.fail(Code.TYPE, message, node, advice)
    total = Apply(MapType(kind.key, value.type), Op.EACH, (value,), span=body.span(node))
    return of_family(as_dict(body, total, node), kind.family or "dict", kind.default)


def plain(body: Builder, value: Any, kind: DictType, node: ast.expr) -> Expr:
    """A Python dict as an expression of a type."""
    body.shape.resolver.features.add(SpecFeature.DICTS)
    for part in parts(kind):
        if isinstance(part, DictType) and part.family == "defaultdict":
            body.plain_value(part.default, part.value, node)  # for its errors
    if isinstance(value, UniformMap):
        made = each(body, body.plain_value(value.value, kind.value, node), kind, node)
        return body.coerce(made, kind, node)
    if isinstance(value, EmptyCollection):
        return dicts.empty(kind)
    if not isinstance(value, Mapping) or family_of(value)[0] != kind.family:
        advice = "write `{}`, and for absent keys `.get(key, 0)` or `.setdefault(key, set())`"
        advice = "write `OrderedDict(...)`" if dicts.is_ordered(kind) else advice
        body.fail(Code.DECLARATION, f"{value!r} is not a {describe(kind)}", node, advice)
    if isinstance(value, defaultdict) and not are_alike(family_of(value)[1], kind.default):
        message = "defaultdicts of one type must have the same default"
        body.fail(Code.DECLARATION, message, node, "write `d.get(key, value)` on a dict")
    if exceeds(len(value), kind.capacity):
        body.fail(Code.DECLARATION, f"{len(value)} keys, but at_most({kind.capacity})", node)
    args = tuple(
        body.plain_value(part, inner, node)
        for pair in value.items()
        for part, inner in zip(pair, (kind.key, kind.value), strict=True)
    )
    return Apply(kind, Op.RECORD, args, span=body.span(node))


def mapping(
    body: Builder, node: ast.expr, expected: Type | None, *, none_raises: bool = False
) -> Expr | None:
    """An argument that is a dict or a map; None for any other collection."""
    lazy = isinstance(node, ast.Call) and getattr(node.func, "attr", "") in ("values", "items")
    if lazy or body.is_lazy(node):
        return None
    found = narrowing.narrowed(body, node, body.translate(node, expected))
    if variant_for(getattr(found.type, "inner", found.type), dicts.blank("dict")):
        found = hooks.mixed_part(body, none_checks.present(body, found, node), dicts.blank("dict"))
    if none_raises:
        found = none_checks.present(body, found, node)
    if isinstance(found.type, OptionType):  # `Counter(None)` is empty, and `dict(None)` raises.
        none_checks.refuse(body, node)
    return as_dict(body, found, node) if isinstance(found.type, DictType | MapType) else None


def from_arguments(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    """The dict of the arguments of `dict(...)` or `update(...)`."""
    if len(node.args) > 1:
        body.fail(Code.CALL, f"{ast.unparse(node.func)}() takes one dict, or some pairs", node)
    names = [one.arg and written(repr(one.arg), node) for one in node.keywords]
    named = ast.Dict([name or None for name in names], [one.value for one in node.keywords])
    more = display(body, ast.copy_location(named, node), expected)
    if not node.args:
        return more
    (source,) = node.args
    found = mapping(body, source, expected, none_raises=True)
    if found is None:
        whole = written("{_key: _value for _key, _value in S}", node, S=source)
        match source:
            case ast.GeneratorExp(ast.Tuple([key, value]), generators):
                whole = ast.copy_location(ast.DictComp(key, value, generators), source)
        found = as_dict(body, body.translate(whole, wanted_type(expected)), source)
    found = dicts.copy(of_family(found, "dict"))
    return merged(body, found, more, node) if node.keywords else found


def with_default(
    body: Builder, family: str, default: Any, expected: Type | None, node: ast.expr
) -> Expr:
    """An empty `Counter` or `defaultdict`."""
    kind = dicts.type_of(empty_dict(body, expected))
    if type(default) is int:
        value: Type = INT
    elif default == math.inf:
        value = union_annotations.numbers(body.shape.resolver)
    elif not is_blank_dict(kind):
        value = kind.value
    elif default in ([], set()):
        value = BLANK_LIST if default == [] else BLANK_SET
    elif default is None or (isinstance(default, COLLECTIONS) and not default):
        advice = f"say its type: `d: dict[Node, {type(default).__name__}[int]] = ...`"
        body.fail(Code.TYPE, "a defaultdict of what?", node, advice)
    else:
        value = body.constant(default, node).type
    body.plain_value(default, value, node)  # for its errors
    return dicts.empty(dicts.dict_of(kind.key, value, kind.capacity, family, default))
