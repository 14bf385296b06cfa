"""The premise of a claim: the condition under which it demands anything."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from quorate.language.evaluation.traps import has_assertions
from quorate.language.inspection import premise_name
from quorate.language.ir import nodes
from quorate.language.ir.types import BOOL
from quorate.language.ir.walk import find, locals_read, rewritten

_TRUE = nodes.Const(BOOL, True)
_FALSE = nodes.Const(BOOL, False)


def premise_of(claim: nodes.Property) -> nodes.Property | None:
    """A witness that is reached if the claim ever demands anything; None if it always does.

    The explorer itself says if the `when` of a claim of progress is never true.
    """
    if claim.kind is nodes.PropertyKind.ALWAYS_POSSIBLE:
        test = claim.when or _TRUE
    else:
        test = _TRUE if claim.kind.of_runs else _asks(claim.predicate)
    if test == _TRUE:
        return None
    kind = (
        nodes.PropertyKind.SOMETIMES_STEP if claim.kind.of_steps else nodes.PropertyKind.SOMETIMES
    )
    return nodes.Property(premise_name(claim.name), kind, test)


def _asks(claim: nodes.Expr) -> nodes.Expr:
    """True where a claim gets as far as a conclusion.

    It evaluates nothing that the claim does not, so it has a value wherever the claim is true.
    """
    match claim:
        case nodes.Comprehension(fold=nodes.Fold.ALL, body=body) if body != _FALSE:
            return replace(claim, fold=nodes.Fold.ANY, body=_asks(body))
        case nodes.Apply(op=nodes.Op.AND, args=parts):
            asked = tuple(map(_asks, parts))
            return _TRUE if _TRUE in asked else nodes.Apply(BOOL, nodes.Op.OR, asked)
        case nodes.Apply(op=nodes.Op.OR, args=(*firsts, last)):
            rest = _asks(last)
            for one in reversed(firsts):
                rest = _either(one, _FALSE if _is_denial(one) else _TRUE, rest)
            return rest
        case nodes.Apply(op=nodes.Op.IF, args=(test, then, orelse)) if _concludes((then, orelse)):
            return _either(test, _arm(then), _arm(orelse))
        case nodes.Do(body=body, result=result) if not has_assertions(body):
            if isinstance(result, nodes.Local):
                return _returning(claim, result.name)
            rest = _asks(result)
            return rest if rest == _TRUE else replace(claim, result=rest)
    return _TRUE


def _returning(helper: nodes.Do, name: str) -> nodes.Expr:
    """The same for a function with several `return`s, each of which sets a local."""
    values = [one.value for one in find(helper.body, nodes.Bind) if one.name == name]
    if (
        name in locals_read(helper.body)
        or any(find(helper.body, nodes.For))
        or not _concludes(values)
    ):
        return _TRUE

    def asked(one: nodes.Bind) -> nodes.Bind:
        return replace(one, value=_arm(one.value)) if one.name == name else one

    return rewritten(helper, nodes.Bind, asked)


def _concludes(arms: Sequence[nodes.Expr]) -> bool:
    """False where the conditions themselves are the claim, as in `False if bad else True`."""
    return _FALSE not in arms and any(one != _TRUE for one in arms)


def _arm(arm: nodes.Expr) -> nodes.Expr:
    return _FALSE if arm == _TRUE else _asks(arm)


def _is_denial(test: nodes.Expr) -> bool:
    """True for `not a`, `a != b` and `a is None`, which begin an implication."""
    return isinstance(test, nodes.Apply) and test.op in (nodes.Op.NOT, nodes.Op.IS_NONE)


def _either(test: nodes.Expr, then: nodes.Expr, orelse: nodes.Expr) -> nodes.Expr:
    return then if then == orelse else nodes.Apply(BOOL, nodes.Op.IF, (test, then, orelse))
