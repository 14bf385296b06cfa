"""The operations of an `OrderedDict` that a plain dict lacks."""

from __future__ import annotations

import ast
from collections import OrderedDict
from typing import cast

from quorate.language.base.diagnostics import Code
from quorate.language.ir import dicts
from quorate.language.ir.nodes import Apply, Expr, Op, Stmt
from quorate.language.ir.types import DictType, MapType, Type
from quorate.language.syntax.templates import written

from ...analysis import aliases
from ...changes import dict_changes, stores
from ...core import construct, symbols
from ...core.builder import Builder
from ...core.typing_rules import is_positional, with_none
from ...dispatch import blocks
from ...dispatch.tables import DICT_CHANGES, FUNCTIONS, Outcome
from ...values import arguments, dict_making, dict_reads, streams


def made(body: Builder, node: ast.Call, kind: DictType, *, keys: bool = False) -> Expr:
    """The items in the arguments of `OrderedDict` or `update`; with `keys`, of `fromkeys`."""
    result = dicts.empty(kind)
    block = blocks.PureBlock(body, node)
    named = all(one.arg and not keys for one in node.keywords)
    if not (named and keys <= len(node.args) <= 1 + keys):
        body.fail(Code.CALL, f"{ast.unparse(node.func)}() takes one collection here", node)
    if node.args:
        source = _pairs(block, node, keys=keys)
        binder, pair = block.each(block.let(streams.sequence(body, source)))
        if not is_positional(pair.type) or len(construct.fields_of(pair)) != 2:
            body.fail(Code.TYPE, "pairs of a key and a value are needed", source)
        key, value = construct.fields_of(pair)
        result = dict_making.gathered(body, result, [binder], key, value, node)
    for one in node.keywords:
        key = body.constant(one.arg, node)
        value = dict_making.value_for(body, one.value, None)
        result = dict_making.with_item(body, result, key, value, node)
    return block.done(result)


def _pairs(block: blocks.PureBlock, node: ast.Call, *, keys: bool) -> ast.expr:
    body = block.body
    source, *rest = node.args
    form = "S"
    holes = {"S": source}
    if keys:
        value = dict_making.value_for(body, rest[0] if rest else written("None", node), None)
        if aliases.may_be_live(value.type):
            body.fail(Code.ALIAS, "all keys would share one object", node, "write a loop")
        form = "[(_key, V) for _key in S]"
        holes["V"] = symbols.named(body, block.let(value), node)
    elif isinstance(source, ast.Dict) and source.keys and all(source.keys):
        pairs = zip(source.keys, source.values, strict=True)
        items = [written("K, V", node, K=k, V=v) for k, v in pairs]
        holes["S"] = ast.copy_location(ast.List(items, ast.Load()), node)
    elif not body.is_lazy(source) and isinstance(body.peek(source).type, DictType | MapType):
        form = "S.items()"
    found: ast.expr = written(form, node, **holes)
    return found


def _is_last(body: Builder, given: dict[str, ast.expr]) -> Expr:
    return body.condition(given["last"]) if "last" in given else construct.truth(True)


@DICT_CHANGES.entry((OrderedDict, "update"))
def _update(body: Builder, whole: Expr, receiver: ast.expr, node: ast.Call) -> Outcome:
    other = made(body, node, dicts.blank(dicts.ORDERED))
    return dict_changes.updated(body, whole, receiver, other, node)


@DICT_CHANGES.entry((OrderedDict, "popitem"))
def _pop_item(body: Builder, whole: Expr, receiver: ast.expr, node: ast.Call) -> Outcome:
    first: list[Stmt] = []
    key = body.bind_local("key", _end(body, body.expression(receiver), node), first, node)
    call = written("D.pop(K)", node, D=receiver, K=symbols.named(body, key, node))
    out, value = cast(tuple[list[Stmt], Expr], dict_changes.outcome(body, whole, call))
    return [*first, *out], construct.tuple_display([key, value])


@DICT_CHANGES.entry((OrderedDict, "move_to_end"))
def _move_to_end(body: Builder, whole: Expr, receiver: ast.expr, node: ast.Call) -> Outcome:
    whole = body.expression(receiver)
    block = blocks.PureBlock(body, node)
    given = arguments.given(body, node, "key", "last=")
    key = block.let(dict_reads.key_for(body, dicts.type_of(whole), given["key"]))
    last = block.let(_is_last(body, given))
    value = block.let(dicts.item(whole, key, symbols.label_of(block.body, whole), block.span))
    back, front = (
        Apply(whole.type, Op.WITH, (whole, key, value), name, span=block.span)
        for name in (dicts.BACK, dicts.FRONT)
    )
    moved = block.done(dicts.copy(construct.conditional(last, back, front)))
    return stores.store(body, receiver, moved, node, gains=frozenset()), None


def _end(body: Builder, whole: Expr, node: ast.Call) -> Expr:
    """The key that `popitem` removes. An empty dict fails like a read of an absent key."""
    block = blocks.PureBlock(body, node)
    key = dicts.type_of(whole).key
    last = block.let(_is_last(body, arguments.given(body, node, "last=")))
    index = block.either(last, construct.integer(-1), construct.integer(0))
    found = block.at(dicts.keys(whole), index)
    nothing = construct.none(with_none(key))
    empty = construct.calculated(Op.EQ, dicts.size(whole), 0)
    read = block.either(empty, nothing, found)
    block.local(dicts.item(whole, read, symbols.label_of(body, whole), block.span))
    return block.done(found)


@FUNCTIONS.entry(OrderedDict, OrderedDict.fromkeys)
def _constructed(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    empty = dict_making.empty_dict(body, expected)
    start = dicts.type_of(dict_reads.of_family(empty, dicts.ORDERED))
    return made(body, node, start, keys=body.called(node) == OrderedDict.fromkeys)
