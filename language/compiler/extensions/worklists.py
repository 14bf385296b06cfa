"""Recognizes `while` loops that compute a closure, which is the same in every order.

A search takes an element from a worklist and pushes its successors. It marks either the element
that it takes, or each one that it pushes, and uses the marks only to skip repeated work. A
saturation adds to a set, under tests that stay true as the set grows, until nothing changes.
"""

from __future__ import annotations

import ast
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any, cast

from ...base.diagnostics import Code
from ...declare.late_guards import names_read
from ...ir.analysis.definedness import KnownFacts, defined
from ...ir.nodes import (
    Apply,
    Bind,
    Binder,
    Comprehension,
    Expr,
    Local,
    Op,
    SourceSpan,
    Stmt,
    TrapKind,
)
from ...ir.types import SeqType, SetType
from ...ir.walk import locals_bound, rewritten
from ...syntax import scopes
from ...syntax.scopes import assigned_in, own_statements, parents_in
from ...syntax.templates import cloned
from ..analysis import aliases
from ..analysis.effects import effects_of
from ..analysis.ordering import OrderTracker
from ..changes import loop_sources
from ..core import construct, symbols
from ..core.alias_facts import AliasTable, has_other_name
from ..core.builder import Builder
from ..dispatch import blocks, hooks
from ..passes import early_stops


@hooks.computes_closure.register
def ignores_order(body: Builder, node: ast.Call | ast.For) -> bool:
    """True for the `pop`, or an inner loop, of a closure computation."""
    for loop in symbols.whiles(body, node):
        grown = {found[0] for one in ast.walk(loop) if (found := _growth(one))}
        driver = _driver(loop.test)
        if loop.orelse or not driver or len(grown - {driver}) != 1:
            continue
        closure = _WorklistLoop(body, loop, driver, min(grown - {driver}))
        marks = getattr(body.names.get(closure.seen), "type", None)
        if not isinstance(marks, SetType):  # A list would record the order.
            continue
        if all(_is_private(body, name) for name in grown) and closure.is_recognized():
            body.states[loop_sources.LoopChecks][loop.lineno] = partial(_checked, closure)
            return True
    return False


@hooks.any_element.register
def any_of(block: blocks.PureBlock, source: Expr, loop: SourceSpan) -> Local:
    """An element of a collection. The `while` at a place will be tried with each."""
    binder, item = block.each(source)
    found = block.empty(item.type, 1)
    key = (block.span, binder.name)
    block.loop([binder], block.set(found, block.listed(item)))
    block.body.unit[OrderTracker].picks[key] = ""
    block.body.unit[OrderTracker].drained[key] = loop
    return block.local(block.at(found, construct.integer(0), "the worklist"))


def _checked(closure: _WorklistLoop, loop: ast.For | ast.While) -> list[Stmt]:
    """Refuse a translated loop in which a mark of one round may hide an exception of another.

    Returns the statements that have to precede it.
    """
    body = closure.body
    if any(_may_fail(body, one) for one in closure.skippable):
        message = "the order of a set decides whether this loop skips code that may fail"
        advice = "make `not in` the last test before an element is added, or use `sorted(...)`"
        body.fail(Code.ORDER, message, getattr(loop, "test", loop), advice)
    return _rehearsal(body, loop, {closure.driver, closure.seen}) if scopes.jumps(loop) else []


def _may_fail(body: Builder, node: ast.expr) -> bool:
    match node:
        case _ if node in body.unit.translated:
            return not defined(body.unit.translated[node], KnownFacts())
        case ast.UnaryOp(ast.Not(), operand):
            return _may_fail(body, operand)
        case ast.Compare(left, [ast.NotIn()], [right]):
            return _may_fail(body, left) or _may_fail(body, right)
        case ast.BoolOp(_, values) | ast.Tuple(values) | ast.Set(values) | ast.List(values):
            return any(_may_fail(body, one) for one in values)
    return not isinstance(node, ast.Name | ast.Constant)


class _ReturnRewriter(ast.NodeTransformer):
    def visit_Return(self, node: ast.Return) -> ast.stmt:
        return ast.copy_location(ast.Continue(), node)


def _rehearsal(body: Builder, loop: ast.For | ast.While, grown: set[str]) -> list[Stmt]:
    """A search on copies and without its `return`, which may hide a failure of another order."""
    unit = body.unit
    made = tuple(body.statement(_ReturnRewriter().visit(cloned(loop))))
    names = {name: unit.fresh(name) for name in sorted(locals_bound(made))}
    out: list[Stmt] = []
    for name in sorted(grown):
        local = cast(Local, body.names[name])
        kind = unit.type_of(local.name, local.type)
        out.append(Bind(names.get(local.name, local.name), kind, Local(kind, local.name)))

    def copied(node: Any) -> Any:
        if isinstance(node, Apply | Comprehension):
            # The limit on rounds keeps its message, and a list can still get more room.
            kept = isinstance(node, Apply) and (
                (node.op, node.name) == (Op.CHECK, TrapKind.LIMIT.value)
                or (node.op is Op.COERCE and isinstance(node.type, SeqType | SetType))
            )
            return node if kept else early_stops.hidden(node)
        return replace(node, name=names.get(node.name, node.name))

    kinds = Local | Bind | Binder | Apply | Comprehension
    return out + [rewritten(one, kinds, copied) for one in made]


def _driver(test: ast.expr) -> str:
    """The worklist or the flag that keeps a loop going."""
    match test:
        case ast.Name(name) | ast.Compare(
            ast.Call(ast.Name("len"), [ast.Name(name)]), [ast.Gt()], [ast.Constant(0)]
        ):
            return name
    return ""


def _growth(node: ast.AST) -> tuple[str, ast.expr, bool] | None:
    """The local that a statement adds to, the operand, and whether that is a single element."""
    match node:
        case ast.Expr(ast.Call(ast.Attribute(ast.Name(name), method), [more], [])):
            if method in ("add", "append", "extend", "update"):
                return name, more, method in ("add", "append")
        case ast.AugAssign(ast.Name(name), ast.Add() | ast.BitOr(), more):
            return name, more, False
    return None


def _adds_to_both(first: ast.stmt, second: ast.stmt, operand: set[str], *, single: bool) -> bool:
    """True if two statements add just this operand to two collections."""
    found = filter(None, map(_growth, (first, second)))
    grown = {to for to, more, one in found if ({ast.unparse(more)}, one) == (operand, single)}
    return len(grown) == 2


def _is_private(body: Builder, name: str) -> bool:
    """True if a collection can be reached only by this name, and only from this function."""
    local = body.names.get(name)
    known = body.unit[AliasTable].facts
    if not isinstance(local, Local) or name not in assigned_in(body.node.body):
        return False
    inner = [n for n in parents_in(body.node) if isinstance(n, ast.FunctionDef | ast.Lambda)]
    own = aliases.itself(local.name)
    others = {one.name for one in body.names.values() if isinstance(one, Local)} - {local.name}
    return not (
        any(name in names_read(one) for one in inner)
        or has_other_name(known.get(local.name, own))
        or any(own & known.get(one, frozenset()) for one in others)
    )


def _conjuncts(test: ast.expr, outcome: bool = True) -> list[ast.expr]:
    """Tests that all hold if a test has this outcome."""
    match test:
        case ast.BoolOp(op, values) if isinstance(op, ast.And) is outcome:
            return [part for one in values for part in _conjuncts(one, outcome)]
        case ast.Compare(left, [ast.In()], right) if not outcome:
            return [ast.Compare(left, [ast.NotIn()], right)]
    return [test if outcome else ast.UnaryOp(ast.Not(), test)]


class _WorklistLoop:
    """One loop. `known` is always the names that the current round has bound so far."""

    def __init__(self, body: Builder, loop: ast.While, driver: str, seen: str) -> None:
        self.body = body
        self.loop = loop
        self.driver = driver
        self.seen = seen
        self.varying = {*assigned_in(loop.body), driver, seen}
        self.taken = ""  # the element of the round, in a search that marks it
        self.results: set[str] = set()
        self.skippable: list[ast.expr] = []

    def is_recognized(self) -> bool:
        if self._leaks():
            return False
        match self.loop.body:
            case [ast.Assign([ast.Name(self.driver)], ast.Constant(False)), ast.For() as inner]:
                return self._saturates([inner], set(), [])
            case [ast.Assign([ast.Name(name)], value), *rest] if self._is_pop(value):
                marks = (found for one in ast.walk(self.loop) if (found := _growth(one)))
                if any((to, ast.unparse(more)) == (self.seen, name) for to, more, _ in marks):
                    self.taken = name
                return name not in (self.seen, self.driver) and self._searches(rest, {name}, set())
            case [ast.For(target, source, inner, [])]:
                match source:
                    case ast.Subscript(whole, key) | ast.Call(whole, [key], []):
                        steady = self._is_pop(key) and self._is_steady(whole, set())
                        fine = steady and self._is_new(target, set())
                        return fine and self._searches(inner, names_read(target), set())
        return False

    def _leaks(self) -> bool:
        """True if code outside the loop may read a name of its last round."""
        inside = set(ast.walk(self.loop))
        parents = parents_in(self.body.node)
        for name in self.varying - {self.driver, self.seen}:
            for use in parents.keys() - inside:
                if isinstance(use, ast.Name) and use.id == name:
                    scope: ast.AST | None = use
                    while scope and not any(
                        name in names_read(part.target) - names_read(part.iter)
                        for part in getattr(scope, "generators", [])[:1]
                    ):
                        scope = parents.get(scope)
                    if scope is None:
                        return True
        return False

    def _is_pop(self, node: ast.expr) -> bool:
        return ast.unparse(node) in (self.driver + x for x in (".pop()", ".pop(0)", ".popleft()"))

    def _is_steady(self, node: ast.expr, known: set[str]) -> bool:
        """True if a value depends on no earlier round."""
        return names_read(node) & self.varying <= known and not effects_of(self.body, node)

    def _is_new(self, target: ast.expr, known: set[str]) -> bool:
        plain = all(isinstance(one, ast.Name) for one in getattr(target, "elts", [target]))
        return plain and names_read(target).isdisjoint({*known, self.driver, self.seen})

    def _unseen(self, test: ast.expr, known: set[str]) -> str:
        """The `x` of `x not in seen`, or an empty text."""
        match test:
            case ast.Compare(item, [ast.NotIn()], [ast.Name(self.seen)]):
                return ast.unparse(item) if self._is_steady(item, known) else ""
        return ""

    def _note(self, nodes: Sequence[ast.expr], known: set[str], unseen: set[str]) -> None:
        """Collect what is evaluated only for an unmarked element, but depends on more than that."""
        for node in nodes:
            if any(names_read(node) & self.varying - {one, self.seen} for one in unseen):
                self.skippable.append(node)
            unseen = unseen | {self._unseen(node, known)} - {"", self.taken}

    # --- Searches ---

    def _searches(self, nodes: Sequence[ast.stmt], known: set[str], unseen: set[str]) -> bool:
        """Judge statements that run only if the successors in `unseen` have no mark."""
        match nodes:
            case []:
                return True
            case [ast.If(test, [ast.Continue()], []), *rest]:
                return self._guarded(_conjuncts(test, False), rest, known, unseen)
            case [ast.If(test, inner, []), *rest]:
                jumps = any(isinstance(one, ast.Continue) for one in ast.walk(nodes[0]))
                fine = not (jumps and rest)
                fine = fine and self._guarded(_conjuncts(test), inner, known, unseen)
            case [ast.For(target, source, inner, []), *rest] if self._is_new(target, known):
                self._note([source], known, unseen)
                whole = self._unfiltered(source)
                more = {ast.unparse(target)} if whole is not source else set()
                fine = self._is_steady(whole, known)
                fine = fine and self._searches(inner, known | names_read(target), unseen | more)
            case [ast.Assign([ast.Name(new) as target], value), first, second] if (
                not self.taken
                and (whole := self._unfiltered(value)) is not value
                and not isinstance(value, ast.GeneratorExp)
            ):
                steady = self._is_steady(whole, known) and self._is_new(target, known)
                return steady and not unseen and _adds_to_both(first, second, {new}, single=False)
            case [ast.Assign([target], value), *rest] if self._is_new(target, known):
                self._note([value], known, unseen)
                steady = self._is_steady(value, known)
                return steady and self._searches(rest, known | names_read(target), unseen)
            case [ast.Return(ast.Constant(result))]:
                self.results.add(repr(result))
                return len(self.results) == 1 and not unseen
            case [first, *rest] if self.taken:
                fine = self._marks_or_pushes(first, known, unseen)
            case [first, second, *rest]:
                fine = _adds_to_both(first, second, unseen, single=True)
            case _:
                return False
        return fine and self._searches(rest, known, unseen)

    def _guarded(
        self, tests: list[ast.expr], nodes: Sequence[ast.stmt], known: set[str], unseen: set[str]
    ) -> bool:
        self._note(tests, known, unseen)
        more = {self._unseen(one, known) for one in tests if not self._is_steady(one, known)}
        return "" not in more and self._searches(nodes, known, unseen | (more - {self.taken}))

    def _unfiltered(self, node: ast.expr) -> ast.expr:
        """A collection without its filter for unmarked elements."""
        match node:
            case ast.BinOp(whole, ast.Sub(), ast.Name(self.seen)):
                return whole
            case (
                ast.GeneratorExp(item, [part])
                | ast.ListComp(item, [part])
                | ast.SetComp(item, [part])
            ):
                tests = [one for test in part.ifs for one in _conjuncts(test)]
                kept = [one for one in tests if self._unseen(one, set()) != ast.unparse(item)]
                if kept != tests:
                    self._note(tests, set(), set())
                    return ast.ListComp(item, [ast.comprehension(part.target, part.iter, kept, 0)])
        return node

    def _marks_or_pushes(self, node: ast.stmt, known: set[str], unseen: set[str]) -> bool:
        if (found := _growth(node)) is None:
            return False
        name, more, single = found
        if name == self.seen:
            # In an inner loop, the mark could hide the rounds that follow.
            loops = (one for one in ast.walk(self.loop) if isinstance(one, ast.For))
            repeated = any(node in own_statements(one) for one in loops)
            return single and ast.unparse(more) == self.taken and not (unseen or repeated)
        if single:
            return self._is_steady(more, known) and unseen <= {ast.unparse(more)}
        return self._is_steady(self._unfiltered(more), known) and not unseen

    # --- Saturations ---

    def _saturates(self, nodes: Sequence[ast.stmt], known: set[str], tests: list[ast.expr]) -> bool:
        unseen = {self._unseen(one, known) for one in tests}
        match nodes:
            case [ast.For(target, source, inner, [])] if self._is_new(target, known):
                self._note([source], known, unseen)
                copied = ast.unparse(source) in (f"list({self.seen})", f"set({self.seen})")
                fine = copied or self._is_steady(source, known)
                return fine and self._saturates(inner, known | names_read(target), tests)
            case [ast.If(test, inner, [])]:
                self._note(_conjuncts(test), known, unseen)
                more = [one for one in _conjuncts(test) if not self._stays_true(one, known)]
                fine = all(self._unseen(one, known) for one in more)
                return fine and self._saturates(inner, known, tests + more)
            case [first, ast.Assign([ast.Name(self.driver)], ast.Constant(True))]:
                match _growth(first):
                    case (self.seen, item, True):
                        return unseen == {ast.unparse(item)}
        return False

    def _stays_true(self, test: ast.expr, known: set[str]) -> bool:
        match test:
            case ast.Compare(left, [ast.In() | ast.LtE()], [ast.Name(self.seen)]):
                return self._is_steady(left, known)
        return self._is_steady(test, known)
