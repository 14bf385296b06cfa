"""Built-in functions that convert or copy a collection, and functions given as arguments."""

from __future__ import annotations

import ast
import collections
import copy
import functools
import operator
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from ..base.diagnostics import Code
from ..ir.analysis.definedness import Known, defined
from ..ir.nodes import Apply, Comprehension, Do, Expr, Fold, Op
from ..ir.types import BOOL, DictType, IntType, OptionType, SeqType, SetType, Type
from ..reference.adapters import SET_FUNCTIONS
from . import (
    aliases,
    class_uses,
    classes,
    collection_methods,
    comprehensions,
    counters,
    cursors,
    expressions,
    idioms,
    lowering,
    operators,
    ordering,
    passing,
    revisions,
    selection,
    sequencing,
    statements,
    streams,
    tables,
    tuples,
)
from .context import Body, Constant
from .scopes import parents_in
from .typing_rules import BLANK_LIST, describe


def call(body: Body, function: Any, node: ast.Call, expected: Type | None) -> Expr | None:
    """Translate a call of one of Python's functions on collections; None for any other."""
    if streams.is_lazy(body, node):
        return iterator(body, node, expected)
    if function in (list, tuple, collections.deque):
        return _converted(body, function, node, expected)
    if function in (copy.copy, copy.deepcopy):
        return _copied(body, node, deep=function is copy.deepcopy)
    if function in (min, max):
        return selection.extreme(body, node, largest=function is max)
    if function in SET_FUNCTIONS and node.args:
        return collection_methods.unbound(body, function, node)
    if function is sorted:
        return selection.sorted_call(body, node)
    if function is next:
        return selection.first(body, node)
    if function is range and len(node.args) == 3 and not node.keywords:
        return streams.stepped(body, node)
    if function is sum and len(node.args) + len(node.keywords) == 2:
        return _sum_from(body, node)
    if function is len and len(node.args) == 1 and isinstance(node.args[0], ast.ListComp):
        return lowering.Block(body, node).count(streams.evaluated(body, node.args[0]).binders)
    return None


def iterator(body: Body, node: ast.expr, _: Type | None) -> Expr:
    """Refuse an iterator as a value, unless a list in its place would mean the same."""
    if idioms.is_consumed_at_once(body.node, node) and not may_fail(streams.stream(body, node)):
        return streams.listed(body, node)
    if body.iterators is not None and isinstance(parents_in(body.node).get(node), ast.Return):
        body.iterators.append(may_fail(streams.stream(body, node)))
        return streams.listed(body, node)
    revisions.forward(body, node)
    if passing.is_undisturbed(body, node) and not may_fail(streams.stream(body, node)):
        return streams.listed(body, node)
    cursors.revise(body, node)
    text = ast.unparse(node)
    advice = f"[{text[1:-1]}]" if isinstance(node, ast.GeneratorExp) else f"list({text})"
    message = "an iterator is used up as it is read, so it cannot be kept or passed on"
    body.fail(Code.SUBSET, message, node, f"make a list: `{advice}`")


def given(body: Body, node: ast.Call, *parameters: str) -> dict[str, ast.expr]:
    """The arguments by name. `x=` is optional; after `*` or `...` (any more) come keywords."""
    names = [one.rstrip("=") for one in parameters]
    count = next((at for at, one in enumerate(names) if one in ("*", "...")), len(names))
    found = dict(zip(names[:count], node.args, strict=False))
    wrong = len(node.args) > count and "..." not in names
    for keyword in node.keywords:
        wrong |= keyword.arg in found or (
            f"{keyword.arg}=" not in parameters and keyword.arg != "r"
        )
        found[keyword.arg or ""] = keyword.value
    missing = any(one.isidentifier() and one not in found for one in parameters)
    if wrong or missing or any(isinstance(one, ast.Starred) for one in node.args):
        form = f"{ast.unparse(node.func)}({', '.join(parameters).replace('=', '=...')})"
        body.fail(Code.CALL, f"these arguments do not fit `{form}`", node)
    return found


def may_fail(elements: streams.Stream) -> bool:
    """False if no element of a stream can trap."""
    return not defined(Comprehension(BOOL, Fold.SET, *elements), Known())


def list_comprehension(body: Body, node: ast.ListComp, expected: Type | None) -> Expr:
    """[f(x) for x in s if p(x)]."""
    return aliases.copy_of(body, streams.listed(body, node, expected), node)


def as_tuple(body: Body, items: Expr, node: ast.expr) -> Expr:
    """A sequence as a `tuple[T, ...]`."""
    made = aliases.copy_of(body, _spelled(items, "tuple"), node, frozenset({aliases.FROZEN}))
    return classes.made(body.unit, made, "tuple")


def _spelled(items: Expr, name: str) -> Expr:
    kind = items.type
    assert isinstance(kind, SeqType)
    if isinstance(items, Do) and kind.spelled == "tuple":
        items = replace(items, result=_spelled(items.result, name))
    return replace(items, type=replace(kind, spelled=name))


def _converted(body: Body, function: type, node: ast.Call, expected: Type | None) -> Expr:
    source = given(body, node, "iterable=").get("iterable")
    expected = expected.inner if isinstance(expected, OptionType) else expected
    made = streams.listed(body, source, expected) if source else Apply(BLANK_LIST, Op.SEQ)
    if function is tuple:
        return as_tuple(body, made, node)
    facts = frozenset(() if function is list else {aliases.DEQUE})
    return aliases.copy_of(body, _spelled(made, function.__name__), node, facts)


def _copied(body: Body, node: ast.Call, *, deep: bool) -> Expr:
    source = given(body, node, "x")["x"]
    value = expressions.expression(body, source)
    facts = aliases.facts_of(body.unit, value)
    kept = facts & {aliases.FROZEN, aliases.DEQUE}
    if not aliases.holds_live(value.type):
        return value
    if not deep:
        return aliases.copy_of(body, value, node, kept)
    # A deep copy keeps the sharing among its own parts. The state has none.
    if (table := tables.named(body, source)) is not None and not tables.repeats_object(table):
        return aliases.marked(body, value, node, kept)
    path = aliases.path_of(body.unit, value)
    inner = aliases.roots_in(facts - aliases.itself(getattr(value, "name", "")))
    if inner and (path is None or any(at[0][0] == aliases.LOCAL for at in aliases.positions(path))):
        kept |= {aliases.UNKNOWN}
    return aliases.marked(body, value, node, kept)


def _sum_from(body: Body, node: ast.Call) -> Expr:
    found = given(body, node, "iterable", "start=")
    start = expressions.expression(body, found["start"])
    if isinstance(start.type, SeqType):
        block = lowering.Block(body, node)
        rows = streams.stream(body, found["iterable"])
        if isinstance(rows.value.type, SetType | DictType):
            message = f"Python does not join a list and a {describe(rows.value.type)}"
            body.fail(Code.TYPE, message, node, "write `sorted(...)` of each")
        class_uses.joined(body, start, rows.value, node)
        parts = streams.flattened(block, rows)
        made = block.done(block.joined(start, block.collected(*parts)))
        if aliases.is_new(body.unit, start):
            return made
        facts = aliases.facts_of(body.unit, start) | aliases.facts_of(body.unit, made)
        return aliases.marked(body, made, node, facts)  # The sum of nothing is `start` itself.
    if counters.is_counter(start) and aliases.is_new(body.unit, start):
        return counters.summed(body, start, found["iterable"], node)
    if not isinstance(start.type, IntType):
        start = comprehensions.as_int(body, start, found["start"])
    total = expressions.expression(body, sequencing.edited(node, args=node.args[:1], keywords=[]))
    return operators.binary(body, ast.Add(), start, total, node)


def applied(
    body: Body,
    function: ast.expr,
    *values: Expr,
    read: Callable[[Body, ast.expr], Expr] | None = None,
) -> Expr:
    """The result of a function that is given as an argument, such as `key=`."""
    names, narrowed = dict(body.names), dict(body.narrowed)
    try:
        if isinstance(function, ast.Lambda):
            result = _lambda(body, function, values)
        else:
            args: list[ast.expr] = [lowering.named(body, one, function) for one in values]
            result = sequencing.located(_called(body, function, args), function)
        made = (read or expressions.expression)(body, result)
        ordering.require_fixed(body, made, function)
        return made
    finally:
        body.names, body.narrowed = names, narrowed


def _lambda(body: Body, function: ast.Lambda, values: tuple[Expr, ...]) -> ast.expr:
    taken = function.args
    odd = taken.vararg or taken.kwarg or taken.kwonlyargs or taken.posonlyargs
    if odd or len(taken.args) != len(values):
        what = describe(values[0].type if len(values) == 1 else tuples.make(values).type)
        message = f"this lambda must take {len(values)} plain parameter(s), for {what}"
        body.fail(Code.CALL, message, function)
    for parameter, value in zip(taken.args, values, strict=True):
        body.names[parameter.arg] = value
        statements.forget(body, parameter.arg)
    return function.body


def _is_plain(node: ast.expr) -> bool:
    """True for an argument that cannot fail, so that it does not matter when it is evaluated."""
    match node:
        case ast.Constant() | ast.Name() | ast.Attribute(ast.Name("self")):
            return True
    return False


def _called(body: Body, function: ast.expr, args: list[ast.expr]) -> ast.expr:
    maker = expressions.meaning(body, function.func) if isinstance(function, ast.Call) else None
    parts: list[ast.expr] = []
    match function, maker:
        case ast.Attribute(value=mapping, attr="__getitem__"), _:
            return ast.Subscript(mapping, args[0], ast.Load())
        case ast.Attribute(value=items, attr="__contains__"), _:
            return ast.Compare(args[0], [ast.In()], [items])
        case ast.Call(_, [inner, *first], keywords), Constant(functools.partial) if all(
            map(_is_plain, [*first, *(one.value for one in keywords)])
        ):
            return ast.Call(inner, [*first, *args], keywords)
        case ast.Attribute(value=mapping, attr="get"), _ if tables.covers(body, mapping, args):
            return ast.Subscript(mapping, args[0], ast.Load())
        case ast.Call(args=keys), Constant(operator.itemgetter):
            parts = [ast.Subscript(args[0], key, ast.Load()) for key in keys]
        case ast.Call(args=keys), Constant(operator.attrgetter):
            for key in keys:
                parts.append(args[0])
                for name in str(getattr(key, "value", "")).split("."):
                    parts[-1] = ast.Attribute(parts[-1], name, ast.Load())
    if not parts:
        return ast.Call(function, args, [])
    return parts[0] if len(parts) == 1 else ast.Tuple(parts, ast.Load())
