"""Expressions of the IR in TLA+."""

from __future__ import annotations

from abc import ABC, abstractmethod
from typing import assert_never

from ..evaluation.traps import trap_at
from ..ir import types
from ..ir.nodes import Apply, Binder, Comprehension, Const, Do, Expr, Fold, Local, Op, TrapKind, Var
from ..values.core import singular
from .domains import LARGEST, before, values
from .scope import TlaScope
from .terms import (
    FALSE,
    TRUE,
    BoundVariable,
    FieldAccess,
    InfixOp,
    PrefixOp,
    Quantifier,
    SetFilter,
    SetImage,
    SetOrTuple,
    Term,
    TlaApply,
    TlaCall,
    TlaFunction,
    TlaLambda,
    TlaName,
    applied,
    chosen,
    conjunction,
    disjunction,
    either,
    negation,
    updated,
)
from .vocabulary import NONE, TlaNotation

EMPTY = SetOrTuple("{", (), "}")
ONE = TlaName("1")


class TlaExpressionWriter(ABC):
    """Translates expressions with the vocabulary of a module."""

    def __init__(self, words: TlaNotation) -> None:
        self.words = words

    @abstractmethod
    def done(self, expr: Do, scope: TlaScope) -> Term:
        """The value of an inlined helper."""

    def value(self, expr: Expr, scope: TlaScope) -> Term:
        """The term of an expression."""
        match expr:
            case Const():
                return self._constant(expr)
            case Local(_, name):
                return scope.locals[name]
            case Var(_, name, after):
                return TlaName(f"{self.words.variables[name]}'") if after else scope.variables[name]
            case Apply():
                return self._apply(expr, scope)
            case Comprehension():
                return self._comprehension(expr, scope)
            case Do():
                return self.done(expr, scope)
        assert_never(expr)

    def _constant(self, expr: Const) -> Term:
        match expr.type, expr.value:
            case types.BoolType(), value:
                return TRUE if value else FALSE
            case types.EnumType(), str(member):
                return self.words.literal(member)
            case types.NodeType(sort), _:
                nodes = TlaName(self.words.sorts[sort.name])
                return Quantifier("CHOOSE", BoundVariable(self.words.names.bound("n"), nodes), TRUE)
            case _, None:
                return NONE
            case _, int(value) if abs(value) > LARGEST:
                self.words.beyond.add(value)
        return TlaName(str(expr.value))

    # --- Operators ---

    def _apply(self, expr: Apply, scope: TlaScope) -> Term:
        args = [self.value(arg, scope) for arg in expr.args]
        kinds = [arg.type for arg in expr.args]
        match expr.op:
            case _ if expr.op in _INFIX:
                return InfixOp(_INFIX[expr.op], *args)
            case Op.AND:
                return conjunction(*args)
            case Op.OR:
                return _one_of(expr, args)
            case Op.CHECK:
                text = trap_at(TrapKind(expr.name), expr).message.replace("\\", "/")
                # TLC 2.15 takes no backtick in a string.
                text = text.replace("`", "").encode("ascii", "replace").decode()
                return TlaCall("Assert", (args[0], TlaName(f'"{text}"')))
            case Op.NOT:
                return negation(args[0])
            case Op.IF:
                return either(*args) if isinstance(expr.type, types.BoolType) else chosen(*args)
            case Op.NEG:
                return PrefixOp("-", args[0])
            case Op.LT:
                return before(self.words, kinds[0], *args)
            case Op.LE:
                if isinstance(kinds[0], types.EnumType):
                    return negation(before(self.words, kinds[0], args[1], args[0]))
                return InfixOp("<=", *args)
            case Op.FLOORDIV | Op.MOD:
                return self._quotient(expr, *args)
            case Op.MIN | Op.MAX:
                both = SetOrTuple("{", tuple(args), "}")
                return self.words.library("Min" if expr.op is Op.MIN else "Max", both)
            case Op.IS_NONE:
                return InfixOp("=", args[0], NONE)
            case Op.COERCE | Op.NARROW:
                return args[0]
            case Op.FIELD:
                assert isinstance(kinds[0], types.RecordType)
                return self.words.part(kinds[0], args[0], expr.name)
            case Op.IS:
                tag = FieldAccess(args[0], self.words.tag)
                return InfixOp("=", tag, self.words.literal(expr.name))
            case Op.RECORD:
                assert isinstance(expr.type, types.RecordType)
                return self.words.record(expr.type, args)
        return self._on_collection(expr, args, kinds)

    def _quotient(self, expr: Apply, left: Term, right: Term) -> Term:
        divisor = expr.args[1].type
        whole = expr.op is Op.FLOORDIV
        if isinstance(divisor, types.IntType) and divisor.low > 0:
            return InfixOp("\\div" if whole else "%", left, right)
        return self.words.library("Div" if whole else "Mod", left, right)

    def _on_collection(self, expr: Apply, args: list[Term], kinds: list[types.Type]) -> Term:
        match expr.op:
            case Op.DOMAIN:
                assert isinstance(expr.type, types.SetType)
                return values(self.words, expr.type.element)
            case Op.SET:
                return SetOrTuple("{", tuple(args), "}")
            case Op.RANGE:
                return InfixOp("..", args[0], plus(args[1], -1))
            case Op.SEQ:
                return SetOrTuple("<<", tuple(args), ">>")
            case Op.BAG:
                bag: Term = TlaName("EmptyBag")
                for position, arg in enumerate(args):
                    bag = with_copy(bag, arg) if position else one_copy(arg)
                return bag
            case Op.QUORUM:
                part, whole = (size(kind, arg) for kind, arg in zip(kinds, args, strict=True))
                return InfixOp(">", InfixOp("*", TlaName("2"), part), whole)
            case Op.CONTAINS:
                return self.contains(kinds[0], args[0], args[1])
            case Op.SIZE:
                return size(kinds[0], args[0])
            case Op.EACH:
                assert isinstance(expr.type, types.MapType)
                key = self.words.names.bound(_called(expr.type.key))
                return TlaFunction(BoundVariable(key, values(self.words, expr.type.key)), args[0])
            case Op.GET:
                return applied(args[0], args[1])
            case Op.WITH:
                return updated(args[0], (args[1],), args[2])
            case Op.AT:
                return TlaApply(args[0], self.place(args[0], args[1], kinds[1]))
            case Op.TAKE | Op.DROP:
                return self.words.library("Take" if expr.op is Op.TAKE else "Drop", *args)
            case Op.COUNT:
                return TlaCall("CopiesIn", (args[1], args[0]))
        raise AssertionError(f"not an operator of collections: {expr.op}")

    def contains(self, kind: types.Type, collection: Term, element: Term) -> Term:
        """A membership test."""
        match kind:
            case types.BagType():
                return TlaCall("BagIn", (element, collection))
            case types.SeqType():
                collection = self.words.library("Range", collection)
        return InfixOp("\\in", element, collection)

    def place(self, sequence: Term, index: Term, kind: types.Type) -> Term:
        """The place in a sequence, from 1, of an index from 0."""
        assert isinstance(kind, types.IntType)
        if kind.low >= 0:
            return plus(index, 1)
        if index == TlaName("-1"):
            return TlaCall("Len", (sequence,))
        return self.words.library("Index", sequence, index)

    # --- Comprehensions ---

    def _comprehension(self, expr: Comprehension, scope: TlaScope) -> Term:
        match expr.fold:
            case Fold.ANY | Fold.ALL:
                return self._quantified(expr, 0, scope)
            case Fold.SET:
                return self._set(expr, 0, scope)
            case Fold.SUM:
                return self._sum(expr, 0, scope)
            case Fold.MAP:
                bound, inner = self.bind(expr.binders[0], scope)
                return TlaFunction(bound, inner.closed(self.value(expr.body, inner)))
            case Fold.MIN | Fold.MAX:
                elements = self._set(expr, 0, scope)
                name = "Min" if expr.fold is Fold.MIN else "Max"
                if expr.default is None:
                    return self.words.library(name, elements)
                elements = scope.held("found", elements)
                default = self.value(expr.default, scope)
                best = self.words.library(name, elements)
                return chosen(InfixOp("=", elements, EMPTY), default, best)
        assert_never(expr.fold)

    def bind(
        self, binder: Binder, scope: TlaScope, *, places: bool = False, admitted: bool = False
    ) -> tuple[BoundVariable, TlaScope]:
        """A bound variable for the elements of a collection, and the scope in which it stands.

        With `places` a sequence gives each position, else each element once. With `admitted` only
        the elements that the binder's condition admits are in the set.
        """
        source = self.value(binder.source, scope)
        by_place = places and isinstance(binder.source.type, types.SeqType)

        def bound_in(elements: Term) -> tuple[BoundVariable, TlaScope]:
            name = self.words.names.bound(binder.name)
            inner = scope.inner()
            element = TlaApply(source, TlaName(name)) if by_place else TlaName(name)
            inner.locals[binder.name] = element
            return BoundVariable(name, elements), inner

        elements = source
        match binder.source.type:
            case types.SeqType():
                places_ = PrefixOp("DOMAIN", source)
                elements = places_ if by_place else self.words.library("Range", source)
            case types.BagType():
                elements = TlaCall("BagToSet", (source,))
        if admitted and binder.condition is not None:
            bound, inner = bound_in(elements)
            elements = SetFilter(bound, inner.closed(self.value(binder.condition, inner)))
        return bound_in(elements)

    def _condition(self, binder: Binder, inner: TlaScope) -> Term:
        return TRUE if binder.condition is None else self.value(binder.condition, inner)

    def _quantified(self, expr: Comprehension, depth: int, scope: TlaScope) -> Term:
        if depth == len(expr.binders):
            return self.value(expr.body, scope)
        bound, inner = self.bind(expr.binders[depth], scope)
        condition = self._condition(expr.binders[depth], inner)
        rest = self._quantified(expr, depth + 1, inner)
        if expr.fold is Fold.ANY:
            return Quantifier("\\E", bound, inner.closed(conjunction(condition, rest)))
        return Quantifier("\\A", bound, inner.closed(either(condition, rest, TRUE)))

    def _set(self, expr: Comprehension, depth: int, scope: TlaScope) -> Term:
        bound, inner = self.bind(expr.binders[depth], scope, admitted=True)
        if depth < len(expr.binders) - 1:
            sets = SetImage(bound, inner.closed(self._set(expr, depth + 1, inner)))
            return PrefixOp("UNION", sets)
        body = inner.closed(self.value(expr.body, inner))
        return bound.source if body == TlaName(bound.name) else SetImage(bound, body)

    def _sum(self, expr: Comprehension, depth: int, scope: TlaScope) -> Term:
        if depth == len(expr.binders):
            return self.value(expr.body, scope)
        bound, inner = self.bind(expr.binders[depth], scope, places=True, admitted=True)
        body = inner.closed(self._sum(expr, depth + 1, inner))
        if body == ONE:
            return TlaCall("Cardinality", (bound.source,))
        return self.words.library("Total", bound.source, TlaLambda((bound.name,), body))


_INFIX = {
    Op.EQ: "=", Op.ADD: "+", Op.SUB: "-", Op.MUL: "*", Op.UNION: "\\cup",
    Op.INTERSECTION: "\\cap", Op.DIFFERENCE: "\\", Op.SUBSET: "\\subseteq", Op.CONCAT: "\\o",
}  # fmt: skip


def _one_of(expr: Apply, args: list[Term]) -> Term:
    """A disjunction; `not a or b` is an implication."""
    if all(isinstance(arg, Apply) and arg.op is Op.NOT for arg in expr.args[:-1]):
        return either(conjunction(*map(negation, args[:-1])), args[-1], TRUE)
    return disjunction(*args)


def _called(kind: types.Type) -> str:
    """A name for a bound variable over keys of a type."""
    return singular(kind.sort.name) if isinstance(kind, types.NodeType) else "key"


def plus(term: Term, number: int) -> Term:
    """A term and a number, added where both are known."""
    match term:
        case TlaName(text) if text.lstrip("-").isdigit():
            return TlaName(str(int(text) + number))
        case InfixOp("+" | "-" as sign, left, TlaName(text)) if text.isdigit():
            total = (int(text) if sign == "+" else -int(text)) + number
            may_merge = total == 0 or isinstance(left, InfixOp)
            return plus(left, total) if may_merge else _sum(left, total)
    return term if number == 0 else _sum(term, number)


def _sum(term: Term, number: int) -> Term:
    return InfixOp("+" if number > 0 else "-", term, TlaName(str(abs(number))))


def size(kind: types.Type, collection: Term) -> Term:
    """The number of elements of a collection."""
    match kind:
        case types.SeqType():
            return TlaCall("Len", (collection,))
        case types.BagType():
            return TlaCall("BagCardinality", (collection,))
    return TlaCall("Cardinality", (collection,))


def one_copy(element: Term) -> Term:
    """The bag of one element."""
    return TlaCall("SetToBag", (SetOrTuple("{", (element,), "}"),))


def with_copy(bag: Term, element: Term) -> Term:
    """A bag with a copy of an element more."""
    return InfixOp("(+)", bag, one_copy(element))
