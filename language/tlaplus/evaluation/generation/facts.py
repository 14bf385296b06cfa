"""Finds how a term uses names and variables, which decides how arguments are passed."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from ...core import terms
from ...core.terms import Binder, Definition, Name, Term
from ...library.index import EFFECTS, FRESH, PRINTS

Symbol = Name | Definition
"""A name, or a definition whose value a scope can hold."""

LARGE = 1000
"""The size at which counting stops. A recursive definition has it."""

LOOPS = frozenset({"ENABLED", "FoldLeft", "SelectSeq", "UNION"})
REGISTERS = frozenset({"TLCGet", "TLCSet", FRESH})
_SHORT_CIRCUITS = frozenset({"/\\", "\\/", "=>"})
_SUBSCRIPTED = frozenset({"UNCHANGED", "[]_", "<<>>_"})
_PRIMING = _SUBSCRIPTED | {"'", r"\cdot"}
_INFINITE = frozenset({"Nat", "Int", "STRING", "Seq"})


class Facts(NamedTuple):
    """The facts about a term and all the definitions that it calls.

    Of the `free` symbols, the `strict` ones are needed by every evaluation. The `shifted` ones may
    be evaluated in another state, under a prime or `ENABLED`. Of the `variables`, the `relevant`
    ones occur elsewhere than in a list of variables that is `UNCHANGED` or a subscript.
    No shortcut may skip a term that `has_effect`, and none may reuse a result unless it `is_pure`.
    """

    free: frozenset[Symbol] = frozenset()
    strict: frozenset[Symbol] = frozenset()
    shifted: frozenset[Symbol] = frozenset()
    variables: frozenset[int] = frozenset()
    relevant: frozenset[int] = frozenset()
    has_prime: bool = False
    has_label: bool = False
    has_effect: bool = False
    has_loop: bool = False
    has_infinite_set: bool = False
    has_register: bool = False
    has_output: bool = False
    size: int = 1

    def joined(self, other: Facts) -> Facts:
        """The facts about two terms that are both evaluated."""
        return Facts(
            self.free | other.free,
            self.strict | other.strict,
            self.shifted | other.shifted,
            self.variables | other.variables,
            self.relevant | other.relevant,
            self.has_prime or other.has_prime,
            self.has_label or other.has_label,
            self.has_effect or other.has_effect,
            self.has_loop or other.has_loop,
            self.has_infinite_set or other.has_infinite_set,
            self.has_register or other.has_register,
            self.has_output or other.has_output,
            min(self.size + other.size, LARGE),
        )

    def without(self, symbols: Iterable[Symbol]) -> Facts:
        """The facts outside a construct that binds some symbols."""
        bound = frozenset(symbols)
        return self._replace(
            free=self.free - bound, strict=self.strict - bound, shifted=self.shifted - bound
        )

    @property
    def is_pure(self) -> bool:
        """True if an evaluation can be replaced with the result of an earlier one."""
        return not (self.has_register or self.has_output)

    @property
    def is_constant(self) -> bool:
        """True if the value is the same in every state and scope."""
        if self.variables or self.has_prime or self.has_label or not self.is_pure:
            return False
        return not any(isinstance(symbol, Name) for symbol in self.free)


_LEAF = Facts()


def is_recursive_function(definition: Definition) -> bool:
    r"""True if a definition is `f[x \in S] == e`, where `e` may use `f`."""
    body = definition.body
    is_function = isinstance(body, terms.Binding) and body.binder is Binder.FUNCTION
    return is_function and definition.is_recursive


def lists_variables(term: Term) -> bool:
    """True for a variable, or for nested tuples of variables."""
    meaning = terms.behind_names(term)
    if isinstance(meaning, terms.Builtin) and meaning.name == "tuple":
        return all(map(lists_variables, meaning.arguments))
    return isinstance(meaning, terms.Variable)


class FactTable:
    """Remembers the facts about terms. The `effects` are those of a `ConfiguredModule`."""

    def __init__(self, effects: frozenset[str] = EFFECTS - PRINTS) -> None:
        self._effects = effects
        self._known: dict[Term | Definition, Facts] = {}
        self._guesses: dict[Definition, Facts] = {}
        self._entered: set[Definition] = set()

    def of(self, term: Term) -> Facts:
        """The facts about a term. Those of recursive definitions are a least fixed point."""
        known = self._known
        settled = len(known)
        self._guesses.clear()
        while term not in known:
            self._entered.clear()
            is_stable = False
            try:
                self._of(term)
                found = {definition: known[definition] for definition in self._guesses}
                is_stable = found == self._guesses
                self._guesses = found
            finally:
                while not is_stable and len(known) > settled:
                    known.popitem()
        return known[term]

    def _of(self, term: Term) -> Facts:
        facts = self._known.get(term)
        if facts is None:
            facts = self._known[term] = self._found(term)
        return facts

    def _of_body(self, definition: Definition) -> Facts:
        if definition not in self._known:
            if definition in self._entered:
                return self._guesses.setdefault(definition, Facts(has_loop=True, size=LARGE))
            self._entered.add(definition)
            self._known[definition] = self._of(definition.body)
        return self._known[definition]

    def _strict(self, parts: Iterable[Term | None]) -> frozenset[Symbol]:
        return frozenset().union(*[self._of(part).strict for part in parts if part is not None])

    def _found(self, term: Term) -> Facts:
        facts = _LEAF
        for part in terms.subterms(term):
            facts = facts.joined(self._of(part))
        match term:
            case terms.Builtin():
                return self._of_builtin(term, facts)
            case terms.Variable():
                itself = frozenset({term.index})
                return Facts(variables=itself, relevant=itself)
            case terms.Reference():
                return facts._replace(free=facts.free | {term.name}, strict=frozenset({term.name}))
            case terms.Call():
                return self._of_call(term, facts)
            case terms.Lambda():
                return facts._replace(strict=frozenset()).without(term.parameters)
            case terms.Let():
                return facts.without(term.definitions)
            case terms.Binding():
                strict = self._strict(term.domains)
                return facts._replace(strict=strict, has_loop=True).without(term.names)
            case terms.Except():
                strict = self._strict([term.function, *term.path])
                return facts._replace(strict=strict).without([term.old])
            case terms.Case():
                strict = self._strict([term.other])
                for condition, result in reversed(term.arms):
                    strict = self._of(condition).strict | (self._of(result).strict & strict)
                return facts._replace(strict=strict)
            case terms.Labelled():
                return facts._replace(strict=self._of(term.body).strict, has_label=True)
        return facts

    def _of_builtin(self, term: terms.Builtin, facts: Facts) -> Facts:
        if term.name in _SHORT_CIRCUITS:
            return facts._replace(strict=self._strict(term.arguments[:1]))
        if term.name in LOOPS:
            facts = facts._replace(has_loop=True)
        if term.name in _SUBSCRIPTED and lists_variables(term.arguments[-1]):
            action = _LEAF if term.name == "UNCHANGED" else self._of(term.arguments[0])
            facts = facts._replace(relevant=action.relevant)
        if term.name in _PRIMING or term.name == "ENABLED":
            has_prime = term.name in _PRIMING
            return facts._replace(strict=frozenset(), shifted=facts.free, has_prime=has_prime)
        if term.name in self._effects:
            has_output = facts.has_output or term.name in PRINTS
            facts = facts._replace(has_effect=True, has_output=has_output)
        if term.name in REGISTERS:
            return facts._replace(has_register=True)
        if term.name in _INFINITE:
            return facts._replace(has_infinite_set=True)
        return facts

    def _of_call(self, term: terms.Call, facts: Facts) -> Facts:
        definition = term.definition
        body = self._of_body(definition)
        silent = body._replace(has_output=False) if body.has_output else body
        if silent.is_constant and not (definition.parameters or definition.is_local):
            # TLC takes it for a value, never an action, and evaluates it once.
            body = silent._replace(has_effect=False)
        strict: frozenset[Symbol] = frozenset()
        shifted = facts.shifted
        for parameter, argument in zip(definition.parameters, term.arguments, strict=True):
            if parameter in body.strict:
                strict |= self._of(argument).strict
            if parameter in body.shifted:
                shifted |= self._of(argument).free
            if isinstance(argument, terms.Lambda):
                primed = self._of(argument.body).shifted
                if not primed.isdisjoint(argument.parameters):
                    shifted |= facts.free
        facts = facts._replace(strict=strict, shifted=shifted)
        if not term.arguments and (definition.is_local or is_recursive_function(definition)):
            itself = frozenset({definition})
            facts = Facts(free=itself, strict=itself)
        return facts.joined(body.without(definition.parameters))
