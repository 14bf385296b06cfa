"""Helpers with `yield`.

A caller that takes every element gets a list. `any` and `all` may stop early, so their test moves
to each `yield`. Other callers that may stop get the list too, and a failure in it is a limit of the
check. A caller that keeps the generator, or changes what it reads, is refused.
"""

from __future__ import annotations

import ast
import functools
from collections import Counter, deque
from collections.abc import Callable
from typing import cast

from ...base.diagnostics import Code
from ...collections.collections import Seq, Set
from ...declare.declarations import choose
from ...ir.nodes import Expr
from ...ir.types import Type
from ...syntax import scopes
from ...syntax.facts import SyntaxFact
from ...syntax.scopes import assigned_in, parents_in
from ...syntax.templates import cloned, edited, located, noted, store_to, written
from ..analysis import aliases, callees
from ..analysis.effects import effects_of, own_effects
from ..analysis.ordering import OrderTracker
from ..core import construct, symbols
from ..core.builder import Builder, InlineTarget
from ..dispatch import blocks, hooks
from ..dispatch.tables import EXPRESSIONS
from ..functions import inlining
from ..values import members, streams
from ..variables import revisions

_TAKING_ALL = list, tuple, set, frozenset, dict, deque, sorted, sum, min, max, Set, Seq, choose
_READING = *_TAKING_ALL, all, any, next, Counter
_METHODS = "difference", "difference_update", "extend", "symmetric_difference", "union", "update"

_DELEGATES = SyntaxFact[bool]()
"""A loop or a call stands for `yield from`."""


class YieldedValueTest(ast.expr):
    """The caller's test of a yielded value."""

    _fields = ("value",)
    value: ast.expr
    test: Callable[[Expr], Expr]


@EXPRESSIONS.entry(YieldedValueTest)
def wanted(body: Builder, node: YieldedValueTest, expected: Type | None) -> Expr:
    """Translate the caller's test."""
    return node.test(body.expression(node.value))


class _YieldRewriter(ast.NodeTransformer):
    """Replaces each `yield` by statements on the local `item`, and gives each `return` a value."""

    def __init__(self, child: Builder, item: ast.Name, then: ast.stmt, end: ast.expr) -> None:
        self.child = child
        self.item = item
        self.then = then
        self.end = end

    def _is_itself(self, called: ast.expr) -> bool:
        name = getattr(called, "attr", None) or getattr(called, "id", "")
        return name == self.child.node.name and isinstance(self.end, ast.Name)

    def _is_recursive(self) -> bool:
        sources = (one.value for one in ast.walk(self.child.node) if isinstance(one, ast.YieldFrom))
        return any(isinstance(one, ast.Call) and self._is_itself(one.func) for one in sources)

    def _added(self, name: str, value: ast.expr, node: ast.stmt) -> ast.stmt:
        """A change of the list without a local, which would double the passes at each level."""
        call = ast.Call(ast.Attribute(self.end, name, ast.Load()), [value], [])
        return located(ast.Expr(noted(call, _DELEGATES, name == "extend")), node)

    def visit_FunctionDef(self, node: ast.FunctionDef) -> ast.stmt:
        return node

    def visit_Try(self, node: ast.Try) -> ast.stmt:
        self.child.fail(Code.SUBSET, "a generator cannot have a try", node, "move it to a helper")

    def visit_Return(self, node: ast.Return) -> ast.stmt:
        if node.value is not None:
            self.child.fail(Code.SUBSET, "a generator returns no value", node, "write `return`")
        return edited(node, value=self.end)

    def visit_Expr(self, node: ast.Expr) -> ast.stmt | list[ast.stmt]:
        match node.value:
            case ast.Yield(ast.expr() as value) if self._is_recursive():
                return self._added("append", value, node)
            case ast.Yield(ast.expr() as value):
                return [store_to(self.item, value, node), located(cloned(self.then), node)]
            case ast.YieldFrom(ast.Call(called) as source) if self._is_itself(called):
                return self._added("extend", source, node)
            case ast.YieldFrom(source):
                each = self.child.new_name(source, "each")
                turn = self.visit(located(ast.Expr(ast.Yield(each)), node))
                turns = turn if isinstance(turn, list) else [turn]
                made = ast.For(edited(each, ctx=ast.Store()), source, turns, [])
                return located(noted(made, _DELEGATES, True), node)
        return node


def _inlined(
    body: Builder, target: InlineTarget, node: ast.Call, test: Callable[[Expr], Expr] | None
) -> Expr:
    """The list of the elements, or with a test, whether one of them passes it."""
    if own_effects(body, node) or (target.function in body.calls and not _is_delegated(body, node)):
        message = "a generator cannot have effects, and calls itself only in `yield from`"
        body.fail(Code.SUBSET, message, node, "collect its elements in a list, and return that")
    child = inlining.child_body(body, target, node, generator=True)
    at = ast.copy_location(ast.Constant(False), child.node)
    item = child.new_name(at, "item")
    found = child.new_name(at, "found")
    then: ast.stmt = ast.Expr(ast.Call(ast.Attribute(found, "append", ast.Load()), [item], []))
    first = [ast.Assign([edited(found, ctx=ast.Store())], ast.List([], ast.Load()))]
    if test is not None:
        asked = edited(YieldedValueTest.__new__(YieldedValueTest), value=item, test=test)
        first = []
        then = ast.If(asked, [ast.Return(ast.Constant(True))], [])
    end = at if test else found
    made = cloned(child.node)
    _YieldRewriter(child, item, then, end).generic_visit(made)
    child.node = located(edited(made, body=[*first, *made.body, ast.Return(end)], returns=None), at)
    return inlining.value_of_call(body, child, target, node)


def _is_delegated(body: Builder, node: ast.Call) -> bool:
    """True for the call in a `yield from`, which `_YieldRewriter` has replaced."""
    return bool(_DELEGATES.get(parents_in(body.node).get(members.AS_WRITTEN.get(node) or node)))


@hooks.list_generator.register
def listed(body: Builder, target: InlineTarget, node: ast.Call) -> Expr:
    """A call of a generator whose elements are all taken."""
    made = _inlined(body, target, node, None)
    return taken(body, target, node, made, may_fail=True)


@hooks.take_iterator.register
def taken(
    body: Builder, target: InlineTarget, node: ast.Call, made: Expr, *, may_fail: bool
) -> Expr:
    """The list for a helper's iterator. Refuses a caller that could tell them apart."""
    streams.IS_ITERATOR.set(node, True)
    written: ast.expr = members.AS_WRITTEN.get(node) or node  # of a record's method
    if isinstance(node.func, ast.Attribute) and node.func.attr == "__iter__":
        written = node.func.value
    if _takes_all(body, written, made):
        return made
    reader = _reader(body, written)
    if isinstance(reader, ast.For):
        free = target.function.__code__.co_freevars
        apart = assigned_in([reader]).keys().isdisjoint(free)
        apart = apart and streams.is_stable(body, written, made, reader.body)
        may_fail &= reader.iter is not written or any(map(scopes.jumps, reader.body))
        may_fail |= any(not one.root for one in effects_of(body, reader))
    else:
        apart = reader is not None and not effects_of(body, reader)
    if not apart:
        revisions.forward(body, node)
        message = "this may keep the generator, or change what it reads"
        body.fail(Code.SUBSET, message, node, f"run it first: `list({ast.unparse(written)})`")
    if not may_fail:
        return made
    block = blocks.PureBlock(body, node)
    local = block.local(made)
    body.unit[OrderTracker].ahead.add(local.name)
    return block.done(local)


def _reader(body: Builder, node: ast.AST) -> ast.AST | None:
    """The loop or expression that reads an iterator, through any iterators around it."""
    parents = parents_in(body.node)
    match user := parents.get(node):
        case ast.comprehension() if user.iter is node:
            whole = parents[user]
            return _reader(body, whole) if isinstance(whole, ast.GeneratorExp) else whole
        case ast.Call() if body.is_lazy(user):
            return None if body.is_call_of(user, reversed) else _reader(body, user)
        case ast.Call(args=[first, *more]):
            if any(body.is_call_of(user, one) for one in (choose, min, max)):
                return node if first is node and not more else None
            reading = any(body.is_call_of(user, one) for one in _READING)
            folded = more[:1] == [node] and body.is_call_of(user, functools.reduce)
            return user if folded or (reading and first is node) else None
        case ast.Assign([ast.Tuple()]) | ast.Starred():
            return node
        case ast.Compare(_, [ast.In() | ast.NotIn()], [source]) if source is node:
            return user
    return user if isinstance(user, ast.For) else None


def _takes_all(body: Builder, node: ast.AST, items: Expr) -> bool:
    parents = parents_in(body.node)
    match user := parents.get(node):
        case ast.Call(ast.Attribute(receiver, name) as method, [_]) if name in _METHODS:
            if callees.helper_of(body, method):
                return False
            changed = body.peek(receiver)
            return not (own_effects(body, user) and aliases.reads_object(body, items, changed))
        case ast.Call(args=[only]) if only is node:
            return any(body.is_call_of(user, one) for one in _TAKING_ALL)
        case ast.comprehension() if user.iter is node and not effects_of(body, parents[user]):
            whole = parents[user]
            return not isinstance(whole, ast.GeneratorExp) or _takes_all(body, whole, items)
    return isinstance(user, ast.Starred)


@hooks.search_generator.register
def searched(body: Builder, node: ast.Call, target: InlineTarget, *, stop: bool) -> Expr:
    """`any` over a generator, which stops at True, or `all`."""
    items = cast(ast.GeneratorExp, node.args[0])
    first, *others = items.generators
    source = cast(ast.Call, first.iter)

    def test(value: Expr) -> Expr:
        names = dict(body.names)
        block = blocks.PureBlock(body, source)
        only = edited(first, iter=symbols.named(body, block.done(block.listed(value)), source))
        asked = edited(node, args=[edited(items, generators=[only, *others])])
        made = body.condition(asked)
        body.names = names
        return made if stop else construct.negation(made)

    found = _inlined(body, target, source, test)
    return found if stop else construct.negation(found)


@hooks.in_generator.register
def compared(body: Builder, node: ast.Compare) -> Expr:
    """`x in generator()`, which stops at the first match."""
    block = blocks.PureBlock(body, node)
    left = node.left
    if not scopes.is_none(left):
        left = symbols.named(body, block.let(body.expression(left)), left)
    test = written("any(_each == X for _each in G)", node, X=left, G=node.comparators[0])
    found = body.condition(test)
    return block.done(found if isinstance(node.ops[0], ast.In) else construct.negation(found))
