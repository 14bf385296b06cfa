"""Walks through an action in one state, and notes its false guards and the branches that it takes.

The next state is not computed, so a conjunct that tests it is taken to be true.
"""

from __future__ import annotations

from typing import NamedTuple

from ...inspection import CoverPoint, Site
from ..core.terms import Binder, Binding, Builtin, Call, Case, Labelled, Literal, Term
from ..core.values import Value
from ..evaluation.errors import EvaluationError
from .scopes import PartEvaluator, Scope

Arguments = tuple[Value, ...]
_STATEMENTS = "Assert", "Print", "PrintT"


class Obstacle(NamedTuple):
    """A false guard, or a set that `is_empty`. One outside the `Labelled` has no `arguments`."""

    term: Term
    scope: Scope
    arguments: Arguments | None
    is_empty: bool = False


class ActionWalk:
    """`candidates` are the arguments that it came to, and `seen` the `sites` with their event."""

    def __init__(self, parts: PartEvaluator, action: Term, scope: Scope) -> None:
        self._parts = parts
        self._arguments: Arguments | None = None
        self.candidates: dict[Arguments, None] = {}
        self.obstacles: list[Obstacle] = []
        self.printed: list[tuple[Arguments | None, Value]] = []
        self.sites: set[Site] = set()
        self.seen: set[Site] = set()
        self._passes(action, scope)

    def _passes(self, term: Term, scope: Scope) -> bool:
        """True if there may be a way through a term."""
        try:
            return self._through(term, scope)
        except EvaluationError:  # The step itself reports that, if it comes here.
            return True

    def _through(self, term: Term, scope: Scope) -> bool:
        parts = self._parts
        match term:
            case Labelled():
                return self._labelled(term, scope)
            case Builtin("/\\"):
                return all(self._passes(conjunct, scope) for conjunct in term.arguments)
            case Builtin("Print" | "PrintT", (output, *result)):
                self.printed.append((self._arguments, parts.value(output, scope)))
                return all(self._passes(guard, scope) for guard in result)
            case _ if not (parts.is_action(term) or is_statement(term)):
                return self._guard(term, scope)
            case Builtin("\\/"):
                return True in [self._disjunct(disjunct, scope) for disjunct in term.arguments]
            case Binding(Binder.EXISTS, bounds) if not any(map(parts.is_action, term.domains)):
                found = [self._passes(term.body, inner) for inner in parts.bindings(bounds, scope)]
                if found:
                    return any(found)
                return all(self._offers(domain, scope) for domain in term.domains)
            case Builtin("\\in", (_, domain)) if not parts.is_action(domain):
                return self._offers(domain, scope)
            case Case() if not any(parts.is_action(condition) for condition, _ in term.arms):
                return self._case(term, scope)
        inner = parts.opened(term, scope)
        return inner is None or self._passes(*inner)

    def _labelled(self, term: Labelled, scope: Scope) -> bool:
        self._arguments = tuple(self._parts.value(argument, scope) for argument in term.arguments)
        self.candidates[self._arguments] = None
        passes = self._passes(term.body, scope)
        self._arguments = None
        return passes

    def _guard(self, term: Term, scope: Scope) -> bool:
        holds = self._parts.is_true(term, scope)
        if not isinstance(term, Literal):
            self._note(term, CoverPoint.REFUSES, happens=not holds)
            if not holds:
                self.obstacles.append(Obstacle(term, scope, self._arguments))
        return holds

    def _offers(self, domain: Term, scope: Scope) -> bool:
        """False for an empty set, which leaves nothing to choose."""
        is_known = self._parts.uses.of(domain).names <= set(scope.names)
        if not is_known or self._parts.value(domain, scope):
            return True
        self.obstacles.append(Obstacle(domain, scope, self._arguments, is_empty=True))
        return False

    def _disjunct(self, term: Term, scope: Scope) -> bool:
        passes = self._passes(term, scope)
        if self._arguments is not None:  # Those outside are actions, which have their own counts.
            self._note(term, CoverPoint.THEN, happens=passes)
        return passes

    def _case(self, case: Case, scope: Scope) -> bool:
        taken, result = self._parts.arm(case, scope)
        for number, (condition, _) in enumerate(case.arms):
            self._note(condition, CoverPoint.THEN, happens=number == taken)
        if case.other is not None and not is_statement(case.other):
            self._note(case.arms[-1][0], CoverPoint.ELSE, happens=taken == len(case.arms))
        if isinstance(result, Literal) and not result.value:
            self.obstacles.append(Obstacle(_reason(case, taken), scope, self._arguments))
        return result is None or self._passes(result, scope)

    def _note(self, term: Term, event: CoverPoint, *, happens: bool) -> None:
        self.sites.add((term.span, event))
        if happens:
            self.seen.add((term.span, event))


def _reason(case: Case, taken: int) -> Term:
    """A false formula that has led to an arm whose result is FALSE."""
    for condition, result in case.arms[:taken]:
        if not isinstance(result, Literal):
            return condition
    if taken == len(case.arms):
        return case.arms[-1][0]
    condition, _ = case.arms[taken]
    return Builtin("~", (condition,), condition.span)


def is_statement(term: Term) -> bool:
    """True for a conjunct that asserts or prints, and is not meant to be false."""
    match term:
        case Builtin(name) if name in _STATEMENTS:
            return True
        case Call(definition) if not definition.is_recursive:
            return is_statement(definition.body)
    return False
