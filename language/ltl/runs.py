"""Evaluates a formula on one run, without an automaton, and says why it is false."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache
from itertools import accumulate
from operator import and_, or_
from typing import Any, Generic, TypeVar

from .formulas import Formula, Operator

_State = TypeVar("_State")
_MOST_REASONS = 4  # for the parts of one disjunction


class Run(Generic[_State]):
    """Some states, of which the last is `states[loop]` again. Without a loop, anything may follow.

    `is_true` evaluates an atom in a state, or on the step to a second one.
    """

    def __init__(
        self,
        states: Sequence[_State],
        loop: int | None,
        is_true: Callable[[Any, _State, _State | None], bool],
    ) -> None:
        self._states = states
        self._loop = loop
        self._is_true = is_true
        repeats_steps = loop is not None and loop < len(states) - 1
        self._places = range(len(states) - repeats_steps)
        self._is_false = cache(self._evaluated)

    def refutes(self, formula: Formula) -> bool:
        """True if a formula is false of the run or, without a loop, of all that begin so."""
        return self._is_false(formula)[0]

    def _evaluated(self, formula: Formula) -> list[bool]:
        """For each place, True if the run from there on refutes a formula."""
        if formula.is_literal:
            return [self._value(formula, at) is formula.is_negated for at in self._places]
        parts = [self._is_false(part) for part in formula.parts]
        if not formula.is_temporal:
            quantifier = any if formula.operator is Operator.AND else all
            return [quantifier(part[at] for part in parts) for at in self._places]
        is_always = formula.operator is Operator.ALWAYS
        if self._loop is None and not is_always:
            return [False for _ in self._places]
        ahead = list(accumulate(reversed(parts[0]), or_ if is_always else and_))[::-1]
        return [ahead[self._earliest(at)] for at in self._places]

    def _earliest(self, at: int) -> int:
        """The first of the places that the run visits from one of them on."""
        return at if self._loop is None else min(at, self._loop)

    def _value(self, literal: Formula, at: int) -> bool | None:
        state = self._states[at]
        if literal.operator is Operator.PREDICATE:
            return self._is_true(literal.atom, state, None)
        if at + 1 == len(self._states):
            return None if self._loop is None else False
        after = self._states[at + 1]
        return after != state and self._is_true(literal.atom, state, after)

    def reason(self, formula: Formula, text_of: Callable[[Any], str], at: int = 0) -> str:
        """Describe how the run from a place on refutes a formula. `text_of` quotes an atom."""
        if formula.is_literal:
            truth = "true" if formula.is_negated else "false"
            place = f"of step {at + 1}" if formula.operator is Operator.ACTION else f"in state {at}"
            if formula.operator is Operator.ACTION and at + 1 == len(self._states):
                place = "once the run has stopped"
            return f"{text_of(formula.atom)} is {truth} {place}"
        match formula.operator:
            case Operator.AND:
                false = next(part for part in formula.parts if self._is_false(part)[at])
                return self.reason(false, text_of, at)
            case Operator.OR:
                told = [self.reason(part, text_of, at) for part in formula.parts[:_MOST_REASONS]]
                if len(formula.parts) > _MOST_REASONS:
                    told.append("so on")
                why = ", and ".join(told) or "the formula is false for these constants"
                unmet = filter(None, map(_fairness_of, formula.parts[:_MOST_REASONS]))
                names = " and ".join(map(text_of, unmet))
                return f"the run violates {names}: {why}" if names else why
            case Operator.ALWAYS:
                (inner,) = formula.parts
                return self.reason(inner, text_of, self._next_false(inner, at))
        return self._never(formula.parts[0], text_of, at)

    def _next_false(self, formula: Formula, at: int) -> int:
        ahead: list[int] = [*self._places[at:], *self._places[self._earliest(at) : at]]
        return next(place for place in ahead if self._is_false(formula)[place])

    def _never(self, goal: Formula, text_of: Callable[[Any], str], at: int) -> str:
        assert self._loop is not None
        since = f"from state {at} on"
        if goal.operator is Operator.ALWAYS:
            return self._never_lasts(goal, text_of, at)
        if goal.operator is Operator.ACTION:
            return f"no step {since} satisfies {text_of(goal.atom)}"
        if goal.is_literal:
            return f"{text_of(goal.atom)} stays {'true' if goal.is_negated else 'false'} {since}"
        return f"{_text(goal, text_of)} never holds {since}"

    def _never_lasts(self, goal: Formula, text_of: Callable[[Any], str], at: int) -> str:
        """Describe why `<>[]F` is false, where the goal is `[]F`."""
        assert self._loop is not None
        (inner,) = goal.parts
        is_false = self._is_false(inner)
        if inner.operator is Operator.PREDICATE and all(is_false[self._loop :]):
            since = max((place + 1 for place in self._places if not is_false[place]), default=0)
            return self._never(inner, text_of, max(since, at))
        has_stopped = self._loop == len(self._states) - 1
        ending = "where the run stops" if has_stopped else "each time around"
        return f"{self.reason(goal, text_of, self._loop)}, {ending}"


def _fairness_of(formula: Formula) -> Any:
    """For `[]<>A`, the `fairness` of the atom A, if it has one: an atom that quotes a WF or SF."""
    if formula.operator is Operator.ALWAYS and formula.parts[0].operator is Operator.EVENTUALLY:
        return getattr(formula.parts[0].parts[0].atom, "fairness", None)
    return None


def _text(formula: Formula, text_of: Callable[[Any], str]) -> str:
    if formula.is_literal:
        return "~" * formula.is_negated + text_of(formula.atom)
    parts = [_text(part, text_of) for part in formula.parts[:_MOST_REASONS]]
    if formula.is_temporal:
        return formula.operator.value + parts[0]
    if len(formula.parts) > _MOST_REASONS:
        parts.append("...")
    return f"({f' {formula.operator.value} '.join(parts)})"
