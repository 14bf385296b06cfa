"""Expressions that make a dict: displays, comprehensions, `|` and the constructors."""

from __future__ import annotations

import ast
import math
import typing
from collections import Counter, OrderedDict, defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from ..base.diagnostics import Code
from ..declare.computed import are_alike
from ..evaluation.traps import TIE
from ..ir import dicts
from ..ir.analysis.commutativity import is_key_of
from ..ir.capacity import exceeds, has_built_strings, is_open, parts
from ..ir.nodes import Apply, Bind, Binder, Do, Expr, For, If, Local, Op, Stmt
from ..ir.types import (
    INT,
    DictType,
    IntType,
    MapType,
    OptionType,
    RecordType,
    Type,
    cardinality,
    is_subtype,
)
from ..ir.unions import variant_for
from ..ir.walk import locals_read
from ..runtime.conversion import Each, Empty
from ..schema import union_annotations
from ..schema.annotations import AnnotationError
from ..schema.dict_annotations import as_initial, family_of, growing
from . import (
    aliases,
    comprehensions,
    construct,
    eager,
    entries,
    expressions,
    fields,
    initial,
    lowering,
    mixed,
    nested,
    ordering,
    streams,
    tables,
    tuples,
    untested,
)
from .aliases import may_be_live
from .context import Body
from .dict_reads import after, as_dict, held, is_blank, key_for, of_family, written
from .scopes import assigned_names
from .typing_rules import BLANK_LIST, BLANK_SET, describe, join


def _hint(expected: Type | None) -> DictType | None:
    kind = expected.inner if isinstance(expected, OptionType) else expected
    if isinstance(kind, MapType):
        return dicts.dict_of(kind.key, kind.value)
    return kind if isinstance(kind, DictType) and not is_blank(kind) else None


def _empty(body: Body, expected: Type | None) -> Expr:
    body.shape.resolver.features.add("dict")
    hint = _hint(expected)
    kind = dicts.blank() if hint is None else growing(body.shape.resolver, hint.key, hint.value)
    return dicts.empty(kind)


def widened(body: Body, kind: DictType, key: Type, value: Type, node: ast.expr) -> DictType:
    """The type of a dict outside the state that has room for one more item."""
    more = growing(body.shape.resolver, key, value)
    found = join(kind, replace(more, family=kind.family, default=kind.default))
    if not isinstance(found, DictType):
        message = f"{describe(kind)} cannot hold {describe(key)}: {describe(value)}"
        advice = "values of several types belong in a dataclass or a TypedDict"
        if isinstance(kind.value, OptionType) or isinstance(value, OptionType):
            advice = "say its type where it is first set: `d: dict[Node, int | None] = {}`"
        body.fail(Code.TYPE, message, node, advice)
    more = growing(body.shape.resolver, found.key, found.value)
    return dicts.dict_of(more.key, more.value, more.capacity, kind.family, kind.default)


def with_item(body: Body, whole: Expr, key: Expr, value: Expr, node: ast.expr) -> Expr:
    """A dict outside the state with one key set, in a type that holds it."""
    value = mixed.wrapped(body, value, dicts.type_of(whole).value, node)
    kind = widened(body, dicts.type_of(whole), key.type, value.type, node)
    whole = expressions.coerce(body, whole, kind, node)
    value = expressions.coerce(body, value, kind.value, node)
    return dicts.stored(whole, key, value, body.span(node))


def with_entry(body: Body, whole: Expr, index: ast.expr, value: Expr) -> Expr:
    """A local dict after `d[index] = value`. Its ints are wide, as they often count."""
    whole = as_dict(body, whole, index)
    key = key_for(body, dicts.type_of(whole), index)
    if dicts.is_absent(value):
        return dicts.stored(whole, key, value, body.span(index))
    if isinstance(value.type, IntType) and not is_subtype(value.type, dicts.type_of(whole).value):
        value = expressions.coerce(body, value, INT, index)
    return with_item(body, whole, key, value, index)


def display(body: Body, node: ast.Dict, expected: Type | None) -> Expr:
    """`{k: v, **other}`."""
    node = entries.written_out(body, node)
    if record := fields.typed_dict(expected) or (
        None if _hint(expected) else _as_record(body, node)
    ):
        return fields.display(body, node, record)
    result, hint = _empty(body, expected), _hint(expected)
    inner = None if hint is None else hint.value
    if inner is None and any(map(expressions.is_none, node.values)):
        pairs = zip(node.keys, node.values, strict=True)
        some = next((v for k, v in pairs if k and not expressions.is_none(v)), None)
        inner = None if some is None else expressions.expression(body, some).type
        inner = inner if inner is None or isinstance(inner, OptionType) else OptionType(inner)
    for position, (key, value) in enumerate(zip(node.keys, node.values, strict=True)):
        if key is None:
            other = as_dict(body, expressions.expression(body, value), value)
            other = dicts.copy(of_family(other, "dict"))
            result = merged(body, result, other, value) if position else other
        else:
            kind = dicts.type_of(result)
            at = key_for(body, kind, key)
            wanted = inner or (None if is_blank(kind) else kind.value)
            result = with_item(body, result, at, value_for(body, value, wanted), value)
    return result


def _as_record(body: Body, node: ast.Dict) -> RecordType | None:
    keys = [key.value if isinstance(key, ast.Constant) else None for key in node.keys]
    if (
        len(keys) < 2
        or any(type(key) is not str for key in keys)
        or any(map(expressions.is_none, node.values))
    ):
        return None
    names = dict(body.unit.names)
    kinds = [value_for(body, one, None).type for one in node.values]
    body.unit.names = names
    # A field takes a copy, where Python would share a collection.
    return (
        None
        if any(map(may_be_live, kinds))
        else fields.inferred(body, dict(zip(keys, kinds, strict=True)))
    )


def value_for(body: Body, node: ast.expr, hint: Type | None) -> Expr:
    """Translate a value for a dict outside the state, whose type may still grow."""
    if expressions.is_none(node):
        optional = hint if hint is None or isinstance(hint, OptionType) else OptionType(hint)
        return expressions.expression_hinted(body, node, optional)
    return expressions.narrowed(body, node, expressions.translate(body, node, hint))


def gathered(
    body: Body, start: Expr, binders: Sequence[Binder], key: Expr, value: Expr | None,
    node: ast.expr,
) -> Expr:  # fmt: skip
    """A dict with an item stored for each binding. Without a value, the keys are counted."""
    span = body.span(node)
    kind = widened(body, dicts.type_of(start), key.type, value.type if value else INT, node)
    result = Local(kind, body.unit.fresh("items"))
    if value is None:
        count = dicts.item(result, key, "", span)
        value = construct.arithmetic(Op.ADD, [count, construct.integer(1)], span)
    gains = aliases.repeated(body.unit, value)
    body.unit.aliases[result.name] = aliases.elements_of(body.unit, start) | gains
    value = expressions.coerce(body, value, kind.value, node)
    step: Stmt = Bind(result.name, kind, dicts.stored(result, key, value, span), span)
    for binder in reversed(binders):
        step = step if binder.condition is None else If(binder.condition, (step,), span=span)
        step = For(replace(binder, condition=None), (step,), span)
    first = Bind(result.name, kind, expressions.coerce(body, start, kind, node), span)
    return dicts.copy(Do(kind, (first, step), result, span))


def comprehended(
    body: Body, binders: Sequence[Binder], key: Expr, node: ast.DictComp, expected: Type | None
) -> Expr:
    """A dict comprehension that may leave keys out. Its names are bound."""
    hint = _hint(expected)
    value = value_for(body, node.value, None if hint is None else hint.value)
    block = lowering.Block(body, node)
    loose = (one for one in binders if ordering.is_loose(body.unit, one.source))
    varies = locals_read(value) & {one.name for one in binders}
    if varies and not all(is_key_of(key, Local(one.type, one.name)) for one in loose):
        # The last value of a key wins, and a set has no last element.
        sizes = (
            construct.size(block.gathered(binders, one)) for one in (tuples.make([key, value]), key)
        )
        block.require(lowering.calculated(Op.LE, *sizes), f"{TIE}dict")
    return block.done(gathered(body, _empty(body, expected), binders, key, value, node))


def merged(body: Body, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`left | right`."""
    first: list[Stmt] = []
    left, right = (held(body, as_dict(body, one, node), first, node) for one in (left, right))
    families = dicts.type_of(left).family, dicts.type_of(right).family
    if (
        dicts.ORDERED in families
        or families[0] == "Counter"
        or families[1] in ("Counter", "defaultdict")
    ):
        message = f"`|` of a {families[0]} and a {families[1]} is outside the language"
        body.fail(Code.SUBSET, message, node, "write `{**a, **b}`, or a comprehension")
    if is_blank(right.type):
        return after(first, dicts.copy(left))
    key = Local(dicts.type_of(right).key, body.unit.fresh("key"))
    binder = Binder(key.name, key.type, dicts.keys(right))
    return after(first, gathered(body, left, [binder], key, dicts.known(right, key), node))


def each(body: Body, value: Expr, kind: DictType, node: ast.expr) -> Expr:
    """`each(value)`: a dict with every key."""
    if dicts.is_ordered(kind):
        body.fail(
            Code.ORDER,
            "these keys have no order",
            node,
            "write `OrderedDict()`, and fill it in `@start`",
        )
    if is_open(kind.key) or has_built_strings(kind.key) or cardinality(kind.key) > tables.LARGEST:
        advice = "name the keys: `{key: ... for key in range(3)}`"
        message = f"each(...) needs every key, and {describe(kind.key)} has too many values"
        body.fail(Code.TYPE, message, node, advice)
    total = Apply(MapType(kind.key, value.type), Op.EACH, (value,), span=body.span(node))
    return of_family(as_dict(body, total, node), kind.family or "dict", kind.default)


def plain(body: Body, value: Any, kind: DictType, node: ast.expr) -> Expr:
    """A Python dict as an expression of a type."""
    body.shape.resolver.features.add("dict")
    for part in parts(kind):
        if isinstance(part, DictType) and part.family == "defaultdict":
            initial.plain_value(body, part.default, part.value, node)  # for its errors
    if isinstance(value, Each):
        made = each(body, initial.plain_value(body, value.value, kind.value, node), kind, node)
        return expressions.coerce(body, made, kind, node)
    if isinstance(value, Empty):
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
        initial.plain_value(body, part, inner, node)
        for pair in value.items()
        for part, inner in zip(pair, (kind.key, kind.value), strict=True)
    )
    return Apply(kind, Op.RECORD, args, span=body.span(node))


def called(body: Body, function: Any, node: ast.Call, expected: Type | None) -> Expr | None:
    """A call of `dict`, `dict.fromkeys`, `Counter` or `defaultdict`; None for other functions."""
    function = typing.get_origin(function) or function
    if function is dict:
        return from_arguments(body, node, expected)
    if function is OrderedDict or function == OrderedDict.fromkeys:
        from .ordered_dicts import made as ordered

        start = dicts.type_of(of_family(_empty(body, expected), dicts.ORDERED))
        return ordered(body, node, start, keys=function is not OrderedDict)
    if function is Counter:
        return counted(body, node, expected)
    if function is defaultdict:
        return _defaulting(body, node, expected)
    if function != dict.fromkeys:
        return None
    if len(node.args) not in (1, 2) or node.keywords:
        body.fail(Code.CALL, "dict.fromkeys() takes the keys and one value", node)
    value = node.args[1] if node.args[1:] else written("None", node)
    whole = written("{_key: V for _key in K}", node, K=node.args[0], V=value)
    made = expressions.translate(body, whole, expected)
    assert isinstance(made.type, DictType | MapType)
    if may_be_live(made.type.value):
        advice = f"write `{{key: {ast.unparse(value)} for key in {ast.unparse(node.args[0])}}}`"
        body.fail(Code.ALIAS, "all keys would share one object", node, advice)
    return eager.after(body, [value_for(body, value, made.type.value)], made)


def _mapping(body: Body, node: ast.expr, expected: Type | None) -> Expr | None:
    """An argument that is a dict or a map; None for any other collection."""
    lazy = isinstance(node, ast.Call) and getattr(node.func, "attr", "") in ("values", "items")
    if lazy or streams.is_lazy(body, node):
        return None
    found = expressions.narrowed(body, node, expressions.translate(body, node, expected))
    if variant_for(getattr(found.type, "inner", found.type), dicts.blank("dict")):
        found = nested.taken(body, untested.present(body, found, node), dicts.blank("dict"))
    if isinstance(found.type, OptionType):  # `Counter(None)` is empty, and `dict(None)` raises.
        untested.refuse(body, node)
    return as_dict(body, found, node) if isinstance(found.type, DictType | MapType) else None


def from_arguments(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    """The dict of the arguments of `dict(...)` or `update(...)`."""
    if len(node.args) > 1:
        body.fail(Code.CALL, f"{ast.unparse(node.func)}() takes one dict, or some pairs", node)
    names = [one.arg and written(repr(one.arg), node) for one in node.keywords]
    named = ast.Dict([name or None for name in names], [one.value for one in node.keywords])
    more = display(body, ast.copy_location(named, node), expected)
    if not node.args:
        return more
    (source,) = node.args
    found = _mapping(body, source, expected)
    if found is None:
        whole = written("{_key: _value for _key, _value in S}", node, S=source)
        match source:
            case ast.GeneratorExp(ast.Tuple([key, value]), generators):
                whole = ast.copy_location(ast.DictComp(key, value, generators), source)
        found = as_dict(body, expressions.translate(body, whole, _hint(expected)), source)
    found = dicts.copy(of_family(found, "dict"))
    return merged(body, found, more, node) if node.keywords else found


def counted(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    """The Counter of the arguments of `Counter(...)`, `update(...)` or `subtract(...)`."""
    if node.keywords and not node.args:
        given = lowering.named(body, from_arguments(body, node, None), node)
        node = ast.copy_location(ast.Call(node.func, [given], []), node)
    if len(node.args) > 1 or node.keywords:
        body.fail(Code.CALL, f"{ast.unparse(node.func)}() takes one collection here", node)
    start = _with_default(body, "Counter", 0, expected, node)
    if not node.args:
        return start
    (source,) = node.args
    if (found := _mapping(body, source, None)) is not None:
        kind = dicts.type_of(found)
        counts = dicts.dict_of(kind.key, INT, kind.capacity, kind.family, kind.default)
        return dicts.copy(of_family(expressions.coerce(body, found, counts, source), "Counter", 0))
    lazy = isinstance(source, ast.GeneratorExp)
    whole: Any = source if lazy else written("(_key for _key in S)", node, S=source)
    with comprehensions.binders_of(body, whole.generators) as binders:
        key = key_for(body, dicts.type_of(start), whole.elt)
        return gathered(body, start, binders, key, None, node)


def _defaulting(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    read = {part.id for part in ast.walk(node) if isinstance(part, ast.Name)}
    local = read & {*body.names, *assigned_names(body.node)}
    advice = "write `defaultdict(int)`, `defaultdict(set)` or `defaultdict(lambda: 1)`"
    if len(node.args) != 1 or node.keywords or local:
        body.fail(Code.CALL, "defaultdict() takes a factory of a constant here", node, advice)
    scope = {name: found.value for name in read if (found := body.global_value(name))}
    try:
        made = eval(ast.unparse(node), scope)
        family, default = family_of(made)
    except (AnnotationError, NameError, TypeError, AttributeError) as error:
        body.fail(Code.CALL, f"defaultdict(): {error}", node, advice)
    hint = _hint(expected)
    return _with_default(body, family, default, hint and as_initial(hint, made), node)


def _with_default(
    body: Body, family: str, default: Any, expected: Type | None, node: ast.expr
) -> Expr:
    kind = dicts.type_of(_empty(body, expected))
    if type(default) is int:
        value: Type = INT
    elif default == math.inf:
        value = union_annotations.numbers(body.shape.resolver)
    elif not is_blank(kind):
        value = kind.value
    elif default in ([], set()):
        value = BLANK_LIST if default == [] else BLANK_SET
    elif default is None or (isinstance(default, tables.COLLECTIONS) and not default):
        advice = f"say its type: `d: dict[Node, {type(default).__name__}[int]] = ...`"
        body.fail(Code.TYPE, "a defaultdict of what?", node, advice)
    else:
        value = expressions.constant(body, default, node).type
    initial.plain_value(body, default, value, node)  # for its errors
    return dicts.empty(dicts.dict_of(kind.key, value, kind.capacity, family, default))
