"""A builder that works with symbolic values: it makes them, builds them and branches on them."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Hashable, Mapping
from functools import partial
from typing import TypeVar

from quorate.language.ir.nodes import Apply, Bind, Choose, Const, Expr, If, Op, Require, Stmt
from quorate.language.ir.types import BOOL, UnionType
from quorate.language.ir.walk import statements_of

from ...core.order import ValueOrder
from ...core.values import FALSE, TRUE, Value, function_of
from ...core.warnings import SpecWarning
from ..hints import Hints
from ..inference.encoding import CONTENT, type_of, variant_of
from ..inference.lattice import ValueShapes, join_all
from ..inference.shapes import (
    BOOLEANS,
    Atoms,
    Kind,
    Mixed,
    Records,
    Shape,
    count,
    is_scalar,
    kind_of,
    values_in,
)
from . import loops
from .builder import YES, Arm, Block, Builder, Undefined
from .symbolic import Computed, Conditional, Fields, Known, Symbolic, blocks_of, operands_of

T = TypeVar("T")


class Context(Builder, ABC):
    """Operations on values need conversions, which are made of operations: see `conversion.py`."""

    def __init__(self, shapes: ValueShapes, order: ValueOrder, hints: Hints) -> None:
        super().__init__()
        self.shapes = shapes
        self.order = order
        self.hints = hints
        self.unwatched: set[SpecWarning] = set()
        """The warnings that may be due, and for which code for a solver has no trap."""
        self._early_checks: dict[Symbolic, Stmt] = {}

    @abstractmethod
    def converted(self, value: Symbolic, shape: Shape) -> Expr:
        """A value in the type of a shape. The code traps if it does not fit."""

    @abstractmethod
    def fits(self, value: Symbolic, shape: Shape) -> Expr:
        """The condition that a value is one of a shape."""

    @abstractmethod
    def clash(self, left: Symbolic, right: Symbolic) -> Expr:
        """The condition that it is an error to compare two values."""

    def known(self, value: Value) -> Known:
        """A constant."""
        return Known(self.shapes.of(value), value)

    def computed(self, expr: Expr, shape: Shape) -> Known | Computed:
        """The value of an expression, which is evaluated here."""
        expr = self.kept(expr)
        if count(shape) == 1:
            return self.known(values_in(shape)[0])
        return Computed(shape, expr)

    def boolean(self, test: Expr) -> Symbolic:
        """A condition as a value."""
        if isinstance(test, Const):
            return self.known(TRUE if test is YES else FALSE)
        return self.computed(test, BOOLEANS)

    def record(self, fields: Mapping[Value, Symbolic]) -> Symbolic:
        """A record, or a tuple."""
        constants = {key: item.value for key, item in fields.items() if isinstance(item, Known)}
        if len(constants) == len(fields):
            return self.known(function_of(constants))
        keys = tuple(sorted(fields))
        return Fields(Records(keys, tuple(fields[key].shape for key in keys)), fields)

    def built(self, value: Symbolic) -> Known | Computed:
        """A value in its own shape."""
        if isinstance(value, Known | Computed):
            return value
        return self.computed(self.held(value, value.shape), value.shape)

    def held(self, value: Symbolic, shape: Shape) -> Expr:
        """A converted value that is cheap to repeat."""
        key = "held", identity(value), id(type_of(shape))
        self.will_build(value, self.block)
        return self.once(key, lambda: self.kept(self.converted(value, shape)))

    def warn_unless(self, test: Expr, warning: SpecWarning | None) -> Expr:
        """A condition, whose failure is a trap until the evaluator has given its warning."""
        if warning is None or warning in self.hints.warnings:
            return test
        if not self.hints.is_for_solver:
            self.check(test)
        elif self.decided(test) is not YES:
            self.unwatched.add(warning)
        return test

    # Errors in lazy values

    def check_early(self, value: Symbolic, write: Callable[[], object]) -> None:
        """Run the checks of a lazy value here: its errors count even if it is never used."""

        def run() -> Expr:
            loops.repeat(self, write)
            return YES

        checks = self.enclosed(run)
        if checks is not YES:
            statement = self._early_checks[value] = Bind(self.local(BOOL).name, BOOL, checks)
            self.emit(statement)

    def will_build(self, value: Symbolic, block: Block) -> None:
        """Drop the early checks that building a value at the end of a block will surely repeat."""
        for operand in operands_of(value):
            self.will_build(operand, block)
        if value not in self._early_checks:
            return
        for at, statement in reversed(list(enumerate(block.statements))):
            if any(isinstance(part, Choose | Require) for part in statements_of([statement])):
                return
            if statement is self._early_checks[value]:
                del block.statements[at]
                for inner, result in blocks_of(value):
                    self.will_build(result, inner)

    def _check_arms(self, value: Conditional) -> None:
        for arm in value.arms:
            if checks := loops.checks_in(arm.block.statements):
                self.emit(If(arm.condition, tuple(checks)))

    # Branches

    def branch(
        self, test: Expr, then: Callable[[], Symbolic], orelse: Callable[[], Symbolic]
    ) -> Symbolic:
        """One of two values."""
        test = self.kept(self.decided(test))
        return self.merged(self.arms(((test, then), (self.negation(test), orelse))))

    def merged(self, arms: list[Arm[Symbolic]]) -> Symbolic:
        """The value of the arm that is taken."""
        are_plain = not any(arm.block.statements for arm in arms)
        if are_plain and len({(identity(arm.result), arm.result.shape) for arm in arms}) == 1:
            return arms[0].result
        value = Conditional(join_all(arm.result.shape for arm in arms), arms)
        # A test of a message's tag then becomes a test of its variant.
        is_tag = are_plain and isinstance(value.shape, Atoms)
        if is_scalar(value.shape) and not is_tag:
            return self.built(value)
        self.check_early(value, partial(self._check_arms, value))
        return value

    def cases(self, value: Symbolic, write: Callable[[Symbolic], T]) -> list[Arm[T]]:
        """Write code for each arm of a conditional, or each variant of a union."""

        def in_arm(arm: Arm[Symbolic]) -> T:
            self.include(arm.block)
            return write(arm.result)

        def in_variant(union: Computed, variant: Shape) -> T:
            return write(self._narrowed(union, variant))

        if isinstance(value, Conditional):
            return self.arms((arm.condition, partial(in_arm, arm)) for arm in value.arms)
        assert isinstance(value, Computed)
        return self.arms(
            (self._is(value, variant), partial(in_variant, value, variant))
            for variant in self._possible(value)
        )

    def by_case(self, value: Symbolic, write: Callable[[Symbolic], Symbolic]) -> Symbolic:
        """Apply an operation that takes neither conditionals nor unions."""
        if not has_cases(value):
            return write(value)
        return self.merged(self.cases(value, lambda case: self.by_case(case, write)))

    def test_by_case(self, value: Symbolic, write: Callable[[Symbolic], Expr]) -> Expr:
        """Apply a test that takes neither conditionals nor unions."""
        if not has_cases(value):
            return write(value)
        return self.chained(BOOL, self.cases(value, lambda case: self.test_by_case(case, write)))

    def test_pair_by_case(
        self, left: Symbolic, right: Symbolic, write: Callable[[Symbolic, Symbolic], Expr]
    ) -> Expr:
        """Build two values, and apply a test to each pair of their cases."""
        right = self.built(right)
        left = self.built(left)
        return self.test_by_case(left, lambda ours: self.test_by_case(right, partial(write, ours)))

    def by_variant(
        self, value: Symbolic, kind: Kind, write: Callable[[Symbolic], Symbolic]
    ) -> Symbolic:
        """Apply an operation that takes no unions, and is defined for one kind of value."""
        if isinstance(value.shape, Mixed):
            return self.merged(self.cases(value, lambda case: self.by_variant(case, kind, write)))
        if kind_of(value.shape) is not kind:
            raise Undefined
        return write(value)

    def of_kind(self, value: Symbolic, kind: Kind) -> Symbolic:
        """A value that has to be of one kind."""
        return self.by_variant(value, kind, lambda variant: variant)

    def refined(self, value: Symbolic) -> Symbolic:
        """A value of a union as its variant, if the conditions so far leave only one."""
        if isinstance(value, Computed) and isinstance(value.shape, Mixed):
            possible = self._possible(value)
            if len(possible) == 1:
                return self._narrowed(value, possible[0])
        return value

    def _possible(self, union: Computed) -> list[Shape]:
        assert isinstance(union.shape, Mixed)
        variants = union.shape.variants
        return [shape for shape in variants if self.can_be(union.expr, variant_of(shape).name)]

    def _is(self, union: Computed, variant: Shape) -> Expr:
        return self.apply(BOOL, Op.IS, union.expr, name=variant_of(variant).name)

    def _narrowed(self, union: Computed, variant: Shape) -> Symbolic:
        expr = self.apply(variant_of(variant), Op.NARROW, union.expr)
        if not isinstance(variant, Records):
            expr = self.apply(type_of(variant), Op.FIELD, expr, name=CONTENT)
        return self.computed(expr, variant)


def has_cases(value: Symbolic) -> bool:
    """True for a conditional, and for a value of a union."""
    return isinstance(value, Conditional) or isinstance(value.shape, Mixed)


def unnarrowed(expr: Expr) -> Expr:
    """The union that a record was taken from, or else the expression itself."""
    match expr:
        case Apply(op=Op.NARROW, args=(union,)) if isinstance(union.type, UnionType):
            return union
    return expr


def identity(value: Symbolic) -> Hashable:
    """A key that only equal values share."""
    if isinstance(value, Known):
        return "known", value.value
    if isinstance(value, Computed):
        return id(unnarrowed(value.expr))
    return value


class Accumulator:
    """A local that a loop changes. Facts outlive a change, so it is set last in each round."""

    def __init__(self, code: Context, start: Symbolic, shape: Shape) -> None:
        self._code = code
        self._shape = shape
        self._local = code.local(type_of(shape))
        self.value = code.computed(self._local, shape)
        self.set(start)

    def set(self, value: Symbolic) -> None:
        """Give it another value."""
        self._code.assign(self._local, self._code.converted(value, self._shape))
