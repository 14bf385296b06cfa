"""Recognises predicates that stay true when sequences are appended to."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from quorate.language.ir.nodes import (
    Apply,
    Binder,
    Comprehension,
    Const,
    Expr,
    Fold,
    Local,
    Op,
    Var,
)
from quorate.language.ir.types import SeqType
from quorate.language.ir.walk import find, parts_of, rewritten, state_read


def stays_true(expr: Expr, position: str, below: frozenset[str] = frozenset()) -> bool:
    """True if an expression that holds at a position keeps holding while the sequences up to that
    position, and the other locals, are unchanged.

    Not where this says no: it knows the forms that invariants of logs have. `below` are other
    locals that are at most the position.
    """
    match expr:
        case Apply(_, Op.AND | Op.OR, args):
            return all(stays_true(arg, position, below) for arg in args)
        case Apply(_, Op.LE, (least, size)) if _grows(size):
            return _is_reached(least, position)
        case Comprehension(_, Fold.ALL, (binder,), body) if binder.condition is None:
            match binder.source:
                case Apply(_, Op.RANGE, (Const(), last)) if _is_reached(last, position):
                    return stays_true(body, position, below | {binder.name})
            return False
    return _is_fixed(expr, below | {position})


def outlasts(expr: Expr) -> bool:
    """True if appending to sequences preserves a predicate."""
    match expr:
        case Apply(_, Op.AND | Op.OR, args):
            return all(map(outlasts, args))
        case Apply(_, Op.LE, (least, size)) if _grows(size):
            return not _reads_sequences(least)
        case Apply(_, Op.QUORUM, (Comprehension(_, Fold.SET, binders, Local()), whole)):
            conditions = [one.condition for one in binders if one.condition is not None]
            return not _reads_sequences(whole) and all(map(outlasts, conditions))
        case Comprehension(_, Fold.ALL, binders, body):
            given = [one.condition for one in binders if one.condition is not None]
            fixed = not any(_reads_sequences(one) for one in (*given, *(b.source for b in binders)))
            return fixed and outlasts(body)
        case Apply(_, Op.EQ, (Apply(_, Op.AT, (_, Local())), Apply(_, Op.AT, (_, Local())))):
            return True  # of elements that are there
    return not _reads_sequences(expr)


def _reads_sequences(expr: Expr) -> bool:
    found = (one for one in parts_of(expr) if isinstance(one, Apply | Comprehension | Local | Var))
    return any(isinstance(one.type, SeqType) for one in found)


def is_symmetric(node: Any, one: str, other: str) -> bool:
    """True if an expression, or a tuple of them, is unchanged by exchanging two locals."""
    return _alike(node, node, {one: other, other: one})


def _alike(left: Any, right: Any, names: Mapping[str, str]) -> bool:
    """Compare two trees up to a renaming of locals and the order of commutative operands."""
    match left, right:
        case Local(_, one), Local(_, other):
            return names.get(one, one) == other
        case tuple(), tuple():
            pairs = zip(left, right, strict=False)
            return len(left) == len(right) and all(_alike(a, b, names) for a, b in pairs)
        case Apply(_, op, (first, second)), Apply(_, other_op, _) if op is other_op:
            commutes = op in (Op.EQ, Op.MIN, Op.MAX, Op.ADD)
            exchanged = commutes and _alike((second, first), right.args, names)
            return exchanged or _alike(left.args, right.args, names)
    if isinstance(left, Expr | Binder) and type(left) is type(right):
        fields = vars(left).keys() - {"type", "span"}
        return all(_alike(getattr(left, name), getattr(right, name), names) for name in fields)
    return bool(left == right)


def is_idle(expr: Expr) -> bool:
    """True if a step predicate certainly holds when nothing that it reads changes."""
    match expr:
        case Apply(_, Op.EQ | Op.LE, (left, right)):
            return bool(_now(left) == _now(right))
        case Apply(_, Op.AND, args):
            return all(map(is_idle, args))
        case Apply(_, Op.OR, args):
            return any(map(is_idle, args))
        case Comprehension(_, Fold.ALL, _, body):
            return is_idle(body)
    return False


def _now(expr: Expr) -> Expr:
    """An expression with the later state in place of the earlier."""
    return rewritten(expr, Var, lambda variable: replace(variable, after=True))


def _is_fixed(expr: Expr, below: frozenset[str]) -> bool:
    """True if the value depends only on elements up to the position."""
    match expr:
        case Apply(_, Op.AT, (sequence, Local(_, name))):
            return name in below and _is_sequence(sequence)
        case Apply(_, op, args) if op is not Op.SIZE:
            return all(_is_fixed(arg, below) for arg in args)
        case Const() | Local():
            return True
    return False


def _is_sequence(expr: Expr) -> bool:
    match expr:
        case Apply(_, Op.GET, (Var(), Local())):
            return True
    return False


def _grows(expr: Expr) -> bool:
    """True for the length of a sequence, or the minimum of several lengths."""
    match expr:
        case Apply(_, Op.SIZE, (sequence,)):
            return _is_sequence(sequence)
        case Apply(_, Op.MIN, args):
            return all(map(_grows, args))
    return False


def _is_reached(expr: Expr, position: str) -> bool:
    """True if the expression is at most the position plus one."""
    match expr:
        case Local(_, name) | Apply(_, Op.ADD, (Local(_, name), Const(_, 1))):
            return name == position
    return False


def sequences(expr: Expr) -> frozenset[str]:
    """The variables that are read at positions."""
    return state_read(tuple(one.args[0] for one in find(expr, Apply) if one.op is Op.AT))
