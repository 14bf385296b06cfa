"""Turns a piece of IR into the condition that it does not fail: by an assertion, or otherwise."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from typing import Any

from quorate.language.compiler.core.construct import conditional, truth
from quorate.language.evaluation.traps import HIDDEN, LIMITS
from quorate.language.ir.dicts import HELD
from quorate.language.ir.nodes import (
    Apply,
    Binder,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    For,
    If,
    Index,
    Local,
    Op,
    Stmt,
    TrapKind,
    Var,
    Variable,
)
from quorate.language.ir.types import BOOL, DictType, MapType, OptionType, RecordType, SetType
from quorate.language.ir.walk import children, parts_of

_TRUE = truth(True)
_UNKNOWN = truth(False)


def passes(node: Any) -> Expr:
    """A sufficient condition that no assertion fails in an expression, or in a statement."""
    return _WellDefinedCondition(_asserted, sufficient=True).of(node)


def returns(node: Any, *, sufficient: bool) -> Expr:
    """A sufficient condition, or else a necessary one, that no operation raises an exception."""
    return _WellDefinedCondition(_defined, sufficient).of(node)


def may_fail(node: Any) -> bool:
    """True if a piece of IR has an assertion, or an operation that may raise."""
    return any(own(part) is not _TRUE for part in parts_of(node) for own in (_asserted, _defined))


def has_all_keys(variable: Variable) -> Expr | None:
    """The condition that a dict has every possible key; None for any other variable."""
    kind = variable.type
    if not (isinstance(kind, DictType) and isinstance(held := kind.fields[0][1], MapType)):
        return None
    key = Local(held.key, "key")
    slots = Apply(held, Op.FIELD, (Var(kind, variable.name),), HELD)
    absent = Apply(BOOL, Op.IS_NONE, (Apply(held.value, Op.GET, (slots, key)),))
    keys = Binder(key.name, key.type, Apply(SetType(key.type), Op.DOMAIN))
    return Comprehension(BOOL, Fold.ALL, (keys,), Apply(BOOL, Op.NOT, (absent,)))


def _asserted(node: Any) -> Expr:
    is_assertion = isinstance(node, Apply) and (node.op, node.name) == (Op.CHECK, "assert")
    return node.args[0] if is_assertion else _TRUE


def _defined(node: Any) -> Expr:
    """The condition that a node has a value, if its operands have. Limits are no exceptions."""
    match node:
        case Apply(label=label) if label in LIMITS or label.endswith(HIDDEN):
            return _TRUE
        case Apply(op=Op.CHECK, args=(claim,), name=name):
            return _TRUE if TrapKind(name) in (TrapKind.ASSERT, TrapKind.BOUND) else claim
        case Apply(op=Op.NARROW, args=(value,)) if isinstance(value.type, OptionType):
            return Apply(BOOL, Op.NOT, (Apply(BOOL, Op.IS_NONE, (value,)),))
        case Apply(RecordType(name), Op.NARROW, (value,)):
            return Apply(BOOL, Op.IS, (value,), name)
        case Apply(op=Op.FLOORDIV | Op.MOD, args=(_, Const(_, int(divisor)))) if divisor:
            return _TRUE
        case Comprehension(fold=Fold.MIN | Fold.MAX, default=None):
            return Comprehension(BOOL, Fold.ANY, node.binders, _TRUE)
        case Apply(op=Op.FLOORDIV | Op.MOD | Op.AT) | Index():
            return _UNKNOWN
    return _TRUE


@dataclass(frozen=True)
class _WellDefinedCondition:
    """Joins the conditions that `own` gives for single nodes, in the order of evaluation.

    A `sufficient` one covers all elements of a loop, also those that `any` and `all` would not
    reach. A necessary one covers none.
    """

    own: Callable[[Any], Expr]
    sufficient: bool

    def of(self, node: Any) -> Expr:
        if node is None or all(self.own(part) is _TRUE for part in parts_of(node)):
            return _TRUE
        own = self.own(node)
        own = _TRUE if own is _UNKNOWN and not self.sufficient else own
        match node:
            case Apply(op=Op.AND | Op.OR as op, args=(first, *rest)):
                later = self.of(replace(node, args=tuple(rest)))
                arms = (later, _TRUE) if op is Op.AND else (_TRUE, later)
                return self._branch(first, *arms)
            case Apply(op=Op.IF, args=(test, then, orelse)):
                return self._branch(test, self.of(then), self.of(orelse))
            case If(test, then, orelse):
                return self._branch(test, self._block(then, _TRUE), self._block(orelse, _TRUE))
            case Do(_, body, result):
                return self._block(body, self.of(result))
            case For() | Comprehension() | Binder() if not self.sufficient:
                return _TRUE
            case For(binder, body):
                # The `Do` makes sure that no round depends on another.
                rounds = self._for_all([binder], self._block(body, _TRUE))
                return _every([Do(BOOL, (node,), _TRUE, node.span), rounds])
            case Comprehension(_, _, binders, value, default):
                return _every([own, self.of(default), self._for_all(list(binders), self.of(value))])
            case Binder():
                return self._for_all([node], _TRUE)
        return _every([*map(self.of, children(node)), own])

    def _branch(self, test: Expr, then: Expr, orelse: Expr) -> Expr:
        arms = _TRUE if then == orelse == _TRUE else conditional(test, then, orelse)
        return _every([self.of(test), arms])

    def _block(self, body: tuple[Stmt, ...], last: Expr) -> Expr:
        for stmt in reversed(body):
            later = last if last == _TRUE else Do(BOOL, (stmt,), last, last.span)
            last = _every([self.of(stmt), later])
        return last

    def _for_all(self, binders: list[Binder], inner: Expr) -> Expr:
        for binder in reversed(binders):
            inner = self._branch(binder.condition or _TRUE, inner, _TRUE)
            bare = replace(binder, condition=None)
            every = Comprehension(BOOL, Fold.ALL, (bare,), inner, span=inner.span)
            inner = _every([self.of(binder.source), every])
        return inner


def _every(parts: Iterable[Expr]) -> Expr:
    kept = tuple(one for one in parts if one != _TRUE) or (_TRUE,)
    return kept[0] if len(kept) == 1 else Apply(BOOL, Op.AND, kept)
