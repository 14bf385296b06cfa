"""Subscripts that are read: entries, items and slices."""

from __future__ import annotations

import ast

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Const, Expr, Op
from ...ir.types import DictType, EnumType, IntType, MapType, OptionType, RecordType, SeqType, Type
from ..analysis import aliases, ordering
from ..analysis.ordering import OrderTracker
from ..checks import class_uses
from ..core import construct
from ..core.alias_facts import DEQUE
from ..core.builder import Builder
from ..core.symbols import label_for, label_of
from ..core.typing_rules import describe, is_positional, join
from ..dispatch import hooks
from ..dispatch.tables import EXPRESSIONS
from ..values import constants, enumerations, fields, none_checks, tuples
from ..values.dict_reads import item
from ..values.selection import single


@EXPRESSIONS.entry(ast.Subscript)
def item_or_slice(body: Builder, node: ast.Subscript, _: Type | None) -> Expr:
    """Translate `x[i]` or `x[i:j]`."""
    if (entry := constants.subscript(body, node) or hooks.entry_for_class(body, node)) is not None:
        return entry
    if isinstance(node.value, ast.Subscript) and (entry := hooks.top_count(body, node)):
        return entry
    whole = none_checks.operand(body, node.value)
    base = hooks.mixed_collection(body, whole, node.value, "__getitem__")
    span = body.span(node)
    if own := hooks.call_special(body, base, "__getitem__", node, node.slice):
        return own
    if is_positional(base.type) and _is_computed(body, node.slice):
        kinds = [item.type for item in construct.fields_of(base)]
        if kinds and all(join(kinds[0], kind) for kind in kinds):
            base = tuples.as_sequence(body, base, node.value)
    match base.type:
        case DictType():
            return item(body, base, node)
        case MapType(key, value):
            index = body.coerce(body.expression(node.slice), key, node.slice, label_of(body, base))
            return Apply(value, Op.GET, (base, index), label=label_of(body, base), span=span)
        case SeqType(spelled="Enum"):
            advice = f"name the member, or write `list({ast.unparse(node.value)})[i]`"
            body.fail(Code.SUBSET, "a member cannot be looked up by its name", node, advice)
        case SeqType(element):
            class_uses.indexed(body, base, node.value)
            if isinstance(node.slice, ast.Slice):
                return _slice(body, base, node.slice, node)
            if body.unit[OrderTracker].loosened and ordering.is_single(body, base, node):
                base = single(body, base, node)
            index = enumerations.as_number(body, none_checks.operand(body, node.slice))
            index = body.require_int(index, node.slice)
            label = label_for(body, base, node.value)
            return Apply(element, Op.AT, (base, index), label=label, span=span)
        case RecordType(spelled="TypedDict"):
            return fields.entry(body, base, node)
        case RecordType() if is_positional(base.type):
            return tuples.subscript(body, base, node)
        case OptionType():
            body.fail(Code.NONE, "this may be None here", node.value)
        case EnumType("str"):
            return hooks.string_subscript(body, base, node)
    body.fail(Code.TYPE, f"{describe(base.type)} has no elements by key or index", node)


def _is_computed(body: Builder, index: ast.expr) -> bool:
    """True for a slice whose ends are known only at run time."""
    ends = (index.lower, index.upper) if isinstance(index, ast.Slice) else ()
    return any(end and not isinstance(body.expression_hinted(end, None), Const) for end in ends)


def _may_be_none(body: Builder, end: ast.expr) -> bool:
    names = dict(body.unit.names)
    kind = body.expression_hinted(end, None).type
    body.unit.names = names
    return isinstance(kind, OptionType)


def _slice(body: Builder, base: Expr, bounds: ast.Slice, node: ast.Subscript) -> Expr:
    if DEQUE in aliases.facts_of(body.unit, base):
        advice = f"write `list({ast.unparse(node.value)})[{ast.unparse(bounds)}]`"
        body.fail(Code.TYPE, "a deque has no slices", node, advice)
    ends = [end for end in (bounds.lower, bounds.upper) if end is not None]
    if bounds.step is not None or not ends or any(_may_be_none(body, end) for end in ends):
        return hooks.sliced(body, base, bounds, node)
    result = base
    # The end first: s[a:b] is s[:b][a:] as long as both count from the front.
    if bounds.upper is not None:
        last = body.end_expression(bounds.upper)
        result = Apply(base.type, Op.TAKE, (result, last), span=body.span(node))
    if bounds.lower is not None:
        first = body.end_expression(bounds.lower)
        if bounds.upper is not None and isinstance(first.type, IntType) and first.type.low < 0:
            return hooks.sliced(body, base, bounds, node)
        result = Apply(base.type, Op.DROP, (result, first), span=body.span(node))
    return result
