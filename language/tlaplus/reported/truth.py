"""Decides a formula of which some parts have no value, as far as the other parts allow."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import cache, partial
from pathlib import Path
from typing import NamedTuple

from ...observable.reported.live import NotReported
from ...observable.reported.protocol import Culprit, Gap
from ..core.printing import shown
from ..core.specification import ConfiguredModule
from ..core.terms import Binder, Binding, Builtin, Case, Term
from ..core.values import Boolean
from ..evaluation.errors import EvaluationError
from ..evaluation.evaluator import Evaluator
from ..formulas.rewriting import AND, OR, applied, negated
from ..inspection.scopes import PartEvaluator, Scope
from ..inspection.texts import quoted
from .conversion import UnknownValue

Part = tuple[Term, Scope]


class Truth(NamedTuple):
    """True, False, or None with a `gap`."""

    value: bool | None
    gap: Gap | None = None


class FalsePart(NamedTuple):
    """A false conjunct, with the `reasons` why it counts: the conditions and sets around it."""

    term: Term
    scope: Scope
    reasons: tuple[Term, ...]

    @property
    def place(self) -> str:
        """The file and the line."""
        return f"{Path(self.term.span.file).name}:{self.term.span.line}"


def gap_of(error: NotReported | EvaluationError) -> Gap:
    """The reason why an evaluation has failed."""
    if isinstance(error, NotReported):
        return Gap(lacking=frozenset(error.args))
    return Gap(error=f"{Path(error.span.file).name}:{error.span.line} has no value: {error}")


class PartialEvaluator:
    """Evaluates formulas in Kleene's logic. Only the first `count` variables are of the state."""

    def __init__(self, module: ConfiguredModule, count: int) -> None:
        evaluator = Evaluator(module, memoises=False, has_unknowns=True)
        self.parts = PartEvaluator(evaluator, module.order)
        self._order = module.order
        self._variables = module.variables
        self._count = count
        self._simplified = cache(self._simpler)
        self._unchanged = cache(partial(applied, "UNCHANGED"))

    def truth(self, term: Term, scope: Scope, *, is_whole: bool = False) -> Truth:
        """The truth of a formula. One that `is_whole` is also false if an `Assert` fails."""
        try:
            value = self.parts.value(term, scope)
            if type(value) is not Boolean:
                raise self._expected("TRUE or FALSE", value, term)
            return Truth(bool(value))
        except (NotReported, EvaluationError) as error:
            if is_whole and isinstance(error, EvaluationError) and error.is_assertion:
                return Truth(False)
            gap = gap_of(error)
        with suppress(NotReported, EvaluationError):
            return self._by_parts(term, scope) or Truth(None, gap)
        return Truth(None, gap)

    def _expected(self, kind: str, value: object, term: Term) -> EvaluationError:
        text = shown(value, self._order)
        return EvaluationError(f"expected {kind}, but the value is {text}", term.span)

    def _by_parts(self, term: Term, scope: Scope) -> Truth | None:
        match term:
            case Builtin("~", (inner,)):
                value, gap = self.truth(inner, scope)
                return Truth(None, gap._replace(is_partial=False)) if gap else Truth(not value)
            case Builtin("/\\") | Binding(Binder.FORALL):
                return self._conjunction(self._operands(term, scope))
            case Builtin("\\/") | Binding(Binder.EXISTS):
                return self._disjunction(self._operands(term, scope))
        inner_part = self._inner(term, scope)
        return self.truth(*inner_part) if inner_part else None

    def _operands(self, term: Builtin | Binding, scope: Scope) -> Iterator[Part]:
        if isinstance(term, Builtin):
            yield from ((operand, scope) for operand in term.arguments)
            return
        first, *others = term.bounds
        domain = first.domain and self.parts.value(first.domain, scope)
        if type(domain) is not frozenset:
            raise self._expected("a set", domain, term)
        body = self._simplified(term) if others else term.body
        scopes = list(self.parts.bindings([first], scope))
        yield from ((body, inner) for inner in scopes)
        if len(scopes) < len(domain):
            raise self._expected(f"a set of tuples of length {len(first.names)}", domain, term)

    def _inner(self, term: Term, scope: Scope) -> Part | None:
        """A simpler formula that means the same, if there is one."""
        match term:
            case Builtin("'", (inner,)) if scope.after is not None:
                return inner, replace(scope, state=scope.after, after=None)
            case Builtin("UNCHANGED", (inner,)) if opened := self.parts.opened(inner, scope):
                return self._unchanged(opened[0]), opened[1]
            case Builtin("=>" | "[]_" | "<<>>_") | Builtin("UNCHANGED", (Builtin("tuple"),)):
                return self._simplified(term), scope
            case Case():
                result = self._result(term, scope)
                return (result, scope) if result else None
        return self.parts.opened(term, scope)

    def _result(self, case: Case, scope: Scope) -> Term | None:
        """The result of the arm that is taken, if the conditions decide that."""
        for condition, result in case.arms:
            value, gap = self.truth(condition, scope)
            if gap:
                return None
            if value:
                return result
        return case.other

    def _simpler(self, term: Builtin | Binding) -> Term:
        if isinstance(term, Binding):
            return replace(term, bounds=term.bounds[1:])
        first, *others = term.arguments
        if term.name == "=>":
            return applied(OR, negated(first), *others)
        if term.name == "UNCHANGED":
            assert isinstance(first, Builtin)
            return Builtin(AND, tuple(map(self._unchanged, first.arguments)), term.span)
        stutters = self._unchanged(others[0])
        if term.name == "[]_":
            return applied(OR, stutters, first)
        return applied(AND, negated(stutters), first)

    def _conjunction(self, conjuncts: Iterable[Part]) -> Truth:
        gaps = []
        is_partial = False
        for term, scope in conjuncts:
            value, gap = self.truth(term, scope)
            if gap:
                gaps.append(gap)
            elif not value:
                return Truth(False)
            is_partial = is_partial or (gap.is_partial if gap else self._is_reported(term, scope))
        return Truth(None, _joined(gaps, is_partial=is_partial)) if gaps else Truth(True)

    def _disjunction(self, disjuncts: Iterable[Part]) -> Truth:
        gaps = []
        for term, scope in disjuncts:
            value, gap = self.truth(term, scope)
            if gap:
                gaps.append(gap._replace(is_partial=False) if _is_stuttering(term) else gap)
            elif value:
                return Truth(True)
        if not gaps:
            return Truth(False)
        if len(gaps) == 1:
            return Truth(None, gaps[0])
        gap = _joined(gaps, is_partial=False)
        # An unknown disjunct may be the guard that prevents an error.
        return Truth(None, Gap(gap.lacking) if gap.lacking else gap)

    def _is_reported(self, term: Term, scope: Scope) -> bool:
        """True if a formula reads the state, and only variables that have values."""
        indices = [index for index in self.parts.uses.of(term).variables if index < self._count]
        return bool(indices) and all(type(scope.state[x]) is not UnknownValue for x in indices)

    def false_parts(
        self, term: Term, scope: Scope, reasons: tuple[Term, ...] = ()
    ) -> Iterator[FalsePart]:
        """Yield the innermost conjuncts that make a formula false, or else the formula."""
        is_innermost = True
        with suppress(NotReported, EvaluationError):
            for inner in self._false_conjuncts(term, scope):
                is_innermost = False
                yield from self.false_parts(*inner, (*reasons, *_conditions(term)))
        if is_innermost:
            yield FalsePart(term, scope, reasons)

    def culprit(self, false: FalsePart) -> Culprit:
        """The words for a false part."""
        term, scope, reasons = false
        read = (index for part in (*reasons, term) for index in self.parts.uses.of(part).variables)
        names = []
        for name, value in zip(scope.names, scope.values, strict=True):
            with suppress(NotReported):
                names.append(f"{name.text} = {shown(value, self._order)}")
        case = f" for {', '.join(names)}" if names else ""
        text = f"{false.place} is false{case}: {quoted(term.span)}"
        return Culprit(text, frozenset(self._variables[index].name for index in read))

    def _false_conjuncts(self, term: Term, scope: Scope) -> Iterable[Part]:
        match term:
            case Builtin("/\\") | Binding(Binder.FORALL):
                parts = self._operands(term, scope)
                return (part for part in parts if self.truth(*part).value is False)
            case Builtin("[]_", (action, _)):
                return [(action, scope)]
            case Builtin("=>", (_, Builtin("/\\") | Binding(Binder.FORALL) as conclusion)):
                return [(conclusion, scope)]
            case Builtin(name) if name != "'":
                return []
        inner = self._inner(term, scope)
        return [inner] if inner else []


def _conditions(term: Term) -> list[Term]:
    """The parts of a formula that decide which of its other parts count."""
    match term:
        case Binding():
            return term.domains
        case Builtin("=>", (premise, _)):
            return [premise]
        case Case():
            return [condition for condition, _ in term.arms]
    return []


def _is_stuttering(term: Term) -> bool:
    return isinstance(term, Builtin) and term.name == "UNCHANGED"


def _joined(gaps: list[Gap], *, is_partial: bool) -> Gap:
    lacking = frozenset[str]().union(*(gap.lacking for gap in gaps))
    return Gap(lacking, next((gap.error for gap in gaps if gap.error), ""), is_partial)
