"""Truth tables of patterns, for all bindings and many states at once.

The truth of a statement over n states is an integer of n bits, so that "in every state" is one
operation.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from quorate.language.evaluation.expressions import EvaluationFrame, ExpressionEvaluator
from quorate.language.ir.walk import state_read
from quorate.language.values.core import State, Value

from .patterns import AtomTemplate, Filling, InvariantGrammar, hole


@dataclass(frozen=True, order=True)
class ClauseLiteral:
    """A pattern or its negation; `at` has the variable for each of its holes."""

    pattern: int
    at: tuple[int, ...]
    positive: bool

    @property
    def negated(self) -> ClauseLiteral:
        """The opposite."""
        return ClauseLiteral(self.pattern, self.at, not self.positive)


class TruthTable:
    """The patterns of a grammar, filled with every value of their holes, in a list of states."""

    def __init__(self, grammar: InvariantGrammar, states: Sequence[State]) -> None:
        self.grammar = grammar
        self.states = len(states)
        self._expressions = ExpressionEvaluator(grammar.instance.universe)
        self._names = [variable.name for variable in grammar.instance.ir.variables]
        self._seen = states
        self._known: dict[tuple[int, Filling], int] = {}
        self._grouped: dict[tuple[int, ...], dict[tuple[Value, ...], int]] = {}

    def size(self, variables: Sequence[str]) -> int:
        """The number of bits in a truth table: states times bindings."""
        return self.states * len(self.grammar.fillings(variables))

    def over(self, literal: ClauseLiteral, variables: Sequence[str]) -> int:
        """The truth table of a literal's pattern, ordered by binding and then by state."""
        found = 0
        for binding in reversed(self.grammar.fillings(variables)):
            bits = self._bits(literal.pattern, tuple(binding[place] for place in literal.at))
            found = found << self.states | bits
        return found

    def _bits(self, number: int, filling: Filling) -> int:
        """The states in which a filled pattern is true, computed on demand."""
        key = number, filling
        if key not in self._known:
            self._known[key] = self._over(self.grammar.patterns[number], filling)
        return self._known[key]

    def _over(self, pattern: AtomTemplate, filling: Filling) -> int:
        """Evaluate a statement once for each distinct value of the variables that it reads."""
        read = tuple(sorted(map(self._names.index, state_read(pattern.expr))))
        names = [self._names[place] for place in read]
        bound = {hole(number): value for number, value in enumerate(filling)}
        found = 0
        for values, states in self._groups(read).items():
            frame = EvaluationFrame(dict(zip(names, values, strict=True)), None, bound)
            if self._expressions.value(pattern.expr, frame):
                found |= states
        return found

    def _groups(self, read: tuple[int, ...]) -> dict[tuple[Value, ...], int]:
        """The values that some variables have together, each with the states in which they do."""
        if read not in self._grouped:
            groups: dict[tuple[Value, ...], int] = {}
            for number, state in enumerate(self._seen):
                values = tuple(state[place] for place in read)
                groups[values] = groups.get(values, 0) | 1 << number
            self._grouped[read] = groups
        return self._grouped[read]
