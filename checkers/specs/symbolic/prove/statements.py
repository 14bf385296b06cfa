"""Translates the actions of a size-independent spec to first-order logic.

A guard that the logic cannot express is left out, and a value that it cannot express may be
any: then more can happen than in the spec, so that what is proved holds of the spec too. What was
left out is noted (`LogicActionEffect.left_out`), with its place.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

from quorate.language.evaluation.traps import has_assertions
from quorate.language.ir import nodes
from quorate.language.ir.types import IntType, MapType, OptionType, SetType
from quorate.language.ir.walk import conjuncts

from .. import bits
from ..bits import Bit
from .asserted import passes, returns
from .compare import LogicValueComparer
from .expressions import LogicExpressionEncoder, LogicScope, checked, united
from .generalizing import OrderedIntType
from .loops import has_guards, on_locals, without_guards
from .values import (
    KnownInt,
    LogicMap,
    LogicOption,
    LogicSet,
    MaybeOrdinal,
    Meaning,
    NotFirstOrder,
    as_set,
)


@dataclass(frozen=True)
class AbstractedStatement:
    """A piece of an action that the logic cannot express, and what stands for it."""

    what: str
    instead: str
    span: nodes.SourceSpan | None


def _left_out(outside: NotFirstOrder, instead: str) -> AbstractedStatement:
    return AbstractedStatement(str(outside), instead, outside.span)


@dataclass
class LogicActionEffect:
    """A body that has been run: the state that it leaves, where `enabled`.

    An exception other than an assertion's implies one of `raises`; without any, all `returns` hold.
    """

    frame: LogicScope
    enabled: list[Bit] = field(default_factory=list)
    left_out: list[AbstractedStatement] = field(default_factory=list)
    failures: list[tuple[nodes.SourceSpan | None, Bit]] = field(
        default_factory=list
    )  # of assertions
    raises: list[Bit] = field(default_factory=list)
    returns: list[Bit] = field(default_factory=list)


class LogicStatementEncoder:
    """Runs bodies. `name` makes the names of their unknowns unique."""

    def __init__(
        self, meanings: LogicValueComparer, name: str, variables: Iterable[nodes.Variable]
    ) -> None:
        self._types = {one.name: one.type for one in variables}
        self._meanings = meanings
        self._expressions = LogicExpressionEncoder(meanings)
        self._name = name
        self._path: list[Bit] = []
        self._unknowns = 0

    def initial(self, value: nodes.Expr, kind: Any, made: LogicActionEffect) -> Meaning:
        """A value that a variable of a type starts with; raises `NotFirstOrder`."""
        return self._kept(self._expressions.value(value, made.frame), kind, made)

    def _kept(self, value: Meaning, kind: Any, made: LogicActionEffect) -> Meaning:
        """A value as one of a type: there is no step where it is none, as in a small size."""
        if isinstance(value, KnownInt) and isinstance(kind, OrderedIntType):
            there, point = self._meanings.numbered(kind.parameter, value.value)
            made.enabled.append(bits.implies(bits.every(self._path), there))
            return point
        fits, value = checked(value)
        made.enabled.append(bits.implies(bits.every(self._path), fits))
        return self._expressions.fitted(value, kind)

    def run(self, body: tuple[nodes.Stmt, ...], made: LogicActionEffect) -> None:
        """Run a body from where another one has ended; raises `NotFirstOrder`."""
        for stmt in body:
            try:
                self._statement(stmt, made)
            except NotFirstOrder as outside:
                outside.span = outside.span or stmt.span
                raise

    def _assert(self, stmt: nodes.Stmt, made: LogicActionEffect) -> None:
        """Note when an assertion of a statement fails. Unlike a guard, it is never left out."""
        own = stmt.condition if isinstance(stmt, nodes.If) else stmt
        if has_assertions(own):
            holds = self._expressions.bit(passes(own), made.frame)
            holds = bits.implies(bits.every(self._path), holds)
            made.failures.append((stmt.span, bits.every((*made.enabled, bits.negation(holds)))))
            made.enabled.append(holds)

    def _exceptions(self, stmt: nodes.Stmt, made: LogicActionEffect) -> None:
        """Note when an operation of a statement raises."""
        own = stmt.condition if isinstance(stmt, nodes.If) else stmt
        conditions: list[Bit] = []
        for sufficient in (True, False):
            try:
                condition = returns(own, sufficient=sufficient)
                conditions.append(self._expressions.bit(condition, made.frame))
            except NotFirstOrder:
                conditions.append(not sufficient)
        self._partial(made, *conditions)

    def _partial(self, made: LogicActionEffect, sufficient: Bit, necessary: Bit) -> None:
        """Note an operation with the conditions under which it returns."""
        path = bits.every(self._path)
        made.raises.append(bits.every((bits.negation(sufficient), path, *made.enabled)))
        made.returns.append(bits.implies(path, necessary))

    def _statement(self, stmt: nodes.Stmt, made: LogicActionEffect) -> None:
        if isinstance(stmt, nodes.For) and has_guards(stmt):
            self._guarded_loop(stmt, made)
            return
        if isinstance(stmt, nodes.For) and len(copying := on_locals(stmt, self._types)) > 1:
            self.run(copying, made)
            return
        self._assert(stmt, made)
        self._exceptions(stmt, made)
        match stmt:
            case nodes.Require(condition):
                for part in conjuncts(condition):
                    self._require(part, made)
            case nodes.If(condition):
                self._branch(self._condition(condition, made), stmt, made)
            case nodes.Choose():
                self._choose(stmt, made)
            case nodes.Bind(name, kind, value):
                made.frame = made.frame.binding(name, self._temporary(value, kind, made))
            case nodes.Assign() | nodes.Mutate():
                self._store(stmt, made)
            case nodes.For():
                made.frame = self._expressions.run((stmt,), made.frame)

    def _guarded_loop(self, loop: nodes.For, made: LogicActionEffect) -> None:
        choices, body = without_guards(loop)
        for local in choices:
            unknown = self._meanings.unknown(local.type, self._fresh(local.name))
            made.frame = made.frame.binding(local.name, unknown)
        self.run(body, made)

    def _require(self, condition: nodes.Expr, made: LogicActionEffect) -> None:
        try:
            bit = self._expressions.bit(condition, made.frame)
        except NotFirstOrder as outside:
            made.left_out.append(_left_out(outside, "the guard is left out"))
            return
        made.enabled.append(bits.implies(bits.every(self._path), bit))

    def _condition(self, condition: nodes.Expr, made: LogicActionEffect) -> Bit:
        try:
            return self._expressions.bit(condition, made.frame)
        except NotFirstOrder as outside:
            made.left_out.append(_left_out(outside, "either arm is possible"))
            return bits.fresh_bit(self._fresh("either"))

    def _fresh(self, what: str) -> str:
        self._unknowns += 1
        return f"{self._name}.{self._unknowns}.{what}"  # no parameter begins with a digit

    def _stored(self, value: nodes.Expr, kind: Any, made: LogicActionEffect) -> Meaning:
        """A value for a place of a type; any, where the logic cannot express it."""
        try:
            found = self._kept(self._expressions.value(value, made.frame), kind, made)
            self._meanings.require_words(found)
            return found
        except NotFirstOrder as outside:
            made.left_out.append(_left_out(outside, "it may be any value"))
            return self._meanings.unknown(kind, self._fresh("any"))

    def _temporary(self, value: nodes.Expr, kind: Any, made: LogicActionEffect) -> Meaning:
        """Prepare a value for a local, to which no declared bound applies."""
        try:
            found = self._expressions.value(value, made.frame)
            if checked(found)[1] is found:  # A loose number stays one.
                found = self._expressions.fitted(found, kind)
            self._meanings.require_words(found)
            return found
        except NotFirstOrder as outside:
            span = outside.span or value.span
            made.left_out.append(AbstractedStatement(str(outside), "it may be any value", span))
            return self._unbounded(kind)

    def _unbounded(self, kind: Any) -> Meaning:
        """Any value of a local; its integers may lie outside the values of their parameter."""
        if not _has_integers(kind):
            return self._meanings.unknown(kind, self._fresh("any"))
        there = bits.fresh_bit(self._fresh("there"))
        match kind:
            case OptionType(inner):
                return LogicOption(there, self._unbounded(inner))
            case OrderedIntType():
                point = self._meanings.point(self._meanings.unknown(kind, self._fresh("any")), kind)
                return MaybeOrdinal(point, there, bits.fresh_bit(self._fresh("above")))
        raise NotFirstOrder("a temporary collection of computed numbers")

    def _branch(self, condition: Bit, stmt: nodes.If, made: LogicActionEffect) -> None:
        if isinstance(condition, bool):
            self.run(stmt.then if condition else stmt.orelse, made)
            return
        before = made.frame
        ends = []
        for arm, taken in ((stmt.then, condition), (stmt.orelse, bits.negation(condition))):
            made.frame = before
            self._path.append(taken)
            self.run(arm, made)
            self._path.pop()
            ends.append(made.frame)
        one, other = ends
        merged = self._expressions.merged
        made.frame = LogicScope(
            merged(condition, one.variables, other.variables),
            before.after,
            merged(condition, one.locals, other.locals),
        )

    def _choose(self, stmt: nodes.Choose, made: LogicActionEffect) -> None:
        binder = stmt.binder
        source = as_set(self._expressions.value(binder.source, made.frame))
        if source.items and isinstance(binder.type, IntType):  # bounded ints have no unknowns
            element = source.items[0]
            for item in source.items[1:]:
                is_it = bits.fresh_bit(self._fresh(binder.name))
                element = self._meanings.chosen(is_it, item, element)
        else:
            element = self._meanings.unknown(binder.type, self._fresh(binder.name))
            path = bits.every(self._path)
            made.enabled.append(bits.implies(path, self._meanings.fits(element, binder.type)))
            made.enabled.append(bits.implies(path, source.contains(element)))
        made.frame = made.frame.binding(binder.name, element)
        if binder.condition is not None:
            self._require(binder.condition, made)

    # --- Places ---

    def _store(self, stmt: nodes.Assign | nodes.Mutate, made: LogicActionEffect) -> None:
        """Change a place."""
        place = stmt.place
        frame = made.frame
        holders: list[tuple[LogicMap, Meaning]] = []
        current = frame.variables[place.var]
        for step in place.steps:
            if not isinstance(step, nodes.Key) or not isinstance(current, LogicMap):
                raise NotFirstOrder("a sequence that changes in place", stmt.span)
            key = self._expressions.value(step.key, frame)
            holders.append((current, key))
            current = current.get(key)
        if isinstance(stmt, nodes.Assign):
            new = self._stored(stmt.value, place.type, made)
        else:
            new = self._changed(stmt, current, made)
        for holder, key in reversed(holders):
            new = self._expressions.with_value(holder, key, new)
        made.frame = frame.storing(place.var, new)

    def _changed(self, stmt: nodes.Mutate, old: Meaning, made: LogicActionEffect) -> LogicSet:
        """A set after an in-place change."""
        kind: Any = stmt.place.type
        if not isinstance(kind, SetType) or not isinstance(old, LogicSet):
            raise NotFirstOrder("a sequence or bag that changes in place", stmt.span)
        if stmt.change is nodes.Change.CLEAR:
            return LogicSet(kind.element, lambda _: False)
        if stmt.change is nodes.Change.UNITE:
            more = self._expressions.value(stmt.args[0], made.frame)
            assert isinstance(more, LogicSet)
            return united(old, more)
        item = self._stored(stmt.args[0], kind.element, made)
        has = old.contains
        equal = self._meanings.equal
        if stmt.change is nodes.Change.ADD:
            return LogicSet(kind.element, lambda x: bits.either(has(x), equal(x, item)))
        if stmt.change is nodes.Change.REMOVE:
            self._partial(made, has(item), has(item))
        return LogicSet(kind.element, lambda x: bits.both(has(x), bits.negation(equal(x, item))))


def _has_integers(kind: Any) -> bool:
    """True for a type with ordered values outside records, whose fields have bounds."""
    match kind:
        case OptionType(inner) | SetType(inner) | MapType(_, inner):
            return _has_integers(inner)
    return isinstance(kind, OrderedIntType)
