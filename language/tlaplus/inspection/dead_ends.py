"""Finds the step that comes nearest to being possible in a state in which none is."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from functools import cache
from typing import NamedTuple

from ..core import terms
from ..core.terms import Binder, Binding, Builtin, Case, Labelled, Literal, Term, Variable
from ..core.values import State, Value
from ..evaluation.errors import EvaluationError
from ..formulas.inputs import reads_files
from .guards import Obstacle
from .scopes import PartEvaluator, Scope

_MOST_TERMS = 100_000


class _Attempt(NamedTuple):
    """A step so far: its next state, and its true conjuncts with and without a part of the log."""

    after: State
    matched: int = 0
    passed: int = 0


class NearestStep:
    """Goes through actions as a search does, and keeps the `obstacle` that it meets last.

    That is the false conjunct behind the most true ones. Those that read a file count first.
    """

    def __init__(self, parts: PartEvaluator, state: State) -> None:
        self._parts = parts
        self._state = state
        self._blank = (None,) * len(state)
        self._reads_log = cache(reads_files)
        self._terms = 0
        self._best = -1, -1, False
        self.obstacle: Obstacle | None = None

    def attempt(self, action: Term) -> None:
        """Try all ways through an action."""
        self._ways(action, Scope(self._state), _Attempt(self._blank))

    def _ways(self, term: Term, scope: Scope, attempt: _Attempt) -> list[_Attempt]:
        self._terms += 1
        if self._terms > _MOST_TERMS:
            return []
        scope = replace(scope, after=attempt.after)
        with suppress(EvaluationError):
            if not self._parts.is_action(term) and self._parts.is_true(term, scope):
                return [self._past(term, attempt)]
            return self._through(term, scope, attempt)
        return [attempt]

    def _through(self, term: Term, scope: Scope, attempt: _Attempt) -> list[_Attempt]:
        parts = self._parts
        match term:
            case Labelled():
                return self._ways(term.body, scope, attempt)
            case Builtin("/\\", conjuncts):
                ways = [attempt]
                for conjunct in conjuncts:
                    ways = [later for way in ways for later in self._ways(conjunct, scope, way)]
                return ways
            case Builtin("\\/", disjuncts) if parts.is_action(term) or self._reads_log(term):
                return [way for part in disjuncts for way in self._ways(part, scope, attempt)]
            case Builtin("=>", (premise, conclusion)) if parts.is_true(premise, scope):
                return self._ways(conclusion, scope, attempt)
            case Builtin(r"\cdot", (first, second)):
                return self._composed(first, second, scope, attempt)
            case Binding(Binder.EXISTS, bounds, body) if inner := [*parts.bindings(bounds, scope)]:
                return [way for each in inner for way in self._ways(body, each, attempt)]
            case Case() if result := parts.arm(term, scope)[1]:
                if not isinstance(result, Literal):
                    return self._ways(result, scope, attempt)
        if (assigned := self._assigned(term, scope, attempt)) is not None:
            return assigned
        if opened := parts.opened(term, scope):
            return self._ways(*opened, attempt)
        if parts.is_true(term, scope):
            return [self._past(term, attempt)]
        self._note(term, scope, attempt)
        return []

    def _composed(self, first: Term, second: Term, scope: Scope, start: _Attempt) -> list[_Attempt]:
        return [
            way
            for half in self._ways(first, scope, start._replace(after=self._blank))
            if None not in half.after
            for way in self._ways(
                second, replace(scope, state=half.after), half._replace(after=start.after)
            )
        ]

    def _assigned(self, term: Term, scope: Scope, attempt: _Attempt) -> list[_Attempt] | None:
        """The ways through a conjunct that gives variables their next values, if it is one."""
        match term:
            case Builtin("UNCHANGED", (kept,)) if indices := terms.listed_variables(kept):
                unset = {at: scope.state[at] for at in indices if attempt.after[at] is None}
                return self._ways(term, scope, _with(attempt, unset)) if unset else None
            case Builtin("=" | r"\in" as name, (Builtin("'", (target,)), source)):
                variable = terms.behind_names(target)
                if isinstance(variable, Variable) and attempt.after[variable.index] is None:
                    value = self._parts.value(source, scope)
                    values = [value] if name == "=" else self._parts.elements(value)
                    past = self._past(term, attempt)
                    return [_with(past, {variable.index: each}) for each in values] or None
        return None

    def _past(self, term: Term, attempt: _Attempt) -> _Attempt:
        matched = attempt.matched + self._reads_log(term)
        return _Attempt(attempt.after, matched, attempt.passed + 1)

    def _note(self, term: Term, scope: Scope, attempt: _Attempt) -> None:
        rank = attempt.matched, attempt.passed, self._reads_log(term)
        if rank > self._best and not isinstance(term, Literal):
            self._best = rank
            pairs = zip(attempt.after, scope.state, strict=True)
            after = tuple(old if new is None else new for new, old in pairs)
            self.obstacle = Obstacle(term, replace(scope, after=after), None)


def _with(attempt: _Attempt, values: dict[int, Value]) -> _Attempt:
    after = tuple(values.get(index, value) for index, value in enumerate(attempt.after))
    return attempt._replace(after=after)
