"""The premise of a claim: the condition under which it demands anything."""

from __future__ import annotations

from dataclasses import replace

from ..core.terms import Binder, Binding, Builtin, Call, Let, Literal, Term
from ..core.values import TRUE
from ..formulas.rewriting import AND, OR, applied, joined, unfolded
from .scopes import is_transparent


def premise_of(claim: Term) -> Term | None:
    """A formula that is true where a claim gets as far as a conclusion; None if it always does.

    It evaluates nothing that the claim does not, so it has a value wherever the claim is true.
    """
    match claim:
        case Builtin("=>", (_, Literal())) | Binding(body=Literal()):
            return None  # The condition itself is the claim.
        case Builtin("=>", (premise, conclusion)):
            inner = premise_of(conclusion)
            return premise if inner is None else joined(AND, [premise, inner])
        case Builtin("/\\", conjuncts):
            premises = [found for found in map(premise_of, conjuncts) if found is not None]
            return joined(OR, premises) if premises and len(premises) == len(conjuncts) else None
        case Binding(Binder.FORALL):
            body = premise_of(claim.body) or Literal(TRUE, claim.span)
            return replace(claim, binder=Binder.EXISTS, body=body)
        case Builtin("[]_", (action, subscript)) if inner := premise_of(action):
            return joined(AND, [applied("~", applied("UNCHANGED", subscript)), inner])
        case Let() if inner := premise_of(claim.body):
            return replace(claim, body=inner)
        case Call() if is_transparent(claim):
            return premise_of(unfolded(claim))
    return None
