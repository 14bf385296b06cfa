"""Executes IR statements symbolically; the counterpart of `language.evaluation.evaluator`.

A body is run once, whatever its choices: an element that `choose` takes is an unknown of which the
formula says that it is in the collection. Both arms of an `if` are run and merged, the body of a
`for` once for each element that may be there.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial

from quorate.language.ir.nodes import (
    Assign,
    Bind,
    Change,
    Choose,
    Expr,
    For,
    If,
    Key,
    Mutate,
    Require,
    Stmt,
    TrapKind,
)
from quorate.language.ir.types import BagType, SeqType, SetType, Type

from . import bits, collections, numbers, sequences
from .bits import Bit
from .expressions import ExpressionEncoder, SmtErrorCondition, SmtScope, merged
from .names import added, numbered
from .operators import as_collection, as_number, looked_up, with_value
from .shapes import SmtMap, SmtSequence, Symbolic
from .types import TypeEncoder


@dataclass(frozen=True, eq=False)
class SmtChoice:
    """An element that `choose` takes where the body comes there (`made`)."""

    made: Bit
    type: Type
    element: Symbolic


@dataclass
class SmtActionEffect:
    """The result of executing a body: the new state and its preconditions.

    `enabled` says that no `require` was in the way, `fits` that the unknowns are values of their
    types (they have no meaning otherwise), `endings` where a trap was run into instead. `enabled`
    implies that none was. `cuts` has `enabled` as it was before and after each `within`.
    """

    frame: SmtScope
    enabled: Bit = True
    fits: list[Bit] = field(default_factory=list)
    choices: list[SmtChoice] = field(default_factory=list)
    endings: list[SmtErrorCondition] = field(default_factory=list)
    cuts: list[tuple[Bit, Bit]] = field(default_factory=list)


class StatementEncoder:
    """Runs bodies. `name` makes names of unknowns unique."""

    def __init__(self, types: TypeEncoder, name: str) -> None:
        self.types = types
        self._name = name
        self._expressions = ExpressionEncoder(types)

    def run(self, body: tuple[Stmt, ...], frame: SmtScope) -> SmtActionEffect:
        """Run a body from a frame, which is used up."""
        made = SmtActionEffect(frame)
        self._run(body, made)
        return made

    def _run(self, body: tuple[Stmt, ...], made: SmtActionEffect) -> None:
        for stmt in body:
            if made.enabled is False:
                return
            match stmt:
                case Require(condition):
                    holds = self._bit(condition, made)
                    reached = made.enabled
                    self._require(holds, made)
                    if stmt.beyond:
                        made.cuts.append((reached, made.enabled))
                case If(condition, then, orelse):
                    self._branch(self._bit(condition, made), then, orelse, made)
                case For():
                    self._loop(stmt, made)
                case Choose():
                    self._choose(stmt, made)
                case Bind(name, _, value):
                    made.frame.locals[name] = self._expressions.value(value, made.frame)
                case Assign() | Mutate():
                    self._store(stmt, made)
            self._settle(made)

    def _bit(self, condition: Expr, made: SmtActionEffect) -> Bit:
        found = self._expressions.bit(condition, made.frame)
        self._settle(made)
        return found

    def _settle(self, made: SmtActionEffect) -> None:
        """Take over the traps noted since: each ends the body where it is run into."""
        for failure in self._expressions.failures:
            condition = bits.both(made.enabled, failure.condition)
            if condition is not False:
                made.endings.append(SmtErrorCondition(condition, failure.trap))
                made.enabled = bits.both(made.enabled, bits.negation(failure.condition))
        self._expressions.failures.clear()

    def _require(self, condition: Bit, made: SmtActionEffect) -> None:
        path = self._expressions.path.holds()
        made.enabled = bits.both(made.enabled, bits.implies(path, condition))

    def _branch(
        self, test: Bit, then: tuple[Stmt, ...], orelse: tuple[Stmt, ...], made: SmtActionEffect
    ) -> None:
        if isinstance(test, bool):
            self._run(then if test else orelse, made)
            return
        before = made.frame
        ends = []
        for arm, taken in ((then, test), (orelse, bits.negation(test))):
            made.frame = SmtScope(dict(before.variables), before.after, dict(before.locals))
            with self._expressions.path.under(taken):
                self._run(arm, made)
            ends.append(made.frame)
        one, other = ends
        variables = merged(test, one.variables, other.variables)
        made.frame = SmtScope(variables, before.after, merged(test, one.locals, other.locals))

    def _loop(self, loop: For, made: SmtActionEffect) -> None:
        binder = loop.binder
        rounds = self._expressions.elements(binder.source, made.frame)
        self._settle(made)
        for there, element in rounds:
            made.frame.locals[binder.name] = element
            with self._expressions.path.under(there):
                admitted = self._expressions.admitted(binder, element, made.frame)
                self._settle(made)
            self._branch(bits.both(there, admitted), loop.body, (), made)
        made.frame.locals.pop(binder.name, None)

    def _choose(self, stmt: Choose, made: SmtActionEffect) -> None:
        binder = stmt.binder
        expressions = self._expressions
        has = expressions.membership(binder.source, made.frame)
        self._settle(made)
        choice = numbered(added(self._name, "choice"), len(made.choices))
        element, fits = self.types.fresh(binder.type, choice)
        path = expressions.path.holds()
        made.fits.append(bits.implies(path, fits))
        self._require(has(element), made)
        self._require(expressions.admitted(binder, element, made.frame), made)
        made.choices.append(SmtChoice(path, binder.type, element))
        made.frame.locals[binder.name] = element

    # --- Places ---

    def _store(self, stmt: Assign | Mutate, made: SmtActionEffect) -> None:
        """Change a place: the assigned value first, then the place, then arguments, as Python."""
        expressions = self._expressions
        frame = made.frame
        place = stmt.place
        new = expressions.value(stmt.value, frame) if isinstance(stmt, Assign) else None
        updates: list[Callable[[Symbolic], Symbolic]] = []  # from a new part to its holder
        current = frame.variables[place.var]
        for step in place.steps:
            where = expressions.value(step.key if isinstance(step, Key) else step.index, frame)
            if isinstance(current, SmtMap):
                updates.append(partial(with_value, current, where))
                current = looked_up(current, where)
                continue
            assert isinstance(current, SmtSequence)
            position, inside = sequences.place(current, as_number(where))
            expressions.trap(TrapKind.INDEX, stmt, bits.negation(inside))
            updates.append(partial(sequences.with_item, current, position))
            inner = sequences.at(current, position)
            if inner is None:  # certainly not there: the trap has been noted
                return
            current = inner
        if isinstance(stmt, Mutate):
            args = [expressions.value(arg, frame) for arg in stmt.args]
            new = self._changed(stmt, current, args)
        assert new is not None
        for update in reversed(updates):
            new = update(new)
        frame.variables[place.var] = new

    def _changed(self, stmt: Mutate, old: Symbolic, args: list[Symbolic]) -> Symbolic:
        """A collection after an in-place change."""
        match stmt.place.type:
            case SetType() | BagType() as kind if stmt.change is Change.CLEAR:
                return collections.empty(kind, self.types)
            case SeqType() if stmt.change is Change.CLEAR:
                return SmtSequence(numbers.known(0), ())
            case SetType() | BagType() if stmt.change in (Change.DISCARD, Change.REMOVE):
                if stmt.change is Change.REMOVE:
                    there = collections.contains(as_collection(old), args[0])
                    self._expressions.trap(TrapKind.MISSING, stmt, bits.negation(there))
                return collections.removed(old, args[0])
            case SetType(_, capacity) if stmt.change is Change.ADD:
                return self._capped(stmt, collections.added(old, args[0]), capacity)
            case SetType(_, capacity):
                return self._capped(stmt, collections.united(old, as_collection(args[0])), capacity)
            case BagType(_, copies, capacity):
                full = numbers.less(numbers.known(copies - 1), collections.count(old, args[0]))
                self._expressions.trap(TrapKind.BOUND, stmt, full)
                new = collections.added(old, args[0])
                return self._capped(stmt, collections.limited(new, copies), capacity)
            case SeqType(_, capacity):
                return self._changed_sequence(stmt, capacity, old, args)
        raise AssertionError(f"not a collection that changes in place: {stmt.place.type}")

    def _capped(self, stmt: Mutate, new: Symbolic, capacity: int | None) -> Symbolic:
        capped, fits = self._expressions.operators.capped(new, capacity, [])
        self._expressions.trap(TrapKind.BOUND, stmt, bits.negation(fits))
        return capped

    def _changed_sequence(
        self, stmt: Mutate, capacity: int, old: Symbolic, args: list[Symbolic]
    ) -> Symbolic:
        assert isinstance(old, SmtSequence)
        if stmt.change is Change.APPEND:
            full = numbers.no_more(numbers.known(capacity), old.length)
            self._expressions.trap(TrapKind.BOUND, stmt, full)
            longer = sequences.appended(old, args[0])
            length = numbers.narrowed(longer.length, 0, capacity)
            return SmtSequence(length, longer.items[:capacity])
        none = numbers.equal(old.length, numbers.known(0))
        self._expressions.trap(TrapKind.MISSING, stmt, none)
        if stmt.change is Change.POP_FIRST:
            return sequences.drop(old, numbers.known(1))
        return sequences.take(old, numbers.known(-1))
