"""The `SpecVariants` of a module."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable
from dataclasses import replace
from typing import Generic, TypeVar

from quorate.support.errors import UsageError

from ...base.diagnostics import DiagnosticSink, SpecErrors
from ...base.kinds import PropertyKind
from ...inspection import MutantName, premise_name
from ..core.specification import Claim, ConfiguredModule, Fairness, Specification
from ..core.terms import Builtin, Call, Let, Literal, Term
from ..core.uses import Level, UseTable
from ..core.values import FALSE, TRUE, ModelValue, nested_values
from ..evaluation.generation.facts import REGISTERS
from ..formulas.guards import is_unclaimed_ending
from ..formulas.primitives import primitives_in, refuse_effects
from ..formulas.rewriting import copied
from ..syntax.errors import deep_stack
from .mistakes import Rewriter, mistakes_at, mistakes_in, written_terms
from .premises import premise_of

_Instance = TypeVar("_Instance")


class ModuleVariants(Generic[_Instance]):
    """See `SpecVariants`. `build` makes the instance of a changed specification."""

    def __init__(
        self, specification: Specification, build: Callable[[Specification], _Instance]
    ) -> None:
        self._own = specification
        self._build = build
        self._uses = UseTable()

    @deep_stack()
    def mistakes(self) -> list[MutantName]:
        """See `SpecVariants`."""
        return mistakes_in((action.body for action in self._own.actions), self._uses)

    @deep_stack()
    def mutant(self, mistake: MutantName) -> _Instance:
        """See `SpecVariants`. Fairness is about the changed actions."""

        def mistaken(term: Term) -> Term:
            return dict(mistakes_at(term, self._uses)).get(mistake, term)

        return self._rewritten(mistaken)

    @deep_stack()
    def without_assertions(self) -> _Instance:
        """See `SpecVariants`."""
        return self._rewritten(lambda it: Literal(TRUE, it.span) if _is_assertion(it) else it)

    def _rewritten(self, change: Callable[[Term], Term]) -> _Instance:
        rewriter = Rewriter(change, self._uses)
        actions = tuple(
            replace(action, body=rewriter.term(action.body)) for action in self._own.actions
        )
        return self._build(replace(self._own, actions=actions, fairness=self._fairness(rewriter)))

    def _fairness(self, rewriter: Rewriter) -> tuple[Fairness, ...]:
        return tuple(
            replace(
                formula,
                step=rewriter.term(formula.step),
                enabling=formula.enabling and rewriter.term(formula.enabling),
            )
            for formula in self._own.fairness
        )

    @deep_stack()
    def with_premises(self, claims: Collection[str]) -> _Instance:
        """See `SpecVariants`. A search itself says if a claim of progress is never awaited."""
        witnesses = []
        for claim in self._own.claims:
            is_asked = claim.name in claims and not (claim.kind.of_runs or claim.initially)
            if is_asked and (premise := premise_of(claim.predicate)):
                witnesses.append(self._witness(premise_name(claim.name), copied(premise)))
        return self._with_claims(witnesses)

    @deep_stack()
    def with_witness(self, name: str, condition: str) -> _Instance:
        """See `SpecVariants`. A condition with primes is about a step."""
        try:
            formula = _typed_formula(self._own.module, condition)
            sink = DiagnosticSink()
            refuse_effects([formula], sink)
            sink.raise_if_any()
        except SpecErrors as errors:
            raise UsageError(f"in the condition: {errors.diagnostics[0].message}") from None
        if any(use.name in REGISTERS for use, _ in primitives_in([formula])):
            raise UsageError("the condition uses a register or a draw, which no state has")
        if self._uses.of(formula).level is Level.TEMPORAL:
            raise UsageError("the condition is a temporal formula: describe a state or a step")
        return self._with_claims([self._witness(name, formula)])

    def _witness(self, name: str, formula: Term) -> Claim:
        is_action = self._uses.of(formula).level is Level.ACTION
        kind = PropertyKind.SOMETIMES_STEP if is_action else PropertyKind.SOMETIMES
        return Claim(name, name, kind, formula, formula.span)

    def _with_claims(self, claims: Iterable[Claim]) -> _Instance:
        return self._build(replace(self._own, claims=(*self._own.claims, *claims)))

    def made_up_actions(self) -> frozenset[str]:
        """See `SpecVariants`."""
        own = self._own
        return frozenset(action.name for action in own.actions if is_unclaimed_ending(action, own))

    @deep_stack()
    def fair_actions(self) -> frozenset[str]:
        """See `SpecVariants`."""
        terms = written_terms((formula.step for formula in self._own.fairness), self._uses)
        called = {term.definition.span for term in terms if isinstance(term, Call)}
        return frozenset(action.name for action in self._own.actions if action.span in called)

    def without_fairness(self, names: Collection[str]) -> _Instance:
        """See `SpecVariants`."""
        kept = tuple(formula for formula in self._own.fairness if formula.name not in names)
        assumed = tuple(formula for formula in self._own.assumed if formula.name not in names)
        return self._build(replace(self._own, fairness=kept, assumed=assumed))

    @deep_stack()
    def with_unfair(self, actions: Collection[str]) -> _Instance:
        """See `SpecVariants`."""
        spans = {action.span for action in self._own.actions if action.name in actions}

        def unfair(term: Term) -> Term:
            is_named = isinstance(term, Call) and term.definition.span in spans
            return Literal(FALSE, term.span) if is_named else term

        return self._build(
            replace(self._own, fairness=self._fairness(Rewriter(unfair, self._uses)))
        )


def _is_assertion(term: Term) -> bool:
    if isinstance(term, Call) and term.definition.library:
        term = term.definition.body
    return isinstance(term, Builtin) and term.name == "Assert"


def _typed_formula(module: ConfiguredModule, text: str) -> Term:
    """Resolve a text that may name model values, as traces do. Raises SpecErrors."""
    defined = {**module.definitions, **module.constants}
    literals = (each.body.value for each in defined.values() if isinstance(each.body, Literal))
    names = {value.name for value in nested_values(literals) if type(value) is ModelValue}
    names &= set(re.findall(r"\w+", text))
    names -= {*defined, *(variable.name for variable in module.variables)}
    if not names:
        return module.term_of(text)
    formula = module.term_of(f"LET {' '.join(f'{name} == 0' for name in names)} IN\n{text}")
    assert isinstance(formula, Let)
    for definition in formula.definitions:
        definition.body = Literal(ModelValue(definition.name), definition.span)
    return formula
