r"""Gives `ENABLED` its meaning in an instantiated module.

There it asks for next values of that module's own variables, whatever is substituted for them.
Each gets a bound name, so `ENABLED (v' = e /\ P(v'))` becomes `\E new \in {e} : P(new)`.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace

from ...base.attributes import replaced
from ...base.diagnostics import Code
from ...base.kinds import SourceSpan
from ..core import terms
from ..core.specification import ConfiguredModule
from ..core.terms import Binder, Builtin, Call, Name, Term, subterms
from ..core.uses import UseTable
from ..core.values import TRUE
from ..syntax.errors import error
from .rewriting import OR, Copier, applied, copied, negated, unfolded

_MOST_TERMS = 50_000  # The conjuncts after a disjunction are repeated in each disjunct.
_NextValues = Mapping[SourceSpan, Name]
"""The name for the next value of each variable that has one, by the variable's declaration."""


def rewrite_enabled(roots: Iterable[Term], module: ConfiguredModule) -> None:
    """Change each `ENABLED` that some terms reach, in place. Raises SpecErrors."""
    seen: set[Term] = set()

    def visit(term: Term) -> None:
        if term in seen:
            return
        seen.add(term)
        for part in subterms(term):
            visit(part)
        match term:
            case Call(definition):
                visit(definition.body)
            case Builtin("ENABLED", (action,)) if term.span in module.own_variables:
                variables = module.own_variables[term.span]
                term.arguments = (enabling_action(action, variables) or action,)

    if module.own_variables:
        for root in roots:
            visit(root)


def enabling_action(action: Term, variables: Collection[SourceSpan]) -> Term | None:
    """An action that is enabled as this one is in its module, if they differ. Raises SpecErrors.

    `variables` are the declarations of that module's variables.
    """
    rewriter = _Rewriter(variables, action.span)
    return copied(rewriter.conjunction([action], {})) if rewriter.mentions(action) else None


class _Rewriter:
    def __init__(self, variables: Collection[SourceSpan], span: SourceSpan) -> None:
        self.uses = UseTable()
        self._variables = variables
        self._span = span
        self._count = 0

    def variable(self, term: Term) -> SourceSpan | None:
        """The declaration of the module's variable that a term is."""
        declaration = term.definition.substitutes if isinstance(term, Call) else None
        return declaration if declaration in self._variables else None

    def mentions(self, term: Term) -> bool:
        """True if a term reaches a variable for which an expression is substituted."""
        return any(map(self.variable, terms.reached([term])))

    def require(self, is_possible: bool, obstacle: str) -> None:
        """Raise SpecErrors unless the rewriting can go on."""
        if not is_possible:
            message = f"ENABLED is not supported for this action of an instance: {obstacle}"
            advice = "write its condition as a predicate, or substitute only variables"
            raise error(Code.SUBSET, message, self._span, advice)

    def count_term(self) -> None:
        """Bound the size of the result."""
        self._count += 1
        self.require(self._count < _MOST_TERMS, "it is too large")

    def conjunction(self, parts: list[Term], known: _NextValues) -> Term:
        """Some conjuncts without primes on the substituted variables."""
        self.count_term()
        if not parts:
            return terms.Literal(TRUE, self._span)
        first, *rest = parts
        is_action = self.uses.is_action(first)
        if is_action and self.mentions(first) and (found := self._step(first, rest, known)):
            return found
        return applied("/\\", _Reader(self, known).term(first), self.conjunction(rest, known))

    def _step(self, first: Term, rest: list[Term], known: _NextValues) -> Term | None:
        def then(*parts: Term) -> Term:
            return self.conjunction([*parts, *rest], known)

        read = _Reader(self, known).term
        match first:
            case Call() if not first.definition.is_recursive:
                return then(unfolded(first))
            case terms.Let():
                return replace(first, body=then(first.body))
            case terms.Binding(Binder.EXISTS):
                bounds = (replace(it, domain=it.domain and read(it.domain)) for it in first.bounds)
                return replace(first, bounds=tuple(bounds), body=then(first.body))
            case terms.Case():
                arms = tuple((read(condition), then(result)) for condition, result in first.arms)
                return replace(first, arms=arms, other=first.other and then(first.other))
            case Builtin("/\\"):
                return then(*first.arguments)
            case Builtin("\\/"):
                return replace(first, arguments=tuple(map(then, first.arguments)))
            case Builtin("=>", (condition, result)):
                return terms.Case(((read(condition), then(result)),), then(), first.span)
            case Builtin("=" | r"\in" as name, (left, right)):
                if (variable := self._primed(left)) is None or variable in known:
                    return None
                new = Name("new")
                values = read(applied("set", right) if name == "=" else right)
                body = self.conjunction(rest, {**known, variable: new})
                return terms.Binding(Binder.EXISTS, (terms.Bound((new,), values),), body, left.span)
        simpler = self.with_plain_primes(first)
        return simpler and then(simpler)

    def with_plain_primes(self, term: Term) -> Term | None:
        """The definition of an operator that has a subscript."""
        match term:
            case Builtin("UNCHANGED", (subscript,)):
                inner = self._resolved(subscript)
                if isinstance(inner, Builtin) and inner.name == "tuple":
                    parts = tuple(applied("UNCHANGED", part) for part in inner.arguments)
                    return Builtin("/\\", parts, term.span)
                return applied("=", applied("'", inner), inner)
            case Builtin("[]_", (action, subscript)):
                return applied(OR, action, applied("UNCHANGED", subscript))
            case Builtin("<<>>_", (action, subscript)):
                return applied("/\\", action, negated(applied("UNCHANGED", subscript)))
        return None

    def _resolved(self, term: Term) -> Term:
        while isinstance(term, Call) and not (self.variable(term) or term.definition.is_recursive):
            term = unfolded(term)
        return term

    def _primed(self, term: Term) -> SourceSpan | None:
        match self._resolved(term):
            case Builtin("'", (inner,)):
                return self.variable(self._resolved(inner))
        return None


class _Reader(Copier):
    """Copies terms, with the names of next values in place of primed variables."""

    def __init__(self, rewriter: _Rewriter, known: _NextValues) -> None:
        super().__init__({})
        self._rewriter = rewriter
        self._known = known
        self._is_primed = False

    def term(self, term: Term) -> Term:
        """See `Copier`."""
        rewriter = self._rewriter
        rewriter.count_term()
        if isinstance(term, Builtin) and term.name == r"\cdot":
            rewriter.require(not rewriter.mentions(term), "it is a composition")
        is_affected = self._is_primed or rewriter.uses.is_action(term)
        if not (is_affected and rewriter.mentions(term)):
            return super().term(term)
        match term:
            case Call(definition) if variable := rewriter.variable(term):
                obstacle = f"{definition.name}' is read before it is given a value"
                rewriter.require(variable in self._known, obstacle)
                return terms.Reference(self._known[variable], (), term.span)
            case Call(definition):
                rewriter.require(not definition.is_recursive, f"{definition.name} is recursive")
                return self.term(unfolded(term))
            case Builtin("'"):
                with replaced(self, "_is_primed", True):
                    return super().term(term)
        simpler = rewriter.with_plain_primes(term)
        return self.term(simpler) if simpler else super().term(term)
