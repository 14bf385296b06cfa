"""Iterators that need a position: one with a name, and that of a list which grows in its loop."""

from __future__ import annotations

import ast
import itertools
from collections.abc import Callable
from typing import Any, cast

from quorate.language.ir.signatures import element_type
from quorate.language.ir.types import SeqType
from quorate.language.syntax import idioms, scopes
from quorate.language.syntax.forms import appends_to_source
from quorate.language.syntax.scopes import assigned_in, parents_in
from quorate.language.syntax.templates import located, written

from ...analysis import aliases
from ...core import symbols
from ...core.alias_facts import DEQUE, UNKNOWN
from ...core.builder import Builder
from ...dispatch import blocks, hooks
from ...values import arguments, streams
from ...variables import revisions
from . import endless

_NEXT = {
    itertools.count: "S[0] + (K := K + 1) * S[1]",
    itertools.cycle: "S[(K := K + 1) % len(S)]",
    None: "S[(K := K + 1)]",
}
_NEXT_OR = "S[K] if (K := K + 1) < len(S) else X"
_IN = "(K := next((_k for _k in range(len(S)) if _k > K and S[_k] == X), len(S))) < len(S)"


@hooks.name_iterator.register
def revise(body: Builder, source: ast.expr) -> None:
    """Turn an iterator into a list and an index, if only `next` and `in` read it. Else returns."""
    parents = parents_in(body.node)
    kind = symbols.endless_function(body, source)
    match store := parents.get(source):
        case ast.Assign([ast.Name(name) as target]) if kind in _NEXT:
            later = idioms.following(body.node, store)
        case _:
            return
    own = body.sources.function(body.function)[0]
    nested = (one for one in parents if isinstance(one, ast.Lambda | ast.FunctionDef | ast.Try))
    uses = {one for one in parents if getattr(one, "id", "") == name} - {target}
    enclosed = any(uses.intersection(ast.walk(one)) for one in nested)
    if enclosed or body.node is not revisions.latest(body.unit, own):
        return
    index = body.new_name(source, f"{name}_in_{source.lineno}_")
    changes: dict[ast.AST, ast.AST] = {}
    for use in uses:
        form, other = _read(body, parents[use], use, kind)
        if not form or not any(use in ast.walk(one) for one in later):
            return
        changes[parents[use]] = written(form, parents[use], S=target, K=index, X=other)
        if isinstance(statement := parents[parents[use]], ast.Expr):
            skipped = body.new_name(source, "skipped")
            changes[statement] = written("T = X", statement, T=skipped, X=statement.value)
    items: ast.expr
    if kind is itertools.count:
        items = ast.Tuple(endless.progression(body, cast(ast.Call, source)), ast.Load())
    else:
        if kind or body.is_call_of(source, iter):
            source = arguments.given(body, cast(ast.Call, source), "iterable")["iterable"]
        listed = streams.items_of(blocks.PureBlock(body, source), source)
        items = written("[*S]", source, S=source)
        live = aliases.holds_live(element_type(listed.type))
        if live or not streams.is_stable(body, source, body.peek(items), later):
            return
    changes[store] = written("S, K = X, -1", store, S=target, K=index, X=located(items, source))
    revisions.restart(body, changes)


def _read(body: Builder, user: ast.AST, use: ast.AST, kind: Any) -> tuple[str, ast.expr]:
    """The template for a use of the iterator, if there is one, and its other operand."""
    match user:
        case ast.Call(_, [first], []) if body.is_call_of(user, next):
            return _NEXT[kind], first
        case ast.Call(_, [first, ast.Name() | ast.Constant() as other], []) if first is use:
            if body.is_call_of(user, next) and not kind:
                return _NEXT_OR, other
        case ast.Compare(ast.Name() as other, [ast.In() | ast.NotIn() as op], [last]):
            if last is use and not kind:
                return _IN if isinstance(op, ast.In) else f"not {_IN}", other
    return "", ast.Constant(None)


@hooks.as_while.register
def as_while(body: Builder, node: ast.For, emit: Callable[[ast.stmt], None]) -> ast.stmt | None:
    """A loop over an endless iterator, or over a list that it appends to, as a `while`."""
    if symbols.endless_function(body, node.iter):
        return endless.as_while(body, node, emit)
    return _growing(body, node, emit)


def _growing(body: Builder, node: ast.For, emit: Callable[[ast.stmt], None]) -> ast.stmt | None:
    """A loop that appends to the local list that it runs over, as a `while`; else None."""
    lines = appends_to_source(node)
    if not lines or lines <= set(scopes.last_lines(node.body, ast.Break | ast.Return)):
        return None
    items = body.peek(node.iter)
    if (
        not isinstance(items.type, SeqType)
        or items.type.spelled not in ("", "list")
        or aliases.facts_of(body.unit, items) & {DEQUE, UNKNOWN}
        or aliases.path_of(body.unit, items) != items
        or ast.unparse(node.iter) in assigned_in([node])
    ):
        return None
    holes = {"S": node.iter, "K": body.new_name(node.iter, "index"), "T": node.target}
    forms = "K = 0", "K < len(S)", "T = S[K]", "K += 1"
    first, test, *turn = (written(form, node.iter, **holes) for form in forms)
    emit(first)
    return located(ast.While(test, [*turn, *node.body], node.orelse), node)
