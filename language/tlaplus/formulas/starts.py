r"""Lets an initial predicate choose from a large comprehension without building it.

`x \in {e \in S : P(e)}` becomes `x \in S /\ P(x)`, and `x \in {f(e) : e \in S}` becomes
`\E e \in S : x = f(e)`. So the first states come at once, and compiled code needs no room for all.
"""

from __future__ import annotations

from dataclasses import replace

from ..core.terms import (
    Binder,
    Binding,
    Bound,
    Builtin,
    Call,
    Let,
    Literal,
    Name,
    Record,
    Reference,
    Term,
    Variable,
    subterms,
)
from ..core.uses import Uses, UseTable
from ..core.values import TRUE
from ..evaluation.errors import EvaluationError
from ..evaluation.evaluator import Evaluator
from .rewriting import AND, Copier, applied, unfolded

_MOST_BUILT = 10_000  # elements of a set over which a comprehension runs


class StartRewriter:
    """Rewrites one predicate. Only the first mention of a variable surely chooses its value."""

    def __init__(self, evaluator: Evaluator, uses: UseTable) -> None:
        self._evaluator = evaluator
        self._uses = uses
        self._mentioned: set[int] = set()

    def rewritten(self, term: Term) -> Term:
        """An equivalent predicate, or the same object if nothing changes."""
        variables = self._uses.of(term).variables
        if variables <= self._mentioned:
            return term
        found = term
        match term:
            case Builtin("/\\", parts):
                own = tuple(map(self.rewritten, parts))
                found = term if own == parts else replace(term, arguments=own)
            case Let(_, body) | Binding(Binder.EXISTS, _, body):
                inner = self.rewritten(body)
                found = term if inner is body else replace(term, body=inner)
            case Call(definition) if not definition.is_recursive:
                body = unfolded(term)
                inner = self.rewritten(body)
                found = term if inner is body else inner
            case Builtin(r"\in", (Variable() as target, members)):
                if target.index not in self._mentioned:
                    found = self._choice(target, members) or term
        self._mentioned |= variables
        return found

    def _choice(self, target: Variable, members: Term) -> Term | None:
        """The choice of a value from a large comprehension. None for any other set."""
        match members:
            case Call(definition) if not (definition.is_recursive or definition.library):
                return self._choice(target, unfolded(members))
            case Binding(Binder.IMAGE, bounds, body):
                is_injective = all(_contains(body, name) for it in bounds for name in it.names)
                if is_injective and any(self._is_large(bound.domain) for bound in bounds):
                    return replace(members, binder=Binder.EXISTS, body=applied("=", target, body))
            case Binding(Binder.FILTER, (Bound((name,), domain, False),), body) if domain:
                choice = self._choice(target, domain)
                if choice or self._is_large(domain):
                    # As a conjunct, the condition would be tried for each of its true cases.
                    test = applied("=", Literal(TRUE, body.span), Copier({name: target}).term(body))
                    return applied(AND, choice or applied(r"\in", target, domain), test)
        return None

    def _is_large(self, members: Term | None) -> bool:
        """True for a constant set with many elements."""
        if members is None or self._uses.of(members) != Uses():
            return False
        try:
            self._evaluator.constant(members, _MOST_BUILT)
        except EvaluationError as error:
            return error.is_limit
        return False


def _contains(term: Term, name: Name) -> bool:
    """True if a term only wraps the value of a name. Other images may have many duplicates."""
    match term:
        case Reference():
            return term.name is name
        case Builtin("tuple" | ":>" | "@@") | Record(is_set=False):
            return any(_contains(part, name) for part in subterms(term))
    return False
