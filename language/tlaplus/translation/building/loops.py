"""Turns statements with choices and guards into quantifiers, comprehensions and loops.

So each kind of set says only once, with `Choose` and `Require`, how to draw one of its elements.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from itertools import takewhile

from quorate.language.ir import nodes, types
from quorate.language.ir.nodes import Binder, Choose, Comprehension, Expr, Fold, Op, Require, Stmt
from quorate.language.ir.signatures import max_size
from quorate.language.ir.types import BOOL, Type
from quorate.language.ir.walk import find, locals_bound, locals_read, mapped, statements_of

from ..inference.encoding import shared
from .builder import NO, YES, Builder, after


def all_values(code: Builder, kind: Type) -> Expr:
    """The set of all values of a type."""
    return code.apply(shared(types.SetType(kind, types.cardinality(kind))), Op.DOMAIN)


def exists(code: Builder, write: Callable[[], Expr]) -> Expr:
    """True if some way through the choices and guards of the code makes its condition true."""
    block, test = code.nested(write)
    return _reaches(code, block.statements, test or NO)


def exists_in_any_order(code: Builder, write: Callable[[], Expr]) -> Expr:
    """As `exists`, but an error on any way is a trap: another order might meet that way first."""
    block, test = code.nested(write)
    applications = find((*block.statements, test), nodes.Apply)
    if not any(part.op is Op.CHECK for part in applications):
        return _reaches(code, block.statements, test or NO)
    found = code.local(BOOL)

    def search() -> Expr:
        code.assign(found, NO)
        emit_loop(code, [*block.statements, Require(test or NO), nodes.Bind(found.name, BOOL, YES)])
        return found

    return code.enclosed(search)


def _reaches(code: Builder, statements: Sequence[Stmt], test: Expr) -> Expr:
    pure: list[Stmt] = []
    for statement in reversed(statements):
        if not any(isinstance(part, Choose | Require) for part in statements_of([statement])):
            pure.insert(0, statement)
            continue
        test = after(pure, test)
        pure = []
        match statement:
            case Require(condition):
                test = code.junction(Op.AND, (condition, test))
            case Choose(binder) if test is not NO:
                test = Comprehension(BOOL, Fold.ANY, (binder,), test)
            case nodes.If(condition, then, orelse):
                arms = (_reaches(code, arm, test) for arm in (then, orelse))
                test = code.choice(BOOL, condition, *arms)
    return after(pure, test)


def repeat(code: Builder, write: Callable[[], object]) -> None:
    """Run the code for every way through its choices and guards."""
    block, _ = code.nested(write)
    emit_loop(code, block.statements)


def emit_loop(code: Builder, statements: Sequence[Stmt]) -> None:
    """Run some statements for every way through their choices and guards."""
    body: tuple[Stmt, ...] = ()
    for statement in reversed(statements):
        match statement:
            case Require(condition):
                body = () if condition is NO else (nodes.If(condition, body),)
            case Choose(binder):
                body = (nodes.For(binder, body),) if body else ()
            case _:
                body = (statement, *body)
    code.block.statements += body


def checks_in(statements: Sequence[Stmt]) -> list[Stmt]:
    """The statements that check something, with the choices, guards and locals that they need."""
    found: list[Stmt] = []
    needed: frozenset[str] = frozenset()
    for statement in reversed(statements):
        is_control = isinstance(statement, Choose | Require)
        is_needed = found and (is_control or locals_bound(statement) & needed)
        if is_needed or any(part.op is Op.CHECK for part in find(statement, nodes.Apply)):
            found.insert(0, statement)
            needed |= locals_read(statement)
    return found


def most_rounds(statements: Sequence[Stmt]) -> int:
    """An upper bound on the ways through some statements."""
    sources = (part.binder.source for part in statements if isinstance(part, Choose))
    return min(types.INT_MAX, math.prod(max_size(source.type) for source in sources))


def tally(code: Builder, write: Callable[[], object]) -> Expr:
    """The number of ways through the code."""
    block, _ = code.nested(write)
    kind = shared(types.IntType(0, most_rounds(block.statements)))
    unit = code.constant(shared(types.IntType(1, 1)), 1)
    return _folded(code, kind, Fold.SUM, block.statements, unit)


def collect(code: Builder, kind: Type, write: Callable[[], Expr]) -> Expr:
    """The set of the results of all ways through the code."""
    assert isinstance(kind, types.SetType)
    block, element = code.nested(write)
    if element is None:
        emit_loop(code, block.statements)
        return code.apply(kind, Op.SET)
    wider = with_capacity(kind, most_rounds(block.statements))
    elements = _folded(code, wider, Fold.SET, block.statements, element)
    if isinstance(elements, nodes.Do):  # The explorer fills the narrower type if it sees both.
        return after(elements.body, code.coerced(elements.result, kind))
    return code.coerced(elements, kind)


def with_capacity(kind: types.SetType, elements: int) -> types.SetType:
    """A type of sets that can take so many elements, which need not be distinct."""
    if min(elements, types.cardinality(kind.element)) <= max_size(kind):
        return kind
    return shared(types.SetType(kind.element))


def _folded(code: Builder, kind: Type, fold: Fold, statements: Sequence[Stmt], body: Expr) -> Expr:
    """A comprehension. Its parts share no locals, so each repeats the statements that it needs."""
    binders: list[Binder] = []
    earlier: list[Stmt] = []
    pending: list[Stmt] = []
    prelude = list(takewhile(lambda part: not isinstance(part, Choose | Require), statements))
    for statement in statements[len(prelude) :]:
        if not isinstance(statement, Choose | Require):
            pending.append(statement)
            continue
        if isinstance(statement, Choose):
            source = statement.binder.source
            # The explorer runs through a bare range or domain without building it.
            if isinstance(source, nodes.Apply) and source.op in (Op.RANGE, Op.DOMAIN):
                source = mapped(source, partial(_with_needs, earlier, pending))
                binders.append(replace(statement.binder, source=source))
                if not source.args:
                    continue
            else:
                source = _with_needs(earlier, pending, source)
                binders.append(replace(statement.binder, source=source))
        else:
            last = binders.pop() if binders else _single_round(code)
            tests = last.condition or YES, _with_needs(earlier, pending, statement.condition)
            binders.append(replace(last, condition=code.junction(Op.AND, tests)))
        earlier += pending
        pending = []
    body = _with_needs(earlier, pending, body)
    return after(prelude, Comprehension(kind, fold, tuple(binders) or (_single_round(code),), body))


def _single_round(code: Builder) -> Binder:
    local = code.local(shared(types.IntType(0, 0)))
    return Binder(local.name, local.type, all_values(code, local.type))


def _with_needs(earlier: Sequence[Stmt], pending: Sequence[Stmt], result: Expr) -> Expr:
    statements = list(pending)
    needed = locals_read((*pending, result)) if earlier else frozenset()
    for statement in reversed(earlier):
        if locals_bound(statement) & needed:
            statements.insert(0, statement)
            needed |= locals_read(statement)
    return after(statements, result)
