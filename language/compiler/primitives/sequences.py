"""Functions that make a list, a tuple, a deque or a range."""

from __future__ import annotations

import ast
import collections

from ...base.diagnostics import Code
from ...collections.collections import Seq
from ...ir.nodes import Apply, Expr, Op
from ...ir.types import SeqType, Type
from ..analysis import aliases, ordering
from ..core import construct
from ..core.alias_facts import CONVERTED, DEQUE, FROZEN, UNKNOWN, Facts
from ..core.builder import Builder
from ..core.typing_rules import BLANK_LIST, without_none
from ..dispatch import blocks
from ..dispatch.tables import FUNCTIONS
from ..functions.signatures import without_keywords
from ..values import arguments, initial, ranges, selection, streams


@FUNCTIONS.entry(list, tuple, collections.deque)
def _converted(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    function = body.called(node)
    source = arguments.given(body, node, "iterable=").get("iterable")
    expected = expected and without_none(expected)
    made = body.listed(source, expected) if source else Apply(BLANK_LIST, Op.SEQ)
    if function is tuple:
        return streams.as_tuple(body, made, node)
    facts = frozenset(() if function is list else {DEQUE})
    return aliases.copy_of(body, streams.spelled(made, function.__name__), node, facts)


@FUNCTIONS.entry(range)
def _range(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    if len(node.args) == 3 and not node.keywords:
        return _stepped(body, node)
    arguments.refuse_keywords(body, node)
    if len(node.args) not in (1, 2):
        body.fail(Code.SUBSET, "range(last) or range(first, last)", node)
    values = [body.int_expression(argument) for argument in node.args]
    first, last = values if len(values) == 2 else (construct.integer(0), values[0])
    return ordering.counted(body.unit, ranges.span_of(body, first, last, node))


@without_keywords(Seq)
def _sequence(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    if not node.args:
        kind = expected if isinstance(expected, SeqType) else BLANK_LIST
        return initial.empty_like(body, node, kind)
    made = body.listed(arguments.exactly(body, node, 1)[0])
    facts: Facts = frozenset({UNKNOWN, CONVERTED})  # It freezes elements.
    return aliases.marked(body, made, node, facts)


def _stepped(body: Builder, node: ast.Call) -> Expr:
    """`range(first, last, step)`, as a sequence."""
    block = blocks.PureBlock(body, node)
    calculated = construct.calculated
    first, last, step = (block.let(body.int_expression(one)) for one in node.args)
    count = calculated(Op.NEG, calculated(Op.FLOORDIV, calculated(Op.SUB, first, last), step))
    binder, at = streams.counting(block, count)
    made = block.collected([binder], calculated(Op.ADD, first, calculated(Op.MUL, at, step)))
    return aliases.copy_of(body, block.done(made), node, frozenset({FROZEN}))


FUNCTIONS.add(sorted, selection.sorted_call)
