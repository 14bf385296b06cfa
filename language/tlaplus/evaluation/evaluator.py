"""Evaluates the terms of a module."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from itertools import chain, compress
from operator import is_not, itemgetter
from typing import Any

from quorate.support.limits import allow_interruption

from ..core import terms
from ..core.specification import ConfiguredModule
from ..core.structure import digest_of
from ..core.terms import Definition, Name, Term
from ..core.values import State, Value
from .errors import CallSite, EvaluationError
from .explaining import explained
from .generation.program import Mode, Program, Unit
from .generation.scopes import Operand, Phase
from .generation.units import written
from .recursion import with_deep_recursion
from .runtime.failures import Failure, TooLarge
from .runtime.functions import LazyFunction
from .runtime.lazy import MAX_BUILT, LazySet, checked_size, whole
from .runtime.memos import Memo, MemoPool

Step = tuple[tuple[Value, ...], State]
"""The arguments of a step, and the state after it."""
StepsOf = Callable[..., list[Step]]

_FAILURES = (Failure, TypeError, LookupError, RecursionError)
_MAX_SHARED_VALUES = 200_000
_MAX_INITIAL_STATES = 5_000_000
_FIRST_BATCH = 4096
_BATCH_GROWTH = 8

allow_interruption(__file__)


class _BatchFull(Exception):
    """Ends a search for initial states."""


class Evaluator:
    """Makes functions of terms. They raise `EvaluationError` if a term has no value.

    If a state `has_unknowns`, those are objects that have to see each comparison with them.
    """

    def __init__(
        self, module: ConfiguredModule, *, memoises: bool = True, has_unknowns: bool = False
    ) -> None:
        self.module = module
        self._program = Program(module, written, MemoPool(memoises))
        self._program.has_unknowns = has_unknowns
        self.inputs = self._program.inputs
        self.registers = self._program.registers
        self.printer = self._program.printer
        self.warnings = self._program.warnings
        self._check_sets = (lambda _: None) if has_unknowns else self._program.check_sets
        self._values: dict[Value, Value] = {}

    @contextmanager
    def without_warnings(self) -> Iterator[None]:
        """Forget the warnings of a block that evaluates what no run of the module would."""
        earlier = set(self.warnings)
        try:
            yield
        finally:
            self.warnings &= earlier

    def constant(self, term: Term, limit: int = MAX_BUILT) -> Value:
        """The value of a closed term. A set or a function may have at most `limit` elements."""
        program = self._program

        def evaluate() -> Value:
            value = program.folded(term)
            if value is None:
                value = self._unfolded(term)
            if isinstance(value, LazyFunction):
                checked_size(value.domain, limit)
            elif isinstance(value, LazySet | frozenset):
                checked_size(value, limit)
            return whole(value)

        with program.memos.patient():
            return self._guarded(evaluate, term)

    def constant_or_none(self, term: Term, limit: int = MAX_BUILT) -> Value | None:
        """The same as `constant`, with None for a term that has no value or too large a one."""
        with suppress(EvaluationError):
            return self.constant(term, limit)
        return None

    def constants(self, definitions: Mapping[str, Definition], limit: int) -> dict[str, Value]:
        """The values of some definitions, but for operators and for large or infinite values."""
        bodies = {name: it.body for name, it in definitions.items() if not it.parameters}
        values = {name: self.constant_or_none(body, limit) for name, body in bodies.items()}
        return {name: value for name, value in values.items() if value is not None}

    def function(self, term: Term, names: Sequence[Name] = ()) -> Callable[..., Value]:
        """A function of a state, the next state or None, and a value for each of the names."""
        return self._expression(term, names, Mode.VALUE)

    def predicate(self, term: Term, names: Sequence[Name] = ()) -> Callable[..., bool]:
        """The same as `function`, for a term that must be true or false."""
        return self._expression(term, names, Mode.TEST)

    def initial_states(self, term: Term) -> Iterable[State]:
        """The distinct states that satisfy a predicate. Many are computed only as they are read."""
        states = self._first_states(term, _FIRST_BATCH)
        return states if len(states) < _FIRST_BATCH else chain(states, self._later_states(term))

    def _later_states(self, term: Term) -> Iterator[State]:
        """Generated code cannot pause, so it starts again for ever larger batches."""
        count = _FIRST_BATCH
        while True:
            states = self._first_states(term, count * _BATCH_GROWTH)
            yield from states[count:]
            count *= _BATCH_GROWTH
            if len(states) < count:
                return

    def _first_states(self, term: Term, count: int) -> list[State]:
        program = self._program
        name = program.function(Unit(term, Mode.ACTION, Phase.INITIAL))
        states: dict[State, None] = {}

        def add(target: Sequence[Value]) -> None:
            state = tuple(target)
            if None in state:
                raise self._incomplete(term, state, Phase.INITIAL)
            self._require_sortable(state, term)
            states[state] = None
            if len(states) == count:
                raise _BatchFull
            if len(states) > _MAX_INITIAL_STATES:
                raise TooLarge(f"there are more than {_MAX_INITIAL_STATES:,} initial states")

        self.registers.drawn = (), 0
        with suppress(_BatchFull):
            self._guarded(lambda: program.namespace[name](program.blank, program.blank, add), term)
        return list(states)

    def steps(self, term: Term, names: Sequence[Name] = ()) -> StepsOf:
        """A function from a state, and a value for each of the names, to the steps of an action."""
        facts = self._guarded(lambda: self._program.facts.of(term), term)
        computed = self._computed_steps(term, names, digest_of(term) if facts.has_register else "")
        relevant = facts.relevant
        count = len(self.module.variables)
        if not facts.is_pure or not 0 < len(relevant) < count:
            return computed
        inputs = itemgetter(*relevant)
        # The action keeps the other variables, so they come from the second of two joined states.
        merged = itemgetter(*(it if it in relevant else count + it for it in range(count)))
        memo = Memo(self._program.memos)

        def steps(state: State, *values: Value) -> list[Step]:
            if not memo.is_active:
                return computed(state, *values)
            key = (inputs(state), values) if values else inputs(state)
            known = memo.results.get(key)
            if known is None:
                found = computed(state, *values)
                memo.store(key, tuple(found), 1 + len(found))
                return found
            memo.hits += 1
            if not known:
                return []
            return [(arguments, merged(after + state)) for arguments, after in known]

        return steps

    def _computed_steps(self, term: Term, names: Sequence[Name], action: str) -> StepsOf:
        name = self._function(term, names, Mode.ACTION)
        namespace = self._program.namespace
        blank = self._program.blank
        count = len(blank)
        indices = range(count)
        shared = self._values

        def steps(state: State, *values: Value) -> list[Step]:
            targets: list[Sequence[Value]] = []
            self.registers.drawn = (state, action), 0
            try:
                namespace[name](state, blank, *values, targets.append)
            except _FAILURES as error:
                targets = self._recovered(error, term, self._targets, name, state, values)
            if len(shared) > _MAX_SHARED_VALUES:
                shared.clear()
            found = []
            for target in targets:
                known = len(shared)
                after = list(target)
                arguments = after[count] if len(after) > count else ()
                del after[count:]
                for index in compress(indices, map(is_not, after, state)):
                    value = after[index]
                    if value is None:
                        raise self._incomplete(term, tuple(after), Phase.NEXT, arguments)
                    # States that share their equal values are smaller, and compare faster.
                    after[index] = shared.setdefault(value, value)
                if len(shared) > known:
                    self._require_sortable(tuple(after), term)
                found.append((arguments, tuple(after)))
            return found

        return steps

    def _require_sortable(self, state: State, term: Term) -> None:
        """TLC sorts the sets of a state, unless a constraint discards it."""
        try:
            self._guarded(partial(self._check_sets, state), term)
        except EvaluationError:
            self._values.clear()
            if all(self.predicate(it.body)(state, None) for it in self.module.constraints):
                raise

    def _unfolded(self, term: Term) -> Value:
        """Evaluate a closed term. Calls that differ only in literals share their code."""
        program = self._program
        names: list[Name] = []
        values = []
        if isinstance(term, terms.Call) and not term.definition.library:
            values = [part.value for part in term.arguments if isinstance(part, terms.Literal)]
            if len(values) == len(term.arguments):
                names = list(term.definition.parameters)
                term = term.definition.body
        if not names and program.facts.of(term).is_constant:
            thunk = program.namespace[program.constant_thunk(term)]
            return thunk[1](thunk) if thunk[0] is None else thunk[0]
        function = program.namespace[self._function(term, names, Mode.LAZY, Phase.INITIAL)]
        return function(program.blank, program.blank, *values[: len(names)])

    def _function(
        self, term: Term, names: Sequence[Name], mode: Mode, phase: Phase = Phase.CURRENT
    ) -> str:
        parameters = tuple(f"p{position}" for position in range(len(names)))
        captured = tuple(zip(names, map(Operand, parameters), strict=True))
        return self._program.function(Unit(term, mode, phase, captured, parameters))

    def _expression(self, term: Term, names: Sequence[Name], mode: Mode) -> Callable[..., Any]:
        name = self._function(term, names, mode)
        namespace = self._program.namespace
        blank = self._program.blank

        def evaluate(state: State, after: State | None = None, *values: Value) -> Value:
            try:
                return namespace[name](state, after or blank, *values)
            except _FAILURES as error:
                return self._recovered(error, term, namespace[name], state, after or blank, *values)

        return evaluate

    def _targets(self, name: str, state: State, values: Sequence[Value]) -> list[Sequence[Value]]:
        targets: list[Sequence[Value]] = []
        self._program.namespace[name](state, self._program.blank, *values, targets.append)
        return targets

    def _guarded(self, evaluate: Callable[[], Any], term: Term) -> Any:
        try:
            return evaluate()
        except _FAILURES as error:
            return self._recovered(error, term, evaluate)

    def _recovered(
        self, error: Exception, term: Term, evaluate: Callable[..., Any], *arguments: Any
    ) -> Any:
        """Explain a failure, or evaluate again on a larger stack if that is all it lacked."""
        outcome: Any = error
        if isinstance(error, RecursionError):
            self.registers.drawn = self.registers.drawn[0], 0
            outcome = with_deep_recursion(lambda: evaluate(*arguments))
        if isinstance(outcome, Exception):
            raise explained(outcome, self._program, term.span) from None
        return outcome

    def _incomplete(
        self, term: Term, state: State, phase: Phase, arguments: tuple[Value, ...] = ()
    ) -> EvaluationError:
        prime = "'" if phase is Phase.NEXT else ""
        missing = [it.name + prime for it in self.module.variables if state[it.index] is None]
        subject = "the action" if phase is Phase.NEXT else "the initial predicate"
        term = self._labelled_part(term)
        span = term.span
        calls: tuple[CallSite, ...] = ()
        if isinstance(term, terms.Call):
            subject = f"{subject} {term.definition.name}"
            span = term.definition.span
            calls = (CallSite(term.definition.name, term.span),)
        message = f"{subject} gives no value to {', '.join(missing)}"
        return EvaluationError(message, span, calls, arguments=arguments)

    def _labelled_part(self, term: Term) -> Term:
        """The part of an action that has its name."""
        if isinstance(term, terms.Labelled):
            return term.body
        parts = [term.definition.body] if isinstance(term, terms.Call) else terms.subterms(term)
        labelled = [part for part in parts if self._program.facts.of(part).has_label]
        return self._labelled_part(labelled[0]) if labelled else term
