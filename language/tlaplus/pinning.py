"""Confirms a known step or initial state, without listing the others: they may be billions."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import cache

from ..base.attributes import replaced
from ..values.labels import Label
from .core.specification import Action, Specification
from .core.terms import (
    Binder,
    Binding,
    Bound,
    Builtin,
    Call,
    Case,
    Labelled,
    Let,
    Literal,
    Name,
    Record,
    Reference,
    Term,
)
from .core.uses import Level
from .core.values import TRUE, State, Value, nested_values
from .evaluation.errors import EvaluationError
from .evaluation.evaluator import Evaluator
from .formulas.rewriting import Copier, unfolded
from .public import PublicForm
from .translation.constants import Constants

_Steps = Callable[[State, State, frozenset[Value]], list[tuple[tuple[Value, ...], State]]]


class StepFinder:
    r"""Gives all primed variables their values first, so that `x' \in S` is only a test.

    An `\E` over a large constant set, or over a range with varying ends, first tries the values
    that occur in the next state and any `hints`, such as the numbers that a solver has chosen.
    Hints are kept for later questions about the same state.
    """

    def __init__(
        self, specification: Specification, evaluator: Evaluator, form: PublicForm
    ) -> None:
        self._form = form
        self._evaluator = evaluator
        self._init = specification.init
        self._actions = specification.actions
        self._variables = specification.module.variables
        self._constants = Constants(self._evaluator)
        self._steps = cache(self._pinned)
        self._start = cache(self._test_of_start)
        self._hints: dict[State, set[Value]] = {}

    def is_initial(self, state: State, hints: Iterable[Value] = ()) -> bool:
        """True if the initial predicate has a value in a state, and holds."""
        candidates = self._candidates(state, hints)
        for narrows in (True, False):
            with suppress(EvaluationError):
                if self._start(narrows)(state, candidates):
                    return True
        return False

    def between(
        self, state: State, after: State, name: str = "", hints: Iterable[Value] = ()
    ) -> Label | None:
        """The label of a step from one state to another, of any action or of the named one."""
        candidates = self._candidates(after, hints)
        for narrows in (True, False):
            for action in (own for own in self._actions if name in ("", own.name)):
                with suppress(EvaluationError):
                    for arguments, _ in self._steps(action, narrows)(state, after, candidates):
                        return self._form.label(action, arguments)
        return None

    def _candidates(self, state: State, hints: Iterable[Value]) -> frozenset[Value]:
        known = self._hints.setdefault(state, set())
        known.update(hints)
        return frozenset(nested_values((*state, *known)))

    def _test_of_start(self, narrows: bool) -> Callable[[State, frozenset[Value]], bool]:
        assert self._init is not None
        narrowing = _Narrowing(self._constants, Level.STATE)
        init = narrowing.term(self._init) if narrows else self._init
        holds = self._evaluator.predicate(init, narrowing.names)
        sets = self._narrowed_sets(narrowing)
        return lambda state, candidates: holds(state, None, *sets(state, candidates))

    def _pinned(self, action: Action, narrows: bool) -> _Steps:
        span = action.span
        names = [Name(variable.name) for variable in self._variables]
        values = (
            Builtin("=", (Builtin("'", (variable,), span), Reference(name, (), span)), span)
            for variable, name in zip(self._variables, names, strict=True)
        )
        narrowing = _Narrowing(self._constants, Level.ACTION)
        body = narrowing.term(action.body) if narrows else action.body
        pinned = Builtin("/\\", (*values, body), span)
        steps = self._evaluator.steps(pinned, [*names, *narrowing.names])
        sets = self._narrowed_sets(narrowing)
        return lambda state, after, candidates: steps(state, *after, *sets(after, candidates))

    def _narrowed_sets(
        self, narrowing: _Narrowing
    ) -> Callable[[State, frozenset[Value]], Iterator[frozenset[Value]]]:
        """A function from some candidates to a value for each of the narrowing's `names`."""
        tests = list(map(self._membership, narrowing.domains.values()))

        def sets(state: State, candidates: frozenset[Value]) -> Iterator[frozenset[Value]]:
            yield frozenset(value for value in candidates if type(value) is int)
            for test in tests:
                yield frozenset(_passing(test, state, candidates))

        return sets

    def _membership(self, domain: Term) -> Callable[..., bool]:
        name = Name("member")
        test = Builtin(r"\in", (Reference(name, (), domain.span), domain), domain.span)
        return self._evaluator.predicate(test, [name])


class _Narrowing(Copier):
    r"""Copies a formula of some `level` with a name in place of each large set of an `\E`.

    Of a range, only the members of one set of numbers are left.
    """

    def __init__(self, constants: Constants, level: Level) -> None:
        super().__init__({})
        self._constants = constants
        self._is_required = True
        self._level = level
        self._numbers = Name("numbers")
        self.domains: dict[Name, Term] = {}

    @property
    def names(self) -> list[Name]:
        """The free names of the copy: that of the numbers, and those of the large sets."""
        return [self._numbers, *self.domains]

    def term(self, term: Term) -> Term:
        """The copy of a term. Only where it has to be true does a smaller set give fewer steps."""
        if self._is_required and self._constants.uses.of(term).level >= self._level:
            match term:
                case Call(definition) if not definition.is_recursive:
                    return self.term(unfolded(term))
                case Binding(Binder.EXISTS, bounds):
                    return super().term(replace(term, bounds=tuple(map(self._narrowed, bounds))))
                case Builtin("/\\" | "\\/") | Labelled() | Binding(Binder.FORALL):
                    return super().term(term)
                case Builtin("=>", (test, action)):
                    return Builtin("=>", (self._whole(test), self.term(action)), term.span)
                case Case(arms, other):
                    copies = tuple((self._whole(test), self.term(arm)) for test, arm in arms)
                    return Case(copies, other and self.term(other), term.span)
                case Let(_, body):
                    definitions = self._whole(replace(term, body=Literal(TRUE, term.span)))
                    assert isinstance(definitions, Let)
                    return replace(definitions, body=self.term(body))
        return self._whole(term)

    def _whole(self, term: Term) -> Term:
        with replaced(self, "_is_required", False):
            return super().term(term)

    def _narrowed(self, bound: Bound) -> Bound:
        return replace(bound, domain=bound.domain and self._subset(bound.domain))

    def _subset(self, domain: Term) -> Term:
        if self._constants.of(domain) is not None:
            return domain
        span = domain.span
        match domain:
            case Call(definition) if not definition.is_recursive:
                return self._subset(unfolded(domain))
            case Builtin(".."):
                name = Name("number")
                numbers = Bound((name,), Reference(self._numbers, (), span))
                is_inside = Builtin(r"\in", (Reference(name, (), span), domain), span)
                return Binding(Binder.FILTER, (numbers,), is_inside, span)
            case Builtin(r"\X" | r"\cup", parts):
                return replace(domain, arguments=tuple(map(self._subset, parts)))
            case Record(fields, True):
                return replace(domain, fields=tuple((key, self._subset(it)) for key, it in fields))
        uses = self._constants.uses.of(domain)
        if uses.level is not Level.CONSTANT or uses.names:
            return domain
        name = Name("candidates")
        self.domains[name] = domain
        return Reference(name, (), span)


def _passing(
    test: Callable[..., bool], state: State, candidates: Iterable[Value]
) -> Iterator[Value]:
    for value in candidates:
        with suppress(EvaluationError):  # It may be of another kind.
            if test(state, None, value):
                yield value
