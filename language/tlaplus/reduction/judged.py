"""The terms and values that a search for some claims evaluates, and their guarded copies."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache

from ...base.kinds import PropertyKind
from ...ltl.formulas import Formula, atoms_of, with_atoms
from ..core.specification import Atom, Claim, Specification
from ..core.terms import Term
from ..core.values import Value


@dataclass(frozen=True)
class JudgedParts:
    """The parts of a specification, beside its start and its actions, that some claims need."""

    whole: Specification
    claims: Sequence[Claim]

    @property
    def is_about_runs(self) -> bool:
        """True if the fairness and the temporal conjuncts of the specification count."""
        return any(claim.kind.of_runs for claim in self.claims)

    def _atoms(self) -> Iterator[tuple[object, Atom]]:
        """Each atom, with the claim or the assumptions that it is part of."""
        formulas: list[tuple[object, Formula]] = [
            (claim, formula) for claim in self.claims for formula in claim.formulas
        ]
        if self.is_about_runs:
            formulas += [(None, conjunct.formula) for conjunct in self.whole.assumed]
        return ((owner, atom) for owner, formula in formulas for atom in atoms_of(formula))

    def terms(self) -> list[Term]:
        """All that is evaluated of states and steps."""
        whole = self.whole
        evaluated = (claim for claim in self.claims if claim.kind is not PropertyKind.TEMPORAL)
        terms = [part for it in evaluated for part in (it.predicate, it.when, it.initially)]
        terms += [whole.constraint, whole.action_constraint, whole.view]
        terms += [atom.term for _, atom in self._atoms()]
        if self.is_about_runs:
            terms += [part for it in whole.fairness for part in (it.step, it.enabling)]
        return [term for term in dict.fromkeys(terms) if term is not None]

    def domains(self) -> set[Value]:
        """The sets of values for which a claim, an atom or a fairness is evaluated."""
        cases = [claim.cases.values for claim in self.claims]
        if self.is_about_runs:
            cases += [fairness.cases.values for fairness in self.whole.fairness]
        rows: dict[object, set[Value]] = {}
        for owner, atom in self._atoms():
            rows.setdefault((owner, atom.term), set()).add(atom.values)
        return set(map(frozenset, [*rows.values(), *map(set, cases)]))

    def changed(self, change: Callable[[Term], Term]) -> Specification:
        """The specification with a change of its actions, and of all these terms."""
        whole = self.whole
        term = cache(change)

        def optional(given: Term | None) -> Term | None:
            return given and term(given)

        atom = cache(lambda own: replace(own, term=term(own.term)))

        def claim(own: Claim) -> Claim:
            return replace(
                own,
                predicate=own.predicate
                if own.kind is PropertyKind.TEMPORAL
                else term(own.predicate),
                when=optional(own.when),
                initially=optional(own.initially),
                formulas=tuple(with_atoms(formula, atom) for formula in own.formulas),
            )

        changed = replace(
            whole,
            actions=tuple(replace(action, body=term(action.body)) for action in whole.actions),
            claims=tuple(claim(own) if own in self.claims else own for own in whole.claims),
            constraint=optional(whole.constraint),
            action_constraint=optional(whole.action_constraint),
            view=optional(whole.view),
        )
        if not self.is_about_runs:
            return changed
        return replace(
            changed,
            fairness=tuple(
                replace(it, step=term(it.step), enabling=optional(it.enabling))
                for it in whole.fairness
            ),
            assumed=tuple(
                replace(it, formula=with_atoms(it.formula, atom)) for it in whole.assumed
            ),
        )
