"""Makes a specification of the formulas that a configuration names.

A `PROPERTY` with several conjuncts may become several claims, such as `Prop_1` and `Prop_2`. In
`--property` and in a manifest's `violates`, the name `Prop` stands for all of them.

A formula needs an automaton unless it reduces to `[]P`, `[][A]_v`, `<>P`, `[]<>P`, `<>[]P` and
`P ~> Q`. So does any liveness property under a `VIEW` or a temporal conjunct of the specification.
Its predicates then need a value in every state, and its actions on every step. A temporal formula
under a quantifier whose set is not constant is not checked.

As under TLC, axioms and the assumptions of an instantiated module are not checked.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial

from ...base.diagnostics import Code, Diagnostic, DiagnosticSink, SpecErrors
from ...base.kinds import PropertyKind, SourceSpan
from ...ltl import formulas as ltl
from ...ltl.automata import Automata, AutomatonTooLarge
from ...ltl.formulas import Formula
from ...ltl.progress import progress_formula
from ..core.specification import (
    AssumedFormula,
    Atom,
    Cases,
    Claim,
    ConfiguredModule,
    Fairness,
    Specification,
    UncheckedFormula,
)
from ..core.terms import Builtin, Call, Definition, Literal, Term, subterms
from ..core.uses import Level, UseTable
from ..core.values import FALSE, TRUE, Value
from ..core.warnings import of_claims
from ..evaluation.errors import EvaluationError
from ..evaluation.evaluator import Evaluator
from ..library.index import REFUSED
from ..syntax.errors import deep_stack
from .actions import actions_of
from .atoms import FormulaReader, UnsupportedFormula
from .enabling import enabling_action, rewrite_enabled
from .naming import unique
from .permutations import group_of
from .primitives import refuse_effects
from .registers import refuse_deciding_reads
from .rewriting import AND, applied, call_of, joined
from .starts import StartRewriter
from .temporal import Conjunct, Form, conjuncts_of
from .tlc import with_tlc_statements

_PROGRESS = {
    Form.EVENTUALLY: PropertyKind.EVENTUALLY,
    Form.ALWAYS_EVENTUALLY: PropertyKind.ALWAYS_EVENTUALLY,
    Form.EVENTUALLY_ALWAYS: PropertyKind.EVENTUALLY_ALWAYS,
}
_SAFETY = Form.INITIALLY, Form.ALWAYS, Form.STEP
_FAIRNESS = Form.WEAK_FAIRNESS, Form.STRONG_FAIRNESS
_LEVELS = {
    Level.STATE: "depends on a variable",
    Level.ACTION: "has a primed variable",
    Level.TEMPORAL: "is a temporal formula",
}

_TOO_LARGE = "its automaton is too large; split the formula, or use smaller sets in it"
_UNKNOWN_CONJUNCT = "it rests on this conjunct of the specification, which cannot be assumed"
_ONE_BEHAVIOUR = "give it a SPECIFICATION, or both INIT and NEXT"


def specification_of(module: ConfiguredModule, evaluator: Evaluator) -> Specification:
    """Check the assumptions of a module, and take its formulas apart. Raises SpecErrors."""
    with deep_stack():
        return with_tlc_statements(
            module, evaluator, lambda ordinary: _Reader(ordinary, evaluator).specification()
        )


def _error(code: Code, message: str, span: SourceSpan, advice: str = "") -> SpecErrors:
    return SpecErrors([Diagnostic(code, message, span, advice)])


class _Reader:
    def __init__(self, module: ConfiguredModule, evaluator: Evaluator) -> None:
        self._module = module
        self._evaluator = evaluator
        self._uses = UseTable()
        self._warnings = list(module.warnings)
        self._fairness: list[Fairness] = []
        self._unchecked: list[UncheckedFormula] = []
        self._unknown: list[Conjunct] = []
        """The conjuncts of the specification that cannot be assumed."""
        self._confining: list[Conjunct] = []
        """Its conjuncts of the form `[]P`."""
        self._assumed: list[AssumedFormula] = []
        self._formulas = FormulaReader(module, evaluator, self._uses)

    def specification(self) -> Specification:
        module = self._module
        rewrite_enabled(self._checked_formulas(), module)
        for assumption in module.assumptions:
            self._check_assumption(assumption)
        behaviour = self._behaviour()
        if behaviour is None:
            return Specification(module, None, (), unchecked=tuple(self._unchecked))
        init, relation = behaviour
        claims = self._claims()
        self._evaluator.warnings.update(of_claims(module, self._uses, bool(self._fairness)))
        names = unique([fairness.name for fairness in self._fairness])
        named = zip(self._fairness, names, strict=True)
        found = Specification(
            replace(module, warnings=tuple(dict.fromkeys(self._warnings))),
            StartRewriter(self._evaluator, self._uses).rewritten(init),
            actions_of(relation, self._uses),
            claims=claims,
            fairness=tuple(replace(fairness, name=name) for fairness, name in named),
            unchecked=tuple(dict.fromkeys(self._unchecked)),
            constraint=_all_of(module.constraints),
            action_constraint=_all_of(module.action_constraints),
            view=call_of(module.view) if module.view else None,
            assumed=tuple(self._assumed),
        )
        if module.symmetry is not None:
            found = replace(found, symmetry=group_of(module.symmetry, self._value, module.order))
        for conjunct in self._confining:
            found = _confined(found, conjunct.for_all_cases())
        return found

    def _checked_formulas(self) -> list[Term]:
        """All formulas in use. Effects are refused, and a higher level than a statement allows."""
        module = self._module
        statements: list[tuple[str, Level, Sequence[Definition | None]]] = [
            ("SPECIFICATION", Level.TEMPORAL, [module.specification]),
            ("PROPERTY", Level.TEMPORAL, module.properties),
            ("INIT", Level.STATE, [module.init]),
            ("NEXT", Level.ACTION, [module.next]),
            ("INVARIANT", Level.STATE, module.invariants),
            ("CONSTRAINT", Level.STATE, module.constraints),
            ("ACTION_CONSTRAINT", Level.ACTION, module.action_constraints),
            ("_POSSIBLE", Level.ACTION, module.possible),
            ("VIEW", Level.STATE, [module.view]),
            ("SYMMETRY", Level.CONSTANT, [module.symmetry]),
        ]
        sink = DiagnosticSink()
        roots = list(module.assumptions)
        for keyword, highest, definitions in statements:
            for definition in filter(None, definitions):
                roots.append(call_of(definition))
                level = self._uses.of_definition(definition).level
                if level > highest:
                    message = f"{definition.name} {_LEVELS[level]}, which {keyword} does not allow"
                    advice = "list formulas such as []P and [][A]_v under PROPERTY"
                    advice = advice if keyword == "INVARIANT" else ""
                    sink.error(Code.DECLARATION, message, definition.span, advice)
        refuse_effects(roots, sink, later=REFUSED)
        refuse_deciding_reads(module, sink)
        sink.raise_if_any()
        return roots

    def _check_assumption(self, assumption: Term) -> None:
        match assumption:
            case Builtin("/\\"):
                for conjunct in assumption.arguments:
                    self._check_assumption(conjunct)
                return
            case Call(definition, ()) if isinstance(definition.body, Builtin):
                if not definition.is_recursive:
                    self._check_assumption(definition.body)
                    return
        uses = self._uses.of(assumption)
        if uses.variables or uses.level > Level.STATE:  # It may read a register.
            raise _error(Code.DECLARATION, f"the assumption {_LEVELS[uses.level]}", assumption.span)
        value = self._value(assumption)
        if value is FALSE:
            advice = "give the constants values that satisfy it"
            raise _error(Code.DEFAULT, "the assumption is false", assumption.span, advice)
        if value is not TRUE:
            raise _error(Code.TYPE, "the assumption is neither TRUE nor FALSE", assumption.span)

    def _value(self, term: Term) -> Value:
        try:
            return self._evaluator.constant(term)
        except EvaluationError as error:
            raise SpecErrors([error.diagnostic()]) from None

    def _leave_unchecked(self, source: Definition, reason: str, span: SourceSpan) -> None:
        self._unchecked.append(UncheckedFormula(source.name, reason, span))

    def _conjuncts(self, definition: Definition) -> Iterator[tuple[Conjunct, Cases]]:
        """The conjuncts of a formula, without those that its constants switch off."""
        for conjunct in conjuncts_of(call_of(definition), self._uses):
            if not conjunct.scopes:
                yield conjunct, Cases()
            elif values := self._module.order.sorted(self._value(conjunct.set_of_cases())):
                yield conjunct, Cases(conjunct.names, tuple(values))

    def _behaviour(self) -> tuple[Term, Term] | None:
        """The initial predicate and the next-state relation, if the configuration has them."""
        module = self._module
        if module.specification is not None:
            if extra := module.init or module.next:
                message = f"the configuration has a SPECIFICATION, so {extra.name} would be ignored"
                raise _error(Code.DECLARATION, message, extra.span, _ONE_BEHAVIOUR)
            return self._taken_apart(module.specification)
        if module.init and module.next:
            return call_of(module.init), call_of(module.next)
        formulas = (
            module.init,
            module.next,
            *module.invariants,
            *module.properties,
            *module.possible,
        )
        if named := next(filter(None, formulas), None):
            message = f"the configuration names {named.name}, but no behaviour"
            raise _error(Code.DECLARATION, message, named.span, _ONE_BEHAVIOUR)
        if module.variables:
            message = "the module has variables, but the configuration names no behaviour"
            raise _error(Code.DECLARATION, message, module.variables[0].span, _ONE_BEHAVIOUR)
        return None

    def _taken_apart(self, definition: Definition) -> tuple[Term, Term]:
        starts: list[Term] = []
        relations: list[Term] = []
        for conjunct, cases in self._conjuncts(definition):
            term = conjunct.term
            if conjunct.form is Form.INITIALLY:
                whole = conjunct.for_all_cases() if cases.names else conjunct.for_one_case(term)
                starts.append(whole)
            elif conjunct.form is Form.STEP:
                if relations or cases.names:
                    message = f"{definition.name} has more than one next-state relation"
                    advice = "join them in one [][Next]_vars"
                    raise _error(Code.DECLARATION, message, conjunct.span, advice)
                action, subscript = subterms(term)
                self._check_subscript(subscript)
                relations.append(conjunct.for_one_case(action))
            elif conjunct.form in _FAIRNESS:
                self._fairness.append(_fairness_of(conjunct, cases, self._module))
            else:
                self._assume(definition, conjunct, cases)
        if not (starts and relations):
            missing = "initial predicate" if relations else "conjunct of the form [][Next]_vars"
            message = f"the specification {definition.name} has no {missing}"
            advice = "write it as Init /\\ [][Next]_vars"
            raise _error(Code.DECLARATION, message, definition.span, advice)
        return joined(AND, starts), relations[0]

    def _assume(self, source: Definition, conjunct: Conjunct, cases: Cases) -> None:
        """Note a temporal conjunct of the specification, for the claims about whole runs."""
        if conjunct.form is Form.ALWAYS:
            self._confining.append(conjunct)
        try:
            formula = ltl.all_of(self._read(conjunct, cases))
            self._require_automata(ltl.TRUE, formula)
        except UnsupportedFormula as refusal:
            self._unknown.append(conjunct)
            self._leave_unchecked(source, str(refusal), conjunct.span)
            return
        names = [assumed.name for assumed in self._assumed]
        *_, name = unique([*names, f"{source.name}_line_{conjunct.span.line}"])
        self._assumed.append(AssumedFormula(name, formula, conjunct.span))

    def _read(self, conjunct: Conjunct, cases: Cases) -> Iterator[Formula]:
        """Yield the formula of a conjunct for each case. Raises UnsupportedFormula."""
        term = conjunct.for_one_case(conjunct.formula())
        for values in cases.values:
            yield self._formulas.formula(term, cases.names, values)

    def _require_automata(self, claim: Formula, *assumed: Formula) -> None:
        """Raise UnsupportedFormula now, and not after the search, if automata are too large."""
        try:
            Automata(claim, ltl.all_of([*(known.formula for known in self._assumed), *assumed]))
        except AutomatonTooLarge:
            raise UnsupportedFormula(_TOO_LARGE) from None

    def _check_subscript(self, subscript: Term) -> None:
        """Warn of variables that a stuttering step may change. Like TLC, we keep them."""
        listed = self._uses.of(subscript).variables
        declared = (it for it in self._module.variables if it is not self._module.level)
        if missing := [it.name for it in declared if it.index not in listed]:
            message = f"the subscript lacks {', '.join(missing)}, but is read as all variables"
            self._warnings.append(Diagnostic(Code.DECLARATION, message, subscript.span))

    def _claims(self) -> tuple[Claim, ...]:
        claims = [
            Claim(source.name, source.name, PropertyKind.ALWAYS, call_of(source), source.span)
            for source in dict.fromkeys(self._module.invariants)
        ]
        for source in dict.fromkeys(self._module.properties):
            parts = self._parts_of(source)
            # Stored traces name the simple parts, so the others do not change their names.
            is_numbered = (
                len([it for it in parts if it.kind is not PropertyKind.TEMPORAL] or parts) > 1
            )
            for number, part in enumerate(parts, 1):
                name = f"{source.name}_{number}" if is_numbered or number > 1 else source.name
                claims.append(replace(part, name=name))
        # The check for deadlocks has its name among those of the claims.
        _, *names = unique(["deadlock", *(claim.name for claim in claims)])
        named = zip(claims, names, strict=True)
        return tuple(replace(claim, name=name) for claim, name in named)

    def _parts_of(self, source: Definition) -> list[Claim]:
        """One claim for all the simple safety in a property, and one for each other conjunct."""
        conjuncts = list(self._conjuncts(source))
        safety = [conjunct for conjunct, _ in conjuncts if conjunct.form in _SAFETY]
        simple = [_safety_claim(source, safety)] if safety or not conjuncts else []
        others = []
        for conjunct, cases in conjuncts:
            if conjunct.form in _SAFETY:
                continue
            if self._unknown:
                self._leave_unchecked(source, _UNKNOWN_CONJUNCT, self._unknown[0].span)
            elif conjunct.form in _PROGRESS and not self._assumed:
                simple.append(self._simple_claim(source, conjunct, cases))
            else:
                try:
                    others.append(self._temporal_claim(source, conjunct, cases))
                except UnsupportedFormula as refusal:
                    self._leave_unchecked(source, str(refusal), conjunct.span)
        return [*simple, *others]

    def _simple_claim(self, source: Definition, conjunct: Conjunct, cases: Cases) -> Claim:
        """A claim of progress. A search under a view needs its formulas."""
        claim = Claim(
            source.name,
            source.name,
            PropertyKind.LEADS_TO if conjunct.when else _PROGRESS[conjunct.form],
            conjunct.for_one_case(conjunct.term),
            conjunct.span,
            when=conjunct.when and conjunct.for_one_case(conjunct.when),
            cases=cases,
        )
        if self._module.view is None and self._module.level is None:
            return claim
        return replace(claim, formulas=tuple(map(partial(_progress_formula, claim), cases.values)))

    def _temporal_claim(self, source: Definition, conjunct: Conjunct, cases: Cases) -> Claim:
        formulas = []
        for formula in self._read(conjunct, cases):
            self._require_automata(formula)
            formulas.append(formula)
        return Claim(
            source.name,
            source.name,
            PropertyKind.TEMPORAL,
            conjunct.for_one_case(conjunct.formula()),
            conjunct.span,
            cases=cases,
            formulas=tuple(formulas),
        )


def _all_of(definitions: Sequence[Definition]) -> Term | None:
    return joined(AND, list(map(call_of, definitions))) if definitions else None


def _fairness_of(conjunct: Conjunct, cases: Cases, module: ConfiguredModule) -> Fairness:
    action, _ = subterms(conjunct.term)
    name = action.definition.name if isinstance(action, Call) else f"line_{conjunct.span.line}"
    step = conjunct.for_one_case(conjunct.term)
    variables = module.own_variables.get(conjunct.term.span)
    return Fairness(
        conjunct.form.value + name.replace("!", "_"),
        conjunct.form is Form.STRONG_FAIRNESS,
        step,
        conjunct.span,
        cases,
        enabling_action(step, variables) if variables else None,
    )


def _safety_claim(source: Definition, conjuncts: Sequence[Conjunct]) -> Claim:
    starts, always, steps = (
        [conjunct.for_all_cases() for conjunct in conjuncts if conjunct.form is form]
        for form in _SAFETY
    )
    trivial = [Literal(TRUE, source.span)]
    if not (starts or steps):
        invariant = joined(AND, always or trivial)
        return Claim(source.name, source.name, PropertyKind.ALWAYS, invariant, source.span)
    starts += always
    steps += [applied("'", predicate) for predicate in always]
    step = joined(AND, steps or trivial)
    initially = joined(AND, starts) if starts else None
    return Claim(source.name, source.name, PropertyKind.STEP, step, source.span, None, initially)


def _progress_formula(claim: Claim, values: tuple[Value, ...]) -> Formula:
    def atom(term: Term) -> Atom:
        return Atom(term, term, claim.cases.names, values)

    return progress_formula(claim.kind, atom(claim.predicate), claim.when and atom(claim.when))


def _confined(specification: Specification, condition: Term) -> Specification:
    """Keep the claims from failing in runs that a conjunct `[]P` of the specification excludes."""
    claims = []
    for claim in specification.claims:
        if claim.kind.of_runs:  # It assumes the conjunct.
            claims.append(claim)
            continue
        reached = applied("'", condition) if claim.kind.of_steps else condition
        predicate = applied("=>", reached, claim.predicate)
        initially = claim.initially and applied("=>", condition, claim.initially)
        claims.append(replace(claim, predicate=predicate, initially=initially))
    earlier = specification.constraint
    constraint = applied(AND, earlier, condition) if earlier else condition
    return replace(specification, claims=tuple(claims), constraint=constraint)
