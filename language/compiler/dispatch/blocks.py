"""Building blocks for operations on collections that the IR has no operator for."""

from __future__ import annotations

import ast
from collections.abc import Sequence
from dataclasses import replace

from ...base.kinds import SourceSpan
from ...ir.analysis.definedness import FITS
from ...ir.capacity import Capacity
from ...ir.nodes import (
    Apply,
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
    Op,
    Stmt,
    Var,
)
from ...ir.signatures import element_type
from ...ir.types import IntType, SeqType, SetType, Type
from ..analysis import aliases, ordering
from ..core import construct
from ..core.alias_facts import AliasTable
from ..core.builder import Builder
from ..core.typing_rules import join, most_elements

LONG = 64
"""A computed list that may be longer than this gets provisional capacity."""


def capacity_for(body: Builder, most: int) -> int:
    """The capacity of a computed list of at most so many elements."""
    capacity = body.shape.resolver.capacities.of("a computed list")
    return most if most < max(LONG, capacity) else Capacity(max(LONG, capacity), capacity.key)


class PureBlock:
    """Collects the pure statements that compute the value of one piece of syntax."""

    def __init__(self, body: Builder, node: ast.expr, span: SourceSpan | None = None) -> None:
        self.body = body
        self.node = node
        self.span = span or body.span(node)
        self.out: list[Stmt] = []
        self.binders: list[Binder] = []  # of an iterator: those before its innermost one

    def local(self, value: Expr) -> Local:
        """Bind a new local."""
        made = Local(value.type, self.body.unit.fresh("held"), self.span)
        self.out.append(Bind(made.name, made.type, value, self.span))
        aliases.note_alias(self.body.unit, made.name, value)
        return made

    def let(self, value: Expr) -> Expr:
        """Evaluate a value here, once."""
        simple = isinstance(value, Const | Local | Var) or construct.is_node_domain(value)
        return value if simple else self.local(value)

    def set(self, local: Local, value: Expr) -> Stmt:
        """A statement that stores a value which fits, or outgrows a provisional capacity."""
        label = "" if isinstance(getattr(local.type, "capacity", 0), Capacity) else FITS
        stored = self.body.coerce(value, local.type, self.node, label)
        return Bind(local.name, local.type, stored, self.span)

    def require(self, test: Expr, label: str) -> None:
        """Trap unless a test holds."""
        if not construct.is_true(test):
            failed = self.either(test, construct.integer(0), construct.integer(1))
            self.local(Apply(IntType(0, 0), Op.COERCE, (failed,), label=label, span=self.span))

    def loop(self, binders: Sequence[Binder], *inner: Stmt) -> None:
        """Run statements for each binding."""
        for binder in reversed(binders):
            if binder.condition is not None:
                inner = (If(binder.condition, inner, span=self.span),)
            inner = (For(replace(binder, condition=None), inner, self.span),)
        self.out += inner

    def done(self, result: Expr) -> Expr:
        """The statements and their result as one expression."""
        return Do(result.type, tuple(self.out), result, self.span) if self.out else result

    # --- Expressions ---

    def fitted(self, value: Expr, kind: Type) -> Expr:
        """A value in another type."""
        return self.body.coerce(value, kind, self.node)

    def either(self, test: Expr, then: Expr, orelse: Expr) -> Expr:
        """`then if test else orelse`."""
        arms = self.body.unify(then, orelse, self.node)
        return construct.conditional(test, *arms, self.span)

    def equal(self, left: Expr, right: Expr) -> Expr:
        """`left == right`."""
        return construct.comparison(Op.EQ, *self.body.unify(left, right, self.node))

    def each(self, source: Expr) -> tuple[Binder, Local]:
        """A binder over a collection, and its element."""
        local = Local(element_type(source.type), self.body.unit.fresh("each"), self.span)
        aliases.note_element(self.body.unit, local.name, local.type, source)
        return Binder(local.name, local.type, source), local

    def below(self, count: Expr) -> tuple[Binder, Local]:
        """A binder over `range(count)`, and its element."""
        kind = SetType(IntType(0, max(0, construct.bounds(count).high - 1)))
        return self.each(Apply(kind, Op.RANGE, (construct.integer(0), count), span=self.span))

    def at(self, items: Expr, index: Expr, label: str = "list") -> Expr:
        """`items[index]`."""
        return Apply(element_type(items.type), Op.AT, (items, index), label=label, span=self.span)

    def take(self, items: Expr, count: Expr) -> Expr:
        """`items[:count]`."""
        return Apply(items.type, Op.TAKE, (items, count), span=self.span)

    def drop(self, items: Expr, count: Expr) -> Expr:
        """`items[count:]`."""
        return Apply(items.type, Op.DROP, (items, count), span=self.span)

    def listed(self, item: Expr) -> Expr:
        """`[item]`."""
        return Apply(SeqType(item.type, 1), Op.SEQ, (item,), span=self.span)

    def joined(self, first: Expr, *others: Expr) -> Expr:
        """The concatenation of sequences."""
        for other in others:
            kind = join(first.type, other.type)
            kind = kind or self.body.unify(first, other, self.node)[0].type
            element = element_type(kind)
            sizes = most_elements(first.type), most_elements(other.type)
            pairs = zip((first, other), sizes, strict=True)
            args = tuple(self.fitted(part, SeqType(element, size)) for part, size in pairs)
            first = Apply(SeqType(element, sum(sizes)), Op.CONCAT, args, span=self.span)
        return first

    def within(self, items: Expr, most: int) -> Expr:
        """A sequence that is known to have at most so many elements."""
        kind = SeqType(element_type(items.type), most)
        return self.body.coerce(items, kind, self.node, FITS)

    def count(self, binders: Sequence[Binder]) -> Expr:
        """The number of bindings."""
        kind = IntType(0, construct.rounds_of(binders))
        one = construct.integer(1)
        return construct.checked(Comprehension(kind, Fold.SUM, tuple(binders), one, span=self.span))

    def gathered(self, binders: Sequence[Binder], value: Expr) -> Expr:
        """The set of a value for each binding."""
        most = construct.rounds_of(binders)
        kind = SetType(value.type)
        kind = SetType(value.type, max(1, most)) if max(most, LONG) < most_elements(kind) else kind
        return Comprehension(kind, Fold.SET, tuple(binders), value, span=self.span)

    def empty(self, element: Type, most: int) -> Local:
        """A new local with an empty list."""
        return self.local(Apply(SeqType(element, most, "list"), Op.SEQ, span=self.span))

    def collected(self, binders: Sequence[Binder], value: Expr, most: int | None = None) -> Local:
        """The list of a value for each binding."""
        most = capacity_for(self.body, construct.rounds_of(binders)) if most is None else most
        made = self.empty(value.type, most)
        self.loop(binders, self.set(made, self.joined(made, self.listed(value))))
        aliases.note_alias(self.body.unit, made.name, self.listed(value))
        self.body.unit[AliasTable].facts[made.name] |= aliases.repeated(self.body.unit, value)
        if ordering.any_loose(self.body.unit, binders):
            ordering.loosen(self.body.unit, made.name)
        return made
