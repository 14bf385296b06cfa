"""Evaluates IR expressions symbolically; the counterpart of `language.evaluation.expressions`.

An expression may have no value (a trap). Where that can be, the condition for it is noted, together
with what has to hold for the expression to be evaluated at all: the short-circuits of `and`, `or`,
`if`, `any` and `all` that lead to it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple, assert_never

from quorate.language.evaluation.traps import trap_at
from quorate.language.ir.nodes import (
    Apply,
    Assign,
    Bind,
    Binder,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    For,
    If,
    Local,
    Mutate,
    Op,
    Stmt,
    TrapKind,
    Var,
)
from quorate.language.ir.types import BoolType, EnumType, IntType, MapType, NodeType, SetType
from quorate.language.values.labels import Trap

from . import bits, compare, numbers
from .bits import Bit
from .collections import Item, contains, items, of_items
from .numbers import SmtInt
from .operators import OperatorEncoder, as_bit, as_collection, as_number
from .shapes import SetSlot, SmtMap, SparseSet, Symbolic, is_dense
from .types import TypeEncoder


@dataclass
class SmtScope:
    """The symbolic environment. `variables` is shared with inner frames."""

    variables: dict[str, Symbolic]
    after: dict[str, Symbolic] | None
    locals: dict[str, Symbolic]

    def inner(self) -> SmtScope:
        """A nested scope, whose bindings are not visible outside."""
        return SmtScope(self.variables, self.after, dict(self.locals))


class SmtErrorCondition(NamedTuple):
    """A trap, and when it is run into: where nothing before it ended the run."""

    condition: Bit
    trap: Trap


@dataclass
class PathCondition:
    """The path condition of the current program point."""

    conditions: list[Bit] = field(default_factory=list)

    @contextmanager
    def under(self, condition: Bit) -> Iterator[None]:
        """For a while, under one more condition."""
        self.conditions.append(condition)
        try:
            yield
        finally:
            self.conditions.pop()

    def holds(self, condition: Bit = True) -> Bit:
        """All the conditions, and one more."""
        return bits.every((*self.conditions, condition))


class ExpressionEncoder:
    """Translates expressions; `failures` collects their traps in the order of evaluation."""

    def __init__(self, types: TypeEncoder) -> None:
        self.types = types
        self.path = PathCondition()
        self.failures: list[SmtErrorCondition] = []
        self.operators = OperatorEncoder(types, self.trap)

    def trap(self, kind: TrapKind, node: Apply | Comprehension | Assign | Mutate, bad: Bit) -> None:
        """Note a trap that is run into where `bad` holds and this place is reached."""
        if bad is not False and (condition := self.path.holds(bad)) is not False:
            self.failures.append(SmtErrorCondition(condition, trap_at(kind, node)))

    def value(self, expr: Expr, frame: SmtScope) -> Symbolic:
        """The value of an expression; raises LimitReached."""
        self.types.deadline.check()
        match expr:
            case Const(kind, value):
                if isinstance(kind, EnumType):
                    return numbers.known(kind.members.index(str(value)))
                if isinstance(kind, NodeType):
                    return numbers.known(int(value or 0))
                return self.types.constant(value, kind)
            case Local(_, name):
                return frame.locals[name]
            case Var(_, name, after):
                if after:
                    assert frame.after is not None, "only step properties read the later state"
                    return frame.after[name]
                return frame.variables[name]
            case Apply():
                return self._apply(expr, frame)
            case Comprehension():
                return self._comprehension(expr, frame)
            case Do(_, body, result):
                inner = frame.inner()
                self.run(body, inner)
                return self.value(result, inner)
        assert_never(expr)

    def bit(self, expr: Expr, frame: SmtScope) -> Bit:
        """The value of an expression that is true or false."""
        assert isinstance(expr.type, BoolType)
        return as_bit(self.value(expr, frame))

    def elements(self, source: Expr, frame: SmtScope) -> list[Item]:
        """The elements that a loop or comprehension visits, in order."""
        return items(as_collection(self.value(source, frame)))

    def membership(self, source: Expr, frame: SmtScope) -> Callable[[Symbolic], Bit]:
        """The test of a collection for a value of its element type, or for any int among ints.

        A range is never listed.
        """
        match source:
            case Apply(type=SetType(IntType(low, high)), op=Op.DOMAIN):
                return lambda element: numbers.within(as_number(element), low, high)
            case Apply(op=Op.DOMAIN):
                return lambda _: True
            case Apply(type=SetType(IntType(low, high)), op=Op.RANGE, args=ends):
                first, end = (as_number(self.value(it, frame)) for it in ends)

                def is_inside(element: Symbolic) -> Bit:
                    number = as_number(element)
                    is_between = numbers.no_more(first, number), numbers.less(number, end)
                    return bits.every((*is_between, numbers.within(number, low, high)))

                return is_inside
        return partial(contains, as_collection(self.value(source, frame)))

    def admitted(self, binder: Binder, element: Symbolic, frame: SmtScope) -> Bit:
        """The formula that an element satisfies a binder's condition."""
        if binder.condition is None:
            return True
        inner = frame.inner()
        inner.locals[binder.name] = element
        return self.bit(binder.condition, inner)

    def run(self, body: tuple[Stmt, ...], frame: SmtScope) -> None:
        """The statements of a `Do`, which change locals only."""
        for stmt in body:
            match stmt:
                case Bind(name, _, value):
                    frame.locals[name] = self.value(value, frame)
                case If(condition, then, orelse):
                    self._branch(self.bit(condition, frame), then, orelse, frame)
                case For(binder, inner):
                    for there, element in self.elements(binder.source, frame):
                        frame.locals[binder.name] = element
                        with self.path.under(there):
                            admitted = self.admitted(binder, element, frame)
                        self._branch(bits.both(there, admitted), inner, (), frame)
                    frame.locals.pop(binder.name, None)
                case _:
                    raise AssertionError(f"not a pure statement: {stmt!r}")

    def _branch(
        self, condition: Bit, then: tuple[Stmt, ...], orelse: tuple[Stmt, ...], frame: SmtScope
    ) -> None:
        if isinstance(condition, bool):
            self.run(then if condition else orelse, frame)
            return
        ends = []
        for arm, taken in ((then, condition), (orelse, bits.negation(condition))):
            inner = frame.inner()
            with self.path.under(taken):
                self.run(arm, inner)
            ends.append(inner.locals)
        frame.locals = merged(condition, *ends)

    def _apply(self, expr: Apply, frame: SmtScope) -> Symbolic:
        match expr.op:
            case Op.AND | Op.OR:
                operands = (self.bit(arg, frame) for arg in expr.args)
                return self._shortcut(operands, decides=expr.op is Op.OR)
            case Op.IF:
                return self._conditional(expr, frame)
            case Op.DOMAIN:
                assert isinstance(expr.type, SetType)
                domain = self.types.domain(expr.type.element)
                return of_items(expr.type, [(True, v) for v in domain.constants], self.types)
            case Op.CONTAINS:
                return self.membership(expr.args[0], frame)(self.value(expr.args[1], frame))
            case Op.COERCE if (listed := self._listed(expr, frame)) is not None:
                return self.operators.apply(expr, [listed])
        return self.operators.apply(expr, [self.value(arg, frame) for arg in expr.args])

    def _listed(self, coercion: Apply, frame: SmtScope) -> SparseSet | None:
        """The elements of a set comprehension that is about to be stored in a few slots.

        Its own type has no capacity, and would spell out every possible element. These slots are
        neither sorted nor distinct: the coercion makes them so.
        """
        match coercion.type, coercion.args[0]:
            case SetType() as kind, Comprehension(fold=Fold.SET) as made:
                if kind != made.type and not is_dense(kind):
                    return SparseSet(tuple(SetSlot(*item) for item in self._bodies(made, frame)))
        return None

    def _shortcut(self, operands: Iterator[Bit], *, decides: bool) -> Bit:
        """`or` if True `decides`, else `and`. An operand is evaluated where none before decides."""
        found: list[Bit] = []
        held = len(self.path.conditions)
        try:
            for bit in operands:
                found.append(bit)
                if bit is decides:
                    return decides
                self.path.conditions.append(bits.negation(bit) if decides else bit)
        finally:
            del self.path.conditions[held:]
        return bits.some(found) if decides else bits.every(found)

    def _conditional(self, expr: Apply, frame: SmtScope) -> Symbolic:
        condition = self.bit(expr.args[0], frame)
        if isinstance(condition, bool):
            return self.value(expr.args[1 if condition else 2], frame)
        with self.path.under(condition):
            then = self.value(expr.args[1], frame)
        with self.path.under(bits.negation(condition)):
            otherwise = self.value(expr.args[2], frame)
        return compare.chosen(condition, then, otherwise)

    # --- Comprehensions ---

    def _comprehension(self, expr: Comprehension, frame: SmtScope) -> Symbolic:
        match expr.fold:
            case Fold.ANY | Fold.ALL:
                return self._quantified(expr, frame)
            case Fold.SUM:
                terms = [
                    numbers.chosen(there, as_number(body), numbers.known(0))
                    for there, body in self._bodies(expr, frame)
                ]
                return numbers.total(terms)
            case Fold.SET:
                assert isinstance(expr.type, SetType)
                return of_items(expr.type, self._bodies(expr, frame), self.types)
            case Fold.MIN | Fold.MAX:
                return self._extreme(expr, frame)
            case Fold.MAP:
                return self._map(expr, frame)
        assert_never(expr.fold)

    def _quantified(self, expr: Comprehension, frame: SmtScope) -> Bit:
        is_any = expr.fold is Fold.ANY
        bodies = self._bodies(expr, frame)
        deciding = (bits.both(there, bits.same(as_bit(body), is_any)) for there, body in bodies)
        return bits.same(self._shortcut(deciding, decides=True), is_any)

    def _extreme(self, expr: Comprehension, frame: SmtScope) -> SmtInt:
        best: SmtInt | None = None
        some: Bit = False
        for there, body in self._bodies(expr, frame):
            number = as_number(body)
            if best is None:
                best = number
            else:
                pair = (number, best) if expr.fold is Fold.MIN else (best, number)
                better = bits.either(bits.negation(some), numbers.less(*pair))
                best = numbers.chosen(bits.both(there, better), number, best)
            some = bits.either(some, there)
        if expr.default is None:
            self.trap(TrapKind.EMPTY, expr, bits.negation(some))
            return best if best is not None else numbers.known(0)
        if some is True and best is not None:
            return best
        with self.path.under(bits.negation(some)):
            default = as_number(self.value(expr.default, frame))
        return default if best is None else numbers.chosen(some, best, default)

    def _map(self, expr: Comprehension, frame: SmtScope) -> SmtMap:
        assert isinstance(expr.type, MapType)
        domain = self.types.domain(expr.type.key)
        return SmtMap(domain, tuple(body for _, body in self._bodies(expr, frame)))

    def _bodies(self, expr: Comprehension, frame: SmtScope, depth: int = 0) -> Iterator[Item]:
        """The body for each binding of the binders from `depth` on, and when there is that one.

        While a body is out, the path holds what leads to it.
        """
        if depth == len(expr.binders):
            yield True, self.value(expr.body, frame)
            return
        binder = expr.binders[depth]
        for there, element in self.elements(binder.source, frame):
            inner = frame.inner()
            inner.locals[binder.name] = element
            with self.path.under(there):
                admitted = True if binder.condition is None else self.bit(binder.condition, inner)
            bound = bits.both(there, admitted)
            if bound is False:
                continue
            # Not `under`: what reads the bodies adds conditions that last longer than one body.
            for inside, body in self._inside(expr, inner, depth, bound):
                yield bits.both(bound, inside), body

    def _inside(
        self, expr: Comprehension, frame: SmtScope, depth: int, bound: Bit
    ) -> Iterator[Item]:
        rest = self._bodies(expr, frame, depth + 1)
        while True:
            place = len(self.path.conditions)
            self.path.conditions.append(bound)
            item = next(rest, None)
            del self.path.conditions[place]
            if item is None:
                return
            yield item


def merged(
    condition: Bit, then: dict[str, Symbolic], otherwise: dict[str, Symbolic]
) -> dict[str, Symbolic]:
    """Merge the names of two branches. A name bound in only one is never read after the other."""
    found = {**otherwise, **then}
    for name in then.keys() & otherwise.keys():
        found[name] = compare.chosen(condition, then[name], otherwise[name])
    return found
