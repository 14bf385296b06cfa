"""The premise of a claim: the condition under which it demands anything."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ....language.evaluation.traps import has_assertions
from ....language.ir.nodes import (
    Apply,
    Bind,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    For,
    Local,
    Op,
    Property,
    PropertyKind,
)
from ....language.ir.types import BOOL
from ....language.ir.walk import find, locals_read, rewritten

_TRUE, _FALSE = Const(BOOL, True), Const(BOOL, False)


def premise_of(claim: Property) -> Property | None:
    """A witness that is reached if the claim ever demands anything; None if it always does.

    The explorer itself says if the `when` of a claim of progress is never true.
    """
    if claim.kind is PropertyKind.ALWAYS_POSSIBLE:
        test = claim.when or _TRUE
    else:
        test = _TRUE if claim.kind.of_runs else _asks(claim.predicate)
    if test == _TRUE:
        return None
    kind = PropertyKind.SOMETIMES_STEP if claim.kind.of_steps else PropertyKind.SOMETIMES
    return Property(f"the premise of {claim.name}", kind, test)


def _asks(claim: Expr) -> Expr:
    """True where a claim gets as far as a conclusion.

    It evaluates nothing that the claim does not, so it has a value wherever the claim is true.
    """
    match claim:
        case Comprehension(fold=Fold.ALL, body=body) if body != _FALSE:
            return replace(claim, fold=Fold.ANY, body=_asks(body))
        case Apply(op=Op.AND, args=parts):
            asked = tuple(map(_asks, parts))
            return _TRUE if _TRUE in asked else Apply(BOOL, Op.OR, asked)
        case Apply(op=Op.OR, args=(*firsts, last)):
            rest = _asks(last)
            for one in reversed(firsts):
                rest = _either(one, _FALSE if _is_denial(one) else _TRUE, rest)
            return rest
        case Apply(op=Op.IF, args=(test, then, orelse)) if _concludes((then, orelse)):
            return _either(test, _arm(then), _arm(orelse))
        case Do(body=body, result=result) if not has_assertions(body):
            if isinstance(result, Local):
                return _returning(claim, result.name)
            rest = _asks(result)
            return rest if rest == _TRUE else replace(claim, result=rest)
    return _TRUE


def _returning(helper: Do, name: str) -> Expr:
    """The same for a function with several `return`s, each of which sets a local."""
    values = [one.value for one in find(helper.body, Bind) if one.name == name]
    if name in locals_read(helper.body) or any(find(helper.body, For)) or not _concludes(values):
        return _TRUE

    def asked(one: Bind) -> Bind:
        return replace(one, value=_arm(one.value)) if one.name == name else one

    return rewritten(helper, Bind, asked)


def _concludes(arms: Sequence[Expr]) -> bool:
    """False where the conditions themselves are the claim, as in `False if bad else True`."""
    return _FALSE not in arms and any(one != _TRUE for one in arms)


def _arm(arm: Expr) -> Expr:
    return _FALSE if arm == _TRUE else _asks(arm)


def _is_denial(test: Expr) -> bool:
    """True for `not a`, `a != b` and `a is None`, which begin an implication."""
    return isinstance(test, Apply) and test.op in (Op.NOT, Op.IS_NONE)


def _either(test: Expr, then: Expr, orelse: Expr) -> Expr:
    return then if then == orelse else Apply(BOOL, Op.IF, (test, then, orelse))
