"""Reads a temporal formula as a conjunction, and finds the forms that need no automaton."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from enum import Enum

from ...base.kinds import SourceSpan
from ..core import terms
from ..core.terms import Binder, Binding, Builtin, Call, Let, Name, Term, operands
from ..core.uses import Level, UseTable
from ..core.values import FALSE, TRUE
from .rewriting import AND, OR, applied, copied, enclosed, joined, negated, unfolded


class Form(Enum):
    """The temporal operators around a predicate or an action."""

    INITIALLY = "P"
    ALWAYS = "[]P"
    EVENTUALLY = "<>P"
    ALWAYS_EVENTUALLY = "[]<>P"
    EVENTUALLY_ALWAYS = "<>[]P"
    STEP = "[][A]_v"
    WEAK_FAIRNESS = "WF_"
    STRONG_FAIRNESS = "SF_"
    OTHER = "other"


_DISTRIBUTIVE = Form.INITIALLY, Form.ALWAYS, Form.EVENTUALLY_ALWAYS
_OPERATORS = {
    Form.ALWAYS: ("[]",),
    Form.EVENTUALLY: ("<>",),
    Form.ALWAYS_EVENTUALLY: ("[]", "<>"),
    Form.EVENTUALLY_ALWAYS: ("<>", "[]"),
    Form.STEP: ("[]",),
}
_DUALS = {AND: OR, OR: AND, "[]": "<>", "<>": "[]"}


@dataclass(frozen=True)
class Guard:
    """A constant condition on a formula."""

    condition: Term


@dataclass(frozen=True)
class Conjunct:
    r"""A `term` under the operators of a `form`, and inside `scopes` of `\A`, `LET` and guards.

    With `when`, the form is that of `[](when => ...)`.
    It `is_rewritten` if the text has another form, such as `~<>P` for `[]~P`.
    """

    term: Term
    span: SourceSpan
    form: Form = Form.INITIALLY
    scopes: tuple[Binding | Let | Guard, ...] = ()
    when: Term | None = None
    is_rewritten: bool = False

    @property
    def names(self) -> tuple[Name, ...]:
        r"""The names that `\A` binds."""
        bindings = (scope for scope in self.scopes if isinstance(scope, Binding))
        return tuple(name for scope in bindings for name in scope.names)

    def formula(self) -> Term:
        """The `term` with its temporal operators and its `when`, but without its scopes."""
        term = self.term
        if self.form in (Form.WEAK_FAIRNESS, Form.STRONG_FAIRNESS):
            return Builtin(self.form.value, tuple(terms.subterms(term)), term.span)
        operators = _OPERATORS.get(self.form, ())
        for operator in operators[1:]:
            term = applied(operator, term)
        if self.when:
            term = applied("=>", self.when, term)
        return applied(operators[0], term) if operators else term

    def for_one_case(self, term: Term) -> Term:
        """A term with the local definitions around it. The `names` stay free."""
        return enclosed(term, [scope for scope in self.scopes if isinstance(scope, Let)])

    def for_all_cases(self) -> Term:
        """The `term` with all its scopes around it."""
        term = applied("=>", self.when, self.term) if self.when else self.term
        for scope in reversed(self.scopes):
            if isinstance(scope, Guard):
                term = applied("=>", scope.condition, term)
            else:
                term = replace(scope, body=term)
        return copied(term)

    def set_of_cases(self) -> Term:
        """The set of the tuples of values for the `names` that satisfy the guards."""
        span = self.span
        references = tuple(terms.Reference(name, (), span) for name in self.names)
        term = applied("set", Builtin("tuple", references, span))
        for scope in reversed(self.scopes):
            if isinstance(scope, Guard):
                term = terms.Case(((scope.condition, term),), Builtin("set", (), span), span)
            elif isinstance(scope, Let):
                term = replace(scope, body=term)
            else:
                term = applied("UNION", replace(scope, binder=Binder.IMAGE, body=term))
        return copied(term)

    def at(self, term: Term, *scopes: Binding | Let | Guard) -> Conjunct:
        """The conjunct of an inner term. Its place is that of its outermost temporal operator."""
        span = term.span if self.form is Form.INITIALLY else self.span
        return replace(self, term=term, span=span, scopes=self.scopes + scopes)


def conjuncts_of(formula: Term, uses: UseTable) -> Iterator[Conjunct]:
    """The conjuncts of a formula, in the order of the text."""
    waiting = [Conjunct(formula, formula.span)]
    while waiting:
        conjunct = waiting.pop()
        if uses.of(conjunct.term).level <= Level.STATE:
            yield conjunct
        elif parts := _parts(_marked(conjunct), uses):
            waiting += reversed(parts)
        else:
            yield _of_action(conjunct)


def _marked(conjunct: Conjunct) -> Conjunct:
    match conjunct.form, conjunct.term:
        case Form.INITIALLY, Call() | Let() | Binding(Binder.FORALL) | Builtin("/\\" | "[]"):
            return conjunct
    return replace(conjunct, is_rewritten=True)


def _of_action(conjunct: Conjunct) -> Conjunct:
    match conjunct.form, conjunct.term:
        case Form.ALWAYS, Builtin("[]_") if conjunct.when is None:
            return replace(conjunct, form=Form.STEP)
        case Form.INITIALLY | Form.ALWAYS, Builtin("WF_" | "SF_") as term if conjunct.when is None:
            return replace(conjunct, form=Form(term.name), term=replace(term, name="<<>>_"))
    return replace(conjunct, form=Form.OTHER, term=conjunct.formula(), when=None)


def _parts(conjunct: Conjunct, uses: UseTable) -> list[Conjunct]:
    """Simpler conjuncts that mean the same, or none."""
    term = conjunct.term
    if simpler := rewritten(term):
        return [conjunct.at(simpler)]
    match term:
        case Let():
            return [conjunct.at(term.body, term)]
        case Builtin("/\\") if conjunct.form in _DISTRIBUTIVE:
            return [conjunct.at(part) for part in term.arguments]
        case Binding(Binder.FORALL) if conjunct.form in _DISTRIBUTIVE:
            return [conjunct.at(term.body, term)] if has_constant_domains(term, uses) else []
        case Builtin("[]", (inner,)) if conjunct.when is None:
            is_first = conjunct.form in (Form.INITIALLY, Form.ALWAYS)
            form = Form.ALWAYS if is_first else Form.EVENTUALLY_ALWAYS
            return [replace(conjunct, term=inner, form=form)]
        case Builtin("<>", (inner,)):
            is_first = conjunct.form in (Form.INITIALLY, Form.EVENTUALLY)
            form = Form.EVENTUALLY if is_first else Form.ALWAYS_EVENTUALLY
            return [replace(conjunct, term=inner, form=form)]
        case Builtin("\\/") | Binding(Binder.EXISTS):
            return _guarded(conjunct, uses) or _gathered(conjunct, uses)
    return []


def has_constant_domains(binding: Binding, uses: UseTable) -> bool:
    """True if each name of a quantifier ranges over a constant set."""
    domains = [bound.domain for bound in binding.bounds]
    return all(domain and uses.of(domain).level is Level.CONSTANT for domain in domains)


def _guarded(conjunct: Conjunct, uses: UseTable) -> list[Conjunct]:
    """Turn a disjunct that is not temporal into a condition on the others."""
    disjuncts = operands(OR, conjunct.term)
    for at, disjunct in enumerate(disjuncts):
        level = uses.of(disjunct).level
        others = disjuncts[:at] + disjuncts[at + 1 :]
        condition = negated(disjunct)
        if level is Level.CONSTANT:
            return [conjunct.at(joined(OR, others), Guard(condition))]
        if level is Level.STATE and conjunct.form is Form.ALWAYS:
            when = applied(AND, conjunct.when, condition) if conjunct.when else condition
            return [replace(conjunct, term=joined(OR, others), when=when)]
    return []


def _gathered(conjunct: Conjunct, uses: UseTable) -> list[Conjunct]:
    r"""Read `<>P \/ <>Q` as `<>(P \/ Q)`, and likewise with `[]<>` or `\E`."""
    opposites = list(conjuncts_of(negated(conjunct.term), uses))
    forms = {opposite.form for opposite in opposites}
    if forms not in ({Form.ALWAYS}, {Form.EVENTUALLY_ALWAYS}):
        return []
    never = joined(AND, [opposite.for_all_cases() for opposite in opposites])
    goal = applied("<>", negated(never))
    return [replace(conjunct, term=goal if Form.ALWAYS in forms else applied("[]", goal))]


def rewritten(term: Term) -> Term | None:
    """An equivalent term with a more basic operator at its top, if there is one."""
    match term:
        case Call() if not term.definition.is_recursive:
            return unfolded(term)
        case Builtin("/\\" | "\\/", (only,)):
            return only
        case Builtin("=>", (condition, result)):
            return Builtin(OR, (negated(condition), result), term.span)
        case Builtin("~>", (condition, goal)):
            return Builtin("[]", (applied("=>", condition, applied("<>", goal)),), term.span)
        case terms.Case(arms, other):
            return _implications(arms if other else _exhaustive(arms), other)
        case Builtin("~", (inner,)):
            return _opposite(inner)
    return None


def _exhaustive(arms: Sequence[tuple[Term, Term]]) -> list[tuple[Term, Term]]:
    """The arms of a CASE without OTHER. The last condition has no value where none is true."""
    *earlier, (last, result) = arms
    truths = [(condition, terms.Literal(FALSE, condition.span)) for condition, _ in earlier]
    is_last = terms.Case((*truths, (last, terms.Literal(TRUE, last.span))), None, last.span)
    return [*earlier, (copied(is_last), result)]


def _implications(arms: Sequence[tuple[Term, Term]], other: Term | None) -> Term:
    (condition, result), *later = arms
    rest = _implications(later, other) if later else other
    if rest is None:
        return applied("=>", condition, result)
    return applied(AND, applied("=>", condition, result), applied(OR, condition, rest))


def _opposite(term: Term) -> Term | None:
    """The negation of a term, moved one level inwards."""
    match term:
        case Builtin("~", (inner,)):
            return inner
        case Builtin(name) if name in _DUALS:
            return Builtin(_DUALS[name], tuple(map(negated, term.arguments)), term.span)
        case Builtin("<<>>_", (action, subscript)):
            return Builtin("[]_", (negated(action), subscript), term.span)
        case Binding(Binder.FORALL | Binder.EXISTS):
            dual = Binder.EXISTS if term.binder is Binder.FORALL else Binder.FORALL
            return replace(term, binder=dual, body=negated(term.body))
        case Let():
            return replace(term, body=negated(term.body))
    simpler = rewritten(term)
    return simpler and negated(simpler)
