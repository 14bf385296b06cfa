"""The operations of an `OrderedDict` that a plain dict lacks."""

from __future__ import annotations

import ast

from ..base.diagnostics import Code
from ..ir import dicts
from ..ir.capacity import parts
from ..ir.nodes import Apply, Assign, Expr, Op, Refinement
from ..ir.types import DictType, MapType, OptionType
from ..ir.walk import parts_of
from . import (
    aliases,
    construct,
    dict_making,
    dict_reads,
    expressions,
    functions,
    iteration,
    key_orders,
    lowering,
    streams,
    tuples,
)
from .context import Body


def is_changed(body: Body, root: object) -> bool:
    """True if a unit may store to an OrderedDict.

    The analyses of loops must see such a unit encoded, as its stores at two keys do not commute.
    """
    if "dict" not in body.shape.resolver.features or root is None:
        return False
    for node in parts_of(root.mapping if isinstance(root, Refinement) else root):
        if type(node) is Apply and node.op is Op.WITH and dicts.is_ordered(node.type):
            return True
        if type(node) is Assign and node.place.steps and not dicts.is_absent(node.value):
            kind = body.shape.variables[node.place.var].type
            if any(map(dicts.is_ordered, parts(kind))):
                return True
    return False


def view(body: Body, node: ast.expr) -> Expr | None:
    """`d.keys()` or `d.items()` as the source of a loop; None for anything else."""
    match node:
        case ast.Call(ast.Attribute(whole, "keys" | "items"), [], []):
            known = isinstance(expressions.meaning(body, whole), Expr | None)
            found = iteration.peek(body, whole) if known else None
            if found and (dicts.is_ordered(found.type) or key_orders.in_order(body, found, whole)):
                return expressions.expression(
                    body, dict_reads.written("[_x for _x in V]", node, V=node)
                )
    return None


def made(body: Body, node: ast.Call, kind: DictType, *, keys: bool = False) -> Expr:
    """The items in the arguments of `OrderedDict` or `update`; with `keys`, of `fromkeys`."""
    result, block = dicts.empty(kind), lowering.Block(body, node)
    if (
        len(node.args) > 1 + keys
        or not all(one.arg and not keys for one in node.keywords)
        or (keys and not node.args)
    ):
        body.fail(Code.CALL, f"{ast.unparse(node.func)}() takes one collection here", node)
    if node.args:
        source = _pairs(block, node, keys=keys)
        binder, pair = block.each(block.let(streams.sequence(body, source)))
        if not tuples.is_positional(pair.type) or len(tuples.parts(pair)) != 2:
            body.fail(Code.TYPE, "pairs of a key and a value are needed", source)
        key, value = tuples.parts(pair)
        result = dict_making.gathered(body, result, [binder], key, value, node)
    for one in node.keywords:
        key, value = (
            expressions.constant(body, one.arg, node),
            dict_making.value_for(body, one.value, None),
        )
        result = dict_making.with_item(body, result, key, value, node)
    return block.done(result)


def _pairs(block: lowering.Block, node: ast.Call, *, keys: bool) -> ast.expr:
    body, (source, *rest) = block.body, node.args
    form, holes = "S", {"S": source}
    if keys:
        value = dict_making.value_for(
            body, rest[0] if rest else dict_reads.written("None", node), None
        )
        if aliases.may_be_live(value.type):
            body.fail(Code.ALIAS, "all keys would share one object", node, "write a loop")
        form, holes["V"] = "[(_key, V) for _key in S]", lowering.named(body, block.let(value), node)
    elif isinstance(source, ast.Dict) and source.keys and all(source.keys):
        pairs = zip(source.keys, source.values, strict=True)
        items = [dict_reads.written("K, V", node, K=k, V=v) for k, v in pairs]
        holes["S"] = ast.copy_location(ast.List(items, ast.Load()), node)
    elif not streams.is_lazy(body, source) and isinstance(
        iteration.peek(body, source).type, DictType | MapType
    ):
        form = "S.items()"
    found: ast.expr = dict_reads.written(form, node, **holes)
    return found


def _is_last(body: Body, given: dict[str, ast.expr]) -> Expr:
    return expressions.condition(body, given["last"]) if "last" in given else construct.truth(True)


def moved(body: Body, whole: Expr, node: ast.Call) -> Expr:
    """The dict after `move_to_end`."""
    block, given = lowering.Block(body, node), functions.given(body, node, "key", "last=")
    key = block.let(dict_reads.key_for(body, dicts.type_of(whole), given["key"]))
    last = block.let(_is_last(body, given))
    value = block.let(dicts.item(whole, key, expressions.label_of(block.body, whole), block.span))
    back, front = (
        Apply(whole.type, Op.WITH, (whole, key, value), name, span=block.span)
        for name in (dicts.BACK, dicts.FRONT)
    )
    return block.done(dicts.copy(construct.conditional(last, back, front)))


def end(body: Body, whole: Expr, node: ast.Call) -> Expr:
    """The key that `popitem` removes. An empty dict fails like a read of an absent key."""
    block, key = lowering.Block(body, node), dicts.type_of(whole).key
    last = block.let(_is_last(body, functions.given(body, node, "last=")))
    found = block.at(
        dicts.keys(whole), block.either(last, construct.integer(-1), construct.integer(0))
    )
    nothing = construct.none(key if isinstance(key, OptionType) else OptionType(key))
    empty = lowering.calculated(Op.EQ, dicts.size(whole), 0)
    block.local(
        dicts.item(
            whole,
            block.either(empty, nothing, found),
            expressions.label_of(block.body, whole),
            block.span,
        )
    )
    return block.done(found)
