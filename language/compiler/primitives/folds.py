"""Functions that reduce a collection to one value, such as `len`, `any`, `sum` and `min`."""

from __future__ import annotations

import ast
import itertools

from ...base.diagnostics import Code
from ...ir import dicts, types
from ...ir.nodes import Expr, Fold, Op
from ...ir.unions import INFINITY, content, family
from ...syntax.templates import edited, located
from ..analysis import aliases, callees
from ..checks import class_uses
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.typing_rules import describe, is_counter, is_positional
from ..dispatch import blocks, hooks
from ..dispatch.tables import FUNCTIONS
from ..functions.signatures import without_keywords
from ..values import arguments, comprehensions, eager_operands, none_checks, selection, streams


def _length(body: Builder, collection: Expr, node: ast.Call) -> Expr:
    (argument,) = node.args
    if own := hooks.special_length(body, collection, node):
        return own
    variants = getattr(collection.type, "variants", ())
    if any(family(content(one)) for one in variants):
        able = [one for one in variants if family(content(one)) or types.is_string(content(one))]
        return hooks.by_mixed_variant(
            body, collection, able, lambda one: _length(body, one, node), node
        )
    collection = construct.plain_part(collection, construct.TEXT)
    if is_positional(collection.type):
        count = construct.integer(len(construct.fields_of(collection)))
        return eager_operands.after(body, [collection], count)
    if types.is_string(collection.type) or symbols.is_flag(body, collection):
        return hooks.apply_to_scalars(body, node, len, collection)
    if isinstance(collection.type, types.DictType):
        return dicts.size(collection, body.span(node))
    if isinstance(collection.type, types.MapType):
        collection = construct.domain(collection.type.key)
    if not isinstance(collection.type, types.SetType | types.SeqType | types.BagType):
        advice = "`len` takes a collection or a string"
        body.fail(Code.TYPE, f"{describe(collection.type)} has no length", argument, advice)
    size = construct.size(collection, body.span(node))
    return construct.opaque(size) if body.shape.unfolded else size


def _generator(body: Builder, node: ast.Call) -> ast.GeneratorExp:
    """The generator argument; a collection stands for its elements."""
    if len(node.args) != 1:
        name = ast.unparse(node.func)
        body.fail(Code.CALL, f"write {name}(... for x in ...)", node)
    (argument,) = node.args
    if isinstance(argument, ast.GeneratorExp):
        return argument
    part = ast.comprehension(ast.Name("element", ast.Store()), argument, [], 0)
    return located(ast.GeneratorExp(ast.Name("element", ast.Load()), [part]), argument)


def _plain_int(body: Builder, value: Expr, node: ast.expr) -> Expr:
    """An operand of `min` or `max`, which return a bool as it is."""
    if value.type == types.BOOL:
        advice = f"write `int({ast.unparse(node)})`"
        body.fail(Code.TYPE, "the result would be either bool or int", node, advice)
    return body.require_int(value, node)


def _extreme_member(body: Builder, op: Op, first: Expr, node: ast.Call) -> Expr:
    """min(a, b), max(a, b) of members or nodes that have an order; of equal ones the first."""
    result = first
    for argument in node.args[1:]:
        other = none_checks.operand(body, argument)
        pair = (other, result) if op is Op.MIN else (result, other)
        test = body.ordered(Op.LT, *pair, node)
        result = construct.conditional(test, *body.unify(other, result, node), body.span(node))
    return result


def _sum_from(body: Builder, node: ast.Call) -> Expr:
    found = arguments.given(body, node, "iterable", "start=")
    start = body.expression(found["start"])
    if isinstance(start.type, types.SeqType):
        block = blocks.PureBlock(body, node)
        rows = streams.rows(body, found["iterable"])
        if isinstance(rows.value.type, types.SetType | types.DictType):
            message = f"Python does not join a list and a {describe(rows.value.type)}"
            body.fail(Code.TYPE, message, node, "write `sorted(...)` of each")
        class_uses.joined(body, start, rows.value, node)
        parts = streams.flattened(block, rows)
        made = block.done(block.joined(start, block.collected(*parts)))
        if aliases.is_new(body.unit, start):
            return made
        facts = aliases.facts_of(body.unit, start) | aliases.facts_of(body.unit, made)
        return aliases.marked(body, made, node, facts)  # The sum of nothing is `start` itself.
    if is_counter(start) and aliases.is_new(body.unit, start):
        return hooks.sum_of_counters(body, start, found["iterable"], node)
    start = body.require_int(start, found["start"])
    total = body.expression(edited(node, args=node.args[:1], keywords=[]))
    return body.binary(ast.Add(), start, total, node)


@FUNCTIONS.entry(len)
def _len(body: Builder, node: ast.Call, expected: types.Type | None) -> Expr:
    if len(node.args) == 1 and isinstance(node.args[0], ast.ListComp):
        return blocks.PureBlock(body, node).count(streams.evaluated(body, node.args[0]).binders)
    arguments.refuse_keywords(body, node)
    (argument,) = arguments.exactly(body, node, 1)
    return _length(body, none_checks.operand(body, argument), node)


@without_keywords(any, all)
def _search(body: Builder, node: ast.Call, expected: types.Type | None) -> Expr:
    stop = body.called(node) is any
    match node.args:
        case [ast.GeneratorExp(_, [first, *_])]:
            if target := callees.generator_called(body, first.iter):
                return hooks.search_generator(body, node, target, stop=stop)
    return _folded(body, Fold.ANY if stop else Fold.ALL, node)


def _folded(body: Builder, fold: Fold, node: ast.Call) -> Expr:
    """`any`, `all` or `sum` of one argument."""
    generator = _generator(body, node)
    for at, part in enumerate(generator.generators):
        is_combined = body.is_call_of(part.iter, itertools.combinations)
        if is_combined and (made := hooks.fold_pairs(body, fold, generator, at)):
            return made
    if fold is Fold.SUM:
        return comprehensions.fold_int(body, fold, generator, None)
    return comprehensions.fold_bool(body, fold, generator)


@FUNCTIONS.entry(sum)
def _sum(body: Builder, node: ast.Call, expected: types.Type | None) -> Expr:
    if len(node.args) + len(node.keywords) == 2:
        return _sum_from(body, node)
    arguments.refuse_keywords(body, node)
    return _folded(body, Fold.SUM, node)


FUNCTIONS.add(next, selection.first)


@FUNCTIONS.entry(min, max)
def _extreme(body: Builder, node: ast.Call, expected: types.Type | None) -> Expr:
    largest = body.called(node) is max
    if selected := selection.extreme(body, node, largest=largest):
        return selected
    arguments.refuse_keywords(body, node, "default")
    fold, op = (Fold.MAX, Op.MAX) if largest else (Fold.MIN, Op.MIN)
    if len(node.args) <= 1:
        default = node.keywords[0].value if node.keywords else None
        return comprehensions.fold_int(body, fold, _generator(body, node), default)
    if node.keywords:
        body.fail(Code.CALL, f"{ast.unparse(node.func)}() of several values takes no keyword", node)
    result = none_checks.operand(body, node.args[0])
    endless = INFINITY.name in body.shape.resolver.records and any(
        construct.may_be_infinite(body.expression(one)) for one in node.args
    )
    if endless or isinstance(result.type, types.EnumType | types.NodeType):
        return _extreme_member(body, op, result, node)
    result = _plain_int(body, result, node.args[0])
    for argument in node.args[1:]:
        args = [result, _plain_int(body, none_checks.operand(body, argument), argument)]
        result = construct.arithmetic(op, args, body.span(node))
    return result
