"""Tuples of fixed length: displays, indexing, order, and conversion to sequences."""

from __future__ import annotations

import ast
from collections.abc import Sequence
from dataclasses import replace

from ...base.diagnostics import Code
from ...evaluation.traps import ARGUMENTS
from ...ir.nodes import Apply, Bind, Const, Do, Expr, Local, Op, SourceSpan
from ...ir.types import BOOL, IntType, OptionType, RecordType, SeqType, Type, is_tuple
from ...ir.unions import is_mixed, is_tagged
from ...ir.walk import bare
from ...syntax.scopes import assigned_names
from ...syntax.templates import located
from ..analysis import ordering
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.typing_rules import BLANK_LIST, describe, fits, is_positional, without_none
from ..dispatch import blocks
from . import eager_operands, none_checks, unions


def _all_parts(whole: Expr) -> Sequence[Expr]:
    """The fields, for a caller that evaluates every one in order."""
    if isinstance(whole, Apply) and whole.op is Op.RECORD:
        return whole.args
    return construct.fields_of(whole)


def as_sequence(body: Builder, whole: Expr, node: ast.expr, element: Type | None = None) -> Expr:
    """A tuple as a sequence, of `element` if it is empty. Any other value stays as it is."""
    if not is_positional(whole.type):
        return whole
    items = list(_all_parts(whole))
    fitting = False
    if element is not None and is_tagged(SeqType(element, 0)):
        items = [unions.wrapped(body, item, element, node) for item in items]
        optional = isinstance(element, OptionType)
        fitting = all(fits(item.type, element) or (optional and is_none(item)) for item in items)
    if items and not fitting:
        element = _common(body, items, node)
    element = element or BLANK_LIST.element
    args = tuple(body.coerce(item, element, node, "") for item in items)
    return Apply(SeqType(element, len(args), "tuple"), Op.SEQ, args, span=whole.span)


def is_none(item: Expr) -> bool:
    """True for the constant None."""
    return isinstance(item, Const) and item.value is None


def _common(body: Builder, items: list[Expr], node: ast.expr) -> Type:
    present = [item for item in items if not is_none(item)]
    kind = body.common_type(present or items, node)
    return kind if len(present) == len(items) or isinstance(kind, OptionType) else OptionType(kind)


def converted(
    body: Builder, whole: Expr, target: Type, node: ast.expr, label: str, *, checked: bool = True
) -> Expr:
    """A tuple in the form of the target type and, if `checked`, within its bounds."""
    target = without_none(target)
    if isinstance(target, SeqType):
        return as_sequence(body, whole, node, target.element)
    built = isinstance(whole, Apply) and whole.op is Op.RECORD
    if isinstance(target, RecordType) and is_tuple(target) and (built or not is_tuple(whole.type)):
        items = _all_parts(whole)
        if len(items) == len(target.fields):
            pairs = zip(items, target.fields, strict=True)
            if not checked:
                return construct.tuple_display([body.settled(a, k, node) for a, (_, k) in pairs])
            args = tuple(body.coerce(item, kind, node, label) for item, (_, kind) in pairs)
            return Apply(target, Op.RECORD, args, span=whole.span)
    return whole


def alike(body: Builder, left: Expr, right: Expr, node: ast.expr) -> tuple[Expr, Expr]:
    """Two operands in one form: a NamedTuple compares as a tuple, a tuple joins a sequence."""
    if is_positional(left.type) and is_positional(right.type) and left.type != right.type:
        return _unnamed(left), _unnamed(right)
    if isinstance(left.type, SeqType):
        return left, as_sequence(body, right, node, left.type.element)
    if isinstance(right.type, SeqType):
        return as_sequence(body, left, node, right.type.element), right
    return left, right


def of_sequence(body: Builder, sequence: Expr, target: Type, label: str) -> Expr:
    """A `tuple(...)` where one of fixed length is stored. Its length is checked as a bound."""
    target = without_none(target)
    if not (isinstance(target, RecordType) and is_tuple(target) and class_of(sequence) == "tuple"):
        return sequence
    count = len(target.fields)
    span = sequence.span
    held = Local(sequence.type, body.unit.fresh("items"))
    size = Apply(IntType(count, count), Op.COERCE, (construct.size(held),), label=label, span=span)
    first = Bind(held.name, held.type, sequence), Bind(body.unit.fresh("size"), size.type, size)
    made = construct.tuple_display(spread(held, count, None, span)[1], span)
    return Do(made.type, first, made, span)


def class_of(value: Expr) -> str:
    """The class of a sequence, if its type shows it."""
    value = bare(value)
    kind = without_none(value.type)
    if isinstance(value, Apply) and value.op is Op.CONCAT:
        return getattr(kind, "spelled", "") or class_of(value.args[0])
    return kind.spelled if isinstance(kind, SeqType) else "tuple" if is_positional(kind) else ""


def _unnamed(whole: Expr) -> Expr:
    return whole if is_tuple(whole.type) else construct.tuple_display(_all_parts(whole), whole.span)


def unstarred(body: Builder, call: ast.Call, count: int | None = None) -> ast.Call:
    """A call with `*pair` written out as `pair[0], pair[1]`.

    If it needs exactly `count` arguments, the last star may be that of a sequence.
    """
    if not any(isinstance(one, ast.Starred) for one in call.args):
        return call
    args: list[ast.expr] = []
    for one in call.args:
        if not isinstance(one, ast.Starred):
            args.append(one)
        elif is_positional((whole := _starred(body, one)).type):
            for at in range(len(construct.fields_of(whole))):
                item = ast.Subscript(one.value, ast.Constant(at), ast.Load())
                args.append(located(item, one))
        elif _is_empty(body, one.value, whole):
            continue
        elif one is call.args[-1] and count and count > len(args) and type(whole.type) is SeqType:
            ordering.require_fixed(body, whole, one.value)
            args += _spread_out(body, whole, count - len(args), one)
        else:
            args.append(one)
    return ast.copy_location(ast.Call(call.func, args, call.keywords), call)


def _is_empty(body: Builder, node: ast.expr, value: Expr) -> bool:
    """True for `()`, and for a name that stands for it, as `*rest` does without arguments."""
    if not isinstance(value.type, SeqType) or value.type.capacity or construct.may_trap(value):
        return False
    return not isinstance(node, ast.Name) or assigned_names(body.node).get(node.id, 0) <= 1


def _starred(body: Builder, node: ast.Starred) -> Expr:
    if body.is_lazy(node.value):
        return body.listed(node.value)
    return none_checks.operand(body, node.value)


def _spread_out(body: Builder, items: Expr, count: int, node: ast.expr) -> list[ast.expr]:
    block = blocks.PureBlock(body, node)
    fits, (first, *rest) = spread(items, count, None, block.span)
    block.require(fits, ARGUMENTS)
    return [symbols.named(body, one, node) for one in (block.done(first), *rest)]


def joined(left: Expr, right: Expr, span: SourceSpan) -> Expr:
    """`left + right` of two tuples."""
    return construct.tuple_display([*_all_parts(left), *_all_parts(right)], span)


def subscript(body: Builder, whole: Expr, node: ast.Subscript) -> Expr:
    """`t[0]`, `t[-1]`, `t[1:]`, and `t[i]` if the items have a common type."""
    items = construct.fields_of(whole)
    span = body.span(node)
    if isinstance(node.slice, ast.Slice):
        ends = [_known(body, end) for end in (node.slice.lower, node.slice.upper, node.slice.step)]
        if ends[2] == 0:
            body.fail(Code.TYPE, "the step of a slice cannot be zero", node)
        kept = items[slice(*ends)]
        made = construct.tuple_display(kept, span)
        return eager_operands.after(body, [] if kept else [whole], made)
    index = body.int_expression(node.slice)
    if isinstance(index, Const) and isinstance(index.value, int):
        if not -len(items) <= index.value < len(items):
            body.fail(Code.TYPE, f"{describe(whole.type)} has no index {index.value}", node)
        return items[index.value]
    listed = as_sequence(body, whole, node)
    assert isinstance(listed.type, SeqType)
    return Apply(listed.type.element, Op.AT, (listed, index), label="tuple", span=span)


def _known(body: Builder, node: ast.expr | None) -> int | None:
    if node is None or is_none(body.expression_hinted(node, None)):
        return None
    end = body.end_expression(node)
    if not (isinstance(end, Const) and isinstance(end.value, int)):
        advice = "declare it as `tuple[T, ...]`"
        body.fail(Code.TYPE, "a tuple of fixed length is sliced at constants only", node, advice)
    return end.value


def order(body: Builder, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`<` or `<=` of two tuples or records of one type: the first difference decides."""
    span = body.span(node)
    pairs = list(zip(construct.fields_of(left), construct.fields_of(right), strict=True))
    if not pairs:
        return construct.truth(op is Op.LE, span)
    pairs = [(_ranked(a), _ranked(b)) for a, b in pairs]
    if any(isinstance(one.type, OptionType) or is_mixed(one.type) for one in pairs[-1]):
        result: Expr = construct.truth(op is Op.LE, span)  # Equal items need no order.
    else:
        result = body.ordered(op, *pairs.pop(), node)
    for a, b in reversed(pairs):
        same = construct.comparison(Op.EQ, *body.unify(a, b, node), span)
        one, other = (none_checks.present(body, x, node, "an item in {} is None") for x in (a, b))
        result = construct.conditional(same, result, body.ordered(Op.LT, one, other, node), span)
    return result


def _ranked(item: Expr) -> Expr:
    if item.type != BOOL:
        return item
    return construct.conditional(item, Const(IntType(0, 1), 1), Const(IntType(0, 1), 0))


def as_list(sequence: Expr) -> Expr:
    """The same elements as a list, which is what a starred target gets."""
    assert isinstance(sequence.type, SeqType)
    return replace(sequence, type=replace(sequence.type, spelled="list"))


def spread(
    sequence: Expr, count: int, star: int | None, span: SourceSpan | None
) -> tuple[Expr, list[Expr]]:
    """The test that a sequence fits `count` targets, of which one may be starred, and its parts."""
    kind = sequence.type
    number = construct.integer
    assert isinstance(kind, SeqType)
    items: list[Expr] = []
    for at in range(count):
        if at == star:
            rest = Apply(kind, Op.DROP, (sequence, number(at)), span=span)
            if at < count - 1:
                rest = Apply(kind, Op.TAKE, (rest, number(at + 1 - count)), span=span)
            items.append(as_list(rest))
        else:
            index = number(at if star is None or at < star else at - count)
            items.append(Apply(kind.element, Op.AT, (sequence, index), span=span))
    op, least = (Op.EQ, count) if star is None else (Op.LE, count - 1)
    return construct.comparison(op, number(least), construct.size(sequence), span), items


def gathered(
    body: Builder, whole: Expr, count: int, star: int | None, use: ast.expr | None
) -> list[Expr]:
    """The parts of a tuple for `count` targets. The starred one gets a list, if it has a `use`."""
    items = construct.fields_of(whole)
    if star is not None and len(items) >= count - 1:
        rest = slice(star, star + len(items) - count + 1)
        taken = construct.tuple_display(items[rest])
        items[rest] = [taken if use is None else as_list(as_sequence(body, taken, use))]
    return items
