"""`functools.reduce` and `math.prod`. Some functions give one result in every order."""

from __future__ import annotations

import ast
import functools
import math
import operator
from collections.abc import Callable

from quorate.language.ir.nodes import Apply, Bind, Do, Expr, Local, Op
from quorate.language.ir.signatures import element_type
from quorate.language.ir.types import BoolType, IntType, RecordType, SetType, Type
from quorate.language.ir.walk import bare, locals_read, substituted
from quorate.language.syntax.forms import SET_FUNCTIONS

from ...analysis import ordering
from ...core import construct
from ...core.builder import Builder
from ...core.typing_rules import most_elements
from ...dispatch import blocks
from ...dispatch.tables import FUNCTIONS
from ...values import arguments, streams

_COMMUTING = Op.UNION, Op.INTERSECTION, Op.MIN, Op.MAX, Op.ADD, Op.MUL

_Path = tuple[str, ...]


def is_orderless(
    block: blocks.PureBlock,
    step: Callable[[Expr, Expr], Expr],
    first: Expr,
    item: Local,
    most: int,
    *,
    alike: bool,
) -> bool:
    """True if up to `most` steps commute. `alike`: the first total is one of the elements."""
    total = block.local(first)
    for _ in range(most):  # A test on the total may be folded away until its type has grown.
        result = step(total, item)
        if not _commutes(result, total.name, item.name if alike else None):
            return False
        total = block.local(block.body.unify(result, total, block.node)[0])
    return True


def _commutes(result: Expr, total: str, item: str | None, fields: _Path = ()) -> bool:
    """True if each field of a result joins that field of the local `total` with something else.

    Without an initial value any element may be the first total. The other operand must then be
    the same field of the local `item`.
    """
    match bare(result):
        case Do(_, (), inner):
            return _commutes(inner, total, item, fields)
        case Do(kind, (Bind(name, _, value), *rest), inner) if _path(value):
            if any(not isinstance(one, Bind) or one.name == name for one in rest):
                return False
            later = substituted(Do(kind, tuple(rest), inner), name, value)
            return _commutes(later, total, item, fields)
        case Apply(RecordType() as kind, Op.RECORD, parts):
            pairs = zip(kind.fields, parts, strict=True)
            return all(_commutes(part, total, item, (*fields, name)) for (name, _), part in pairs)
        case Apply(_, op, (left, right)) if op in _COMMUTING:
            return any(
                _path(old) == (total, *fields)
                and (_path(more) == (item, *fields) if item else total not in locals_read(more))
                for old, more in ((left, right), (right, left))
            )
    return False


def _path(value: Expr) -> _Path:
    match bare(value):
        case Local(name=name):
            return (name,)
        case Apply(op=Op.FIELD, args=(whole,), name=name) if outer := _path(whole):
            return *outer, name
    return ()


_ORDERLESS = (operator.and_, operator.or_, operator.xor)


@FUNCTIONS.entry(functools.reduce)
def _reduced(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    block = blocks.PureBlock(body, node)
    given = arguments.given(body, node, "function", "iterable", "initial=")
    items = block.let(body.listed(given["iterable"]))
    function = getattr(body.meaning(given["function"]), "value", None)
    element = element_type(items.type)
    if "initial" in given:
        first = body.expression(given["initial"])
    else:
        first = block.at(items, construct.integer(0))
    step = functools.partial(arguments.applied, body, given["function"])
    known = function in _ORDERLESS and isinstance(element, IntType | BoolType | SetType)
    known |= isinstance(element, IntType) and function in (operator.add, operator.mul, min, max)
    known |= function in SET_FUNCTIONS
    if not known and ordering.is_loose(body.unit, items):
        trial = blocks.PureBlock(body, node)
        item = trial.local(trial.at(items, construct.integer(0)))
        most = min(most_elements(items.type), streams.MOST_FOLDED)
        if not is_orderless(trial, step, first, item, most, alike="initial" not in given):
            ordering.require_fixed(body, items, given["iterable"])
    return streams.folded(block, items, first, step, skipped="initial" not in given)


@FUNCTIONS.entry(math.prod)
def _product(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    def step(total: Expr, item: Expr) -> Expr:
        return body.binary(ast.Mult(), total, body.require_int(item, node), node)

    block = blocks.PureBlock(body, node)
    items = block.let(body.listed(arguments.given(body, node, "iterable")["iterable"]))
    return streams.folded(block, items, construct.integer(1), step)
