"""Finds the traps that a guard would hide by being repeated early in its action.

A trap that comes before the action has looked into a parameter happens for any value, so it counts
even where the guard admits none. Each such trap is ruled out, or is tried ahead of the guard.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import NamedTuple

from ..capacity import Capacity
from ..nodes import (
    Action,
    Apply,
    Assign,
    Bind,
    Binder,
    Change,
    Choose,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    For,
    If,
    Key,
    Local,
    Mutate,
    Op,
    Path,
    Require,
    Stmt,
)
from ..types import BOOL, INT, IntType, SeqType, SetType, Type, is_subtype
from ..walk import (
    bare,
    conjuncts,
    find,
    locals_bound,
    locals_read,
    rewritten,
    state_written,
)
from .definedness import FITS, KnownFacts, defined, has_value, reads

_TRUE = Const(BOOL, True)
_LOOKS = Op.FIELD, Op.IS, Op.NARROW, Op.AT, Op.SIZE


class HiddenTrapError(Exception):
    """A trap is possible, and cannot be tried ahead of the guard."""


def with_traps_ahead(action: Action, depth: int, position: int) -> Action:
    """Try the traps that need no value of a parameter ahead of its guard. Raises HiddenTrapError.

    `depth` is the index of the parameter, and `position` that of the guard in the body.
    """
    search = _TrapSearch(action, depth, position)
    search.block(action.body[position + 1 :], _Way(_facts_after(action.body[:position]), ()))
    return replace(action, body=(*action.body[:position], *search.trials, *action.body[position:]))


def _facts_after(body: Iterable[Stmt]) -> KnownFacts:
    known = KnownFacts()
    for statement in body:
        if isinstance(statement, Require):
            known = known.after(statement.condition, True)
        else:
            known = known.behind((statement,))
    return known


class _Way(NamedTuple):
    """The facts at a place, and the exact conditions for getting there, if those are known."""

    known: KnownFacts
    conditions: tuple[Expr, ...] | None = None

    def after(self, test: Expr, truth: bool) -> _Way:
        """The way on which a test has had an outcome."""
        known = self.known.after(test, truth)
        if self.conditions is None:
            return _Way(known)
        return _Way(known, (*self.conditions, test if truth else Apply(BOOL, Op.NOT, (test,))))


class _TrapSearch:
    """Follows an action in the order of evaluation. A way is None after a look or the guard."""

    def __init__(self, action: Action, depth: int, position: int) -> None:
        guard = action.body[position]
        assert isinstance(guard, Require)
        self.trials: list[Stmt] = []
        self._guard = guard
        self._parameter = action.parameters[depth]
        self._names = {self._parameter.name}
        # These have another value ahead of the guard, or none.
        self._changed = {parameter.name for parameter in action.parameters[depth:]}
        # `m in self.dropped` names further values, for which all traps up to the guard count.
        self._is_compared = False

    def block(self, body: Iterable[Stmt], way: _Way | None) -> _Way | None:
        """Follow statements."""
        for statement in body:
            way = way and self._statement(statement, way)
        return way

    def _statement(self, statement: Stmt, start: _Way) -> _Way | None:
        way: _Way | None = start
        match statement:
            case Require(condition):
                for test in conjuncts(condition):
                    way = None if self._is_guard(test) else self._value(test, way)
                    way = way and way.after(test, True)
            case Bind(name, _, value) if self._is_parameter(value):
                self._is_compared |= name in self._changed - self._names
                self._names.add(name)
            case Bind(name, _, value):
                self._is_compared |= name in self._names
                way = self._value(value, way)
            case If(test, then, orelse):
                if (way := self._value(test, way)) is None:
                    return None
                first = self.block(then, way.after(test, True))
                second = self.block(orelse, way.after(test, False))
                if first is None or second is None:
                    return first or second
                may_stop = any(find(statement, Require)) or any(find(statement, Choose))
                way = _Way(way.known) if may_stop or self._is_used(statement) else way
            case For(binder, body):
                way = self._value(binder.source, way)
                way = way and _Way(way.known.behind(body))
                self.block(body, self._inside(binder, way))
            case Choose(binder):
                return self._inside(binder, self._value(binder.source, way))
            case Assign(place, value):
                way = self._place(place, self._value(value, way), creates_key=True)
            case Mutate(_, place, arguments):
                way = self._values(arguments, self._place(place, way, creates_key=False))
                if way and not _always_succeeds(statement):
                    raise HiddenTrapError
        self._changed |= locals_bound(statement)
        self._changed |= {f"self.{name}" for name in state_written((statement,))}
        return way and way._replace(known=way.known.behind((statement,)))

    def _inside(self, binder: Binder, way: _Way | None) -> _Way | None:
        if way is None:
            return None
        before = _Way(way.known.within(replace(binder, condition=None)))
        self._value(binder.condition or _TRUE, before)
        return _Way(way.known.within(binder))

    def _place(self, place: Path, way: _Way | None, *, creates_key: bool) -> _Way | None:
        for count, step in enumerate(place.steps, 1):
            way = self._value(step.key if isinstance(step, Key) else step.index, way)
            is_created = creates_key and count == len(place.steps)
            if way and not (isinstance(step, Key) and (is_created or not step.partial)):
                raise HiddenTrapError
        return way

    def _values(self, values: Iterable[Expr], way: _Way | None) -> _Way | None:
        for value in values:
            way = self._value(value, way)
        return way

    def _value(self, value: Expr, way: _Way | None) -> _Way | None:
        if way is None:
            return None
        if not self._is_used(value):
            if _may_trap(value, way):
                self._try_ahead(value, way)
            return way
        match value:
            case Local(IntType()):
                return None
            case Local():
                self._is_compared = True
            case Apply(op=op, args=(owner, *_)) if (
                op in _LOOKS and self._is_parameter(owner) and not self._is_compared
            ):
                return None
            case Apply(op=Op.AND | Op.OR | Op.IF):
                return self._branches(value, way)
            case Apply():
                after = self._operands(value, way)
                # Naming the parameter does nothing. It is used once all operands are there.
                after = self._values(map(bare, filter(self._is_parameter, value.args)), after)
                if after and not has_value(_with_room(value), after.known):
                    raise HiddenTrapError
                return after
            case Do(_, body, result):
                return self._value(result, self.block(body, way))
            case Comprehension():
                return self._fold(value, way)
        return way

    def _operands(self, value: Apply, way: _Way) -> _Way | None:
        """Follow operands in the order of the source: the IR has `b < a` for `a > b`."""
        computed = (arg for arg in value.args if not self._is_parameter(arg))
        operands = [arg for arg in computed if self._is_used(arg) or _may_trap(arg, way)]
        if len(operands) < 2 or all(_position(arg, value) for arg in operands):
            return self._values(sorted(operands, key=lambda arg: _position(arg, value)), way)
        unordered = _Way(way.known)
        ends = [self._value(arg, unordered) for arg in operands]
        return unordered if all(ends) else None

    def _branches(self, value: Apply, start: _Way) -> _Way | None:
        test, *rest = value.args
        way = self._value(test, start)
        if way is None or not rest:
            return way
        if value.op is not Op.IF:
            others = replace(value, args=tuple(rest)) if rest[1:] else rest[0]
            rest = [others, _TRUE] if value.op is Op.AND else [_TRUE, others]
        first = self._value(rest[0], way.after(test, True))
        second = self._value(rest[1], way.after(test, False))
        return _Way(way.known) if first and second else first or second

    def _fold(self, value: Comprehension, start: _Way) -> _Way | None:
        outer, *others = value.binders
        if (way := self._value(outer.source, start)) is None:
            return None
        inner = self._inside(outer, way)
        for binder in others:
            inner = self._inside(binder, self._value(binder.source, inner))
        self._value(value.body, inner)
        if value.fold in (Fold.MIN, Fold.MAX) and value.default is None:
            raise HiddenTrapError
        return self._value(value.default or _TRUE, _Way(way.known))

    def _try_ahead(self, value: Expr, way: _Way) -> None:
        if way.conditions is None:
            raise HiddenTrapError
        if any(reads(part) & self._changed for part in (value, *way.conditions)):
            raise HiddenTrapError
        name = f"_ahead_{self._parameter.name}_{len(self.trials)}"
        trial: Expr = Do(BOOL, (Bind(name, value.type, value),), _TRUE)
        for condition in reversed(way.conditions):
            trial = Apply(BOOL, Op.IF, (condition, trial, _TRUE))
        self.trials.append(Require(trial, self._guard.span))

    def _is_guard(self, test: Expr) -> bool:
        match test:
            case Apply(op=Op.CONTAINS | Op.EQ, args=args) if any(map(self._is_parameter, args)):
                is_same = reads(test) - self._names == reads(self._guard.condition) - self._names
                return is_same and defined(test, KnownFacts())
        return False

    def _is_parameter(self, value: Expr) -> bool:
        inner = bare(value)
        return isinstance(inner, Local) and inner.name in self._names

    def _is_used(self, node: Expr | Stmt) -> bool:
        return not self._names.isdisjoint(locals_read(node))


def _may_trap(value: Expr, way: _Way) -> bool:
    return not defined(rewritten(value, Apply, _with_room), way.known)


def _position(operand: Expr, whole: Apply) -> tuple[int, ...]:
    """The line and column of an operand in the text of an expression; empty if it is not there."""
    inner = bare(operand).span
    outer = whole.span
    if inner is None or outer is None or inner == outer or inner.file != outer.file:
        return ()
    start = inner.line, inner.column
    is_inside = (outer.line, outer.column) <= start < (outer.end_line, outer.end_column)
    return start if is_inside else ()


def _always_succeeds(statement: Mutate) -> bool:
    if statement.change in (Change.ADD, Change.UNITE, Change.APPEND):
        return _is_unbounded(statement.place.type)
    return statement.change in (Change.DISCARD, Change.CLEAR)


def _is_unbounded(kind: Type) -> bool:
    return isinstance(kind, SetType | SeqType) and isinstance(kind.capacity, Capacity | None)


def _with_room(value: Apply) -> Apply:
    """Mark a conversion as safe if it can exceed only a limit that the spec has not declared."""
    if value.op is not Op.COERCE:
        return value
    match value.args[0].type, value.type:
        case IntType(), wanted:
            fits = wanted == INT
        case SetType(given) | SeqType(given), SetType(element) | SeqType(element):
            fits = _is_unbounded(value.type) and is_subtype(given, element)
        case _:
            fits = False
    return replace(value, label=FITS) if fits else value
