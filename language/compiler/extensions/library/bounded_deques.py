"""Variables and fields that start as `deque(maxlen=n)`: a full one drops an element to append."""

from __future__ import annotations

import ast
from collections.abc import Iterable
from typing import NoReturn

from quorate.language.base.diagnostics import Code
from quorate.language.ir.types import RecordType, SeqType
from quorate.language.syntax.imports import global_named
from quorate.language.syntax.scopes import parents_in
from quorate.language.syntax.templates import written

from ...core.builder import Builder
from ...core.context import Retranslate, SpecReference
from ...dispatch import hooks

_OPPOSITE = {"append": "popleft", "appendleft": "pop"}
_METHODS = (*_OPPOSITE, "pop", "popleft", "clear", "count", "index", "remove", "reverse", "rotate")
_READERS = frozenset({
    "len", "list", "tuple", "set", "frozenset", "sorted", "sum", "min", "max", "any", "all", "bool",
    "enumerate", "zip", "reversed", "map", "filter", "pairwise", "Counter", "choose", "require",
})  # fmt: skip


class _DequeAppendWithRoom(ast.Expr):
    """An append for which there is room."""


@hooks.require_direct_deques.register
def require_direct(body: Builder) -> None:
    """Refuse the uses that would carry `maxlen` to another object, or lose it."""
    parents = parents_in(body.node)
    for node in parents:
        for name in _reached(body, parents, node):
            if most := _limit(body, name) or body.shape.resolver.sliding_fields.get(name):
                _refuse(body, node, most)


def _reached(body: Builder, parents: dict[ast.AST, ast.AST], node: ast.AST) -> Iterable[str]:
    """The names of the variables or fields that a node may replace, or give a second name."""
    fields = body.shape.resolver.sliding_fields.keys()
    match node:
        case ast.Attribute(attr=name) if not _is_direct(parents, node):
            return [name]
        case ast.keyword(str(name)) | ast.Constant(str(name)):
            return fields & {name}
        case ast.MatchClass(cls, patterns, names):
            order = getattr(global_named(body.function, cls), "__match_args__", ())
            return fields & {*names, *order[: len(patterns)]}
    return ()


def _refuse(body: Builder, node: ast.AST, most: int) -> NoReturn:
    text = ast.unparse(node) if isinstance(node, ast.Attribute) else "q"
    message = "a deque with `maxlen` is only read, or changed one element at a time"
    advice = f"write `deque()`, and after an append `if len({text}) > {most}: {text}.popleft()`"
    body.fail(Code.SUBSET, message, node, advice)


@hooks.require_default_deques.register
def require_defaults(body: Builder, record: RecordType, given: dict[str, ast.expr]) -> None:
    """Refuse a new record with another deque in such a field."""
    for name, kind in record.fields:
        if most := _capacity(kind):
            if name in given:
                _refuse(body, given[name], most)
            if name not in body.shape.resolver.bounded_fields:
                body.shape.resolver.bounded_fields.add(name)
                raise Retranslate  # `require_direct` may have run before the record was known.


@hooks.deque_limit.register
def limit_of(body: Builder, queue: ast.expr) -> int:
    """The `maxlen` of a variable or field, or 0."""
    match body.interim.get(getattr(queue, "id", ""), queue):
        case ast.Attribute(ast.Name(owner), name) if type(body.names.get(owner)) is SpecReference:
            return _limit(body, name)
        case ast.Attribute(record, name) if name in body.shape.resolver.sliding_fields:
            kind = body.peek(record).type
            kind = getattr(kind, "inner", kind)
            records = (one for one in getattr(kind, "variants", [kind]) if type(one) is RecordType)
            limits = {_capacity(found) for one in records if (found := one.field(name))}
            if len(limits) > 1:
                _refuse(body, queue, max(limits))
            return max(limits, default=0)
    return 0


def _limit(body: Builder, name: str) -> int:
    return _capacity(getattr(body.shape.variables.get(name), "type", None))


def _capacity(kind: object) -> int:
    return kind.capacity if isinstance(kind, SeqType) and kind.slides else 0


def _is_direct(parents: dict[ast.AST, ast.AST], node: ast.AST) -> bool:
    match parent := parents[node]:
        case ast.Attribute(attr="maxlen", ctx=ast.Load()):
            return True
        case ast.Attribute(attr=name):
            return name in _METHODS
        case ast.Call(func=ast.Name(name)):
            return name in _READERS
        case ast.BoolOp():
            return _is_direct(parents, parent)
    reads = isinstance(parent, ast.Subscript | ast.Compare | ast.UnaryOp | ast.Starred)
    return reads or node in (getattr(parent, "test", None), getattr(parent, "iter", None))


@hooks.bounded_append.register
def appended(body: Builder, node: ast.stmt) -> list[ast.stmt] | None:
    """The statements that an append to such a variable stands for; None for any other."""
    match node:
        case ast.Expr(
            ast.Call(ast.Attribute(queue, "append" | "appendleft" as name), [item], [])
        ) if not isinstance(node, _DequeAppendWithRoom):
            queue = body.interim.get(getattr(queue, "id", ""), queue)
        case _:
            return None
    if not (most := limit_of(body, queue)):
        return None
    lines = "_item = V", f"if len(Q) == {most}: Q.{_OPPOSITE[name]}()", f"Q.{name}(_item)"
    inner = [*ast.walk(queue)][1:]
    repeated = any(getattr(one, "attr", "") == getattr(queue, "attr", None) for one in inner)
    if repeated or any(isinstance(one, ast.Call) for one in ast.walk(queue)):
        owner = ast.unparse(getattr(queue, "value", queue))
        message = "dropping an element may change which deque this is"
        body.fail(Code.SUBSET, message, queue, f"name its record first: `owner = {owner}`")
    *first, last = (written(line, node, Q=queue, V=item) for line in lines)
    return [*first, ast.copy_location(_DequeAppendWithRoom(last), node)]
