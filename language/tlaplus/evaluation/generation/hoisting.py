r"""Finds the conjuncts under an `\E` that do not depend on its variables.

If one of them is false, a long loop is skipped. A log's spec often tries all pairs of indices for
an action whose first guard, or whose `UNCHANGED`, is false for all of them.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

from ...core import terms
from ...core.terms import Binder, Term
from .facts import Facts, Symbol


class LoopInvariants(NamedTuple):
    """Extracts a condition that each solution of a formula satisfies.

    In a given step, any conjunct counts. Otherwise only those count that have no prime and come
    first, so that skipping the loop hides no failure.
    """

    facts: Callable[[Term], Facts]
    is_step_given: bool

    def condition(self, term: Term, varying: frozenset[Symbol]) -> Term | None:
        """A consequence of a term that has none of the `varying` symbols."""
        if self._is_fixed(term, varying):
            return term
        match term:
            case terms.Builtin("/\\", parts):
                return self._of_conjuncts(parts, varying)
            case terms.Labelled():
                return self.condition(term.body, varying)
            case terms.Let():
                body = self.condition(term.body, varying)
                return body and replace(term, body=body)
            case terms.Binding(Binder.EXISTS) if self.is_step_given:
                return self.condition(term.body, varying.union(term.names))
            case terms.Call(definition) if not (definition.is_recursive or definition.is_local):
                return self._of_call(term, varying)
        return None

    def _is_fixed(self, term: Term, varying: frozenset[Symbol]) -> bool:
        facts = self.facts(term)
        if not facts.is_pure or facts.has_effect or facts.has_label:
            return False
        return facts.free.isdisjoint(varying) and (self.is_step_given or not facts.has_prime)

    def _of_conjuncts(self, parts: tuple[Term, ...], varying: frozenset[Symbol]) -> Term | None:
        found = []
        for part in parts:
            if condition := self.condition(part, varying):
                found.append(condition)
            may_pass = self.is_step_given and not self.facts(part).has_effect
            if condition is not part and not may_pass:
                break
        return terms.Builtin("/\\", tuple(found), found[0].span) if found else None

    def _of_call(self, call: terms.Call, varying: frozenset[Symbol]) -> Term | None:
        definition = call.definition
        if any(self.facts(argument).has_effect for argument in call.arguments):
            return None
        pairs = zip(definition.parameters, call.arguments, strict=True)
        fixed = {name: argument for name, argument in pairs if self._is_fixed(argument, varying)}
        body = self.condition(definition.body, frozenset(definition.parameters).difference(fixed))
        if body is None:
            return None
        reduced = replace(definition, parameters=tuple(fixed), body=body)
        return terms.Call(reduced, tuple(fixed.values()), call.span)
