"""Finds the places of a module that its behaviour evaluates, and what each of them does there."""

from __future__ import annotations

from functools import cache

from ...base.kinds import SourceSpan
from ..core.specification import Specification
from ..core.terms import (
    Binder,
    Binding,
    Builtin,
    Call,
    Case,
    Definition,
    Labelled,
    Let,
    Literal,
    Term,
    Variable,
    operands,
    reached,
    subterms,
)
from ..core.uses import UseTable
from ..formulas.rewriting import AND, OR, unfolded
from .guards import is_statement
from .scopes import is_transparent

_TESTS = frozenset({"<", "<=", ">", ">=", "#", "~", r"\notin", r"\subseteq"})
"""These give no variable its value, even if they have primes."""


class Roles:
    """The places that the initial predicate and the actions come to, outside of assertions.

    Those in `values` compute a value or test one. The others give variables their values, as the
    `updates` do. `library_calls` are the uses of our library's operators.
    """

    def __init__(self, specification: Specification) -> None:
        self.values: set[SourceSpan] = set()
        self.guards: set[SourceSpan] = set()
        self.updates: set[SourceSpan] = set()
        self.library_calls: set[SourceSpan] = set()
        self._uses = UseTable()
        self._constants = set(specification.module.constants.values())
        self._as_step: set[Definition] = set()
        self._as_guard: set[Definition] = set()
        self._as_value: set[Definition] = set()
        self._initializes = cache(self._may_initialize)
        for action in specification.actions:
            self._step(action.body, is_initial=False)
        if specification.init is not None:
            self._step(specification.init, is_initial=True)

    def _may_initialize(self, term: Term) -> bool:
        match term:
            case Builtin("=" | "\\in", (Variable(), _)):
                return True
            case Builtin("=" | "\\in", (Call(definition), _)):
                return definition.substitutes is not None
            case Call(definition, arguments) if is_transparent(term):
                return self._initializes(unfolded(term) if arguments else definition.body)
        return any(map(self._initializes, _alternatives(term)))

    def _step(self, term: Term, *, is_initial: bool) -> None:
        """Visit a term that must be true for a step to be taken, or for a state to be initial."""
        if is_statement(term):
            return
        if not (self._initializes(term) if is_initial else self._uses.is_action(term)):
            self._guard(term)
            self._value(term)
            return
        parts = _alternatives(term)
        match term:
            case Call() if is_transparent(term):
                parts = self._body_of(term, is_initial=is_initial)
            case Call(definition) if not definition.library:
                parts = self._once(definition, self._as_step)
            case Builtin("=" | "\\in", (Builtin("'"), _)):
                self.updates.add(term.span)
            case Builtin(name) if name in _TESTS:
                self.guards.add(term.span)
                self.values.add(term.span)
        for part in parts:
            self._step(part, is_initial=is_initial)
        for part in subterms(term):
            if part not in parts:
                self._value(part)

    def _body_of(self, call: Call, *, is_initial: bool) -> list[Term]:
        """The arguments may be what an operator assigns, as in `Send(queue')`."""
        if call.arguments and (is_initial or any(map(self._uses.is_action, call.arguments))):
            return [unfolded(call)]
        return self._once(call.definition, self._as_step)

    def _once(self, definition: Definition, seen: set[Definition]) -> list[Term]:
        if definition in seen:
            return []
        seen.add(definition)
        return [definition.body]

    def _guard(self, term: Term) -> None:
        """Note the conjuncts of a guard, and those of the operators that it calls."""
        for conjunct in operands(AND, term):
            if isinstance(conjunct, Let):
                self._guard(conjunct.body)
            elif not (isinstance(conjunct, Literal) or is_statement(conjunct)):
                self.guards.add(conjunct.span)
            if isinstance(conjunct, Call) and self._is_code(conjunct.definition):
                for body in self._once(conjunct.definition, self._as_guard):
                    if _is_conjunction(body):
                        self._guard(body)

    def _value(self, root: Term) -> None:
        def enters(definition: Definition) -> bool:
            return self._is_code(definition) and bool(self._once(definition, self._as_value))

        for term in reached([root], skips=is_statement, enters=enters):
            if not (isinstance(term, Builtin | Binding) and self._uses.is_action(term)):
                self.values.add(term.span)
            if isinstance(term, Call) and term.definition.library:
                self.library_calls.add(term.span)

    def _is_code(self, definition: Definition) -> bool:
        """False for the library, and for the values of constants, which define the instance."""
        is_setting = definition in self._constants and not definition.parameters
        return not (definition.library or is_setting)


def _alternatives(term: Term) -> list[Term]:
    """The parts of a formula that may give variables their values."""
    match term:
        case Builtin(name, arguments) if name in (AND, OR, r"\cdot"):
            return list(arguments)
        case Builtin("=>", (_, part)) | Builtin("[]_" | "<<>>_", (part, _)):
            return [part]
        case Let() | Labelled() | Binding(Binder.EXISTS | Binder.FORALL):
            return [term.body]
        case Case():
            return term.results
    return []


def _is_conjunction(term: Term) -> bool:
    while isinstance(term, Let):
        term = term.body
    return len(operands(AND, term)) > 1
